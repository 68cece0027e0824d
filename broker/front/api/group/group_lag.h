// Measures consumer lag: asks each partition's leader for its end offset and for the first unread
// record.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "base/mutex.h"
#include "broker/service/service_context.h"
#include "catamaran/v1/consumer_service.pb.h"

namespace catamaran::broker {

struct ReadPosition {
  std::string topic;
  std::string topic_id;
  int32_t partition = 0;
  int64_t offset = -1;        // -1: unknown, and so is the lag
  bool is_committed = false;  // not a start that stands in for it
};

// -1: not known.
struct PartitionLag {
  int64_t log_end = -1;  // the high watermark
  // The offsets up to it from the first unread record, which is committed or not decided yet.
  int64_t records = -1;
  int64_t ms = -1;         // the age of that record
  int64_t log_start = -1;  // known only if the position is below it
  std::optional<v1::OpenTransaction> open_transaction = std::nullopt;
};

// A few partitions at a time. Thread-safe.
class LagProbe : public std::enable_shared_from_this<LagProbe> {
 public:
  using Done = absl::AnyInvocable<void(std::vector<PartitionLag>)>;
  // `done` gets one for each position, in order, on any thread, perhaps before this returns.
  // `context` must outlive it.
  static void Start(const ServiceContext* context, std::vector<ReadPosition> positions, Done done);
  LagProbe(const ServiceContext* context, std::vector<ReadPosition> positions, Done done)
      : context_(context),
        positions_(std::move(positions)),
        lags_(positions_.size()),
        done_(std::move(done)) {}

 private:
  // Where a partition's first unread record is looked for. A step is followed only by later ones.
  enum class Step : uint8_t {
    kAtPosition,
    kAtLogStart,  // retention was faster, so the oldest record gives a lower bound of the lag
    kUnstable,    // no committed record is left, and an open transaction hides the others
    kPastEnd,     // that record is damaged, so only the refusal of a later offset names the end
  };

  void AskNext();
  void AskNextSoon();
  void Ask(size_t index, int64_t from, Step step);
  void OnAnswer(size_t index, int64_t from, Step step,
                const absl::StatusOr<v1::FetchResponse>& response);
  PartitionLag LagOf(const ReadPosition& position,
                     const absl::StatusOr<v1::FetchResponse>& response) const;

  const ServiceContext* const context_;
  const std::vector<ReadPosition> positions_;
  Mutex mu_;
  std::vector<PartitionLag> lags_ ABSL_GUARDED_BY(mu_);
  size_t asked_ ABSL_GUARDED_BY(mu_) = 0;
  size_t answered_ ABSL_GUARDED_BY(mu_) = 0;
  Done done_;  // called by the last answer
};

}  // namespace catamaran::broker
