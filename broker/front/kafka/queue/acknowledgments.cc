#include "broker/front/kafka/queue/acknowledgments.h"

#include <algorithm>
#include <utility>

#include "base/error.h"
#include "base/text.h"

namespace catamaran::broker::kafka {
namespace {

// By Kafka's number. 0 is Kafka's GAP: the client found no record at that offset.
constexpr Verdict kVerdictOfType[] = {Verdict::kAccept, Verdict::kAccept, Verdict::kRelease,
                                      Verdict::kReject, Verdict::kRenew};

}  // namespace

absl::Status Acknowledgments::Add(const TopicPartitionId& partition, int64_t first, int64_t last,
                                  const std::vector<int8_t>& types, int64_t* end) {
  const auto invalid = [&](const char* rule) {
    return MakeError(Reason::kInvalidArgument, Cat("The acknowledgment of offsets ", first, " to ",
                                                   last, " isn't valid: ", rule));
  };
  if (first < *end || last < first || last == INT64_MAX) {
    return invalid("the ranges of a partition must rise from 0, and can't overlap.");
  }
  *end = last + 1;
  if (types.size() != 1 && std::ssize(types) != *end - first) {
    return invalid("it needs one type, or one type for each offset.");
  }
  for (auto run = types.begin(); run != types.end();) {
    const int8_t type = *run;
    if (type < 0 || type >= std::ssize(kVerdictOfType)) return invalid("a type must be 0 to 4.");
    const Verdict verdict = kVerdictOfType[type];
    if (verdict == Verdict::kRenew) CATAMARAN_RETURN_IF_ERROR(renewal_);
    const Offset run_first(first + (run - types.begin()));
    run = std::find_if(run, types.end(), [type](int8_t other) { return other != type; });
    const Offset run_end(run == types.end() ? *end : first + (run - types.begin()));
    ranges_.push_back({partition, run_first, run_end, holder_, verdict});
  }
  return absl::OkStatus();
}

std::vector<SettledRange> Acknowledgments::TakeRanges() {
  std::erase_if(ranges_, [this](const SettledRange& range) {
    return !named_.at(range.partition).refusal.ok();
  });
  return std::move(ranges_);
}

}  // namespace catamaran::broker::kafka
