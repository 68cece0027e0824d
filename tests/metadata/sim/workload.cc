// What clients and leaders of partitions ask for.
#include <algorithm>
#include <chrono>

#include "base/error.h"
#include "base/text.h"
#include "metadata/image/partition_rules.h"
#include "tests/metadata/sim/cluster.h"

namespace catamaran::metasim {

using metadata::AlterPartitionCommand;
using metadata::Answer;
using metadata::Command;
using metadata::CommandOptions;
using metadata::Holds;
using metadata::ImageRef;
using metadata::PartitionState;
using metadata::TopicRef;
using std::chrono::milliseconds;
using std::chrono::seconds;

namespace {

// Below the least patience of a node, its clock's drift included.
constexpr Duration kInTime = milliseconds(1'900);
constexpr int64_t kPartitionsMax = 4;
constexpr int64_t kFactorMax = 3;

}  // namespace

void Cluster::BeginWorkload() {
  Every(plan_.commands, "command", [this] { AskSomething(); });
  Every(plan_.reports, "report", [this] { Report(); });
}

void Cluster::Ask(Node& node, Operation operation) {
  operation.node = node.number();
  operation.asked = world_.Now();
  operation.after_done = operation.repeated && checker_->IsDone(operation.options.request_id);
  Say(Cat("node ", node.number(), ": ", NameOf(operation.command), " ", operation.token));
  Command command = operation.command;
  CommandOptions options = operation.options;
  node.service()->Submit(std::move(command), std::move(options),
                         [this, operation = std::move(operation)](absl::StatusOr<Answer> answer) {
                           OnReply(operation, std::move(answer));
                         });
}

void Cluster::OnReply(const Operation& operation, absl::StatusOr<Answer> answer) {
  if (answer.ok()) {
    ++result_.answers;
  } else if (OutcomeOf(answer.status()) == Outcome::kRejected) {
    ++result_.refusals;
  } else {
    ++result_.unknowns;
  }
  Say(Cat("node ", operation.node, ": ", NameOf(operation.command), " ", operation.token, ": ",
          answer.ok() ? "OK" : std::string(ReasonName(ReasonOf(answer.status())))));
  if (operation.repeated && turmoil_ && !random_.OneIn(3)) {
    After(Duration(0), seconds(2), "repeat", [this, operation] {
      Node* node = AnyUp();
      if (node != nullptr && turmoil_) Ask(*node, operation);
    });
  }
  Operation answered = operation;
  answered.in_time = world_.Now() - operation.asked < kInTime;
  replies_.push_back(
      {std::move(answered), std::move(answer), At(operation.node).service()->image()});
}

CommandOptions Cluster::SomeOptions(const std::string& request_id) {
  CommandOptions options;
  options.request_id = request_id;
  if (random_.OneIn(8)) options.timeout = Duration(random_.Between(2'000'000'000, 6'000'000'000));
  return options;
}

TopicRef Cluster::AnyTopic(Node& node) {
  const ImageRef image = node.service()->image();
  if (image->topics().empty()) return nullptr;
  auto it = image->topics().begin();
  std::advance(it, static_cast<int64_t>(random_.Below(image->topics().size())));
  return it->second;
}

BrokerId Cluster::AnyBroker() {
  return BrokerId(static_cast<int32_t>(random_.Between(1, plan_.nodes)));
}

// ---- clients ------------------------------------------------------------------------------------

void Cluster::AskSomething() {
  Node* node = AnyUp();
  if (node == nullptr) return;
  if (plan_.security && random_.OneIn(5)) return AskAboutSecurity(*node);
  if (plan_.schemas && random_.OneIn(2)) return AskAboutSchemas(*node);
  if (plan_.mistakes && random_.OneIn(3)) return AskAboutTrash(*node);
  if (random_.OneIn(3)) return AskOfBrokers(*node);
  if (random_.OneIn(4)) return AskForMoves(*node);
  AskAboutTopic(*node);
}

void Cluster::AskAboutTopic(Node& node) {
  const auto pick = random_.Below(20);
  if (pick < 7) return Create(node);
  const TopicRef topic = AnyTopic(node);
  if (topic == nullptr) return;
  if (pick < 15) return Update(node);
  Operation operation;
  operation.repeated = random_.OneIn(3);
  operation.options =
      SomeOptions(operation.repeated || random_.OneIn(3) ? Cat("r", ++last_request_) : "");
  if (pick < 18) {
    metadata::DeleteTopicCommand command{topic->name, {}};
    if (random_.OneIn(2)) command.id = topic->id;
    command.purge = !plan_.mistakes || random_.OneIn(8);
    if (plan_.mistakes && command.purge) command.id = topic->id;
    if (command.purge) checker_->OnPurgeAsked(topic->id, std::nullopt);
    operation.command = command;
  } else {
    metadata::CreatePartitionsCommand command;
    command.name = topic->name;
    command.partition_count = static_cast<int32_t>(topic->partitions.size()) + 1;
    if (command.partition_count > 2 * kPartitionsMax) return;
    operation.command = command;
  }
  Ask(node, std::move(operation));
}

void Cluster::Create(Node& node) {
  metadata::CreateTopicCommand command;
  command.name = Cat("t", random_.Below(static_cast<uint64_t>(plan_.topics_max)));
  command.partition_count = static_cast<int32_t>(random_.Between(1, kPartitionsMax));
  command.replication_factor = static_cast<int32_t>(random_.Between(1, kFactorMax));
  Operation operation;
  operation.token = NewToken();
  command.configs["retention.ms"] = operation.token;
  if (operation.token.back() % 2 == 0) command.configs["durability"] = "async";
  if (random_.OneIn(2)) command.configs["min.insync.replicas"] = Cat(random_.Between(1, 3));
  if (random_.OneIn(5)) command.configs["unclean.leader.election.enable"] = "true";
  operation.command = command;
  operation.repeated = random_.OneIn(4);
  operation.options =
      SomeOptions(operation.repeated || random_.OneIn(3) ? Cat("r", ++last_request_) : "");
  operation.options.validate_only = !operation.repeated && random_.OneIn(20);
  Ask(node, std::move(operation));
}

void Cluster::Update(Node& node) {
  const TopicRef topic = AnyTopic(node);
  metadata::UpdateTopicConfigCommand command;
  command.name = topic->name;
  Operation operation;
  operation.token = NewToken();
  command.set["retention.ms"] = operation.token;
  if (random_.OneIn(4)) command.set["min.insync.replicas"] = Cat(random_.Between(1, 3));
  if (random_.OneIn(8)) command.set["segment.ms"] = Cat(random_.Between(100'000, 200'000));
  if (random_.OneIn(8)) command.remove.push_back("retention.bytes");
  if (random_.OneIn(2)) command.expected_version = topic->version;
  operation.command = command;
  operation.repeated = random_.OneIn(4);
  operation.options =
      SomeOptions(operation.repeated || random_.OneIn(3) ? Cat("r", ++last_request_) : "");
  Ask(node, std::move(operation));
}

void Cluster::AskOfBrokers(Node& node) {
  Operation operation;
  const auto pick = random_.Below(20);
  if (pick < 9) {
    operation.command = metadata::AllocateProducerIdsCommand{node.broker()};
  } else if (pick < 14) {
    metadata::DrainBrokerCommand command{AnyBroker(), {}, random_.OneIn(3)};
    if (random_.OneIn(4)) command.epoch = checker_->EarlierEpoch(command.broker);
    operation.command = command;
  } else if (pick < 15) {
    // Of an earlier run: the present one is left alone.
    const BrokerId broker = AnyBroker();
    operation.command =
        metadata::FenceBrokerCommand{broker, checker_->EarlierEpoch(broker), random_.OneIn(2)};
  } else {
    metadata::ElectLeadersCommand command;
    if (const TopicRef topic = AnyTopic(node); topic != nullptr && !random_.OneIn(3)) {
      command.topic = topic->name;
      if (random_.OneIn(2)) command.partitions = {PartitionIndex(0)};
    }
    command.unclean = pick >= 18 && !command.topic.empty();
    if (command.unclean) checker_->OnUncleanAsked(command.topic);
    operation.command = command;
  }
  Ask(node, std::move(operation));
}

void Cluster::AskForMoves(Node& node) {
  Operation operation;
  if (random_.OneIn(12)) {
    operation.command = metadata::DecommissionBrokerCommand{AnyBroker(), !random_.OneIn(4)};
    return Ask(node, std::move(operation));
  }
  const TopicRef topic = AnyTopic(node);
  if (topic == nullptr) return;
  metadata::ReassignPartitionsCommand::Target target;
  target.topic = topic->name;
  target.partition = PartitionIndex(static_cast<int32_t>(random_.Below(topic->partitions.size())));
  // None: cancels.
  const int64_t factor = random_.OneIn(5) ? 0 : random_.Between(1, kFactorMax);
  while (static_cast<int64_t>(target.replicas.size()) < factor) {
    const BrokerId id = AnyBroker();
    if (!Holds(target.replicas, id)) target.replicas.push_back(id);
  }
  if (random_.OneIn(3)) target.id = topic->id;
  if (random_.OneIn(3)) {
    target.expected = topic->partitions[static_cast<size_t>(target.partition.value())].replicas;
  }
  operation.command = metadata::ReassignPartitionsCommand{{target}};
  Ask(node, std::move(operation));
}

// The token is the name of a new ACL. Later commands remove it, so a second execution would show.
void Cluster::AskAboutSecurity(Node& node) {
  using metadata::UserChange;
  Operation operation;
  operation.token = NewToken();
  const std::string user = Cat("u", random_.Below(3));
  const metadata::Acl acl{metadata::AclResource::kTopic,
                          metadata::AclPattern::kLiteral,
                          operation.token,
                          "User:" + user,
                          "*",
                          metadata::AclOperation::kRead,
                          metadata::AclEffect::kAllow};
  const std::string key(32, operation.token.back());
  UserChange change{.name = user,
                    .expect = static_cast<UserChange::Expect>(random_.Below(3)),
                    .remove = random_.OneIn(4)};
  change.credentials[metadata::ScramHash::kSha256] = {4096, operation.token, key, key};
  metadata::QuotaChange quota{{.user = user}, {{metadata::QuotaKind::kMutations, std::nullopt}}};
  if (random_.OneIn(2)) quota.limits.begin()->second = static_cast<double>(random_.Between(1, 9));
  operation.command = metadata::UpdateSecurityCommand{.users = {change},
                                                      .add_acls = {acl},
                                                      .remove_acls = {{.principal = acl.principal}},
                                                      .quotas = {quota},
                                                      .secret = key};
  operation.repeated = random_.OneIn(4);
  operation.options =
      SomeOptions(operation.repeated || random_.OneIn(3) ? Cat("r", ++last_request_) : "");
  Ask(node, std::move(operation));
}

// Somebody else asks that a broker be unfenced that hasn't seen its registration.
void Cluster::OnRegistrationSeen(Node& node, const metadata::BrokerInfo& broker) {
  Node& owner = At(broker.id.value());
  if (!owner.up() || owner.life()->incarnation != broker.incarnation || random_.OneIn(2)) return;
  const MetadataRevision seen = owner.service()->image()->revision();
  if (seen.value() >= broker.epoch) return;
  Operation operation;
  operation.command = metadata::UnfenceBrokerCommand{broker.id, broker.epoch, seen};
  Ask(node, std::move(operation));
}

// ---- leaders of partitions ----------------------------------------------------------------------

// A leader reports a smaller or a larger set, as its own image has it, which may be old.
void Cluster::Report() {
  Node* node = AnyUp();
  if (node == nullptr || !node->has_session()) return;
  const ImageRef image = node->service()->image();
  std::vector<std::pair<TopicRef, size_t>> led;
  for (const metadata::TopicRef& topic : image->stored_topics()) {
    for (size_t i = 0; i < topic->partitions.size(); ++i) {
      if (topic->partitions[i].leader == node->broker() &&
          topic->partitions[i].replicas.size() > 1) {
        led.emplace_back(topic, i);
      }
    }
  }
  if (led.empty()) return;
  const auto& [topic, index] = led[random_.Below(led.size())];
  Operation operation;
  operation.command = MakeReport(*node, *topic, index);
  Ask(*node, std::move(operation));
}

AlterPartitionCommand Cluster::MakeReport(Node& node, const metadata::TopicState& topic,
                                          size_t index) {
  const PartitionState& state = topic.partitions[index];
  const ImageRef image = node.service()->image();
  AlterPartitionCommand command;
  command.broker = node.broker();
  command.epoch = node.life()->epoch;
  command.partition = {topic.id, PartitionIndex(static_cast<int32_t>(index))};
  command.leader_epoch = state.leader_epoch;
  command.partition_epoch = state.partition_epoch;
  const bool grows = random_.OneIn(2);
  for (BrokerId id : state.replicas) {
    const auto it = image->brokers().find(id);
    if (it == image->brokers().end()) continue;
    const bool serves = !it->second.fenced;
    const bool in_sync = Holds(state.in_sync_replicas, id);
    const bool stays = id == node.broker() || (grows && in_sync) || random_.OneIn(2);
    if (!stays || (!in_sync && (!serves || !grows))) continue;
    command.in_sync.push_back({id, it->second.epoch});
    if (random_.OneIn(16)) command.in_sync.back().epoch = checker_->EarlierEpoch(id);
  }
  switch (random_.Below(16)) {
    case 0:
      command.partition_epoch -= 1;
      break;
    case 1:
      command.leader_epoch = LeaderEpoch(command.leader_epoch.value() - 1);
      break;
    case 2:
      command.epoch = checker_->EarlierEpoch(command.broker);
      break;
    default:
      break;
  }
  return command;
}

}  // namespace catamaran::metasim
