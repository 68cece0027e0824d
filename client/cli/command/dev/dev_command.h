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
    return Cat("catamaran dev start", is_usual ? "" : " --data " + ShellWord(directory_));
  }

  // Broker `id` of a cluster that was started and hasn't been stopped.
  absl::StatusOr<DevBroker> FindBroker(BrokerId id) const {
    CATAMARAN_RETURN_IF_ERROR(CheckExists());
    CATAMARAN_ASSIGN_OR_RETURN(const DevCluster cluster, LoadDevCluster(directory_));
    if (id.value() < 1 || id.value() > std::ssize(cluster.brokers)) {
      return MakeFailure(absl::StatusCode::kNotFound, "UNKNOWN_BROKER",
                         Cat("This cluster has no broker ", id.value(), ": it has ",
                             cluster.brokers.size(), ", numbered from 1."));
    }
    if (cluster.started) return cluster.brokers[static_cast<size_t>(id.value() - 1)];
    return MakeFailure(absl::StatusCode::kFailedPrecondition, "NOT_RUNNING",
                       Cat("The cluster in ", Printable(directory_), " isn't running."),
                       Cat(StartCommand(), " starts it."));
  }

  Report BrokerReport(BrokerId id, const char* outcome, const std::string& sentence) const {
    return {Members({{"directory", directory_}, {"broker_id", id}, {"outcome", outcome}}),
            {TextOf(id)},
            sentence + "\n"};
  }

  std::string data_;       // as typed
  std::string directory_;  // absolute

 private:
  static absl::StatusOr<std::string> DirectoryOf(const std::string& asked) {
    return DevDirectory(asked, std::getenv("XDG_STATE_HOME"), std::getenv("HOME"));
  }

  bool UsesCluster() const override { return false; }

  absl::Status Prepare() override {
    CATAMARAN_ASSIGN_OR_RETURN(directory_, DirectoryOf(data_));
    return absl::OkStatus();
  }
};

}  // namespace catamaran::cli
