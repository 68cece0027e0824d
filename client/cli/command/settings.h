// What the commands that read or change settings share.
#pragma once

#include "client/cli/command/command.h"
#include "client/cli/report/config_report.h"
#include "client/queue_admin.h"

namespace catamaran::cli {

// "name=value" words as a map, with times and sizes as plain numbers.
absl::Status ParseSettings(const std::vector<std::string>& words,
                           std::map<std::string, std::string>* settings);

// One warning for each setting with a note. `owner` comes first in each, and can be empty.
void WarnOfNotes(const std::vector<client::ConfigValue>& settings, const std::string& owner,
                 Console* console);

// If the topic or the cluster sets an age, warns of a leader that deletes nothing by age at
// present, unless no record reaches that age before the wait ends. Returns whether it has warned.
bool WarnOfClocks(client::Admin* admin, const client::TopicDescription& topic, Console* console);

// Both, for a topic.
void WarnOfSettings(client::Admin* admin, const client::TopicDescription& topic, Console* console);

// Warns if the change delivers jobs of the queue earlier, or lets them expire. Returns whether it
// has warned, or the error if the cluster would refuse the change.
absl::StatusOr<bool> WarnOfJobs(client::Admin* admin, const client::QueueSummary& queue,
                                const client::ConfigChange& change, Console* console);

// The base of the `config` commands, and of `topic alter`.
class ConfigCommand : public AdminCommand {
 protected:
  void DefineScope(Flags& flags);
  // --expected-version, and DefineReview.
  void DefineChange(Flags& flags);
  // --yes and --dry-run.
  void DefineReview(Flags& flags);
  // Comes before change_ is made. Warns of doubtful values, and needs a confirmation for all
  // that can't be undone. Also fails if the cluster would refuse the change.
  absl::Status Review();
  absl::StatusOr<client::ConfigDescription> Describe();
  // Applies change_, and shows the result.
  Outcome Change();

  ConfigScope scope_;
  client::ConfigChange change_;

 private:
  absl::Status ReviewJobs();
  absl::Status ReviewOffsets(const client::ConfigDescription& after);
  // These two are only for a topic or the cluster.
  absl::StatusOr<client::ConfigDescription> ValidateChange();
  // Whether records might be deleted.
  bool WarnOfDeletions();
  absl::StatusOr<client::ConfigDescription> Alter();
};

}  // namespace catamaran::cli
