#include "broker/table/service/tables.h"

#include <set>
#include <utility>

#include "base/error.h"
#include "base/text.h"
#include "broker/service/access.h"
#include "broker/service/read.h"
#include "broker/table/service/led_table.h"

namespace catamaran::broker {
namespace {

absl::Status NotATable(const std::string& topic, bool could_be_read = true) {
  const std::string remedy =
      could_be_read ? Cat(" To look up the keys of a compacted topic, run 'catamaran topic alter ",
                          topic, " --set table=read'.")
                    : "";
  return MakeError(Reason::kNotATable,
                   Cat("Topic '", topic, "' isn't a table.", remedy,
                       " 'catamaran table create' creates a new table."),
                   {{"topic", topic}});
}

absl::Status TablesStop() {
  return MakeError(Reason::kShuttingDown,
                   "The broker is stopping. The request was rejected. Retry at another broker.");
}

}  // namespace

absl::StatusOr<CatalogTopicRef> FindTable(const ServiceContext& context, const Caller& caller,
                                          Operation operation, std::string_view name,
                                          std::string_view id) {
  CATAMARAN_ASSIGN_OR_RETURN(CatalogTopicRef topic,
                             FindTopic(context, caller, operation, name, id));
  const metadata::TableMode mode = topic->config.table;
  if (mode == metadata::TableMode::kOff)
    return NotATable(topic->topic->name, operation != Operation::kWrite);
  if (operation != Operation::kWrite || mode == metadata::TableMode::kWrite) return topic;
  return MakeError(Reason::kNotATable,
                   Cat("Topic '", name,
                       "' has the setting table=read, so only producers write to it. Nothing was "
                       "stored. Use 'catamaran produce', or a table with table=write."),
                   {{"topic", std::string(name)}});
}

Tables::Tables(const ServiceContext* context)
    : context_(context), shards_(context->shards.size()) {}

Tables::~Tables() = default;

void Tables::Start() {
  for (size_t shard = 0; shard < shards_.size(); ++shard) {
    context_->metadata->Subscribe(context_->shards[shard],
                                  [weak = weak_from_this(), shard](
                                      const metadata::ImageRef&,
                                      const std::shared_ptr<const metadata::MetadataDelta>& delta) {
                                    if (const auto self = weak.lock())
                                      self->OnMetadata(shard, *delta);
                                  });
  }
}

void Tables::Stop() {
  for (size_t shard = 0; shard < shards_.size(); ++shard) {
    context_->shards[shard]->Post([self = shared_from_this(), shard] {
      self->shards_[shard].is_stopped = true;
      Led& tables = self->shards_[shard].tables;
      while (!tables.empty()) self->Close(shard, tables.begin(), TablesStop());
    });
  }
}

void Tables::OnMetadata(size_t shard, const metadata::MetadataDelta& delta) {
  if (shards_[shard].is_stopped) return;
  const Led& tables = shards_[shard].tables;
  std::set<TopicPartitionId> concerned;
  if (delta.configs != nullptr) {  // the defaults of all topics might have changed
    for (const auto& [id, table] : tables) concerned.insert(id);
  }
  for (const auto* topics : {&delta.topics_updated, &delta.topics_removed}) {
    for (const metadata::TopicRef& topic : *topics) {
      for (auto it = tables.lower_bound({topic->id, PartitionIndex(0)});
           it != tables.end() && it->first.topic == topic->id; ++it)
        concerned.insert(it->first);
      if (!topic->configs.contains(metadata::kTableName)) continue;
      for (int32_t i = 0; i < std::ssize(topic->partitions); ++i) {
        if (topic->partitions[static_cast<size_t>(i)].leader == context_->self)
          concerned.insert({topic->id, PartitionIndex(i)});
      }
    }
  }
  for (const TopicPartitionId& id : concerned) Follow(shard, id).IgnoreError();
}

absl::StatusOr<LedTable*> Tables::Follow(size_t shard, const TopicPartitionId& id) {
  const absl::StatusOr<FoundPartition> found =
      FindLedPartition(*context_, BrokerItself(), Operation::kRead, {id.topic, id.partition, {}});
  absl::Status status = found.status();
  if (status.ok() && found->topic->config.table == metadata::TableMode::kOff)
    status = NotATable(found->topic->topic->name);
  const absl::Status changes =
      MakeError(Reason::kLeaderUnknown,
                "The table's leader or settings are changing. The request was rejected. Retry "
                "after a short pause.");
  if (status.ok() && context_->replicas->ShardIndexOf(*found->topic, id.partition) != shard)
    status = changes;
  Led& tables = shards_[shard].tables;
  if (const auto known = tables.find(id); known != tables.end()) {
    if (status.ok() && known->second->Follow(found->topic)) return known->second.get();
    Close(shard, known, status.ok() ? changes : status);
  }
  CATAMARAN_RETURN_IF_ERROR(status);
  auto table = std::make_unique<LedTable>(context_, context_->shards[shard], &bytes_, found->topic,
                                          id.partition);
  MutexLock lock(&shards_[shard].mu);
  return tables.emplace(id, std::move(table)).first->second.get();
}

void Tables::Close(size_t shard, Led::iterator table, const absl::Status& why) {
  table->second->Close(why);
  MutexLock lock(&shards_[shard].mu);
  shards_[shard].tables.erase(table);
}

// The caller can have seen the metadata before the shard, or older metadata.
void Tables::WithTable(CatalogTopicRef topic, PartitionIndex partition, Work work) {
  const size_t shard = context_->replicas->ShardIndexOf(*topic, partition);
  context_->shards[shard]->Post([self = shared_from_this(), shard, topic = std::move(topic),
                                 partition, work = std::move(work)]() mutable {
    const Shard& own = self->shards_[shard];
    if (own.is_stopped) return work(TablesStop());
    const TopicPartitionId id{topic->topic->id, partition};
    const auto known = own.tables.find(id);
    if (known != own.tables.end() && known->second->topic() == topic)
      return work(known->second.get());
    work(self->Follow(shard, id));
  });
}

void Tables::Get(const CallContext& call, CatalogTopicRef topic, PartitionIndex partition,
                 KeyQuery query, Reply<KeyAnswer> reply) {
  if (query.after_version.has_value()) {  // the caller can lose its right while it waits
    reply = [context = context_, caller = call.caller, topic,
             reply = std::move(reply)](absl::StatusOr<KeyAnswer> answer) mutable {
      const absl::Status allowed = CheckStillMayRead(*context->authorizer, caller, *topic);
      allowed.ok() ? reply(std::move(answer)) : reply(allowed);
    };
  }
  WithTable(std::move(topic), partition,
            [query = std::move(query), cancellation = call.cancellation,
             reply = std::move(reply)](const absl::StatusOr<LedTable*>& table) mutable {
              if (!table.ok()) return reply(table.status());
              (*table)->Get(std::move(query), std::move(cancellation), std::move(reply));
            });
}

void Tables::List(CatalogTopicRef topic, PartitionIndex partition, PageQuery query, bool stale,
                  Reply<PageAnswer> reply) {
  WithTable(std::move(topic), partition,
            [query = std::move(query), stale,
             reply = std::move(reply)](const absl::StatusOr<LedTable*>& table) mutable {
              if (!table.ok()) return reply(table.status());
              (*table)->List(std::move(query), stale, std::move(reply));
            });
}

void Tables::Write(CatalogTopicRef topic, PartitionIndex partition, TableWrite write,
                   MonotonicTime deadline, Reply<WriteReceipt> reply) {
  WithTable(std::move(topic), partition,
            [write = std::move(write), deadline,
             reply = std::move(reply)](const absl::StatusOr<LedTable*>& table) mutable {
              if (!table.ok()) return reply(table.status());
              (*table)->Write(std::move(write), deadline, std::move(reply));
            });
}

std::vector<TableSample> Tables::samples() const {
  std::vector<TableSample> samples;
  for (const Shard& shard : shards_) {
    MutexLock lock(&shard.mu);
    for (const auto& [id, table] : shard.tables) samples.push_back(table->sample());
  }
  return samples;
}

void Tables::CheckInvariants() const {
  for (const Shard& shard : shards_) {
    for (const auto& [id, table] : shard.tables) table->CheckInvariants();
  }
}

}  // namespace catamaran::broker
