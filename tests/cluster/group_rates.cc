// Three real brokers: how fast consumer groups are.
//
//   cluster_rates group_rates CATAMARAND [broker flags ...]
//
// Members that know the protocol and nothing else join and leave groups of 100 over 1,000
// partitions and of 1,000 over 2,000: how long until all partitions are held again, and how many
// members had to give something up for it. Then: positions stored a second, ten to a request, and
// how long a coordinator with 100,000 of them is missing when its broker is killed. A program for
// people: it prints, and demands only that it all happens and that no position is lost.
#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <deque>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/batch/batch.h"
#include "base/clock.h"
#include "base/mutex.h"
#include "catamaran/v1/group_service.grpc.pb.h"
#include "client/admin.h"
#include "grpcpp/grpcpp.h"
#include "tests/cluster/kept_channel.h"
#include "tests/cluster/subcommand.h"
#include "tests/harness/broker_group.h"

namespace catamaran::cluster::group_rates {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using Stub = v1::GroupService::Stub;

constexpr int kNodes = 3;
constexpr int32_t kOffsetsPartitions = 16;
constexpr size_t kMembersPerConnection = 100;

double Ms(Duration d) { return static_cast<double>(d.count()) / 1e6; }

void Demand(bool ok, const std::string& what) {
  if (ok) return;
  std::printf("PROBLEM: %s\n", what.c_str());
  std::exit(1);
}

// With a connection of its own.
std::unique_ptr<Stub> StubAt(const std::string& address) {
  grpc::ChannelArguments arguments;
  arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
  return v1::GroupService::NewStub(
      Kept(grpc::CreateCustomChannel(address, grpc::InsecureChannelCredentials(), arguments)));
}

// Members of one group over one topic. Each has one heartbeat under way and does at once what it's
// told. A hundred share a connection: more calls than a broker takes on one would wait for others.
class Crowd {
 public:
  Crowd(const BrokerGroup& brokers, std::string group, std::string topic, int partitions)
      : group_(std::move(group)),
        topic_(std::move(topic)),
        addresses_(brokers.addresses()),
        holders_(static_cast<size_t>(partitions)) {}
  ~Crowd() {
    MutexLock lock(&mu_);
    ending_ = true;
    for (const auto& member : members_) member->context->TryCancel();
    while (calls_ > 0) changed_.Wait(&mu_);
  }

  void Join(int count) {
    for (int i = 0; i < count; ++i) {
      Member* member = nullptr;
      {
        MutexLock lock(&mu_);
        members_.push_back(std::make_unique<Member>());
        member = members_.back().get();
        member->id = absl::StrCat(group_, "-", members_.size());
        if (members_.size() % kMembersPerConnection == 1) {
          connections_.emplace_back();
          for (const std::string& address : addresses_) {
            connections_.back().push_back(StubAt(address));
          }
        }
        member->stubs = &connections_.back();
        ++present_;
      }
      Beat(member);
    }
  }
  // The member that has been there for longest goes.
  void Leave() {
    MutexLock lock(&mu_);
    const auto member = std::find_if(members_.begin(), members_.end(),
                                     [](const auto& each) { return !each->leaves; });
    (*member)->leaves = true;
    (*member)->context->TryCancel();  // its waiting heartbeat; the next one says goodbye
    --present_;
  }

  struct Settled {
    Duration took{0};
    int gave_up = 0;  // members that lost some partition meanwhile
  };
  // Until each partition has a holder and all hold about the same number.
  Settled AwaitSettled(MonotonicTime since) {
    MutexLock lock(&mu_);
    while (!IsSettled()) {
      Demand(SystemClock().Now() - since < kPatience, absl::StrCat(group_, " doesn't settle"));
      changed_.WaitFor(&mu_, milliseconds(100));
    }
    Settled settled{SystemClock().Now() - since, static_cast<int>(gave_up_.size())};
    gave_up_.clear();
    return settled;
  }

