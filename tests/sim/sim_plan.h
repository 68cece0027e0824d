// What one seed runs: every choice that is made before the first event. Swarm testing: each seed
// turns features and faults off at random, so that rare combinations get their turn.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/batch/batch.h"
#include "base/random.h"
#include "broker/tier/options.h"
#include "client/consumer.h"
#include "client/producer.h"
#include "storage/sync_service.h"
#include "tests/sim/sim_executor.h"
#include "tests/sim/sim_network.h"

namespace catamaran::sim {

// Brokers are numbered from 1.
std::string BrokerHost(int broker);
std::string BrokerAddress(int broker);
std::string KafkaAddress(int broker);
std::string BrokerRack(int broker);
std::string MirrorHost(int broker);  // its name in the network of its source

// Planted bugs, each at a seam and outside the product: proof that the checkers see. kNone in every
// real run.
enum class Sabotage : uint8_t {
  kNone,
  kSyncLies,           // a log's SyncData answers OK and does nothing
  kDirectorySyncLies,  // SyncDirectory answers OK and does nothing
  kSyncRetried,        // a failed SyncData is tried again and then "succeeds"
  kEarlySyncAnswer,    // the sync service answers before it has synced
  kTailCutTooFar,      // recovery cuts one batch more than it should
  kAppendsTwice,       // the network delivers an append of a plain producer twice
  kUnknownAsRejected,  // the client takes a broken connection for a refusal
  kRecordSkipped,      // a fetch begins one offset too late
  kClockBelieved,      // brokers believe their clocks, whatever others say
  kSlowDiskUnseen,     // brokers don't tell the controller how their disks do
};
inline constexpr int kSabotages = 11;
std::string_view SabotageName(Sabotage sabotage);

// How long a clock has to be set after a start, in a world in which records grow old in seconds.
inline constexpr Duration kSimClockSettle = std::chrono::seconds(1);

struct TopicPlan {
  std::string name;
  int32_t partitions = 1;
  bool sync = true;
  bool retention = false;       // old records may go
  bool delete_records = false;  // an admin deletes records
  bool recreate = false;        // an admin deletes the topic and makes it again
  bool undelete = false;        // an admin deletes the topic and brings it back from the trash
  bool grow = false;            // an admin adds partitions
  bool compacted = false;       // every record has a key, and only the last of each must stay
  std::map<std::string, std::string> configs;
};

struct ProducerPlan {
  client::ProducerOptions options;
  client::ClientOptions client;
  size_t value_bytes_max = 0;
  int burst_max = 0;      // records at once
  Duration pause_max{0};  // between bursts
  double keyed = 0;       // share of records that have a key
};

struct ConsumerPlan {
  client::ConsumerOptions options;
  client::ClientOptions client;
  Duration poll_pause_max{0};
  size_t poll_records_max = 0;
};

// Mean time between faults of a kind; 0: never in this seed.
struct FaultPlan {
  Duration power_loss{0};
  Duration torn_crash{0};  // the machine stops in the middle of a disk operation
  Duration process_kill{0};
  Duration clean_restart{0};
  Duration pause{0};
  Duration cut_one_way{0};
  Duration cut_two_ways{0};
  Duration clog{0};
  Duration reset{0};
  Duration half_open{0};
  Duration disk_full{0};
  Duration sync_error{0};
  Duration write_error{0};
  Duration name_error{0};  // create, rename, remove, directory syncs
  Duration read_error{0};
  Duration wall_jump{0};
  Duration wrong_clock{0};       // of one broker; all other clocks are right then
  double crash_in_recovery = 0;  // chance per start
  Duration bit_rot{0};           // on one broker of several
  Duration old_copy{0};          // put back on one broker of several
  Duration damage{0};            // to the files of any replica (vandal.h)
  Duration blackout{0};          // all brokers stop, and some files are damaged
  Duration slow_disk{0};         // syncs take longer for a while, and don't fail
};

// After the last fault, when all is well, one disk gets slow, or all do (slow_disk_trial.h).
struct SlowDiskPlan {
  int broker = 0;  // 0: all
  Duration by{0};  // 0: nothing of it in this seed
};

// Kafka's clients (kafka/clients.h). They use the topics that aren't recreated.
struct KafkaPlan {
  int members = 0;         // of the group; 0: this seed has neither it nor the producer
  bool classic = false;    // the group's protocol
  bool few_calls = false;  // requests often wait for admission
};

// Transactions of all kinds (transactions/README.md).
struct TransactionPlan {
  std::vector<TopicPlan> topics;  // empty: this seed has none. `recreate`: it's only deleted
  Duration timeout{0};            // of Kafka's producers
  Duration pause_max{0};          // between the transactions of a client
  double hold_chance = 0;         // of each request that belongs to a transaction
  std::optional<ProducerEpoch> epoch_max;
};

struct Plan {
  uint64_t seed = 0;
  int brokers = 1;  // a cluster: each partition has up to three replicas
  Sabotage sabotage = Sabotage::kNone;
  Duration safety{0};  // how long faults and load last
  std::vector<TopicPlan> topics;
  std::vector<ProducerPlan> producers;
  std::vector<ConsumerPlan> consumers;
  FaultPlan faults;
  bool admin_churn = false;
  bool moves = false;  // partitions of a cluster go from broker to broker
  bool scrubs = true;  // a cluster's brokers verify their logs every few seconds

  SimNodeOptions broker_node;
  SimLinkOptions links;
  int shards = 1;
  storage::SyncStrategy sync_strategy = storage::SyncStrategy::kAdaptive;
  uint64_t journal_file_bytes = 64 << 10;
  uint64_t free_bytes_min = 0;
  int64_t stream_window_bytes = 0;
  size_t wide_request_batches = 1;
  uint64_t snapshot_after_bytes = 0;  // of metadata
  size_t file_handles = 0;            // capacities of the caches
  size_t index_cache_bytes = 0;
  size_t tail_cache_bytes = 0;
  int64_t broker_clock_drift_ppm = 0;
  // Of clusters.
  Duration session_timeout = std::chrono::seconds(3);
  Duration replica_lag_max = std::chrono::seconds(10);
  int rotting_broker = 0;                // 0: none
  bool forks = false;                    // a majority can get old copies
  std::optional<int32_t> feature_level;  // at first; one at which brokers serve
  // Its clock is wrong at starts and in between: by anything, for as long as it likes; or, where
  // it's alone, until it's set soon after.
  int wrong_clock_broker = 0;  // 0: none
  // Its configuration alone has a default with which topics keep no records. 0: none.
  int odd_broker = 0;
  SlowDiskPlan slow_disk;
  KafkaPlan kafka;
  TransactionPlan transactions;
  bool is_source = false;                   // of a mirror
  bool has_queues = false;                  // queues/plan.h has their part
  bool has_jobs = false;                    // with times, in that queue
  bool has_tables = false;                  // tables/plan.h has their part
  std::string history_directory;            // for their histories. Empty: none
  std::optional<broker::TierOptions> tier;  // tier/trial.h
  std::map<std::string, std::string> tier_configs;

  // Nothing in this seed allows the cluster to erase a deleted topic by itself.
  bool keeps_trash() const {
    return faults.disk_full == Duration(0) && faults.wall_jump == Duration(0);
  }
  bool has_transactions() const { return !transactions.topics.empty(); }
  void MakeTiered(TopicPlan* topic) const {
    if (!topic->compacted) topic->configs.insert(tier_configs.begin(), tier_configs.end());
  }
};

Plan MakePlan(uint64_t seed, Sabotage sabotage, int brokers = 1);

}  // namespace catamaran::sim
