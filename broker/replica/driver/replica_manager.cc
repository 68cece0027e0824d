#include "broker/replica/driver/replica_manager.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "base/join.h"
#include "broker/replica/driver/replica_shard.h"
#include "broker/replica/driver/scrub_rounds.h"

namespace catamaran::broker {

// Checks the free space periodically, and what was set aside. Exists as long as a check or its
// timer.
struct ReplicaManager::SpaceWatch : std::enable_shared_from_this<SpaceWatch> {
  NodeSeams seams;
  ReplicaManagerOptions options;
  Executor* executor = nullptr;
  std::shared_ptr<SpaceBudget> budget;
  std::shared_ptr<SpaceForecast> forecast;
  std::shared_ptr<Losses> losses;
  int64_t counted_aside = 0;
  bool was_full = false;
  std::atomic<bool> stopped{false};

  void Check() {
    if (stopped) return;
    auto space = std::make_shared<absl::StatusOr<FreeSpace>>(absl::CancelledError());
    seams.pool->Submit(
        IoLane::kBackground,
        [space, fs = seams.fs, losses = losses]() {
          losses->LookAtAside(*fs);
          *space = fs->GetFreeSpace();
        },
        executor, [self = shared_from_this(), space]() { self->OnChecked(*space); });
  }

  void OnChecked(const absl::StatusOr<FreeSpace>& space) {
    if (stopped) return;
    const int64_t aside = losses->has_missing() ? 1 : 0;
    seams.counters->Change(Gauge::kDataAside, aside - std::exchange(counted_aside, aside));
    if (space.ok()) {
      budget->Refill(*space);
      forecast->Add(seams.clock->Now(), static_cast<int64_t>(space->free_bytes) -
                                            static_cast<int64_t>(options.free_bytes_min));
      bool now_full = budget->full();
      if (std::exchange(was_full, now_full) != now_full && seams.warn) {
        seams.warn(
            now_full ? "free disk space is down to storage.free_bytes_reserve: writes are rejected"
                     : "the disk has enough free space again: writes are accepted");
      }
    }
    executor->PostAt(seams.clock->Now() + options.free_space_interval, [weak = weak_from_this()]() {
      if (auto self = weak.lock()) self->Check();
    });
  }
};

ReplicaManager::ReplicaManager(std::vector<Executor*> shards, NodeSeams seams,
                               std::shared_ptr<TopicCatalog> catalog, ReplicaManagerOptions options)
    : seams_(std::move(seams)),
      options_(options),
      space_(std::make_shared<SpaceBudget>(options.free_bytes_min)),
      losses_(std::make_shared<Losses>()),
      marks_(std::make_shared<storage::CommittedMarks>()),
      old_reads_(std::make_shared<OldReadPace>(options.old_reads)) {
  CATAMARAN_CHECK(!shards.empty(), "a node needs a shard");
  const auto count = static_cast<uint32_t>(shards.size());
  const ShardCommons commons{
      .seams = seams_,
      .catalog = std::move(catalog),
      .space = space_,
      .losses = losses_,
      .marks = marks_,
      .disk =
          std::make_shared<storage::DiskScheduler>(*seams_.pool, *seams_.sync, options.io_threads),
      .throttle = std::make_shared<CopyThrottle>(options.move_bytes_per_second),
      .old_reads = old_reads_,
      .read_bytes_max = options.read_bytes_max / count,
      .tail_cache_bytes = static_cast<size_t>(options.tail_cache_bytes / count),
      .replica_lag_max = options.replica_lag_max};
  for (uint32_t i = 0; i < count; ++i) {
    shards_.push_back(std::make_shared<ReplicaShard>(shards[i], ShardSlot{i, count}, commons));
  }
  scrub_ = std::make_shared<ScrubRounds>(seams_, options.scrub, shards_);
}

Duration ReplicaManager::OldestCheckAge() const { return scrub_->OldestCheckAge(); }

ReplicaManager::~ReplicaManager() {
  scrub_->Stop();
  if (space_watch_ != nullptr) space_watch_->stopped = true;
}

void ReplicaManager::Start(absl::AnyInvocable<void(absl::Status)> ready) {
  space_watch_ = std::make_shared<SpaceWatch>();
  space_watch_->seams = seams_;
  space_watch_->options = options_;
  space_watch_->executor = shards_[0]->executor();
  space_watch_->budget = space_;
  space_watch_->forecast = forecast_;
  space_watch_->losses = losses_;
  space_watch_->Check();

  auto listed = std::make_shared<absl::StatusOr<std::vector<FileInfo>>>(absl::CancelledError());
  auto scrubbed = std::make_shared<std::optional<ScrubPlace>>();
  auto on_listed = [listed, scrubbed, scrub = scrub_, shards = shards_,
                    all_open = std::move(ready)]() mutable {
    if (!listed->ok()) return all_open(listed->status());
    // A round would pass over logs that are still opening. The shards keep this task until then,
    // so it must not keep them.
    auto then = [scrubbed, weak = std::weak_ptr(scrub),
                 done = std::move(all_open)](absl::Status status) mutable {
      if (const auto rounds = weak.lock()) rounds->Start(*scrubbed);
      done(std::move(status));
    };
    auto directories = std::make_shared<std::vector<std::string>>();
    for (const FileInfo& file : **listed) {
      if (file.is_directory) directories->push_back(file.name);
    }
    std::sort(directories->begin(), directories->end());
    struct Waiting {
      std::atomic<size_t> shards;
      absl::AnyInvocable<void(absl::Status)> ready;
    };
    auto waiting = std::shared_ptr<Waiting>(new Waiting{{shards.size()}, std::move(then)});
    for (const auto& shard : shards) {
      shard->Start(directories, [waiting]() {
        if (waiting->shards.fetch_sub(1) == 1) waiting->ready(absl::OkStatus());
      });
    }
  };
  seams_.pool->Submit(
      IoLane::kRead,
      [listed, scrubbed, fs = seams_.fs, marks = marks_]() {
        constexpr uint64_t kScrubFileBytesMax = 1'024;
        *scrubbed =
            DecodeScrubPlace(ReadWholeFile(*fs, kScrubFile, kScrubFileBytesMax).value_or(""));
        marks->Load(*fs);
        *listed = fs->List("");
      },
      shards_[0]->executor(), std::move(on_listed));
}

void ReplicaManager::Stop(absl::AnyInvocable<void(bool clean)> done) {
  if (space_watch_ != nullptr) space_watch_->stopped = true;
  scrub_->Stop();
  struct Waiting {
    std::atomic<size_t> shards;
    absl::AnyInvocable<void(bool clean)> done;
    std::atomic<bool> clean = true;
  };
  auto waiting = std::shared_ptr<Waiting>(new Waiting{{shards_.size()}, std::move(done)});
  for (const auto& shard : shards_) {
    shard->Stop([waiting](bool clean) {
      if (!clean) waiting->clean = false;
      if (waiting->shards.fetch_sub(1) == 1) waiting->done(waiting->clean);
    });
  }
}

void ReplicaManager::Produce(const CatalogTopic& topic, PartitionIndex partition,
                             ProduceCommand command) {
  ShardOf(topic, partition).Produce({topic.topic->id, partition}, std::move(command));
}

void ReplicaManager::Produce(std::vector<PartitionProduce> produces) {
  std::vector<std::vector<std::pair<TopicPartitionId, ProduceCommand>>> by_shard(shards_.size());
  for (PartitionProduce& produce : produces) {
    by_shard[ShardIndexOf(*produce.topic, produce.partition)].emplace_back(
        TopicPartitionId{produce.topic->topic->id, produce.partition}, std::move(produce.command));
  }
  for (size_t i = 0; i < by_shard.size(); ++i) {
    if (!by_shard[i].empty()) shards_[i]->Produce(std::move(by_shard[i]));
  }
}

void ReplicaManager::Read(const CatalogTopic& topic, PartitionIndex partition,
                          ReadCommand command) {
  ShardOf(topic, partition).Read({topic.topic->id, partition}, std::move(command));
}

void ReplicaManager::Read(std::vector<PartitionCommand> reads, Task started) {
  if (reads.empty()) return started();
  struct Starting {
    std::atomic<size_t> reads;
    Task started;
  };
  const auto starting = std::make_shared<Starting>();
  starting->reads = reads.size();
  starting->started = std::move(started);
  std::vector<std::vector<std::pair<TopicPartitionId, ReadCommand>>> by_shard(shards_.size());
  // The shards share a budget, so the one with the first reads must start first.
  std::vector<size_t> in_turn;
  for (PartitionCommand& read : reads) {
    const size_t i = ShardIndexOf(*read.topic, read.partition);
    if (by_shard[i].empty()) in_turn.push_back(i);
    by_shard[i].emplace_back(TopicPartitionId{read.topic->topic->id, read.partition},
                             std::move(read.command));
  }
  for (const size_t i : in_turn) {
    const size_t count = by_shard[i].size();
    shards_[i]->Read(std::move(by_shard[i]), [starting, count] {
      if (starting->reads.fetch_sub(count) == count) starting->started();
    });
  }
}

void ReplicaManager::CancelReads(const CatalogTopic& topic, PartitionIndex partition,
                                 uint64_t token) {
  ShardOf(topic, partition).CancelReads({topic.topic->id, partition}, token);
}

void ReplicaManager::ListOffset(const CatalogTopic& topic, PartitionIndex partition,
                                OffsetCommand command) {
  ShardOf(topic, partition).ListOffset({topic.topic->id, partition}, std::move(command));
}

void ReplicaManager::DeleteRecords(const CatalogTopic& topic, PartitionIndex partition,
                                   DeleteRecordsCommand command) {
  ShardOf(topic, partition).DeleteRecords({topic.topic->id, partition}, std::move(command));
}

void ReplicaManager::ListOpenTransactions(
    absl::AnyInvocable<void(std::vector<LedTransaction>)> reply) {
  using Led = std::vector<LedTransaction>;
  const auto join = Join<Led>::Of(shards_.size(), {}, std::move(reply));
  for (const auto& shard : shards_) {
    shard->ListOpenTransactions([join](const Led& led) {
      join->Add([&](Led& all) { all.insert(all.end(), led.begin(), led.end()); });
    });
  }
}

}  // namespace catamaran::broker
