#include <algorithm>

#include "client/cli/command/command.h"
#include "client/cli/command/group_consume.h"
#include "client/cli/command/last_records.h"
#include "client/cli/command/read_trouble.h"
#include "client/cli/command/template_flag.h"
#include "client/cli/record/record_printer.h"
#include "client/cli/report/topic_report.h"
#include "client/consumer.h"
#include "schema/json_text.h"
#include "schema/record_filter.h"

namespace catamaran::cli {
namespace {

// If a broker is unavailable for this long, the user gets a note.
constexpr Duration kTroubleNoteAfter = std::chrono::seconds(2);
// Output is written in pieces of about this size, so that a signal doesn't have to wait for more.
constexpr size_t kWriteBytes = 64u << 10;

absl::StatusOr<std::shared_ptr<const re2::RE2>> CompilePattern(std::string_view pattern) {
  auto compiled = CompileRecordPattern(pattern);
  if (compiled.ok()) return compiled;
  return MakeError(Reason::kInvalidArgument,
                   Cat("\"", Printable(pattern),
                       "\" isn't a valid regular expression: ", compiled.status().message(), "."));
}

}  // namespace

class Consume : public Command {
  // The bounds of the partitions when the command starts.
  struct Extent {
    std::vector<PartitionBounds> written;   // up to the high watermark
    std::vector<PartitionBounds> readable;  // up to the end for the isolation level
  };

  void Define(Flags& flags) override {
    flags.Help(
        "Print records, then wait for new ones until Ctrl-C. --offset A:B and --num stop earlier. "
        "Keys and values that name a schema are printed as JSON. Exit code 8 if records might be "
        "missing",
        "  catamaran consume cars                            # all records, then new ones\n"
        "  catamaran consume cars --offset start:end         # all records\n"
        "  catamaran consume cars --offset -10:end -o wide   # the last ten of each partition\n"
        "  catamaran consume cars --offset @-1h -f '%T{iso} %k %v\\n'\n"
        "  catamaran consume cars --offset 100:200 -o json   # one JSON object a line\n"
        "  catamaran consume cars bikes --group billing      # shares the partitions with other "
        "members\n"
        "  catamaran consume cars --key car-7 --offset start:end\n"
        "  catamaran consume cars --grep '(?i)error' -H source=gps --offset -1h:end");
    flags.Topic(&options_.topics);
    flags
        .Plain(
            "-g,--group", "GROUP", &options_.group,
            "Read as a member of this consumer group: resume at its committed offsets, and "
            "commit the offsets of printed records. A new group starts at --offset start or end. "
            "--offset start:end stops when this member's partitions are read to their ends")
        .Completes(Names::kGroups);
    const auto parse = [now = flags.now(), rule = flags.AnyTime()](std::string_view word) {
      return ParseOffsetRange(word, now, rule());
    };
    flags.Parsed("--offset", "RANGE", &options_.offsets, parse,
                 "Where to start: start, end, an offset, -N (the last N records of each partition) "
                 "or @TIME. A range A:B stops before B. Default: start");
    flags.Number("-n,--num", &options_.num, 1, INT64_MAX, "Stop after this many records",
                 "number of records: use 1 or more");
    DefineTemplate(flags, &options_.format,
                   "Format of a printed record, such as '%p %o %k{hex} %v\\n'. Default: '%v\\n'");
    flags.Switch("--raw", &raw_, "Don't decode keys and values that name a schema")
        .Excludes({flags.Switch(
            "--decode-all", &decodes_all_,
            "Also decode keys and values whose schema has no subject that fits the topic, as in a "
            "copy of another topic")});
    flags.Partitions(&options_.partitions);
    flags.Plain(
        "-k,--key", "TEXT", &filter_.key,
        "Only records with this key. A key with a schema is compared as JSON: spaces don't matter, "
        "and a string needs no quotes. Searches all partitions");
    flags
        .Switch("--all-partitions", &all_partitions_,
                "Search all partitions for --key. This is the default")
        .Excludes({flags.Switch("--key-partition", &only_key_partition_,
                                "For --key, read only the partition that murmur2 chooses today, "
                                "unless the key might have a schema. "
                                "That misses records if partitions were added, or if producers "
                                "choose in another way, as librdkafka does")});
    flags.Parsed("--grep", "REGEX", &filter_.pattern, CompilePattern,
                 "Only records whose key, value or a header's value contains a match (RE2 syntax). "
                 "Patterns are UTF-8: in binary data, \\C matches any byte");
    flags.Plain("-H,--header", "NAME[=VALUE]", &filter_.headers, "Only records with this header");
    flags.Choice("--isolation", &options_.isolation,
                 {{"read_committed", client::IsolationLevel::kReadCommitted},
                  {"read_uncommitted", client::IsolationLevel::kReadUncommitted}},
                 "Whether to print records of open and aborted transactions (read_uncommitted). "
                 "Default: read_committed");
    flags
        .Switch("--require-all", &requires_all_,
                "Exit with 8 if records might be missing, because a partition has no leader, a "
                "transaction stays open for the whole --timeout, or records are gone before they "
                "are read. This is the default")
        .Excludes(
            {flags.AllowPartial(&options_.allows_partial,
                                "records might be missing, and wait for no open transaction")});
  }

