// Reads all of a partition's chunks for `catamaran tier verify`, a few seconds at a time.
#include "base/error.h"
#include "base/join.h"
#include "broker/tier/lead/jobs.h"

namespace catamaran::broker::tier {
namespace {

constexpr size_t kChunksCheckedAtATime = 8;
constexpr size_t kUnreadableShownMax = 100;
constexpr Duration kCheckStepTime = std::chrono::seconds(3);

// One step of a verification. It goes past the cache, and past each piece that it can't read. It
// fails only if the whole bucket does. Its requests own it.
class ChunkCheck : public Steps<ChunkCheck> {
 public:
  ChunkCheck(TierContext* context, const LedLog& log, Offset from, Result<TierVerification> done)
      : context_(context),
        cursor_(std::make_shared<Cursor>(context, nullptr, log.partition, *log.state)),
        result_{std::clamp(from, log.state->start, log.state->end()),
                std::max(log.state->end(), log.state->damaged_to),
                std::max(log.state->released, log.local_start)},
        done_(std::move(done)) {}

  void Start() { Bucket(context_).CheckMarker(Step(&ChunkCheck::Collect)); }
  void Fail(const absl::Status& error) { done_(error); }

 private:
  struct Looked {
    Row row;              // a chunk, or a page that can't be read
    absl::Status status;  // of its download
  };

  void Collect() {
    const bool has_large = !rows_.empty() && rows_.back().row.bytes > kUsualBatchBytesMax;
    if (rows_.size() == kChunksCheckedAtATime || has_large) return Load();
    const auto visit = [this](const Row& row) {
      return row.end <= result_.next ? Visit::kSkip : Visit::kEnter;
    };
    cursor_->Next(visit,
                  [this, self = shared_from_this()](const absl::StatusOr<std::optional<Row>>& row) {
                    if (row.ok() && !row->has_value()) return Load();
                    rows_.push_back({cursor_->row(), row.status()});
                    row.ok() ? Collect() : Load();
                  });
  }

  void Load() {
    if (rows_.empty()) return Finish();
    const auto join = Join<absl::Status>::Of(rows_.size(), {}, Step(&ChunkCheck::OnLoaded));
    for (Looked& each : rows_) {
      Result<PieceRef> note = [join, &each](const absl::StatusOr<PieceRef>& chunk) {
        join->Add([&](absl::Status&) { each.status = chunk.status(); });
      };
      each.status.ok() ? cursor_->Load(each.row, std::move(note)) : note(each.status);
    }
  }

  // Past the manifest's end are only uploads that the metadata has lost, as in a rollback.
  void Finish() {
    if (result_.next < result_.end)
      result_.unreadable.push_back(
          {{result_.next, result_.end},
           MakeError(Reason::kCorruptLog, "The manifest lacks these records.")});
    result_.next = result_.end;
    done_(std::move(result_));
  }

  // If the marker can be read, an error is the object's own, as when it's archived.
  void OnLoaded() {
    const bool has_failed = std::any_of(rows_.begin(), rows_.end(), [](const Looked& each) {
      return !each.status.ok() && !LossOf(each.status);
    });
    has_failed ? Bucket(context_).CheckMarker(Step(&ChunkCheck::Count)) : Count();
  }

  void Count() {
    for (const Looked& each : std::exchange(rows_, {})) {
      if (each.status.ok()) {
        result_.intact_bytes += each.row.bytes;
      } else {
        result_.unreadable.push_back({{result_.next, each.row.end}, each.status});
      }
      result_.next = each.row.end;
    }
    const bool is_full = result_.unreadable.size() + kChunksCheckedAtATime > kUnreadableShownMax;
    is_full || context_->Now() >= until_ ? done_(std::move(result_)) : Collect();
  }

  TierContext* const context_;
  const MonotonicTime until_ = context_->Now() + kCheckStepTime;
  const std::shared_ptr<Cursor> cursor_;
  TierVerification result_;
  Result<TierVerification> done_;
  std::vector<Looked> rows_;  // they follow `result_.next`
};

}  // namespace

void CheckChunks(TierContext* context, const LedLog& log, Offset from,
                 Result<TierVerification> done) {
  std::make_shared<ChunkCheck>(context, log, from, std::move(done))->Start();
}

}  // namespace catamaran::broker::tier
