// A broker with real ACLs: SecurityService, what the other services hide, and what they audit.
#include "broker/service/admin/security.h"

#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "base/versions/message_text.h"
#include "broker/security/acl_authorizer.h"
#include "broker/security/scram.h"
#include "broker/service/access.h"
#include "broker/service/admin/health.h"
#include "gmock/gmock.h"
#include "google/protobuf/text_format.h"
#include "gtest/gtest.h"
#include "tests/broker/sim_broker.h"
#include "tests/broker/test_audit.h"

namespace catamaran::broker {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;

class SecurityServiceTest : public testing::Test {
 protected:
  void SetUp() override {
    broker_.authorizer_in_use = &authorizer_;
    broker_.audit = &audit_;
    broker_.on_image = [this](const metadata::ImageRef& image) { authorizer_.OnImage(*image); };
    authorizer_.Confirm(broker_.node_host.clock().Now());
    ASSERT_TRUE(broker_.Start().ok());
    api_ = broker_.node().handlers();
    ASSERT_TRUE(broker_.CreateTopic("cars").ok() && broker_.CreateTopic("cash.eu").ok());
    audit_.lines.clear();
  }

  // The answer as text, or the error's reason and message. The anonymous caller is an
  // administrator.
  template <class Api, class Request, class Response>
  std::string Ask(Api* api, void (Api::*handler)(const CallContext&, Request, Reply<Response>),
                  const std::string& text, const Caller& caller = {}) {
    Request request;
    EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &request)) << text;
    const auto answer = broker_.Await<Response>(
        [&](auto reply) { (api->*handler)({.caller = caller}, request, std::move(reply)); });
    if (answer.ok()) return versions::OneLineText(*answer);
    return Cat(ReasonName(ReasonOf(answer.status())), ": ", answer.status().message());
  }
  void AllowAda(const std::string& operation, const std::string& resource,
                const std::string& name) {
    ASSERT_EQ(Ask(api_.security, &SecurityApi::CreateAcls,
                  Cat("acls { principal: 'User:ada' operation: ACL_OPERATION_", operation,
                      " resource: ACL_RESOURCE_", resource, " name: '", name, "' }")),
              "created: 1");
  }

  Counters counters_;
  TestAudit audit_;
  SimBroker broker_{1};
  AclAuthorizer authorizer_{{.permissions = PermissionMode::kEnforce,
                             .admins = {kAnonymous},
                             .stale_after = std::chrono::hours(1)},
                            &broker_.node_host.clock(),
                            &counters_,
                            &audit_};
  ApiHandlers api_;
  const Caller ada_{.principal = "User:ada", .address = "ipv4:10.0.0.1:5000"};
};

TEST_F(SecurityServiceTest, AUserOutlastsARestartAndOnlyItsKeysAreStored) {
  const std::string create =
      "name: 'ada' password: 'correct horse' add_groups: 'ops' expectation: USER_EXPECTATION_NEW";
  const std::string user =
      R"({ name: "ada" groups: "ops" mechanisms: "SCRAM-SHA-256" mechanisms: "SCRAM-SHA-512" })";
  for (int tries = 0; tries < 2; ++tries) {
    EXPECT_EQ(Ask(api_.security, &SecurityApi::UpdateUser, create + " request_id: 'r'"),
              "user " + user);
  }
  EXPECT_THAT(Ask(api_.security, &SecurityApi::UpdateUser, create), HasSubstr("USER_EXISTS"));
  EXPECT_THAT(Ask(api_.security, &SecurityApi::UpdateUser, "name: 'bob' password: 'short'"),
              HasSubstr("INVALID_ARGUMENT"));
  broker_.Kill();
  ASSERT_TRUE(broker_.Start().ok());
  api_ = broker_.node().handlers();
  EXPECT_EQ(Ask(api_.security, &SecurityApi::ListUsers, ""), "users " + user);
  EXPECT_EQ(Ask(api_.security, &SecurityApi::Login, "", ada_),
            R"(principal: "User:ada" groups: "Group:ops")");
  const auto stored = broker_.metadata().image()->security();
  EXPECT_EQ(stored->secret.size(), metadata::kClusterSecretBytes);
  for (const auto& [hash, keys] : stored->users->at("ada").credentials) {
    EXPECT_EQ(keys, CredentialFromPassword(hash, "correct horse", keys.salt, keys.iterations));
  }
  EXPECT_EQ(Ask(api_.security, &SecurityApi::DeleteUser, "name: 'ada'"), "");
  EXPECT_THAT(Ask(api_.security, &SecurityApi::DeleteUser, "name: 'ada'"),
              HasSubstr("UNKNOWN_USER"));
  EXPECT_THAT(audit_.lines, testing::Each(Not(HasSubstr("horse"))));
  EXPECT_EQ(
      audit_.lines.at(0),
      "User:ANONYMOUS create_user user 'ada' (set SCRAM-SHA-256, set SCRAM-SHA-512, join ops): OK");
}

