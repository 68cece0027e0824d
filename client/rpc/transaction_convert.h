// Converts between the plain structs for transactions and the messages of
// transaction_service.proto.
#pragma once

#include <optional>
#include <vector>

#include "absl/status/statusor.h"
#include "catamaran/v1/transaction_service.pb.h"
#include "client/writer.h"

namespace catamaran::client::rpc {

// The caller must add the writer, its sequence and its state. kInvalidArgument: a text isn't UTF-8.
absl::StatusOr<v1::TransactRequest> ToProto(const std::vector<WriterRecord>& records,
                                            const std::optional<TransactionProgress>& progress,
                                            Codec compression);

std::vector<WrittenRecords> FromProto(const v1::TransactResponse& response);
TransactionSummary FromProto(const v1::TransactionSummary& summary);
TransactionDescription FromProto(const v1::DescribeTransactionResponse& response);

}  // namespace catamaran::client::rpc
