// Commands and answers come through the messages of members as they were.
#include "metadata/service/call_codec.h"

#include <optional>
#include <string>
#include <utility>

#include "base/error.h"
#include "gtest/gtest.h"
#include "metadata/service/member_calls.h"
#include "tests/metadata/metadata_fixture.h"

namespace catamaran::metadata {
namespace {

DecodedCall RoundTrip(const Command& command, const CommandOptions& options = {}) {
  const auto message = DecodeMetadataMessage(EncodeCall(77, command, options, raft::Term(3)));
  EXPECT_TRUE(message && message->has_call());
  EXPECT_EQ(message->call().id(), 77u);
  auto decoded = DecodeCall(message->call());
  EXPECT_TRUE(decoded.ok()) << decoded.status();
  return decoded.ok() ? *decoded : DecodedCall{};
}

absl::StatusOr<Answer> RoundTrip(const absl::StatusOr<Answer>& answer) {
  const auto message = DecodeMetadataMessage(EncodeReply(5, MetadataRevision(9), answer));
  EXPECT_TRUE(message && message->has_reply());
  EXPECT_EQ(message->reply().revision(), 9);
  return DecodeReply(message->reply());
}

TEST(CallCodec, CarriesTheTrashAndTheSettingsOfBrokers) {
  const TopicId id{Uuid::FromRandom(1, 9)};
  const auto deletion =
      std::get<DeleteTopicCommand>(RoundTrip(DeleteTopicCommand{"x", id, true, "User:a"}).command);
  EXPECT_EQ(std::tie(deletion.purge, deletion.principal), std::tuple(true, "User:a"));
  const auto back = std::get<UndeleteTopicCommand>(
      RoundTrip(UndeleteTopicCommand{"x", id, "y", true, "User:a", true}).command);
  EXPECT_EQ(
      std::tie(back.name, back.id, back.new_name, back.swap, back.principal, back.needs_deleter),
      std::tuple("x", id, "y", true, "User:a", true));
  const auto purge = std::get<PurgeTopicCommand>(
      RoundTrip(PurgeTopicCommand{"x", id, MetadataRevision(7)}).command);
  EXPECT_EQ(std::tie(purge.name, purge.id, purge.deletion),
            std::tuple("x", id, MetadataRevision(7)));
  const ConfigValues settings = {{"a", "1"}, {"b", ""}};
  const auto report = std::get<ReportSettingsCommand>(
      RoundTrip(ReportSettingsCommand{BrokerId(2), 5, settings}).command);
  EXPECT_EQ(std::tie(report.broker, report.epoch, report.settings),
            std::tuple(BrokerId(2), 5, settings));
  const auto trashed = std::get<TopicDeletedAnswer>(
      RoundTrip(absl::StatusOr<Answer>(TopicDeletedAnswer{id, 9, {BrokerId(3)}})).value());
  EXPECT_EQ(std::tie(trashed.id, trashed.kept_ms, trashed.filling),
            std::tuple(id, 9, std::vector{BrokerId(3)}));
}

TEST(CallCodec, CarriesEveryCommand) {
  CreateTopicCommand create = CreateTopic("cars", 7);
  create.replication_factor = 3;
  create.configs = {{"a", "1"}, {"b", ""}};
  create.internal = true;
  const DecodedCall call =
      RoundTrip(create, {.request_id = "r-1", .validate_only = true, .timeout = {}});
  const auto& created = std::get<CreateTopicCommand>(call.command);
  EXPECT_EQ(created.name, "cars");
  EXPECT_EQ(created.partition_count, 7);
  EXPECT_EQ(created.replication_factor, 3);
  EXPECT_EQ(created.configs, create.configs);
  EXPECT_TRUE(created.internal);
  EXPECT_EQ(call.options.request_id, "r-1");
  EXPECT_TRUE(call.options.validate_only);

  const TopicId id{Uuid::FromRandom(1, 9)};
  EXPECT_EQ(std::get<DeleteTopicCommand>(RoundTrip(DeleteTopicCommand{"x", id}).command).id, id);
  EXPECT_EQ(std::get<DeleteTopicCommand>(RoundTrip(DeleteTopicCommand{"x", {}}).command).id,
            std::nullopt);
  EXPECT_EQ(std::get<CreatePartitionsCommand>(RoundTrip(CreatePartitionsCommand{"x", 12}).command)
                .partition_count,
            12);

  UpdateTopicConfigCommand update{"x", {{"k", "v"}}, {"gone", "too"}, MetadataRevision(0)};
  const auto updated = std::get<UpdateTopicConfigCommand>(RoundTrip(update).command);
  EXPECT_EQ(updated.set, update.set);
  EXPECT_EQ(updated.remove, update.remove);
  EXPECT_EQ(updated.expected_version, update.expected_version);

  for (BrokerId broker : {kNoBroker, BrokerId(0)}) {
    UpdateConfigCommand settings{broker, {{"k", "v"}}, {"gone"}, MetadataRevision(3)};
    const auto set = std::get<UpdateConfigCommand>(RoundTrip(settings).command);
    EXPECT_EQ(set.broker, settings.broker);
    EXPECT_EQ(set.set, settings.set);
    EXPECT_EQ(set.remove, settings.remove);
    EXPECT_EQ(set.expected_version, settings.expected_version);
  }
  update.expected_version.reset();
  EXPECT_EQ(std::get<UpdateTopicConfigCommand>(RoundTrip(update).command).expected_version,
            std::nullopt);

  EXPECT_EQ(std::get<AllocateProducerIdsCommand>(
                RoundTrip(AllocateProducerIdsCommand{BrokerId(4)}).command)
                .broker,
            BrokerId(4));
  RegisterBrokerCommand registration;
  registration.broker = BrokerId(3);
  registration.directory = DirectoryId{Uuid::FromRandom(1, 2)};
  registration.incarnation = IncarnationId{Uuid::FromRandom(8, 9)};
  registration.address = "h:1";
  registration.endpoints = {{"http", "h:3"}, {"peer", "h:2"}};
  registration.feature_level_max = 7;
  registration.rack = "r";
  registration.cluster = TestCluster();
  const auto registered = std::get<RegisterBrokerCommand>(RoundTrip(registration).command);
  EXPECT_EQ(registered.broker, registration.broker);
  EXPECT_EQ(registered.directory, registration.directory);
  EXPECT_EQ(registered.address, registration.address);
  EXPECT_EQ(registered.rack, registration.rack);
  EXPECT_EQ(registered.incarnation, registration.incarnation);
  EXPECT_EQ(registered.endpoints, registration.endpoints);
  EXPECT_EQ(registered.feature_level_min, registration.feature_level_min);
  EXPECT_EQ(registered.feature_level_max, registration.feature_level_max);
  EXPECT_EQ(registered.cluster, registration.cluster);
  const auto fenced =
      std::get<FenceBrokerCommand>(RoundTrip(FenceBrokerCommand{BrokerId(3), 99, true}).command);
  EXPECT_EQ(fenced.broker, BrokerId(3));
  EXPECT_EQ(fenced.epoch, 99);
  EXPECT_TRUE(fenced.stopped_cleanly);
}

TEST(CallCodec, CarriesCommandsAboutBrokersAndLeaders) {
  const auto unfenced = std::get<UnfenceBrokerCommand>(
      RoundTrip(UnfenceBrokerCommand{BrokerId(3), 99, MetadataRevision(101)}).command);
  EXPECT_EQ(unfenced.broker, BrokerId(3));
  EXPECT_EQ(unfenced.epoch, 99);
  EXPECT_EQ(unfenced.revision, MetadataRevision(101));
  for (const std::optional<int64_t> epoch : {std::optional<int64_t>(), std::optional<int64_t>(0)}) {
    const auto drained = std::get<DrainBrokerCommand>(
        RoundTrip(DrainBrokerCommand{BrokerId(3), epoch, false}).command);
    EXPECT_EQ(drained.broker, BrokerId(3));
    EXPECT_EQ(drained.epoch, epoch);
    EXPECT_FALSE(drained.draining);
  }
  const auto elected = std::get<ElectLeadersCommand>(
      RoundTrip(ElectLeadersCommand{"cars", {PartitionIndex(4), PartitionIndex(1)}, true}).command);
  EXPECT_EQ(elected.topic, "cars");
  EXPECT_EQ(elected.partitions, (std::vector{PartitionIndex(4), PartitionIndex(1)}));
  EXPECT_TRUE(elected.unclean);
  AlterPartitionCommand alter;
  alter.broker = BrokerId(2);
  alter.epoch = 50;
  alter.partition = {TopicId{Uuid::FromRandom(1, 2)}, PartitionIndex(9)};
  alter.leader_epoch = LeaderEpoch(4);
  alter.partition_epoch = 17;
  alter.in_sync = {{BrokerId(2), 50}, {BrokerId(1), 51}};
  alter.lost = {BrokerId(3)};
  const auto altered = std::get<AlterPartitionCommand>(RoundTrip(alter).command);
  EXPECT_EQ(altered.broker, alter.broker);
  EXPECT_EQ(altered.epoch, alter.epoch);
  EXPECT_EQ(altered.partition, alter.partition);
  EXPECT_EQ(altered.leader_epoch, alter.leader_epoch);
  EXPECT_EQ(altered.partition_epoch, alter.partition_epoch);
  EXPECT_EQ(altered.lost, alter.lost);
  ASSERT_EQ(altered.in_sync.size(), 2u);
  EXPECT_EQ(altered.in_sync[1].broker, BrokerId(1));
  EXPECT_EQ(altered.in_sync[1].epoch, 51);
  ReportLogEndsCommand report{BrokerId(2), 50, {}};
  report.logs.push_back({alter.partition, LeaderEpoch(4), Offset(1'000)});
  const auto reported = std::get<ReportLogEndsCommand>(RoundTrip(report).command);
  EXPECT_EQ(reported.broker, BrokerId(2));
  EXPECT_EQ(reported.epoch, 50);
  ASSERT_EQ(reported.logs.size(), 1u);
  EXPECT_EQ(reported.logs[0].partition, alter.partition);
  EXPECT_EQ(reported.logs[0].last_epoch, LeaderEpoch(4));
  EXPECT_EQ(reported.logs[0].end, Offset(1'000));
  EXPECT_EQ(
      std::get<RaiseFeatureLevelCommand>(RoundTrip(RaiseFeatureLevelCommand{3}).command).level, 3);
  CreateTopicCommand create = CreateTopic("cars");
  create.assignments = {{BrokerId(1), BrokerId(2)}, {BrokerId(3)}};
  EXPECT_EQ(std::get<CreateTopicCommand>(RoundTrip(create).command).assignments,
            create.assignments);
}

TEST(CallCodec, CarriesWhatIsSet) {
  const ScopedConfigs configs{{{"a", "1"}, {"b", ""}}, MetadataRevision(12)};
  const auto answer = RoundTrip(absl::StatusOr<Answer>(ConfigAnswer{configs}));
  ASSERT_TRUE(answer.ok()) << answer.status();
  EXPECT_EQ(std::get<ConfigAnswer>(*answer).configs, configs);
}

TEST(CallCodec, CarriesHeartbeats) {
  const auto message =
      DecodeMetadataMessage(EncodeHeartbeat({BrokerId(3), 99, MetadataRevision(101)}));
  ASSERT_TRUE(message && message->has_heartbeat());
  const BrokerHeartbeat heartbeat = DecodeHeartbeat(message->heartbeat());
  EXPECT_EQ(heartbeat.broker, BrokerId(3));
  EXPECT_EQ(heartbeat.epoch, 99);
  EXPECT_EQ(heartbeat.revision, MetadataRevision(101));
}

TEST(CallCodec, CarriesEveryAnswerAndErrorsWhole) {
  Machine machine;
  machine.RegisterBroker(1);
  CreateTopicCommand create = CreateTopic("cars", 3);
  create.configs = {{"retention.ms", "77"}};
  const auto made = machine.Run(create);
  ASSERT_TRUE(made.ok()) << made.status();
  EXPECT_EQ(*TopicOf(RoundTrip(made)), *TopicOf(made));
  const TopicId id = TopicOf(made)->id;
  EXPECT_EQ(std::get<TopicDeletedAnswer>(*RoundTrip(Answer(TopicDeletedAnswer{id}))).id, id);
  const auto block =
      std::get<ProducerIdBlock>(*RoundTrip(Answer(ProducerIdBlock{ProducerId(5), 7})));
  EXPECT_EQ(block.first, ProducerId(5));
  EXPECT_EQ(block.count, 7);
  EXPECT_EQ(std::get<BrokerAnswer>(*RoundTrip(Answer(BrokerAnswer{42}))).epoch, 42);

  const absl::Status refusal = machine.Run(create).status();
  EXPECT_EQ(RoundTrip(refusal).status(), refusal);
  EXPECT_EQ(GetErrorDetail(RoundTrip(refusal).status())->metadata,
            GetErrorDetail(refusal)->metadata);
}

TEST(CallCodec, WhatCantBeReadIsTyped) {
  EXPECT_FALSE(DecodeMetadataMessage(Buffer::Copy("\xff\xff\xff")));
  EXPECT_EQ(ReasonOf(DecodeCall({}).status()), Reason::kUnsupportedVersion);
  internal::v1::MetadataCall call;
  call.mutable_delete_topic()->set_topic_id("short");
  EXPECT_EQ(ReasonOf(DecodeCall(call).status()), Reason::kInvalidArgument);
  call.mutable_register_broker()->set_directory_id("short");
  EXPECT_EQ(ReasonOf(DecodeCall(call).status()), Reason::kInvalidArgument);
  EXPECT_EQ(ReasonOf(DecodeReply({}).status()), Reason::kInvalidArgument);
  internal::v1::MetadataReply newer;
  newer.mutable_error()->set_reason("OF_A_LATER_VERSION");
  EXPECT_EQ(OutcomeOf(DecodeReply(newer).status()), Outcome::kUnknown);
}

// ---- calls ----

PendingCommand Pending(Command command, int deadline_ms) {
  PendingCommand pending;
  pending.command = std::move(command);
  pending.deadline = MonotonicTime() + std::chrono::milliseconds(deadline_ms);
  return pending;
}

TEST(OutgoingCalls, AreSentAgainUntilAnsweredUnderOneId) {
  OutgoingCalls calls{Random(1)};
  calls.Add(Pending(CreateTopic("a"), 10'000));
  std::vector<uint64_t> ids;
  std::vector<std::string> requests;
  const auto send = [&](Buffer bytes) {
    const auto message = DecodeMetadataMessage(bytes);
    ids.push_back(message->call().id());
    requests.push_back(message->call().request_id());
  };
  const MonotonicTime start;
  const raft::Term term(1);
  calls.SendDue(start, term, send);
  calls.SendDue(start + kCallResendAfter / 2, term, send);
  ASSERT_EQ(ids.size(), 1u);
  EXPECT_EQ(requests[0].size(), kRequestIdBytesMax) << "so that a retry makes it once";
  calls.SendDue(start + kCallResendAfter, term, send);
  calls.RetryNow();
  calls.SendDue(start + kCallResendAfter, term, send);
  ASSERT_EQ(ids.size(), 3u);
  EXPECT_EQ(ids[1], ids[0]);
  EXPECT_EQ(requests[2], requests[0]);
  EXPECT_FALSE(calls.Take(ids[0] + 1));
  auto taken = calls.Take(ids[0]);
  ASSERT_TRUE(taken);
  EXPECT_TRUE(taken->may_be_done);
  EXPECT_FALSE(calls.Take(ids[0])) << "a late second answer finds nothing";
}

TEST(OutgoingCalls, Expire) {
  OutgoingCalls calls{Random(1)};
  calls.Add(Pending(CreateTopic("a"), 10));
  calls.Add(Pending(CreateTopic("b"), 20));
  EXPECT_EQ(calls.TakeExpired(MonotonicTime() + std::chrono::milliseconds(9)).size(), 0u);
  EXPECT_EQ(calls.TakeExpired(MonotonicTime() + std::chrono::milliseconds(10)).size(), 1u);
  EXPECT_EQ(calls.TakeAll().size(), 1u);
}

TEST(IncomingCalls, RememberAnswersWithinBounds) {
  IncomingCalls calls;
  const raft::ReplicaId from{BrokerId(1), {}};
  const raft::ReplicaId other{BrokerId(2), {}};
  EXPECT_EQ(calls.Look({from, 1}), IncomingCalls::Seen::kNever);
  calls.Begin({from, 1});
  EXPECT_EQ(calls.Look({from, 1}), IncomingCalls::Seen::kInWork);
  EXPECT_EQ(calls.Look({other, 1}), IncomingCalls::Seen::kNever);
  calls.SetAnswer({from, 1}, Buffer::Copy("yes"));
  EXPECT_EQ(calls.Look({from, 1}), IncomingCalls::Seen::kAnswered);
  EXPECT_EQ(calls.AnswerOf({from, 1}).view(), "yes");
  calls.Begin({from, 2});
  calls.Forget({from, 2});
  EXPECT_EQ(calls.Look({from, 2}), IncomingCalls::Seen::kNever);
  for (uint64_t id = 10; id < 60; ++id) {
    calls.Begin({from, id});
    calls.SetAnswer({from, id}, Buffer::Copy(std::string(1 << 20, 'x')));
  }
  EXPECT_EQ(calls.Look({from, 1}), IncomingCalls::Seen::kNever) << "16 MiB of answers are kept";
  EXPECT_EQ(calls.Look({from, 59}), IncomingCalls::Seen::kAnswered);
  for (uint64_t id = 100; id < 3'100; ++id) calls.Begin({from, id});
  EXPECT_EQ(calls.Look({from, 59}), IncomingCalls::Seen::kNever) << "2,000 calls are kept";
}

}  // namespace
}  // namespace catamaran::metadata
