#include "broker/mirror/rules/copy.h"

#include "base/batch/filter.h"
#include "base/batch/marker.h"
#include "base/batch/old_formats.h"
#include "base/check.h"
#include "base/text.h"
#include "metadata/image/topic_config.h"

namespace catamaran::broker::mirror {
namespace {

using metadata::FeedState;
using metadata::FeedStop;

constexpr size_t kCopyBytesMax = 8 << 20;              // no further batch is added
constexpr int64_t kHoleOffsetsMax = int64_t{1} << 47;  // 4 MB of fillers

LeaderEpoch EpochBefore(const FeedState& state, Offset end) {
  LeaderEpoch last = kNoLeaderEpoch;
  for (const auto& [epoch, start] : state.copied.epochs) {
    if (start < end) last = epoch;
  }
  return last;
}

bool IsFiller(const BatchHeader& batch) { return batch.record_count == 0 && !batch.has_producer(); }

// Compaction on either side removes records and sets a delete horizon, but keeps the offsets.
bool Contradicts(const BatchHeader& ours, const BatchHeader& theirs) {
  if (IsFiller(ours) || IsFiller(theirs) || theirs.next_offset() != ours.next_offset())
    return false;
  if (ours.base_offset != theirs.base_offset || ours.producer_id != theirs.producer_id) return true;
  return !IsThinned(ours) && !IsThinned(theirs) && !ours.has_delete_horizon() &&
         !theirs.has_delete_horizon() && ours.crc != theirs.crc;
}

// Plans what one answer of the source, or one step of a seal, adds to our log. It lives for one
// call. Invariant: `copy_.batches` has no hole from `tail_.end` to `copy_.end`, and it's empty if
// `copy_.state` has changed.
class CopyBuilder {
 public:
  CopyBuilder(const FeedState& state, const Tail& tail, const Fetched& fetched)
      : tail_(tail), fetched_(fetched), copy_{.state = state, .end = tail.end} {}

  Copy Follow() && {
    const std::optional<std::string> converted = ConvertOldFormats(fetched_.batches);
    std::string_view rest = converted.has_value() ? *converted : fetched_.batches;
    copy_.batches.reserve(rest.size());
    while (copy_.batches.size() < kCopyBytesMax && TakeNext(&rest)) {
    }
    // An empty answer proves no hole, but these offsets aren't wanted.
    if (fetched_.batches.empty() && fetched_.high_watermark == copy_.state.copied.skip_to)
      Bridge(copy_.state.copied.skip_to);
    return std::move(copy_);
  }

  Copy Seal(Offset end) && {
    AbortOpen();
    AddFiller(end, MakeSkipBatch);
    return std::move(copy_);
  }

 private:
  Offset wanted() const { return std::max(copy_.end, copy_.state.copied.skip_to); }

  // Of a promotion or restore at the source, whose answers leave empty batches out. Its abort
  // markers have taken some of the offsets.
  bool IsForcedLeap(Offset to) const {
    return !fetched_.compacts && to - wanted() > kForcedLeap / 2;
  }

  // The batches before a stop are stored first, and the next fetch meets it again.
  bool Stop(FeedStop why, Offset from, Offset to = Offset(-1)) {
    from = std::min(from, std::max(copy_.end, copy_.state.copied.origin));
    if (copy_.batches.empty()) copy_.state = Stopped(copy_.state, why, from, to);
    return false;
  }

  bool TakeNext(std::string_view* rest) {
    constexpr size_t kMagicAt = 16;  // in all formats
    if (rest->size() <= kMagicAt ||
        (rest->size() < kBatchHeaderBytes && (*rest)[kMagicAt] == kBatchMagic))
      return false;
    if (const std::optional<OldEntry> old = PeekOldEntry(*rest)) {  // it wasn't converted
      if (old->size_bytes > rest->size()) return false;
      const bool has_end = old->last_offset < fetched_.high_watermark;
      return Stop(FeedStop::kUnreadable, wanted(), has_end ? old->last_offset + 1 : Offset(-1));
    }
    const absl::StatusOr<BatchHeader> header = ParseBatchHeader(*rest);
    if (!header.ok() || header->last_offset_delta < 0 || header->base_offset < Offset(0) ||
        header->base_offset > kSourceOffsetMax)
      return Stop(FeedStop::kUnreadable, wanted());
    const Offset next = header->next_offset();
    const std::string_view batch = rest->substr(0, header->size_bytes());
    if (batch.size() < header->size_bytes()) return false;
    // One that is only compared was copied already, maybe under a higher limit.
    const bool is_too_large = std::ssize(batch) > fetched_.batch_limit && next > copy_.end;
    if (const bool is_intact = BatchCrcMatches(batch); !is_intact || is_too_large) {
      const bool is_only_loss = copy_.end == wanted() || copy_.state.copied.keeps_open;
      Stop(FeedStop::kUnreadable, wanted(), next <= fetched_.high_watermark ? next : Offset(-1));
      if (copy_.batches.empty()) copy_.state.copied.keeps_open = is_intact && is_only_loss;
      return false;
    }
    rest->remove_prefix(batch.size());
    // A leader that was just replaced can answer with its successor's batches (KAFKA-18723).
    const bool is_later =
        fetched_.source_epoch != kNoLeaderEpoch && header->leader_epoch > fetched_.source_epoch;
    if (is_later || next > fetched_.high_watermark) {
      copy_.is_refused = copy_.batches.empty();
      return false;
    }
    if (header->base_offset > wanted() && !IsHoleSound(next, *rest)) return false;
    is_misplaced_ = next <= wanted() && (copy_.has_compared || !tail_.last || next != tail_.end);
    copy_.has_compared = true;
    return Take(*header, batch);
  }

