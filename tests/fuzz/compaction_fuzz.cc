// A stored batch with arbitrary records goes through compaction's filter: reading ends; what is
// left is a valid batch with the records that were kept, as they were.
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/batch/filter.h"
#include "base/batch/marker.h"
#include "base/check.h"
#include "base/crc32c.h"
#include "base/varint.h"

namespace catamaran {
namespace {

constexpr size_t kDecompressedBytesMax = 1u << 20;

std::vector<Record> Read(const BatchRecords& batch) {
  auto records = batch.ReadAll();
  return records.ok() ? *std::move(records) : std::vector<Record>();
}

void Filter(std::string_view bytes, uint32_t choice) {
  BatchFilter filter(kDecompressedBytesMax);
  std::vector<Offset> kept;
  size_t asked = 0;
  const auto result = filter.Run(bytes, [&](const FilteredRecord& record) {
    const bool keep = ((choice >> (asked++ % 32)) & 1) != 0;
    if (keep) kept.push_back(record.offset);
    return keep;
  });
  const auto before = BatchRecords::Open(bytes, kDecompressedBytesMax);
  if (!result.ok() || !before.ok()) return;
  const std::vector<Record> all = Read(*before);
  if (*result != BatchFilter::Kept::kSome) return;
  CATAMARAN_CHECK(BatchCrcMatches(filter.batch()), "the checksum is made anew");
  const auto after = BatchRecords::Open(filter.batch(), kDecompressedBytesMax);
  CATAMARAN_CHECK(after.ok(), "what is left can be opened");
  CATAMARAN_CHECK(after->header().next_offset() == before->header().next_offset() &&
                      after->header().last_sequence() == before->header().last_sequence(),
                  "offsets and sequences stay");
  // Headers of records are copied without a look: damage in them is what it was.
  if (all.size() != static_cast<size_t>(before->header().record_count)) return;
  const std::vector<Record> left = Read(*after);
  CATAMARAN_CHECK(left.size() == kept.size(), "what was kept is there");
  size_t at = 0;
  for (const Record& record : all) {
    if (at == left.size() || record.offset != left[at].offset) continue;
    CATAMARAN_CHECK(record.key == left[at].key && record.value == left[at].value &&
                        record.timestamp == left[at].timestamp &&
                        record.headers == left[at].headers,
                    "and as it was");
    ++at;
  }
  CATAMARAN_CHECK(at == left.size(), "nothing else");
}

void RunOne(std::string_view bytes) {
  if (bytes.size() < kBatchHeaderBytes) return;
  std::string mended(bytes);
  const auto choice = LoadBigEndian<uint32_t>(mended.data() + 12);  // the epoch means nothing here
  StoreBigEndian<int32_t>(mended.data() + 8, static_cast<int32_t>(mended.size() - 12));
  mended[16] = kBatchMagic;
  StoreBigEndian<uint32_t>(mended.data() + 17, Crc32c(std::string_view(mended).substr(21)));
  Filter(mended, choice);
  if (const std::optional<Marker> marker = ParseMarker(mended)) {
    CATAMARAN_CHECK(ParseMarker(EncodeMarker(*marker, TimestampMs(1))) == marker,
                    "a marker round trips");
  }
}

}  // namespace
}  // namespace catamaran

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  catamaran::RunOne({reinterpret_cast<const char*>(data), size});
  return 0;
}
