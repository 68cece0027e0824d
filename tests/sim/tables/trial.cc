#include "tests/sim/tables/trial.h"

#include <algorithm>
#include <fstream>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "broker/table/service/tables.h"
#include "tests/sim/tables/checker.h"
#include "tests/sim/tables/deposer.h"
#include "tests/sim/tables/operator.h"
#include "tests/sim/tables/scribe.h"
#include "tests/sim/tables/transaction_writer.h"
#include "tests/sim/tables/users.h"
#include "tests/sim/tables/watcher.h"

namespace catamaran::sim {
namespace tables {
namespace {

constexpr uint64_t kInvariantsEvery = 128;  // events
constexpr Duration kConcludedWithin = std::chrono::seconds(300);
// In a long seed, the usual faults happen so many times more rarely.
constexpr int kLongSeedStretch = 5;

constexpr std::string_view kMustBeSeen[] = {
    "upgrade finalized",
    "a log was compacted",
    "tables: get",
    "tables: stale get",
    "tables: page",
    "tables: stale page",
    "tables: wait with a change",
    "tables: wait without a change",
    "tables: write stored",
    "tables: write answered as a duplicate",
    "tables: write committed after its caller had given up",
    "tables: unknown write stored",
    "tables: unknown write lost",
    "tables: mismatch",
    "tables: lock taken",
    "tables: lease renewed",
    "tables: lease expired",
    "tables: holder fenced",
    "tables: leader cut off",
    "tables: leader paused",
    "tables: read at a deposed leader",
    "tables: write at a deposed leader",
    "tables: call between brokers held",
    "tables: LIMIT_EXCEEDED in WriteKeys",
    "tables: LIMIT_EXCEEDED in GetKey",
    "tables: ambiguous key",
    "tables: misplaced key found",
    "tables: get before an open transaction",
    "tables: transaction committed",
    "tables: transaction aborted",
    "tables: watch at the end",
    "tables: watch told to list again",
    "tables: write table lost tombstones",
    "tables: read table lost tombstones",
    "tables: read table lost its start",
    "tables: record at its expected offset",
};

class TableTrial final : public Trial {
 public:
  TableTrial(const ClientWorld& world, const Brokers* brokers, RunUntil run_until);

  std::vector<std::string> hosts() const override { return hosts_; }
  void Observe() override;
  void Settle() override { chronicle_.is_calm = true; }
  void Finish() override;

 private:
  std::string Conclude();
  bool HasLeases() const;
  bool IsCopied() const;
  void WriteHistory() const;

