// The plan for the schema registry. Stored records name schemas by id, so an id never changes.
#include <algorithm>

#include "client/cli/cluster_file/ownership.h"
#include "client/cli/cluster_file/plan.h"
#include "client/cli/cluster_file/refusal.h"
#include "client/cli/cluster_file/write.h"
#include "client/cli/registry/schema_text.h"

namespace catamaran::cli::cluster_file {
namespace {

class SchemaPlanner {
 public:
  SchemaPlanner(const Model& file, const Registry& now, Plan* plan)
      : model_(file), file_(*file.schemas), now_(now), plan_(plan) {}

  void Run() {
    const size_t first_step = plan_->steps.size();
    Index();
    if (!plan_->refusals.empty()) return;
    PlanAdditions();
    PlanSubjects();
    constexpr auto kLocked = client::SchemaMode::kReadOnlyOverride;
    // A team's file leaves the registry's settings alone, unless it has some.
    const bool keeps = model_.owns.has_value() && file_.settings == client::SchemaSettings();
    const bool locks = (keeps ? now_ : file_).settings.mode == kLocked;
    if (locks && now_.settings.mode == kLocked && plan_->steps.size() > first_step) {
      plan_->refusals.push_back(Impossible(
          file_.line, "The registry's mode READONLY_OVERRIDE allows no change of subjects."));
    }
    if (const int32_t last_id = std::max(file_.last_id, id_max_); last_id > now_.last_id) {
      plan_->steps.push_back({Stage::kRegistry,
                              ReserveIds{last_id},
                              {{Change::Verb::kChange,
                                "schemas",
                                "",
                                {Cat("last_id: ", now_.last_id, " -> ", last_id)}}},
                              {file_.line},
                              /*round=*/-1});
    }
    if (keeps || file_.settings == now_.settings) return;
    plan_->steps.push_back(SettingsStep(locks ? Stage::kLockRegistry : Stage::kRegistry, "",
                                        now_.settings, file_.settings, file_.line));
  }

 private:
  using Key = std::pair<std::string, int32_t>;  // a subject and a version
  // A schema with more is checked only when it is registered.
  static constexpr size_t kDependenciesMax = 1'000;

  static std::string NameOf(const Key& key) {
    return Cat("version ", key.second, " of ", Printable(key.first));
  }

  static bool IsSame(const client::Schema& a, const client::Schema& b) {
    return std::tie(a.format, a.text, a.references, a.metadata_json, a.rule_set_json) ==
           std::tie(b.format, b.text, b.references, b.metadata_json, b.rule_set_json);
  }

  static Step SettingsStep(Stage stage, const std::string& subject,
                           const client::SchemaSettings& from, const client::SchemaSettings& to,
                           const Line& line) {
    const std::string detail = Cat("settings: ", YamlLine(SchemaSettingsDocument(from)), " -> ",
                                   YamlLine(SchemaSettingsDocument(to)));
    return {stage,
            SetSchemaSettings{subject, to},
            {{Change::Verb::kChange, subject.empty() ? "schemas" : "subject", subject, {detail}}},
            {line}};
  }

  static client::SchemaSettings SettingsIn(const Registry& registry, const std::string& subject) {
    const Subject* const found = Lookup(registry.subjects, subject);
    return found != nullptr ? found->settings : client::SchemaSettings();
  }

  void Index() {
    std::map<int32_t, Key> by_id;
    for (const auto& [name, subject] : now_.subjects) {
      for (const auto& [number, version] : subject.versions) {
        here_[{name, number}] = all_[{name, number}] = &version;
        by_id.emplace(version.schema.id, Key(name, number));
      }
    }
    for (const auto& [name, subject] : file_.subjects) {
      for (const auto& [number, version] : subject.versions) {
        const Key key(name, number);
        const int32_t id = version.schema.id;
        id_max_ = std::max(id_max_, id);
        const Version& same_version = *all_.emplace(key, &version).first->second;
        if (same_version.schema.id != id) {
          Refuse(version, Cat("In the cluster, ", NameOf(key), " has the id ",
                              same_version.schema.id, ", not ", id, "."));
          continue;
        }
        const Key& same_id = by_id.emplace(id, key).first->second;
        if (!IsSame(all_.at(same_id)->schema, version.schema)) {
          Refuse(version, Cat("The id ", id, " belongs to another schema: ", NameOf(same_id),
                              here_.contains(same_id) ? " in the cluster." : " in the file."));
        }
        if (!here_.contains(key) || (same_version.deleted && !version.deleted)) {
          missing_[key] = &version;
        }
      }
    }
  }

  void Refuse(const Version& version, std::string_view message) {
    plan_->refusals.push_back(
        Impossible(version.line, message,
                   "Records name their schemas by id, so a version never changes. Add a new one "
                   "with catamaran schema register, and export again."));
  }

