// For the thread sanitizer only. Copies of an absl::Status share their content, and Debian's
// library counts the references where the sanitizer can't see it. So the release of the last copy
// would look like a race with every other thread that had one. This definition replaces the
// library's.
#include <atomic>

#include "absl/status/status.h"

void absl::Status::UnrefNonInlined(uintptr_t rep) {
  status_internal::StatusRep* const shared = RepToPointer(rep);
  if (shared->ref.fetch_sub(1, std::memory_order_acq_rel) == 1) delete shared;
}
