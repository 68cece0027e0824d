// The administration of queues at one broker with its real storage, in virtual time.
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/error.h"
#include "base/text.h"
#include "broker/queue/service/admin.h"
#include "broker/queue/service/creation.h"
#include "broker/queue/service/watch.h"
#include "broker/service/admin/health.h"
#include "broker/service/admin/loss_findings.h"
#include "gmock/gmock.h"
#include "google/protobuf/text_format.h"
#include "gtest/gtest.h"
#include "metadata/image/group_config.h"
#include "tests/broker/front/api/test_writer.h"
#include "tests/broker/stored_state.h"
#include "tests/broker/test_audit.h"

namespace catamaran::broker {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;
using testing::Pair;

class QueueAdminTest : public testing::Test {
 protected:
  using Right = TestAuthorizer::Right;
  using Admin = QueueApi;
  static constexpr char kMail[] = "queue: 'mail' topics: 'jobs' ";

  void SetUp() override {
    broker_.audit = &audit_;
    ASSERT_TRUE(broker_.Start().ok());
    ASSERT_TRUE(broker_.CreateTopic("jobs", 2).ok());
    for (int i = 0; i < 4; ++i) ASSERT_TRUE(broker_.Produce("jobs", Cat("job ", i)).ok());
  }

  template <class Request>
  static Request Parsed(const std::string& text) {
    Request request;
    EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &request)) << text;
    return request;
  }
  template <class Api, class Request, class Response>
  absl::StatusOr<Response> Ask(Api* api,
                               void (Api::*method)(const CallContext&, Request, Reply<Response>),
                               const std::string& text) {
    return broker_.Await<Response>(
        [&](auto reply) { (api->*method)({}, Parsed<Request>(text), std::move(reply)); });
  }
  template <class Request, class Response>
  absl::StatusOr<Response> Call(void (Admin::*method)(const CallContext&, Request, Reply<Response>),
                                const std::string& text) {
    return Ask(broker_.node().handlers().queues, method, text);
  }
  // "OK", or the reason of the error.
  template <class Response>
  static std::string Outcome(const absl::StatusOr<Response>& answer) {
    return answer.ok() ? "OK" : std::string(ReasonName(ReasonOf(answer.status())));
  }
  std::string Create(const std::string& text) { return Outcome(Call(&Admin::CreateQueue, text)); }
  static std::string Setting(const std::string& name, const std::string& value) {
    return Cat("configs { key: '", name, "' value: '", value, "' } ");
  }
  v1::DescribeQueueResponse Mail() { return Call(&Admin::DescribeQueue, "queue: 'mail'").value(); }
  metadata::ConfigValues SettingsOf(const std::string& group) {
    return broker_.metadata().image()->configs().OfGroup(group).values;
  }
  // Unlike StoredStateOf, without the records by which a coordinator proves that it's in office.
  std::string MetadataAndQueues() {
    std::string state = Cat(broker_.metadata().image()->revision().value());
    const v1::ListQueuesResponse list = Call(&Admin::ListQueues, "").value();
    for (const v1::QueueSummary& queue : list.queues()) state += Cat(" ", queue.name());
    return state;
  }
  void Configure(const std::string& group, metadata::ConfigValues values) {
    ASSERT_TRUE(broker_.Submit(metadata::UpdateConfigCommand{.set = values, .group = group}).ok());
  }

  // Takes the next record of "mail", and returns its offset.
  int64_t Work(const std::string& outcome) {
    QueueApi* const api = broker_.node().handlers().queues;
    const auto pulled = Ask(api, &QueueApi::Pull, "queue: 'mail' max_wait_ms: 5000").value();
    if (pulled.deliveries().empty()) return -1;
    const v1::Delivery& delivery = pulled.deliveries(0);
    const std::string settle = Cat("queue: 'mail' settlements { receipt: '", delivery.receipt(),
                                   "' outcome: OUTCOME_", outcome, " }");
    EXPECT_EQ(Ask(api, &QueueApi::Settle, settle).value().failures_size(), 0);
    broker_.world.RunFor(std::chrono::milliseconds(200));  // for a dead letter
    return delivery.record().offset();
  }
  absl::StatusOr<QueueHeartbeatAnswer> Join(const std::string& queue) {
    return broker_.Await<QueueHeartbeatAnswer>([&](auto reply) {
      broker_.node().context().queue_admin->Heartbeat(
          {.caller = {.address = "ipv4:10.0.0.7:5000"}},
          {.group = queue, .member_id = "m", .topics = {{"jobs"}}, .reply = std::move(reply)});
    });
  }
  std::vector<QueueWatch::Sample> NextSamples() {
    broker_.world.RunFor(kQueueWatchInterval + kInspectTimeMax);
    return broker_.node().queue_watch().samples();
  }
  void Deny(Operation operation, Resource resource, const std::string& name) {
    broker_.authorizer.denies = [denied = Right(operation, resource, name)](const Right& right) {
      return right == denied;
    };
  }

  TestAudit audit_;
  SimBroker broker_{3};
};

