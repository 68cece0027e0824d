// The identity of a data directory: its cluster, node and directory ids, its format, and how often
// it was started.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "base/file_system.h"
#include "base/ids.h"
#include "base/random.h"
#include "storage/former_directory.h"

namespace catamaran::storage {

inline constexpr int kDataFormatVersion = 1;

struct DirectoryIdentity {
  ClusterId cluster;  // nil: not in a cluster yet
  BrokerId node;
  DirectoryId directory;
  int format_version = kDataFormatVersion;
  // Starts of this directory, this one included; made durable before Open returns, so that a
  // restored copy can be distinguished from the original.
  uint64_t start_counter = 0;
  // The last start was that of a release in which required logins turn permissions on. An earlier
  // release drops this when it starts.
  bool has_closed_defaults = false;
};

// For a look at a directory that must stay unchanged, and that a broker might be using.
inline constexpr std::string_view kIdentityFile = "meta.properties";
// The identity in the text of that file. kUnsupportedVersion, kCorruptLog. Pure.
absl::StatusOr<DirectoryIdentity> ParseIdentity(std::string_view text);

// Holds the directory's lock during its lifetime.
class DataDirectory {
 public:
  struct Expectation {
    BrokerId node;
    // Nil: any cluster. A directory without a cluster matches every value.
    ClusterId cluster;
  };
  // Blocking. Locks, reads or creates `meta.properties`, and replays the journal. Writes nothing if
  // it rejects the directory: kDirectoryInUse, kDirectoryMismatch (another cluster or node; not
  // empty but without identity), kUnsupportedVersion (a newer format), kCorruptLog (unreadable
  // identity).
  static absl::StatusOr<std::unique_ptr<DataDirectory>> Open(FileSystem& fs,
                                                             const Expectation& expected,
                                                             Random& random);

  // For tools that work on a stopped broker's directory: locks it and reads its identity, without
  // counting a start. kDirectoryMismatch if it has no identity, because it was never started.
  // kDirectoryInUse, kUnsupportedVersion, kCorruptLog as in Open.
  static absl::StatusOr<std::unique_ptr<DataDirectory>> OpenStopped(FileSystem& fs);

  // Don't read its cluster while AdoptCluster runs.
  const DirectoryIdentity& identity() const { return identity_; }
  bool was_empty() const { return was_empty_; }  // a first start

  // Blocking. Abandons the directory's id, because the cluster rejects it. The next Open()
  // generates a new id, so that the broker joins again. See FormerDirectory for `is_ahead`.
  absl::Status GiveUp(bool is_ahead = false);
  // The directory id that was abandoned before the current one was generated, until ForgetFormer()
  // (blocking).
  const std::optional<FormerDirectory>& former() const { return former_; }
  // For the seals of new logs (salt.h).
  uint32_t salt() const { return salt_; }
  absl::Status ForgetFormer();

  // Blocking. Assigns the directory to this cluster permanently. OK if it already is.
  // kDirectoryMismatch: it belongs to another one.
  absl::Status AdoptCluster(ClusterId cluster);
  // Blocking. The start history, a line of text in Raft's format (raft/driver/start_history.h).
  // Empty: none was saved, or it can't be read.
  std::string LoadStarts() const;
  absl::Status SaveStarts(const std::string& starts);
  // Blocking. The same for the last committed entry of the quorum's log, a text of fixed length.
  // It isn't synced, and a failure is ignored: an older one, or none, is true as well.
  std::string LoadCommitted() const;
  void SaveCommitted(const std::string& position);

  // Blocking. Releases the disk space that is reserved for a full disk. False: none was reserved.
  bool DropSpare();
  // Blocking. Reserves the space again if several times as much is free, so that the work that
  // needed the release has space first.
  void RestoreSpare();
  bool has_spare() const { return has_spare_; }  // thread-safe

 private:
  DataDirectory() = default;
  FileSystem* fs_ = nullptr;
  DirectoryIdentity identity_;
  bool was_empty_ = false;
  std::optional<FormerDirectory> former_;
  uint32_t salt_ = 0;
  std::atomic<bool> has_spare_{false};
  std::unique_ptr<DirectoryLock> lock_;
};

}  // namespace catamaran::storage
