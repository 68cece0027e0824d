// What the handlers of MirrorService share.
#pragma once

#include "broker/front/api/handlers.h"
#include "broker/mirror/selection.h"

namespace catamaran::broker {

// kInvalidArgument, kLimitExceeded.
absl::StatusOr<mirror::Selection> SelectionOf(const v1::SourceSelection& selected);
absl::Status SetSelection(const v1::SourceSelection& selected, metadata::Mirror* mirror);
// Takes `reply` if it's OK.
absl::Status ReturnAtController(const CallContext& call, const ServiceContext& context,
                                const metadata::MetadataImage& image,
                                const v1::ReturnMirrorRequest& request,
                                Reply<v1::ReturnMirrorResponse>& reply);

}  // namespace catamaran::broker
