#include "client/cli/command/schema/schema_command.h"

namespace catamaran::cli {

class SchemaCompare : public SchemaCommand {
  using Reasons = std::vector<client::SchemaIncompatibility>;

  void Define(Flags& flags) override {
    flags.Help(
        "Show the lines in which two versions differ, and whether each reads the other's data. "
        "Default: the latest version and the one before it",
        "  catamaran schema compare cars-value\n"
        "  catamaran schema compare cars-value 1      # with the latest version\n"
        "  catamaran schema compare cars-value 1 3");
    DefineSubject(flags);
    DefineVersion(flags, "OLD", &old_, "").Required(false);
    DefineVersion(flags, "NEW", &new_, "").Required(false);
  }

  Outcome Run() override {
    CATAMARAN_ASSIGN_OR_RETURN(const client::SubjectDescription subject,
                               registry_->DescribeSubject(subject_, /*include_deleted=*/old_ != 0));
    if (old_ == 0) {
      if (subject.versions.size() < 2) {
        return MakeError(Reason::kUnknownSchema,
                         Cat("Subject ", Printable(subject_),
                             " has only one version, so there is nothing to compare."));
      }
      old_ = subject.versions[subject.versions.size() - 2].version;
      new_ = subject.versions.back().version;
    }
    CATAMARAN_ASSIGN_OR_RETURN(const client::SchemaDescription before, Get(old_));
    CATAMARAN_ASSIGN_OR_RETURN(const client::SchemaDescription after, Get(new_));
    CATAMARAN_ASSIGN_OR_RETURN(const Reasons reasons,
                               Compare(before, after, subject.settings.lenient.value_or(false)));
    return Show(ComparisonReport(before, after, reasons));
  }

  absl::StatusOr<client::SchemaDescription> Get(int32_t version) {
    auto found = registry_->GetSchema({.subject = subject_,
                                       .version = version,
                                       .include_deleted = version > 0,
                                       .with_dependencies = true});
    if (!found.ok() || found->version.has_value()) return found;
    return absl::InternalError("The broker's answer has no version.");
  }

  static absl::StatusOr<Reasons> Compare(const client::SchemaDescription& before,
                                         const client::SchemaDescription& after, bool is_lenient) {
    CATAMARAN_ASSIGN_OR_RETURN(const auto older, ParseDescribed(before));
    CATAMARAN_ASSIGN_OR_RETURN(const auto newer, ParseDescribed(after));
    const std::vector<schema::Incompatibility> other_format = {
        {"", "FORMAT_CHANGED",
         Cat("The format changed from ", WordOf(before.schema.format), " to ",
             WordOf(after.schema.format), "."),
         "Use another subject for another format."}};
    Reasons reasons;
    for (const bool backward : {true, false}) {
      const schema::Schema& reader = backward ? *newer : *older;
      const schema::Schema& writer = backward ? *older : *newer;
      for (const schema::Incompatibility& each :
           reader.format() == writer.format() ? reader.WhyCantRead(writer, {backward, is_lenient})
                                              : other_format) {
        reasons.push_back(
            {before.version->version, backward, each.path, each.rule, each.problem, each.advice});
      }
    }
    return reasons;
  }

  int32_t old_ = 0;  // the one before the latest
  int32_t new_ = client::kLatestVersion;
};

template std::unique_ptr<Command> New<SchemaCompare>();

}  // namespace catamaran::cli
