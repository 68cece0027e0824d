#include <algorithm>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "tests/broker/coordinator/group/group_sim.h"

namespace catamaran::broker {
namespace {

constexpr Duration kTurn = std::chrono::milliseconds(100);
constexpr Duration kPatience = std::chrono::seconds(2);  // for an answer

}  // namespace

void SimMember::Start() {
  runs_ = true;
  Turn();
}

void SimMember::Stop(bool crash) {
  runs_ = false;
  GiveAllUp();
  if (crash) return;
  const int32_t epoch =
      !instance_id_.empty() && sim_->random().OneIn(2) ? kLeaveForNowEpoch : kLeaveEpoch;
  sim_->Send(
      [id = id_, epoch](GroupCoordinator& core, const Times& now, std::function<void()> done) {
        HeartbeatCommand command;
        command.group = GroupSim::kGroup;
        command.member_id = id;
        command.member_epoch = epoch;
        command.reply = [done = std::move(done)](const auto&) { done(); };
        core.Handle(std::move(command), now);
      },
      [] {});
}

void SimMember::Pause(Duration length) { paused_until_ = sim_->queue().now() + length; }

bool SimMember::InSession() const {
  return epoch_ > 0 && sim_->queue().now() < heard_ + kSimSession;
}

std::vector<TopicPartitionId> SimMember::Reading() const {
  std::vector<TopicPartitionId> reading;
  if (!runs_ || paused_until_ > sim_->queue().now() || !InSession()) return reading;
  for (const auto& [partition, held] : held_) reading.push_back(partition);
  return reading;
}

std::string SimMember::Describe() const {
  return absl::StrCat(id_, ": epoch ", epoch_, ", told ", told_.size(), ", holds ", held_.size(),
                      InSession() ? "" : ", out of session", is_beating_ ? ", beating" : "", "; ");
}

void SimMember::GiveAllUp() {
  ++life_;
  epoch_ = 0;
  held_.clear();
  told_.clear();
}

void SimMember::TurnLater() {
  const MonotonicTime now = sim_->queue().now();
  const Duration pause = std::max(Duration(0), paused_until_ - now);
  sim_->queue().After(pause + kTurn, [self = shared_from_this()] { self->Turn(); });
}

void SimMember::Turn() {
  if (!runs_) return;
  const MonotonicTime now = sim_->queue().now();
  if (paused_until_ <= now) {
    if (epoch_ > 0 && !InSession()) GiveAllUp();
    if (is_beating_ && now - beat_at_ > kPatience + kSimSession / kHeartbeatsPerSession)
      is_beating_ = false;
    if (is_committing_ && now - commit_at_ > kPatience) is_committing_ = false;
    if (!is_beating_ && next_beat_ <= now) Beat();
    Handle();
    if (!is_committing_) CommitSome();
  }
  TurnLater();
}

void SimMember::Beat() {
  is_beating_ = true;
  const MonotonicTime now = sim_->queue().now();
  beat_at_ = now;
  PartitionSet owned;
  for (const auto& [partition, held] : held_) owned.push_back(partition);
  Subscription wants;
  wants.topics = {"a"};
  wants.topic_pattern = "b.*";
  wants.instance_id = instance_id_;
  wants.session_timeout = kSimSession;
  wants.rebalance_timeout = kSimRebalance;
  const Duration wait = sim_->random().OneIn(2) ? Duration(0) : kSimSession;
  auto answer = std::make_shared<absl::StatusOr<HeartbeatAnswer>>(absl::UnknownError(""));
  auto call = [id = id_, epoch = epoch_, wants, owned, wait, answer](
                  GroupCoordinator& core, const Times& time, std::function<void()> done) {
    HeartbeatCommand command;
    command.group = GroupSim::kGroup;
    command.member_id = id;
    command.member_epoch = epoch;
    if (epoch == kJoinEpoch) command.subscription = wants;
    command.owned = owned;
    command.max_wait = wait;
    command.reply = [done = std::move(done), answer](absl::StatusOr<HeartbeatAnswer> result) {
      *answer = std::move(result);
      done();
    };
    core.Handle(std::move(command), time);
  };
  sim_->Send(call, [self = shared_from_this(), number = ++beat_, now, owned, answer] {
    // Where it's absent, what was said is what may be held.
    if (answer->ok() && !(*answer)->assignment.has_value()) (*answer)->assignment = owned;
    self->OnBeat(number, now, *answer);
  });
}

void SimMember::OnBeat(int64_t number, MonotonicTime sent,
                       const absl::StatusOr<HeartbeatAnswer>& answer) {
  const MonotonicTime now = sim_->queue().now();
  if (!runs_ || number != beat_ || !is_beating_ || paused_until_ > now) return;
  is_beating_ = false;
  next_beat_ = now + Ms(200);
  if (epoch_ > 0 && !InSession()) return GiveAllUp();
  if (!answer.ok()) {
    const Reason reason = ReasonOf(answer.status());
    if (reason == Reason::kUnknownMember || reason == Reason::kFencedMemberEpoch) GiveAllUp();
    return;
  }
  if (answer->epoch.value() < highest_epoch_) return sim_->Fail("G2: an epoch fell: " + id_);
  highest_epoch_ = epoch_ = answer->epoch.value();
  heard_ = sent;
  next_beat_ = now + std::min<Duration>(answer->interval, Ms(sim_->random().Between(100, 1'000)));
  told_ = *answer->assignment;
  Follow();
}

void SimMember::Follow() {
  for (auto& [partition, held] : held_) {
    if (held.finishing || Contains(told_, partition)) continue;
    held.finishing = true;
    sim_->queue().After(Ms(sim_->random().Between(0, 2'000)),
                        [self = shared_from_this(), life = life_, id = partition] {
                          if (life != self->life_) return;
                          self->held_.erase(id);
                          self->next_beat_ = self->sim_->queue().now();
                          self->Follow();
                        });
  }
  for (const TopicPartitionId& partition : told_)
    held_.try_emplace(partition, Held{.claim = ++last_claim_});
}

SimMember::Held* SimMember::Find(const TopicPartitionId& partition, int64_t claim) {
  const auto it = held_.find(partition);
  return it != held_.end() && it->second.claim == claim ? &it->second : nullptr;
}

void SimMember::Ask(const TopicPartitionId& partition) {
  held_[partition].is_asked = true;
  auto answer = std::make_shared<absl::StatusOr<PartitionOffsets>>(absl::UnknownError(""));
  auto call = [partition, answer](GroupCoordinator& core, const Times& now,
                                  std::function<void()> done) {
    FetchOffsetsCommand command;
    command.group = GroupSim::kGroup;
    command.partitions = PartitionSet{partition};
    command.if_pending = FetchOffsetsCommand::IfPending::kWait;
    command.reply = [done = std::move(done), answer](absl::StatusOr<PartitionOffsets> result) {
      *answer = std::move(result);
      done();
    };
    core.Handle(std::move(command), now);
  };
  const int64_t claim = held_[partition].claim;
  auto again = [self = shared_from_this(), claim, partition] {
    if (Held* held = self->Find(partition, claim)) held->is_asked = false;
  };
  const int64_t floor = sim_->FloorOf(partition);
  sim_->Send(call, [self = shared_from_this(), claim, partition, floor, answer, again] {
    Held* const held = self->Find(partition, claim);
    if (held == nullptr || held->position.has_value()) return;
    if (!answer->ok()) return again();
    const int64_t position = (*answer)->empty() ? 0 : (**answer)[0].second.offset.value();
    self->sim_->Fetched(partition, floor, position);
    held->position = held->stored = position;
  });
  sim_->queue().After(kPatience, again);  // it may have got lost
}

void SimMember::Handle() {
  if (!InSession()) return;
  for (auto& [partition, held] : held_) {
    if (held.finishing) continue;
    if (!held.position.has_value()) {
      if (!held.is_asked) Ask(partition);
      continue;
    }
    if (sim_->is_idle() || sim_->transactions() != nullptr) continue;
    const int64_t next = *held.position + sim_->random().Between(0, 5);
    sim_->Handled(partition, *held.position, next);
    held.position = next;
  }
  if (sim_->transactions() != nullptr && !sim_->is_idle() && !is_transacting_) Transact();
}

// Its position moves only after a success. CommitSome then acknowledges it, as a stream does.
void SimMember::Transact() {
  SimTransactions::Request request{id_, epoch_};
  std::vector<int64_t> claims;
  for (const auto& [partition, held] : held_) {
    if (!held.position.has_value() || !sim_->random().OneIn(4)) continue;
    const Offset first(*held.position);
    request.offsets.push_back({partition, {.offset = first + sim_->random().Between(1, 5)}});
    request.first_offsets.push_back(first);
    claims.push_back(held.claim);
  }
  if (claims.empty()) return;
  is_transacting_ = true;
  sim_->transactions()->Transact(
      request, [self = shared_from_this(), offsets = request.offsets, claims](bool committed) {
        self->is_transacting_ = false;
        for (size_t i = 0; i < offsets.size(); ++i) {
          Held* const held = self->Find(offsets[i].first, claims[i]);
          if (held == nullptr) continue;
          held->position = offsets[i].second.offset.value();
          if (!committed) *held = {.finishing = held->finishing, .claim = ++self->last_claim_};
        }
      });
}

void SimMember::CommitSome() {
  PartitionOffsets offsets;
  for (const auto& [partition, held] : held_) {
    if (!held.position.has_value() || *held.position == held.stored) continue;
    StoredOffset offset;
    offset.offset = Offset(*held.position);
    offsets.emplace_back(partition, offset);
  }
  if (offsets.empty() || !InSession()) return;
  is_committing_ = true;
  commit_at_ = sim_->queue().now();
  const int64_t number = ++commit_;
  auto answer = std::make_shared<absl::StatusOr<std::vector<absl::Status>>>(absl::UnknownError(""));
  auto call = [id = id_, epoch = epoch_, number, offsets, answer](
                  GroupCoordinator& core, const Times& now, std::function<void()> done) {
    CommitCommand command;
    command.group = GroupSim::kGroup;
    command.member_id = id;
    command.member_epoch = epoch;
    command.sequence = number;
    command.offsets = offsets;
    command.reply = [done = std::move(done), answer](auto result) {
      *answer = std::move(result);
      done();
    };
    core.Handle(std::move(command), now);
  };
  sim_->Send(call, [self = shared_from_this(), number, offsets, answer, sent = commit_at_] {
    if (number == self->commit_) self->is_committing_ = false;
    if (!answer->ok()) return;
    for (size_t i = 0; i < offsets.size(); ++i) {
      if (!(**answer)[i].ok()) continue;
      const auto& [partition, offset] = offsets[i];
      self->sim_->Committed(partition, offset.offset.value(), sent);
      const auto it = self->held_.find(partition);
      if (it != self->held_.end()) it->second.stored = offset.offset.value();
    }
  });
}

}  // namespace catamaran::broker
