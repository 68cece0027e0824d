#include "broker/mirror/return/scan.h"

#include "base/crc32c.h"
#include "base/error.h"
#include "base/varint.h"
#include "broker/mirror/return/answers.h"
#include "broker/replica/core/hidden_batches.h"

namespace catamaran::broker::mirror {
namespace {

constexpr size_t kScannedBytesMax = 4 << 20;

struct CommittedScan {
  bool is_over() const { return bytes >= kScannedBytesMax || out.to.next >= order.end; }

  absl::Status AddBatch(std::string_view batch) {
    CATAMARAN_ASSIGN_OR_RETURN(const auto opened, BatchRecords::Open(batch, kBatchBytesLimit));
    RecordIterator records = opened.begin_reading();
    for (Record record; records.Next(&record);) {
      if (record.offset >= order.from.next && record.offset < order.end)
        CATAMARAN_RETURN_IF_ERROR(Add(record));
    }
    return records.status();
  }

  absl::Status Add(const Record& record) {
    const size_t size = builder.SizeAfter(record.key, record.value, record.headers);
    bytes += size - builder.uncompressed_bytes();
    if (out.to.records >= order.unpacked) {
      if (size > order.batch_bytes) CATAMARAN_RETURN_IF_ERROR(Pack());
      builder.Add(record.timestamp, record.key, record.value, record.headers);
    }
    std::string offset;
    AppendBigEndian<int64_t>(&offset, record.offset.value());
    out.to.digest = ExtendCrc32c(out.to.digest, offset);
    ++out.to.records;
    out.offsets.push_back(record.offset);
    return absl::OkStatus();
  }

  absl::Status Pack() {
    if (builder.record_count() == 0) return absl::OkStatus();
    builder.SetProducer(order.producer, ProducerEpoch(0),
                        SequenceAfter(out.to.records - builder.record_count()));
    packed += builder.record_count();
    CATAMARAN_ASSIGN_OR_RETURN(std::string batch, builder.Build());
    out.batches.push_back(Buffer::FromString(std::move(batch)));
    return absl::OkStatus();
  }

  const ScanOrder& order;
  Scanned out{order.from};
  BatchBuilder builder{{.codec = Codec::kLz4}};
  size_t bytes = 0;
  int64_t packed = 0;
};

}  // namespace

absl::StatusOr<Scanned> ScanCommitted(const storage::ReadResult& read, const ScanOrder& order) {
  CommittedScan scan{order};
  HiddenBatches hidden(read.aborted);
  for (const Buffer& run : read.batches_runs) {
    for (std::string_view rest = run.view(); !rest.empty() && !scan.is_over();) {
      CATAMARAN_ASSIGN_OR_RETURN(const BatchHeader header, ParseBatchHeader(rest));
      const std::string_view batch = rest.substr(0, header.size_bytes());
      rest.remove_prefix(batch.size());
      // A new checksum would hide the damage.
      if (!BatchCrcMatches(batch)) return absl::DataLossError("A batch is damaged here.");
      if (!hidden.Hides(header) && header.record_count > 0)
        CATAMARAN_RETURN_IF_ERROR(scan.AddBatch(batch));
      scan.out.to.next = std::min(header.next_offset(), order.end);
    }
  }
  CATAMARAN_RETURN_IF_ERROR(scan.Pack());
  if (scan.packed < scan.out.to.records - std::max(order.from.records, order.unpacked))
    return absl::OutOfRangeError("A record is too large for any batch.");
  if (scan.out.to.next <= order.from.next)
    return absl::UnavailableError("The log gives no batch here.");
  return std::move(scan.out);
}

}  // namespace catamaran::broker::mirror
