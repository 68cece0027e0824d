#include "broker/mirror/restore/subjects.h"

#include "base/error.h"
#include "base/text.h"
#include "broker/mirror/schemas/plan.h"
#include "metadata/image/schema_rules.h"
#include "metadata/image/topic_config.h"

namespace catamaran::broker::mirror {
namespace {

using metadata::SchemaState;
using metadata::SubjectVersion;
using metadata::VersionList;

absl::Status SchemasRefused(std::string_view why) {
  return MakeError(
      Reason::kInvalidArgument,
      Cat(why, " Nothing was changed. To restore only the records, pass --skip-schemas."));
}

// A subject is TOPIC-key, TOPIC-value, TOPIC-RECORD or RECORD, and a record's name has no '-'.
std::set<std::string> SubjectsOfTopic(const std::string& topic, const SchemaState& stored,
                                      const SchemaState& here, RestorePlan* plan) {
  const metadata::TopicConfig config = metadata::EffectiveTopicConfig(plan->creation.set);
  constexpr auto kByRecord = metadata::SchemaDemand::Strategy::kRecord;
  const bool takes_records =
      config.key_schema.strategy == kByRecord || config.value_schema.strategy == kByRecord;
  std::set<std::string> subjects;
  for (const auto& [version, ref] : stored.versions) {
    const size_t dash = version.subject.rfind('-');
    if (dash == std::string::npos ? takes_records : version.subject.substr(0, dash) == topic)
      subjects.insert(version.subject);
  }
  for (std::deque<std::string> open(subjects.begin(), subjects.end()); !open.empty();
       open.pop_front()) {
    for (const SubjectVersion* version : VersionsOf(stored, open.front(), /*with_deleted=*/true)) {
      const metadata::SchemaRef schema = stored.schemas.Get(version->id);
      for (const metadata::SchemaReference& each : schema->references) {
        if (subjects.insert(each.subject).second) open.push_back(each.subject);
      }
    }
  }
  for (const auto& [version, ref] : stored.versions) {
    if (version.subject.find('-') == std::string::npos && !subjects.contains(version.subject) &&
        SchemaWithId(here, version.id) == nullptr)
      plan->notes.Add(
          "Subjects that are named after a record are left out. If the topic uses them, restore it "
          "with --set schema.strategy.value=record.");
  }
  return subjects;
}

absl::StatusOr<bool> IsMissing(const SubjectVersion& version, const SchemaState& stored,
                               const SchemaState& here) {
  const std::string had = Cat("Version ", version.version, " of ",
                              metadata::SubjectInWords(version.subject), " had id ", version.id);
  const metadata::SchemaRef same_id = here.schemas.Get(version.id);
  if (same_id != nullptr && same_id->fingerprint != stored.schemas.Get(version.id)->fingerprint)
    return SchemasRefused(had +
                          ", which is another schema here. Readers would decode its records "
                          "wrongly, so use a cluster that hasn't given out the id.");
  const auto same_version = here.versions.Get({version.subject, version.version});
  if (same_version != nullptr && same_version->id != version.id)
    return SchemasRefused(Cat(had, ", and has id ", same_version->id,
                              " here. Delete it permanently here if no record needs it."));
  if (same_version == nullptr)
    CATAMARAN_RETURN_IF_ERROR(CheckSubjectWritable(here, version.subject));
  return same_version == nullptr;
}

// Each after those that it refers to.
VersionList InOrderOfUse(const VersionList& versions, const SchemaState& stored) {
  std::set<const SubjectVersion*> unseen(versions.begin(), versions.end());
  std::vector<std::pair<const SubjectVersion*, bool>> stack;
  for (auto it = versions.rbegin(); it != versions.rend(); ++it) stack.emplace_back(*it, false);
  VersionList ordered;
  while (!stack.empty()) {
    const auto [version, is_ready] = stack.back();
    stack.pop_back();
    if (is_ready) ordered.push_back(version);
    if (unseen.erase(version) == 0) continue;
    stack.emplace_back(version, true);
    const metadata::SchemaRef schema = stored.schemas.Get(version->id);
    for (const metadata::SchemaReference& each : schema->references)
      stack.emplace_back(stored.versions.Get({each.subject, each.version}).get(), false);
  }
  return ordered;
}

void PlanRegistrations(const VersionList& versions, const SchemaState& stored, RestorePlan* plan) {
  for (const SubjectVersion* each : versions) {
    metadata::RegisterSchemaCommand command{.subject = each->subject,
                                            .version = each->version,
                                            .schema = *stored.schemas.Get(each->id),
                                            .registered_at_ms = each->registered_at_ms,
                                            .is_restored = true};
    command.schema.owner.clear();
    plan->schemas.push_back(std::move(command));
  }
  for (auto it = versions.rbegin(); it != versions.rend(); ++it) {
    if ((*it)->deleted)
      plan->schemas.push_back(metadata::DeleteSchemasCommand{(*it)->subject, {(*it)->version}});
  }
  if (!versions.empty())
    plan->notes.Add(Cat("Schema versions that come back with their ids: ", versions.size(), "."));
}

// The leap covers the ids that the other cluster gave out after its last catalog.
void ReserveStoredIds(int32_t last, const SchemaState& here, RestorePlan* plan) {
  const int32_t wanted = last + std::min(kSchemaIdLeap, (INT32_MAX - last) / 2);
  if (LastSchemaId(here) >= wanted) return;
  plan->schemas.push_back(metadata::UpdateSchemaSettingsCommand{{.last_reserved_id = wanted}});
  plan->notes.Add(
      Cat("New schemas get ids above ", wanted, ", which the other cluster's records don't use."));
}

}  // namespace

absl::Status PlanSubjects(const tier::Inventory& inventory, const metadata::MetadataImage& image,
                          RestorePlan* plan) {
  const tier::StoredTopic& topic = inventory.topics.front();
  const SchemaState& here = image.schemas();
  const std::shared_ptr<const SchemaState> stored = tier::SchemasOf(inventory.catalog);
  if (stored == nullptr) return SchemasRefused("The catalog's schemas can't be read.");
  if (topic.folder.cluster != image.cluster_id().uuid) {
    ReserveStoredIds(inventory.last_schema_id, here, plan);
    plan->notes.Add("Schemas that were registered after the topic's last catalog don't come back.");
  }
  VersionList missing;
  for (const std::string& subject : SubjectsOfTopic(topic.name, *stored, here, plan)) {
    for (const SubjectVersion* version : VersionsOf(*stored, subject, /*with_deleted=*/true)) {
      CATAMARAN_ASSIGN_OR_RETURN(const bool is_missing, IsMissing(*version, *stored, here));
      if (is_missing) missing.push_back(version);
    }
    metadata::SchemaSettings settings = OwnSettings(*stored, subject);
    settings.mode = metadata::SchemaMode::kUnset;
    settings.owner.clear();
    if (!settings.empty() && OwnSettings(here, subject).empty() &&
        VersionsOf(here, subject, /*with_deleted=*/true).empty())
      plan->schemas.push_back(metadata::UpdateSchemaSettingsCommand{settings});
  }
  PlanRegistrations(InOrderOfUse(missing, *stored), *stored, plan);
  return absl::OkStatus();
}

}  // namespace catamaran::broker::mirror
