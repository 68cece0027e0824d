// TransactionService without gRPC: any broker accepts every call and forwards it to the transaction
// coordinator.
#pragma once

#include <string>

#include "broker/front/api/api_context.h"
#include "broker/service/call.h"
#include "catamaran/v1/transaction_service.pb.h"

namespace catamaran::broker {

// Thread-safe; keeps no state of its own. `context` must outlive it and the calls.
class TransactionApi {
 public:
  explicit TransactionApi(const ApiContext* context) : context_(context) {}

  void Transact(const CallContext& call, v1::TransactRequest request,
                Reply<v1::TransactResponse> reply);
  void GetWriter(const CallContext& call, v1::GetWriterRequest request,
                 Reply<v1::GetWriterResponse> reply);
  void ListTransactions(const CallContext& call, v1::ListTransactionsRequest request,
                        Reply<v1::ListTransactionsResponse> reply);
  void DescribeTransaction(const CallContext& call, v1::DescribeTransactionRequest request,
                           Reply<v1::DescribeTransactionResponse> reply);
  void AbortTransaction(const CallContext& call, v1::AbortTransactionRequest request,
                        Reply<v1::AbortTransactionResponse> reply);
  void DeleteTransactionalId(const CallContext& call, v1::DeleteTransactionalIdRequest request,
                             Reply<v1::DeleteTransactionalIdResponse> reply);

 private:
  const ApiContext* const context_;
};

}  // namespace catamaran::broker
