// Tells a ProduceSession's client who leads its topic's partitions, and how large a batch can be.
#pragma once

#include "broker/service/limits.h"
#include "broker/service/produce/messages.h"
#include "metadata/image/image.h"

namespace catamaran::broker {

// Has the addresses of the default listener, which a front replaces. `codec` is the session's.
produce::Layout LayoutOf(const metadata::MetadataImage& image, const CatalogTopic& topic,
                         Codec codec, const ApiLimits& limits);

}  // namespace catamaran::broker
