// What differs between Debian's abseil and current versions (README.md).
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/utility/utility.h"

namespace catamaran::versions {

// Current versions advise against these, but Debian 12's has nothing else.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"

// Makes a StatusOr construct its value from the arguments that follow.
inline constexpr absl::in_place_t kInPlace{};

// Characters that aren't hexadecimal digits give arbitrary bytes.
inline std::string BytesOfHex(std::string_view digits) {
  return absl::HexStringToBytes(absl::string_view(digits.data(), digits.size()));
}

#pragma GCC diagnostic pop

}  // namespace catamaran::versions
