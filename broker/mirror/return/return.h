// One attempt to return topics to the source, on the controller. The first step with an obstacle
// ends it.
#pragma once

#include "broker/mirror/service/polled.h"
#include "broker/mirror/steward/office.h"

namespace catamaran::broker::mirror {

std::unique_ptr<PolledWork> BeginReturn(Office* office, const Lifeline& life,
                                        const ReturnRequest& request, ReadLocalGroups read,
                                        ReturnResult* result, PolledWork::Done done);

}  // namespace catamaran::broker::mirror
