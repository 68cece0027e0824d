#include "broker/mirror/return/review.h"

#include "absl/strings/str_join.h"
#include "absl/types/span.h"
#include "base/offset_point.h"
#include "base/text.h"
#include "broker/mirror/rules/settings.h"
#include "metadata/image/group_config.h"
#include "metadata/image/table_rules.h"
#include "metadata/image/topic_config.h"

namespace catamaran::broker::mirror {
namespace {

std::string ValueIn(const metadata::ConfigValues& settings, const std::string& name) {
  return settings.contains(name) ? settings.at(name) : "the default";
}

bool WouldExpire(const metadata::ConfigValues& settings, int64_t age_ms) {
  const int64_t kept = ParseNumber<int64_t>(ValueIn(settings, "retention.ms")).value_or(-1);
  return ValueIn(settings, "cleanup.policy") != "compact" && kept >= 0 && kept < age_ms;
}

void NoteNewSchemas(const ReturnedTopics& topics, const metadata::MetadataImage& image,
                    Remarks* notes) {
  TimestampMs since(INT64_MAX);
  for (const auto& [name, topic] : topics) since = std::min(since, topic->mirror->promoted_at);
  std::vector<std::string> added;
  for (const auto& [key, version] : image.schemas().versions) {
    if (version->registered_at_ms >= since.value())
      added.push_back(Cat(version->id, " (", version->subject, ")"));
  }
  if (!added.empty())
    notes->Add(
        Cat("These schemas were registered here since the promotion. Records with their ids are "
            "unreadable at the source until its registry has the same ids: ",
            SomeOf(added), "."));
}

using CommittedOffset = SourceGroup::Offsets::mapped_type;

const CommittedOffset* OffsetAt(const SourceSnapshot& source, const std::string& group,
                                const std::string& topic, int32_t partition) {
  const auto found = source.groups.find(group);
  if (found == source.groups.end() || !found->second.offsets.contains(topic)) return nullptr;
  const SourceGroup::Offsets& offsets = found->second.offsets.at(topic);
  return offsets.contains(partition) ? &offsets.at(partition) : nullptr;
}

// No record was read up to such an offset. Keeping it would skip the returned ones.
bool IsPastTheEnd(const SourceSnapshot& source, const std::string& topic, int32_t partition,
                  Offset offset) {
  const auto found = source.topics.find(topic);
  if (found == source.topics.end() || partition >= std::ssize(found->second.partitions))
    return false;
  const Bounds& bounds = found->second.partitions[static_cast<size_t>(partition)];
  return bounds.status.ok() && offset > bounds.end;
}

// Whether the source's queue would deliver no record earlier than ours.
bool SourceKeepsTimes(const std::string& queue, const SourceSnapshot& source,
                      const metadata::MetadataImage& image) {
  using metadata::EffectiveQueueConfig, metadata::JobRules;
  const JobRules ours = EffectiveQueueConfig(image.configs().OfGroup(queue).values).jobs;
  const auto found = source.groups.find(queue);
  const JobRules theirs =
      found == source.groups.end() ? JobRules() : EffectiveQueueConfig(found->second.settings).jobs;
  return (theirs.obeys_headers || !ours.obeys_headers) && theirs.delay_ms >= ours.delay_ms;
}

}  // namespace

std::string SomeOf(const std::vector<std::string>& names, const char* separator) {
  constexpr size_t kNamedMax = 50;
  return Cat(absl::StrJoin(absl::MakeSpan(names).subspan(0, kNamedMax), separator),
             names.size() > kNamedMax ? Cat(" # and ", names.size() - kNamedMax, " more") : "");
}

TopicFence::TopicFence(const metadata::TopicState& topic)
    : set{{metadata::kWritesName, "off"}, {"retention.ms", "-1"}, {"retention.bytes", "-1"}} {
  if (ValueIn(topic.configs, "cleanup.policy") != "delete")
    set["min.compaction.lag.ms"] = set["max.compaction.lag.ms"] = Cat(INT64_MAX);
  std::erase_if(set,
                [&](const auto& one) { return ValueIn(topic.configs, one.first) == one.second; });
  for (const auto& [name, value] : set)
    text += Cat(text.empty() ? "" : ", ", name, "=", value,
                " (before: ", ValueIn(topic.configs, name), ")");
}

void FindReturnObstacles(const ReturnedTopics& topics, const LocalGroups& groups,
                         const SourceSnapshot& source, TimestampMs now, Remarks* obstacles) {
  for (const auto& [name, ours] : topics) {
    const auto theirs = source.topics.find(name);
    if (metadata::IsWriteTable(*ours) ||
        (theirs != source.topics.end() &&
         metadata::TableModeOf(theirs->second.settings) == metadata::TableMode::kWrite))
      obstacles->Add(Cat(
          "Topic '", name,
          "' has table=write, so it can't be returned: its records would get other offsets, and "
          "versions and tokens could fall. Name only the other topics. To move the table back, let "
          "the source adopt it, with 'catamaran mirror create SOURCE --adopt' there."));
  }
  obstacles->AddAll(source.failures);
  if (!source.has_all_topics) return;
  for (const auto& [name, ours] : topics) {
    const auto theirs = source.topics.find(name);
    const TopicId id = ours->mirror->source_id;
    if (theirs == source.topics.end() || (!id.uuid.is_nil() && id != theirs->second.id)) {
      obstacles->Add(Cat("The source has deleted topic '", name, "'. Name only the other topics."));
    } else if (theirs->second.partitions.size() < ours->partitions.size()) {
      obstacles->Add(Cat(
          "Topic '", name,
          "' has more partitions here. Run at the source:\n  kafka-topics.sh ... --alter --topic ",
          name, " --partitions ", ours->partitions.size()));
    } else if (const int64_t age = now - ours->mirror->promoted_at;
               WouldExpire(theirs->second.settings, age)) {
      obstacles->Add(Cat("The source would delete returned records of '", name,
                         "' at once. Raise its retention.ms there well above ", age, "."));
    } else if (ValueIn(theirs->second.settings, metadata::kWritesName) == "off") {
      obstacles->Add(
          Cat("The source refuses writes. Keep its clients stopped, and run there:\n  catamaran "
              "--brokers ... topic alter ",
              name, " --set writes=on"));
    }
  }
  for (const auto& [name, group] : groups) {
    if (group.has_members || (source.groups.contains(name) && source.groups.at(name).has_consumers))
      obstacles->Add(Cat("Group '", name, "' has members ",
                         group.has_members ? "here" : "at the source",
                         ". Stop them, and wait until their sessions have ended."));
  }
}

std::vector<std::string> DescribeScheduledJobs(const LocalGroups& groups,
                                               const SourceSnapshot& source,
                                               const metadata::MetadataImage& image) {
  std::vector<std::string> facts;
  for (const auto& [name, group] : groups) {
    if (!group.is_queue) continue;
    const OpenJobs& jobs = group.jobs;
    const bool keeps_times = SourceKeepsTimes(name, source, image);
    if (jobs.scheduled > 0) {
      facts.push_back(Cat("Queue '", name, "' has ", jobs.scheduled,
                          jobs.scheduled == 1 ? " scheduled job" : " scheduled jobs",
                          jobs.next_due_ms > 0 ? Cat(", and the next is due at ",
                                                     FormatTimestamp(TimestampMs(jobs.next_due_ms)))
                                               : "",
                          keeps_times ? ". The source obeys their times, but repeats"
                                      : ". The source runs them at once, and repeats",
                          " the finished jobs that were written after them."));
    } else if (jobs.waiting > 0 && !keeps_times) {
      facts.push_back(Cat("Queue '", name, "' has ", jobs.waiting,
                          jobs.waiting == 1 ? " waiting record" : " waiting records",
                          ", which can include scheduled jobs that it hasn't read yet. The source "
                          "runs those at once."));
    }
  }
  return facts;
}

void KeepSourceOffsets(const SourceSnapshot& before, const SourceSnapshot& now, LocalGroups* groups,
                       Remarks* notes) {
  std::map<std::string, std::set<std::string>> named;  // by the note
  const auto keeps_theirs = [&](const std::string& name, const LocalGroup& group,
                                const std::string& topic, int32_t partition, Offset ours) {
    const CommittedOffset* const theirs = OffsetAt(now, name, topic, partition);
    if (theirs == nullptr) return false;
    const CommittedOffset* const earlier = OffsetAt(before, name, topic, partition);
    const bool is_copied = group.copied.contains({topic, partition});
    if (theirs->first == ours) return is_copied;
    if (earlier != nullptr && *earlier == *theirs &&
        IsPastTheEnd(before, topic, partition, theirs->first)) {
      named["These groups have offsets past the source's end, which the return replaces"].insert(
          name);
      return false;
    }
    if (theirs->first > ours) {
      named["These groups have read further at the source, and keep their offsets there"].insert(
          name);
    } else if (is_copied) {
      named["These groups were reset at the source, and keep their offsets there"].insert(name);
    }
    return theirs->first > ours || is_copied;
  };
  for (auto& [name, group] : *groups) {
    for (auto& [topic, offsets] : group.offsets) {
      for (auto it = offsets.begin(); it != offsets.end();) {
        if (!keeps_theirs(name, group, topic, it->first, it->second.first)) {
          ++it;
        } else if (group.is_queue) {
          // The source might not have stored this start, and the queue would begin at the end.
          it->second = *OffsetAt(now, name, topic, it->first);
          ++it;
        } else {
          it = offsets.erase(it);
        }
      }
    }
    std::erase_if(group.offsets, [](const auto& topic) { return topic.second.empty(); });
  }
  for (const auto& [note, names] : named)
    notes->Add(Cat(note, ": ", SomeOf({names.begin(), names.end()}), "."));
}

void NoteWhatStays(const ReturnedTopics& topics, const LocalGroups& groups,
                   const SourceSnapshot& source, const metadata::MetadataImage& image,
                   Remarks* notes) {
  notes->Add(
      "Records since the promotion can have other offsets at the source. Delete the local state of "
      "Kafka Streams. Offsets that applications store themselves, as Flink does, are wrong there.");
  notes->Add(
      "Topics, settings, users, ACLs and schemas that were added or changed here aren't returned.");
  NoteNewSchemas(topics, image, notes);
  std::map<std::string, std::vector<std::string>> named;  // by the note
  for (const auto& [name, ours] : topics) {
    if (const TopicFence fence(*ours); !fence.set.empty())
      named[Cat("The return sets ", fence.text, " here, for")].push_back(name);
    if (metadata::TableModeOf(ours->configs) != metadata::TableMode::kOff)
      named["Versions can fall or repeat at the source, since they are offsets, in the tables"]
          .push_back(name);
    const SourceTopic& theirs = source.topics.at(name);
    if (ValueIn(theirs.settings, "message.timestamp.type") == "LogAppendTime")
      named["The source replaces the timestamps, since it has LogAppendTime for"].push_back(name);
    if (theirs.partitions.size() > ours->partitions.size())
      named["The source has more partitions, so keys move, in"].push_back(name);
    for (const char* key : kCopiedSettings) {
      if (!HasWritesOff(*ours) && theirs.settings.contains(key) && ours->configs.contains(key) &&
          theirs.settings.at(key) != ours->configs.at(key))
        named[Cat("The source has another ", key, " for")].push_back(name);
    }
  }
  for (const auto& [name, group] : groups) {
    if (group.is_queue)
      named["Records after the first unfinished one can come again in the queues"].push_back(name);
  }
  for (const auto& [note, names] : named) notes->Add(Cat(note, ": ", SomeOf(names), "."));
}

}  // namespace catamaran::broker::mirror