  const Brokers* const brokers_;
  const RunUntil run_until_;
  Chronicle chronicle_;
  Deposer deposer_{&chronicle_, brokers_};
  Operator operator_{&chronicle_};
  std::vector<std::unique_ptr<TableClient>> users_;
  std::vector<std::unique_ptr<Watcher>> watchers_;
  std::unique_ptr<TransactionWriter> writer_;  // null: the seed has no transactions
  std::vector<std::string> hosts_;
};

TableTrial::TableTrial(const ClientWorld& world, const Brokers* brokers, RunUntil run_until)
    : brokers_(brokers), run_until_(std::move(run_until)), chronicle_(world) {
  const TablePlan& plan = chronicle_.plan;
  int number = 0;
  for (int i = 0; i < plan.visitors; ++i) users_.push_back(MakeVisitor(&chronicle_, ++number));
  for (int i = 0; i < plan.holders; ++i) users_.push_back(MakeHolder(&chronicle_, ++number));
  users_.push_back(MakeProducer(&chronicle_, ++number));
  if (brokers->size() > 1) users_.push_back(MakeLoyalist(&chronicle_, ++number));
  for (const auto& user : users_) hosts_.push_back(user->name());
  for (const Table* table : {&chronicle_.write_table, &chronicle_.read_table}) {
    watchers_.push_back(std::make_unique<Watcher>(&chronicle_, ++number, table));
    hosts_.push_back(watchers_.back()->name());
    for (const auto& [name, value] : table->topic->configs)
      chronicle_.Say(absl::StrCat(table->topic->name, " has ", name, "=", value));
  }
  if (plan.has_transactions) writer_ = std::make_unique<TransactionWriter>(&chronicle_);
}

void TableTrial::Observe() {
  if (watchers_.empty()) return;  // it's finished
  NoteCommits(*brokers_, &chronicle_);
  if (chronicle_.world.world->events_run() % kInvariantsEvery != 0) return;
  for (const auto& broker : *brokers_) {
    if (broker->broker_node() != nullptr)
      broker->broker_node()->context().tables->CheckInvariants();
  }
}

bool TableTrial::HasLeases() const {
  for (const Partition& partition : chronicle_.write_table.partitions) {
    for (const std::string& key : partition.keys) {
      const auto last = std::find_if(partition.log.rbegin(), partition.log.rend(),
                                     [&key](const Committed& each) { return each.key == key; });
      if (last != partition.log.rend() && last->is_lease) return true;
    }
  }
  return false;
}

bool TableTrial::IsCopied() const {
  const auto is_copied = [](const Partition& each) { return each.copied == each.now.end; };
  return absl::c_all_of(chronicle_.write_table.partitions, is_copied) &&
         absl::c_all_of(chronicle_.read_table.partitions, is_copied);
}

// Returns what doesn't happen. Empty: all has.
std::string TableTrial::Conclude() {
  const auto await = [this](const std::function<bool()>& done) {
    return run_until_(done, kConcludedWithin);
  };
  if (!await([this] { return chronicle_.write_table.is_ready && chronicle_.read_table.is_ready; }))
    return operator_.awaited();
  if (!await([this] { return !HasLeases(); })) return "an abandoned lease doesn't expire";
  chronicle_.is_final = true;
  operator_.Conclude();
  if (!await([this] { return operator_.awaited().empty(); })) return operator_.awaited();
  if (!await([this] { return absl::c_all_of(watchers_, std::mem_fn(&Watcher::has_all)); }))
    return "a watch doesn't reach the end";
  return "";
}

void TableTrial::WriteHistory() const {
  const Plan& plan = *chronicle_.world.plan;
  if (plan.history_directory.empty()) return;
  const std::string path = absl::StrCat(plan.history_directory, "/seed-", plan.seed, "-brokers-",
                                        plan.brokers, ".jsonl");
  std::ofstream file(path);
  file << EncodeHistory(chronicle_) << std::flush;
  if (!file) chronicle_.Violate("the history can't be written to " + path);
}

void TableTrial::Finish() {
  const std::string missing = Conclude();
  WriteHistory();
  if (!IsCopied()) return chronicle_.Violate("no replica has shown some committed records");
  CheckChronicle(chronicle_);
  if (!missing.empty()) return chronicle_.Violate("after the last fault " + missing);
  for (const Table* table : {&chronicle_.write_table, &chronicle_.read_table}) {
    const std::string kind = table->takes_writes ? "write table" : "read table";
    for (const Partition& partition : table->partitions) {
      if (partition.now.tombstones_from > 0) chronicle_.Count(kind + " lost tombstones");
      if (partition.now.log_start == 0) continue;
      chronicle_.Count(kind + " lost its start");
      if (table->topic->configs.at("cleanup.policy") == "compact")
        chronicle_.Violate(partition.name() + " has no retention, but has lost its start");
    }
  }
  watchers_.clear();
  writer_.reset();
}

}  // namespace
}  // namespace tables

void PlanTables(Plan* plan) {
  using std::chrono::milliseconds;
  plan->has_tables = true;
  // Look-ups wait for markers only after an upgrade, so fewer of these seeds begin with one.
  if (plan->seed % 9 != 0) plan->feature_level.reset();
  Random random(plan->seed ^ 0x5afe);
  plan->safety = milliseconds(random.Between(8'000, 16'000));
  plan->session_timeout = milliseconds(random.Between(500, 2'500));
  if (tables::IsLongSeed(plan->seed)) {
    plan->safety += std::chrono::seconds(130);
    FaultPlan& faults = plan->faults;
    for (Duration* mean :
         {&faults.power_loss, &faults.torn_crash, &faults.process_kill, &faults.clean_restart,
          &faults.pause, &faults.disk_full, &faults.sync_error, &faults.write_error,
          &faults.name_error, &faults.read_error, &faults.bit_rot, &faults.old_copy, &faults.damage,
          &faults.blackout, &faults.slow_disk}) {
      *mean = *mean * tables::kLongSeedStretch;
    }
  }
  plan->slow_disk = {};
  plan->topics.clear();
  plan->producers.clear();
  plan->consumers.clear();
  plan->admin_churn = false;
  plan->kafka.members = 0;
}

std::unique_ptr<Trial> MakeTableTrial(const ClientWorld& world, const Trial::Brokers* brokers,
                                      Trial::RunUntil run_until) {
  return std::make_unique<tables::TableTrial>(world, brokers, std::move(run_until));
}

std::span<const std::string_view> MustBeSeenOfTables() { return tables::kMustBeSeen; }

}  // namespace catamaran::sim
