#include "tests/sim/storage/checks.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "base/error.h"
#include "base/text.h"

namespace catamaran::storage_sim {
namespace {

constexpr size_t kReadBytes = 1 << 20;
constexpr size_t kSeeksMax = 8;

// Adds what a consumer makes of the result.
void Consume(const storage::ReadResult& result, Offset from, std::vector<Item>* items) {
  for (Batch& batch : DecodeBatches(result)) {
    const Offset last = batch.header.last_offset();
    const auto covers = [last](const storage::AbortedTransaction& aborted) {
      return last >= aborted.first_offset && last < aborted.marker;
    };
    if (batch.header.is_transactional() && absl::c_any_of(result.aborted, covers)) continue;
    for (Item& item : batch.items) {
      if (item.offset >= from) items->push_back(std::move(item));
    }
  }
}

class PartitionCheck {
 public:
  PartitionCheck(Cluster& cluster, int partition)
      : cluster_(cluster),
        world_(cluster.world()),
        partition_(partition),
        history_(world_.histories[partition]) {}

  void CheckReaders(bool seeks_first) {
    Expect("the partition doesn't serve its committed offsets", [&] { return FindBounds(); });
    if (start_ > history_.deletion_asked)
      Fail("records are deleted unasked", Cat("before ", start_.value()));
    if (start_ < history_.deletion_acknowledged)
      Fail("deleted records are back", Cat("from ", start_.value()));
    if (seeks_first) SeekAll();
    for (bool read_committed : {true, false}) ReadAll(read_committed);
    if (!seeks_first) SeekAll();
  }

  void CheckWrites() {
    Expect("writes don't resume", [&] {
      const auto is_acknowledged = cluster_.Produce({partition_, Content::kRecords, /*key=*/90});
      cluster_.Settle();
      return *is_acknowledged;
    });
  }

  void CheckScrub() {
    Expect("a replica doesn't get in sync", [&] { return AreAllInSync(); });
    // The leader first, so that the followers compare its digests.
    const int leader = world_.controller.state(partition_).leader.value();
    for (int i = 0; i < kBrokers; ++i) {
      const int id = (leader + i) % kBrokers;
      Expect("a scrub doesn't end", [&] {
        for (int steps = 0; steps < 20; ++steps) {
          if (!cluster_.process(id)->core(partition_).Scrub(world_.now)) return true;
          cluster_.Settle();
        }
        return false;
      });
    }
    Expect("a replica isn't whole after a scrub", [&] {
      DropCaches();
      return AreAllInSync() && IsWhole(0) && IsWhole(1) && IsWhole(2);
    });
    Expect("readable records are reported as unreadable", [&] {
      return AreAllInSync() && !cluster_.leader(partition_)->unreadable().has_value();
    });
  }

 private:
  void Fail(const std::string& what, const std::string& details) {
    world_.outcome.Fail(what, Cat(DirectoryOf(partition_), ": ", details));
  }
  void Expect(const char* otherwise, absl::FunctionRef<bool()> condition) {
    obstacle_.clear();
    if (!cluster_.Await(condition)) Fail(otherwise, obstacle_);
  }
  bool NotYet(std::string obstacle) {
    obstacle_ = std::move(obstacle);
    return false;
  }
  // A client doesn't retry after this error, and skips the records.
  bool OnError(const absl::Status& status) {
    if (ReasonOf(status) == Reason::kCorruptLog)
      Fail("a reader is told that records are lost", Cat(status.message()));
    return NotYet(Cat(status.message()));
  }

  absl::StatusOr<broker::OffsetAnswer> Ask(broker::OffsetCommand command) {
    broker::ReplicaCore* const leader = cluster_.leader(partition_);
    if (leader == nullptr) return absl::UnavailableError("no leader");
    const auto answer = std::make_shared<absl::StatusOr<broker::OffsetAnswer>>();
    command.reply = [answer](absl::StatusOr<broker::OffsetAnswer> got) {
      *answer = std::move(got);
    };
    leader->ListOffset(std::move(command));
    cluster_.Settle();
    return *answer;
  }

  bool FindBounds() {
    const auto answer = Ask({});
    if (!answer.ok()) return OnError(answer.status());
    const broker::PartitionView& view = answer->view;
    start_ = view.log_start;
    return (view.high_watermark == view.log_end && view.log_end == history_.committed_end()) ||
           NotYet(Cat("high watermark ", view.high_watermark.value(), ", end ",
                      view.log_end.value(), ", committed ", history_.committed_end().value()));
  }

  // The records that no deletion or compaction can have removed.
  std::vector<Item> Required(bool read_committed) const {
    std::vector<Item> items = history_.Items(read_committed || world_.setting.compacts);
    std::map<std::string, Offset> latest;
    for (const Item& item : items) latest[item.key] = item.offset;
    std::erase_if(items, [&](const Item& item) {
      return item.offset < history_.deletion_asked ||
             (world_.setting.compacts && item.offset < latest[item.key]);
    });
    return items;
  }

