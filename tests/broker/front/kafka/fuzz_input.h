// The input of tests/fuzz/kafka_request_fuzz.cc: frames of requests, with separators between them.
#pragma once

#include <string_view>

namespace catamaran::broker::kafka {

inline constexpr std::string_view kFuzzSeparator = "\n--\n";
// The fuzzer replaces these by the ids that its broker has chosen, which have the same lengths.
inline constexpr std::string_view kFuzzTopicId = "the-id-of-topic.";
inline constexpr std::string_view kFuzzMemberId = "the-id-of-the-member-of-the-classic-group..";

}  // namespace catamaran::broker::kafka
