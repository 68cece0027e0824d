// Arbitrary bytes in every small file: each decoder refuses or gives back what encodes to the same
// bytes, and a log beside a foreign checkpoint or history opens all the same or says what is wrong.
#include <cstdint>
#include <string>
#include <string_view>

#include "base/check.h"
#include "base/error.h"
#include "storage/log/history_file.h"
#include "storage/log/log_state.h"
#include "storage/segment/checkpoint_file.h"
#include "tests/sim/sim_file_system.h"
#include "tests/storage/log_harness.h"

namespace catamaran::storage {
namespace {

void CheckHistory(std::string_view file) {
  HistoryEnd end;
  const auto history = DecodeHistory(file, &end);
  if (!history.ok()) return;
  CATAMARAN_CHECK(end.position <= file.size(), "the next epoch leaves no gap");
  const std::string whole = EncodeHistory(*history, &end);
  const auto again = DecodeHistory(whole, &end);
  CATAMARAN_CHECK(again.ok() && EncodeHistory(*again, &end) == whole, "a history round trips");
}

void OpenBeside(const std::string& path, const std::string& file, bool is_valid) {
  sim::SimFileSystem disk(1);
  LogHarness h(disk);
  CATAMARAN_CHECK(h.Open().ok(), "an empty log opens");
  for (int i = 0; i < 3; ++i) CATAMARAN_CHECK(h.Append(BatchSpec{}).ok(), "a batch is taken");
  h.Drop();
  CATAMARAN_CHECK(WriteFileAtomically(disk, path, file).ok(), "it goes in");
  const absl::Status opened = h.Open();
  if (!is_valid) {
    CATAMARAN_CHECK(opened.ok() && h.log().end() == Offset(3), "a damaged file costs nothing");
  } else if (!opened.ok()) {
    CATAMARAN_CHECK(ReasonOf(opened) == Reason::kCorruptLog, "damage is told as damage");
  }
}

void RunOne(std::string_view input) {
  for (FileKind kind :
       {FileKind::kTopicId, FileKind::kLogStart, FileKind::kLogCheckpoint, FileKind::kOffsetIndex,
        FileKind::kTimeIndex, FileKind::kAbortedIndex, FileKind::kHistory, FileKind::kSalt}) {
    const auto body = DecodeFrame(kind, input);
    if (body.ok()) CATAMARAN_CHECK(EncodeFrame(kind, *body) == input, "a frame round trips");
  }
  DecodeTopicId(input).status().IgnoreError();
  DecodeLogStart(input).status().IgnoreError();
  // With a frame that holds, so that the body is looked at.
  const std::string framed = EncodeFrame(FileKind::kLogCheckpoint, input);
  const bool is_checkpoint = DecodeLogCheckpoint(framed).ok();
  const LogKey key{TestPartition()};
  OpenBeside("topic-3/checkpoint", framed, /*is_valid=*/false);  // it has no seal
  OpenBeside("topic-3/checkpoint", SealFrame(key, framed), is_checkpoint);

  if (const std::string frame = UnsealFrame(key, std::string(input)); !frame.empty()) {
    CATAMARAN_CHECK(SealFrame(key, frame) == input, "a sealed frame round trips");
  }
  CheckHistory(input);
  std::string body = key.partition.topic.uuid.ToBytes();
  AppendBigEndian<int32_t>(&body, key.partition.partition.value());
  const std::string history = EncodeFrame(FileKind::kHistory, body.append(input));
  CheckHistory(history);
  HistoryEnd end;
  OpenBeside("topic-3/history", history, DecodeHistory(history, &end).ok());
}

}  // namespace
}  // namespace catamaran::storage

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  catamaran::storage::RunOne(std::string_view(reinterpret_cast<const char*>(data), size));
  return 0;
}
