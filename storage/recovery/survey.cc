#include "storage/recovery/survey.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "base/error.h"
#include "storage/log/generation.h"
#include "storage/log/torn_ends.h"
#include "storage/recovery/checkpoint_fit.h"
#include "storage/salt.h"
#include "storage/segment/checkpoint_file.h"

namespace catamaran::storage {
namespace {

// One SurveyLog(), on the thread of its job. It goes from the most certain to the least: whose the
// directory is, where the log starts, which checkpoint fits, which files that one names, and what
// is in the later ones.
class Surveyor {
 public:
  Surveyor(LogDirectory directory, const LogConfig& config, const LoadOptions& options)
      : survey_{std::move(directory)}, config_(config), options_(options) {}

  absl::StatusOr<LogSurvey> Run();

 private:
  const LogHistory* history() const { return survey_.history ? &*survey_.history : nullptr; }

  absl::Status ReadHistory();
  bool IsOwnSalt(uint32_t salt) const;
  absl::Status ReadLogStart();
  void CompleteLogStart(const LogCheckpoint& checkpoint);
  absl::StatusOr<std::optional<LogCheckpoint>> ReadCheckpoint(std::string_view name) const;
  absl::StatusOr<std::optional<LogCheckpoint>> FindCheckpoint();
  void AdoptCheckpoint(LogCheckpoint checkpoint);

  absl::Status SortOutUnlisted(const LogCheckpoint& checkpoint);
  absl::Status SortOutOlderGenerations();
  absl::Status SortOut(const SegmentName& name, const SegmentName& instead);
  absl::Status SortOutDeleted(const SegmentName& name);
  void AddStray(Stray stray);

  absl::StatusOr<LogScan> ScanTail();
  absl::Status SkipDeletedBreaks(LogScan& scan);
  absl::Status JudgeTail();

