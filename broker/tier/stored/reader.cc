#include "broker/tier/stored/reader.h"

#include "base/batch/loss.h"
#include "base/join.h"
#include "base/varint.h"

namespace catamaran::broker::tier {
namespace {

constexpr size_t kStretchBytesMax = 4 << 20;
constexpr size_t kStretchChunksMax = 4;

// Records that a repair has given up count as lost, so their objects stand in if they are back.
bool IsIntact(const absl::StatusOr<PieceRef>& piece) {
  return piece.ok() && ((*piece)->batches.empty() || !BeginsWithLoss((*piece)->BytesOf(0).view()));
}

}  // namespace

std::string RestoreSource::Encode() const {
  std::string bytes = EncodeRow(head);
  if (!runs.has_value()) return bytes;
  AppendBigEndian(&bytes, static_cast<uint8_t>(runs->size()));
  for (const metadata::TierRun& run : *runs) {
    AppendBigEndian(&bytes, run.history);
    AppendBigEndian(&bytes, run.epoch.value());
    AppendBigEndian(&bytes, run.from.value());
    AppendBigEndian(&bytes, run.to.value());
  }
  return bytes;
}

RestoreSource RestoreSource::Decode(std::string_view bytes) {
  ByteReader in(bytes);
  RestoreSource source{DecodeRow(in.ReadBytes(EncodeRow({}).size())).value()};
  if (in.remaining() == 0) return source;
  source.runs.emplace(in.ReadBigEndian<uint8_t>());
  for (metadata::TierRun& run : *source.runs) {
    run = {in.ReadBigEndian<uint32_t>(), LeaderEpoch(in.ReadBigEndian<int32_t>()),
           Offset(in.ReadBigEndian<int64_t>()), Offset(in.ReadBigEndian<int64_t>())};
  }
  return source;
}

StoredReader::StoredReader(Bucket bucket, TopicPartitionId partition, const RestoreSource& source,
                           Offset from)
    : bucket_(bucket),
      partition_(partition),
      salvage_({source.head}, from,
               {.runs = source.runs.value_or(std::vector<metadata::TierRun>()),
                .unproven_below = source.head.end,
                .unrivaled_from = source.runs ? std::nullopt : std::optional(Offset(0)),
                .deleted_below = source.head.base}) {}

void StoredReader::Read(Result<Stretch> done) {
  done_ = std::move(done);
  Advance();
}

void StoredReader::Advance() {
  while (const Salvage::Item* item = salvage_.Front()) {
    if (!item->is_lost) {
      return Load(item->row.is_chunk() ? salvage_.NextChunks(kStretchChunksMax, kStretchBytesMax)
                                       : std::vector{*item});
    }
    if (!salvage_.objects()) return bucket_.ListObjects(partition_, Step(&StoredReader::OnListed));
    const auto replacement = salvage_.Replace();
    if (const auto* object = std::get_if<StoredObject>(&replacement))
      return bucket_.LoadTrailer(partition_, *object, Step(&StoredReader::OnTrailer));
    has_skipped_ = true;
    salvage_.MoveTo(std::get<Salvage::Hole>(replacement).to);
  }
  std::exchange(done_, nullptr)(Stretch{.end = position()});
}

void StoredReader::Load(std::vector<Salvage::Item> items) {
  loading_ = std::move(items);
  const size_t count = loading_.size();
  const auto join = Join<Pieces>::Of(count, Pieces(count), Step(&StoredReader::OnLoaded));
  for (size_t i = 0; i < count; ++i) {
    bucket_.Load(partition_, loading_[i].row, [join, i](const absl::StatusOr<PieceRef>& piece) {
      join->Add([&](Pieces& all) { all[i] = piece; });
    });
  }
}

void StoredReader::OnLoaded(Pieces pieces) {
  if (!pieces[0].ok() && !LossOf(pieces[0].status())) return Fail(pieces[0].status());
  if (!IsIntact(pieces[0]) || !loading_[0].row.is_chunk()) {
    IsIntact(pieces[0]) ? salvage_.Enter(**pieces[0]) : salvage_.Lose();
    return Advance();
  }
  Stretch stretch{.end = position()};
  for (size_t i = 0; !has_skipped_ && i < pieces.size() && IsIntact(pieces[i]); ++i) {
    stretch.chunks.push_back(*pieces[i]);
    stretch.end = loading_[i].end();
    // A stretch can't leave out the rest of a chunk in its middle.
    if (stretch.end < loading_[i].row.end) break;
  }
  salvage_.MoveTo(stretch.end);
  std::exchange(done_, nullptr)(std::move(stretch));
}

// An unmounted folder looks empty.
void StoredReader::OnListed(StoredObjects objects) {
  salvage_.SetObjects(std::move(objects));
  bucket_.CheckMarker(Step(&StoredReader::Advance));
}

void StoredReader::OnTrailer(std::optional<Trailer> trailer) {
  salvage_.OnTrailer(trailer);
  Advance();
}

}  // namespace catamaran::broker::tier
