// The first frame of a TCP connection between brokers, in each direction (docs/formats.md). The
// side that connects sends nothing else before the answer, so TLS can start there.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "base/buffer.h"
#include "base/net/channel.h"
#include "base/text.h"

namespace catamaran::broker {

inline constexpr std::string_view kOpeningMagic = "CTMR";
inline constexpr uint8_t kOpeningVersion = 1;
// After an answer with this version TLS follows, and the openings are repeated inside of it.
inline constexpr uint8_t kOpeningWithTls = 2;
// The start of a refusal that is about TLS.
inline constexpr std::string_view kRefusalOfTls = "TLS: ";
// With TLS, this channel carries gRPC instead of frames.
inline constexpr std::string_view kCallsChannel = "calls";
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

// A new connection has room for it. If it's broken, the next read says so.
void WriteOpening(Channel& channel, const Opening& opening);

// Reads no byte past the opening. Call it on `loop`; `done` runs there, at `deadline` at the latest
// and never within the call. With an error, the channel is closed.
using OpeningRead = absl::AnyInvocable<void(absl::StatusOr<Opening>, Channel)>;
void ReadOpening(EventLoop& loop, Channel channel, MonotonicTime deadline, OpeningRead done);

}  // namespace catamaran::broker
