#include "tests/sim/mirror/checker.h"

#include "absl/algorithm/container.h"
#include "absl/strings/str_join.h"
#include "broker/mirror/rules/copy.h"
#include "broker/replica/driver/replica_shard.h"

namespace catamaran::sim {

Texts Within(const Texts& all, int64_t from, int64_t to) {
  return from < to ? Texts(all.lower_bound(from), all.lower_bound(to)) : Texts();
}

std::map<std::string, std::string> LastValues(const Texts& records) {
  std::map<std::string, std::string> values;
  for (const auto& [offset, record] : records) values[record.substr(0, record.find('='))] = record;
  return values;
}

namespace {

std::string OffsetsText(int64_t from, int64_t to) {
  return to - from > 1 ? Cat("offsets ", from, " to ", to - 1) : Cat("offset ", from);
}

// A number in the header of a batch that begins at its checksum.
int64_t FieldOf(std::string_view batch, size_t at, size_t bytes) {
  int64_t value = 0;
  for (const char byte : batch.substr(at, bytes)) value = value << 8 | static_cast<uint8_t>(byte);
  return value;
}

int64_t LastOffsetDelta(std::string_view batch) { return FieldOf(batch, 6, sizeof(int32_t)); }

// A marker counts as none.
int64_t RecordCount(std::string_view batch) {
  constexpr int64_t kIsControl = 0x20;
  const int64_t attributes = FieldOf(batch, 4, sizeof(int16_t));
  return (attributes & kIsControl) != 0 ? 0 : FieldOf(batch, 40, sizeof(int32_t));
}

// The batches that have an offset from `from` on, and begin before `to`.
Texts BatchesWithin(const LogContent& log, int64_t from, int64_t to) {
  Texts batches = Within(log.batches, 0, from < to ? to : 0);
  std::erase_if(batches, [from](const auto& batch) {
    return batch.first + LastOffsetDelta(batch.second) < from;
  });
  return batches;
}

// "... offsets 3 to 7." or "... offset 3." as the first offset and the one past the last.
std::pair<int64_t, int64_t> OffsetsIn(std::string_view sentence) {
  sentence.remove_suffix(1);
  std::vector<int64_t> numbers;
  for (const std::string_view word : Split(sentence, ' ')) {
    if (const auto number = ParseNumber<int64_t>(word)) numbers.push_back(*number);
  }
  return numbers.empty() ? std::pair<int64_t, int64_t>()
                         : std::pair(numbers[0], numbers.back() + 1);
}

// Each batch that differs must be named, and no other.
std::string OfNamedBatches(const Texts& theirs, const Texts& ours,
                           const std::vector<std::string>& sentences) {
  std::set<int64_t> differing;
  for (const auto& [one, other] : {std::pair(&theirs, &ours), std::pair(&ours, &theirs)}) {
    for (const auto& [offset, batch] : *one) {
      if (!other->contains(offset) || other->at(offset) != batch) differing.insert(offset);
    }
  }
  std::set<int64_t> unnamed = differing;
  for (const std::string& sentence : sentences) {
    const auto [from, to] = OffsetsIn(sentence);
    if (!differing.contains(from)) return Cat("the batch at ", from, " is equal");
    unnamed.erase(unnamed.lower_bound(from), unnamed.lower_bound(to));
  }
  const bool is_full = sentences.size() + 1 >= broker::mirror::kProblemsMax;
  return unnamed.empty() || is_full ? "" : Cat("the batch at ", *unnamed.begin(), " differs");
}

}  // namespace

// No run gets as far as a return or as delete.retention.ms, so verify skips no partition.
void MirrorChecker::CompareVerdict(const PartitionKey& key, const LogContent& theirs,
                                   const LogContent& ours, const v1::VerifyMirrorResponse& said) {
  const metadata::TopicRef topic = both_.target.image()->FindTopic(key.first);
  const metadata::FeedState& state = *topic->partitions[static_cast<size_t>(key.second)].feed;
  const auto wrong = [&](const std::string& why) {
    violate_(Cat("N8: of ", key.first, "-", key.second, ", ", why,
                 ", and verify says: ", said.ShortDebugString()));
  };
  const int64_t our_end = state.seal.end.value();
  const int64_t their_end = theirs.view.high_watermark.value();
  const int64_t first = std::min(ours.view.log_start, theirs.view.log_start).value();
  const int64_t from =
      std::max({ours.view.log_start, theirs.view.log_start, state.copied.origin}).value();
  const int64_t to = std::min(our_end, their_end);

  const std::string notes = absl::StrJoin(said.notes(), " ");
  if (first < from
          ? said.notes_size() != 1 || notes.find(OffsetsText(first, from) + ",") == notes.npos
          : !notes.empty())
    wrong(Cat("the offsets from ", first, " before ", from, " are left out"));
  if (said.partial() != (first < from)) wrong("a comparison is partial if it leaves out offsets");

  std::vector<std::string> others(said.differences().begin(), said.differences().end());
  if (our_end != their_end) {
    const std::string ends = Cat(our_end < their_end ? "The copy lacks " : "The source lacks ",
                                 OffsetsText(to, std::max(our_end, their_end)), ".");
    if (std::erase(others, ends) != 1) return wrong(ends);
  }
  // Compare() has found the last values equal, or else the promotion was forced, and the source has
  // only later ones.
  if (key.first == "latest") return others.empty() ? void() : wrong("the last values are equal");
  const Texts our_batches = BatchesWithin(ours, from, to);
  const std::string why = OfNamedBatches(BatchesWithin(theirs, from, to), our_batches, others);
  if (!why.empty()) return wrong(why);
  int64_t records = 0;
  for (const auto& [offset, batch] : our_batches) records += RecordCount(batch);
  if (said.record_count() != records) wrong(Cat("it has ", records, " records"));
}

struct MirrorChecker::Pair {
  const PartitionKey& key;
  const LogContent& theirs;
  const LogContent& ours;
  const metadata::FeedState state;
  const bool is_forced;
  const int64_t end = state.seal.end.value();
  const bool is_compacted = key.first == "latest";
  const bool can_differ = key.first == "unsynced" && is_forced;
};

void MirrorChecker::Observe() {
  for (const auto& each : both_.target.brokers) {
    if (each->broker_node() == nullptr) continue;
    for (const auto& shard : each->broker_node()->replicas().shards()) {
      shard->ForEachReplica([this](const broker::ReplicaCore& core) {
        if (!core.leading() || !core.identity().directory.starts_with("out-")) return;
        Offset& stable = stable_[core.identity().partition.partition.value()];
        stable = std::max(stable, core.view().last_stable);
      });
    }
  }
  if (both_.world.Now() >= next_look_) LookAtOffsets();
}

void MirrorChecker::LookAtOffsets() {
  next_look_ = both_.world.Now() + std::chrono::milliseconds(100);
  broker::BrokerNode* node = both_.target.Any();
  if (node == nullptr) return;
  const auto look = [this](const broker::GroupCoordinator& core) {
    for (const auto& [name, group] : core.groups()) {
      for (const auto& [partition, stored] : group.offsets)
        sightings_.try_emplace(stored.offset.value(), stable_);
    }
  };
  node->groups().Visit(look, [](bool) {});
}

void MirrorChecker::Compare(const PartitionKey& key, const LogContent& theirs,
                            const LogContent& ours) {
  const metadata::TopicRef topic = both_.target.image()->FindTopic(key.first);
  const Pair logs{key, theirs, ours, *topic->partitions[static_cast<size_t>(key.second)].feed,
                  topic->mirror->phase == metadata::MirrorPhase::kForced};
  for (const std::string& wrong :
       {OfWriters(logs), OfRecords(logs), OfOutcomes(logs), OfOffsets(logs)}) {
    if (!wrong.empty())
      violate_(Cat(key.first, "-", key.second, ", promoted at ", logs.end, ": ", wrong));
  }
}

std::string MirrorChecker::OfWriters(const Pair& logs) {
  const int64_t own_from = logs.end + (logs.is_forced ? broker::mirror::kForcedLeap : 0);
  for (const auto& [offset, record] : logs.ours.records) {
    if (record.starts_with("intruder") ? offset < own_from : offset >= logs.end)
      return Cat("N2: it has ", record, " at ", offset);
  }
  for (const auto& [offset, record] : load_.intruded[logs.key]) {
    if (!logs.ours.visible.contains(offset) || logs.ours.visible.at(offset) != record)
      return Cat("it has lost ", record, " at ", offset);
  }
  if (logs.ours.view.last_stable < Offset(own_from))
    return "a transaction stays open, or the gap is missing";
  if (!logs.is_forced && logs.theirs.view.high_watermark != Offset(logs.end))
    return Cat("N3: the source ends at ", logs.theirs.view.high_watermark.value());
  return "";
}

std::string MirrorChecker::OfRecords(const Pair& logs) {
  for (const auto& [at, record] : load_.acknowledged[logs.key]) {
    if (logs.key.first == "unsynced" || (logs.is_forced && at >= logs.end)) break;
    const auto has = [offset = at](const auto& loss) {
      return loss.first <= offset && offset < loss.second;
    };
    const bool can_lack = logs.is_compacted ||
                          (logs.key.first == "purged" && at < logs.state.copied.origin.value()) ||
                          absl::c_any_of(accepted_[logs.key], has);
    const auto found = logs.ours.records.find(at);
    if (found == logs.ours.records.end() ? !can_lack : found->second != record)
      return Cat("N5: it lacks ", record, " at ", at);
  }
  if (logs.is_compacted) return "";
  const int64_t from = logs.theirs.view.log_start.value();
  if (!logs.can_differ)
    return Within(logs.ours.batches, from, logs.end) == Within(logs.theirs.batches, from, logs.end)
               ? ""
               : "N1: its batches differ";
  bool has_parted = false;
  for (const auto& [offset, record] : Within(logs.ours.records, 0, logs.end)) {
    const bool is_same =
        logs.theirs.records.contains(offset) && logs.theirs.records.at(offset) == record;
    if (is_same && has_parted && !record.ends_with('='))
      return Cat("N1: it continues another log at ", offset);
    has_parted |= !is_same;
  }
  return "";
}

std::string MirrorChecker::OfOutcomes(const Pair& logs) {
  if (logs.can_differ || (logs.is_compacted && logs.is_forced)) return "";
  const int64_t from = logs.theirs.view.log_start.value();
  const Texts ours = Within(logs.ours.visible, from, logs.end);
  if (logs.is_compacted)
    return LastValues(ours) == LastValues(logs.theirs.visible) ? "" : "N1: its last values differ";
  if (!absl::c_includes(logs.theirs.visible, ours)) return "N1: it shows an aborted record";
  return absl::c_includes(ours, Within(logs.theirs.visible, from, logs.state.seal.stable.value()))
             ? ""
             : "N1: it hides a committed record";
}

std::string MirrorChecker::OfOffsets(const Pair& logs) {
  if (logs.key.first != "out") return "";
  for (const auto& [offset, record] : logs.theirs.visible) {
    if (!record.starts_with(kMirroredJob)) continue;
    const int64_t step = ParseNumber<int64_t>(record.substr(record.find('=') + 1)).value();
    for (auto seen = sightings_.lower_bound(step); seen != sightings_.end(); ++seen) {
      if (seen->second[logs.key.second] <= Offset(offset) || !logs.ours.visible.contains(offset))
        return Cat("N4: the job had offset ", seen->first, " without the output of step ", step);
    }
  }
  return "";
}

}  // namespace catamaran::sim
