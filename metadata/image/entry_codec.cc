#include "metadata/image/entry_codec.h"

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "base/text.h"
#include "base/varint.h"
#include "google/protobuf/arena.h"

namespace catamaran::metadata {
namespace {

constexpr size_t kLengthBytes = 4;

// The end of the records from `from` on that fit into one entry; at least one.
size_t EntryEnd(const std::vector<Record>& records, size_t from, size_t bytes_max) {
  size_t bytes = 64;  // the entry's own fields, and extra space for field headers
  size_t end = from;
  while (end < records.size()) {
    bytes += records[end].ByteSizeLong() + 8;
    if (bytes > bytes_max && end > from) break;
    ++end;
  }
  return end;
}

absl::Status BadEntry() {
  return MakeError(Reason::kCorruptLog,
                   "An entry of the metadata log can't be read: it is damaged, or was written by "
                   "an incompatible version. Start this broker with an empty data directory, so "
                   "that it copies its data from the others.");
}

absl::Status BadSnapshot(std::string_view what) {
  return MakeError(Reason::kCorruptLog, Cat("The metadata snapshot can't be read: ", what,
                                            ". Start this broker with an empty data directory, so "
                                            "that it copies its data from the others."));
}

// Builds the image from the parts of a snapshot.
class SnapshotReader {
 public:
  absl::Status Take(std::string_view bytes, Lineage* lineage) {
    if (ended_) return BadSnapshot("bytes follow its last part");
    google::protobuf::Arena arena;
    auto* part = internal::v1::MetadataSnapshotPart::default_instance().New(&arena);
    if (!part->ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) {
      return BadSnapshot("a part isn't valid");
    }
    if (part->revision() < 0 || (revision_ && part->revision() != revision_->value())) {
      return BadSnapshot("a part belongs to another snapshot");
    }
    revision_ = MetadataRevision(part->revision());
    if (lineage != nullptr) lineage->Read(*part);
    records_ += part->records_size();
    ended_ = part->has_total_records();
    if (ended_ && part->total_records() != records_) return BadSnapshot("parts are missing");
    for (const Record& record : part->records()) {
      CATAMARAN_RETURN_IF_ERROR(builder_.LoadSnapshotRecord(record));
    }
    return absl::OkStatus();
  }
  absl::StatusOr<ImageRef> Finish() {
    if (!ended_) return BadSnapshot("its end is missing");
    builder_.FinishSnapshot(*revision_);
    CATAMARAN_ASSIGN_OR_RETURN(const ImageBuilder::Built built, builder_.Build());
    return built.image;
  }

 private:
  ImageBuilder builder_{std::make_shared<const MetadataImage>()};
  std::optional<MetadataRevision> revision_;
  int64_t records_ = 0;
  bool ended_ = false;
};

// Distributes records to parts.
class SnapshotWriter {
 public:
  SnapshotWriter(MetadataRevision revision, const Lineage& lineage) : revision_(revision) {
    internal::v1::MetadataSnapshotPart first;
    first.set_revision(revision.value());
    lineage.Write(&first);
    AppendFields(first);
  }

  // The caller writes the next record here.
  Record* scratch() { return scratch_; }

  void Add() {
    const size_t size = one_.ByteSizeLong();
    if (part_.size() + size > kMetadataEntryBytesMax - kPartSlackBytes && !part_.empty()) EndPart();
    if (part_.empty()) Append({}, &revision_);
    AppendFields(one_);
    ++records_;
  }
  std::vector<Buffer> Finish() {
    if (part_.empty()) Append({}, &revision_);
    Append(records_, nullptr);
    EndPart();
    return std::move(parts_);
  }

 private:
  // The part's own fields and its length prefix.
  static constexpr size_t kPartSlackBytes = 64;

  // Concatenated serialized messages are one message with all their fields.
  void AppendFields(const internal::v1::MetadataSnapshotPart& fields) {
    CATAMARAN_CHECK(fields.AppendToString(&part_), "a record is far below protobuf's limit");
  }
  void Append(std::optional<int64_t> total_records, const MetadataRevision* revision) {
    internal::v1::MetadataSnapshotPart part;
    if (revision != nullptr) part.set_revision(revision->value());
    if (total_records) part.set_total_records(*total_records);
    AppendFields(part);
  }
  void EndPart() {
    std::string bytes;
    bytes.reserve(kLengthBytes + part_.size());
    AppendBigEndian(&bytes, static_cast<uint32_t>(part_.size()));
    bytes += part_;
    parts_.push_back(Buffer::FromString(std::move(bytes)));
    part_.clear();
  }

  const MetadataRevision revision_;
  internal::v1::MetadataSnapshotPart one_;  // a part with only the current record
  Record* const scratch_ = one_.add_records();
  std::string part_;
  std::vector<Buffer> parts_;
  int64_t records_ = 0;
};

}  // namespace

std::vector<Record> WrapLargeBatch(std::vector<Record> records, size_t entry_bytes_max) {
  if (EntryEnd(records, 0, entry_bytes_max) == records.size()) return records;
  std::vector<Record> wrapped;
  wrapped.reserve(records.size() + 2);
  wrapped.emplace_back().mutable_begin_batch();
  for (Record& record : records) wrapped.push_back(std::move(record));
  wrapped.emplace_back().mutable_end_batch();
  return wrapped;
}

std::vector<Buffer> EncodeEntries(MetadataRevision first, const std::vector<Record>& records,
                                  size_t entry_bytes_max, Author author) {
  std::vector<Buffer> entries;
  for (size_t at = 0; at < records.size();) {
    const size_t end = EntryEnd(records, at, entry_bytes_max);
    internal::v1::MetadataEntry entry;
    entry.set_first_revision(first.value() + static_cast<int64_t>(at));
    entry.set_reign(author.reign);
    if (author.follows != author.reign) entry.set_follows(author.follows);
    for (size_t i = at; i < end; ++i) *entry.add_records() = records[i];
    entries.push_back(Buffer::FromString(entry.SerializeAsString()));
    at = end;
  }
  return entries;
}

absl::StatusOr<internal::v1::MetadataEntry> DecodeEntry(const Buffer& payload) {
  internal::v1::MetadataEntry entry;
  if (!entry.ParseFromArray(payload.data(), static_cast<int>(payload.size())) ||
      entry.records_size() == 0 || entry.first_revision() < 1) {
    return BadEntry();
  }
  return entry;
}

std::vector<Buffer> EncodeSnapshot(const MetadataImage& image, const Lineage& lineage) {
  SnapshotWriter writer(image.revision(), lineage);
  VisitSnapshotRecords(image, writer.scratch(), [&writer] { writer.Add(); });
  return writer.Finish();
}

absl::StatusOr<ImageRef> DecodeSnapshot(const std::vector<Buffer>& parts, Lineage* lineage) {
  std::string joined;
  for (const Buffer& part : parts) joined += part.view();
  if (joined.empty()) return std::make_shared<const MetadataImage>();
  SnapshotReader reader;
  for (std::string_view rest = joined; !rest.empty();) {
    if (rest.size() < kLengthBytes) return BadSnapshot("a length is cut off");
    const size_t length = LoadBigEndian<uint32_t>(rest.data());
    rest.remove_prefix(kLengthBytes);
    if (rest.size() < length) return BadSnapshot("a part is cut off");
    CATAMARAN_RETURN_IF_ERROR(reader.Take(rest.substr(0, length), lineage));
    rest.remove_prefix(length);
  }
  return reader.Finish();
}

}  // namespace catamaran::metadata
