// Logs as the releases before seals wrote them, and their conversion on one thread. tests/releases
// has directories that those releases wrote themselves.
#pragma once

#include <string>
#include <vector>

#include "base/text.h"
#include "base/varint.h"
#include "migrate/bind_file.h"
#include "migrate/conversion.h"
#include "storage/log/log_state.h"
#include "storage/segment/binding.h"
#include "storage/segment/checkpoint_file.h"
#include "tests/sim/sim_file_system.h"
#include "tests/storage/log_harness.h"
#include "tests/storage/transaction_harness.h"

namespace catamaran::migrate {

inline constexpr uint32_t kSalt = 0x5a17c0de;

inline std::string PathOf(std::string_view name) { return Cat("topic-3/", name); }
inline std::string Content(FileSystem& fs, const std::string& path) {
  return ReadWholeFile(fs, path, UINT32_MAX).value_or("");
}
inline void Put(FileSystem& fs, const std::string& path, std::string_view content) {
  CATAMARAN_CHECK(WriteFileAtomically(fs, path, content).ok(), path);
}
// The paths of the log's files with this suffix, ascending.
inline std::vector<std::string> FilesOf(FileSystem& fs, std::string_view suffix,
                                        const std::string& directory = "topic-3") {
  std::vector<std::string> paths;
  for (const FileInfo& file : fs.List(directory).value_or(std::vector<FileInfo>())) {
    if (file.name.ends_with(suffix)) paths.push_back(Cat(directory, "/", file.name));
  }
  return paths;
}

inline storage::LogConfig SmallSegments() {
  return {.segment_bytes = 700, .retention_ms = -1, .salt = kSalt};
}

// What a reader and a producer find in a log.
struct LogContents {
  bool operator==(const LogContents&) const = default;

