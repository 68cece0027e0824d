// Reads all of a selection but its records. The order matters: first the groups' offsets, then the
// topics, then their ends. So the ends cover all that was written before those offsets (N4).
#pragma once

#include "broker/kafka_wire/admin.h"
#include "broker/kafka_wire/groups.h"
#include "broker/kafka_wire/shares.h"
#include "broker/mirror/source/bounds.h"
#include "metadata/image/security.h"

namespace catamaran::broker::mirror {

// Of one mirror.
inline constexpr size_t kMirroredPartitionsMax = 100'000;
inline constexpr size_t kMirroredGroupsMax = 100'000;
inline constexpr size_t kMirroredOffsetBytesMax = 256 << 20;

struct SourceTopic {
  TopicId id;
  std::vector<Bounds> partitions;  // by index
  metadata::ConfigValues settings;
  std::set<int32_t> unfenced;  // the leaders that aren't known to refuse writes
  bool has_descent = false;    // it was asked for, among the settings
};

struct SourceGroup {
  using Offsets = std::map<int32_t, std::pair<Offset, std::string>>;  // with their metadata
  std::map<std::string, Offsets> offsets;                             // by selected topic
  bool has_offsets = false;                                           // in any topic
  bool is_queue = false;            // its offsets are the first unfinished records
  metadata::ConfigValues settings;  // of a queue
  // The rest of a queue's positions, as in FinishedJobs, for some of `offsets`. Only a Catamaran
  // has them. They can change while the offsets stay, since a scheduled job keeps the start.
  std::map<std::string, std::map<int32_t, std::pair<Offset, TimestampMs>>> finished;
  bool has_consumers = false;
  bool has_no_protocol = false;  // its clients assign partitions themselves, so it seems empty
  std::vector<std::string> subscriptions;  // of its members, if a thorough survey can get them
};

struct SourceUser {
  bool has_password = true;
  // A source of version 0.5.0 shows neither of these, nor the users without a password.
  std::optional<std::set<std::string>> groups;
  int64_t password_version = -1;  // a revision of the source's metadata
};

struct SourceSnapshot {
  std::map<std::string, SourceTopic> topics;
  std::map<std::string, SourceGroup> groups;
  std::optional<metadata::SecurityState::Acls> acls;  // all, also those that aren't valid here
  // Each selected topic is in `topics` or `denied_topics`, unless it's hidden from a pattern.
  // Settings and bounds can still be missing.
  bool has_all_topics = true;
  std::set<std::string> failures;  // why something else is missing; at most kProblemsMax
  bool hides_acls = false;  // the mirror's user can't read them, or the source doesn't offer that

  // Selected names and patterns that the source hides from the mirror's user. A topic is also here
  // if only its settings are hidden.
  std::set<std::string> denied_topics;
  // The rest needs SurveyScope::finds_omissions.
  std::set<std::string> denied_groups;
  bool might_hide = false;  // its ACLs can't be read, so these two sets can lack names
  std::set<std::string> reserved_topics;    // a pattern matches them, but they begin with __
  std::set<std::string> unselected_topics;  // only known if the selection has a pattern
  std::set<std::string> unselected_groups;  // only known if it has any group
  // With SurveyScope::has_adopted. Absent: the mirror's user can't read them.
  std::optional<std::map<std::string, SourceUser>> users;
  std::string own_user;  // as which the mirror logs in. Empty: it isn't known
};

struct SurveyScope {
  Selection selection;
  std::set<std::string> promoted;   // topics whose errors are no failures
  std::set<std::string> adoptable;  // topics whose descent is read
  bool lists_denied = false;        // a denied topic is no failure, so the other topics can be used
  // Also searches for what the source hides, and notes what the selection leaves out.
  bool finds_omissions = false;
  bool wants_acls = false;  // reads them also if the selection has none
  // An adopted topic follows. With `finds_omissions`, it then also reads the ACLs and the users.
  bool has_adopted = false;
  // For a promotion: all bounds, from confirmed leaders, and only stable offsets.
  bool is_thorough = false;
  bool wants_fences = false;           // asks each leader whether it refuses writes
  std::set<std::string> promoting;     // only their offsets are read
  std::set<std::string> known_groups;  // are read even if no broker lists them
};

// Takes one snapshot of a source. It asks in these steps, each when the one before is answered:
//
//   brokers, groups and ACLs, unlisted groups, topics, settings and fences, ends, hidden names,
//   users
//
// It retries nothing: a failure is noted, and only a failed listing ends it early. Whoever
// wants the snapshot owns it, and uses it on the source's executor. `client` must outlive it. It
// calls `done`, which must be from Lifeline::Bind, once, unless it's destroyed before.
class Survey {
 public:
  Survey(SourceClient* client, const Lifeline& life, SurveyScope scope,
         std::function<void(SourceSnapshot)> done);

 private:
  using Step = void (Survey::*)();

  void OnBrokers(const absl::StatusOr<kafka::MetadataResponse>& listing);
  void OnGroups(int32_t broker, const kafka::ListGroupsResponse& listing);
  void FindUnlisted();
  void ReadGroup(int32_t broker, const std::string& name, bool needs_members);
  bool HasRoom(size_t text_bytes);  // for one more offset
  void OnOffsets(const std::string& name, const kafka::OffsetFetchResponse& response);
  void ReadQueue(int32_t broker, const std::string& name);
  void OnStarts(const std::string& name, const kafka::DescribeShareGroupOffsetsResponse& response);
  void TakeFinishedJobs(const std::string& name,
                        const kafka::DescribeShareGroupOffsetsResponse::Topic& topic);
  void ReadAcls();
  void ListTopics();
  void NoteOmitted(const kafka::MetadataResponse::Topic& topic);
  void AddTopic(const kafka::MetadataResponse& listing,
                const kafka::MetadataResponse::Topic& topic);
  void ReadSettings();
  void OnSettings(int32_t broker, const kafka::DescribeConfigsResponse& response);
  void OnFences(int32_t broker, const kafka::DescribeAclsResponse& response);
  void ReadEnds();
  void CompleteQueues();
  void FindHidden();
  void TryTopicNames();
  void TryGroupNames();
  void ReadUsers();
  void Finish() { done_(std::move(snapshot_)); }

  template <class Request, class Then>
  void Ask(int32_t broker, Request request, Then then);
  void Await(Step next);  // runs it when all that was asked is answered
  void OnAnswered();
  // False for an error, which is noted.
  bool Passes(const absl::Status& status, std::string_view subject = "");

  SourceClient& client_;
  Lifeline life_;
  const SurveyScope scope_;
  const std::function<void(SourceSnapshot)> done_;
  SourceSnapshot snapshot_;
  int32_t any_broker_ = -1;
  bool has_queues_ = false;
  size_t partitions_ = 0;
  size_t offset_bytes_ = 0;
  size_t awaited_ = 0;
  Step next_ = nullptr;
};

}  // namespace catamaran::broker::mirror