  LogSurvey survey_;
  const LogDirectory& directory_ = survey_.directory;
  LogState& state_ = survey_.checked;
  const LogConfig& config_;
  LoadOptions options_;
  bool knows_salt_ = false;           // from the history or a checkpoint
  std::vector<SegmentName> members_;  // the segments that aren't sorted out, ascending
};

absl::StatusOr<LogSurvey> Surveyor::Run() {
  state_.key = {directory_.identity().partition, config_.salt};
  if (directory_.sizes().empty()) return std::move(survey_);
  if (config_.is_aside) state_.key.salt = ReadSalt(directory_.fs()).value_or(0);
  CATAMARAN_RETURN_IF_ERROR(ReadHistory());
  CATAMARAN_RETURN_IF_ERROR(CheckConverted(directory_, history()));
  CATAMARAN_ASSIGN_OR_RETURN(
      survey_.ownership,
      FindOwnership(directory_, {.key = state_.key,
                                 .has_history = history() != nullptr,
                                 .was_stored_here = options_.synced_before > Offset(0)}));
  survey_.is_suspect = survey_.ownership == Ownership::kBlank;
  if (survey_.ownership == Ownership::kUnused || survey_.is_suspect) return std::move(survey_);

  survey_.is_suspect = directory_.Has(kCutFile);
  knows_salt_ = history() != nullptr;
  if (knows_salt_) state_.key = history()->key;
  for (const auto& [name, size] : directory_.sizes()) {
    if (ParseSegmentFileName(name, Cat(kLogSuffix, kUnfinishedSuffix)).has_value())
      survey_.unfinished_files.push_back(name);
    state_.has_torn_ends |= ParseTornFileName(name).has_value();
  }
  CATAMARAN_RETURN_IF_ERROR(ReadLogStart());
  CATAMARAN_ASSIGN_OR_RETURN(std::optional<LogCheckpoint> checkpoint, FindCheckpoint());
  const bool is_untouched = state_.clean_on_disk && EndsAsCheckpoint(directory_, *checkpoint);
  members_ = directory_.segments();
  if (checkpoint.has_value()) CATAMARAN_RETURN_IF_ERROR(SortOutUnlisted(*checkpoint));
  CATAMARAN_RETURN_IF_ERROR(SortOutOlderGenerations());
  if (checkpoint.has_value()) {
    AdoptCheckpoint(*std::move(checkpoint));
  } else {
    state_.end = state_.log_start;
    const Offset first = members_.empty() ? state_.log_start : members_.front().base;
    state_.lacks_producers = std::min(first, state_.log_start) > Offset(0);
  }
  if (!is_untouched) {
    CATAMARAN_RETURN_IF_ERROR(JudgeTail());
  } else if (!state_.segments.empty() && state_.end < state_.log_start) {
    return directory_.Refusal("it ends before its log start offset.");
  }
  if (config_.is_aside && !survey_.strays.empty())
    return directory_.Refusal("two of its segments have the same offsets.");
  return std::move(survey_);
}

// ---- the small files ----

absl::Status Surveyor::ReadHistory() {
  const uint64_t size = std::min<uint64_t>(directory_.SizeOf(kHistoryFile), kFramedFileBytesMax);
  if (size == 0) return absl::OkStatus();
  PooledFile file(directory_.fs(), directory_.PathOf(kHistoryFile));
  FileWindow window(file, size, size, kReadTriesBeforeChange);
  CATAMARAN_ASSIGN_OR_RETURN(const std::string_view bytes, window.At(0, size));
  absl::StatusOr<LogHistory> found = DecodeHistory(bytes, &state_.history.end);
  if (!found.ok() || found->key.partition != state_.key.partition) return absl::OkStatus();
  if (IsOwnSalt(found->key.salt)) survey_.history = *std::move(found);
  return absl::OkStatus();
}

// A log has another salt than its data directory if it was moved here. But if the directory's salt
// proves a batch, only the file with that other salt is from another replica or a former disk.
bool Surveyor::IsOwnSalt(uint32_t salt) const {
  if (salt == state_.key.salt) return true;
  const std::vector<SegmentName>& all = directory_.segments();
  return !knows_salt_ && (all.empty() || !EndsSealed(directory_.ViewOf(all.back(), state_.key)));
}

absl::Status Surveyor::ReadLogStart() {
  if (!directory_.Has(kLogStartFile)) return absl::OkStatus();
  CATAMARAN_ASSIGN_OR_RETURN(std::string file, directory_.ReadSmallFile(kLogStartFile));
  const auto log_start = DecodeLogStart(UnsealFrame(state_.key, std::move(file)));
  if (log_start.ok()) state_.log_start = *log_start;
  survey_.has_log_start_file = log_start.ok();
  return absl::OkStatus();
}

// Only a deletion moves the log start, never a missing segment. If `log-start` is lost or older,
// the checkpoint says how far deletions had come.
void Surveyor::CompleteLogStart(const LogCheckpoint& checkpoint) {
  const auto& rows = checkpoint.segments;
  const auto& epochs = checkpoint.epochs.entries();
  const bool is_known = survey_.has_log_start_file || survey_.must_store_log_start;
  Offset start = std::max(state_.log_start, rows.empty() ? checkpoint.end : rows.front().base);
  if (!is_known && !epochs.empty()) start = std::max(start, epochs.front().start_offset);
  if (start == state_.log_start) return;
  state_.log_start = start;
  survey_.has_log_start_file = false;
  survey_.must_store_log_start = true;
}

// None if it's damaged, which only makes the scan longer.
absl::StatusOr<std::optional<LogCheckpoint>> Surveyor::ReadCheckpoint(std::string_view name) const {
  auto file = ReadWholeFile(directory_.fs(), directory_.PathOf(name), kCheckpointBytesMax);
  const bool lacks_descriptor = ReasonOf(file.status()) == Reason::kLimitExceeded &&
                                directory_.SizeOf(name) <= kCheckpointBytesMax;
  if (lacks_descriptor) return file.status();  // that's temporary
  if (!file.ok()) return std::nullopt;
  auto checkpoint = DecodeLogCheckpoint(UnsealFrame(state_.key, *std::move(file)));
  if (!checkpoint.ok() || !IsOwnSalt(checkpoint->key.salt)) return std::nullopt;
  return *std::move(checkpoint);
}

// The newest one that fits. One that doesn't still shows what the log once had.
absl::StatusOr<std::optional<LogCheckpoint>> Surveyor::FindCheckpoint() {
  for (std::string_view name : kCheckpointFiles) {
    if (!directory_.Has(name)) continue;
    CATAMARAN_ASSIGN_OR_RETURN(std::optional<LogCheckpoint> found, ReadCheckpoint(name));
    if (found.has_value()) {
      if (!std::exchange(knows_salt_, true))
        state_.key = {state_.key.partition, found->key.salt, found->key.sealed_from};
      CompleteLogStart(*found);
      const bool is_clean = name == kCleanCheckpointFile;
      const CheckpointContext log{state_.key, state_.log_start, history(),
                                  is_clean && EndsAsCheckpoint(directory_, *found)};
      CATAMARAN_ASSIGN_OR_RETURN(const CheckpointFit fit, FitOf(directory_, *found, log));
      if (fit == CheckpointFit::kFits) {
        state_.clean_on_disk = is_clean;
        return found;
      }
      survey_.is_suspect |= fit == CheckpointFit::kEndIsGone;
      const Offset committed = found->high_watermark;
      state_.once_committed =
          std::max(state_.once_committed, {found->epochs.At(committed - 1), committed});
      options_.synced_before = std::max(options_.synced_before, found->end);
    }
    survey_.unfit_checkpoints.push_back(name);
  }
  return std::nullopt;
}

void Surveyor::AdoptCheckpoint(LogCheckpoint checkpoint) {
  for (const CheckpointSegment& row : checkpoint.segments) {
    const bool is_last = &row == &checkpoint.segments.back();
    if (row.end <= state_.log_start && !absl::c_binary_search(members_, row.name())) continue;
    state_.segments.push_back(row.ToSegment(directory_.fs(), directory_.identity().directory));
    state_.segments.back().finished = !is_last;
    // The checkpoint has all that lost batches did to the log's state, so a scrub can repair them.
    if (directory_.SizeOf(row.name()) < row.bytes && row.end > state_.log_start)
      state_.Suspect(std::max(row.base, state_.log_start), row.end);
  }
  if (!state_.segments.empty()) {
    state_.segments.back().index = std::move(checkpoint.last_index);
    state_.segments.back().aborted = std::move(checkpoint.last_aborted);
  }
  state_.epochs = std::move(checkpoint.epochs);
  state_.producers = std::move(checkpoint.producers);
  state_.transactions = std::move(checkpoint.transactions);
  state_.cleaned = std::move(checkpoint.cleaned);
  state_.undecided = std::move(checkpoint.undecided);
  state_.unseen = std::move(checkpoint.unseen);
  state_.end = state_.recovery_end = checkpoint.end;
  state_.high_watermark = checkpoint.high_watermark;
}

// ---- files that aren't the log's ----

// Below its end, a checkpoint that fits names all of the log's files.
absl::Status Surveyor::SortOutUnlisted(const LogCheckpoint& checkpoint) {
  const std::vector<CheckpointSegment>& rows = checkpoint.segments;
  for (const SegmentName& name : std::exchange(members_, {})) {
    const bool is_later =
        rows.empty() || (name.base >= checkpoint.end && name.base > rows.back().base);
    if (is_later || name == rows.back().name()) {
      members_.push_back(name);
      continue;
    }
    // The listed segment that has this one's first offset, or the first one.
    const auto row = std::partition_point(rows.begin(), rows.end() - 1,
                                          [&](const auto& each) { return each.end <= name.base; });
    if (row->name() != name) {
      CATAMARAN_RETURN_IF_ERROR(SortOut(name, row->name()));
    } else if (row->end <= state_.log_start) {
      CATAMARAN_RETURN_IF_ERROR(SortOutDeleted(name));
    } else {
      members_.push_back(name);
    }
  }
  return absl::OkStatus();
}

// Where no checkpoint decides, the newest generation of each base offset counts. A compacted
// segment gets its name only when it's complete, so it's as good as those that it was made from.
absl::Status Surveyor::SortOutOlderGenerations() {
  for (const SegmentName& name : std::exchange(members_, {})) {
    if (!members_.empty() && members_.back().base == name.base) {
      CATAMARAN_RETURN_IF_ERROR(SortOut(members_.back(), name));
      members_.pop_back();
    }
    members_.push_back(name);
  }
  return absl::OkStatus();
}

// The log has the segment `instead` for the first offset of this file. A swap explains that if
// compaction has written the newer one of the two, and that one reaches as far as the other.
absl::Status Surveyor::SortOut(const SegmentName& name, const SegmentName& instead) {
  if (!IsAppended(name) && name.generation > instead.generation) {
    survey_.leftovers.push_back({name, Cause::kUnfinished});
    return absl::OkStatus();
  }
  const SegmentView file = directory_.ViewOf(name, state_.key);
  CATAMARAN_ASSIGN_OR_RETURN(const Offset end, EndOfBatches(file));
  if (!IsAppended(instead) && name.generation < instead.generation) {
    CATAMARAN_ASSIGN_OR_RETURN(const Offset compacted_to,
                               EndOfBatches(directory_.ViewOf(instead, state_.key)));
    if (end <= compacted_to) {
      survey_.leftovers.push_back({name, Cause::kCompacted});
      return absl::OkStatus();
    }
  }
  AddStray({file.files, end});
  return absl::OkStatus();
}

// The log has deleted this segment. Only the batches in its file show that they are deleted, too.
absl::Status Surveyor::SortOutDeleted(const SegmentName& name) {
  const SegmentView file = directory_.ViewOf(name, state_.key);
  CATAMARAN_ASSIGN_OR_RETURN(const Offset end, EndOfBatches(file));
  AddStray({file.files, end});
  return absl::OkStatus();
}

// An empty file is no stray, and a power failure can bring a deleted one back.
void Surveyor::AddStray(Stray stray) {
  const SegmentName& name = stray.files->name;
  const bool is_whole = !stray.cut_at.has_value();
  if (is_whole && directory_.SizeOf(name) == 0) {
    survey_.leftovers.push_back({name, Cause::kNoBatch});
  } else if (is_whole && std::max(stray.end, name.base + 1) <= state_.log_start) {
    survey_.leftovers.push_back({name, Cause::kDeleted});
  } else {
    survey_.strays.push_back(std::move(stray));
  }
}

// ---- the tail ----

absl::StatusOr<LogScan> Surveyor::ScanTail() {
  std::vector<SegmentView> segments;
  IndexEntry from;
  if (!state_.segments.empty()) {
    const Segment& last = state_.segments.back();
    segments.push_back(directory_.ViewOf(last.files, state_.key));
    from = {last.end, last.bytes, last.batches};
  } else if (!members_.empty()) {
    from.offset = members_.front().base;
    const Offset first = std::min(from.offset, state_.log_start);
    // The checkpoint is an older one, and the segments after it were deleted.
    if (first > state_.end) state_.StartOverAt(first);
    state_.end = state_.recovery_end = first;
  }
  for (const SegmentName& name : members_) {
    if (segments.empty() || name.base > segments.back().base())
      segments.push_back(directory_.ViewOf(name, state_.key));
  }
  return ScanLog(std::move(segments), from, survey_.history.value_or(LogHistory()));
}

// A crash can bring back some deleted segments, and not others. The log then begins behind the
// last such break.
absl::Status Surveyor::SkipDeletedBreaks(LogScan& scan) {
  Offset first(0);
  for (const SegmentView& segment : scan.segments) {
    if (segment.base() <= state_.log_start) first = segment.base();
  }
  const auto is_break = [first](const Stretch& each) {
    return each.segment < first && !each.has_batches();
  };
  if (absl::c_none_of(scan.stretches, is_break)) return absl::OkStatus();
  for (const SegmentView& segment : scan.segments) {
    if (segment.base() < first) CATAMARAN_RETURN_IF_ERROR(SortOutDeleted(segment.files->name));
  }
  std::erase_if(scan.stretches, [first](const Stretch& each) { return each.segment < first; });
  std::erase_if(scan.segments, [first](const SegmentView& each) { return each.base() < first; });
  state_.StartOverAt(first);
  return absl::OkStatus();
}

absl::Status Surveyor::JudgeTail() {
  CATAMARAN_ASSIGN_OR_RETURN(LogScan scan, ScanTail());
  CATAMARAN_RETURN_IF_ERROR(SkipDeletedBreaks(scan));
  // The last epoch of deleted records needn't be that of the next one's predecessor.
  const LogMark checked{state_.segments.empty() ? kNoLeaderEpoch : state_.epochs.last_epoch(),
                        state_.end};
  Tail tail{std::move(scan.segments),
            DecideRecovery({.checked = checked,
                            .history = history(),
                            .synced_before = options_.synced_before,
                            .log_start = state_.log_start,
                            .ends_there = options_.ends_there,
                            .has_replicas = config_.keeps_behind_breaks},
                           scan.stretches),
            state_.end};
  const RecoveryPlan& plan = tail.plan;
  if (const std::optional<Stretch>& cause = plan.refused; cause.has_value()) {
    if (cause->kind == Stretch::Kind::kUnreadable) return scan.read_error;
    return directory_.Refusal(Cat("the batch at offset ", cause->begin.offset.value(), ", byte ",
                                  cause->begin.position, " of segment ", cause->segment.value(),
                                  ", is damaged, but valid batches follow it."));
  }
  if (!plan.kept.empty()) tail.end = plan.kept.back().end.offset;
  if (config_.is_aside && plan.Applies(RecoveryRule::kKeptTail)) {
    return directory_.Refusal(
        Cat("its batches from offset ", tail.end.value(), " on don't continue it."));
  }

  for (const SegmentName& name : scan.merged)
    survey_.leftovers.push_back({name, Cause::kCompacted});
  const size_t unlisted = survey_.strays.size();
  for (Stray& stray : scan.strays) AddStray(std::move(stray));
  const bool has_overlap = survey_.strays.size() > unlisted;
  const bool has_later_segments = !tail.segments.empty() && tail.segments.back().base() > tail.end;
  const bool has_only_deleted =
      tail.end < state_.log_start && !(plan.kept.empty() && state_.segments.empty());
  survey_.is_suspect |= plan.shows_loss() || has_overlap || has_later_segments || has_only_deleted;
  survey_.tail = std::move(tail);
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<LogSurvey> SurveyLog(FileSystem& fs, const LogIdentity& identity,
                                    const LogConfig& config, const LoadOptions& options) {
  CATAMARAN_ASSIGN_OR_RETURN(LogDirectory directory, LogDirectory::List(fs, identity));
  return Surveyor(std::move(directory), config, options).Run();
}

}  // namespace catamaran::storage
