#include "client/cli/command/schema/schema_command.h"

namespace catamaran::cli {

class SchemaCheck : public SchemaFileCommand {
  void Define(Flags& flags) override {
    flags.Help(
        "Show whether a schema is compatible with a subject, and if it isn't, what to change. "
        "Registers nothing. Exit code 10 unless it is compatible",
        "  catamaran schema check cars-value car.avsc --require-subject\n"
        "  catamaran schema check cars-value car.avsc --version 1 --compatibility FULL");
    DefineFile(flags);
    DefineVersion(flags, "--version", &version_,
                  "Compare only with this version. Default: with those that the level names");
    DefineWord<client::SchemaCompatibility>(flags, "--compatibility", "LEVEL", &compatibility_,
                                            "Apply this level instead of the subject's");
    flags.Switch("--require-subject", &requires_subject_,
                 "Fail with exit code 3 if the subject has no versions, as after a typing error. "
                 "Default: warn, since a new subject takes any valid schema");
  }

  Outcome Run() override {
    CATAMARAN_ASSIGN_OR_RETURN(const client::Schema schema, ReadSchema());
    CATAMARAN_ASSIGN_OR_RETURN(const client::SchemaVerdict verdict,
                               registry_->CheckSchema(subject_, schema, version_, compatibility_));
    const bool is_compatible = verdict.incompatibilities.empty();
    // A misspelled subject passes every check, like one that is meant to be new.
    if (is_compatible && requires_subject_) {
      CATAMARAN_RETURN_IF_ERROR(registry_->DescribeSubject(subject_).status());
    } else if (is_compatible && HasNoVersions()) {
      console_->Warn(Cat("Subject ", Printable(subject_),
                         " has no versions, so it takes any valid schema. With --require-subject, "
                         "such a check fails."));
    }
    return Show(VerdictReport(subject_, verdict),
                is_compatible ? ExitCode::kOk : ExitCode::kUnhealthy);
  }

  bool requires_subject_ = false;
  int32_t version_ = 0;
  client::SchemaCompatibility compatibility_ = client::SchemaCompatibility::kUnset;
};

template std::unique_ptr<Command> New<SchemaCheck>();

}  // namespace catamaran::cli
