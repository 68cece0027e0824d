// Runs the scripts in tests/broker/coordinator/group/testdata: each line is a command to one
// coordinator; the text below "----" is what it stored and answered. CATAMARAN_REWRITE=1 rewrites
// the files: read the diff.
#include "broker/coordinator/group/coordinator.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <map>
#include <sstream>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/error.h"
#include "tests/broker/coordinator/group/topics.h"

namespace catamaran::broker {
namespace {

constexpr int64_t kDay = 86'400'000;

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

 private:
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
    static constexpr const char* kNames[] = {"mark", "offset", "group", "member", "assignment"};
    std::string text = absl::StrCat("  store ", kNames[static_cast<size_t>(key.type)]);
    if (key.type == GroupRecordType::kOffset) {
      absl::StrAppend(&text, " ", NameOf(key.partition));
    } else if (!key.member.empty()) {
      absl::StrAppend(&text, " ", key.member);
    }
    if (key.type == GroupRecordType::kMark) return text;
    if (!value.has_value()) return text + " gone";
    if (const auto* offset = std::get_if<StoredOffset>(&*(*parsed)->value)) {
      absl::StrAppend(&text, " ", offset->offset.value());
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
    coordinator_->Heartbeat(std::move(command), Now());
  }

  void Commit() {
    CommitCommand command;
    command.group = "g";
    command.member_id = Text("member");
    command.member_epoch = Int("epoch");
    command.sequence = Int("sequence");
    command.offsets = Offsets();
    command.reply = [this](const absl::StatusOr<std::vector<absl::Status>>& answer) {
      if (!answer.ok()) return Say("commit: " + Outcome(answer.status()));
      std::vector<std::string> outcomes;
      for (const absl::Status& status : *answer) outcomes.push_back(Outcome(status));
      Say("commit: " + absl::StrJoin(outcomes, " "));
    };
    coordinator_->Commit(std::move(command), Now());
  }

  void Fetch() {
    FetchOffsetsCommand command;
    command.group = "g";
    if (!words_.empty()) command.partitions = Partitions(words_[0]);
    command.reply = [this](const absl::StatusOr<PartitionOffsets>& answer) {
      std::set<std::string> found;
      for (const auto& [partition, offset] : *answer) {
        found.insert(absl::StrCat(NameOf(partition), "@", offset.offset.value()));
      }
      Say(found.empty() ? "no positions" : "positions: " + absl::StrJoin(found, " "));
    };
    coordinator_->FetchOffsets(std::move(command));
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
    coordinator_->AlterOffsets(std::move(command), Now());
  }

