#include "storage/log/inspection.h"

#include <algorithm>
#include <map>
#include <utility>

#include "base/batch/marker.h"
#include "base/crc32c.h"
#include "base/error.h"
#include "base/text.h"
#include "storage/log/log_state.h"
#include "storage/log/recovery_scan.h"

namespace catamaran::storage {
namespace {

// One InspectLog().
class LogInspector {
 public:
  LogInspector(FileSystem& fs, const std::string& directory) : fs_(fs), directory_(directory) {}

  // The small files come first, so that they claim no more than a growing log's segments have.
  absl::StatusOr<LogInspection> Run(const InspectionHints& hints) {
    if (hints.salt.has_value()) salts_.push_back(*hints.salt);
    ReadIdentity(hints);
    ReadBounds();
    CATAMARAN_ASSIGN_OR_RETURN(const std::vector<SegmentView> segments, ListSegments());
    if (segments.empty() && log_.files.empty()) return absl::NotFoundError("There is no log.");
    if (!Has(kTopicIdFile)) Note(kTopicIdFile, "is missing", /*is_damaged=*/true);
    reached_ = log_.start;
    if (!segments.empty()) CATAMARAN_RETURN_IF_ERROR(Scan(segments));
    AddGapBefore(known_end_);
    if (has_seals_ && !Has(kHistoryFile)) Note(kHistoryFile, "is missing", /*is_damaged=*/true);
    return std::move(log_);
  }

 private:
  using Kind = Stretch::Kind;
  using State = InspectedRange::State;
  using Found = std::pair<Stretch, SegmentView>;  // a damaged stretch ends with its view

  // ---- the small files ----

  bool Has(std::string_view name) const {
    return !absl::IsNotFound(fs_.Stat(Cat(directory_, "/", name)).status());
  }
  void Note(std::string_view name, std::string text, bool is_damaged = false) {
    log_.files.push_back({std::string(name), std::move(text), is_damaged});
  }
  void NoteOwner(std::string_view name, const TopicPartitionId& owner) {
    if (owner == log_.partition) return Note(name, "intact");
    Note(name,
         Cat("belongs to topic id ", owner.topic.uuid.ToString(), ", partition ",
             owner.partition.value()),
         /*is_damaged=*/true);
  }

  template <class Decode>
  auto Read(std::string_view name, Decode decode) -> decltype(decode("")) {
    auto file = ReadWholeFile(fs_, Cat(directory_, "/", name), kCheckpointBytesMax);
    if (!file.ok()) {
      if (Has(name)) Note(name, std::string(file.status().message()), /*is_damaged=*/true);
      return file.status();
    }
    UnsealFrame({log_.partition}, &*file);
    auto decoded = decode(*file);
    if (!decoded.ok()) Note(name, "is damaged, or another partition's", /*is_damaged=*/true);
    return decoded;
  }

  void ReadIdentity(const InspectionHints& hints) {
    HistoryEnd end;
    const auto id = Read(kTopicIdFile, DecodeTopicId);
    const auto history =
        Read(kHistoryFile, [&](std::string_view file) { return DecodeHistory(file, &end); });
    const auto stored = id.value_or(history.ok() ? history->key.partition : TopicPartitionId());
    log_.partition = {hints.topic.value_or(stored.topic),
                      hints.partition.value_or(stored.partition)};
    log_.is_rival = Has(kRivalFile);
    if (log_.is_rival) Note(kRivalFile, "a broker has set these batches aside as doubtful");
    if (Has(kCutFile))
      Note(kCutFile, "a broker has cut the log's end, which might have had records");
    if (id.ok()) NoteOwner(kTopicIdFile, *id);
    if (!history.ok()) return;
    NoteOwner(kHistoryFile, history->key.partition);
    salts_.push_back(history->key.salt);
    if (history->key.partition != log_.partition) return;
    history_ = *history;
    for (const EpochStart& epoch : history_.epochs.entries()) known_end_ = epoch.start_offset;
    const auto file = fs_.Stat(Cat(directory_, "/", kHistoryFile));
    if (file.ok() && file->size > end.position) {
      log_.files.back() = {std::string(kHistoryFile),
                           Cat("is damaged from byte ", end.position, " on"), true};
    }
  }

