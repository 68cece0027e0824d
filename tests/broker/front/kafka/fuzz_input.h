// The input of tests/fuzz/kafka_request_fuzz.cc: frames of requests, with separators between them.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/batch/batch.h"

namespace catamaran::broker::kafka {

inline constexpr std::string_view kFuzzSeparator = "\n--\n";
// The fuzzer replaces these by the ids that its broker has chosen, which have the same lengths.
inline constexpr std::string_view kFuzzTopicId = "the-id-of-topic.";
inline constexpr std::string_view kFuzzMemberId = "the-id-of-the-member-of-the-classic-group..";
inline constexpr int64_t kFuzzProducerId = 0x70726f6475636572;  // "producer"

// The fuzzer replaces the whole batch of kFuzzProducerId, since its CRC covers the id.
inline std::string FuzzTransactionalBatch(int64_t producer) {
  BatchBuilder builder({Codec::kNone,
                        {},
                        ProducerId(producer),
                        ProducerEpoch(0),
                        Sequence(0),
                        /*transactional=*/true});
  builder.Add(TimestampMs(1), "key", "value");
  return *builder.Build();
}

}  // namespace catamaran::broker::kafka
