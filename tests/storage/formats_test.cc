// Holds docs/formats.md to what the code does: its examples are read from the page itself.
#include "base/batch/filter.h"
#include "base/varint.h"
#include "gtest/gtest.h"
#include "storage/data_directory.h"
#include "storage/journal/journal_file.h"
#include "storage/log/history_file.h"
#include "storage/log/log_state.h"
#include "storage/salt.h"
#include "storage/segment/aborted_file.h"
#include "storage/segment/binding.h"
#include "storage/segment/checkpoint_file.h"
#include "storage/segment/seal.h"
#include "storage/segment/sparse_index.h"
#include "tests/docs/format_example.h"
#include "tests/sim/sim_file_system.h"
#include "tests/storage/transaction_harness.h"

namespace catamaran::storage {
namespace {

TopicPartitionId ExamplePartition() {
  return {TopicId{*Uuid::FromString("00112233-4455-4677-8899-aabbccddeeff")}, PartitionIndex(3)};
}

TEST(StorageFormatsTest, SmallFiles) {
  EXPECT_EQ(EncodeTopicId(ExamplePartition()), FormatExample("topic-id"));
  EXPECT_EQ(*DecodeTopicId(FormatExample("topic-id")), ExamplePartition());
  EXPECT_EQ(EncodeLogStart(Offset(4711)), FormatExample("log-start"));
  EXPECT_EQ(*DecodeLogStart(FormatExample("log-start")), Offset(4711));
}

// Replicas compare batches by it, so it's still computed as in a bind entry.
TEST(StorageFormatsTest, Binding) {
  EXPECT_EQ(BindingOf(ExamplePartition(), Offset(1000), LeaderEpoch(7), 0xcc2fe0dc),
            LoadBigEndian<uint32_t>(&FormatExample("bind-entry").at(12)));
}

LogKey ExampleKey() { return {ExamplePartition(), 0x5a17c0de, Offset(990)}; }

TEST(StorageFormatsTest, Seal) {
  const std::string plain = FormatExample("record-batch");
  const SealPlace place{{Offset(900)}, 4'096};
  const SealedHead head =
      SealBatch(ExampleKey(), place, *ParseBatchHeader(plain), {LeaderEpoch(5), true});
  EXPECT_EQ(std::string(head.data(), head.size()), FormatExample("sealed-head"));
  std::string batch = FormatExample("sealed-head") + plain.substr(kSealedHeadBytes);
  const StoredHeader stored = ParseStoredHeader(ExampleKey(), place, batch).value();
  EXPECT_EQ(stored.seal.value().epoch_before, LeaderEpoch(5));
  EXPECT_TRUE(stored.seal->follows_synced);
  UnsealBatch(stored.header, batch.data());
  EXPECT_EQ(batch, plain);
}

TEST(StorageFormatsTest, SealedFrames) {
  EXPECT_EQ(SealFrame(ExampleKey(), FormatExample("log-start")), FormatExample("sealed-log-start"));
  EXPECT_EQ(SealFrame(ExampleKey(), FormatExample("time-index"), {{Offset(1000), 2}, 20'000}),
            FormatExample("sealed-time-index"));
  EXPECT_EQ(UnsealFrame(ExampleKey(), FormatExample("sealed-log-start")),
            FormatExample("log-start"));
  EXPECT_EQ(UnsealFrame(ExampleKey(), FormatExample("log-start")), "");
}

TEST(StorageFormatsTest, History) {
  LogHistory history{
      .key = ExampleKey(), .latest_epoch = LeaderEpoch(5), .plain_start = Offset(900)};
  history.epochs.Assign(LeaderEpoch(5), Offset(900));
  HistoryEnd end;
  std::string file = EncodeHistory(history, &end);
  file += EncodeHistoryEntry({LeaderEpoch(7), Offset(1000)}, &end);
  EXPECT_EQ(file, FormatExample("history"));
  const LogHistory decoded = DecodeHistory(FormatExample("history"), &end).value();
  EXPECT_EQ(decoded.epochs.At(Offset(999)), LeaderEpoch(5));
  EXPECT_EQ(decoded.latest_epoch, LeaderEpoch(7));
  EXPECT_EQ(decoded.key.sealed_from, Offset(990));
  EXPECT_EQ(decoded.plain_start, Offset(900));
  EXPECT_FALSE(decoded.is_converted());
}

TEST(StorageFormatsTest, Salt) {
  sim::SimFileSystem disk(1);
  ASSERT_TRUE(KeepSalt(disk, ExampleKey().salt).ok());
  EXPECT_EQ(ReadWholeFile(disk, ".salt", 100).value(), FormatExample("salt"));
}

TEST(StorageFormatsTest, Gap) {
  EXPECT_EQ(MakeFillerBatch(Offset(1000), Offset(1042), LeaderEpoch(7)),
            FormatExample("gap-batch"));
  EXPECT_TRUE(BatchCrcMatches(FormatExample("gap-batch")));
}

TEST(StorageFormatsTest, Indexes) {
  SparseIndex index;
  index.MaybeAdd({Offset(1002), 16'500, 1, TimestampMs(1'700'000'000'000)}, 16'384);
  EXPECT_EQ(EncodeFrame(FileKind::kOffsetIndex, index.EncodeOffsets()),
            FormatExample("offset-index"));
  EXPECT_EQ(EncodeFrame(FileKind::kTimeIndex, index.EncodeTimes()), FormatExample("time-index"));
}

// A checkpoint from before seals is still read. Its body lacks only the last parts.
void ExpectCheckpointToContinue(const std::string& example, const LogState& state) {
  const std::string former = FormatExample(example);
  const std::string frame = UnsealFrame(state.key, EncodeLogCheckpoint(state));
  EXPECT_TRUE(DecodeFrame(FileKind::kLogCheckpoint, frame)
                  .value()
                  .starts_with(DecodeFrame(FileKind::kLogCheckpoint, former).value()));
}

TEST(StorageFormatsTest, Checkpoint) {
  BatchHeader header;
  header.base_offset = Offset(1000);
  header.length = 89;
  header.leader_epoch = LeaderEpoch(7);
  header.last_offset_delta = 1;
  header.max_timestamp = TimestampMs(1'700'000'000'000);
  header.producer_id = ProducerId(4711);
  header.producer_epoch = ProducerEpoch(3);
  header.base_sequence = Sequence(10);
  LogState state;
  Segment segment;
  segment.base = Offset(1000);
  ApplyBatch(header, TimestampMs(1'700'000'000'100), 16'384, &segment, &state.epochs);
  ReplayProducerBatch(header, segment.appended, &state.producers);
  state.end = segment.end;
  state.high_watermark = Offset(1001);
  state.segments.push_back(std::move(segment));
  ExpectCheckpointToContinue("checkpoint", state);
  const auto decoded = DecodeLogCheckpoint(FormatExample("checkpoint"));
  ASSERT_TRUE(decoded.ok()) << decoded.status();
  EXPECT_EQ(decoded->end, Offset(1002));
  EXPECT_EQ(decoded->high_watermark, Offset(1001));
  EXPECT_EQ(decoded->producers.at(ProducerId(4711)).batch_count, 1);

  state.key = ExampleKey();
  state.undecided = {{Offset(1000), Offset(1001)}};
  const std::string sealed = FormatExample("sealed-checkpoint");
  EXPECT_EQ(EncodeLogCheckpoint(state), sealed);
  EXPECT_EQ(DecodeLogCheckpoint(UnsealFrame(state.key, sealed)).value().undecided, state.undecided);
}

TEST(StorageFormatsTest, Transactions) {
  LogState state;
  const auto append = [&state](std::string batch) {
    PatchBaseOffset(batch.data(), state.end);
    PatchLeaderEpoch(batch.data(), LeaderEpoch(7));
    const BatchHeader header = *ParseBatchHeader(batch);
    const TimestampMs now(1'700'000'000'100);
    ApplyBatch(header, now, 16'384, &state.segments.back(), &state.epochs);
    const TransactionStep step = ReplayProducerBatch(header, now, &state.producers, batch);
    state.transactions.Apply(step, header, &state.segments.back());
    state.end = header.next_offset();
  };
  state.end = state.high_watermark = state.segments.emplace_back().base = Offset(1000);
  append(DataOf(PairOf(4711, 3), 10, 9).bytes);
  append(AbortOf(PairOf(4711, 4), 9).bytes);
  EXPECT_EQ(EncodeAbortedFile(state.segments.back()), FormatExample("aborted-index"));
  ExpectCheckpointToContinue("checkpoint-transactions", state);
  const auto decoded = DecodeLogCheckpoint(FormatExample("checkpoint-transactions"));
  ASSERT_TRUE(decoded.ok()) << decoded.status();
  EXPECT_EQ(decoded->transactions.LastStable(Offset(1001)).offset, Offset(1000));
  EXPECT_EQ(decoded->last_aborted.entries(), state.segments.back().aborted.entries());
}

TEST(StorageFormatsTest, DirectoryIdentity) {
  sim::SimFileSystem disk(1);
  ASSERT_TRUE(
      WriteFileAtomically(disk, "meta.properties", FormatBlock("text meta.properties")).ok());
  ASSERT_TRUE(WriteFileAtomically(disk, ".starts", FormatBlock("text .starts")).ok());
  Random random(1);
  const auto opened = DataDirectory::Open(disk, {BrokerId(4), {}}, random);
  ASSERT_TRUE(opened.ok()) << opened.status();
  EXPECT_EQ((*opened)->identity().start_counter, 8u);
  EXPECT_EQ((*opened)->identity().directory.uuid.ToString(),
            "ffeeddcc-bbaa-4998-8776-655443322110");
  EXPECT_EQ((*opened)->LoadStarts(), "0-6,1029384756,2017263544");
}

TEST(StorageFormatsTest, JournalRecord) {
  const JournalEntry entries[] = {
      {std::make_shared<std::string>("t-3/00000000000000001000.log"), 101, Buffer::Copy("ab")}};
  std::string expected = FormatExample("journal-record");
  expected.resize(4096);
  EXPECT_EQ(EncodeJournalRecord(4711, entries), expected);
  EXPECT_EQ(JournalFileName(7, 4711), "journal.7.4711");
}

}  // namespace
}  // namespace catamaran::storage
