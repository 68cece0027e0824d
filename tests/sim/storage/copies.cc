#include "tests/sim/storage/copies.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "metadata/image/partition_rules.h"
#include "storage/segment/segment.h"

namespace catamaran::storage_sim {
namespace {

// Most of a journal is zeros, so a search is slow if its text begins with one.
bool IsInJournal(const Batch& batch, const std::string& journal, size_t from) {
  const std::string_view body = batch.body();
  return journal.find(body.substr(body.find_first_not_of('\0')), from) != std::string::npos;
}

}  // namespace

void Copies::Note(int id, const Blow& blow) {
  Replica& replica = replicas_[id];
  const std::string& path = blow.harm.path;
  if (path == storage::kCommittedMarksFile) {
    replica.marked = Offset(0);
    return;
  }
  if (!IsJournal(path) && blow.target.directory != DirectoryOf(partition_)) return;
  IsJournal(path) ? NoteJournal(blow, replica) : NoteLog(blow, replica);
  replica.harms.push_back(blow.harm);
  if (!MightLeaveNoSign(blow)) return;
  replica.might_lack_sign = true;
  storage::CommittedMarks marks;
  if (!blow.is_running) marks.Load(cluster_->disk(id));  // or a power failure can still take them
  replica.marked =
      std::min(replica.marked, marks.Find(cluster_->world().controller.id(partition_)).end.end);
}

// The harmed record, and those behind it.
void Copies::NoteJournal(const Blow& blow, Replica& replica) const {
  const std::string& journal = blow.target.files.at(blow.harm.path);
  for (const auto& [place, batch] : history().written()) {
    if (IsInJournal(batch, journal, blow.harm.from)) replica.spoiled.insert(&batch);
  }
}

void Copies::NoteLog(const Blow& blow, Replica& replica) const {
  const std::string& path = blow.harm.path;
  const bool is_directory = path == blow.target.directory;
  replica.is_all_spoiled |= is_directory || MightKeepLogFromOpening(blow);
  replica.is_start_spoiled |= replica.is_all_spoiled || path.ends_with(storage::kLogStartFile);
  const auto before = blow.target.files.find(path);
  if (!IsSegment(path) || before == blow.target.files.end()) return;
  const auto after = blow.after.find(path);
  for (const auto& [batch, from, to] : FindSpans(before->second, history())) {
    const bool stays = after != blow.after.end() && after->second.size() >= to &&
                       after->second.compare(from, to - from, before->second, from, to - from) == 0;
    if (stays) continue;
    replica.spoiled.insert(batch);
    if (ErasesBatch(blow, {batch, from, to})) replica.erased.insert(batch);
  }
  if (after != blow.after.end()) return;
  // The journal has more batches for this segment, and its replay creates no file.
  for (const auto& [name, bytes] : blow.target.files) {
    if (!IsJournal(name) || bytes.find(before->first) == std::string::npos) continue;
    for (const auto& [place, batch] : history().written()) {
      if (IsInJournal(batch, bytes, 0)) replica.spoiled.insert(&batch);
    }
  }
}

Brokers Copies::SpoiledAt(const Batch& batch) const {
  Brokers brokers;
  for (int id = 0; id < kBrokers; ++id) {
    brokers[id] = replicas_[id].is_all_spoiled || replicas_[id].spoiled.contains(&batch);
  }
  return brokers;
}

Brokers Copies::IntactAt(const Batch& batch) const {
  Brokers brokers;
  for (int id = 0; id < kBrokers; ++id) {
    const Extent extent = cluster_->ExtentOf(id, partition_);
    brokers[id] = extent.Has(batch) && batch.header.next_offset() <= extent.synced_end;
  }
  return brokers & ~SpoiledAt(batch);
}

Brokers Copies::StartIntactAt() const {
  const Offset start = history().deletion_acknowledged;
  Brokers brokers;
  for (int id = 0; id < kBrokers; ++id) {
    brokers[id] = start == Offset(0) || (!replicas_[id].is_start_spoiled &&
                                         cluster_->ExtentOf(id, partition_).start >= start);
  }
  return brokers;
}

bool Copies::HasIntactCopies() const {
  for (const auto& [place, batch] : history().written()) {
    if (batch.header.next_offset() <= history().deletion_acknowledged) continue;
    if (SpoiledAt(batch).none() || IntactAt(batch).any()) continue;
    // Two replicas can commit a batch without reading it.
    int holders = 0;
    for (int id = 0; id < kBrokers; ++id) holders += cluster_->ExtentOf(id, partition_).Has(batch);
    if (history().IsCommitted(batch) || holders > 1) return false;
  }
  return StartIntactAt().any();
}

bool Copies::HasWholeCandidate() const {
  const metadata::PartitionState& state = cluster_->world().controller.state(partition_);
  return absl::c_any_of(state.replicas, [&](BrokerId id) {
    return harms(id.value()).empty() && (metadata::Holds(state.in_sync_replicas, id) ||
                                         metadata::Holds(state.eligible_leader_replicas, id));
  });
}

bool Copies::MightNotJoinEpochs() const {
  for (const auto& [place, batch] : history().written()) {
    const auto is_erased = [it = &batch](const Replica& each) { return each.erased.contains(it); };
    if (absl::c_none_of(replicas_, is_erased) || !history().IsCommitted(batch) ||
        batch.header.next_offset() <= history().deletion_acknowledged) {
      continue;
    }
    Brokers have_later;
    bool ends_epoch = false;
    for (const auto& [later_place, later] : history().written()) {
      if (later_place.second <= place.second || !history().IsCommitted(later)) continue;
      ends_epoch |= later_place.first == batch.header.next_offset();
      have_later |= IntactAt(later);
    }
    if (ends_epoch && (have_later & IntactAt(batch)).none()) return true;
  }
  return false;
}

bool Copies::MightResumeWithoutSign(Brokers running) const {
  for (int id = 0; id < kBrokers; ++id) {
    const Replica& replica = replicas_[id];
    if (!running[id]) continue;
    if (replica.is_start_spoiled && (StartIntactAt() & running).none()) return true;
    if (!replica.might_lack_sign) continue;
    for (const auto& [place, batch] : history().written()) {
      if (place.first >= replica.marked && history().IsCommitted(batch) && SpoiledAt(batch)[id] &&
          (IntactAt(batch) & running).none()) {
        return true;
      }
    }
  }
  return false;
}

}  // namespace catamaran::storage_sim
