// A tiered topic whose cluster can be rolled back or copied.
#pragma once

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "broker/tier/histories.h"
#include "tests/sim/tier/fixture.h"

namespace catamaran::sim {

// The other history's records have another filler, so a reader that gets one fails the test. The
// checker can't follow metadata that goes back.
class TierHistoriesTest : public TieringFixture {
 protected:
  explicit TierHistoriesTest(int brokers = 1) : TieringFixture(brokers) {
    is_checked_ = false;
    Create({{"local.retention.ms", "1000"}}, brokers == 1 ? std::vector{1} : std::vector{1, 2, 3});
  }

  void StopAll() {
    for (const auto& each : brokers_) each->Die(SimBroker::Death::kProcessOnly);
    Run(1s);
  }
  void Restart() {
    StopAll();
    StartAll();
  }
  // A copy of the cluster does `what` with the same bucket, and the original continues afterwards.
  // That is a rollback, too. With a snapshot, the other side's first uploads have our history's id.
  void Fork(const std::function<void()>& what, bool is_snapshot = false) {
    if (!is_snapshot) StopAll();
    std::vector<SimBroker::DiskCopy> copies;
    for (const auto& each : brokers_) copies.push_back(each->CopyDisks());
    const auto ends = ends_;
    const std::vector<std::string> before = Keys();
    StartAll();
    filler_ = 'x';
    what();
    StopAll();
    for (const std::string& key : Keys()) {
      if (!absl::c_linear_search(before, key)) theirs_.insert(key);
    }
    for (size_t i = 0; i < brokers_.size(); ++i) brokers_[i]->PutBack(copies[i]);
    filler_ = ' ';
    ends_ = ends;
    StartAll();
  }
  // The other side reaches a higher epoch, and a higher revision.
  void ForkAndWrite(int records) {
    Fork([&] {
      Restart();
      Restart();
      WriteAndWait(records);
    });
  }
  void Confirm() {
    EXPECT_EQ(Call(&broker::TierApi::ConfirmBucket, {}).status(), absl::OkStatus());
    Run(12s);
  }

  static broker::tier::ObjectName NameOf(const std::string& key) {
    return broker::tier::ObjectName::Parse(key.substr(key.rfind('/') + 1)).value();
  }
  std::vector<std::string> OurKeys() {
    std::vector<std::string> keys = Keys();
    std::erase_if(keys, [this](const std::string& key) { return theirs_.contains(key); });
    return keys;
  }
  std::string IdOf(const std::string& key) {
    return broker::tier::HistoryId(NameOf(key).history());
  }
  // Starts a restore of "t" as "saved", and accepts all losses.
  absl::StatusOr<v1::RestoreTopicResponse> RestoreAsSaved(v1::RestoreTopicRequest request = {}) {
    request.set_topic("t");
    request.set_new_name("saved");
    v1::RestoreTopicResponse response;
    for (int i = 0; i < 100; ++i, Run(1s)) {
      const auto notes = response.notes();
      CATAMARAN_ASSIGN_OR_RETURN(response, Call(&broker::TierApi::RestoreTopic, request));
      response.mutable_notes()->MergeFrom(notes);
      const bool has_lost = !response.partitions().empty() && response.partitions(0).has_lost();
      request.set_accept_loss_revision(has_lost ? response.revision() : 0);
      if (!response.finished()) continue;
      topic_ = "saved";
      Run(2s);
      return response;
    }
    return absl::DeadlineExceededError("the restore doesn't end: " + response.ShortDebugString());
  }
  // Writes 20 records. One leader leaves orphans of them, and the next one commits its own upload.
  void WriteWithOrphans() {
    const std::string part = Cat("/0/", absl::Dec(ends_[0], absl::kZeroPad20));
    refuses_ = [part](const HttpCall& call) {
      return call.method == "GET" && absl::StrContains(KeyOf(call), part);
    };
    WriteAndWait(20);
    StopAll();
    refuses_ = [](const HttpCall&) { return false; };
    StartAll();
    Run(20s);
    ASSERT_EQ(State().end(), Offset(ends_[0]));
    ASSERT_NE(IdOf(Keys(part).at(0)), IdOf(Keys(part).back()));
  }
  void Purge() { Change(metadata::DeleteTopicCommand{.name = "t", .purge = true}); }

  std::set<std::string> theirs_;  // keys
};

}  // namespace catamaran::sim