TEST_F(QueueAdminTest, KnowsNoQueueBeforeAnyGroupIsUsed) {
  const std::string before = StoredStateOf(broker_);
  EXPECT_EQ(Outcome(Call(&Admin::DescribeQueue, "queue: 'mail'")), "UNKNOWN_QUEUE");
  EXPECT_EQ(Outcome(Call(&Admin::DeleteQueue, "queue: 'mail'")), "UNKNOWN_QUEUE");
  EXPECT_EQ(Outcome(Call(&Admin::RedriveQueue, "queue: 'mail'")), "UNKNOWN_QUEUE");
  EXPECT_EQ(Outcome(Call(&Admin::ResetQueue, "queue: 'mail' starts { topic: 'jobs' }")),
            "UNKNOWN_QUEUE");
  EXPECT_THAT(Call(&Admin::ListQueues, "").value().queues(), IsEmpty());
  EXPECT_EQ(Call(&Admin::CreateQueue, Cat(kMail, "validate_only: true")).value().configs_size(), 8);
  EXPECT_THAT(NextSamples(), IsEmpty());
  EXPECT_EQ(StoredStateOf(broker_), before);
}

TEST_F(QueueAdminTest, ANewQueueHasSafeSettingsAndATopicThatKeepsItsDeadLetters) {
  ASSERT_TRUE(broker_.CreateTopic("large", 1, {{"max.message.bytes", "3000000"}}).ok());
  Configure("mail", {{"share.retry.backoff.ms", "7"}, {"share.delivery.count.limit", "2"}});
  ASSERT_EQ(Create(Cat(kMail, "topics: 'large' ", Setting("share.delivery.count.limit", "9"))),
            "OK");
  EXPECT_THAT(
      SettingsOf("mail"),
      ElementsAre(Pair("errors.deadletterqueue.copy.record.enable", "true"),
                  Pair("errors.deadletterqueue.topic.name", "dlq.mail"),
                  Pair("share.auto.offset.reset", "earliest"), Pair("share.dead.records", "keep"),
                  Pair("share.delivery.count.limit", "9"),
                  Pair("share.isolation.level", "read_committed"),
                  Pair("share.retry.backoff.ms", "7"), Pair("share.times", "headers"),
                  Pair("share.topics", "jobs,large")));
  const metadata::TopicRef topic = broker_.metadata().image()->FindTopic("dlq.mail");
  ASSERT_NE(topic, nullptr);
  EXPECT_EQ(topic->partitions.size(), 1u);
  const metadata::TopicConfig config = metadata::EffectiveTopicConfig(
      topic->configs,
      {{"schema.validation.value", "full"}, {"confluent.key.schema.validation", "true"}});
  EXPECT_TRUE(config.takes_dead_letters);
  EXPECT_FALSE(config.checks_schemas());
  EXPECT_EQ(config.retention_ms, -1);
  EXPECT_GT(config.max_message_bytes, 3'001'000);
  EXPECT_THAT(Mail().queue().topics(), ElementsAre("jobs", "large"));
}