  void ReadBounds() {
    const auto start = Read(kLogStartFile, DecodeLogStart);
    if (start.ok()) Note(kLogStartFile, Cat("intact, offset ", start->value()));
    log_.start = start.value_or(Offset(0));
    for (std::string_view name : kCheckpointFiles) {
      const auto checkpoint = Read(name, DecodeLogCheckpoint);
      if (!checkpoint.ok()) continue;
      Note(name, Cat("intact, log end offset ", checkpoint->end.value(), ", high watermark ",
                     checkpoint->high_watermark.value()));
      const auto& rows = checkpoint->segments;
      const auto& epochs = checkpoint->epochs.entries();
      log_.start = std::max(log_.start, rows.empty() ? checkpoint->end : rows.front().base);
      if (!start.ok() && !epochs.empty()) log_.start = std::max(log_.start, epochs[0].start_offset);
      known_end_ = std::max(known_end_, checkpoint->end);
      if (history_.epochs.entries().empty()) history_.epochs = checkpoint->epochs;
      if (checkpoint->key.seals() && !history_.key.seals()) salts_.push_back(checkpoint->key.salt);
    }
  }

  // ---- the segments ----

  // The newest generation of each. In a rival, every plain batch with its checksum counts.
  absl::StatusOr<std::vector<SegmentView>> ListSegments() const {
    using Purpose = SegmentView::Purpose;
    const bool takes_any = log_.is_rival || log_.partition.topic.uuid.is_nil();
    const LogKey key{log_.partition, salts_.empty() ? 0 : salts_.back(),
                     takes_any ? kNeverSealed : history_.key.sealed_from};
    CATAMARAN_ASSIGN_OR_RETURN(const std::vector<FileInfo> listing, fs_.List(directory_));
    std::map<SegmentName, uint64_t> sizes;
    for (const FileInfo& file : listing) {
      if (const auto name = ParseSegmentFileName(file.name, kLogSuffix)) sizes[*name] = file.size;
    }
    std::vector<SegmentView> segments;
    for (const auto& [name, size] : sizes) {
      if (!segments.empty() && segments.back().files->name.base == name.base) segments.pop_back();
      segments.push_back({.files = std::make_shared<SegmentFiles>(fs_, directory_, name),
                          .key = key,
                          .bytes = size,
                          .purpose = takes_any ? Purpose::kEarlyRecovery : Purpose::kRecovery});
      // A lack of permission must not look like bad sectors.
      CATAMARAN_RETURN_IF_ERROR(IfThere(segments.back().files->log.EnsureOpen()));
    }
    return segments;
  }

  absl::StatusOr<std::vector<Found>> Find(const std::vector<SegmentView>& segments,
                                          const IndexEntry& from) {
    CATAMARAN_ASSIGN_OR_RETURN(const LogScan scan, ScanLog(segments, from, history_.epochs));
    has_seals_ |= scan.has_seals;
    std::vector<Found> found;
    auto segment = scan.segments.begin();
    for (const Stretch& each : scan.stretches) {
      while (segment->files->name.base != each.segment) ++segment;
      if (!found.empty() && found.back().first.segment == each.segment) {
        found.back().second.bytes = each.begin.position;
      }
      found.emplace_back(each, *segment);
    }
    return found;
  }
  static bool IsWhole(const Stretch& stretch) { return stretch.end.position > 0; }

