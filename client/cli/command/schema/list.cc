#include "client/cli/command/schema/schema_command.h"

namespace catamaran::cli {

class SchemaList : public SchemaCommand {
  void Define(Flags& flags) override {
    flags.Help("List the subjects, each with its latest version",
               "  catamaran schema list\n"
               "  catamaran schema list --prefix cars --deleted");
    flags.Plain("--prefix", "TEXT", &prefix_, "Only subjects whose names begin with this text");
    flags.Switch("--deleted", &deleted_, "Also subjects that are deleted, but not permanently");
  }

  Outcome Run() override {
    CATAMARAN_ASSIGN_OR_RETURN(const auto subjects, registry_->ListSubjects(prefix_, deleted_));
    Report report = SubjectListReport(subjects);
    if (subjects.empty() && prefix_.empty()) {
      report.next = "catamaran schema register cars-value car.avsc";
    }
    return Show(report);
  }

  std::string prefix_;
  bool deleted_ = false;
};

template std::unique_ptr<Command> New<SchemaList>();

}  // namespace catamaran::cli
