#include "storage/salt.h"

#include <string>

#include "base/error.h"
#include "base/mutex.h"
#include "base/varint.h"
#include "storage/segment/checkpoint_file.h"
#include "storage/segment/file_window.h"

namespace catamaran::storage {

absl::StatusOr<uint32_t> ReadSalt(FileSystem& fs) {
  constexpr size_t kFileBytes = kFrameHeaderBytes + sizeof(uint32_t) + kFrameTrailerBytes;
  PooledFile file(fs, kSaltFile);
  FileWindow window(file, kFileBytes, kFileBytes, kReadTriesBeforeChange);
  CATAMARAN_ASSIGN_OR_RETURN(const std::string_view frame, window.At(0, kFileBytes));
  CATAMARAN_ASSIGN_OR_RETURN(const std::string_view body, DecodeFrame(FileKind::kSalt, frame));
  if (body.size() < sizeof(uint32_t))
    return MakeError(Reason::kCorruptLog, "The salt is too short.");
  return LoadBigEndian<uint32_t>(body.data());
}

// A file that can be read is durable: it's synced before it gets its name, and other callers wait
// until that name is synced. After a crash of the process, the next start syncs the directory.
// The exception is a name whose sync has failed: a later call doesn't repeat that sync.
absl::Status KeepSalt(FileSystem& fs, uint32_t salt) {
  static Mutex mutex;
  MutexLock lock(&mutex);
  if (const auto stored = ReadSalt(fs); stored.ok() && *stored == salt) return absl::OkStatus();
  std::string body;
  AppendBigEndian<uint32_t>(&body, salt);
  return WriteFileAtomically(fs, kSaltFile, EncodeFrame(FileKind::kSalt, body));
}

}  // namespace catamaran::storage
