#include "migrate/log_plan.h"

#include <algorithm>
#include <utility>

#include "base/error.h"
#include "base/text.h"
#include "migrate/plain_scan.h"
#include "migrate/votes.h"
#include "storage/recovery/scan.h"
#include "storage/segment/checkpoint_file.h"

namespace catamaran::migrate {
namespace {

using storage::kLogSuffix;
using storage::LogCheckpoint;
using storage::SegmentFileName;
using storage::SegmentName;

constexpr Offset kNeverSealed{INT64_MAX};

// As far as it can be read: to recovery, a bad sector in a small file is damage like any other.
absl::StatusOr<std::string> ReadSmallFile(FileSystem& fs, const std::string& path) {
  for (int tries = 0; tries < storage::kReadTriesBeforeChange; ++tries) {
    absl::StatusOr<std::string> file = ReadWholeFile(fs, path, storage::kCheckpointBytesMax);
    if (absl::IsNotFound(file.status())) break;
    if (ReasonOf(file.status()) != Reason::kStorageFailed) return file;
  }
  return "";
}

Offset StartOf(const LogCheckpoint& checkpoint) {
  const auto& epochs = checkpoint.epochs.entries();
  return epochs.empty() ? checkpoint.end : epochs.front().start_offset;
}

std::string EncodeSealed(FileSystem& fs, LogCheckpoint plain, const storage::LogKey& key) {
  storage::LogState state;
  state.key = key;
  state.end = plain.end;
  state.high_watermark = plain.high_watermark;
  for (const storage::CheckpointSegment& row : plain.segments)
    state.segments.push_back(row.ToSegment(fs, ""));
  if (!state.segments.empty()) {
    state.segments.back().index = std::move(plain.last_index);
    state.segments.back().aborted = std::move(plain.last_aborted);
  }
  state.epochs = std::move(plain.epochs);
  state.producers = std::move(plain.producers);
  state.transactions = std::move(plain.transactions);
  state.cleaned = std::move(plain.cleaned);
  return storage::EncodeLogCheckpoint(state);
}

// One PlanLog(). A plain file doesn't say whose it is, so it counts only if it can be from before
// the log began to seal.
class LogPlanner {
 public:
  LogPlanner(FileSystem& fs, const std::string& directory, const PlanOptions& options)
      : fs_(fs), options_(options) {
    plan_.directory = directory;
  }

  absl::StatusOr<std::optional<LogPlan>> Plan() {
    CATAMARAN_RETURN_IF_ERROR(List());
    CATAMARAN_ASSIGN_OR_RETURN(const auto history, ReadHistory(fs_, plan_.directory));
    CATAMARAN_ASSIGN_OR_RETURN(const bool has_owner, FindOwner(history));
    if (!has_owner) return std::nullopt;
    if (history.has_value() && history->key.partition == key_.partition && AdoptKey(history->key)) {
      if (history->is_converted() && !options_.takes_any) return std::nullopt;
      plan_.history = *history;
      plan_.has_history = true;
    }
    if (options_.takes_any) key_.sealed_from = kNeverSealed;
    CATAMARAN_RETURN_IF_ERROR(ReadCheckpoints());
    CATAMARAN_RETURN_IF_ERROR(ReadLogStart());
    CATAMARAN_RETURN_IF_ERROR(ScanSegments());
    const std::vector<BatchRun*> runs = Vote();
    const bool is_open = plan_.has_history && !plan_.history.is_converted();
    // Without its history, each start would scan a converted log again.
    const bool restores = options_.restores_history && knows_key_ && !plan_.segments.empty();
    if (!is_open && !restores && !HasPlainData()) return std::nullopt;
    if (!plan_.has_history) MakeHistory(runs);
    CATAMARAN_RETURN_IF_ERROR(SealFrames());
    CATAMARAN_RETURN_IF_ERROR(JudgeBindFiles(runs));
    return std::move(plan_);
  }

 private:
  using Proof = BatchRun::Proof;
  struct StoredCheckpoint {
    std::string_view name;
    LogCheckpoint content;
    bool is_plain = false;
  };

