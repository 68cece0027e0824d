#include "client/admin.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/error.h"
#include "client/driver/admin_impl.h"
#include "client/member/backoff.h"
#include "client/rpc/admin_convert.h"
#include "client/rpc/convert.h"
#include "client/rpc/credentials.h"
#include "client/rpc/rpc_client.h"

namespace catamaran::client {
namespace {

// How long an address can take to connect before the next is tried.
constexpr Duration kConnectSlice = std::chrono::milliseconds(200);
constexpr Duration kAttemptMin = std::chrono::milliseconds(300);
constexpr int32_t kListPageSize = 1'000;
constexpr size_t kQueriesPerCallMax = 1'000;  // ListOffsets' limit
// Few enough to try them all within the default connect_timeout.
constexpr size_t kLearnedAddressesMax = 5;

template <class Request>
void FillAssignments(const std::vector<std::vector<BrokerId>>& assignments, Request* request) {
  for (const std::vector<BrokerId>& replicas : assignments) {
    v1::ReplicaAssignment* assignment = request->add_assignments();
    for (BrokerId broker : replicas) assignment->add_replicas(broker.value());
  }
}

}  // namespace

std::shared_ptr<Admin::Impl::Peer> Admin::Impl::PeerAt(const std::string& address) {
  MutexLock lock(&mu_);
  std::shared_ptr<Peer>& peer = peers_[address];
  if (peer == nullptr || rpc::IsStale(*peer->channel, clock_.Now() - peer->made)) {
    peer = std::make_shared<Peer>();
    peer->made = clock_.Now();
    peer->address = address;
    peer->channel = rpc::MakeChannel(options_, address);
    peer->topics = v1::TopicService::NewStub(peer->channel);
    peer->cluster = v1::ClusterService::NewStub(peer->channel);
    peer->quorum = v1::QuorumService::NewStub(peer->channel);
    peer->brokers = v1::BrokerService::NewStub(peer->channel);
    peer->configs = v1::ConfigService::NewStub(peer->channel);
    peer->partitions = v1::PartitionService::NewStub(peer->channel);
    peer->batches = v1::BatchService::NewStub(peer->channel);
    peer->groups = v1::GroupService::NewStub(peer->channel);
    peer->security = v1::SecurityService::NewStub(peer->channel);
    peer->transactions = v1::TransactionService::NewStub(peer->channel);
  }
  return peer;
}

absl::StatusOr<std::shared_ptr<Admin::Impl::Peer>> Admin::Impl::Connect() {
  const MonotonicTime deadline = clock_.Now() + options_.connect_timeout;
  std::set<std::string> all;
  std::set<std::string> failed;
  absl::Status tls_failure;
  bool turned_away = false;
  do {
    std::string address;
    {
      MutexLock lock(&mu_);
      all.insert(addresses_.begin(), addresses_.end());
      address = addresses_[next_];
    }
    std::shared_ptr<Peer> peer = PeerAt(address);
    const Duration slice = std::min(deadline - clock_.Now(), kConnectSlice);
    if (peer->channel->WaitForConnected(AdminDeadlineAfter(slice))) return peer;
    if (peer->channel->GetState(/*try_to_connect=*/false) == GRPC_CHANNEL_TRANSIENT_FAILURE) {
      // Only the status of a call says why.
      grpc::ClientContext context;
      context.set_deadline(AdminDeadlineAfter(kConnectSlice));
      v1::LoginResponse ignored;
      const grpc::Status why = peer->security->Login(&context, v1::LoginRequest(), &ignored);
      const absl::Status status = rpc::FromGrpcStatus(why, address);
      // The certificate needn't be valid for a learned address, if clients use other names.
      const bool is_given =
          std::count(options_.bootstrap.begin(), options_.bootstrap.end(), address) > 0;
      if (is_given && ReasonOf(status) == Reason::kTlsFailed) tls_failure = status;
      turned_away |= rpc::WasTurnedAway(why);
      failed.insert(address);
    }
    MutexLock lock(&mu_);
    next_ = (next_ + 1) % addresses_.size();
  } while (clock_.Now() < deadline && (tls_failure.ok() || failed != all));
  CATAMARAN_RETURN_IF_ERROR(tls_failure);
  const std::string addresses = absl::StrJoin(options_.bootstrap, ", ");
  ErrorMetadata metadata = {{"addresses", addresses}};
  if (turned_away) metadata.emplace_back("turned_away", "true");
  return MakeError(
      Reason::kLeaderUnknown,
      absl::StrCat("No broker can be reached at ", addresses, ". ",
                   turned_away ? rpc::kTurnedAwayAdvice
                               : "Check the addresses, and that a broker is running there."),
      std::move(metadata));
}

void Admin::Impl::MaybeLearnAddresses(const std::string& address, MonotonicTime deadline) {
  {
    MutexLock lock(&mu_);
    if (clock_.Now() < learn_at_) return;
    learn_at_ = clock_.Now() + options_.request_timeout;  // if this attempt fails
  }
  const auto metadata = InvokeAt<v1::GetMetadataResponse>(
      address, std::min(deadline, clock_.Now() + options_.connect_timeout),
      [](Peer& peer, grpc::ClientContext* context, v1::GetMetadataResponse* out) {
        return peer.cluster->GetMetadata(context, v1::GetMetadataRequest(), out);
      });
  if (!metadata.ok()) return;
  std::vector<std::string> addresses = options_.bootstrap;
  for (const v1::Broker& broker : metadata->brokers()) {
    if (addresses.size() == options_.bootstrap.size() + kLearnedAddressesMax) break;
    // The only broker of a cluster is the one that has answered, perhaps under another name.
    if (metadata->brokers_size() == 1 || broker.address().empty()) continue;
    if (std::count(addresses.begin(), addresses.end(), broker.address()) == 0)
      addresses.push_back(broker.address());
  }
  MutexLock lock(&mu_);
  addresses_ = std::move(addresses);
  next_ %= addresses_.size();
  learn_at_ = clock_.Now() + options_.metadata_age_max;
}

bool Admin::Impl::KnowsOtherThan(const std::string& address) {
  MutexLock lock(&mu_);
  return std::any_of(addresses_.begin(), addresses_.end(),
                     [&](const std::string& each) { return each != address; });
}

void Admin::Impl::MoveOn(const std::string& address, const absl::Status& failure) {
  const bool answered = GetErrorDetail(failure).has_value();
  MutexLock lock(&mu_);
  // A broker that hangs still looks connected, but it doesn't complete a new connection.
  if (!answered) peers_.erase(address);
  // Learned addresses are for emergencies: they might not be reachable from here.
  next_ = (next_ + 1) % (answered ? options_.bootstrap.size() : addresses_.size());
}

bool Admin::Impl::BackOff(int failures, MonotonicTime deadline) {
  MutexLock lock(&mu_);
  const MonotonicTime until =
      clock_.Now() + core::BackoffAfter({options_.retry_backoff_min, options_.retry_backoff_max},
                                        failures, random_);
  // Another attempt couldn't be answered in time, and would hide why the last one was rejected.
  if (until + kAttemptMin >= deadline) return false;
  for (MonotonicTime now = clock_.Now(); now < until; now = clock_.Now()) {
    never_.WaitFor(&mu_, until - now);
  }
  return true;
}

template <class Request, class Response>
absl::StatusOr<QuorumChange> Admin::Impl::ChangeQuorum(
    const std::optional<QuorumMemberName>& member, bool validate_only,
    grpc::Status (v1::QuorumService::Stub::*method)(grpc::ClientContext*, const Request&,
                                                    Response*)) {
  Request request;
  Repeat repeat = Repeat::kOnlyIfRejected;
  if (member.has_value()) request.set_node_id(member->node_id.value());
  if (member.has_value() && member->directory_id.has_value()) {
    request.set_directory_id(member->directory_id->uuid.ToString());
    repeat = Repeat::kSafe;
  }
  request.set_validate_only(validate_only);
  CATAMARAN_ASSIGN_OR_RETURN(
      Response response,
      Invoke<Response>(repeat, [&](Peer& peer, grpc::ClientContext* context, Response* out) {
        return (*peer.quorum.*method)(context, request, out);
      }));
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
  absl::StatusOr<v1::GetMetadataResponse> response = Invoke<v1::GetMetadataResponse>(
      Repeat::kSafe,
      [&](Peer& peer, grpc::ClientContext* context, v1::GetMetadataResponse* out) {
        return peer.cluster->GetMetadata(context, request, out);
      },
      deadline);
  absl::StatusOr<core::MetadataAnswer> metadata =
      response.ok() ? rpc::FromProto(*response)
                    : absl::StatusOr<core::MetadataAnswer>(response.status());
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
  const v1::ListOffsetsRequest ask = rpc::ToProto(group.send);
  absl::StatusOr<v1::ListOffsetsResponse> found = InvokeAt<v1::ListOffsetsResponse>(
      address, deadline,
      [&](Peer& peer, grpc::ClientContext* context, v1::ListOffsetsResponse* out) {
        return peer.batches->ListOffsets(context, ask, out);
      },
      IfSilent::kGiveUp);
  std::vector<core::OffsetFound> results;
  if (found.ok()) results = rpc::FromProto(*found);
  if (found.ok() && results.size() != group.indexes.size()) {
    found = absl::InternalError(absl::StrCat(address, " returned a wrong number of answers"));
  }
  bool redirected = false;
  for (size_t n = 0; n < group.indexes.size(); ++n) {
    const size_t index = group.indexes[n];
    OffsetAnswer& answer = (*answers)[index];
    answer.status = found.ok() ? results[n].status : found.status();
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
  request.set_request_id(impl_->NewRequestId());
  request.set_validate_only(validate_only);
  CATAMARAN_ASSIGN_OR_RETURN(
      v1::CreateTopicResponse response,
      impl_->Invoke<v1::CreateTopicResponse>(
          Impl::Repeat::kSafe, [&](Impl::Peer& peer, grpc::ClientContext* context, auto* out) {
            return peer.topics->CreateTopic(context, request, out);
          }));
  return rpc::FromProto(response.topic());
}

absl::StatusOr<TopicDescription> Admin::DescribeTopic(std::string_view name) {
  v1::GetTopicRequest request;
  request.set_name(std::string(name));
  CATAMARAN_ASSIGN_OR_RETURN(
      v1::GetTopicResponse response,
      impl_->Invoke<v1::GetTopicResponse>(
          Impl::Repeat::kSafe, [&](Impl::Peer& peer, grpc::ClientContext* context, auto* out) {
            return peer.topics->GetTopic(context, request, out);
          }));
  return rpc::FromProto(response.topic());
}

absl::StatusOr<std::vector<TopicDescription>> Admin::ListTopics(bool include_internal) {
  std::vector<TopicDescription> topics;
  v1::ListTopicsRequest request;
  request.set_page_size(kListPageSize);
  request.set_include_internal(include_internal);
  do {
    CATAMARAN_ASSIGN_OR_RETURN(
        v1::ListTopicsResponse response,
        impl_->Invoke<v1::ListTopicsResponse>(
            Impl::Repeat::kSafe, [&](Impl::Peer& peer, grpc::ClientContext* context, auto* out) {
              return peer.topics->ListTopics(context, request, out);
            }));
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
  request.set_request_id(impl_->NewRequestId());
  request.set_validate_only(validate_only);
  CATAMARAN_ASSIGN_OR_RETURN(
      v1::UpdateTopicConfigResponse response,
      impl_->Invoke<v1::UpdateTopicConfigResponse>(
          Impl::Repeat::kSafe, [&](Impl::Peer& peer, grpc::ClientContext* context, auto* out) {
            return peer.topics->UpdateTopicConfig(context, request, out);
          }));
  return rpc::FromProto(response.topic());
}

absl::StatusOr<TopicDescription> Admin::CreatePartitions(
    std::string_view name, int32_t partition_count, bool validate_only,
    const std::vector<std::vector<BrokerId>>& assignments) {
  v1::CreatePartitionsRequest request;
  FillAssignments(assignments, &request);
  request.set_name(std::string(name));
  request.set_partition_count(partition_count);
  request.set_request_id(impl_->NewRequestId());
  request.set_validate_only(validate_only);
  CATAMARAN_ASSIGN_OR_RETURN(
      v1::CreatePartitionsResponse response,
      impl_->Invoke<v1::CreatePartitionsResponse>(
          Impl::Repeat::kSafe, [&](Impl::Peer& peer, grpc::ClientContext* context, auto* out) {
            return peer.topics->CreatePartitions(context, request, out);
          }));
  return rpc::FromProto(response.topic());
}

absl::StatusOr<TopicId> Admin::DeleteTopic(std::string_view name, std::optional<TopicId> topic_id,
                                           bool validate_only) {
  v1::DeleteTopicRequest request;
  request.set_name(std::string(name));
  if (topic_id.has_value()) request.set_topic_id(topic_id->uuid.ToBytes());
  request.set_request_id(impl_->NewRequestId());
  request.set_validate_only(validate_only);
  CATAMARAN_ASSIGN_OR_RETURN(
      v1::DeleteTopicResponse response,
      impl_->Invoke<v1::DeleteTopicResponse>(
          Impl::Repeat::kSafe, [&](Impl::Peer& peer, grpc::ClientContext* context, auto* out) {
            return peer.topics->DeleteTopic(context, request, out);
          }));
  return TopicId{Uuid::FromBytes(response.topic_id()).value_or(Uuid())};
}

absl::StatusOr<Offset> Admin::DeleteRecords(const TopicPartition& partition,
                                            std::optional<Offset> before) {
  v1::DeleteRecordsRequest request;
  request.set_topic(partition.topic);
  request.set_partition(partition.partition.value());
  request.set_before_offset(before.value_or(Offset(-1)).value());
  // Repeating "delete all records" would also delete records written since then.
  const Impl::Repeat repeat =
      before.has_value() ? Impl::Repeat::kSafe : Impl::Repeat::kOnlyIfRejected;
  CATAMARAN_ASSIGN_OR_RETURN(
      v1::DeleteRecordsResponse response,
      impl_->Invoke<v1::DeleteRecordsResponse>(
          repeat, [&](Impl::Peer& peer, grpc::ClientContext* context, auto* out) {
            return peer.topics->DeleteRecords(context, request, out);
          }));
  return Offset(response.log_start_offset());
}

absl::StatusOr<std::vector<OffsetAnswer>> Admin::ListOffsets(
    const std::vector<OffsetQuery>& queries, IsolationLevel isolation_level) {
  return impl_->ListOffsets(queries, isolation_level);
}

absl::StatusOr<ClusterDescription> Admin::DescribeCluster() {
  CATAMARAN_ASSIGN_OR_RETURN(
      v1::GetClusterInfoResponse response,
      impl_->Invoke<v1::GetClusterInfoResponse>(
          Impl::Repeat::kSafe, [&](Impl::Peer& peer, grpc::ClientContext* context, auto* out) {
            return peer.cluster->GetClusterInfo(context, v1::GetClusterInfoRequest(), out);
          }));
  return rpc::FromProto(response);
}

absl::StatusOr<QuorumDescription> Admin::DescribeQuorum(bool stale) {
  v1::DescribeQuorumRequest request;
  request.set_stale(stale);
  CATAMARAN_ASSIGN_OR_RETURN(
      v1::DescribeQuorumResponse response,
      impl_->Invoke<v1::DescribeQuorumResponse>(
          Impl::Repeat::kRead, [&](Impl::Peer& peer, grpc::ClientContext* context, auto* out) {
            return peer.quorum->DescribeQuorum(context, request, out);
          }));
  return rpc::FromProto(response.quorum());
}

absl::StatusOr<QuorumChange> Admin::PromoteMember(const QuorumMemberName& learner,
                                                  bool validate_only) {
  return impl_->ChangeQuorum(std::optional(learner), validate_only,
                             &v1::QuorumService::Stub::PromoteMember);
}
absl::StatusOr<QuorumChange> Admin::DemoteMember(const QuorumMemberName& voter,
                                                 bool validate_only) {
  return impl_->ChangeQuorum(std::optional(voter), validate_only,
                             &v1::QuorumService::Stub::DemoteMember);
}
absl::StatusOr<QuorumChange> Admin::RemoveMember(const QuorumMemberName& member,
                                                 bool validate_only) {
  return impl_->ChangeQuorum(std::optional(member), validate_only,
                             &v1::QuorumService::Stub::RemoveMember);
}
absl::StatusOr<QuorumChange> Admin::TransferLeadership(const std::optional<QuorumMemberName>& voter,
                                                       bool validate_only) {
  return impl_->ChangeQuorum(voter, validate_only, &v1::QuorumService::Stub::TransferLeadership);
}

}  // namespace catamaran::client
