#include "tests/broker/coordinator/group/classic_sim.h"

#include <algorithm>
#include <array>

#include "base/error.h"
#include "base/text.h"
#include "broker/coordinator/group/refusal.h"
#include "tests/broker/coordinator/group/kafka_sim.h"

namespace catamaran::broker {
namespace {

class ClassicSim : KafkaSim {
 public:
  explicit ClassicSim(uint64_t seed) : KafkaSim(seed) {}

  campaign::SeedResult Run() {
    Failover();
    for (size_t i = 0; i < clients_.size(); ++i) {
      if (random_.OneIn(3)) clients_[i].instance = Cat("instance", i);
      Live(clients_[i]);
    }
    for (int i = 0; i < 60; ++i) {
      RunFor(Ms(0, 4'000));
      Fault();
    }
    faults_ = false;
    RunFor(std::chrono::seconds(70));
    CheckSettled();
    // Nobody commits for longer than offsets are kept, and the coordinator changes once more.
    commits_ = false;
    const int32_t settled = generation_;
    Failover();
    RunFor(std::chrono::seconds(70));
    CheckSettled();
    Expect(generation_ == settled, "a stable group rebalanced after a failover");
    return queue_.Finish(failure_);
  }

 private:
  struct Client {
    enum class Next { kJoin, kSync, kWork };
    std::string instance;
    std::string id;
    std::string metadata;
    int32_t generation = -1;
    Next next = Next::kJoin;
    std::map<std::string, std::string> plan;  // as the leader
    std::string assignment;
    int64_t request = 0;  // answers to earlier ones are ignored
    MonotonicTime acts_at;
  };

  // ---- the network ----

  // `check` sees a successful answer when the coordinator sends it, and `then` when it arrives.
  template <class Command, class Check, class Then>
  void Send(Client& client, Command command, Check check, Then then) {
    client.acts_at = queue_.now() + (Faulty(4) ? Ms(500, 2'000) : Ms(12'000, 13'000));
    const int64_t request = ++client.request;
    if (Faulty(40)) return;
    unanswered_.emplace(++count_, queue_.now());
    command.group = kName;
    command.reply = [=, this, &client, id = client.id, number = count_](auto answer) {
      Expect(unanswered_.erase(number) == 1, "C6: two answers");
      if (answer.ok()) check(*answer);
      if (IsOut(answer.status()) && admitted_.contains(id)) fenced_.insert(id);
      if (Faulty(40)) return;
      queue_.After(Ms(0, 20), [=, this, &client] {
        if (client.request != request) return;
        client.acts_at = queue_.now();
        answer.ok() ? then(*answer) : OnError(client, answer.status());
      });
    };
    queue_.After(Faulty(20) ? Ms(0, 15'000) : Ms(0, 20),
                 [this, sent = GroupCommand(std::move(command))]() mutable {
                   const size_t back = servers_.size() > 1 && Faulty(8) ? 2 : 1;
                   Server& server = servers_[servers_.size() - back];
                   server.queue.push_back(std::move(sent));
                   Serve(server);
                 });
  }

  // ---- members ----

  static bool IsOut(const absl::Status& status) {
    return ReasonOf(status) == Reason::kUnknownMember ||
           RefusalOf(status) == Refusal::kFencedInstance;
  }
  static ClassicSender SenderOf(const Client& client) {
    return {client.id, client.instance, client.generation};
  }
  void OnError(Client& client, const absl::Status& status) {
    if (Faulty(3)) return;  // continues as if it were still a member
    if (IsOut(status)) client.id.clear();
    if (GetErrorDetail(status).has_value()) client.next = Client::Next::kJoin;
  }
  void Live(Client& client) {
    queue_.After(Ms(50, 900), [this, &client] { Live(client); });
    if (queue_.now() < client.acts_at) return;
    if (client.next == Client::Next::kJoin) return Join(client);
    if (client.next == Client::Next::kSync) return Sync(client);
    if (Faulty(6)) return Sync(client);  // as if it had missed the answer
    if (commits_ && random_.OneIn(3)) return Commit(client);
    const auto ignore = [](bool) {};
    Send(client, ClassicHeartbeatCommand{.sender = SenderOf(client)}, ignore, ignore);
  }

  void Join(Client& client) {
    ClassicJoinCommand command{.member_id = client.id,
                               .fresh_id = Cat("m", ++count_),
                               .confirms_id = !random_.OneIn(4),
                               .can_skip_assignment = random_.OneIn(2),
                               .protocol_type = "any"};
    command.profile = {.instance_id = client.instance,
                       .session_timeout = std::chrono::seconds(6),
                       .rebalance_timeout = std::chrono::seconds(8),
                       .protocols = {{"common", client.metadata}}};
    const auto check = [this, &client](const ClassicJoinAnswer& answer) {
      if (answer.must_confirm_id) return;
      Expect(answer.generation >= generation_, "C1: the generation went back");
      Expect(!fenced_.contains(answer.member_id), "C3: a fenced member joined");
      generation_ = answer.generation;
      admitted_.insert(answer.member_id);
      if (client.instance.empty()) return;
      const std::string before = std::exchange(instances_[client.instance], answer.member_id);
      if (before != answer.member_id) fenced_.insert(before);
    };
    Send(client, std::move(command), check, [this, &client](const ClassicJoinAnswer& answer) {
      client.id = answer.member_id;
      if (answer.must_confirm_id) return;
      client.generation = answer.generation;
      client.next = Client::Next::kSync;
      client.plan.clear();
      if (answer.leader != client.id || answer.skip_assignment) return;
      ++count_;
      // "PLAN/SHARES/SHARE"
      for (size_t i = 0; i < answer.members.size(); ++i) {
        client.plan[answer.members[i].id] = Cat(count_, "/", answer.members.size(), "/", i);
      }
    });
  }

  void Sync(Client& client) {
    const auto check = [this, id = client.id,
                        of = client.generation](const ClassicSyncAnswer& answer) {
      const std::string plan(Split(answer.assignment, '/')[0]);
      Expect(!replaced_answers_, "G4: a replaced coordinator gave out an assignment");
      Expect(!plan.empty(), "C4: a member has no assignment");
      Expect(of == generation_, "C1: an assignment of a past generation");
      Expect(!fenced_.contains(id), "C3: a fenced member got an assignment");
      Expect(plans_.emplace(of, plan).first->second == plan, "C1: two plans in one generation");
    };
    Send(client, ClassicSyncCommand{.sender = SenderOf(client), .assignments = client.plan}, check,
         [&client](const ClassicSyncAnswer& answer) {
           client.assignment = answer.assignment;
           client.next = Client::Next::kWork;
         });
  }

  void Commit(Client& client) {
    CommitCommand command{.member_id = client.id,
                          .member_epoch = client.generation,
                          .offsets = {{partition_, {.offset = Offset(++count_)}}},
                          .instance_id = client.instance};
    const auto check = [this, sender = SenderOf(client)](const std::vector<absl::Status>&) {
      Expect(sender.generation == generation_, "C2: a past generation committed");
      Expect(!fenced_.contains(sender.member_id), "C3: a fenced member committed");
    };
    Send(client, std::move(command), check, [](const std::vector<absl::Status>&) {});
  }

  // ---- faults, and the end ----

  void Fault() {
    Client& client = clients_[random_.Below(clients_.size())];
    const auto ignore = [](const auto&) {};
    switch (random_.Below(8)) {
      case 0:
        return Failover();
      case 1:  // stands still
        ++client.request;
        client.acts_at = queue_.now() + Ms(0, 15'000);
        return;
      case 2:
        ++client.request;
        client.metadata = Cat(++count_);
        client.next = Client::Next::kJoin;
        return;
      case 3:  // as by an operator: the member continues
        return Send(client, ClassicLeaveCommand{.members = {SenderOf(client)}}, ignore, ignore);
      case 4:
        if (!random_.OneIn(4)) return;
        return Send(
            client, AlterOffsetsCommand{.fence_members = true},
            [this](bool) { fenced_ = admitted_; }, ignore);
      case 5:  // killed, and started again
        client = {.instance = client.instance,
                  .request = client.request + 1,
                  .acts_at = queue_.now() + Ms(0, 8'000)};
        return;
      default:
        return;
    }
  }

  void CheckSettled() {
    const Group& group = servers_.back().core.groups().at(kName);
    Expect(PhaseOf(group) == GroupPhase::kStable, "G8: the group isn't stable");
    Expect(group.offsets.contains(partition_), "G7: the committed offset is gone");
    std::set<std::string> shares;
    for (const Client& client : clients_) shares.insert(client.assignment);
    for (size_t i = 0; i < clients_.size(); ++i) {
      Expect(shares.contains(Cat(plans_[generation_], "/", clients_.size(), "/", i)),
             "G8: no member has one of the shares");
    }
    for (const auto& [number, sent] : unanswered_) {
      Expect(queue_.now() - sent < std::chrono::seconds(10), "C6: a request has no answer");
    }
  }

  const TopicPartitionId partition_{topics_.Create("t", 1), PartitionIndex(0)};
  std::array<Client, 4> clients_;
  bool commits_ = true;
  int64_t count_ = 0;
  // What coordinators have answered.
  int32_t generation_ = 0;
  std::map<int32_t, std::string> plans_;
  std::map<std::string, std::string> instances_;
  std::set<std::string> admitted_;
  std::set<std::string> fenced_;
  std::map<int64_t, MonotonicTime> unanswered_;
};

}  // namespace

campaign::SeedResult RunClassicSim(uint64_t seed) { return ClassicSim(seed).Run(); }

}  // namespace catamaran::broker