  absl::Status Validate() override {
    options_.topic = options_.topics.front();
    if (all_partitions_ && !options_.partitions.empty())
      return WrongUsage("Pass --partition or --all-partitions, not both.");
    if (!options_.group.empty() && !filter_.empty()) {
      return WrongUsage(
          "--group can't be combined with --key, --grep or --header: the group would skip the "
          "other records permanently.");
    }
    if (only_key_partition_ && (!filter_.key.has_value() || !options_.partitions.empty()))
      return WrongUsage("--key-partition needs --key, and no --partition.");
    if (options_.group.empty()) {
      if (options_.topics.size() == 1) return absl::OkStatus();
      return WrongUsage(
          "Only a consumer group can read several topics at once. Pass --group, or a single "
          "topic.");
    }
    const OffsetPoint::Kind from = options_.offsets.from.kind;
    const bool begins = from == OffsetPoint::Kind::kStart || from == OffsetPoint::Kind::kEnd;
    const bool ends = !bounded() || options_.offsets.until->kind == OffsetPoint::Kind::kEnd;
    if (begins && ends && options_.partitions.empty()) return absl::OkStatus();
    return WrongUsage(
        "--group can't be combined with --partition, and takes only --offset start or end, "
        "with or without :end: the group assigns partitions, and resumes at its committed offsets. "
        "To change those, use "
        "catamaran group reset-offsets.");
  }

  Outcome Run() override {
    CATAMARAN_RETURN_IF_ERROR(OpenDecoder());
    if (!options_.group.empty()) return ConsumeInGroup(global_, options_, &*decoder_, console_);
    CATAMARAN_RETURN_IF_ERROR(Open());
    SetInterruptMode(InterruptMode::kFinish);
    if (!bounded() && !options_.num.has_value()) {
      console_->Note(
          Cat("Reading ", options_.topic,
              ", then waiting for new records. Ctrl-C stops. (--offset start:end stops at the "
              "current end, --num N after N records.)"));
    }
    console_->WriteOut(RecordHeadings(options_.format, console_->format()));
    while (!Done()) {
      const bool counts = options_.num.has_value() && filter_.empty();
      const int64_t left = counts ? *options_.num - shown_ : client::kPollRecordsDefault;
      auto records = consumer_->Poll(
          kTick, static_cast<int32_t>(std::min<int64_t>(left, client::kPollRecordsDefault)));
      if (!records.ok()) return WithStart(records.status());
      CATAMARAN_RETURN_IF_ERROR(Print(*records));
      Retire();
      CATAMARAN_RETURN_IF_ERROR(CheckTrouble(!records->empty()));
    }
    if (narrowed_ && shown_ == 0) {
      console_->Warn(Cat("No record was found in partition ", options_.partitions[0],
                         ". If the keys have a schema, if partitions were added, or if producers "
                         "choose partitions in another way, leave out --key-partition."));
    }
    if (Interrupted()) return ExitCode::kInterrupted;
    const bool lacks = lacks_records_ || (ends_early_ && shown_ != options_.num);
    return lacks && !options_.allows_partial ? ExitCode::kPartial : ExitCode::kOk;
  }

