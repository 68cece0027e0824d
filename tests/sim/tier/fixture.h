// Real brokers in virtual time with a bucket, under the checker, and the tiered topic "t".
#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "absl/strings/match.h"
#include "base/error.h"
#include "base/text.h"
#include "broker/replica/driver/replica_shard.h"
#include "broker/service/admin/tier_findings.h"
#include "broker/service/offsets.h"
#include "broker/service/read.h"
#include "broker/tier/tier.h"
#include "tests/sim/tier/checker.h"

namespace catamaran::sim {

using namespace std::chrono_literals;
using testing::HasSubstr;

// A batch has ten records and 10 KB, a chunk has one batch, and an object two. Each record's value
// begins with its offset, and its timestamp rises with it.
class TieringFixture : public testing::Test {
 protected:
  explicit TieringFixture(int brokers = 3) {
    plan_.brokers = brokers;
    plan_.snapshot_after_bytes = 4 << 10;
    plan_.tier = {.object_bytes = 16 << 10,
                  .upload_after = 1s,
                  .cache_bytes = 256 << 10,
                  .chunk_bytes = 12 << 10,
                  .page_rows = 3,
                  .catalog_interval = 5s,
                  .catalogs_kept = 5,
                  .pause_max = 3s};
    bucket_.serve = [this](BrokerId, const HttpCall& call) {
      checker_.OnArrival(call);
      return refuses_(call) ? S3Refusal(403, "AccessDenied") : bucket_.s3.Serve(call);
    };
    world_.AddObserver([this] {
      if (is_checked_) checker_.Observe();
    });
    for (int id = 1; id <= brokers; ++id) {
      brokers_.push_back(std::make_unique<SimBroker>(&world_, &network_, plan_, id));
      At(id).UseBucket(&bucket_);
    }
    StartAll();
    EXPECT_TRUE(Call(&broker::TierApi::EnableTiering, {}).value().enabled());
  }

  // ---- the cluster ----
  SimBroker& At(int id) { return *brokers_[static_cast<size_t>(id - 1)]; }
  SimBroker& Running() {
    return **std::find_if(brokers_.begin(), brokers_.end(),
                          [](const auto& each) { return each->broker_node() != nullptr; });
  }
  void Run(Duration time) { world_.RunFor(time); }
  void StartAll() {
    for (const auto& each : brokers_) {
      if (each->state() == SimBroker::State::kDown)
        each->Start([](const absl::Status& status) { EXPECT_EQ(status, absl::OkStatus()); });
    }
    Run(10s);
  }
  void Kill(int id) {
    At(id).Die(SimBroker::Death::kPowerLoss);
    Run(10s);
  }
  void PassDays(int days) {
    for (int day = 0; day < days; ++day) {
      for (const auto& each : brokers_) each->node().clock().JumpWall(24h);
      Run(20s);
    }
  }
  template <class Value, class Begin>
  absl::StatusOr<Value> Await(const Begin& begin) {
    const auto answer = std::make_shared<std::optional<absl::StatusOr<Value>>>();
    begin([answer](absl::StatusOr<Value> value) { *answer = std::move(value); });
    world_.RunUntil([&] { return answer->has_value(); }, 60s);
    return answer->value_or(absl::DeadlineExceededError("no answer"));
  }
  template <class Api, class Request, class Response>
  absl::StatusOr<Response> Call(void (Api::*method)(const broker::CallContext&, Request,
                                                    broker::Reply<Response>),
                                const Request& request, broker::CallContext call = {}) {
    Api api(&Running().broker_node()->context());
    return Await<Response>([&](auto done) { (api.*method)(call, request, done); });
  }
  absl::Status Try(metadata::Command command) {
    return Await<metadata::Answer>(
               [&](auto done) { Running().metadata()->Submit(command, {}, done); })
        .status();
  }
  void Change(metadata::Command command) {
    EXPECT_EQ(Try(std::move(command)), absl::OkStatus());
    Run(1s);
  }

