#include "broker/mirror/feed/feed.h"

#include "base/backoff.h"
#include "base/batch/marker.h"
#include "base/batch/old_formats.h"
#include "base/check.h"
#include "base/text.h"
#include "broker/mirror/feed/feeds.h"
#include "broker/mirror/rules/adoption.h"
#include "broker/mirror/rules/doubts.h"
#include "broker/mirror/rules/settings.h"
#include "metadata/image/batch_limit.h"
#include "metadata/image/retention_rules.h"

namespace catamaran::broker::mirror {
namespace {

using metadata::FeedState;
using metadata::FeedStop;
using namespace std::chrono_literals;

constexpr size_t kFeedPendingBytesMax = 8 << 20;
constexpr Duration kAppendTime = 10s;
constexpr int kDoublingsMax = 6;   // of the pause after a failure
constexpr int kBadAnswersMax = 5;  // a network can damage one
constexpr int64_t kNoteIntervalMs = 600'000;

}  // namespace

Feed::Feed(Feeds* all, CatalogTopicRef topic, PartitionIndex index)
    : all_(*all),
      context_(all->context),
      index_(index),
      topic_(std::move(topic)),
      life_(all->life.Branch()),
      attempt_(all->life.Branch()) {
  report_ = {
      .partition = {topic_->topic->id, index},
      .leader_epoch = topic_->topic->partitions[static_cast<size_t>(index.value())].leader_epoch,
      .source_end = stored().source_end,
      .complete_at = stored().complete_at};
  Restart();
}

Feed::~Feed() { all_.pending_bytes -= pending_bytes_; }

const FeedState& Feed::stored() const {
  return *topic().partitions[static_cast<size_t>(index_.value())].feed;
}

int64_t Feed::LagOffsets() const {
  const bool is_loaded =
      step_ != Step::kLoading || committed_ > Offset(0) || state_.stop.reason != FeedStop::kNone;
  return is_loaded
             ? std::max<int64_t>(0, report_.source_end - std::max(committed_, state_.copied.origin))
             : 0;
}

int64_t Feed::LagMs() const {
  const TimestampMs since = std::max(report_.complete_at, stored().copied.begun_at);
  return WallNow() - (since == kNoTimestamp ? led_since_ : since);
}

void Feed::SetTopic(CatalogTopicRef topic) {
  const bool is_promoted = topic->topic->mirror->phase != topic_->topic->mirror->phase;
  topic_ = std::move(topic);
  if (is_promoted || (step_ != Step::kCommitting && stored().revision != state_.revision))
    Restart();
}

// The next leader needs to know for how long the copy has been behind.
void Feed::Tick() {
  if (step_ != Step::kFetching) return;
  MoveStart();
  const int64_t interval = std::min(
      kNoteIntervalMs, topic_->config.compact ? TombstoneLifeMs(*topic().mirror) / 4 : INT64_MAX);
  if (std::abs(report_.complete_at - stored().complete_at) <= interval) return;
  all_.Commit({report_.partition,
               report_.leader_epoch,
               {state_.revision, report_.complete_at, report_.source_end},
               /*is_note=*/true},
              [] {});
}

void Feed::CheckInvariants() const {
  CheckFeedState(stored());
  CheckFeedState(state_);
  const std::string& name = topic().name;
  const bool copies = topic().mirror->follows() && !state_.has_stopped();
  CATAMARAN_CHECK(copies || step_ == Step::kLoading || step_ == Step::kCommitting, name);
  CATAMARAN_CHECK(step_ != Step::kFetching || state_.copied.origin >= Offset(0), name);
  CATAMARAN_CHECK(step_ != Step::kFetching || state_.doubt.is_tracked, name);
  CATAMARAN_CHECK(committed_ <= tail_.end, name);
  CATAMARAN_CHECK(!key_check_.has_value() || (copies && state_.doubt.is_open()), name);
  if (key_check_.has_value()) key_check_->CheckInvariants();
}

// ---- the beginning of an attempt ----

void Feed::Retry(const absl::Status& why) {
  report_.trouble = Shown(FromAbsl(why.message()));
  Restart(DoublingPause(50ms, failures_));
  failures_ = std::min(failures_ + 1, kDoublingsMax);
}

void Feed::Restart(Duration pause) {
  attempt_.Cut();
  step_ = Step::kLoading;
  const bool has_new_consent = stored().copied.trusted_before != state_.copied.trusted_before;
  state_ = stored();
  if (has_new_consent || !state_.doubt.is_open() || state_.has_stopped() ||
      !topic().mirror->follows())
    key_check_.reset();
  report_.source_epoch.reset();
  goal_.reset();
  bad_answers_ = 0;
  attempt_.After(pause, [this] { Load(); });
}

void Feed::Load() {
  if (pending_bytes_ > 0) return Restart(20ms);
  context_.replicas->ListOffset(*topic_, index_,
                                {.wants_end = true,
                                 .wants_producers = true,
                                 .expected_epoch = report_.leader_epoch,
                                 .reply = attempt_.Bind(std::bind_front(&Feed::OnLoaded, this))});
}

void Feed::OnLoaded(const absl::StatusOr<OffsetAnswer>& answer) {
  if (!answer.ok()) return Retry(answer.status());
  const PartitionView& view = answer->view;
  if (view.high_watermark < view.log_end)
    return Retry(absl::UnavailableError("The copied records wait for in-sync replicas here."));
  start_ = view.log_start;
  was_compacted_ = view.tombstones_from.has_value();
  const bool is_first = std::exchange(committed_, view.log_end) == Offset(0);
  tail_ = {report_.leader_epoch, view.log_end};
  for (const storage::ProducerDescription& each : answer->producers) {
    if (each.open_from.has_value()) tail_.open.push_back(each.producer);
  }
  const metadata::PartitionState& here = topic().partitions[static_cast<size_t>(index_.value())];
  const bool can_have_lost = here.unclean_epoch > LeaderEpoch(0) || here.replicas.size() == 1;
  if (is_first && can_have_lost && tail_.end < stored().source_end)
    report_.complete_at = kNoTimestamp;  // it might be that of a longer log
  if (!topic().mirror->follows()) return Seal(view.last_stable, state_.seal.end);
  if (state_.stop.reason != FeedStop::kNone) return;
  if (!HasJoined(*answer)) return;
  if (const FeedState next = WithinConsent(state_, tail_.end); next != state_)
    return Commit(next, [this] { Restart(); });
  // A key check would find the same, but has to wait for its turn.
  if (IsDoubtAccepted(state_) && view.last_stable >= state_.doubt.before) {
    FeedState next = state_;
    next.doubt.before = Offset(0);
    return Commit(next, [this] { Restart(); });
  }
  if (std::ssize(here.in_sync_replicas) < ToReplicaConfig(*topic_, here).min_insync_replicas)
    return Retry(absl::UnavailableError("It has too few in-sync replicas here."));
  tail_.end > std::max(answer->local_start, state_.copied.skip_to) ? LoadLast() : Seek();
}

// False: the attempt has ended.
bool Feed::HasJoined(const OffsetAnswer& log) {
  if (state_.join.step == metadata::Joining::kCutting && tail_.end > state_.join.parted.end) {
    Retry(absl::UnavailableError(
        "The rewind can't set the records aside, or remove them. The leader's disk needs room for "
        "a copy of them. See 'catamaran cluster health'."));
    return false;
  }
  std::vector<metadata::SourceEpoch> epochs;
  for (const auto& [epoch, start] : log.epochs) epochs.push_back({epoch, start});
  const FeedState next =
      FindParting(state_, log.local_start, log.view.last_stable, tail_.end, epochs);
  if (next == state_) return true;
  Commit(next, [this] { Restart(); });
  return false;
}

void Feed::LoadLast() {
  ReadAt(tail_.end - 1, [this](const BatchHeader& header, std::string_view batch) {
    // A marker of our own, in the place of lost records, is below that.
    if (header.base_offset >= state_.copied.skip_to) tail_.last = header;
    if (!header.has_producer() && header.codec() != Codec::kNone)
      tail_.last_plain_crc = PlainChecksum(batch);
    Seek();
  });
}

// Markers after the stored end are those of a seal that was torn, or late copies.
void Feed::Seal(Offset stable, Offset unread) {
  if (unread >= start_ && unread < tail_.end &&
      tail_.end - state_.seal.end <= state_.seal.aborted) {
    return ReadAt(unread, [=, this](const BatchHeader& header, std::string_view batch) {
      tail_.has_late_commit |= ParseMarker(batch).value_or(Marker()).commits;
      Seal(stable, header.next_offset());
    });
  }
  const bool is_forced = topic().mirror->phase == metadata::MirrorPhase::kForced;
  Copy seal = PlanSeal(state_, tail_, start_, stable, is_forced, WallNow());
  if (seal.batches.empty()) return Commit(seal.state, [this] { Restart(); });
  Append(std::move(seal));
  Restart();
}

void Feed::ReadAt(Offset offset, std::function<void(const BatchHeader&, std::string_view)> then) {
  const auto loaded = [this, then](const absl::Status& status, const ReadOutcome& read) {
    if (!status.ok()) return Retry(status);
    const std::string_view run =
        read.data.batches_runs.empty() ? "" : read.data.batches_runs.front().view();
    const auto header = ParseBatchHeader(run);
    header.ok() ? then(*header, run.substr(0, header->size_bytes())) : Retry(header.status());
  };
  context_.replicas->Read(*topic_, index_,
                          {.offset = offset,
                           .bytes_max = 1,
                           .read_committed = false,
                           .expected_epoch = report_.leader_epoch,
                           .reply = attempt_.Bind(loaded)});
}

void Feed::Seek() {
  step_ = Step::kFinding;
  all_.ListSoon();
}

// A leader that was replaced without noticing it answers fetches for ever.
bool Feed::OnLeader(const absl::StatusOr<kafka::MetadataResponse::Partition>& found) {
  const LeaderEpoch epoch(found.ok() ? found->leader_epoch : -1);
  if (step_ == Step::kFetching && (epoch > source_.epoch || absl::IsNotFound(found.status())))
    Restart();
  if (step_ != Step::kFinding) return false;
  // Without an id, nothing might tell the next topic of that name from this one.
  if (absl::IsNotFound(found.status()) && topic().mirror->source_id.uuid.is_nil() &&
      failures_ == kDoublingsMax) {
    Commit(Stopped(state_, FeedStop::kDiverged, start_, tail_.end), [] {});
    return false;
  }
  const LeaderEpoch last = LastSourceEpoch(state_, tail_.end);
  absl::Status status = found.status();
  if (epoch != kNoLeaderEpoch && epoch < last) {
    status = absl::UnavailableError(
        Cat("The source has leader epoch ", epoch.value(), " after ", last.value(),
            ". If that stays, it was rolled back or its topic was created again."));
  }
  if (!status.ok()) {
    Retry(status);
    return false;
  }
  step_ = Step::kAgreeing;
  // The old records of a compacted topic are its current values.
  const bool begins_by_time =
      state_.copied.origin < Offset(0) && !topic().mirror->ignores_from && !Compacts();
  source_ = {topic().name,
             index_.value(),
             found->leader_id,
             epoch,
             last,
             begins_by_time ? all_.mirror.from : kNoTimestamp,
             /*wants_start=*/true};
  return true;
}

bool Feed::OnBounds(const Bounds& bounds) {
  if (!bounds.status.ok()) {
    Retry(bounds.status);
    return false;
  }
  report_.source_start = bounds.start;
  report_.source_end = bounds.end;
  if (bounds.start >= tail_.end) tail_.last.reset();
  const FeedState next = Agree(WithDoubtsTracked(state_, tail_.end, Compacts()), tail_.end, bounds,
                               topic().mirror->follows_deletions, WallNow());
  step_ = Step::kFetching;
  if (next != state_) Commit(next, [this] { step_ = Step::kFetching; });
  return next.stop.reason == FeedStop::kNone;
}

// ---- fetching ----

std::optional<Offset> Feed::position() const {
  if (step_ != Step::kFetching || pending_bytes_ >= kFeedPendingBytesMax) return std::nullopt;
  return tail_.last.has_value() ? tail_.end - 1 : std::max(tail_.end, state_.copied.skip_to);
}

// A tombstone or marker stays for delete.retention.ms after it was written. So the holes are
// harmless if the copy was complete within that time.
//
// A first copy has less to go by. Since Kafka 3.1, that time begins when the replica removes what
// the tombstone or marker ends (KIP-534). Earlier versions go by the age of a file, and no source
// says which rule it has. So a first copy trusts holes only where nothing compacts now.
bool Feed::TrustsHoles() const {
  const bool was_complete = report_.complete_at != kNoTimestamp;
  if (!was_complete && Compacts()) return false;
  const TimestampMs since = was_complete ? report_.complete_at : state_.copied.begun_at;
  return (was_complete || source_.leader == state_.copied.begun_leader) &&
         std::abs(WallNow() - since) < TombstoneLifeMs(*topic().mirror);
}

bool Feed::Compacts() const {
  return topic_->config.compact || topic().mirror->differing.contains("cleanup.policy");
}

// Begins the key check when the copy has passed the doubtful holes, and returns the state with its
// verdict. A source that has lost its last records ends before them.
FeedState Feed::ReviewDoubt() {
  FeedState next = state_;
  if (!key_check_.has_value() && committed_ >= std::min(state_.doubt.before, report_.source_end))
    key_check_.emplace(&all_, report_.partition, report_.leader_epoch, state_.doubt.before);
  if (!key_check_.has_value() || !key_check_->result().has_value()) return next;
  const KeyCheck::Result result = *key_check_->result();
  if (result.verdict == KeyCheck::Verdict::kEqual) {
    // A doubt that has grown meanwhile needs another check.
    const Offset doubted = std::min(state_.doubt.before, tail_.end);
    if (doubted <= result.end) next.doubt.before = Offset(0);
  } else {
    all_.Warn(Cat("The mirror has compared ", PartitionName(topic().name, index_),
                  " with its source. ", result.text));
    // No consent could end an open transaction.
    const bool can_accept = result.verdict == KeyCheck::Verdict::kKeysDiffer;
    next =
        Stopped(next, FeedStop::kKeysDiffer, result.end - 1, can_accept ? result.end : Offset(-1));
    next.stop.cut_to = Offset(0);
  }
  key_check_.reset();
  return next;
}

void Feed::OnFetched(std::string_view batches, Offset start, Offset end, TimestampMs asked_at,
                     bool is_crowded) {
  report_.source_start = start;
  report_.source_end = end;
  if (state_.doubt.is_open()) {
    if (const FeedState next = ReviewDoubt(); next != state_)
      return Commit(next, [this] { step_ = Step::kFetching; });
  }
  if (!batches.empty() || tail_.end < state_.copied.skip_to) {
    Copy copy = PlanCopy(state_, tail_,
                         {batches, end, source_.epoch, TrustsHoles(), WallNow(), Compacts(),
                          metadata::BatchLimitOf(context_.metadata->image()->configs())});
    if (copy.is_refused || copy.state.stop.reason != FeedStop::kNone) {
      if (++bad_answers_ < kBadAnswersMax) return;
      if (copy.state.stop.reason == FeedStop::kDiverged)
        copy.state.stop.cut_to = std::max(start, Offset(0));  // any batch can differ
      if (!copy.is_refused) return Commit(copy.state, [] {});
      return Retry(absl::UnavailableError("The source sends batches that it hasn't committed."));
    }
    bad_answers_ = 0;
    if (copy.has_compared) {
      tail_.last.reset();
      copy.state.stop.cut_to = Offset(-1);
    }
    if (copy.state != state_) {
      return Commit(copy.state, [this] { step_ = Step::kFetching; });
    }
    if (!copy.batches.empty()) Append(std::move(copy));
  } else if (!is_crowded && end >= tail_.end) {
    if (Compacts() || (tail_.last && tail_.last->record_count == 0))
      tail_.last.reset();  // it can be gone there
    if (end > tail_.end)
      report_.trouble =
          "The source sends no batch for its last offsets. If it has compacted them, write one "
          "more record there.";
  }
  if (tail_.last.has_value()) return;
  report_.source_epoch = source_.epoch;
  // A new leader's high watermark can be behind.
  if (!goal_.has_value() && end >= tail_.end) goal_ = {end, asked_at};
  if (committed_ >= end) NoteProgress();
}

void Feed::Append(Copy copy) {
  const size_t bytes = copy.batches.size();
  pending_bytes_ += bytes;
  all_.pending_bytes += bytes;
  const bool seals = !topic().mirror->follows();
  const auto answered = [this, bytes, seals,
                         attempt = attempt()](const absl::StatusOr<ProduceOutcome>& outcome) {
    pending_bytes_ -= bytes;
    all_.pending_bytes -= bytes;
    if (!outcome.ok() && (seals || !attempt.expired())) return Retry(outcome.status());
    if (attempt.expired()) return;
    const Offset before = std::exchange(committed_, outcome->appended.last_offset + 1);
    if (before < state_.copied.origin) MoveStart();
    NoteProgress();
  };
  context_.replicas->Produce(*topic_, index_,
                             {.batch = std::move(copy.batches),
                              .raise_to_sync = seals,
                              .deadline = context_.clock->Now() + kAppendTime,
                              .expected_epoch = report_.leader_epoch,
                              .mirrored = storage::Appended{tail_.end, copy.end - 1},
                              .reply = life_.Bind(answered)});
  tail_ = {tail_.own_epoch, copy.end};
}

void Feed::NoteProgress() {
  failures_ = 0;
  report_.trouble.clear();
  if (key_check_.has_value() && !key_check_->trouble().empty())
    report_.trouble =
        "The mirror can't compare the keys with the source's. " + key_check_->trouble();
  if (goal_.has_value() && committed_ >= goal_->first)
    report_.complete_at = std::exchange(goal_, std::nullopt)->second;
}

void Feed::MoveStart() {
  const bool follows = topic().mirror->follows_deletions && report_.source_epoch.has_value() &&
                       !metadata::IsProtected(topic().configs);
  const Offset start = std::min(
      committed_, std::max(state_.copied.origin, follows ? report_.source_start : Offset(0)));
  if (start <= start_ || std::exchange(is_deleting_, true)) return;
  context_.replicas->DeleteRecords(*topic_, index_,
                                   {start, context_.clock->Now() + kAppendTime,
                                    life_.Bind([this](const absl::StatusOr<Offset>& moved) {
                                      is_deleting_ = false;
                                      start_ = moved.value_or(start_);
                                    }),
                                    "the mirror's source has deleted these records"});
}

// ---- the metadata ----

void Feed::Commit(FeedState next, std::function<void()> then) {
  step_ = Step::kCommitting;
  next.complete_at = report_.complete_at;
  next.source_end = report_.source_end;
  if (next.has_stopped()) {
    report_.source_epoch.reset();
    key_check_.reset();
  }
  const bool diverges =
      next.stop.reason == FeedStop::kDiverged && state_.stop.reason == FeedStop::kNone;
  diverges ? StoreWithCut(next) : Store(next, std::move(then));
}

// A rewind removes whole batches, and compaction might have removed older records for those.
void Feed::StoreWithCut(FeedState next) {
  const Offset at =
      next.stop.cut_to < Offset(0) ? next.stop.from : std::min(next.stop.cut_to, next.stop.from);
  const auto store = [this, next](Offset cut) {
    FeedState stopped = next;
    stopped.stop.cut_to = Compacts() || was_compacted_ || cut <= start_ ? Offset(0) : cut;
    Store(stopped, [] {});
  };
  if (at <= start_ || at >= tail_.end) return store(at);
  ReadAt(at, [store](const BatchHeader& header, std::string_view) { store(header.base_offset); });
}

void Feed::Store(const FeedState& next, std::function<void()> then) {
  all_.Commit({report_.partition, report_.leader_epoch, next}, attempt_.Bind([this, next, then] {
    state_ = next;
    state_.revision = stored().revision;
    if (state_ != stored())
      return Retry(absl::UnavailableError("The controller here hasn't stored the copy's state."));
    if (state_.stop.reason == FeedStop::kNone || !topic().mirror->follows()) return then();
    all_.Warn(Cat("The mirror of ", PartitionName(topic().name, index_), " has stopped. ",
                  ExplainStop(state_, all_.mirror.name, topic().name)));
    Restart();
  }));
}

}  // namespace catamaran::broker::mirror
