// Validates the public options and converts them for the cores.
#pragma once

#include "absl/status/status.h"
#include "client/client_options.h"
#include "client/consumer.h"
#include "client/core/consumer_core.h"
#include "client/core/group_consumer_core.h"
#include "client/core/producer_core.h"
#include "client/group_consumer.h"
#include "client/producer.h"
#include "client/queue.h"

namespace catamaran::client::core {

// OK, or kInvalidArgument that names the field and its range.
absl::Status ValidateProducerOptions(const ProducerOptions& options);
absl::Status ValidateConsumerOptions(const ConsumerOptions& options);
absl::Status ValidateSubscription(const GroupSubscription& subscription);
absl::Status ValidateGroupConsumerOptions(const GroupConsumerOptions& options);
absl::Status ValidateQueueConsumerOptions(const QueueConsumerOptions& options);

MetadataOptions MakeMetadataOptions(const ClientOptions& options);
ProducerCoreOptions MakeProducerCoreOptions(const ClientOptions& client,
                                            const ProducerOptions& options);
ConsumerCoreOptions MakeConsumerCoreOptions(const ClientOptions& client,
                                            const ConsumerOptions& options);
GroupConsumerCoreOptions MakeGroupConsumerCoreOptions(const ClientOptions& client,
                                                      const GroupConsumerOptions& options);
RecordAccumulator::Options MakeAccumulatorOptions(const ProducerOptions& options);

}  // namespace catamaran::client::core
