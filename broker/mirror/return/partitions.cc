#include "broker/mirror/return/partitions.h"

#include "base/batch/marker.h"
#include "base/check.h"
#include "broker/mirror/return/answers.h"
#include "broker/mirror/return/scan.h"
#include "broker/mirror/rules/copy.h"
#include "broker/mirror/source/listing.h"
#include "broker/mirror/source/quota.h"

namespace catamaran::broker::mirror {

// Carries out one order for one partition, in the phases that partitions.h lists. `runs_` owns it
// until its outcome is delivered or nobody asks, and it runs on the executor of the feeds.
//
// It keeps no progress that matters: the source's end and the stored plan say where to continue.
// So a new leader, or a new attempt, can take over at any time (N10 in docs/invariants.md).
class PartitionReturns::One : public PolledWork {
 public:
  One(PartitionReturns* all, PartitionOrder order, PartitionOutcome* outcome, Done done)
      : all_(*all), order_(std::move(order)), outcome_(*outcome), done_(std::move(done)) {
    context_.metadata->Refresh(Then(&One::Begin));
  }

 private:
  enum class Phase : uint8_t {
    kStarting,
    kDraining,
    kLookingHere,
    kLookingThere,
    kVetting,
    kCounting,
    kStoring,
    kWriting,
  };

  static constexpr size_t kReadBytes = 1 << 20;
  static constexpr int32_t kWriteTimeMs = 8'000;
  static_assert(std::chrono::milliseconds(kWriteTimeMs) < kAnswerTimeMax);

  template <class... Values>
  std::function<void(Values...)> Then(void (One::*step)(Values...)) {
    return life_.Bind(std::bind_front(step, this));
  }
  const metadata::TopicState& topic() const { return *topic_->topic; }
  const metadata::PartitionState& here() const {
    return topic().partitions[static_cast<size_t>(index_.value())];
  }
  MonotonicTime Now() const { return context_.clock->Now(); }
  MonotonicTime Deadline() const { return Now() + kAnswerTimeMax; }
  RecordTally Planned() const { return {plan_.end, plan_.records, plan_.digest}; }

  bool CanEnter(Phase next) const {
    using enum Phase;
    switch (next) {
      case kStarting:
        return false;
      case kDraining:
        return phase_ == kStarting;
      case kLookingHere:
        return phase_ == kLookingHere || phase_ == (order_.only_checks ? kStarting : kDraining);
      case kLookingThere:
        return phase_ >= kLookingHere && phase_ != kVetting;
      case kVetting:
      case kCounting:
      case kWriting:
        return phase_ == kLookingThere;
      case kStoring:
        return phase_ == kCounting;
    }
    return false;
  }

  void Enter(Phase next) {
    CATAMARAN_CHECK(CanEnter(next), "a partition's return keeps the order of its phases");
    phase_ = next;
    CheckInvariants();
  }

  void CheckInvariants() const {
    using enum Phase;
    const bool changes = phase_ == kDraining || phase_ >= kCounting;
    CATAMARAN_CHECK(order_.only_checks ? !changes : phase_ != kVetting,
                    "N6: a check changes nothing");
    CATAMARAN_CHECK(start_.next <= at_.next && outcome_.records >= 0,
                    "N10: nothing from before the promotion is returned");
    CATAMARAN_CHECK(phase_ != kWriting || (is_counted_ && plan_.producer >= 0 &&
                                           plan_.end == end_ && outcome_.records < plan_.records),
                    "N10: each write is part of a stored plan");
    CATAMARAN_CHECK(!is_counted_ || outcome_.offsets.size() == order_.offsets.size(),
                    "N11: the count translates all offsets");
  }

  // ---- our log ----

  absl::Status Load() {
    CATAMARAN_ASSIGN_OR_RETURN(topic_, context_.catalog->FindById(order_.partition.topic));
    CATAMARAN_RETURN_IF_ERROR(context_.catalog->CheckLeader(*topic_, index_));
    feed_ = FeedOf(topic(), index_.value());
    if (!topic().mirror || !topic().mirror->IsOf(all_.feeds_.mirror) || !feed_.seal.is_done)
      return MakeError(Reason::kInvalidArgument, "It isn't a promoted partition of this mirror.");
    if (!order_.only_checks && !HasWritesOff(topic()))
      return MakeError(Reason::kInvalidArgument, "Its writes were turned on again.");
    return absl::OkStatus();
  }

