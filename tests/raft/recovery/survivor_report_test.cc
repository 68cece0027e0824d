// What a store says of itself, and its text: the example of docs/formats.md, round trips, mangled
// texts, limits.
#include "raft/recovery/survivor_report.h"

#include <fstream>

#include "absl/strings/str_cat.h"
#include "base/crc32c.h"
#include "base/error.h"
#include "gtest/gtest.h"
#include "raft/core/encoding.h"
#include "tests/raft/store/sim_store.h"
#include "tests/raft/store/store_values.h"

namespace catamaran::raft {
namespace {

std::string ExampleText() {
  std::ifstream file("docs/formats.md");
  EXPECT_TRUE(file.good()) << "run from the project's root";
  std::string text;
  bool inside = false;
  for (std::string line; std::getline(file, line);) {
    if (inside && line == "```") break;
    if (inside) absl::StrAppend(&text, line, "\n");
    if (line == "```text quorum-report") inside = true;
  }
  return text;
}

DirectoryId DirectoryOf(const std::string& text) { return DirectoryId{*Uuid::FromString(text)}; }

SurvivorReport ExampleReport() {
  const ReplicaId one{BrokerId(1), DirectoryOf("ffeeddcc-bbaa-4998-8776-655443322110")};
  const ReplicaId two{BrokerId(2), DirectoryOf("5f1e7c1a-0f4b-4c7e-9a51-3d2b8e6f7a90")};
  const ReplicaId three{BrokerId(3), DirectoryOf("1b9d6bcd-bbfd-4b2d-9b5d-ab8dfbbd4bed")};
  const ReplicaId four{BrokerId(4), DirectoryOf("0c0ffee0-1234-4abc-8def-0123456789ab")};
  SurvivorReport report;
  report.cluster = ClusterId{*Uuid::FromString("00112233-4455-4677-8899-aabbccddeeff")};
  report.replica = one;
  report.start_counter = 8;
  report.hard_state = {Term(7), two};
  report.base = {Term(4), LogIndex(900)};
  report.last = {Term(7), LogIndex(1234)};
  report.snapshot = LogPosition{Term(5), LogIndex(1000)};
  report.terms = {{Term(4), LogIndex(901)}, {Term(5), LogIndex(950)}, {Term(7), LogIndex(1200)}};
  report.committed = LogIndex(1000);
  report.membership_index = LogIndex(700);
  report.membership.voters = {{one, {"mq-1.example.org:7402"}},
                              {two, {"mq-2.example.org:7402", "10.0.0.2:7402"}},
                              {three, {}}};
  report.membership.learners = {{four, {"a name with %"}}};
  report.seen = {{two, 11}, {three, 3}};
  return report;
}

// The reports of a store that goes through a life.
class StoreReport : public ::testing::Test {
 protected:
  StoreReport() : store_(*disk_.Open(TestIdentity(), true)) {}

  void Found(std::vector<Member> voters) {
    SnapshotMeta meta;
    meta.membership.voters = std::move(voters);
    ASSERT_TRUE(store_->BeginSnapshot(meta).ok());
    ASSERT_TRUE(store_->FinishSnapshot(meta.last).ok());
  }
  void Append(std::vector<Entry> entries) {
    LogWrite write;
    write.hard_state = HardState{entries.back().term, TestReplica(2)};
    write.entries = std::move(entries);
    ASSERT_TRUE(store_->Write(write).ok());
  }
  Entry MembershipEntry(int64_t term, int64_t index, std::vector<Member> voters) {
    Membership membership;
    membership.voters = std::move(voters);
    return MakeEntry(term, index, EncodeMembership(membership), EntryKind::kMembership);
  }
  SurvivorReport Report() {
    auto found = disk_.Inspect(TestIdentity());
    EXPECT_TRUE(found.ok());
    auto report = MakeReport(found->opened);
    EXPECT_TRUE(report.ok()) << report.status();
    const auto read = DecodeReport(EncodeReport(*report));
    EXPECT_TRUE(read.ok()) << read.status();
    EXPECT_EQ(*read, *report);
    return *report;
  }

