#include "broker/service/record_walk.h"

#include "base/batch/loss.h"
#include "base/text.h"

namespace catamaran::broker {
namespace {

constexpr size_t kWalkInlineBytesMax = 64u << 10;

}  // namespace

bool NeedsPool(const std::vector<Buffer>& runs) {
  size_t bytes = 0;
  for (const Buffer& run : runs) {
    bytes += run.size();
    if (bytes > kWalkInlineBytesMax) return true;
    for (std::string_view rest = run.view(); !rest.empty();) {
      const absl::StatusOr<BatchHeader> header = ParseBatchHeader(rest);
      if (!header.ok() || header->size_bytes() > rest.size()) return false;
      if (header->codec() != Codec::kNone) return true;
      rest.remove_prefix(header->size_bytes());
    }
  }
  return false;
}

absl::Status CheckNotGivenUp(const storage::ReadResult& data, Offset from) {
  if (data.batches_runs.empty() || !BeginsWithLoss(data.batches_runs.front().view()))
    return absl::OkStatus();
  const int64_t next = data.next_offset.value();
  return MakeError(Reason::kOffsetOutOfRange,
                   Cat("The records at the offsets ", from.value(), " to ", next - 1,
                       " are lost, and 'catamaran tier repair --accept-loss' has given them up. "
                       "Continue at offset ",
                       next, "."),
                   {{"offset", Cat(from.value())}, {"log_start", Cat(next)}});
}

}  // namespace catamaran::broker
