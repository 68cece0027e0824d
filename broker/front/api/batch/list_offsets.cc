// BatchApi: ListOffsets, at each partition's leader.
#include <algorithm>
#include <atomic>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "broker/front/api/data_convert.h"
#include "broker/front/api/handlers.h"
#include "broker/routing/router.h"
#include "broker/routing/wire_error.h"
#include "broker/service/offsets.h"

namespace catamaran::broker {
namespace {

using AskedOffset = v1::ListOffsetsRequest::OffsetQuery;
using OffsetResult = v1::ListOffsetsResponse::OffsetResult;

struct GatheredOffsets {
  GatheredOffsets(int queries, Reply<v1::ListOffsetsResponse> r)
      : waiting(queries), reply(std::move(r)) {
    for (int i = 0; i < queries; ++i) {
      OffsetResult* result = response.add_results();
      result->set_offset(-1);
      result->set_timestamp_ms(-1);
      result->set_leader_epoch(-1);
    }
  }
  OffsetResult* result(int index) { return response.mutable_results(index); }
  void Done() {
    if (waiting.fetch_sub(1, std::memory_order_acq_rel) == 1) reply(std::move(response));
  }

  std::atomic<int> waiting;
  v1::ListOffsetsResponse response;
  Reply<v1::ListOffsetsResponse> reply;
};

void SetFound(const FoundOffset& found, OffsetResult* result) {
  result->set_offset(found.offset.value());
  result->set_timestamp_ms(found.timestamp.value());
  result->set_leader_epoch(found.leader_epoch.value());
}

absl::StatusOr<OffsetQuery> ToQuery(const AskedOffset& query, bool read_committed) {
  OffsetQuery result;
  result.partition = ToAddress(query.partition());
  result.read_committed = read_committed;
  result.awaits_markers = true;
  if (query.at_case() == AskedOffset::kTimestampMs) {
    result.at_or_after = TimestampMs(query.timestamp_ms());
    return result;
  }
  if (query.position() < v1::OFFSET_POSITION_UNSPECIFIED ||
      query.position() > v1::OFFSET_POSITION_LATEST) {
    return MakeError(Reason::kInvalidArgument,
                     absl::StrCat("`position` is ", query.position(),
                                  ", which isn't a valid value. Use earliest or latest."),
                     {{"field", "position"}});
  }
  result.earliest = query.position() == v1::OFFSET_POSITION_EARLIEST;
  return result;
}

// Whether to forward the query: a client that names no leader epoch needn't know the leader.
bool IsForAnother(const ServiceContext& context, const CallContext& call,
                  const AskedOffset& query) {
  if (!context.router.Forwards(call) || query.partition().has_leader_epoch()) return false;
  const PartitionAddress address = ToAddress(query.partition());
  if (!address.topic.ok()) return false;
  const absl::StatusOr<CatalogTopicRef> topic =
      FindTopic(context, call.caller, Operation::kDescribe, *address.topic);
  if (!topic.ok()) return false;
  const absl::StatusOr<BrokerId> server =
      context.router.FindLeader(call, **topic, address.partition);
  return server.ok() && *server != context.catalog->self();
}

void AskLeader(const ServiceContext* context, BatchApi* api, const CallContext& call,
               v1::ListOffsetsRequest request, Reply<v1::ListOffsetsResponse> reply) {
  LeaderCall<v1::ListOffsetsRequest, v1::ListOffsetsResponse> parts;
  parts.method = Method::kListOffsets;
  parts.find = [context, call,
                address = ToAddress(request.queries(0).partition())]() -> absl::StatusOr<BrokerId> {
    CATAMARAN_ASSIGN_OR_RETURN(
        const CatalogTopicRef topic,
        FindTopic(*context, call.caller, Operation::kDescribe, *address.topic));
    return context->router.FindLeader(call, *topic, address.partition);
  };
  parts.request = [request = std::move(request)] { return request; };
  parts.here = [api, here = call](v1::ListOffsetsRequest now,
                                  Reply<v1::ListOffsetsResponse> answer) mutable {
    here.forwarded = true;  // don't forward it again
    api->ListOffsets(here, std::move(now), std::move(answer));
  };
  parts.error_in = [](const v1::ListOffsetsResponse& response) {
    const bool failed = response.results_size() == 1 && response.results(0).has_error();
    return failed ? FromProto(response.results(0).error()) : absl::OkStatus();
  };
  parts.deadline = context->router.DeadlineOf(call, kLookupWait);
  parts.repeatable = true;
  context->router.AtLeader(call, std::move(parts), std::move(reply));
}

}  // namespace

void BatchApi::ListOffsets(const CallContext& call, v1::ListOffsetsRequest request,
                           Reply<v1::ListOffsetsResponse> reply) {
  absl::StatusOr<bool> read_committed = IsReadCommitted(request.isolation_level());
  if (!read_committed.ok()) {
    reply(read_committed.status());
    return;
  }
  if (request.queries_size() == 0 || request.queries_size() > kPartitionsPerRequestMax) {
    reply(MakeError(Reason::kInvalidArgument,
                    absl::StrCat("The request has ", request.queries_size(), " queries. Use 1 to ",
                                 kPartitionsPerRequestMax, "."),
                    {{"field", "queries"}, {"limit", absl::StrCat(kPartitionsPerRequestMax)}}));
    return;
  }
  auto gather = std::make_shared<GatheredOffsets>(request.queries_size(), std::move(reply));
  for (int i = 0; i < request.queries_size(); ++i) {
    const AskedOffset& query = request.queries(i);
    if (IsForAnother(*context_, call, query)) {
      v1::ListOffsetsRequest one;
      *one.add_queries() = query;
      one.set_isolation_level(request.isolation_level());
      AskLeader(context_, this, call, std::move(one),
                [gather, i](absl::StatusOr<v1::ListOffsetsResponse> answer) {
                  if (answer.ok() && answer->results_size() == 1) {
                    *gather->result(i) = std::move(*answer->mutable_results(0));
                  } else {
                    ToProto(answer.status(), gather->result(i)->mutable_error());
                  }
                  gather->Done();
                });
      continue;
    }
    const auto fill = [gather, i](const absl::StatusOr<FoundOffset>& found) {
      if (found.ok()) {
        SetFound(*found, gather->result(i));
      } else {
        ToProto(found.status(), gather->result(i)->mutable_error());
      }
      gather->Done();
    };
    const absl::StatusOr<OffsetQuery> wanted = ToQuery(query, *read_committed);
    if (wanted.ok()) {
      FindOffset(*context_, call.caller, *wanted, fill);
    } else {
      fill(wanted.status());
    }
  }
}

}  // namespace catamaran::broker
