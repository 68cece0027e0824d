// The members of one group of Kafka's classic protocol. README.md, "Classic groups", has the phases
// and the invariants C1 to C6. Pure. After each call that isn't const, call TakeRecords: the
// answers must be sent only after these records are stored.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "broker/coordinator/group/commands.h"
#include "broker/coordinator/group/records.h"
#include "metadata/image/image.h"

namespace catamaran::broker {

// A group that was empty waits this long after each new member for another one, so that members
// that start together need one rebalance (KIP-134).
inline constexpr Duration kGatherTime = std::chrono::milliseconds(500);
inline constexpr size_t kOfferedIdsMax = 10'000;

// The latest ids that new members got and haven't joined with yet (KIP-394). Not stored: a member
// whose id is forgotten asks for another one.
class OfferedIds {
 public:
  void Add(const std::string& id);
  bool Take(const std::string& id) { return ids_.erase(id) > 0; }

 private:
  std::set<std::string> ids_;
  std::deque<std::string> order_;
};

class ClassicGroup {
 public:
  struct Step {
    MonotonicTime now;
    int64_t room_bytes = 0;  // by which bytes() can grow
    GroupAnswers* answers = nullptr;
  };

  struct Member : ClassicMemberValue {
    MonotonicTime heard;
    MonotonicTime session_end;
    bool owes_sync = false;
    GroupReply<ClassicJoinAnswer> joining;  // Invariant: only in kJoining
    GroupReply<ClassicSyncAnswer> syncing;  // Invariant: only in kSyncing
    TopicFilter may_describe;               // from its last join, for an upgrade. Not stored
  };

  // The approximate memory of a member without its assignment.
  static int64_t BytesOf(const ClassicProfile& profile);

  // `value` is nullopt for a tombstone.
  void Replay(std::optional<ClassicGroupValue> value);
  void Replay(const std::string& id, std::optional<ClassicMemberValue> value);
  // Timeouts start after `grace`.
  void FinishLoading(MonotonicTime now, Duration grace);
  // Appends the records of the changes since the last call.
  void TakeRecords(const std::string& group, std::vector<GroupLogRecord>* records);
  // Appends the tombstone of a group without members.
  void Erase(const std::string& group, std::vector<GroupLogRecord>* records);
  // Ends the group for an upgrade: appends its tombstone, and refuses the waiting syncs. The caller
  // takes over the members, with their records and their waiting joins.
  std::map<std::string, Member> Dissolve(const std::string& group,
                                         std::vector<GroupLogRecord>* records, const Step& step);

  // A command without a member id adds the member `fresh_id`.
  void Join(ClassicJoinCommand command, const Step& step);
  void Sync(ClassicSyncCommand command, const Step& step);
  std::vector<absl::Status> Leave(const std::vector<ClassicSender>& leaving, const Step& step);
  void RemoveAll(const Step& step);
  // `unheard`: time in which no request could arrive.
  void Tick(Duration unheard, const Step& step);
  // These three change nothing that is stored.
  absl::Status Heartbeat(const ClassicSender& sender, MonotonicTime now);
  absl::Status AdmitCommit(const ClassicSender& sender, MonotonicTime now);
  void RefuseAllWaiting(const absl::Status& reason, const Step& step);

  // Whether the group's present or last members are classic ones.
  bool exists() const { return stored_.has_value() || !members_.empty(); }
  bool is_stored() const { return stored_.has_value(); }
  const std::map<std::string, Member>& members() const { return members_; }
  size_t size() const { return members_.size(); }
  int64_t bytes() const { return bytes_; }
  ClassicPhase phase() const { return phase_; }
  bool IsStable() const { return phase_ == ClassicPhase::kStable; }
  int32_t generation() const { return generation_; }
  const std::string& protocol_type() const { return protocol_type_; }
  const std::string& protocol() const { return protocol_; }
  // The members' topics, or nullopt if the topics of a member are unknown.
  std::optional<std::set<std::string>> Topics() const;
  std::vector<MemberDescription> Describe(const metadata::MetadataImage& image,
                                          MonotonicTime now) const;
  void CheckInvariants() const;

 private:
  static int64_t BytesOf(const Member& member);
  static void Hear(Member& member, MonotonicTime now);
  static void RefuseWaiting(Member& member, const absl::Status& reason, const Step& step);

  // The id of the member that a request names: by its id, its instance id, or both.
  absl::StatusOr<std::string> Identify(const std::string& id, const std::string& instance) const;
  // Checks the sender's ids and generation, and renews its session.
  absl::Status Authenticate(const ClassicSender& sender, MonotonicTime now);
  // `known`: the member that joins again or is replaced; empty for an additional one.
  absl::Status CheckJoin(const ClassicJoinCommand& command, const std::string& known,
                         const Step& step) const;
  void Replace(const std::string& old_id, ClassicJoinCommand command, const Step& step);
  Member& Put(const std::string& id, ClassicProfile profile, MonotonicTime now);
  void Assign(const std::string& id, std::string assignment);
  void Remove(const std::string& id, const absl::Status& reason, const Step& step);

  void AwaitGeneration(Member& member, GroupReply<ClassicJoinAnswer> reply, const Step& step);
  void Rebalance(const Step& step);
  void MaybeEndJoining(const Step& step);
  void BeginGeneration(const Step& step);
  absl::Status Distribute(std::map<std::string, std::string> assignments, const Step& step);
  ClassicJoinAnswer JoinAnswerFor(const std::string& id) const;
  bool AllSupport(const std::string& protocol, const std::string& except) const;
  std::string ElectProtocol() const;
  std::optional<std::vector<std::string>> TopicsOf(const Member& member) const;
  Duration RebalanceTimeout() const;

  ClassicPhase phase_ = ClassicPhase::kEmpty;  // Invariant: kEmpty if and only if no members
  int32_t generation_ = 0;
  std::string protocol_type_;
  std::string protocol_;
  std::string leader_;  // Invariant: a member in kSyncing and kStable
  std::map<std::string, Member> members_;
  std::map<std::string, std::string> instances_;  // from instance id to member id
  int64_t bytes_ = 0;                             // approximate memory of the members
  MonotonicTime deadline_;                        // for joins in kJoining, otherwise for syncs
  std::optional<MonotonicTime> gathers_until_;    // see kGatherTime
  std::optional<ClassicGroupValue> stored_;
  std::set<std::string> unstored_;  // members that were changed or removed
};

}  // namespace catamaran::broker
