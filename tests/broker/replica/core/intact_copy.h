// Two replicas with ten committed batches, and ways to damage them.
#pragma once

#include "gtest/gtest.h"
#include "storage/segment/segment.h"
#include "tests/broker/replica/core/pair.h"
#include "tests/storage/log_harness.h"

namespace catamaran::broker {

class IntactCopyTest : public ::testing::Test {
 protected:
  // Both have committed the offsets 0 to 9, each in a batch of its own.
  IntactCopyTest() {
    config_.log.keeps_behind_breaks = true;
    pair_.Configure(config_);
    pair_.Admit();
    for (int i = 0; i < 6; ++i) pair_.Write("key" + std::to_string(i), "value");
    // In one round, so that no seal shows that one of them was synced.
    for (int i = 6; i < 10; ++i) pair_.Produce("key" + std::to_string(i), "value", [](auto) {});
    pair_.Run(1);
    pair_.Run(3);
    batch_bytes_ = pair_.disk(kFirst).Stat(path_)->size / 10;
  }
  void Rot(BrokerId id, uint64_t offset) {
    ASSERT_TRUE(pair_.disk(id).FlipBit(path_, (offset + 1) * batch_bytes_ - 3, 0));
    storage::DropCaches();
  }
  void Zero(BrokerId id, uint64_t from, uint64_t to) {
    const std::string zeros((to - from) * batch_bytes_, '\0');
    ASSERT_TRUE(pair_.disk(id).Damage(path_, from * batch_bytes_, zeros));
    storage::DropCaches();
  }
  void Shorten(BrokerId id, uint64_t end) {
    const auto file = pair_.disk(id).Open(path_, OpenMode::kReadWrite);
    ASSERT_TRUE((*file)->Truncate(end * batch_bytes_).ok());
  }
  void RemoveCheckpoints(BrokerId id) {
    for (std::string_view name : storage::kCheckpointFiles) {
      pair_.disk(id).Remove("t-0/" + std::string(name)).IgnoreError();
    }
  }
  // Nothing names the epochs within its holes then.
  void RemoveHistory(BrokerId id) {
    ASSERT_TRUE(pair_.disk(id).Remove("t-0/" + std::string(storage::kHistoryFile)).ok());
  }
  // The first has a gap at the offsets 6 and 7, and nothing shows that it had synced them.
  void RestartWithAGap(const std::function<void()>& meanwhile) {
    pair_.remembers = false;
    pair_.other_is_eligible = true;
    pair_.RestartBoth(config_, [&] {
      Zero(kFirst, 6, 8);
      for (BrokerId id : {kFirst, kSecond}) RemoveCheckpoints(id);
      meanwhile();
    });
  }
  // The offsets 10 and 11. The second stays eligible, and out of reach.
  void AppendOnlyToTheFirst() {
    pair_.Connect(false);
    for (const char* key : {"keyA", "keyB"}) {
      pair_.Produce(key, "value", [](auto) {});
      pair_.Run(1);
    }
    pair_.other_is_eligible = true;
  }
  // The segment with this text, also one that was set aside, and the place in it.
  std::optional<std::pair<std::string, size_t>> Find(BrokerId id, std::string_view text,
                                                     const std::string& folder = "") {
    const auto files = pair_.disk(id).List(folder);
    for (const FileInfo& file : *files) {
      const std::string path = folder.empty() ? file.name : folder + "/" + file.name;
      if (file.is_directory) {
        if (auto found = Find(id, text, path)) return found;
      } else if (path.ends_with(storage::kLogSuffix)) {
        const size_t at = ReadWholeFile(pair_.disk(id), path, 16 << 20)->find(text);
        if (at != std::string::npos) return std::pair(path, at);
      }
    }
    return std::nullopt;
  }
  bool Has(BrokerId id, std::string_view text) { return Find(id, text).has_value(); }
  absl::Status Produce() {
    const auto status = std::make_shared<absl::Status>(absl::UnknownError("not answered"));
    pair_.Produce("new", "value", [status](auto outcome) { *status = outcome.status(); });
    pair_.Run(1);
    return *status;
  }
  absl::Status Read(int64_t offset) {
    pair_.Read(kFirst, Offset(offset));
    return pair_.read;
  }
  auto ReportOf(BrokerId id) {
    return pair_.core(id)
        .TakeReport(1, false, pair_.now())
        .value_or(metadata::ReportLogEndsCommand::Log());
  }

  Pair pair_;
  ReplicaConfig config_;
  const std::string path_ = "t-0/" + storage::SegmentFileName(Offset(0), storage::kLogSuffix);
  uint64_t batch_bytes_ = 0;
};

}  // namespace catamaran::broker