TEST_F(QueueAdminTest, CreationFixesTheStart) {
  ASSERT_EQ(Create(kMail + Setting("share.auto.offset.reset", "latest")), "OK");
  ASSERT_TRUE(broker_.Produce("jobs", "the first one afterwards").ok());
  EXPECT_EQ(Work("ACCEPT"), 4);
}

TEST_F(QueueAdminTest, ARefusedCreationChangesNothing) {
  ASSERT_EQ(Create("queue: 'old' topics: 'jobs'"), "OK");
  ASSERT_TRUE(broker_.CreateTopic("plain").ok());
  ASSERT_TRUE(Ask(&broker_.node().group_api(), &GroupApi::CommitOffsets,
                  "group: 'readers' offsets { topic: 'jobs' }")
                  .ok());
  const std::string before = MetadataAndQueues();
  const std::string target = metadata::kDeadLetterTopicName;
  for (const auto& [request, outcome] : std::map<std::string, std::string>{
           {"queue: 'old' topics: 'plain'", "QUEUE_EXISTS"},
           {"queue: 'readers' topics: 'jobs'", "WRONG_GROUP_TYPE"},
           {"queue: 'a b' topics: 'jobs'", "INVALID_ARGUMENT"},
           {Cat("queue: '", std::string(201, 'q'), "' topics: 'jobs'"), "INVALID_ARGUMENT"},
           {"queue: 'mail'", "INVALID_ARGUMENT"},
           {"queue: 'mail' topics: 'missing'", "UNKNOWN_TOPIC"},
           {"queue: 'mail' topics: 'jobs,plain'", "INVALID_TOPIC_NAME"},
           {kMail + Setting("share.delivery.count.limit", "0"), "INVALID_CONFIG"},
           {kMail + Setting("share.typo", "1"), "INVALID_CONFIG"},
           {kMail + Setting("share.topics", "plain"), "INVALID_CONFIG"},
           {kMail + Setting("consumer.session.timeout.ms", "60000"), "INVALID_CONFIG"},
           {kMail + Setting(target, "plain"), "INVALID_CONFIG"},
           {"queue: 'mail' topics: 'dlq.old' " + Setting(target, "dlq.old"), "INVALID_CONFIG"},
           {Cat(kMail, "validate_only: true"), "OK"}}) {
    EXPECT_EQ(Create(request), outcome) << request;
  }
  EXPECT_THAT(Call(&Admin::CreateQueue, kMail + Setting(target, "plain")).status().ToString(),
              HasSubstr("topic alter plain --set errors.deadletterqueue.group.enable=true"));
  EXPECT_EQ(MetadataAndQueues(), before);
}

// The broker dies after each number of events, until the creation is complete.
TEST_F(QueueAdminTest, ACreationCanBeRepeatedAfterACrashAndIsNeverHalfUsable) {
  ASSERT_EQ(Create("queue: 'first' topics: 'jobs'"), "OK");
  std::set<std::pair<bool, bool>> stages;  // has the topic, has settings
  bool exists = false;
  for (int events = 1; !exists; events += 4) {
    const std::string name = Cat("q", events);
    const std::string request = Cat("queue: '", name, "' topics: 'jobs'");
    broker_.node().handlers().queues->CreateQueue({}, Parsed<v1::CreateQueueRequest>(request),
                                                  [](const auto&) {});
    int left = events;
    broker_.world.RunUntil([&] { return --left < 0; }, std::chrono::seconds(5));
    broker_.Kill();
    ASSERT_TRUE(broker_.Start().ok());
    const bool has_topic = broker_.metadata().image()->FindTopic("dlq." + name) != nullptr;
    const std::pair stage(has_topic, !SettingsOf(name).empty());
    stages.insert(stage);
    exists = Call(&Admin::DescribeQueue, Cat("queue: '", name, "'")).ok();
    EXPECT_TRUE(!exists || stage == std::pair(true, true));
    ASSERT_EQ(Create(request), exists ? "QUEUE_EXISTS" : "OK");
    metadata::ConfigValues expected = SettingsOf("first");
    expected[metadata::kDeadLetterTopicName] = "dlq." + name;
    EXPECT_EQ(SettingsOf(name), expected);
  }
  EXPECT_THAT(stages, ElementsAre(Pair(false, false), Pair(true, false), Pair(true, true)));
}

