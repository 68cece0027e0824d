#include "broker/service/consume/consume_session.h"

#include <algorithm>
#include <utility>

#include "base/error.h"
#include "broker/service/groups.h"
#include "broker/service/invalid_field.h"
#include "broker/service/streams/held_rights.h"
#include "metadata/image/safe_defaults.h"

namespace catamaran::broker {
namespace {

constexpr Duration kSessionMin = std::chrono::seconds(1);
constexpr Duration kSessionMax = std::chrono::minutes(30);
constexpr Duration kLeaveTime = std::chrono::seconds(10);
constexpr Duration kRefusedLeaveTime = std::chrono::seconds(2);
// Of kHandOverTime: how long a stream waits for acknowledgments or its last commit, and when it
// ends in any case.
constexpr Duration kHandOverWait = kHandOverTime * 4 / 10;
constexpr Duration kHandOverEnd = kHandOverTime * 9 / 10;
// The transport's pings find a client that has gone within this time.
constexpr Duration kClientDoubtTime = std::chrono::minutes(1);

// Where a new group starts. During a rolling upgrade, that must not depend on the stream's broker.
consume::OffsetReset DefaultStart(int32_t feature_level) {
  return feature_level >= metadata::kFeatureLevelOfSafeDefaults ? consume::OffsetReset::kEarliest
                                                                : consume::OffsetReset::kLatest;
}

absl::Status BrokerStops() {
  return MakeError(Reason::kShuttingDown,
                   "The broker is stopping. Open the stream again on another broker.");
}

absl::Status BrokerIsCutOff() {
  return MakeError(Reason::kLeaderUnknown,
                   "This broker can't reach the rest of its cluster. Open the stream again on "
                   "another broker.");
}

absl::Status BrokerWasAway() {
  return MakeError(Reason::kLeaderUnknown,
                   "This broker was paused or cut off from its cluster, so the consumer might have "
                   "moved to another one. Open the stream again.");
}

absl::Status ClientIsSilent() {
  return MakeError(Reason::kDeadlineExceeded,
                   "The client didn't reply to `alive` in time, so it didn't join the group. Open "
                   "the stream again, and reply to each `alive` at once.");
}

absl::Status MemberIsFenced() {
  return MakeError(Reason::kFencedMemberEpoch,
                   "The member was fenced: its session timed out, it didn't acknowledge the "
                   "records of a revoked partition in time, another stream replaced it, or the "
                   "group's offsets were changed. Open the stream again with its resume token.");
}

absl::StatusOr<client::GroupSubscription> SubscriptionOf(const consume::Open& open) {
  client::GroupSubscription subscription = open.subscription;
  const Duration session = subscription.session_timeout == Duration(0)
                               ? kSessionTimeoutDefault
                               : subscription.session_timeout;
  if (session < kSessionMin || session > kSessionMax) {
    return InvalidField("session_timeout_ms",
                        "must be 1,000 to 1,800,000, or 0 for the default of 45,000.");
  }
  subscription.session_timeout = subscription.rebalance_timeout = session;
  return subscription;
}

absl::StatusOr<ConsumeMember::Options> MemberOptionsOf(const consume::Open& open,
                                                       SharedRandom& random) {
  ConsumeMember::Options options;
  CATAMARAN_ASSIGN_OR_RETURN(options.subscription, SubscriptionOf(open));
  options.resumable = open.resumable;
  options.was_member = !open.resume_token.empty();
  if (options.was_member && !options.resumable) {
    return InvalidField("resume_token", "needs `resumable`. Set both, or neither.");
  }
  if (open.resume_timeout != Duration(0) &&
      (!open.resumable || open.resume_timeout < kSessionMin ||
       open.resume_timeout > options.subscription.session_timeout)) {
    return InvalidField("resume_timeout_ms",
                        "must be 0, or with `resumable` from 1,000 up to the session timeout.");
  }
  if (options.was_member) {
    CATAMARAN_ASSIGN_OR_RETURN(options.token, ResumeToken::Parse(open.resume_token));
    CATAMARAN_ASSIGN_OR_RETURN(options.processed, open.processed);
  } else {
    const uint64_t high = random.Below(UINT64_MAX);
    options.token.secret = Uuid::FromRandom(high, random.Below(UINT64_MAX));
  }
  ++options.token.streams;
  return options;
}

}  // namespace

ConsumeSession::ConsumeSession(const ServiceContext* context,
                               std::shared_ptr<const MemberCalls> calls, Caller caller,
                               ConsumeOutbox::Writer writer)
    : context_(context),
      calls_(std::move(calls)),
      caller_(std::move(caller)),
      executor_(context->ShardForStream()),
      buffer_(*context, kConsumeBufferBytesMax),
      outbox_(std::move(writer), buffer_.bytes()) {}

// ---- events of the transport ----

void ConsumeSession::Post(Task event) {
  executor_->Post([self = shared_from_this(), event = std::move(event)]() mutable {
    // First, since an event that has waited through a pause might be outdated.
    if (self->phase_ != Phase::kEnded) self->Watch(self->context_->clock->Now());
    if (self->phase_ != Phase::kEnded) event();
    self->Advance();
  });
}

void ConsumeSession::OnMessage(consume::Request message) {
  Post([this, message = std::move(message)]() mutable {
    const bool is_reply = std::holds_alternative<consume::AliveReply>(message);
    if (const absl::Status status = Apply(std::move(message)); !status.ok()) return Refuse(status);
    wants_message_ = true;
    has_replied_ |= is_reply;
    if (!has_replied_) return;
    heard_at_ = context_->clock->Now();
    awaits_reply_ = false;
    member_->OnSignOfLife();
  });
}

void ConsumeSession::OnReadsDone() {
  Post([this] {
    if (phase_ < Phase::kLeaving) Leave(absl::OkStatus(), kLeaveTime);
  });
}

void ConsumeSession::OnSent(size_t) {
  Post([this] {
    const int64_t id = outbox_.OnSent();
    if (id != 0 && options_.automatic_acknowledge) readers_->Acknowledge(id).IgnoreError();
  });
}

// A client whose connection broke might still be handling records, or might resume. If it can do
// neither, its partitions needn't wait for the end of its session.
void ConsumeSession::OnClosed() {
  Post([this] {
    outbox_.Finish(absl::CancelledError());
    if (phase_ >= Phase::kLeaving) return;
    if (options_.resumable || outbox_.has_sent_records()) {
      Detach(absl::CancelledError(), kLeaveTime);
      if (options_.resume_timeout > Duration(0)) member_->ShortenSession(options_.resume_timeout);
    } else {
      Leave(absl::CancelledError(), kLeaveTime);
    }
  });
}

void ConsumeSession::Recheck(const absl::Status& login) {
  Post([this, login] {
    if (phase_ >= Phase::kLeaving) return;
    const absl::Status end = login.ok() ? CheckRights() : login;
    if (!end.ok()) Refuse(end);
  });
}

void ConsumeSession::OnStopping() {
  Post([this] {
    const MonotonicTime now = context_->clock->Now();
    end_by_ = std::min(end_by_, now + kHandOverEnd);
    if (phase_ >= Phase::kDraining) return;
    if (phase_ == Phase::kNew || options_.resumable) return RedirectClient(BrokerStops());
    phase_ = Phase::kDraining;
    drain_by_ = now + kHandOverWait;
    readers_->CancelFetches();
  });
}

// ---- the client's messages ----

absl::Status ConsumeSession::Apply(consume::Request message) {
  if (std::holds_alternative<consume::Open>(message) != (phase_ == Phase::kNew)) {
    return InvalidField("open",
                        "must be the first message of the stream, and must be sent only once.");
  }
  if (auto* open = std::get_if<consume::Open>(&message)) return Open(std::move(*open));
  if (auto* commit = std::get_if<consume::Commit>(&message)) return Commit(std::move(*commit));
  if (const auto* credit = std::get_if<consume::Credit>(&message)) {
    return outbox_.credit().Add({credit->records, credit->bytes});
  }
  if (const auto* acknowledge = std::get_if<consume::Acknowledge>(&message)) {
    return readers_->Acknowledge(acknowledge->message_id);
  }
  if (const auto* seek = std::get_if<consume::Seek>(&message)) {
    if (seek->offsets.ok()) readers_->Seek(*seek->offsets, seek->generation);
    return seek->offsets.status();
  }
  if (const auto* pause = std::get_if<consume::Pause>(&message)) readers_->Pause(*pause);
  if (!std::holds_alternative<std::monostate>(message)) return absl::OkStatus();
  return InvalidField("kind", "isn't set. Set one of the message's kinds.");
}

absl::Status ConsumeSession::Open(consume::Open open) {
  CATAMARAN_RETURN_IF_ERROR(CheckGroupName(open.group));
  CATAMARAN_RETURN_IF_ERROR(
      context_->authorizer->Authorize(caller_, Operation::kRead, GroupNamed(open.group)));
  CATAMARAN_ASSIGN_OR_RETURN(const bool read_committed, open.read_committed);
  CATAMARAN_ASSIGN_OR_RETURN(const auto asked_reset, open.offset_reset);
  const consume::OffsetReset offset_reset =
      asked_reset.value_or(DefaultStart(context_->metadata->image()->feature_level()));
  CATAMARAN_ASSIGN_OR_RETURN(ConsumeMember::Options member,
                             MemberOptionsOf(open, *context_->random));
  // An automatic acknowledgment says nothing about the client's pace.
  CATAMARAN_RETURN_IF_ERROR(outbox_.credit().Open({open.credit.records, open.credit.bytes},
                                                  /*follows=*/!open.automatic_acknowledge));

  const PostToStream post = [weak = weak_from_this()](Task event) {
    if (const auto self = weak.lock()) self->Post(std::move(event));
  };
  member.identity = {caller_, open.group, member.token.MemberId(caller_.principal, open.group)};
  member_.emplace(std::move(member), calls_, context_->clock,
                  Random(context_->random->Below(UINT64_MAX)), post);
  readers_.emplace(context_,
                   ConsumeReaders::Options{caller_, offset_reset, read_committed, open.report_gaps,
                                           buffer_.bytes(), open.batch_codecs},
                   &*member_, &outbox_, post);
  options_ = std::move(open);
  options_.processed = consume::Positions();
  phase_ = Phase::kServing;
  heard_at_ = ticked_at_ = context_->clock->Now();
  if (options_.resumable) SendAlive(member_->token());
  return absl::OkStatus();
}

absl::Status ConsumeSession::Commit(consume::Commit commit) {
  CATAMARAN_ASSIGN_OR_RETURN(ConsumeMember::Positions positions, std::move(commit.offsets));
  if (commit.acknowledged) {
    for (auto& progress : positions) readers_->NoteProgress(&progress);
  }
  member_->Commit(commit.commit_id, positions, /*with_handled=*/commit.acknowledged);
  return absl::OkStatus();
}

absl::Status ConsumeSession::CheckRights() const {
  if (phase_ == Phase::kNew) return absl::OkStatus();
  const auto check = [this](const NamedResource& resource) {
    return CheckStillAllowed(*context_, caller_, Operation::kRead, resource);
  };
  CATAMARAN_RETURN_IF_ERROR(check(GroupNamed(options_.group)));
  for (const std::string& topic : options_.subscription.topics) {
    CATAMARAN_RETURN_IF_ERROR(check(TopicNamed(topic)));
  }
  if (options_.subscription.topic_pattern.empty()) return absl::OkStatus();
  for (const std::string& topic : readers_->Topics()) {
    CATAMARAN_RETURN_IF_ERROR(check(TopicNamed(topic)));
  }
  return absl::OkStatus();
}

// ---- before and after every event ----

void ConsumeSession::Watch(MonotonicTime now) {
  if (phase_ == Phase::kNew) return;
  if (now >= end_by_) return Finish(end_status_.ok() ? BrokerStops() : end_status_);
  if (now - ticked_at_ < kAliveInterval) return;
  const bool was_paused = now - std::exchange(ticked_at_, now) >= kConsumeSilenceMax;
  if (phase_ == Phase::kServing) readers_->TidyFetches();
  const bool is_cut_off = phase_ == Phase::kServing && context_->is_cut_off() &&
                          std::min(member_->unanswered_since(), readers_->unanswered_since()) <=
                              now - kConsumeUnansweredMax;
  if (!options_.resumable) {
    // On another broker, this client would have to wait for the end of its session here.
    if (was_paused || is_cut_off) doubted_until_ = now + kClientDoubtTime;
  } else if (was_paused) {
    Finish(BrokerWasAway());
  } else if (is_cut_off) {
    RedirectClient(BrokerIsCutOff());
  } else if (phase_ == Phase::kServing && !member_->is_joined() &&
             now - heard_at_ >= kConsumeSilenceMax) {
    Finish(ClientIsSilent());
  } else {
    SendAlive();
  }
}

void ConsumeSession::Advance() {
  if (phase_ == Phase::kNew || phase_ == Phase::kEnded) return;
  const MonotonicTime now = context_->clock->Now();
  if (phase_ == Phase::kServing && !readers_->failure().ok()) Refuse(readers_->failure());
  if (phase_ == Phase::kDraining && (now >= drain_by_ || !outbox_.has_unacknowledged_records())) {
    Leave(BrokerStops(), end_by_ - now);
  }

  ConsumeMember::Changes changes = member_->Advance();
  if (phase_ < Phase::kLeaving) {
    // Says nothing about partitions and commits: the resume shows what has become of them.
    if (changes.fenced && options_.resumable) return Finish(MemberIsFenced());
    if (!member_->is_joined() && now < doubted_until_) Leave(BrokerWasAway(), kHandOverWait);
  }
  readers_->Apply(changes);
  Report(std::move(changes));
  if (member_->is_done()) return Finish(end_status_.ok() ? member_->refusal() : end_status_);
  member_->SendRequests();
  if (options_.resumable && member_->awaits_sign_of_life() && !awaits_reply_) SendAlive();

  if (phase_ == Phase::kServing) readers_->Pump();
  if (member_->open_offsets() < kConsumeOpenOffsetsMax && std::exchange(wants_message_, false)) {
    outbox_.ReadMore();
  }
  WakeAt(std::min({member_->wake_at(), readers_->wake_at(), ticked_at_ + kAliveInterval,
                   phase_ == Phase::kDraining ? drain_by_ : kNever, end_by_}));
}

void ConsumeSession::Report(ConsumeMember::Changes changes) {
  if (changes.assignment.has_value()) outbox_.Send(*std::move(changes.assignment));
  for (consume::Committed& committed : changes.committed) outbox_.Send(std::move(committed));
}

void ConsumeSession::SendAlive(std::string resume_token) {
  outbox_.SendSignOfLife(consume::Alive{kAliveInterval, std::move(resume_token)});
  awaits_reply_ = true;
}

// The timer keeps the session alive, also after the transport has let go of it.
void ConsumeSession::WakeAt(MonotonicTime when) {
  if (when >= wake_at_) return;
  if (timer_ != kNoTimer) executor_->Cancel(timer_);
  wake_at_ = when;
  timer_ = executor_->PostAt(when, [self = shared_from_this()] {
    self->timer_ = kNoTimer;
    self->wake_at_ = kNever;
    self->Watch(self->context_->clock->Now());
    self->Advance();
  });
}

// ---- the end ----

// A resumable member stays if its client can come back with a new login, or might have moved.
void ConsumeSession::Refuse(const absl::Status& why) {
  if (phase_ >= Phase::kLeaving) return Finish(why);
  if (member_.has_value() && ReasonOf(why) == Reason::kLoginExpired) member_->IgnoreExpiry();
  const bool is_near = has_replied_ && context_->clock->Now() - heard_at_ < kConsumeSilenceMax;
  if (options_.resumable && (absl::IsUnauthenticated(why) || !is_near)) {
    Detach(why, kRefusedLeaveTime);
  } else {
    Leave(why, kRefusedLeaveTime);
  }
}

void ConsumeSession::RedirectClient(const absl::Status& why) {
  says_stopping_ = options_.resumable;
  Detach(why, kHandOverWait);
}

void ConsumeSession::Leave(const absl::Status& why, Duration patience) {
  if (phase_ == Phase::kNew) return Finish(why);
  phase_ = Phase::kLeaving;
  end_status_ = why;
  readers_->CancelFetches();
  readers_->ExpectNoAcknowledgments();
  member_->Leave(context_->clock->Now() + patience);
}

void ConsumeSession::Detach(const absl::Status& why, Duration patience) {
  if (phase_ == Phase::kNew) return Finish(why);
  phase_ = Phase::kDetached;
  end_status_ = why;
  end_by_ = std::min(end_by_, context_->clock->Now() + patience);
  readers_->CancelFetches();
  member_->Detach();
}

void ConsumeSession::Finish(const absl::Status& why) {
  phase_ = Phase::kEnded;
  if (readers_.has_value()) readers_->CancelFetches();
  if (timer_ != kNoTimer) executor_->Cancel(std::exchange(timer_, kNoTimer));
  if (says_stopping_) outbox_.Send(consume::Stopping());
  outbox_.Finish(why);
}

}  // namespace catamaran::broker
