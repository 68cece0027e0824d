// The seed corpus of kafka_request_fuzz, whose comment says what its broker has. To write the
// files, run this test with CATAMARAN_REWRITE=1.
#include <gtest/gtest.h>

#include <fstream>
#include <map>
#include <sstream>

#include "base/batch/batch.h"
#include "base/text.h"
#include "broker/front/kafka/apis.h"
#include "tests/broker/front/kafka/fake_logins.h"
#include "tests/broker/front/kafka/fuzz_input.h"
#include "tests/broker/front/kafka/kafka_fixture.h"

namespace catamaran::broker::kafka {
namespace {

// By the name of the file: the API's for its usual version.
class FuzzSeeds : public std::map<std::string, std::string> {
 public:
  FuzzSeeds() {
    AddRecords();
    AddGroups();
    AddShares();
    AddTransactions();
    AddAdministration();
    AddSecurity();
    std::apply([this](auto... requests) { (Add(requests), ...); }, RefusedRequests());
    Chain("login", {"ApiVersions", "SaslHandshake", "SaslAuthenticate", "SaslAuthenticate.v1",
                    "Produce", "SaslHandshake", "SaslAuthenticate"});
    Chain("login-bare", {"SaslHandshake.v0", "token", "token", "Metadata"});
    Chain("fetch-waits", {"Fetch.v4", "Produce", "DeleteRecords", "DeleteTopics"});
    Chain("rebalance", {"JoinGroup.v3", "Heartbeat", "OffsetCommit", "JoinGroup", "SyncGroup"});
    Chain("group-ends", {"LeaveGroup", "OffsetDelete", "DeleteGroups", "ListGroups"});
    Chain("topic-changes", {"ConsumerGroupHeartbeat", "CreatePartitions", "DeleteTopics",
                            "ConsumerGroupDescribe", "OffsetFetch"});
    Chain("queue-works", {"ShareGroupHeartbeat", "ShareFetch.v1", "ShareAcknowledge", "Produce",
                          "ShareFetch", "DescribeShareGroupOffsets", "DeleteTopics"});
    Chain("queue-resets", {"AlterShareGroupOffsets", "ShareFetch.v1", "DeleteShareGroupOffsets",
                           "ShareAcknowledge", "ShareGroupDescribe"});
    Chain("transaction-old", {"AddPartitionsToTxn", "Produce.v11", "AddOffsetsToTxn",
                              "TxnOffsetCommit.v3", "OffsetFetch.v7", "EndTxn.v4", "Fetch"});
    Chain("transaction-ends",
          {"TxnOffsetCommit", "AddPartitionsToTxn", "DescribeTransactions", "DeleteTopics",
           "WriteTxnMarkers", "EndTxn", "InitProducerId.v4", "ListTransactions"});
  }

 private:
  template <class Request>
  void Add(Request request, int16_t version = UsualVersionOf(Request::kApi)) {
    const Api& api = Request::kApi;
    (*this)[version == UsualVersionOf(api) ? std::string(api.name) : Cat(api.name, ".v", version)] =
        EncodeRequest(std::move(request), 1, version).view();
  }
  void Chain(const std::string& name, std::initializer_list<const char*> requests) {
    std::string& input = (*this)[name];
    for (const char* each : requests) input += Cat(input.empty() ? "" : kFuzzSeparator, at(each));
  }

