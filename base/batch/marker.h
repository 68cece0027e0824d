// The control batch that ends a transaction in a partition (docs/formats.md).
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/ids.h"

namespace catamaran {

struct Marker {
  ProducerPair producer;
  TransactionNumber number{0};  // 0: no coordinator wrote it
  bool commits = false;
  bool operator==(const Marker&) const = default;
};

std::string EncodeMarker(const Marker& marker, TimestampMs now);
// nullopt: it's another kind of batch, or has no record anymore.
std::optional<Marker> ParseMarker(std::string_view batch);

}  // namespace catamaran
