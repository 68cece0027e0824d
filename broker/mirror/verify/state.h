// Compares all but the records: topics, settings, ACLs, group offsets and schemas.
#pragma once

#include "broker/mirror/controller/controller_context.h"
#include "broker/mirror/verify/verifications.h"

namespace catamaran::broker::mirror {

std::unique_ptr<Verification> VerifyState(ControllerContext* controller, const Lifeline& life,
                                          VerifyResult* result, Verification::Done done);

}  // namespace catamaran::broker::mirror