TEST_F(QueueAdminTest, NothingElseCreatesAQueueDuringItsCreation) {
  ASSERT_EQ(Create("queue: 'first' topics: 'jobs'"), "OK");
  std::vector<std::string> outcomes;
  const auto begin = [&](const std::string& request) {
    broker_.node().handlers().queues->CreateQueue(
        {}, Parsed<v1::CreateQueueRequest>(request),
        [&](const auto& answer) { outcomes.push_back(Outcome(answer)); });
  };
  const std::string shared = Setting(metadata::kDeadLetterTopicName, "dead");
  begin(kMail + shared);
  begin("queue: 'other' topics: 'jobs' " + shared);
  EXPECT_EQ(Create(kMail + Setting("share.ordering", "key")), "OVERLOADED");
  EXPECT_EQ(Outcome(Join("mail")), "OVERLOADED");
  broker_.world.RunFor(std::chrono::seconds(5));
  EXPECT_THAT(outcomes, ElementsAre("OK", "OK"));
  EXPECT_FALSE(SettingsOf("mail").contains("share.ordering"));
  EXPECT_EQ(Outcome(Join("mail")), "OK");
}

// As when an attempt at the previous coordinator stores its settings late.
TEST_F(QueueAdminTest, SettingsThatChangeDuringACreationMakeItRetry) {
  Configure("mail", {{"share.isolation.level", "read_uncommitted"}});
  const auto prepared = broker_.Await<metadata::ConfigValues>([&](auto reply) {
    PrepareQueue(broker_.node().context(), {}, {"mail", {"jobs"}}, /*before=*/{}, std::move(reply));
  });
  EXPECT_EQ(Outcome(prepared), "OVERLOADED");
  EXPECT_EQ(Create(kMail), "OK");
  EXPECT_EQ(SettingsOf("mail").at("share.isolation.level"), "read_uncommitted");
}

TEST_F(QueueAdminTest, RedrivesWhatIsChosen) {
  ASSERT_EQ(Create(kMail), "OK");
  for (int i = 0; i < 3; ++i) ASSERT_EQ(Work("REJECT"), i);
  const auto redrive = [&](const std::string& more) {
    const auto answer = Call(&Admin::RedriveQueue, "queue: 'mail' " + more);
    return answer.ok() ? Cat(answer->records()) : Outcome(answer);
  };
  EXPECT_EQ(redrive("validate_only: true"), "3");
  EXPECT_EQ(redrive("topic: 'jobs' partition: 1"), "0");
  EXPECT_EQ(redrive("topic: 'dlq.mail'"), "UNKNOWN_TOPIC");
  EXPECT_EQ(redrive("topic: 'jobs' partition: 2"), "UNKNOWN_PARTITION");
  EXPECT_EQ(redrive("partition: 0"), "INVALID_ARGUMENT");
  EXPECT_EQ(redrive("topic: 'jobs' offset: 1"), "INVALID_ARGUMENT");
  EXPECT_EQ(redrive(Cat("topic: 'jobs' partition: 0 offset: ", INT64_MAX)), "INVALID_ARGUMENT");
  EXPECT_EQ(Mail().queue().counts().dead(), 3);
  EXPECT_EQ(redrive("topic: 'jobs' partition: 0 offset: 1"), "1");
  EXPECT_EQ(Work("ACCEPT"), 1);
  EXPECT_EQ(redrive(""), "2");
  EXPECT_EQ(Mail().queue().counts().waiting(), 3);
}