  // The round of each missing version is after those of its references.
  void PlanAdditions() {
    std::map<Key, std::vector<Key>> referrers;
    std::map<Key, size_t> awaited;
    std::vector<Key> ready;
    for (const auto& [key, version] : missing_) {
      for (const client::SchemaReference& each : version->schema.references) {
        const Key target(each.subject, each.version);
        if (here_.contains(target) && !missing_.contains(target)) continue;
        referrers[target].push_back(key);
        ++awaited[key];
      }
      if (!awaited.contains(key)) ready.push_back(key);
    }
    for (int64_t round = 0; !ready.empty(); ++round) {
      std::map<std::string, std::map<int32_t, Version>> by_subject;
      for (const Key& key : std::exchange(ready, {})) {
        CheckText(*missing_.at(key));
        by_subject[key.first][key.second] = *missing_.at(key);
        for (const Key& referrer : referrers[key]) {
          if (--awaited[referrer] == 0) ready.push_back(referrer);
        }
      }
      for (auto& [subject, versions] : by_subject) AddVersions(subject, std::move(versions), round);
    }
    for (const auto& [key, count] : awaited) {
      if (count == 0) continue;
      plan_->refusals.push_back(Impossible(
          missing_.at(key)->line,
          Cat("A reference of ", NameOf(key), " is missing, or the references form a circle.")));
    }
  }

  // Parses it as a broker would.
  void CheckText(const Version& version) {
    client::SchemaDescription description{version.schema};
    std::set<std::pair<std::string, Key>> seen;
    for (std::vector<const Version*> open = {&version}; !open.empty();) {
      const Version* const referrer = open.back();
      open.pop_back();
      for (const client::SchemaReference& each : referrer->schema.references) {
        const Key key(each.subject, each.version);
        if (!all_.contains(key) || seen.size() > kDependenciesMax) return;
        if (seen.emplace(each.name, key).second) open.push_back(all_.at(key));
      }
    }
    // A schema is younger than its references, so their ids are lower.
    std::multimap<int32_t, std::pair<std::string, std::string>> by_id;
    for (const auto& [name, key] : seen) {
      by_id.emplace(all_.at(key)->schema.id, std::pair(name, all_.at(key)->schema.text));
    }
    for (const auto& [id, dependency] : by_id) description.dependencies.push_back(dependency);
    const absl::Status parsed = ParseDescribed(description).status();
    if (!parsed.ok()) plan_->refusals.push_back(AtPlace(parsed, {version.line}, "schema"));
  }

  void AddVersions(const std::string& subject, std::map<int32_t, Version> versions, int64_t round) {
    Change change{Change::Verb::kCreate, "versions of subject", subject};
    for (const auto& [number, version] : versions) {
      change.details.push_back(
          Cat(number, " with id ", version.schema.id, version.deleted ? " (deleted)" : ""));
    }
    const Place place{versions.begin()->second.line};
    plan_->steps.push_back(
        {Stage::kSchemas,
         SetVersions{subject, SettingsIn(now_, subject).mode, std::move(versions)},
         {std::move(change)},
         place,
         round});
  }

  void PlanSubjects() {
    for (const auto& [name, wanted] : file_.subjects) {
      const client::SchemaSettings before = SettingsIn(now_, name);
      if (before == wanted.settings) continue;
      plan_->steps.push_back(
          SettingsStep(Stage::kSubjects, name, before, wanted.settings, wanted.line));
    }
    for (const auto& [name, subject] : now_.subjects) {
      if (!Owns(model_, "schemas", name)) continue;
      const Subject* const wanted = Lookup(file_.subjects, name);
      if (wanted == nullptr && subject.settings != client::SchemaSettings()) {
        Step reset = SettingsStep(Stage::kSubjects, name, subject.settings, {}, {});
        reset.changes[0].verb = Change::Verb::kDelete;
        reset.changes[0].kind = "settings of subject";
        plan_->AddDeletion(std::move(reset));
      }
      for (const auto& [number, version] : subject.versions) {
        const Version* const kept = wanted ? Lookup(wanted->versions, number) : nullptr;
        if (version.deleted || (kept != nullptr && !kept->deleted)) continue;
        // Not permanently, so records can still be decoded. The youngest first, for references.
        plan_->AddDeletion({Stage::kDeleteSchemas,
                            SetVersions{name, SettingsIn(file_, name).mode, {}, number},
                            {{Change::Verb::kDelete, "version", Cat(number, " of ", name)}},
                            {},
                            -(int64_t{version.schema.id} << 32) - number});
      }
    }
  }

  const Model& model_;
  const Registry& file_;
  const Registry& now_;
  Plan* const plan_;
  std::map<Key, const Version*> here_;
  std::map<Key, const Version*> all_;      // the cluster's, or else the file's
  std::map<Key, const Version*> missing_;  // the file's
  int32_t id_max_ = 0;                     // of the file's versions
};

}  // namespace

void PlanSchemas(const Model& file, const Registry& now, Plan* plan) {
  SchemaPlanner(file, now, plan).Run();
}

}  // namespace catamaran::cli::cluster_file
