#include "storage/data_directory.h"

#include <map>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/crc32c.h"
#include "base/error.h"
#include "base/text.h"
#include "storage/aside.h"
#include "storage/journal/journal_file.h"
#include "storage/salt.h"

namespace catamaran::storage {
namespace {

constexpr std::string_view kLockFile = ".lock";
constexpr std::string_view kChecksumKey = "checksum=";
constexpr char kStartsFile[] = ".starts";
constexpr uint64_t kStartsBytesMax = 4096;
constexpr size_t kIdentityBytesMax = 4096;
// Space that a broker frees when it starts with a full disk: it must write its identity and some
// metadata records before anyone can read the data, or delete what fills the disk. Larger than the
// free space that Raft's store requires (raft/store/rocks_log_store.h).
constexpr std::string_view kSpareFile = ".spare";
constexpr uint64_t kSpareBytes = 16u << 20;
constexpr uint64_t kFreeBytesForSpareMin = 5 * kSpareBytes;

constexpr char kCommittedFile[] = ".committed";

// `word` has no spaces.
std::string WithChecksum(const std::string& word) {
  return Cat(word, " ", absl::Hex(Crc32c(word), absl::kZeroPad8), "\n");
}

// Empty if the file is missing or damaged.
std::string ReadChecked(FileSystem& fs, const std::string& path) {
  const absl::StatusOr<std::string> file = ReadWholeFile(fs, path, kStartsBytesMax);
  if (!file.ok()) return "";
  std::string word = file->substr(0, file->find(' '));
  return WithChecksum(word) == *file ? word : "";
}

std::string EncodeIdentity(const DirectoryIdentity& identity) {
  std::string text =
      Cat("version=", identity.format_version, "\n",
          "cluster.id=", identity.cluster.uuid.ToString(), "\n", "node.id=", identity.node.value(),
          "\n", "directory.id=", identity.directory.uuid.ToString(), "\n",
          "start.counter=", identity.start_counter, "\n");
  if (identity.has_closed_defaults) text += "defaults=closed\n";
  text += Cat(kChecksumKey, absl::Hex(Crc32c(text), absl::kZeroPad8), "\n");
  return text;
}

absl::Status Unreadable(std::string_view what) {
  return MakeError(
      Reason::kCorruptLog,
      Cat("The data directory's identity, ", kIdentityFile, ", can't be read: ", what,
          " Restore the file from a backup, or start with an empty directory and a new node.id. "
          "Keep this directory, which can have the only replica of a partition."),
      {{"file", std::string(kIdentityFile)}});
}

absl::StatusOr<DirectoryIdentity> DecodeIdentity(std::string_view text) {
  const size_t sum_at = text.rfind(kChecksumKey);
  std::map<std::string, std::string> values;
  for (absl::string_view line :
       absl::StrSplit(ToAbsl(text.substr(0, sum_at)), '\n', absl::SkipEmpty())) {
    const std::pair<std::string, std::string> pair = absl::StrSplit(line, absl::MaxSplits('=', 1));
    values.insert(pair);
  }
  DirectoryIdentity identity;
  if (!absl::SimpleAtoi(values["version"], &identity.format_version)) {
    return Unreadable("it has no version.");
  }
  // Checked before the checksum: a later version might use another one.
  if (identity.format_version > kDataFormatVersion) {
    return MakeError(Reason::kUnsupportedVersion,
                     Cat("The data directory has format version ", identity.format_version,
                         ", but this release supports only versions up to ", kDataFormatVersion,
                         ". Start the release that wrote it, or a "
                         "later one."),
                     {{"found_version", Cat(identity.format_version)},
                      {"supported_version", Cat(kDataFormatVersion)}});
  }
  const std::string sum =
      Cat(kChecksumKey, absl::Hex(Crc32c(text.substr(0, sum_at)), absl::kZeroPad8), "\n");
  if (sum_at == std::string_view::npos || text.substr(sum_at) != sum) {
    return Unreadable("its checksum doesn't match.");
  }
  const auto cluster = Uuid::FromString(values["cluster.id"]);
  const auto directory = Uuid::FromString(values["directory.id"]);
  int32_t node = 0;
  if (identity.format_version < 1 || !cluster.has_value() || !directory.has_value() ||
      !absl::SimpleAtoi(values["node.id"], &node) ||
      !absl::SimpleAtoi(values["start.counter"], &identity.start_counter)) {
    return Unreadable("a value is missing or malformed.");
  }
  identity.cluster = ClusterId{*cluster};
  identity.directory = DirectoryId{*directory};
  identity.node = BrokerId(node);
  identity.has_closed_defaults = values["defaults"] == "closed";
  return identity;
}

absl::Status Mismatch(std::string_view what, const std::string& found,
                      const std::string& expected) {
  return MakeError(
      Reason::kDirectoryMismatch,
      Cat("The data directory belongs to ", what, " ", found, ", but this broker is configured as ",
          expected, ". Set data.directory to the broker's own directory."),
      {{"found", found}, {"expected", expected}});
}

absl::StatusOr<DirectoryIdentity> ReadIdentity(FileSystem& fs) {
  const auto text = ReadWholeFile(fs, std::string(kIdentityFile), kIdentityBytesMax);
  if (ReasonOf(text.status()) == Reason::kLimitExceeded) {
    return Unreadable(Cat("it has more than ", kIdentityBytesMax, " bytes."));
  }
  CATAMARAN_RETURN_IF_ERROR(text.status());
  return DecodeIdentity(*text);
}

// Reads the directory's identity; nullopt if it's empty. Writes nothing.
absl::StatusOr<std::optional<DirectoryIdentity>> Inspect(
    FileSystem& fs, const DataDirectory::Expectation& expected) {
  CATAMARAN_ASSIGN_OR_RETURN(const std::vector<FileInfo> files, fs.List(""));
  bool has_identity = false;
  std::string stranger;
  for (const FileInfo& file : files) {
    if (file.name == kIdentityFile) {
      has_identity = true;
    } else if (file.name != kLockFile && file.name != "lost+found" &&
               !file.name.starts_with(kIdentityFile)) {  // left by an interrupted first start
      stranger = file.name;
    }
  }
  if (!has_identity) {
    if (stranger.empty()) return std::nullopt;
    return MakeError(Reason::kDirectoryMismatch,
                     Cat("The data directory has no ", kIdentityFile, ", but it isn't empty (",
                         stranger, "). Use an empty directory, or restore the file."),
                     {{"found", stranger}});
  }
  CATAMARAN_ASSIGN_OR_RETURN(DirectoryIdentity identity, ReadIdentity(fs));
  if (identity.node != expected.node) {
    return Mismatch("node", Cat(identity.node.value()), Cat(expected.node.value()));
  }
  const bool any = expected.cluster.uuid.is_nil() || identity.cluster.uuid.is_nil();
  if (!any && identity.cluster != expected.cluster) {
    return Mismatch("cluster", identity.cluster.uuid.ToString(), expected.cluster.uuid.ToString());
  }
  return identity;
}

// Creates the spare file, and returns whether it exists. Best effort: without it, only starts on a
// full disk fail.
bool KeepSpare(FileSystem& fs) {
  const absl::StatusOr<std::shared_ptr<File>> file =
      fs.Open(std::string(kSpareFile), OpenMode::kCreate);
  if (!file.ok()) return false;
  const absl::StatusOr<uint64_t> size = (*file)->Size();
  return size.ok() && (*size >= kSpareBytes || (*file)->Allocate(kSpareBytes).ok());
}

// Runs `step`, and on a full disk once more without the spare file.
template <class Step>
absl::Status WithSpare(FileSystem& fs, const Step& step) {
  const absl::Status status = step();
  const bool is_full = ReasonOf(status) == Reason::kStorageFull;
  return is_full && fs.Remove(std::string(kSpareFile)).ok() ? step() : status;
}

}  // namespace

absl::StatusOr<DirectoryIdentity> ParseIdentity(std::string_view text) {
  return DecodeIdentity(text);
}

absl::StatusOr<std::unique_ptr<DataDirectory>> DataDirectory::Open(FileSystem& fs,
                                                                   const Expectation& expected,
                                                                   Random& random) {
  // Checked before locking, too: the lock creates a file, but a rejected directory must stay
  // unchanged.
  CATAMARAN_RETURN_IF_ERROR(Inspect(fs, expected).status());
  auto directory = std::unique_ptr<DataDirectory>(new DataDirectory());
  directory->fs_ = &fs;
  CATAMARAN_ASSIGN_OR_RETURN(directory->lock_, fs.Lock(std::string(kLockFile)));
  CATAMARAN_ASSIGN_OR_RETURN(const auto found, Inspect(fs, expected));
  directory->was_empty_ = !found.has_value();
  DirectoryIdentity& identity = directory->identity_;
  if (found.has_value()) {
    identity = *found;
    CATAMARAN_RETURN_IF_ERROR(
        WithSpare(fs, [&] { return ReplayJournal(fs, identity.start_counter); }));
  } else {
    identity.node = expected.node;
    identity.directory = DirectoryId{random.NextUuid()};
  }
  directory->salt_ = ReadSalt(fs).value_or(static_cast<uint32_t>(random.Next()));
  directory->former_ = ReadFormerDirectory(fs);
  if (directory->former_ && directory->former_->directory == identity.directory) {
    CATAMARAN_RETURN_IF_ERROR(directory->former_->is_ahead ? MoveAllAside(fs)
                                                           : SetMetadataAside(fs));
    fs.Remove(kCommittedFile).IgnoreError();  // it's compared with the log before it counts
    identity.directory = DirectoryId{random.NextUuid()};
    identity.cluster = ClusterId();
  }
  identity.format_version = kDataFormatVersion;
  identity.has_closed_defaults = true;
  ++identity.start_counter;
  const std::string path(kIdentityFile);
  const std::string text = EncodeIdentity(identity);
  absl::Status written = WriteFileAtomically(fs, path, text);
  if (written.ok()) {
    directory->has_spare_ = KeepSpare(fs);
  } else if (ReasonOf(written) == Reason::kStorageFull && fs.Remove(std::string(kSpareFile)).ok()) {
    written = WriteFileAtomically(fs, path, text);
  }
  CATAMARAN_RETURN_IF_ERROR(written);
  return directory;
}

absl::Status DataDirectory::AdoptCluster(ClusterId cluster) {
  if (identity_.cluster == cluster) return absl::OkStatus();
  if (!identity_.cluster.uuid.is_nil()) {
    return Mismatch("cluster", identity_.cluster.uuid.ToString(), cluster.uuid.ToString());
  }
  DirectoryIdentity adopted = identity_;
  adopted.cluster = cluster;
  CATAMARAN_RETURN_IF_ERROR(
      WriteFileAtomically(*fs_, std::string(kIdentityFile), EncodeIdentity(adopted)));
  identity_.cluster = cluster;  // other threads read only the other fields meanwhile
  return absl::OkStatus();
}

absl::Status DataDirectory::GiveUp(bool is_ahead) {
  const FormerDirectory former{identity_.cluster, identity_.directory, is_ahead};
  absl::Status noted = NoteFormerDirectory(*fs_, former);
  if (ReasonOf(noted) == Reason::kStorageFull && DropSpare()) {
    noted = NoteFormerDirectory(*fs_, former);
  }
  return noted;
}

absl::Status DataDirectory::ForgetFormer() {
  former_.reset();
  return ForgetFormerDirectory(*fs_);
}

std::string DataDirectory::LoadCommitted() const { return ReadChecked(*fs_, kCommittedFile); }

void DataDirectory::SaveCommitted(const std::string& position) {
  const auto file = fs_->Open(kCommittedFile, OpenMode::kCreate);
  if (file.ok()) (*file)->WriteAt(0, WithChecksum(position)).IgnoreError();
}

std::string DataDirectory::LoadStarts() const { return ReadChecked(*fs_, kStartsFile); }

absl::Status DataDirectory::SaveStarts(const std::string& starts) {
  absl::Status saved = WriteFileAtomically(*fs_, kStartsFile, WithChecksum(starts));
  if (ReasonOf(saved) == Reason::kStorageFull && DropSpare()) {
    saved = WriteFileAtomically(*fs_, kStartsFile, WithChecksum(starts));
  }
  return saved;
}

// It can run beside RestoreSpare(). In this order, a missing file never counts as present after
// both.
bool DataDirectory::DropSpare() {
  const bool removed = fs_->Remove(std::string(kSpareFile)).ok();
  has_spare_ = false;
  return removed;
}

void DataDirectory::RestoreSpare() {
  const absl::StatusOr<FreeSpace> space = fs_->GetFreeSpace();
  if (!space.ok() || space->free_bytes < kFreeBytesForSpareMin) return;
  has_spare_ = true;
  if (!KeepSpare(*fs_)) has_spare_ = false;
}

absl::StatusOr<std::unique_ptr<DataDirectory>> DataDirectory::OpenStopped(FileSystem& fs) {
  const absl::StatusOr<FileInfo> there = fs.Stat(std::string(kIdentityFile));
  if (absl::IsNotFound(there.status())) {
    return MakeError(
        Reason::kDirectoryMismatch,
        Cat("The directory has no ", kIdentityFile,
            ", so it isn't the data directory of a broker. Pass a broker's data directory."));
  }
  CATAMARAN_RETURN_IF_ERROR(there.status());
  auto directory = std::unique_ptr<DataDirectory>(new DataDirectory());
  directory->fs_ = &fs;
  CATAMARAN_ASSIGN_OR_RETURN(directory->lock_, fs.Lock(std::string(kLockFile)));
  CATAMARAN_ASSIGN_OR_RETURN(directory->identity_, ReadIdentity(fs));
  return directory;
}

}  // namespace catamaran::storage
