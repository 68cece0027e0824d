// The first frame of a TCP connection between brokers, in each direction (docs/formats.md). The
// side that connects sends nothing else before the answer, so a later version can start TLS there.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/buffer.h"
#include "base/text.h"

namespace catamaran::broker {

inline constexpr std::string_view kOpeningMagic = "CTMR";
inline constexpr uint8_t kOpeningVersion = 1;
inline constexpr size_t kOpeningBytesMax = 512;
// A connection starts with the length of its opening, so with a zero. gRPC starts with this.
inline constexpr char kFirstByteOfHttp2 = 'P';

struct Opening {
  // From the side that connects: the channel. In the answer: why it's refused, or nothing.
  std::string text;
  // From the side that connects: the highest that it speaks. In the answer: the one to use.
  uint8_t version = kOpeningVersion;
};

inline Buffer EncodeOpening(const Opening& opening) {
  return Buffer::FromString(
      Cat(kOpeningMagic, std::string(1, static_cast<char>(opening.version)), opening.text)
          .substr(0, kOpeningBytesMax));
}

inline std::optional<Opening> ParseOpening(std::string_view frame) {
  const size_t at = kOpeningMagic.size();
  if (frame.size() <= at || !frame.starts_with(kOpeningMagic) || frame[at] == 0) return {};
  return Opening{Shown(frame.substr(at + 1)), static_cast<uint8_t>(frame[at])};
}

}  // namespace catamaran::broker