  Offset start{0};
  std::vector<std::string> batches;
  std::vector<int64_t> committed;
  std::vector<storage::EpochStart> epochs;
  bool knows_producer = false;
};

inline LogContents ContentsOf(storage::LogHarness& log) {
  const Offset start = log.log().log_start();
  return {start, log.ReadBatches(start).value_or(std::vector<std::string>()),
          storage::ReadCommitted(log.log(), start, log.log().end()), log.log().epochs(),
          log.log().producers().KnowsProducer(ProducerId(7))};
}

// Five segments with three epochs, an aborted and a committed transaction, and deleted records,
// whose producer only a checkpoint knows. The last five batches follow that checkpoint.
inline LogContents WriteSample(FileSystem& fs, bool closes) {
  storage::LogHarness log(fs, SmallSegments());
  CATAMARAN_CHECK(log.Open().ok() && log.Append({.producer = ProducerId(7)}).ok(), "no log");
  const auto append = [&](int batches, int epoch) {
    for (int i = 0; i < batches; ++i) {
      const storage::BatchSpec spec{.records = 1 + i % 2, .fill = static_cast<char>('a' + i)};
      CATAMARAN_CHECK(log.Append(spec, LeaderEpoch(epoch)).ok(), "no batch");
    }
  };
  append(8, 1);
  absl::Status status;
  const ProducerPair producer = storage::PairOf(9);
  for (const auto& request : {storage::DataOf(producer, 0, 1), storage::AbortOf(producer, 1),
                              storage::DataOf(producer, 1, 2), storage::CommitOf(producer, 2)}) {
    CATAMARAN_CHECK(log.Stage({request}, &status, LeaderEpoch(2))[0].ok(), "no transaction");
  }
  append(8, 2);
  CATAMARAN_CHECK(log.Sync().ok() && log.DeleteRecords(Offset(10)).ok() && log.Maintain().ok(),
                  "no checkpoint");
  append(2, 2);
  append(3, 5);
  CATAMARAN_CHECK(log.Sync().ok(), "no sync");
  LogContents contents = ContentsOf(log);
  if (closes) CATAMARAN_CHECK(log.Close().ok(), "no close");
  return contents;
}

inline std::string PlainFrame(std::string_view name, const std::string& sealed,
                              const storage::SealPlace& of = {}) {
  constexpr size_t kSealingBytes = 16;
  std::string frame = storage::UnsealFrame({storage::TestPartition()}, sealed, of);
  if (!name.starts_with("checkpoint")) return frame;
  std::string_view body = *storage::DecodeFrame(storage::FileKind::kLogCheckpoint, frame);
  body.remove_suffix(kSealingBytes);
  return storage::EncodeFrame(storage::FileKind::kLogCheckpoint, body);
}

inline void AppendBindEntry(const BatchHeader& batch, std::string* binds,
                            const TopicPartitionId& owner = storage::TestPartition()) {
  AppendBigEndian<int64_t>(binds, batch.base_offset.value());
  AppendBigEndian<int32_t>(binds, batch.leader_epoch.value());
  AppendBigEndian<uint32_t>(
      binds, storage::BindingOf(owner, batch.base_offset, batch.leader_epoch, batch.crc));
  AppendBigEndian<int64_t>(binds, batch.base_offset.value());
}

// Takes the seals from the batches below `end`, and gives them bind entries.
inline void UnsealSegment(FileSystem& fs, const storage::SegmentName& name, Offset end,
                          const TopicPartitionId& owner = storage::TestPartition()) {
  const std::string path = PathOf(SegmentFileName(name, storage::kLogSuffix));
  std::string log = Content(fs, path);
  std::string binds;
  for (size_t at = 0; at < log.size();) {
    const storage::LogKey key{storage::TestPartition(), kSalt};
    const BatchHeader batch = storage::ParseStoredHeader(key, {name, at}, log.substr(at))->header;
    if (batch.base_offset >= end) break;
    storage::UnsealBatch(batch, &log[at]);
    AppendBindEntry(batch, &binds, owner);
    at += batch.size_bytes();
  }
  if (binds.empty()) return;
  Put(fs, path, log);
  Put(fs, PathOf(SegmentFileName(name, kBindSuffix)), binds);
}

// Gives a sealed log the form that it would have had without seals. With `sealed_from`, that of a
// log whose broker began to seal there, and has written no small file since.
inline void MakePlain(FileSystem& fs, std::optional<Offset> sealed_from = std::nullopt) {
  const std::vector<FileInfo> files = *fs.List("topic-3");
  for (const FileInfo& file : files) {
    const std::string path = PathOf(file.name);
    if (const auto name = storage::ParseSegmentFileName(file.name, storage::kLogSuffix)) {
      UnsealSegment(fs, *name, sealed_from.value_or(Offset(INT64_MAX)));
      for (std::string_view suffix : {".index", ".timeindex", ".aborted"}) {
        const std::string index = PathOf(SegmentFileName(*name, suffix));
        if (fs.Stat(index).ok())
          Put(fs, index, PlainFrame("", Content(fs, index), {*name, file.size}));
      }
    } else if (file.name == storage::kOlderCheckpointFile) {
      CATAMARAN_CHECK(fs.Remove(path).ok(), path);
    } else if (file.name.starts_with("checkpoint") || file.name == storage::kLogStartFile) {
      Put(fs, path, PlainFrame(file.name, Content(fs, path)));
    }
  }
  if (storage::HistoryEnd end; sealed_from.has_value()) {
    storage::LogHistory history = **ReadHistory(fs, "topic-3");
    history.key.sealed_from = *sealed_from;
    history.plain_start = Offset(10);
    Put(fs, PathOf("history"), EncodeHistory(history, &end));
  } else {
    CATAMARAN_CHECK(fs.Remove(PathOf("history")).ok() && fs.Remove(".salt").ok(), "no history");
  }
  CATAMARAN_CHECK(fs.SyncAll().ok(), "no sync");
}

class PoolAtOnce final : public IoPool {
 public:
  void Submit(IoLane, Task job, Executor*, Task done) override {
    job();
    done();
  }
};

inline absl::Status Convert(FileSystem& fs, bool has_replicas = true) {
  PoolAtOnce pool;
  Conversion conversion({.fs = &fs,
                         .pool = &pool,
                         .threads = 2,
                         .salt = kSalt,
                         .owners = {{"topic-3", {storage::TestPartition(), has_replicas}}}});
  absl::Status result = absl::UnknownError("it hasn't ended");
  conversion.Start([&](absl::Status status) { result = std::move(status); });
  return result;
}

}  // namespace catamaran::migrate
