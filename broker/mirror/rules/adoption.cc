#include "broker/mirror/rules/adoption.h"

#include "absl/algorithm/container.h"
#include "broker/mirror/rules/copy.h"

namespace catamaran::broker::mirror {
namespace {

using metadata::FeedState;
using metadata::Joining;

// Our log can have lost records that the source has copied, and taken others.
Offset EndOfCommonEpochs(Offset end, std::vector<metadata::SourceEpoch> copied,
                         std::vector<metadata::SourceEpoch> ours) {
  while (true) {
    while (!copied.empty() && copied.back().start >= end) copied.pop_back();
    while (!ours.empty() && ours.back().start >= end) ours.pop_back();
    if (copied.empty() || ours.empty() || copied.back().epoch == ours.back().epoch) return end;
    end = std::max(copied.back().start, ours.back().start);
  }
}

}  // namespace

bool Adopts(const metadata::Mirror& mirror, const metadata::TopicState& topic) {
  const auto is_recent = [&](const metadata::PartitionState& each) {
    return each.is_fed() || (each.feed && each.feed->revision > mirror.adopts_since);
  };
  return mirror.adopts_since > 0 && !mirror.is_promoted &&
         absl::c_none_of(topic.partitions, is_recent);
}

FeedState FindParting(FeedState state, Offset start, Offset stable, Offset end,
                      const std::vector<metadata::SourceEpoch>& epochs) {
  Offset common = std::min(state.join.parted.end, end);
  if (state.join.step == Joining::kComparing) {
    common = std::min(common, stable);  // the source might never end that transaction
    if (common > start) common = EndOfCommonEpochs(common, state.copied.epochs, epochs);
    if (common < end) return Stopped(state, metadata::FeedStop::kDiverged, common, end);
    state.copied.epochs.clear();
    state.join.parted.end = common;
  }
  state.join.step = Joining::kDone;
  // A late write, or the log of another leader.
  const bool has_own =
      start < end && !epochs.empty() && epochs.back().epoch < state.join.parted.epoch;
  return has_own && common < end ? Stopped(state, metadata::FeedStop::kDiverged, common, end)
                                 : state;
}

FeedState Rewound(const FeedState& state) {
  const Offset end = state.stop.cut_to;
  FeedState next{.revision = state.revision,
                 .source_end = std::max(state.source_end, state.stop.to),  // for a forced leap
                 .join = {Joining::kCutting, {.end = end}}};
  if (end == Offset(0)) return next;  // as a new copy
  next.copied.origin = next.copied.skip_to = std::min(state.copied.origin, end);
  if (state.copied.skip_to <= end) next.copied.skip_to = state.copied.skip_to;
  next.doubt = state.doubt;
  next.stop.from = end;  // see WithinConsent()
  for (const metadata::SourceEpoch& each : state.copied.epochs) {
    if (each.start < end && state.join.step == Joining::kDone) next.copied.epochs.push_back(each);
  }
  return next;
}

}  // namespace catamaran::broker::mirror
