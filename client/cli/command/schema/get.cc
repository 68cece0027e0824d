#include "client/cli/command/schema/schema_command.h"

namespace catamaran::cli {

class SchemaGet : public SchemaCommand {
  void Define(Flags& flags) override {
    flags.Help("Print the text of a schema. -o wide adds its id and its references",
               "  catamaran schema get cars-value\n"
               "  catamaran schema get cars-value --version 1 > car.avsc\n"
               "  catamaran schema get --id 7 -o wide");
    DefineSubject(flags).Required(false);
    const Flag version =
        DefineVersion(flags, "--version", &version_,
                      "This version, also if it is deleted, but not permanently. Default: latest");
    flags.Number("--id", &id_, 1, INT32_MAX, "The schema with this id, instead of SUBJECT")
        .Excludes({version});
  }

  absl::Status Validate() override {
    if (subject_.empty() == id_.has_value()) return absl::OkStatus();
    return WrongUsage("Pass either a subject or --id.");
  }

  Outcome Run() override {
    const client::SchemaQuery query{.id = id_.value_or(0),
                                    .subject = subject_,
                                    .version = version_,
                                    .include_deleted = id_.has_value() || version_ > 0};
    CATAMARAN_ASSIGN_OR_RETURN(const client::SchemaDescription found, registry_->GetSchema(query));
    if (found.version.has_value() && found.version->deleted) {
      console_->Note("This version is deleted.");
    }
    return Show(SchemaReport(found));
  }

  int32_t version_ = client::kLatestVersion;
  std::optional<int32_t> id_;
};

template std::unique_ptr<Command> New<SchemaGet>();

}  // namespace catamaran::cli
