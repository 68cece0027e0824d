// Reads this cluster's groups and queues for a return.
#pragma once

#include "broker/mirror/service/returns.h"
#include "broker/service/service_context.h"

namespace catamaran::broker::mirror {

// Finds the selected groups and queues that read the question's topics, with their offsets there.
// Call it on the executor of the question's lifeline, where `done` runs, too. It fails unless every
// coordinator answers, and above kMirroredGroupsMax or kMirroredOffsetBytesMax.
void ReadLocalGroups(const ServiceContext* context, GroupQuestion question);

}  // namespace catamaran::broker::mirror
