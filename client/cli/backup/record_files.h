// The files of one partition of a copy (docs/formats.md, "Backups").
#pragma once

#include "absl/functional/function_ref.h"
#include "client/cli/backup/committed.h"
#include "client/cli/backup/folder.h"

namespace catamaran::cli::backup {

// What a fetch asks for. A frame is larger only by its last batch.
inline constexpr int64_t kFrameBytes = 2 << 20;
// A file ends with the frame by which its batches reach this. So a run that is killed loses no
// more.
inline constexpr int64_t kFileBatchBytes = 64 << 20;

// Which partition the files belong to.
struct FileSet {
  static FileSet Of(const Folder& folder, const Manifest& manifest, const Copy& copy, size_t index);
  std::string NameOf(int64_t file) const;
  std::string PathOf(int64_t file) const;
  int64_t first_file() const { return front.has_value() ? front->file : 0; }

  std::string folder;
  Uuid backup_id;
  int64_t copy = 0;
  int32_t partition = 0;
  std::optional<Front> front = {};
};

// Adds files to a partition, on one thread. After an error, drop it and `partition`.
class FileWriter {
 public:
  // `codec` is for frames whose batches aren't compressed. `partition` must outlive it, and
  // describes synced files whenever no file is open.
  FileWriter(FileSet files, Codec codec, SavedPartition* partition)
      : files_(std::move(files)), codec_(codec), partition_(*partition) {}

  absl::Status Add(const Committed& committed);
  bool is_full() const { return batch_bytes_ >= kFileBatchBytes; }
  // Ends and syncs the open file, if there is one.
  absl::Status Close();
  // Removes later files, which a killed run has left.
  void RemoveLeftovers() const;

 private:
  absl::Status Open();
  absl::Status WriteFrame(Offset next, uint8_t kind, size_t plain_bytes, std::string_view stored);
  absl::Status Write(std::string_view bytes);

  const FileSet files_;
  const Codec codec_;
  SavedPartition& partition_;
  Descriptor file_;
  int64_t batch_bytes_ = 0;  // in the open file
  int skips_ = 0;            // so many frames aren't compressed, since the last one hardly shrank
  std::string compressed_;
};

// Shows `take` each frame of one file, after its checksum is checked. It can move the batches.
// BACKUP_DAMAGED, or the error of `take`.
absl::Status ReadRecordFile(const FileSet& files, const SavedPartition& partition, int64_t number,
                            absl::FunctionRef<absl::Status(Frame&)> take);

// The last file that is known to begin at or before `offset`, or the first one.
int64_t FileWith(const FileSet& files, const SavedPartition& partition, Offset offset);

// Reads all files, and returns what is wrong with them. `on_frame` gets each frame's batch bytes.
inline constexpr size_t kDamagesShownMax = 20;  // of a partition
std::vector<absl::Status> VerifyFiles(const FileSet& files, const SavedPartition& partition,
                                      absl::FunctionRef<void(int64_t)> on_frame);
// The same, but it reads the files only if one is missing or their size is wrong.
std::vector<absl::Status> GlanceAtFiles(const FileSet& files, const SavedPartition& partition);

// Writes and syncs a first file without the records before `start`, beside those that it replaces.
absl::StatusOr<Front> WriteFront(const FileSet& files, const SavedPartition& partition,
                                 Offset start);
// Removes the files of a copy that the manifest's fronts replace, and fronts that it doesn't name.
absl::Status RemoveReplacedFiles(const Folder& folder, const Manifest& manifest, const Copy& copy);

}  // namespace catamaran::cli::backup
