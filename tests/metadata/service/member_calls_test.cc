// Calls to the leader, sent again and to the next one, are answered once and by the right one.
#include "metadata/service/member_calls.h"

#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "metadata/service/call_codec.h"
#include "tests/metadata/metadata_fixture.h"

namespace catamaran::metadata {
namespace {

using Calls = std::vector<internal::v1::MetadataCall>;

class OutgoingCallsTest : public ::testing::Test {
 protected:
  void Add(const std::string& topic) {
    PendingCommand pending;
    pending.command = CreateTopic(topic, 1);
    pending.deadline = kNever;
    calls_.Add(std::move(pending));
  }

  Calls Send(int term) {
    Calls sent;
    calls_.SendDue(now_, raft::Term(term),
                   [&sent](Buffer bytes) { sent.push_back(DecodeMetadataMessage(bytes)->call()); });
    return sent;
  }

  MonotonicTime now_ = MonotonicTime() + std::chrono::seconds(100);
  OutgoingCalls calls_{Random(1)};
};

TEST_F(OutgoingCallsTest, TheSameLeaderGetsACallAgainUnderItsId) {
  Add("cars");
  const Calls first = Send(5);
  ASSERT_EQ(first.size(), 1u);
  EXPECT_TRUE(Send(5).empty()) << "it was just sent";
  now_ = now_ + kCallResendAfter;
  const Calls again = Send(5);
  ASSERT_EQ(again.size(), 1u);
  EXPECT_EQ(again[0].id(), first[0].id());
  EXPECT_TRUE(calls_.Take(first[0].id()).has_value());
}

// The leader of term 5 refuses to create a topic that exists. Before its answer arrives the call
// has gone to the leader of term 6, where the topic is deleted by then: that one creates it. So the
// refusal must not count.
TEST_F(OutgoingCallsTest, OnlyTheLatestLeaderAnswers) {
  Add("cars");
  Add("ships");
  const Calls first = Send(5);
  calls_.RetryNow();
  const Calls second = Send(6);
  ASSERT_EQ(first.size(), 2u);
  ASSERT_EQ(second.size(), 2u);
  for (size_t i = 0; i < 2; ++i) {
    EXPECT_FALSE(calls_.Contains(first[i].id()));
    EXPECT_TRUE(calls_.Contains(second[i].id()));
    EXPECT_EQ(second[i].create_topic().name(), first[i].create_topic().name()) << "in their order";
    EXPECT_EQ(second[i].request_id(), first[i].request_id()) << "so that it's carried out once";
    EXPECT_EQ(second[i].term(), 6);
  }
}

}  // namespace
}  // namespace catamaran::metadata