  // No checksum covers a base offset. A damaged one makes a hole, and an overlap on its other side.
  bool IsHoleSound(Offset next, std::string_view later) {
    const absl::StatusOr<BatchHeader> neighbor = ParseBatchHeader(later);
    if (is_misplaced_ || (neighbor.ok() && neighbor->base_offset < next))
      return Stop(FeedStop::kUnreadable, wanted());
    return neighbor.ok() || next == fetched_.high_watermark || copy_.batches.empty();
  }

  bool ContradictsLast(const BatchHeader& header, std::string_view batch) const {
    if (!tail_.last.has_value() || !Contradicts(*tail_.last, header)) return false;
    if (!MightBeConverted(header)) return true;
    if (fetched_.compacts && header.base_offset >= tail_.last->base_offset) return false;
    return header.base_offset != tail_.last->base_offset || !tail_.last_plain_crc.has_value() ||
           tail_.last_plain_crc != PlainChecksum(batch);
  }

  // Whether the offsets that the source lacks before the batch's end can have had the tombstone of
  // a key, or the marker of a transaction, that an earlier answer has brought.
  bool HasDoubtfulHole(const BatchHeader& header) const {
    const metadata::FeedState& state = copy_.state;
    const Offset hole_end = IsThinned(header) ? header.next_offset() : header.base_offset;
    return !fetched_.trusts_holes && tail_.end > state.copied.origin &&
           hole_end > std::max({wanted(), state.copied.trusted_before, state.doubt.before}) &&
           (IsThinned(header) || !IsForcedLeap(hole_end));
  }

  // One change of the metadata covers all holes that the source has now.
  bool Doubt() {
    if (copy_.batches.empty()) copy_.state.doubt.before = fetched_.high_watermark;
    return false;
  }

  bool Take(const BatchHeader& header, std::string_view batch) {
    if (ContradictsLast(header, batch))
      return Stop(FeedStop::kDiverged, header.base_offset, copy_.end);
    if (tail_.last && header.next_offset() == tail_.end && copy_.state.copied.epochs.empty()) {
      copy_.state.copied.epochs = {{header.leader_epoch, header.base_offset}};  // of an adopted log
      return false;
    }
    if (header.next_offset() <= wanted()) return true;
    if (header.base_offset < copy_.end && !IsFiller(header))
      return Stop(FeedStop::kDiverged, header.base_offset, copy_.end);
    if (HasDoubtfulHole(header)) return Doubt();
    // A hole counts for the epoch after it, which can begin there.
    const metadata::SourceEpoch epoch{header.leader_epoch, copy_.end};
    const bool is_new = EpochBefore(copy_.state, epoch.start + 1) != epoch.epoch ||
                        EpochBefore(copy_.state, header.next_offset()) != epoch.epoch;
    if (is_new && copy_.batches.empty()) {
      std::vector<metadata::SourceEpoch>& epochs = copy_.state.copied.epochs;
      std::erase_if(epochs,
                    [&](const metadata::SourceEpoch& each) { return each.start >= epoch.start; });
      epochs.push_back(epoch);
      if (epochs.size() > metadata::kSourceEpochsKept) epochs.erase(epochs.begin());
    }
    if (is_new || !Bridge(header.base_offset)) return false;
    IsFiller(header)
        ? AddFiller(header.next_offset(), IsThinned(header) ? MakeFillerBatch : MakeSkipBatch)
        : Add(batch, header.next_offset());
    return true;
  }

