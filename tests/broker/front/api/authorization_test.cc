// Walks the table of methods with a caller that isn't allowed, and with one that just is. Callers
// without a login are in tests/broker/front/grpc/security_check.py.
#include <map>
#include <string>

#include "absl/strings/escaping.h"
#include "absl/strings/str_replace.h"
#include "base/batch/batch.h"
#include "broker/front/grpc/status.h"
#include "broker/routing/wire_error.h"
#include "broker/security/acl_authorizer.h"
#include "gmock/gmock.h"
#include "google/protobuf/text_format.h"
#include "gtest/gtest.h"
#include "tests/broker/front/api/test_writer.h"
#include "tests/broker/front/api/valid_requests.h"
#include "tests/broker/stored_state.h"

namespace catamaran::broker {
namespace {

// They leave out what is denied.
const std::set<Method> kListingMethods = {Method::kListGroups,       Method::kListTopics,
                                          Method::kGetMetadata,      Method::kWatchMetadata,
                                          Method::kListTransactions, Method::kGetActivity,
                                          Method::kListSubjects,     Method::kListSchemas,
                                          Method::kListQueues,       Method::kListConfigured};
// They need no right.
const std::set<Method> kOpenMethods = {Method::kGetClusterInfo, Method::kLogin};

bool IsAnsweredWithoutRights(Method method) {
  return kListingMethods.contains(method) || kOpenMethods.contains(method);
}

// What the valid requests name. The cluster has no name.
std::string NameOfResource(Resource resource) {
  return std::array{"cars", "readers", "", "mover"}[static_cast<size_t>(resource)];
}

class AuthorizationTest : public testing::Test {
 protected:
  using Right = TestAuthorizer::Right;

  void SetUp() override { ASSERT_TRUE(broker_.Start().ok()); }

  void CreateTopicAndGroup() {
    ASSERT_TRUE(broker_.CreateTopic("cars").ok());
    ASSERT_TRUE(broker_.Produce("cars", "private").ok());
    id_ = broker_.TopicIdOf("cars");
    ASSERT_FALSE(
        IsDenial(Ask(Method::kCommitOffsets, "group: 'readers' offsets { topic: 'cars' }")));
    Ask(Method::kRegisterSchema, "subject: 'cars-value' schema { text: '\"int\"' }");
    Ask(Method::kUpdateSchemaSettings, "subject: 'cars-value' set { lenient: true }");
    Ask(Method::kUpdateGroupConfig,
        "group_id: 'readers' set_configs { key: 'consumer.session.timeout.ms' value: '50000' }");
  }

  void CreateWriter() {
    ASSERT_EQ(Ask(Method::kTransact, "writer: 'mover' sequence: 1 state: 'private'"), "");
    broker_.world.RunFor(std::chrono::seconds(1));
  }

  void ReplaceGroupByQueue() {
    ASSERT_EQ(Ask(Method::kDeleteGroup, kValidRequests.at(Method::kDeleteGroup)), "");
    ASSERT_THAT(Ask(Method::kCreateQueue, kValidRequests.at(Method::kCreateQueue)),
                testing::HasSubstr("share.topics"));
  }

