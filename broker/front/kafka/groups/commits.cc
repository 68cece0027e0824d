// Committed offsets: OffsetCommit, TxnOffsetCommit, OffsetFetch, OffsetDelete.
#include <algorithm>
#include <map>
#include <set>
#include <type_traits>

#include "base/error.h"
#include "broker/front/kafka/groups/parts.h"
#include "broker/front/kafka/named_partition.h"
#include "broker/front/kafka/transactions/late_requests.h"
#include "broker/front/kafka/transactions/transactions.h"
#include "broker/kafka_wire/transactions.h"
#include "broker/service/rights.h"
#include "broker/service/transactions/transactions.h"

namespace catamaran::broker::kafka {
namespace {

constexpr int16_t kTxnCommitAbortableFrom = 4;
constexpr int16_t kTxnCommitAddsFrom = 5;  // it adds its group to the transaction

// Whether this version of the request has topic ids in the place of names.
template <class Request>
bool HasTopicIds(const Call& call) {
  if (std::is_same_v<Request, OffsetDeleteRequest>) return false;
  return call.version >= (std::is_same_v<Request, TxnOffsetCommitRequest> ? 6 : 10);
}

// Gives the response an entry for each partition of the request, and calls
// `visit(partition, requested, error_code*)` for those that exist. Their code is kAskAgain until
// the coordinator has answered, since Gather also sends a response whose callback was dropped.
// `denial`: the code of all partitions, unless it's kNone.
template <class Request, class Visit>
void MirrorPartitions(const Call& call, ErrorCode denial, const Request& request,
                      typename Request::Response* response, Visit visit) {
  const metadata::ImageRef image = call.context->metadata->image();
  const bool by_id = HasTopicIds<Request>(call);
  response->topics.reserve(request.topics.size());
  for (const auto& topic : request.topics) {
    response->topics.push_back(EchoOfTopic<typename Request::Response::Topic>(topic));
    auto& entries = response->topics.back().partitions;
    entries.reserve(topic.partitions.size());  // the pointers must stay valid
    for (const auto& each : topic.partitions) {
      entries.push_back({each.partition_index, denial});
      if (denial != ErrorCode::kNone) continue;
      const auto id = PartitionNamed(call, *image, Operation::kRead, KeyOfTopic(topic, by_id),
                                     each.partition_index);
      entries.back().error_code = id.ok() ? kAskAgain : CodeOfLookup(id.status(), by_id);
      if (id.ok()) visit(*id, each, &entries.back().error_code);
    }
  }
}

// ---- committing ----

ErrorCode CommitCodeOf(const absl::Status& status) {
  if (ReasonOf(status) == Reason::kUnknownPartition) return ErrorCode::kUnknownTopicOrPartition;
  switch (const ErrorCode code = GroupCodeOf(status)) {
    case ErrorCode::kNonEmptyGroup:
      return ErrorCode::kUnknownMemberId;
    case ErrorCode::kFencedMemberEpoch:
      return ErrorCode::kStaleMemberEpoch;
    case ErrorCode::kGroupMaxSizeReached:
      return ErrorCode::kInvalidCommitOffsetSize;
    default:
      return code;
  }
}

// Fills in the command's offsets, and returns the codes of their entries in the response.
template <class Request>
std::vector<ErrorCode*> TakeOffsets(const Call& call, ErrorCode denial, const Request& request,
                                    typename Request::Response* response, CommitCommand* command) {
  ErrorCode refusal = ErrorCode::kNone;
  if (command->member_epoch >= 0 && request.member_id.empty()) {
    refusal = ErrorCode::kUnknownMemberId;
  }
  if (!IsPrintableName(request.group_id)) refusal = ErrorCode::kInvalidGroupId;
  std::vector<ErrorCode*> codes;
  const auto add = [&](const TopicPartitionId& id, const typename Request::Partition& each,
                       ErrorCode* code) {
    const std::string text = each.committed_metadata.value_or("");
    const ErrorCode refused =
        text.size() > kOffsetMetadataBytesMax ? ErrorCode::kOffsetMetadataTooLarge : refusal;
    if (refused != ErrorCode::kNone) {
      *code = refused;
      return;
    }
    StoredOffset offset{.offset = Offset(each.committed_offset)};
    if (each.committed_leader_epoch >= 0) {
      offset.leader_epoch = LeaderEpoch(each.committed_leader_epoch);
    }
    offset.metadata = text;
    command->offsets.emplace_back(id, std::move(offset));
    codes.push_back(code);
  };
  MirrorPartitions(call, denial, request, response, add);
  return codes;
}

void ServeOffsetCommit(const Call& call, OffsetCommitRequest request,
                       Respond<OffsetCommitResponse> respond) {
  // Without a generation, the sender is a tool, or a consumer that assigns partitions itself.
  const bool is_member = request.generation_id_or_member_epoch >= 0;
  CommitCommand command{.group = request.group_id,
                        .member_id = is_member ? request.member_id : "",
                        .member_epoch = request.generation_id_or_member_epoch,
                        .instance_id = request.group_instance_id.value_or("")};
  const auto response = Gather(std::move(respond));
  const ErrorCode denial =
      CodeOf(call.context->groups->Authorize(call, Operation::kRead, request.group_id));
  const std::vector<ErrorCode*> codes =
      TakeOffsets(call, denial, request, response.get(), &command);
  if (codes.empty()) return;
  command.reply = [response, codes](const absl::StatusOr<std::vector<absl::Status>>& stored) {
    for (size_t i = 0; i < codes.size(); ++i) {
      *codes[i] = CommitCodeOf(stored.ok() ? (*stored)[i] : stored.status());
    }
  };
  call.context->groups->Commit(call, std::move(command));
}

// ---- committing in a transaction ----

// A producer ends at a code that it doesn't expect here. Version 0 and 1 don't expect kAskAgain,
// and sarama and kafkajs don't expect kConcurrentTransactions.
ErrorCode TxnCommitCodeOf(const absl::Status& status, int16_t version) {
  switch (ReasonOf(status)) {
    case Reason::kUnknownTransaction:
    case Reason::kProducerFenced:
      return TransactionCodeOf(status, /*knows_fenced=*/false);
    case Reason::kInvalidTransactionState:
      return version >= kTxnCommitAbortableFrom ? ErrorCode::kTransactionAbortable
                                                : ErrorCode::kInvalidTxnState;
    case Reason::kTransactionPending:
      return version >= kTxnCommitAddsFrom ? ErrorCode::kConcurrentTransactions
                                           : ErrorCode::kCoordinatorNotAvailable;
    default:
      break;
  }
  switch (const ErrorCode code = CommitCodeOf(status)) {
    case ErrorCode::kStaleMemberEpoch:
    case ErrorCode::kRebalanceInProgress:
    case ErrorCode::kGroupIdNotFound:
      return ErrorCode::kIllegalGeneration;  // the producer aborts, and its consumer joins again
    default:
      return code;
  }
}

void CommitInTransaction(const Call& call, const TxnOffsetCommitRequest& request,
                         Respond<TxnOffsetCommitResponse> respond) {
  Transactions& transactions = *call.context->service->transactions;
  absl::Status allowed = transactions.Authorize(call, Operation::kWrite, request.transactional_id);
  if (allowed.ok()) {
    allowed = call.context->groups->Authorize(call, Operation::kRead, request.group_id);
  }
  CommitCommand taken{.member_epoch = request.generation_id_or_member_epoch};
  const auto response = Gather(std::move(respond));
  const std::vector<ErrorCode*> codes =
      TakeOffsets(call, TransactionCodeOf(allowed), request, response.get(), &taken);
  if (codes.empty()) return;
  for (ErrorCode* code : codes) *code = ErrorCode::kCoordinatorNotAvailable;
  using Outcomes = std::vector<absl::Status>;
  SubmitUnlessLate<Outcomes>(
      call,
      [&transactions, call, request, offsets = std::move(taken.offsets)](MonotonicTime connected_at,
                                                                         Reply<Outcomes> reply) {
        transactions.CommitOffsets(
            call, {request.transactional_id, call.version >= kTxnCommitAddsFrom},
            {.group = request.group_id,
             .member_id = request.member_id,
             .member_epoch = request.generation_id_or_member_epoch,
             .offsets = offsets,
             .reply = std::move(reply),
             .instance_id = request.group_instance_id.value_or(""),
             .transaction = {{.producer = PairOf(request), .connected_at = connected_at}}});
      },
      [response, codes, version = call.version](const absl::StatusOr<Outcomes>& stored) {
        for (size_t i = 0; i < codes.size(); ++i) {
          *codes[i] = TxnCommitCodeOf(stored.ok() ? (*stored)[i] : stored.status(), version);
        }
      });
}

void ServeTxnOffsetCommit(const Call& call, TxnOffsetCommitRequest request,
                          Respond<TxnOffsetCommitResponse> respond) {
  const bool by_id = HasTopicIds<TxnOffsetCommitRequest>(call);
  const bool is_ahead =
      std::any_of(request.topics.begin(), request.topics.end(), [&](const auto& topic) {
        return IsAheadOfMetadata(call, Operation::kRead, KeyOfTopic(topic, by_id), topic.partitions,
                                 &TxnOffsetCommitRequest::Partition::partition_index);
      });
  ServeOnceCurrent(is_ahead, CommitInTransaction, call, std::move(request), std::move(respond));
}

// ---- fetching ----

// It has only the name or only the id, as the request's version does.
struct TopicOfOffsets {
  std::string name;
  Uuid topic_id;
  auto operator<=>(const TopicOfOffsets&) const = default;
};

TopicOfOffsets LabelOf(const OffsetFetchRequest::Topic& topic) { return {topic.name}; }
TopicOfOffsets LabelOf(const OffsetFetchRequest::OffsetFetchRequestTopics& topic) {
  return {topic.name, topic.topic_id};
}

// By topic and partition, so that a partition that is asked for twice is answered once.
using NamedOffsets = std::map<TopicOfOffsets, std::map<int32_t, std::optional<StoredOffset>>>;

std::optional<PartitionSet> PartitionsIfAllKnown(const Call& call, const NamedOffsets& asked) {
  const metadata::ImageRef image = call.context->metadata->image();
  const bool by_id = HasTopicIds<OffsetFetchRequest>(call);
  PartitionSet ids;
  for (const auto& [topic, partitions] : asked) {
    for (const auto& [index, offset] : partitions) {
      const auto id =
          PartitionNamed(call, *image, Operation::kDescribe, KeyOfTopic(topic, by_id), index);
      if (!id.ok()) return std::nullopt;
      ids.push_back(*id);
    }
  }
  return AsPartitionSet(std::move(ids));
}

template <class Topic>
void ListOffsetsByTopic(const ServiceContext& service, const metadata::MetadataImage& image,
                        const Caller& caller, const NamedOffsets& offsets, bool by_id,
                        ErrorCode of_group, std::vector<Topic>* out) {
  const auto check = [&](const TopicOfOffsets& topic) {
    // As in Kafka, an unknown name has no offsets, and an unknown id is an error.
    return by_id ? FindTopic(service, image, caller, Operation::kDescribe, TopicId{topic.topic_id})
                       .status()
                 : service.authorizer->Authorize(caller, Operation::kDescribe,
                                                 TopicNamed(topic.name));
  };
  for (const auto& [topic, partitions] : offsets) {
    // Without an error, the consumer would take it for a partition without an offset.
    const ErrorCode error =
        of_group != ErrorCode::kNone ? of_group : CodeOfLookup(check(topic), by_id);
    out->push_back(EchoOfTopic<Topic>(topic));
    for (const auto& [index, found] : partitions) {
      const bool is_unstable = found.has_value() && found->offset == kUnstableOffset;
      const StoredOffset offset =
          found.has_value() && !is_unstable ? *found : StoredOffset{.offset = Offset(-1)};
      out->back().partitions.push_back({index, offset.offset.value(), offset.leader_epoch.value(),
                                        offset.metadata,
                                        is_unstable ? ErrorCode::kUnstableOffsetCommit : error});
    }
  }
}

// `Wanted` and `Found` are the request and the response, or from version 8 on one of their groups.
template <class Wanted, class Found>
void FetchOffsetsOfGroup(const Call& call, const Wanted& wanted, bool require_stable,
                         std::shared_ptr<Found> out) {
  out->error_code = kAskAgain;
  FetchOffsetsCommand command{wanted.group_id};
  if (require_stable) command.if_pending = FetchOffsetsCommand::IfPending::kMark;
  std::optional<NamedOffsets> asked;
  if (wanted.topics.has_value()) {
    asked.emplace();
    for (const auto& topic : *wanted.topics) {
      auto& partitions = (*asked)[LabelOf(topic)];
      for (int32_t index : topic.partition_indexes) partitions.try_emplace(index);
    }
    // This broker might not know a topic yet that has offsets. Then the names are looked up later.
    command.partitions = PartitionsIfAllKnown(call, *asked);
  }
  command.reply = [out, asked = std::move(asked), looked_up = command.partitions,
                   caller = call.caller, by_id = HasTopicIds<OffsetFetchRequest>(call),
                   context = call.context](absl::StatusOr<PartitionOffsets> found) mutable {
    const bool wants_all = !asked.has_value();
    NamedOffsets offsets = std::move(asked).value_or(NamedOffsets());
    out->error_code = GroupCodeOf(found.status());
    const metadata::ImageRef image = context->metadata->image();
    for (auto& [id, offset] : std::move(found).value_or(PartitionOffsets())) {
      const metadata::TopicRef topic =
          FindTopic(*context->service, *image, caller, Operation::kDescribe, id.topic)
              .value_or(nullptr);
      if (topic == nullptr) continue;
      const auto label = by_id ? TopicOfOffsets{"", id.topic.uuid} : TopicOfOffsets{topic->name};
      if (!wants_all && !offsets.contains(label)) continue;
      auto& partitions = offsets[label];
      const int32_t index = id.partition.value();
      if (wants_all || partitions.contains(index)) partitions[index] = std::move(offset);
    }
    // A login that has ended meanwhile sees no topic. That mustn't look like "nothing committed".
    if (!CheckAdmitted(*context->service->authorizer, caller).ok()) out->error_code = kAskAgain;
    // Nor must a name that an undelete has just given to another topic.
    for (const TopicPartitionId& id : std::move(looked_up).value_or(PartitionSet())) {
      if (!FindTopic(*context->service, *image, BrokerItself(), Operation::kDescribe, id.topic)
               .ok())
        out->error_code = kAskAgain;
    }
    // Version 1 has errors only for partitions.
    ListOffsetsByTopic(*context->service, *image, caller, offsets, by_id, out->error_code,
                       &out->topics);
  };
  call.context->groups->FetchOffsets(call, std::move(command));
}

void FetchOffsetsOfGroups(const Call& call, const OffsetFetchRequest& request,
                          Respond<OffsetFetchResponse> respond) {
  const auto response = Gather(std::move(respond));
  if (call.version < 8) return FetchOffsetsOfGroup(call, request, request.require_stable, response);
  response->groups.reserve(request.groups.size());  // the pointers must stay valid
  std::set<std::string_view> seen;
  for (const OffsetFetchRequest::Group& group : request.groups) {
    if (!seen.insert(group.group_id).second) continue;
    response->groups.push_back({.group_id = group.group_id, .error_code = kAskAgain});
    if (seen.size() > kGroupsPerRequestMax) continue;
    FetchOffsetsOfGroup(
        call, group, request.require_stable,
        std::shared_ptr<OffsetFetchResponse::Group>(response, &response->groups.back()));
  }
}

// A consumer can have the id of a new topic from its assignment, and gives up if it's unknown here.
void ServeOffsetFetch(const Call& call, OffsetFetchRequest request,
                      Respond<OffsetFetchResponse> respond) {
  const auto has_unknown_id = [&](const OffsetFetchRequest::Group& group) {
    return group.topics.has_value() &&
           std::any_of(group.topics->begin(), group.topics->end(), [&](const auto& topic) {
             return IsAheadOfMetadata(call, Operation::kDescribe, TopicId{topic.topic_id},
                                      topic.partition_indexes);
           });
  };
  const bool is_ahead = HasTopicIds<OffsetFetchRequest>(call) &&
                        std::any_of(request.groups.begin(), request.groups.end(), has_unknown_id);
  ServeOnceCurrent(is_ahead, FetchOffsetsOfGroups, call, std::move(request), std::move(respond));
}

// ---- deleting ----

void ServeOffsetDelete(const Call& call, OffsetDeleteRequest request,
                       Respond<OffsetDeleteResponse> respond) {
  const auto response = Gather(std::move(respond));
  response->error_code = kAskAgain;
  std::vector<TopicPartitionId> ids;
  std::vector<ErrorCode*> codes;
  const ErrorCode denial =
      CodeOf(call.context->groups->Authorize(call, Operation::kDelete, request.group_id));
  MirrorPartitions(call, denial, request, response.get(),
                   [&](const TopicPartitionId& id, const auto&, ErrorCode* code) {
                     ids.push_back(id);
                     codes.push_back(code);
                   });
  DeleteOffsetsCommand command{request.group_id, AsPartitionSet(ids)};
  command.reply = [response, ids, codes](const absl::StatusOr<PartitionSet>& kept) {
    response->error_code = GroupCodeOf(kept.status());
    if (!kept.ok()) return response->topics.clear();
    for (size_t i = 0; i < ids.size(); ++i) {
      *codes[i] = Contains(*kept, ids[i]) ? ErrorCode::kGroupSubscribedToTopic : ErrorCode::kNone;
    }
  };
  call.context->groups->DeleteOffsets(call, std::move(command));
}

}  // namespace

void AddCommitHandlers(std::vector<Handler>* handlers) {
  handlers->push_back(Row(ServeOffsetCommit, Operation::kRead, Resource::kGroup));
  handlers->push_back(Row(ServeTxnOffsetCommit, Operation::kWrite, Resource::kTransactionalId));
  handlers->push_back(Row(ServeOffsetFetch, Operation::kDescribe, Resource::kGroup));
  handlers->push_back(Row(ServeOffsetDelete, Operation::kDelete, Resource::kGroup));
}

}  // namespace catamaran::broker::kafka
