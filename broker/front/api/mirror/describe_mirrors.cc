// DescribeMirrors: the metadata, and what the leaders and the controller report.
#include "base/text.h"
#include "broker/front/api/mirror/mirror_api.h"
#include "broker/mirror/rules/copy.h"
#include "broker/mirror/rules/doubts.h"
#include "metadata/image/mirror_records.h"

namespace catamaran::broker {
namespace {

v1::MirrorState StateOfFeed(const metadata::Mirror& mirror, const metadata::TopicMirror& topic,
                            const metadata::FeedState& state, bool has_trouble) {
  if (state.seal.is_done)
    return topic.phase == metadata::MirrorPhase::kForced ? v1::MIRROR_STATE_FORCED
                                                         : v1::MIRROR_STATE_PROMOTED;
  if (!topic.follows()) return v1::MIRROR_STATE_PROMOTING;
  if (state.stop.reason != metadata::FeedStop::kNone) return v1::MIRROR_STATE_STOPPED;
  if (mirror.is_paused) return v1::MIRROR_STATE_PAUSED;
  return has_trouble ? v1::MIRROR_STATE_RETRYING : v1::MIRROR_STATE_FOLLOWING;
}

v1::MirroredPartition DescribeFeed(const metadata::Mirror& mirror,
                                   const metadata::TopicState& topic, size_t index,
                                   mirror::FeedReport feed, bool offers_doubts) {
  const metadata::FeedState& state = *topic.partitions[index].feed;
  if (state.seal.is_done)
    feed = {.start = state.seal.start, .stable = state.seal.stable, .end = state.seal.end};
  if (feed.leader_epoch == kNoLeaderEpoch) {
    feed.source_end = state.source_end;
    feed.complete_at = state.complete_at;
  }
  v1::MirroredPartition out;
  out.set_partition(static_cast<int32_t>(index));
  out.set_start_offset(feed.start.value());
  out.set_stable_offset(feed.stable.value());
  out.set_end_offset(feed.end.value());
  out.set_source_start_offset(feed.source_start.value());
  out.set_source_end_offset(feed.source_end.value());
  v1::MirrorProgress& progress = *out.mutable_progress();
  progress.set_state(StateOfFeed(mirror, *topic.mirror, state, !feed.trouble.empty()));
  if (std::min(feed.end, feed.source_end) >= Offset(0))
    progress.set_lag(
        std::max<int64_t>(0, feed.source_end - std::max(feed.end, state.copied.origin)));
  if (feed.complete_at != kNoTimestamp) progress.set_complete_as_of_ms(feed.complete_at.value());
  progress.set_aborted_count(state.seal.aborted);
  const bool has_stopped = progress.state() == v1::MIRROR_STATE_STOPPED;
  progress.set_problem(has_stopped ? mirror::ExplainStop(state, mirror.name, topic.name)
                                   : feed.trouble);
  if (progress.problem().empty() && state.doubt.is_open() && topic.mirror->follows())
    progress.set_problem(mirror::kDoubtExplanation);
  const bool offers_doubt =
      offers_doubts && state.doubt.is_open() && !mirror::IsDoubtAccepted(state);
  if (offers_doubt && !feed.trouble.empty())
    progress.set_problem("Its keys aren't compared yet. " + feed.trouble);
  out.set_can_skip(offers_doubt || (has_stopped && state.can_skip()));
  if (has_stopped && state.can_rewind()) {
    std::string& problem = *progress.mutable_problem();
    if (feed.start > state.stop.from)
      problem += Cat(" The offsets below ", feed.start.value(), " are deleted here already.");
    if (const auto& tier = topic.partitions[index].tier; tier && tier->end() > state.stop.cut_to)
      problem +=
          " A rewind is refused, since some are tiered. Save them, and delete the topic here to "
          "copy it again.";
    v1::MirrorRewind& rewind = *out.mutable_rewind();
    rewind.set_first_offset(std::max(state.stop.cut_to, feed.start).value());
    rewind.set_last_offset(std::max(state.stop.to, feed.end).value() - 1);
    const bool is_anywhere = state.stop.reason == metadata::FeedStop::kKeysDiffer;
    rewind.set_differing_offset(is_anywhere ? rewind.first_offset() : state.stop.from.value());
  }
  return out;
}

// The states are numbered from the best to the worst.
void AddProgress(const v1::MirroredPartition& partition, v1::MirrorProgress* all) {
  const v1::MirrorProgress& one = partition.progress();
  if (!one.problem().empty() && (all->problem().empty() || one.state() > all->state()))
    all->set_problem(Cat("Partition ", partition.partition(), ": ", one.problem()));
  all->set_state(std::max(all->state(), one.state()));
  all->set_aborted_count(all->aborted_count() + one.aborted_count());
  all->has_lag() && one.has_lag() ? all->set_lag(std::min(all->lag(), INT64_MAX / 2) + one.lag())
                                  : all->clear_lag();
  all->has_complete_as_of_ms() && one.has_complete_as_of_ms()
      ? all->set_complete_as_of_ms(std::min(all->complete_as_of_ms(), one.complete_as_of_ms()))
      : all->clear_complete_as_of_ms();
}

v1::MirroredTopic DescribeMirrored(const metadata::Mirror& mirror,
                                   const metadata::TopicState& topic,
                                   const mirror::MirrorReport& report, bool with_partitions) {
  v1::MirroredTopic out;
  out.set_topic(topic.name);
  out.set_partition_count(static_cast<int32_t>(topic.partitions.size()));
  out.set_follows_deletions(topic.mirror->follows_deletions);
  out.mutable_differing_settings()->insert(topic.mirror->differing.begin(),
                                           topic.mirror->differing.end());
  out.mutable_progress()->set_lag(0);
  out.mutable_progress()->set_complete_as_of_ms(INT64_MAX);
  const bool offers_doubts = mirror::OffersDoubts(topic);
  for (size_t i = 0; i < topic.partitions.size() && topic.partitions[i].feed; ++i) {
    const v1::MirroredPartition partition =
        DescribeFeed(mirror, topic, i, report.Of(topic, i), offers_doubts);
    AddProgress(partition, out.mutable_progress());
    if (with_partitions) *out.add_partitions() = partition;
  }
  if (out.progress().problem().empty())
    out.mutable_progress()->set_problem(mirror::DescribeReturn(topic));
  return out;
}

v1::Mirror DescribeMirror(const metadata::Mirror& mirror, const metadata::MetadataImage& image,
                          const mirror::MirrorReport& report, const std::string& only) {
  v1::Mirror out;
  out.set_source(mirror.name);
  out.set_cluster_id(mirror.cluster_id);
  out.mutable_selection()->mutable_topics()->Assign(mirror.topics.begin(), mirror.topics.end());
  out.mutable_selection()->mutable_groups()->Assign(mirror.groups.begin(), mirror.groups.end());
  out.mutable_selection()->mutable_subjects()->Assign(mirror.subjects.begin(),
                                                      mirror.subjects.end());
  out.mutable_selection()->set_acls(mirror.copies_acls);
  out.set_bytes_per_second(mirror.bytes_per_second);
  if (mirror.from != kNoTimestamp) out.set_from_ms(mirror.from.value());
  out.set_paused(mirror.is_paused);
  out.set_promoted(mirror.is_promoted);
  out.set_adopt(mirror.adopts_since > 0);
  for (const metadata::TopicRef& topic : TopicsOf(mirror, image)) {
    if (only.empty() || only == topic->name)
      *out.add_topics() = DescribeMirrored(mirror, *topic, report, !only.empty());
  }
  out.mutable_problems()->Assign(report.problems.begin(), report.problems.end());
  if (report.offsets_at != kNoTimestamp) out.set_offsets_as_of_ms(report.offsets_at.value());
  out.set_group_count(report.groups);
  return out;
}

}  // namespace

void MirrorApi::DescribeMirrors(const CallContext& call, v1::DescribeMirrorsRequest request,
                                Reply<v1::DescribeMirrorsResponse> reply) {
  const auto inspection = mirror::MirrorInspection::Begin(context_, call);
  if (!inspection.ok()) return reply(inspection.status());
  const auto convert = [only = request.topic()](const mirror::DescribedMirrors& all) {
    v1::DescribeMirrorsResponse response;
    response.set_revision(all.image->revision().value());
    for (const auto& [state, report] : all.mirrors)
      *response.add_mirrors() = DescribeMirror(state, *all.image, report, only);
    return response;
  };
  inspection->Describe(request.source(), request.topic(),
                       MirrorReply<mirror::DescribedMirrors>(std::move(reply), convert));
}

}  // namespace catamaran::broker
