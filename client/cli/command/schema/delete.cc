#include "client/cli/command/schema/schema_command.h"

namespace catamaran::cli {

class SchemaDelete : public SchemaCommand {
  void Define(Flags& flags) override {
    flags.Help(
        "Delete a subject, or one of its versions. Records with its schemas can still be decoded, "
        "until it is also deleted with --permanent",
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
    CATAMARAN_RETURN_IF_ERROR(
        Confirm(Cat("Delete ", VersionsText(subject_, versions), how, "?"), "deleted"));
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

  int32_t version_ = 0;  // all
  bool permanent_ = false;
};

template std::unique_ptr<Command> New<SchemaDelete>();

}  // namespace catamaran::cli
