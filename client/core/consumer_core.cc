// ConsumerCore: assignment, Poll and progress. Requests and answers: consumer_fetch.cc.
#include "client/core/consumer_core.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/error.h"

namespace catamaran::client::core {
namespace {

std::string NameOf(const TopicPartition& partition) {
  return absl::StrCat(partition.topic, "-", partition.partition.value());
}

absl::Status CheckStart(const TopicPartition& partition, const StartPosition& start) {
  if (partition.partition.value() < 0) {
    return MakeError(
        Reason::kInvalidArgument,
        absl::StrCat("Partition ", partition.partition.value(), " of topic '", partition.topic,
                     "' isn't valid. Partitions are numbered from 0."));
  }
  if (start.kind == StartPosition::Kind::kOffset && start.offset.value() < 0) {
    return MakeError(Reason::kInvalidArgument,
                     absl::StrCat("Offset ", start.offset.value(), " for ", NameOf(partition),
                                  " isn't valid. Offsets start at 0."));
  }
  return absl::OkStatus();
}

absl::Status GapError(const ReadGap& gap) {
  const auto [cause, what] = [&]() -> std::pair<const char*, const char*> {
    if (gap.cause == ReadGap::Cause::kDeleted) {
      return {"deleted", "were deleted before they were read"};
    }
    if (gap.cause == ReadGap::Cause::kLost) return {"lost", "were lost after they were read"};
    return {"tombstones", "were tombstones that compaction removed before they were read"};
  }();
  return MakeError(Reason::kOffsetOutOfRange,
                   absl::StrCat(NameOf(gap.partition), ": up to ", gap.records, " records ", what,
                                ". Poll again to continue at offset ", gap.resumes_at.value(),
                                ", or set on_gap to handle gaps."),
                   {{"topic", gap.partition.topic},
                    {"partition", absl::StrCat(gap.partition.partition.value())},
                    {"cause", cause},
                    {"position", absl::StrCat(gap.position.value())},
                    {"resumes_at", absl::StrCat(gap.resumes_at.value())},
                    {"records", absl::StrCat(gap.records)}});
}

}  // namespace

ConsumerCore::ConsumerCore(ConsumerCoreOptions options, Random random)
    : options_(std::move(options)), random_(random), metadata_(options_.metadata, random_.Fork()) {}

// ---- assignment ----

absl::Status ConsumerCore::Assign(const std::vector<Consumer::Assignment>& assignments,
                                  MonotonicTime now) {
  std::map<TopicPartition, int> seen;
  for (const auto& [partition, start] : assignments) {
    CATAMARAN_RETURN_IF_ERROR(CheckStart(partition, start));
    if (++seen[partition] > 1) {
      return MakeError(Reason::kInvalidArgument,
                       absl::StrCat(NameOf(partition), " appears twice. Assign it once."));
    }
  }
  for (const auto& [topic, followed] : std::exchange(followed_, {})) ForgetUnread(topic);
  std::vector<TopicPartition> old;
  for (const auto& [name, partition] : partitions_) old.push_back(name);
  for (const TopicPartition& name : old) RemoveAssignment(name);
  for (const Consumer::Assignment& assignment : assignments) {
    CATAMARAN_RETURN_IF_ERROR(AddAssignment(assignment, now));
  }
  return absl::OkStatus();
}

absl::Status ConsumerCore::AddAssignment(const Consumer::Assignment& assignment,
                                         MonotonicTime now) {
  CATAMARAN_RETURN_IF_ERROR(CheckStart(assignment.partition, assignment.start));
  const ConsumerOptions& consumer = options_.consumer;
  auto [it, added] = partitions_.try_emplace(
      assignment.partition,
      PartitionReader::Options{consumer.decompressed_bytes_max, consumer.check_crc,
                               consumer.isolation_level, /*stops_at_gaps=*/!consumer.on_gap},
      assignment.partition);
  if (!added) {
    return MakeError(Reason::kInvalidArgument,
                     absl::StrCat(NameOf(assignment.partition),
                                  " is already assigned. Use Seek to change its position."));
  }
  metadata_.Want(assignment.partition.topic, now);
  Begin(&it->second, assignment.start);
  return absl::OkStatus();
}

void ConsumerCore::RemoveAssignment(const TopicPartition& partition) {
  if (partitions_.erase(partition) > 0) ForgetUnread(partition.topic);
}

void ConsumerCore::ForgetUnread(const std::string& topic) {
  if (kept_topics_.contains(topic) || followed_.contains(topic)) return;
  auto next = partitions_.lower_bound(TopicPartition{topic, PartitionIndex(0)});
  if (next == partitions_.end() || next->first.topic != topic) metadata_.Forget(topic);
}

absl::Status ConsumerCore::FollowNewPartitions(const std::string& topic, int32_t known,
                                               MonotonicTime now) {
  if (known < 0) {
    return MakeError(Reason::kInvalidArgument,
                     "A topic can't have a negative number of partitions.", {{"topic", topic}});
  }
  Followed followed{known, std::nullopt};
  for (const auto& [name, partition] : partitions_) {
    if (name.topic == topic && partition.topic_id.has_value()) followed.id = partition.topic_id;
  }
  followed_[topic] = followed;
  followed_version_ = 0;
  metadata_.Want(topic, now);
  return absl::OkStatus();
}

void ConsumerCore::AddNewPartitions(MonotonicTime now) {
  if (followed_.empty() || followed_version_ == metadata_.version()) return;
  followed_version_ = metadata_.version();
  for (auto& [topic, followed] : followed_) {
    const TopicInfo* info = metadata_.Find(topic);
    if (info == nullptr) continue;
    if (!followed.id.has_value()) followed.id = info->id;
    if (*followed.id != info->id) continue;  // recreated: this one wasn't requested
    for (; followed.known < static_cast<int32_t>(info->partitions.size()); ++followed.known) {
      const TopicPartition name{topic, PartitionIndex(followed.known)};
      if (partitions_.contains(name)) continue;
      AddAssignment({name, StartPosition::Earliest()}, now).IgnoreError();  // it isn't assigned yet
      PinTopic(name, info->id);
    }
  }
}

void ConsumerCore::Begin(Partition* partition, const StartPosition& position) {
  partition->request = kNoCorrelation;
  partition->error = absl::OkStatus();
  partition->error_reported = false;
  partition->failures = 0;
  partition->failed_epoch.reset();
  partition->retry_at = MonotonicTime();
  partition->jump = false;
  partition->end_before.reset();
  partition->missing_since.reset();
  partition->epoch = position.epoch;
  partition->doubted_since.reset();
  partition->tombstones_from = position.tombstones_from;
  if (position.kind == StartPosition::Kind::kOffset) {
    partition->start.reset();
    partition->fetch_offset = position.offset;
    partition->reader.Reset(position.offset, position.epoch, position.tombstones_from);
  } else {
    partition->start = position;
    partition->reader.Reset(Offset(0));
  }
}

absl::StatusOr<ConsumerCore::Partition*> ConsumerCore::FindAssigned(const TopicPartition& name) {
  auto it = partitions_.find(name);
  if (it != partitions_.end()) return &it->second;
  return MakeError(Reason::kInvalidArgument,
                   absl::StrCat(NameOf(name), " isn't assigned to this consumer. Assign it first."),
                   {{"topic", name.topic}, {"partition", absl::StrCat(name.partition.value())}});
}

absl::Status ConsumerCore::Seek(const TopicPartition& name, const StartPosition& position,
                                MonotonicTime now) {
  CATAMARAN_ASSIGN_OR_RETURN(Partition * partition, FindAssigned(name));
  CATAMARAN_RETURN_IF_ERROR(CheckStart(name, position));
  // Reading a recreated topic can be intended.
  if (ReasonOf(partition->error) == Reason::kTopicIdMismatch) partition->topic_id.reset();
  if (!partition->error.ok()) metadata_.Refresh(name.topic, now);
  Begin(partition, position);
  return absl::OkStatus();
}

absl::Status ConsumerCore::SetPaused(const TopicPartition& name, bool paused) {
  CATAMARAN_ASSIGN_OR_RETURN(Partition * partition, FindAssigned(name));
  partition->paused = paused;
  return absl::OkStatus();
}

// ---- polling ----

bool ConsumerCore::ready() const {
  return std::any_of(partitions_.begin(), partitions_.end(), [](const auto& item) {
    const Partition& p = item.second;
    if (p.paused) return false;
    return !p.reader.empty() || (!p.error.ok() && !p.error_reported);
  });
}

absl::Status ConsumerCore::Poll(size_t records_max, std::vector<ConsumedRecord>* records,
                                PolledBatches* batches) {
  const size_t count = partitions_.size();
  if (count == 0) return absl::OkStatus();
  const size_t first = next_poll_++ % count;
  auto it = std::next(partitions_.begin(), static_cast<ptrdiff_t>(first));
  for (size_t i = 0; i < count; ++i, ++it) {
    if (it == partitions_.end()) it = partitions_.begin();
    Partition& partition = it->second;
    if (partition.paused) continue;
    if (!partition.reader.empty() && records->size() < records_max) {
      partition.reader.Read(records_max - records->size(), records, batches);
      if (!partition.reader.status().ok()) Stop(&partition, partition.reader.status());
    }
    // Records that were already taken must be returned before any error.
    if (!records->empty() || !batches->gaps.empty()) continue;
    if (std::optional<ReadGap> gap = partition.reader.TakeGap()) {
      return GapError(batches->gaps.emplace_back(*std::move(gap)));
    }
    if (partition.reader.empty() && !partition.error.ok() &&
        !std::exchange(partition.error_reported, true)) {
      return partition.error;
    }
  }
  return absl::OkStatus();
}

// ---- progress ----

PartitionProgress ConsumerCore::ProgressOf(const TopicPartition& name,
                                           const Partition& partition) const {
  PartitionProgress progress;
  progress.partition = name;
  if (!partition.start.has_value() || partition.jump) {
    progress.position = partition.reader.position();
    progress.position_epoch = partition.reader.position_epoch();
    progress.tombstones_from = partition.reader.tombstones_from();
  }
  progress.log_start_offset = partition.log_start_offset;
  progress.high_watermark = partition.high_watermark;
  progress.last_stable_offset = partition.last_stable_offset;
  progress.paused = partition.paused;
  const Offset end = options_.consumer.isolation_level == IsolationLevel::kReadCommitted
                         ? partition.last_stable_offset
                         : partition.high_watermark;
  progress.at_end = progress.position.has_value() && end.value() >= 0 && partition.reader.empty() &&
                    *progress.position >= end;
  return progress;
}

absl::StatusOr<PartitionProgress> ConsumerCore::Progress(const TopicPartition& name) const {
  auto it = partitions_.find(name);
  if (it == partitions_.end()) {
    return MakeError(Reason::kInvalidArgument,
                     absl::StrCat(NameOf(name), " isn't assigned to this consumer."));
  }
  return ProgressOf(name, it->second);
}

std::vector<PartitionProgress> ConsumerCore::ProgressOfAll() const {
  std::vector<PartitionProgress> all;
  for (const auto& [name, partition] : partitions_) all.push_back(ProgressOf(name, partition));
  return all;
}

absl::Status ConsumerCore::trouble() const {
  if (!metadata_.last_error().ok()) return metadata_.last_error();
  for (const auto& [name, partition] : partitions_) {
    if (!partition.trouble.ok()) return partition.trouble;
  }
  return absl::OkStatus();
}

void ConsumerCore::PinTopic(const TopicPartition& partition, const TopicId& id) {
  auto it = partitions_.find(partition);
  if (it != partitions_.end()) it->second.topic_id = id;
}

void ConsumerCore::KeepTopics(const std::vector<std::string>& topics, MonotonicTime now) {
  kept_topics_.insert(topics.begin(), topics.end());
  for (const std::string& topic : topics) metadata_.Want(topic, now);
}

std::vector<std::string> ConsumerCore::MissingOf(const std::vector<std::string>& topics) const {
  std::vector<std::string> missing;
  for (const std::string& topic : topics) {
    if (ReasonOf(metadata_.TopicStatus(topic)) == Reason::kUnknownTopic) missing.push_back(topic);
  }
  return missing;
}

std::string ConsumerCore::AddressOf(BrokerId broker) const {
  std::string address = metadata_.AddressOf(broker);
  return address.empty() || IsFenced(address) ? metadata_.AnyAddress() : address;
}

size_t ConsumerCore::buffered_bytes() const {
  size_t bytes = 0;
  for (const auto& [name, partition] : partitions_) {
    if (!partition.paused) bytes += partition.reader.buffered_bytes();
  }
  return bytes;
}

}  // namespace catamaran::client::core
