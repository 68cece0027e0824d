// Three real brokers; the one that coordinates a group is killed (kill -9) again and again while a
// member stores its positions.
//
//   cluster_faults group_kills CATAMARAND [--kills=N] [broker flags ...]
//
// Demanded: a position that was acknowledged is there after every kill, and none ever goes back;
// the member stays in its group; after each kill positions are stored again within a bound.
// Printed: how long that took.
#include <algorithm>
#include <atomic>
#include <cstdio>
#include <cstdlib>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "base/executor.h"
#include "base/thread_executor.h"
#include "catamaran/v1/group_service.grpc.pb.h"
#include "client/admin.h"
#include "grpcpp/grpcpp.h"
#include "tests/cluster/subcommand.h"
#include "tests/harness/broker_group.h"

namespace catamaran::cluster::group_kills {
namespace {

using std::chrono::seconds;

constexpr int kNodes = 3;
constexpr char kGroup[] = "cars";
constexpr char kTopic[] = "telemetry";
constexpr char kMember[] = "member";

// Asks one broker after the other until one answers; each time with little patience.
class GroupClient {
 public:
  explicit GroupClient(const std::vector<std::string>& addresses) {
    for (const std::string& address : addresses) {
      stubs_.push_back(v1::GroupService::NewStub(
          grpc::CreateChannel(address, grpc::InsecureChannelCredentials())));
    }
  }

  template <class Request, class Response>
  bool Call(grpc::Status (v1::GroupService::Stub::*method)(grpc::ClientContext*, const Request&,
                                                           Response*),
            const Request& request, Response* response) {
    const MonotonicTime end = SystemClock().Now() + kPatience;
    while (SystemClock().Now() < end) {
      grpc::ClientContext context;
      context.set_deadline(
          gpr_time_add(gpr_now(GPR_CLOCK_MONOTONIC), gpr_time_from_millis(1'000, GPR_TIMESPAN)));
      last_ = (stubs_[next_].get()->*method)(&context, request, response);
      if (last_.ok()) return true;
      next_ = (next_ + 1) % stubs_.size();
    }
    return false;
  }
  std::string last_error() const { return last_.error_message(); }

 private:
  std::vector<std::unique_ptr<v1::GroupService::Stub>> stubs_;
  size_t next_ = 0;
  grpc::Status last_;
};

// A member that stores one position after the other, and lives by its heartbeats.
class Member {
 public:
  explicit Member(const std::vector<std::string>& addresses) : client_(addresses) {
    executor_ = MakeThreadExecutor("member", SystemClock());
    executor_->Post([this] { Run(); });
  }
  ~Member() {
    stop_ = true;
    executor_.reset();
  }
  int64_t acknowledged() const { return acknowledged_; }

 private:
  void Run() {
    int32_t epoch = Beat(0);
    MonotonicTime beat_at = SystemClock().Now();
    for (int64_t offset = 1; !stop_; ++offset) {
      if (SystemClock().Now() - beat_at > seconds(2)) {
        const int32_t now = Beat(epoch);
        if (now != epoch) Problem("the member isn't what it was");
        epoch = now;
        beat_at = SystemClock().Now();
      }
      v1::CommitOffsetsRequest request;
      request.set_group(kGroup);
      request.set_member_id(kMember);
      request.set_member_epoch(epoch);
      request.set_sequence(offset);
      v1::PartitionOffset* position = request.add_offsets();
      position->set_topic(kTopic);
      position->set_offset(offset);
      v1::CommitOffsetsResponse response;
      if (!client_.Call(&v1::GroupService::Stub::CommitOffsets, request, &response) ||
          response.results(0).has_error()) {
        return Problem("a position can't be stored: " + client_.last_error() +
                       response.ShortDebugString());
      }
      acknowledged_ = offset;
    }
  }

  int32_t Beat(int32_t epoch) {
    v1::GroupHeartbeatRequest request;
    request.set_group(kGroup);
    request.set_member_id(kMember);
    request.set_member_epoch(epoch);
    if (epoch == 0) request.mutable_subscription()->add_topics(kTopic);
    v1::GroupHeartbeatResponse response;
    if (!client_.Call(&v1::GroupService::Stub::GroupHeartbeat, request, &response)) {
      Problem("no coordinator hears the member: " + client_.last_error());
    }
    return response.member_epoch();
  }

  GroupClient client_;
  std::atomic<bool> stop_{false};
  std::atomic<int64_t> acknowledged_{0};
  std::unique_ptr<Executor> executor_;
};

int64_t Stored(GroupClient& client) {
  v1::FetchOffsetsRequest request;
  request.set_group(kGroup);
  v1::FetchOffsetsResponse response;
  if (!client.Call(&v1::GroupService::Stub::FetchOffsets, request, &response)) {
    Problem("positions can't be read: " + client.last_error());
  }
  return response.offsets_size() == 0 ? -1 : response.offsets(0).offset();
}

int CoordinatorOf(GroupClient& client) {
  v1::DescribeGroupRequest request;
  request.set_group(kGroup);
  v1::DescribeGroupResponse response;
  if (!client.Call(&v1::GroupService::Stub::DescribeGroup, request, &response)) {
    Problem("the group can't be described: " + client.last_error());
    return 1;
  }
  return response.coordinator_broker_id();
}

// Until more than `than` is acknowledged.
bool AwaitMore(const Member& member, int64_t than) {
  Await([&] { return member.acknowledged() > than || problems > 0; });
  return member.acknowledged() > than;
}

void KillCoordinator(BrokerGroup& brokers, GroupClient& client, const Member& member) {
  const int coordinator = CoordinatorOf(client);
  const int64_t before = member.acknowledged();
  const MonotonicTime killed = SystemClock().Now();
  brokers.Kill(coordinator);
  // One that was on its way may have been acknowledged meanwhile.
  if (!AwaitMore(member, before + 1)) return Problem("nothing is stored after the kill");
  const Duration took = SystemClock().Now() - killed;
  const int64_t acknowledged = member.acknowledged();
  const int64_t stored = Stored(client);
  if (stored < acknowledged) {
    Problem("position " + std::to_string(acknowledged) + " was acknowledged, and " +
            std::to_string(stored) + " is stored");
  }
  std::printf("broker %d killed at position %lld: stored again after %.0f ms\n", coordinator,
              static_cast<long long>(before), static_cast<double>(took.count()) / 1e6);
  brokers.Start(coordinator);
}

}  // namespace

void Main(Arguments arguments) {
  const int kills = arguments.TakeNumber("kills", 4);
  BrokerGroup group(arguments.binary, kNodes, arguments.flags);
  if (!group.StartAll()) return;
  client::ClientOptions options;
  options.bootstrap = group.addresses();
  const auto admin = client::Admin::Create(options);
  if (!admin.ok()) return Problem(admin.status().ToString());
  const auto topic = (*admin)->CreateTopic({.name = kTopic, .partition_count = 1});
  if (!topic.ok()) return Problem(topic.status().ToString());
  GroupClient client(group.addresses());
  Member member(group.addresses());
  if (!AwaitMore(member, 10)) Problem("no positions are stored");
  for (int i = 0; i < kills && problems == 0; ++i) KillCoordinator(group, client, member);
  std::printf("%lld positions stored\n", static_cast<long long>(member.acknowledged()));
}

}  // namespace catamaran::cluster::group_kills
