#include "tests/sim/transactions/ledger.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"

namespace catamaran::sim {
namespace {

constexpr uint64_t kSharedKeys = 3;
constexpr uint64_t kLedgerValueBytesMax = 120;

// Whether `a` takes effect before `b`, if both commit.
bool Precedes(const Ledger::Transaction& a, const Ledger::Transaction& b) {
  return a.owner == b.owner ? a.id < b.id : a.committed_by < b.began_at;
}

}  // namespace

std::string ToString(const Ledger::Transaction& transaction) {
  return absl::StrCat("transaction ", transaction.id, " (", transaction.kind, " ",
                      transaction.owner, ")");
}

std::string Ledger::Partition::name() const { return absl::StrCat(topic->name, "-", index()); }

void Ledger::Count(std::string_view what) {
  ++(*world_.coverage)["transactions: " + std::string(what)];
}

// ---- topics ----

void Ledger::OnCreated(const TopicPlan& topic, TopicId id) {
  for (int32_t i = 0; i < topic.partitions; ++i) {
    partitions_.push_back({.topic = &topic, .id = {id, PartitionIndex(i)}});
  }
}

void Ledger::OnDeleting(const TopicPlan& topic) {
  for (Partition& partition : partitions_) partition.is_deleted |= partition.topic == &topic;
}

Ledger::Partition* Ledger::AnyPartition(Random* random) {
  Partition* partition = &partitions_[random->Below(partitions_.size())];
  return partition->is_deleted ? &partitions_.front() : partition;
}

// ---- producers and writers ----

Ledger::Transaction* Ledger::Add(const std::string& owner, const std::string& kind) {
  const auto id = static_cast<int32_t>(transactions_.size());
  transactions_.push_back({.id = id, .owner = owner, .kind = kind, .began_at = Now()});
  world_.world->Trace(absl::StrCat("! ", ToString(transactions_.back()), " begins"));
  return &transactions_.back();
}

void Ledger::AddWrite(Transaction* transaction, Partition* partition, int64_t amount,
                      Random* random) {
  const ValueId id{transaction->id, std::ssize(transaction->writes)};
  transaction->writes.push_back(
      {.partition = partition,
       .key = random->OneIn(2) ? absl::StrCat(random->Below(kSharedKeys)) : EncodeValue(id, 0),
       .value = EncodeValue(id, random->Below(kLedgerValueBytesMax)),
       .amount = amount,
       .offset_min = partition->topic->sync ? std::ssize(partition->slots) : 0});
}

Ledger::Transaction* Ledger::Begin(const std::string& owner, const std::string& kind,
                                   Random* random) {
  Transaction* transaction = Add(owner, kind);
  if (random->OneIn(10)) return transaction;
  if (!random->OneIn(4)) {
    const int64_t amount = random->Between(1, 100);
    AddWrite(transaction, &partitions_[random->Below(kAccountPartitions)], -amount, random);
    AddWrite(transaction, &partitions_[random->Below(kAccountPartitions)], amount, random);
  }
  for (int64_t n = random->Between(1, 2); n > 0; --n) {
    Partition* partition = AnyPartition(random);
    for (int64_t i = random->Between(1, 2); i > 0; --i) AddWrite(transaction, partition, 0, random);
  }
  return transaction;
}

Ledger::Transaction* Ledger::BeginPlain(Random* random) {
  Transaction* transaction = Add("", "plain");
  AddWrite(transaction, AnyPartition(random), 0, random);
  OnCommitSent(transaction);
  return transaction;
}

void Ledger::OnCommitSent(Transaction* transaction) {
  if (transaction->fate == Fate::kOpen) transaction->fate = Fate::kInDoubt;
}

void Ledger::OnCommitted(Transaction* transaction, std::string_view how) {
  if (transaction->fate == Fate::kCommitted) return;
  if (transaction->fate != Fate::kInDoubt) {
    const char* const fate = transaction->fate == Fate::kOpen ? "is undecided" : "is aborted";
    return Blame(transaction, absl::StrCat(fate, ", but ", std::string(how)));
  }
  world_.world->Trace(absl::StrCat("! ", ToString(*transaction), " committed: ", std::string(how)));
  Count(transaction->kind + " committed");
  transaction->fate = Fate::kCommitted;
  transaction->committed_by = Now();
  for (Progress& progress : transaction->offsets) {
    progress.stored_at = std::min(progress.stored_at, Now());
  }
  if (transaction->sequence == 0) return;
  const auto [it, is_first] =
      by_sequence_.try_emplace({transaction->owner, transaction->sequence}, transaction);
  if (!is_first) Blame(transaction, "has the sequence number of " + ToString(*it->second));
}

void Ledger::OnAborted(Transaction* transaction, std::string_view how) {
  if (transaction->fate == Fate::kAborted) return;
  if (transaction->fate == Fate::kCommitted) {
    return Blame(transaction, "is committed, but " + std::string(how));
  }
  world_.world->Trace(absl::StrCat("! ", ToString(*transaction), " aborted: ", std::string(how)));
  Count(transaction->kind + " aborted");
  transaction->fate = Fate::kAborted;
}

void Ledger::Blame(Transaction* transaction, const std::string& what) {
  if (!transaction->meets_late_request) return Violate(ToString(*transaction) + " " + what);
  if (!std::exchange(transaction->was_excused, true)) Count("exception for a late EndTxn");
}

bool Ledger::ExcuseLoss(const Partition& partition, MonotonicTime since) {
  if (partition.topic->sync || !cuts_->HitAllReplicas(partition.id, since)) return false;
  Count("exception for a power cut of all replicas");
  return true;
}

// ---- readers ----

Ledger::Reading Ledger::ChooseReading(Random* random) {
  Partition* partition = AnyPartition(random);
  const int64_t end = std::max(std::ssize(partition->slots), partition->log_start);
  return {.partition = partition,
          .asked_at = Now(),
          .from = random->OneIn(2) ? end : random->Between(partition->log_start, end),
          .bytes_max = random->OneIn(2) ? random->Between(1, 1'000) : 8 << 10};
}

void Ledger::OnRead(const std::string& who, const Reading& reading) {
  Partition& partition = *reading.partition;
  partition.log_start = std::max(partition.log_start, reading.log_start);
  if (reading.next <= reading.from) return;
  if (reading.last_stable >= 0 && reading.next > reading.last_stable) {
    return Violate(absl::StrCat(who, " read ", partition.name(), " up to ", reading.next,
                                ", past the last stable offset ", reading.last_stable));
  }
  if (std::ssize(partition.slots) < reading.next) {
    partition.slots.resize(static_cast<size_t>(reading.next));
  }
  auto record = reading.records.begin();
  for (int64_t offset = reading.from; offset < reading.next; ++offset) {
    std::optional<ValueId> value;
    if (record != reading.records.end() && record->first == offset) {
      value = record++->second;
      if (!value.has_value()) {
        return Violate(absl::StrCat(who, " read a record that nobody sent, at offset ", offset,
                                    " of ", partition.name()));
      }
      OnRecord(who, reading, offset, *value);
    }
    FillSlot(who, reading, offset, value);
  }
  if (record != reading.records.end()) Violate(who + " got records out of order");
}

void Ledger::OnRecord(const std::string& who, const Reading& reading, int64_t offset,
                      ValueId value) {
  Transaction& transaction = TransactionOf(value);
  Write& write = WriteOf(value);
  if (reading.is_final) reading.partition->final_records[offset] = value;
  if (write.read_at == offset && write.partition == reading.partition) return;
  const std::string where =
      absl::StrCat(who, " read it at offset ", offset, " of ", reading.partition->name());
  OnCommitted(&transaction, where);
  if (write.read_at >= 0 || write.partition != reading.partition) {
    Violate(absl::StrCat(ToString(transaction), " is stored twice: ", where, ", and before at ",
                         write.read_at, " of ", write.partition->name()));
  }
  write.read_at = offset;
}

// T3: all readers agree on each offset.
void Ledger::FillSlot(const std::string& who, const Reading& reading, int64_t offset,
                      std::optional<ValueId> value) {
  Partition& partition = *reading.partition;
  Partition::Slot& slot = partition.slots[static_cast<size_t>(offset)];
  if (slot.asked_at == kNever) slot = {reading.asked_at, value};
  if (slot.value == value) return;
  const ValueId one = value.has_value() ? *value : *slot.value;
  if (partition.topic->compacted && value.has_value() != slot.value.has_value()) {
    WriteOf(one).was_skipped = true;
    return;
  }
  const MonotonicTime since =
      std::min({slot.asked_at, reading.asked_at, TransactionOf(one).began_at});
  if (ExcuseLoss(partition, since)) {
    slot.value = value;
    return;
  }
  Violate(absl::StrCat("readers disagree on offset ", offset, " of ", partition.name(), ": ", who,
                       value.has_value() ? " got " : " didn't get ", "a record of ",
                       ToString(TransactionOf(one))));
}

Ledger::Transaction* Ledger::Find(std::string_view id) {
  size_t index = 0;
  const bool is_known = absl::SimpleAtoi(std::string(id), &index) && index < transactions_.size();
  return is_known ? &transactions_[index] : nullptr;
}

void Ledger::OnOffset(const Cursor& cursor, int64_t offset,
                      const std::optional<std::string>& metadata, bool is_stable,
                      MonotonicTime asked_at) {
  Transaction* source = metadata.has_value() ? Find(*metadata) : nullptr;
  const auto is_it = [&](const Progress& p) { return p.cursor == cursor && p.next == offset; };
  if (metadata.has_value() && (source == nullptr || absl::c_none_of(source->offsets, is_it))) {
    return Violate(absl::StrCat(cursor.group, " has the offset ", offset, ", which nobody sent"));
  }
  if (source != nullptr) OnCommitted(source, cursor.group + " has its offset");
  if (!is_stable) return;
  Count("stable offset read");
  stable_reads_.push_back({cursor, asked_at, source});
}

void Ledger::OnWriterState(const std::string& writer, int64_t sequence, const std::string& state,
                           MonotonicTime asked_at) {
  if (sequence > 0) {
    Transaction* last = Find(state);
    if (last == nullptr || last->owner != writer || last->sequence != sequence) {
      return Violate(absl::StrCat(writer, " has a state that nobody sent with ", sequence));
    }
    OnCommitted(last, "its writer has its state");
  }
  const auto later = by_sequence_.find({writer, sequence + 1});
  if (later != by_sequence_.end() && later->second->committed_by < asked_at) {
    Violate(absl::StrCat(writer, " is at ", sequence, " after ", ToString(*later->second)));
  }
}

// ---- the end ----

bool Ledger::IsReplaced(const Write& write) {
  const std::map<int64_t, ValueId>& records = write.partition->final_records;
  return write.partition->topic->compacted &&
         std::any_of(records.upper_bound(std::max(write.offset_min, write.read_at)), records.end(),
                     [&](const auto& each) { return WriteOf(each.second).key == write.key; });
}

void Ledger::CheckWhole(Transaction* transaction) {
  for (const Write& write : transaction->writes) {
    const Partition& partition = *write.partition;
    if (write.read_at >= 0 &&
        (write.read_at < write.offset_min || write.read_at > write.offset_max)) {
      Violate(absl::StrCat(ToString(*transaction), " is at offset ", write.read_at, " of ",
                           partition.name(), ", which isn't where its answer says"));
    }
    const auto found = partition.final_records.find(write.read_at);
    const bool is_there =
        found != partition.final_records.end() && &WriteOf(found->second) == &write;
    if ((is_there && !write.was_skipped) || partition.is_deleted || IsReplaced(write)) continue;
    const bool is_old = std::max(write.offset_min, write.read_at) < partition.log_start;
    if ((partition.topic->retention && is_old) || ExcuseLoss(partition, transaction->began_at)) {
      continue;
    }
    Blame(transaction, absl::StrCat("is committed, but a reader misses its record in ",
                                    partition.name(), ", at or after ", write.offset_min));
  }
}

void Ledger::CheckOrder(const Partition& partition) {
  std::map<std::string, ValueId> last;
  for (const auto& [offset, value] : partition.final_records) {
    Transaction& transaction = TransactionOf(value);
    if (transaction.owner.empty()) continue;
    if (value < std::exchange(last[transaction.owner], value)) {
      Violate(absl::StrCat(ToString(transaction), " is out of order at offset ", offset, " of ",
                           partition.name()));
    }
  }
}

// X13.
void Ledger::CheckSum() {
  int64_t sum = 0;
  for (const Partition& partition : partitions_) {
    for (const auto& [offset, value] : partition.final_records) {
      if (!TransactionOf(value).was_excused) sum += WriteOf(value).amount;
    }
  }
  if (sum != 0) Violate(absl::StrCat("the transfers have changed the sum of accounts by ", sum));
}

// X8. Also if the later transaction was only pending at the time (KIP-447).
void Ledger::CheckStableRead(const StableRead& read) {
  for (Transaction& later : transactions_) {
    if (later.fate != Fate::kCommitted) continue;
    if (read.source != nullptr && !Precedes(*read.source, later)) continue;
    for (const Progress& progress : later.offsets) {
      if (progress.cursor != read.cursor || progress.stored_at >= read.asked_at) continue;
      if (read.source != nullptr && read.source->meets_late_request) {
        return Blame(read.source, "has replaced a later offset");
      }
      Blame(&later, absl::StrCat("is committed, but a stable read of ", read.cursor.group, " at ",
                                 read.asked_at.since_start.count(), " returned the offset of ",
                                 read.source == nullptr ? "nobody" : ToString(*read.source)));
    }
  }
}

void Ledger::CheckProcessedOnce() {
  std::map<std::pair<Cursor, int64_t>, const Transaction*> processed;
  for (Transaction& transaction : transactions_) {
    if (transaction.fate != Fate::kCommitted) continue;
    for (const Progress& progress : transaction.offsets) {
      for (int64_t offset = progress.first; offset >= 0 && offset < progress.next; ++offset) {
        const auto [it, is_first] = processed.try_emplace({progress.cursor, offset}, &transaction);
        if (!is_first) Blame(&transaction, "has processed the records of " + ToString(*it->second));
      }
    }
  }
}

void Ledger::CheckEnd() {
  for (Transaction& transaction : transactions_) {
    if (transaction.fate == Fate::kCommitted) CheckWhole(&transaction);
  }
  for (const Partition& partition : partitions_) CheckOrder(partition);
  CheckSum();
  for (const StableRead& read : stable_reads_) CheckStableRead(read);
  CheckProcessedOnce();
}

}  // namespace catamaran::sim
