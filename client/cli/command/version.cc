#include "client/cli/command/command.h"

namespace catamaran::cli {

class Version : public Command {
  void Define(Flags& flags) override {
    flags.Help("Print the version of this program", "  catamaran version -o json");
  }

  bool UsesCluster() const override { return false; }

  Outcome Run() override {
    return Show({Members({{"version", CATAMARAN_VERSION}}),
                 {CATAMARAN_VERSION},
                 "catamaran " CATAMARAN_VERSION "\n"});
  }
};

template std::unique_ptr<Command> New<Version>();

}  // namespace catamaran::cli
