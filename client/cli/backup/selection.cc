#include "client/cli/backup/selection.h"

#include "base/error.h"
#include "client/cli/text.h"

namespace catamaran::cli::backup {
namespace {

using cluster_file::Lookup;

// Records that expire within this time would be gone before a person has looked at them.
constexpr int64_t kAtOnceMs = 60'000;

void AddQueuesOf(const Source& source, const cluster_file::Model& now, cluster_file::Model* out) {
  if (!source.file->queues || source.name != source.copy->topic) return;
  for (const auto& [name, saved] : *source.file->queues) {
    if (!IsIn(saved.topics, source.name)) continue;
    const cluster_file::Queue* const here = now.queues ? Lookup(*now.queues, name) : nullptr;
    cluster_file::Queue& queue =
        out->queues
            ->emplace(name, here
                                ? *here
                                : cluster_file::Queue{{}, saved.settings, {}, saved.predates_times})
            .first->second;
    if (!IsIn(queue.topics, source.name)) queue.topics.push_back(source.name);
  }
}

// A restore that was killed can have left the queue without one: see Restorer::CreateQueues.
void AddDeadLetterTopic(const Source& source, cluster_file::Model* out) {
  if (!source.file->queues || source.name != source.copy->topic) return;
  for (auto& [name, queue] : *out->queues) {
    const cluster_file::Queue* const saved = Lookup(*source.file->queues, name);
    const std::string* const letters =
        saved ? Lookup(saved->settings, cluster_file::kDeadLetterTopic) : nullptr;
    if (letters == nullptr || *letters != source.name) continue;
    std::string& present = queue.settings[cluster_file::kDeadLetterTopic];
    if (present.empty()) present = *letters;
  }
}

// Only an incomplete copy ends before a saved position. New records can get the offsets from `end`
// on, and must not count as finished (Q13 in docs/invariants.md).
cluster_file::Position PositionWithin(const cluster_file::Position& saved, Offset end) {
  cluster_file::Position position{std::min(saved.offset, end), saved.metadata};
  if (saved.finished.has_value() && position.offset < end)
    position.finished = {std::min(saved.finished->below, end), saved.finished->before};
  return position;
}

void AddOffsetsOf(const Source& source, const cluster_file::Model& now, cluster_file::Model* out) {
  if (!source.file->offsets) return;
  for (const auto& [reader, positions] : *source.file->offsets) {
    const cluster_file::Queue* const queue = Lookup(*out->queues, reader.name);
    if (reader.is_queue && (queue == nullptr || source.name != source.copy->topic)) continue;
    for (auto it = positions.lower_bound({source.copy->topic, PartitionIndex(0)});
         it != positions.end() && it->first.topic == source.copy->topic; ++it) {
      const auto index = static_cast<size_t>(it->first.partition.value());
      if (index >= source.copy->partitions.size()) continue;
      (*out->offsets)[reader][{source.name, it->first.partition}] =
          PositionWithin(it->second, source.copy->partitions[index].end);
    }
    const cluster_file::Scope* const settings =
        source.file->groups ? Lookup(*source.file->groups, reader.name) : nullptr;
    if (settings && out->offsets->contains(reader) && now.groups &&
        !now.groups->contains(reader.name))
      (*out->groups)[reader.name] = {settings->settings};
  }
}

bool KeepsAsMuch(std::string_view setting, const std::string& value, const std::string& former) {
  if (setting == "cleanup.policy") {
    const auto has = [](const std::string& policy, const char* word) {
      return policy.find(word) != std::string::npos;
    };
    return has(value, "delete") == has(former, "delete") &&
           has(value, "compact") == has(former, "compact");
  }
  const auto limit = [](const std::string& text) {
    const int64_t number = ParseInt64(StripSpaces(text)).value_or(0);
    return number < 0 ? INT64_MAX : number;
  };
  return limit(value) >= limit(former);
}

}  // namespace

std::vector<std::string> DropDangling(cluster_file::Model* model) {
  std::vector<std::string> notes;
  if (model->queues) {
    for (auto& [name, queue] : *model->queues) {
      const size_t gone = std::erase_if(
          queue.topics, [model](const auto& topic) { return !model->topics->contains(topic); });
      if (gone == 0) continue;
      notes.push_back(Cat("Queue ", Printable(name),
                          queue.topics.empty() ? " isn't saved, since its topics don't exist."
                                               : " is saved without its topics that don't exist."));
    }
    std::erase_if(*model->queues, [](const auto& each) { return each.second.topics.empty(); });
  }
  if (!model->offsets) return notes;
  for (auto& entry : *model->offsets) {
    const bool is_gone =
        entry.first.is_queue && !(model->queues && model->queues->contains(entry.first.name));
    std::erase_if(entry.second, [&](const auto& each) {
      const cluster_file::Topic* const topic = Lookup(*model->topics, each.first.topic);
      return is_gone || topic == nullptr || each.first.partition.value() >= topic->partitions;
    });
  }
  std::erase_if(*model->offsets, [](const auto& each) { return each.second.empty(); });
  return notes;
}

int64_t CountPasswords(const cluster_file::Model& model, bool with_hashes) {
  if (!model.users) return 0;
  return std::count_if(model.users->begin(), model.users->end(), [=](const auto& each) {
    return each.second.has_password == true && each.second.hashes.empty() != with_hashes;
  });
}

absl::StatusOr<std::vector<const Copy*>> ChooseCopies(const Manifest& manifest,
                                                      const std::vector<std::string>& topics,
                                                      int64_t number) {
  std::map<std::string, const Copy*> chosen;
  for (const Copy& copy : manifest.copies) {
    if (topics.empty() ? copy.ending != Ending::kNone : !IsIn(topics, copy.topic)) continue;
    if (number != 0 && copy.number != number) continue;
    const Copy*& best = chosen[copy.topic];
    if (best == nullptr || best->ending != Ending::kNone) best = &copy;
  }
  for (const std::string& topic : topics) {
    if (chosen.contains(topic) && (number != 0 || !IsIn(manifest.removed_topics, topic))) continue;
    return MakeError(Reason::kUnknownTopic,
                     Cat("Point ", manifest.run, " of the backup has no copy ",
                         number != 0 ? Cat(number, " ") : "", "of topic ", Printable(topic),
                         ". 'catamaran backup verify' lists its copies, and the earlier points "
                         "that --point restores."));
  }
  std::vector<const Copy*> copies;
  for (const auto& [topic, copy] : chosen) copies.push_back(copy);
  return copies;
}

cluster_file::Registry SubjectsOf(const std::vector<Source>& sources,
                                  const cluster_file::Registry& now) {
  cluster_file::Registry wanted{.settings = now.settings};
  for (const Source& source : sources) {
    if (!source.file->schemas) continue;
    std::vector<std::string> open = {source.copy->topic + "-key", source.copy->topic + "-value"};
    while (!open.empty()) {
      const std::string name = std::move(open.back());
      open.pop_back();
      const cluster_file::Subject* const saved = Lookup(source.file->schemas->subjects, name);
      if (saved == nullptr || wanted.subjects.contains(name)) continue;
      cluster_file::Subject& subject = wanted.subjects[name] = *saved;
      // A restore that was killed can have left the mode IMPORT.
      const cluster_file::Subject* const here = Lookup(now.subjects, name);
      if (here != nullptr && here->settings.mode != client::SchemaMode::kImport)
        subject.settings = here->settings;
      for (const auto& [number, version] : saved->versions) {
        for (const auto& reference : version.schema.references) open.push_back(reference.subject);
      }
    }
  }
  return wanted;
}

cluster_file::Model ReadersOf(const std::vector<Source>& sources, const cluster_file::Model& now) {
  cluster_file::Model out;
  out.queues = std::map<std::string, cluster_file::Queue>();
  out.groups = std::map<std::string, cluster_file::Scope>();
  out.offsets = std::map<cluster_file::Reader, cluster_file::Positions>();
  for (const Source& source : sources) {
    AddQueuesOf(source, now, &out);
    AddOffsetsOf(source, now, &out);
  }
  for (const Source& source : sources) AddDeadLetterTopic(source, &out);
  return out;
}

cluster_file::Settings FormerDefaults(const Source& source, const cluster_file::Settings& cluster) {
  cluster_file::Settings former;
  for (const auto& [setting, value] : source.copy->keeping.values) {
    if (source.saved().settings.contains(setting)) continue;
    const std::string* const here = Lookup(cluster, "topic." + setting);
    if (here == nullptr || !KeepsAsMuch(setting, *here, value)) former[setting] = value;
  }
  return former;
}

bool DeletesAtOnce(const Copy& copy, int64_t log_bytes, std::string_view setting, int64_t limit,
                   TimestampMs now) {
  if (setting == "retention.bytes") return limit >= 0 && log_bytes > 0 && log_bytes >= limit;
  const auto loses = [&](const SavedPartition& each) {
    return each.oldest != kNoTimestamp && now.value() - each.oldest.value() + kAtOnceMs > limit;
  };
  return limit >= 0 && std::any_of(copy.partitions.begin(), copy.partitions.end(), loses);
}

}  // namespace catamaran::cli::backup
