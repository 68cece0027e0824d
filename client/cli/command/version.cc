#include "base/versions/grpc.h"
#include "client/cli/command/command.h"

namespace catamaran::cli {

class Version : public Command {
  void Define(Flags& flags) override {
    flags.Help("Print the version of this program, and of its gRPC", "  catamaran version -o json");
  }

  bool UsesCluster() const override { return false; }

  Outcome Run() override {
    const std::string grpc = versions::GrpcVersion();
    return Show({Members({{"version", CATAMARAN_VERSION}, {"grpc_version", grpc}}),
                 {CATAMARAN_VERSION},
                 "catamaran " CATAMARAN_VERSION "\ngRPC " + grpc + "\n"});
  }
};

template std::unique_ptr<Command> New<Version>();

}  // namespace catamaran::cli
