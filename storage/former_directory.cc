#include "storage/former_directory.h"

#include <string>
#include <vector>

#include "absl/strings/str_split.h"
#include "base/crc32c.h"
#include "base/error.h"
#include "base/text.h"

namespace catamaran::storage {
namespace {

constexpr char kNoteFile[] = ".former";
constexpr uint64_t kNoteBytesMax = 256;

std::string Encode(const FormerDirectory& former) {
  const std::string text = Cat(former.cluster.uuid.ToString(), " ",
                               former.directory.uuid.ToString(), former.is_ahead ? " ahead" : "");
  return Cat(text, " ", absl::Hex(Crc32c(text), absl::kZeroPad8), "\n");
}

absl::Status RemoveTree(FileSystem& fs, const std::string& path) {
  absl::StatusOr<std::vector<FileInfo>> files = fs.List(path);
  if (absl::IsNotFound(files.status())) return absl::OkStatus();
  CATAMARAN_RETURN_IF_ERROR(files.status());
  for (const FileInfo& file : *files) {
    const std::string below = Cat(path, "/", file.name);
    CATAMARAN_RETURN_IF_ERROR(file.is_directory ? RemoveTree(fs, below) : fs.Remove(below));
  }
  return fs.RemoveDirectory(path);
}

}  // namespace

absl::Status NoteFormerDirectory(FileSystem& fs, const FormerDirectory& former) {
  return WriteFileAtomically(fs, kNoteFile, Encode(former));
}

std::optional<FormerDirectory> ReadFormerDirectory(FileSystem& fs) {
  const absl::StatusOr<std::string> text = ReadWholeFile(fs, kNoteFile, kNoteBytesMax);
  if (!text.ok()) return std::nullopt;
  const std::vector<std::string> words = absl::StrSplit(*text, ' ');
  if (words.size() < 3) return std::nullopt;
  const std::optional<Uuid> cluster = Uuid::FromString(words[0]);
  const std::optional<Uuid> directory = Uuid::FromString(words[1]);
  if (!cluster || !directory) return std::nullopt;
  const FormerDirectory former{ClusterId{*cluster}, DirectoryId{*directory}, words.size() > 3};
  if (Encode(former) != *text) return std::nullopt;
  return former;
}

absl::Status ForgetFormerDirectory(FileSystem& fs) {
  const absl::Status removed = fs.Remove(kNoteFile);
  if (absl::IsNotFound(removed)) return absl::OkStatus();
  CATAMARAN_RETURN_IF_ERROR(removed);
  return fs.SyncDirectory("");
}

absl::Status SetMetadataAside(FileSystem& fs) {
  if (absl::IsNotFound(fs.Stat(kMetadataDirectory).status())) return absl::OkStatus();
  CATAMARAN_RETURN_IF_ERROR(RemoveTree(fs, kRefusedMetadataDirectory));
  CATAMARAN_RETURN_IF_ERROR(fs.Rename(kMetadataDirectory, kRefusedMetadataDirectory));
  return fs.SyncDirectory("");
}

}  // namespace catamaran::storage
