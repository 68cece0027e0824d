#include "tests/sim/replica_checker.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/batch/batch.h"
#include "base/file_system.h"
#include "broker/replica/driver/replica_shard.h"
#include "storage/log/history_file.h"
#include "storage/salt.h"
#include "storage/segment/segment.h"
#include "tests/sim/stored_log.h"

namespace catamaran::sim {

using broker::ReplicaCore;
using broker::ReplicaPhase;
using metadata::Holds;

namespace {
constexpr uint64_t kLogBytesMax = uint64_t{1} << 30;
}  // namespace

Offset LocalStartOf(const ReplicaCore& core) {
  return std::max(core.view().log_start, core.log()->log_start());
}

metadata::ImageRef ReplicaChecker::Newest(const Brokers& brokers) {
  metadata::ImageRef newest;
  for (const auto& broker : brokers) {
    if (broker->metadata() == nullptr) continue;
    metadata::ImageRef image = broker->metadata()->image();
    if (newest == nullptr || image->revision() > newest->revision()) newest = std::move(image);
  }
  return newest;
}

std::string ReplicaChecker::Check(const Brokers& brokers, const Vandal& vandal) {
  const metadata::ImageRef image = Newest(brokers);
  if (image == nullptr) return "";
  std::map<TopicPartitionId, Partition> partitions;
  for (const auto& broker : brokers) {
    const auto registered = image->brokers().find(broker->id());
    if (broker->broker_node() == nullptr || registered == image->brokers().end() ||
        registered->second.epoch != broker->epoch()) {
      continue;
    }
    for (const auto& shard : broker->broker_node()->replicas().shards()) {
      shard->ForEachReplica([&](const ReplicaCore& core) {
        if (core.phase() != ReplicaPhase::kServing) return;
        const TopicPartitionId& id = core.identity().partition;
        partitions[id].members.push_back({broker->id(), &core, vandal.HasHarmed(broker->id(), id)});
      });
    }
  }
  for (auto& [id, partition] : partitions) {
    const metadata::TopicRef topic = image->FindTopic(id.topic);
    partition.state = image->FindPartition(id);
    if (topic == nullptr || partition.state == nullptr) continue;
    partition.name = absl::StrCat(topic->name, "-", id.partition.value());
    partition.always_synced = !topic->was_async;
    if (std::string wrong = CheckPartition(id, partition); !wrong.empty()) return wrong;
  }
  return "";
}

std::string ReplicaChecker::CheckPartition(TopicPartitionId id, const Partition& partition) {
  const auto leader = std::find_if(
      partition.members.begin(), partition.members.end(), [&partition](const Member& member) {
        return member.core->leading() && member.broker == partition.state->leader &&
               member.core->view().leader_epoch == partition.state->leader_epoch;
      });
  if (partition.always_synced) {
    if (std::string wrong = CheckSameEpochs(partition); !wrong.empty()) return wrong;
  }
  if (leader == partition.members.end()) return "";
  if (std::string wrong = CheckHolds(partition, *leader); !wrong.empty()) return wrong;
  if (std::string wrong = CheckSessions(partition, *leader); !wrong.empty()) return wrong;

  if (partition.state->tier) return "";  // the metadata has its start (tier/checker.h)

  // A leader deletes only what all in sync have deleted.
  Reign& reign = reigns_[id];
  const Offset log_start = leader->core->view().log_start;
  if (reign.epoch != partition.state->leader_epoch) {
    reign = {partition.state->leader_epoch, log_start};
  }
  if (log_start == reign.log_start) return "";
  for (const Member& member : partition.members) {
    const Offset theirs = member.core->view().log_start;
    if (!Holds(partition.state->in_sync_replicas, member.broker) || theirs >= log_start) continue;
    return absl::StrCat(partition.name, ": its leader deleted up to ", log_start.value(),
                        ", and broker ", member.broker.value(), ", in sync, begins at ",
                        theirs.value());
  }
  return "";
}

// P5: who may be the next leader has all that this one calls held by all. An eligible replica whose
// files were damaged is compared before it leads.
std::string ReplicaChecker::CheckHolds(const Partition& partition, const Member& leader) {
  const Offset high_watermark = leader.core->view().high_watermark;
  for (const Member& member : partition.members) {
    if (!Holds(partition.state->in_sync_replicas, member.broker) &&
        (member.was_harmed || !Holds(partition.state->eligible_leader_replicas, member.broker))) {
      continue;
    }
    const storage::PartitionLog& log = *member.core->log();
    const Offset held = partition.always_synced ? log.synced_end() : log.end();
    if (held >= high_watermark) continue;
    return absl::StrCat(partition.name, ": the high watermark is ", high_watermark.value(),
                        ", and broker ", member.broker.value(), ", who may lead next, ",
                        partition.always_synced ? "has synced" : "holds", " only what is below ",
                        held.value());
  }
  return "";
}

// P4, told by the epochs of what both call held by all.
std::string ReplicaChecker::CheckSameEpochs(const Partition& partition) {
  const auto epochs_of = [](const Member& member, Offset from, Offset to) {
    std::vector<storage::EpochStart> within;
    for (storage::EpochStart start : member.core->log()->epochs()) {
      if (start.start_offset >= to) break;
      start.start_offset = std::max(start.start_offset, from);
      if (!within.empty() && within.back().start_offset == start.start_offset) within.pop_back();
      within.push_back(start);
    }
    return within;
  };
  const auto text_of = [](const Member& member) {
    std::string text;
    for (const auto& [epoch, start] : member.core->log()->epochs()) {
      absl::StrAppend(&text, " ", epoch.value(), " from ", start.value());
    }
    return text;
  };
  for (size_t i = 1; i < partition.members.size(); ++i) {
    const Member& a = partition.members[0];
    const Member& b = partition.members[i];
    const Offset from = std::max(LocalStartOf(*a.core), LocalStartOf(*b.core));
    const Offset to = std::min(a.core->view().high_watermark, b.core->view().high_watermark);
    if (from >= to || epochs_of(a, from, to) == epochs_of(b, from, to)) continue;
    return absl::StrCat(partition.name, ": brokers ", a.broker.value(), " and ", b.broker.value(),
                        " have batches of other epochs between ", from.value(), " and ", to.value(),
                        ":", text_of(a), ", and", text_of(b));
  }
  return "";
}

// P7: who copies and who is copied from speak of one epoch.
std::string ReplicaChecker::CheckSessions(const Partition& partition, const Member& leader) {
  for (const Member& member : partition.members) {
    const broker::FollowerState* follower = leader.core->in_sync().Find(member.broker);
    if (!member.core->copying() || follower == nullptr || follower->session == 0 ||
        follower->session != member.core->follow_session() ||
        member.core->view().leader_epoch == leader.core->view().leader_epoch) {
      continue;
    }
    return absl::StrCat(partition.name, ": broker ", member.broker.value(), " copies in epoch ",
                        member.core->view().leader_epoch.value(), " from a leader of epoch ",
                        leader.core->view().leader_epoch.value());
  }
  return "";
}

std::string ReplicaChecker::Incomplete(const Brokers& brokers) {
  const metadata::ImageRef image = Newest(brokers);
  if (image == nullptr) return "no broker has metadata";
  for (const auto& broker : brokers) {
    if (broker->metadata() != nullptr &&
        broker->metadata()->image()->revision() == image->revision()) {
      continue;
    }
    return absl::StrCat(broker->host(), " doesn't know the newest metadata");
  }
  for (const metadata::TopicRef& topic : image->stored_topics()) {
    for (size_t i = 0; i < topic->partitions.size(); ++i) {
      const metadata::PartitionState& state = topic->partitions[i];
      if (state.leader != kNoBroker && state.in_sync_replicas.size() == state.replicas.size()) {
        continue;
      }
      const TopicPartitionId id{topic->id, PartitionIndex(static_cast<int32_t>(i))};
      return absl::StrCat(topic->name, "-", i, " is led by ", state.leader.value(), " and has ",
                          state.in_sync_replicas.size(), " of ", state.replicas.size(),
                          " replicas in sync", Describe(brokers, id));
    }
  }
  return "";
}

std::string ReplicaChecker::Describe(const Brokers& brokers, const TopicPartitionId& id) {
  std::string text;
  const auto describe = [&](const SimBroker& broker, const ReplicaCore& core) {
    if (core.identity().partition != id) return;
    absl::StrAppend(&text, "; ", broker.host(), ": ",
                    std::string(broker::ReplicaPhaseName(core.phase())));
    if (core.log() == nullptr) return;
    absl::StrAppend(&text, " from ", core.log()->log_start().value(), " to ",
                    core.log()->end().value(), ", committed to ",
                    core.view().high_watermark.value(), core.copying() ? ", copies" : "", ", ",
                    core.log()->health().ToString());
  };
  for (const auto& broker : brokers) {
    if (broker->broker_node() == nullptr) continue;
    for (const auto& shard : broker->broker_node()->replicas().shards()) {
      shard->ForEachReplica([&](const ReplicaCore& core) { describe(*broker, core); });
    }
  }
  return text;
}

std::string ReplicaChecker::Damaged(const Brokers& brokers) {
  std::string damaged;
  const auto check = [&damaged](SimBroker& broker, const ReplicaCore& core) {
    const std::string& directory = core.identity().directory;
    const auto files = broker.disk().List(directory);
    if (!files.ok() || core.phase() != ReplicaPhase::kServing) return;
    // A log keeps its salt, also if the directory has lost its own and drawn another.
    storage::HistoryEnd end;
    const auto history = storage::DecodeHistory(
        ReadWholeFile(broker.disk(), directory + "/" + std::string(storage::kHistoryFile),
                      kLogBytesMax)
            .value_or(""),
        &end);
    const storage::LogKey key{
        core.identity().partition,
        history.ok() ? history->key.salt : storage::ReadSalt(broker.disk()).value_or(0)};
    for (const FileInfo& info : *files) {
      if (!info.name.ends_with(storage::kLogSuffix)) continue;
      const std::string path = absl::StrCat(directory, "/", info.name);
      const auto bytes = ReadWholeFile(broker.disk(), path, kLogBytesMax);
      if (!bytes.ok()) continue;
      const auto name = storage::ParseSegmentFileName(info.name, storage::kLogSuffix);
      Offset next = name.has_value() ? name->base : Offset(0);
      for (std::string_view rest = *bytes; !rest.empty();) {
        const auto stored =
            storage::ParseStoredHeader(key, {name.value(), bytes->size() - rest.size()}, rest);
        const BatchHeader* const header = stored.has_value() ? &stored->header : nullptr;
        const bool whole = header != nullptr && header->size_bytes() <= rest.size();
        if (whole && IsIntact(*stored, rest)) {
          next = header->next_offset();
          rest.remove_prefix(header->size_bytes());
          continue;
        }
        // What is deleted and still in the file is nobody's.
        if (next < core.log()->log_start()) {
          if (!whole) break;
          rest.remove_prefix(header->size_bytes());
          continue;
        }
        damaged =
            absl::StrCat(path, " of ", broker.host(), " at byte ", bytes->size() - rest.size(),
                         ", offset ", next.value(), " (", rest.size(),
                         " bytes before its end; the log ends at ", core.log()->end().value(),
                         ", and is committed to ", core.view().high_watermark.value(), ")");
        return;
      }
    }
  };
  for (const auto& broker : brokers) {
    if (broker->broker_node() == nullptr) continue;
    for (const auto& shard : broker->broker_node()->replicas().shards()) {
      shard->ForEachReplica([&](const ReplicaCore& core) { check(*broker, core); });
    }
  }
  return damaged;
}

std::string ReplicaChecker::DescribeAll(const Brokers& brokers) {
  std::string text;
  for (const metadata::TopicRef& topic : Newest(brokers)->stored_topics()) {
    for (size_t i = 0; i < topic->partitions.size(); ++i) {
      const PartitionIndex partition(static_cast<int32_t>(i));
      absl::StrAppend(&text, "\n  ", topic->name, "-", i, ":",
                      Describe(brokers, {topic->id, partition}));
    }
  }
  return text;
}

}  // namespace catamaran::sim