  // Any sealed batch has its checksum with some salt. So a second batch or a file must confirm it.
  std::optional<uint32_t> DeriveSalt(const std::vector<Found>& found) const {
    constexpr int kVotesPerStretchMax = 16;
    std::map<uint32_t, int64_t> votes;
    for (const auto& [stretch, segment] : found) {
      FileWindow window(segment.files->log, segment.bytes);
      uint64_t at = stretch.begin.position;
      for (int i = 0; i < kVotesPerStretchMax && !IsWhole(stretch); ++i) {
        const auto stored = ParseStoredHeader({log_.partition}, {segment.files->name, at},
                                              window.At(at, kBatchHeaderBytes).value_or(""));
        if (!stored.has_value() || !stored->seal.has_value()) break;
        const std::string_view batch = window.At(at, stored->header.size_bytes()).value_or("");
        if (batch.size() < stored->header.size_bytes()) break;
        const uint32_t salt = stored->header.crc ^ Crc32c(batch.substr(kSealedHeadBytes));
        if (salt != segment.key.salt)
          votes[salt] += 1 + std::count(salts_.begin(), salts_.end(), salt);
        at += batch.size();
      }
    }
    const auto best = std::max_element(votes.begin(), votes.end(),
                                       [](auto& a, auto& b) { return a.second < b.second; });
    return best != votes.end() && best->second > 1 ? std::optional(best->first) : std::nullopt;
  }

  absl::Status Scan(const std::vector<SegmentView>& segments) {
    CATAMARAN_ASSIGN_OR_RETURN(std::vector<Found> found, Find(segments, segments[0].Begin()));
    const std::optional<uint32_t> salt = DeriveSalt(found);
    const bool has_own_salt = has_seals_;
    if (salt.has_value() && !has_own_salt) {
      Note("salt",
           salts_.empty() ? "derived from the batches"
                          : "the batches have another one than the files",
           !salts_.empty());
    }
    for (auto& [stretch, segment] : found) {
      if (IsWhole(stretch) || !salt.has_value() || stretch.begin.position == segment.bytes) {
        Add(stretch, segment, /*has_other_salt=*/false);
        continue;
      }
      segment.key.salt = *salt;
      CATAMARAN_ASSIGN_OR_RETURN(const std::vector<Found> parts, Find({segment}, stretch.begin));
      for (const auto& [part, view] : parts) Add(part, view, has_own_salt);
    }
    known_end_ = std::max(known_end_, segments.back().files->name.base);
    return absl::OkStatus();
  }

  void Add(const Stretch& stretch, const SegmentView& segment, bool has_other_salt) {
    const IndexEntry& begin = stretch.begin;
    AddGapBefore(begin.offset);
    InspectedRange range{State::kDamaged, "damaged", segment, begin, {begin.offset, segment.bytes}};
    if (IsWhole(stretch)) {
      const std::string objection =
          has_other_salt ? "sealed with another replica's salt" : ObjectionTo(stretch);
      const bool is_proven = stretch.kind == Kind::kProven;
      range.state = !objection.empty() ? State::kRefuted
                    : is_proven        ? State::kIntact
                                       : State::kUnproven;
      range.text = Cat("leader epoch ", stretch.epoch.value(), ", ",
                       !objection.empty() ? "refuted: " + objection
                       : is_proven        ? "intact"
                                          : "unproven: no bind entry matches");
      range.end = stretch.end;
      if (objection.empty()) last_ = {stretch.epoch, stretch.end.offset};
    } else if (begin.position == segment.bytes) {
      range.text = "missing: the file is too short, or the next segment is lost";
    } else if (stretch.kind != Kind::kWrong) {
      range.text = stretch.kind == Kind::kTorn    ? "damaged: zeros, or an incomplete batch"
                   : stretch.kind == Kind::kRival ? "damaged, or another partition's"
                                                  : "unreadable: the disk reports an error";
    }
    reached_ = range.end.offset;
    log_.ranges.push_back(std::move(range));
  }