  // ---- the files ----

  absl::Status List() {
    CATAMARAN_ASSIGN_OR_RETURN(const std::vector<FileInfo> listing, fs_.List(plan_.directory));
    for (const FileInfo& file : listing) {
      if (file.is_directory) continue;
      sizes_[file.name] = file.size;
      if (auto name = storage::ParseSegmentFileName(file.name, kLogSuffix)) names_.push_back(*name);
      if (auto name = storage::ParseSegmentFileName(file.name, kBindSuffix))
        bound_.push_back(*name);
      if (file.name.ends_with(".bind.tmp")) plan_.obsolete.push_back(file.name);
    }
    plan_.has_set_aside = sizes_.contains(kSetAsideFile);
    std::sort(names_.begin(), names_.end());
    std::sort(bound_.begin(), bound_.end());
    return absl::OkStatus();
  }

  // 0 if it's missing.
  uint64_t SizeOf(const SegmentName& name, std::string_view suffix) const {
    const auto it = sizes_.find(SegmentFileName(name, suffix));
    return it == sizes_.end() ? 0 : it->second;
  }
  absl::StatusOr<std::string> Read(std::string_view name) const {
    if (!sizes_.contains(name)) return "";
    return ReadSmallFile(fs_, plan_.PathOf(name));
  }
  BindFile BindsOf(const SegmentName& name) const {
    return {fs_, plan_.PathOf(SegmentFileName(name, kBindSuffix)), SizeOf(name, kBindSuffix)};
  }

  // ---- whose they are ----

  absl::StatusOr<bool> FindOwner(const std::optional<storage::LogHistory>& history) {
    CATAMARAN_ASSIGN_OR_RETURN(const std::string file, Read(storage::kTopicIdFile));
    std::optional<TopicPartitionId> named;
    if (history.has_value()) named = history->key.partition;
    const bool has_own_history = options_.owner.has_value() && named == options_.owner->partition;
    if (const auto id = storage::DecodeTopicId(file); id.ok()) named = *id;
    key_ = {named.value_or(TopicPartitionId()), options_.salt, kNeverSealed};
    if (!options_.owner.has_value()) return named.has_value() || options_.is_inspected;

    const TopicPartitionId& expected = options_.owner->partition;
    bool is_expected = named == expected || has_own_history || options_.is_inspected;
    if (!is_expected) {
      CATAMARAN_ASSIGN_OR_RETURN(is_expected, HasBoundBatch(expected));
    }
    if (!is_expected && named.has_value()) return true;  // a former topic's
    key_.partition = expected;
    // A topic's id is random, so its remains need no checksum as a proof.
    is_nameless_ = !is_expected && !options_.owner->has_mark &&
                   !IsAlmost(file, storage::EncodeTopicId(expected));
    return true;
  }

  static bool IsAlmost(std::string_view file, std::string_view own) {
    const std::string_view id = *storage::DecodeFrame(storage::FileKind::kTopicId, own);
    const auto [wrong, right] = std::mismatch(file.begin(), file.end(), own.begin(), own.end());
    return file.find(id) != file.npos ||
           (file.size() == own.size() && std::equal(wrong + 1, file.end(), right + 1));
  }

  absl::StatusOr<bool> HasBoundBatch(const TopicPartitionId& partition) const {
    for (const SegmentName& name : names_) {
      storage::PooledFile log(fs_, plan_.PathOf(SegmentFileName(name, kLogSuffix)));
      storage::FileWindow window(log, kBatchHeaderBytes);
      CATAMARAN_ASSIGN_OR_RETURN(const std::string_view head, window.At(0, kBatchHeaderBytes));
      CATAMARAN_ASSIGN_OR_RETURN(const BindEntry entry, BindsOf(name).At(0));
      const absl::StatusOr<BatchHeader> header = ParseBatchHeader(head);
      if (header.ok() && entry.Binds(partition, *header, header->leader_epoch)) return true;
    }
    return false;
  }

