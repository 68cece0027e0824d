// Two clusters without faults, and the topic "t" at the source.
#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "absl/strings/str_join.h"
#include "base/batch/marker.h"
#include "broker/mirror/service/mirrors.h"
#include "tests/sim/mirror/clusters.h"

namespace catamaran::sim {

using namespace std::chrono_literals;
using testing::HasSubstr;

class MirroringFixture : public testing::Test, public TwoClusters {
 protected:
  explicit MirroringFixture(int sources = 1, int targets = 1, std::optional<int32_t> level = {},
                            uint64_t seed = 1)
      : TwoClusters({.seed = seed, .brokers = sources, .snapshot_after_bytes = 4 << 10},
                    {.seed = seed + 99,
                     .brokers = targets,
                     .snapshot_after_bytes = 1 << 10,
                     .feature_level = level,
                     .is_source = true}) {
    source.StartAll();
    target.StartAll();
    Change(source, metadata::CreateTopicCommand{.name = "t", .partition_count = 2});
  }

  void Run(Duration time = 12s) {
    world.RunFor(time);
    for (const auto& each : follower->brokers) {
      if (each->broker_node() != nullptr) each->broker_node()->context().mirrors->CheckInvariants();
    }
  }
  void Change(SimCluster& side, metadata::Command command) {
    EXPECT_EQ(side.Change(std::move(command)), absl::OkStatus());
    Run(1s);
  }
  void Set(SimCluster& side, const metadata::ConfigValues& configs) {
    Change(side, metadata::UpdateTopicConfigCommand{"t", configs});
  }
  std::string Setting(const std::string& name) {
    return follower->image()->FindTopic("t")->configs.at(name);
  }
  void Restart(SimCluster& side) {
    side.KillAll();
    side.StartAll();
  }

  // ---- records ----
  absl::StatusOr<int64_t> Append(SimCluster& side, const std::string& batch, int partition = 0) {
    const auto outcome = side.Await<broker::ProduceOutcome>([&](auto&, auto done) {
      side.AtLeader<broker::ProduceCommand>(
          &broker::ReplicaManager::Produce, "t", partition,
          {.batch = batch, .transaction = {TransactionNumber(1)}, .reply = done});
    });
    CATAMARAN_RETURN_IF_ERROR(outcome.status());
    return outcome->appended.base_offset.value();
  }
  // With a record for each letter of `keys`. A producer makes it a part of a transaction.
  std::string Batch(std::string_view keys, int64_t producer = -1, size_t bytes = 0) {
    BatchBuilder builder({.transactional = producer >= 0});
    if (producer >= 0) builder.SetProducer(ProducerId(producer), ProducerEpoch(0), Sequence(0));
    for (const char key : keys) builder.Add(Now(), std::string(1, key), std::string(bytes, ' '));
    return builder.Build().value();
  }
  TimestampMs Now() { return source.At(1).node().clock().WallNow(); }
  void Write(std::string_view keys, int64_t producer = -1) {
    EXPECT_EQ(Append(source, Batch(keys, producer)).status(), absl::OkStatus());
  }
  void End(int64_t producer, bool commits) {
    EXPECT_TRUE(Append(source, EncodeMarker({{ProducerId(producer), ProducerEpoch(0)},
                                             TransactionNumber(1),
                                             commits},
                                            Now()))
                    .ok());
  }
  void Purge(int64_t before) {
    const auto start = source.Await<Offset>([&](auto&, auto done) {
      source.AtLeader(&broker::ReplicaManager::DeleteRecords, "t", 0,
                      {Offset(before), kNever, done});
    });
    EXPECT_EQ(start.status(), absl::OkStatus());
  }
  // What read_committed shows at the follower: "0a 1b".
  std::string Copied(int partition = 0) {
    const absl::StatusOr<LogContent> log = follower->Read("t", partition);
    if (!log.ok()) return log.status().ToString();
    return absl::StrJoin(log->visible, " ", [](std::string* out, const auto& one) {
      *out += Cat(one.first, one.second.substr(0, 1));
    });
  }

  // ---- groups ----
  void Commit(SimCluster& side, const std::string& group, int64_t offset, int partition = 0) {
    v1::CommitOffsetsRequest request;
    request.set_group(group);
    v1::PartitionOffset* one = request.add_offsets();
    one->set_topic("t");
    one->set_partition(partition);
    one->set_offset(offset);
    if (&side == &source) one->set_leader_epoch(50);
    EXPECT_EQ(side.Call(&broker::GroupApi::CommitOffsets, request).status(), absl::OkStatus());
  }
  std::string Offsets(const std::string& group = "g") {
    return follower->OffsetsOf(group).value_or("?");
  }

  // ---- the mirror ----
  void Follow(const v1::CreateMirrorRequest& request = {}) {
    ASSERT_EQ(Create(request), absl::OkStatus());
    Run(3s);
  }
  void Update(v1::UpdateMirrorRequest request) {
    request.set_source(kMirrorName);
    EXPECT_EQ(follower->Call(&broker::MirrorApi::UpdateMirror, request).status(), absl::OkStatus());
    Run(2s);
  }
  void WhilePaused(const std::function<void()>& act) {
    v1::UpdateMirrorRequest request;
    request.set_paused(true);
    Update(request);
    act();
    request.set_paused(false);
    Update(request);
    Run(20s);
  }
  v1::MirrorProgress Progress() { return Describe("t").value().mirrors(0).topics(0).progress(); }
  std::string Problems() { return absl::StrJoin(Describe().value().mirrors(0).problems(), " "); }
  void Resume(int64_t accepted_revision, std::optional<bool> follows_deletions = {}) {
    v1::ResumeMirrorRequest request;
    request.set_source(kMirrorName);
    request.set_topic("t");
    request.set_accept_loss_revision(accepted_revision);
    if (follows_deletions) request.set_follows_deletions(*follows_deletions);
    EXPECT_EQ(follower->Call(&broker::MirrorApi::ResumeMirror, request).status(), absl::OkStatus());
    Run();
  }
  void AcceptLoss() { Resume(Describe().value().revision()); }
  // Its obstacles. It keeps the notes.
  std::string TryPromotion(const v1::PromoteMirrorRequest& request = {}) {
    const auto response = Promote(request);
    if (!response.ok()) return response.status().ToString();
    notes_ = absl::StrJoin(response->notes(), " ");
    return absl::StrJoin(response->obstacles(), " ");
  }
  std::string Force() {
    v1::PromoteMirrorRequest request;
    request.set_force(true);
    return TryPromotion(request);
  }
  void Fence() { Set(source, {{"writes", "off"}}); }

  std::string notes_;
};

}  // namespace catamaran::sim
