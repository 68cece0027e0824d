// Admin's calls about transactions.
#include "client/driver/admin_impl.h"
#include "client/rpc/transaction_convert.h"

namespace catamaran::client {

absl::StatusOr<TransactionList> Admin::ListTransactions(const TransactionFilter& filter) {
  TransactionList list;
  v1::ListTransactionsRequest request;
  request.set_include_finished(filter.include_finished);
  for (ProducerId id : filter.producer_ids) request.add_producer_ids(id.value());
  do {
    CATAMARAN_ASSIGN_OR_RETURN(const auto response, Call<v1::ListTransactionsResponse>(request));
    for (const v1::TransactionSummary& summary : response.transactions()) {
      list.transactions.push_back(rpc::FromProto(summary));
    }
    if (response.has_incomplete()) list.incomplete = rpc::FromProtoError(response.incomplete());
    request.set_page_token(response.next_page_token());
  } while (!request.page_token().empty());
  return list;
}

absl::StatusOr<TransactionDescription> Admin::DescribeTransaction(std::string_view id) {
  v1::DescribeTransactionRequest request;
  request.set_id(std::string(id));
  CATAMARAN_ASSIGN_OR_RETURN(const auto response, Call<v1::DescribeTransactionResponse>(request));
  return rpc::FromProto(response);
}

absl::Status Admin::AbortTransaction(std::string_view id) {
  v1::AbortTransactionRequest request;
  request.set_id(std::string(id));
  return Call<v1::AbortTransactionResponse>(request).status();
}

absl::Status Admin::DeleteTransactionalId(std::string_view id) {
  v1::DeleteTransactionalIdRequest request;
  request.set_id(std::string(id));
  return Call<v1::DeleteTransactionalIdResponse>(request).status();
}

}  // namespace catamaran::client
