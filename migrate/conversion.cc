#include "migrate/conversion.h"

#include <algorithm>
#include <utility>

#include "base/error.h"
#include "base/text.h"
#include "migrate/bind_file.h"
#include "migrate/sealed_view.h"
#include "storage/aside.h"
#include "storage/log/aside_copy.h"
#include "storage/log/inspection.h"
#include "storage/salt.h"

namespace catamaran::migrate {
namespace {

// A thread takes so many logs at a time, which share their syncs.
constexpr size_t kLogsTogetherMax = 512;
constexpr uint64_t kSmallFilesBytes = 4 * storage::kDiskBlockBytes;  // of one log

// "orders-3"
bool IsPartitionDirectory(const FileInfo& entry) {
  const size_t dash = entry.name.find_last_not_of("0123456789");
  return entry.is_directory && dash != entry.name.npos && dash + 1 < entry.name.size() &&
         entry.name[dash] == '-';
}

absl::Status CannotConvert(std::string_view what, const absl::Status& cause) {
  const Reason reason =
      ReasonOf(cause) == Reason::kStorageFull ? Reason::kStorageFull : Reason::kStorageFailed;
  return MakeError(
      reason, Cat(what, " can't be converted to this version's format: ", FromAbsl(cause.message()),
                  " No record was lost. The next start continues. Until the upgrade is finalized, "
                  "version 0.5.0 opens the data directory, too."));
}

absl::Status Touch(FileSystem& fs, const LogPlan& log, std::string_view name) {
  CATAMARAN_RETURN_IF_ERROR(fs.Open(log.PathOf(name), OpenMode::kCreate).status());
  return fs.SyncDirectory(log.directory);
}

// Zeros in its place would make a read error final that might pass.
absl::Status CheckReadable(const LogPlan& log) {
  for (const SegmentPlan& segment : log.segments) {
    if (segment.read_error.ok()) continue;
    return MakeError(
        Reason::kStorageFailed,
        Cat(FromAbsl(segment.read_error.message()), " If the disk has a bad sector, replace ",
            SegmentFileName(segment.name, storage::kLogSuffix),
            " with a copy that has zeros there, and the same size: 'dd conv=noerror,sync' and then "
            "'truncate --reference' make one."));
  }
  return absl::OkStatus();
}

}  // namespace

// ---- on the executor ----

void Conversion::Start(absl::AnyInvocable<void(absl::Status)> done) {
  done_ = std::move(done);
  RunOn(1, &Conversion::List, &Conversion::AfterListing);
}

double Conversion::progress() const {
  return std::min(1.0, static_cast<double>(work_done_) / std::max<double>(work_, 1));
}

void Conversion::RunOn(int threads, absl::Status (Conversion::*work)(),
                       void (Conversion::*next)()) {
  {
    MutexLock lock(&mu_);
    taken_ = 0;
  }
  const auto job = [this, work] {
    const absl::Status status = (this->*work)();
    MutexLock lock(&mu_);
    failure_.Update(status);
  };
  const auto ended = [this, next] {
    if (--running_ > 0) return;
    bool has_failed = false;
    {
      MutexLock lock(&mu_);
      has_failed = !failure_.ok();
    }
    has_failed ? Finish() : (this->*next)();
  };
  running_ = threads;
  for (int i = 0; i < threads; ++i)
    options_.pool->Submit(IoLane::kOldRead, job, options_.executor, ended);
}

void Conversion::AfterListing() {
  if (logs_.empty()) return Finish();
  RunOn(options_.threads, &Conversion::Survey, &Conversion::AfterSurvey);
}

void Conversion::AfterSurvey() {
  std::erase_if(logs_, [](const Candidate& log) { return log.is_done; });
  if (logs_.empty()) return Finish();
  RunOn(1, &Conversion::Measure, &Conversion::AfterMeasuring);
}

void Conversion::AfterMeasuring() {
  size_t count = 0;
  uint64_t bytes = 0;
  uint64_t largest = 0;
  for (const Candidate& log : logs_) {
    work_ += 2 * log.bytes;
    if (!log.is_sure) continue;
    ++count;
    bytes += log.bytes;
    largest = std::max(largest, log.largest);
  }
  const uint64_t small = std::min(bytes + count * kSmallFilesBytes, kUncommittedBytesMax);
  const uint64_t spare = std::max(largest, small) + kSmallFilesBytes;  // for each thread
  if (count > 0 && free_bytes_ < spare) {
    return std::exchange(done_, nullptr)(MakeError(
        Reason::kStorageFull,
        Cat("This version converts the logs in the data directory once, one segment after another. "
            "That needs ",
            (spare >> 20) + 1, " MiB of free disk space, but the disk has only ", free_bytes_ >> 20,
            " MiB. Make room, or enlarge the disk. Until the upgrade is finalized, version 0.5.0 "
            "opens the data directory, too, and can delete topics.")));
  }
  if (count > 0 && options_.on_begin) options_.on_begin(count, bytes);
  const auto threads = std::clamp<uint64_t>(free_bytes_ / spare, 1, options_.threads);
  RunOn(static_cast<int>(threads), &Conversion::Convert, &Conversion::Finish);
}

void Conversion::Finish() {
  absl::Status status;
  {
    MutexLock lock(&mu_);
    status = failure_;
  }
  std::exchange(done_, nullptr)(std::move(status));
}

// ---- on the pool ----

absl::Status Conversion::List() {
  FileSystem& fs = *options_.fs;
  CATAMARAN_ASSIGN_OR_RETURN(const std::vector<FileInfo> root, fs.List(""));
  for (const FileInfo& entry : root) {
    if (IsPartitionDirectory(entry)) logs_.push_back({entry.name});
    if (!entry.is_directory || entry.name != storage::kAsideDirectory) continue;
    CATAMARAN_ASSIGN_OR_RETURN(const std::vector<FileInfo> places, fs.List(entry.name));
    for (const FileInfo& place : places) {
      if (!place.is_directory) continue;
      const std::string parent = Cat(entry.name, "/", place.name);
      CATAMARAN_ASSIGN_OR_RETURN(const std::vector<FileInfo> kept, fs.List(parent));
      for (const FileInfo& log : kept) {
        if (IsPartitionDirectory(log)) logs_.push_back({Cat(parent, "/", log.name)});
      }
    }
  }
  return absl::OkStatus();
}

std::span<Conversion::Candidate> Conversion::TakeSome() {
  MutexLock lock(&mu_);
  const size_t first = taken_;
  const size_t count = std::clamp<size_t>(logs_.size() / options_.threads, 1, kLogsTogetherMax);
  for (uint64_t bytes = 0; failure_.ok() && taken_ < std::min(first + count, logs_.size()) &&
                           bytes < kUncommittedBytesMax;) {
    bytes += logs_[taken_++].bytes;
  }
  return std::span(logs_).subspan(first, taken_ - first);
}

absl::Status Conversion::Survey() {
  for (auto some = TakeSome(); !some.empty(); some = TakeSome()) {
    for (Candidate& log : some) {
      const absl::Status seen = LookAt(log);
      if (!seen.ok()) return CannotConvert(Cat("The log in ", log.directory), seen);
    }
  }
  return absl::OkStatus();
}

// For a converted log, it reads only one small file.
absl::Status Conversion::LookAt(Candidate& log) const {
  CATAMARAN_ASSIGN_OR_RETURN(auto history, ReadHistory(*options_.fs, log.directory));
  const auto owner = options_.owners.find(log.directory);
  if (history.has_value() && owner != options_.owners.end() &&
      history->key.partition != owner->second.partition) {
    history.reset();
  }
  log.is_done = history.has_value() && history->is_converted();
  if (log.is_done) return absl::OkStatus();
  log.is_sure = history.has_value();
  CATAMARAN_ASSIGN_OR_RETURN(const std::vector<FileInfo> files, options_.fs->List(log.directory));
  for (const FileInfo& file : files) {
    log.is_done |= file.name == storage::kRivalFile;  // no broker opens it
    log.is_sure |= file.name.ends_with(kBindSuffix);
    // An interrupted attempt has left it, in the room that this one needs.
    if (file.name.ends_with(".log.tmp") || file.name.ends_with(".original.tmp"))
      CATAMARAN_RETURN_IF_ERROR(options_.fs->Remove(Cat(log.directory, "/", file.name)));
    const auto name = storage::ParseSegmentFileName(file.name, storage::kLogSuffix);
    if (!name.has_value() || (history.has_value() && name->base >= history->key.sealed_from))
      continue;
    log.bytes += file.size;
    log.largest = std::max(log.largest, file.size);
  }
  return absl::OkStatus();
}

absl::Status Conversion::Measure() {
  CATAMARAN_ASSIGN_OR_RETURN(const FreeSpace space, options_.fs->GetFreeSpace());
  free_bytes_ = space.free_bytes;
  marks_.Load(*options_.fs);
  return absl::OkStatus();
}

absl::Status Conversion::Convert() {
  PlanOptions planning{.salt = options_.salt,
                       .restores_history = true,
                       .on_scanned = [this](uint64_t bytes) { work_done_ += bytes; }};
  for (auto some = TakeSome(); !some.empty(); some = TakeSome()) {
    std::vector<LogPlan> plans;
    for (const Candidate& log : some) {
      const auto owner = options_.owners.find(log.directory);
      planning.owner.reset();
      if (owner != options_.owners.end()) {
        planning.owner = owner->second;
        planning.owner->has_mark = marks_.Find(owner->second.partition).end.end > Offset(0);
      }
      absl::StatusOr<std::optional<LogPlan>> plan = PlanLog(*options_.fs, log.directory, planning);
      if (plan.ok() && !plan->has_value()) continue;
      absl::Status status = plan.ok() ? CheckReadable(**plan) : plan.status();
      if (status.ok()) status = KeepDoubtful(**plan);
      if (!status.ok()) return CannotConvert(Cat("The log in ", log.directory), status);
      plans.push_back(**std::move(plan));
    }
    if (const absl::Status written = Write(plans); !written.ok())
      return CannotConvert("The logs", written);
  }
  return absl::OkStatus();
}

// A seal makes a batch credible, and recovery might cut one that gets none. So the sign of loss and
// the copy aside are durable first.
absl::Status Conversion::KeepDoubtful(const LogPlan& log) const {
  FileSystem& fs = *options_.fs;
  if (log.needs_comparison) CATAMARAN_RETURN_IF_ERROR(Touch(fs, log, storage::kCutFile));
  storage::AsideCopy copy{.history = {log.history.key}, .is_rival = true};
  for (const SegmentPlan& segment : log.segments) {
    if (!segment.has_refused) continue;
    if (copy.segments.empty()) {
      copy.start = segment.doubt->offset;
      copy.skipped_bytes = segment.doubt->position;
    }
    copy.segments.push_back(
        std::make_shared<storage::SegmentFiles>(fs, log.directory, segment.name));
  }
  if (copy.segments.empty() || log.has_set_aside) return absl::OkStatus();
  const std::string name = log.directory.substr(log.directory.rfind('/') + 1);
  CATAMARAN_RETURN_IF_ERROR(copy.Write(fs, {name, log.history.key.partition}));
  if (options_.on_set_aside) options_.on_set_aside(log.directory);
  return Touch(fs, log, kSetAsideFile);
}

absl::Status Conversion::Prepare(const LogPlan& log, Replacements& files) const {
  if (storage::HistoryEnd end; !log.has_history) {
    CATAMARAN_RETURN_IF_ERROR(
        files.Add(log.PathOf(storage::kHistoryFile), EncodeHistory(log.history, &end)));
  }
  if (const auto start = log.frames.find(storage::kLogStartFile); start != log.frames.end())
    CATAMARAN_RETURN_IF_ERROR(files.Add(log.PathOf(start->first), start->second));
  for (const SegmentPlan& segment : log.segments) {
    if (!segment.doubt.has_value() || segment.has_refused) continue;
    storage::SegmentFiles plain(*options_.fs, log.directory, segment.name);
    CATAMARAN_RETURN_IF_ERROR(files.Add(plain.PathOf(storage::kOriginalSuffix), plain.log,
                                        segment.doubt->position, segment.bytes, [](uint64_t) {}));
  }
  return absl::OkStatus();
}

// The three steps of README.md.
absl::Status Conversion::Write(const std::vector<LogPlan>& logs) {
  if (logs.empty()) return absl::OkStatus();
  FileSystem& fs = *options_.fs;
  CATAMARAN_RETURN_IF_ERROR(storage::KeepSalt(fs, options_.salt));
  Replacements files(fs);
  for (const LogPlan& log : logs) CATAMARAN_RETURN_IF_ERROR(Prepare(log, files));
  CATAMARAN_RETURN_IF_ERROR(files.Commit());

  const std::function<void(uint64_t)> count = [this](uint64_t bytes) { work_done_ += bytes; };
  for (const LogPlan& log : logs) {
    for (const SegmentPlan& segment : log.segments) {
      if (!segment.changes()) {
        count(segment.bytes);
        continue;
      }
      CATAMARAN_ASSIGN_OR_RETURN(const auto sealed, OpenSealed(fs, log, segment));
      const std::string path = log.PathOf(SegmentFileName(segment.name, storage::kLogSuffix));
      CATAMARAN_RETURN_IF_ERROR(files.Add(path, *sealed, 0, segment.bytes, count));
    }
    for (const auto& [name, frame] : log.frames) {
      if (name != storage::kLogStartFile)
        CATAMARAN_RETURN_IF_ERROR(files.Add(log.PathOf(name), frame));
    }
  }
  CATAMARAN_RETURN_IF_ERROR(files.Commit());

  for (const LogPlan& log : logs) {
    for (const std::string& name : log.obsolete)
      CATAMARAN_RETURN_IF_ERROR(storage::IfThere(fs.Remove(log.PathOf(name))));
    CATAMARAN_RETURN_IF_ERROR(files.Add(log.PathOf(storage::kHistoryFile), log.ConvertedHistory()));
  }
  CATAMARAN_RETURN_IF_ERROR(files.Commit());
  for (const LogPlan& log : logs) {
    const auto has_refused = [](const SegmentPlan& segment) { return segment.has_refused; };
    if (log.has_set_aside || std::any_of(log.segments.begin(), log.segments.end(), has_refused))
      CATAMARAN_RETURN_IF_ERROR(storage::IfThere(fs.Remove(log.PathOf(kSetAsideFile))));
  }
  return absl::OkStatus();
}

}  // namespace catamaran::migrate
