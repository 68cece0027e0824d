#include "broker/coordinator/group/classic_group.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "broker/coordinator/group/classic_errors.h"
#include "broker/coordinator/group/consumer_protocol.h"

namespace catamaran::broker {
namespace {

using classic_errors::NoCommonProtocol;
using classic_errors::NoRoom;
using classic_errors::NoSuchMember;
using classic_errors::OtherGeneration;
using classic_errors::Rebalancing;
using classic_errors::Replaced;

const ClassicProtocol* FindProtocol(const ClassicProfile& profile, const std::string& name) {
  for (const ClassicProtocol& protocol : profile.protocols) {
    if (protocol.name == name) return &protocol;
  }
  return nullptr;
}

// For the member's first choice if it doesn't have `name`, as before its first generation.
const std::string& MetadataFor(const ClassicProfile& profile, const std::string& name) {
  const ClassicProtocol* protocol = FindProtocol(profile, name);
  return (protocol != nullptr ? *protocol : profile.protocols.front()).metadata;
}

}  // namespace

void OfferedIds::Add(const std::string& id) {
  ids_.insert(id);
  order_.push_back(id);
  if (order_.size() <= kOfferedIdsMax) return;
  ids_.erase(order_.front());
  order_.pop_front();
}

// ---- members ----

int64_t ClassicGroup::BytesOf(const ClassicProfile& profile) {
  int64_t bytes = 1'024;  // for the member itself and its names
  for (const ClassicProtocol& protocol : profile.protocols) {
    bytes += std::ssize(protocol.name) + std::ssize(protocol.metadata);
  }
  return bytes;
}

int64_t ClassicGroup::BytesOf(const Member& member) {
  return BytesOf(member.profile) + std::ssize(member.assignment);
}

void ClassicGroup::Hear(Member& member, MonotonicTime now) {
  member.heard = now;
  member.session_end = now + member.profile.session_timeout;
}

void ClassicGroup::RefuseWaiting(Member& member, const absl::Status& reason, const Step& step) {
  if (member.joining || member.syncing) Hear(member, step.now);
  if (member.joining) Defer(step.answers, std::exchange(member.joining, nullptr), reason);
  if (member.syncing) Defer(step.answers, std::exchange(member.syncing, nullptr), reason);
}

void ClassicGroup::RefuseAllWaiting(const absl::Status& reason, const Step& step) {
  for (auto& [id, member] : members_) RefuseWaiting(member, reason, step);
}

absl::StatusOr<std::string> ClassicGroup::Identify(const std::string& id,
                                                   const std::string& instance) const {
  if (instance.empty() && members_.contains(id)) return id;
  const auto named = instances_.find(instance);
  if (named == instances_.end()) return NoSuchMember();
  if (!id.empty() && id != named->second) return Replaced();
  return named->second;
}

absl::Status ClassicGroup::Authenticate(const ClassicSender& sender, MonotonicTime now) {
  if (sender.member_id.empty()) return NoSuchMember();
  CATAMARAN_RETURN_IF_ERROR(Identify(sender.member_id, sender.instance_id).status());
  if (sender.generation != generation_) return OtherGeneration();
  Hear(members_.at(sender.member_id), now);
  return absl::OkStatus();
}

absl::Status ClassicGroup::Heartbeat(const ClassicSender& sender, MonotonicTime now) {
  CATAMARAN_RETURN_IF_ERROR(Authenticate(sender, now));
  return phase_ == ClassicPhase::kJoining ? Rebalancing() : absl::OkStatus();
}

// In kJoining, members commit before they give up their partitions.
absl::Status ClassicGroup::AdmitCommit(const ClassicSender& sender, MonotonicTime now) {
  CATAMARAN_RETURN_IF_ERROR(Authenticate(sender, now));
  return phase_ == ClassicPhase::kSyncing ? Rebalancing() : absl::OkStatus();
}

ClassicGroup::Member& ClassicGroup::Put(const std::string& id, ClassicProfile profile,
                                        MonotonicTime now) {
  const auto [it, is_new] = members_.try_emplace(id);
  Member& member = it->second;
  if (!is_new) profile.instance_id = member.profile.instance_id;
  if (!profile.instance_id.empty()) instances_[profile.instance_id] = id;
  if (profile != member.profile) unstored_.insert(id);
  bytes_ += BytesOf(profile) - (is_new ? 0 : BytesOf(member.profile));
  member.profile = std::move(profile);
  Hear(member, now);
  return member;
}

void ClassicGroup::Assign(const std::string& id, std::string assignment) {
  Member& member = members_.at(id);
  if (assignment != member.assignment) unstored_.insert(id);
  bytes_ += std::ssize(assignment) - std::ssize(member.assignment);
  member.assignment = std::move(assignment);
}

void ClassicGroup::Remove(const std::string& id, const absl::Status& reason, const Step& step) {
  const auto it = members_.find(id);
  RefuseWaiting(it->second, reason, step);
  instances_.erase(it->second.profile.instance_id);
  bytes_ -= BytesOf(it->second);
  unstored_.insert(id);
  members_.erase(it);
}

// ---- joining ----

absl::Status ClassicGroup::CheckJoin(const ClassicJoinCommand& command, const std::string& known,
                                     const Step& step) const {
  const std::vector<ClassicProtocol>& offered = command.profile.protocols;
  const auto is_common = [&](const ClassicProtocol& each) { return AllSupport(each.name, known); };
  if ((!members_.empty() && command.protocol_type != protocol_type_) ||
      std::none_of(offered.begin(), offered.end(), is_common)) {
    return NoCommonProtocol();
  }
  if (known.empty() && members_.size() >= kMembersPerGroupMax) return NoRoom();
  const int64_t bytes = BytesOf(command.profile);
  const int64_t growth = bytes - (known.empty() ? 0 : BytesOf(members_.at(known).profile));
  return bytes > kClassicPartBytesMax || growth > step.room_bytes ? NoRoom() : absl::OkStatus();
}

void ClassicGroup::Join(ClassicJoinCommand command, const Step& step) {
  const bool is_new = command.member_id.empty();
  const absl::StatusOr<std::string> known =
      Identify(command.member_id, command.profile.instance_id);
  const absl::Status valid =
      known.ok() || is_new ? CheckJoin(command, known.value_or(""), step) : known.status();
  if (!valid.ok()) return Defer(step.answers, std::move(command.reply), valid);
  if (is_new && known.ok()) return Replace(*known, std::move(command), step);
  if (is_new && (members_.empty() || gathers_until_.has_value())) {
    gathers_until_ = step.now + kGatherTime;
  }
  protocol_type_ = command.protocol_type;
  const std::string& id = is_new ? command.fresh_id : command.member_id;
  const bool is_same = !is_new && members_.at(id).profile.protocols == command.profile.protocols;
  Member& member = Put(id, std::move(command.profile), step.now);
  member.may_describe = std::move(command.may_describe);
  // The member has missed its answer. But a stable group's leader joins to assign again.
  if (is_same &&
      (phase_ == ClassicPhase::kSyncing || (phase_ == ClassicPhase::kStable && id != leader_))) {
    return Defer(step.answers, std::move(command.reply), JoinAnswerFor(id));
  }
  AwaitGeneration(member, std::move(command.reply), step);
}

// The next process of a static member (KIP-345).
void ClassicGroup::Replace(const std::string& old_id, ClassicJoinCommand command,
                           const Step& step) {
  const std::string& id = command.fresh_id;
  const auto topics = TopicsOf(members_.at(old_id));
  std::string assignment = members_.at(old_id).assignment;
  Remove(old_id, Replaced(), step);
  Member& member = Put(id, std::move(command.profile), step.now);
  member.may_describe = std::move(command.may_describe);
  Assign(id, std::move(assignment));
  if (leader_ == old_id) leader_ = id;
  // In kSyncing, the leader is assigning to the old id.
  if (phase_ != ClassicPhase::kStable || ElectProtocol() != protocol_ ||
      TopicsOf(member) != topics) {
    return AwaitGeneration(member, std::move(command.reply), step);
  }
  // A stable group takes no assignments. A leader that can't be told so (KIP-814) must take itself
  // for a follower.
  ClassicJoinAnswer answer = JoinAnswerFor(id);
  answer.skip_assignment = leader_ == id && command.can_skip_assignment;
  if (leader_ == id && !command.can_skip_assignment) {
    answer.leader = old_id;
    answer.members.clear();
  }
  Defer(step.answers, std::move(command.reply), std::move(answer));
}

void ClassicGroup::AwaitGeneration(Member& member, GroupReply<ClassicJoinAnswer> reply,
                                   const Step& step) {
  Rebalance(step);
  RefuseWaiting(member, Rebalancing(), step);
  member.joining = std::move(reply);
  MaybeEndJoining(step);
}

void ClassicGroup::Rebalance(const Step& step) {
  if (members_.empty()) {
    phase_ = ClassicPhase::kEmpty;
    protocol_.clear();
    leader_.clear();
  } else if (phase_ != ClassicPhase::kJoining) {
    RefuseAllWaiting(Rebalancing(), step);
    phase_ = ClassicPhase::kJoining;
    deadline_ = step.now + RebalanceTimeout();
  }
}

void ClassicGroup::MaybeEndJoining(const Step& step) {
  if (phase_ != ClassicPhase::kJoining) return;
  const auto has_joined = [](const auto& entry) { return entry.second.joining != nullptr; };
  if (!std::all_of(members_.begin(), members_.end(), has_joined)) return;
  if (step.now >= std::min(deadline_, gathers_until_.value_or(step.now))) BeginGeneration(step);
}

void ClassicGroup::BeginGeneration(const Step& step) {
  const auto has_joined = [](const auto& entry) { return entry.second.joining != nullptr; };
  auto leader = members_.find(leader_);
  if (leader == members_.end() || !has_joined(*leader)) {
    leader = std::find_if(members_.begin(), members_.end(), has_joined);
  }
  if (leader == members_.end()) {  // only static members are left, and none has joined
    deadline_ = step.now + RebalanceTimeout();
    return;
  }
  leader_ = leader->first;
  ++generation_;
  protocol_ = ElectProtocol();
  phase_ = ClassicPhase::kSyncing;
  deadline_ = step.now + RebalanceTimeout();
  gathers_until_.reset();
  for (auto& [id, member] : members_) {
    member.owes_sync = member.joining != nullptr;
    if (!member.owes_sync) continue;
    Hear(member, step.now);
    Defer(step.answers, std::exchange(member.joining, nullptr), JoinAnswerFor(id));
  }
}

ClassicJoinAnswer ClassicGroup::JoinAnswerFor(const std::string& id) const {
  ClassicJoinAnswer answer{
      .member_id = id, .generation = generation_, .protocol = protocol_, .leader = leader_};
  if (id != leader_) return answer;
  for (const auto& [each, member] : members_) {
    answer.members.push_back(
        {each, member.profile.instance_id, MetadataFor(member.profile, protocol_)});
  }
  return answer;
}

bool ClassicGroup::AllSupport(const std::string& protocol, const std::string& except) const {
  return std::all_of(members_.begin(), members_.end(), [&](const auto& entry) {
    return entry.first == except || FindProtocol(entry.second.profile, protocol) != nullptr;
  });
}

// Each member votes for its first choice among the protocols that all have. The leader breaks ties.
std::string ClassicGroup::ElectProtocol() const {
  const std::vector<ClassicProtocol>& candidates = members_.at(leader_).profile.protocols;
  std::map<std::string, size_t> votes;
  for (const ClassicProtocol& each : candidates) {
    if (AllSupport(each.name, "")) votes[each.name] = 0;
  }
  for (const auto& [id, member] : members_) {
    for (const ClassicProtocol& each : member.profile.protocols) {
      if (!votes.contains(each.name)) continue;
      ++votes[each.name];
      break;
    }
  }
  const auto has_fewer = [&](const ClassicProtocol& a, const ClassicProtocol& b) {
    return votes[a.name] < votes[b.name];
  };
  return std::max_element(candidates.begin(), candidates.end(), has_fewer)->name;
}

Duration ClassicGroup::RebalanceTimeout() const {
  Duration longest{0};
  for (const auto& [id, member] : members_) {
    longest = std::max(longest, member.profile.rebalance_timeout);
  }
  return longest;
}

// ---- syncing ----

void ClassicGroup::Sync(ClassicSyncCommand command, const Step& step) {
  absl::Status valid = Heartbeat(command.sender, step.now);
  if (valid.ok() && (command.protocol_type.value_or(protocol_type_) != protocol_type_ ||
                     command.protocol.value_or(protocol_) != protocol_)) {
    valid = NoCommonProtocol();
  }
  if (valid.ok() && phase_ == ClassicPhase::kSyncing && command.sender.member_id == leader_) {
    valid = Distribute(std::move(command.assignments), step);
    if (!valid.ok()) Rebalance(step);
  }
  if (!valid.ok()) return Defer(step.answers, std::move(command.reply), valid);
  Member& member = members_.at(command.sender.member_id);
  member.owes_sync = false;
  if (phase_ == ClassicPhase::kStable) {
    return Defer(step.answers, std::move(command.reply),
                 ClassicSyncAnswer{protocol_type_, protocol_, member.assignment});
  }
  RefuseWaiting(member, Rebalancing(), step);
  member.syncing = std::move(command.reply);
}

absl::Status ClassicGroup::Distribute(std::map<std::string, std::string> assignments,
                                      const Step& step) {
  int64_t growth = 0;
  for (const auto& [id, member] : members_) {
    if (std::ssize(assignments[id]) > kClassicPartBytesMax) return NoRoom();
    growth += std::ssize(assignments[id]) - std::ssize(member.assignment);
  }
  if (growth > step.room_bytes) return NoRoom();
  phase_ = ClassicPhase::kStable;
  for (auto& [id, member] : members_) {
    Assign(id, std::move(assignments[id]));
    if (member.syncing == nullptr) continue;
    Hear(member, step.now);
    Defer(step.answers, std::exchange(member.syncing, nullptr),
          ClassicSyncAnswer{protocol_type_, protocol_, member.assignment});
  }
  return absl::OkStatus();
}

// ---- leaving ----

std::vector<absl::Status> ClassicGroup::Leave(const std::vector<ClassicSender>& leaving,
                                              const Step& step) {
  const size_t before = members_.size();
  std::vector<absl::Status> results;
  for (const ClassicSender& each : leaving) {
    const absl::StatusOr<std::string> id = Identify(each.member_id, each.instance_id);
    if (id.ok()) Remove(*id, NoSuchMember(), step);
    results.push_back(id.status());
  }
  if (members_.size() < before) Rebalance(step);
  MaybeEndJoining(step);
  return results;
}

void ClassicGroup::RemoveAll(const Step& step) {
  while (!members_.empty()) Remove(members_.begin()->first, NoSuchMember(), step);
  Rebalance(step);
}

void ClassicGroup::Tick(Duration unheard, const Step& step) {
  if (unheard > Duration(0)) {
    deadline_ = std::min(deadline_ + unheard, step.now + RebalanceTimeout());
  }
  std::vector<ClassicSender> out;
  for (auto& [id, member] : members_) {
    if (member.joining || member.syncing) continue;
    member.session_end = member.session_end + std::min(unheard, step.now - member.heard);
    const bool is_awaited =
        phase_ == ClassicPhase::kJoining ? member.profile.instance_id.empty() : member.owes_sync;
    if (member.session_end <= step.now || (is_awaited && deadline_ <= step.now)) {
      out.push_back({.member_id = id});
    }
  }
  Leave(out, step);
  if (phase_ == ClassicPhase::kJoining && deadline_ <= step.now) BeginGeneration(step);
}

// ---- readers ----

std::optional<std::vector<std::string>> ClassicGroup::TopicsOf(const Member& member) const {
  if (protocol_type_ != kConsumerProtocolType) return std::nullopt;
  return ParseConsumerTopics(MetadataFor(member.profile, protocol_));
}

std::optional<std::set<std::string>> ClassicGroup::Topics() const {
  std::set<std::string> all;
  for (const auto& [id, member] : members_) {
    const auto topics = TopicsOf(member);
    if (!topics.has_value()) return std::nullopt;
    all.insert(topics->begin(), topics->end());
  }
  return all;
}

std::vector<MemberDescription> ClassicGroup::Describe(const metadata::MetadataImage& image,
                                                      MonotonicTime now) const {
  std::vector<MemberDescription> all;
  for (const auto& [id, member] : members_) {
    MemberDescription& out = all.emplace_back();
    out.id = id;
    out.client_id = member.profile.client_id;
    out.client_host = member.profile.client_host;
    out.subscription.instance_id = member.profile.instance_id;
    out.subscription.topics = TopicsOf(member).value_or(std::vector<std::string>());
    out.epoch = MemberEpoch(generation_);
    out.heard_ago = now - member.heard;
    out.is_classic = true;
    if (phase_ != ClassicPhase::kStable) continue;
    out.classic_metadata = MetadataFor(member.profile, protocol_);
    out.classic_assignment = member.assignment;
    if (protocol_type_ != kConsumerProtocolType) continue;
    out.target = out.owned = ParseConsumerAssignment(member.assignment, image);
  }
  return all;
}

void ClassicGroup::CheckInvariants() const {
  CATAMARAN_CHECK(members_.empty() == (phase_ == ClassicPhase::kEmpty), "an empty group");
  CATAMARAN_CHECK(
      members_.empty() || phase_ == ClassicPhase::kJoining || members_.contains(leader_),
      "a generation has a leader");
  CATAMARAN_CHECK(unstored_.empty(), "records were taken");
  int64_t bytes = 0;
  for (const auto& [id, member] : members_) {
    bytes += BytesOf(member);
    CATAMARAN_CHECK(!member.joining || phase_ == ClassicPhase::kJoining, "a forgotten join");
    CATAMARAN_CHECK(!member.syncing || phase_ == ClassicPhase::kSyncing, "a forgotten sync");
    const std::string& instance = member.profile.instance_id;
    CATAMARAN_CHECK(instance.empty() || instances_.at(instance) == id,
                    "an instance is there twice");
  }
  CATAMARAN_CHECK(bytes == bytes_, "the memory of members");
}

}  // namespace catamaran::broker
