// ShareFetch and ShareAcknowledge: checks a request against its session, and translates.
#include "broker/front/kafka/records/records.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/error.h"
#include "base/text.h"
#include "broker/front/kafka/conversation.h"
#include "broker/front/kafka/groups/parts.h"
#include "broker/front/kafka/queue/exchange.h"
#include "broker/front/kafka/queue/shares.h"
#include "broker/kafka_wire/codec.h"
#include "broker/kafka_wire/shares.h"
#include "broker/queue/service/queues.h"
#include "metadata/image/group_config.h"

namespace catamaran::broker::kafka {
namespace {

constexpr int8_t kRecordLimitMode = 1;  // KIP-1206
// So that a request can acknowledge each record of a fetch with its own type.
constexpr int32_t kShareRecordsMax = 50'000;
static_assert(2 * kShareRecordsMax + 2 * kSharePartitionsMax < kEntriesMax);
// Lets a fetch with a short wait get the records that are being read.
constexpr Duration kSharePatience = std::chrono::milliseconds(250);

// ---- requests ----

// Of a whole request.
struct ShareRefusal {
  ErrorCode code;
  std::optional<std::string> message;
};

template <class Response>
void Refuse(const Call& call, ShareRefusal refusal, Respond<Response> respond) {
  const bool starts_over = refusal.code == ErrorCode::kShareSessionNotFound ||
                           refusal.code == ErrorCode::kInvalidShareSessionEpoch;
  Response response{.error_code = refusal.code, .error_message = std::move(refusal.message)};
  if (starts_over) return respond(std::move(response));
  call.executor->PostAt(call.context->service->clock->Now() + kShareRetryPause,
                        [response = std::move(response), respond = std::move(respond)]() mutable {
                          respond(std::move(response));
                        });
}

template <class Request>
std::optional<ShareRefusal> CheckMember(const Call& call, Request& request) {
  if (!request.group_id.has_value()) request.group_id.emplace();
  if (!request.member_id.has_value()) request.member_id.emplace();
  absl::Status status = call.context->service->queues->Authorize(call.caller, *request.group_id);
  status.Update(CheckShareId("group", *request.group_id));
  status.Update(CheckShareId("member", *request.member_id));
  if (status.ok()) return std::nullopt;
  return ShareRefusal{CodeOf(status), MessageOf(status)};
}

// Sets `session`, and counts the request in it.
template <class Request>
std::optional<ShareRefusal> ResumeSession(const Call& call, const Request& request,
                                          ShareSession*& session) {
  session = call.conversation->share_sessions.Find(*request.group_id, *request.member_id);
  const int32_t epoch = request.share_session_epoch;
  if (epoch == kOpeningEpoch) {
    return ShareRefusal{ErrorCode::kInvalidShareSessionEpoch,
                        "Only ShareFetch can open a share session."};
  }
  if (session == nullptr) {
    return ShareRefusal{ErrorCode::kShareSessionNotFound,
                        "The member has no share session on this connection. Open a new one."};
  }
  if (epoch != kClosingEpoch && epoch != session->epoch) {
    return ShareRefusal{ErrorCode::kInvalidShareSessionEpoch,
                        Cat("The share session expects epoch ", session->epoch, ", not ", epoch,
                            ". Open a new one.")};
  }
  session->Advance();
  return std::nullopt;
}

bool HasAcknowledgments(const ShareFetchRequest& request) {
  for (const auto& topic : request.topics) {
    for (const auto& partition : topic.partitions) {
      if (!partition.acknowledgement_batches.empty()) return true;
    }
  }
  return false;
}

std::optional<ShareRefusal> CheckTerms(const ShareFetchRequest& request) {
  const auto invalid = [](const char* text) {
    return ShareRefusal{ErrorCode::kInvalidRequest, text};
  };
  if (request.share_session_epoch == kOpeningEpoch && HasAcknowledgments(request)) {
    return invalid("A request that opens a share session can't acknowledge records.");
  }
  if (request.share_acquire_mode < 0 || request.share_acquire_mode > kRecordLimitMode) {
    return invalid("The acquire mode must be 0 (batch_optimized) or 1 (record_limit).");
  }
  if (request.is_renew_ack && (request.max_wait_ms != 0 || request.min_bytes != 0 ||
                               request.max_bytes != 0 || request.max_records != 0)) {
    return invalid("A fetch that renews locks must set its wait and all its limits to 0.");
  }
  return std::nullopt;
}

// Opens or resumes `session`, and gives it the request's partitions.
std::optional<ShareRefusal> UpdateSession(const Call& call, const ShareFetchRequest& request,
                                          ShareSession*& session) {
  ShareSessions& sessions = call.conversation->share_sessions;
  Queues& queues = *call.context->service->queues;
  if (request.share_session_epoch == kOpeningEpoch) {
    session = sessions.Open(queues, *request.group_id, *request.member_id);
  } else if (auto refusal = ResumeSession(call, request, session)) {
    return refusal;
  }
  std::vector<TopicPartitionId> added, removed;
  for (const auto& topic : request.topics) {
    for (const auto& partition : topic.partitions) {
      added.push_back({{topic.topic_id}, PartitionIndex(partition.partition_index)});
    }
  }
  for (const auto& topic : request.forgotten_topics_data) {
    for (int32_t index : topic.partitions) {
      removed.push_back({{topic.topic_id}, PartitionIndex(index)});
    }
  }
  if (session != nullptr &&
      sessions.Update(queues, session, std::move(added), std::move(removed))) {
    return std::nullopt;
  }
  return ShareRefusal{ErrorCode::kShareSessionLimitReached,
                      Cat("A connection can have at most ", kShareSessionsMax,
                          " share sessions, with ", kSharePartitionsMax, " partitions in all.")};
}

// None: the request asks for no records.
std::optional<AcquireRequest> ToAcquire(const Call& call, const ShareFetchRequest& request,
                                        const ShareSession& session) {
  if (request.share_session_epoch == kClosingEpoch || request.max_records <= 0 ||
      request.max_bytes <= 0 || session.partitions.empty()) {
    return std::nullopt;
  }
  AcquireRequest acquire{session.queue, session.holder, session.partitions};
  // Each partition is the first in turn, so that a busy one can't starve the others.
  auto& partitions = acquire.partitions;
  std::rotate(partitions.begin(), partitions.begin() + (session.epoch - 1) % std::ssize(partitions),
              partitions.end());
  acquire.form = request.share_acquire_mode == kRecordLimitMode
                     ? AcquireRequest::Form::kBatches
                     : AcquireRequest::Form::kWholeBatches;
  acquire.records_max = std::min(request.max_records, kShareRecordsMax);
  acquire.bytes_max = FetchedBytesMax(call, request.max_bytes);
  acquire.wait = std::chrono::milliseconds(std::clamp(request.max_wait_ms, 0, kFetchWaitMsMax));
  if (!HasAcknowledgments(request)) acquire.patience = kSharePatience;
  return acquire;
}

metadata::QueueConfig ConfigOfQueue(const Context& context, const std::string& queue) {
  return metadata::EffectiveQueueConfig(context.metadata->image()->configs().OfGroup(queue).values);
}

absl::Status CheckRenewal(const Context& context, const std::string& queue, bool is_announced) {
  // Made once: nearly every request gets here, and has no use for the error.
  static const auto* const kNotAnnounced = new absl::Status(MakeError(
      Reason::kInvalidArgument, "A request that renews locks needs version 2, and is_renew_ack."));
  if (!is_announced) return *kNotAnnounced;
  if (ConfigOfQueue(context, queue).can_renew) return absl::OkStatus();
  return MakeError(Reason::kLockLost,
                   "The group doesn't renew locks: share.renew.acknowledge.enable is false.");
}

// ---- responses ----

// Java's consumer throws at codes that Kafka doesn't send for a partition. At UNKNOWN_SERVER_ERROR,
// it logs a warning and continues.
ErrorCode CodeOfAcquiring(const absl::Status& status) {
  if (status.ok()) return ErrorCode::kNone;
  switch (ReasonOf(status)) {
    case Reason::kUnknownTopic:
      return ErrorCode::kUnknownTopicId;
    case Reason::kUnknownQueue:
    case Reason::kWrongGroupType:
    case Reason::kLimitExceeded:
      return ErrorCode::kUnknownServerError;
    default:
      break;
  }
  switch (const ErrorCode code = CodeForReader(status)) {
    case ErrorCode::kUnknownTopicOrPartition:
    case ErrorCode::kNotLeaderOrFollower:
    case ErrorCode::kFencedLeaderEpoch:
    case ErrorCode::kUnknownLeaderEpoch:
    case ErrorCode::kKafkaStorageError:
    case ErrorCode::kCorruptMessage:
    case ErrorCode::kTopicAuthorizationFailed:
      return code;
    default:
      return ErrorCode::kUnknownServerError;
  }
}

ErrorCode CodeOfSettling(const absl::Status& status) {
  if (status.ok()) return ErrorCode::kNone;
  switch (ReasonOf(status)) {
    case Reason::kUnknownTopic:
      return ErrorCode::kUnknownTopicId;
    case Reason::kLockLost:
    case Reason::kUnknownQueue:
    case Reason::kWrongGroupType:
      return ErrorCode::kInvalidRecordState;
    default:
      return CodeOf(status);
  }
}

void SetOutcome(Exchanged::Partition& outcome, ShareAcknowledgeResponse::Partition* out) {
  out->error_code = CodeOfSettling(outcome.settled);
  out->error_message = MessageOf(outcome.settled);
}

void SetOutcome(Exchanged::Partition& outcome, ShareFetchResponse::Partition* out) {
  out->error_code = CodeOfAcquiring(outcome.acquired);
  out->error_message = MessageOf(outcome.acquired);
  out->acknowledge_error_code = CodeOfSettling(outcome.settled);
  out->acknowledge_error_message = MessageOf(outcome.settled);
  out->records.parts = std::move(outcome.batches);
  out->acquired_records.reserve(outcome.ranges.size());
  for (const AcquiredRange& range : outcome.ranges) {
    out->acquired_records.push_back(
        {range.first.value(), range.end.value() - 1, static_cast<int16_t>(range.delivery_count)});
  }
}

// Names the leader that `status` knows, so that the client needs no metadata first (KIP-951).
template <class Response>
void SetLeader(const Call& call, const absl::Status& status, Response* response) {
  if (status.ok() || ReasonOf(status) != Reason::kNotLeader) return;
  const metadata::ImageRef image = call.context->metadata->image();
  const auto id = static_cast<int32_t>(NumberIn(status, "leader"));
  const auto epoch = static_cast<int32_t>(NumberIn(status, "leader_epoch"));
  const std::optional<HostPort> address = AddressOf(*image, BrokerId(id), call.caller.listener);
  if (!address.has_value() || epoch < 0) return;
  response->responses.back().partitions.back().current_leader = {id, epoch};
  auto& nodes = response->node_endpoints;
  if (std::none_of(nodes.begin(), nodes.end(), [id](auto& node) { return node.node_id == id; })) {
    nodes.push_back(
        {id, address->host, address->port, NullIfEmpty(image->brokers().at(BrokerId(id)).rack)});
  }
}

template <class Response>
Response ToShareResponse(const Call& call, const std::string& queue, Exchanged result) {
  if (result.lock_duration == Duration(0)) {
    result.lock_duration = ConfigOfQueue(*call.context, queue).lock_duration;
  }
  Response response;
  response.acquisition_lock_timeout_ms =
      static_cast<int32_t>(result.lock_duration / std::chrono::milliseconds(1));
  for (auto& [id, outcome] : result.partitions) {
    auto& topics = response.responses;
    if (topics.empty() || topics.back().topic_id != id.topic.uuid) {
      topics.push_back({id.topic.uuid});
    }
    topics.back().partitions.push_back({id.partition.value()});
    SetOutcome(outcome, &topics.back().partitions.back());
    SetLeader(call, outcome.acquired.ok() ? outcome.settled : outcome.acquired, &response);
  }
  return response;
}

// ---- handlers ----

template <class Request>
void ServeInSession(const Call& call, const Request& request, const ShareSession* session,
                    std::optional<AcquireRequest> acquire,
                    Respond<typename Request::Response> respond) {
  Acknowledgments acknowledgments(
      request.topics, session->holder,
      CheckRenewal(*call.context, session->queue, request.is_renew_ack));
  Exchange(call, *session, std::move(acknowledgments), std::move(acquire),
           [call, queue = session->queue, respond = std::move(respond)](Exchanged result) mutable {
             respond(ToShareResponse<typename Request::Response>(call, queue, std::move(result)));
           });
  if (request.share_session_epoch == kClosingEpoch) {
    call.conversation->share_sessions.End(*call.context->service->queues, session);
  }
}

void ServeShareFetch(const Call& call, ShareFetchRequest request,
                     Respond<ShareFetchResponse> respond) {
  ShareSession* session = nullptr;
  std::optional<ShareRefusal> refusal = CheckMember(call, request);
  if (!refusal) refusal = CheckTerms(request);
  if (!refusal) refusal = UpdateSession(call, request, session);
  if (refusal) return Refuse(call, *std::move(refusal), std::move(respond));
  ServeInSession(call, request, session, ToAcquire(call, request, *session), std::move(respond));
}

void ServeShareAcknowledge(const Call& call, ShareAcknowledgeRequest request,
                           Respond<ShareAcknowledgeResponse> respond) {
  ShareSession* session = nullptr;
  std::optional<ShareRefusal> refusal = CheckMember(call, request);
  if (!refusal) refusal = ResumeSession(call, request, session);
  if (refusal) return Refuse(call, *std::move(refusal), std::move(respond));
  ServeInSession(call, request, session, std::nullopt, std::move(respond));
}

}  // namespace

void AddShareRecordHandlers(std::vector<Handler>* handlers) {
  handlers->push_back(Row(ServeShareFetch, Operation::kRead, Resource::kTopic,
                          metadata::QuotaKind::kConsumedBytes));
  // As urgent as a commit: it frees locks, and its answer is small.
  handlers->push_back(Row(ServeShareAcknowledge, Operation::kRead, Resource::kGroup));
}

}  // namespace catamaran::broker::kafka