  // The bytes of all answers, or the text of the error.
  std::string Ask(Method method, const std::string& request) {
    const ApiHandlers handlers = broker_.node().handlers();
#define CATAMARAN_ASK_Unary(method, api) \
  Unary(api, &std::remove_pointer_t<decltype(api)>::method, request)
#define CATAMARAN_ASK_Stream(method, api) \
  Stream(api, &std::remove_pointer_t<decltype(api)>::method, request)
#define CATAMARAN_ASK_Watch(method, api) FirstEvent(api, request)
#define X(service, name, kind, handler, ...) \
  if (method == Method::k##name) return CATAMARAN_ASK_##kind(name, handlers.handler);
    CATAMARAN_METHODS(X)
#undef X
    return "";
  }

  static bool IsDenial(const std::string& answer) {
    return answer.find("PERMISSION_DENIED") != std::string::npos;
  }

  static bool IsUnknownId(const std::string& answer) {
    return answer.find("no topic with the id") != std::string::npos;
  }

  // `unknown`: the refusal can be that no topic has the request's id.
  void ExpectRefused(const MethodInfo& info, bool unknown = false) {
    SCOPED_TRACE(info.full_name);
    ASSERT_TRUE(kValidRequests.contains(info.method)) << "Add a request to kValidRequests.";
    const std::string before = StoredStateOf(broker_);
    const std::string answer = Ask(info.method, kValidRequests.at(info.method));
    const bool refused = IsDenial(answer) || (unknown && IsUnknownId(answer));
    EXPECT_EQ(refused, !IsAnsweredWithoutRights(info.method)) << answer;
    for (const std::string& name : std::vector<std::string>{"cars", "readers", "mover", "private",
                                                            "__consumer", "__transaction", id_}) {
      if (sent_.find(name) == std::string::npos) {
        EXPECT_THAT(answer, testing::Not(testing::HasSubstr(name)));
      }
    }
    EXPECT_EQ(StoredStateOf(broker_), before);
  }

  template <class Request>
  Request Parsed(const std::string& text) {
    BatchBuilder batch({});
    batch.Add(TimestampMs(1), "key", "value");
    const auto quoted = [](const std::string& bytes) {
      return Cat("'", absl::CEscape(bytes), "'");
    };
    std::conditional_t<std::is_same_v<Request, ProduceMessage>, v1::ProduceSessionRequest, Request>
        request;
    EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(
        absl::StrReplaceAll(text, {{"$ID", quoted(id_)}, {"$BATCH", quoted(*batch.Build())}}),
        &request))
        << text;
    sent_ = request.SerializeAsString();
    return request;
  }

  template <class Api, class Request, class Response>
  std::string Unary(Api* api, void (Api::*handler)(const CallContext&, Request, Reply<Response>),
                    const std::string& text) {
    const auto answer = broker_.Await<Response>(
        [&](auto reply) { (api->*handler)(call_, Parsed<Request>(text), std::move(reply)); });
    return answer.ok() ? answer->SerializeAsString() : answer.status().ToString();
  }

  // `then`: a second message, before which the caller loses all rights.
  template <class Api, class Request, class Response>
  std::string Stream(Api* api,
                     std::shared_ptr<StreamSession<Request>> (Api::*open)(
                         const CallContext&, std::shared_ptr<StreamWriter<Response>>),
                     const std::string& text, const std::string& then = "") {
    const auto writer = std::make_shared<TestWriter<Response>>();
    const auto session = (api->*open)(call_, writer);
    session->OnMessage(Parsed<Request>(text));
    broker_.world.RunFor(std::chrono::seconds(1));
    if (!then.empty()) {
      EXPECT_FALSE(writer->finished.has_value());
      broker_.authorizer.DenyAll();
      session->OnMessage(Parsed<Request>(then));
      broker_.world.RunFor(std::chrono::seconds(1));
    }
    std::string answers = writer->finished.value_or(absl::OkStatus()).ToString();
    for (const auto& [response, bytes] : writer->queue) answers += response.SerializeAsString();
    session->OnClosed();
    return answers;
  }

  std::string FirstEvent(ClusterApi* api, const std::string& text) {
    const auto watch = api->WatchMetadata(call_, Parsed<v1::WatchMetadataRequest>(text));
    const auto event = broker_.Await<v1::WatchMetadataResponse>(
        [&](auto reply) { watch.value()->Next(std::move(reply)); });
    return event.value().SerializeAsString();
  }

  // Sends `messages`, and ends the login before the last one is answered. Returns the number of
  // answers.
  template <class Api, class Request, class Response>
  size_t EndLoginAfter(Api* api,
                       std::shared_ptr<StreamSession<Request>> (Api::*open)(
                           const CallContext&, std::shared_ptr<StreamWriter<Response>>),
                       const std::vector<std::string>& messages) {
    const auto writer = std::make_shared<TestWriter<Response>>();
    const auto session = (api->*open)(call_, writer);
    for (const std::string& message : messages) {
      broker_.world.RunFor(std::chrono::seconds(1));
      session->OnMessage(Parsed<Request>(message));
    }
    session->Recheck(MakeError(Reason::kLoginExpired, "Expired."));
    EXPECT_FALSE(writer->finished.has_value());
    session->OnMessage(Parsed<Request>(messages.back()));  // too late
    broker_.world.RunFor(std::chrono::seconds(1));
    EXPECT_EQ(ReasonOf(writer->finished.value_or(absl::OkStatus())), Reason::kLoginExpired);
    session->OnClosed();
    return writer->queue.size();
  }

