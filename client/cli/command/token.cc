#include "client/cli/command/command.h"

namespace catamaran::cli {

class Token : public AdminCommand {
  void Define(Flags& flags) override {
    flags.Help("Log in with a password, and print a short-lived token for other programs",
               "  export TOKEN=$(catamaran token --user ada)\n"
               "  grpcurl -expand-headers -H 'authorization: Bearer ${TOKEN}' localhost:7400 list");
  }

  Outcome Run() override {
    CATAMARAN_ASSIGN_OR_RETURN(const client::Identity me, admin_->Login());
    if (me.token.empty()) {
      return MakeFailure(absl::StatusCode::kUnauthenticated, "NO_TOKEN",
                         Cat("The broker gave ", me.principal,
                             " no token: only a login with a password gets one."),
                         "Pass --user.");
    }
    return Show({Members({{"principal", me.principal},
                          {"token", me.token},
                          {"expires_at_ms", me.token_expires}}),
                 {me.token},
                 Printable(me.token) + "\n"});
  }
};

template std::unique_ptr<Command> New<Token>();

}  // namespace catamaran::cli
