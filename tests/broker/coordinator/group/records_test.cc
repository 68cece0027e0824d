// Holds docs/formats.md, "Consumer groups", to what the code does.
#include "broker/coordinator/group/records.h"

#include <gtest/gtest.h>

#include "base/error.h"
#include "tests/docs/format_example.h"

namespace catamaran::broker {
namespace {

struct Example {
  std::string name;
  GroupRecordKey key;
  GroupRecordValue value;
};

std::vector<Example> Examples() {
  const TopicPartitionId partition{TopicId{Uuid::FromRandom(1, 2)}, PartitionIndex(3)};
  const TopicPartitionId other{partition.topic, PartitionIndex(300)};
  StoredOffset offset;
  offset.offset = Offset(1'000);
  offset.leader_epoch = LeaderEpoch(0);
  offset.metadata = "m";
  offset.committed_at = TimestampMs(1'700'000'000'000);
  offset.member_epoch = MemberEpoch(5);
  offset.sequence = 9;
  Subscription subscription;
  subscription.topics = {"cars"};
  subscription.topic_pattern = "b.*";
  subscription.instance_id = "i";
  subscription.rack = "r";
  subscription.assignor = AssignorKind::kRange;
  return {
      {"group-offset", {GroupRecordType::kOffset, "hot", "", partition}, offset},
      {"group-group",
       {GroupRecordType::kGroup, "hot", "", {}},
       GroupValue{MemberEpoch(5), TimestampMs(1'700'000'000'000)}},
      {"group-member",
       {GroupRecordType::kMember, "hot", "m1", {}},
       MemberValue{subscription, "10.0.0.7"}},
      {"group-assignment",
       {GroupRecordType::kAssignment, "hot", "m1", {}},
       AssignmentValue{MemberEpoch(2),
                       MemberEpoch(5),
                       {{partition, MemberEpoch(2)}},
                       {{other, MemberEpoch(4)}}}},
      {"group-classic",
       {GroupRecordType::kClassicGroup, "hot", "", {}},
       ClassicGroupValue{5, "consumer", "range", "m1", true}},
      {"group-classic-member",
       {GroupRecordType::kClassicMember, "hot", "m1", {}},
       ClassicMemberValue{
           {"i", "c", "h", kSessionTimeoutDefault, kRebalanceTimeoutDefault, {{"range", "\xfe"}}},
           "\xff"}},
      {"group-pending",
       {GroupRecordType::kPendingOffset, "hot", "", partition, ProducerId(7)},
       PendingOffset{{.offset = Offset(1'000)}, ProducerEpoch(2), TransactionNumber(4), 1}},
      {"group-ended",
       {GroupRecordType::kEndedTransaction, "hot", "", {}, ProducerId(7)},
       EndedValue{TransactionNumber(4)}},
  };
}

std::string Hex(const std::string& bytes) {
  std::string text;
  for (char byte : bytes) {
    char hex[4];
    snprintf(hex, sizeof hex, "%02x ", static_cast<uint8_t>(byte));
    text += hex;
  }
  return text;
}

TEST(GroupRecordsTest, AreAsThePageShows) {
  for (const Example& example : Examples()) {
    const GroupLogRecord record = EncodeGroupRecord(example.key, example.value);
    EXPECT_EQ(record.key, FormatExample(example.name + "-key")) << Hex(record.key);
    EXPECT_EQ(*record.value, FormatExample(example.name + "-value")) << Hex(*record.value);
  }
}

TEST(GroupRecordsTest, ComeBack) {
  for (const Example& example : Examples()) {
    const GroupLogRecord record = EncodeGroupRecord(example.key, example.value);
    const auto parsed = ParseGroupRecord(record.key, *record.value);
    ASSERT_TRUE(parsed.ok()) << parsed.status();
    EXPECT_EQ((*parsed)->key, example.key);
    EXPECT_EQ((*parsed)->value, example.value);
    const auto tombstone = ParseGroupRecord(record.key, std::nullopt);
    ASSERT_TRUE(tombstone.ok());
    EXPECT_EQ((*tombstone)->key, example.key);
    EXPECT_EQ((*tombstone)->value, std::nullopt);
  }
}

TEST(GroupRecordsTest, TellDamageFromALaterVersion) {
  const Example example = Examples()[0];
  const GroupLogRecord record = EncodeGroupRecord(example.key, example.value);
  EXPECT_EQ(ReasonOf(ParseGroupRecord(record.key + "x", *record.value).status()),
            Reason::kCorruptLog);
  EXPECT_EQ(ReasonOf(ParseGroupRecord(record.key.substr(0, 9), *record.value).status()),
            Reason::kCorruptLog);
  EXPECT_EQ(ReasonOf(ParseGroupRecord("", std::nullopt).status()), Reason::kCorruptLog);
  EXPECT_EQ(ReasonOf(ParseGroupRecord(record.key, "\xff").status()), Reason::kCorruptLog);
  const auto later = ParseGroupRecord("\x05what", "ever");
  ASSERT_TRUE(later.ok());
  EXPECT_EQ(*later, std::nullopt);
}

}  // namespace
}  // namespace catamaran::broker
