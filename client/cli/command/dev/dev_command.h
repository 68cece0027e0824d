// What the `dev` commands share.
#pragma once

#include <cstdlib>

#include "client/cli/command/command.h"
#include "client/cli/dev/dev_start.h"

namespace catamaran::cli {

class DevCommand : public Command {
 protected:
  void DefineData(Flags& flags) {
    flags
        .Plain("--data", "DIR", &data_,
               "Directory of the cluster's data. Default: $XDG_STATE_HOME/catamaran/dev, or "
               "~/.local/state/catamaran/dev")
        .Path();
  }

  absl::Status CheckExists() const {
    if (HasDevCluster(directory_)) return absl::OkStatus();
    return MakeFailure(absl::StatusCode::kNotFound, "NO_DEV_CLUSTER",
                       Cat("There is no cluster in ", Printable(directory_), "."),
                       "catamaran dev start creates a cluster. --data selects another directory.");
  }

  // The command that starts this cluster.
  std::string StartCommand() const {
    const bool is_usual = DirectoryOf("").value_or("") == directory_;
    return Cat("catamaran dev start", is_usual ? "" : " --data " + Printable(directory_));
  }

  std::string data_;       // as typed
  std::string directory_;  // absolute

 private:
  static absl::StatusOr<std::string> DirectoryOf(const std::string& asked) {
    return DevDirectory(asked, std::getenv("XDG_STATE_HOME"), std::getenv("HOME"));
  }

  absl::Status Prepare() override {
    CATAMARAN_ASSIGN_OR_RETURN(directory_, DirectoryOf(data_));
    return absl::OkStatus();
  }
};

}  // namespace catamaran::cli
