#include "storage/log/inspection.h"

#include <algorithm>
#include <map>
#include <utility>

#include "base/batch/marker.h"
#include "base/crc32c.h"
#include "base/error.h"
#include "base/text.h"
#include "storage/log/log_state.h"
#include "storage/log/torn_ends.h"
#include "storage/recovery/rules.h"
#include "storage/recovery/scan.h"

namespace catamaran::storage {
namespace {

// One pass of InspectLog(). Another follows if the batches contradict a file that it has believed.
class LogInspector {
 public:
  LogInspector(FileSystem& fs, const std::string& directory,
               std::optional<uint32_t> proven_salt = std::nullopt)
      : fs_(fs), directory_(directory), proven_salt_(proven_salt) {}

  // The small files come first, so that they claim no more than a growing log's segments have.
  absl::StatusOr<LogInspection> Run(const InspectionHints& hints) {
    if (hints.salt.has_value()) salts_.push_back(*hints.salt);
    ReadIdentity(hints);
    ReadBounds();
    if (proven_salt_.has_value()) salts_.push_back(*proven_salt_);
    CATAMARAN_ASSIGN_OR_RETURN(const std::vector<SegmentView> segments,
                               ListSegments(hints.torn_end));
    if (segments.empty() && (log_.files.empty() || hints.torn_end > 0))
      return absl::NotFoundError("There is no log.");
    if (!Has(kTopicIdFile)) Note(kTopicIdFile, "is missing", /*is_damaged=*/true);
    reached_ = log_.start;
    if (hints.torn_end > 0) {  // the log has gone on without these batches
      log_.is_rival = true;
      reached_ = known_end_ = segments.front().base();
    }
    if (!segments.empty()) CATAMARAN_RETURN_IF_ERROR(Scan(segments));
    AddMissingBefore(known_end_);
    if (hints.torn_end > 0 && !log_.ranges.empty() && log_.ranges[0].state == State::kDamaged)
      log_.ranges[0].text = "not in this file: the log has kept them, or they are torn";
    if (has_seals_ && !Has(kHistoryFile)) Note(kHistoryFile, "is missing", /*is_damaged=*/true);
    if (other_salt_.has_value() && !proven_salt_.has_value() && salts_.back() != hints.salt) {
      return LogInspector(fs_, directory_, other_salt_).Run(hints);
    }
    if (other_owner_.has_value() && !hints.topic.has_value() && !HasProvenBatch(log_)) {
      auto other = LogInspector(fs_, directory_)
                       .Run({other_owner_->topic, hints.partition.value_or(other_owner_->partition),
                             hints.salt, hints.torn_end});
      if (other.ok() && HasProvenBatch(*other)) return other;
    }
    return std::move(log_);
  }

 private:
  using Kind = Stretch::Kind;
  using State = InspectedRange::State;
  struct Found {
    Stretch stretch;
    SegmentView segment;         // a damaged stretch ends with it
    std::string objection = {};  // to whole batches
  };

