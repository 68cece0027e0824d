// Any bytes as the batches of a source's fetch answer. What a mirror takes of them continues its
// log without a hole, and a comparison of the bytes with themselves finds only damage. The old
// record formats become batches that can be read, also from within a wrapper.
//
// The seeds v0_* and v1_* are segments that Kafka 2.8.2 wrote for the records of
// tests/base/batch/old_formats_test.cc, with message.format.version 0.9.0 and 0.10.2.
#include "base/batch/filter.h"
#include "base/check.h"
#include "broker/mirror/rules/copy.h"
#include "broker/mirror/rules/log_comparison.h"
#include "tests/base/batch/old_entries.h"

namespace catamaran::broker::mirror {
namespace {

// Otherwise no changed batch would get past its checksum.
std::string WithChecksums(std::string_view rest) {
  std::string all;
  while (true) {
    const std::optional<OldEntry> old = PeekOldEntry(rest);
    const auto header = ParseBatchHeader(rest);
    const size_t size = old.has_value() ? old->size_bytes
                        : header.ok()   ? header->size_bytes()
                                        : SIZE_MAX;
    if (size > rest.size()) break;
    std::string batch(rest.substr(0, size));
    old.has_value() ? PatchOldChecksum(&batch) : PatchMaxTimestamp(&batch, header->max_timestamp);
    all += batch;
    rest.remove_prefix(batch.size());
  }
  return all.append(rest);
}

void CheckConversion(std::string_view bytes) {
  const std::optional<OldEntry> old = PeekOldEntry(bytes);
  if (!old.has_value()) return;
  size_t plain_bytes = 0;
  const auto batch = ConvertOldEntry(bytes.substr(0, old->size_bytes), &plain_bytes);
  if (!batch.ok()) return;
  const BatchRecords records = BatchRecords::Open(*batch, kBatchBytesLimit).value();
  CATAMARAN_CHECK(BatchCrcMatches(*batch) && records.header().base_offset >= Offset(0) &&
                      records.header().last_offset() == old->last_offset,
                  "a conversion keeps the offsets");
  CATAMARAN_CHECK(records.ReadAll().value().back().offset == old->last_offset, "and can be read");
}

void CheckCopy(std::string_view batches) {
  const Fetched fetched{batches, Offset(int64_t{1} << 34), kNoLeaderEpoch};
  const Copy copy =
      PlanCopy(PlanCopy({.copied = {.origin = Offset(0)}}, {}, fetched).state, {}, fetched);
  Offset end(0);
  for (std::string_view rest = copy.batches; !rest.empty();) {
    const BatchHeader header = ParseBatchHeader(rest).value();
    CATAMARAN_CHECK(
        header.base_offset == end && BatchCrcMatches(rest.substr(0, header.size_bytes())), "N1");
    end = header.next_offset();
    rest.remove_prefix(header.size_bytes());
  }
  CATAMARAN_CHECK(end == copy.end && end <= fetched.high_watermark, "N1");
}

void CheckComparison(std::string_view batches) {
  LogComparison logs({Offset(0), kSourceOffsetMax}, /*compacts=*/true, /*keys_max=*/4);
  CATAMARAN_CHECK(logs.OnRead(logs.kReadOurs, batches) == logs.OnRead(logs.kReadTheirs, batches),
                  "N8");
  for (const std::string& text : logs.Differences())
    CATAMARAN_CHECK(text.starts_with("A batch is damaged"), text);
}

}  // namespace
}  // namespace catamaran::broker::mirror

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace catamaran::broker::mirror;
  const std::string bytes(data, data + size);
  const std::string intact = WithChecksums(bytes);
  const std::string wrapped = catamaran::OldRecord{.offset = 1 << 20}.Around(intact);
  for (const std::string& batches : {bytes, intact, wrapped}) {
    CheckConversion(batches);
    CheckCopy(batches);
    CheckComparison(batches);
  }
  return 0;
}
