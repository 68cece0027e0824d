// The encoding of memberships, entries, snapshot descriptions, hard states and messages. Decoding
// allocates at most a constant factor of the input, and rejects what exceeds the limits in
// config.h. Integers are zigzag varints unless noted otherwise. encoding.cc documents each format,
// and tests/raft/core/encoding_test.cc has examples of the bytes.
//
// This data is persisted and sent to other nodes, so every change needs a new version byte.
// Thread-safe (pure).
#pragma once

#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "raft/core/message.h"
#include "raft/core/types.h"

namespace catamaran::raft {

inline constexpr uint8_t kEncodingVersion = 1;

// Errors are CORRUPT_LOG, with the reason. Decoders read the whole input, and extra bytes are an
// error. decode(encode(x)) == x. Terms and indexes are within [0, kPositionMax].
inline constexpr int64_t kPositionMax = int64_t{1} << 62;
std::string EncodeMembership(const Membership& membership);
absl::StatusOr<Membership> DecodeMembership(std::string_view bytes);

std::string EncodeHardState(const HardState& state);
absl::StatusOr<HardState> DecodeHardState(std::string_view bytes);

std::string EncodeSnapshotMeta(const SnapshotMeta& meta);
absl::StatusOr<SnapshotMeta> DecodeSnapshotMeta(std::string_view bytes);

// Has no checksum, since the store and the transport have their own. The decoded entry's payload
// shares `bytes`.
std::string EncodeEntry(const Entry& entry);
absl::StatusOr<Entry> DecodeEntry(Buffer bytes);

// Payloads and chunk data of the result share `bytes`.
std::string EncodeMessage(const Message& message);
absl::StatusOr<Message> DecodeMessage(Buffer bytes);

}  // namespace catamaran::raft
