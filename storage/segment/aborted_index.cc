#include "storage/segment/aborted_index.h"

#include <algorithm>

#include "base/batch/marker.h"
#include "base/error.h"

namespace catamaran::storage {
namespace {

auto FirstEndingFrom(const std::vector<AbortedTransaction>& entries, Offset offset) {
  return std::partition_point(entries.begin(), entries.end(),
                              [offset](const AbortedTransaction& a) { return a.marker < offset; });
}

}  // namespace

void AbortedIndex::Add(const AbortedTransaction& aborted) {
  entries_.push_back(aborted);
  longest_ = std::max(longest_, aborted.marker - aborted.first_offset);
}

void AbortedIndex::Find(Offset from, Offset to, std::vector<AbortedTransaction>* found) const {
  for (auto it = FirstEndingFrom(entries_, from);
       it != entries_.end() && it->marker - to < longest_; ++it) {
    if (it->first_offset < to) found->push_back(*it);
  }
}

void AbortedIndex::DropBefore(Offset offset) {
  entries_.erase(entries_.begin(), FirstEndingFrom(entries_, offset));
}

void AbortedIndex::EncodeTo(std::string* out) const {
  AppendBigEndian<uint32_t>(out, static_cast<uint32_t>(entries_.size()));
  for (const AbortedTransaction& aborted : entries_) {
    AppendBigEndian<int64_t>(out, aborted.producer.value());
    AppendBigEndian<int64_t>(out, aborted.first_offset.value());
    AppendBigEndian<int64_t>(out, aborted.marker.value());
  }
}

absl::StatusOr<AbortedIndex> AbortedIndex::DecodeFrom(ByteReader* reader) {
  AbortedIndex index;
  const auto count = reader->ReadBigEndian<uint32_t>();
  for (uint32_t i = 0; i < count && reader->ok(); ++i) {
    const AbortedTransaction aborted{ProducerId(reader->ReadBigEndian<int64_t>()),
                                     Offset(reader->ReadBigEndian<int64_t>()),
                                     Offset(reader->ReadBigEndian<int64_t>())};
    const bool rises = i == 0 || index.entries_.back().marker < aborted.marker;
    if (rises && aborted.first_offset >= Offset(0) && aborted.first_offset < aborted.marker) {
      index.Add(aborted);
    } else {
      reader->Fail();
    }
  }
  if (reader->ok()) return index;
  return MakeError(Reason::kCorruptLog, "The index of aborted transactions is malformed.");
}

void AbortedIndexBuilder::Add(std::string_view batch, const BatchHeader& header) {
  if (!header.is_transactional()) return;
  if (!header.is_control()) {
    open_.try_emplace(header.producer_id, header.base_offset);
    return;
  }
  const std::optional<Marker> marker = ParseMarker(batch);
  const auto open = open_.find(header.producer_id);
  if (!marker.has_value() || open == open_.end()) return;
  if (!marker->commits) index_.Add({header.producer_id, open->second, header.base_offset});
  open_.erase(open);
}

}  // namespace catamaran::storage
