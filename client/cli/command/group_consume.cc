#include "client/cli/command/group_consume.h"

#include <algorithm>
#include <map>
#include <memory>
#include <vector>

#include "base/error.h"
#include "client/cli/command/read_trouble.h"
#include "client/cli/command/session.h"
#include "client/cli/record/printed_positions.h"
#include "client/cli/record/record_printer.h"
#include "client/cli/report/group_report.h"
#include "client/cli/text.h"
#include "client/group_consumer.h"

namespace catamaran::cli {
namespace {

constexpr Duration kCommitInterval = std::chrono::seconds(1);
constexpr Duration kNoteTroubleAfter = std::chrono::seconds(2);
// Output is written in pieces of about this size, so that a signal doesn't have to wait for more.
constexpr size_t kPieceBytes = 64u << 10;
// If the output's reader exits within this time after it took data, it hasn't used that data.
constexpr Duration kReaderDoubt = std::chrono::seconds(1);
// The same at the end, when the user is waiting for the command to exit.
constexpr Duration kReaderDoubtAtEnd = std::chrono::milliseconds(100);
// When a partition moves to another member, how long to wait for the output's reader.
constexpr Duration kRevokeWait = std::chrono::seconds(1);
constexpr Duration kSettlePause = std::chrono::milliseconds(10);

std::string NamesOf(const std::vector<client::TopicPartition>& partitions) {
  std::vector<std::string> names;
  for (const client::TopicPartition& partition : partitions) {
    names.push_back(Cat(partition.topic, "-", partition.partition.value()));
  }
  return Join(names, ", ");
}

// The topic that an error concerns.
std::string TopicIn(const absl::Status& status) {
  for (const auto& [name, value] : DescribeFailure(status).metadata) {
    if (name == "topic") return value;
  }
  return "";
}

// Reports once why the member can't read.
class TroubleNotes {
 public:
  explicit TroubleNotes(Console* console) : console_(console) {}

  void Look(const absl::Status& trouble) {
    const MonotonicTime now = SystemClock().Now();
    if (trouble.ok()) {
      since_ = kNever;
      told_ = false;
      return;
    }
    since_ = std::min(since_, now);
    if (told_ || now - since_ < kNoteTroubleAfter) return;
    told_ = true;
    console_->Note(WaitingNote(trouble));
  }

 private:
  Console* const console_;
  MonotonicTime since_ = kNever;
  bool told_ = false;
};

// Commits the offsets of records that the output's reader has taken, not of those that Poll has
// returned.
class GroupConsumeRun {
 public:
  GroupConsumeRun(const GlobalOptions& global, const ConsumeOptions& command,
                  RecordDecoder* decoder, Console* console)
      : global_(global), command_(command), decoder_(decoder), console_(console), notes_(console) {}

  absl::StatusOr<ExitCode> Run();

 private:
  using Partitions = std::vector<client::TopicPartition>;

  client::GroupConsumerOptions MakeOptions();
  // For --offset A:end. A partition ends where it did at this member's first answer for it, or
  // before a transaction that stays open for --timeout.
  absl::StatusOr<bool> HasReadToEnds();
  // Reads until --num, the ends, a signal, the exit of the output's reader, or an error.
  absl::Status ReadAll();
  void Print(const client::PolledRecords& records);
  // The records from `begin` to `end` are in the output.
  void MarkPrinted(const client::PolledRecords& records, size_t begin, size_t end);
  // Notes the start offsets of newly assigned partitions, and skipped offsets without a record.
  void NoteProgress();
  void CommitSometimes();
  // Without this, a misspelled topic would be waited for silently.
  void WarnOfMissingTopics();
  // At the end of a range, which can come before the consumer knows of them.
  absl::Status LookForMissingTopics();
  // Waits until the output's reader has taken everything, but at most `wait_max`.
  void SettleOutput(Duration wait_max);
  void OnRevoked(const Partitions& partitions);
  // Skips topics that were deleted meanwhile: they have nothing left to resume.
  absl::Status Commit(PrintedPositions::Positions read);
  // Commits, and leaves the group.
  absl::Status Finish();