  // A history can lack its latest epochs after a power failure.
  std::string ObjectionTo(const Stretch& batches) const {
    if (batches.kind == Kind::kRival) return "the bind file names other batches";
    const LeaderEpoch named = history_.epochs.At(batches.end.offset - 1);
    if (batches.epoch == named) return "";
    if (named != kNoLeaderEpoch && batches.epoch <= std::max(named, history_.latest_epoch)) {
      return Cat("the log has leader epoch ", named.value(), " there");
    }
    const bool disowns = batches.begin.offset == last_.end && batches.epoch_before != last_.epoch &&
                         std::min(batches.epoch_before, last_.epoch) != kNoLeaderEpoch;
    const bool follows = batches.epoch >= last_.epoch && batches.begin.offset >= last_.end;
    return follows && !disowns ? "" : "doesn't continue the batches before";
  }

  void AddGapBefore(Offset next) {
    if (next <= reached_) return;
    if (log_.ranges.empty() || log_.ranges.back().state != State::kDamaged) {
      log_.ranges.push_back({.text = "missing", .begin = {reached_}});
    }
    log_.ranges.back().end.offset = next;
  }

  FileSystem& fs_;
  const std::string directory_;
  LogInspection log_;
  LogHistory history_;           // without the file: only the epochs of a checkpoint
  std::vector<uint32_t> salts_;  // that files have, the most credible one last
  Offset known_end_{0};          // the log once reached it
  bool has_seals_ = false;
  Offset reached_{0};  // by the last range
  LogMark last_;       // of the last batches that aren't refuted
};

// The outcomes that the markers from one batch on give, up to the next gap or as many as fit.
struct MarkersAhead {
  absl::Status Read(std::span<const InspectedRange> ranges, const IndexEntry& from) {
    *this = {};
    for (const InspectedRange& range : ranges) {
      const bool is_first = &range == &ranges.front();
      const bool has_doubt =
          std::max(range.state, ranges.front().state) >= InspectedRange::State::kRefuted;
      if (!is_first &&
          (range.begin.offset != last->end.offset || (has_doubt && range.state != last->state)))
        break;
      last = &range;
      SegmentCursor cursor(range.segment, is_first ? from : range.begin);
      while (!is_full && cursor.next_place().position < range.end.position) {
        CATAMARAN_RETURN_IF_ERROR(cursor.NextIntact().status());
        if (const std::optional<Marker> marker = ParseMarker(cursor.bytes())) {
          is_full =
              !outcomes.Add(cursor.header().producer_id, cursor.place().offset, marker->commits);
        }
      }
    }
    return absl::OkStatus();
  }

  TransactionOutcomes outcomes;
  const InspectedRange* last = nullptr;  // before the gap
  bool is_full = false;
};

}  // namespace

absl::StatusOr<LogInspection> InspectLog(FileSystem& fs, const std::string& directory,
                                         const InspectionHints& hints) {
  return LogInspector(fs, directory).Run(hints);
}

absl::Status VisitInspectedBatches(std::span<const InspectedRange> ranges, Offset from, Offset to,
                                   const InspectedBatchVisitor& visit) {
  for (MarkersAhead ahead; !ranges.empty(); ranges = ranges.subspan(1)) {
    const InspectedRange& range = ranges.front();
    if (range.state == InspectedRange::State::kDamaged || range.end.offset <= from) continue;
    SegmentCursor cursor(range.segment, range.begin);
    while (cursor.next_place().offset < std::min(range.end.offset, to)) {
      CATAMARAN_RETURN_IF_ERROR(cursor.NextIntact().status());
      const BatchHeader& batch = cursor.header();
      if (batch.next_offset() <= from) continue;
      const bool has_outcome =
          batch.is_transactional() && !batch.is_control() && batch.record_count > 0;
      const auto outcome = [&] { return ahead.outcomes.Of(batch.producer_id, batch.base_offset); };
      if (has_outcome && (ahead.last == nullptr || ahead.last < &range ||
                          (ahead.is_full && outcome() == TransactionOutcome::kOpen))) {
        CATAMARAN_RETURN_IF_ERROR(ahead.Read(ranges, cursor.place()));
      }
      CATAMARAN_RETURN_IF_ERROR(
          visit(cursor, has_outcome ? outcome() : TransactionOutcome::kCommitted));
    }
  }
  return absl::OkStatus();
}

}  // namespace catamaran::storage