  static bool HasProvenBatch(const LogInspection& log) {
    return std::any_of(log.ranges.begin(), log.ranges.end(),
                       [](auto& range) { return range.state == State::kIntact; });
  }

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
             owner.partition.value(), " (see --topic-id and --partition)"),
         /*is_damaged=*/true);
  }

  template <class Decode>
  auto Read(std::string_view name, Decode decode) -> decltype(decode("")) {
    auto file = ReadWholeFile(fs_, Cat(directory_, "/", name), kCheckpointBytesMax);
    if (!file.ok()) {
      if (Has(name)) Note(name, std::string(file.status().message()), /*is_damaged=*/true);
      return file.status();
    }
    auto decoded = decode(*file);
    if (!decoded.ok()) Note(name, "is damaged, or another partition's", /*is_damaged=*/true);
    return decoded;
  }

  template <class Decode>
  auto ReadSealed(std::string_view name, Decode decode) {
    return Read(name, [&](std::string_view file) {
      return decode(UnsealFrame({log_.partition}, std::string(file)));
    });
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
    if (history->key.partition == log_.partition && !IsOwnSalt(history->key.salt)) {
      return Note(kHistoryFile, "is another replica's", /*is_damaged=*/true);
    }
    NoteOwner(kHistoryFile, history->key.partition);
    salts_.push_back(history->key.salt);
    if (history->key.partition != log_.partition) {
      other_owner_ = history->key.partition;
      return;
    }
    history_ = *history;
    has_history_ = true;
    for (const EpochStart& epoch : history_.epochs.entries()) known_end_ = epoch.start_offset;
    const auto file = fs_.Stat(Cat(directory_, "/", kHistoryFile));
    if (file.ok() && file->size > end.position) {
      log_.files.back() = {std::string(kHistoryFile),
                           Cat("is damaged from byte ", end.position, " on"), true};
    }
  }

  bool IsOwnSalt(uint32_t salt) const {
    return salt == proven_salt_.value_or(has_history_ ? history_.key.salt : salt);
  }

  void ReadBounds() {
    const auto start = ReadSealed(kLogStartFile, DecodeLogStart);
    if (start.ok()) Note(kLogStartFile, Cat("intact, offset ", start->value()));
    log_.start = start.value_or(Offset(0));
    for (std::string_view name : kCheckpointFiles) {
      const auto checkpoint = ReadSealed(name, DecodeLogCheckpoint);
      if (!checkpoint.ok()) continue;
      const LogKey& key = checkpoint->key;
      salts_.insert(has_history_ ? salts_.begin() : salts_.end(), key.salt);
      if (!IsOwnSalt(key.salt)) {
        Note(name, "is another replica's", /*is_damaged=*/true);
        continue;
      }
      Note(name, Cat("intact, log end offset ", checkpoint->end.value(), ", high watermark ",
                     checkpoint->high_watermark.value()));
      const auto& rows = checkpoint->segments;
      const auto& epochs = checkpoint->epochs.entries();
      log_.start = std::max(log_.start, rows.empty() ? checkpoint->end : rows.front().base);
      if (!start.ok() && !epochs.empty()) log_.start = std::max(log_.start, epochs[0].start_offset);
      known_end_ = std::max(known_end_, checkpoint->end);
      if (has_history_ || !history_.epochs.entries().empty()) continue;
      history_.epochs = checkpoint->epochs;
      checkpoint_end_ = checkpoint->end;
    }
  }

  // ---- the segments ----

  // The newest generation of each.
  absl::StatusOr<std::vector<SegmentView>> ListSegments(int32_t torn_end) {
    const std::string suffix = torn_end > 0 ? TornSuffix(torn_end) : std::string(kLogSuffix);
    const LogKey key{log_.partition, salts_.empty() ? 0 : salts_.back()};
    CATAMARAN_ASSIGN_OR_RETURN(const std::vector<FileInfo> listing, fs_.List(directory_));
    std::map<SegmentName, uint64_t> sizes;
    for (const FileInfo& file : listing) {
      if (const auto name = ParseSegmentFileName(file.name, suffix)) sizes[*name] = file.size;
      if (const auto torn = ParseTornFileName(file.name); torn.has_value() && torn_end == 0)
        Note(file.name, Cat("a start has cut these bytes off the log; see --torn ", torn->number));
    }
    std::vector<SegmentView> segments;
    for (const auto& [name, size] : sizes) {
      if (!segments.empty() && segments.back().files->name.base == name.base) segments.pop_back();
      segments.push_back({.files = std::make_shared<SegmentFiles>(fs_, directory_, name, suffix),
                          .key = key,
                          .bytes = size,
                          .purpose = SegmentView::Purpose::kRecovery});
      // A lack of permission must not look like bad sectors.
      CATAMARAN_RETURN_IF_ERROR(IfThere(segments.back().files->log.EnsureOpen()));
    }
    return segments;
  }

  absl::StatusOr<std::vector<Found>> Find(const std::vector<SegmentView>& segments,
                                          const IndexEntry& from) {
    CATAMARAN_ASSIGN_OR_RETURN(const LogScan scan, ScanLog(segments, from, history_));
    for (const Stray& stray : scan.strays) {
      Note(SegmentFileName(stray.files->name, kLogSuffix),
           stray.cut_at.has_value() ? Cat("overlaps another segment; its batches from byte ",
                                          *stray.cut_at, " on aren't shown")
                                    : "overlaps another segment; its batches aren't shown",
           /*is_damaged=*/true);
    }
    std::vector<Found> found;
    auto segment = scan.segments.begin();
    for (const Stretch& each : scan.stretches) {
      while (segment->files->name.base != each.segment) ++segment;
      if (!found.empty() && found.back().stretch.segment == each.segment) {
        found.back().segment.bytes = each.begin.position;
      }
      found.push_back({each, *segment});
      has_seals_ |= each.has_batches();
    }
    return found;
  }
  static bool IsWhole(const Stretch& stretch) { return stretch.end.position > 0; }

  // Any sealed batch has its checksum with some salt. So a second batch or a file must confirm it.
  std::optional<uint32_t> DeriveSalt(const std::vector<Found>& found) const {
    constexpr int kVotesPerStretchMax = 16;
    std::map<uint32_t, int64_t> votes;
    for (const auto& [stretch, segment, objection] : found) {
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
      if (!salts_.empty()) other_salt_ = salt;
    }
    std::vector<Found> all;
    for (auto& [stretch, segment, objection] : found) {
      if (IsWhole(stretch) || !salt.has_value() || stretch.begin.position == segment.bytes) {
        all.push_back({stretch, segment});
        continue;
      }
      segment.key.salt = *salt;
      CATAMARAN_ASSIGN_OR_RETURN(const std::vector<Found> parts, Find({segment}, stretch.begin));
      for (const Found& part : parts) {
        all.push_back(part);
        if (has_own_salt) all.back().objection = "sealed with another replica's salt";
      }
    }
    CompareWithCheckpoint(all);
    AddAll(all);
    known_end_ = std::max(known_end_, segments.back().files->name.base);
    return absl::OkStatus();
  }

  // Its epochs count only up to its end, and only if its last batch is still there.
  void CompareWithCheckpoint(std::vector<Found>& all) const {
    const bool fits = std::any_of(all.begin(), all.end(), [&](const Found& each) {
      const Stretch& it = each.stretch;
      return it.has_batches() && it.begin.offset < checkpoint_end_ &&
             it.end.offset >= checkpoint_end_ && it.epoch == history_.epochs.last_epoch();
    });
    if (!fits) return;
    for (auto& [stretch, segment, objection] : all) {
      if (!stretch.has_batches() || stretch.end.offset > checkpoint_end_) continue;
      if (objection.empty()) objection = ObjectionToEpoch(stretch);
    }
  }

  // The batches that recovery keeps, also behind more holes than it takes.
  std::vector<Stretch> KeptOf(const std::vector<Found>& all) const {
    std::vector<Stretch> rest;
    for (const auto& [stretch, segment, objection] : all) {
      rest.push_back(stretch);
      if (!objection.empty()) rest.back().kind = Kind::kRival;
    }
    RecoveryFacts facts{.checked = {kNoLeaderEpoch, Offset(0)},
                        .history = has_history_ ? &history_ : nullptr,
                        .has_replicas = true};
    for (std::vector<Stretch> kept;;) {
      const RecoveryPlan plan = DecideRecovery(facts, rest);
      kept.insert(kept.end(), plan.kept.begin(), plan.kept.end());
      const bool has_stopped = plan.refused.has_value() || plan.Applies(RecoveryRule::kEndingBreak);
      if (!has_stopped || plan.kept.empty()) return kept;
      facts.checked = {kept.back().epoch, kept.back().end.offset};
      std::erase_if(rest, [&](auto& each) { return PlaceOf(each) <= PlaceOf(kept.back()); });
    }
  }
  static std::pair<int64_t, uint64_t> PlaceOf(const Stretch& stretch) {
    return {stretch.segment.value(), stretch.begin.position};
  }

  void AddAll(std::vector<Found>& all) {
    const std::vector<Stretch> kept = KeptOf(all);
    auto next = kept.begin();
    for (auto& [stretch, segment, objection] : all) {
      if (stretch.has_batches() && next != kept.end() && PlaceOf(*next) == PlaceOf(stretch)) {
        Add(*next, segment, "");
        stretch.begin = (next++)->end;  // its last batch can be disowned
        if (stretch.begin.position == stretch.end.position) continue;
      }
      if (IsWhole(stretch) && objection.empty()) objection = WhyDropped(stretch);
      Add(stretch, segment, objection);
    }
  }

  void Add(const Stretch& stretch, const SegmentView& segment, const std::string& objection) {
    const IndexEntry& begin = stretch.begin;
    AddMissingBefore(begin.offset);
    InspectedRange range{State::kDamaged, "damaged", segment, begin, {begin.offset, segment.bytes}};
    if (IsWhole(stretch)) {
      range.state = objection.empty() ? State::kIntact : State::kRefuted;
      range.text = Cat("leader epoch ", stretch.epoch.value(), ", ",
                       objection.empty() ? "intact" : "refuted: " + objection);
      range.end = stretch.end;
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

  std::string ObjectionToEpoch(const Stretch& batches) const {
    const LeaderEpoch named = history_.epochs.At(batches.end.offset - 1);
    if (named == kNoLeaderEpoch || named == batches.epoch) return "";
    return Cat("the log has leader epoch ", named.value(), " there");
  }
  std::string WhyDropped(const Stretch& batches) const {
    const std::string objection = has_history_ ? ObjectionToEpoch(batches) : "";
    return objection.empty() ? "doesn't fit the batches around it" : objection;
  }

  void AddMissingBefore(Offset next) {
    if (next <= reached_) return;
    if (log_.ranges.empty() || log_.ranges.back().state != State::kDamaged) {
      log_.ranges.push_back({.text = "missing", .begin = {reached_}});
    }
    log_.ranges.back().end.offset = next;
  }

  FileSystem& fs_;
  const std::string directory_;
  const std::optional<uint32_t> proven_salt_;    // by an earlier pass
  std::optional<uint32_t> other_salt_;           // the batches', if it isn't the most credible one
  std::optional<TopicPartitionId> other_owner_;  // the history's, if it isn't the log's
  LogInspection log_;
  bool has_history_ = false;
  LogHistory history_;           // without the file: only the epochs of a checkpoint
  Offset checkpoint_end_{0};     // of that checkpoint
  std::vector<uint32_t> salts_;  // that files have, the most credible one last
  Offset known_end_{0};          // the log once reached it
  bool has_seals_ = false;
  Offset reached_{0};  // by the last range
};

// The outcomes that the markers from one batch on give, up to the next break or as many as fit.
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
        if (const std::optional<Marker> marker = ParseMarker(cursor.batch().bytes())) {
          is_full = !outcomes.Add(cursor.batch().header().producer_id, cursor.place().offset,
                                  marker->commits);
        }
      }
    }
    return absl::OkStatus();
  }

  TransactionOutcomes outcomes;
  const InspectedRange* last = nullptr;  // before the break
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
      const BatchHeader& batch = cursor.batch().header();
      if (batch.next_offset() <= from) continue;
      const bool has_outcome =
          batch.is_transactional() && !batch.is_control() && batch.record_count > 0;
      const auto outcome = [&] { return ahead.outcomes.Of(batch.producer_id, batch.base_offset); };
      if (has_outcome && (ahead.last == nullptr || ahead.last < &range ||
                          (ahead.is_full && outcome() == TransactionOutcome::kOpen))) {
        CATAMARAN_RETURN_IF_ERROR(ahead.Read(ranges, cursor.place()));
      }
      CATAMARAN_RETURN_IF_ERROR(
          visit(cursor.batch(), has_outcome ? outcome() : TransactionOutcome::kCommitted));
    }
  }
  return absl::OkStatus();
}

}  // namespace catamaran::storage
