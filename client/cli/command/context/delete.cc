#include "client/cli/command/context/context_command.h"

namespace catamaran::cli {

class ContextDelete : public ContextCommand {
  void Define(Flags& flags) override {
    flags.Help("Delete a context. The files that it names stay", "  catamaran context delete test");
    flags.Argument("NAME", &name_);
  }

  Outcome Run() override {
    CATAMARAN_RETURN_IF_ERROR(CheckHasContext(file_, name_));
    file_.contexts.erase(name_);
    if (file_.current == name_) file_.current.clear();
    return Save("deleted", "Deleted");
  }
};

template std::unique_ptr<Command> New<ContextDelete>();

}  // namespace catamaran::cli
