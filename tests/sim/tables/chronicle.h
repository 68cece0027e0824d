// What the clients of the tables have sent and got, and what the logs have committed. All times are
// true time. checker.h judges it.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/table/values.h"
#include "catamaran/v1/table_service.pb.h"
#include "tests/sim/sim_clients.h"
#include "tests/sim/tables/plan.h"

namespace catamaran::sim::tables {

// The highest bounds that any replica of a partition has had until a time.
struct Moment {
  MonotonicTime time;
  int64_t end = 0;  // for a reader of committed records
  int64_t log_start = 0;
  int64_t tombstones_from = 0;
  // The lowest log start among the replicas. A new leader needn't know of the last retention.
  int64_t common_start = 0;
  // The end of the last transaction whose commit was acknowledged. It can be above `end`.
  int64_t acknowledged_end = 0;
};

// A record that such a reader gets, copied before compaction could remove it.
struct Committed {
  int64_t offset = 0;
  std::string key;
  std::optional<std::string> value;
  MonotonicTime time;  // of its commit
  std::optional<broker::WriteId> id = {};
  bool is_expiry = false;
  bool is_lease = false;
};

struct Table;

struct Partition {
  const Table* table = nullptr;
  int32_t index = 0;
  TopicPartitionId id;
  std::vector<std::string> keys = {};  // that murmur2 places here
  Moment now = {};
  std::map<int64_t, MonotonicTime> ends = {};  // each that it has had, and since when
  std::map<BrokerId, int64_t> starts = {};     // of each replica's log
  std::vector<Committed> log = {};
  int64_t copied = 0;  // `log` is complete below this offset

  std::string name() const;
};

struct Table {
  const TopicPlan* topic = nullptr;
  bool takes_writes = false;
  bool is_ready = false;               // for look-ups
  std::vector<Partition> partitions;   // empty until its topic exists
  std::vector<std::string> keys = {};  // sorted
};

// What an answer says of one key in one partition.
struct Shown {
  enum class Kind : uint8_t { kValue, kTombstone, kNothing, kTombstoneOrNothing };
  std::string key;
  Kind kind = Kind::kTombstoneOrNothing;
  int64_t version = -1;
  int64_t token = -1;
  std::optional<std::string> value = {};  // none: the answer leaves it out
  std::optional<int32_t> ttl_ms = {};     // likewise
};

struct Write;

// What an answer says of one moment of one partition.
struct Sight {
  enum class Kind : uint8_t { kGet, kPage, kMismatch, kWatch };
  Kind kind = Kind::kGet;
  int client = 0;
  const Partition* partition = nullptr;
  Moment call;
  Moment answer;
  bool is_stale = false;
  std::vector<Shown> keys = {};
  std::optional<int64_t> position = {};  // it shows the records below this offset
  const Write* refused = nullptr;        // of a mismatch
  bool is_final = false;                 // the call began after the last fault was over
};

struct Attempt {
  enum class Result : uint8_t { kUnknown, kStored, kMismatch, kRejected };
  MonotonicTime call;
  Moment answer = {};
  Result result = Result::kUnknown;
  v1::WriteKeysResponse response = {};
  int64_t failed_condition = -1;
  Shown failed_key = {};
};

// A request with all its attempts. Its values begin with its number. One without a request id
// begins with a put, and is sent once.
struct Write {
  int64_t number = 0;
  int client = 0;
  const Partition* partition = nullptr;
  v1::WriteKeysRequest request = {};
  std::deque<Attempt> attempts = {};
};

// A record that was sent to the `read` table on condition of its offset.
struct Expectation {
  std::string value;
  int64_t offset = 0;
};

class Chronicle {
 public:
  explicit Chronicle(const ClientWorld& clients);
  Chronicle(const Chronicle&) = delete;

  MonotonicTime Now() const { return world.world->Now(); }
  Moment MomentOf(const Partition& partition) const;
  void Count(const std::string& what) const { ++(*world.coverage)["tables: " + what]; }
  void Say(const std::string& text) const { world.world->Trace("! " + text); }
  void Violate(const std::string& what) const { world.history->Violate(what); }
  // An error for which the seed has no cause is a violation.
  void OnError(std::string_view call, const Table& table, const absl::Status& status) const;
  void OnTopic(Table* table, TopicId id) const;
  Partition* FindPartition(TopicPartitionId id);
  std::string NewValue(int64_t number, Random& random) const;
  // A key, and a value or a tombstone, for a partition of the `read` table.
  std::pair<std::string, std::optional<std::string>> NewRecord(const Partition& partition,
                                                               Random& random);

  const ClientWorld world;
  const TablePlan plan;
  Table write_table;
  Table read_table;
  std::deque<Write> writes;  // by number
  std::deque<Sight> sights;
  std::vector<Expectation> expectations;
  int64_t produced = 0;         // records
  int deposed_broker = 0;       // it's cut off or paused, and takes itself for the leader. 0: none
  bool awaits_markers = false;  // all brokers have the feature level of T7
  bool is_calm = false;         // the faults have ended, and clients write no more
  bool is_final = false;        // all replicas are in sync again
};

std::string ToString(const Shown& shown);
std::string ToString(MonotonicTime time);
// Without its padding.
std::string ShortValue(const std::string& value);

}  // namespace catamaran::sim::tables
