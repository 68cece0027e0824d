#include "client/cli/backup/record_files.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/crc32c.h"
#include "base/error.h"
#include "base/varint.h"
#include "client/cli/text.h"

namespace catamaran::cli::backup {
namespace {

constexpr std::string_view kFileMagic = "CATBAK01";
constexpr std::string_view kRecordsSuffix = ".records";
constexpr std::string_view kFrontInfix = "-from-";
constexpr size_t kFileHeadBytes = 60;
constexpr size_t kFrameHeadBytes = 21;
constexpr size_t kChecksumBytes = sizeof(uint32_t);  // the last field of both
constexpr uint8_t kLastFrame = 255;                  // in place of a codec
constexpr size_t kFrameBytesMax = kFrameBytes + kBatchBytesLimit;
constexpr int kFramesNotCompressed = 15;

struct FileHead {
  Offset from{0};
  uint32_t previous = 0;  // the checksum of the frame before it
};

std::string EncodeHead(const FileSet& files, int64_t number, const FileHead& head) {
  std::string bytes = Cat(kFileMagic, files.backup_id.ToBytes());
  AppendBigEndian(&bytes, files.copy);
  AppendBigEndian(&bytes, files.partition);
  AppendBigEndian(&bytes, number);
  AppendBigEndian(&bytes, head.from.value());
  AppendBigEndian(&bytes, head.previous);
  AppendBigEndian(&bytes, Crc32c(bytes));
  return bytes;
}

// A file of records, read from its beginning.
class FileCursor {
 public:
  FileCursor(const FileSet& files, int64_t number)
      : files_(files), number_(number), path_(files.PathOf(number)) {}