TEST_F(QueueAdminTest, DiscardsWhatIsChosenAndNothingThatWaits) {
  ASSERT_EQ(Create(kMail), "OK");
  for (int i = 0; i < 3; ++i) ASSERT_EQ(Work("REJECT"), i);
  const int64_t waiting = Mail().queue().counts().waiting();
  const auto discard = [&](const std::string& more) {
    const auto answer = Call(&Admin::DiscardDeadRecords, "queue: 'mail' " + more);
    return answer.ok() ? Cat(answer->records()) : Outcome(answer);
  };
  EXPECT_EQ(discard("validate_only: true"), "3");
  EXPECT_EQ(discard("topic: 'jobs' offset: 1"), "INVALID_ARGUMENT");
  EXPECT_EQ(discard("topic: 'jobs' partition: 0 offset: 1"), "1");
  EXPECT_EQ(Mail().queue().counts().dead(), 2);
  EXPECT_EQ(discard(""), "2");
  EXPECT_EQ(Call(&Admin::RedriveQueue, "queue: 'mail'").value().records(), 0);
  EXPECT_EQ(Mail().queue().counts().dead(), 0);
  EXPECT_EQ(Mail().queue().counts().waiting(), waiting);
}

TEST_F(QueueAdminTest, AResetHasItsEffectWhenItIsAnswered) {
  ASSERT_EQ(Create(kMail), "OK");
  ASSERT_EQ(Work("ACCEPT"), 0);
  const auto reset = [&](const std::string& starts) {
    return Outcome(Call(&Admin::ResetQueue, "queue: 'mail' " + starts));
  };
  EXPECT_EQ(reset(""), "INVALID_ARGUMENT");
  EXPECT_EQ(reset("starts { topic: 'jobs' } starts { topic: 'jobs' offset: 2 }"),
            "INVALID_ARGUMENT");
  EXPECT_EQ(reset("starts { topic: 'jobs' } starts { topic: 'missing' }"), "UNKNOWN_TOPIC");
  EXPECT_EQ(reset("starts { topic: 'jobs' partition: 2 }"), "UNKNOWN_PARTITION");
  EXPECT_EQ(reset("starts { topic: 'jobs' } validate_only: true"), "OK");
  EXPECT_EQ(Work("ACCEPT"), 1);
  EXPECT_EQ(reset("starts { topic: 'jobs' offset: -5 }"), "OK");
  EXPECT_EQ(Work("ACCEPT"), 0);
  EXPECT_EQ(reset("starts { topic: 'jobs' offset: 99 }"), "OK");
  ASSERT_TRUE(broker_.Produce("jobs", "the first one afterwards").ok());
  EXPECT_EQ(Work("ACCEPT"), 4);
}

TEST_F(QueueAdminTest, AForgottenTopicGetsNoNewState) {
  ASSERT_EQ(Create("queue: 'first' topics: 'jobs'"), "OK");
  const TopicId jobs = broker_.metadata().image()->FindTopic("jobs")->id;
  const auto reset = [&](ResetQueueCommand command) {
    return Outcome(broker_.Await<QueueOutline>([&](auto reply) {
      command.group = "mail";
      command.reply = std::move(reply);
      broker_.node().context().queue_admin->Reset({}, std::move(command));
    }));
  };
  ASSERT_EQ(reset({.starts = {{{jobs, PartitionIndex(0)}, Offset(1)}}, .creates = true}), "OK");
  EXPECT_EQ(Mail().queue().counts().waiting(), 3);
  Deny(Operation::kDelete, Resource::kGroup, "mail");
  EXPECT_EQ(reset({.forgotten = {jobs}}), "PERMISSION_DENIED");
  Deny(Operation::kRead, Resource::kTopic, "jobs");
  EXPECT_EQ(reset({.forgotten = {jobs}}), "PERMISSION_DENIED");
  Deny(Operation::kRead, Resource::kGroup, "mail");
  EXPECT_EQ(reset({.forgotten = {jobs}}), "OK");
  NextSamples();
  EXPECT_THAT(Mail().partitions(), IsEmpty());
}

