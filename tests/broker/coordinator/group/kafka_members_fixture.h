// A coordinator whose records are stored at once, the group "g", and the topic "t" with two
// partitions.
#pragma once

#include <gtest/gtest.h>

#include "broker/coordinator/group/consumer_protocol.h"
#include "broker/coordinator/group/coordinator.h"
#include "tests/broker/coordinator/group/topics.h"

namespace catamaran::broker {

class KafkaMembersTest : public testing::Test {
 protected:
  // An error until the answer has come.
  template <class Answer>
  using Later = std::shared_ptr<absl::StatusOr<Answer>>;

  KafkaMembersTest() { Load(); }

  void Load(GroupOptions options = {}) {
    core_ = std::make_unique<GroupCoordinator>(options);
    for (const GroupLogRecord& each : log_) ASSERT_TRUE(core_->Replay(each.key, each.value).ok());
    core_->FinishLoading(topics_.image(), now_);
    Flush();
  }
  void Flush() {
    GroupCoordinator::Output output = core_->TakeOutput(now_);
    log_.insert(log_.end(), output.records.begin(), output.records.end());
    for (auto& answer : output.answers) answer(absl::OkStatus());
    core_->CheckInvariants();
  }
  void Pass(int second_count) {
    for (int i = 0; i < second_count; ++i) {
      now_.mono = now_.mono + std::chrono::seconds(1);
      now_.wall = now_.wall + 1'000;
      core_->Tick(now_);
      Flush();
    }
  }
  template <class Answer>
  static Later<Answer> Catch(GroupReply<Answer>& reply) {
    const auto later = std::make_shared<absl::StatusOr<Answer>>();
    reply = [later](absl::StatusOr<Answer> answer) { *later = std::move(answer); };
    return later;
  }
  template <class Command>
  auto Ask(Command command) {
    command.group = "g";
    const auto later = Catch(command.reply);
    core_->Handle(std::move(command), now_);
    Flush();
    return later;
  }

  Later<ClassicJoinAnswer> Join(const std::string& id,
                                std::vector<ClassicProtocol> protocols = {{"p", ""}},
                                const std::string& instance = "") {
    return Ask(ClassicJoinCommand{.fresh_id = id,
                                  .protocol_type = kConsumerProtocolType,
                                  .profile = {.instance_id = instance,
                                              .session_timeout = std::chrono::seconds(45),
                                              .rebalance_timeout = std::chrono::seconds(5),
                                              .protocols = std::move(protocols)}});
  }
  Later<ClassicSyncAnswer> Sync(const std::string& id, const std::string& own = "") {
    return Ask(ClassicSyncCommand{.sender = {id, "", 1}, .assignments = {{id, own}}});
  }
  absl::Status Commit(const std::string& id, int32_t epoch, int64_t offset = 1) {
    const auto stored = *Ask(CommitCommand{
        .member_id = id, .member_epoch = epoch, .offsets = {{first_, {Offset(offset)}}}});
    return stored.ok() ? stored->front() : stored.status();
  }
  // Of the consumer protocol.
  HeartbeatAnswer Beat(const std::string& id, MemberEpoch epoch = MemberEpoch(0),
                       std::optional<PartitionSet> owned = std::nullopt) {
    return Ask(HeartbeatCommand{
                   .member_id = id,
                   .member_epoch = epoch.value(),
                   .subscription = Subscription{.topics = {epoch.value() == 0 ? "t" : "ignored"}},
                   .owned = std::move(owned),
                   .protocol = GroupProtocol::kKafkaConsumer,
                   .unchanged = {.topics = true}})
        ->value();
  }
  const Group& group() const { return core_->groups().at("g"); }

  TestTopics topics_;
  const TopicPartitionId first_{topics_.Create("t", 2), PartitionIndex(0)};
  Times now_{.wall = TimestampMs(1'000'000)};
  std::vector<GroupLogRecord> log_;
  std::unique_ptr<GroupCoordinator> core_;
};

}  // namespace catamaran::broker
