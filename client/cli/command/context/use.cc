#include <cstdlib>

#include "client/cli/command/context/context_command.h"

namespace catamaran::cli {

class ContextUse : public ContextCommand {
  void Define(Flags& flags) override {
    flags.Help("Make a context the current one", "  catamaran context use production");
    flags.Argument("NAME", &name_);
  }

  Outcome Run() override {
    CATAMARAN_RETURN_IF_ERROR(CheckHasContext(file_, name_));
    for (const char* variable : {"CATAMARAN_BROKERS", "CATAMARAN_CONTEXT"}) {
      const char* value = std::getenv(variable);
      if (value == nullptr || *value == '\0') continue;
      console_->Warn(Cat(variable, " is set, and comes before the current context. Unset it."));
    }
    file_.current = name_;
    return Save("current", "Switched to");
  }
};

template std::unique_ptr<Command> New<ContextUse>();

}  // namespace catamaran::cli