TEST_F(QueueAdminTest, DeletionRemovesOnlyTheQueueAndItsOwnSettings) {
  Configure("mail", {{"consumer.session.timeout.ms", "60000"}});
  ASSERT_EQ(Create(kMail), "OK");
  ASSERT_EQ(Work("ACCEPT"), 0);
  ASSERT_TRUE(Call(&Admin::DeleteQueue, "queue: 'mail' validate_only: true").ok());
  EXPECT_EQ(SettingsOf("mail").size(), 9u);
  Deny(Operation::kAlterConfigs, Resource::kGroup, "mail");
  ASSERT_TRUE(Call(&Admin::DeleteQueue, "queue: 'mail'").ok());
  broker_.authorizer.denies = nullptr;
  EXPECT_THAT(SettingsOf("mail"), ElementsAre(Pair("consumer.session.timeout.ms", "60000")));
  EXPECT_EQ(Outcome(Call(&Admin::DeleteQueue, "queue: 'mail'")), "UNKNOWN_QUEUE");
  EXPECT_NE(broker_.metadata().image()->FindTopic("dlq.mail"), nullptr);
  ASSERT_EQ(Create(kMail), "OK");
  EXPECT_EQ(Work("ACCEPT"), 0);

  // Kafka's deletion leaves what a failure half-way leaves.
  ASSERT_TRUE(
      broker_
          .Await<QueueOutline>([&](auto reply) {
            broker_.node().context().queue_admin->Delete({}, {"mail", false, std::move(reply)});
          })
          .ok());
  EXPECT_EQ(SettingsOf("mail").size(), 9u);
  EXPECT_TRUE(Call(&Admin::DeleteQueue, "queue: 'mail'").ok());
  EXPECT_EQ(SettingsOf("mail").size(), 1u);
}

TEST_F(QueueAdminTest, MembersShowAndPreventADeletion) {
  ASSERT_EQ(Create(kMail), "OK");
  ASSERT_EQ(Outcome(Join("mail")), "OK");
  EXPECT_EQ(Mail().queue().member_count(), 1);
  EXPECT_EQ(Mail().members(0).client_host(), "10.0.0.7");
  EXPECT_EQ(Outcome(Call(&Admin::DeleteQueue, "queue: 'mail'")), "GROUP_NOT_EMPTY");
  EXPECT_EQ(SettingsOf("mail").size(), 8u);
}

TEST_F(QueueAdminTest, ListsInPagesWhatTheCallerCanDescribe) {
  for (const char* name : {"e", "a", "hidden", "c", "z"}) {
    ASSERT_EQ(Create(Cat("queue: '", name, "' topics: 'jobs'")), "OK");
  }
  broker_.authorizer.denies = [](const Right& right) {
    return std::get<std::string>(right) == "hidden" || std::get<std::string>(right).empty();
  };
  std::string pages;
  std::string token;
  do {
    const auto page =
        Call(&Admin::ListQueues, Cat("page_size: 2 page_token: '", token, "'")).value();
    for (const auto& queue : page.queues()) pages += Cat(queue.name(), queue.counts().waiting());
    pages += "|";
    token = page.next_page_token();
  } while (!token.empty());
  EXPECT_EQ(pages, "a4c4|e4z4|");
  EXPECT_EQ(Outcome(Call(&Admin::ListQueues, "page_token: 'x'")), "INVALID_ARGUMENT");
}

TEST_F(QueueAdminTest, ManyPartitionsShortenAPageAndHideNoQueue) {
  constexpr int kPartitions = 500;
  constexpr int kFitting = kListedPartitionsMax / kPartitions;
  ASSERT_TRUE(broker_.CreateTopic("wide", kPartitions).ok());
  for (int i = 0; i <= kFitting; ++i)
    ASSERT_EQ(Create(Cat("queue: 'q", i, "' topics: 'wide'")), "OK");
  const auto first = Call(&Admin::ListQueues, "").value();
  EXPECT_EQ(first.queues_size(), kFitting);
  const auto rest = Call(&Admin::ListQueues, Cat("page_token: '", first.next_page_token(), "'"));
  EXPECT_EQ(rest.value().queues_size(), 1);
  EXPECT_EQ(std::ssize(NextSamples()), kFitting + 1);
}