  void WarnOfMissing(const std::string& text) {
    lacks_records_ = true;
    console_->Warn(text);
  }

  absl::Status OpenDecoder() {
    CATAMARAN_ASSIGN_OR_RETURN(registry_, OpenRegistryForDecoding(global_));
    RecordDecoder::Fetch fetch;
    if (!raw_) fetch = [this](const auto& query) { return registry_->GetSchema(query); };
    const auto note = [this](std::string_view text) { console_->Note(text); };
    decoder_.emplace(fetch, note, &SystemClock(), decodes_all_);
    return absl::OkStatus();
  }

  absl::Status Open() {
    CATAMARAN_RETURN_IF_ERROR(Connect());
    client::Admin* const admin = admin_.get();
    CATAMARAN_ASSIGN_OR_RETURN(client::TopicDescription topic,
                               admin->DescribeTopic(options_.topic));
    NarrowToKey(topic);
    CATAMARAN_ASSIGN_OR_RETURN(std::vector<PartitionIndex> partitions,
                               SelectPartitions(topic, options_.partitions));
    LeaveOutLeaderless(topic, partitions);
    CATAMARAN_ASSIGN_OR_RETURN(Extent extent, LookUpExtent(admin, partitions));
    if (!options_.allows_partial && bounded() &&
        options_.offsets.until->kind != OffsetPoint::Kind::kOffset) {
      CATAMARAN_RETURN_IF_ERROR(RaiseReadableEnds(partitions, &extent));
    }
    const std::vector<PartitionBounds>& bounds = extent.written;
    CATAMARAN_ASSIGN_OR_RETURN(const std::vector<Offset> from,
                               Resolve(admin, partitions, extent, options_.offsets.from));
    CATAMARAN_RETURN_IF_ERROR(CheckStart(bounds));
    std::optional<std::vector<Offset>> until;
    if (bounded()) {
      const OffsetPoint end =
          ends_at_time() ? OffsetPoint{OffsetPoint::Kind::kEnd, 0} : *options_.offsets.until;
      CATAMARAN_ASSIGN_OR_RETURN(until, Resolve(admin, partitions, extent, end));
      if (end.kind != OffsetPoint::Kind::kOffset) WarnOfOpenTransactions(partitions, extent);
    }
    admin_.reset();
    std::vector<client::Consumer::Assignment> assignments = Assign(partitions, bounds, from, until);
    if (assignments.empty()) return absl::OkStatus();
    client::ConsumerOptions options;
    options.isolation_level = options_.isolation;
    // Requesting an offset that doesn't exist is the user's mistake. It isn't if records are
    // deleted while others are being read.
    const bool exists =
        partitions.size() > 1 || (from[0] >= bounds[0].start && from[0] <= bounds[0].end);
    options.auto_reset = exists ? client::OffsetReset::kEarliest : client::OffsetReset::kError;
    options.on_gap = [](const client::ReadGap&) {};  // they are taken from PolledRecords::gaps()
    CATAMARAN_ASSIGN_OR_RETURN(consumer_,
                               client::Consumer::Create(MakeClientOptions(global_), options));
    CATAMARAN_RETURN_IF_ERROR(consumer_->Assign(std::move(assignments)));
    if (bounded() || !options_.partitions.empty()) return absl::OkStatus();
    return consumer_->FollowNewPartitions(options_.topic,
                                          static_cast<int32_t>(topic.partitions.size()));
  }

  // In this order, a readable end is below the written one only because of an open transaction.
  absl::StatusOr<Extent> LookUpExtent(client::Admin* admin,
                                      const std::vector<PartitionIndex>& partitions) const {
    constexpr auto kAll = client::IsolationLevel::kReadUncommitted;
    Extent extent;
    CATAMARAN_ASSIGN_OR_RETURN(extent.written,
                               LookUpBounds(admin, options_.topic, partitions, kAll));
    CATAMARAN_ASSIGN_OR_RETURN(extent.readable,
                               LookUpBounds(admin, options_.topic, partitions, options_.isolation));
    for (size_t i = 0; i < partitions.size(); ++i) {
      const PartitionBounds& later = extent.readable[i];
      extent.written[i] = {later.start, std::max(extent.written[i].end, later.end)};
    }
    return extent;
  }

