#include "base/error.h"
#include "metadata/controller/controller_decide.h"

namespace catamaran::metadata {

absl::StatusOr<Decision> Decide(const UpdateSecurityCommand&, const MetadataImage&,
                                const ControllerLimits&, Random&) {
  return MakeError(Reason::kNotSupported, "This version stores no users, ACLs or quotas.");
}

}  // namespace catamaran::metadata