TEST_F(QueueAdminTest, EachRightOfACreationIsNeededAndNoOther) {
  ASSERT_EQ(Create("queue: 'first' topics: 'jobs'"), "OK");
  const std::set<Right> needed = {{Operation::kAlterConfigs, Resource::kGroup, "mail"},
                                  {Operation::kRead, Resource::kGroup, "mail"},
                                  {Operation::kRead, Resource::kTopic, "jobs"},
                                  {Operation::kCreate, Resource::kTopic, "dlq.mail"},
                                  {Operation::kWrite, Resource::kTopic, "dlq.mail"}};
  const std::string before = MetadataAndQueues();
  for (const auto& [operation, resource, name] : needed) {
    Deny(operation, resource, name);
    EXPECT_EQ(Create(kMail), "PERMISSION_DENIED") << name;
    EXPECT_EQ(MetadataAndQueues(), before);
  }
  broker_.authorizer.denies = [needed](const Right& right) { return !needed.contains(right); };
  EXPECT_EQ(Create(kMail), "OK");
}

TEST_F(QueueAdminTest, AHiddenTopicCanBeNeitherSeenNorChanged) {
  ASSERT_EQ(Create(kMail), "OK");
  ASSERT_EQ(Outcome(Join("mail")), "OK");
  broker_.authorizer.denies = [](const Right& right) {
    return std::get<std::string>(right) == "jobs";
  };
  EXPECT_THAT(Mail().DebugString(), Not(HasSubstr("jobs")));
  EXPECT_EQ(Call(&Admin::ListQueues, "").value().queues(0).counts().waiting(), 0);
  const absl::Status redrive = Call(&Admin::RedriveQueue, "queue: 'mail'").status();
  EXPECT_TRUE(absl::IsPermissionDenied(redrive));
  EXPECT_THAT(std::string(redrive.message()), Not(HasSubstr("jobs")));
  EXPECT_EQ(Outcome(Call(&Admin::ResetQueue, "queue: 'mail' starts { topic: 'jobs' }")),
            "PERMISSION_DENIED");
  EXPECT_EQ(Outcome(Join("mail")), "PERMISSION_DENIED");
}

TEST_F(QueueAdminTest, AuditsChangesButNotChecks) {
  audit_.lines.clear();
  for (const std::string end : {"validate_only: true", ""}) Create(kMail + end);
  EXPECT_THAT(audit_.lines, ElementsAre(HasSubstr("create_topic topic 'dlq.mail'"),
                                        HasSubstr("update_config group 'mail'"),
                                        "User:ANONYMOUS create_queue group 'mail' (jobs): OK"));
  audit_.lines.clear();
  for (const std::string end : {"validate_only: true", ""}) {
    const std::string mail = end + " queue: 'mail' ";
    EXPECT_TRUE(Call(&Admin::ResetQueue, mail + "starts { topic: 'jobs' offset: 2 }").ok());
    EXPECT_TRUE(Call(&Admin::RedriveQueue, mail + "topic: 'jobs' partition: 0 offset: 1").ok());
    EXPECT_TRUE(Call(&Admin::DiscardDeadRecords, mail + "topic: 'jobs'").ok());
    EXPECT_TRUE(Call(&Admin::DeleteQueue, mail).ok());
  }
  EXPECT_THAT(audit_.lines,
              ElementsAre("User:ANONYMOUS reset_queue group 'mail' (jobs-0=2): OK",
                          "User:ANONYMOUS redrive_queue group 'mail' (jobs-0, offset 1): OK",
                          "User:ANONYMOUS discard_dead_records group 'mail' (jobs): OK",
                          "User:ANONYMOUS delete_queue group 'mail' (): OK"));
}

