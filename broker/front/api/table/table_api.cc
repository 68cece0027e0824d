// TableApi: the calls that one partition's leader answers.
#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/escaping.h"
#include "base/error.h"
#include "base/text.h"
#include "broker/front/api/handlers.h"
#include "broker/front/api/pages.h"
#include "broker/front/api/table/table_convert.h"
#include "broker/service/invalid_field.h"
#include "broker/table/service/tables.h"
#include "broker/table/service/write_check.h"

namespace catamaran::broker {
namespace {

// ---- ListKeys ----

constexpr int32_t kKeysPerPageDefault = 500;
constexpr int32_t kKeysPerPageMax = 10'000;

struct ListCall {
  CallContext call;
  v1::ListKeysRequest request;
  PartitionIndex partition{0};
  PageQuery query = {};
  CatalogTopicRef topic = {};  // of the present attempt
};

// A token is the partition, and within one also a dot and the last key in Base64.
absl::Status ReadPageToken(ListCall* list) {
  const std::string& token = list->request.page_token();
  if (token.empty()) return absl::OkStatus();
  const size_t dot = token.find('.');
  list->partition = PartitionIndex(ParseNumber<int32_t>(token.substr(0, dot)).value_or(-1));
  const bool is_valid =
      list->partition.value() >= 0 &&
      (dot == std::string::npos ||
       absl::WebSafeBase64Unescape(token.substr(dot + 1), &list->query.after.emplace()));
  return is_valid ? absl::OkStatus() : InvalidPageToken();
}

absl::StatusOr<CatalogTopicRef> FindListedTable(const ServiceContext& context,
                                                const ListCall& list) {
  return FindTable(context, list.call.caller, Operation::kRead, list.request.topic(),
                   list.request.topic_id());
}

absl::Status PrepareList(const ServiceContext& context, ListCall* list) {
  CATAMARAN_RETURN_IF_ERROR(FindListedTable(context, *list).status());
  CATAMARAN_ASSIGN_OR_RETURN(list->query.size, PageSizeOf(list->request.page_size(),
                                                          kKeysPerPageDefault, kKeysPerPageMax));
  list->query.prefix = list->request.prefix();
  list->query.keys_only = list->request.keys_only();
  return ReadPageToken(list);
}

v1::ListKeysResponse ToListResponse(const CatalogTopic& topic, PartitionIndex partition,
                                    PageAnswer answer) {
  const TableMoment& moment = answer.moment;
  v1::ListKeysResponse response;
  if (answer.page.last_key.has_value()) {
    response.set_next_page_token(
        Cat(partition.value(), ".", absl::WebSafeBase64Escape(*answer.page.last_key)));
  } else if (partition.value() + 1 < std::ssize(topic.topic->partitions)) {
    response.set_next_page_token(Cat(partition.value() + 1));
  }
  for (auto& [key, state] : answer.page.entries)
    FillEntry(std::move(key), std::move(state), partition, response.add_entries());
  response.set_topic_id(topic.topic->id.uuid.ToBytes());
  response.set_partition(partition.value());
  response.set_offset(moment.position.value());
  response.set_tombstones_from(moment.bounds.tombstones_from.value());
  response.set_misplaced_keys(moment.counts.misplaced);
  if (moment.unstable_producer != kNoProducerId)
    FillHold(moment, partition, response.mutable_hold());
  response.set_partition_keys(moment.counts.keys);
  response.set_partition_bytes(moment.counts.bytes);
  return response;
}

// ---- WriteKeys ----

struct WriteCall {
  CallContext call;
  v1::WriteKeysRequest request;
  // Of the present attempt.
  CatalogTopicRef topic = {};
  PartitionIndex partition{0};
  TableWrite write = {};
};

absl::StatusOr<KeyCondition> ToKeyCondition(const v1::KeyCondition& condition) {
  using enum KeyCondition::Kind;
  switch (condition.kind_case()) {
    case v1::KeyCondition::kExists:
      return KeyCondition{condition.key(), condition.exists() ? kPresent : kAbsent};
    case v1::KeyCondition::kVersion:
      return KeyCondition{condition.key(), kVersion, Offset(condition.version())};
    case v1::KeyCondition::kToken:
      return KeyCondition{condition.key(), kToken, Offset(condition.token())};
    case v1::KeyCondition::KIND_NOT_SET:
      break;
  }
  return InvalidField("conditions", "has one without `exists`, `version` or `token`. Set one.");
}

// Every broker on the way checks the request, so that none forwards what is invalid.
absl::StatusOr<BrokerId> PrepareWrite(const ServiceContext& context, WriteCall* of) {
  const v1::WriteKeysRequest& request = of->request;
  CATAMARAN_ASSIGN_OR_RETURN(of->topic, FindTable(context, of->call.caller, Operation::kWrite,
                                                  request.topic(), request.topic_id()));
  if (request.timeout_ms() < 0 || request.timeout_ms() > kProduceTimeoutMsMax) {
    return InvalidField("timeout_ms",
                        Cat("is ", request.timeout_ms(), ". Use 0 to ", kProduceTimeoutMsMax, "."));
  }
  if (request.request_id().size() > kWriteRequestIdBytesMax)
    return InvalidField("request_id", Cat("has more than ", kWriteRequestIdBytesMax, " bytes."));
  of->write = {};
  for (const v1::KeyCondition& condition : request.conditions()) {
    CATAMARAN_ASSIGN_OR_RETURN(of->write.conditions.emplace_back(), ToKeyCondition(condition));
  }
  for (const v1::KeyChange& change : request.changes()) {
    of->write.changes.push_back({change.key(),
                                 change.has_value() ? std::optional(change.value()) : std::nullopt,
                                 change.ttl_ms()});
  }
  CATAMARAN_ASSIGN_OR_RETURN(of->partition,
                             CheckWrite(context, of->call.caller, *of->topic, of->write));
  return context.router.FindLeader(of->call, *of->topic, of->partition);
}

v1::WriteKeysResponse ToWriteResponse(const WriteCall& of, const WriteReceipt& receipt) {
  v1::WriteKeysResponse response;
  for (const WriteReceipt::Result& result : receipt.results) {
    v1::WriteKeysResponse::Result* const to = response.add_results();
    to->set_version(result.version.value());
    to->set_token(result.token.value());
  }
  response.set_topic_id(of.topic->topic->id.uuid.ToBytes());
  response.set_partition(of.partition.value());
  response.set_duplicate(receipt.duplicate);
  return response;
}

void WriteHere(const ServiceContext* context, const std::shared_ptr<WriteCall>& of,
               MonotonicTime deadline, Reply<v1::WriteKeysResponse> reply) {
  if (const std::string& id = of->request.request_id(); !id.empty())
    of->write.id = WriteIdOf(of->call.caller.principal, id, of->write);
  Reply<WriteReceipt> answer =
      [of, reply = std::move(reply)](const absl::StatusOr<WriteReceipt>& receipt) mutable {
        receipt.ok() ? reply(ToWriteResponse(*of, *receipt)) : reply(receipt.status());
      };
  CheckSchemas(*context, of->topic, std::move(of->write),
               [context, of, deadline,
                answer = std::move(answer)](absl::StatusOr<TableWrite> write) mutable {
                 if (!write.ok()) return answer(write.status());
                 context->tables->Write(of->topic, of->partition, *std::move(write), deadline,
                                        std::move(answer));
               });
}

}  // namespace

void TableApi::ListKeys(const CallContext& call, v1::ListKeysRequest request,
                        Reply<v1::ListKeysResponse> reply) {
  const auto list = std::make_shared<ListCall>(ListCall{call, std::move(request)});
  if (absl::Status valid = PrepareList(*context_, list.get()); !valid.ok()) return reply(valid);
  LeaderCall<v1::ListKeysRequest, v1::ListKeysResponse> parts;
  parts.method = Method::kListKeys;
  parts.find = [context = context_, list]() -> absl::StatusOr<BrokerId> {
    CATAMARAN_ASSIGN_OR_RETURN(list->topic, FindListedTable(*context, *list));
    return context->router.FindLeader(list->call, *list->topic, list->partition);
  };
  parts.request = [list] { return list->request; };
  parts.here = [context = context_, list](const v1::ListKeysRequest&,
                                          Reply<v1::ListKeysResponse> answer) {
    context->tables->List(
        list->topic, list->partition, list->query, list->request.stale(),
        [list, answer = std::move(answer)](absl::StatusOr<PageAnswer> page) mutable {
          if (!page.ok()) return answer(page.status());
          answer(ToListResponse(*list->topic, list->partition, *std::move(page)));
        });
  };
  parts.deadline = context_->router.DeadlineOf(call, Duration(0));
  parts.repeatable = true;
  context_->router.AtLeader(call, std::move(parts), std::move(reply));
}

// The router doesn't repeat a write whose outcome is unknown: the second answer might be a
// rejection, while the first request can still take effect.
void TableApi::WriteKeys(const CallContext& call, v1::WriteKeysRequest request,
                         Reply<v1::WriteKeysResponse> reply) {
  const Duration timeout = std::chrono::milliseconds(
      request.timeout_ms() > 0 ? request.timeout_ms() : kProduceTimeoutMsDefault);
  const MonotonicTime deadline = std::min(call.deadline, context_->clock->Now() + timeout);
  const auto of = std::make_shared<WriteCall>(WriteCall{call, std::move(request)});
  LeaderCall<v1::WriteKeysRequest, v1::WriteKeysResponse> parts;
  parts.method = Method::kWriteKeys;
  parts.find = [context = context_, of] { return PrepareWrite(*context, of.get()); };
  parts.request = [of] { return of->request; };
  parts.here = [context = context_, of, deadline](const v1::WriteKeysRequest&,
                                                  Reply<v1::WriteKeysResponse> answer) {
    WriteHere(context, of, deadline, std::move(answer));
  };
  parts.deadline = std::min(call.deadline, context_->router.Now() + timeout + kRemoteAnswerGrace);
  context_->router.AtLeader(call, std::move(parts), std::move(reply));
}

}  // namespace catamaran::broker