  // ---- the topic ----
  void Create(metadata::ConfigValues configs = {}, const std::vector<int>& replicas = {1, 2, 3},
              size_t partitions = 1) {
    configs.insert({{"remote.storage.enable", "true"},
                    {"local.retention.bytes", "0"},
                    {"segment.bytes", "65536"},
                    {"retention.ms", "-1"}});
    Change(metadata::CreateTopicCommand{
        .name = "t",
        .configs = configs,
        .assignments = {partitions, std::vector<BrokerId>(replicas.begin(), replicas.end())}});
    began_ = Running().node().clock().WallNow();
  }
  void Set(const metadata::ConfigValues& configs) {
    Change(metadata::UpdateTopicConfigCommand{"t", configs});
  }
  void MoveTo(const std::vector<int>& replicas) {
    Change(metadata::ReassignPartitionsCommand{
        {{.topic = "t", .replicas = std::vector<BrokerId>(replicas.begin(), replicas.end())}}});
  }
  void LeadAt(int id) {
    MoveTo({id, id % 3 + 1, (id + 1) % 3 + 1});
    Change(metadata::ElectLeadersCommand{"t"});
    ASSERT_EQ(Partition().leader, BrokerId(id));
  }
  TopicPartitionId Id(int partition = 0) {
    return {Running().metadata()->image()->FindTopic(topic_)->id, PartitionIndex(partition)};
  }
  metadata::PartitionState Partition() {
    return *Running().metadata()->image()->FindPartition(Id());
  }
  metadata::TierState State() {
    return Partition().tier ? *Partition().tier : metadata::TierState();
  }
  const broker::ServiceContext& Leader() {
    return At(Partition().leader.value()).broker_node()->context();
  }
  const storage::PartitionLog* LogAt(int id) {
    const storage::PartitionLog* log = nullptr;
    for (const auto& shard : At(id).broker_node()->replicas().shards()) {
      shard->ForEachReplica([&](const broker::ReplicaCore& core) {
        if (core.identity().partition == Id()) log = core.log();
      });
    }
    return log;
  }
  int64_t LocalStart(int id) { return LogAt(id) == nullptr ? -1 : LogAt(id)->log_start().value(); }