  // As the transactions end that are open now.
  absl::Status RaiseReadableEnds(const std::vector<PartitionIndex>& partitions, Extent* extent) {
    const auto has_same_end = [](const auto& a, const auto& b) { return a.end == b.end; };
    if (std::equal(extent->readable.begin(), extent->readable.end(), extent->written.begin(),
                   has_same_end))
      return absl::OkStatus();
    CATAMARAN_ASSIGN_OR_RETURN(const std::vector<Offset> ends,
                               AwaitTransactions(options_.topic, partitions, extent->written));
    for (size_t i = 0; i < partitions.size(); ++i) {
      extent->readable[i].end = ends[i];
      extent->written[i].end = std::max(extent->written[i].end, ends[i]);
    }
    return absl::OkStatus();
  }

  absl::StatusOr<std::vector<Offset>> Resolve(client::Admin* admin,
                                              const std::vector<PartitionIndex>& partitions,
                                              const Extent& extent, OffsetPoint point) const {
    if (point.kind == OffsetPoint::Kind::kLast) {
      return FindLastRecords(global_, options_.topic, options_.isolation, partitions,
                             extent.readable, point.value);
    }
    const bool by_time = point.kind == OffsetPoint::Kind::kTime;
    return ResolveAll(admin, options_.topic, partitions, by_time ? extent.written : extent.readable,
                      point);
  }

  void WarnOfOpenTransactions(const std::vector<PartitionIndex>& partitions, const Extent& extent) {
    std::vector<std::string> held;
    for (size_t i = 0; i < partitions.size(); ++i) {
      const Offset end = extent.readable[i].end;
      if (end >= extent.written[i].end) continue;
      held.push_back(Cat(options_.topic, "-", partitions[i].value(), " at offset ", end.value()));
    }
    if (held.empty()) return;
    ends_early_ = true;
    console_->Warn(Cat("Reading ends before an open transaction: ", Join(held, ", "),
                       ". catamaran transaction list shows it. --isolation read_uncommitted also "
                       "reads the records from there on."));
  }

  // Producers choose the partition by the encoded bytes, which differ between versions.
  bool MightKeyBeEncoded(const client::TopicDescription& topic) const {
    if (raw_) return false;
    // Numbers are common as plain keys, so they are no sign of a schema.
    const std::string& key = *filter_.key;
    return decodes_all_ || (key.find_first_of("{[\"") != key.npos && IsJson(key)) ||
           RequiresSchema(topic, "key") ||
           registry_->DescribeSubject(options_.topic + "-key", /*include_deleted=*/true).ok();
  }

  void NarrowToKey(const client::TopicDescription& topic) {
    const auto partition_count = static_cast<int32_t>(topic.partitions.size());
    narrowed_ = only_key_partition_ && partition_count > 1 && !MightKeyBeEncoded(topic);
    if (!narrowed_) return;
    options_.partitions = {PartitionForKey(*filter_.key, partition_count).value()};
    console_->Note(
        Cat("Reading only partition ", options_.partitions[0], ", where this key goes today."));
  }

  // From a whole topic, reads only partitions with a leader, instead of waiting for a leader that
  // might never come back.
  void LeaveOutLeaderless(const client::TopicDescription& topic,
                          std::vector<PartitionIndex>& partitions) {
    if (!options_.partitions.empty()) return;
    std::vector<PartitionIndex> led;
    std::string left_out;
    for (PartitionIndex partition : partitions) {
      if (topic.partitions[static_cast<size_t>(partition.value())].leader != kNoBroker) {
        led.push_back(partition);
      } else {
        left_out += Cat(left_out.empty() ? "" : ", ", partition.value());
      }
    }
    if (led.empty() || left_out.empty()) return;
    WarnOfMissing(Cat("Skipped, because it has no leader: partition ", left_out,
                      ". 'catamaran cluster health' shows the cause."));
    partitions = std::move(led);
  }