  absl::StatusOr<FileHead> Open() {
    file_ = Descriptor(open(path_.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
    if (!file_.is_open()) return NotReadable(path_);
    CATAMARAN_RETURN_IF_ERROR(Read(kFileHeadBytes, &head_));
    const char* const end = head_.data() + kFileHeadBytes;
    const FileHead head{Offset(LoadBigEndian<int64_t>(end - 16)), LoadBigEndian<uint32_t>(end - 8)};
    if (head_ != EncodeHead(files_, number_, head))
      return Damaged(path_, "was changed, or belongs to another place or backup");
    checksum_ = LoadBigEndian<uint32_t>(end - kChecksumBytes);
    return head;
  }

  // False: the file has ended.
  absl::StatusOr<bool> Next(Frame* frame) {
    CATAMARAN_RETURN_IF_ERROR(Read(kFrameHeadBytes, &head_));
    ByteReader fields(head_);
    frame->next = Offset(fields.ReadBigEndian<int64_t>());
    const auto kind = fields.ReadBigEndian<uint8_t>();
    const auto plain_bytes = fields.ReadBigEndian<uint32_t>();
    const auto stored_bytes = fields.ReadBigEndian<uint32_t>();
    const auto expected = fields.ReadBigEndian<uint32_t>();
    if (std::max(plain_bytes, stored_bytes) > kFrameBytesMax) return Changed();
    const auto codec = static_cast<Codec>(kind);
    std::string& stored = codec == Codec::kNone ? frame->batches : compressed_;
    CATAMARAN_RETURN_IF_ERROR(Read(stored_bytes, &stored));
    head_.resize(kFrameHeadBytes - kChecksumBytes);
    checksum_ = ExtendCrc32c(ExtendCrc32c(checksum_, head_), stored);
    if (checksum_ != expected) return Changed();
    if (kind == kLastFrame) {
      char more = 0;
      if (read(file_.fd(), &more, 1) == 0) return false;
      return Damaged(path_, "was changed: bytes follow its end");
    }
    if (codec != Codec::kNone && !DecompressTo(codec, stored, plain_bytes, &frame->batches).ok())
      return Changed();
    return true;
  }

  uint32_t checksum() const { return checksum_; }

 private:
  absl::Status Changed() const { return Damaged(path_, "was changed: a checksum is wrong"); }

  absl::Status Read(size_t size, std::string* out) {
    out->resize(size);
    for (size_t at = 0; at < size;) {
      const ssize_t count = read(file_.fd(), out->data() + at, size - at);
      if (count == 0) return Damaged(path_, "was changed: it ends too early");
      if (count < 0 && errno != EINTR) return NotReadable(path_);
      if (count > 0) at += static_cast<size_t>(count);
    }
    return absl::OkStatus();
  }

  const FileSet& files_;
  const int64_t number_;
  const std::string path_;
  Descriptor file_;
  uint32_t checksum_ = 0;  // of all that was read
  std::string head_;
  std::string compressed_;
};

}  // namespace

FileSet FileSet::Of(const Folder& folder, const Manifest& manifest, const Copy& copy,
                    size_t index) {
  FileSet files{folder.PathOf(copy), manifest.backup_id, copy.number, static_cast<int32_t>(index)};
  if (const Front* const front = manifest.FrontOf(copy, index)) files.front = *front;
  return files;
}

std::string FileSet::NameOf(int64_t file) const {
  const bool is_front = front.has_value() && file == front->file;
  return Cat(partition, "-", file, is_front ? Cat(kFrontInfix, front->start.value()) : "",
             kRecordsSuffix);
}

std::string FileSet::PathOf(int64_t file) const { return Cat(folder, "/", NameOf(file)); }

absl::Status FileWriter::Open() {
  const std::string path = files_.PathOf(partition_.files);
  // A leftover can share its bytes with a hard link in a copy of the folder.
  unlink(path.c_str());
  file_ = Descriptor(open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  if (!file_.is_open()) return NotWritable(path);
  const std::string head =
      EncodeHead(files_, partition_.files, {partition_.end, partition_.checksum});
  partition_.checksum = LoadBigEndian<uint32_t>(&head[kFileHeadBytes - kChecksumBytes]);
  return Write(head);
}

absl::Status FileWriter::Add(const Committed& committed) {
  if (!file_.is_open()) CATAMARAN_RETURN_IF_ERROR(Open());
  const std::string& batches = committed.frame.batches;
  CATAMARAN_RETURN_IF_ERROR(CountBatches(batches, &partition_));
  Codec codec = Codec::kNone;
  if (committed.has_uncompressed && codec_ != Codec::kNone && skips_-- <= 0) {
    compressed_.clear();
    CATAMARAN_RETURN_IF_ERROR(CompressTo(codec_, batches, /*level=*/1, &compressed_));
    if (compressed_.size() < batches.size()) codec = codec_;
    skips_ = compressed_.size() < batches.size() / 10 * 9 ? 0 : kFramesNotCompressed;
  }
  CATAMARAN_RETURN_IF_ERROR(WriteFrame(committed.frame.next, static_cast<uint8_t>(codec),
                                       batches.size(),
                                       codec == Codec::kNone ? batches : compressed_));
  partition_.end = committed.frame.next;
  batch_bytes_ += std::ssize(batches);
  // The disk works while the next frame is fetched. Close() reports its errors.
  sync_file_range(file_.fd(), 0, 0, SYNC_FILE_RANGE_WRITE);
  return absl::OkStatus();
}

absl::Status FileWriter::WriteFrame(Offset next, uint8_t kind, size_t plain_bytes,
                                    std::string_view stored) {
  std::string head;
  AppendBigEndian(&head, next.value());
  AppendBigEndian(&head, kind);
  AppendBigEndian(&head, static_cast<uint32_t>(plain_bytes));
  AppendBigEndian(&head, static_cast<uint32_t>(stored.size()));
  partition_.checksum = ExtendCrc32c(ExtendCrc32c(partition_.checksum, head), stored);
  AppendBigEndian(&head, partition_.checksum);
  CATAMARAN_RETURN_IF_ERROR(Write(head));
  return Write(stored);
}

absl::Status FileWriter::Write(std::string_view bytes) {
  partition_.file_bytes += std::ssize(bytes);
  while (!bytes.empty()) {
    const ssize_t count = write(file_.fd(), bytes.data(), bytes.size());
    if (count < 0 && errno != EINTR) return NotWritable(files_.PathOf(partition_.files));
    if (count > 0) bytes.remove_prefix(static_cast<size_t>(count));
  }
  return absl::OkStatus();
}

absl::Status FileWriter::Close() {
  if (!file_.is_open()) return absl::OkStatus();
  CATAMARAN_RETURN_IF_ERROR(WriteFrame(partition_.end, kLastFrame, 0, ""));
  if (fdatasync(file_.fd()) != 0) return NotWritable(files_.PathOf(partition_.files));
  file_ = Descriptor();
  batch_bytes_ = 0;
  ++partition_.files;
  return SyncFolder(files_.folder);
}

void FileWriter::RemoveLeftovers() const {
  for (int64_t file = partition_.files; unlink(files_.PathOf(file).c_str()) == 0;) ++file;
}

namespace {

// As ReadRecordFile(). Returns the checksum by which the next file continues it.
absl::StatusOr<uint32_t> ReadAndLink(const FileSet& files, const SavedPartition& partition,
                                     int64_t number, absl::FunctionRef<absl::Status(Frame&)> take) {
  constexpr char kIsAnother[] = "isn't the one that the manifest names";
  FileCursor cursor(files, number);
  CATAMARAN_RETURN_IF_ERROR(cursor.Open().status());
  for (Frame frame;;) {
    CATAMARAN_ASSIGN_OR_RETURN(const bool has_frame, cursor.Next(&frame));
    if (!has_frame) break;
    CATAMARAN_RETURN_IF_ERROR(take(frame));
  }
  uint32_t link = cursor.checksum();
  if (files.front.has_value() && number == files.front->file) {
    if (link != files.front->checksum) return Damaged(files.PathOf(number), kIsAnother);
    link = files.front->replaced_checksum;
  }
  // If the next file can't be read, that one is named.
  const absl::StatusOr<FileHead> next = number + 1 == partition.files
                                            ? FileHead{partition.end, partition.checksum}
                                            : FileCursor(files, number + 1).Open();
  if (!next.ok() || next->previous == link) return link;
  return Damaged(files.PathOf(number),
                 number + 1 == partition.files
                     ? kIsAnother
                     : Cat("and \"", files.PathOf(number + 1), "\" are from different runs"));
}

// A missing file counts as empty.
int64_t BytesOfFiles(const FileSet& files, int64_t from, int64_t to) {
  int64_t bytes = 0;
  for (int64_t number = from; number < to; ++number) {
    struct stat found = {};
    if (stat(files.PathOf(number).c_str(), &found) == 0) bytes += found.st_size;
  }
  return bytes;
}

}  // namespace

absl::Status ReadRecordFile(const FileSet& files, const SavedPartition& partition, int64_t number,
                            absl::FunctionRef<absl::Status(Frame&)> take) {
  return ReadAndLink(files, partition, number, take).status();
}

int64_t FileWith(const FileSet& files, const SavedPartition& partition, Offset offset) {
  int64_t found = files.first_file();
  for (int64_t number = found + 1; number < partition.files; ++number) {
    const absl::StatusOr<FileHead> head = FileCursor(files, number).Open();
    if (head.ok() && head->from > offset) break;
    if (head.ok()) found = number;
  }
  return found;
}

std::vector<absl::Status> VerifyFiles(const FileSet& files, const SavedPartition& partition,
                                      absl::FunctionRef<void(int64_t)> on_frame) {
  std::vector<absl::Status> damages;
  SavedPartition counted;
  for (int64_t number = files.first_file();
       number < partition.files && damages.size() < kDamagesShownMax; ++number) {
    const absl::Status status = ReadRecordFile(files, partition, number, [&](Frame& frame) {
      on_frame(std::ssize(frame.batches));
      if (CountBatches(frame.batches, &counted).ok()) return absl::OkStatus();
      return Damaged(files.PathOf(number), "has an invalid batch");
    });
    if (!status.ok()) damages.push_back(status);
  }
  // The tally includes erased records.
  if (damages.empty() && !files.front.has_value() && counted.tally != partition.tally)
    damages.push_back(
        Damaged(files.PathOf(0), "and those after it lack records that the manifest counts"));
  return damages;
}

std::vector<absl::Status> GlanceAtFiles(const FileSet& files, const SavedPartition& partition) {
  const Front front = files.front.value_or(Front());
  const int64_t expected = partition.file_bytes - front.replaced_bytes + front.bytes;
  if (BytesOfFiles(files, front.file, partition.files) == expected) return {};
  return VerifyFiles(files, partition, [](int64_t) {});
}

absl::StatusOr<Front> WriteFront(const FileSet& files, const SavedPartition& partition,
                                 Offset start) {
  FileSet replacing = files;
  Front& front = replacing.front.emplace(
      Front{files.copy, files.partition, FileWith(files, partition, start - 1), start});
  SavedPartition read;
  const auto count = [&read](Frame& frame) { return CountBatches(frame.batches, &read); };
  // Damage in these only makes the number of erased records too low.
  for (int64_t number = files.first_file(); number < front.file; ++number)
    ReadRecordFile(files, partition, number, count).IgnoreError();

  SavedPartition written{.end = start, .files = front.file};
  FileWriter writer(replacing, Codec::kZstd, &written);
  CATAMARAN_RETURN_IF_ERROR(writer.Add({.frame = {.next = start}}));  // no other one might follow
  const auto keep_rest = [&](Frame& frame) -> absl::Status {
    CATAMARAN_RETURN_IF_ERROR(count(frame));
    if (frame.next <= start) return absl::OkStatus();
    CATAMARAN_RETURN_IF_ERROR(DropRecordsBefore(start, &frame.batches));
    return writer.Add({.frame = {frame.next, frame.batches}, .has_uncompressed = true});
  };
  CATAMARAN_ASSIGN_OR_RETURN(front.replaced_checksum,
                             ReadAndLink(files, partition, front.file, keep_rest));
  CATAMARAN_RETURN_IF_ERROR(writer.Close());
  front.bytes = written.file_bytes;
  front.checksum = written.checksum;
  front.replaced_bytes = std::max<int64_t>(
      partition.file_bytes - BytesOfFiles(files, front.file + 1, partition.files), 0);
  front.erased_records =
      files.front.value_or(Front()).erased_records + read.tally.records - written.tally.records;
  return front;
}

absl::Status RemoveReplacedFiles(const Folder& folder, const Manifest& manifest, const Copy& copy) {
  return RemoveFrom(folder.PathOf(copy), [&](std::string_view name) {
    if (!name.ends_with(kRecordsSuffix)) return false;
    const std::vector<std::string> parts = Split(name.substr(0, name.find('.')), '-');
    const std::optional<int64_t> index = parts.size() < 2 ? std::nullopt : ParseInt64(parts[0]);
    const std::optional<int64_t> file = parts.size() < 2 ? std::nullopt : ParseInt64(parts[1]);
    if (!index.has_value() || !file.has_value()) return false;
    const FileSet files = FileSet::Of(folder, manifest, copy, static_cast<size_t>(*index));
    return *file < files.first_file() || name != files.NameOf(*file);
  });
}

}  // namespace catamaran::cli::backup
