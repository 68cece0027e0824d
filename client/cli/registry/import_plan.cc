#include "client/cli/registry/import_plan.h"

#include <map>
#include <set>
#include <utility>

#include "client/cli/failure.h"
#include "client/cli/registry/schema_text.h"
#include "client/cli/report/schema_report.h"
#include "client/cli/text.h"

namespace catamaran::cli {
namespace {

using VersionKey = std::pair<std::string, int32_t>;
using VersionIndex = std::map<VersionKey, const client::VersionedSchema*>;

// For a version or a reference.
template <class Named>
VersionKey VersionKeyOf(const Named& named) {
  return {named.subject, named.version};
}

std::string NameOfVersion(const client::VersionedSchema& each) {
  return VersionsText(each.version.subject, {each.version.version});
}

bool IsSameSchema(const client::Schema& a, const client::Schema& b) {
  return a.format == b.format && a.text == b.text && a.references == b.references;
}

absl::Status CheckNothingIsTaken(const std::vector<client::VersionedSchema>& source,
                                 const VersionIndex& here) {
  std::map<int32_t, const client::VersionedSchema*> by_id;
  for (const auto& [key, each] : here) by_id.emplace(each->schema.id, each);
  std::vector<std::string> conflicts;
  for (const client::VersionedSchema& each : source) {
    const auto same_id = by_id.find(each.schema.id);
    const auto same_version = here.find(VersionKeyOf(each.version));
    if (same_id != by_id.end() && !IsSameSchema(same_id->second->schema, each.schema)) {
      conflicts.push_back(
          Cat("Id ", each.schema.id, " is ", NameOfVersion(each),
              " in the source, but another schema here: ", NameOfVersion(*same_id->second), "."));
    } else if (same_version != here.end() && same_version->second->schema.id != each.schema.id) {
      conflicts.push_back(Cat("In the source, ", NameOfVersion(each), " has id ", each.schema.id,
                              ", but here it has id ", same_version->second->schema.id, "."));
    }
  }
  if (conflicts.empty()) return absl::OkStatus();
  const std::string count = Cat(" ", conflicts.size(), " versions have such a conflict.");
  return WithHint(
      MakeError(Reason::kSchemaConflict, Cat(conflicts.front(), conflicts.size() > 1 ? count : "",
                                             " Nothing was imported.")),
      "Stored records name their schemas by id, so an id can't change. Import into a cluster "
      "before anything else registers schemas there.");
}

// Indexes of `source`, without versions whose references are missing or form a cycle.
std::vector<size_t> ReferencedFirst(const std::vector<client::VersionedSchema>& source,
                                    const VersionIndex& here) {
  std::map<VersionKey, std::vector<size_t>> referrers;
  std::vector<size_t> awaited(source.size());
  std::set<std::pair<int32_t, size_t>> ready;  // by id, which is the order of their registration
  for (size_t i = 0; i < source.size(); ++i) {
    for (const client::SchemaReference& reference : source[i].schema.references) {
      referrers[VersionKeyOf(reference)].push_back(i);
      ++awaited[i];
    }
    if (awaited[i] == 0) ready.emplace(source[i].schema.id, i);
  }
  const auto release = [&](const VersionKey& key) {
    for (size_t i : std::exchange(referrers[key], {})) {
      if (--awaited[i] == 0) ready.emplace(source[i].schema.id, i);
    }
  };
  VersionIndex only_here = here;
  for (const client::VersionedSchema& each : source) only_here.erase(VersionKeyOf(each.version));
  for (const auto& [key, each] : only_here) release(key);
  std::vector<size_t> order;
  while (!ready.empty()) {
    order.push_back(ready.extract(ready.begin()).value().second);
    release(VersionKeyOf(source[order.back()].version));
  }
  return order;
}

}  // namespace

absl::StatusOr<std::vector<ImportStep>> PlanImport(std::vector<client::VersionedSchema> source,
                                                   const std::vector<client::VersionedSchema>& here,
                                                   std::vector<LeftOut>* left_out) {
  VersionIndex index;
  for (const client::VersionedSchema& each : here) index[VersionKeyOf(each.version)] = &each;
  CATAMARAN_RETURN_IF_ERROR(CheckNothingIsTaken(source, index));
  std::vector<ImportStep> steps;
  std::vector<bool> planned(source.size());
  for (size_t i : ReferencedFirst(source, index)) {
    planned[i] = true;
    ImportStep& step = steps.emplace_back(ImportStep{std::move(source[i])});
    const auto found = index.find(VersionKeyOf(step.source.version));
    if (found == index.end()) continue;
    step.here =
        found->second->version.deleted ? ImportStep::Here::kDeleted : ImportStep::Here::kLive;
    if (step.here == ImportStep::Here::kDeleted && !step.source.version.deleted) {
      left_out->push_back({LeftOut::Kind::kVersion, NameOfVersion(step.source),
                           "It was deleted here, and stays deleted."});
    }
  }
  for (size_t i = 0; i < source.size(); ++i) {
    if (planned[i]) continue;
    std::vector<std::string> references;
    for (const auto& each : source[i].schema.references) references.push_back(ReferenceText(each));
    left_out->push_back({LeftOut::Kind::kVersion, NameOfVersion(source[i]),
                         Cat("One of its references can't be copied: ",
                             PrintableCut(Join(references, ", "), 300), ".")});
  }
  return steps;
}

std::vector<client::SchemaVersion> PlanDeletions(const std::vector<ImportStep>& steps) {
  std::vector<client::SchemaVersion> deletions;
  std::set<VersionKey> needed;
  for (auto step = steps.rbegin(); step != steps.rend(); ++step) {
    const client::SchemaVersion& version = step->source.version;
    if (step->here == ImportStep::Here::kDeleted) continue;
    if (step->here == ImportStep::Here::kLive && version.deleted &&
        !needed.contains(VersionKeyOf(version))) {
      deletions.push_back(version);
      continue;
    }
    for (const auto& each : step->source.schema.references) needed.insert(VersionKeyOf(each));
  }
  return deletions;
}

client::SchemaSettings SettingsAfterImport(client::SchemaSettings here,
                                           const client::SchemaSettings& source) {
  if (source.compatibility != client::SchemaCompatibility::kUnset) {
    here.compatibility = source.compatibility;
  }
  if (source.mode != client::SchemaMode::kUnset || here.mode == client::SchemaMode::kImport) {
    here.mode = source.mode;
  }
  if (source.normalize.has_value()) here.normalize = source.normalize;
  if (source.lenient.has_value()) here.lenient = source.lenient;
  if (source.validate_new.has_value()) here.validate_new = source.validate_new;
  return here;
}

}  // namespace catamaran::cli
