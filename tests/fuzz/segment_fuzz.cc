// A segment whose file is harmed in arbitrary ways. No fuzzer guesses a seal, so the input first
// chooses the batches that a log writes, and then the harms. The log opens, and its holes are
// exactly the harmed batches. All others are read as they were written. A second opening finds the
// same, and the log takes appends.
#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/check.h"
#include "base/error.h"
#include "storage/log/partition_log.h"
#include "tests/sim/sim_file_system.h"
#include "tests/storage/log_harness.h"

namespace catamaran::storage {
namespace {

constexpr char kLog[] = "topic-3/00000000000000000000.log";
constexpr size_t kBatchesMax = 16;
constexpr int kHarmsMax = 16;

class HarmedSegment {
 public:
  explicit HarmedSegment(std::string_view input) : input_(input) {}

  void Run() {
    const size_t flags = TakeByte();
    const bool syncs = (flags & 1) != 0;
    const bool has_replicas = (flags & 2) != 0;
    const bool loses_history = (flags & 4) != 0;
    const int64_t index_interval_bytes = (flags & 8) != 0 ? 1 : 4'096;
    LogHarness h(disk_, {.index_interval_bytes = index_interval_bytes,
                         .keeps_behind_breaks = has_replicas,
                         .salt = 7});
    Write(h, syncs);
    if (loses_history) disk_.Remove("topic-3/history").IgnoreError();
    Harm();

    if (const absl::Status opened = h.Open(); !opened.ok()) {
      const bool looks_unconverted = loses_history && ParseBatchHeader(harmed_).ok();
      CATAMARAN_CHECK(looks_unconverted && ReasonOf(opened) == Reason::kCorruptLog, "it opens");
      CATAMARAN_CHECK(ReadFile() == harmed_, "a refusal changes nothing");
      return;
    }
    // Otherwise zeros can be the torn end of a log that has no other copy.
    CheckBatches(h, /*keeps_all_intact=*/syncs || has_replicas);
    CheckSecondOpening(h);
    CheckBatches(h, syncs || has_replicas);
    CheckAppend(h);
  }

 private:
  struct Written {
    std::string bytes;  // Kafka's
    BatchHeader header;
    size_t position = 0;
  };

  // ---- the input: zeros follow its end ----

  std::string_view TakeBytes(size_t count) {
    const std::string_view bytes = input_.substr(0, count);
    input_.remove_prefix(bytes.size());
    return bytes;
  }
  size_t TakeByte() { return input_.empty() ? 0 : static_cast<uint8_t>(TakeBytes(1)[0]); }
  // Anywhere up to the file's end, or in the header of a batch.
  size_t TakePosition(bool is_in_header) {
    const size_t high = TakeByte();
    const size_t low = TakeByte();
    const size_t position =
        is_in_header ? batches_[high % batches_.size()].position + low % kBatchHeaderBytes
                     : high << 8 | low;
    return position % (harmed_.size() + 1);
  }

  // ---- the file ----

  std::string ReadFile() { return ReadWholeFile(disk_, kLog, 1 << 20).value(); }

