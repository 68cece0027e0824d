#include "tests/sim/tier/trial.h"

#include "absl/algorithm/container.h"
#include "base/error.h"
#include "base/text.h"
#include "broker/service/read.h"
#include "broker/tier/tier.h"

namespace catamaran::sim {

using std::chrono::milliseconds;
using std::chrono::seconds;

void PlanTier(Plan* plan) {
  Random random(plan->seed ^ 0x71e4);
  plan->tier = {.object_bytes = int64_t{8 << 10} << random.Below(6),
                .upload_after = milliseconds(random.Between(0, 3'000)),
                .cache_bytes = int64_t{256 << 10} << random.Below(6),
                .chunk_bytes = size_t{1 << 10} << random.Below(6),
                .page_rows = static_cast<size_t>(random.Between(2, 8)),
                .audit_interval = milliseconds(random.Between(2'000, 10'000)),
                .catalog_interval = seconds(4),
                .catalogs_kept = 12,
                .pause_max = seconds(2),
                .request_timeout = milliseconds(random.Between(1'500, 5'000))};
  plan->tier_configs = {
      {"remote.storage.enable", "true"},
      {"local.retention.bytes", "0"},
      {"local.retention.ms", Cat(random.OneIn(2) ? -2 : random.Between(0, 3'000))},
      {"segment.ms", Cat(random.Between(500, 3'000))}};
  for (TopicPlan& topic : plan->topics) plan->MakeTiered(&topic);
  for (TopicPlan& topic : plan->transactions.topics) plan->MakeTiered(&topic);
}

TierTrial::TierTrial(const ClientWorld& shared, const Trial::Brokers* brokers, SimBucket* bucket)
    : shared_(shared),
      brokers_(*brokers),
      bucket_(*bucket),
      has_right_clocks_(shared.plan->faults.wall_jump == Duration(0) &&
                        shared.plan->wrong_clock_broker == 0),
      random_(shared.plan->seed ^ 0xb0c4e7),
      checker_(shared.world, brokers, bucket,
               has_right_clocks_ ? shared.plan->tier->audit_interval / 2 : Duration(0),
               [history = shared.history](const std::string& what) { history->Violate(what); }) {
  for (const auto& broker : brokers_) broker->UseBucket(bucket);
  const auto rarely = [this] { return random_.OneIn(2) ? 0 : random_.Unit() * 0.05; };
  bucket_.faults = {milliseconds(random_.OneIn(4) ? 300 : 10), rarely(), rarely(), rarely(),
                    seconds(10)};
  bucket_.s3.trouble = rarely();
  bucket_.s3.page_objects_max = random_.OneIn(2) ? 20 : 1'000;
  bucket_.on_send = std::bind_front(&TierTrial::OnSend, this);
  bucket_.serve = std::bind_front(&TierTrial::Serve, this);
  if (random_.OneIn(3))
    enables_at_ = MonotonicTime() + shared.plan->safety * random_.Between(1, 6) / 10;
  if (!random_.OneIn(4)) trouble_chance_ = random_.Unit() * 0.4;
  Turn();
}

void TierTrial::EndFaults() {
  bucket_.faults = {};
  reads_ = has_faults_ = false;
  bucket_.s3.trouble = trouble_chance_ = 0;
  trouble_ = Trouble::kNone;
}

void TierTrial::Turn() {
  shared_.world->Schedule(shared_.world->Now() + milliseconds(500), "tier turn", [this] {
    Operate();
    if (!has_faults_) ChooseHistories();
    for (int i = 0; i < 4 && reads_; ++i) ReadCold();
    if (shared_.world->Now() >= trouble_until_) trouble_ = Trouble::kNone;
    if (checker_.image().bucket() && random_.Chance(trouble_chance_)) MakeTrouble();
    Turn();
  });
}

void TierTrial::Operate() {
  broker::BrokerNode* node = brokers_[random_.Below(brokers_.size())]->broker_node();
  const metadata::BucketRef& state = checker_.image().bucket();
  const MonotonicTime now = shared_.world->Now();
  if (state && state->is_contested && !confirms_at_)
    shared_.history->Violate("the bucket is contested without another cluster");
  if (node == nullptr || now < enables_at_) return;
  if (!state) {
    node->context().tier->Enable(/*is_forced=*/false, [](const absl::Status&) {});
  } else if (state->is_contested && now >= confirms_at_) {
    Count("confirmed");
    node->context().tier->Confirm([](const auto&) {});
  }
}

// Only where the metadata has no runs, since the objects are from many leaders ago. All other
// damage must heal without a person.
void TierTrial::ChooseHistories() {
  for (const auto& [id, partition] : checker_.partitions()) {
    const metadata::PartitionState* now = checker_.image().FindPartition(id);
    if (now == nullptr || !now->tier || !now->tier->is_damaged()) continue;
    const std::vector<metadata::TierRun>& runs = now->tier->runs;
    if (!runs.empty() && runs.front().from <= now->tier->start) continue;
    std::set<uint32_t> histories;
    for (const broker::tier::Row& leaf : partition.leaves) histories.insert(leaf.object.history());
    for (const auto& broker : brokers_) {
      if (broker->id() != now->leader || broker->broker_node() == nullptr) continue;
      Count("a person chose a history");
      broker->broker_node()->context().tier->Repair(
          id, {.histories = {histories.begin(), histories.end()}}, [](const auto&) {});
    }
  }
}

// The usual consumers are seldom so far behind.
void TierTrial::ReadCold() {
  const auto& all = checker_.partitions();
  if (all.empty()) return;
  const auto& [id, partition] = *std::next(all.begin(), random_.Between(0, std::ssize(all) - 1));
  broker::BrokerNode* node = brokers_[random_.Below(brokers_.size())]->broker_node();
  if (node == nullptr || partition.state->is_empty()) return;
  const int64_t offset =
      random_.Between(partition.state->start.value(), partition.state->released.value());
  const broker::ReadRequest request{
      .partitions = {{{id.topic, id.partition}, Offset(offset), 4 << 10}},
      .bytes_min = 1,
      .wait_max = milliseconds(random_.OneIn(2) ? 0 : 500)};
  Read(node->context(), {}, request,
       [this, offset, which = id, of = &partition](const auto& answer) {
         const broker::PartitionRead& read = answer.value().front();
         const Reason reason = ReasonOf(read.status);
         if ((reason == Reason::kOffsetOutOfRange || reason == Reason::kCorruptLog) &&
             offset >= of->state->start.value()) {
           shared_.history->Violate(
               Cat("B5: offset ", offset, " of ", of->name, ": ", read.status.message()));
         }
         const broker::PartitionView& view = read.outcome.view;
         for (const Buffer& run : read.outcome.data.batches_runs) {
           shared_.history->OnFetched(which, view.log_start.value(), view.last_stable.value(),
                                      view.high_watermark.value(), run.view());
           if (offset < of->state->released.value()) Count("released records were read");
         }
       });
}

void TierTrial::MakeTrouble() {
  const MonotonicTime now = shared_.world->Now();
  if (random_.OneIn(2)) return DestroyAnObject();
  if (random_.OneIn(8) && !confirms_at_) {
    bucket_.s3
        .objects[Cat(checker_.image().cluster_id().uuid.ToString(), "/catalog/0123456789abcdef")] =
        Buffer::Copy("theirs");
    confirms_at_ = now + milliseconds(random_.Between(1'000, 20'000));
    return;
  }
  trouble_ = static_cast<Trouble>(random_.Between(1, 4));
  if (trouble_ == Trouble::kWrongBucket &&
      now < std::exchange(misleads_again_, now + seconds(15))) {
    trouble_ = Trouble::kNone;  // no check can see it twice within one upload
  }
  trouble_until_ = now + milliseconds(random_.Between(500, 5'000));
  troubled_ = brokers_[random_.Below(brokers_.size())]->id();
  shared_.world->Trace(Cat("! the bucket has trouble ", static_cast<int>(trouble_)));
}

// The disks still have its records, so no loss is excused.
void TierTrial::DestroyAnObject() {
  std::vector<std::string> keys;
  for (const auto& [id, partition] : checker_.partitions()) {
    for (const broker::tier::Row& leaf : partition.leaves) {
      const std::string key = partition.folder + leaf.object.ToString();
      if (partition.is_sync && leaf.base >= partition.state->released &&
          !checker_.might_be_released(key))
        keys.push_back(key);
    }
  }
  if (keys.empty()) return;
  Count("an object was lost");
  checker_.Destroy(keys[random_.Below(keys.size())]);
}

Duration TierTrial::OnSend(BrokerId broker, const HttpCall& call) {
  const std::string key = KeyOf(call);
  const std::pair folder(broker, key.substr(0, key.rfind('/') + 1));
  if (!confirms_at_ || shared_.world->Now() >= confirms_at_ || folder.second.ends_with("/catalog/"))
    return Duration(0);
  if (key == folder.second) listed_since_.insert(folder);
  if (call.method == "DELETE" && listed_since_.contains(folder)) {
    shared_.history->Violate(Cat("B7: ", key, " is deleted beside another cluster's catalog"));
  }
  return Duration(0);
}

HttpReply TierTrial::Serve(BrokerId broker, HttpCall call) {
  if (trouble_ == Trouble::kDown) return S3Refusal(503, "ServiceUnavailable");
  if (trouble_ == Trouble::kReadOnly && call.method != "GET") return S3Refusal(403, "AccessDenied");
  // It was sent to the right bucket, before any trouble began.
  const bool is_late_marker = call.method == "PUT" && call.url.find("/marker/") != call.url.npos;
  if (trouble_ == Trouble::kWrongBucket && broker == troubled_ && !is_late_marker) {
    Count("a broker had the wrong bucket");
    shared_.world->Trace(Cat("! the wrong bucket gets ", call.method, " ", KeyOf(call)));
    return bucket_.other.Serve(call);
  }
  checker_.OnArrival(call);
  const std::string key = KeyOf(call);
  const bool has_records =
      broker::tier::ObjectName::Parse(key.substr(key.rfind('/') + 1)).has_value();
  if (call.method == "DELETE" && key.find("/check/") == key.npos)
    Count(has_records ? "an object was swept" : "a catalog was deleted");
  if (call.method == "PUT" && has_records &&
      is_changed_.emplace(key, trouble_ == Trouble::kChangesBytes).first->second) {
    Count("the store changed an upload");
    std::string bytes(call.body.view());
    bytes[random_.Below(bytes.size())] ^= 1;
    call.body = Buffer::FromString(std::move(bytes));
  }
  return bucket_.s3.Serve(call);
}

}  // namespace catamaran::sim
