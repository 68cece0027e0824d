#include "client/cli/command/schema/schema_command.h"

namespace catamaran::cli {

class SchemaCheck : public SchemaFileCommand {
  void Define(Flags& flags) override {
    flags.Help(
        "Show whether a schema is compatible with a subject, and if it isn't, what to change. "
        "Registers nothing. Exit code 10 unless it is compatible, and 3 if the subject has no "
        "versions",
        "  catamaran schema check cars-value car.avsc\n"
        "  catamaran schema check cars-value car.avsc --version 1 --compatibility FULL");
    DefineFile(flags);
    DefineVersion(flags, "--version", &version_,
                  "Compare only with this version. Default: with those that the level names");
    DefineWord<client::SchemaCompatibility>(flags, "--compatibility", "LEVEL", &compatibility_,
                                            "Apply this level instead of the subject's");
    flags.Switch("--allow-new", &allows_new_,
                 "Accept a subject without versions, which takes any valid schema");
  }

  Outcome Run() override {
    CATAMARAN_ASSIGN_OR_RETURN(const client::Schema schema, ReadSchema());
    CATAMARAN_ASSIGN_OR_RETURN(const client::SchemaVerdict verdict,
                               registry_->CheckSchema(subject_, schema, version_, compatibility_));
    const bool is_compatible = verdict.incompatibilities.empty();
    // Otherwise a misspelled subject would pass every check.
    if (is_compatible && !allows_new_) CATAMARAN_RETURN_IF_ERROR(CheckHasVersions());
    return Show(VerdictReport(subject_, verdict),
                is_compatible ? ExitCode::kOk : ExitCode::kUnhealthy);
  }

  absl::Status CheckHasVersions() const {
    const absl::Status described = registry_->DescribeSubject(subject_).status();
    if (ReasonOf(described) != Reason::kUnknownSchema) return described;
    return MakeError(Reason::kUnknownSchema,
                     Cat("Subject ", Printable(subject_),
                         " has no versions to compare the schema with. Check its name, or pass "
                         "--allow-new if the subject is meant to be new."));
  }

  bool allows_new_ = false;
  int32_t version_ = 0;
  client::SchemaCompatibility compatibility_ = client::SchemaCompatibility::kUnset;
};

template std::unique_ptr<Command> New<SchemaCheck>();

}  // namespace catamaran::cli
