#include "broker/mirror/source/survey.h"

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "base/text.h"
#include "broker/mirror/grants.h"
#include "broker/mirror/rules/settings.h"
#include "broker/mirror/rules/tables.h"
#include "broker/mirror/source/hidden_names.h"
#include "metadata/image/descent.h"
#include "metadata/image/topic_config.h"

namespace catamaran::broker::mirror {
namespace {

constexpr char kSourceOffsetsTopic[] = "__consumer_offsets";
constexpr size_t kSettingsPerRequest = 500;
constexpr size_t kBytesPerOffset = 100;

std::string Named(std::string_view kind, std::string_view name) {
  return Cat(kind, " '", Shown(name.substr(0, kSelectedNameBytesMax)), "': ");
}

absl::Status TooMany(size_t limit, std::string_view what) {
  return absl::OutOfRangeError(Cat("A mirror can have ", limit, " ", what, ". Select less."));
}

kafka::DescribeAclsRequest AclsOf(metadata::AclResource resource, metadata::AclEffect effect) {
  return {.resource_type_filter = static_cast<int8_t>(resource),
          .pattern_type_filter = static_cast<int8_t>(metadata::AclPattern::kAny),
          .operation = static_cast<int8_t>(metadata::AclOperation::kAny),
          .permission_type = static_cast<int8_t>(effect)};
}

absl::Status StatusOfAcls(const absl::StatusOr<kafka::DescribeAclsResponse>& response) {
  return response.ok() ? SourceError(kafka::DescribeAclsRequest::kApi, response->error_code)
                       : response.status();
}

// Whether only a person can make the next request succeed.
bool HidesAcls(const absl::StatusOr<kafka::DescribeAclsResponse>& response) {
  if (!response.ok()) return absl::StrContains(response.status().message(), "has no version");
  using enum kafka::ErrorCode;
  const kafka::ErrorCode code = response->error_code;
  return code != kNone && code != kLeaderNotAvailable && code != kNotLeaderOrFollower &&
         code != kRequestTimedOut && code != kBrokerNotAvailable;
}

// A denial of all operations would be copied with the ACLs, and lock the clients out here.
bool DeniesAllWrites(bool copies_acls, const kafka::DescribeAclsResponse::Acl& acl) {
  const auto operation = static_cast<metadata::AclOperation>(acl.operation);
  return acl.principal == "User:*" && acl.host == "*" &&
         static_cast<metadata::AclEffect>(acl.permission_type) == metadata::AclEffect::kDeny &&
         (operation == metadata::AclOperation::kWrite ||
          (operation == metadata::AclOperation::kAll && !copies_acls));
}

}  // namespace

Survey::Survey(SourceClient* client, const Lifeline& life, SurveyScope scope,
               std::function<void(SourceSnapshot)> done)
    : client_(*client), life_(life.Branch()), scope_(std::move(scope)), done_(std::move(done)) {
  std::set<std::string> names = scope_.selection.topics.names;
  if (scope_.is_thorough && !scope_.selection.groups.empty()) names.insert(kSourceOffsetsTopic);
  client_.List(names, life_.Bind(std::bind_front(&Survey::OnBrokers, this)));
}

template <class Request, class Then>
void Survey::Ask(int32_t broker, Request request, Then then) {
  ++awaited_;
  client_.Call(broker, std::move(request), life_.Bind([this, then](const auto& response) {
    if (Passes(response.status())) then(*response);
    OnAnswered();
  }));
}

void Survey::Await(Step next) {
  next_ = next;
  if (awaited_ == 0) (this->*next_)();
}

void Survey::OnAnswered() {
  --awaited_;
  Await(next_);
}

bool Survey::Passes(const absl::Status& status, std::string_view subject) {
  if (!status.ok() && snapshot_.failures.size() < kProblemsMax)
    snapshot_.failures.insert(Cat(subject, status.message()));
  return status.ok();
}

// ---- groups ----

// Only a listing by name tells a hidden topic from a deleted one.
void Survey::OnBrokers(const absl::StatusOr<kafka::MetadataResponse>& listing) {
  snapshot_.has_all_topics = Passes(listing.status());
  if (!listing.ok()) return Finish();
  for (const auto& topic : listing->topics) {
    if (topic.name == kSourceOffsetsTopic) {
      if (absl::c_any_of(topic.partitions, [](const auto& each) { return each.leader_id < 0; }))
        snapshot_.failures.insert("Some groups have no coordinator at the source.");
    } else if (topic.error_code == kafka::ErrorCode::kTopicAuthorizationFailed) {
      AddTopic(*listing, topic);
    }
  }
  for (const auto& broker : listing->brokers) {
    any_broker_ = broker.node_id;
    if (!scope_.selection.groups.empty())
      Ask(broker.node_id, kafka::ListGroupsRequest(),
          std::bind_front(&Survey::OnGroups, this, broker.node_id));
  }
  if (scope_.selection.acls) ReadAcls();
  Await(&Survey::FindUnlisted);
}

void Survey::OnGroups(int32_t broker, const kafka::ListGroupsResponse& listing) {
  Passes(SourceError(kafka::ListGroupsRequest::kApi, listing.error_code));
  for (const auto& group : listing.groups) {
    if (!scope_.selection.groups.Matches(group.group_id)) {
      if (scope_.finds_omissions && snapshot_.unselected_groups.size() < kMirroredGroupsMax)
        snapshot_.unselected_groups.insert(group.group_id.substr(0, kSelectedNameBytesMax));
      continue;
    }
    if (snapshot_.groups.size() >= kMirroredGroupsMax) {
      Passes(TooMany(kMirroredGroupsMax, "groups"));
    } else if (snapshot_.groups.contains(group.group_id)) {
      Passes(absl::UnavailableError("Its coordinator moves."), Named("Group", group.group_id));
    } else {
      const std::string& state = group.group_state;  // empty before Kafka 2.6
      SourceGroup& added = snapshot_.groups[group.group_id];
      added.is_queue = group.protocol_type == "share";
      has_queues_ |= added.is_queue;
      const bool consumes =
          added.is_queue || group.protocol_type == "consumer" || group.protocol_type == "streams";
      added.has_consumers = consumes && !state.empty() && state != "Empty" && state != "Dead";
      added.has_no_protocol = group.protocol_type.empty();
      ReadGroup(broker, group.group_id,
                scope_.is_thorough && (added.has_consumers || (consumes && state.empty())));
    }
  }
}

// No broker lists a group that is hidden, or whose coordinator is down.
void Survey::FindUnlisted() {
  std::set<std::string> names = scope_.known_groups;
  const std::set<std::string>& named = scope_.selection.groups.names;
  if (scope_.is_thorough && !(names.empty() && snapshot_.groups.empty()))
    names.insert(named.begin(), named.end());
  for (const std::string& name : names) {
    if (snapshot_.groups.contains(name)) continue;
    Ask(any_broker_, kafka::FindCoordinatorRequest{name},
        [this, name](const kafka::FindCoordinatorResponse& found) {
          if (Passes(SourceError(kafka::FindCoordinatorRequest::kApi, found.error_code),
                     Named("Group", name)))
            ReadGroup(found.node_id, name, /*needs_members=*/true);
        });
  }
  Await(&Survey::ListTopics);
}

void Survey::ReadGroup(int32_t broker, const std::string& name, bool needs_members) {
  if (snapshot_.groups.contains(name) && snapshot_.groups[name].is_queue)
    return ReadQueue(broker, name);
  Ask(broker, kafka::OffsetFetchRequest{.group_id = name, .require_stable = scope_.is_thorough},
      std::bind_front(&Survey::OnOffsets, this, name));
  if (!needs_members) return;
  Ask(broker, kafka::DescribeGroupsRequest{{name}},
      [this, name](const kafka::DescribeGroupsResponse& response) {
        for (const auto& group : response.groups) {
          Passes(SourceError(kafka::DescribeGroupsRequest::kApi, group.error_code),
                 Named("Group", name));
          snapshot_.groups[name].has_consumers |= !group.members.empty();
          for (const auto& member : group.members)
            snapshot_.groups[name].subscriptions.push_back(member.member_metadata.value);
        }
      });
}

bool Survey::HasRoom(size_t text_bytes) {
  offset_bytes_ += kBytesPerOffset + text_bytes;
  return offset_bytes_ <= kMirroredOffsetBytesMax ||
         Passes(TooMany(kMirroredOffsetBytesMax >> 20, "MiB of group offsets"));
}

void Survey::OnOffsets(const std::string& name, const kafka::OffsetFetchResponse& response) {
  const auto passes = [&](kafka::ErrorCode code) {
    return code == kafka::ErrorCode::kNone ||
           Passes(SourceError(kafka::OffsetFetchRequest::kApi, code), Named("Group", name));
  };
  if (response.error_code == kafka::ErrorCode::kGroupIdNotFound || !passes(response.error_code))
    return;
  SourceGroup& group = snapshot_.groups[name];
  for (const auto& topic : response.topics) {
    group.has_offsets = true;
    if (scope_.is_thorough ? !scope_.promoting.contains(topic.name)
                           : !scope_.selection.topics.Matches(topic.name))
      continue;
    for (const auto& one : topic.partitions) {
      if (!passes(one.error_code) || one.committed_offset < 0) continue;
      const std::string metadata = one.metadata.value_or("");
      if (!HasRoom(name.size() + metadata.size())) return;
      group.offsets[topic.name][one.partition_index] = {Offset(one.committed_offset), metadata};
    }
  }
}

void Survey::ReadQueue(int32_t broker, const std::string& name) {
  Ask(broker, kafka::DescribeShareGroupOffsetsRequest{.groups = {{.group_id = name}}},
      std::bind_front(&Survey::OnStarts, this, name));
  Ask(broker, kafka::DescribeConfigsRequest{.resources = {{kGroupSettings, name}}},
      [this, name](const kafka::DescribeConfigsResponse& response) {
        for (const auto& result : response.results) {
          for (const auto& one : result.configs) {
            if (one.value && HasRoom(one.name.size() + one.value->size()))
              snapshot_.groups[name].settings[one.name] = *one.value;
          }
        }
      });
}

void Survey::OnStarts(const std::string& name,
                      const kafka::DescribeShareGroupOffsetsResponse& response) {
  for (const auto& queue : response.groups) {
    kafka::OffsetFetchResponse offsets{.error_code = queue.error_code};
    for (const auto& topic : queue.topics) {
      offsets.topics.push_back({topic.topic_name});
      for (const auto& one : topic.partitions) {
        if (one.error_code != kafka::ErrorCode::kNone) offsets.error_code = one.error_code;
        offsets.topics.back().partitions.push_back(
            {one.partition_index, std::max<int64_t>(0, one.start_offset)});
      }
    }
    OnOffsets(name, offsets);
    for (const auto& topic : queue.topics) TakeFinishedJobs(name, topic);
  }
}

void Survey::TakeFinishedJobs(const std::string& name,
                              const kafka::DescribeShareGroupOffsetsResponse::Topic& topic) {
  SourceGroup& group = snapshot_.groups[name];
  const auto starts = group.offsets.find(topic.topic_name);
  if (starts == group.offsets.end()) return;
  for (const auto& one : topic.partitions) {
    const auto [below, before] = one.finished_jobs;
    if (below > 0 && before > 0 && starts->second.contains(one.partition_index) && HasRoom(0))
      group.finished[topic.topic_name][one.partition_index] = {Offset(below), TimestampMs(before)};
  }
}

// ---- ACLs ----

void Survey::ReadAcls() {
  ++awaited_;
  client_.Call(any_broker_, AclsOf(metadata::AclResource::kAny, metadata::AclEffect::kAny),
               life_.Bind([this](const absl::StatusOr<kafka::DescribeAclsResponse>& response) {
                 snapshot_.hides_acls = HidesAcls(response);
                 if (Passes(StatusOfAcls(response))) snapshot_.acls = AclsIn(*response);
                 OnAnswered();
               }));
}

// ---- topics ----

void Survey::ListTopics() {
  const NameChoice& choice = scope_.selection.topics;
  client_.List(choice.patterns.empty() ? std::optional(choice.names) : std::nullopt,
               life_.Bind([this](const absl::StatusOr<kafka::MetadataResponse>& listing) {
                 snapshot_.has_all_topics &= Passes(listing.status());
                 if (!listing.ok()) return Finish();
                 for (const auto& topic : listing->topics) AddTopic(*listing, topic);
                 ReadSettings();
               }));
}

// Not every source marks the topics of its coordinators as internal.
void Survey::NoteOmitted(const kafka::MetadataResponse::Topic& topic) {
  const std::string name = topic.name.value_or("").substr(0, kSelectedNameBytesMax);
  if (!scope_.finds_omissions || topic.is_internal || name == kSourceOffsetsTopic ||
      name == "__transaction_state" || name == "__share_group_state")
    return;
  (scope_.selection.topics.Matches(name) ? snapshot_.reserved_topics : snapshot_.unselected_topics)
      .insert(name);
}

void Survey::AddTopic(const kafka::MetadataResponse& listing,
                      const kafka::MetadataResponse::Topic& topic) {
  const std::string name = topic.name.value_or("");
  if (topic.is_internal || IsInternalTopic(name) || !scope_.selection.topics.Matches(name))
    return NoteOmitted(topic);
  if (topic.error_code == kafka::ErrorCode::kUnknownTopicOrPartition) return;
  absl::Status status = SourceError(kafka::MetadataRequest::kApi, topic.error_code);
  status.Update(metadata::ValidateTopicName(name, /*internal=*/false));
  if (topic.partitions.empty()) status.Update(absl::UnavailableError("It has no partitions yet."));
  partitions_ += topic.partitions.size();
  if (partitions_ > kMirroredPartitionsMax) status = TooMany(kMirroredPartitionsMax, "partitions");
  if (!status.ok() && scope_.promoted.contains(name)) return;
  if (absl::IsPermissionDenied(status) && scope_.lists_denied)
    return void(snapshot_.denied_topics.insert(name));
  snapshot_.has_all_topics &= Passes(status, Named("Topic", name));
  if (!status.ok()) return;
  SourceTopic& added = snapshot_.topics[name] = {TopicId{topic.topic_id}};
  for (int32_t index = 0; index < std::ssize(topic.partitions); ++index)
    added.partitions.push_back({name, index});
  for (const auto& partition : topic.partitions) {
    if (static_cast<size_t>(partition.partition_index) >= added.partitions.size()) continue;
    Bounds& bounds = added.partitions[static_cast<size_t>(partition.partition_index)];
    bounds.leader = partition.leader_id;
    bounds.epoch = LeaderEpoch(partition.leader_epoch);
    bounds.wants_stable = scope_.is_thorough;
    bounds.wants_start = scope_.is_thorough || has_queues_;
    if (scope_.is_thorough) bounds.end_of = bounds.epoch;  // which ends where the log does
    if (scope_.promoting.contains(name)) bounds.witnesses = WitnessesOf(partition, listing);
  }
  for (const Bounds& bounds : added.partitions) added.unfenced.insert(bounds.leader);
}

// Each leader must show the fence. For the settings, one is enough.
void Survey::ReadSettings() {
  std::vector<std::string> keys(std::begin(kCopiedSettings), std::end(kCopiedSettings));
  keys.insert(keys.end(), {kOldTimestampLimit, metadata::kWritesName, metadata::kProtectedName});
  keys.insert(keys.end(), std::begin(kCopiedSchemaSettings), std::end(kCopiedSchemaSettings));
  if (scope_.has_adopted) keys.push_back(metadata::kPromotionRevisionName);
  keys.insert(keys.end(), std::begin(kCopiedTableSettings), std::end(kCopiedTableSettings));
  std::map<int32_t, std::vector<kafka::DescribeConfigsRequest>> requests;
  for (auto& [name, topic] : snapshot_.topics) {
    if (scope_.promoted.contains(name)) continue;
    topic.has_descent = scope_.adoptable.contains(name);
    for (const int32_t leader :
         scope_.wants_fences ? topic.unfenced : std::set{*topic.unfenced.rbegin()}) {
      auto& list = requests[leader];
      if (list.empty() || list.back().resources.size() == kSettingsPerRequest) list.emplace_back();
      list.back().resources.push_back({static_cast<int8_t>(SourceResource::kTopic), name, keys});
      if (topic.has_descent)
        list.back().resources.back().configuration_keys->push_back(metadata::kDescentName);
    }
  }
  for (const auto& [leader, list] : requests) {
    for (const auto& request : list)
      Ask(leader, request, std::bind_front(&Survey::OnSettings, this, leader));
    if (!scope_.wants_fences) continue;
    Ask(leader, AclsOf(metadata::AclResource::kTopic, metadata::AclEffect::kDeny),
        std::bind_front(&Survey::OnFences, this, leader));
  }
  Await(&Survey::ReadEnds);
}

void Survey::OnSettings(int32_t broker, const kafka::DescribeConfigsResponse& response) {
  for (const auto& result : response.results) {
    const auto topic = snapshot_.topics.find(result.resource_name);
    if (topic == snapshot_.topics.end()) continue;
    if (result.error_code == kafka::ErrorCode::kTopicAuthorizationFailed && scope_.lists_denied) {
      snapshot_.denied_topics.insert(topic->first);
      continue;
    }
    if (!Passes(SourceError(kafka::DescribeConfigsRequest::kApi, result.error_code),
                Named("Topic", topic->first)))
      continue;
    for (const auto& setting : result.configs) {
      if (setting.value.has_value()) topic->second.settings[setting.name] = *setting.value;
      if (setting.name == metadata::kWritesName && setting.value == "off")
        topic->second.unfenced.erase(broker);
    }
  }
}

// After an error, the topics stay unfenced. So do Catamaran's, whose ACLs might not be enforced.
void Survey::OnFences(int32_t broker, const kafka::DescribeAclsResponse& response) {
  for (const auto& resource : response.resources) {
    if (absl::c_none_of(resource.acls, std::bind_front(DeniesAllWrites, scope_.selection.acls)))
      continue;
    const bool is_prefix =
        static_cast<metadata::AclPattern>(resource.pattern_type) == metadata::AclPattern::kPrefixed;
    const std::string start =
        !is_prefix && resource.resource_name == "*" ? "" : resource.resource_name;
    for (auto it = snapshot_.topics.lower_bound(start); it != snapshot_.topics.end(); ++it) {
      if (is_prefix || start.empty() ? !it->first.starts_with(start) : it->first != start) break;
      if (!it->second.settings.contains(metadata::kWritesName)) it->second.unfenced.erase(broker);
    }
  }
}

void Survey::ReadEnds() {
  std::vector<Bounds> all;
  for (const auto& [name, topic] : snapshot_.topics)
    all.insert(all.end(), topic.partitions.begin(), topic.partitions.end());
  awaited_ += ReadBounds(client_, life_, all, [this](const std::vector<Bounds>& some) {
    for (const Bounds& one : some)
      snapshot_.topics.at(one.topic).partitions[static_cast<size_t>(one.partition)] = one;
    OnAnswered();
  });
  Await(&Survey::CompleteQueues);
}

// A partition without a start would begin at the end here, past its jobs.
void Survey::CompleteQueues() {
  for (auto& [group_name, group] : snapshot_.groups) {
    for (auto& [name, starts] : group.offsets) {
      if (!group.is_queue || !snapshot_.topics.contains(name)) continue;
      for (const Bounds& bounds : snapshot_.topics.at(name).partitions) {
        if (!starts.contains(bounds.partition) && !HasRoom(group_name.size())) break;
        Offset& start = starts.try_emplace(bounds.partition, Offset(0), "").first->second.first;
        start = std::max(start, bounds.start);
      }
    }
  }
  FindHidden();
}

// ---- hidden names ----

// It comes last, since a source that doesn't offer DescribeAcls loses its connection by it.
void Survey::FindHidden() {
  const Selection& selection = scope_.selection;
  const bool searches = scope_.finds_omissions &&
                        !(selection.topics.patterns.empty() && selection.groups.patterns.empty());
  const Step next = scope_.finds_omissions ? &Survey::TryTopicNames : &Survey::Finish;
  const bool wants_acls = scope_.wants_acls || (scope_.finds_omissions && scope_.has_adopted);
  if (selection.acls || !(searches || wants_acls)) return (this->*next)();
  const auto answered = [this, searches,
                         next](const absl::StatusOr<kafka::DescribeAclsResponse>& response) {
    if (response.ok() && (response->error_code == kafka::ErrorCode::kNone ||
                          response->error_code == kafka::ErrorCode::kSecurityDisabled)) {
      snapshot_.acls = AclsIn(*response);
    } else if (HidesAcls(response)) {
      snapshot_.hides_acls = true;
    } else {
      Passes(StatusOfAcls(response));
    }
    snapshot_.might_hide = searches && snapshot_.hides_acls;
    (this->*next)();
  };
  client_.Call(any_broker_, AclsOf(metadata::AclResource::kAny, metadata::AclEffect::kAny),
               life_.Bind(answered));
}

void Survey::TryTopicNames() {
  const metadata::SecurityState::Acls none;
  const auto shown = NamesThatMightBeHidden(SourceResource::kTopic, scope_.selection.topics,
                                            snapshot_.acls ? *snapshot_.acls : none);
  kafka::MetadataRequest request{.allow_auto_topic_creation = false};
  request.topics.emplace();
  for (const auto& [name, text] : shown) {
    if (!snapshot_.topics.contains(name) && !scope_.selection.topics.names.contains(name))
      request.topics->push_back({.name = name});
  }
  if (request.topics->size() > kMirroredPartitionsMax) {
    Passes(TooMany(kMirroredPartitionsMax, "topics with ACLs"));
  } else if (!request.topics->empty()) {
    Ask(any_broker_, std::move(request), [this, shown](const kafka::MetadataResponse& response) {
      for (const auto& topic : response.topics) {
        const auto asked = shown.find(topic.name.value_or(""));
        if (asked != shown.end() && topic.error_code == kafka::ErrorCode::kTopicAuthorizationFailed)
          snapshot_.denied_topics.insert(asked->second);
      }
    });
  }
  Await(&Survey::TryGroupNames);
}

// Any broker decides about the right before it looks for the group.
void Survey::TryGroupNames() {
  const metadata::SecurityState::Acls none;
  auto shown = NamesThatMightBeHidden(SourceResource::kGroup, scope_.selection.groups,
                                      snapshot_.acls ? *snapshot_.acls : none);
  for (const std::string& name : scope_.selection.groups.names) shown[name] = name;
  std::erase_if(shown,
                [this](const auto& entry) { return snapshot_.groups.contains(entry.first); });
  if (shown.size() > kMirroredGroupsMax) {
    Passes(TooMany(kMirroredGroupsMax, "groups with ACLs"));
    shown.clear();
  }
  for (const auto& entry : shown) {
    kafka::OffsetFetchRequest request{.group_id = entry.first};
    request.topics.emplace();
    Ask(any_broker_, std::move(request),
        [this, text = entry.second](const kafka::OffsetFetchResponse& response) {
          if (response.error_code == kafka::ErrorCode::kGroupAuthorizationFailed)
            snapshot_.denied_groups.insert(text);
        });
  }
  Await(&Survey::ReadUsers);
}

// ---- users ----

// Only a Catamaran's topics can be adopted, so the source offers the request.
void Survey::ReadUsers() {
  if (!scope_.has_adopted) return Finish();
  using Request = kafka::DescribeUserScramCredentialsRequest;
  snapshot_.own_user = client_.user();
  Ask(any_broker_, Request{.wants_accounts = true}, [this](const Request::Response& response) {
    if (response.error_code == kafka::ErrorCode::kClusterAuthorizationFailed ||
        !Passes(SourceError(Request::kApi, response.error_code)))
      return;
    auto& users = snapshot_.users.emplace();
    for (const auto& result : response.results) users[result.user] = {};
    for (const auto& account : response.accounts) {
      users[account.name] = {account.password_version >= 0,
                             std::set<std::string>(account.groups.begin(), account.groups.end()),
                             account.password_version};
    }
  });
  Await(&Survey::Finish);
}

}  // namespace catamaran::broker::mirror
