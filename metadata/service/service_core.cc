#include "metadata/service/service_core.h"

#include "base/check.h"
#include "base/error.h"
#include "base/text.h"
#include "metadata/controller/partition_moves.h"
#include "metadata/image/entry_codec.h"
#include "metadata/service/call_codec.h"
#include "raft/core/membership.h"

namespace catamaran::metadata {
namespace {

std::shared_ptr<const MetadataDelta> WholeImageAsDelta(const MetadataImage& image) {
  return DiffImages(MetadataImage(), image);
}

absl::Status NotLeading(const raft::Leadership& leadership) {
  if (!leadership.leader || leadership.leads) {
    return MakeError(Reason::kLeaderUnknown,
                     "The metadata quorum has no leader that is ready at the moment. Retry after a "
                     "short pause.");
  }
  const std::string leader = Cat(leadership.leader->node.value());
  return MakeError(Reason::kNotLeader,
                   Cat("Broker ", leader, " is the controller. Send the request there."),
                   {{"leader_id", leader}});
}

// Answers that mean: ask again, or another one.
bool IsRedirection(const absl::Status& status) {
  const Reason reason = ReasonOf(status);
  return reason == Reason::kNotLeader || reason == Reason::kLeaderUnknown ||
         reason == Reason::kShuttingDown;
}

// Refusals of a leader that hasn't looked whether an earlier one has carried the command out.
bool IsUnseen(const absl::Status& status) {
  const Reason reason = ReasonOf(status);
  return reason == Reason::kStorageFull || reason == Reason::kOverloaded ||
         reason == Reason::kDeadlineExceeded;
}

}  // namespace

absl::Status ShuttingDown() {
  return MakeError(Reason::kShuttingDown,
                   "The broker is stopping and accepts no more changes. Send the request to "
                   "another broker, or retry when this one is back.");
}

MetadataService::Impl::Impl(Random random, MetadataServiceOptions options)
    : hub(options.watch, std::make_shared<const MetadataImage>()),
      options_(std::move(options)),
      random_(random),
      machine_([this](const ImageBuilder::Built& built) { OnImage(built); },
               [this] { OnApplied(); }),
      outgoing_(random_.Fork()),
      sessions_(options_.sessions) {}

void MetadataService::Impl::MakeNode() {
  raft::RaftNodeOptions node = options_.quorum;
  node.on_failed = [this](const absl::Status& why) { OnFailed(why); };
  node.on_leadership = [this](const raft::Leadership& now) { OnLeadership(now); };
  node.on_message = [this](const raft::ReplicaId& from, Buffer bytes) { OnMessage(from, bytes); };
  node.on_stream_closed = [this](const raft::ReplicaId& peer) {
    sessions_.OnStreamClosed(peer.node, Now());
    if (leading_) FenceAfterShortSession();
  };
  // A removed directory never comes back: not while it has data that no other broker has. In an
  // older cluster this node fences no broker, so the image can't show which copies are gone.
  node.may_replace = [this](const raft::ReplicaId& old) {
    const MetadataImage& now = *machine_.image();
    if (IsOlderCluster(now.feature_level())) return false;
    const auto known = now.brokers().find(old.node);
    return known == now.brokers().end() || known->second.directory != old.directory ||
           LastCopiesOn(old.node, now, GoneBrokers(now)).partitions == 0;
  };
  // The broker was registered on the new directory: CheckDirectory has seen to it that the other
  // one is gone.
  node.is_superseded = [this](const raft::ReplicaId&, const raft::ReplicaId& by) {
    const auto known = machine_.image()->brokers().find(by.node);
    return known != machine_.image()->brokers().end() && known->second.directory == by.directory;
  };
  node_ = std::make_unique<raft::RaftNode>(std::move(node), &machine_);
}

void MetadataService::Impl::DestroyNode() { node_.reset(); }

void MetadataService::Impl::Start(absl::AnyInvocable<void(absl::Status)> caught_up) {
  if (node_ == nullptr) return;
  caught_up_ = std::move(caught_up);
  node_->Start();
  AskWhatIsCommitted();
}

// A read of the log's end, answered when the own image has come so far.
void MetadataService::Impl::AskWhatIsCommitted() {
  if (node_ == nullptr || !caught_up_) return;
  node_->ReadIndex([weak = weak_from_this()](const absl::StatusOr<raft::LogIndex>& index) {
    auto self = weak.lock();
    if (self == nullptr) return;
    if (index.ok()) return self->TellCaughtUp(absl::OkStatus());
    self->executor()->PostAt(self->Now() + kCatchUpRetry, [weak] {
      if (auto core = weak.lock()) core->AskWhatIsCommitted();
    });
  });
}

void MetadataService::Impl::TellCaughtUp(absl::Status status) {
  if (caught_up_) std::exchange(caught_up_, nullptr)(std::move(status));
}

void MetadataService::Impl::OnFailed(const absl::Status& why) {
  {
    MutexLock lock(&mu);
    health = why;
    shown_leadership = {shown_leadership.term, false, std::nullopt};
  }
  leading_ = false;
  roll_call_.reset();
  TellCaughtUp(why);
  Pump();
}

void MetadataService::Impl::OnLeadership(const raft::Leadership& leadership) {
  if (options_.quorum.on_leadership) options_.quorum.on_leadership(leadership);
  leadership_ = leadership;
  leading_ = false;
  roll_call_.reset();
  sessions_.End();
  limits_.sizes = nullptr;
  balance_ = {.is_busy = balance_.is_busy};
  {
    MutexLock lock(&mu);
    shown_leadership = leadership;
    imbalance = {};
  }
  if (leadership.leads) {
    reign_ = reigns_.Next() | 1;
    for (PendingCommand& pending : outgoing_.TakeAll()) queue_.push_back(std::move(pending));
  } else {
    outgoing_.RetryNow();
  }
  MaybeLead();
  Pump();
}

// A new leader may decide when everything of earlier terms is in its image: at the first entry of
// its own term. A batch that its forerunner didn't end is dropped first.
void MetadataService::Impl::MaybeLead() {
  if (!leadership_.leads || leading_ || !proposed_.empty()) return;
  if (machine_.applied_term() != leadership_.term) return;
  if (machine_.in_batch()) {
    if (std::exchange(abort_proposed_in_, leadership_.term) == leadership_.term) return;
    std::vector<Record> records(1);
    records[0].mutable_abort_batch();
    for (Buffer& entry : EncodeEntries(machine_.revision() + 1, records, options_.entry_bytes_max,
                                       machine_.AuthorFor(reign_))) {
      node_->Propose(std::move(entry),
                     [weak = weak_from_this()](const absl::StatusOr<raft::LogPosition>& position) {
                       // Committed, it has been applied; unknown, there is another leader. Rejected
                       // (a full disk), it isn't in the log, and is proposed again when a command
                       // asks for it.
                       const bool rejected =
                           !position.ok() && OutcomeOf(position.status()) == Outcome::kRejected;
                       auto self = weak.lock();
                       if (self != nullptr && rejected) self->abort_proposed_in_ = raft::Term();
                     });
    }
    return;
  }
  if (IsOlderCluster(machine_.image()->feature_level())) {
    if (roll_call_) return;
    roll_call_.emplace(*machine_.image(), options_.missing_brokers, options_.sessions.timeout,
                       Now());
    return;
  }
  roll_call_.reset();
  leading_ = true;
  leading_since_ = Now();
  sessions_.Begin(*machine_.image(), Now());
  rebalanced_at_ = Now();
  fenced_since_.clear();
  hashed_ = machine_.image()->revision();
  hashed_at_ = Now();
  ArmSessionTick();
  FenceAfterShortSession();  // the previous controller might have died
  QueueClaim();
}

void MetadataService::Impl::QueueClaim() {
  PendingCommand claim;
  claim.command = ClaimControllerCommand{options_.quorum.self.node};
  claim.deadline = Now() + options_.command_timeout;
  ++pending_count;
  queue_.push_front(std::move(claim));
}

// ---- images ----

void MetadataService::Impl::OnImage(const ImageBuilder::Built& built) {
  if (options_.on_image) options_.on_image(built.image);
  if (built.state_differs) {
    MutexLock lock(&mu);
    differs_at = built.image->revision();
  }
  image.Set(built.image);
  sessions_.OnImage(*built.image, Now());
  for (const Subscriber& subscriber : subscribers_) {
    subscriber.executor->Post(
        [callback = subscriber.callback, built] { (*callback)(built.image, built.delta); });
  }
  hub.Publish(built.image, built.delta);
}

void MetadataService::Impl::OnApplied() {
  std::vector<AwaitingImage> left;
  for (AwaitingImage& awaiting : std::exchange(awaiting_image_, {})) {
    if (awaiting.revision > machine_.image()->revision()) {
      left.push_back(std::move(awaiting));
    } else {
      ReplyTo(awaiting.pending, std::move(awaiting.answer));
    }
  }
  awaiting_image_ = std::move(left);
  MaybeLead();
  Pump();
}

void MetadataService::Impl::Subscribe(Executor* executor, std::shared_ptr<DeltaCallback> callback) {
  const ImageRef now = machine_.image();
  executor->Post([callback, now] { (*callback)(now, WholeImageAsDelta(*now)); });
  subscribers_.push_back({executor, std::move(callback)});
}

// ---- messages of members ----

void MetadataService::Impl::OnMessage(const raft::ReplicaId& from, const Buffer& bytes) {
  const std::optional<MetadataMessage> message = DecodeMetadataMessage(bytes);
  if (!message) return;
  if (message->has_call()) OnCall(from, message->call());
  if (message->has_reply()) OnReply(message->reply());
  if (message->has_heartbeat() && message->heartbeat().broker_id() == from.node.value()) {
    sessions_.OnHeartbeat(DecodeHeartbeat(message->heartbeat()), machine_.image()->revision(),
                          Now());
    if (!roll_call_) return;
    roll_call_->OnHeartbeat(from.node, Now());
    GiveWayTo(from);
  }
}

void MetadataService::Impl::OnCall(const raft::ReplicaId& from,
                                   const internal::v1::MetadataCall& call) {
  const IncomingCalls::Key key{from, call.id()};
  const auto refuse = [&](const absl::Status& why) {
    node_->Send(from, EncodeReply(call.id(), machine_.image()->revision(), why));
  };
  if (stopping) return refuse(ShuttingDown());
  // One that the network has held back since this node led before may have been answered by
  // another leader since. To grant it now would contradict that answer.
  const bool is_old = call.has_term() && raft::Term(call.term()) != leadership_.term;
  if (roll_call_ && !is_old) {
    const absl::StatusOr<DecodedCall> asked = DecodeCall(call);
    if (asked.ok()) return refuse(RefuseInRollCall(from, asked->command));
  }
  if (!leading_ || is_old) return refuse(NotLeading(leadership_));
  switch (incoming_.Look(key)) {
    case IncomingCalls::Seen::kInWork:
      return;
    case IncomingCalls::Seen::kAnswered:
      return node_->Send(from, incoming_.AnswerOf(key));
    case IncomingCalls::Seen::kNever:
      break;
  }
  absl::StatusOr<DecodedCall> decoded = DecodeCall(call);
  if (!decoded.ok()) return refuse(decoded.status());
  if (queue_.size() >= options_.pending_commands_max) {
    return refuse(MakeError(Reason::kOverloaded,
                            "Too many metadata changes are waiting at the controller. The change "
                            "was rejected. Retry after a short pause."));
  }
  incoming_.Begin(key);
  PendingCommand pending;
  pending.command = std::move(decoded->command);
  pending.options = std::move(decoded->options);
  pending.of_member = true;
  pending.reply = [this, key](const absl::StatusOr<Answer>& answer) {
    Buffer reply = EncodeReply(key.second, machine_.image()->revision(), answer);
    if (!answer.ok() && IsRedirection(answer.status())) {
      incoming_.Forget(key);
    } else {
      incoming_.SetAnswer(key, reply);
    }
    if (node_ != nullptr) node_->Send(key.first, std::move(reply));
  };
  ++pending_count;
  Submit(std::move(pending));
}

void MetadataService::Impl::OnReply(const internal::v1::MetadataReply& reply) {
  if (!outgoing_.Contains(reply.id())) return;
  absl::StatusOr<Answer> answer = DecodeReply(reply);
  if (!answer.ok() && IsRedirection(answer.status())) return outgoing_.Retry(reply.id(), Now());
  PendingCommand pending = *outgoing_.Take(reply.id());
  if (!answer.ok() && pending.may_be_done_earlier && IsUnseen(answer.status())) {
    answer = OutcomeUnknown();
  }
  const MetadataRevision revision(reply.revision());
  if (answer.ok() && revision > machine_.image()->revision()) {
    awaiting_image_.push_back({revision, std::move(pending), std::move(answer)});
  } else {
    ReplyTo(pending, std::move(answer));
  }
  MaybeFinishStop();
}

// ---- the end ----

void MetadataService::Impl::Stop(absl::AnyInvocable<void()> done) {
  own_session_.reset();
  stop_done_ = std::move(done);
  Pump();
}

void MetadataService::Impl::MaybeFinishStop() {
  if (!stop_done_ || node_stopping_ || !idle()) return;
  node_stopping_ = true;
  if (node_ == nullptr) return StopNode();
  const bool others = node_->core() != nullptr && node_->core()->membership().voters.size() > 1;
  if (!leadership_.leads || !others || !node_->TransferLeadership(std::nullopt).ok()) {
    return StopNode();
  }
  const MonotonicTime end = Now() + kHandOverMax;
  auto look = std::make_shared<absl::AnyInvocable<void()>>();
  *look = [weak = weak_from_this(), end, again = std::weak_ptr(look)] {
    auto self = weak.lock();
    if (self == nullptr) return;
    if (!self->leadership_.leads || self->Now() >= end) return self->StopNode();
    self->executor()->PostAt(self->Now() + kCatchUpRetry, [look = again.lock()] { (*look)(); });
  };
  (*look)();
}

void MetadataService::Impl::StopNode() {
  hub.Close(ShuttingDown());
  if (node_ == nullptr) return std::exchange(stop_done_, nullptr)();
  node_->Stop(std::exchange(stop_done_, nullptr));
}

}  // namespace catamaran::metadata
