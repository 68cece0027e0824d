#include "tests/broker/coordinator/group/mixed_sim.h"

#include <algorithm>
#include <array>
#include <map>

#include "base/error.h"
#include "base/text.h"
#include "broker/coordinator/group/refusal.h"
#include "tests/broker/coordinator/group/consumer_bytes.h"
#include "tests/broker/coordinator/group/kafka_sim.h"

namespace catamaran::broker {
namespace {

class MixedSim : KafkaSim {
 public:
  explicit MixedSim(uint64_t seed) : KafkaSim(seed) {}

  campaign::SeedResult Run() {
    topics_.Finalize();
    topics_.Configure(kName, {{"consumer.session.timeout.ms", "6000"},
                              {"consumer.heartbeat.interval.ms", "1000"}});
    Failover();
    for (size_t i = 0; i < clients_.size(); ++i) {
      if (random_.OneIn(3)) clients_[i].instance = Cat("instance", i);
      Start(clients_[i], /*is_classic=*/true, Duration(0));
      Live(clients_[i]);
    }
    for (int i = 0; i < 80; ++i) {
      RunFor(Ms(0, 4'000));
      Fault();
    }
    faults_ = false;
    RunFor(std::chrono::seconds(40));
    // A classic leader can miss new partitions, or withhold some for a static member that has died.
    if (group().classic() != nullptr) {
      for (Client& client : clients_) client.must_join = true;
    }
    Settle();
    // A rolling deployment into the consumer protocol and back, without faults.
    is_smooth_ = true;
    for (const bool is_classic : {false, true}) {
      for (Client& client : clients_) {
        Leave(client);
        Start(client, is_classic, Ms(100, 1'000));
        RunFor(Ms(2'000, 6'000));
      }
      Settle();
    }
    return queue_.Finish(failure_);
  }

 private:
  using Indexes = consumer_bytes::Indexes;

  static constexpr Duration kSession = std::chrono::seconds(6);
  static constexpr Duration kRebalance = std::chrono::seconds(20);

  // A place in the deployment, and the process that runs there.
  struct Client {
    enum class Next { kJoin, kSync, kWork };
    std::string instance;
    int64_t request = 0;  // answers to earlier ones are ignored
    size_t server = 0;    // it never goes back to an earlier coordinator
    MonotonicTime acts_at;

    bool is_classic = true;
    std::string id;
    int32_t epoch = 0;    // or generation
    MonotonicTime heard;  // when it sent the last request that proved its membership
    Indexes owned;        // it reads these until its session ends
    Indexes revoked;      // a part of `owned` that it's finishing
    MonotonicTime releases_at;
    // Only for the classic protocol.
    Next next = Next::kJoin;
    bool must_join = false;
    bool may_commit = false;                  // once more before it joins
    Indexes reported;                         // in its last join
    std::map<std::string, std::string> plan;  // as the leader
  };
  // The member that has read a partition last, and how often a member has begun to read it.
  struct Tenure {
    std::string member;
    int32_t epoch = 0;  // of the member's last assignment with the partition
    int64_t number = 0;
  };

  const Group& group() const {
    static const Group kNone{};
    const auto& groups = servers_.back().core.groups();
    return groups.contains(kName) ? groups.at(kName) : kNone;
  }

  // ---- the network ----

  void Deliver(Server& server, GroupCommand command) {
    server.queue.push_back(std::move(command));
    Serve(server);
  }

  // `then` gets the answer, and when the request was sent.
  template <class Command, class Then>
  void Send(Client& client, Command command, Then then) {
    const bool is_impatient = Faulty(4);
    client.acts_at = queue_.now() + (is_impatient ? Ms(500, 2'000) : Ms(22'000, 23'000));
    const int64_t request = ++client.request;
    if (!Faulty(3)) client.server = servers_.size() - 1;
    if (is_impatient && Faulty(8)) return;
    unanswered_.emplace(++count_, queue_.now());
    command.group = kName;
    command.reply = [=, this, &client, number = count_, sent = queue_.now(),
                     check = std::move(command.reply)](auto answer) mutable {
      Expect(unanswered_.erase(number) == 1, "C6: two answers");
      if (check != nullptr) check(answer);
      if (is_impatient && Faulty(8)) return;
      queue_.After(Ms(0, 20), [=, this, &client] {
        if (client.request != request) return;
        client.acts_at = queue_.now();
        CheckSession(client);
        answer.ok() ? then(*answer, sent) : OnError(client, answer.status(), sent);
      });
    };
    // Such a join of a static member would replace the process that has followed it.
    const bool is_late = is_impatient && Faulty(5) && (client.instance.empty() || client.epoch > 0);
    queue_.After(
        is_late ? Ms(0, 15'000) : Ms(0, 20), [this, is_late, &server = servers_[client.server],
                                              sent = GroupCommand(std::move(command))]() mutable {
          // In a classic group, nothing can tell a late join from a member that has
          // given up its partitions.
          const bool is_harmless =
              !server.appending && group().consumers() != nullptr && MemberCount(group()) > 0;
          if (is_late && std::holds_alternative<ClassicJoinCommand>(sent) && !is_harmless) {
            return GroupCoordinator::Reject(std::move(sent), absl::UnavailableError(""));
          }
          Deliver(server, std::move(sent));
        });
  }

  // ---- members of both protocols ----

  void Start(Client& client, bool is_classic, Duration delay) {
    client = {.instance = client.instance,
              .request = client.request + 1,
              .server = servers_.size() - 1,
              .acts_at = queue_.now() + delay,
              .is_classic = is_classic,
              .id = is_classic ? "" : Cat("c", ++count_)};
  }
  // The request follows those that are under way, as on one connection.
  void Leave(const Client& client) {
    queue_.After(Ms(21, 30), [this, sender = SenderOf(client), is_classic = client.is_classic] {
      const auto ignore = [](const auto&) {};
      const bool is_static = !sender.instance_id.empty();
      if (!is_classic) {
        Deliver(servers_.back(),
                HeartbeatCommand{.group = kName,
                                 .member_id = sender.member_id,
                                 .member_epoch = is_static ? kLeaveForNowEpoch : kLeaveEpoch,
                                 .reply = ignore,
                                 .protocol = GroupProtocol::kKafkaConsumer});
      } else if (!is_static) {
        Deliver(servers_.back(), ClassicLeaveCommand{kName, {sender}, ignore});
      }
    });
  }

  // Without faults, a member reads until the coordinator tells it otherwise.
  bool InSession(const Client& client) const {
    return is_smooth_ || queue_.now() < client.heard + kSession;
  }
  void CheckSession(Client& client) {
    if (!InSession(client) && !client.owned.empty()) LoseAll(client);
  }
  static void LoseAll(Client& client) {
    client.owned.clear();
    client.revoked.clear();
    client.must_join = true;
  }
  void OnError(Client& client, const absl::Status& status, MonotonicTime sent) {
    if (RefusalOf(status) == Refusal::kRebalancing) {
      if (client.next == Client::Next::kWork) client.heard = sent;
      return PrepareJoin(client);
    }
    Expect(!is_smooth_, Cat("M6: an error in a rolling deployment: ", status.ToString()));
    if (!GetErrorDetail(status).has_value()) {  // the coordinator has changed
      if (client.next == Client::Next::kSync) PrepareJoin(client);
      return;
    }
    Expect(RefusalOf(status) != Refusal::kOtherProtocol, "M6: a member's protocol was refused");
    LoseAll(client);
    if (!client.is_classic) return;
    PrepareJoin(client);
    if (RefusalOf(status) == Refusal::kOtherGeneration) return;
    client.id.clear();
    client.epoch = 0;
  }

  void Follow(Client& client, const Indexes& assigned, MonotonicTime sent) {
    client.heard = sent;
    if (client.revoked.empty()) client.releases_at = queue_.now() + Ms(0, 1'500);
    client.revoked = client.owned;
    for (const int32_t index : assigned) client.revoked.erase(index);
    if (!InSession(client)) return LoseAll(client);
    for (const int32_t index : assigned) {
      for (const Client& other : clients_) {
        if (&other == &client || !InSession(other) || !other.owned.contains(index)) continue;
        Expect(false, Cat("M1: partition ", index, " is read by ", other.id, " and ", client.id));
      }
      const bool gains = client.owned.insert(index).second;
      Tenure& tenure = tenures_[index];
      // A follower that joins a stable classic group gets the same generation again.
      const bool resumes =
          client.is_classic && tenure.member == client.id && tenure.epoch == client.epoch;
      tenure = {client.id, client.epoch, tenure.number + (gains && !resumes ? 1 : 0)};
    }
  }
  // Returns false if the member is still finishing revoked partitions.
  bool Release(Client& client) {
    if (!client.revoked.empty() && queue_.now() < client.releases_at) return false;
    for (const int32_t index : std::exchange(client.revoked, {})) client.owned.erase(index);
    return true;
  }

  void Live(Client& client) {
    queue_.After(Ms(50, 900), [this, &client] { Live(client); });
    if (queue_.now() < client.acts_at) return;
    CheckSession(client);
    const bool commits =
        !client.owned.empty() && random_.OneIn(3) && queue_.now() < client.heard + kSession / 4;
    if (!client.is_classic) return commits ? Commit(client) : Beat(client);
    if (client.next == Client::Next::kWork && client.must_join) PrepareJoin(client);
    if (client.next == Client::Next::kSync) return Sync(client);
    if (client.next == Client::Next::kJoin) {
      if (std::exchange(client.may_commit, false) && !client.owned.empty()) return Commit(client);
      if (Release(client)) Join(client);
      return;
    }
    if (commits) return Commit(client);
    Send(client, ClassicHeartbeatCommand{.sender = SenderOf(client)},
         [&client](bool, MonotonicTime sent) { client.heard = sent; });
  }

  // ---- the consumer protocol ----

  void Beat(Client& client) {
    Release(client);
    if (std::exchange(client.must_join, false)) client.epoch = kJoinEpoch;
    HeartbeatCommand command{.member_id = client.id,
                             .member_epoch = client.epoch,
                             .owned = PartitionSet(),
                             .protocol = GroupProtocol::kKafkaConsumer,
                             .instance_id = client.instance};
    if (client.epoch == kJoinEpoch) {
      command.subscription = Subscription{
          .topics = {"t"}, .instance_id = client.instance, .rebalance_timeout = kRebalance};
    }
    for (const int32_t index : client.owned) command.owned->push_back(PartitionOf(index));
    Send(client, std::move(command),
         [this, &client](const HeartbeatAnswer& answer, MonotonicTime sent) {
           if (client.must_join) return;
           client.epoch = answer.epoch.value();
           Indexes assigned;
           for (const auto& each : answer.assignment.value())
             assigned.insert(each.partition.value());
           Follow(client, assigned, sent);
         });
  }

  // ---- the classic protocol ----

  static ClassicSender SenderOf(const Client& client) {
    return {client.id, client.instance, client.epoch};
  }
  static void PrepareJoin(Client& client) {
    if (client.next == Client::Next::kWork) client.may_commit = true;
    client.next = Client::Next::kJoin;
  }

  void Join(Client& client) {
    if (!is_cooperative_) client.owned.clear();
    client.reported = client.owned;
    client.must_join = false;
    ClassicJoinCommand command{.member_id = client.id,
                               .fresh_id = Cat("m", ++count_),
                               .confirms_id = !random_.OneIn(4),
                               .can_skip_assignment = true,
                               .protocol_type = "consumer"};
    command.profile = {.instance_id = client.instance,
                       .session_timeout = kSession,
                       .rebalance_timeout = kRebalance,
                       .protocols = {{"any", consumer_bytes::Subscribing(client.owned)}}};
    Send(client, std::move(command), [this, &client](const ClassicJoinAnswer& answer, auto) {
      client.id = answer.member_id;
      if (answer.must_confirm_id) return;
      client.epoch = answer.generation;
      client.next = Client::Next::kSync;
      client.plan.clear();
      if (answer.leader == client.id && !answer.skip_assignment) client.plan = Plan(answer.members);
    });
  }

  // A partition that another member has reported goes to no member in this generation (KIP-429).
  std::map<std::string, std::string> Plan(const std::vector<ClassicJoinAnswer::Member>& members) {
    std::vector<Indexes> shares(members.size());
    for (int32_t index = 0; index < partition_count_; ++index) {
      const size_t next = static_cast<size_t>(index) % members.size();
      const auto keeps = [&](const ClassicJoinAnswer::Member& member) {
        return &member != &members[next] &&
               consumer_bytes::OwnedIn(member.metadata).contains(index);
      };
      if (std::none_of(members.begin(), members.end(), keeps)) shares[next].insert(index);
    }
    std::map<std::string, std::string> plan;
    for (size_t i = 0; i < members.size(); ++i) {
      plan[members[i].id] = consumer_bytes::Assigning(shares[i]);
    }
    return plan;
  }

  void Sync(Client& client) {
    ClassicSyncCommand command{.sender = SenderOf(client), .assignments = client.plan};
    command.reply = [this](const absl::StatusOr<ClassicSyncAnswer>& answer) {
      Expect(!answer.ok() || !replaced_answers_, "G4: a replaced coordinator gave an assignment");
    };
    Send(client, std::move(command),
         [this, &client](const ClassicSyncAnswer& answer, MonotonicTime sent) {
           // Its session has ended since its join, and only another join can report that loss.
           if (!std::includes(client.owned.begin(), client.owned.end(), client.reported.begin(),
                              client.reported.end())) {
             return PrepareJoin(client);
           }
           const Indexes assigned = consumer_bytes::AssignedIn(answer.assignment);
           client.next = Client::Next::kWork;
           Follow(client, assigned, sent);
           client.must_join |= !std::includes(assigned.begin(), assigned.end(),
                                              client.reported.begin(), client.reported.end());
         });
  }

  // ---- commits of both protocols ----

  void Commit(Client& client) {
    CommitCommand command{
        .member_id = client.id, .member_epoch = client.epoch, .instance_id = client.instance};
    std::map<int32_t, int64_t> tenures;
    for (const int32_t index : client.owned) {
      command.offsets.push_back({PartitionOf(index), {.offset = Offset(++count_)}});
      tenures[index] = tenures_[index].number;
    }
    const ProducerId producer(++count_);
    const bool in_transaction = random_.OneIn(3);
    if (in_transaction) {
      command.transaction =
          CommitTransaction{{producer, ProducerEpoch(0)}, TransactionNumber(1), queue_.now()};
    }
    // The epoch that revokes a partition in the consumer protocol is still current after the
    // release, and the current epoch can commit for any partition (README.md, "Known limits").
    const Indexes unfenced = client.is_classic ? Indexes() : client.revoked;
    command.reply = [=, this](const absl::StatusOr<std::vector<absl::Status>>& stored) {
      if (in_transaction) EndTransaction(producer);
      size_t i = 0;
      for (const auto& [index, number] : tenures) {
        const bool is_stored = stored.ok() && (*stored)[i++].ok();
        Expect(!is_stored || tenures_[index].number == number || unfenced.contains(index),
               "M2: a former owner committed");
        Expect(is_stored || !is_smooth_, "M6: a commit failed in a rolling deployment");
      }
    };
    Send(client, std::move(command), [](const std::vector<absl::Status>&, MonotonicTime) {});
  }

  void EndTransaction(ProducerId producer) {
    queue_.After(Ms(0, 500), [this, producer] {
      Deliver(servers_.back(), EndInGroupCommand{kName, producer, TransactionNumber(1),
                                                 !random_.OneIn(4), [](const auto&) {}});
    });
  }

  // ---- faults, and the end ----

  TopicPartitionId PartitionOf(int32_t index) const { return {topic_, PartitionIndex(index)}; }

  void Fault() {
    // Mostly one member of the consumer protocol comes and goes, so the group often changes.
    const bool is_first = random_.OneIn(2);
    Client& client = clients_[is_first ? 0 : random_.Below(clients_.size())];
    switch (random_.Below(8)) {
      case 0:
        return Failover();
      case 1:  // stands still
        ++client.request;
        client.acts_at = queue_.now() + Ms(0, 15'000);
        return;
      case 2:
        if (partition_count_ == 12) return;
        topics_.Grow("t", ++partition_count_);
        for (Server& server : servers_) {
          if (!server.closed) server.core.SetTopics(topics_.image(), {});
        }
        [[fallthrough]];
      case 3:
        for (Client& each : clients_) each.must_join |= each.is_classic;
        return;
      default:
        if (!random_.OneIn(4)) Leave(client);  // otherwise it's killed
        return Start(client, is_first ? !client.is_classic : !random_.OneIn(6), Ms(100, 3'000));
    }
  }

  void Settle() {
    RunFor(std::chrono::seconds(25));
    Expect(PhaseOf(group()) == GroupPhase::kStable, "G8: the group isn't stable");
    Expect(MemberCount(group()) == clients_.size(), "G8: the group has other members");
    const auto is_classic = [](const Client& client) { return client.is_classic; };
    Expect(
        (group().classic() != nullptr) == std::all_of(clients_.begin(), clients_.end(), is_classic),
        "M5: the group's kind doesn't follow its members");
    int64_t read = 0;
    for (const Client& client : clients_) {
      read += std::ssize(client.owned);
      Expect(InSession(client) && !client.owned.empty(), "G8: a member reads nothing");
    }
    Expect(read == partition_count_, "G8: a partition isn't read");
    for (const auto& [number, sent] : unanswered_) {
      Expect(queue_.now() - sent < std::chrono::seconds(10), "C6: a request has no answer");
    }
  }

  int32_t partition_count_ = 5;
  const TopicId topic_ = topics_.Create("t", partition_count_);
  const bool is_cooperative_ = !random_.OneIn(3);
  std::array<Client, 4> clients_;
  bool is_smooth_ = false;  // no request must fail, except to start a rebalance
  int64_t count_ = 0;
  std::map<int32_t, Tenure> tenures_;
  std::map<int64_t, MonotonicTime> unanswered_;
};

}  // namespace

campaign::SeedResult RunMixedSim(uint64_t seed) { return MixedSim(seed).Run(); }

}  // namespace catamaran::broker
