#include "broker/replica/core/readers.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "broker/replica/core/role.h"
#include "broker/replica/core/scrubber.h"

namespace catamaran::broker {
namespace {

constexpr Offset kNoneParked{INT64_MAX};
constexpr size_t kSweptWatchesMin = 16;

// Where this log diverged from one with a record of `epoch` before `offset`, and the epoch that
// ends there (KIP-320). nullopt: this log has or had that record. One leader writes each epoch, in
// one order, so all older records are then the same, too.
std::optional<storage::EpochStart> FindParting(const storage::PartitionLog& log, Offset offset,
                                               LeaderEpoch epoch) {
  if (offset <= log.log_start()) return std::nullopt;
  const storage::EpochStart end = log.EndOfEpoch(epoch);
  if (end.start_offset < offset) return end;
  if (end.epoch == epoch) return std::nullopt;
  // The record before `offset` has another epoch here: the logs diverged in it at the latest.
  storage::EpochStart parting{kNoLeaderEpoch, log.log_start()};
  LeaderEpoch before = kNoLeaderEpoch;
  for (const storage::EpochStart& here : log.epochs()) {
    if (here.start_offset >= offset) break;
    parting = {before, here.start_offset};
    before = here.epoch;
  }
  return parting;
}

absl::Status TierEndsEarly(const std::string& partition, Offset end, Offset local_start) {
  return MakeError(
      Reason::kCorruptLog,
      absl::StrCat("The offsets ", end.value(), " to ", local_start.value() - 1, " of ", partition,
                   " have left the disks, but the metadata doesn't have their upload. 'catamaran "
                   "tier repair' looks for them in the bucket."));
}

// Whether a record below the local start might have this time or a later one. Timestamps needn't
// rise with the offsets, so the disk's own records can't tell.
bool MightBeOnlyInBucket(const metadata::TierState& tier, Offset local_start, TimestampMs time) {
  const metadata::TimeBound& known = tier.released_times;
  return tier.has_begun && tier.start < local_start &&
         (known.end < local_start || time <= known.latest);
}

// The disk's error might pass, so a loss in the bucket isn't final.
ReadReply WithoutLoss(absl::Status of_disk, ReadReply reply) {
  return [of_disk, reply = std::move(reply)](absl::Status status, ReadOutcome outcome) mutable {
    const bool is_loss = !status.ok() && ReasonOf(status) == Reason::kCorruptLog;
    reply(is_loss ? of_disk : status, std::move(outcome));
  };
}

}  // namespace

absl::Status DivergedError(const storage::EpochStart& parting, Offset offset) {
  const std::string at = absl::StrCat(parting.start_offset.value());
  return MakeError(
      Reason::kOffsetOutOfRange,
      absl::StrCat("The log was truncated after the client read it: records from offset ", at,
                   " to ", offset.value() - 1, " were lost. Resume at offset ", at, "."),
      {{"diverged_at", at}, {"diverged_epoch", absl::StrCat(parting.epoch.value())}});
}

// ---- bounds ----

PartitionView Readers::view() const {
  PartitionView view;
  view.leader_epoch = replica_.epoch();
  if (replica_.log == nullptr) return view;
  const Leader* leader = AsLeader(role_);
  view.log_start = replica_.StartFor(LocalStart());
  view.high_watermark = replica_.high_watermark;
  const storage::StableEnd stable = replica_.log->LastStable(replica_.high_watermark);
  view.last_stable = std::clamp(view.log_start, stable.offset, view.high_watermark);
  if (view.last_stable < view.high_watermark) view.unstable_producer = stable.producer;
  view.log_end = replica_.log->end();
  view.end_known = leader != nullptr ? leader->knows_end() : !replica_.leading();
  if (replica_.leading() && replica_.config.log.compact)
    view.tombstones_from = replica_.log->compactor().tombstones_complete_from();
  return view;
}

Offset Readers::LocalStart() const {
  const Leader* leader = AsLeader(role_);
  return std::max(replica_.log->log_start(),
                  leader != nullptr ? leader->inherited_log_start() : Offset(0));
}

bool Readers::IsInBucket(Offset offset) const {
  const metadata::TierRef& tier = replica_.partition.tier;
  return tier && AsLeader(role_) != nullptr && offset >= tier->start && offset < tier->end();
}

bool Readers::HasLeftDisks(LeaderEpoch epoch) const {
  const metadata::TierRef& tier = replica_.partition.tier;
  return tier && tier->has_begun && tier->start < LocalStart() && epoch.value() >= 0 &&
         replica_.log->EndOfEpoch(epoch).epoch == kNoLeaderEpoch;
}

// The local epochs would let the reader resume at the local start, and skip what came before it.
bool Readers::MustBucketCheckLastRead(const ReadCommand& command) const {
  const LeaderEpoch theirs = command.last_read_epoch;
  if (!HasLeftDisks(theirs) || theirs >= replica_.epoch() || replica_.has_holes()) return false;
  const bool might_be_lost = replica_.config.was_async || theirs < replica_.partition.unclean_epoch;
  if (command.offset == LocalStart() && !might_be_lost) return false;
  const LogMark& last = replica_.partition.tier->uploaded;
  if (std::min(command.offset, last.end) < LocalStart()) return false;
  return command.offset != last.end || (last.epoch != theirs && last.epoch != kNoLeaderEpoch);
}

Offset Readers::ReadLimit(bool read_committed) const {
  return read_committed ? replica_.last_stable() : replica_.high_watermark;
}

// False while another in-sync replica, which might lead next, still has records that this one has
// deleted. Clients don't see the new log start offset until then (P15 in docs/invariants.md).
bool Readers::IsStartKnown() const {
  const Offset start = view().log_start;
  if (const metadata::TierRef& tier = replica_.partition.tier; tier && start <= tier->start) {
    return start == tier->start;
  }
  return !replica_.leading() || start == Offset(0) || InSyncOf(role_).AllBeginAt(start);
}

// A record that a follower lacks might exist on the leader. A new leader reports neither an end
// that it doesn't know yet, nor a start that the next leader might not have.
absl::Status Readers::WhyNotReadable(Offset offset, const absl::Status& why) const {
  if (!replica_.leading()) return replica_.NotLeading();
  if (ReasonOf(why) != Reason::kOffsetOutOfRange) return why;
  const PartitionView bounds = view();
  const metadata::TierRef& tier = replica_.partition.tier;
  if (tier && offset >= bounds.log_start && offset <= bounds.high_watermark) {  // B5
    const bool is_lost = offset >= tier->end() && offset < LocalStart();
    return is_lost ? TierEndsEarly(replica_.name(), tier->end(), LocalStart())
                   : replica_.AboutToLead();
  }
  const bool deleted = offset < bounds.log_start;
  if (!(deleted ? IsStartKnown() : bounds.end_known)) return replica_.AboutToLead();
  if (!deleted) return why;
  const std::string start = absl::StrCat(bounds.log_start.value());
  ErrorMetadata metadata = {{"log_start", start}};
  if (bounds.end_known) {
    metadata.emplace_back("log_end", absl::StrCat(bounds.high_watermark.value()));
  }
  return MakeError(
      Reason::kOffsetOutOfRange,
      absl::StrCat("The offsets ", offset.value(), " to ", bounds.log_start.value() - 1,
                   " were deleted, with any records that they had. Resume at offset ", start, "."),
      std::move(metadata));
}

// A reader that has read of a later epoch knows a later leader than this one.
absl::Status Readers::CheckLastRead(Offset offset, LeaderEpoch epoch) const {
  if (epoch.value() < 0) return absl::OkStatus();
  if (epoch > replica_.epoch()) return replica_.CheckEpoch(epoch);
  const std::optional<storage::EpochStart> parting = FindParting(*replica_.log, offset, epoch);
  if (!parting.has_value()) return absl::OkStatus();
  if (!replica_.leading()) return replica_.NotLeading();
  // An epoch can begin within a hole.
  if (replica_.has_holes()) return replica_.RetryLater("has to be read from another replica first");
  if (const metadata::TierRef& tier = replica_.partition.tier;
      HasLeftDisks(epoch) && tier->end() < LocalStart())
    return TierEndsEarly(replica_.name(), tier->end(), LocalStart());
  return DivergedError(*parting, offset);
}

// ---- reads ----

void Readers::Answer(ReadCommand& command, const absl::Status& status, storage::ReadResult data) {
  ReadOutcome outcome;
  outcome.view = view();
  outcome.past_end =
      ReasonOf(status) == Reason::kOffsetOutOfRange && command.offset > outcome.view.high_watermark;
  outcome.data = std::move(data);
  if (outcome.data.batches_runs.empty()) outcome.data.next_offset = command.offset;
  replica_.Answer([reply = std::move(command.reply), status,
                   outcome = std::move(outcome)]() mutable { reply(status, std::move(outcome)); });
}

void Readers::ServeRead(ReadCommand command) {
  if (absl::Status status = replica_.CheckEpoch(command.expected_epoch); !status.ok()) {
    Answer(command, status);
    return;
  }
  if (MustBucketCheckLastRead(command)) {
    return AsLeader(role_) != nullptr ? ReadCold(std::move(command))
                                      : Answer(command, replica_.NotLeading());
  }
  if (absl::Status status = CheckLastRead(command.offset, command.last_read_epoch); !status.ok()) {
    Answer(command, status);
    return;
  }
  const metadata::TierRef& tier = replica_.partition.tier;
  const bool is_cold = command.offset < LocalStart() && IsInBucket(command.offset);
  if (!is_cold && command.offset >= replica_.log->log_start() &&
      command.offset < std::max(LocalStart(), tier ? tier->start : Offset(0))) {
    Answer(command, WhyNotReadable(command.offset, MakeError(Reason::kOffsetOutOfRange, "")));
    return;
  }
  if (command.watch != nullptr && !Arm(command.watch)) {
    Answer(command, replica_.Overloaded("readers", kReadWatchesMax));
    return;
  }
  const Offset limit = ReadLimit(command.read_committed);
  // Reads past the limit wait, too: a new leader might not know yet that all in-sync replicas have
  // the records that the reader has seen (KIP-207).
  const bool ahead = command.offset > limit && command.offset <= replica_.log->end();
  if (ahead && command.deadline <= replica_.now.mono) {
    Answer(command, absl::OkStatus());
    return;
  }
  if ((ahead || command.offset == limit) && command.deadline > replica_.now.mono) {
    if (parked_.size() >= kParkedReadsMax) {
      Answer(command, replica_.Overloaded("waiting reads", kParkedReadsMax));
      return;
    }
    replica_.WakeBy(command.deadline);
    if (parked_.empty()) lowest_parked_.fill(kNoneParked);
    NoteParked(command);
    parked_.push_back(std::move(command));
    return;
  }
  if (is_cold && command.offset < limit) return ReadCold(std::move(command));
  int64_t reserved = 0;
  size_t bytes_max = command.bytes_max;
  if (command.budget != nullptr && command.offset < limit) {
    reserved = command.budget->Take(static_cast<int64_t>(command.bytes_max));
    if (reserved == 0) {  // the answer is full; the reader asks again
      Answer(command, absl::OkStatus());
      return;
    }
    bytes_max = static_cast<size_t>(reserved);
  }
  absl::StatusOr<storage::ReadJob> job =
      replica_.log->PlanRead(command.offset, bytes_max, limit, command.read_committed);
  if (!job.ok()) {
    if (command.budget != nullptr) command.budget->GiveBack(reserved);
    Answer(command, WhyNotReadable(command.offset, job.status()));
    return;
  }
  ReplicaOutput::Read read{*std::move(job), std::move(command), reserved};
  if (read.job.in_memory()) {
    ++replica_.Out().memory_reads;
    absl::StatusOr<storage::ReadResult> result = read.job.Run();
    FinishRead(std::move(read), std::move(result));
    return;
  }
  ++replica_.reads_in_flight;
  replica_.Out().reads.push_back(std::move(read));
}

void Readers::FinishRead(ReplicaOutput::Read read, absl::StatusOr<storage::ReadResult> result) {
  ReadCommand& command = read.command;
  if (!result.ok()) {
    if (command.budget != nullptr) command.budget->GiveBack(read.reserved);
    absl::Status status = scrubber_.RepairAfterRead(command.offset, result.status());
    // It was released meanwhile, or this copy is damaged.
    if (replica_.serving() && IsInBucket(command.offset)) {
      if (ReasonOf(status) == Reason::kStorageFailed)
        command.reply = WithoutLoss(status, std::move(command.reply));
      return ReadCold(std::move(command));
    }
    if (ReasonOf(status) == Reason::kOffsetOutOfRange) {  // it was deleted meanwhile
      status = WhyNotReadable(command.offset, status);
    }
    Answer(command, status);
    return;
  }
  if (command.budget != nullptr) {
    command.budget->GiveBack(read.reserved - static_cast<int64_t>(result->bytes));
  }
  if (result->from_disk) scrubber_.known().OnReadFromDisk(command.offset, result->next_offset);
  Answer(command, absl::OkStatus(), *std::move(result));
}

void Readers::ReadCold(ReadCommand command) {
  const Offset limit = ReadLimit(command.read_committed);
  replica_.Out().cold_reads.push_back({replica_.partition.tier, limit, std::move(command)});
}

// Nothing has kept the log as it was, so the answer's bounds might not fit the batches.
void Readers::FinishColdRead(ColdRead read, absl::StatusOr<storage::ReadResult> result) {
  ReadCommand& command = read.command;
  if (replica_.serving() && ReasonOf(result.status()) == Reason::kCorruptLog &&
      command.offset >= LocalStart() && !scrubber_.known().unreadable().has_value()) {
    result = replica_.RetryLater("has to be read from another replica");
  }
  if (replica_.serving() && IsInBucket(std::min(command.offset, read.state->end() - 1)) &&
      read.limit <= ReadLimit(command.read_committed)) {
    return result.ok() ? Answer(command, absl::OkStatus(), *std::move(result))
                       : Answer(command, result.status());
  }
  if (result.ok() && command.budget != nullptr)
    command.budget->GiveBack(static_cast<int64_t>(result->bytes));
  const bool is_deleted = replica_.serving() && command.offset < view().log_start;
  Answer(command,
         WhyNotReadable(command.offset, is_deleted ? MakeError(Reason::kOffsetOutOfRange, "")
                                                   : replica_.AboutToLead()));
}

void Readers::NoteParked(const ReadCommand& read) {
  Offset& lowest = lowest_parked_[read.read_committed];
  lowest = std::min(lowest, read.offset);
}

void Readers::WakeParked() {
  lowest_parked_.fill(kNoneParked);
  // ServeRead() parks no read below its limit, so it doesn't change `parked_` here.
  std::erase_if(parked_, [this](ReadCommand& read) {
    if (read.offset >= ReadLimit(read.read_committed)) {
      NoteParked(read);
      return false;
    }
    ServeRead(std::move(read));
    return true;
  });
}

void Readers::Cancel(uint64_t token, std::vector<ReadCommand>& reads) {
  std::erase_if(reads, [&](ReadCommand& read) {
    if (read.token == token) Answer(read, absl::OkStatus());
    return read.token == token;
  });
}

void Readers::RejectParked(const absl::Status& reason) {
  for (ReadCommand& read : std::exchange(parked_, {})) Answer(read, reason);
  FireWatches();
}

void Readers::OnTick() {
  std::erase_if(parked_, [this](ReadCommand& read) {
    if (read.deadline > replica_.now.mono) {
      replica_.WakeBy(read.deadline);
      return false;
    }
    Answer(read, absl::OkStatus());
    return true;
  });
}

void Readers::CheckInvariants() const {
  if (!watches_.empty()) {
    CATAMARAN_CHECK(!std::holds_alternative<Idle>(role_) && watched_ == Bounds(), replica_.name());
  }
  CATAMARAN_CHECK(parked_.empty() || !std::holds_alternative<Idle>(role_), replica_.name());
  for (const ReadCommand& read : parked_) {
    CATAMARAN_CHECK(read.offset >= std::max(lowest_parked_[read.read_committed],
                                            ReadLimit(read.read_committed)),
                    replica_.name());
  }
}

// ---- watches ----

bool Readers::Arm(const std::shared_ptr<ReadWatch>& watch) {
  if (watch->is_armed()) return true;
  if (watches_.empty()) {
    watched_ = Bounds();
    sweep_at_ = kSweptWatchesMin;
  } else if (watches_.size() >= sweep_at_) {
    std::erase_if(watches_, [](const std::weak_ptr<ReadWatch>& each) { return each.expired(); });
    if (watches_.size() >= kReadWatchesMax) return false;
    sweep_at_ = std::clamp(2 * watches_.size(), kSweptWatchesMin, kReadWatchesMax);
  }
  watch->is_armed_ = true;
  watches_.push_back(watch);
  return true;
}

void Readers::FireWatches() {
  std::vector<std::shared_ptr<ReadWatch>> fired;
  fired.reserve(watches_.size());
  for (const std::weak_ptr<ReadWatch>& each : watches_) {
    if (std::shared_ptr<ReadWatch> watch = each.lock()) {
      watch->is_armed_ = false;
      fired.push_back(std::move(watch));
    }
  }
  watches_.clear();
  if (fired.empty()) return;
  // First, so that a client finds a record that was acknowledged, also without waiting.
  auto& answers = replica_.Out().answers;
  answers.emplace(answers.begin(), [fired = std::move(fired)] {
    for (const std::shared_ptr<ReadWatch>& watch : fired) watch->OnFired();
  });
}

// ---- offsets ----

void Readers::ServeOffset(OffsetCommand command) {
  if (absl::Status status = replica_.CheckEpoch(command.expected_epoch); !status.ok()) {
    replica_.Refuse(command, status);
    return;
  }
  // As in ServeRead(): a new leader doesn't know yet what all in-sync replicas have (KIP-207).
  const bool needs_end = command.wants_end || command.at_or_after.has_value();
  if (!(needs_end ? view().end_known : IsStartKnown())) {
    replica_.Refuse(command, replica_.AboutToLead());
    return;
  }
  if (command.end_of != kNoLeaderEpoch && replica_.has_holes()) {  // as in CheckLastRead()
    return replica_.Refuse(command, replica_.AboutToLead());
  }
  const metadata::TierRef& tier = replica_.partition.tier;
  const bool is_older = HasLeftDisks(command.end_of);
  // A reader that has caught up with an idle partition doesn't depend on the bucket.
  if (is_older && !command.at_or_after && tier->end() == LocalStart() &&
      tier->uploaded.epoch != kNoLeaderEpoch && tier->uploaded.epoch <= command.end_of) {
    return ServeLocalOffset(std::move(command), {{tier->uploaded.epoch, tier->end()}});
  }
  if (is_older || (command.at_or_after && tier &&
                   MightBeOnlyInBucket(*tier, LocalStart(), *command.at_or_after))) {
    replica_.Out().cold_lookups.push_back({tier, LocalStart(), std::move(command)});
    return;
  }
  ServeLocalOffset(std::move(command));
}

void Readers::FinishColdLookup(ColdLookup lookup, LookupResult result) {
  OffsetCommand& command = lookup.command;
  if (!replica_.serving() || AsLeader(role_) == nullptr) {
    return replica_.Refuse(command, WhyNotReadable(Offset(0), replica_.AboutToLead()));
  }
  if (!result.ok()) return replica_.Refuse(command, result.status());
  const std::optional<storage::OffsetAndTimestamp>& found = *result;
  const bool is_outdated = found ? found->offset < view().log_start : lookup.limit != LocalStart();
  if (is_outdated || !view().end_known) return ServeOffset(std::move(command));
  if (!command.at_or_after.has_value() && found.has_value()) {
    ServeLocalOffset(std::move(command), {{found->leader_epoch, found->offset}});
  } else if (found.has_value()) {
    FinishLookup({nullptr, std::move(command.reply)}, std::move(result));
  } else if (lookup.state->end() < lookup.limit) {
    replica_.Refuse(command, TierEndsEarly(replica_.name(), lookup.state->end(), lookup.limit));
  } else {
    ServeLocalOffset(std::move(command));
  }
}

void Readers::ServeLocalOffset(OffsetCommand command,
                               std::optional<storage::EpochStart> end_of_epoch) {
  const metadata::TierRef& tier = replica_.partition.tier;
  if (!command.at_or_after.has_value()) {
    OffsetAnswer answer{view(), std::nullopt,
                        end_of_epoch.value_or(replica_.log->EndOfEpoch(command.end_of))};
    answer.local_start = std::max(LocalStart(), answer.view.log_start);
    if (tier && !tier->is_empty()) answer.uploaded = tier->uploaded;
    if (command.wants_producers) {
      answer.producers = replica_.log->producers().DescribeProducers();
      answer.epochs = replica_.log->epochs();
      if (replica_.log->compactor().is_compacted())  // also by an earlier policy
        answer.view.tombstones_from = replica_.log->compactor().tombstones_complete_from();
    }
    replica_.Answer([reply = std::move(command.reply), answer = std::move(answer)]() mutable {
      reply(std::move(answer));
    });
    return;
  }
  ++replica_.reads_in_flight;
  replica_.Out().lookups.push_back(
      {replica_.log->PlanTimestampLookup(*command.at_or_after, ReadLimit(command.read_committed),
                                         view().log_start),
       std::move(command.reply)});
}

void Readers::FinishLookup(ReplicaOutput::Lookup lookup,
                           absl::StatusOr<std::optional<storage::OffsetAndTimestamp>> result) {
  if (replica_.partition.tier && ReasonOf(result.status()) == Reason::kOffsetOutOfRange) {
    replica_.Refuse(lookup, replica_.AboutToLead());  // the segment was released meanwhile
  } else if (!result.ok()) {
    // The lookup doesn't report where it found damage, so it can be anywhere.
    const Offset from = replica_.log->log_start();
    replica_.Refuse(lookup, scrubber_.RepairAfterRead(from, result.status(), /*anywhere=*/true));
  } else {
    replica_.Answer(
        [reply = std::move(lookup.reply), answer = OffsetAnswer{view(), *result}]() mutable {
          reply(std::move(answer));
        });
  }
}

}  // namespace catamaran::broker
