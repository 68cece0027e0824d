// What Kafka's classic consumers send, for the topic "t". Written after the protocol's description,
// without the coordinator's code.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <string_view>

#include "base/varint.h"

namespace catamaran::broker::consumer_bytes {

using Indexes = std::set<int32_t>;

inline constexpr std::string_view kOneTopic{"\0\0\0\1\0\1t", 7};
inline constexpr std::string_view kNull = "\xff\xff\xff\xff";

inline std::string List(const Indexes& indexes) {
  std::string out(kOneTopic);
  AppendBigEndian<int32_t>(&out, static_cast<int32_t>(indexes.size()));
  for (const int32_t index : indexes) AppendBigEndian<int32_t>(&out, index);
  return out;
}

inline Indexes ReadList(std::string_view list) {
  ByteReader in(list);
  Indexes indexes;
  if (in.ReadBytes(kOneTopic.size()) != kOneTopic) return indexes;
  for (int32_t left = in.ReadBigEndian<int32_t>(); left > 0; --left) {
    indexes.insert(in.ReadBigEndian<int32_t>());
  }
  return indexes;
}

// Version 1, without user data.
inline std::string Subscribing(const Indexes& owned) {
  return std::string("\0\1", 2).append(kOneTopic).append(kNull).append(List(owned));
}
inline Indexes OwnedIn(std::string_view subscription) {
  return ReadList(subscription.substr(2 + kOneTopic.size() + kNull.size()));
}

inline std::string Assigning(const Indexes& indexes, std::string_view user_data = kNull) {
  return std::string(2, '\0').append(List(indexes)).append(user_data);
}
inline Indexes AssignedIn(std::string_view assignment) {
  return assignment.empty() ? Indexes() : ReadList(assignment.substr(2));
}

}  // namespace catamaran::broker::consumer_bytes