  // ---- records ----
  void Append(std::string batch, int partition = 0, TransactionNumber transaction = {}) {
    const auto outcome = Await<broker::ProduceOutcome>([&](auto done) {
      Leader().replicas->Produce(**Leader().catalog->FindByName("t"), PartitionIndex(partition),
                                 {.batch = batch, .transaction = {transaction}, .reply = done});
    });
    ASSERT_EQ(outcome.status(), absl::OkStatus());
    ends_[partition] = outcome->appended.last_offset.value() + 1;
  }
  std::string NextBatch(int partition = 0, BatchBuilderOptions options = {}) {
    BatchBuilder builder(options);
    for (int64_t at = ends_[partition]; at < ends_[partition] + 10; ++at)
      builder.Add(began_ + at, std::nullopt, Cat(at, std::string(1'000, filler_)));
    return builder.Build().value();
  }
  void Write(int records, int partition = 0) {
    for (int i = 0; i < records; i += 10) Append(NextBatch(partition), partition);
  }
  void WriteAndWait(int records) {
    Write(records);
    Run(20s);
  }
  absl::StatusOr<v1::FetchResponse> Fetch(int64_t offset, v1::FetchRequest request = {},
                                          broker::CallContext call = {}) {
    request.set_topic(topic_);
    request.set_offset(offset);
    return Call(&broker::FetchApi::Fetch, request, call);
  }
  // The offsets that a consumer gets, such as "0-19 40-99", and the reason of its last error.
  std::string ReadFrom(
      int64_t offset, const v1::FetchRequest& request = {},
      const std::function<void()>& between = [] {}) {
    std::string text;
    int64_t last = -2;
    absl::Status error;
    for (int failures = 0; offset < ends_[0] && failures < 20; between()) {
      const auto fetched = Fetch(offset, request);
      error = fetched.status();
      if (absl::StrContains(error.message(), "has given them up")) {
        const int64_t next = NumberIn(std::exchange(error, absl::OkStatus()), "log_start");
        given_up_ += Cat(offset, "-", next - 1, ";");
        offset = next;
        continue;
      }
      if (!error.ok() && !IsRetriable(ReasonOf(error))) break;
      failures = error.ok() && fetched->next_offset() > offset ? 0 : failures + 1;
      if (!error.ok()) {
        Run(200ms);
        continue;
      }
      for (const v1::StoredRecord& record : fetched->records()) {
        EXPECT_EQ(StripSpaces(record.value()), Cat(record.offset()));
        if (record.offset() != last + 1)
          text += Cat(last < 0 ? "" : Cat(last, " "), record.offset(), "-");
        last = record.offset();
      }
      offset = fetched->next_offset();
    }
    return Cat(StripSpaces(
        Cat(text, last < 0 ? "" : Cat(last), " ", error.ok() ? "" : ReasonName(ReasonOf(error)))));
  }
  int64_t Find(std::optional<TimestampMs> time, broker::OffsetQuery::Place place = {}) {
    const broker::OffsetQuery query{
        .partition = {Id().topic}, .at_or_after = time, .earliest = true, .place = place};
    return Await<broker::FoundOffset>([&](auto done) { FindOffset(Leader(), {}, query, done); })
        .value()
        .offset.value();
  }
  int64_t Earliest() { return Find(std::nullopt); }
  void DeleteBefore(int64_t offset) {
    const auto start = Await<Offset>([&](auto done) {
      DeleteRecords(Leader(), {}, {"t", PartitionIndex(0), Offset(offset)}, done);
    });
    EXPECT_EQ(start, absl::StatusOr<Offset>(Offset(offset)));
  }

  // ---- the bucket ----
  std::vector<std::string> Keys(std::string_view part = "/0/") const {
    std::vector<std::string> keys;
    for (const auto& [key, bytes] : bucket_.s3.objects) {
      if (key.find(part) != key.npos) keys.push_back(key);
    }
    return keys;
  }
  std::string KeyWith(int64_t offset) {
    const TierChecker::Partition& partition = checker_.partitions().at(Id());
    for (const broker::tier::Row& leaf : partition.leaves) {
      if (leaf.end.value() > offset) return partition.folder + leaf.object.ToString();
    }
    return "";
  }
  // The lost offsets, or the error.
  std::string Repair(bool accepts_loss, const std::vector<std::string>& histories = {}) {
    v1::RepairTierRequest request;
    request.mutable_histories()->Add(histories.begin(), histories.end());
    request.set_topic("t");
    request.set_accept_loss(accepts_loss);
    absl::StatusOr<v1::RepairTierResponse> repair = v1::RepairTierResponse();
    for (int i = 0; i < 100 && repair.ok() && !repair->finished(); ++i)
      repair = Call(&broker::TierApi::RepairTier, request);
    if (!repair.ok() || !repair->finished()) return repair.status().ToString();
    histories_ = {repair->histories().begin(), repair->histories().end()};
    std::string text;
    for (const v1::LostOffsets& lost : repair->lost())
      text += Cat(lost.first_offset(), "-", lost.last_offset(), " ");
    if (!text.empty() && repair->changed()) text += "given up";
    Run(5s);
    return Cat(StripSpaces(text));
  }
  // The offsets that can't be read, or the error.
  std::string Verify() {
    v1::VerifyTierRequest request;
    request.set_topic("t");
    std::string text;
    while (true) {
      const auto step = Call(&broker::TierApi::VerifyTier, request);
      if (!step.ok()) return step.status().ToString();
      for (const v1::UnreadableOffsets& each : step->unreadable())
        text += Cat(each.first_offset(), "-", each.last_offset(), " ");
      if (step->next_offset() >= step->end_offset()) return Cat(StripSpaces(text));
      request.set_from_offset(step->next_offset());
    }
  }
  std::string Findings() {
    broker::StorageTrouble trouble;
    for (const auto& each : brokers_) {
      if (broker::BrokerNode* node = each->broker_node())
        AddTierFindings(*node->context().tier->status(), *each->metadata()->image(), each->id(),
                        &trouble);
    }
    std::string text;
    for (const auto& [kind, of_brokers] : trouble.losses) {
      for (const auto& [id, finding] : of_brokers) text += finding.message;
    }
    return text;
  }
  int64_t Downloaded() { return Leader().counters->Get(broker::Counter::kTierDownloadedBytes); }

  World world_{1};
  SimNetwork network_{world_};
  Plan plan_;
  SimBucket bucket_{world_};
  std::function<bool(const HttpCall&)> refuses_ = [](const HttpCall&) { return false; };
  TierChecker::Brokers brokers_;
  bool is_checked_ = true;
  TierChecker checker_{&world_, &brokers_, &bucket_, Duration(0), [this](const std::string& what) {
                         if (std::exchange(is_checked_, false)) ADD_FAILURE() << what;
                       }};
  std::string topic_ = "t";  // that readers read
  std::string given_up_;     // the losses that ReadFrom was told of
  TimestampMs began_{0};
  std::map<int, int64_t> ends_;
  char filler_ = ' ';                         // of new records. Readers expect spaces
  std::vector<v1::StoredHistory> histories_;  // that the last repair has named
};

}  // namespace catamaran::sim
