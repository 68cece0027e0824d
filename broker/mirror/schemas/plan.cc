#include "broker/mirror/schemas/plan.h"

#include "absl/algorithm/container.h"
#include "base/text.h"
#include "broker/service/schemas/drafts.h"
#include "metadata/image/schema_rules.h"

namespace catamaran::broker::mirror {
namespace {

using metadata::MetadataImage;
using metadata::SchemaMode;
using metadata::SchemaState;
using metadata::UpdateSchemaSettingsCommand;

constexpr size_t kSchemaSentencesMax = 20;

void AddSentence(const std::string& subject, std::string_view text, std::vector<std::string>* all) {
  if (all->size() == kSchemaSentencesMax) all->push_back("More schemas are affected.");
  if (all->size() < kSchemaSentencesMax)
    all->push_back(
        Cat("Schemas of ", metadata::SubjectInWords(subject), ": ", Shown(text.substr(0, 500))));
}

bool IsSameSchema(const metadata::StoredSchema& here, SchemaDraft draft,
                  const MetadataImage& image) {
  const auto parts = [](const auto& one) {
    return std::tie(one.format, one.text, one.metadata, one.rule_set);
  };
  const auto is_same = [](const auto& a, const auto& b) {
    return a.name == b.name && a.subject == b.subject && a.version == b.version;
  };
  if (parts(here) == parts(draft.schema) &&
      absl::c_equal(here.references, draft.schema.references, is_same))
    return true;
  return CompleteDraft(image, /*with_deleted=*/true, &draft).ok() &&
         draft.schema.fingerprint == here.fingerprint;
}

std::string ConflictOf(const std::string& name, const SourceSubject& subject,
                       const MetadataImage& image) {
  for (const auto& [version, stored] : subject.versions) {
    const metadata::SchemaRef same_id = image.schemas().schemas.Get(stored.id);
    if (same_id != nullptr && !IsSameSchema(*same_id, {name, version, stored}, image))
      return Cat("Version ", version, " has id ", stored.id,
                 " at the source, and that id is another schema here. Readers would decode its "
                 "records wrongly. Leave the subject and its topics out, or mirror into a cluster "
                 "that hasn't used the id.");
    const auto here = image.schemas().versions.Get({name, version});
    if (here != nullptr && here->id != stored.id)
      return Cat("Version ", version, " has id ", stored.id, " at the source, and id ", here->id,
                 " here. Leave the subject out, or delete the version here permanently if no "
                 "record needs it.");
  }
  return "";
}

// Y4 in README.md. A `last_id` far above doesn't raise it, since that can be the source's own leap.
void PlanReservation(const SourceRegistry& source, const SchemaState& state, SchemaPlan* plan) {
  const int32_t reserved = OwnSettings(state, "").last_reserved_id;
  const int32_t last = std::max(source.id_max, source.last_id);
  const int32_t wanted = last + std::min(kSchemaIdLeap, (INT32_MAX - last) / 2);
  const bool is_near =
      reserved - source.id_max < kSchemaIdLeap / 2 || std::abs(reserved - last) < kSchemaIdLeap / 2;
  if (is_near && reserved < wanted)
    plan->steps.push_back({"", UpdateSchemaSettingsCommand{{.last_reserved_id = wanted}}});
}

void PlanSettings(const std::string& name, metadata::SchemaSettings wanted,
                  const SchemaState& state, SchemaPlan* plan) {
  metadata::SchemaSettings here = OwnSettings(state, name);
  const bool is_held = std::exchange(here.mode, SchemaMode::kImport) == SchemaMode::kImport;
  here.owner.clear();
  wanted.subject = name;
  wanted.mode = SchemaMode::kImport;
  if (is_held && here == wanted) return;
  plan->steps.push_back(
      {name, UpdateSchemaSettingsCommand{.set = wanted, .reset_compatibility = true, .force = true},
       here == wanted ? "" : "The settings differ."});
}

// Their references would lead to other schemas here, also by way of one that is the same.
void FailReferrers(const SourceRegistry& source, SchemaPlan* plan) {
  std::map<std::string, std::set<std::string>> referrers;
  for (const auto& [name, subject] : source.subjects) {
    for (const auto& [version, stored] : subject.versions) {
      for (const auto& reference : stored.references) referrers[reference.subject].insert(name);
    }
  }
  for (std::deque<std::string> failed(plan->failed.begin(), plan->failed.end()); !failed.empty();
       failed.pop_front()) {
    for (const std::string& name : referrers[failed.front()]) {
      if (!plan->failed.contains(name)) failed.push_back(name);
      plan->Fail(name, Cat("It refers to ", metadata::SubjectInWords(failed.front()),
                           ", which can't be copied. To leave that out, leave this one out, too."));
    }
  }
}

// By id, which mostly puts a schema after those that it refers to. Deletions go the other way.
using OrderedSteps = std::multimap<int64_t, SchemaStep>;

void PlanVersions(const std::string& name, const SourceSubject& subject, const SchemaState& state,
                  OrderedSteps* steps, SchemaPlan* plan) {
  for (const auto& [version, stored] : subject.versions) {
    const auto here = state.versions.Get({name, version});
    const bool is_live = subject.live.contains(Cat(version));
    if (here == nullptr || (here->deleted && is_live))
      steps->insert({stored.id,
                     {name, SchemaDraft{name, version, stored},
                      Cat("Version ", version, " is missing here.")}});
    if (!is_live && (here == nullptr || !here->deleted))
      steps->insert({INT64_MAX - stored.id,
                     {name, metadata::DeleteSchemasCommand{name, {version}},
                      Cat("Version ", version, " is deleted only at the source.")}});
  }
  for (const metadata::SubjectVersion* here : VersionsOf(state, name, /*with_deleted=*/false)) {
    if (!subject.versions.contains(here->version))
      plan->Note(name, Cat("Version ", here->version, " exists only here."));
  }
}

// The selected subjects that have settings, as each copied one has, and all that they refer to.
std::set<std::string> HeldBy(const metadata::Mirror& mirror, const SchemaState& state) {
  const NameChoice choice = SubjectsOf(mirror);
  std::vector<std::string> queue;
  for (const auto& [settings, ref] : state.settings) {
    if (!settings.subject.empty() && choice.Matches(settings.subject))
      queue.push_back(settings.subject);
  }
  std::set<std::string> held(queue.begin(), queue.end());
  for (size_t next = 0; next < queue.size(); ++next) {
    for (const auto* version : VersionsOf(state, queue[next], /*with_deleted=*/true)) {
      const metadata::SchemaRef stored = state.schemas.Get(version->id);
      for (const metadata::SchemaReference& each : stored->references) {
        if (held.insert(each.subject).second) queue.push_back(each.subject);
      }
    }
  }
  return held;
}

// The subjects in the mode IMPORT that neither `after` nor a mirror other than `name` holds.
std::set<std::string> Unheld(const std::string& name, const metadata::Mirror& after,
                             const MetadataImage& image) {
  std::set<std::string> held = HeldBy(after, image.schemas()), unheld;
  for (const auto& [other, mirror] : image.mirrors()) {
    if (other != name && !mirror.is_promoted) held.merge(HeldBy(mirror, image.schemas()));
  }
  for (const auto& [settings, ref] : image.schemas().settings) {
    if (settings.mode == SchemaMode::kImport && !held.contains(settings.subject))
      unheld.insert(settings.subject);
  }
  return unheld;
}

}  // namespace

void SchemaPlan::Fail(const std::string& subject, std::string_view why) {
  if (failed.insert(subject).second) AddSentence(subject, why, &outcome.problems);
}

void SchemaPlan::Note(const std::string& subject, std::string_view what) {
  AddSentence(subject, what, &outcome.notes);
}

NameChoice SubjectsOf(const metadata::Mirror& mirror) {
  return NameChoice::Of(SourceResource::kSubject, mirror.subjects).value_or(NameChoice());
}

metadata::Command ReleaseOf(const std::string& subject) {
  return UpdateSchemaSettingsCommand{.set = {subject}, .reset_mode = true};
}

SchemaPlan PlanCopy(const SourceRegistry& source, const MetadataImage& image) {
  SchemaPlan plan;
  PlanReservation(source, image.schemas(), &plan);
  for (const auto& [name, subject] : source.subjects) {
    const std::string conflict = ConflictOf(name, subject, image);
    plan.outcome.has_conflict |= !conflict.empty();
    if (!conflict.empty()) plan.Fail(name, conflict);
    if (!subject.problem.empty()) plan.Fail(name, subject.problem);
  }
  FailReferrers(source, &plan);
  OrderedSteps ordered;
  for (const auto& [name, subject] : source.subjects) {
    if (plan.failed.contains(name)) continue;
    PlanSettings(name, subject.settings, image.schemas(), &plan);
    PlanVersions(name, subject, image.schemas(), &ordered, &plan);
  }
  for (auto& [place, step] : ordered) plan.steps.push_back(std::move(step));
  return plan;
}

SchemaPlan PlanPromoted(const metadata::Mirror& mirror, const MetadataImage& image) {
  SchemaPlan plan;
  PlanReservation({}, image.schemas(), &plan);  // if no pass has ever read the source
  const std::set<std::string> own = HeldBy(mirror, image.schemas());
  for (const std::string& subject : Unheld(mirror.name, {}, image)) {
    if (own.contains(subject)) {
      plan.steps.push_back({subject, ReleaseOf(subject), "The mode is still IMPORT."});
    } else {
      plan.Note(subject, "The mode stays IMPORT. 'catamaran schema settings' changes it.");
    }
  }
  return plan;
}

std::vector<metadata::Command> PlanRelease(const metadata::Mirror& before,
                                           const metadata::Mirror& after,
                                           const MetadataImage& image) {
  std::vector<metadata::Command> commands;
  if (before.subjects == after.subjects) return commands;
  const std::set<std::string> own = HeldBy(before, image.schemas());
  for (const std::string& subject : Unheld(before.name, after, image)) {
    if (own.contains(subject)) commands.push_back(ReleaseOf(subject));
  }
  return commands;
}

}  // namespace catamaran::broker::mirror
