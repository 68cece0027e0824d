// The loop of read, process and write. It calls Poll again only after the transactions of the last
// Poll have succeeded, and otherwise ends the consumer. So the consumer's own commits pass only
// what the handler doesn't get: markers, aborted records, and gaps that on_gap has got.
#include <cstdio>
#include <set>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "base/mutex.h"
#include "base/random.h"
#include "client/core/options.h"
#include "client/member/backoff.h"
#include "client/writer.h"

namespace catamaran::client {
namespace {

constexpr Duration kStopCheckInterval = std::chrono::milliseconds(100);
constexpr core::BackoffOptions kNewStartPause = {std::chrono::milliseconds(50),
                                                 std::chrono::seconds(1)};
// A writer's name has at most 249 bytes: the group, a dot and a UUID.
constexpr size_t kGroupInWriterBytesMax = 249 - 1 - 36;

// Whether a new consumer and a new writer can get past the error.
bool NeedsNewStart(const absl::Status& error) {
  const Reason reason = ReasonOf(error);
  return reason == Reason::kVersionMismatch || reason == Reason::kFencedMemberEpoch ||
         reason == Reason::kUnknownMember || IsRetriable(reason) ||
         OutcomeOf(error) == Outcome::kUnknown;
}

// The first records, at least one, that have at most `bytes_max` bytes together.
std::span<const ConsumedRecord> FirstBunch(std::span<const ConsumedRecord> records,
                                           size_t bytes_max) {
  size_t bytes = 0;
  for (size_t i = 0; i < records.size(); ++i) {
    bytes += records[i].key.value_or("").size() + records[i].value.value_or("").size();
    for (const RecordHeader& header : records[i].headers) {
      bytes += header.key.size() + header.value.value_or("").size();
    }
    if (i > 0 && bytes > bytes_max) return records.first(i);
  }
  return records;
}

class ProcessLoop {
 public:
  ProcessLoop(const ClientOptions& client, const ProcessOptions& options,
              const ProcessHandler& handler)
      : client_(client), options_(options), handler_(handler) {}

  absl::Status Run() {
    while (!ShouldStop()) {
      const absl::Status status = RunOneMember();
      if (status.ok() || handler_failed_ || !NeedsNewStart(status)) return status;
      Warn(absl::StrCat("starts again at its committed offsets. Cause: ", status.message()));
      Mutex mu;
      MutexLock lock(&mu);
      CondVar().WaitFor(&mu, core::BackoffAfter(kNewStartPause, ++failures_, random_));
    }
    return absl::OkStatus();
  }

 private:
  absl::Status RunOneMember() {
    const std::string name = !options_.writer.empty()
                                 ? options_.writer
                                 : absl::StrCat(options_.group.substr(0, kGroupInWriterBytesMax),
                                                ".", random_.NextUuid().ToString());
    CATAMARAN_ASSIGN_OR_RETURN(const auto writer,
                               Writer::Open(client_, name, options_.compression));
    CATAMARAN_ASSIGN_OR_RETURN(const auto consumer, GroupConsumer::Create(client_, options_));
    while (!ShouldStop()) {
      CATAMARAN_ASSIGN_OR_RETURN(const PolledRecords polled,
                                 consumer->Poll(kStopCheckInterval, options_.records_max));
      for (const ReadGap& gap : polled.gaps()) {
        if (gap.cause == ReadGap::Cause::kLost) rewound_.insert(gap.partition);
      }
      CATAMARAN_RETURN_IF_ERROR(Handle(polled, *consumer, *writer));
    }
    consumer->Close();
    return absl::OkStatus();
  }

  absl::Status Handle(const PolledRecords& polled, const GroupConsumer& consumer, Writer& writer) {
    for (std::span<const ConsumedRecord> rest = polled.records(); !rest.empty();) {
      const std::span<const ConsumedRecord> bunch = FirstBunch(rest, options_.bytes_max);
      rest = rest.subspan(bunch.size());
      const absl::StatusOr<std::vector<WriterRecord>> results = handler_(bunch);
      handler_failed_ = !results.ok();
      CATAMARAN_RETURN_IF_ERROR(results.status());
      CATAMARAN_ASSIGN_OR_RETURN(TransactionProgress progress, consumer.ProgressAfter(bunch));
      for (ProcessedRecords& processed : progress.partitions) {
        if (rewound_.erase(processed.partition) > 0) processed.first_offset.reset();
      }
      CATAMARAN_RETURN_IF_ERROR(writer.Transact(*results, progress).status());
      failures_ = 0;
    }
    return absl::OkStatus();
  }

  bool ShouldStop() const { return options_.should_stop && options_.should_stop(); }

  void Warn(const std::string& what) const {
    const std::string text = absl::StrCat("A member of the group ", options_.group, " ", what);
    if (options_.on_warning) return options_.on_warning(text);
    std::fprintf(stderr, "catamaran: %s\n", text.c_str());
  }

  const ClientOptions& client_;
  const ProcessOptions& options_;
  const ProcessHandler& handler_;
  Random random_{RandomSeedFromSystem()};
  // Their logs have lost their end, so their next records are below the committed offset.
  std::set<TopicPartition> rewound_;
  int failures_ = 0;  // since the last committed transaction
  bool handler_failed_ = false;
};

}  // namespace

absl::Status Process(const ClientOptions& client_options, const ProcessOptions& options,
                     const ProcessHandler& handler) {
  CATAMARAN_RETURN_IF_ERROR(core::ValidateGroupConsumerOptions(options));
  return ProcessLoop(client_options, options, handler).Run();
}

}  // namespace catamaran::client