  SimStoreDisk disk_{5};
  std::unique_ptr<LogStore> store_;
};

TEST_F(StoreReport, SaysWhatTheStoreHolds) {
  Found({{TestReplica(1), {}}, {TestReplica(2), {}}});
  Append({MakeEntry(3, 1, "a"), MakeEntry(3, 2, "b"), MakeEntry(5, 3, "c")});
  ASSERT_TRUE(store_->ObservePeer(TestReplica(2), 6).ok());
  ASSERT_TRUE(store_->ObservePeer(TestReplica(9), 4).ok());  // no voter: of no use
  ASSERT_TRUE(store_->ObservePeer(TestReplica(8), kShutOutStart).ok());
  const uint64_t before = disk_.StateHash();
  const SurvivorReport report = Report();
  EXPECT_EQ(disk_.StateHash(), before) << "Q1: reading changes nothing";
  EXPECT_EQ(report.cluster, TestCluster(1));
  EXPECT_EQ(report.replica, TestReplica(1));
  EXPECT_EQ(report.start_counter, 1u);
  EXPECT_EQ(report.hard_state, (HardState{Term(5), TestReplica(2)}));
  EXPECT_EQ(report.last, (LogPosition{Term(5), LogIndex(3)}));
  EXPECT_EQ(report.snapshot, LogPosition());
  EXPECT_EQ(report.terms,
            (std::vector<LogPosition>{{Term(3), LogIndex(1)}, {Term(5), LogIndex(3)}}));
  EXPECT_EQ(report.committed, kNoIndex);
  EXPECT_EQ(report.membership_index, kNoIndex);
  EXPECT_EQ(report.membership.voters.size(), 2u);
  EXPECT_EQ(report.seen,
            (std::map<ReplicaId, uint64_t>{{TestReplica(2), 6}, {TestReplica(8), kShutOutStart}}));
}

// A leader that changes the membership has committed an entry of its term, and the change before.
TEST_F(StoreReport, MembershipsTellWhatWasCommitted) {
  Found({{TestReplica(1), {}}});
  Append({MakeEntry(1, 1, "a"), MakeEntry(4, 2, "", EntryKind::kNoOp), MakeEntry(4, 3, "b")});
  EXPECT_EQ(Report().committed, kNoIndex);
  Append({MembershipEntry(4, 4, {{TestReplica(1), {}}, {TestReplica(2), {}}})});
  EXPECT_EQ(Report().committed, LogIndex(2));
  EXPECT_EQ(Report().membership_index, LogIndex(4));
  Append({MembershipEntry(4, 5, {{TestReplica(1), {}}})});
  EXPECT_EQ(Report().committed, LogIndex(4));
  EXPECT_EQ(Report().membership.voters.size(), 1u);
}

TEST_F(StoreReport, OfManyTermsTheNewest) {
  Found({{TestReplica(1), {}}});
  std::vector<Entry> entries;
  for (int64_t i = 1; i <= 200; ++i) entries.push_back(MakeEntry(i, i, "x"));
  Append(std::move(entries));
  const SurvivorReport report = Report();
  ASSERT_EQ(report.terms.size(), kReportTermsMax);
  EXPECT_EQ(report.terms.front(), (LogPosition{Term(137), LogIndex(137)}));
  EXPECT_EQ(report.terms.back(), (LogPosition{Term(200), LogIndex(200)}));
}

TEST(SurvivorReport, AStoreInNoClusterIsNoSurvivor) {
  SimStoreDisk disk(1);
  auto store = disk.Open({ClusterId(), TestReplica(1)}, true);
  EXPECT_EQ(ReasonOf(MakeReport((*store)->opened()).status()), Reason::kDirectoryMismatch);
}

// The text doesn't name who was removed: a store's own report must still be known as its own.
TEST(SurvivorReport, IsOfTheStoreThatOnceRemovedAMember) {
  SurvivorReport report = ExampleReport();
  report.membership.removed = {{BrokerId(9), DirectoryOf("0c0ffee0-1234-4abc-8def-0123456789aa")}};
  const auto read = DecodeReport(EncodeReport(report));
  ASSERT_TRUE(read.ok()) << read.status();
  EXPECT_TRUE(SameState(*read, report));
}

TEST(SurvivorReport, Example) {
  const std::string text = ExampleText();
  EXPECT_EQ(EncodeReport(ExampleReport()), text) << "docs/formats.md";
  const auto read = DecodeReport(text);
  ASSERT_TRUE(read.ok()) << read.status();
  EXPECT_EQ(*read, ExampleReport());
}

TEST(SurvivorReport, SurvivesAMailAndATerminal) {
  const std::string text = EncodeReport(ExampleReport());
  std::string mailed = "\r\n\n";
  for (const char c : text) absl::StrAppend(&mailed, c == '\n' ? "\r\n" : std::string(1, c));
  mailed += "\n\r\n";
  EXPECT_EQ(*DecodeReport(mailed), ExampleReport());
  EXPECT_EQ(*DecodeReport(text.substr(0, text.size() - 1)), ExampleReport()) << "no last newline";
}

TEST(SurvivorReport, EveryChangedByteIsFound) {
  const std::string text = EncodeReport(ExampleReport());
  for (size_t at = 0; at < text.size(); ++at) {
    for (const char other : {'0', '9', ' ', 'x', '\n'}) {
      if (text[at] == other || (other == '\n' && at + 1 == text.size())) continue;
      std::string changed = text;
      changed[at] = other;
      if (at + 1 == text.size() && other == ' ') continue;
      EXPECT_FALSE(DecodeReport(changed).ok()) << at << " " << other;
    }
  }
  for (size_t size = 0; size + 1 < text.size(); ++size) {
    EXPECT_FALSE(DecodeReport(text.substr(0, size)).ok()) << size;
  }
  EXPECT_FALSE(DecodeReport(text + text).ok());
  EXPECT_FALSE(DecodeReport("$ catamarand recover-quorum report\n" + text).ok());
}

// With a checksum that holds: what contradicts itself isn't taken either.
TEST(SurvivorReport, ContradictionsAreRefused) {
  const auto refused = [](const std::string& from, const std::string& to) {
    std::string text = EncodeReport(ExampleReport());
    text.resize(text.rfind("crc32c="));
    const size_t at = text.find(from);
    if (at == std::string::npos) return false;
    text.replace(at, from.size(), to);
    absl::StrAppend(&text, "crc32c=", absl::Hex(Crc32c(text), absl::kZeroPad8), "\n");
    const auto read = DecodeReport(text);
    return !read.ok() && ReasonOf(read.status()) == Reason::kInvalidArgument;
  };
  EXPECT_FALSE(refused("start_counter=8", "start_counter=9")) << "the method works";
  EXPECT_TRUE(refused("start_counter=8", "start_counter=0"));
  EXPECT_TRUE(refused("start_counter=8", "start_counter=08"));
  EXPECT_TRUE(refused("term=7", "term=6"));
  EXPECT_TRUE(refused("log_last=7/1234", "log_last=7/899"));
  EXPECT_TRUE(refused("snapshot=5/1000", "snapshot=none"));
  EXPECT_TRUE(refused("snapshot=5/1000", "snapshot=5/800"));
  EXPECT_TRUE(refused("term_start=5/950", "term_start=5/1200"));
  EXPECT_TRUE(refused("term_start=7/1200\n", ""));
  EXPECT_TRUE(refused("committed=1000", "committed=1235"));
  EXPECT_TRUE(refused("membership_index=700", "membership_index=1235"));
  EXPECT_TRUE(refused("cluster=00112233-4455-4677-8899-aabbccddeeff",
                      "cluster=00000000-0000-0000-0000-000000000000"));
  EXPECT_TRUE(refused("replica=1/", "replica=-1/"));
  EXPECT_TRUE(refused("voter=1/", "voter=3/")) << "not sorted";
  EXPECT_TRUE(refused("%25", "%2"));
  EXPECT_TRUE(refused("%25", "%61")) << "one way to write it";
  EXPECT_TRUE(refused("committed=", "vote=none\ncommitted="));
}

TEST(SurvivorReport, ANewerVersionSaysSo) {
  const std::string text = "catamaran-quorum-report 2\nand something else\n";
  EXPECT_EQ(ReasonOf(DecodeReport(text).status()), Reason::kUnsupportedVersion);
}

}  // namespace
}  // namespace catamaran::raft