  // Some partitions can be shorter than the requested offset, and are read from their end. If all
  // are, no existing record would be read, which is an error.
  absl::Status CheckStart(const std::vector<PartitionBounds>& bounds) const {
    const OffsetPoint& from = options_.offsets.from;
    const auto ends_before = [&from](const PartitionBounds& partition) {
      return partition.end.value() < from.value;
    };
    if (from.kind != OffsetPoint::Kind::kOffset ||
        !std::all_of(bounds.begin(), bounds.end(), ends_before)) {
      return absl::OkStatus();
    }
    const std::string offset = std::to_string(from.value);
    const bool like_time = DoubtOfTime(from.value).empty();
    return MakeError(Reason::kOffsetOutOfRange,
                     Cat("There is nothing to read: all requested partitions of ", options_.topic,
                         " end before offset ", offset, ".",
                         like_time ? Cat(" If this is a time, use @", offset, ".") : ""),
                     {{"topic", options_.topic}, {"offset", offset}});
  }

  // Leaves out partitions without records to read.
  std::vector<client::Consumer::Assignment> Assign(
      const std::vector<PartitionIndex>& partitions, const std::vector<PartitionBounds>& bounds,
      const std::vector<Offset>& from, const std::optional<std::vector<Offset>>& until) {
    std::vector<client::Consumer::Assignment> assignments;
    int64_t deleted = 0;  // partitions that no longer have the requested offset
    for (size_t i = 0; i < partitions.size(); ++i) {
      Offset start = from[i];
      if (start > Offset(0) && start < bounds[i].start) ++deleted;
      // If there are several partitions, some can be shorter than the requested offset. For a
      // single one it's a mistake, which the broker reports.
      if (partitions.size() > 1) start = std::clamp(start, bounds[i].start, bounds[i].end);
      std::optional<Offset> end;
      if (until.has_value()) end = (*until)[i];
      bool inside = start >= bounds[i].start && start <= bounds[i].end;
      if (end.has_value() && *end <= start && inside) {
        // Reported only if it can't be intended. It's normal that all records were read, or that
        // one of several partitions has none.
        if (*end < start && partitions.size() == 1) {
          console_->Note(Cat("Nothing to read: the range starts at offset ", start.value(),
                             " but ends at offset ", end->value(), "."));
        }
        continue;
      }
      readings_.push_back({partitions[i], end});
      assignments.push_back({{options_.topic, partitions[i]}, client::StartPosition::At(start)});
    }
    if (deleted > 0 && partitions.size() > 1) {
      WarnOfMissing(Cat("Offset ", options_.offsets.from.value, " was deleted in ",
                        Plural(deleted, "partition"),
                        ". Reading starts at the first record that is left."));
    }
    return assignments;
  }

  bool IsWanted(const client::ConsumedRecord& record) const {
    if (ends_at_time() && record.timestamp.value() >= options_.offsets.until->value) return false;
    return IsInRange(record.partition, record.offset);
  }

  bool IsInRange(PartitionIndex partition, Offset offset) const {
    if (!bounded()) return true;  // includes partitions that were added later
    auto reading = std::find_if(readings_.begin(), readings_.end(), [&](const Reading& candidate) {
      return candidate.partition == partition;
    });
    if (reading == readings_.end()) return false;
    return !reading->until.has_value() || offset < *reading->until;
  }

  absl::Status Print(const client::PolledRecords& records) {
    for (const client::ReadGap& gap : records.gaps()) {
      const bool is_deletion = gap.cause == client::ReadGap::Cause::kDeleted;
      if (is_deletion && !IsInRange(gap.partition.partition, gap.position)) continue;
      WarnOfMissing(DescribeGap(gap));
    }
    std::string out;
    for (const client::ConsumedRecord& record : records) {
      if (options_.num.has_value() && shown_ >= *options_.num) break;
      if (!IsWanted(record)) continue;
      const RecordView view = decoder_->Decode(record);
      const ShownRecord seen = {view.shown_key(), view.shown_value(), view.headers,
                                view.decoded_key != nullptr};
      if (!filter_.AcceptsShown(seen)) continue;
      PrintRecord(&out, options_.format, console_->format(), view);
      ++shown_;
      if (out.size() < kWriteBytes) continue;
      console_->WriteOut(out);
      out.clear();
      if (!console_->FlushOut() || Interrupted()) return console_->out_status();
    }
    console_->WriteOut(out);
    console_->FlushOut();
    return console_->out_status();
  }

