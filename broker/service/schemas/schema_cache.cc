#include "broker/service/schemas/schema_cache.h"

#include <algorithm>
#include <set>
#include <string_view>
#include <utility>

#include "metadata/image/schema_rules.h"

namespace catamaran::broker {
namespace {

// In bytes of text. A parsed schema takes about ten times as much.
constexpr size_t kCachedSchemasWeightMax = 4 << 20;
constexpr size_t kCachedSchemaWeightMin = 2 << 10;

struct DependencyWalk {
  void Add(const metadata::StoredSchema& referrer) {
    for (const metadata::SchemaReference& reference : referrer.references) {
      if (bytes > schema::kDependencyBytesMax || names.size() > schema::kDependenciesMax) return;
      const metadata::SchemaRef target = metadata::SchemaWithId(state, reference.id);
      if (target == nullptr || !names.insert(reference.name).second) continue;
      bytes += target->text.size();
      Add(*target);
      found.push_back({reference.name, target->text});
    }
  }

  const metadata::SchemaState& state;
  std::set<std::string_view> names;
  size_t bytes = 0;
  std::vector<schema::Dependency> found;
};

}  // namespace

schema::Source SourceOf(const metadata::SchemaState& state, const metadata::StoredSchema& stored) {
  DependencyWalk walk = {state};
  walk.Add(stored);
  return {stored.format, stored.text, std::move(walk.found)};
}

absl::StatusOr<ParsedSchema> SchemaCache::Get(const metadata::SchemaState& state,
                                              const metadata::StoredSchema& stored) {
  {
    MutexLock lock(&mu_);
    if (const auto it = recent_.find(stored.id); it != recent_.end()) return it->second.parsed;
    if (const auto node = older_.extract(stored.id)) {
      Keep(stored.id, node.mapped());
      return node.mapped().parsed;
    }
  }
  const schema::Source source = SourceOf(state, stored);
  Entry entry = {schema::Parse(source), std::max(source.text.size(), kCachedSchemaWeightMin)};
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