TEST_F(QueueAdminTest, TheWatchFollowsQueuesAndStoresNothingForIdleOnes) {
  ASSERT_EQ(Create(kMail), "OK");
  ASSERT_EQ(Work("REJECT"), 0);
  ASSERT_EQ(Work("ACCEPT"), 1);
  const std::vector<QueueWatch::Sample> samples = NextSamples();
  ASSERT_EQ(samples.size(), 1u);
  EXPECT_EQ(samples[0].queue, "mail");
  EXPECT_TRUE(samples[0].is_whole);
  EXPECT_EQ(samples[0].counts.waiting, 2);
  EXPECT_EQ(samples[0].counts.dead, 1);
  const std::string before = StoredStateOf(broker_);
  EXPECT_GE(NextSamples().at(0).counts.oldest_age_ms, samples[0].counts.oldest_age_ms + 14'000);
  EXPECT_EQ(StoredStateOf(broker_), before);
  ASSERT_TRUE(Call(&Admin::DeleteQueue, "queue: 'mail'").ok());
  EXPECT_THAT(NextSamples(), IsEmpty());
}

TEST_F(QueueAdminTest, StuckDeadLettersShowInTheHealthAndNeedNoWorkerAfterARestart) {
  const auto health = [&] {
    ServiceContext context = broker_.node().context();
    StorageTrouble trouble;
    AddStuckDeadLetters(NextSamples(), SimBroker::kSelf, &trouble);
    context.own_trouble = [&] { return trouble; };
    const auto report = broker_.Await<HealthReport>(
        [&](auto reply) { CheckHealth(context, {}, std::move(reply)); });
    for (const HealthFinding& finding : report.value().findings) {
      if (finding.kind == HealthKind::kDeadLettersStuck) return finding.message;
    }
    return std::string();
  };
  ASSERT_EQ(Create(kMail), "OK");
  ASSERT_TRUE(broker_.DeleteTopic("dlq.mail").ok());
  ASSERT_EQ(Work("REJECT"), 0);
  EXPECT_THAT(health(), HasSubstr("queue 'mail'"));
  EXPECT_TRUE(Mail().partitions(0).has_dead_letter_error());
  Deny(Operation::kDescribe, Resource::kTopic, "jobs");
  EXPECT_EQ(health(), "Some queues can't write their dead letters.");
  broker_.authorizer.denies = nullptr;

  broker_.Kill();
  ASSERT_TRUE(broker_.Start().ok());
  ASSERT_TRUE(
      broker_.CreateTopic("dlq.mail", 1, {{"errors.deadletterqueue.group.enable", "true"}}).ok());
  NextSamples();
  EXPECT_EQ(broker_.Fetch("dlq.mail", 0).value().records_size(), 1);
  EXPECT_EQ(health(), "");
}

TEST_F(QueueAdminTest, AStreamEndsWithTheRightToADeliveryThatItHasResumed) {
  ASSERT_TRUE(broker_.CreateTopic("other").ok());
  ASSERT_EQ(Create(kMail), "OK");
  const v1::PullResponse pulled = Call(&Admin::Pull, "queue: 'mail' max_wait_ms: 5000").value();
  ASSERT_EQ(pulled.deliveries_size(), 1);
  const auto writer = std::make_shared<TestWriter<v1::ReceiveResponse>>();
  const auto session = broker_.node().handlers().queues->Receive({}, writer);
  session->OnMessage(Parsed<v1::ReceiveRequest>(
      Cat("open { queue: 'mail' topics: 'other' resumes: true held { receipt: '",
          pulled.deliveries(0).receipt(), "' } }")));
  broker_.world.RunFor(std::chrono::seconds(10));
  ASSERT_FALSE(writer->finished.has_value()) << *writer->finished;
  Deny(Operation::kRead, Resource::kTopic, "jobs");
  broker_.world.RunFor(std::chrono::seconds(3));
  EXPECT_TRUE(absl::IsPermissionDenied(writer->finished.value_or(absl::OkStatus())));
}

}  // namespace
}  // namespace catamaran::broker
