#include "broker/tier/format.h"

#include <algorithm>

#include "absl/strings/numbers.h"
#include "base/batch/filter.h"
#include "base/batch/loss.h"
#include "base/crc32c.h"
#include "base/text.h"
#include "base/varint.h"
#include "storage/segment/checkpoint_file.h"

namespace catamaran::broker::tier {
namespace {

using storage::FileKind;

template <class... Fields>
void Write(std::string* out, const Fields&... fields) {
  const auto write = [out](const auto& field) {
    if constexpr (requires { field.value(); }) {
      AppendBigEndian(out, field.value());
    } else {
      AppendBigEndian(out, field);
    }
  };
  (write(fields), ...);
}

template <class... Fields>
void Scan(ByteReader& in, Fields&... fields) {
  const auto read = [&in]<class Field>(Field& field) {
    if constexpr (std::is_integral_v<Field>) {
      field = in.ReadBigEndian<Field>();
    } else {
      field = Field(in.ReadBigEndian<decltype(field.value())>());
    }
  };
  (read(fields), ...);
}

// In their stored order.
void VisitFields(auto& row, const auto& visit) {
  visit(row.height, row.base, row.end, row.last_epoch, row.bytes, row.max_timestamp,
        row.dates.stamped, row.dates.appended, row.object.base, row.object.end, row.object.epoch,
        row.object.random, row.position, row.length, row.crc);
}

Row ScanRow(ByteReader& in) {
  Row row;
  VisitFields(row, [&in](auto&... fields) { Scan(in, fields...); });
  if (row.base < Offset(0) || row.end <= row.base || row.bytes < 0 || row.length == 0) in.Fail();
  return row;
}

bool ScanPage(const Row& parent, std::string_view bytes, std::vector<Row>* rows) {
  ByteReader in(storage::DecodeFrame(FileKind::kTierPage, bytes).value_or(""));
  do {
    const Row row = ScanRow(in);
    const bool follows = rows->empty() ? row.base <= parent.base : row.base == rows->back().end;
    if (!in.ok() || !follows || row.height >= parent.height) return false;
    rows->push_back(row);
  } while (in.remaining() > 0);
  return rows->back().end == parent.end;
}

bool ScanChunk(const Row& row, const Buffer& bytes, Piece* chunk) {
  chunk->bytes = bytes.Sub(0, static_cast<size_t>(row.bytes));
  Offset next = row.base;
  for (size_t at = 0; at < chunk->bytes.size();) {
    const auto header = ParseBatchHeader(chunk->bytes.view().substr(at));
    if (!header.ok() || header->size_bytes() > chunk->bytes.size() - at) return false;
    const Offset base = header->base_offset;
    const bool follows = at == 0 ? base >= Offset(0) && base <= next : base == next;
    if (!follows || header->last_offset_delta < 0 || header->last_offset_delta >= row.end - base)
      return false;
    next = header->next_offset();
    chunk->batches.push_back({next, header->leader_epoch, static_cast<uint32_t>(at)});
    at += header->size_bytes();
  }
  const auto list =
      storage::DecodeFrame(FileKind::kTierAborted, bytes.Sub(chunk->bytes.size()).view());
  ByteReader in(list.value_or(""));
  while (in.remaining() > 0) {
    storage::AbortedTransaction& aborted = chunk->aborted.emplace_back();
    Scan(in, aborted.producer, aborted.first_offset, aborted.marker);
  }
  return list.ok() && in.ok() && next == row.end;
}

}  // namespace

std::string ObjectName::ToString() const {
  return Cat(absl::Dec(base.value(), absl::kZeroPad20), "-",
             absl::Dec(end.value(), absl::kZeroPad20), "-", epoch.value(), "-",
             absl::Hex(random, absl::kZeroPad16));
}

std::optional<ObjectName> ObjectName::Parse(std::string_view text) {
  const std::vector<std::string_view> parts = Split(text, '-');
  if (parts.size() != 4) return std::nullopt;
  ObjectName name{Offset(ParseNumber<int64_t>(parts[0]).value_or(0)),
                  Offset(ParseNumber<int64_t>(parts[1]).value_or(0)),
                  LeaderEpoch(ParseNumber<int32_t>(parts[2]).value_or(0))};
  if (!absl::SimpleHexAtoi(ToAbsl(parts[3]), &name.random) || name.ToString() != text)
    return std::nullopt;
  return name;
}

Row HoleRow(const Row& lost, Offset from, Offset to) {
  Row row = lost;
  row.base = from;
  if (lost.is_leaf() && lost.end == to) return row;
  row.height = 1;
  row.end = to;
  row.bytes = row.position = row.crc = 0;
  row.length = kTrailerBytesMax;  // a row without a length is malformed
  return row;
}

std::string EncodeRow(const Row& row) {
  std::string bytes;
  VisitFields(row, [&bytes](const auto&... fields) { Write(&bytes, fields...); });
  return bytes;
}

std::optional<Row> DecodeRow(std::string_view bytes) {
  ByteReader in(bytes);
  const Row row = ScanRow(in);
  return in.ok() && in.remaining() == 0 ? std::optional(row) : std::nullopt;
}

// ---- reading ----

// A piece ends with its frame's own CRC, which would cancel most of this one.
uint32_t CrcOfPiece(std::string_view bytes) {
  return Crc32c(bytes.substr(0, bytes.size() - storage::kFrameTrailerBytes));
}

PieceRef DecodePiece(const Row& row, const Buffer& bytes) {
  if (bytes.size() != row.length || CrcOfPiece(bytes.view()) != row.crc) return nullptr;
  auto piece = std::make_shared<Piece>();
  const bool fits = row.is_chunk() ? ScanChunk(row, bytes, piece.get())
                                   : ScanPage(row, bytes.view(), &piece->rows);
  return fits ? piece : nullptr;
}

size_t Piece::IndexOf(Offset offset) const {
  const auto is_before = [offset](const Batch& batch) { return batch.end <= offset; };
  return static_cast<size_t>(std::partition_point(batches.begin(), batches.end(), is_before) -
                             batches.begin());
}

Buffer Piece::BytesOf(size_t first, size_t count) const {
  const size_t end =
      first + count < batches.size() ? batches[first + count].position : bytes.size();
  return bytes.Sub(batches[first].position, end - batches[first].position);
}

storage::ReadResult Piece::Read(Offset from, size_t bytes_max, Offset limit,
                                bool lists_aborted) const {
  storage::ReadResult result{.from_disk = true, .next_offset = from};
  const size_t first = IndexOf(from);
  const auto fits = [&](const Batch& last) {
    const auto count = static_cast<size_t>(&last - &batches[first]) + 1;
    return last.end <= limit && (count == 1 || BytesOf(first, count).size() <= bytes_max);
  };
  const std::span rest = std::span(batches).subspan(first);
  const auto count =
      static_cast<size_t>(std::partition_point(rest.begin(), rest.end(), fits) - rest.begin());
  if (count == 0) return result;
  // Limits count a slice's bytes, not those that it keeps alive.
  const Buffer run = BytesOf(first, count);
  result.batches_runs = {run.size() < bytes.size() / 2 ? Buffer::Copy(run.view()) : run};
  result.bytes = run.size();
  result.next_offset = rest[count - 1].end;
  for (const storage::AbortedTransaction& each : aborted) {
    if (lists_aborted && each.marker >= from && each.first_offset < result.next_offset)
      result.aborted.push_back(each);
  }
  return result;
}

std::optional<Trailer> DecodeTrailer(std::string_view last_bytes) {
  if (last_bytes.size() < sizeof(uint16_t)) return std::nullopt;
  const size_t end = last_bytes.size() - sizeof(uint16_t);
  const size_t length = std::min<size_t>(LoadBigEndian<uint16_t>(&last_bytes[end]), end);
  ByteReader in(
      storage::DecodeFrame(FileKind::kTierTrailer, last_bytes.substr(end - length, length))
          .value_or(""));
  Trailer trailer;
  trailer.partition.topic.uuid = Uuid::FromBytes(in.ReadBytes(16)).value_or(Uuid());
  Scan(in, trailer.partition.partition);
  trailer.topic = in.ReadBytes(in.ReadBigEndian<uint8_t>());
  trailer.head = ScanRow(in);
  if (in.remaining() > 0) trailer.leaf = ScanRow(in);
  return in.ok() ? std::optional(trailer) : std::nullopt;
}

// ---- writing ----

Row ObjectWriter::Place(Row row, size_t position) const {
  row.object = name_;
  row.position = static_cast<uint32_t>(position);
  row.length = static_cast<uint32_t>(bytes_.size() - position);
  row.crc = CrcOfPiece(std::string_view(bytes_).substr(position));
  return row;
}

std::optional<Row> ObjectWriter::AddChunk(Offset base, const storage::ReadResult& read,
                                          Offset limit, storage::RecordDates dates) {
  const size_t position = bytes_.size();
  Row row{.base = base, .end = base, .dates = dates};
  for (const Buffer& run : read.batches_runs) {
    size_t taken = 0;
    while (taken < run.size()) {
      const BatchHeader batch = ParseBatchHeader(run.view().substr(taken)).value();
      if (batch.next_offset() > limit) break;
      row.end = batch.next_offset();
      row.last_epoch = batch.leader_epoch;
      if (!batch.is_control()) row.max_timestamp = std::max(row.max_timestamp, batch.max_timestamp);
      taken += batch.size_bytes();
    }
    bytes_ += run.view().substr(0, taken);
  }
  row.bytes = static_cast<int64_t>(bytes_.size() - position);
  if (row.bytes == 0) return std::nullopt;
  std::string list;
  for (const storage::AbortedTransaction& each : read.aborted)
    Write(&list, each.producer, each.first_offset, each.marker);
  bytes_ += storage::EncodeFrame(FileKind::kTierAborted, list);
  return Place(row, position);
}

Row ObjectWriter::AddFiller(Offset base, Offset end, LeaderEpoch epoch, storage::RecordDates dates,
                            int32_t feature_level) {
  const auto make = feature_level >= kFeatureLevelOfMarkedLosses ? MakeLossBatch : MakeFillerBatch;
  storage::ReadResult filler;
  for (Offset at = base; at < end; at += kFillerOffsetsMax) {
    filler.batches_runs.push_back(
        Buffer::FromString(make(at, std::min(at + kFillerOffsetsMax, end), epoch)));
  }
  return AddChunk(base, filler, end, dates).value();
}

Row ObjectWriter::AddPage(uint8_t height, std::span<const Row> rows) {
  Row page{height, rows.front().base, rows.back().end, rows.back().last_epoch};
  std::string body;
  for (Row row : rows) {
    if (row.object.random == 0) row.object = name_;
    page.bytes += row.bytes;
    page.max_timestamp = std::max(page.max_timestamp, row.max_timestamp);
    page.dates = {std::max(page.dates.stamped, row.dates.stamped),
                  std::max(page.dates.appended, row.dates.appended)};
    body += EncodeRow(row);
  }
  const size_t position = bytes_.size();
  bytes_ += storage::EncodeFrame(FileKind::kTierPage, body);
  return Place(page, position);
}

Row ObjectWriter::AddHead(std::span<const Row> rows, size_t page_rows) {
  const auto above = [](const Row& row) {
    return static_cast<uint8_t>(std::max<int>(row.height, 1) + 1);
  };
  std::vector<Row> head;
  for (const Row& row : rows) {
    head.push_back(row);
    const auto is_alike = [&](const Row& each) { return above(each) == above(head.back()); };
    while (head.size() >= page_rows &&
           std::all_of(head.end() - static_cast<ptrdiff_t>(page_rows), head.end(), is_alike)) {
      const Row page = AddPage(above(head.back()), std::span(head).last(page_rows));
      head.resize(head.size() - page_rows);
      head.push_back(page);
    }
  }
  uint8_t height = 0;
  for (const Row& row : head) height = std::max(height, above(row));
  return AddPage(height, head);
}

Buffer ObjectWriter::Finish(const Trailer& trailer) {
  std::string body = trailer.partition.topic.uuid.ToBytes();
  Write(&body, trailer.partition.partition, static_cast<uint8_t>(trailer.topic.size()));
  body += Cat(trailer.topic, EncodeRow(trailer.head), trailer.leaf ? EncodeRow(*trailer.leaf) : "");
  const std::string frame = storage::EncodeFrame(FileKind::kTierTrailer, body);
  bytes_ += frame;
  Write(&bytes_, static_cast<uint16_t>(frame.size()));
  return Buffer::FromString(std::move(bytes_));
}

}  // namespace catamaran::broker::tier
