// What becomes of commands: decided and proposed where this node leads, else asked of the leader.
#include <algorithm>
#include <optional>
#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "base/text.h"
#include "metadata/controller/partition_moves.h"
#include "metadata/image/entry_codec.h"
#include "metadata/service/service_core.h"

namespace catamaran::metadata {
namespace {

// A record that can't be read back would stop every node, at every start. Protocol Buffers take
// text that isn't UTF-8 when they write, and refuse it when they read.
bool AreReadable(const std::vector<Buffer>& entries) {
  return std::all_of(entries.begin(), entries.end(),
                     [](const Buffer& entry) { return DecodeEntry(entry).ok(); });
}

// An answer takes so long at most to be written and read.
constexpr Duration kAnswerAhead = std::chrono::milliseconds(200);
constexpr size_t kProposedBytesMax = 4u << 20;  // as far as whole commands go
// A member that runs is heard several times in it.
constexpr Duration kSilentAfterGivingUp = std::chrono::seconds(3);
// How long after its end a message of a process can still arrive.
constexpr Duration kLastMessageLateMax = std::chrono::seconds(1);

absl::Status NoLeader() {
  return MakeError(
      Reason::kLeaderUnknown,
      "The change was rejected: the metadata quorum has no leader. Check that a majority of its "
      "voters is running: 'catamaran quorum status --stale' shows them.");
}

absl::Status TooSlow() {
  return MakeError(Reason::kDeadlineExceeded,
                   "The change was rejected, because earlier metadata changes took too long. Retry "
                   "after a short pause.");
}

absl::Status StorageFull() {
  return MakeError(Reason::kStorageFull,
                   "The change was rejected: the disk of the controller is full. Free disk space "
                   "there. Changes then work again automatically.");
}

// Whether a command that failed so may be tried again by itself.
bool MayRetry(const PendingCommand& pending, const absl::Status& why) {
  if (OutcomeOf(why) == Outcome::kUnknown) return IsRepeatable(pending);
  const Reason reason = ReasonOf(why);
  return reason == Reason::kNotLeader || reason == Reason::kLeaderUnknown;
}

}  // namespace

absl::Status OutcomeUnknown() {
  return MakeError(Reason::kOutcomeUnknown,
                   "The metadata quorum didn't answer in time. The change might have been made. "
                   "Check before you repeat it, or repeat it with the same request id.");
}

void MetadataService::Impl::Count(const absl::Status& status) {
  std::atomic<int64_t>* count = &done_count;
  if (!status.ok()) {
    const bool refused = OutcomeOf(status) == Outcome::kRejected && !IsRetriable(ReasonOf(status));
    count = refused ? &refused_count : &failed_count;
  }
  count->fetch_add(1, std::memory_order_relaxed);
}

void MetadataService::Impl::ReplyTo(PendingCommand& pending, absl::StatusOr<Answer> answer) {
  Count(answer.status());
  if (pending.reply) std::exchange(pending.reply, nullptr)(std::move(answer));
  pending_count.fetch_sub(1, std::memory_order_relaxed);
}

void MetadataService::Impl::Submit(PendingCommand pending) {
  pending.deadline = Now() + pending.options.timeout.value_or(options_.command_timeout);
  const MonotonicTime caller = pending.options.caller_deadline;
  if (caller != kNever && caller - kAnswerAhead < pending.deadline) {
    pending.deadline = caller - kAnswerAhead;
  }
  queue_.push_back(std::move(pending));
  Pump();
}

void MetadataService::Impl::Pump() {
  if (node_ == nullptr) return MaybeFinishStop();  // the end of the process
  absl::Status failed;
  {
    MutexLock lock(&mu);
    failed = health;
  }
  if (!failed.ok()) {
    FailAll(failed);
  } else if (leadership_.leads) {
    MaybeLead();
    if (roll_call_) AdvanceRollCall();
    while (leading_ && proposed_.empty() && !queue_.empty()) ProposeQueued();
  } else if (leadership_.leader) {
    CallLeader();
  } else if (stop_done_) {
    FailAll(ShuttingDown());  // the others may be gone, too
  }
  ArmTick();
  MaybeFinishStop();
}

void MetadataService::Impl::FailAll(const absl::Status& why) {
  for (PendingCommand& pending : outgoing_.TakeAll()) queue_.push_back(std::move(pending));
  for (PendingCommand& pending : std::exchange(queue_, {})) {
    ReplyTo(pending, pending.may_be_done ? OutcomeUnknown() : why);
  }
}

void MetadataService::Impl::CallLeader() {
  for (PendingCommand& pending : std::exchange(queue_, {})) {
    if (std::holds_alternative<ClaimControllerCommand>(pending.command) || pending.of_member) {
      // Whoever asked for it asks the new leader.
      ReplyTo(pending, NoLeader());
    } else if (!FitsIntoCall(pending)) {
      ReplyTo(pending, pending.may_be_done
                           ? OutcomeUnknown()
                           : MakeError(Reason::kRequestTooLarge,
                                       "The request is too large for one metadata change. Nothing "
                                       "was changed. Split the request."));
    } else {
      outgoing_.Add(std::move(pending));
    }
  }
  outgoing_.SendDue(Now(), leadership_.term,
                    [this](Buffer call) { node_->Send(*leadership_.leader, std::move(call)); });
}

// ---- as the leader ----

// Takes what has gathered, decides it in order and proposes it together. Every proposal of an
// earlier call has its outcome, so the image is the log's end.
void MetadataService::Impl::ProposeQueued() {
  ImageRef working = machine_.image();
  std::vector<std::pair<size_t, Buffer>> proposals;
  size_t bytes = 0;
  while (!queue_.empty() && proposed_.size() < options_.commands_per_flight_max &&
         bytes < kProposedBytesMax) {
    PendingCommand pending = std::move(queue_.front());
    queue_.pop_front();
    std::vector<Buffer> entries;
    proposed_.push_back(Decide(std::move(pending), &working, &entries));
    proposed_.back().entries = entries.size();
    for (Buffer& entry : entries) {
      bytes += entry.size();
      proposals.emplace_back(proposed_.size() - 1, std::move(entry));
    }
    // It can have copied all ACLs. Many in a row would delay the quorum's heartbeats.
    if (std::holds_alternative<UpdateSecurityCommand>(proposed_.back().pending.command)) break;
  }
  proposed_entries_ = proposals.size();
  if (proposals.empty()) return ConfirmLeadership();
  for (auto& [index, entry] : proposals) {
    node_->Propose(std::move(entry), [weak = weak_from_this(), index = index](
                                         const absl::StatusOr<raft::LogPosition>& position) {
      if (auto self = weak.lock()) self->OnProposed(index, position.status());
    });
  }
}

// Nothing is proposed, so nothing would show that another leads by now, who has decided otherwise:
// the answers wait for a majority's word that this one still does (Raft §8).
void MetadataService::Impl::ConfirmLeadership() {
  proposed_entries_ = 1;
  node_->ReadIndex([weak = weak_from_this(),
                    term = leadership_.term](const absl::StatusOr<raft::LogIndex>& index) {
    auto self = weak.lock();
    if (self == nullptr) return;
    const bool leads = self->leadership_.leads && self->leadership_.term == term;
    self->OnProposed(0, index.ok() && leads ? absl::OkStatus() : NoLeader());
  });
}

// A broker that runs keeps its node id: who comes with another directory is refused until that one
// has been silent for as long as the quorum takes for dead. What only that one held would be lost,
// and perhaps it's just a volume that isn't mounted: so a person has to say that it's gone.
absl::Status MetadataService::Impl::CheckDirectory(const RegisterBrokerCommand& command,
                                                   const MetadataImage& working) {
  const auto known = working.brokers().find(command.broker);
  if (known == working.brokers().end() || known->second.directory == command.directory) {
    return absl::OkStatus();
  }
  if (known->second.stopped_cleanly) return CheckLoss(command, working);
  const raft::ReplicaId old{command.broker, known->second.directory};
  // The broker itself has given it up: it's only asked whether a process runs on another copy.
  const bool given_up = command.former == known->second.directory && known->second.fenced;
  const Duration dead_after = given_up ? kSilentAfterGivingUp : options_.quorum.keeper.dead_after;
  Duration silence = dead_after;
  bool was_heard = false;
  for (const raft::MemberView& member : node_->status().members) {
    if (member.member.id != old) continue;
    silence = member.silent_for.value_or(Now() - leading_since_);
    was_heard = member.silent_for.has_value();
  }
  const bool is_self = old == options_.quorum.self;
  if (!is_self && silence >= dead_after) return CheckLoss(command, working);
  const std::string id = Cat(command.broker.value());
  // Whether it was killed a moment ago or is running shows only with time.
  const MonotonicTime now = Now();
  auto& [incarnation, since] = first_refusals_[command.broker];
  if (std::exchange(incarnation, command.incarnation) != command.incarnation) since = now;
  const bool is_running = is_self || (was_heard && now - silence > since + kLastMessageLateMax);
  if (!is_running) {
    const int64_t ms = (dead_after - silence) / std::chrono::milliseconds(1);
    return MakeError(
        Reason::kDirectoryMismatch,
        Cat("Broker ", id, " last ran at ", known->second.address,
            " with another data directory. This broker waits until that directory counts as gone: "
            "in ",
            (ms + 999) / 1000, " s, if it stays silent (quorum.dead_after_ms)."),
        {{"broker_id", id}, {"address", known->second.address}, {"gone_in_ms", Cat(ms)}});
  }
  return MakeError(Reason::kDirectoryMismatch,
                   Cat("Broker ", id, " is already running at ", known->second.address,
                       " with another data directory. Set a different node.id for this broker. If "
                       "the other directory is lost permanently, start this broker again after the "
                       "other one has been down for quorum.dead_after_ms."),
                   {{"broker_id", id}, {"address", known->second.address}});
}

absl::Status MetadataService::Impl::CheckLoss(const RegisterBrokerCommand& command,
                                              const MetadataImage& working) const {
  if (command.accepts_loss) return absl::OkStatus();
  const LastCopies copies = LastCopiesOn(command.broker, working, GoneBrokers(working));
  if (copies.partitions == 0) return absl::OkStatus();
  const std::string id = Cat(command.broker.value());
  const std::string directory = working.brokers().at(command.broker).directory.uuid.ToString();
  const std::string all =
      Cat(copies.example,
          copies.partitions == 1 ? "" : Cat(" and ", copies.partitions - 1, " more partitions"));
  constexpr char kTablesFall[] =
      " If a table loses records, its versions and tokens can fall or repeat.";
  if (!command.former.uuid.is_nil()) {
    return MakeError(
        Reason::kDirectoryMismatch,
        Cat("The data directory of broker ", id,
            " is an older copy, and no other broker has a copy of ", all,
            ". To continue with the older records, start the broker with --data.accept_loss=true. "
            "Then give each of these partitions a leader: 'catamaran partition elect-leaders "
            "--topic TOPIC --partition N --unclean'.",
            kTablesFall),
        {{"broker_id", id}, {"directory_id", directory}, {"partition", copies.example}});
  }
  return MakeError(
      Reason::kDirectoryMismatch,
      Cat("The data directory is new, but the previous one of broker ", id, " (", directory,
          ") has the only copy of ", all,
          ". Check that all volumes are mounted, and start the broker with its previous directory. "
          "If that is lost permanently, start the broker with --data.accept_loss=true, which gives "
          "up the records that only that directory had. The topics' other partitions and the "
          "records in the bucket stay.",
          kTablesFall),
      {{"broker_id", id}, {"directory_id", directory}, {"partition", copies.example}});
}

MetadataService::Impl::Decided MetadataService::Impl::Decide(PendingCommand pending,
                                                             ImageRef* working,
                                                             std::vector<Buffer>* entries) {
  Decided result{std::move(pending), Answer{}, 0, {}};
  if (const auto* registration = std::get_if<RegisterBrokerCommand>(&result.pending.command)) {
    if (absl::Status status = CheckDirectory(*registration, **working); !status.ok()) {
      result.answer = status;
      return result;
    }
  }
  if (const auto* change = std::get_if<DecommissionBrokerCommand>(&result.pending.command)) {
    if (absl::Status status = CheckMayStay(*change, **working); !status.ok()) {
      result.answer = status;
      return result;
    }
  }
  limits_.without_heartbeat = sessions_.Unheard();
  limits_.removed_from_quorum.clear();
  if (std::holds_alternative<CreateTopicCommand>(result.pending.command) ||
      std::holds_alternative<CreatePartitionsCommand>(result.pending.command)) {
    limits_.removed_from_quorum = GoneBrokers(**working);
  }
  limits_.members.clear();
  if (std::holds_alternative<ReportSettingsCommand>(result.pending.command)) {
    for (const raft::MemberView& view : node_->status().members)
      limits_.members.push_back(view.member.id.node);
  }
  UpdateTimeAndDisks();
  absl::StatusOr<Decision> decision =
      Handle(result.pending.command, result.pending.options, **working, limits_, random_);
  if (!decision.ok()) {
    result.answer = decision.status();
    return result;
  }
  if (decision->records.empty()) {
    result.answer = AnswerOf(*decision, **working);
    return result;
  }
  const std::vector<Record> records =
      WrapLargeBatch(std::move(decision->records), options_.entry_bytes_max);
  ImageBuilder builder(*working);
  for (const Record& record : records) {
    const absl::Status replayed = builder.Replay(record);
    if (!replayed.ok()) {
      // A check would end this leader, and after it the next one, which is asked the same.
      result.answer =
          MakeError(Reason::kInternal,
                    Cat("The change was rejected, because it contradicts the current metadata: ",
                        FromAbsl(replayed.message())));
      return result;
    }
  }
  absl::StatusOr<ImageBuilder::Built> built = builder.Build();
  CATAMARAN_CHECK(built.ok(), "a command's records are whole");
  std::vector<Buffer> encoded = EncodeEntries((*working)->revision() + 1, records,
                                              options_.entry_bytes_max, machine_.AuthorFor(reign_));
  if (!AreReadable(encoded)) {
    result.answer = MakeError(Reason::kInvalidArgument,
                              "The request has text that isn't UTF-8. Send names in UTF-8.");
    return result;
  }
  result.answer = AnswerOf(*decision, *built->image);
  if (result.pending.options.validate_only) return result;
  result.purges = std::move(decision->purges);
  *entries = std::move(encoded);
  *working = built->image;
  return result;
}

void MetadataService::Impl::OnProposed(size_t index, const absl::Status& status) {
  Decided& decided = proposed_[index];
  if (!status.ok() && decided.outcome.ok()) decided.outcome = status;
  if (--proposed_entries_ == 0) FinishProposed();
}

void MetadataService::Impl::FinishProposed() {
  std::vector<Decided> proposed = std::exchange(proposed_, {});
  std::vector<PendingCommand> again;
  // What was decided after the first that failed was decided upon a state that never came to be.
  absl::Status failed;
  for (Decided& each : proposed) {
    if (failed.ok()) failed = each.outcome;
    if (failed.ok()) {
      for (const UnaskedPurge& purge : each.purges) {
        if (options_.on_purged) options_.on_purged(*purge.topic, purge.cause);
      }
      ReplyTo(each.pending, std::move(each.answer));
      continue;
    }
    if (each.entries > 0 && OutcomeOf(failed) == Outcome::kUnknown) each.pending.may_be_done = true;
    if (each.pending.reply && MayRetry(each.pending, failed)) {
      again.push_back(std::move(each.pending));
    } else {
      ReplyTo(each.pending, failed);
    }
  }
  for (auto it = again.rbegin(); it != again.rend(); ++it) queue_.push_front(std::move(*it));
  MaybeLead();
  // From a callback of the node: what is proposed now would find it in the middle of that. And
  // while it hands its leadership over it refuses whatever comes.
  const auto pump = [weak = weak_from_this()] {
    if (auto self = weak.lock()) self->Pump();
  };
  if (ReasonOf(failed) == Reason::kLeaderUnknown) {
    executor()->PostAt(Now() + kCatchUpRetry, pump);
  } else {
    executor()->Post(pump);
  }
}

// ---- deadlines ----

void MetadataService::Impl::ArmTick() {
  if (tick_armed_ || idle()) return;
  tick_armed_ = true;
  executor()->PostAt(Now() + kPendingTick, [weak = weak_from_this()] {
    auto self = weak.lock();
    if (self == nullptr || self->node_ == nullptr) return;
    self->tick_armed_ = false;
    self->ExpirePending();
    self->Pump();
  });
}

void MetadataService::Impl::ExpirePending() {
  const MonotonicTime now = Now();
  const auto no_outcome = [this](const PendingCommand& pending) {
    if (pending.may_be_done) return OutcomeUnknown();
    return leading_ ? TooSlow() : NoLeader();
  };
  // Proposals that wait for space are written when there is some; what would come after it needn't
  // wait to be refused.
  const bool full = leading_ && !proposed_.empty() && node_->storage_full();
  for (PendingCommand& pending : std::exchange(queue_, {})) {
    if (full && !pending.may_be_done) {
      ReplyTo(pending, StorageFull());
    } else if (pending.deadline > now) {
      queue_.push_back(std::move(pending));
    } else {
      ReplyTo(pending, no_outcome(pending));
    }
  }
  for (PendingCommand& pending : outgoing_.TakeExpired(now)) ReplyTo(pending, no_outcome(pending));
  // Their proposals continue, but no caller waits for them any longer. A member that called has a
  // time limit of its own, and asks again until then: it gets the outcome.
  for (Decided& decided : proposed_) {
    const PendingCommand& pending = decided.pending;
    if (pending.deadline > now || pending.of_member || !pending.reply) continue;
    std::exchange(decided.pending.reply, nullptr)(OutcomeUnknown());
  }
  for (AwaitingImage& awaiting : std::exchange(awaiting_image_, {})) {
    if (awaiting.pending.deadline > now) {
      awaiting_image_.push_back(std::move(awaiting));
    } else {
      ReplyTo(awaiting.pending, std::move(awaiting.answer));  // done, though not to be seen here
    }
  }
}

}  // namespace catamaran::metadata
