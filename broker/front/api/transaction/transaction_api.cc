// TransactionApi: each call goes to its id's coordinator.
#include <algorithm>
#include <map>
#include <utility>

#include "base/error.h"
#include "base/text.h"
#include "broker/coordinator/transaction_coordinators.h"
#include "broker/front/api/group/group_convert.h"
#include "broker/front/api/handlers.h"
#include "broker/front/api/pages.h"
#include "broker/front/api/proto_convert.h"
#include "broker/front/api/transaction/transact.h"
#include "broker/routing/wire_error.h"
#include "broker/service/invalid_field.h"
#include "broker/service/rights.h"
#include "broker/service/transactions/transactions.h"

namespace catamaran::broker {
namespace {

constexpr int32_t kTransactionsPageSizeMax = 1'000;
constexpr int kListedProducersMax = 10'000;
// A token is a letter, to tell tokens from ids, and then the id after which the page begins.
constexpr char kTransactionTokenMark = 'a';

// Calls `here` with the request and the reply if this broker coordinates `id`, and otherwise
// forwards the call. `seeker`: who must be allowed to do `operation` to the id.
template <class Request, class Response, class Here>
void AtCoordinator(const ServiceContext* context, const CallContext& call,
                   const CallContext& seeker, Method method, std::string id, Request request,
                   Reply<Response> reply, Here here) {
  context->transactions->Locate(
      seeker, InfoOf(method).operation, id, /*create=*/method == Method::kTransact,
      context->router.AtCoordinator<Request, Response>(
          call, {method, kTransactionSubject, std::move(request), here, kWriteTimeout},
          std::move(reply)));
}

void TransactHere(const ServiceContext* context, const CallContext& call,
                  v1::TransactRequest request, Reply<v1::TransactResponse> reply) {
  const bool is_large = request.ByteSizeLong() > kTransactInlineBytesMax;
  Task transact = [=, request = std::move(request), reply = std::move(reply)]() mutable {
    const auto fill = [](const TransactAnswer& answer, auto* out) { ToProto(answer, out); };
    context->transactions->Transact(call, ToTransact(std::move(request), is_large),
                                    Translating<TransactAnswer>(std::move(reply), fill));
  };
  is_large ? context->RunOnPool(std::move(transact)) : transact();
}

void ToSummary(const TransactionDescription& description, BrokerId self,
               v1::TransactionSummary* out) {
  constexpr std::chrono::milliseconds kMillisecond(1);
  static_assert(static_cast<int>(TransactionPhase::kAborted) + 1 == v1::TRANSACTION_STATE_ABORTED);
  out->set_id(description.id);
  out->set_is_writer(description.is_writer);
  out->set_state(static_cast<v1::TransactionState>(static_cast<int>(description.phase) + 1));
  if (description.producer.id != kNoProducerId) {
    out->mutable_producer()->set_producer_id(description.producer.id.value());
    out->mutable_producer()->set_producer_epoch(description.producer.epoch.value());
  }
  out->set_age_ms(description.age.has_value() ? *description.age / kMillisecond : -1);
  out->set_timeout_ms(description.timeout / kMillisecond);
  out->set_sequence(description.sequence);
  out->set_coordinator_broker_id(self.value());
  out->set_owner(Shown(description.owner));
}

absl::StatusOr<TransactionFilter> ToTransactionFilter(const v1::ListTransactionsRequest& request) {
  CATAMARAN_ASSIGN_OR_RETURN(
      const int32_t size,
      PageSizeOf(request.page_size(), kTransactionsPageSizeMax, kTransactionsPageSizeMax));
  const std::string& token = request.page_token();
  if (!token.empty() && token[0] != kTransactionTokenMark) return InvalidPageToken();
  if (request.producer_ids_size() > kListedProducersMax) {
    return InvalidField("producer_ids", Cat("can have at most ", kListedProducersMax, " entries."));
  }
  TransactionFilter filter = {.after = token.empty() ? "" : token.substr(1),
                              .count_max = static_cast<size_t>(size) + 1,  // so there's a next page
                              .include_finished = request.include_finished()};
  for (const int64_t producer : request.producer_ids()) filter.producers.emplace(producer);
  return filter;
}

// Sorts the ids, and keeps the first `size`. A token in `page` says that some source has more.
void CutTransactionPage(size_t size, v1::ListTransactionsResponse* page) {
  auto& listed = *page->mutable_transactions();
  std::sort(listed.begin(), listed.end(),
            [](const auto& a, const auto& b) { return a.id() < b.id(); });
  // While a coordinator changes, two brokers can list an id.
  listed.erase(std::unique(listed.begin(), listed.end(),
                           [](const auto& a, const auto& b) { return a.id() == b.id(); }),
               listed.end());
  const bool has_more =
      std::ssize(listed) > static_cast<ptrdiff_t>(size) || !page->next_page_token().empty();
  while (std::ssize(listed) > static_cast<ptrdiff_t>(size)) listed.RemoveLast();
  if (has_more && !listed.empty())
    page->set_next_page_token(kTransactionTokenMark + listed.rbegin()->id());
}

void ListTransactionsHere(const ServiceContext* context, const CallContext& call,
                          const TransactionFilter& filter,
                          Reply<v1::ListTransactionsResponse> reply) {
  context->transactions->List(
      call, filter,
      [self = context->self, size = filter.count_max - 1,
       reply = std::move(reply)](const TransactionListing& listing) mutable {
        v1::ListTransactionsResponse page;
        for (const auto& one : listing.transactions) ToSummary(one, self, page.add_transactions());
        CutTransactionPage(size, &page);
        if (!listing.is_whole) {
          ToProto(CoordinatorChanges(kTransactionSubject, "some ids are still being loaded"),
                  page.mutable_incomplete());
        }
        reply(std::move(page));
      });
}

}  // namespace

void TransactionApi::Transact(const CallContext& call, v1::TransactRequest request,
                              Reply<v1::TransactResponse> reply) {
  absl::Status status =
      context_->transactions->Authorize(call, Operation::kWrite, request.writer());
  if (status.ok()) status = CheckTransact(request);
  if (!status.ok()) return reply(status);
  std::string id = request.writer();
  AtCoordinator(context_, call, call, Method::kTransact, std::move(id), std::move(request),
                std::move(reply), std::bind_front(TransactHere, context_, call));
}

void TransactionApi::GetWriter(const CallContext& call, v1::GetWriterRequest request,
                               Reply<v1::GetWriterResponse> reply) {
  using Response = v1::GetWriterResponse;
  reply = [reply = std::move(reply)](absl::StatusOr<Response> response) mutable {
    const bool is_new = ReasonOf(response.status()) == Reason::kUnknownTransaction;
    reply(is_new ? Response() : std::move(response));
  };
  AtCoordinator(
      context_, call, call, Method::kGetWriter, request.writer(), request, std::move(reply),
      [context = context_, call](const v1::GetWriterRequest& here, Reply<Response> to) {
        context->transactions->GetWriter(
            call, {here.writer(),
                   [to = std::move(to)](const absl::StatusOr<WriterState>& writer) mutable {
                     if (!writer.ok()) return to(writer.status());
                     Response response;
                     response.set_sequence(writer->sequence);
                     response.set_state(writer->state);
                     to(std::move(response));
                   }});
      });
}

void TransactionApi::DescribeTransaction(const CallContext& call,
                                         v1::DescribeTransactionRequest request,
                                         Reply<v1::DescribeTransactionResponse> reply) {
  using Response = v1::DescribeTransactionResponse;
  const auto convert = [context = context_](const TransactionDescription& description) {
    Response response;
    ToSummary(description, context->self, response.mutable_transaction());
    PartitionSet partitions;
    for (const Participant& participant : description.participants) {
      if (const auto* group = std::get_if<std::string>(&participant)) {
        response.add_groups(*group);
      } else {
        partitions.push_back(std::get<TopicPartitionId>(participant));
      }
    }
    ToProto(partitions, *context->metadata->image(), response.mutable_partitions());
    return response;
  };
  AtCoordinator(
      context_, call, call, Method::kDescribeTransaction, request.id(), request, std::move(reply),
      [context = context_, call, convert](const v1::DescribeTransactionRequest& here,
                                          Reply<Response> to) {
        context->transactions->Describe(
            call, {here.id(), [convert, to = std::move(to)](
                                  const absl::StatusOr<TransactionDescription>& found) mutable {
                     found.ok() ? to(convert(*found)) : to(found.status());
                   }});
      });
}

void TransactionApi::AbortTransaction(const CallContext& call, v1::AbortTransactionRequest request,
                                      Reply<v1::AbortTransactionResponse> reply) {
  using Response = v1::AbortTransactionResponse;
  AtCoordinator(
      context_, call, context_->transactions->ForAbort(call), Method::kAbortTransaction,
      request.id(), request, std::move(reply),
      [context = context_, call](const v1::AbortTransactionRequest& here, Reply<Response> to) {
        context->transactions->Abort(
            call, here.id(), [to = std::move(to)](const absl::StatusOr<bool>& aborted) mutable {
              aborted.ok() ? to(Response()) : to(aborted.status());
            });
      });
}

void TransactionApi::DeleteTransactionalId(const CallContext& call,
                                           v1::DeleteTransactionalIdRequest request,
                                           Reply<v1::DeleteTransactionalIdResponse> reply) {
  using Response = v1::DeleteTransactionalIdResponse;
  AtCoordinator(
      context_, call, context_->transactions->ForAbort(call), Method::kDeleteTransactionalId,
      request.id(), request, std::move(reply),
      [context = context_, call](const v1::DeleteTransactionalIdRequest& here, Reply<Response> to) {
        context->transactions->Delete(
            call, here.id(), [to = std::move(to)](const absl::StatusOr<bool>& deleted) mutable {
              deleted.ok() ? to(Response()) : to(deleted.status());
            });
      });
}

void TransactionApi::ListTransactions(const CallContext& call, v1::ListTransactionsRequest request,
                                      Reply<v1::ListTransactionsResponse> reply) {
  using Page = v1::ListTransactionsResponse;
  const absl::Status status = CheckAdmitted(*context_->authorizer, call.caller);
  const absl::StatusOr<TransactionFilter> filter =
      status.ok() ? ToTransactionFilter(request) : status;
  if (!filter.ok()) return reply(filter.status());
  const auto here = [&](const auto&, Reply<Page> add) {
    ListTransactionsHere(context_, call, *filter, std::move(add));
  };
  context_->router.AtAllCoordinators<v1::ListTransactionsRequest, Page>(
      call, context_->transactions->Coordinators(),
      {Method::kListTransactions, kTransactionSubject, request, here},
      [size = filter->count_max - 1, reply = std::move(reply)](const auto& parts) mutable {
        Page all;
        for (const absl::StatusOr<Page>& part : parts) {
          part.ok() ? all.MergeFrom(*part) : ToProto(part.status(), all.mutable_incomplete());
        }
        CutTransactionPage(size, &all);
        reply(std::move(all));
      });
}

}  // namespace catamaran::broker