  // With the salt that the log has so far.
  bool EndsSealed() const {
    if (names_.empty()) return false;
    return storage::EndsSealed(
        {.files = std::make_shared<storage::SegmentFiles>(fs_, plan_.directory, names_.back()),
         .key = key_,
         .end = Offset(INT64_MAX),
         .bytes = SizeOf(names_.back(), kLogSuffix),
         .purpose = storage::SegmentView::Purpose::kRecovery});
  }

  // False: the file with this key is another replica's.
  bool AdoptKey(const storage::LogKey& key) {
    if (key.salt != key_.salt && (knows_key_ || EndsSealed())) return false;
    if (!std::exchange(knows_key_, true)) key_ = {key_.partition, key.salt, key.sealed_from};
    return true;
  }

  // It reads batches, so ask only in doubt.
  bool HasLostHistory() const { return !plan_.has_history && (knows_key_ || EndsSealed()); }

  // ---- the small files ----

  absl::Status ReadCheckpoints() {
    CATAMARAN_ASSIGN_OR_RETURN(std::string start_file, Read(storage::kLogStartFile));
    if (std::string unsealed = storage::UnsealFrame(key_, start_file); !unsealed.empty())
      start_file = std::move(unsealed);
    const Offset start = storage::DecodeLogStart(start_file).value_or(Offset(0));
    for (std::string_view name : storage::kCheckpointFiles) {
      CATAMARAN_ASSIGN_OR_RETURN(const std::string file, Read(name));
      const std::string unsealed = storage::UnsealFrame(key_, file);
      const bool is_plain = unsealed.empty();
      absl::StatusOr<LogCheckpoint> found =
          storage::DecodeLogCheckpoint(is_plain ? file : unsealed);
      if (found.ok() && (is_plain ? MightBeOwn(*found, start) : AdoptKey(found->key)))
        checkpoints_.push_back({name, *std::move(found), is_plain});
    }
    return absl::OkStatus();
  }

  // A plain checkpoint doesn't say whose it is, and a former topic's must not move the log's start.
  bool MightBeOwn(const LogCheckpoint& plain, Offset log_start) const {
    if (plan_.has_history)
      return plain.end <= key_.sealed_from && StartOf(plain) <= plan_.history.plain_start;
    const auto& rows = plain.segments;
    const bool is_bound = !rows.empty() && SizeOf(rows.back().name(), kBindSuffix) >=
                                               rows.back().batches * kBindEntryBytes;
    return !is_nameless_ && ((is_bound && StartOf(plain) <= log_start) || !HasLostHistory());
  }

  absl::Status ReadLogStart() {
    CATAMARAN_ASSIGN_OR_RETURN(const std::string file, Read(storage::kLogStartFile));
    const absl::StatusOr<Offset> start = storage::DecodeLogStart(file);
    if (!start.ok() || is_nameless_ || (plan_.has_history && *start > plan_.history.plain_start))
      return absl::OkStatus();
    Offset known = names_.empty() ? *start : names_.front().base;
    if (!checkpoints_.empty()) known = StartOf(checkpoints_.front().content);
    // A sealed checkpoint is newer than any plain file of its log.
    const bool is_newer = !checkpoints_.empty() && !checkpoints_.front().is_plain;
    if (*start <= known || !(is_newer || HasLostHistory())) plain_start_ = *start;
    return absl::OkStatus();
  }

  // Whether it vouches for the epochs of the batches that it covers.
  absl::StatusOr<bool> Fits(const StoredCheckpoint& checkpoint) const {
    const LogCheckpoint& content = checkpoint.content;
    if (content.segments.empty()) return true;
    const storage::CheckpointSegment& last = content.segments.back();
    const uint64_t size = SizeOf(last.name(), kLogSuffix);
    if (size < last.bytes) return false;
    const bool is_untouched =
        checkpoint.name == storage::kCleanCheckpointFile && size == last.bytes;
    if (is_untouched || last.batches == 0) return true;
    const LeaderEpoch epoch = content.epochs.last_epoch();
    if (plan_.has_history && epoch <= plan_.history.latest_epoch)
      return plan_.history.epochs.At(content.end - 1) == epoch;
    CATAMARAN_ASSIGN_OR_RETURN(const BindEntry entry, BindsOf(last.name()).At(last.batches - 1));
    return entry.is_blank() || (entry.base_offset < content.end && entry.leader_epoch == epoch);
  }

