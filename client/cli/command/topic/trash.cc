#include "client/cli/command/topic/trash.h"

#include <set>

#include "catamaran/v1/topic_service.pb.h"

namespace catamaran::cli {
namespace {

DeletedTopic ToDeletedTopic(const v1::Topic& topic) {
  const v1::TopicDeletion& deletion = topic.deletion();
  DeletedTopic deleted = {topic.name(), TopicId{Uuid::FromBytes(topic.topic_id()).value_or(Uuid())},
                          topic.partitions_size(), deletion.principal(), deletion.revision()};
  if (deletion.time_ms() != 0) deleted.deleted_at = TimestampMs(deletion.time_ms());
  if (deletion.purge_time_ms() != 0) deleted.purged_at = TimestampMs(deletion.purge_time_ms());
  if (deletion.has_size_bytes()) deleted.size_bytes = deletion.size_bytes();
  return deleted;
}

// An empty word, as from an unset variable, must not select every id.
std::optional<std::string> ParseIdPrefix(std::string_view word) {
  if (word.empty() || word.find_first_not_of("0123456789abcdef-") != word.npos) return std::nullopt;
  return std::string(word);
}

}  // namespace

absl::StatusOr<Trash> ListTrash(client::Admin* admin) {
  Trash trash;
  v1::ListTopicsRequest request;
  request.set_deleted(true);
  do {
    CATAMARAN_ASSIGN_OR_RETURN(const auto page, admin->Call<v1::ListTopicsResponse>(request));
    for (const v1::Topic& topic : page.topics()) trash.push_back(ToDeletedTopic(topic));
    request.set_page_token(page.next_page_token());
  } while (!request.page_token().empty());
  return trash;
}

void TrashCommand::DefineChoice(Flags& flags, const std::string& about_all) {
  flags.Argument("TOPIC", &names_).Required(false);
  flags.Switch("--all", &all_, about_all);
  flags.Parsed("--id", "ID", &id_prefix_, ParseIdPrefix,
               "Choose among deleted topics of the same name, by the id that topic list --deleted "
               "shows",
               "topic id: use its first characters, such as baaa0700");
}

absl::Status TrashCommand::Validate() {
  if (all_ == !names_.empty()) return WrongUsage("Pass either the names of topics, or --all.");
  if (!id_prefix_.empty() && names_.size() != 1) return WrongUsage("Pass one name with --id.");
  return absl::OkStatus();
}

absl::StatusOr<std::vector<TrashCommand::Choice>> TrashCommand::Choose() {
  CATAMARAN_ASSIGN_OR_RETURN(const Trash trash, ListTrash(admin_.get()));
  std::vector<std::string> names = names_;
  if (all_) {
    for (const DeletedTopic& topic : trash) names.push_back(topic.name);
  }
  std::vector<Choice> choices;
  std::set<std::string> seen;
  for (const std::string& name : names) {
    if (seen.insert(name).second) choices.push_back({name, FindInTrash(trash, name, id_prefix_)});
  }
  return choices;
}

TopicOutcome TrashCommand::OutcomeOf(const DeletedTopic& topic, const absl::Status& status,
                                     std::string outcome, std::string sentence) {
  return {.name = topic.name,
          .outcome = status.ok() ? std::move(outcome) : "failed",
          .sentence = std::move(sentence),
          .status = status,
          .fields = {{"topic_id", topic.id.uuid.ToString()}}};
}

Outcome TrashCommand::ShowOutcomes(const std::vector<TopicOutcome>& outcomes) {
  Report report = OutcomeReport(outcomes, dry_run_ ? kRepeatForReal : "");
  if (outcomes.empty()) report.table = "The trash is empty.\n";
  return ShowSeveral(report, outcomes.size(), FailuresOf(outcomes));
}

}  // namespace catamaran::cli