  const GlobalOptions& global_;
  const ConsumeOptions& command_;
  RecordDecoder* const decoder_;
  Console* const console_;
  TroubleNotes notes_;
  PrintedPositions positions_;
  int64_t shown_ = 0;
  bool all_printed_ = true;  // all records that Poll has returned
  bool begins_ = true;       // a new partition's start offset isn't known yet
  bool closing_ = false;
  bool lacks_records_ = false;
  std::vector<std::string> missing_topics_;  // already reported
  MonotonicTime commit_at_;
  std::map<std::pair<std::string, PartitionIndex>, Offset> ends_;
  MonotonicTime stalled_since_ = kNever;  // it has no partitions, or can't read
  MonotonicTime held_since_ = kNever;     // only open transactions keep it from the ends
  ReadTrouble trouble_;
  std::unique_ptr<client::GroupConsumer> consumer_;  // its listeners use all members above
};

client::GroupConsumerOptions GroupConsumeRun::MakeOptions() {
  client::GroupConsumerOptions options;
  options.group = command_.group;
  options.subscription.topics = command_.topics;
  options.offset_reset = command_.offsets.from.kind == OffsetPoint::Kind::kEnd
                             ? client::OffsetReset::kLatest
                             : client::OffsetReset::kEarliest;
  options.commit_interval = Duration(0);  // this class commits
  options.reading.isolation_level = command_.isolation;
  options.on_gap = [](const client::ReadGap&) {};  // they are taken from PolledRecords::gaps()
  options.on_assigned = [this](const Partitions& partitions) {
    console_->Note(Cat("Assigned: ", NamesOf(partitions), "."));
    begins_ = true;
  };
  options.on_revoked = [this](const Partitions& partitions) { OnRevoked(partitions); };
  options.on_lost = [this](const Partitions& partitions) {
    console_->Note(Cat("Lost without a commit: ", NamesOf(partitions), "."));
    for (const client::TopicPartition& partition : partitions) positions_.Forget(partition);
  };
  return options;
}

// Records of one partition are consecutive.
bool BeginsPartition(const client::PolledRecords& records, size_t i) {
  return i == 0 || records[i].partition != records[i - 1].partition ||
         records[i].topic != records[i - 1].topic;
}

client::TopicPartition PartitionOf(const client::ConsumedRecord& record) {
  return {std::string(record.topic), record.partition};
}

void GroupConsumeRun::Print(const client::PolledRecords& records) {
  for (const client::ReadGap& gap : records.gaps()) console_->Warn(DescribeGap(gap));
  lacks_records_ |= !records.gaps().empty();
  for (size_t i = 0; i < records.size(); ++i) {
    if (!BeginsPartition(records, i)) continue;
    positions_.Begin(PartitionOf(records[i]), {records[i].offset, kNoLeaderEpoch, ""});
  }
  std::string out;
  size_t first = 0;  // index of the first record in `out`
  all_printed_ = false;
  for (size_t i = 0; i < records.size(); ++i) {
    PrintRecord(&out, command_.format, console_->format(), decoder_->Decode(records[i]));
    if (out.size() < kPieceBytes && i + 1 < records.size()) continue;
    console_->WriteOut(out);
    if (!console_->FlushOut()) return;
    MarkPrinted(records, first, i + 1);
    if (i + 1 < records.size() && Interrupted()) return;
    first = i + 1;
    out.clear();
  }
  all_printed_ = true;
}

void GroupConsumeRun::MarkPrinted(const client::PolledRecords& records, size_t begin, size_t end) {
  for (size_t i = begin; i < end; ++i) {
    if (i + 1 < end && !BeginsPartition(records, i + 1)) continue;  // only the last one matters
    const client::TopicPartition partition = PartitionOf(records[i]);
    positions_.Add(partition, {records[i].offset + 1, records[i].leader_epoch, ""},
                   console_->output().written());
  }
  shown_ += static_cast<int64_t>(end - begin);
}

void GroupConsumeRun::NoteProgress() {
  if (!all_printed_) return;
  begins_ = false;
  for (const client::PartitionProgress& progress : consumer_->ProgressOfAll()) {
    if (!progress.position.has_value()) {
      begins_ = true;
      continue;
    }
    positions_.Add(progress.partition,
                   {*progress.position, progress.position_epoch, "", progress.tombstones_from},
                   console_->output().written());
  }
}

void GroupConsumeRun::CommitSometimes() {
  const MonotonicTime now = SystemClock().Now();
  const StandardOutput& output = console_->output();
  if (!console_->out_broken()) positions_.OnTaken(output.taken(), now);
  const bool is_due = now >= commit_at_;
  if (!is_due && !begins_) return;
  NoteProgress();
  if (is_due) {
    commit_at_ = now + kCommitInterval;
    positions_.Settle(now, output.has_reader() ? kReaderDoubt : Duration(0));
  }
  const PrintedPositions::Positions read = positions_.TakeNew();
  if (!read.empty()) consumer_->CommitAsync(read);
}

void GroupConsumeRun::WarnOfMissingTopics() {
  std::vector<std::string> missing = consumer_->missing_topics();
  if (missing == missing_topics_) return;
  for (const std::string& topic : missing) {
    const bool told = std::count(missing_topics_.begin(), missing_topics_.end(), topic) > 0;
    if (!told) console_->Warn(MissingTopicText(topic));
  }
  missing_topics_ = std::move(missing);
}

absl::Status GroupConsumeRun::LookForMissingTopics() {
  std::vector<std::string> unassigned = command_.topics;
  for (const auto& [partition, end] : ends_) std::erase(unassigned, partition.first);
  if (unassigned.empty()) return absl::OkStatus();
  CATAMARAN_ASSIGN_OR_RETURN(const auto admin, OpenAdmin(global_));
  for (const std::string& topic : unassigned) {
    const absl::Status found = admin->DescribeTopic(topic).status();
    if (found.ok()) continue;  // other members have its partitions
    if (!absl::IsNotFound(found) && !absl::IsPermissionDenied(found)) return found;
    if (!IsIn(missing_topics_, topic)) console_->Warn(MissingTopicText(topic));
    lacks_records_ = true;
  }
  return absl::OkStatus();
}

void GroupConsumeRun::SettleOutput(Duration wait_max) {
  const StandardOutput& output = console_->output();
  const Duration doubt = output.has_reader() ? kReaderDoubtAtEnd : Duration(0);
  const MonotonicTime start = SystemClock().Now();
  for (;;) {
    const MonotonicTime now = SystemClock().Now();
    if (console_->out_broken()) return positions_.Settle(now, kReaderDoubt);
    positions_.OnTaken(output.taken(), now);
    positions_.Settle(now, doubt);
    const Duration wait = Interrupted() ? std::min(wait_max, kStalledReaderWait) : wait_max;
    if (positions_.is_settled() || now - start >= wait) return;
    output.WaitForEnd(kSettlePause);
  }
}

absl::Status GroupConsumeRun::Commit(PrintedPositions::Positions read) {
  while (!read.empty()) {
    const absl::Status stored = consumer_->Commit(read);
    const Reason reason = ReasonOf(stored);
    if (reason != Reason::kUnknownTopic && reason != Reason::kTopicIdMismatch) return stored;
    const std::string topic = TopicIn(stored);
    const auto deleted = std::remove_if(read.begin(), read.end(), [&topic](const auto& position) {
      return position.first.topic == topic;
    });
    if (deleted == read.end()) return stored;
    read.erase(deleted, read.end());  // the first failure hides later ones
  }
  return absl::OkStatus();
}

void GroupConsumeRun::OnRevoked(const Partitions& partitions) {
  console_->Note(Cat("Revoked: ", NamesOf(partitions), "."));
  if (closing_) return;
  NoteProgress();
  SettleOutput(kRevokeWait);
  const PrintedPositions::Positions read = positions_.Of(partitions);
  for (const client::TopicPartition& partition : partitions) positions_.Forget(partition);
  const absl::Status stored = Commit(read);
  if (!stored.ok()) console_->ShowFailure(stored);
}

absl::StatusOr<bool> GroupConsumeRun::HasReadToEnds() {
  const std::vector<client::PartitionProgress> all = consumer_->ProgressOfAll();
  bool has_read = !all.empty();  // all that can be read now
  std::vector<std::string> held;
  for (const client::PartitionProgress& each : all) {
    const bool is_committed = command_.isolation == client::IsolationLevel::kReadCommitted;
    const Offset readable = is_committed ? each.last_stable_offset : each.high_watermark;
    if (!each.position.has_value() || readable < Offset(0)) {
      has_read = false;
      continue;
    }
    const auto known =
        ends_.try_emplace({each.partition.topic, each.partition.partition}, each.high_watermark);
    const Offset end = std::min(known.first->second, each.high_watermark);
    has_read = has_read && *each.position >= std::min(end, readable);
    if (std::max(*each.position, readable) < end)
      held.push_back(Cat(NamesOf({each.partition}), " at offset ", readable.value()));
  }
  const MonotonicTime now = SystemClock().Now();
  if (has_read && !held.empty()) {
    held_since_ = std::min(held_since_, now);
    if (!command_.allows_partial && now - held_since_ < global_.timeout) return false;
    console_->Warn(Cat("Reading ends before an open transaction: ", Join(held, ", "),
                       ". catamaran transaction list shows it."));
  }
  lacks_records_ |= has_read && !held.empty();
  trouble_.Observe(now, *consumer_, /*got_records=*/false);
  const absl::Status trouble = trouble_.error();
  stalled_since_ = all.empty() || !trouble.ok() ? std::min(stalled_since_, now) : kNever;
  if (has_read || stalled_since_ == kNever || now - stalled_since_ <= global_.timeout) {
    return has_read;
  }
  CATAMARAN_RETURN_IF_ERROR(trouble);
  return MakeFailure(absl::StatusCode::kDeadlineExceeded, "NO_PARTITIONS",
                     Cat("Group ", command_.group, " assigned no partition to this member within ",
                         FormatDuration(global_.timeout), "."),
                     "catamaran group describe shows the other members. --timeout waits longer.");
}

absl::Status GroupConsumeRun::ReadAll() {
  while (!Interrupted() && (!command_.num.has_value() || shown_ < *command_.num)) {
    const int64_t left = command_.num.value_or(INT64_MAX) - shown_;
    CATAMARAN_ASSIGN_OR_RETURN(const client::PolledRecords records,
                               consumer_->Poll(kTick, static_cast<int32_t>(std::min<int64_t>(
                                                          left, client::kPollRecordsDefault))));
    Print(records);
    if (console_->out_broken()) return console_->out_status();
    CommitSometimes();
    WarnOfMissingTopics();
    notes_.Look(consumer_->trouble());
    if (!command_.offsets.until.has_value()) continue;
    CATAMARAN_ASSIGN_OR_RETURN(const bool is_done, HasReadToEnds());
    if (is_done) return LookForMissingTopics();
  }
  return absl::OkStatus();
}

absl::Status GroupConsumeRun::Finish() {
  NoteProgress();
  SettleOutput(global_.timeout);
  const PrintedPositions::Positions read = shown_ > 0 ? positions_.All() : positions_.TakeNew();
  const absl::Status stored = Commit(read);
  closing_ = true;
  consumer_->Close(global_.timeout);
  return stored;
}

absl::StatusOr<ExitCode> GroupConsumeRun::Run() {
  CATAMARAN_RETURN_IF_ERROR(CheckReachable(global_));
  SetInterruptMode(InterruptMode::kFinish);  // the member must leave the group
  CATAMARAN_ASSIGN_OR_RETURN(
      consumer_, client::GroupConsumer::Create(MakeClientOptions(global_), MakeOptions()));
  if (!command_.num.has_value() && !command_.offsets.until.has_value()) {
    console_->Note(Cat(
        "Reading as member ", consumer_->member_id(), " of group ", command_.group,
        ". Ctrl-C stops. (--offset start:end stops at the current end, --num N after N records.)"));
  }
  console_->WriteOut(RecordHeadings(command_.format, console_->format()));
  const absl::Status read = ReadAll();
  const absl::Status stored = Finish();
  CATAMARAN_RETURN_IF_ERROR(read);
  if (!stored.ok() && !Interrupted()) return stored;
  if (!stored.ok()) console_->ShowFailure(stored);
  if (Interrupted()) return ExitCode::kInterrupted;
  return lacks_records_ && !command_.allows_partial ? ExitCode::kPartial : ExitCode::kOk;
}

}  // namespace

absl::StatusOr<ExitCode> ConsumeInGroup(const GlobalOptions& global, const ConsumeOptions& command,
                                        RecordDecoder* decoder, Console* console) {
  return GroupConsumeRun(global, command, decoder, console).Run();
}

}  // namespace catamaran::cli
