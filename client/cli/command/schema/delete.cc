#include <set>

#include "client/cli/command/schema/schema_command.h"

namespace catamaran::cli {

class SchemaDelete : public SchemaCommand {
  void Define(Flags& flags) override {
    flags.Help(
        "Delete a subject, or one of its versions. Records with its schemas can still be decoded, "
        "until it is also deleted with --permanent. To undo a deletion, register the schema again: "
        "it gets the same id and a new version",
        "  catamaran schema delete cars-value --version 2\n"
        "  catamaran schema delete cars-value --yes\n"
        "  catamaran schema delete cars-value --permanent");
    DefineSubject(flags);
    DefineVersion(flags, "--version", &version_, "Only this version. Default: all");
    flags.Switch("--permanent", &permanent_,
                 "Remove versions that were deleted before. Records with a schema that no subject "
                 "has any more can't be decoded");
    flags.Yes(&yes_);
    flags.DryRun(&dry_run_);
  }

  Outcome Run() override {
    CATAMARAN_ASSIGN_OR_RETURN(std::vector<int32_t> versions, LookUp());
    const char* how = permanent_ ? " permanently" : "";
    std::string loss;
    if (dry_run_ || asks()) {
      CATAMARAN_ASSIGN_OR_RETURN(const auto all, registry_->ListSchemas(permanent_));
      CATAMARAN_RETURN_IF_ERROR(CheckNotReferenced(all, versions));
      if (permanent_) loss = DescribeLoss(all, versions);
    }
    if (dry_run_ && !loss.empty()) console_->Warn(loss);
    CATAMARAN_RETURN_IF_ERROR(Confirm(
        Cat(loss, loss.empty() ? "" : " ", "Delete ", VersionsText(subject_, versions), how, "?"),
        "deleted"));
    if (!dry_run_) {
      // By its number, since another version can be the latest after the question.
      CATAMARAN_ASSIGN_OR_RETURN(
          versions,
          registry_->DeleteSchemas(subject_, version_ == 0 ? 0 : versions.front(), permanent_));
    }
    return Show({.document = Members({{"subject", subject_},
                                      {"versions", versions},
                                      {"permanent", permanent_},
                                      {"outcome", dry_run_ ? "would_be_deleted" : "deleted"}}),
                 .names = {subject_},
                 .table = Cat(dry_run_ ? "Would delete " : "Deleted ",
                              VersionsText(subject_, versions), how, ".\n"),
                 .next = dry_run_ ? kRepeatForReal : ""});
  }

  // The versions that would be deleted: at least one.
  absl::StatusOr<std::vector<int32_t>> LookUp() {
    CATAMARAN_ASSIGN_OR_RETURN(const client::SubjectDescription subject,
                               registry_->DescribeSubject(subject_, permanent_));
    const client::SchemaMode mode = subject.settings.mode;
    if (mode == client::SchemaMode::kReadOnly || mode == client::SchemaMode::kReadOnlyOverride) {
      return MakeError(Reason::kSchemaConflict,
                       Cat("The mode of subject '", subject_, "' is ", WordOf(mode),
                           ". Change it with 'catamaran schema settings'."));
    }
    std::vector<int32_t> versions;
    for (const client::SchemaVersion& each : subject.versions) {
      const bool is_latest =
          version_ == client::kLatestVersion && &each == &subject.versions.back();
      if (version_ != 0 && version_ != each.version && !is_latest) continue;
      if (permanent_ && !each.deleted) {
        return WithHint(
            MakeError(Reason::kSchemaConflict,
                      Cat("Nothing was deleted: ", VersionsText(subject_, {each.version}),
                          " must be deleted before it can be deleted permanently.")),
            "Run the command without --permanent first.");
      }
      versions.push_back(each.version);
    }
    if (!versions.empty()) return versions;
    return MakeError(Reason::kUnknownSchema,
                     Cat("Subject ", Printable(subject_), " has no version ", version_,
                         permanent_ ? "." : ", or it is already deleted."));
  }

  bool Goes(const std::string& subject, int32_t version,
            const std::vector<int32_t>& versions) const {
    return subject == subject_ && std::binary_search(versions.begin(), versions.end(), version);
  }

  // The broker's rule and words, since it has no dry run.
  absl::Status CheckNotReferenced(const std::vector<client::VersionedSchema>& all,
                                  const std::vector<int32_t>& versions) const {
    for (const auto& [referrer, schema] : all) {
      if (Goes(referrer.subject, referrer.version, versions)) continue;
      for (const client::SchemaReference& reference : schema.references) {
        if (!Goes(reference.subject, reference.version, versions)) continue;
        return MakeError(Reason::kSchemaConflict,
                         Cat("Version ", referrer.version, " of subject '", referrer.subject,
                             "' refers to version ", reference.version, " of subject '", subject_,
                             "'. Delete that one", permanent_ ? " permanently" : "", " first."));
      }
    }
    return absl::OkStatus();
  }

  // Names the ids that no other version has. Empty: there are none.
  std::string DescribeLoss(const std::vector<client::VersionedSchema>& all,
                           const std::vector<int32_t>& versions) const {
    std::set<int32_t> going, staying;
    for (const client::VersionedSchema& each : all) {
      const client::SchemaVersion& use = each.version;
      (Goes(use.subject, use.version, versions) ? going : staying).insert(use.id);
    }
    std::vector<std::string> lost;
    for (const int32_t id : going) {
      if (!staying.contains(id)) lost.push_back(Cat(id));
    }
    if (lost.empty()) return "";
    if (lost.size() > kListedIdsMax) {
      lost[kListedIdsMax] = Cat("and ", lost.size() - kListedIdsMax, " more");
      lost.resize(kListedIdsMax + 1);
    }
    return Cat("This removes the schema ", lost.size() == 1 ? "id " : "ids ", Join(lost, ", "),
               ". Records with ", lost.size() == 1 ? "this id" : "these ids",
               " can't be decoded afterwards.");
  }

  static constexpr size_t kListedIdsMax = 20;

  int32_t version_ = 0;  // all
  bool permanent_ = false;
};

template std::unique_ptr<Command> New<SchemaDelete>();

}  // namespace catamaran::cli