TEST_F(SecurityServiceTest, OnlyAnAdministratorExportsHashesAndEachAttemptIsAudited) {
  Ask(api_.security, &SecurityApi::UpdateUser, "name: 'bob' password: 'correct horse'");
  AllowAda("ALL", "CLUSTER", "");
  audit_.lines.clear();
  EXPECT_THAT(Ask(api_.security, &SecurityApi::ExportPasswordHashes, "", ada_),
              HasSubstr("PERMISSION_DENIED"));
  EXPECT_THAT(Ask(api_.security, &SecurityApi::ExportPasswordHashes, ""), HasSubstr("stored_key"));
  EXPECT_THAT(audit_.lines, ElementsAre(testing::AllOf(HasSubstr("User:ada export_password_hashes"),
                                                       Not(HasSubstr(": OK"))),
                                        testing::EndsWith("(users: 1): OK")));
}

TEST_F(SecurityServiceTest, ImportedHashesReplaceAllOthersAndKeepTheirOrder) {
  const auto hash = [](const char* mechanism, size_t bytes) {
    const std::string key(bytes, 'k');
    return Cat("hashes { mechanism: \"SCRAM-SHA-", mechanism, "\" iterations: 4096 salt: \"s\" ",
               "stored_key: \"", key, "\" server_key: \"", key, "\" } ");
  };
  const auto bob = [](const std::string& hashes) {
    return "users { name: \"bob\" " + hashes + "}";
  };
  const auto put = [&](const std::string& request) {
    return Ask(api_.security, &SecurityApi::ImportPasswordHashes, request);
  };
  const auto version = [&] {
    return broker_.metadata().image()->security()->users->at("bob").password_version;
  };
  for (const std::string& user : {bob(hash("256", 32) + hash("512", 64)), bob(hash("512", 64)),
                                  bob(hash("512", 64) + hash("256", 32))}) {
    EXPECT_EQ(put(user + " validate_only: true"), "changed: \"bob\"");
    EXPECT_EQ(put(user), "changed: \"bob\"");
    const MetadataRevision before = version();
    EXPECT_EQ(put(user), "");
    EXPECT_EQ(version(), before);
    EXPECT_EQ(Ask(api_.security, &SecurityApi::ExportPasswordHashes, ""), user);
  }
  for (const std::string& invalid :
       {std::string(), hash("1", 64), hash("256", 31), hash("256", 32) + hash("256", 32)}) {
    EXPECT_THAT(put(bob(invalid)), HasSubstr("INVALID_ARGUMENT"));
  }
}

