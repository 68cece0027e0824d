// What the commands that read or change settings share.
#pragma once

#include "client/cli/command/command.h"
#include "client/cli/report/config_report.h"

namespace catamaran::cli {

// "name=value" words as a map, with times and sizes as plain numbers.
absl::Status ParseSettings(const std::vector<std::string>& words,
                           std::map<std::string, std::string>* settings);

// One warning for each setting with a note. `owner` comes first in each, and can be empty.
void WarnOfNotes(const std::vector<client::ConfigValue>& settings, const std::string& owner,
                 Console* console);

// The same for a topic. If the topic or the cluster sets an age, also warns of a leader that
// deletes nothing by age at present, unless no record reaches that age before the wait ends.
void WarnOfSettings(client::Admin* admin, const client::TopicDescription& topic, Console* console);

// The base of the `config` commands.
class ConfigCommand : public AdminCommand {
 protected:
  void DefineScope(Flags& flags);
  // --expected-version and --dry-run.
  void DefineChange(Flags& flags);
  absl::StatusOr<client::ConfigDescription> Describe();
  // Applies change_, and shows the result.
  Outcome Change();

  ConfigScope scope_;
  client::ConfigChange change_;

 private:
  absl::StatusOr<client::ConfigDescription> Alter();
};

}  // namespace catamaran::cli