  void Begin(bool is_current) {
    if (!is_current)
      return done_(MakeError(Reason::kLeaderUnknown, "Its leader can't reach the controller."));
    if (const absl::Status loaded = Load(); !loaded.ok()) return done_(loaded);
    epoch_ = here().leader_epoch;
    order_.only_checks ? LookHere() : Drain();
  }

  // A marker that ends nothing isn't written, but waits behind the writes from before the fence.
  void Drain() {
    Enter(Phase::kDraining);
    const auto drained = [this](const absl::StatusOr<ProduceOutcome>& outcome) {
      outcome.ok() ? LookHere() : done_(outcome.status());
    };
    const Marker idle{{ProducerId(INT64_MAX), ProducerEpoch(0)}, TransactionNumber(0), false};
    context_.replicas->Produce(*topic_, index_,
                               {.batch = EncodeMarker(idle, context_.clock->WallNow()),
                                .deadline = Deadline(),
                                .expected_epoch = epoch_,
                                .reply = life_.Bind(drained)});
  }

  void LookHere() {
    Enter(Phase::kLookingHere);
    context_.replicas->ListOffset(*topic_, index_,
                                  {.wants_end = true,
                                   .wants_producers = true,
                                   .expected_epoch = epoch_,
                                   .reply = Then(&One::OnView)});
  }

  void OnView(const absl::StatusOr<OffsetAnswer>& answer) {
    if (!answer.ok()) return done_(answer.status());
    const PartitionView& view = answer->view;
    end_ = view.log_end;
    stable_ = view.last_stable;
    if (order_.only_checks && IsReturned(topic())) {
      outcome_.records = plan_.records;
      if (end_ == plan_.end) return done_(absl::OkStatus());
      return Stop("It has got records here since its return. To return those, set writes=on.");
    }
    if (!order_.only_checks && view.last_stable < end_)
      return Retry(
          absl::UnavailableError(
              "It has an open transaction or unfinished writes here. Wait until they have ended."),
          &One::LookHere);
    // A partition without an origin can be younger than the promotion.
    const Offset first =
        feed_.seal.end + (IsForced() && feed_.copied.origin >= Offset(0) ? kForcedLeap : 0);
    const bool lacks_some = view.log_start > first && !topic().mirror->follows_deletions;
    if (view.tombstones_from > first)
      return Stop(
          "Its leader might no longer have all tombstones since the promotion. Try a replica that "
          "has been in sync since then as the leader, or copy the topic with another tool.");
    if (lacks_some || end_ < feed_.seal.end)
      return Stop(
          "It no longer has all records since the promotion. Copy "
          "the topic with another tool, and name only the other topics.");
    if (view.log_start > first)
      outcome_.notes.push_back(
          Cat("Topic '", topic().name,
              "' follows deletions, so the records that were deleted here aren't returned."));
    at_ = start_ = {std::max(feed_.seal.end, view.log_start)};
    retries_ = {};
    LookThere();
  }

  bool IsForced() const { return topic().mirror->phase == metadata::MirrorPhase::kForced; }

  // Sets `scanned_`.
  void Scan(const ScanOrder& order, void (One::*next)()) {
    const auto scanned = life_.Bind([this, next](absl::StatusOr<Scanned> result) {
      if (!result.ok())
        return Stop("Offset ", at_.next.value(), " can't be read. ", result.status().message());
      scanned_ = *std::move(result);
      (this->*next)();
    });
    const auto read = [=, this](const absl::Status& status, const ReadOutcome& outcome) {
      if (!status.ok()) return done_(status);
      context_.RunOnPool(
          [scanned, order, data = outcome.data] { scanned(ScanCommitted(data, order)); });
    };
    context_.replicas->Read(*topic_, index_,
                            {.offset = order.from.next,
                             .bytes_max = kReadBytes,
                             .expected_epoch = epoch_,
                             .deadline = Deadline(),
                             .reply = life_.Bind(read)});
  }

  // ---- where the source ends ----

  void LookThere() {
    Enter(Phase::kLookingThere);
    const auto known = all_.source_leaders_.find(order_.partition);
    if (known == all_.source_leaders_.end())
      return client_.List(std::set{topic().name}, Then(&One::OnListed));
    const auto [leader, epoch] = known->second;
    if (!limits_.has_value()) return ReadLimits(leader);
    // The current epoch ends where the log does. The last copied one shows a divergence.
    const bool can_differ =
        order_.only_checks && IsForced() && feed_.seal.end > feed_.copied.skip_to;
    source_ = {topic().name, index_.value(), leader, epoch,
               can_differ ? LastSourceEpoch(feed_, feed_.seal.end) : epoch};
    source_.wants_start = source_.wants_stable = true;
    ReadBounds(client_, life_, {source_}, std::bind_front(&One::OnBounds, this));
  }

