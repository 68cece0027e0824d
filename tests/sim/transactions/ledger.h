// Every transaction of a seed, what clients have learned about it, and whether that can be so. It
// knows nothing of the brokers' insides. README.md lists the rules.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "tests/sim/sim_clients.h"
#include "tests/sim/transactions/power_cuts.h"

namespace catamaran::sim {

// Transfers go to this topic, and groups commit offsets of its partitions.
inline constexpr char kAccounts[] = "accounts";
inline constexpr int32_t kAccountPartitions = 3;
inline constexpr const char* kLedgerGroups[] = {"readers-a", "readers-b"};

// A group and a partition of kAccounts.
struct Cursor {
  std::string group;
  int32_t partition = 0;
  auto operator<=>(const Cursor&) const = default;
};

class Ledger {
 public:
  struct Partition {
    const TopicPlan* topic = nullptr;
    TopicPartitionId id;
    bool is_deleted = false;  // or about to be
    int64_t log_start = 0;    // the highest that a reader was told
    // What read_committed readers got at each offset.
    struct Slot {
      MonotonicTime asked_at = kNever;  // of the first read; kNever: there was none
      std::optional<ValueId> value;
    };
    std::vector<Slot> slots;
    std::map<int64_t, ValueId> final_records;

    int32_t index() const { return id.partition.value(); }
    std::string name() const;
  };
  struct Write {
    Partition* partition = nullptr;
    std::string key;
    std::string value;
    int64_t amount = 0;
    int64_t offset_min = 0;
    int64_t offset_max = INT64_MAX;
    int64_t read_at = -1;
    bool was_skipped = false;  // by a reader of a compacted topic
  };
  struct Progress {
    Cursor cursor;
    int64_t first = -1;  // -1: not checked
    int64_t next = 0;
    MonotonicTime stored_at = kNever;  // from then on it's known to be pending or committed
  };
  enum class Fate : uint8_t { kOpen, kInDoubt, kCommitted, kAborted };
  struct Transaction {
    int32_t id = 0;
    std::string owner;  // a transactional id or a writer. Empty: it's one plain record
    std::string kind;   // for the totals
    MonotonicTime began_at;
    std::vector<Write> writes;
    std::vector<Progress> offsets;
    int64_t sequence = 0;  // of a writer
    Fate fate = Fate::kOpen;
    MonotonicTime committed_by = kNever;
    // The first exception: a request of the older protocol, of an earlier transaction with the same
    // epoch, can arrive late without the broker noticing. Or this one's offsets can.
    bool meets_late_request = false;
    bool was_excused = false;
  };
  // The result of a read_committed read: all records from `from` up to `next`.
  struct Reading {
    Partition* partition = nullptr;
    MonotonicTime asked_at;
    int64_t from = 0;
    int64_t bytes_max = 0;
    bool is_final = false;
    int64_t next = 0;
    int64_t log_start = 0;
    int64_t last_stable = 0;
    std::vector<std::pair<int64_t, std::optional<ValueId>>> records;
  };

  // All must outlive it.
  Ledger(const ClientWorld& world, const PowerCuts* cuts) : world_(world), cuts_(cuts) {}

  MonotonicTime Now() const { return world_.world->Now(); }
  void Count(std::string_view what);
  void Violate(const std::string& what) { world_.history->Violate(what); }

  // ---- topics ----
  void OnCreated(const TopicPlan& topic, TopicId id);
  void OnDeleting(const TopicPlan& topic);
  std::deque<Partition>& partitions() { return partitions_; }
  bool has_accounts() const { return !partitions_.empty(); }

  // ---- producers and writers ----
  // With random records, maybe none. Needs has_accounts().
  Transaction* Begin(const std::string& owner, const std::string& kind, Random* random);
  Transaction* BeginPlain(Random* random);
  void OnCommitSent(Transaction* transaction);
  // `how`: completes "..., but". A violation if the opposite is known.
  void OnCommitted(Transaction* transaction, std::string_view how);
  void OnAborted(Transaction* transaction, std::string_view how);
  // A violation, unless the first exception applies.
  void Blame(Transaction* transaction, const std::string& what);
  // The second exception: whether it applies to what was written since then. Counts it if so.
  bool ExcuseLoss(const Partition& partition, MonotonicTime since);

  // ---- readers ----
  // Mostly of what nobody has read yet. Needs has_accounts().
  Reading ChooseReading(Random* random);
  void OnRead(const std::string& who, const Reading& reading);
  // `metadata`: of the offset; nullopt: the group has none.
  void OnOffset(const Cursor& cursor, int64_t offset, const std::optional<std::string>& metadata,
                bool is_stable, MonotonicTime asked_at);
  void OnWriterState(const std::string& writer, int64_t sequence, const std::string& state,
                     MonotonicTime asked_at);

  // After a final Reading of everything, and a stable read of each cursor.
  void CheckEnd();

 private:
  struct StableRead {
    Cursor cursor;
    MonotonicTime asked_at;
    Transaction* source = nullptr;  // null: there was no offset
  };

  Transaction* Add(const std::string& owner, const std::string& kind);
  void AddWrite(Transaction* transaction, Partition* partition, int64_t amount, Random* random);
  Partition* AnyPartition(Random* random);
  Transaction* Find(std::string_view id);
  Transaction& TransactionOf(ValueId value) {
    return transactions_[static_cast<size_t>(value.producer)];
  }
  Write& WriteOf(ValueId value) {
    return TransactionOf(value).writes[static_cast<size_t>(value.number)];
  }
  void OnRecord(const std::string& who, const Reading& reading, int64_t offset, ValueId value);
  void FillSlot(const std::string& who, const Reading& reading, int64_t offset,
                std::optional<ValueId> value);
  bool IsReplaced(const Write& write);
  void CheckWhole(Transaction* transaction);
  void CheckOrder(const Partition& partition);
  void CheckSum();
  void CheckStableRead(const StableRead& read);
  void CheckProcessedOnce();

  const ClientWorld world_;
  const PowerCuts* const cuts_;
  std::deque<Partition> partitions_;      // those of kAccounts first
  std::deque<Transaction> transactions_;  // by id
  std::vector<StableRead> stable_reads_;
  std::map<std::pair<std::string, int64_t>, const Transaction*> by_sequence_;  // committed ones
};

std::string ToString(const Ledger::Transaction& transaction);

}  // namespace catamaran::sim