TEST_F(SecurityServiceTest, AnAclAppliesWhenItsChangeIsAnswered) {
  const std::string question =
      "operation: ACL_OPERATION_DESCRIBE resource: ACL_RESOURCE_TOPIC name: 'cars'";
  const auto check = [&](const std::string& about, const Caller& caller) {
    return Ask(api_.security, &SecurityApi::CheckAccess, question + about, caller);
  };
  std::optional<bool> applied;
  const ServiceContext& context = broker_.node().context();
  CreateAcls(context, {},
             {{metadata::AclResource::kTopic, metadata::AclPattern::kLiteral, "cars", "User:ada",
               "::1", metadata::AclOperation::kRead, metadata::AclEffect::kAllow}},
             {}, [&](const auto&) {
               applied = authorizer_.May({.principal = "User:ada", .address = "ipv6:[::1]:9"},
                                         Operation::kRead, TopicNamed("cars"));
             });
  broker_.world.RunFor(std::chrono::seconds(1));
  EXPECT_EQ(applied, true);
  EXPECT_THAT(check("", ada_), HasSubstr("No ACL allows"));
  EXPECT_THAT(check(" principal: 'User:ada' host: '::1'", {}), HasSubstr("acls {"));
  for (const char* other : {" host: '::1'", " groups: 'Group:a'", " principal: 'User:bob'"}) {
    EXPECT_THAT(check(other, ada_), HasSubstr("PERMISSION_DENIED"));
  }
  for (const char* invalid : {" host: 'h'", " groups: 'a'", " principal: 'bob'"}) {
    EXPECT_THAT(check(invalid, {}), HasSubstr("INVALID_ARGUMENT"));
  }
  AllowAda("READ", "TOPIC", "cars");
  EXPECT_THAT(check("", ada_),
              testing::AllOf(HasSubstr("allowed: true"), Not(HasSubstr("acls {"))));
  const std::string listed = Ask(api_.security, &SecurityApi::ListAcls, "filter { host: '*' }");
  EXPECT_THAT(listed, HasSubstr("pattern: ACL_PATTERN_LITERAL"));
  EXPECT_EQ(Ask(api_.security, &SecurityApi::DeleteAcls, "filters { host: '*' }"), listed);
  EXPECT_THAT(check("", ada_), HasSubstr("No ACL allows"));
}

TEST_F(SecurityServiceTest, Quotas) {
  const auto update = [&](const std::string& edits) {
    return Ask(api_.security, &SecurityApi::UpdateQuota, "entity { user: '' } " + edits);
  };
  const std::string set = "set { key: 'producer_byte_rate' value: 1000 }";
  const std::string quota =
      R"({ entity { user: "" } limits { key: "producer_byte_rate" value: 1000 } })";
  EXPECT_EQ(update(set), "quota " + quota);
  EXPECT_EQ(Ask(api_.security, &SecurityApi::ListQuotas, ""), "quotas " + quota);
  EXPECT_THAT(update("remove: 'bytes'"), HasSubstr("use one of producer_byte_rate"));
  EXPECT_THAT(update(set + " remove: 'producer_byte_rate'"), HasSubstr("INVALID_ARGUMENT"));
  EXPECT_EQ(update("remove: 'producer_byte_rate'"), R"(quota { entity { user: "" } })");
  EXPECT_EQ(Ask(api_.security, &SecurityApi::ListQuotas, ""), "");
}

TEST_F(SecurityServiceTest, AForbiddenIdLooksLikeAnUnknownOne) {
  const ServiceContext& context = broker_.node().context();
  const TopicId id = broker_.metadata().image()->FindTopic("cash.eu")->id;
  const auto answers = [&] {
    const metadata::MetadataImage empty;
    const absl::Status forbidden = FindTopic(context, ada_, Operation::kRead, id).status();
    EXPECT_THAT(forbidden.ToString(), Not(HasSubstr("cash")));
    return std::pair(forbidden, FindTopic(context, empty, ada_, Operation::kRead, id).status());
  };
  for (const Reason reason : {Reason::kPermissionDenied, Reason::kUnknownTopic}) {
    const auto [forbidden, unknown] = answers();
    EXPECT_EQ(forbidden, unknown);
    EXPECT_EQ(ReasonOf(unknown), reason);
    AllowAda("READ", "TOPIC", Cat("other-", ReasonName(reason)));
  }
  AllowAda("DESCRIBE", "TOPIC", "cash.eu");
  EXPECT_EQ(ReasonOf(answers().first), Reason::kPermissionDenied);
}