  // ---- the segments ----

  absl::Status ScanSegments() {
    for (const StoredCheckpoint& each : checkpoints_) {
      CATAMARAN_ASSIGN_OR_RETURN(const bool fits, Fits(each));
      if (fits && fitting_ == nullptr) fitting_ = &each.content;
    }
    ScanFacts facts{.key = key_,
                    .history = plan_.has_history ? &plan_.history.epochs : nullptr,
                    .checkpoint = fitting_,
                    .takes_any = options_.takes_any};
    for (const SegmentName& name : names_) {
      if (name.base >= key_.sealed_from) break;
      storage::PooledFile log(fs_, plan_.PathOf(SegmentFileName(name, kLogSuffix)));
      BindFile binds = BindsOf(name);
      CATAMARAN_ASSIGN_OR_RETURN(SegmentPlan segment,
                                 ScanSegment(log, binds, name, SizeOf(name, kLogSuffix), facts));
      for (const BatchRun& run : segment.runs)
        facts.follows_lost_history |= run.proof == Proof::kSeal && !plan_.has_history;
      if (options_.on_scanned) options_.on_scanned(segment.bytes);
      plan_.segments.push_back(std::move(segment));
    }
    return absl::OkStatus();
  }

  // Returns the runs of the log: those of the newest generation of each segment.
  std::vector<BatchRun*> Vote() {
    std::vector<BatchRun*> runs;
    std::vector<SegmentPlan>& segments = plan_.segments;
    for (size_t i = 0; i < segments.size(); ++i) {
      if (i + 1 < segments.size() && segments[i + 1].name.base == segments[i].name.base) continue;
      for (BatchRun& run : segments[i].runs) runs.push_back(&run);
    }
    for (BatchRun* run : runs) {
      if (is_nameless_ && !run->is_proven()) run->proof = Proof::kRefused;
    }
    if (!options_.takes_any)
      RefuseOutvoted(runs, !options_.owner.has_value() || options_.owner->has_replicas);
    SpreadSyncedEnd(runs, fitting_ == nullptr ? Offset(0) : fitting_->end);
    for (SegmentPlan& segment : segments) {
      for (const BatchRun& run : segment.runs) {
        if (run.proof == Proof::kRefused) segment.Refuse(run.begin);
        plan_.needs_comparison |= run.gets_seals() && !run.is_proven();
      }
    }
    return runs;
  }

  bool HasPlainData() const {
    const auto is_plain = [](const StoredCheckpoint& each) { return each.is_plain; };
    const auto has_plain = [](const SegmentPlan& each) {
      return each.changes() || each.has_refused;
    };
    return !bound_.empty() || plain_start_.has_value() ||
           std::any_of(checkpoints_.begin(), checkpoints_.end(), is_plain) ||
           std::any_of(plan_.segments.begin(), plan_.segments.end(), has_plain);
  }

  // ---- what they become ----

  void MakeHistory(const std::vector<BatchRun*>& runs) {
    storage::LogHistory& history = plan_.history;
    history.plain_start = plain_start_.value_or(Offset(0));
    Offset plain_end(0);
    for (const StoredCheckpoint& each : checkpoints_) {
      if (!each.is_plain) continue;
      history.plain_start = std::max(history.plain_start, StartOf(each.content));
      plain_end = std::max(plain_end, each.content.end);
    }
    for (const SegmentPlan& segment : plan_.segments) {
      for (const BatchRun& run : segment.runs) {
        if (run.gets_seals()) plain_end = std::max(plain_end, run.end.offset);
      }
    }
    history.key = key_;
    // At least 1, or the log would count as converted with its first step.
    if (key_.sealed_from == kNeverSealed)
      history.key.sealed_from = std::max({plain_end, history.plain_start, Offset(1)});
    if (fitting_ != nullptr) history.epochs = fitting_->epochs;
    if (!options_.takes_any)
      ContinueEpochs(runs, fitting_ == nullptr ? Offset(0) : fitting_->end, &history.epochs);
    history.latest_epoch = history.epochs.last_epoch();
  }