  // Removes partitions that were read to their end.
  void Retire() {
    if (!bounded()) return;
    for (const client::PartitionProgress& progress : consumer_->ProgressOfAll()) {
      auto reading =
          std::find_if(readings_.begin(), readings_.end(), [&](const Reading& candidate) {
            return candidate.partition == progress.partition.partition;
          });
      if (reading == readings_.end() || !progress.position.has_value()) continue;
      if (*progress.position < *reading->until) continue;
      readings_.erase(reading);
      // It fails only if the partition isn't assigned, which is the goal.
      consumer_->RemoveAssignment(progress.partition).IgnoreError();
    }
  }

  // With --num or an end offset, the user might not know that there are fewer records.
  void TellToWait(bool progress) {
    const MonotonicTime now = SystemClock().Now();
    if (progress || read_at_ == MonotonicTime()) read_at_ = now;
    const bool told = told_to_wait_ || (!bounded() && !options_.num.has_value());
    if (told || now - read_at_ < kTroubleNoteAfter) return;
    // Otherwise it waits for records that exist, such as for their download from the bucket.
    const std::vector<client::PartitionProgress> all = consumer_->ProgressOfAll();
    if (std::none_of(all.begin(), all.end(), [](const auto& each) { return each.at_end; })) return;
    told_to_wait_ = true;
    console_->Note(
        "Waiting for new records. Ctrl-C stops. (--offset start:end stops at the current end.)");
  }

  absl::Status CheckTrouble(bool progress) {
    const MonotonicTime now = SystemClock().Now();
    trouble_.Observe(now, *consumer_, progress);
    if (trouble_.error().ok()) {
      if (std::exchange(has_told_trouble_, false)) console_->Note("Reading resumed.");
      TellToWait(progress);
      return absl::OkStatus();
    }
    const Duration lasting = now - trouble_.since();
    if (bounded() && lasting > global_.timeout) return trouble_.error();
    if (lasting > kTroubleNoteAfter && !std::exchange(has_told_trouble_, true))
      console_->Note(WaitingNote(trouble_.error()));
    return absl::OkStatus();
  }

  // If the requested offset was deleted, adds the command that reads the remaining records.
  absl::Status WithStart(const absl::Status& status) const {
    const int64_t start = NumberIn(status, "log_start");
    if (ReasonOf(status) != Reason::kOffsetOutOfRange || start < 0) return status;
    return WithHint(status, Cat("catamaran consume ", options_.topic, " --partition ",
                                NumberIn(status, "partition"), " --offset ", start,
                                " reads the remaining records."));
  }

  bool Done() const {
    return readings_.empty() || (options_.num.has_value() && shown_ >= *options_.num) ||
           console_->out_broken() || Interrupted();
  }
  bool bounded() const { return options_.offsets.until.has_value(); }
  // For a range that ends at a time. Records aren't necessarily in the order of their timestamps,
  // so all must be checked.
  bool ends_at_time() const {
    return bounded() && options_.offsets.until->kind == OffsetPoint::Kind::kTime;
  }

  // One partition of the run.
  struct Reading {
    PartitionIndex partition;
    std::optional<Offset> until;  // exclusive
  };

  ConsumeOptions options_;
  RecordFilter filter_ = {.in_header_names = false};
  bool raw_ = false;
  bool decodes_all_ = false;
  std::unique_ptr<client::SchemaRegistry> registry_;
  std::optional<RecordDecoder> decoder_;
  bool all_partitions_ = false;  // these two only name the default
  bool requires_all_ = false;
  bool only_key_partition_ = false;
  bool lacks_records_ = false;
  bool ends_early_ = false;  // before an open transaction, which is no lack if --num is reached
  bool narrowed_ = false;    // to the partition of the key
  std::unique_ptr<client::Consumer> consumer_;
  std::vector<Reading> readings_;
  int64_t shown_ = 0;
  ReadTrouble trouble_;
  bool has_told_trouble_ = false;
  MonotonicTime read_at_;  // when the last records were read
  bool told_to_wait_ = false;
};

template std::unique_ptr<Command> New<Consume>();

}  // namespace catamaran::cli
