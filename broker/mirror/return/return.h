// One attempt to return topics to the source, on the controller. It passes through these stages in
// this order. The first step with an obstacle ends it, and a dry run ends after the first stage.
//
// clang-format off
//   stage            what it does                                             what it changes
//   checking         reads the groups and the source, has the leaders check   nothing
//                    their partitions, and tries the rights
//   fencing          clears the marks of an earlier return, and turns off     our metadata
//                    writes, retention and compaction
//   writing records  has the leaders write them, and translate the offsets    the source's logs
//   confirming       sees that the groups are unchanged, that the source has  nothing
//                    all records, and that this is still the controller
//   writing offsets  commits those that move no group backward                the source's groups
//   closing          marks the partitions as done, and checks our ends again  our metadata
// clang-format on
#pragma once

#include "base/polled.h"
#include "broker/mirror/controller/controller_context.h"

namespace catamaran::broker::mirror {

std::unique_ptr<PolledWork> BeginReturn(ControllerContext* controller, const Lifeline& life,
                                        const ReturnRequest& request, ReturnResult* result,
                                        PolledWork::Done done);

}  // namespace catamaran::broker::mirror