  void AddRecords() {
    BatchBuilder builder({Codec::kNone, {}, ProducerId(0), ProducerEpoch(0), Sequence(0)});
    builder.Add(TimestampMs(1), "key", "value");
    const Records records{{Buffer::FromString(*builder.Build())}};
    Add(ApiVersionsRequest{"name", "1"});
    Add(MetadataRequest{std::vector<MetadataRequest::Topic>{{id_}, {{}, "new"}}});
    Add(InitProducerIdRequest{});
    Add(ProduceRequest{.acks = -1, .topic_data = {{"t", {{0, records}, {1, records}}}}});
    Add(ProduceRequest{.acks = -1, .topic_data = {{"", {{0, records}}, id_}}}, 13);
    Add(FetchRequest{.session_epoch = 0, .topics = {{"", id_, {{0}, {1}}}}});
    Add(FetchRequest{.max_wait_ms = 9'000, .min_bytes = 999, .topics = {{"t", {}, {{0, -1, 1}}}}},
        4);
    Add(ListOffsetsRequest{.topics = {{"t", {{0, -1, 1}, {1, -1, -1}}}}});
    Add(OffsetForLeaderEpochRequest{.topics = {{"t", {{0}}}}});
  }

  void AddGroups() {
    const std::string member(kFuzzMemberId);
    JoinGroupRequest join{"g", 10'000, 10'000, "", {}, "consumer", {{"range"}}};
    Add(join, 3);
    join.member_id = member;
    Add(join);
    Add(FindCoordinatorRequest{.coordinator_keys = {"g", "h"}});
    Add(SyncGroupRequest{"g", 1, member, {}, "consumer", "range", {{member, {"all"}}}});
    Add(HeartbeatRequest{"g", 1, member});
    Add(LeaveGroupRequest{"g", "", {{member}}});
    Add(OffsetCommitRequest{"g", 1, member, {}, -1, {{"t", {{0, 1, 0, "note"}}}}});
    Add(OffsetFetchRequest{.groups = {{"g"}, {"h"}}});
    Add(OffsetFetchRequest{"g", std::vector{OffsetFetchRequest::Topic{"t", {0, 1}}}}, 5);
    Add(OffsetCommitRequest{"g", 1, member, {}, -1, {{"", {{0, 1}}, id_}}}, 10);
    OffsetFetchRequest by_id{.groups = {{"g"}, {"h"}}};
    by_id.groups[0].topics.emplace().push_back({"", {0, 1}, id_});
    Add(by_id, 10);
    Add(OffsetDeleteRequest{"g", {{"t", {{0}}}}});
    Add(ConsumerGroupHeartbeatRequest{"h", "b", 0, "i", "r", 9'000, std::vector<std::string>{"t"},
                                      "t.*", "range"});
    Add(ConsumerGroupDescribeRequest{{"h"}});
    Add(DescribeGroupsRequest{{"g", "h"}});
    Add(ListGroupsRequest{{"Stable"}, {"classic"}});
    Add(DeleteGroupsRequest{{"g"}});
  }

  void AddShares() {
    Add(ShareGroupHeartbeatRequest{"q", "a", 0, "r", std::vector<std::string>{"t"}});
    Add(ShareGroupDescribeRequest{{"q", "g"}});
    ShareFetchRequest fetch{"q", "a", 0, 500, 1, 9'999, 9, 9, 0, false, {{id_, {{0}, {1}}}}};
    Add(fetch, 1);
    Add(ShareAcknowledgeRequest{"q", "a", 1, true, {{id_, {{0, {{0, 0, {4}}}}}}}});
    fetch.share_session_epoch = 2;
    fetch.topics[0].partitions[0].acknowledgement_batches = {{0, 1, {2, 3}}};
    fetch.forgotten_topics_data = {{id_, {1}}};
    Add(fetch);
    Add(DescribeShareGroupOffsetsRequest{{{"q"}, {"g"}}});
    Add(AlterShareGroupOffsetsRequest{"q", {{"t", {{0, 0}}}}});
    Add(DeleteShareGroupOffsetsRequest{"q", {{"t"}}});
  }

  void AddTransactions() {
    constexpr int64_t kId = kFuzzProducerId;
    const Records records{{Buffer::FromString(FuzzTransactionalBatch(kId))}};
    const TxnOffsetCommitRequest commit{
        "x", "g", kId, 0, 1, std::string(kFuzzMemberId), {}, {{"t", {{0, 2}}}}};
    Add(FindCoordinatorRequest{"x", 1}, 3);
    Add(InitProducerIdRequest{"x", 1'000, kId, 0}, 4);
    Add(AddPartitionsToTxnRequest{"x", kId, 0, {{"t", {0, 1}}}});
    Add(ProduceRequest{"x", -1, 0, {{"t", {{0, records}}}}}, 11);
    Add(AddOffsetsToTxnRequest{"x", kId, 0, "g"});
    Add(commit);
    Add(commit, 3);
    Add(TxnOffsetCommitRequest{"x", "g", kId, 0, -1, "", {}, {{"", {{0, 2}}, id_}}}, 6);
    Add(AddPartitionsToTxnRequest{.transactions = {{"x", kId, 0, false, {{"t", {0, 1}}}}}}, 5);
    Add(OffsetFetchRequest{.group_id = "g", .require_stable = true}, 7);
    Add(EndTxnRequest{"x", kId, 0, false});
    Add(EndTxnRequest{"x", kId, 0, true}, 4);
    Add(WriteTxnMarkersRequest{{{kId, 0, false, {{"t", {0}}}}}});
    Add(DescribeProducersRequest{{{"t", {0, 1}}}});
    Add(DescribeTransactionsRequest{{"x", "y"}});
    Add(ListTransactionsRequest{{"Ongoing"}, {kId}, 0, "x.*"});
  }

  void AddAdministration() {
    Add(CreateTopicsRequest{
        {{"u", 2, 1, {}, {{"cleanup.policy", "compact"}}}, {"v", -1, -1, {{0, {0}}}}}});
    Add(DeleteTopicsRequest{{{{}, id_}}});
    Add(CreatePartitionsRequest{{{"t", 3}}});
    Add(DescribeTopicPartitionsRequest{{{"t"}}, 1});
    Add(DeleteRecordsRequest{{{"t", {{0, 1}}}}});
    Add(ElectLeadersRequest{0, std::vector{ElectLeadersRequest::TopicPartition{"t", {0}}}});
    Add(AlterPartitionReassignmentsRequest{.topics = {{"t", {{0, Numbers{0}}}}}});
    Add(ListPartitionReassignmentsRequest{});
    Add(DescribeConfigsRequest{{{2, "t"}, {4, "0"}}, true});
    Add(AlterConfigsRequest{{{2, "t", {{"retention.ms", "1000"}}}}});
    Add(IncrementalAlterConfigsRequest{
        {{2, "t", {{"cleanup.policy", 2, "compact"}}}, {4, "", {{"num.partitions", 0, "2"}}}}});
    Add(ListConfigResourcesRequest{{2, 4, 32}});
    Add(DescribeClusterRequest{});
    Add(DescribeQuorumRequest{{{"__cluster_metadata", {{0}}}}});
    Add(DescribeLogDirsRequest{});
    Add(AlterReplicaLogDirsRequest{{{"/data", {{"t", {0}}}}}});
  }

  void AddSecurity() {
    Add(SaslHandshakeRequest{"ONE"});
    Add(SaslHandshakeRequest{"ONE"}, 0);
    Add(SaslAuthenticateRequest{{kFirstToken}});
    Add(SaslAuthenticateRequest{{"ada"}}, 1);
    (*this)["token"] = kFirstToken;
    Add(DescribeAclsRequest{2, "t", 2, {}, {}, 1, 1});
    Add(CreateAclsRequest{{{2, "t", 3, "User:ada", "*", 3, 3}}});
    Add(DeleteAclsRequest{{{2, "t", 1, {}, {}, 1, 1}}});
    Add(DescribeUserScramCredentialsRequest{});
    Add(AlterUserScramCredentialsRequest{{{"bob", 2}},
                                         {{"ada", 1, 4096, {"salt"}, {std::string(32, 'p')}}}});
    Add(DescribeClientQuotasRequest{{{"user", 0, "ada"}}});
    Add(AlterClientQuotasRequest{
        {{{{"user", "ada"}, {"client-id"}}, {{"producer_byte_rate", 1e6}}}}});
  }

  const Uuid id_ = *Uuid::FromBytes(kFuzzTopicId);
};

TEST(FuzzSeedsTest, TheCorpusHasARequestOfEachApi) {
  const FuzzSeeds seeds;
  for (const Handler& handler : Handlers()) {
    EXPECT_TRUE(seeds.contains(std::string(handler.api.name))) << handler.api.name;
  }
  for (const auto& [name, bytes] : seeds) {
    const std::string path = "tests/fuzz/corpus/kafka_request_fuzz/" + name;
    if (std::getenv("CATAMARAN_REWRITE") != nullptr) std::ofstream(path) << bytes;
    std::ostringstream stored;
    stored << std::ifstream(path).rdbuf();
    EXPECT_TRUE(stored.str() == bytes) << path << " is outdated. Set CATAMARAN_REWRITE=1.";
  }
}

}  // namespace
}  // namespace catamaran::broker::kafka
