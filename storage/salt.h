// The data directory's salt: a random number in the seals of its logs (segment/seal.h). Each log
// stores its own, so it can move to another directory. But all that begin here take this one, so
// their batches can be verified after their other files are lost or replaced with older copies.
// Both functions are blocking and thread-safe. `fs` is the data directory.
#pragma once

#include <cstdint>

#include "absl/status/statusor.h"
#include "base/file_system.h"

namespace catamaran::storage {

inline constexpr char kSaltFile[] = ".salt";

absl::StatusOr<uint32_t> ReadSalt(FileSystem& fs);
// Makes it durable, unless it's there. Call it before anything with that salt is written.
absl::Status KeepSalt(FileSystem& fs, uint32_t salt);

}  // namespace catamaran::storage