TEST_F(SecurityServiceTest, AnOrdinaryClientNeedsNoRightOnTheCluster) {
  EXPECT_THAT(Ask(api_.cluster, &ClusterApi::GetClusterInfo, "", ada_), HasSubstr("limits {"));
  EXPECT_THAT(Ask(api_.produce, &ProduceApi::InitProducerId, "", ada_),
              HasSubstr("PERMISSION_DENIED"));
  AllowAda("WRITE", "TOPIC", "cars");
  EXPECT_THAT(Ask(api_.produce, &ProduceApi::InitProducerId, "", ada_), HasSubstr("producer_id"));
  EXPECT_THAT(Ask(api_.topics, &TopicApi::GetTopic, "name: 'cars'", ada_),
              testing::AllOf(HasSubstr("partitions {"), Not(HasSubstr("retention.ms"))));
  AllowAda("DESCRIBE_CONFIGS", "TOPIC", "cars");
  EXPECT_THAT(Ask(api_.topics, &TopicApi::GetTopic, "name: 'cars'", ada_),
              HasSubstr("retention.ms"));

  AllowAda("CREATE", "CLUSTER", "");
  EXPECT_THAT(Ask(api_.topics, &TopicApi::CreateTopic, "name: 'new'", ada_),
              testing::AllOf(HasSubstr("partitions {"), Not(HasSubstr("retention.ms"))));
  EXPECT_THAT(Ask(api_.topics, &TopicApi::CreateTopic, "name: 'cash_eu'", ada_),
              testing::AllOf(HasSubstr("INVALID_TOPIC_NAME"), Not(HasSubstr("cash.eu"))));
}

TEST_F(SecurityServiceTest, AGroupsRightsDoNotOpenTheTopicOfAllGroups) {
  AllowAda("READ", "GROUP", "readers");
  AllowAda("READ", "TOPIC", "cars");
  EXPECT_THAT(Ask(api_.groups, &GroupApi::CommitOffsets,
                  "group: 'readers' offsets { topic: 'cars' }", ada_),
              Not(HasSubstr("PERMISSION_DENIED")));
  EXPECT_THAT(Ask(api_.fetch, &FetchApi::Fetch, "topic: '__consumer_offsets'", ada_),
              HasSubstr("PERMISSION_DENIED"));
  AllowAda("ALL", "TOPIC", "*");
  EXPECT_THAT(
      Ask(api_.produce, &ProduceApi::Produce, "topic: '__consumer_offsets' records {}", ada_),
      HasSubstr("INVALID_TOPIC_NAME"));
}

TEST_F(SecurityServiceTest, APatternMatchesOnlyWhatItsMemberCanDescribe) {  // KAFKA-18813
  AllowAda("READ", "GROUP", "readers");
  AllowAda("READ", "TOPIC", "cars");
  int32_t epoch = 0;
  const auto assigned = [&] {
    v1::GroupHeartbeatResponse response;
    const std::string text = Ask(api_.groups, &GroupApi::GroupHeartbeat,
                                 Cat("group: 'readers' member_id: 'm' owned {} subscription { "
                                     "topic_pattern: 'ca.*' } member_epoch: ",
                                     epoch),
                                 ada_);
    EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &response)) << text;
    epoch = response.member_epoch();
    std::set<std::string> topics;
    for (const auto& topic : response.assignment().topics()) topics.insert(topic.topic());
    return topics;
  };
  EXPECT_THAT(assigned(), ElementsAre("cars"));
  ASSERT_TRUE(broker_.CreateTopic("cabs").ok());
  EXPECT_THAT(assigned(), ElementsAre("cars"));
  AllowAda("READ", "TOPIC", "cabs");
  EXPECT_THAT(assigned(), ElementsAre("cabs", "cars"));
  Ask(api_.security, &SecurityApi::DeleteAcls, "filters { name: 'cars' }");
  EXPECT_THAT(assigned(), ElementsAre("cabs"));
}