  // A loss can include markers. Without them, a later commit would pass for these transactions'.
  bool Bridge(Offset to) {
    if (to - copy_.end > kHoleOffsetsMax) return Stop(FeedStop::kUnreadable, wanted());
    if (copy_.end < std::min(to, copy_.state.copied.skip_to) && !copy_.state.copied.keeps_open) {
      if (std::ssize(tail_.open) > to - copy_.end) return Stop(FeedStop::kInDoubt, copy_.end);
      AbortOpen();
    }
    AddFiller(std::min(to, copy_.state.copied.skip_to), MakeSkipBatch);
    AddFiller(to, IsForcedLeap(to) ? MakeSkipBatch : MakeFillerBatch);
    return true;
  }

  void AbortOpen() {
    for (const ProducerPair& producer : tail_.open)
      Add(EncodeMarker({producer}, fetched_.now), copy_.end + 1);
  }

  void AddFiller(Offset to, decltype(MakeFillerBatch)* make) {
    while (copy_.end < to) {
      const Offset next = std::min(to, copy_.end + kFillerOffsetsMax);
      Add(make(copy_.end, next, tail_.own_epoch), next);
    }
  }

  void Add(std::string_view batch, Offset next) {
    const size_t at = copy_.batches.size();
    copy_.batches += batch;
    PatchBaseOffset(&copy_.batches[at], std::exchange(copy_.end, next));
    PatchLeaderEpoch(&copy_.batches[at], tail_.own_epoch);
  }

