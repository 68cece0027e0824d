// Walks the table of APIs with callers that have no login, no right, or just enough.
#include <gmock/gmock.h>

#include <map>
#include <set>

#include "base/batch/batch.h"
#include "broker/coordinator/group/consumer_protocol.h"
#include "broker/front/kafka/apis.h"
#include "broker/security/acl_authorizer.h"
#include "tests/broker/front/kafka/fake_logins.h"
#include "tests/broker/front/kafka/kafka_fixture.h"
#include "tests/broker/front/kafka/needed_rights.h"
#include "tests/broker/front/kafka/sim_connection.h"
#include "tests/broker/stored_state.h"

namespace catamaran::broker::kafka {
namespace {

// Has valid requests for these names.
class KafkaAuthorizationTest : public KafkaTest {
 protected:
  using Right = TestAuthorizer::Right;
  struct Case {
    int16_t version;
    std::function<void(Wire&)> request;
    // Reads the response and returns its code. Absent: it's a list without what is denied.
    std::function<std::optional<ErrorCode>(Wire&)> code;
  };

  void CreateTopicAndGroup() {
    ASSERT_TRUE(broker().CreateTopic("cars").ok());
    ASSERT_TRUE(broker().Produce("cars", "private").ok());
    id_ = *Uuid::FromBytes(broker().TopicIdOf("cars"));
    Ask(FindCoordinatorRequest{.coordinator_keys = {"readers"}});
    Ask(FindCoordinatorRequest{.key_type = 1, .coordinator_keys = {"transfers"}});
    RunFor(std::chrono::seconds(1));
    producer_ = Ask(InitProducerIdRequest{"transfers", 60'000}).producer_id;
    ASSERT_EQ(Ask(Committing(0)).topics.at(0).partitions.at(0).error_code, kNone);
  }
  static OffsetCommitRequest Committing(int64_t offset) {
    return {"readers", -1, "", {}, -1, {{"cars", {{0, offset}}}}};
  }

  template <class Request, class CodeIn>
  void Add(Request request, CodeIn code_in, int16_t version = UsualVersionOf(Request::kApi)) {
    const auto read = [code_in](Wire& in) -> std::optional<ErrorCode> {
      typename Request::Response response;
      response.Transfer(in);
      return code_in(response);
    };
    cases_.emplace(Request::kApi.name,
                   Case{version, [request](Wire& out) mutable { request.Transfer(out); }, read});
  }

  void AddCases() {
#define CODE_OF(entry) [](const auto& response) { return response entry.error_code; }
    const auto list = [](const auto&) { return std::nullopt; };
    BatchBuilder batch({});
    batch.Add(TimestampMs(1), "key", "value");
    const Records records{{Buffer::FromString(*batch.Build())}};
    using Asked = std::vector<MetadataRequest::Topic>;
    Add(MetadataRequest{}, list);
    Add(MetadataRequest{Asked{{id_}}}, CODE_OF(.topics.at(0)));
    Add(MetadataRequest{Asked{{{}, "cars"}}, /*allow_auto_topic_creation=*/true},
        CODE_OF(.topics.at(0)));
    Add(InitProducerIdRequest{}, CODE_OF());
    Add(ProduceRequest{.acks = -1, .topic_data = {{"cars", {{0, records}}}}},
        CODE_OF(.responses.at(0).partition_responses.at(0)));
    Add(ProduceRequest{.acks = -1, .topic_data = {{"", {{0, records}}, id_}}},
        CODE_OF(.responses.at(0).partition_responses.at(0)), 13);
    Add(FetchRequest{.replica_state = {-2}, .topics = {{"", id_, {{0}}}}},
        CODE_OF(.responses.at(0).partitions.at(0)));
    for (int16_t version : {int16_t{12}, FetchRequest::kApi.version_max}) {
      Add(FetchRequest{.topics = {{"cars", id_, {{0}}}}},
          CODE_OF(.responses.at(0).partitions.at(0)), version);
    }
    Add(ListOffsetsRequest{.topics = {{"cars", {{0, -1, -1}}}}},
        CODE_OF(.topics.at(0).partitions.at(0)));
    Add(OffsetForLeaderEpochRequest{.topics = {{"cars", {{0}}}}},
        CODE_OF(.topics.at(0).partitions.at(0)));

    Add(FindCoordinatorRequest{.coordinator_keys = {"readers"}}, CODE_OF(.coordinators.at(0)));
    Add(JoinGroupRequest{"readers", 10'000, 10'000, "", {}, "consumer", {{"range"}}}, CODE_OF());
    Add(SyncGroupRequest{"readers", 1, "m"}, CODE_OF());
    Add(HeartbeatRequest{"readers", 1, "m"}, CODE_OF());
    Add(LeaveGroupRequest{"readers", "", {{"m"}}}, CODE_OF());
    Add(Committing(1), CODE_OF(.topics.at(0).partitions.at(0)));
    Add(OffsetCommitRequest{.group_id = "readers", .topics = {{"", {{0, 1}}, id_}}},
        CODE_OF(.topics.at(0).partitions.at(0)), 10);
    Add(OffsetFetchRequest{.groups = {{"readers"}}}, CODE_OF(.groups.at(0)));
    Add(OffsetDeleteRequest{"readers", {{"cars", {{0}}}}}, [](const auto& response) {
      return response.topics.empty() ? response.error_code
                                     : response.topics[0].partitions.at(0).error_code;
    });
    Add(
        ConsumerGroupHeartbeatRequest{
            "readers", "m", 0, {}, {}, 9'000, std::vector<std::string>{"cars"}},
        CODE_OF());
    Add(ConsumerGroupDescribeRequest{{"readers"}}, CODE_OF(.groups.at(0)));
    Add(DescribeGroupsRequest{{"readers"}}, CODE_OF(.groups.at(0)));
    Add(ListGroupsRequest{}, list);
    Add(DeleteGroupsRequest{{"readers"}}, CODE_OF(.results.at(0)));

    const auto in_partition = [](const auto& response) {
      return response.responses.empty() ? response.error_code
                                        : response.responses[0].partitions.at(0).error_code;
    };
    Add(ShareGroupHeartbeatRequest{"readers", "m", 0, {}, std::vector<std::string>{"cars"}},
        CODE_OF());
    Add(ShareGroupDescribeRequest{{"readers"}}, CODE_OF(.groups.at(0)));
    Add(
        ShareFetchRequest{
            .group_id = "readers", .member_id = "m", .max_records = 1, .topics = {{id_, {{0}}}}},
        in_partition);
    Add(ShareAcknowledgeRequest{"readers", "m", 1}, CODE_OF());
    Add(DescribeShareGroupOffsetsRequest{{{"readers"}}}, CODE_OF(.groups.at(0)));
    Add(AlterShareGroupOffsetsRequest{"readers", {{"cars", {{0, 1}}}}}, in_partition);
    Add(DeleteShareGroupOffsetsRequest{"readers", {{"cars"}}}, [](const auto& response) {
      return response.responses.empty() ? response.error_code : response.responses[0].error_code;
    });

    Add(AddPartitionsToTxnRequest{"transfers", producer_, 0, {{"cars", {0}}}},
        [](const auto& response) {
          return response.results_by_topic_v3_and_below.at(0)
              .results_by_partition.at(0)
              .partition_error_code;
        });
    Add(
        AddPartitionsToTxnRequest{
            .transactions = {{"transfers", producer_, 0, false, {{"cars", {0}}}}}},
        [](const auto& response) {
          const auto& topic = response.results_by_transaction.at(0).topic_results.at(0);
          return topic.results_by_partition.at(0).partition_error_code;
        },
        5);
    Add(AddOffsetsToTxnRequest{"transfers", producer_, 0, "readers"}, CODE_OF());
    Add(
        TxnOffsetCommitRequest{
            "transfers", "readers", producer_, 0, -1, "", {}, {{"cars", {{0, 1}}}}},
        CODE_OF(.topics.at(0).partitions.at(0)));
    Add(
        TxnOffsetCommitRequest{
            "transfers", "readers", producer_, 0, -1, "", {}, {{"", {{0, 1}}, id_}}},
        CODE_OF(.topics.at(0).partitions.at(0)), 6);
    Add(EndTxnRequest{"transfers", producer_, 0, false}, CODE_OF());
    Add(WriteTxnMarkersRequest{{{producer_, 0, false, {{"cars", {0}}}}}},
        CODE_OF(.markers.at(0).topics.at(0).partitions.at(0)));
    Add(DescribeProducersRequest{{{"cars", {0}}}}, CODE_OF(.topics.at(0).partitions.at(0)));
    Add(DescribeTransactionsRequest{{"transfers"}}, CODE_OF(.transaction_states.at(0)));
    Add(ListTransactionsRequest{}, list);

    Add(CreateTopicsRequest{{{"cars", 1, 1}}}, CODE_OF(.topics.at(0)));
    Add(DeleteTopicsRequest{{{{}, id_}}}, CODE_OF(.responses.at(0)));
    Add(DeleteTopicsRequest{{{"cars"}}}, CODE_OF(.responses.at(0)));
    Add(CreatePartitionsRequest{{{"cars", 3}}}, CODE_OF(.results.at(0)));
    Add(DescribeTopicPartitionsRequest{}, list);
    Add(DescribeTopicPartitionsRequest{{{"cars"}}}, CODE_OF(.topics.at(0)));
    Add(DeleteRecordsRequest{{{"cars", {{0, 1}}}}}, CODE_OF(.topics.at(0).partitions.at(0)));
    Add(ElectLeadersRequest{}, CODE_OF());
    Add(AlterPartitionReassignmentsRequest{.topics = {{"cars", {{0, Numbers{0}}}}}}, CODE_OF());
    Add(ListPartitionReassignmentsRequest{}, CODE_OF());
    Add(DescribeConfigsRequest{{{2, "cars"}}}, CODE_OF(.results.at(0)));
    Add(AlterConfigsRequest{{{2, "cars", {{"retention.ms", "9"}}}}}, CODE_OF(.responses.at(0)));
    Add(IncrementalAlterConfigsRequest{{{2, "cars", {{"retention.ms", 0, "9"}}}}},
        CODE_OF(.responses.at(0)));
    Add(ListConfigResourcesRequest{}, CODE_OF());
    Add(DescribeClusterRequest{}, CODE_OF());
    Add(DescribeQuorumRequest{{{"__cluster_metadata", {{0}}}}},
        CODE_OF(.topics.at(0).partitions.at(0)));
    Add(DescribeLogDirsRequest{}, CODE_OF());
    Add(AlterReplicaLogDirsRequest{{{"/data", {{"cars", {0}}}}}},
        CODE_OF(.results.at(0).partitions.at(0)));
    Add(ApiVersionsRequest{}, CODE_OF());
    Add(SaslHandshakeRequest{"ONE"}, CODE_OF());
    Add(SaslAuthenticateRequest{}, CODE_OF());
    Add(DescribeAclsRequest{1, {}, 1, {}, {}, 1, 1}, CODE_OF());
    Add(CreateAclsRequest{{{2, "t", 3, "User:eve", "*", 3, 3}}}, CODE_OF(.results.at(0)));
    Add(DeleteAclsRequest{{{1, {}, 1, "User:eve", {}, 1, 1}}}, CODE_OF(.filter_results.at(0)));
    Add(DescribeUserScramCredentialsRequest{}, CODE_OF());
    Add(AlterUserScramCredentialsRequest{{}, {{"eve", 1, 4096, {"salt"}, {std::string(32, 'p')}}}},
        CODE_OF(.results.at(0)));
    Add(AlterUserScramCredentialsRequest{{{"nobody", 1}}}, CODE_OF(.results.at(0)));
    Add(DescribeClientQuotasRequest{}, CODE_OF());
    Add(AlterClientQuotasRequest{{{{{"user", "eve"}}, {{"producer_byte_rate", 1e6}}}}},
        CODE_OF(.entries.at(0)));
    // refusals_test.cc has their codes.
    const auto refusal = [](const auto&) { return ErrorCode::kInvalidRequest; };
    std::apply([&](auto... requests) { (Add(requests, refusal), ...); }, RefusedRequests());
#undef CODE_OF
  }

  // `only_its_right`: the caller has every right but that of the row, on a name that exists.
  void ExpectAllRefused(bool only_its_right) {
    AddCases();
    for (const Handler& handler : Handlers()) {
      if (!handler.needs_right) continue;
      SCOPED_TRACE(handler.api.name);
      EXPECT_TRUE(cases_.contains(handler.api.name)) << "Add a request to AddCases.";
      const bool fails_at_group = !only_its_right && handler.api.name == "ShareFetch";
      const auto kind = static_cast<size_t>(fails_at_group ? Resource::kGroup : handler.resource);
      const Right needed(handler.operation, handler.resource,
                         std::array{"cars", "readers", "", "transfers"}[kind]);
      const Right also_enough = handler.api.name == "ListGroups"
                                    ? Right(Operation::kDescribe, Resource::kCluster, "")
                                    : needed;
      broker().authorizer.denies = [=](const Right& right) {
        return !only_its_right || right == needed || right == also_enough;
      };
      for (auto [it, end] = cases_.equal_range(handler.api.name); it != end; ++it) {
        broker().authorizer.denied.clear();
        ExpectRefused(
            handler.api, it->second,
            std::array{kTopicAuthorizationFailed, kGroupAuthorizationFailed,
                       kClusterAuthorizationFailed, kTransactionalIdAuthorizationFailed}[kind],
            !only_its_right, only_its_right && handler.operation == Operation::kDescribe);
        EXPECT_TRUE(!only_its_right || broker().authorizer.denied.contains(needed));
      }
    }
  }

  // Returns the code and the bytes of the answer.
  std::pair<std::optional<ErrorCode>, std::string> Try(const Api& api, const Case& one) {
    client_->Send(EncodeRequestOf(api, 1, one.version, one.request));
    const Buffer answer = client_->Receive().value_or(Buffer());
    std::optional<ErrorCode> code;
    EXPECT_TRUE(
        DecodeResponseOf(api, answer, 1, one.version, [&](Wire& in) { code = one.code(in); }));
    return {code, std::string(answer.view())};
  }

  // `hides_id`: the caller has the right on other topics, and can't describe this one. Its id then
  // looks like one that the broker doesn't know yet, which clients must retry. Except to a
  // producer.
  void ExpectRefused(const Api& api, const Case& one, ErrorCode expected, bool hides_names,
                     bool hides_id = false) {
    const std::string before = StoredStateOf(broker());
    const Buffer request = EncodeRequestOf(api, 1, one.version, one.request);
    if (hides_id && api.name != "Produce" && expected == kTopicAuthorizationFailed &&
        request.view().find(id_.ToBytes()) != std::string::npos) {
      expected = kUnknownTopicId;
    }
    const auto [code, answer] = Try(api, one);
    EXPECT_EQ(code.value_or(expected), expected);
    for (const std::string& name : std::vector<std::string>{
             "cars", "readers", "transfers", "private", "__consumer", id_.ToBytes()}) {
      const bool is_new = hides_names && request.view().find(name) == std::string::npos;
      EXPECT_FALSE(is_new && answer.find(name) != std::string::npos) << name;
    }
    // With the right on the group, its coordinator writes a proof that it still leads.
    if (api.name == "OffsetDelete" && expected == kTopicAuthorizationFailed) return;
    EXPECT_EQ(StoredStateOf(broker()), before);
  }

  Uuid id_ = Uuid::FromRandom(9, 9);
  int64_t producer_ = 7;
  std::multimap<std::string_view, Case> cases_;
};

TEST_F(KafkaAuthorizationTest, ACallerWithoutRightsChangesAndLearnsNothing) {
  CreateTopicAndGroup();
  ExpectAllRefused(/*only_its_right=*/false);
}

TEST_F(KafkaAuthorizationTest, WhatDoesNotExistIsDeniedToo) {
  ExpectAllRefused(/*only_its_right=*/false);
}

TEST_F(KafkaAuthorizationTest, EachApiNeedsTheRightOfItsRow) {
  CreateTopicAndGroup();
  ExpectAllRefused(/*only_its_right=*/true);
}

TEST_F(KafkaAuthorizationTest, AFirstUseCreatesATopicOnlyWithTheRightToCreateIt) {
  const MetadataRequest request{std::vector<MetadataRequest::Topic>{{{}, "cars"}}, true};
  for (Operation operation : {Operation::kDescribe, Operation::kCreate}) {
    broker().authorizer.denies = [=](const Right& right) {
      return std::get<Operation>(right) == operation;
    };
    EXPECT_EQ(Ask(request).topics.at(0).error_code, kTopicAuthorizationFailed);
    EXPECT_EQ(broker().metadata().image()->FindTopic("cars"), nullptr);
  }
  broker().authorizer.denies = nullptr;
  EXPECT_EQ(Ask(request).topics.at(0).error_code, kNone);
}

TEST_F(KafkaAuthorizationTest, OffsetsNeedARightOnTheirTopic) {
  CreateTopicAndGroup();
  broker().authorizer.denies = [](const Right& right) {
    return std::get<Resource>(right) == Resource::kTopic;
  };
  EXPECT_EQ(Ask(Committing(1)).topics.at(0).partitions.at(0).error_code, kTopicAuthorizationFailed);
  EXPECT_TRUE(Ask(OffsetFetchRequest{"readers"}, 7).topics.empty());
  const OffsetFetchRequest named{"readers", std::vector{OffsetFetchRequest::Topic{"cars", {0}}}};
  EXPECT_EQ(Ask(named, 7).topics.at(0).partitions.at(0).error_code, kTopicAuthorizationFailed);
}

TEST_F(KafkaAuthorizationTest, SettingsOfBrokersAndGroupsHaveTheirOwnCodes) {
  broker().authorizer.DenyAll();
  EXPECT_EQ(
      CodesOf(Ask(DescribeConfigsRequest{{{4, "0"}, {4, "7"}, {32, "readers"}}}).results),
      Codes({kClusterAuthorizationFailed, kClusterAuthorizationFailed, kGroupAuthorizationFailed}));
}

TEST_F(KafkaAuthorizationTest, ChoosingATopicForDeadLettersNeedsTheRightToWriteToIt) {
  broker().authorizer.denies = [](const Right& right) {
    return right == Right(Operation::kWrite, Resource::kTopic, "orders");
  };
  const auto code = [&](const char* topic) {
    const IncrementalAlterConfigsRequest request{
        {{32, "workers", {{"errors.deadletterqueue.topic.name", 0, topic}}}}};
    return Ask(request).responses.at(0).error_code;
  };
  EXPECT_EQ(code("orders"), kTopicAuthorizationFailed);
  EXPECT_EQ(code("dlq.workers"), kNone);
}

TEST_F(KafkaAuthorizationTest, CopiesOfAllTopicsNeedTheRightToAlterTheCluster) {
  broker().authorizer.denies = [](const Right& right) {
    return std::get<Resource>(right) == Resource::kCluster;
  };
  const auto code = [&](const char* name, int8_t operation, const char* value) {
    const IncrementalAlterConfigsRequest request{{{32, "workers", {{name, operation, value}}}}};
    return Ask(request).responses.at(0).error_code;
  };
  constexpr char kCopies[] = "errors.deadletterqueue.copy.record.enable";
  EXPECT_EQ(code("errors.deadletterqueue.topic.name", 0, "dlq.workers"), kNone);
  EXPECT_NE(code(kCopies, 0, "true"), kNone);
  EXPECT_EQ(code("share.topics", 0, "cars"), kNone);
  EXPECT_EQ(code(kCopies, 0, "true"), kNone);
  EXPECT_NE(code("share.topics", /*delete*/ 1, ""), kNone);
}

// ---- with ACLs ----

class KafkaAclTest : public KafkaAuthorizationTest {
 protected:
  KafkaAclTest() {
    CreateTopicAndGroup();
    AddCases();
    broker().authorizer_in_use = &acls_;
    Restart();
    RunFor(std::chrono::seconds(1));
    ConnectAsAda();
  }
  ~KafkaAclTest() override {
    broker().authorizer_in_use = &broker().authorizer;
    Restart();
  }

  void ConnectAsAda() { Connect({.caller = {.principal = "User:ada"}}); }
  static metadata::Acl Allowing(Need need) {
    const char* name = need.second == AclResource::kTopic   ? "cars"
                       : need.second == AclResource::kGroup ? "readers"
                       : need.second == AclResource::kTransactionalId
                           ? "transfers"
                           : metadata::kClusterResourceName;
    return {need.second, metadata::AclPattern::kLiteral, name, "User:ada", "*",
            need.first,  metadata::AclEffect::kAllow};
  }
  static std::vector<metadata::Acl> AllowingAll(const std::vector<Need>& needs) {
    std::vector<metadata::Acl> acls;
    for (const Need& need : needs) acls.push_back(Allowing(need));
    return acls;
  }
  void SetAcls(std::vector<metadata::Acl> acls) {
    metadata::UpdateSecurityCommand command{.add_acls = std::move(acls)};
    ASSERT_TRUE(
        broker().Submit(metadata::UpdateSecurityCommand{.remove_acls = {metadata::Acl()}}).ok());
    if (!command.add_acls.empty()) {
      ASSERT_TRUE(broker().Submit(std::move(command)).ok());
    }
    acls_.OnImage(*broker().metadata().image());
    acls_.Confirm(broker().node_host.clock().Now());
  }
  static ErrorCode DenialOf(Need need) {
    if (need.second == AclResource::kCluster) return kClusterAuthorizationFailed;
    if (need.second == AclResource::kTransactionalId) return kTransactionalIdAuthorizationFailed;
    return need.second == AclResource::kTopic ? kTopicAuthorizationFailed
                                              : kGroupAuthorizationFailed;
  }

  // The topic is deleted last.
  void ForEachCase(
      const std::function<void(const Api&, const Case&, const std::vector<Need>&)>& visit) {
    std::vector<Handler> handlers = Handlers();
    std::stable_partition(handlers.begin(), handlers.end(),
                          [](const Handler& each) { return each.api.name != "DeleteTopics"; });
    for (const Handler& handler : handlers) {
      const std::string_view name = handler.api.name;
      SCOPED_TRACE(name);
      ASSERT_TRUE(kNeeds.contains(name) && cases_.contains(name))
          << "Add it to kNeeds and AddCases.";
      EXPECT_EQ(handler.needs_right, !kNeeds.at(name).empty());
      for (auto [it, end] = cases_.equal_range(name); it != end; ++it) {
        visit(handler.api, it->second, kNeeds.at(name));
      }
    }
  }

  Counters counters_;
  AclAuthorizer acls_{
      {.permissions = PermissionMode::kEnforce}, &broker().node_host.clock(), &counters_, nullptr};
};

TEST_F(KafkaAclTest, WithoutALoginOnlyTheLoginIsServed) {
  FakeLogins logins(&broker().node_host.clock());
  const ListenerOptions listener{.login = LoginMode::kRequired};
  const std::set<std::string_view> of_login = {"ApiVersions", "SaslHandshake", "SaslAuthenticate"};
  ForEachCase([&](const Api& api, const Case& one, const std::vector<Need>& needs) {
    std::vector<metadata::Acl> acls = AllowingAll(needs);
    for (metadata::Acl& acl : acls) acl.principal = "User:*";
    SetAcls(acls);
    const std::string before = StoredStateOf(broker());
    Connect({.security = {.authenticator = &logins}, .listener = &listener});
    client_->Send(EncodeRequestOf(api, 1, one.version, one.request));
    EXPECT_EQ(client_->Receive().has_value(), of_login.contains(api.name));
    EXPECT_EQ(StoredStateOf(broker()), before);
    client_->session->Disconnect("");
  });
}

TEST_F(KafkaAclTest, EachRightIsNeededAndNoSimilarNameHelps) {
  ForEachCase([&](const Api& api, const Case& one, const std::vector<Need>& needs) {
    for (size_t i = 0; i < needs.size(); ++i) {
      std::vector<metadata::Acl> acls = AllowingAll(needs);
      const metadata::Acl missing = acls[i];
      acls.erase(acls.begin() + static_cast<ptrdiff_t>(i));
      SetAcls(acls);
      ExpectRefused(api, one, DenialOf(needs[i]), /*hides_names=*/true);

      acls.emplace_back(missing).principal = "User:ad";
      acls.emplace_back(missing).principal = "User:ada2";
      if (missing.resource != AclResource::kCluster) {
        acls.emplace_back(missing).name.pop_back();
        acls.emplace_back(missing).name += "2";
        acls.emplace_back(acls.back()).pattern = metadata::AclPattern::kPrefixed;
      }
      SetAcls(acls);
      ExpectRefused(api, one, DenialOf(needs[i]), /*hides_names=*/true, /*hides_id=*/true);
    }
  });
  SetAcls(AllowingAll({OnGroup(AclOperation::kRead), OnTopic(AclOperation::kRead)}));
  EXPECT_EQ(Ask(OffsetFetchRequest{"readers"}, 7).topics.at(0).partitions.at(0).committed_offset,
            0);
}

TEST_F(KafkaAclTest, TheRightsOfKafkaAreEnough) {
  ForEachCase([&](const Api& api, const Case& one, const std::vector<Need>& needs) {
    SetAcls(AllowingAll(needs));
    ConnectAsAda();
    const auto [code, answer] = Try(api, one);
    if (code.has_value()) {
      EXPECT_THAT(*code, ::testing::Not(::testing::AnyOf(
                             kTopicAuthorizationFailed, kGroupAuthorizationFailed,
                             kClusterAuthorizationFailed, kTransactionalIdAuthorizationFailed)));
    } else {
      EXPECT_THAT(answer, ::testing::HasSubstr(Allowing(needs.at(0)).name));
    }
  });
}

TEST_F(KafkaAclTest, AWriterGetsAProducerIdAndTheClustersDescriberAllGroups) {
  SetAcls({Allowing(OnTopic(AclOperation::kWrite))});
  EXPECT_EQ(Ask(InitProducerIdRequest{}).error_code, kNone);
  SetAcls({Allowing(OnCluster(AclOperation::kDescribe))});
  EXPECT_EQ(Ask(ListGroupsRequest{}).groups.size(), 1u);
}

TEST_F(KafkaAclTest, AProducerNeedsItsTransactionalIdAndItsTopic) {
  const auto find = [&] { return Ask(FindCoordinatorRequest{"transfers", 1}, 3).error_code; };
  const auto produce = [&] {
    BatchBuilder batch({Codec::kNone,
                        {},
                        ProducerId(producer_),
                        ProducerEpoch(0),
                        Sequence(0),
                        /*transactional=*/true});
    batch.Add(TimestampMs(1), "key", "value");
    const Records records{{Buffer::FromString(*batch.Build())}};
    const ProduceRequest request{"transfers", -1, 0, {{"cars", {{0, records}}}}};
    return Ask(request).responses.at(0).partition_responses.at(0).error_code;
  };
  const auto describe = [&] {
    return Ask(DescribeTransactionsRequest{{"transfers"}}).transaction_states.at(0);
  };
  const InitProducerIdRequest init{"transfers", 60'000};
  SetAcls({Allowing(OnTopic(AclOperation::kWrite))});
  EXPECT_EQ(find(), kTransactionalIdAuthorizationFailed);
  SetAcls(AllowingAll({OnTopic(AclOperation::kWrite), OnId(AclOperation::kDescribe)}));
  EXPECT_EQ(find(), kNone);
  EXPECT_EQ(Ask(init).error_code, kTransactionalIdAuthorizationFailed);
  EXPECT_EQ(produce(), kTransactionalIdAuthorizationFailed);
  SetAcls({Allowing(OnId(AclOperation::kWrite))});
  EXPECT_EQ(produce(), kTopicAuthorizationFailed);
  EXPECT_EQ(describe().transaction_state, "Empty");

  SetAcls(AllowingAll({OnTopic(AclOperation::kWrite), OnId(AclOperation::kWrite)}));
  EXPECT_EQ(produce(), kNone);
  EXPECT_EQ(describe().topics.size(), 1u);
  SetAcls({Allowing(OnTopic(AclOperation::kWrite))});
  EXPECT_EQ(produce(), kTransactionalIdAuthorizationFailed) << "also in an open transaction";
  SetAcls({Allowing(OnId(AclOperation::kWrite))});
  EXPECT_TRUE(describe().topics.empty());
  EXPECT_EQ(Ask(init).error_code, kNone);
}

TEST_F(KafkaAclTest, AuthorizedOperationsAreTheCallers) {
  SetAcls(AllowingAll({OnTopic(AclOperation::kRead), OnGroup(AclOperation::kDelete),
                       OnCluster(AclOperation::kAlterConfigs)}));
  const MetadataRequest all{.include_topic_authorized_operations = true};
  EXPECT_EQ(Ask(all).topics.at(0).topic_authorized_operations, 1 << 3 | 1 << 8);
  EXPECT_EQ(Ask(DescribeTopicPartitionsRequest{}).topics.at(0).topic_authorized_operations,
            1 << 3 | 1 << 8);
  EXPECT_EQ(Ask(DescribeGroupsRequest{{"readers"}, true}).groups.at(0).authorized_operations,
            1 << 6 | 1 << 8);
  EXPECT_EQ(Ask(DescribeClusterRequest{true}).cluster_authorized_operations, 1 << 10 | 1 << 11);
}

TEST_F(KafkaAclTest, TheCreatorOfATopicSeesItsSettingsOnlyWithThatRight) {
  SetAcls({Allowing(OnCluster(AclOperation::kCreate))});
  const auto created = Ask(CreateTopicsRequest{{{"new", 1, 1}}}).topics.at(0);
  EXPECT_EQ(created.error_code, kNone);
  EXPECT_EQ(created.topic_config_error_code, kTopicAuthorizationFailed);
  EXPECT_FALSE(created.configs.has_value());
}

TEST_F(KafkaAclTest, AWaitingFetchAndItsSessionLoseAccess) {
  SetAcls({Allowing(OnTopic(AclOperation::kRead))});
  const int32_t session =
      Ask(FetchRequest{.session_epoch = 0, .topics = {{"", id_, {{0, -1, 1}}}}}).session_id;
  FetchRequest next{
      .max_wait_ms = 60'000, .min_bytes = 1, .session_id = session, .session_epoch = 1};
  Send(next);
  RunFor(std::chrono::milliseconds(10));
  metadata::Acl of_writer = Allowing(OnTopic(AclOperation::kWrite));
  of_writer.principal = kAnonymous;
  SetAcls({of_writer});
  ASSERT_TRUE(broker().Produce("cars", "private").ok());
  const FetchResponse::Partition waited = Receive<FetchRequest>().responses.at(0).partitions.at(0);
  EXPECT_EQ(waited.error_code, kTopicAuthorizationFailed);
  EXPECT_TRUE(waited.records->parts.at(0).empty());
  ++next.session_epoch;
  EXPECT_EQ(Ask(next).responses.at(0).partitions.at(0).error_code, kTopicAuthorizationFailed);
}

TEST_F(KafkaAclTest, AGroupShowsNoForbiddenTopic) {  // KAFKA-18813
  std::vector<metadata::Acl> acls =
      AllowingAll({OnGroup(AclOperation::kRead), OnTopic(AclOperation::kRead)});
  acls[0].name = "*";
  SetAcls(acls);
  const Bytes topics{EncodeConsumerTopics({"cars"})};
  const Bytes owned{
      EncodeConsumerAssignment({{TopicId{id_}, PartitionIndex(0)}}, *broker().metadata().image())};
  const std::string member =
      Ask(JoinGroupRequest{"old", 10'000, 10'000, "", {}, "consumer", {{"range", topics}}}, 3)
          .member_id;
  ASSERT_EQ(Ask(SyncGroupRequest{"old", 1, member, {}, {}, {}, {{member, owned}}}).error_code,
            kNone);
  ASSERT_EQ(Ask(ConsumerGroupHeartbeatRequest{
                    "new", "m", 0, {}, {}, 9'000, std::vector<std::string>{"cars"}})
                .error_code,
            kNone);
  const auto shows_topic = [&](auto request) {
    Send(std::move(request));
    ++client_->received;
    return client_->Receive().value().view().find("cars") != std::string::npos;
  };
  for (const bool allowed : {true, false}) {
    EXPECT_EQ(shows_topic(DescribeGroupsRequest{{"old"}}), allowed);
    EXPECT_EQ(shows_topic(DescribeGroupsRequest{{"new"}}), allowed);
    EXPECT_EQ(shows_topic(ConsumerGroupDescribeRequest{{"new"}}), allowed);
    SetAcls({acls[0]});
  }
  const auto joined = Ask(ConsumerGroupHeartbeatRequest{"other", "m", 0, {}, {}, 9'000, {}, "c.*"});
  EXPECT_TRUE(!joined.assignment.has_value() || joined.assignment->topic_partitions.empty());
}

TEST_F(KafkaAclTest, ABrokerThatCannotDecideNeverSaysThatTopicsAreGone) {
  SetAcls({Allowing(OnTopic(AclOperation::kRead))});
  RunFor(SecurityOptions().stale_after + std::chrono::seconds(1));
  EXPECT_EQ(Ask(MetadataRequest{std::vector<MetadataRequest::Topic>{{{}, "cars"}}})
                .topics.at(0)
                .error_code,
            kLeaderNotAvailable);
  EXPECT_EQ(Ask(ListGroupsRequest{}).error_code, kCoordinatorLoadInProgress);
  EXPECT_EQ(Ask(ListTransactionsRequest{}).error_code, kCoordinatorLoadInProgress);
  EXPECT_EQ(Ask(FindCoordinatorRequest{"transfers", 1}, 3).error_code, kCoordinatorNotAvailable);
  Send(MetadataRequest{});
  EXPECT_FALSE(client_->Receive().has_value());
}

}  // namespace
}  // namespace catamaran::broker::kafka