  Counters denials_;
  // Not in use unless a test says so. Topics and ACLs are made by the anonymous administrator.
  AclAuthorizer acls_{{.permissions = PermissionMode::kEnforce,
                       .admins = {kAnonymous},
                       .stale_after = std::chrono::hours(24)},
                      &SystemClock(),
                      &denials_,
                      nullptr};
  SimBroker broker_{1};
  CallContext call_;
  std::string id_ = "0123456789abcdef";
  std::string sent_;  // the last request
};

TEST_F(AuthorizationTest, ACallerWithoutRightsChangesAndLearnsNothing) {
  CreateTopicAndGroup();
  CreateWriter();
  broker_.authorizer.DenyAll();
  for (const MethodInfo& info : kMethods) ExpectRefused(info);
}

TEST_F(AuthorizationTest, WhatDoesNotExistIsDeniedToo) {
  broker_.authorizer.DenyAll();
  for (const MethodInfo& info : kMethods) ExpectRefused(info);
}

TEST_F(AuthorizationTest, EachMethodNeedsTheRightOfItsRow) {
  CreateTopicAndGroup();
  CreateWriter();
  for (const MethodInfo& info : kMethods) {
    if (kOpenMethods.contains(info.method) || !info.is_public()) continue;
    if (info.method == Method::kReceive) {  // the first one of queues
      broker_.authorizer.denies = nullptr;
      ReplaceGroupByQueue();
    }
    const Right needed(info.operation, info.resource, NameOfResource(info.resource));
    broker_.authorizer.denies = [&](const Right& right) {
      // Also for other topics, or an id would look unknown, and for the cluster, whose describer
      // sees all groups.
      const bool same_operation = std::get<Operation>(right) == info.operation;
      return right == needed || right == Right(info.operation, info.resource, "") ||
             (same_operation &&
              (info.method == Method::kListGroups || info.method == Method::kListQueues)) ||
             ((info.method == Method::kAbortTransaction ||
               info.method == Method::kDeleteTransactionalId) &&
              right == Right(Operation::kAlter, Resource::kCluster, ""));
    };
    broker_.authorizer.denied.clear();
    const std::string answer = Ask(info.method, kValidRequests.at(info.method));
    EXPECT_EQ(IsDenial(answer), !kListingMethods.contains(info.method)) << info.full_name;
    EXPECT_TRUE(broker_.authorizer.denied.contains(needed)) << info.full_name;
  }
  broker_.authorizer.denies = nullptr;
}

TEST_F(AuthorizationTest, TransactNeedsARightForEachOfItsParts) {
  CreateTopicAndGroup();
  CreateWriter();
  const std::string request =
      kValidRequests.at(Method::kTransact) +
      " progress { group: 'readers' partitions { next { topic: 'cars' offset: 1 } } }";
  const std::set<Right> needed = {{Operation::kWrite, Resource::kTransactionalId, "mover"},
                                  {Operation::kWrite, Resource::kTopic, "cars"},
                                  {Operation::kRead, Resource::kGroup, "readers"},
                                  {Operation::kRead, Resource::kTopic, "cars"}};
  const std::string before = StoredStateOf(broker_);
  for (const Right& missing : needed) {
    broker_.authorizer.denies = [&](const Right& right) { return right == missing; };
    EXPECT_TRUE(IsDenial(Ask(Method::kTransact, request))) << std::get<std::string>(missing);
    EXPECT_EQ(StoredStateOf(broker_), before);
  }
  broker_.authorizer.denies = [&](const Right& right) { return !needed.contains(right); };
  v1::TransactResponse response;
  EXPECT_TRUE(response.ParseFromString(Ask(Method::kTransact, request)));
  EXPECT_EQ(response.partitions_size(), 1);
  broker_.authorizer.denies = nullptr;
}

TEST_F(AuthorizationTest, WhoCanAlterTheClusterCanAbortAnyTransaction) {
  CreateWriter();
  broker_.authorizer.denies = [](const Right& right) {
    return right != Right(Operation::kAlter, Resource::kCluster, "");
  };
  EXPECT_THAT(Ask(Method::kAbortTransaction, kValidRequests.at(Method::kAbortTransaction)),
              testing::HasSubstr("No transaction is open"));
  EXPECT_TRUE(IsDenial(Ask(Method::kTransact, "writer: 'mover' sequence: 2")));
}

TEST_F(AuthorizationTest, NoRightOpensTheCallsOfBrokers) {
  CreateTopicAndGroup();
  CreateWriter();
  for (const MethodInfo& info : kMethods) {
    if (info.is_public()) continue;
    call_.caller = {};  // has all rights
    ExpectRefused(info);
    call_.caller = BrokerItself();
    EXPECT_FALSE(IsDenial(Ask(info.method, kValidRequests.at(info.method)))) << info.full_name;
  }
}

TEST_F(AuthorizationTest, AHiddenTopicShowsInNoGroupAndNoList) {
  CreateTopicAndGroup();
  const std::string after_now =
      Cat("from_revision: ", broker_.metadata().image()->revision().value());
  ASSERT_TRUE(broker_.Submit(metadata::CreatePartitionsCommand{"cars", 2}).ok());
  for (const bool is_hidden : {false, true}) {
    broker_.authorizer.denies = [is_hidden](const Right& right) {
      return is_hidden && std::get<std::string>(right) == "cars";
    };
    for (Method method : {Method::kFetchOffsets, Method::kDescribeGroup, Method::kListReplicaSizes,
                          Method::kDiagnoseCluster, Method::kWatchMetadata, Method::kGetActivity,
                          Method::kListSubjects, Method::kListSchemas, Method::kVerifyReplicas}) {
      const std::string answer =
          Ask(method, method == Method::kWatchMetadata ? after_now : kValidRequests.at(method));
      EXPECT_FALSE(IsDenial(answer)) << InfoOf(method).full_name;
      EXPECT_EQ(answer.find("cars") == std::string::npos, is_hidden) << InfoOf(method).full_name;
    }
  }
  EXPECT_TRUE(IsDenial(Ask(Method::kGroupHeartbeat, kValidRequests.at(Method::kGroupHeartbeat))));
  v1::GroupHeartbeatResponse joined;
  ASSERT_TRUE(joined.ParseFromString(
      Ask(Method::kGroupHeartbeat,
          "group: 'readers' member_id: 'm' subscription { topic_pattern: 'c.*' }")));
  EXPECT_GT(joined.member_epoch(), 0);
  EXPECT_EQ(joined.assignment().topics_size(), 0);
}

TEST_F(AuthorizationTest, AHiddenTopicIsVerifiedOnlyWithItsWholeBroker) {
  CreateTopicAndGroup();
  broker_.authorizer.denies = [](const Right& right) {
    return std::get<std::string>(right) == "cars";
  };
  EXPECT_TRUE(IsDenial(Ask(Method::kVerifyReplicas, "broker_id: 0 topic: 'cars'")));
  v1::VerifyReplicasResponse response;
  ASSERT_TRUE(response.ParseFromString(Ask(Method::kVerifyReplicas, "broker_id: 0")));
  int hidden = 0;
  for (const v1::ReplicaVerification& replica : response.replicas()) {
    if (replica.topic().empty() && replica.read_bytes() > 0) ++hidden;
  }
  EXPECT_EQ(hidden, 1);
}

TEST_F(AuthorizationTest, AStreamEndsWhenItsRightIsTakenAway) {
  CreateTopicAndGroup();
  const ApiHandlers handlers = broker_.node().handlers();
  EXPECT_TRUE(IsDenial(Stream(handlers.produce, &ProduceApi::ProduceSession,
                              kValidRequests.at(Method::kProduceSession),
                              "send { records { value: 'v' } }")));
  broker_.authorizer.denies = nullptr;
  EXPECT_TRUE(
      IsDenial(Stream(handlers.batch, &BatchApi::FetchStream,
                      "positions { partition { topic_id: $ID } }", "add_credit_bytes: 999")));
}

TEST_F(AuthorizationTest, AWorkerThatLosesARightWhileItWaitsGetsNoRecord) {
  CreateTopicAndGroup();
  ReplaceGroupByQueue();
  QueueApi* const api = broker_.node().handlers().queues;
  Ask(Method::kResetQueue, "queue: 'readers' starts { topic: 'cars' offset: 1 }");
  for (const Resource resource : {Resource::kGroup, Resource::kTopic}) {
    const auto writer = std::make_shared<TestWriter<v1::ReceiveResponse>>();
    const auto session = api->Receive(call_, writer);
    session->OnMessage(Parsed<v1::ReceiveRequest>(kValidRequests.at(Method::kReceive)));
    absl::Status pulled;
    api->Pull(call_, Parsed<v1::PullRequest>("queue: 'readers' max_wait_ms: 60000"),
              [&pulled](auto answer) { pulled = answer.status(); });
    broker_.world.RunFor(std::chrono::milliseconds(3'500));
    broker_.authorizer.denies = [resource](const Right& right) {
      return right == Right(Operation::kRead, resource, NameOfResource(resource));
    };
    ASSERT_TRUE(broker_.Produce("cars", "later").ok());
    broker_.world.RunFor(std::chrono::seconds(2));
    EXPECT_TRUE(absl::IsPermissionDenied(pulled)) << pulled;
    EXPECT_TRUE(absl::IsPermissionDenied(writer->finished.value_or(absl::OkStatus())));
    EXPECT_TRUE(writer->queue.empty());
    broker_.authorizer.denies = nullptr;
    v1::PullResponse left;
    ASSERT_TRUE(left.ParseFromString(Ask(Method::kPull, kValidRequests.at(Method::kPull))));
    ASSERT_EQ(left.deliveries_size(), 1);
    EXPECT_EQ(left.deliveries(0).delivery_count(), 1);
  }
}

TEST_F(AuthorizationTest, RecordsInFlightAreAnsweredBeforeALoginEndsTheirStream) {
  CreateTopicAndGroup();
  const ApiHandlers handlers = broker_.node().handlers();
  // Each stream's first answer is that to its opening.
  EXPECT_EQ(EndLoginAfter(
                handlers.produce, &ProduceApi::ProduceSession,
                {kValidRequests.at(Method::kProduceSession), "send { records { value: 'v' } }"}),
            2u);
  EXPECT_EQ(EndLoginAfter(handlers.batch, &BatchApi::AppendStream,
                          {kValidRequests.at(Method::kAppendStream)}),
            2u);
  EXPECT_EQ(broker_.Fetch("cars", 0).value().records_size(), 3);
}

TEST_F(AuthorizationTest, ALoginThatEndsDuringACallNeverLooksLikeNoOffsets) {
  CreateTopicAndGroup();
  const std::string& request = kValidRequests.at(Method::kFetchOffsets);
  const std::string whole = Ask(Method::kFetchOffsets, request);
  for (int questions = 0; questions < 6; ++questions) {
    broker_.authorizer.questions_until_login_ends = questions;
    const std::string answer = Ask(Method::kFetchOffsets, request);
    EXPECT_TRUE(answer == whole || answer.find("Expired.") != std::string::npos) << questions;
  }
}

TEST_F(AuthorizationTest, TheBrokerStillMeasuresTheLagForWhoCanOnlyDescribe) {
  CreateTopicAndGroup();
  broker_.authorizer.denies = [](const Right& right) {
    return std::get<Operation>(right) != Operation::kDescribe;
  };
  v1::DescribeGroupResponse group;
  ASSERT_TRUE(group.ParseFromString(Ask(Method::kDescribeGroup, "group: 'readers'")));
  ASSERT_EQ(group.positions_size(), 1);
  EXPECT_EQ(group.positions(0).lag_records(), 1);
}

// A broker for each method, since an allowed call can delete what the next one needs.
class AclWalkTest : public AuthorizationTest, public testing::WithParamInterface<size_t> {
 protected:
  using AclOperation = metadata::AclOperation;
  using AclPattern = metadata::AclPattern;
  using AclResource = metadata::AclResource;

  void SetUp() override {
    broker_.authorizer_in_use = &acls_;
    acls_.Confirm(SystemClock().Now());
    AuthorizationTest::SetUp();
    CreateTopicAndGroup();
    if (kMethods[GetParam()].label.starts_with("TransactionService/")) CreateWriter();
    if (kMethods[GetParam()].label.starts_with("QueueService/")) ReplaceGroupByQueue();
    call_.caller = {.principal = "User:ada", .address = "ipv4:127.0.0.1:1"};
  }

  void Allow(AclOperation operation, AclResource resource, const std::string& name,
             AclPattern pattern = AclPattern::kLiteral) {
    const metadata::Acl acl = {
        resource, pattern, name, "User:ada", "*", operation, metadata::AclEffect::kAllow};
    const auto added = broker_.Submit(metadata::UpdateSecurityCommand{.add_acls = {acl}});
    ASSERT_TRUE(added.ok()) << added.status();
    acls_.OnImage(*broker_.metadata().image());
  }
};

TEST_P(AclWalkTest, OnlyTheRightOfItsRowLetsAMethodThrough) {
  const MethodInfo& info = kMethods[GetParam()];
  ASSERT_NO_FATAL_FAILURE(ExpectRefused(info));

  if (info.method == Method::kTransact) {
    Allow(AclOperation::kWrite, AclResource::kTransactionalId, "mover");
  }
  if (info.method == Method::kPull) Allow(AclOperation::kRead, AclResource::kGroup, "readers");
  const auto resource =
      std::array{AclResource::kTopic, AclResource::kGroup, AclResource::kCluster,
                 AclResource::kTransactionalId}[static_cast<size_t>(info.resource)];
  const std::string name = info.resource == Resource::kCluster ? metadata::kClusterResourceName
                                                               : NameOfResource(info.resource);
  if (info.resource == Resource::kCluster) {
    Allow(AclOperation::kAll, AclResource::kGroup, name);
  } else {
    Allow(AclOperation::kAll, resource, name.substr(0, 3));
    Allow(AclOperation::kAll, resource, name + "2");
    Allow(AclOperation::kAll, resource, name + "-", AclPattern::kPrefixed);
  }
  ExpectRefused(info, /*unknown=*/true);

  const std::map<Operation, AclOperation> operations = {
      {Operation::kRead, AclOperation::kRead},
      {Operation::kWrite, AclOperation::kWrite},
      {Operation::kCreate, AclOperation::kCreate},
      {Operation::kDelete, AclOperation::kDelete},
      {Operation::kAlter, AclOperation::kAlter},
      {Operation::kDescribe, AclOperation::kDescribe},
      {Operation::kDescribeConfigs, AclOperation::kDescribeConfigs},
      {Operation::kAlterConfigs, AclOperation::kAlterConfigs},
      {Operation::kIdempotentWrite, AclOperation::kIdempotentWrite}};
  Allow(operations.at(info.operation), resource, name);
  if (info.resource == Resource::kGroup) Allow(AclOperation::kRead, AclResource::kTopic, "cars");
  if (info.method == Method::kCreateQueue) Allow(AclOperation::kRead, resource, name);
  if (info.method == Method::kUndeleteTopic) Allow(AclOperation::kCreate, resource, name);
  if (info.method == Method::kRepairTier || info.method == Method::kVerifyTier)
    Allow(AclOperation::kDescribe, AclResource::kTopic, "cars");
  const std::string answer = Ask(info.method, kValidRequests.at(info.method));
  const bool needs_more = !info.is_public() || info.method == Method::kExportPasswordHashes ||
                          info.method == Method::kRestoreBackup ||
                          info.method == Method::kRestoreBatches;
  EXPECT_EQ(IsDenial(answer) || IsUnknownId(answer), needs_more) << answer;
  if (kListingMethods.contains(info.method)) {
    EXPECT_THAT(answer, testing::HasSubstr(name));
  }
}

INSTANTIATE_TEST_SUITE_P(Methods, AclWalkTest, testing::Range<size_t>(0, kMethods.size()),
                         [](const testing::TestParamInfo<size_t>& row) {
                           const std::string_view name = kMethods[row.param].full_name;
                           return std::string(name.substr(name.find('/') + 1));
                         });

TEST(DenialTest, StaysOneWhenAnotherBrokerPassesItOn) {
  const absl::Status denial = Denial({}, Operation::kWrite, TopicNamed("cars"));
  EXPECT_THAT(std::string(denial.message()),
              testing::HasSubstr("isn't allowed to write to topic 'cars'"));
  const grpc::Status sent = ToGrpcStatus(denial);
  EXPECT_EQ(sent.error_code(), grpc::StatusCode::PERMISSION_DENIED);
  EXPECT_EQ(ReasonOf(FromGrpcStatus(sent).value_or(absl::OkStatus())), Reason::kPermissionDenied);
  v1::Error error;
  ToProto(denial, &error);
  EXPECT_TRUE(absl::IsPermissionDenied(FromProto(error)));
}

}  // namespace
}  // namespace catamaran::broker
