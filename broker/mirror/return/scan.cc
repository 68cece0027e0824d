#include "broker/mirror/return/scan.h"

#include "base/crc32c.h"
#include "base/error.h"
#include "base/varint.h"
#include "broker/mirror/return/answers.h"
#include "broker/replica/core/hidden_batches.h"

namespace catamaran::broker::mirror {
namespace {

constexpr size_t kScannedBytesMax = 4 << 20;

// The strongest level whose memory is small.
std::optional<int> StrongLevel(Codec codec) {
  if (codec == Codec::kGzip) return 9;
  if (codec == Codec::kLz4) return 12;
  if (codec == Codec::kZstd) return 19;
  return std::nullopt;
}

// The ways to pack a large record, with the cheapest first. Its producer has made it fit with the
// codec `stored`, which its consumers can read, too.
std::vector<BatchBuilderOptions> PackingsFor(const SourceLimits& limits, Codec stored) {
  std::vector<BatchBuilderOptions> all;
  if (!limits.codec.has_value()) all = {{.codec = Codec::kLz4}, {.codec = Codec::kNone}};
  const Codec last = limits.codec.value_or(stored);
  all.push_back({.codec = last});
  if (const std::optional<int> level = StrongLevel(last))
    all.push_back({.codec = last, .compression_level = level});
  return all;
}

// The state of one call of ScanCommitted.
struct CommittedScan {
  bool is_over() const { return bytes >= kScannedBytesMax || out.to.next >= order.end; }

  absl::Status AddBatch(std::string_view batch, Codec stored) {
    CATAMARAN_ASSIGN_OR_RETURN(const auto opened, BatchRecords::Open(batch, kBatchBytesLimit));
    RecordIterator records = opened.begin_reading();
    for (Record record; records.NextWithoutHeaders(&record);) {
      if (record.offset < order.from.next || record.offset >= order.end) continue;
      if (records.DecodeHeaders(&record)) CATAMARAN_RETURN_IF_ERROR(Add(record, stored));
    }
    return records.status();
  }

  absl::Status Add(const Record& record, Codec stored) {
    const size_t size = builder.SizeAfter(record.key, record.value, record.headers);
    const size_t added = size - builder.uncompressed_bytes();
    bytes += added;
    if (out.to.records >= order.unpacked) {
      NoteDemands(record);
      // No codec doubles the size, so a smaller record fits with any.
      const bool is_large = kBatchHeaderBytes + added > order.limits.batch_bytes / 2;
      if (is_large || size > order.batch_bytes) CATAMARAN_RETURN_IF_ERROR(Pack());
      if (is_large) {
        CATAMARAN_RETURN_IF_ERROR(PackAlone(record, stored));
      } else if (order.batch_bytes > 0) {
        builder.Add(record.timestamp, record.key, record.value, record.headers);
      }
    }
    std::string offset;
    AppendBigEndian<int64_t>(&offset, record.offset.value());
    out.to.digest = ExtendCrc32c(out.to.digest, offset);
    ++out.to.records;
    out.offsets.push_back(record.offset);
    return absl::OkStatus();
  }

  void NoteDemands(const Record& record) {
    RecordDemands& demands = out.demands;
    ++demands.records;
    demands.lacks_key |= !record.key.has_value();
    if (record.timestamp == kNoTimestamp) return;
    demands.oldest = std::min(demands.oldest, record.timestamp);
    demands.newest = std::max(demands.newest, record.timestamp);
  }

  absl::Status Pack() {
    if (builder.record_count() == 0) return absl::OkStatus();
    builder.SetProducer(order.producer, ProducerEpoch(0),
                        SequenceAfter(out.to.records - builder.record_count()));
    CATAMARAN_ASSIGN_OR_RETURN(std::string batch, builder.Build());
    out.batches.push_back(Buffer::FromString(std::move(batch)));
    return absl::OkStatus();
  }

  // In the first way that fits, or else in the smallest.
  absl::Status PackAlone(const Record& record, Codec stored) {
    std::string best;
    for (const BatchBuilderOptions& options : PackingsFor(order.limits, stored)) {
      BatchBuilder alone(options);
      alone.SetProducer(order.producer, ProducerEpoch(0), SequenceAfter(out.to.records));
      alone.Add(record.timestamp, record.key, record.value, record.headers);
      std::string batch = alone.Build().value_or("");
      if (!batch.empty() && (best.empty() || batch.size() < best.size())) best = std::move(batch);
      if (!best.empty() && best.size() <= order.limits.batch_bytes) break;
    }
    if (best.empty()) return absl::OutOfRangeError("A record is too large for any batch.");
    out.demands.batch_bytes = std::max(out.demands.batch_bytes, best.size());
    if (order.batch_bytes > 0) out.batches.push_back(Buffer::FromString(std::move(best)));
    return absl::OkStatus();
  }

  const ScanOrder& order;
  Scanned out{.to = order.from, .demands = order.demands};
  // A source with a codec of its own would pack a batch in another one again, to an unknown size.
  BatchBuilder builder{{.codec = order.limits.codec.value_or(Codec::kLz4)}};
  size_t bytes = 0;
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
        CATAMARAN_RETURN_IF_ERROR(scan.AddBatch(batch, header.codec()));
      scan.out.to.next = std::min(header.next_offset(), order.end);
    }
  }
  CATAMARAN_RETURN_IF_ERROR(scan.Pack());
  if (scan.out.to.next <= order.from.next)
    return absl::UnavailableError("The log gives no batch here.");
  return std::move(scan.out);
}

}  // namespace catamaran::broker::mirror
