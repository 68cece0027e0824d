#include "client/cli/command/schema/schema_command.h"

namespace catamaran::cli {

class SchemaDescribe : public SchemaCommand {
  void Define(Flags& flags) override {
    flags.Help("Show the settings and the versions of a subject, also the deleted ones",
               "  catamaran schema describe cars-value");
    DefineSubject(flags);
  }

  Outcome Run() override {
    CATAMARAN_ASSIGN_OR_RETURN(const client::SubjectDescription description,
                               registry_->DescribeSubject(subject_, /*include_deleted=*/true));
    return Show(SubjectReport(subject_, description));
  }
};

template std::unique_ptr<Command> New<SchemaDescribe>();

}  // namespace catamaran::cli
