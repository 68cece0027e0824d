// The commands for an operator's changes of mirrors, and their submission.
#pragma once

#include <deque>

#include "broker/service/service_context.h"

namespace catamaran::broker::mirror {

using Commands = std::deque<metadata::Command>;

// One after the other, until one fails. The caller must be allowed to alter the cluster.
void SubmitChanges(const ServiceContext& context, const Caller& caller, Commands commands,
                   absl::AnyInvocable<void(absl::Status)> done);

// The change of a mirror that exists, and the release of the subjects that it gives up.
Commands PlanUpdate(const metadata::UpdateMirrorCommand& change,
                    const metadata::MetadataImage& image);

struct Resumption {
  Commands commands;
  size_t partitions = 0;
};
// What a person has accepted: the losses and the rewinds that the metadata had at these revisions.
// A later stop isn't covered (N5 in docs/invariants.md). 0: none.
struct Consent {
  int64_t to_losses = 0;
  int64_t to_rewinds = 0;
};
Resumption PlanResumption(const metadata::TopicState& topic, Consent consent,
                          std::optional<bool> follows_deletions);

}  // namespace catamaran::broker::mirror
