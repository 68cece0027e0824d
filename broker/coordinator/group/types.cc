#include "broker/coordinator/group/types.h"

#include <algorithm>

#include "base/utf8.h"

namespace catamaran::broker {

const Holding* FindHolding(const Holdings& holdings, const TopicPartitionId& partition) {
  auto it = std::lower_bound(
      holdings.begin(), holdings.end(), partition,
      [](const Holding& holding, const TopicPartitionId& id) { return holding.partition < id; });
  return it != holdings.end() && it->partition == partition ? &*it : nullptr;
}

PartitionSet PartitionsOf(const Holdings& holdings) {
  PartitionSet set;
  set.reserve(holdings.size());
  for (const Holding& holding : holdings) set.push_back(holding.partition);
  return set;
}

bool Contains(const PartitionSet& set, const TopicPartitionId& partition) {
  return std::binary_search(set.begin(), set.end(), partition);
}

PartitionSet AsPartitionSet(std::vector<TopicPartitionId> partitions) {
  std::sort(partitions.begin(), partitions.end());
  partitions.erase(std::unique(partitions.begin(), partitions.end()), partitions.end());
  partitions.shrink_to_fit();  // it might be kept for as long as a member lives
  return partitions;
}

const char* AssignorName(AssignorKind assignor) {
  return assignor == AssignorKind::kRange ? "range" : "uniform";
}

bool IsPrintableName(const std::string& name) {
  const auto is_control = [](char c) { return static_cast<uint8_t>(c) < ' ' || c == '\x7f'; };
  return !name.empty() && name.size() <= kGroupNameBytesMax && IsUtf8(name) &&
         std::none_of(name.begin(), name.end(), is_control);
}

}  // namespace catamaran::broker
