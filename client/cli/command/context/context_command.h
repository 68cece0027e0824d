// What the `context` commands share.
#pragma once

#include "client/cli/command/command.h"

namespace catamaran::cli {

class ContextCommand : public Command {
 protected:
  // Saves file_, and shows "`verb` context NAME in FILE."
  Outcome Save(const char* outcome, const char* verb) {
    CATAMARAN_RETURN_IF_ERROR(SaveContexts(file_));
    return Show({Members({{"name", name_}, {"file", file_.path}, {"outcome", outcome}}),
                 {name_},
                 Printable(Cat(verb, " context ", name_, " in ", file_.path)) + ".\n"});
  }

  std::string name_;
  ContextFile file_;

 private:
  bool UsesCluster() const override { return false; }

  absl::Status Prepare() override {
    CATAMARAN_ASSIGN_OR_RETURN(file_, LoadContexts(global_.typed));
    return absl::OkStatus();
  }
};

}  // namespace catamaran::cli
