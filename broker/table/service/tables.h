// The partitions of tables that this broker leads.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <string_view>
#include <vector>

#include "base/mutex.h"
#include "broker/service/service_context.h"
#include "broker/table/service/queries.h"

namespace catamaran::broker {

class LedTable;

// FindTopic, for a table. Also returns kNotATable, for kWrite unless it's a `write` table.
absl::StatusOr<CatalogTopicRef> FindTable(const ServiceContext& context, const Caller& caller,
                                          Operation operation, std::string_view name,
                                          std::string_view id);

// Has a LedTable for each of them from the moment when the metadata shows it, since leases must
// expire without any call. The node owns it. Thread-safe: each call goes to the partition's shard,
// and replies exactly once, on any thread. `context` must outlive the calls.
class Tables : public std::enable_shared_from_this<Tables> {
 public:
  explicit Tables(const ServiceContext* context);
  ~Tables();

  void Start();
  // Rejects waiting and later calls with kShuttingDown.
  void Stop();

  // `topic` is what FindTable has returned for the caller, and has the partition.
  void Get(const CallContext& call, CatalogTopicRef topic, PartitionIndex partition, KeyQuery query,
           Reply<KeyAnswer> reply);
  void List(CatalogTopicRef topic, PartitionIndex partition, PageQuery query, bool stale,
            Reply<PageAnswer> reply);
  // `partition` is what CheckWrite has returned.
  void Write(CatalogTopicRef topic, PartitionIndex partition, TableWrite write,
             MonotonicTime deadline, Reply<WriteReceipt> reply);

  std::vector<TableSample> samples() const;
  int64_t bytes() const { return bytes_; }  // what ApiLimits::table_bytes_max limits
  void CheckInvariants() const;             // only while no shard runs

 private:
  using Led = std::map<TopicPartitionId, std::unique_ptr<LedTable>>;
  struct Shard {
    bool is_stopped = false;
    mutable Mutex mu;  // the shard takes it to change `tables`, and other threads to read them
    Led tables;
  };
  using Work = absl::AnyInvocable<void(absl::StatusOr<LedTable*>)>;

  void OnMetadata(size_t shard, const metadata::MetadataDelta& delta);
  // Opens, keeps or closes the partition's table, as the present metadata says.
  absl::StatusOr<LedTable*> Follow(size_t shard, const TopicPartitionId& id);
  void Close(size_t shard, Led::iterator table, const absl::Status& why);
  void WithTable(CatalogTopicRef topic, PartitionIndex partition, Work work);

  const ServiceContext* const context_;
  std::atomic<int64_t> bytes_{0};
  std::vector<Shard> shards_;  // one for each of the context's
};

}  // namespace catamaran::broker
