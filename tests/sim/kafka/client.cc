#include "tests/sim/kafka/client.h"

#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"

namespace catamaran::sim {
namespace {

constexpr Duration kKafkaMetadataPause = std::chrono::milliseconds(100);
constexpr Duration kKafkaMetadataAgeMax = std::chrono::seconds(3);

// Java's RetriableException.
bool JavaRetries(kafka::ErrorCode error) {
  using enum kafka::ErrorCode;
  constexpr kafka::ErrorCode kRetried[] = {
      kUnknownTopicOrPartition, kLeaderNotAvailable,        kNotLeaderOrFollower,
      kRequestTimedOut,         kCoordinatorLoadInProgress, kCoordinatorNotAvailable,
      kNotCoordinator,          kNotEnoughReplicas,         kKafkaStorageError,
      kFetchSessionIdNotFound,  kFencedLeaderEpoch,         kUnknownLeaderEpoch,
      kUnknownTopicId};
  return absl::c_count(kRetried, error) > 0;
}

}  // namespace

std::string ToString(const client::TopicPartition& partition) {
  return absl::StrCat(partition.topic, "-", partition.partition.value());
}

KafkaClient::KafkaClient(const ClientWorld& world, std::string name, Duration tick_max,
                         const std::vector<TopicPlan>* topics)
    : world_(world),
      name_(std::move(name)),
      node_(*world.world, name_),
      random_(world.world->random().Fork()),
      plans_(topics != nullptr ? *topics : world.plan->topics),
      executor_(node_.MakeExecutor("main")),
      transport_(world.network->MakeTransport(name_)),
      tick_(Between(tick_max / 4, tick_max)),
      request_timeout_(Between(std::chrono::milliseconds(500), std::chrono::seconds(5))),
      metadata_at_(Now()) {
  for (const TopicPlan& topic : plans_) {
    if (topics != nullptr || !topic.recreate) topics_.push_back(topic.name);
  }
  executor_->Post([this] { Run(); });
}

Duration KafkaClient::Between(Duration low, Duration high) {
  return Duration(random_.Between(low.count(), high.count()));
}

int32_t KafkaClient::AnyBroker() {
  return static_cast<int32_t>(random_.Between(1, world_.plan->brokers));
}

void KafkaClient::Run() {
  for (auto it = links_.begin(); it != links_.end();) {
    const auto& [route, link] = *it++;
    if (link.pending.empty() || Now() < link.pending.front().deadline) continue;
    Count("request timed out");
    Drop(route);
  }
  const Duration pause = metadata_stale_ ? kKafkaMetadataPause : kKafkaMetadataAgeMax;
  if (!asks_metadata_ && Now() >= metadata_at_ + pause) AskMetadata();
  Tick();
  executor_->PostAt(Now() + tick_, [this] { Run(); });
}

void KafkaClient::Retry(kafka::ErrorCode error, std::string_view api) {
  const std::string what =
      absl::StrCat("error ", static_cast<int>(error), " in ", std::string(api));
  if (!JavaRetries(error)) return Violate("got " + what + ", which Java's client doesn't retry");
  Count(what);
  Say("gets " + what);
  metadata_stale_ = true;
}

// ---- connections ----

void KafkaClient::Send(Route route, Buffer frame, Duration wait, OnFrame done) {
  Link& link = links_[route];
  if (link.connection == nullptr) {
    link.connection = transport_->Connect(
        KafkaAddress(route.broker), executor_.get(),
        {.on_message = [this, route](const Buffer& answer) { Receive(route, answer); },
         .on_closed = [this, route](const absl::Status&) { Drop(route); }});
  }
  link.pending.push_back({Now() + wait + request_timeout_, std::move(done)});
  CATAMARAN_CHECK(link.connection->Send(std::move(frame)).ok(), "requests are few and small");
}

void KafkaClient::Receive(Route route, const Buffer& frame) {
  std::deque<Pending>& pending = links_.at(route).pending;
  if (pending.empty()) return Violate("got an answer without a request");
  const OnFrame done = std::move(pending.front().done);
  pending.pop_front();
  links_.at(route).has_answered = true;
  done(&frame);
}

void KafkaClient::Drop(Route route) {
  const auto dropped = links_.extract(route);
  metadata_stale_ = true;
  for (const Pending& pending : dropped.mapped().pending) pending.done(nullptr);
}

size_t KafkaClient::InFlight(Route route) const {
  const auto link = links_.find(route);
  return link == links_.end() ? 0 : link->second.pending.size();
}

bool KafkaClient::HasAnswered(Route route) const {
  const auto link = links_.find(route);
  return link != links_.end() && link->second.has_answered;
}

void KafkaClient::Disconnect() {
  while (!links_.empty()) Drop(links_.begin()->first);
}

// ---- metadata ----

void KafkaClient::AskMetadata() {
  kafka::MetadataRequest request{.allow_auto_topic_creation = false};
  request.topics.emplace();
  for (const std::string& topic : topics_) request.topics->push_back({.name = topic});
  asks_metadata_ = true;
  Call({AnyBroker()}, std::move(request), [this](const kafka::MetadataResponse* response) {
    asks_metadata_ = false;
    metadata_at_ = Now();
    if (response != nullptr) OnMetadata(*response);
  });
}

void KafkaClient::OnMetadata(const kafka::MetadataResponse& response) {
  metadata_stale_ = false;
  for (const auto& broker : response.brokers) {
    if (absl::StrCat(broker.host, ":", broker.port) != KafkaAddress(broker.node_id)) {
      Violate(absl::StrCat("got a wrong address of broker ", broker.node_id));
    }
  }
  for (const auto& topic : response.topics) {
    if (topic.error_code != kafka::ErrorCode::kNone) {
      Retry(topic.error_code, "Metadata");
      continue;
    }
    const TopicId id{topic.topic_id};
    world_.history->OnTopicSeen(*topic.name, id, static_cast<int32_t>(topic.partitions.size()));
    const auto plan =
        absl::c_find_if(plans_, [&](const TopicPlan& each) { return each.name == topic.name; });
    for (const auto& told : topic.partitions) {
      const PartitionIndex index(told.partition_index);
      Leader& leader = leaders_[{*topic.name, index}];
      metadata_stale_ |= told.leader_id < 0 || told.leader_epoch < leader.epoch;
      if (told.leader_epoch < leader.epoch) continue;
      if (leader.epoch >= 0 && told.leader_epoch > leader.epoch) Count("leader changed");
      leader = {{id, index}, &*plan, told.leader_id, told.leader_epoch};
    }
  }
}

}  // namespace catamaran::sim
