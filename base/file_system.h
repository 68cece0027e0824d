// The disk as an interface with a real and a simulated implementation. Its operations block, so
// only jobs on an IoPool (base/executor.h) and the start-up code call them, never a shard or a gRPC
// callback. Paths are relative to the root directory of the implementation, such as "a/b.log". They
// can't be absolute or contain "..".
//
// Durability, as in POSIX and in the simulated implementation (tests/sim/sim_file_system.h):
//   - Written bytes survive a crash only after SyncData() on the file returned OK.
//   - A created, renamed or removed name survives only after SyncDirectory() on its parent.
//   - After a failed SyncData(), the bytes might be lost, and callers must not retry it (S4 in
//     docs/invariants.md).
//
// Errors have a Reason: kStorageFull for ENOSPC and EDQUOT, kLimitExceeded if the process or the
// machine has no file descriptor left (only Open, List and Lock need one, so renaming and syncing
// still work to undo a change), kInvalidArgument for an invalid path (ValidatePath), and
// kStorageFailed for all other failures of the device. Errors about names have no Reason:
// absl::NotFoundError (the file or its directory is missing), absl::AlreadyExistsError
// (kCreateNew), and absl::FailedPreconditionError (a directory that isn't empty, a directory
// instead of a file or the reverse, a symbolic link, or a write to a file that was opened with
// kRead).
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "base/clock.h"

namespace catamaran {

// An open file. Thread-safe: several threads can read and write different ranges at the same time.
// The handle stays usable after the file was removed or renamed.
class File {
 public:
  virtual ~File() = default;

  // Writes all parts consecutively, starting at `position`. Extends the file if needed. A failed
  // write might have written any prefix of the bytes.
  virtual absl::Status WriteAt(uint64_t position, std::span<const std::string_view> parts) = 0;
  absl::Status WriteAt(uint64_t position, std::string_view bytes) {
    return WriteAt(position, std::span<const std::string_view>(&bytes, 1));
  }
  // Reads `length` bytes, or fewer at the end of the file.
  virtual absl::StatusOr<size_t> ReadAt(uint64_t position, char* into, size_t length) = 0;
  // Makes the data durable, and the file size that is needed to read it: fdatasync.
  virtual absl::Status SyncData() = 0;
  virtual absl::Status Truncate(uint64_t size) = 0;
  // Extends the file to at least `size` with zeroes and reserves the blocks. Does nothing if the
  // file system doesn't support it.
  virtual absl::Status Allocate(uint64_t size) = 0;
  virtual absl::StatusOr<uint64_t> Size() = 0;
  // A hint to start writing this range to disk now, so that a later sync is short. Doesn't make it
  // durable.
  virtual void StartWriteback(uint64_t position, uint64_t length) = 0;
  // A hint that nobody will soon read the bytes before `end`, so their memory can serve others.
  virtual void Uncache(uint64_t /*end*/) {}
};

enum class OpenMode : uint8_t {
  kRead,       // must exist
  kReadWrite,  // must exist
  kCreate,     // created if it is missing, otherwise unchanged
  kCreateNew,  // must not exist (absl::AlreadyExistsError)
};

struct FileInfo {
  std::string name;  // within its directory
  bool is_directory = false;
  uint64_t size = 0;
};

struct FreeSpace {
  uint64_t free_bytes = 0;  // that this process can use
  uint64_t total_bytes = 0;
};

// Locks a data directory for this process. The destructor releases the lock, and so does the end of
// the process.
class DirectoryLock {
 public:
  virtual ~DirectoryLock() = default;
};

// Thread-safe.
class FileSystem {
 public:
  virtual ~FileSystem() = default;

  virtual absl::StatusOr<std::shared_ptr<File>> Open(const std::string& path, OpenMode mode) = 0;
  virtual absl::Status Rename(const std::string& from, const std::string& to) = 0;  // replaces `to`
  virtual absl::Status Remove(const std::string& path) = 0;                         // a file
  virtual absl::Status MakeDirectory(const std::string& path) = 0;    // OK if it exists
  virtual absl::Status RemoveDirectory(const std::string& path) = 0;  // must be empty
  virtual absl::StatusOr<std::vector<FileInfo>> List(const std::string& directory) = 0;  // by name
  virtual absl::StatusOr<FileInfo> Stat(const std::string& path) = 0;
  virtual absl::Status SyncDirectory(const std::string& directory) = 0;  // "" is the root
  // Makes the data and names of all files under the root durable in one call: syncfs.
  virtual absl::Status SyncAll() = 0;
  // False if SyncAll can succeed without making the data durable, as on FUSE. Then don't rely on
  // it.
  virtual bool SyncAllIsReliable() const { return true; }
  // Whether a SyncAll that began after Mark() has succeeded. False if that isn't known.
  virtual uint64_t Mark() const { return 0; }
  virtual bool HasSyncedAllSince(uint64_t /*mark*/) const { return false; }
  // For how long the oldest running File::ReadAt has waited. 0: none runs, or that isn't known.
  virtual Duration LongestRunningRead() const { return Duration(0); }
  virtual absl::StatusOr<FreeSpace> GetFreeSpace() = 0;
  // Creates the file `path` if it is missing. kDirectoryInUse: another process has the lock, or
  // this process has already locked it.
  virtual absl::StatusOr<std::unique_ptr<DirectoryLock>> Lock(const std::string& path) = 0;
};

// Helpers over the interface (base/file_util.cc).
absl::StatusOr<std::string> ReadWholeFile(FileSystem& fs, const std::string& path,
                                          uint64_t size_limit);
// After OK, the new content is durable. After a crash at any point, the file has either the old or
// the new content (S6 in docs/invariants.md). Writes and syncs a temporary file, renames it, and
// syncs the directory.
absl::Status WriteFileAtomically(FileSystem& fs, const std::string& path, std::string_view content);
// "a/b/c" -> "a/b"; "c" -> "".
std::string ParentDirectory(const std::string& path);
// kInvalidArgument unless `path` is relative and stays under the root: names of 1 to 255 bytes
// without NUL between single slashes, none of them "." or "..", at most kPathBytesMax in all.
inline constexpr size_t kPathNameBytesMax = 255;
inline constexpr size_t kPathBytesMax = 4095;
absl::Status ValidatePath(const std::string& path);
// The error of Lock() if another process has the lock (kDirectoryInUse).
absl::Status DirectoryInUseError(const std::string& path);

// The machine's file system under `root`, which must exist (base/posix_file_system.cc).
absl::StatusOr<std::unique_ptr<FileSystem>> OpenPosixFileSystem(const std::string& root);

}  // namespace catamaran
