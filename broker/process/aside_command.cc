#include "broker/process/aside_command.h"

#include <algorithm>
#include <filesystem>
#include <set>

#include "base/error.h"
#include "base/text.h"
#include "broker/process/inspect_command.h"
#include "broker/process/record_output.h"
#include "broker/service/record_walk.h"
#include "migrate/log_plan.h"
#include "storage/aside.h"
#include "storage/aside_log.h"
#include "storage/log/inspection.h"
#include "storage/log/partition_log.h"
#include "storage/log/torn_ends.h"

namespace catamaran::broker {
namespace {

constexpr char kAsideHelp[] = R"(Usage: catamarand aside list DATA_DIRECTORY
       catamarand aside read LOG_DIRECTORY [FIRST_OFFSET]
       catamarand aside confirm DATA_DIRECTORY

A broker sets committed data aside if the rest of the cluster lacks it. The broker can be running
meanwhile. Run these commands as its user.

  list     Prints the directory and the offsets of each log that was set aside, and the torn
           ends that starts have cut off other logs. Those raise no alarm.
  read     Prints the records of one of these logs as JSON lines, for 'catamaran produce --json'.
           Leaves out transactions that the log shows as aborted. Names damaged offsets.
           A log for which 'list' shows no offsets needs 'catamarand inspect-log' instead.
  confirm  Confirms the loss, so that the cluster is healthy again. Deletes nothing: remove the
           directory that it names when you no longer need it. If a table has lost records, its
           versions and tokens can fall or repeat.
)";
constexpr size_t kAsideReadBytes = 1 << 20;

absl::Status NotThere(const std::string& path, std::string_view what) {
  return MakeError(Reason::kInvalidConfig,
                   Cat("'", Shown(path), "' isn't ", what, ". See 'catamarand aside --help'."));
}

absl::StatusOr<std::unique_ptr<FileSystem>> OpenData(const std::string& data) {
  std::error_code ignored;
  if (!std::filesystem::exists(data + "/meta.properties", ignored)) {
    return NotThere(data, "a data directory that you can read");
  }
  return OpenPosixFileSystem(data);
}

absl::Status PrintBatches(std::string_view run, PartitionIndex partition, Offset from,
                          HiddenBatches* hidden, std::FILE* out) {
  while (!run.empty()) {
    CATAMARAN_ASSIGN_OR_RETURN(const BatchHeader header, ParseBatchHeader(run));
    const std::string_view bytes = run.substr(0, header.size_bytes());
    run.remove_prefix(bytes.size());
    if (hidden->Hides(header)) continue;
    CATAMARAN_RETURN_IF_ERROR(PrintJsonRecords(bytes, {partition, from}, out));
  }
  return absl::OkStatus();
}

// Returns where to go on.
absl::StatusOr<Offset> PrintFrom(storage::PartitionLog& log, Offset from, std::FILE* out) {
  CATAMARAN_ASSIGN_OR_RETURN(
      storage::ReadJob job, log.PlanRead(from, kAsideReadBytes, log.end(), /*lists_aborted=*/true));
  CATAMARAN_ASSIGN_OR_RETURN(const storage::ReadResult read, job.Run());
  HiddenBatches hidden(read.aborted);
  for (const Buffer& run : read.batches_runs) {
    CATAMARAN_RETURN_IF_ERROR(
        PrintBatches(run.view(), log.identity().partition.partition, from, &hidden, out));
  }
  return read.next_offset;
}

absl::Status ReadAside(const std::string& given, Offset from, std::FILE* out) {
  constexpr char kWhat[] = "the directory of a log that was set aside";
  std::error_code error;
  const std::filesystem::path path = std::filesystem::canonical(given, error);
  // Opening a log can change it, which must not happen to one that a broker uses.
  if (error || std::filesystem::exists(path.parent_path() / "meta.properties", error)) {
    return NotThere(given, kWhat);
  }
  if (std::filesystem::exists(path / storage::kRivalFile, error)) {
    return MakeError(Reason::kInvalidConfig,
                     Cat("This log has batches that are damaged, or contradict the partition's "
                         "log. Read them with 'catamarand inspect-log ",
                         Shown(given), " --records json'."));
  }
  CATAMARAN_ASSIGN_OR_RETURN(const auto fs, OpenPosixFileSystem(path.parent_path()));
  CATAMARAN_ASSIGN_OR_RETURN(const auto id,
                             storage::ReadLogDirectoryIdentity(*fs, path.filename()));
  if (!id.has_value()) return NotThere(given, kWhat);
  // A start converts no log that was confirmed, or moved out of the data directory.
  CATAMARAN_ASSIGN_OR_RETURN(const auto plan, migrate::PlanLog(*fs, path.filename(), {}));
  if (plan.has_value()) {
    return RunInspectCommand({path, "--records=json"}, out, stderr, from);
  }
  CATAMARAN_ASSIGN_OR_RETURN(const auto log, storage::OpenAsideLog(*fs, {path.filename(), *id}));
  std::string damaged;
  for (from = std::max(from, log->log_start()); from < log->end();) {
    const absl::StatusOr<Offset> next = PrintFrom(*log, from, out);
    const auto range = next.ok() ? std::nullopt : log->damage().PlanDamageSurvey(from)();
    if (range.has_value()) {
      damaged += Cat(damaged.empty() ? "" : ", ", from.value(), " to ", range->to.value() - 1);
    } else {
      CATAMARAN_RETURN_IF_ERROR(next.status());
    }
    from = range.has_value() ? range->to : *next;
  }
  if (damaged.empty()) return absl::OkStatus();
  return MakeError(Reason::kCorruptLog,
                   Cat("The offsets ", damaged, " are damaged. All other records were printed."));
}

absl::StatusOr<std::string> DescribeTornEnds(FileSystem& fs, const std::string& data) {
  CATAMARAN_ASSIGN_OR_RETURN(const std::vector<FileInfo> entries, fs.List(""));
  std::string text;
  for (const FileInfo& entry : entries) {
    if (!entry.is_directory) continue;
    std::set<int32_t> numbers;
    // A running broker can remove the directory, and `lost+found` can't be read.
    const auto files = storage::ListTornFiles(fs, entry.name);
    for (const storage::TornFile& file : files.value_or(std::vector<storage::TornFile>()))
      numbers.insert(file.number);
    for (const int32_t number : numbers) {
      text += Cat("  catamarand inspect-log ", data, "/", entry.name, " --torn ", number, "\n");
    }
  }
  return text;
}

absl::Status PrintAside(const std::string& data, std::FILE* out) {
  CATAMARAN_ASSIGN_OR_RETURN(const auto fs, OpenData(data));
  CATAMARAN_ASSIGN_OR_RETURN(const storage::Aside aside, storage::ListAside(*fs));
  std::string text = aside.logs.empty() ? "No records are set aside.\n" : "";
  for (const storage::AsideLog& log : aside.logs) {
    text += Cat(data, "/", log.directory, "  ",
                log.damage.ok() ? Cat("offsets ", log.start.value(), " to ", log.end.value() - 1)
                                : std::string(log.damage.message()),
                "\n");
  }
  CATAMARAN_ASSIGN_OR_RETURN(const std::string torn, DescribeTornEnds(*fs, data));
  if (!torn.empty()) text += Cat("Torn ends, which health doesn't report:\n", torn);
  return PrintOutput(text, out);
}

absl::Status ConfirmLoss(const std::string& data, std::FILE* out) {
  CATAMARAN_ASSIGN_OR_RETURN(const auto fs, OpenData(data));
  const absl::StatusOr<std::string> name = storage::ConfirmAside(*fs);
  if (absl::IsNotFound(name.status())) return PrintOutput("Nothing is set aside.\n", out);
  CATAMARAN_RETURN_IF_ERROR(name.status());
  return PrintOutput(Cat("Confirmed the loss. The files are now in ", data, "/", *name, ".\n"),
                     out);
}

}  // namespace

absl::Status RunAsideCommand(const std::vector<std::string>& arguments, std::FILE* out) {
  const auto has = [&](const char* word) {
    return std::count(arguments.begin(), arguments.end(), word) > 0;
  };
  if (has("--help") || has("-h")) return PrintOutput(kAsideHelp, out);
  const size_t count = arguments.size();
  if (count == 2 && arguments[0] == "list") return PrintAside(arguments[1], out);
  if (count == 2 && arguments[0] == "confirm") return ConfirmLoss(arguments[1], out);
  if ((count == 2 || count == 3) && arguments[0] == "read") {
    const std::optional<int64_t> from = count == 2 ? 0 : ParseNumber<int64_t>(arguments[2]);
    if (!from.has_value()) return NotThere(arguments[2], "a valid offset");
    return ReadAside(arguments[1], Offset(*from), out);
  }
  return MakeError(Reason::kInvalidConfig,
                   "Use 'catamarand aside' with list, read or confirm, and a directory. See "
                   "'catamarand aside --help'.");
}

}  // namespace catamaran::broker