 private:
  using Stubs = std::vector<std::unique_ptr<Stub>>;  // by broker
  struct Member {
    std::string id;
    Stubs* stubs = nullptr;
    int32_t epoch = 0;
    std::set<int32_t> owned;
    bool tells_owned = false;
    bool leaves = false;
    std::unique_ptr<grpc::ClientContext> context;
    v1::GroupHeartbeatRequest request;
    v1::GroupHeartbeatResponse response;
  };

  bool IsSettled() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    if (held_ < holders_.size()) return false;
    const size_t share = holders_.size() / static_cast<size_t>(present_);
    return std::all_of(members_.begin(), members_.end(), [&](const auto& member) {
      return member->leaves || (member->owned.size() >= share && !member->tells_owned);
    });
  }

  void Beat(Member* member) {
    MutexLock lock(&mu_);
    if (ending_) return;
    v1::GroupHeartbeatRequest& request = member->request;
    request.Clear();
    request.set_group(group_);
    request.set_member_id(member->id);
    request.set_member_epoch(member->leaves ? -1 : member->epoch);
    if (member->leaves) {
      Hold(member, {});  // another may have them before the answer is here
    } else if (member->epoch == 0) {
      request.mutable_subscription()->add_topics(topic_);
    } else {
      request.set_max_wait_ms(5'000);
      if (std::exchange(member->tells_owned, false)) {
        v1::TopicPartitions* owned = request.mutable_owned()->add_topics();
        owned->set_topic(topic_);
        for (int32_t partition : member->owned) owned->add_partitions(partition);
      }
    }
    member->context = std::make_unique<grpc::ClientContext>();
    ++calls_;
    (*member->stubs)[coordinator_]->async()->GroupHeartbeat(
        member->context.get(), &request, &member->response,
        [this, member, leaves = member->leaves](const grpc::Status& status) {
          OnAnswer(member, leaves, status);
        });
  }

  void OnAnswer(Member* member, bool has_left, const grpc::Status& status) {
    bool goes_on = true;
    {
      MutexLock lock(&mu_);
      if (status.ok() && !has_left) {
        member->epoch = member->response.member_epoch();
        coordinator_ = static_cast<size_t>(member->response.coordinator_broker_id() - 1);
        if (member->response.has_assignment()) Take(member);
      }
      goes_on = !ending_ && !(has_left && status.ok());
    }
    if (goes_on) Beat(member);
    MutexLock lock(&mu_);
    --calls_;
    changed_.SignalAll();
  }

  void Take(Member* member) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    std::set<int32_t> assigned;
    for (const v1::TopicPartitions& topic : member->response.assignment().topics()) {
      assigned.insert(topic.partitions().begin(), topic.partitions().end());
    }
    if (!std::includes(assigned.begin(), assigned.end(), member->owned.begin(),
                       member->owned.end())) {
      gave_up_.insert(member->id);
    }
    member->tells_owned = true;
    Hold(member, std::move(assigned));
  }

  void Hold(Member* member, std::set<int32_t> partitions) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    for (int32_t partition : member->owned) {
      if (partitions.contains(partition)) continue;
      holders_[static_cast<size_t>(partition)] = nullptr;
      --held_;
    }
    for (int32_t partition : partitions) {
      Member*& holder = holders_[static_cast<size_t>(partition)];
      Demand(holder == nullptr || holder == member, "a partition has two holders");
      if (std::exchange(holder, member) == nullptr) ++held_;
    }
    member->owned = std::move(partitions);
  }

  const std::string group_;
  const std::string topic_;
  const std::vector<std::string> addresses_;
  Mutex mu_;
  CondVar changed_;
  std::deque<Stubs> connections_ ABSL_GUARDED_BY(mu_);
  std::vector<std::unique_ptr<Member>> members_ ABSL_GUARDED_BY(mu_);
  std::vector<Member*> holders_ ABSL_GUARDED_BY(mu_);  // by partition
  std::set<std::string> gave_up_ ABSL_GUARDED_BY(mu_);
  size_t coordinator_ ABSL_GUARDED_BY(mu_) = 0;  // or whoever passes calls on
  size_t held_ ABSL_GUARDED_BY(mu_) = 0;
  int present_ ABSL_GUARDED_BY(mu_) = 0;
  int calls_ ABSL_GUARDED_BY(mu_) = 0;
  bool ending_ ABSL_GUARDED_BY(mu_) = false;
};

