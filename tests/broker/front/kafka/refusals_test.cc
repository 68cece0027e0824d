// The APIs that the broker lists and doesn't offer. Each answers in every version.
#include <gmock/gmock.h>

#include "tests/broker/front/kafka/kafka_fixture.h"

namespace catamaran::broker::kafka {
namespace {

class KafkaRefusalTest : public KafkaTest {
 protected:
  // `entry_of` finds the part of the response that has the error.
  template <class Request, class EntryOf = std::identity>
  void ExpectRefusal(const Request& request, ErrorCode code, const char* advice = "",
                     EntryOf entry_of = {}) {
    for (int16_t v = Request::kApi.version_min; v <= Request::kApi.version_max; ++v) {
      const auto entry = entry_of(Ask(request, v));
      EXPECT_EQ(entry.error_code, code) << "version " << v;
      if constexpr (requires { entry.error_message; }) {
        EXPECT_THAT(entry.error_message.value_or(""), ::testing::HasSubstr(advice));
      }
    }
  }

  template <class Request>
  void ExpectNoShareState() {
    Request request{"g"};
    request.topics.push_back({topic_id_});
    request.topics[0].partitions.push_back({1});
    ExpectRefusal(request, ErrorCode::kInvalidRequest, "no share coordinator",
                  [&](const auto& response) {
                    EXPECT_EQ(response.results.at(0).topic_id, topic_id_);
                    EXPECT_EQ(response.results.at(0).partitions.at(0).partition, 1);
                    return response.results.at(0).partitions.at(0);
                  });
  }
};

TEST_F(KafkaRefusalTest, CreateDelegationTokenIsRefused) {
  ExpectRefusal(CreateDelegationTokenRequest{}, kDelegationTokenAuthDisabled);
}

TEST_F(KafkaRefusalTest, RenewDelegationTokenIsRefused) {
  ExpectRefusal(RenewDelegationTokenRequest{}, kDelegationTokenAuthDisabled);
}

TEST_F(KafkaRefusalTest, ExpireDelegationTokenIsRefused) {
  ExpectRefusal(ExpireDelegationTokenRequest{}, kDelegationTokenAuthDisabled);
}

TEST_F(KafkaRefusalTest, DescribeDelegationTokenIsRefused) {
  ExpectRefusal(DescribeDelegationTokenRequest{}, kDelegationTokenAuthDisabled);
}

TEST_F(KafkaRefusalTest, UpdateFeaturesTakesOnlyTheVersionsInEffect) {
  UpdateFeaturesRequest request{.feature_updates = {{"group.version", 1}, {"streams.version", 0}}};
  EXPECT_EQ(Ask(request).error_code, kNone);
  EXPECT_EQ(CodesOf(Ask(request, 1).results), Codes({kNone, kNone}));
  request.feature_updates.push_back({"metadata.version", 33});
  ExpectRefusal(request, kInvalidUpdateVersion, "'metadata.version' has the version 29");
  request.feature_updates = {{"transaction.version", 0}};
  ExpectRefusal(request, kInvalidUpdateVersion, "catamaran cluster finalize-upgrade");
}

TEST_F(KafkaRefusalTest, UnregisterBrokerIsRefused) {
  ExpectRefusal(UnregisterBrokerRequest{}, kInvalidRequest, "catamaran broker decommission");
}

TEST_F(KafkaRefusalTest, UnregisterControllerIsRefused) {
  ExpectRefusal(UnregisterControllerRequest{}, kInvalidRequest, "catamaran broker decommission");
}

TEST_F(KafkaRefusalTest, AddRaftVoterIsRefused) {
  ExpectRefusal(AddRaftVoterRequest{}, kInvalidRequest, "catamaran quorum add");
}

TEST_F(KafkaRefusalTest, RemoveRaftVoterIsRefused) {
  ExpectRefusal(RemoveRaftVoterRequest{}, kInvalidRequest, "catamaran quorum remove");
}

TEST_F(KafkaRefusalTest, InitializeShareGroupStateIsRefused) {
  ExpectNoShareState<InitializeShareGroupStateRequest>();
}

TEST_F(KafkaRefusalTest, ReadShareGroupStateIsRefused) {
  ExpectNoShareState<ReadShareGroupStateRequest>();
}

TEST_F(KafkaRefusalTest, WriteShareGroupStateIsRefused) {
  ExpectNoShareState<WriteShareGroupStateRequest>();
}

TEST_F(KafkaRefusalTest, DeleteShareGroupStateIsRefused) {
  ExpectNoShareState<DeleteShareGroupStateRequest>();
}

TEST_F(KafkaRefusalTest, ReadShareGroupStateSummaryIsRefused) {
  ExpectNoShareState<ReadShareGroupStateSummaryRequest>();
}

TEST_F(KafkaRefusalTest, StreamsGroupHeartbeatIsRefused) {
  ExpectRefusal(StreamsGroupHeartbeatRequest{"g"}, kUnsupportedVersion, "group.protocol=classic");
}

TEST_F(KafkaRefusalTest, StreamsGroupTopologyDescriptionUpdateIsRefused) {
  ExpectRefusal(StreamsGroupTopologyDescriptionUpdateRequest{"g"}, kUnsupportedVersion,
                "group.protocol=classic");
}

TEST_F(KafkaRefusalTest, StreamsGroupDescribeIsRefusedForEachGroup) {
  const StreamsGroupDescribeRequest request{{"g", "h"}};
  ExpectRefusal(request, kUnsupportedVersion, "group.protocol=classic",
                [](const auto& response) { return response.groups.at(0); });
  EXPECT_EQ(Ask(request).groups.at(1).group_id, "h");
}

}  // namespace
}  // namespace catamaran::broker::kafka