  void OnListed(const absl::StatusOr<kafka::MetadataResponse>& answer) {
    const Listing listing(answer);
    for (int32_t each = 0; each < std::ssize(topic().partitions); ++each) {
      const PartitionIndex index(each);
      const auto found = listing.Find(topic().name, topic().mirror->source_id, index);
      if (found.ok()) {
        all_.source_leaders_[{topic().id, index}] = {found->leader_id,
                                                     LeaderEpoch(found->leader_epoch)};
      } else if (index == index_) {
        return Retry(found.status());
      }
    }
    LookThere();
  }

  void ReadLimits(int32_t broker) {
    kafka::DescribeConfigsRequest request;
    request.resources.push_back(
        {static_cast<int8_t>(SourceResource::kTopic), topic().name, SourceLimits::Settings()});
    client_.Call(broker, std::move(request), Then(&One::OnLimits));
  }

  void OnLimits(const absl::StatusOr<kafka::DescribeConfigsResponse>& response) {
    const auto limits = response.ok() ? LimitsIn(*response) : response.status();
    if (!limits.ok()) return Retry(limits.status());
    limits_ = *limits;
    // Room for a codec that makes the records larger.
    batch_bytes_ = std::clamp<size_t>(limits_->batch_bytes / 4 * 3, 1, batch_bytes_);
    LookThere();
  }

  void OnBounds(const std::vector<Bounds>& answers) {
    source_ = answers.front();
    if (!source_.status.ok()) return Retry(source_.status);
    const int64_t count = source_.end - feed_.seal.end;
    if (count > plan_.records) return Retry(ForeignRecords(feed_.seal.end));
    if (source_.stable < source_.end || source_.epoch_end > source_.end)
      return Retry(
          absl::UnavailableError("The source has an open transaction or unfinished writes."));
    // Keys that differ offer a rewind too, but then the source has lost nothing.
    const bool has_diverged =
        feed_.stop.cut_to >= Offset(0) && feed_.stop.reason != metadata::FeedStop::kKeysDiffer;
    if (count < 0 || has_diverged || feed_.join.step != metadata::Joining::kDone ||
        (source_.end_of != kNoLeaderEpoch && source_.epoch_end < feed_.seal.end))
      return Stop(
          "The source has lost records from before the promotion. Copy the topic with another "
          "tool, and name only the other topics.");
    if (count == 0) return Continue();
    if (source_.start < source_.end) return FetchLast();
    // Its retention can delete old records at once.
    count == outcome_.records ? Continue() : Retry(ForeignRecords(feed_.seal.end));
  }

