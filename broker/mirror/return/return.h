// One attempt to return topics to the source, on the controller. The first step with an obstacle
// ends it.
#pragma once

#include "base/polled.h"
#include "broker/mirror/controller/controller_context.h"

namespace catamaran::broker::mirror {

std::unique_ptr<PolledWork> BeginReturn(ControllerContext* controller, const Lifeline& life,
                                        const ReturnRequest& request, ReturnResult* result,
                                        PolledWork::Done done);

}  // namespace catamaran::broker::mirror
