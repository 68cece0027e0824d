// Drives one coordinator with lines of text, and returns what it stored and answered.
#pragma once

#include <gtest/gtest.h>

#include <map>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/error.h"
#include "broker/coordinator/group/coordinator.h"
#include "broker/coordinator/rules/old_connection.h"
#include "tests/broker/coordinator/group/topics.h"

namespace catamaran::broker {

class GroupScript {
 public:
  explicit GroupScript(GroupOptions options = {}) : options_(options) { Load(); }

  std::string Run(const std::string& line) {
    std::vector<std::string> words = absl::StrSplit(line, ' ', absl::SkipEmpty());
    words_.assign(words.begin() + 1, words.end());
    arguments_.clear();
    for (const std::string& word : words_) {
      std::vector<std::string> pair = absl::StrSplit(word, absl::MaxSplits('=', 1));
      arguments_[pair[0]] = pair.size() == 2 ? pair[1] : "";
    }
    transcript_.clear();
    Dispatch(words[0]);
    Flush();
    coordinator_->CheckInvariants();
    return transcript_.empty() ? "ok\n" : transcript_;
  }

  const GroupCoordinator& core() const { return *coordinator_; }

 private:
  static constexpr int64_t kDay = 86'400'000;

  Times Now() const {
    const TimestampMs wall(kDay * 1'000 + now_.since_start / std::chrono::milliseconds(1));
    return {now_, wall + clock_ahead_ms_, clock_confirmed_};
  }
  bool Has(const std::string& name) const { return arguments_.contains(name); }
  std::string Text(const std::string& name) const {
    const auto it = arguments_.find(name);
    return it == arguments_.end() ? "" : it->second;
  }
  int32_t Int(const std::string& name, int32_t otherwise = 0) const {
    int32_t value = otherwise;
    if (Has(name)) {
      EXPECT_TRUE(absl::SimpleAtoi(Text(name), &value)) << Text(name);
    }
    return value;
  }
  void Say(const std::string& line) { absl::StrAppend(&transcript_, line, "\n"); }

  // "t:0,1" <-> partitions.
  TopicPartitionId Partition(const std::string& text) const {
    const std::vector<std::string> pair = absl::StrSplit(text, ':');
    int32_t index = 0;
    EXPECT_TRUE(absl::SimpleAtoi(pair.at(1), &index)) << text;
    return {topic_ids_.at(pair[0]), PartitionIndex(index)};
  }
  PartitionSet Partitions(const std::string& text) const {
    PartitionSet set;
    for (const auto& word : absl::StrSplit(text, ',', absl::SkipEmpty())) {
      set.push_back(Partition(std::string(word)));
    }
    std::sort(set.begin(), set.end());
    return set;
  }
  std::string NameOf(const TopicPartitionId& partition) const {
    for (const auto& [name, id] : topic_ids_) {
      if (id == partition.topic) return absl::StrCat(name, ":", partition.partition.value());
    }
    return "?";
  }
  std::string Names(const PartitionSet& set) const {
    std::set<std::string> names;
    for (const TopicPartitionId& partition : set) names.insert(NameOf(partition));
    return absl::StrCat("[", absl::StrJoin(names, " "), "]");
  }
  PartitionOffsets Offsets() const {
    PartitionOffsets offsets;
    for (const std::string& word : words_) {
      const std::vector<std::string> pair = absl::StrSplit(word, '@');
      if (pair.size() != 2) continue;
      StoredOffset offset;
      int64_t value = 0;
      EXPECT_TRUE(absl::SimpleAtoi(pair[1], &value)) << word;
      offset.offset = Offset(value);
      offsets.emplace_back(Partition(pair[0]), offset);
    }
    return offsets;
  }
  static std::string Outcome(const absl::Status& status) {
    if (IsOldConnection(status)) return "old connection";
    if (const int64_t at = NumberIn(status, "committed_offset"); at >= 0) {
      return absl::StrCat(std::string(ReasonName(ReasonOf(status))), " at ", at);
    }
    return status.ok() ? "ok" : std::string(ReasonName(ReasonOf(status)));
  }

  void Load() {
    coordinator_ = std::make_unique<GroupCoordinator>(options_);
    for (const GroupLogRecord& record : log_) {
      std::optional<std::string_view> value;
      if (record.value.has_value()) value = *record.value;
      const absl::Status status = coordinator_->Replay(record.key, value);
      EXPECT_TRUE(status.ok()) << status;
    }
    coordinator_->FinishLoading(topics_.image(), Now());
  }

  void Flush() {
    GroupCoordinator::Output output = coordinator_->TakeOutput(Now());
    for (const GroupLogRecord& record : output.records) {
      Say(Describe(record));
      log_.push_back(record);
    }
    for (auto& answer : output.answers) answer(absl::OkStatus());
  }

  std::string Describe(const GroupLogRecord& record) const {
    std::optional<std::string_view> value;
    if (record.value.has_value()) value = *record.value;
    const auto parsed = ParseGroupRecord(record.key, value);
    if (!parsed.ok()) return parsed.status().ToString();
    const GroupRecordKey& key = (*parsed)->key;
    static const std::map<int, const char*> kNames = {
        {0, "mark"},     {1, "offset"},          {2, "group"},    {3, "member"}, {4, "assignment"},
        {10, "classic"}, {11, "classic-member"}, {12, "pending"}, {13, "ended"}};
    std::string text = absl::StrCat("  store ", kNames.at(static_cast<int>(key.type)));
    if (!key.partition.topic.uuid.is_nil()) absl::StrAppend(&text, " ", NameOf(key.partition));
    if (!key.member.empty()) absl::StrAppend(&text, " ", key.member);
    if (key.producer != kNoProducerId) absl::StrAppend(&text, " producer=", key.producer.value());
    if (key.type == GroupRecordType::kMark) return text;
    if (!value.has_value()) return text + " gone";
    if (const auto* offset = std::get_if<StoredOffset>(&*(*parsed)->value)) {
      absl::StrAppend(&text, " ", offset->offset.value());
    } else if (const auto* pending = std::get_if<PendingOffset>(&*(*parsed)->value)) {
      absl::StrAppend(&text, " ", pending->offset.offset.value());
    } else if (const auto* ended = std::get_if<EndedValue>(&*(*parsed)->value)) {
      absl::StrAppend(&text, " ", ended->number.value());
    } else if (const auto* group = std::get_if<GroupValue>(&*(*parsed)->value)) {
      absl::StrAppend(&text, " epoch=", group->epoch.value());
    } else if (const auto* has = std::get_if<AssignmentValue>(&*(*parsed)->value)) {
      absl::StrAppend(&text, " epoch=", has->epoch.value(), " ",
                      Names(PartitionsOf(has->assigned)));
      if (!has->revoking.empty()) {
        absl::StrAppend(&text, " revoking ", Names(PartitionsOf(has->revoking)));
      }
    }
    return text;
  }

  void Heartbeat(int32_t epoch) {
    HeartbeatCommand command;
    command.group = "g";
    command.member_id = words_.at(0);
    command.member_epoch = epoch;
    if (Has("topics") || Has("pattern")) {
      Subscription wants;
      wants.topics = absl::StrSplit(Text("topics"), ',', absl::SkipEmpty());
      wants.topic_pattern = Text("pattern");
      wants.instance_id = Text("instance");
      wants.session_timeout = std::chrono::seconds(Int("session", 10));
      if (Has("range")) wants.assignor = AssignorKind::kRange;
      command.subscription = wants;
    }
    if (Has("owned")) command.owned = Partitions(Text("owned"));
    command.max_wait = std::chrono::milliseconds(Int("wait"));
    command.reply = [this, id = words_[0]](const absl::StatusOr<HeartbeatAnswer>& answer) {
      if (!answer.ok()) return Say(absl::StrCat(id, ": ", Outcome(answer.status())));
      std::string text = absl::StrCat(id, ": epoch ", answer->epoch.value());
      if (answer->assignment.has_value()) absl::StrAppend(&text, " ", Names(*answer->assignment));
      Say(text);
    };
    coordinator_->Handle(std::move(command), Now());
  }

  void JoinClassic() {
    ClassicJoinCommand command{.group = "g", .fresh_id = words_.at(0), .protocol_type = "any"};
    command.profile.session_timeout = command.profile.rebalance_timeout = std::chrono::seconds(10);
    command.profile.protocols = {{"range", ""}};
    command.reply = [this](const absl::StatusOr<ClassicJoinAnswer>& answer) {
      if (answer.ok()) Say(absl::StrCat(answer->member_id, ": generation ", answer->generation));
    };
    coordinator_->Handle(std::move(command), Now());
  }

  CommitTransaction Transaction() const {
    CommitTransaction transaction{{ProducerId(Int("producer")), ProducerEpoch(0)},
                                  TransactionNumber(Int("number"))};
    if (Has("connection")) transaction.connected_at = {std::chrono::seconds(Int("connection"))};
    for (const auto& first : absl::StrSplit(Text("first"), ',', absl::SkipEmpty())) {
      transaction.first_offsets.emplace_back(std::stoi(std::string(first)));
    }
    return transaction;
  }

  void End() {
    coordinator_->Handle(EndInGroupCommand{"g", ProducerId(Int("producer")),
                                           TransactionNumber(Int("number")), Has("commit"),
                                           [this](const absl::StatusOr<bool>& had) {
                                             Say(*had ? "end: had offsets" : "end: had none");
                                           }},
                         Now());
  }

  void ListPending() {
    std::vector<std::string> all;
    for (const auto& [group, producer, number] : coordinator_->PendingTransactions()) {
      all.push_back(absl::StrCat(group, " ", producer.id.value(), "#", number.value()));
    }
    Say("pending: " + absl::StrJoin(all, ", "));
  }

  void Commit() {
    CommitCommand command;
    command.group = "g";
    command.member_id = Text("member");
    command.member_epoch = Int("epoch");
    command.sequence = Int("sequence");
    if (Has("producer")) command.transaction = Transaction();
    command.offsets = Offsets();
    command.reply = [this](const absl::StatusOr<std::vector<absl::Status>>& answer) {
      if (!answer.ok()) return Say("commit: " + Outcome(answer.status()));
      std::vector<std::string> outcomes;
      for (const absl::Status& status : *answer) outcomes.push_back(Outcome(status));
      Say("commit: " + absl::StrJoin(outcomes, " "));
    };
    coordinator_->Handle(std::move(command), Now());
  }

  void Fetch() {
    FetchOffsetsCommand command;
    command.group = "g";
    if (Has("mark")) command.if_pending = FetchOffsetsCommand::IfPending::kMark;
    if (Has("wait")) command.if_pending = FetchOffsetsCommand::IfPending::kWait;
    if (words_.size() > size_t{Has("mark") || Has("wait")})
      command.partitions = Partitions(words_[0]);
    command.reply = [this](const absl::StatusOr<PartitionOffsets>& answer) {
      if (!answer.ok()) {
        return Say(absl::StrCat("fetch: ", Outcome(answer.status()), " in ",
                                NumberIn(answer.status(), "partition")));
      }
      std::set<std::string> found;
      for (const auto& [partition, offset] : *answer) {
        found.insert(absl::StrCat(NameOf(partition), "@", offset.offset.value()));
      }
      Say(found.empty() ? "no positions" : "positions: " + absl::StrJoin(found, " "));
    };
    coordinator_->Handle(std::move(command), Now());
  }

  void Alter() {
    AlterOffsetsCommand command;
    command.group = "g";
    command.offsets = Offsets();
    command.removals = Partitions(Text("remove"));
    command.fence_members = Has("fence");
    command.reply = [this](const absl::StatusOr<bool>& answer) {
      Say("alter: " + Outcome(answer.status()));
    };
    coordinator_->Handle(std::move(command), Now());
  }

  void Delete() {
    DeleteGroupCommand command;
    command.group = "g";
    command.reply = [this](const absl::StatusOr<bool>& answer) {
      Say("delete: " + Outcome(answer.status()));
    };
    coordinator_->Handle(std::move(command), Now());
  }

  void DescribeGroup() {
    DescribeGroupCommand command;
    command.group = "g";
    command.reply = [this](const absl::StatusOr<GroupDescription>& answer) {
      if (!answer.ok()) return Say("describe: " + Outcome(answer.status()));
      static constexpr const char* kPhases[] = {"empty", "reconciling", "stable"};
      Say(absl::StrCat("describe: ", kPhases[static_cast<size_t>(answer->summary.phase)], " epoch ",
                       answer->epoch.value()));
      for (const MemberDescription& member : answer->members) {
        Say(absl::StrCat("  ", member.id, " owns ", Names(member.owned), " of ",
                         Names(member.target)));
      }
    };
    coordinator_->Handle(std::move(command), Now());
  }

  void ChangeTopic(const std::string& verb) {
    std::vector<TopicId> removed;
    const std::string& name = words_.at(0);
    if (verb == "create") {
      topic_ids_[name] = topics_.Create(name, Int("partitions", 1));
    } else if (verb == "grow") {
      topics_.Grow(name, Int("partitions"));
    } else {
      removed.push_back(topic_ids_.at(name));
      topics_.Delete(name);
    }
    coordinator_->SetTopics(topics_.image(), removed);
  }

  void Dispatch(const std::string& verb) {
    if (verb == "clock") {
      clock_ahead_ms_ = Int("ahead_days") * kDay;
      clock_confirmed_ = Has("confirmed");
      return;
    }
    if (verb == "create" || verb == "grow" || verb == "drop") return ChangeTopic(verb);
    if (verb == "join") return Heartbeat(kJoinEpoch);
    if (verb == "beat") return Heartbeat(Int("epoch"));
    if (verb == "leave") return Heartbeat(Has("for-now") ? kLeaveForNowEpoch : kLeaveEpoch);
    if (verb == "commit") return Commit();
    if (verb == "classic-join") return JoinClassic();
    if (verb == "end") return End();
    if (verb == "pending") return ListPending();
    if (verb == "delete-offsets") {
      return coordinator_->Handle(
          DeleteOffsetsCommand{"g", Partitions(words_.at(0)), [](const auto&) {}}, Now());
    }
    if (verb == "fetch") return Fetch();
    if (verb == "alter") return Alter();
    if (verb == "delete") return Delete();
    if (verb == "describe") return DescribeGroup();
    if (verb == "restart") {
      coordinator_->Close(absl::UnavailableError("gone"));
      log_.resize(log_.size() - static_cast<size_t>(Int("lost")));
      return Load();
    }
    // As a broker does: often, so that no time counts as one in which nobody was heard.
    ASSERT_EQ(verb, "wait");
    for (int32_t i = 0; i < Int("seconds") * 10; ++i) {
      now_ = now_ + std::chrono::milliseconds(100);
      coordinator_->Tick(Now());
      Flush();
    }
  }

  const GroupOptions options_;
  TestTopics topics_;
  std::map<std::string, TopicId> topic_ids_;
  std::unique_ptr<GroupCoordinator> coordinator_;
  std::vector<GroupLogRecord> log_;
  MonotonicTime now_{std::chrono::seconds(1)};
  std::vector<std::string> words_;
  std::map<std::string, std::string> arguments_;
  std::string transcript_;
  int64_t clock_ahead_ms_ = 0;
  bool clock_confirmed_ = true;
};

}  // namespace catamaran::broker