  // Empty if there is none.
  std::string FindDifference(const std::vector<Item>& got, bool read_committed) const {
    const std::vector<Item> allowed = history_.Items(read_committed);
    auto next = allowed.begin();
    for (const Item& item : got) {
      next = std::find(next, allowed.end(), item);
      if (next == allowed.end())
        return Cat("offset ", item.offset.value(), " has ", item.value.substr(0, 8));
      ++next;
    }
    for (const Item& item : Required(read_committed)) {
      if (!absl::c_linear_search(got, item))
        return Cat("offset ", item.offset.value(), " is missing");
    }
    return "";
  }

  bool ReadOnce(bool read_committed, Offset* next, std::vector<Item>* items) {
    broker::ReplicaCore* const leader = cluster_.leader(partition_);
    if (leader == nullptr) return NotYet("no leader");
    const auto answer = std::make_shared<absl::StatusOr<storage::ReadResult>>();
    broker::ReadCommand command{
        .offset = *next, .bytes_max = kReadBytes, .read_committed = read_committed};
    command.reply = [answer](const absl::Status& status, broker::ReadOutcome outcome) {
      *answer = std::move(outcome.data);
      if (!status.ok()) *answer = status;
    };
    leader->Read(std::move(command), world_.now);
    cluster_.Settle();
    if (!answer->ok()) return OnError(answer->status());
    if ((*answer)->next_offset <= *next) return NotYet(Cat("nothing at offset ", next->value()));
    Consume(**answer, std::exchange(*next, (*answer)->next_offset), items);
    return true;
  }

  void ReadAll(bool read_committed) {
    std::vector<Item> items;
    Offset next = history_.deletion_asked;
    Expect("a reader is stuck", [&] {
      while (next < (read_committed ? history_.stable_end() : history_.committed_end())) {
        if (!ReadOnce(read_committed, &next, &items)) return false;
      }
      return true;
    });
    const std::string difference = FindDifference(items, read_committed);
    if (!difference.empty()) Fail("a reader gets other records than were committed", difference);
  }

  // Timestamps rise with each record.
  void SeekAll() {
    const std::vector<Item> items = Required(/*read_committed=*/false);
    const size_t stride = std::max<size_t>(2, items.size() / kSeeksMax);
    for (size_t back = 0; back < items.size(); back += stride) {
      const Item& item = items[items.size() - 1 - back];
      Expect("a look-up by time is stuck", [&] {
        const auto answer = Ask({.at_or_after = item.timestamp, .read_committed = false});
        if (!answer.ok()) return OnError(answer.status());
        const Offset found = answer->found.has_value() ? answer->found->offset : Offset(-1);
        if (found != item.offset) {
          Fail("a look-up by time is wrong",
               Cat(found.value(), " instead of ", item.offset.value()));
        }
        return true;
      });
    }
  }

  bool AreAllInSync() {
    for (int id = 0; id < kBrokers; ++id) {
      if (!cluster_.process(id)->core(partition_).is_idle()) return NotYet("not all are in sync");
    }
    return true;
  }

  // Reads past the core, which would repair what it finds.
  bool IsWhole(int id) {
    storage::PartitionLog& log = *cluster_.process(id)->log(partition_);
    const Offset stable = log.LastStable(log.end()).offset;
    std::vector<Item> items;
    for (Offset next = log.log_start(); next < log.end();) {
      auto job = log.PlanRead(next, kReadBytes, log.end(), /*lists_aborted=*/true);
      const auto result = job.ok() ? job->Run() : job.status();
      if (!result.ok() || result->next_offset <= next) {
        return NotYet(
            Cat("broker ", id, " at offset ", next.value(), ": ", result.status().message()));
      }
      Consume(*result, std::exchange(next, result->next_offset), &items);
    }
    std::erase_if(items, [stable](const Item& item) { return item.offset >= stable; });
    const std::string difference = FindDifference(items, /*read_committed=*/true);
    return difference.empty() || NotYet(Cat("broker ", id, ": ", difference));
  }

  Cluster& cluster_;
  World& world_;
  const int partition_;
  const History& history_;
  Offset start_{0};
  std::string obstacle_;  // why the last condition didn't hold
};

// A broker can't know that the records of a log that differs or doesn't open weren't acknowledged.
void CheckAside(World& world, int id, const broker::Losses::Kept& kept) {
  const std::string what = !kept.log.damage.ok() ? "aside: a log that doesn't open"
                           : kept.missing_from == kept.log.end
                               ? "aside: records that the partition has or has deleted"
                               : "aside: records that were never committed";
  ++world.outcome.coverage[what];
  if (!world.options.forbids_aside) return;
  world.outcome.Fail(
      what, Cat("broker ", id, ", ", kept.log.directory, ", offsets ", kept.log.start.value(),
                " to ", kept.log.end.value(), " ", kept.log.damage.message()));
}

}  // namespace

void CheckCluster(Cluster& cluster, bool seeks_first) {
  World& world = cluster.world();
  DropCaches();
  for (int partition = 0; partition < world.setting.partitions; ++partition) {
    PartitionCheck check(cluster, partition);
    world.Trace(Cat("  readers of t-", partition));
    check.CheckReaders(seeks_first);
    check.CheckWrites();
    world.Trace(Cat("  scrub of t-", partition));
    check.CheckScrub();
  }
  for (int id = 0; id < kBrokers && !world.outcome.failed(); ++id) {
    for (const auto& kept : cluster.process(id)->LookAtAside()) CheckAside(world, id, kept);
  }
}

}  // namespace catamaran::storage_sim