  void FetchLast() {
    kafka::FetchRequest request{
        .max_wait_ms = 1'000, .min_bytes = 1, .max_bytes = kReadBytes, .session_epoch = -1};
    const Uuid& id = topic().mirror->source_id.uuid;
    request.topics.push_back({topic().name, id});
    request.topics[0].partitions.push_back({.partition = source_.partition,
                                            .current_leader_epoch = source_.epoch.value(),
                                            .fetch_offset = source_.end.value() - 1,
                                            .partition_max_bytes = kReadBytes});
    client_.Call(source_.leader, request, Then(&One::OnLast),
                 id.is_nil() ? kLastFetchByName : INT16_MAX);
  }

  void OnLast(const absl::StatusOr<kafka::FetchResponse>& response) {
    if (!response.ok()) return Retry(response.status());
    if (IsHeldBackByQuota(*response))
      return life_.After(std::chrono::milliseconds(std::min(response->throttle_time_ms, 60'000)),
                         [this] { FetchLast(); });
    const absl::Status own =
        CheckOwnEnd(*response, ProducerId(plan_.producer), feed_.seal.end, source_.end);
    own.ok() ? Continue() : Retry(own);
  }

  void Continue() {
    outcome_.records = source_.end - feed_.seal.end;
    if (order_.only_checks) return BeginVetting();
    if (!is_counted_) {
      Enter(Phase::kCounting);
      return Count();
    }
    if (outcome_.records == plan_.records) return done_(absl::OkStatus());
    if (outcome_.records < at_.records) at_ = start_;
    Enter(Phase::kWriting);
    Pack();
  }

  // ---- vetting ----

  // Records that the source has already needn't pass its limits again. Leaving them out takes a
  // count from the start, so what earlier checks have read only helps before the first write.
  void BeginVetting() {
    Enter(Phase::kVetting);
    const auto earlier = all_.vetted_.find(order_.partition);
    if (earlier != all_.vetted_.end() && outcome_.records == 0 && earlier->second.epoch == epoch_ &&
        earlier->second.limits == *limits_) {
      at_.next = std::max(at_.next, earlier->second.next);
      scanned_.demands = earlier->second.demands;
    }
    Vet();
  }

  void Vet() {
    if (at_.next < stable_)
      return Scan({.from = at_,
                   .end = stable_,
                   .unpacked = outcome_.records,
                   .limits = *limits_,
                   .demands = scanned_.demands},
                  &One::OnVetted);
    for (const std::string& why : limits_->Refusals(scanned_.demands, context_.clock->WallNow())) {
      outcome_.obstacles.push_back(Cat(PartitionName(topic().name, index_), ": ", why));
      all_.vetted_.erase(order_.partition);  // compaction might remove the record
    }
    done_(absl::OkStatus());
  }

  void OnVetted() {
    at_ = scanned_.to;
    if (outcome_.records == 0)
      all_.vetted_[order_.partition] = {epoch_, *limits_, at_.next, scanned_.demands};
    Vet();
  }

  // ---- counting ----

  // First up to the end of an earlier attempt, whose records must be the same.
  void Count() {
    const bool compares = plan_.records > 0 && !has_compared_;
    const Offset end = compares ? std::min(plan_.end, end_) : end_;
    if (at_.next < end) return Scan({at_, end}, &One::OnCounted);
    if (compares) return ComparePlan();
    scanned_ = {};
    Translate(Offset(INT64_MAX));
    if (at_.records == 0 || plan_.producer >= 0) return StorePlan();
    client_.Call(source_.leader, kafka::InitProducerIdRequest{.transaction_timeout_ms = INT32_MAX},
                 Then(&One::OnProducer));
  }

  void OnCounted() {
    Translate(scanned_.to.next);
    at_ = scanned_.to;
    retries_ = {};
    Count();
  }

  void Translate(Offset up_to) {
    while (outcome_.offsets.size() < order_.offsets.size()) {
      const Offset ours = order_.offsets[outcome_.offsets.size()];
      if (ours > up_to) return;
      const int64_t before = absl::c_lower_bound(scanned_.offsets, ours) - scanned_.offsets.begin();
      outcome_.offsets.push_back(std::min(ours, feed_.seal.end + at_.records + before));
    }
  }

  void ComparePlan() {
    has_compared_ = true;
    if (at_ == Planned()) return Count();
    if (plan_.reader != context_.self && absl::c_linear_search(here().replicas, plan_.reader))
      return Stop("Broker ", plan_.reader.value(),
                  " has begun the return with other records than this leader has, since replicas "
                  "compact differently. Make that broker the leader.");
    if (outcome_.records > 0) return StopAtChange();
    plan_ = {};  // with another producer, a late write of the old plan can't pass for the new one's
    Count();
  }

  void OnProducer(const absl::StatusOr<kafka::InitProducerIdResponse>& response) {
    const absl::Status status = response.ok() ? CheckProducer(*response) : response.status();
    if (!status.ok()) return Retry(status);
    plan_.producer = response->producer_id;
    StorePlan();
  }

  void StorePlan() {
    Enter(Phase::kStoring);
    plan_ = {plan_.producer, end_, at_.records, at_.digest, context_.self};
    all_.feeds_.Commit({order_.partition, epoch_, feed_}, life_.Bind([this, wanted = plan_] {
      if (const absl::Status loaded = Load(); !loaded.ok()) return done_(loaded);
      if (plan_ != wanted)
        return done_(MakeError(Reason::kLeaderUnknown, "The controller hasn't stored its state."));
      is_counted_ = true;
      LookThere();  // the count can have taken hours
    }));
  }

  // ---- writing ----

  void Pack() {
    Scan({at_, end_, outcome_.records, ProducerId(plan_.producer), batch_bytes_, *limits_},
         &One::Send);
  }

  void Send() {
    if (scanned_.to.next == end_ && scanned_.to != Planned()) return StopAtChange();
    if (scanned_.batches.empty()) {
      at_ = scanned_.to;
      return at_.next < end_ ? Pack() : LookThere();
    }
    CopyThrottle& throttle = all_.feeds_.throttle;
    if (const Duration wait = throttle.FreeAt() - Now(); wait > Duration(0))  // the rate can change
      return life_.After(std::min<Duration>(wait, std::chrono::seconds(1)), [this] { Send(); });
    const metadata::ReturnState mine = plan_;
    if (const absl::Status loaded = Load(); !loaded.ok()) return done_(loaded);
    if (plan_ != mine) return done_(MakeError(Reason::kLeaderUnknown, "Its leader has changed."));
    const Buffer& batch = scanned_.batches.front();
    throttle.Charge(std::ssize(batch.view()), Now());
    kafka::ProduceRequest request{.acks = -1, .timeout_ms = kWriteTimeMs};
    request.topic_data.push_back({topic().name, {{index_.value(), kafka::Records{{batch}}}}});
    client_.Call(source_.leader, std::move(request), Then(&One::OnSent));
  }

  void OnSent(const absl::StatusOr<kafka::ProduceResponse>& response) {
    if (!response.ok()) return Retry(response.status());
    const int32_t count = ParseBatchHeader(scanned_.batches.front().view())->record_count;
    const absl::Status status = CheckProduced(*response, feed_.seal.end + outcome_.records);
    if (absl::IsOutOfRange(status) && count > 1) {
      batch_bytes_ = std::min(batch_bytes_, scanned_.batches.front().view().size()) / 2;
      return Pack();
    }
    if (!status.ok()) return Retry(status);
    outcome_.records += count;
    scanned_.batches.pop_front();
    retries_ = {};
    life_.After(std::chrono::milliseconds(std::clamp(response->throttle_time_ms, 0, 60'000)),
                [this] { Send(); });
  }

  // ---- failures ----

  void Retry(const absl::Status& why, void (One::*step)() = &One::LookThere) {
    const std::optional<Duration> pause = retries_.Next(Now());
    if (!absl::IsUnavailable(why) || !pause) return Stop(why.message());
    all_.source_leaders_.erase(order_.partition);
    life_.After(*pause, [this, step] { (this->*step)(); });
  }

  void StopAtChange() {
    Stop(
        "Records were deleted or compacted here since the return began, so it can't tell which "
        "ones the source has. Copy the topic with another tool, and name only the other topics.");
  }

  template <class... Words>
  void Stop(const Words&... why) {
    outcome_.obstacles.push_back(Shown(Cat(PartitionName(topic().name, index_), ": ", why...)));
    done_(absl::OkStatus());
  }

  PartitionReturns& all_;
  const ServiceContext& context_ = all_.feeds_.context;
  SourceClient& client_ = *all_.client_;
  Lifeline life_ = all_.feeds_.life.Branch();
  const PartitionOrder order_;
  const PartitionIndex index_ = order_.partition.partition;
  PartitionOutcome& outcome_;
  const Done done_;

  Phase phase_ = Phase::kStarting;
  CatalogTopicRef topic_;
  LeaderEpoch epoch_{0};
  metadata::FeedState feed_;
  metadata::ReturnState& plan_ = feed_.returned;
  Bounds source_;
  std::optional<SourceLimits> limits_;
  Retries retries_;

  RecordTally start_;  // our first record since the promotion
  RecordTally at_;     // how far it has read. While it writes, the source has all records before it
  Scanned scanned_;    // the records from `at_` on
  Offset end_{0};      // of our log
  Offset stable_{0};   // where our first open transaction begins, or `end_`
  bool has_compared_ = false;     // its count with the plan of an earlier attempt
  bool is_counted_ = false;       // and the metadata has that count as the plan
  size_t batch_bytes_ = 900'000;  // below Kafka's default limit
};

void PartitionReturns::Ask(const PartitionOrder& order, Reply<PartitionOutcome> reply) {
  if (std::exchange(attempt_, order.attempt) != order.attempt) EndAll();
  if (!client_)
    client_.emplace(feeds_.context.sources, feeds_.mirror, feeds_.life, SourceUse::kWrites);
  const auto begin = [&](PartitionOutcome* outcome,
                         PolledWork::Done done) -> std::unique_ptr<PolledWork> {
    return std::make_unique<One>(this, order, outcome, std::move(done));
  };
  runs_.Ask(order, begin, std::move(reply));
}

void PartitionReturns::EndAll() {
  runs_.EndAll(MakeError(Reason::kLeaderUnknown, "Its leader stops, or has begun another return."));
  source_leaders_.clear();
  client_.reset();
}

}  // namespace catamaran::broker::mirror
