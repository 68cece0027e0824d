// Transactions for Kafka's clients. These handlers validate and translate, and
// broker/service/transactions decides. Produce is in records/, and TxnOffsetCommit in groups/.
#pragma once

#include <vector>

#include "broker/front/kafka/handler.h"
#include "broker/kafka_wire/records.h"

namespace catamaran::broker::kafka {

void AddTransactionHandlers(std::vector<Handler>* handlers);
void AddTransactionAdminHandlers(std::vector<Handler>* handlers);

// InitProducerId with a transactional id.
void InitTransactionalProducer(const Call& call, InitProducerIdRequest request,
                               Respond<InitProducerIdResponse> respond);

// For an error of a transaction's coordinator. An unknown outcome gets a code that clients retry.
// `knows_fenced`: the request's version has PRODUCER_FENCED (KIP-588).
ErrorCode TransactionCodeOf(const absl::Status& status, bool knows_fenced = false);

template <class Message>
ProducerPair PairOf(const Message& message) {
  return {ProducerId(message.producer_id), ProducerEpoch(message.producer_epoch)};
}

}  // namespace catamaran::broker::kafka
