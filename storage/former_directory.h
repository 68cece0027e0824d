// If the other brokers reject a broker's data directory, the broker abandons the directory's id and
// joins again as a new replica. It keeps its partition logs: as after any downtime, they are
// compared with their leaders' logs, and only missing records are copied.
//
// clang-format off
//   .former            written by the start that was rejected: the cluster, and the abandoned id
//   metadata.refused   the old `metadata`, renamed by the next start, which generates a new id
// clang-format on
//
// `.former` is removed when the cluster has accepted the new directory. If a crash interrupts a
// step, the next start repeats it.
#pragma once

#include <optional>

#include "absl/status/status.h"
#include "base/file_system.h"
#include "base/ids.h"

namespace catamaran::storage {

// Raft's store with the metadata, in the data directory.
inline constexpr char kMetadataDirectory[] = "metadata";
inline constexpr char kRefusedMetadataDirectory[] = "metadata.refused";

struct FormerDirectory {
  ClusterId cluster;
  DirectoryId directory;
  // It has committed metadata that the cluster lacks. Its logs can't be compared with the leaders'
  // then, whose epochs might repeat theirs. All of it is kept (storage/aside.h).
  bool is_ahead = false;
  bool operator==(const FormerDirectory&) const = default;
};

// All blocking.
absl::Status NoteFormerDirectory(FileSystem& fs, const FormerDirectory& former);
// nullopt: no directory was abandoned, or `.former` is unreadable.
std::optional<FormerDirectory> ReadFormerDirectory(FileSystem& fs);
absl::Status ForgetFormerDirectory(FileSystem& fs);
// Renames `metadata` to `metadata.refused`, and replaces an older one. OK if there is no
// `metadata`.
absl::Status SetMetadataAside(FileSystem& fs);

}  // namespace catamaran::storage