  const Tail& tail_;
  const Fetched& fetched_;
  Copy copy_;
  bool is_misplaced_ = false;  // the last batch ended before the offset that was asked for
};

}  // namespace

FeedState Stopped(FeedState state, FeedStop why, Offset from, Offset to) {
  state.stop.reason = why;
  state.stop.from = from;
  state.stop.to = to;
  state.copied.keeps_open = false;
  return state;
}

FeedState WithLossAccepted(FeedState state) {
  if (state.stop.reason == FeedStop::kKeysDiffer) {
    state.doubt.before = Offset(0);
    state.copied.trusted_before = std::max(state.copied.trusted_before, state.stop.to);
  } else if (state.stop.reason == FeedStop::kInDoubt) {
    state.copied.trusted_before = state.stop.to;
  } else {
    state.copied.skip_to = state.stop.to;
  }
  return state;
}

FeedState WithinConsent(FeedState state, Offset end) {
  if (std::max(end, state.copied.origin) >= state.stop.from) return state;
  if (end < state.copied.skip_to) state.copied.skip_to = state.copied.origin;
  if (end < state.copied.trusted_before) state.copied.trusted_before = Offset(0);
  return state;
}

FeedState WithDoubtsTracked(FeedState state, Offset end, bool compacts) {
  if (std::exchange(state.doubt.is_tracked, true)) return state;
  const bool has_copied = state.copied.begun_at != kNoTimestamp && end > state.copied.origin;
  if (compacts && has_copied && state.copied.trusted_before == Offset(0)) state.doubt.before = end;
  return state;
}

LeaderEpoch LastSourceEpoch(const FeedState& state, Offset end) {
  return end > state.copied.skip_to ? EpochBefore(state, end) : kNoLeaderEpoch;
}

FeedState Agree(FeedState state, Offset end, const Bounds& source, bool follows_deletions,
                TimestampMs now) {
  if (state.copied.begun_at == kNoTimestamp) {
    state.copied.begun_at = now;
    state.copied.begun_leader = source.leader;
  }
  if (state.copied.origin < Offset(0)) {
    const Offset by_time = source.at_time >= Offset(0) ? source.at_time : source.end;
    state.copied.origin = state.copied.skip_to =
        source.time == kNoTimestamp ? source.start : by_time;
    return state;
  }
  if (source.end_of.value() >= 0 &&
      (source.epoch_end < end || source.ended_epoch != source.end_of)) {
    Offset from = std::min(source.epoch_end, end);
    for (const auto& [epoch, start] : state.copied.epochs) {
      if (epoch > source.ended_epoch) from = std::min(from, start);
    }
    return Stopped(state, FeedStop::kDiverged, from, end);
  }
  if (source.start <= std::max(end, state.copied.skip_to)) return state;
  if (!follows_deletions)
    return Stopped(state, FeedStop::kOvertaken, std::max(end, state.copied.origin), source.start);
  state.copied.keeps_open = false;
  state.copied.skip_to = source.start;
  return state;
}

Copy PlanCopy(const FeedState& state, const Tail& tail, const Fetched& fetched) {
  return CopyBuilder(state, tail, fetched).Follow();
}

// The end is stored before anything is appended, so the next leader can continue. It's stored again
// if a copy arrives later: from a write that has timed out, or in the log of the next leader.
Copy PlanSeal(const FeedState& state, const Tail& tail, Offset start, Offset stable, bool is_forced,
              TimestampMs now) {
  FeedState next = state;
  const int64_t growth = tail.end - state.seal.end;
  const bool is_seal = tail.end - std::max(state.seal.end, state.copied.skip_to) >= kForcedLeap ||
                       (growth >= 0 && growth == state.seal.aborted - std::ssize(tail.open) &&
                        !tail.has_late_commit);
  if (state.seal.end < Offset(0) || !is_seal) {
    next.seal.start = start;
    next.seal.stable = stable;
    next.seal.end = tail.end;
    next.seal.aborted = static_cast<int32_t>(tail.open.size());
  }
  const Offset end =
      is_forced ? std::max({next.seal.end, next.source_end, next.copied.skip_to}) + kForcedLeap
                : tail.end;
  next.seal.is_done = tail.open.empty() && tail.end >= end;
  if (next != state) return {.state = next, .end = tail.end};
  return CopyBuilder(state, tail, {.now = now}).Seal(end);
}

void CheckFeedState(const FeedState& state) {
  const std::vector<metadata::SourceEpoch>& epochs = state.copied.epochs;
  const auto falls = [](const auto& one, const auto& next) { return next.start <= one.start; };
  CATAMARAN_CHECK(epochs.size() <= metadata::kSourceEpochsKept, "too many epochs of the source");
  CATAMARAN_CHECK(state.join.step == metadata::Joining::kComparing ||
                      std::adjacent_find(epochs.begin(), epochs.end(), falls) == epochs.end(),
                  "the source's epochs are in order");
  CATAMARAN_CHECK(state.copied.skip_to >= state.copied.origin,
                  "nothing is fetched before the origin");
  CATAMARAN_CHECK(state.doubt.is_tracked || !state.doubt.is_open(),
                  "only a tracked copy has doubts");
  CATAMARAN_CHECK(state.stop.reason != FeedStop::kKeysDiffer || state.doubt.is_open(),
                  "only a verdict or a person ends a doubt");
  CATAMARAN_CHECK(!state.seal.is_done || state.seal.end >= Offset(0), "a seal has stored its end");
}

std::string ExplainStop(const FeedState& state, std::string_view mirror, std::string_view topic) {
  const std::string offsets =
      state.stop.to > state.stop.from
          ? Cat("offsets ", state.stop.from.value(), " to ", state.stop.to.value() - 1)
          : Cat("offset ", state.stop.from.value());
  const std::string resume = Cat("'catamaran mirror resume ", mirror, " ", topic);
  const std::string skip =
      Cat(" To continue without them, run ", resume, " --accept-loss'.",
          state.copied.keeps_open ? "" : " That aborts the transactions that are open there.");
  switch (state.stop.reason) {
    case FeedStop::kNone:
      break;
    case FeedStop::kDiverged:
      return Cat(state.join.step == metadata::Joining::kComparing
                     ? "The source was promoted without the "
                     : "The source has lost or replaced the ",
                 offsets,
                 ", so this can be their last copy. To set them aside and follow the source, run "
                 "'catamaran mirror rewind ",
                 mirror, " ", topic, "'. To keep them, promote the topic by force.");
    case FeedStop::kOvertaken:
      return Cat("The source has deleted the ", offsets, " before they were copied.", skip);
    case FeedStop::kUnreadable:
      return Cat("The source's batch at the ", offsets,
                 " is damaged or above this cluster's limits.batch_bytes. Raise that, or let "
                 "another replica lead the partition at the source. Then run ",
                 resume, "' to try again.",
                 state.can_skip() ? skip
                                  : " It can't be skipped, since its end isn't known. A promotion "
                                    "by force would give up all records from there on.");
    case FeedStop::kInDoubt:  // only an older version has stored one that can be skipped
      return Cat(
          "The source has removed records among the ", offsets,
          " while the copy was behind, so deleted keys might stay here, and aborted records might "
          "count as committed.",
          state.can_skip()
              ? Cat(" To let the mirror compare the keys, run ", resume,
                    "'. To take the risk instead, add --accept-loss.")
              : " To copy the topic again, delete it here. That loses the records that the source "
                "has deleted. To keep them, promote the topic by force.");
    case FeedStop::kKeysDiffer:
      return Cat(
          state.can_skip()
              ? "The keys differ from the source's, so readers can get deleted keys or "
                "aborted records here."
              : "A transaction stays open here, and the source has ended it.",
          " The source has compacted a tombstone or a marker before it was copied. To set "
          "the partition aside and copy it again, run 'catamaran mirror rewind ",
          mirror, " ", topic,
          "'. If that repeats, raise delete.retention.ms at the source, or the mirror's --rate.",
          state.can_skip() ? Cat(" To keep the difference, run ", resume, " --accept-loss'.") : "");
  }
  return "";
}

}  // namespace catamaran::broker::mirror
