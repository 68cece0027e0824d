#include "broker/process/inspect_command.h"

#include <unistd.h>

#include <algorithm>
#include <filesystem>

#include "base/error.h"
#include "base/text.h"
#include "broker/process/record_output.h"
#include "migrate/sealed_view.h"
#include "storage/log/inspection.h"
#include "storage/read_only_file_system.h"
#include "storage/salt.h"

namespace catamaran::broker {
namespace {

constexpr char kInspectHelp[] = R"(Usage: catamarand inspect-log LOG_DIRECTORY [FLAGS]

Checks a partition's directory, such as DATA_DIRECTORY/orders-0, a copy of it, or one that was set
aside. Prints its files, offsets and leader epochs, and all damage. Never changes a file.

  --records json     Prints the records instead, as JSON lines for 'catamaran produce --json'.
  --records batches  Prints whole Kafka batches instead, as in a segment of Kafka.
                     Both continue behind damage, and name it on standard error. Transactions
                     without a known outcome are printed, with a warning.
  --from OFFSET      The first record to print (default: the log start offset).
  --to OFFSET        The last record to print (default: the log's last one).
  --all              Also prints aborted transactions, markers and refuted batches.
  --torn NUMBER      Reads the files *.NUMBER.torn instead of the segments: the bytes that a start
                     has cut off the log's end.
  --topic-id ID      Whose the segments are (default: as the directory's files say).
  --partition N      The same for the partition.

Exit code: 0 intact, 10 damaged, 2 a wrong command line, 1 any other failure.
)";

using RangeState = storage::InspectedRange::State;

struct InspectArguments {
  std::string directory;
  std::string records;  // their format. Empty: it prints the report
  std::optional<Offset> from;
  std::optional<Offset> to;  // exclusive
  bool all = false;
  storage::InspectionHints hints;
};

absl::Status InspectUsage(std::string_view text) {
  return MakeError(Reason::kInvalidConfig,
                   Cat(Shown(text), " See 'catamarand inspect-log --help'."));
}

absl::Status SetInspectFlag(std::string_view flag, std::string_view value, InspectArguments* into) {
  const auto require = [&](bool is_valid, const char* form) {
    return is_valid ? absl::OkStatus()
                    : InspectUsage(Cat("'", value, "' isn't a valid ", flag, ": use ", form, "."));
  };
  if (flag == "--records") {
    into->records = value;
    return require(value == "json" || value == "batches", "json or batches");
  }
  if (flag == "--topic-id") {
    into->hints.topic = TopicId{Uuid::FromString(value).value_or(Uuid())};
    return require(!into->hints.topic->uuid.is_nil(), "the id from 'catamaran topic describe'");
  }
  int64_t number = ParseNumber<int64_t>(value).value_or(-1);
  if (flag == "--from") {
    into->from = Offset(number);
  } else if (flag == "--to") {
    into->to = Offset(std::min(number, INT64_MAX - 1) + 1);
  } else if (flag == "--torn") {
    into->hints.torn_end = static_cast<int32_t>(std::clamp<int64_t>(number, 0, INT32_MAX));
    return require(number > 0, "the number in the file's name, such as 1");
  } else if (flag == "--partition") {
    if (number > INT32_MAX) number = -1;
    into->hints.partition = PartitionIndex(static_cast<int32_t>(number));
  } else {
    return InspectUsage(Cat("'", flag, "' isn't a valid flag."));
  }
  return require(number >= 0, "a number, such as 0");
}

absl::StatusOr<InspectArguments> ParseInspectArguments(const std::vector<std::string>& words) {
  InspectArguments parsed;
  for (size_t i = 0; i < words.size(); ++i) {
    const std::string& word = words[i];
    const size_t equals = word.find('=');
    if (word == "--all") {
      parsed.all = true;
    } else if (!word.starts_with('-')) {
      if (!parsed.directory.empty()) return InspectUsage("Name only one directory.");
      parsed.directory = word;
    } else {
      const std::string value = equals != word.npos  ? word.substr(equals + 1)
                                : ++i < words.size() ? words[i]
                                                     : "";
      CATAMARAN_RETURN_IF_ERROR(SetInspectFlag(word.substr(0, equals), value, &parsed));
    }
  }
  if (parsed.directory.empty()) return InspectUsage("Name a partition's directory.");
  if (parsed.records.empty() && (parsed.from || parsed.to || parsed.all)) {
    return InspectUsage("--from, --to and --all need --records.");
  }
  if (parsed.to && parsed.from >= parsed.to) return InspectUsage("--to is before --from.");
  return parsed;
}

std::optional<uint32_t> FindSaltAbove(std::filesystem::path path) {
  while (path.has_relative_path()) {
    auto parent = OpenPosixFileSystem(path = path.parent_path());
    if (!parent.ok()) continue;
    storage::ReadOnlyFileSystem fs(*std::move(parent));
    if (const auto salt = storage::ReadSalt(fs); salt.ok()) return *salt;
  }
  return std::nullopt;
}

void WarnOfJournal(FileSystem& data, std::FILE* warnings) {
  const auto files = data.List("");
  const auto is_journal = [](const FileInfo& file) {
    return !file.is_directory && file.name.starts_with("journal.");
  };
  if (!files.ok() || std::none_of(files->begin(), files->end(), is_journal)) return;
  std::fputs(
      "Warning: the data directory has a journal that isn't replayed. After a power failure, the "
      "latest records might be only there, until the broker starts.\n",
      warnings);
}

absl::StatusOr<std::optional<migrate::LogPlan>> PlanInspected(FileSystem& fs,
                                                              const std::string& directory,
                                                              const InspectArguments& arguments) {
  const storage::InspectionHints& hints = arguments.hints;
  migrate::PlanOptions options{.salt = hints.salt.value_or(0), .is_inspected = true};
  const auto id = storage::ReadLogDirectoryIdentity(fs, directory).value_or(std::nullopt);
  if (hints.topic.has_value() || hints.partition.has_value()) {
    const TopicPartitionId stored = id.value_or(TopicPartitionId());
    options.owner = {
        {hints.topic.value_or(stored.topic), hints.partition.value_or(stored.partition)},
        /*has_replicas=*/true};
  }
  // Without its owner, every bind entry would seem to be another batch's.
  options.takes_any = arguments.all || (!id.has_value() && !hints.topic.has_value()) ||
                      fs.Stat(Cat(directory, "/", storage::kRivalFile)).ok();
  return migrate::PlanLog(fs, directory, options);
}

// What the view of an unconverted log can't show. Returns whether it refutes no batch.
bool DescribePlan(const migrate::LogPlan& plan, bool only_doubts, std::string* text) {
  if (!only_doubts)
    *text +=
        "format: that of an earlier version. This is the log as a broker's start converts it\n";
  bool is_intact = true;
  for (const migrate::SegmentPlan& segment : plan.segments) {
    if (!segment.doubt.has_value()) continue;
    is_intact &= !segment.has_refused;
    *text += Cat(SegmentFileName(segment.name, storage::kLogSuffix), ": has ",
                 segment.has_refused ? "refuted" : "unproven", " batches from offset ",
                 segment.doubt->offset.value(), " on\n");
  }
  return is_intact;
}

std::string LineOfRange(const storage::InspectedRange& range) {
  const auto& [state, text, segment, begin, end] = range;
  std::string line = end.offset > begin.offset
                         ? Cat("offsets ", begin.offset.value(), " to ", end.offset.value() - 1)
                         : Cat("at offset ", begin.offset.value());
  if (segment.files != nullptr) {
    line += Cat(", ", std::filesystem::path(segment.files->log.path()).filename().string(),
                end.position > begin.position
                    ? Cat(", bytes ", begin.position, " to ", end.position - 1)
                    : Cat(", at byte ", begin.position));
  }
  return Cat(line, ": ", text);
}

// Returns whether the log is intact from `start` on.
bool DescribeInspection(const storage::LogInspection& log, Offset start, bool only_doubts,
                        std::string* text) {
  const Uuid& id = log.partition.topic.uuid;
  if (id.is_nil()) {
    *text += "No file names the partition. Sealed batches need --topic-id and --partition.\n";
  } else if (!only_doubts) {
    *text += Cat("Topic id ", id.ToString(), ", partition ", log.partition.partition.value(),
                 ", log start offset ", log.start.value(), "\n");
  }
  bool is_intact = true;
  for (const storage::InspectedFile& file : log.files) {
    is_intact &= !file.is_damaged;
    if (file.is_damaged || !only_doubts) *text += Cat(file.name, ": ", file.text, "\n");
  }
  for (const storage::InspectedRange& range : log.ranges) {
    // Damage at the log's end can reach any offset.
    const bool is_open = range.state == RangeState::kDamaged && &range == &log.ranges.back();
    const bool is_deleted = range.begin.offset < start && range.end.offset <= start && !is_open;
    is_intact &= is_deleted || range.state < RangeState::kRefuted;
    if (only_doubts && (is_deleted || range.state == RangeState::kIntact)) continue;
    *text += Cat(LineOfRange(range), is_deleted ? " (below the log start offset)\n" : "\n");
  }
  return is_intact;
}

absl::Status PrintInspected(storage::LogInspection log, const InspectArguments& arguments,
                            std::FILE* out, std::FILE* warnings) {
  using Outcome = storage::TransactionOutcome;
  if (!arguments.all && !log.is_rival) {
    std::erase_if(log.ranges, [](auto& range) { return range.state == RangeState::kRefuted; });
  }
  RecordSelection selection{log.partition.partition, arguments.from.value_or(log.start),
                            arguments.to.value_or(Offset(INT64_MAX))};
  bool has_warned = false;
  bool has_skipped = false;
  const auto print = [&](const storage::ProvenBatch& batch, Outcome outcome) {
    const bool is_marker = batch.header().is_control();
    if (!arguments.all && (is_marker || outcome == Outcome::kAborted)) return absl::OkStatus();
    if (outcome == Outcome::kOpen && !std::exchange(has_warned, true)) {
      std::fputs(
          Cat("Warning: the output has transactions that might have been aborted, the first at "
              "offset ",
              batch.header().base_offset.value(),
              ". '--records json --all' marks them as undecided.\n")
              .c_str(),
          warnings);
    }
    if (arguments.records == "batches") return PrintOutput(batch.bytes(), out);
    if (arguments.all) {
      selection.transaction = is_marker                      ? "marker"
                              : outcome == Outcome::kAborted ? "aborted"
                              : outcome == Outcome::kOpen    ? "undecided"
                                                             : "";
    }
    absl::Status status = PrintJsonRecords(batch.bytes(), selection, out);
    if (status.ok() || ReasonOf(status) == Reason::kStorageFailed) return status;
    has_skipped = true;
    return PrintOutput(Cat("offsets ", batch.header().base_offset.value(), " to ",
                           batch.header().last_offset().value(), ": the records can't be decoded. ",
                           std::string(status.message()), "\n"),
                       warnings);
  };
  const absl::Status printed =
      VisitInspectedBatches(log.ranges, selection.from, selection.to, print);
  if (printed.ok() && has_skipped) {
    return MakeError(Reason::kCorruptLog,
                     "The log is damaged. '--records batches' also prints what can't be decoded.");
  }
  if (ReasonOf(printed) != Reason::kCorruptLog) return printed;
  return MakeError(Reason::kStorageFailed,
                   "The log has changed while it was read, so the output is incomplete. Stop the "
                   "broker, or inspect a copy.");
}

}  // namespace

absl::Status RunInspectCommand(const std::vector<std::string>& arguments, std::FILE* out,
                               std::FILE* warnings, Offset not_before) {
  if (std::count(arguments.begin(), arguments.end(), "--help") +
          std::count(arguments.begin(), arguments.end(), "-h") >
      0) {
    return PrintOutput(kInspectHelp, out);
  }
  CATAMARAN_ASSIGN_OR_RETURN(InspectArguments parsed, ParseInspectArguments(arguments));
  if (parsed.records == "batches" && isatty(fileno(out))) {
    return InspectUsage("Batches are binary: redirect the output to a file.");
  }
  const absl::Status no_log = InspectUsage(
      Cat("'", parsed.directory,
          "' isn't a partition's directory that you can read, such as DATA_DIRECTORY/orders-0."));
  std::error_code error;
  const std::filesystem::path path = std::filesystem::canonical(parsed.directory, error);
  if (!path.has_filename() || !std::filesystem::is_directory(path, error)) return no_log;
  CATAMARAN_ASSIGN_OR_RETURN(auto parent, OpenPosixFileSystem(path.parent_path()));
  std::unique_ptr<FileSystem> view =
      std::make_unique<storage::ReadOnlyFileSystem>(std::move(parent));
  parsed.hints.salt = FindSaltAbove(path);
  CATAMARAN_ASSIGN_OR_RETURN(auto plan, PlanInspected(*view, path.filename(), parsed));
  const bool has_records = !parsed.records.empty();
  std::string text;
  bool is_intact = true;
  if (plan.has_value()) {
    is_intact = DescribePlan(*plan, /*only_doubts=*/has_records, &text);
    view = std::make_unique<migrate::SealedView>(std::move(view), *std::move(plan));
  }
  FileSystem& fs = *view;
  auto log = storage::InspectLog(fs, path.filename(), parsed.hints);
  if (absl::IsNotFound(log.status()) && parsed.hints.torn_end > 0) {
    return InspectUsage(
        Cat("'", parsed.directory, "' has no file *.", parsed.hints.torn_end, ".torn."));
  }
  if (!log.ok()) return absl::IsNotFound(log.status()) ? no_log : log.status();

  if (not_before > log->start) parsed.from = not_before;
  WarnOfJournal(fs, warnings);
  const Offset start = std::min(log->start, parsed.from.value_or(log->start));
  is_intact &= DescribeInspection(*log, start, /*only_doubts=*/has_records, &text);
  if (is_intact && !has_records) text += "The log is intact.\n";
  CATAMARAN_RETURN_IF_ERROR(PrintOutput(text, has_records ? warnings : out));
  if (has_records)
    CATAMARAN_RETURN_IF_ERROR(PrintInspected(*std::move(log), parsed, out, warnings));
  if (is_intact) return absl::OkStatus();
  if (parsed.hints.torn_end > 0)
    return MakeError(Reason::kCorruptLog, "A torn end has only a part of its segment.");
  return MakeError(
      Reason::kCorruptLog,
      Cat("The log is damaged.",
          fs.Stat("meta.properties").ok()
              ? " If its broker runs, check again: a write or a deletion can look like damage."
              : ""));
}

}  // namespace catamaran::broker
