// Comparisons with a source. One can take hours, so its caller asks again and again. It ends when
// nobody asks, and begins again on another broker after an election.
#pragma once

#include "base/polled.h"
#include "broker/mirror/service/mirrors.h"

namespace catamaran::broker::mirror {

using Verification = PolledWork;

using Verifications = Polled<VerifyRequest, VerifyResult>;

}  // namespace catamaran::broker::mirror