  void Delete() {
    DeleteGroupCommand command;
    command.group = "g";
    command.reply = [this](const absl::StatusOr<bool>& answer) {
      Say("delete: " + Outcome(answer.status()));
    };
    coordinator_->DeleteGroup(std::move(command));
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
    coordinator_->Describe(std::move(command), Now());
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
    if (verb == "fetch") return Fetch();
    if (verb == "alter") return Alter();
    if (verb == "delete") return Delete();
    if (verb == "describe") return DescribeGroup();
    if (verb == "restart") {
      coordinator_->Close(absl::UnavailableError("gone"));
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

void RunScript(const std::filesystem::path& path) {
  SCOPED_TRACE(path.filename());
  std::ifstream file(path);
  GroupScript script;
  std::string text;
  std::string expected;
  std::string got;
  bool in_answer = false;
  for (std::string line; std::getline(file, line);) {
    expected += line + "\n";
    if (line.empty()) in_answer = false;
    if (in_answer) continue;
    text += line + "\n";
    if (line == "----") {
      in_answer = true;
      text += std::exchange(got, "");
    } else if (!line.empty() && line[0] != '#') {
      got += script.Run(line);
    }
  }
  if (std::getenv("CATAMARAN_REWRITE") != nullptr) {
    std::ofstream(path) << text;
  } else {
    EXPECT_EQ(text, expected);
  }
}

TEST(CoordinatorTest, AGroupHasOnlySoManyPatterns) {
  GroupScript script;
  script.Run("create t partitions=1");
  const auto join = [&](size_t member, size_t pattern) {
    return script.Run(absl::StrCat("join m", member, " pattern=t", pattern, ".*"));
  };
  for (size_t i = 0; i < kPatternsPerGroupMax; ++i) {
    EXPECT_FALSE(absl::StrContains(join(i, i), "LIMIT_EXCEEDED"));
  }
  EXPECT_TRUE(absl::StrContains(join(1'000, 1'000), "LIMIT_EXCEEDED"));
  EXPECT_FALSE(absl::StrContains(join(1'000, 0), "LIMIT_EXCEEDED"));
}

TEST(CoordinatorTest, AGroupNamesOnlySoManyTopics) {
  GroupScript script;
  script.Run("create t partitions=1");
  const auto join = [&](size_t member, size_t topics) {
    std::string names = "t";
    for (size_t i = 1; i < topics; ++i) absl::StrAppend(&names, ",t", i);
    return script.Run(absl::StrCat("join m", member, " topics=", names));
  };
  constexpr size_t kMembers = kSubscribedTopicsPerGroupMax / kSubscribedTopicsMax;
  for (size_t i = 0; i < kMembers; ++i) {
    EXPECT_FALSE(absl::StrContains(join(i, kSubscribedTopicsMax), "LIMIT_EXCEEDED"));
  }
  EXPECT_TRUE(absl::StrContains(join(kMembers, 1), "LIMIT_EXCEEDED"));
  EXPECT_FALSE(absl::StrContains(join(0, kSubscribedTopicsMax), "LIMIT_EXCEEDED")) << "as before";
  EXPECT_FALSE(absl::StrContains(join(0, 1), "LIMIT_EXCEEDED"));
  EXPECT_FALSE(absl::StrContains(join(kMembers, 1), "LIMIT_EXCEEDED"));
}

TEST(CoordinatorTest, PositionsTakeOnlySoMuchMemory) {
  GroupScript script({.position_bytes_max = 2 * PositionBytes({})});
  const auto says = [&](const std::string& line, const char* expected) {
    const std::string answer = script.Run(line);
    EXPECT_TRUE(absl::StrContains(answer, expected)) << line << ":\n" << answer;
  };
  script.Run("create t partitions=3");
  says("commit t:0@1 t:1@1 t:2@1", "commit: ok ok LIMIT_EXCEEDED");
  says("commit t:0@2 t:1@2", "commit: ok ok");
  says("alter t:1@3 t:2@3", "alter: LIMIT_EXCEEDED");
  says("fetch", "positions: t:0@2 t:1@2");
  script.Run("restart");
  says("commit t:2@1", "commit: LIMIT_EXCEEDED");
  says("alter remove=t:0", "alter: ok");
  says("commit t:2@1", "commit: ok");
  script.Run("drop t");
  script.Run("create u partitions=2");
  says("commit u:0@1 u:1@1", "commit: ok ok");
}

bool Says(GroupScript& script, const std::string& line, const char* expected) {
  return absl::StrContains(script.Run(line), expected);
}

TEST(CoordinatorTest, NothingExpiresWithoutAConfirmedClock) {
  GroupScript script({.offsets_retention = std::chrono::minutes(5)});
  script.Run("create t partitions=1");
  script.Run("commit t:0@1");
  // Another broker coordinates, a month ahead of time.
  script.Run("clock ahead_days=30");
  script.Run("restart");
  script.Run("wait seconds=600");
  EXPECT_TRUE(Says(script, "fetch", "t:0@1"));
  // Ahead is confirmed by an operator, say.
  script.Run("clock ahead_days=30 confirmed");
  script.Run("wait seconds=61");
  EXPECT_TRUE(Says(script, "fetch", "no positions"));
}

// What a broker stored whose clock was a month late is as young with one that is right.
TEST(CoordinatorTest, WhatALateClockStampedIsAsYoungAsItWas) {
  for (const bool has_members : {false, true}) {
    GroupScript script({.offsets_retention = std::chrono::minutes(5)});
    script.Run("create t partitions=1");
    script.Run("clock ahead_days=-30");
    script.Run("restart");
    if (has_members) {
      script.Run("join m topics=t");
      script.Run("commit member=m epoch=2 t:0@1");
      script.Run("leave m");
    } else {
      script.Run("commit t:0@1");
    }
    script.Run("clock confirmed");
    script.Run("restart");
    script.Run("wait seconds=301");
    EXPECT_TRUE(Says(script, "fetch", "t:0@1")) << has_members;
    script.Run("wait seconds=60");
    EXPECT_TRUE(Says(script, "fetch", "no positions")) << has_members;
  }
}

TEST(CoordinatorTest, DoesAsTheScriptsSay) {
  int scripts = 0;
  for (const auto& entry :
       std::filesystem::directory_iterator("tests/broker/coordinator/group/testdata")) {
    RunScript(entry.path());
    ++scripts;
  }
  EXPECT_GE(scripts, 5);
}

}  // namespace
}  // namespace catamaran::broker
