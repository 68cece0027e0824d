#include "broker/queue/page_codec.h"

namespace catamaran::broker {

void EncodeRuns(const QueuePage& page, QueueRunList* out) {
  Offset at(page.index * kQueuePageOffsets);
  for (const StoredRun& run : page.runs) {
    internal::v1::QueueRun* const added = out->Add();
    added->set_skipped(static_cast<uint32_t>(run.first - at));
    added->set_more(static_cast<uint32_t>(run.end - run.first - 1));
    added->set_fate(static_cast<uint32_t>(run.fate));
    added->set_attempts(static_cast<uint32_t>(run.attempts));
    added->set_due_ms(run.due.value());
    added->set_delay_ms(static_cast<uint32_t>(run.delay_ms));
    if (!run.reason.empty()) added->set_reason(run.reason);
    added->set_holder(run.holder.value());
    at = run.end;
  }
}

std::optional<QueuePage> ParseRuns(int64_t index, const QueueRunList& runs) {
  if (index < 0 || index >= INT64_MAX / kQueuePageOffsets) return std::nullopt;
  const Offset start(index * kQueuePageOffsets);
  QueuePage page = {.index = index};
  int64_t used = 0;
  for (const internal::v1::QueueRun& run : runs) {
    const int64_t first = used + run.skipped();
    used = first + run.more() + 1;
    if (used > kQueuePageOffsets || run.fate() > static_cast<uint32_t>(Fate::kDead) ||
        run.attempts() > INT16_MAX || run.reason().size() > kDeathReasonBytesMax) {
      return std::nullopt;
    }
    page.runs.push_back({start + first, start + used, static_cast<Fate>(run.fate()),
                         static_cast<int32_t>(run.attempts()), TimestampMs(run.due_ms()),
                         run.delay_ms(), run.reason(), Holder(run.holder())});
  }
  return page;
}

}  // namespace catamaran::broker