void CreateTopic(const BrokerGroup& brokers, const std::string& name, int partitions) {
  client::ClientOptions options;
  options.bootstrap = brokers.addresses();
  const auto admin = client::Admin::Create(options);
  Demand(admin.ok(), admin.status().ToString());
  const auto made = (*admin)->CreateTopic({.name = name, .partition_count = partitions});
  Demand(made.ok(), made.status().ToString());
}

template <class Request, class Response>
grpc::Status Call(Stub& stub,
                  grpc::Status (Stub::*method)(grpc::ClientContext*, const Request&, Response*),
                  const Request& request, Response* response) {
  grpc::ClientContext context;
  context.set_deadline(
      gpr_time_add(gpr_now(GPR_CLOCK_MONOTONIC), gpr_time_from_millis(500, GPR_TIMESPAN)));
  return (stub.*method)(&context, request, response);
}

// Brokers have moved, or start: asks each until one answers.
int CoordinatorOf(const BrokerGroup& brokers, const std::string& group) {
  v1::DescribeGroupRequest request;
  request.set_group(group);
  v1::DescribeGroupResponse response;
  const MonotonicTime end = SystemClock().Now() + kPatience;
  for (int node = 1; SystemClock().Now() < end; node = node % kNodes + 1) {
    const auto stub = StubAt(brokers.address(node));
    if (Call(*stub, &Stub::DescribeGroup, request, &response).ok()) {
      return response.coordinator_broker_id();
    }
  }
  Demand(false, "the group has no coordinator");
  return 0;
}

void MeasureMembers(const BrokerGroup& brokers, int members, int partitions) {
  const std::string name = absl::StrCat("crowd-", members);
  CreateTopic(brokers, name, partitions);
  // The first group of all makes the topic of positions.
  Crowd first(brokers, absl::StrCat("before-", name), name, partitions);
  first.Join(1);
  first.AwaitSettled(SystemClock().Now());
  Crowd crowd(brokers, name, name, partitions);
  const auto measure = [&](const char* what, auto change) {
    const MonotonicTime start = SystemClock().Now();
    change();
    const Crowd::Settled settled = crowd.AwaitSettled(start);
    std::printf("%d members, %d partitions: %s after %.0f ms; %d gave something up\n", members,
                partitions, what, Ms(settled.took), settled.gave_up);
  };
  measure("all have joined", [&] { crowd.Join(members); });
  for (int i = 0; i < 3; ++i) {
    measure("one more has joined", [&] { crowd.Join(1); });
    measure("one has left", [&] { crowd.Leave(); });
  }
}

v1::CommitOffsetsRequest Positions(const std::string& group, const std::string& topic, int from,
                                   int count, int64_t offset) {
  v1::CommitOffsetsRequest request;
  request.set_group(group);
  for (int i = from; i < from + count; ++i) {
    v1::PartitionOffset* position = request.add_offsets();
    position->set_topic(topic);
    position->set_partition(i);
    position->set_offset(offset);
  }
  return request;
}