  // The indexes of offsets and times could be any segment's, so the broker rebuilds them.
  absl::Status SealFrames() {
    const storage::LogKey& key = plan_.history.key;
    if (plain_start_.has_value()) {
      plan_.frames.emplace(storage::kLogStartFile,
                           storage::SealFrame(key, storage::EncodeLogStart(*plain_start_)));
    }
    for (StoredCheckpoint& each : checkpoints_) {
      if (each.is_plain)
        plan_.frames.emplace(each.name, EncodeSealed(fs_, std::move(each.content), key));
    }
    for (const SegmentPlan& segment : plan_.segments) {
      const std::string name = SegmentFileName(segment.name, storage::kAbortedSuffix);
      CATAMARAN_ASSIGN_OR_RETURN(std::string file, Read(name));
      if (!storage::DecodeFrame(storage::FileKind::kAbortedIndex, file).ok()) continue;
      plan_.frames[name] = storage::SealFrame(key, std::move(file), {segment.name, segment.bytes});
    }
    return absl::OkStatus();
  }

  // The entries of a refused batch stay: without them, the last release might serve it.
  absl::Status JudgeBindFiles(const std::vector<BatchRun*>& runs) {
    for (const SegmentName& name : bound_) {
      const auto segment = std::partition_point(plan_.segments.begin(), plan_.segments.end(),
                                                [&](auto& each) { return each.name < name; });
      if (segment == plan_.segments.end() || segment->name != name || !segment->has_refused)
        plan_.obsolete.push_back(SegmentFileName(name, kBindSuffix));
    }
    if (bound_.empty()) return absl::OkStatus();
    Offset end =
        std::max(plan_.history.plain_start, fitting_ == nullptr ? Offset(0) : fitting_->end);
    for (const BatchRun* run : runs) end = std::max(end, run->end.offset);
    CATAMARAN_ASSIGN_OR_RETURN(const BindEntry last, BindsOf(bound_.back()).Last());
    plan_.needs_comparison |= last.IsFor(last.base_offset) && last.base_offset >= end &&
                              (!knows_key_ || !plan_.segments.empty());
    return absl::OkStatus();
  }

  FileSystem& fs_;
  const PlanOptions& options_;
  LogPlan plan_;

  std::map<std::string, uint64_t, std::less<>> sizes_;  // of the files, by name
  std::vector<SegmentName> names_;                      // of the log files, ascending
  std::vector<SegmentName> bound_;                      // of the bind files
  storage::LogKey key_;
  bool knows_key_ = false;                     // from the history or a sealed checkpoint
  bool is_nameless_ = false;                   // only the metadata says whose it is
  std::vector<StoredCheckpoint> checkpoints_;  // that might be its own, the newest first
  const LogCheckpoint* fitting_ = nullptr;     // among them
  std::optional<Offset> plain_start_;          // in a plain file that counts
};

}  // namespace

std::string LogPlan::PathOf(std::string_view name) const { return Cat(directory, "/", name); }

std::string LogPlan::ConvertedHistory() const {
  storage::HistoryEnd end;
  return storage::EncodeHistory({history.key, history.latest_epoch, history.epochs}, &end);
}

absl::StatusOr<std::optional<storage::LogHistory>> ReadHistory(FileSystem& fs,
                                                               const std::string& directory) {
  CATAMARAN_ASSIGN_OR_RETURN(const std::string file,
                             ReadSmallFile(fs, Cat(directory, "/", storage::kHistoryFile)));
  storage::HistoryEnd end;
  absl::StatusOr<storage::LogHistory> history = storage::DecodeHistory(file, &end);
  return history.ok() ? std::optional(*std::move(history)) : std::nullopt;
}

absl::StatusOr<std::optional<LogPlan>> PlanLog(FileSystem& fs, const std::string& directory,
                                               const PlanOptions& options) {
  return LogPlanner(fs, directory, options).Plan();
}

}  // namespace catamaran::migrate
