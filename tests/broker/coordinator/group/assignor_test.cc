#include "broker/coordinator/group/assignor.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <set>

#include "base/random.h"

namespace catamaran::broker {
namespace {

std::vector<AssignorMember> ReadersOfAll(int members, int32_t topics) {
  std::vector<AssignorMember> result(static_cast<size_t>(members));
  for (AssignorMember& member : result) {
    for (int32_t t = 0; t < topics; ++t) member.topics.push_back(t);
  }
  return result;
}

// Each partition that anybody reads once, and only with who reads it.
void ExpectComplete(const std::vector<AssignorTopic>& topics,
                    const std::vector<AssignorMember>& members, const TopicSlots& slots) {
  std::set<TopicSlot> seen;
  std::set<int32_t> read;
  ASSERT_EQ(slots.size(), members.size());
  for (size_t m = 0; m < members.size(); ++m) {
    const auto& reads = members[m].topics;
    read.insert(reads.begin(), reads.end());
    EXPECT_TRUE(std::is_sorted(slots[m].begin(), slots[m].end()));
    for (const TopicSlot& slot : slots[m]) {
      EXPECT_TRUE(seen.insert(slot).second);
      EXPECT_TRUE(std::binary_search(reads.begin(), reads.end(), slot.topic));
    }
  }
  size_t expected = 0;
  for (int32_t t : read) {
    expected += static_cast<size_t>(topics[static_cast<size_t>(t)].partition_count);
  }
  EXPECT_EQ(seen.size(), expected);
}

size_t Spread(const TopicSlots& slots) {
  const auto [least, most] = std::minmax_element(
      slots.begin(), slots.end(), [](const auto& a, const auto& b) { return a.size() < b.size(); });
  return most->size() - least->size();
}

size_t Moves(const std::vector<AssignorMember>& members, const TopicSlots& slots) {
  size_t moved = 0;
  for (size_t m = 0; m < members.size(); ++m) {
    for (const TopicSlot& slot : members[m].current) {
      if (!std::binary_search(slots[m].begin(), slots[m].end(), slot)) ++moved;
    }
  }
  return moved;
}

void Adopt(std::vector<AssignorMember>& members, const TopicSlots& slots) {
  for (size_t m = 0; m < members.size(); ++m) members[m].current = slots[m];
}

TEST(UniformTest, SharesEvenlyAndMovesNoMoreThanThatTakes) {
  const std::vector<AssignorTopic> topics = {{700, {}}, {300, {}}};
  std::vector<AssignorMember> members = ReadersOfAll(99, 2);
  Adopt(members, AssignUniform(topics, members));
  EXPECT_EQ(Moves(members, AssignUniform(topics, members)), 0u);

  members.push_back(ReadersOfAll(1, 2)[0]);  // one joins
  TopicSlots slots = AssignUniform(topics, members);
  ExpectComplete(topics, members, slots);
  EXPECT_EQ(Spread(slots), 0u);
  EXPECT_EQ(Moves(members, slots), 10u);  // what the new one gets
  Adopt(members, slots);

  members.erase(members.begin() + 5);  // one leaves
  slots = AssignUniform(topics, members);
  ExpectComplete(topics, members, slots);
  EXPECT_EQ(Spread(slots), 1u);
  EXPECT_EQ(Moves(members, slots), 0u);
}

TEST(UniformTest, LeavesMembersWithoutPartitionsWhereThereAreTooFew) {
  const std::vector<AssignorTopic> topics = {{2, {}}};
  const auto members = ReadersOfAll(5, 1);
  const TopicSlots slots = AssignUniform(topics, members);
  ExpectComplete(topics, members, slots);
  EXPECT_EQ(Spread(slots), 1u);
}

TEST(UniformTest, KeepsReadersNearTheirReplicas) {
  AssignorTopic topic{9, {}};
  for (int32_t p = 0; p < 9; ++p) topic.racks.push_back({p % 3});
  std::vector<AssignorMember> members = ReadersOfAll(3, 1);
  for (int32_t m = 0; m < 3; ++m) members[static_cast<size_t>(m)].rack = 2 - m;
  const TopicSlots slots = AssignUniform({topic}, members);
  ExpectComplete({topic}, members, slots);
  for (size_t m = 0; m < members.size(); ++m) {
    EXPECT_EQ(slots[m].size(), 3u);
    for (const TopicSlot& slot : slots[m]) EXPECT_EQ(slot.partition % 3, members[m].rack);
  }
}

TEST(UniformTest, HoldsForAnySubscriptions) {
  Random random(7);
  for (int round = 0; round < 300; ++round) {
    std::vector<AssignorTopic> topics(random.Between(1, 6));
    for (AssignorTopic& topic : topics) {
      topic.partition_count = static_cast<int32_t>(random.Between(0, 12));
    }
    std::vector<AssignorMember> members(random.Between(1, 8));
    for (AssignorMember& member : members) {
      for (size_t t = 0; t < topics.size(); ++t) {
        if (random.OneIn(2)) member.topics.push_back(static_cast<int32_t>(t));
      }
    }
    const TopicSlots slots = AssignUniform(topics, members);
    ExpectComplete(topics, members, slots);
    // Nobody has two more than another who could take one of them.
    for (size_t from = 0; from < members.size(); ++from) {
      for (const TopicSlot& slot : slots[from]) {
        for (size_t to = 0; to < members.size(); ++to) {
          const auto& reads = members[to].topics;
          if (!std::binary_search(reads.begin(), reads.end(), slot.topic)) continue;
          EXPECT_LE(slots[from].size(), slots[to].size() + 1);
        }
      }
    }
    Adopt(members, slots);
    EXPECT_EQ(AssignUniform(topics, members), slots);
  }
}

TEST(RangeTest, GivesEqualNumbersOfEqualTopicsToTheSameMember) {
  const std::vector<AssignorTopic> topics = {{7, {}}, {7, {}}};
  const auto members = ReadersOfAll(3, 2);
  const TopicSlots slots = AssignRange(topics, members);
  ExpectComplete(topics, members, slots);
  EXPECT_EQ(slots[0], (std::vector<TopicSlot>{{0, 0}, {0, 1}, {0, 2}, {1, 0}, {1, 1}, {1, 2}}));
  EXPECT_EQ(slots[2], (std::vector<TopicSlot>{{0, 5}, {0, 6}, {1, 5}, {1, 6}}));
}

}  // namespace
}  // namespace catamaran::broker
