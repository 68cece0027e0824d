#include "broker/service/schemas/schema_cache.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "metadata/image/schema_rules.h"

namespace catamaran::broker {
namespace {

// In bytes of text. A parsed schema takes about ten times as much.
constexpr size_t kCachedSchemasWeightMax = 4 << 20;
constexpr size_t kCachedSchemaWeightMin = 2 << 10;

// By name, so that the order in which a client lists them changes nothing.
std::map<std::string_view, int32_t> ReferencesByName(const metadata::StoredSchema& stored) {
  std::map<std::string_view, int32_t> ids;
  for (const metadata::SchemaReference& each : stored.references) ids.emplace(each.name, each.id);
  return ids;
}

using SchemasByName = std::map<std::string_view, metadata::SchemaRef>;

SchemasByName NearestDependencies(const metadata::SchemaState& state,
                                  const metadata::StoredSchema& stored) {
  SchemasByName nearest;
  std::vector<const metadata::StoredSchema*> queue = {&stored};
  size_t bytes = 0;
  for (size_t next = 0; next < queue.size(); ++next) {
    for (const auto& [name, id] : ReferencesByName(*queue[next])) {
      const metadata::SchemaRef target = metadata::SchemaWithId(state, id);
      if (target == nullptr || !nearest.emplace(name, target).second) continue;
      queue.push_back(target.get());
      bytes += target->text.size();
      if (bytes > schema::kDependencyBytesMax || nearest.size() > schema::kDependenciesMax) {
        return nearest;
      }
    }
  }
  return nearest;
}

// Moves what `referrer` needs from `left` to `ordered`, each after its own needs.
void AddDependencies(const metadata::StoredSchema& referrer, SchemasByName* left,
                     std::vector<schema::Dependency>* ordered) {
  for (const auto& [name, id] : ReferencesByName(referrer)) {
    const auto node = left->extract(name);
    if (node.empty()) continue;
    AddDependencies(*node.mapped(), left, ordered);
    ordered->push_back({std::string(name), node.mapped()->text});
  }
}

}  // namespace

schema::Source SourceOf(const metadata::SchemaState& state, const metadata::StoredSchema& stored) {
  schema::Source source = {
      .format = stored.format, .text = stored.text, .grammar = schema::Grammar::kStored};
  SchemasByName left = NearestDependencies(state, stored);
  AddDependencies(stored, &left, &source.dependencies);
  return source;
}

ParsedSchema SchemaCache::Peek(int32_t id) {
  MutexLock lock(&mu_);
  const auto it = recent_.find(id);
  return it == recent_.end() ? nullptr : it->second.parsed.value_or(nullptr);
}

absl::StatusOr<ParsedSchema> SchemaCache::Get(const metadata::SchemaState& state,
                                              const metadata::StoredSchema& stored) {
  {
    MutexLock lock(&mu_);
    const auto is_current = [&](const Entry& each) {
      return each.text_bytes == stored.text.size();
    };
    if (const auto it = recent_.find(stored.id); it != recent_.end()) {
      if (is_current(it->second)) return it->second.parsed;
      recent_.erase(it);
    }
    if (const auto node = older_.extract(stored.id); node && is_current(node.mapped())) {
      Keep(stored.id, node.mapped());
      return node.mapped().parsed;
    }
  }
  const schema::Source source = SourceOf(state, stored);
  Entry entry = {schema::Parse(source), std::max(source.text.size(), kCachedSchemaWeightMin),
                 source.text.size()};
  for (const schema::Dependency& each : source.dependencies) entry.weight += each.text.size();
  MutexLock lock(&mu_);
  Keep(stored.id, entry);
  return entry.parsed;
}

void SchemaCache::Keep(int32_t id, const Entry& entry) {
  if (recent_weight_ + entry.weight > kCachedSchemasWeightMax) {
    older_ = std::exchange(recent_, {});
    recent_weight_ = 0;
  }
  if (recent_.emplace(id, entry).second) recent_weight_ += entry.weight;
}

}  // namespace catamaran::broker
