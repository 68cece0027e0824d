#include "client/admin.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "client/driver/admin_impl.h"
#include "client/rpc/admin_convert.h"
#include "client/rpc/convert.h"
#include "client/rpc/credentials.h"
#include "client/rpc/rpc_client.h"

namespace catamaran::client {
namespace {

constexpr int32_t kListPageSize = 1'000;
constexpr size_t kQueriesPerCallMax = 1'000;  // ListOffsets' limit

template <class Request>
void FillAssignments(const std::vector<std::vector<BrokerId>>& assignments, Request* request) {
  for (const std::vector<BrokerId>& replicas : assignments) {
    v1::ReplicaAssignment* assignment = request->add_assignments();
    for (BrokerId broker : replicas) assignment->add_replicas(broker.value());
  }
}

}  // namespace

template <class Request, class Response>
absl::StatusOr<QuorumChange> Admin::Impl::ChangeQuorum(
    const std::optional<QuorumMemberName>& member, bool validate_only) {
  Request request;
  Repeat repeat = Repeat::kOnlyIfRejected;
  if (member.has_value()) request.set_node_id(member->node_id.value());
  if (member.has_value() && member->directory_id.has_value()) {
    request.set_directory_id(member->directory_id->uuid.ToString());
    repeat = Repeat::kSafe;
  }
  request.set_validate_only(validate_only);
  CATAMARAN_ASSIGN_OR_RETURN(Response response, Invoke<Response>(repeat, request));
  QuorumChange change;
  change.changed = response.changed();
  CATAMARAN_ASSIGN_OR_RETURN(change.quorum, rpc::FromProto(response.quorum()));
  return change;
}

// ---- offsets ----

absl::StatusOr<std::vector<OffsetAnswer>> Admin::Impl::ListOffsets(
    const std::vector<OffsetQuery>& queries, IsolationLevel isolation_level) {
  std::vector<OffsetAnswer> answers(queries.size());
  OpenQueries open;
  for (size_t i = 0; i < queries.size(); ++i) {
    answers[i].partition = queries[i].partition;
    open.try_emplace(i);
    if (queries[i].at.kind == StartPosition::Kind::kOffset) {
      return MakeError(Reason::kInvalidArgument,
                       "ListOffsets can look up earliest, latest or a time, but not an offset.");
    }
  }
  const MonotonicTime deadline = clock_.Now() + options_.request_timeout;
  int redirects = 0;
  for (int failures = 1; !open.empty(); ++failures) {
    const bool redirected = AskOnce(queries, isolation_level, deadline, &answers, &open);
    if (redirected && ++redirects <= kAdminRedirectsMax) continue;
    if (!open.empty() && !BackOff(failures, deadline)) break;
  }
  return answers;
}

bool Admin::Impl::AskOnce(const std::vector<OffsetQuery>& queries, IsolationLevel isolation_level,
                          MonotonicTime deadline, std::vector<OffsetAnswer>* answers,
                          OpenQueries* open) {
  v1::GetMetadataRequest request;
  std::set<std::string> names;
  for (const auto& [i, hint] : *open) names.insert(queries[i].partition.topic);
  for (const std::string& name : names) request.add_topics(name);
  v1::GetMetadataResponse response;
  const absl::Status asked = Invoke(Repeat::kRead, request, &response, deadline);
  absl::StatusOr<core::MetadataAnswer> metadata =
      asked.ok() ? rpc::FromProto(response) : absl::StatusOr<core::MetadataAnswer>(asked);
  if (!metadata.ok()) {
    for (const auto& [i, hint] : *open) (*answers)[i].status = metadata.status();
    open->clear();
    return false;
  }
  std::map<std::string, std::vector<QueryGroup>> by_address;
  for (auto it = open->begin(); it != open->end();) {
    const size_t index = it->first;
    const core::LeaderHint& hint = it->second;
    ++it;
    const OffsetQuery& query = queries[index];
    absl::StatusOr<std::pair<std::string, core::OffsetLookup>> place =
        rpc::PlaceLookup(*metadata, query.partition, query.at);
    if (!place.ok()) {
      (*answers)[index].status = place.status();
      if (!IsRetriable(ReasonOf(place.status()))) open->erase(index);
      continue;
    }
    if (!hint.address.empty() && hint.leader_epoch > place->second.leader_epoch) {
      place->first = hint.address;
      place->second.leader_epoch = hint.leader_epoch;
    }
    std::vector<QueryGroup>& groups = by_address[place->first];
    if (groups.empty() || groups.back().indexes.size() == kQueriesPerCallMax) groups.emplace_back();
    groups.back().send.lookups.push_back(place->second);
    groups.back().indexes.push_back(index);
  }
  bool redirected = false;
  for (auto& [address, groups] : by_address) {
    for (QueryGroup& group : groups) {
      group.send.isolation_level = isolation_level;
      redirected |= AskAt(address, group, deadline, answers, open);
    }
  }
  return redirected;
}

bool Admin::Impl::AskAt(const std::string& address, const QueryGroup& group, MonotonicTime deadline,
                        std::vector<OffsetAnswer>* answers, OpenQueries* open) {
  v1::ListOffsetsResponse response;
  absl::Status found =
      InvokeAt(address, deadline, rpc::ToProto(group.send), &response, IfSilent::kGiveUp);
  std::vector<core::OffsetFound> results;
  if (found.ok()) results = rpc::FromProto(response);
  if (found.ok() && results.size() != group.indexes.size()) {
    found = absl::InternalError(absl::StrCat(address, " returned a wrong number of answers"));
  }
  bool redirected = false;
  for (size_t n = 0; n < group.indexes.size(); ++n) {
    const size_t index = group.indexes[n];
    OffsetAnswer& answer = (*answers)[index];
    answer.status = found.ok() ? results[n].status : found;
    if (answer.status.ok()) {
      answer.offset = results[n].offset;
      answer.timestamp = results[n].timestamp;
      answer.leader_epoch = results[n].leader_epoch;
      open->erase(index);
      continue;
    }
    if (auto hint = core::LeaderHintOf(answer.status);
        hint.has_value() && hint->leader_epoch > group.send.lookups[n].leader_epoch) {
      redirected |= !hint->address.empty();
      (*open)[index] = *std::move(hint);
    }
    const bool again =
        !GetErrorDetail(answer.status).has_value() || IsRetriable(ReasonOf(answer.status));
    if (!again) open->erase(index);
  }
  return redirected;
}

// ---- public interface ----

absl::StatusOr<std::unique_ptr<Admin>> Admin::Create(const ClientOptions& options) {
  CATAMARAN_RETURN_IF_ERROR(rpc::CheckOptions(options));
  return std::unique_ptr<Admin>(new Admin(std::make_unique<Impl>(options)));
}

Admin::Admin(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Admin::~Admin() = default;

absl::StatusOr<TopicDescription> Admin::CreateTopic(const NewTopic& topic, bool validate_only) {
  v1::CreateTopicRequest request;
  request.set_name(topic.name);
  request.set_partition_count(topic.partition_count);
  request.set_replication_factor(topic.replication_factor);
  request.mutable_configs()->insert(topic.configs.begin(), topic.configs.end());
  FillAssignments(topic.assignments, &request);
  request.set_validate_only(validate_only);
  CATAMARAN_ASSIGN_OR_RETURN(const auto response, Call<v1::CreateTopicResponse>(request));
  return rpc::FromProto(response.topic());
}

absl::StatusOr<TopicDescription> Admin::DescribeTopic(std::string_view name) {
  v1::GetTopicRequest request;
  request.set_name(std::string(name));
  CATAMARAN_ASSIGN_OR_RETURN(const auto response, Call<v1::GetTopicResponse>(request));
  return rpc::FromProto(response.topic());
}

absl::StatusOr<std::vector<TopicDescription>> Admin::ListTopics(bool include_internal) {
  std::vector<TopicDescription> topics;
  v1::ListTopicsRequest request;
  request.set_page_size(kListPageSize);
  request.set_include_internal(include_internal);
  do {
    CATAMARAN_ASSIGN_OR_RETURN(const auto response, Call<v1::ListTopicsResponse>(request));
    for (const v1::Topic& topic : response.topics()) {
      CATAMARAN_ASSIGN_OR_RETURN(TopicDescription description, rpc::FromProto(topic));
      topics.push_back(std::move(description));
    }
    request.set_page_token(response.next_page_token());
  } while (!request.page_token().empty());
  return topics;
}

absl::StatusOr<TopicDescription> Admin::AlterTopicConfig(std::string_view name,
                                                         const ConfigChange& change,
                                                         bool validate_only) {
  v1::UpdateTopicConfigRequest request;
  request.set_name(std::string(name));
  request.mutable_set_configs()->insert(change.set.begin(), change.set.end());
  for (const std::string& config : change.remove) request.add_remove_configs(config);
  if (change.expected_version.has_value()) request.set_expected_version(*change.expected_version);
  request.set_validate_only(validate_only);
  CATAMARAN_ASSIGN_OR_RETURN(const auto response, Call<v1::UpdateTopicConfigResponse>(request));
  return rpc::FromProto(response.topic());
}

absl::StatusOr<TopicDescription> Admin::CreatePartitions(
    std::string_view name, int32_t partition_count, bool validate_only,
    const std::vector<std::vector<BrokerId>>& assignments) {
  v1::CreatePartitionsRequest request;
  FillAssignments(assignments, &request);
  request.set_name(std::string(name));
  request.set_partition_count(partition_count);
  request.set_validate_only(validate_only);
  CATAMARAN_ASSIGN_OR_RETURN(const auto response, Call<v1::CreatePartitionsResponse>(request));
  return rpc::FromProto(response.topic());
}

absl::StatusOr<TopicId> Admin::DeleteTopic(std::string_view name, std::optional<TopicId> topic_id,
                                           bool validate_only) {
  v1::DeleteTopicRequest request;
  request.set_name(std::string(name));
  if (topic_id.has_value()) request.set_topic_id(topic_id->uuid.ToBytes());
  request.set_validate_only(validate_only);
  CATAMARAN_ASSIGN_OR_RETURN(const auto response, Call<v1::DeleteTopicResponse>(request));
  return TopicId{Uuid::FromBytes(response.topic_id()).value_or(Uuid())};
}

absl::StatusOr<Offset> Admin::DeleteRecords(const TopicPartition& partition,
                                            std::optional<Offset> before) {
  CATAMARAN_RETURN_IF_ERROR(impl_->CheckClusterIsSupported());
  v1::DeleteRecordsRequest request;
  request.set_topic(partition.topic);
  request.set_partition(partition.partition.value());
  request.set_before_offset(before.value_or(Offset(-1)).value());
  // Repeating "delete all records" would also delete records written since then.
  const Impl::Repeat repeat =
      before.has_value() ? Impl::Repeat::kSafe : Impl::Repeat::kOnlyIfRejected;
  CATAMARAN_ASSIGN_OR_RETURN(const auto response,
                             impl_->Invoke<v1::DeleteRecordsResponse>(repeat, request));
  return Offset(response.log_start_offset());
}

absl::StatusOr<std::vector<OffsetAnswer>> Admin::ListOffsets(
    const std::vector<OffsetQuery>& queries, IsolationLevel isolation_level) {
  CATAMARAN_RETURN_IF_ERROR(impl_->CheckClusterIsSupported());
  return impl_->ListOffsets(queries, isolation_level);
}

absl::StatusOr<ClusterDescription> Admin::DescribeCluster() {
  CATAMARAN_ASSIGN_OR_RETURN(const auto response,
                             Call<v1::GetClusterInfoResponse>(v1::GetClusterInfoRequest()));
  return rpc::FromProto(response);
}

absl::StatusOr<QuorumDescription> Admin::DescribeQuorum(bool stale) {
  v1::DescribeQuorumRequest request;
  request.set_stale(stale);
  CATAMARAN_ASSIGN_OR_RETURN(const auto response, Call<v1::DescribeQuorumResponse>(request));
  return rpc::FromProto(response.quorum());
}

absl::StatusOr<QuorumChange> Admin::PromoteMember(const QuorumMemberName& learner,
                                                  bool validate_only) {
  return impl_->ChangeQuorum<v1::PromoteMemberRequest, v1::PromoteMemberResponse>(learner,
                                                                                  validate_only);
}
absl::StatusOr<QuorumChange> Admin::DemoteMember(const QuorumMemberName& voter,
                                                 bool validate_only) {
  return impl_->ChangeQuorum<v1::DemoteMemberRequest, v1::DemoteMemberResponse>(voter,
                                                                                validate_only);
}
absl::StatusOr<QuorumChange> Admin::RemoveMember(const QuorumMemberName& member,
                                                 bool validate_only) {
  return impl_->ChangeQuorum<v1::RemoveMemberRequest, v1::RemoveMemberResponse>(member,
                                                                                validate_only);
}
absl::StatusOr<QuorumChange> Admin::TransferLeadership(const std::optional<QuorumMemberName>& voter,
                                                       bool validate_only) {
  return impl_->ChangeQuorum<v1::TransferLeadershipRequest, v1::TransferLeadershipResponse>(
      voter, validate_only);
}

}  // namespace catamaran::client