  void Write(LogHarness& h, bool syncs) {
    constexpr size_t kValueBytes[] = {0, 1, 20, 60, 150, 400, 600, 1'500};
    CATAMARAN_CHECK(h.Open().ok(), "an empty log opens");
    for (size_t left = 1 + TakeByte() % kBatchesMax; left > 0; --left) {
      const size_t shape = TakeByte();
      if ((shape & 32) != 0) epoch_ = LeaderEpoch(epoch_.value() + 1);
      const BatchSpec spec{.records = (shape & 8) != 0 ? 2 : 1,
                           .value_bytes = kValueBytes[shape & 7],
                           .fill = (shape & 16) != 0 ? '\0' : 'v'};
      CATAMARAN_CHECK(h.Append(spec, epoch_).ok() && (!syncs || h.Sync().ok()), "a batch is taken");
    }
    const std::vector<std::string> sent = h.ReadBatches(Offset(0)).value();
    size_t position = 0;
    for (const std::string& bytes : sent) {
      batches_.push_back({bytes, *ParseBatchHeader(bytes), position});
      position += bytes.size();
    }
    h.Drop();
    harmed_ = intact_ = ReadFile();
  }

  void Harm() {
    for (int i = 0; i < kHarmsMax && !input_.empty(); ++i) HarmOnce();
    CATAMARAN_CHECK(WriteFileAtomically(disk_, kLog, harmed_).ok(), "the bytes go in");
  }
  void HarmOnce() {
    const size_t kind = TakeByte();
    const bool is_in_header = kind >= 128;
    const size_t at = TakePosition(is_in_header);
    const size_t length = TakeByte();
    const auto put = [&](const std::string& bytes) { harmed_.replace(at, bytes.size(), bytes); };
    switch (kind % 5) {
      case 0:
        return put(std::string(TakeBytes(length)));
      case 1:
        return put(std::string(8 * length, '\0'));
      case 2:
        return harmed_.resize(at);
      case 3:  // a misdirected write
        return put(harmed_.substr(TakePosition(is_in_header), 8 * length));
      default:
        if (at < harmed_.size()) harmed_[at] ^= static_cast<char>(1 << length % 8);
    }
  }
  bool IsIntact(const Written& batch) const {
    const size_t size = batch.bytes.size();
    return batch.position + size <= harmed_.size() &&
           harmed_.compare(batch.position, size, intact_, batch.position, size) == 0;
  }

  // ---- the checks ----

  void CheckBatches(LogHarness& h, bool keeps_all_intact) const {
    const PartitionLog& log = h.log();
    CATAMARAN_CHECK(log.log_start() == Offset(0), "damage deletes nothing");
    CATAMARAN_CHECK(log.end() <= batches_.back().header.next_offset(), "no batch is made up");
    bool follows_harm = false;
    for (const Written& batch : batches_) {
      const bool is_intact = IsIntact(batch);
      follows_harm |= !is_intact;
      if (batch.header.base_offset < log.end()) {
        CheckBatch(h, batch, is_intact);
        continue;
      }
      CATAMARAN_CHECK(!is_intact || (follows_harm && !keeps_all_intact), "intact batches stay");
      // Only the broker's high watermarks show a cut between two batches.
      const bool is_traceless = harmed_.size() <= batch.position;
      CATAMARAN_CHECK(log.damage().is_cut() || is_traceless, "a shorter log has a sign of loss");
    }
  }

  static void CheckBatch(LogHarness& h, const Written& batch, bool is_intact) {
    const std::vector<LogHole>& holes = h.log().damage().holes();
    for (Offset at = batch.header.base_offset; at < batch.header.next_offset(); at += 1) {
      const bool is_in_hole = std::any_of(holes.begin(), holes.end(), [at](const LogHole& hole) {
        return hole.from <= at && at < hole.to;
      });
      CATAMARAN_CHECK(is_in_hole != is_intact, "the holes are the harmed batches");
      const absl::StatusOr<ReadResult> read = h.Read(at, 1);
      if (is_in_hole) {
        CATAMARAN_CHECK(ReasonOf(read.status()) == Reason::kCorruptLog, "damage is told as damage");
        continue;
      }
      CATAMARAN_CHECK(read.ok() && read->batches_runs.size() == 1 &&
                          read->batches_runs[0].view() == batch.bytes,
                      "an intact batch is read as it was written");
      CATAMARAN_CHECK(h.log().EpochAt(at) == batch.header.leader_epoch, "it has its epoch");
    }
  }

  static void CheckSecondOpening(LogHarness& h) {
    const Offset end = h.log().end();
    const bool is_cut = h.log().damage().is_cut();
    const std::vector<EpochStart> epochs = h.log().epochs();
    h.Drop();
    CATAMARAN_CHECK(h.Open().ok(), "it opens again");
    CATAMARAN_CHECK(
        h.log().end() == end && h.log().damage().is_cut() == is_cut && h.log().epochs() == epochs,
        "recovery settles");
    CATAMARAN_CHECK(h.log().stats().truncated_bytes == 0, "and cuts nothing more");
  }

  void CheckAppend(LogHarness& h) const {
    const Offset end = h.log().end();
    h.log().damage().AcceptHoles();
    CATAMARAN_CHECK(h.Append(BatchSpec{}, epoch_).ok(), "the log takes appends");
    h.Drop();
    CATAMARAN_CHECK(h.Open().ok() && h.log().end() == end + 1 && h.Read(end).ok(),
                    "and keeps them");
  }

  std::string_view input_;  // what is left of it
  sim::SimFileSystem disk_{1};
  LeaderEpoch epoch_{1};  // the latest one
  std::vector<Written> batches_;
  std::string intact_;  // the file's bytes
  std::string harmed_;
};

}  // namespace
}  // namespace catamaran::storage

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  catamaran::storage::HarmedSegment(input).Run();
  return 0;
}