// Requests of ten positions, some in flight, for three seconds.
void MeasureCommits(const BrokerGroup& brokers, const std::string& topic, int partitions) {
  constexpr int kInFlight = 64;
  constexpr int kPositions = 10;
  const std::string group = "committers";
  v1::CommitOffsetsResponse first;
  const auto any = StubAt(brokers.address(1));
  while (!Call(*any, &Stub::CommitOffsets, Positions(group, topic, 0, 1, 0), &first).ok()) {
  }
  const auto stub = StubAt(brokers.address(CoordinatorOf(brokers, group)));
  Mutex mu;
  CondVar ended;
  int open = 0;
  int64_t stored = 0;
  const MonotonicTime start = SystemClock().Now();
  const MonotonicTime end = start + seconds(3);
  struct Commit {
    grpc::ClientContext context;
    v1::CommitOffsetsRequest request;
    v1::CommitOffsetsResponse response;
  };
  std::function<void(int)> begin = [&](int number) {
    auto commit = std::make_shared<Commit>();
    commit->request = Positions(group, topic, number * kPositions % (partitions - kPositions),
                                kPositions, number);
    stub->async()->CommitOffsets(&commit->context, &commit->request, &commit->response,
                                 [&, commit, number](const grpc::Status& status) {
                                   Demand(status.ok() && !commit->response.results(0).has_error(),
                                          status.error_message());
                                   if (SystemClock().Now() < end) return begin(number + kInFlight);
                                   MutexLock lock(&mu);
                                   stored += int64_t{number / kInFlight + 1} * kPositions;
                                   if (--open == 0) ended.SignalAll();
                                 });
  };
  {
    MutexLock lock(&mu);
    open = kInFlight;
  }
  for (int i = 0; i < kInFlight; ++i) begin(i);
  MutexLock lock(&mu);
  while (open > 0) ended.Wait(&mu);
  const double took = Ms(SystemClock().Now() - start) / 1e3;
  std::printf("positions stored, ten to a request, %d requests in flight: %.0f a second\n",
              kInFlight, static_cast<double>(stored) / took);
}

// All that are stored of a group, or -1 when a page didn't come.
int64_t CountStored(Stub& stub, const std::string& group) {
  v1::FetchOffsetsRequest request;
  request.set_group(group);
  int64_t count = 0;
  do {
    v1::FetchOffsetsResponse response;
    if (!Call(stub, &Stub::FetchOffsets, request, &response).ok()) return -1;
    count += response.offsets_size();
    request.set_page_token(response.next_page_token());
  } while (!request.page_token().empty());
  return count;
}

void MeasureFailover(BrokerGroup& brokers, const std::string& topic) {
  constexpr int kGroups = 100;
  constexpr int kPositions = 1'000;
  std::vector<std::string> groups;
  for (int i = 0; groups.size() < kGroups; ++i) {
    const std::string name = absl::StrCat("reader-", i);
    // All with one coordinator.
    if (PartitionForKey(name, kOffsetsPartitions) == PartitionIndex(0)) groups.push_back(name);
  }
  const auto any = StubAt(brokers.address(1));
  for (const std::string& group : groups) {
    v1::CommitOffsetsResponse response;
    const auto request = Positions(group, topic, 0, kPositions, 1);
    const MonotonicTime end = SystemClock().Now() + kPatience;
    while (!Call(*any, &Stub::CommitOffsets, request, &response).ok()) {
      Demand(SystemClock().Now() < end, "positions can't be stored");
    }
  }
  const int coordinator = CoordinatorOf(brokers, groups.front());
  const auto other = StubAt(brokers.address(coordinator % kNodes + 1));
  const MonotonicTime killed = SystemClock().Now();
  brokers.Kill(coordinator);
  while (CountStored(*other, groups.back()) != kPositions) {
    Demand(SystemClock().Now() - killed < kPatience, "the positions don't come back");
  }
  std::printf("a coordinator with %d positions killed: they are served again after %.0f ms\n",
              kGroups * kPositions, Ms(SystemClock().Now() - killed));
  for (const std::string& group : groups) {
    Demand(CountStored(*other, group) == kPositions, "positions are lost");
  }
}

}  // namespace

void Main(Arguments arguments) {
  BrokerGroup group(arguments.binary, kNodes, arguments.flags);
  if (!group.StartAll()) return;
  MeasureMembers(group, 100, 1'000);
  MeasureMembers(group, 1'000, 2'000);
  MeasureCommits(group, "crowd-100", 1'000);
  MeasureFailover(group, "crowd-100");
}

}  // namespace catamaran::cluster::group_rates
