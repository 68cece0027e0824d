// What the commands for the trash share.
#pragma once

#include "client/cli/command/command.h"
#include "client/cli/report/topic_report.h"
#include "client/cli/report/trash_report.h"

namespace catamaran::cli {

// The deleted topics that the user can describe.
absl::StatusOr<Trash> ListTrash(client::Admin* admin);

// The base of the commands that act on chosen topics in the trash.
class TrashCommand : public AdminCommand {
 protected:
  // TOPIC..., --all and --id.
  void DefineChoice(Flags& flags, const std::string& about_all);
  absl::Status Validate() override;

  struct Choice {
    std::string name;
    absl::StatusOr<Trash> topics;  // at least one
  };
  // One for each different name.
  absl::StatusOr<std::vector<Choice>> Choose();
  // The result of an action on `topic`, which has failed unless `status` is OK.
  static TopicOutcome OutcomeOf(const DeletedTopic& topic, const absl::Status& status,
                                std::string outcome, std::string sentence);
  Outcome ShowOutcomes(const std::vector<TopicOutcome>& outcomes);

  std::vector<std::string> names_;
  bool all_ = false;
  std::string id_prefix_;
};

}  // namespace catamaran::cli