TEST_F(SecurityServiceTest, AReadThatHasWaitedChecksItsRightAgain) {
  AllowAda("READ", "TOPIC", "cars");
  ASSERT_TRUE(broker_.Produce("cars", "first").ok());
  v1::FetchRequest request;
  request.set_topic("cars");
  request.set_offset(1);
  request.set_max_wait_ms(20'000);
  const auto answer = broker_.Await<v1::FetchResponse>([&](auto reply) {
    api_.fetch->Fetch({.caller = ada_}, request, std::move(reply));
    Ask(api_.security, &SecurityApi::DeleteAcls, "filters {}");
    EXPECT_TRUE(broker_.Produce("cars", "private").ok());
  });
  EXPECT_EQ(ReasonOf(answer.status()), Reason::kPermissionDenied);
}

TEST_F(SecurityServiceTest, FindingsNameOnlyTopicsThatTheCallerCanDescribe) {
  AllowAda("DESCRIBE", "CLUSTER", "");
  AllowAda("DESCRIBE", "TOPIC", "cars");
  const auto shows_only_cars = testing::AllOf(HasSubstr("cars"), Not(HasSubstr("cash")));
  ServiceContext context = broker_.node().context();
  context.own_trouble = [] {
    StorageTrouble trouble;
    trouble.losses[HealthKind::kRecordsUnreadable][SimBroker::kSelf].message =
        "Damaged: cash.eu-0.";
    return trouble;
  };
  const auto findings = [&](const Caller& caller) {
    const auto report = broker_.Await<HealthReport>(
        [&](auto reply) { CheckHealth(context, {.caller = caller}, std::move(reply)); });
    std::string text;
    for (const HealthFinding& finding : report.value().findings) {
      text += finding.message;
      for (const PartitionHealth& example : finding.partitions) text += example.topic;
    }
    return text;
  };
  EXPECT_THAT(findings({}), HasSubstr("cash"));
  broker_.metadata().EndSession();
  const int64_t epoch = broker_.metadata().image()->brokers().at(SimBroker::kSelf).epoch;
  ASSERT_TRUE(broker_.Submit(metadata::FenceBrokerCommand{SimBroker::kSelf, epoch}).ok());
  EXPECT_THAT(findings(ada_), shows_only_cars);
  EXPECT_THAT(
      Ask(api_.brokers, &BrokerApi::CheckRestart, "broker_id: 0 moment: RESTART_MOMENT_AFTER"),
      HasSubstr("cash"));
  EXPECT_THAT(Ask(api_.brokers, &BrokerApi::CheckRestart,
                  "broker_id: 0 moment: RESTART_MOMENT_AFTER", ada_),
              shows_only_cars);
}

TEST_F(SecurityServiceTest, ABrokerThatIsNotConfirmedAnswersNoEmptyList) {
  AllowAda("READ", "TOPIC", "cars");
  broker_.world.RunFor(std::chrono::minutes(3));
  authorizer_.Confirm(broker_.node_host.clock().Now() - std::chrono::hours(1));
  const std::string id = absl::CEscape(broker_.TopicIdOf("cars"));
  for (const std::string& answer :
       {Ask(api_.topics, &TopicApi::ListTopics, "", ada_),
        Ask(api_.topics, &TopicApi::GetTopic, Cat("topic_id: '", id, "'"), ada_),
        Ask(api_.cluster, &ClusterApi::GetMetadata, "topics: 'cars'", ada_),
        Ask(api_.cluster, &ClusterApi::GetClusterInfo, "", ada_)}) {
    EXPECT_THAT(answer, HasSubstr("LEADER_UNKNOWN"));
  }
}

TEST_F(SecurityServiceTest, EachChangeIsAuditedOnceWithItsOutcome) {
  const std::string settings =
      "set_configs { key: 'retention.ms' value: '9000' } remove_configs: 'segment.ms'";
  Ask(api_.topics, &TopicApi::CreateTopic, "name: 'cars'");
  Ask(api_.topics, &TopicApi::CreateTopic, "name: 'dry' validate_only: true");
  Ask(api_.topics, &TopicApi::UpdateTopicConfig, "name: 'cars' " + settings);
  Ask(api_.topics, &TopicApi::CreatePartitions, "name: 'cars' partition_count: 2");
  Ask(api_.topics, &TopicApi::DeleteTopic, "name: 'cars'", ada_);
  Ask(api_.topics, &TopicApi::DeleteTopic, "name: 'cash.eu'");
  Ask(api_.topics, &TopicApi::DeleteRecords, "topic: 'cars' before_offset: -1");
  Ask(api_.configs, &ConfigApi::UpdateBrokerConfig,
      "broker_id: 0 set_configs { key: 'ssl.key.password' value: 'p' }");
  Ask(api_.groups, &GroupApi::AlterOffsets, "group: 'readers' offsets { topic: 'cars' offset: 0 }");
  Ask(api_.groups, &GroupApi::DeleteGroup, "group: 'readers'");
  Ask(api_.partitions, &PartitionApi::ReassignPartitions,
      "assignments { topic: 'cars' replicas: 0 }");
  Ask(api_.cluster, &ClusterApi::ElectLeaders, "topic: 'cars'");
  Ask(api_.cluster, &ClusterApi::FinalizeUpgrade, "");
  Ask(api_.brokers, &BrokerApi::DrainBroker, "broker_id: 0");
  Ask(api_.brokers, &BrokerApi::ConfirmClock, "broker_id: 0");
  Ask(api_.quorum, &QuorumApi::DemoteMember, "node_id: 0");
  AllowAda("READ", "TOPIC", "cars");
  Ask(api_.security, &SecurityApi::DeleteAcls, "filters { principal: 'User:ada' }");
  Ask(api_.security, &SecurityApi::UpdateQuota,
      "entity { user: 'ada' } set { key: 'request_percentage' value: 5 }");
  for (std::string& line : audit_.lines) {
    if (line.starts_with(kAnonymous)) line.erase(0, sizeof(kAnonymous));
  }
  EXPECT_THAT(
      audit_.lines,
      ElementsAre(
          "create_topic topic 'cars' (): TOPIC_EXISTS",
          "update_config topic 'cars' (retention.ms=9000, remove segment.ms): OK",
          "create_partitions topic 'cars' (2 in all): OK",
          "User:ada delete topic 'cars' (): PERMISSION_DENIED",
          "delete_topic topic 'cash.eu' (): OK",
          "delete_records topic 'cars' (partition 0, before the high watermark): OK",
          "update_config cluster 'broker 0' (ssl.key.password=(hidden)): INVALID_CONFIG",
          "alter_offsets group 'readers' (cars-0=0): OK", "delete_group group 'readers' (): OK",
          "reassign_partition topic 'cars' (partition 0 to brokers 0): OK",
          "elect_leaders topic 'cars' (preferred): OK", "finalize_upgrade cluster '' (): OK",
          "drain_broker cluster 'broker 0' (): OK", "confirm_clock cluster 'broker 0' (): OK",
          "demote_member cluster 'broker 0' (): INVALID_ARGUMENT",
          "create_acl acl 'cars' (allow User:ada: read on topic 'cars'): OK",
          "delete_acls acl '' (allow or deny User:ada: any operation on any resource): OK",
          "update_quota quota 'user 'ada'' (request_percentage=5): OK"));
}

}  // namespace
}  // namespace catamaran::broker
