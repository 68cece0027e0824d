#include "client/cli/registry/importer.h"

#include <set>

#include "client/cli/registry/schema_text.h"
#include "client/cli/report/schema_report.h"
#include "client/cli/text.h"

namespace catamaran::cli {

absl::Status Importer::Plan(SourceContent source) {
  left_out_ = std::move(source.left_out);
  subjects_ = std::ssize(source.subjects);
  CATAMARAN_ASSIGN_OR_RETURN(const auto here, registry_->ListSchemas(/*include_deleted=*/true));
  CATAMARAN_ASSIGN_OR_RETURN(steps_, PlanImport(std::move(source.versions), here, &left_out_));
  std::set<std::string> unfinished;
  for (size_t i = 0; i < steps_.size(); ++i) {
    const client::SchemaVersion& version = steps_[i].source.version;
    step_of_[{version.subject, version.version}] = i;
    if (steps_[i].here != ImportStep::Here::kMissing) ++present_;
    if (!steps_[i].is_done()) unfinished.insert(version.subject);
  }
  for (const auto& [subject, settings] : source.subjects) {
    CATAMARAN_ASSIGN_OR_RETURN(const auto now, registry_->DescribeSettings(subject));
    const client::SchemaSettings after = SettingsAfterImport(now.own, settings);
    if (after != now.own || unfinished.contains(subject)) changed_subjects_[subject] = after;
  }
  CATAMARAN_ASSIGN_OR_RETURN(const auto now, registry_->DescribeSettings(""));
  if (SettingsAfterImport(now.effective, source.registry) != now.effective) {
    changed_registry_ = SettingsAfterImport(now.own, source.registry);
  }
  last_id_ = source.last_id;
  if (last_id_ == 0) return absl::OkStatus();
  ids_ = last_id_ <= now.own.last_reserved_id ? Ids::kReserved : Ids::kFree;
  return absl::OkStatus();
}

absl::Status Importer::Run() {
  absl::Status status = ReserveIds();
  if (status.ok()) status = BeginImportMode();
  if (status.ok() && !Interrupted()) {
    status = CopyVersions();
    // Otherwise a deleted version could stay the latest one.
    status.Update(DeleteVersions());
  }
  status.Update(EndImportMode());
  // Last, since READONLY_OVERRIDE would keep an unfinished import from being repeated.
  if (!status.ok() || Interrupted()) changed_registry_.reset();
  if (!changed_registry_.has_value()) return status;
  status = Alter("", {.set = *changed_registry_, .reset_mode = true});
  if (!status.ok()) changed_registry_.reset();
  return status;
}

absl::Status Importer::Alter(const std::string& subject,
                             const client::SchemaSettingsChange& change) {
  if (dry_run_) return absl::OkStatus();
  return registry_->AlterSettings(subject, change).status();
}

absl::Status Importer::ReserveIds() {
  if (ids_ != Ids::kFree || dry_run_) return absl::OkStatus();
  const absl::Status status = Alter("", {.set = {.last_reserved_id = last_id_}});
  if (status.ok()) ids_ = Ids::kReserved;
  return status;
}

absl::Status Importer::BeginImportMode() {
  for (const auto& [subject, settings] : changed_subjects_) {
    if (Interrupted()) break;
    console_->Progress(Cat("Preparing ", Printable(subject)));
    const absl::Status status =
        Alter(subject, {.set = {.mode = client::SchemaMode::kImport}, .force = true});
    if (status.ok() || OutcomeOf(status) == catamaran::Outcome::kUnknown) {
      importing_.push_back(subject);
    }
    CATAMARAN_RETURN_IF_ERROR(status);
  }
  return absl::OkStatus();
}

absl::Status Importer::CopyVersions() {
  for (ImportStep& step : steps_) {
    if (Interrupted()) break;
    if (step.here != ImportStep::Here::kMissing) continue;
    const client::SchemaVersion& version = step.source.version;
    const std::string name = VersionsText(version.subject, {version.version});
    console_->Progress(Cat("Copying ", name));
    const absl::Status status = Copy(step.source);
    if (status.ok()) {
      step.here = ImportStep::Here::kLive;
      ++copied_;
      continue;
    }
    // One schema that can't be stored doesn't hold up the others.
    if (!absl::IsInvalidArgument(status) && ReasonOf(status) != Reason::kUnknownSchema) {
      return status;
    }
    left_out_.push_back({LeftOut::Kind::kVersion, name, Printable(FromAbsl(status.message()))});
  }
  return absl::OkStatus();
}

absl::Status Importer::Copy(const client::VersionedSchema& source) {
  const client::SchemaVersion& wanted = source.version;
  if (dry_run_) return Rehearse(source.schema);
  CATAMARAN_ASSIGN_OR_RETURN(const client::Registration registration,
                             registry_->RegisterSchema(wanted.subject, source.schema,
                                                       /*normalize=*/false, wanted.version));
  const client::SchemaVersion& stored = registration.stored.version;
  if (stored.id == wanted.id && stored.version == wanted.version) return absl::OkStatus();
  return MakeError(Reason::kInvalidSchema, Cat("The subject already has this schema as version ",
                                               stored.version, ", with id ", stored.id, "."));
}

// Parses the schema as a broker would.
absl::Status Importer::Rehearse(const client::Schema& schema) const {
  std::set<std::pair<size_t, std::string>> used;  // steps, and the names that they're used by
  std::vector<const client::Schema*> open = {&schema};
  while (!open.empty()) {
    const client::Schema& referrer = *open.back();
    open.pop_back();
    for (const client::SchemaReference& reference : referrer.references) {
      const auto found = step_of_.find({reference.subject, reference.version});
      if (found == step_of_.end()) return absl::OkStatus();  // only this registry has its text
      const ImportStep& step = steps_[found->second];
      if (step.here == ImportStep::Here::kMissing) {
        return MakeError(Reason::kUnknownSchema,
                         Cat("Its reference ", ReferenceText(reference), " is left out."));
      }
      if (used.emplace(found->second, reference.name).second) open.push_back(&step.source.schema);
    }
  }
  client::SchemaDescription description{schema};
  for (const auto& [step, name] : used) {
    description.dependencies.emplace_back(name, steps_[step].source.schema.text);
  }
  return ParseDescribed(description).status();
}

absl::Status Importer::DeleteVersions() {
  for (const client::SchemaVersion& version : PlanDeletions(steps_)) {
    if (!dry_run_) {
      CATAMARAN_RETURN_IF_ERROR(
          registry_->DeleteSchemas(version.subject, version.version).status());
    }
    ++deleted_;
  }
  return absl::OkStatus();
}

absl::Status Importer::EndImportMode() {
  for (; !importing_.empty(); importing_.pop_back()) {
    const std::string& subject = importing_.back();
    console_->Progress(Cat("Finishing ", Printable(subject)));
    const absl::Status status =
        Alter(subject, {.set = changed_subjects_.at(subject), .reset_mode = true});
    if (status.ok()) continue;
    console_->Warn(Cat(Plural(std::ssize(importing_), "subject"),
                       " might still be in the mode IMPORT, which refuses the registrations of "
                       "producers. Repeat the command to end it."));
    return status;
  }
  return absl::OkStatus();
}

Report Importer::MakeReport() const {
  constexpr const char* kKinds[] = {"context", "setting", "subject", "version"};
  Value::Array left_out;
  for (const LeftOut& each : left_out_) {
    left_out.push_back(Members({{"kind", kKinds[static_cast<size_t>(each.kind)]},
                                {"what", each.what},
                                {"why", each.why}}));
  }
  const bool reserves = ids_ != Ids::kNone;
  Report report{Members({{"dry_run", dry_run_},
                         {"subjects", subjects_},
                         {"versions_copied", copied_},
                         {"versions_present", present_},
                         {"versions_deleted", deleted_},
                         {"registry_settings_changed", changed_registry_.has_value()},
                         {"left_out", std::move(left_out)},
                         {"last_reserved_id", reserves ? Value(last_id_) : Value()}})};
  for (const auto& [subject, settings] : changed_subjects_) report.names.push_back(subject);
  report.table = Cat("The source has ", Plural(subjects_, "subject"), ". ",
                     dry_run_ ? "Would copy " : "Copied ", Plural(copied_, "version"));
  if (deleted_ > 0) {
    report.table += Cat(dry_run_ ? ", and mark " : ", and marked ", deleted_, " as deleted");
  }
  if (present_ > 0) report.table += Cat(". Already here: ", Plural(present_, "version"));
  report.table += ".\n";
  if (reserves) {
    report.table += Cat(ids_ == Ids::kFree ? "Would reserve" : "Reserved", " the ids up to ",
                        last_id_, ", so that no new schema gets one of them.\n");
  }
  if (changed_registry_.has_value()) {
    const std::string mode = WordOf(changed_registry_->mode);
    report.table += Cat(dry_run_ ? "Would copy" : "Copied", " the registry's settings.",
                        mode.starts_with("READONLY")
                            ? Cat(" Its mode is ", mode,
                                  ": 'catamaran schema settings --mode READWRITE' allows changes.")
                            : "",
                        "\n");
  }
  report.next = dry_run_ ? kRepeatForReal : "catamaran schema list";
  return report;
}

}  // namespace catamaran::cli
