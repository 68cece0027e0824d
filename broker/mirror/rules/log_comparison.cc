#include "broker/mirror/rules/log_comparison.h"

#include "base/batch/filter.h"
#include "base/batch/marker.h"
#include "base/batch/old_formats.h"
#include "base/error.h"
#include "base/text.h"
#include "broker/mirror/source/bounds.h"

namespace catamaran::broker::mirror {
namespace {

constexpr size_t kChecksumAt = 17;
constexpr size_t kOpenRecordsMax = 10'000'000;
constexpr int kTailsMax = 3;
// A batch can have millions of records.
constexpr size_t kKeyedAtATime = 4096;

uint64_t HashOf(std::optional<std::string_view> text) {
  return text.has_value() ? std::hash<std::string_view>()(*text) : 0;
}

// `reader` has just read the record.
uint64_t ContentOf(const Record& record, RecordIterator& reader) {
  if (!record.value.has_value()) return 0;
  uint64_t hash = HashOf(record.value) + static_cast<uint64_t>(record.timestamp.value());
  reader.ForEachHeader([&hash](const RecordHeader& header) {
    hash = (hash * 31 + HashOf(header.key)) * 31 + HashOf(header.value);
  });
  return hash | uint64_t{1} << 63;
}

bool IsRewritten(const BatchHeader& header) {
  return IsThinned(header) || header.has_delete_horizon() || MightBeConverted(header);
}

// Each is a header with its whole batch.
bool IsSameBatch(const std::pair<BatchHeader, std::string>& one,
                 const std::pair<BatchHeader, std::string>& other) {
  if (one.second.compare(kChecksumAt, std::string::npos, other.second, kChecksumAt) == 0)
    return true;
  if (!MightBeConverted(one.first) && !MightBeConverted(other.first)) return false;
  const std::optional<uint32_t> checksum = PlainChecksum(one.second);
  return checksum.has_value() && checksum == PlainChecksum(other.second);
}

}  // namespace

LogComparison::LogComparison(Span span, bool compacts, size_t keys_max)
    : span_(span), compacts_(compacts), keys_max_(keys_max) {
  Rewind();
}

void LogComparison::Rewind() {
  sides_.fill({span_.start, span_.end});
  keys_.clear();
  open_records_ = 0;
  tails_read_ = 0;
}

bool LogComparison::RestartShare() {
  if (first_key_ == 0) return false;
  Rewind();
  keys_.rehash(0);
  wants_tail_ = false;
  return true;
}

LogComparison::Step LogComparison::Next() {
  const auto& [ours, theirs] = sides_;
  if (theirs.next < theirs.goal && (theirs.next <= ours.next || ours.next >= ours.goal))
    return kReadTheirs;
  if (ours.next < ours.goal) return kReadOurs;
  if (!has_parted_) return kDone;
  // A record after the span can have replaced what one side lacks.
  const std::vector<Offset> differing = DifferingKeys();
  wants_tail_ = !differing.empty() && tails_read_ < kTailsMax;
  if (wants_tail_) return kLook;
  for (const Offset offset : differing)
    Differ("The last values differ for the keys at", offset, offset + 1);
  if (last_key_ == UINT64_MAX) return kDone;
  first_key_ = std::exchange(last_key_, UINT64_MAX) + 1;
  Rewind();
  return Next();
}

void LogComparison::OnLook(Span ours, Span theirs) {
  for (const auto& [side, now] :
       {std::pair(&sides_[kReadOurs], ours), {&sides_[kReadTheirs], theirs}}) {
    if (wants_tail_) side->goal = now.end;
    if (now.start > side->next) span_.start = std::max(span_.start, now.start);
  }
  tails_read_ += std::exchange(wants_tail_, false);
  for (Side& side : sides_) {
    side.next = std::max(side.next, span_.start);
    std::erase_if(side.unmatched,
                  [this](const auto& one) { return one.first.next_offset() <= span_.start; });
  }
}

absl::Status LogComparison::OnRead(Step read, std::string_view batches) {
  Side& side = sides_[read];
  const std::optional<std::string> converted = ConvertOldFormats(batches);
  if (converted.has_value()) batches = *converted;
  while (batches.size() >= kBatchHeaderBytes) {
    if (const auto old = PeekOldEntry(batches); old && old->size_bytes > batches.size()) break;
    CATAMARAN_ASSIGN_OR_RETURN(const BatchHeader header, ParseBatchHeader(batches));
    if (batches.size() < header.size_bytes()) break;
    const std::string_view batch = batches.substr(0, header.size_bytes());
    batches.remove_prefix(batch.size());
    if (header.base_offset < Offset(0) || header.base_offset > kSourceOffsetMax ||
        header.last_offset_delta < 0)
      return absl::DataLossError("A batch has no valid offset.");
    if (header.next_offset() <= side.next) continue;
    if (!BatchCrcMatches(batch)) {
      Differ("A batch is damaged at", header.base_offset, header.next_offset());
    } else if (compacts_ && header.record_count > 0) {
      CATAMARAN_RETURN_IF_ERROR(NoteKeys(read, header, batch));
    }
    side.next = header.next_offset();
    if (first_key_ == 0 && header.record_count != 0 && header.base_offset < span_.end)
      side.unmatched.emplace_back(header, batch);
    while (MatchNext()) {
    }
  }
  return absl::OkStatus();
}

// ---- batches ----

bool LogComparison::MatchNext() {
  auto& [ours, theirs] = sides_;
  const auto first_of = [](const Side& side) {
    return side.unmatched.empty() ? Offset(INT64_MAX) : side.unmatched.front().first.base_offset;
  };
  Side& one = first_of(ours) <= first_of(theirs) ? ours : theirs;
  Side& other = &one == &ours ? theirs : ours;
  if (std::max(first_of(one), span_.start) >= other.next) return false;
  const BatchHeader& header = one.unmatched.front().first;
  const bool is_pair = first_of(other) == header.base_offset;
  if (!is_pair || !IsSameBatch(one.unmatched.front(), other.unmatched.front())) {
    if (compacts_ &&
        (!is_pair || IsRewritten(header) || IsRewritten(other.unmatched.front().first))) {
      has_parted_ = true;
    } else {
      Differ(is_pair         ? "The records differ at"
             : &one == &ours ? "The source lacks"
                             : "The copy lacks",
             header.base_offset, header.next_offset());
    }
  }
  if (&one == &ours && !header.is_control()) records_ += header.record_count;
  if (is_pair) other.unmatched.pop_front();
  one.unmatched.pop_front();
  return true;
}

void LogComparison::Differ(std::string_view what, Offset from, Offset to) {
  if (!differences_.empty() && differences_.back().first == what &&
      differences_.back().second.end == from) {
    differences_.back().second.end = to;
  } else if (differences_.size() < kProblemsMax) {
    differences_.push_back({what, {from, to}});
  }
}

std::vector<std::string> LogComparison::Differences() const {
  std::vector<std::string> all;
  for (const auto& [what, span] : differences_) all.push_back(Cat(what, " ", span.Text(), "."));
  return all;
}

std::string LogComparison::Span::Text() const {
  return end - start > 1 ? Cat("offsets ", start.value(), " to ", end.value() - 1)
                         : Cat("offset ", start.value());
}

// ---- keys ----

absl::Status LogComparison::NoteKeys(Step side, const BatchHeader& header, std::string_view batch) {
  std::map<ProducerId, Keyed>& open = sides_[side].open;
  if (header.is_control()) {
    if (const std::optional<Marker> marker = ParseMarker(batch)) {
      open_records_ -= open[header.producer_id].size();
      if (marker->commits) Commit(side, open[header.producer_id], header.base_offset);
      open.erase(header.producer_id);
    }
    return absl::OkStatus();
  }
  if (open_records_ > kOpenRecordsMax)
    return absl::OutOfRangeError(
        Cat("Its open transactions have over ", kOpenRecordsMax, " records."));
  CATAMARAN_ASSIGN_OR_RETURN(const BatchRecords records,
                             BatchRecords::Open(batch, kBatchBytesLimit));
  Keyed plain;
  Keyed& keyed = header.is_transactional() ? open[header.producer_id] : plain;
  RecordIterator reader = records.begin_reading();
  for (Record record; reader.NextWithoutHeaders(&record);) {
    if (!record.key.has_value()) continue;  // Kafka's compaction drops it
    keyed.push_back({HashOf(record.key), {record.offset, ContentOf(record, reader)}});
    open_records_ += header.is_transactional();
    if (plain.size() >= kKeyedAtATime) Commit(side, std::exchange(plain, {}), header.base_offset);
  }
  Commit(side, plain, header.base_offset);
  return reader.status();
}

void LogComparison::Commit(Step side, const Keyed& records, Offset at) {
  for (const auto& [key, record] : records) {
    if (key < first_key_ || key > last_key_) continue;
    Last& last = keys_[key][side];
    if (record.offset > last.offset) last = at < span_.end ? record : Last{at};
    if (keys_.size() <= keys_max_) continue;
    last_key_ = first_key_ + (last_key_ - first_key_) / 2;
    absl::erase_if(keys_, [this](const auto& entry) { return entry.first > last_key_; });
  }
}

std::vector<Offset> LogComparison::DifferingKeys() const {
  const auto visible = [this](const Last& last) {
    return last.content == 0 || last.offset < span_.start ? Last() : last;
  };
  std::vector<Offset> offsets;
  for (const auto& [key, both] : keys_) {
    const Offset later = std::max(both[0].offset, both[1].offset);
    if (later < span_.end && visible(both[0]) != visible(both[1])) offsets.push_back(later);
  }
  absl::c_sort(offsets);
  return offsets;
}

}  // namespace catamaran::broker::mirror
