#include "broker/mirror/service/changes.h"

#include "broker/mirror/rules/adoption.h"
#include "broker/mirror/rules/copy.h"
#include "broker/mirror/rules/doubts.h"
#include "broker/mirror/schemas/copier.h"
#include "broker/service/access.h"

namespace catamaran::broker::mirror {

void SubmitChanges(const ServiceContext& context, const Caller& caller, Commands commands,
                   absl::AnyInvocable<void(absl::Status)> done) {
  const absl::Status allowed = ImageFor(context, caller, Operation::kAlter).status();
  if (!allowed.ok() || commands.empty()) return done(allowed);
  metadata::Command first = std::move(commands.front());
  commands.pop_front();
  context.metadata->Submit(std::move(first), {},
                           [&context, caller, commands, done = std::move(done)](
                               const absl::StatusOr<metadata::Answer>& answer) mutable {
                             answer.ok() && !commands.empty()
                                 ? SubmitChanges(context, caller, commands, std::move(done))
                                 : done(answer.status());
                           });
}

Commands PlanUpdate(const metadata::UpdateMirrorCommand& change,
                    const metadata::MetadataImage& image) {
  Commands commands = {change};
  for (metadata::Command& release :
       PlanRelease(image.mirrors().at(change.state.name), change.state, image))
    commands.push_back(std::move(release));
  return commands;
}

Resumption PlanResumption(const metadata::TopicState& topic, Consent consent,
                          std::optional<bool> follows_deletions) {
  Resumption plan;
  if (follows_deletions.has_value()) {
    metadata::MirrorTopicCommand command{topic.name, topic.version, 1, *topic.mirror};
    command.state.follows_deletions = *follows_deletions;
    plan.commands.push_back(command);
  }
  const bool accepts_doubts =
      consent.to_losses > 0 && consent.to_rewinds == 0 && OffersDoubts(topic, consent.to_losses);
  for (size_t i = 0; i < topic.partitions.size(); ++i) {
    if (!topic.partitions[i].is_fed()) continue;
    metadata::FeedState state = *topic.partitions[i].feed;
    if (!state.has_stopped()) {
      if (!accepts_doubts || !state.doubt.is_open() || IsDoubtAccepted(state)) continue;
      state.copied.trusted_before = state.doubt.before;
    }
    if (state.can_skip() && state.revision <= consent.to_losses) state = WithLossAccepted(state);
    if (state.can_rewind() && state.revision <= consent.to_rewinds) {
      state = Rewound(state);
    } else if (consent.to_rewinds > 0 && consent.to_losses == 0) {
      continue;
    }
    if (state.stop.reason == metadata::FeedStop::kKeysDiffer) state.stop.cut_to = Offset(-1);
    state.stop.reason = metadata::FeedStop::kNone;
    if (plan.partitions++ % metadata::kFeedChangesMax == 0)
      plan.commands.push_back(metadata::UpdateFeedsCommand());
    std::get<metadata::UpdateFeedsCommand>(plan.commands.back())
        .changes.push_back(
            {{topic.id, PartitionIndex(static_cast<int32_t>(i))}, std::nullopt, state});
  }
  return plan;
}

}  // namespace catamaran::broker::mirror
