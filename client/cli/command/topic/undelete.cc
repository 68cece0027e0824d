#include <set>

#include "catamaran/v1/topic_service.pb.h"
#include "client/cli/command/deletion_preview.h"
#include "client/cli/command/table_warnings.h"
#include "client/cli/command/topic/readers.h"
#include "client/cli/command/topic/trash.h"
#include "client/cli/report/deletion_report.h"

namespace catamaran::cli {

class TopicUndelete : public TrashCommand {
  void Define(Flags& flags) override {
    flags.Help(
        "Bring deleted topics back from the trash, with their records, settings, committed offsets "
        "and queues",
        "  catamaran topic undelete cars bikes\n"
        "  catamaran topic undelete cars --swap       # a client has created cars again\n"
        "  catamaran topic undelete cars --id baaa0700 --as old-cars\n"
        "  catamaran topic undelete --all --dry-run");
    DefineChoice(flags, "All topics in the trash. Asks for confirmation");
    flags.Plain("--as", "NAME", &new_name_, "Give the topic another name");
    flags.Switch("--swap", &swap_,
                 "If another topic has the name, put that one into the trash. Stop its consumers "
                 "first. Asks for confirmation");
    flags.Switch("--force", &forces_,
                 "Swap although consumer groups read the other topic. Kafka's consumers can then "
                 "skip records");
    flags.Yes(&yes_);
    flags.DryRun(&dry_run_);
  }

  absl::Status Validate() override {
    CATAMARAN_RETURN_IF_ERROR(TrashCommand::Validate());
    if (forces_ && !swap_) return WrongUsage("--force needs --swap.");
    if (!new_name_.has_value()) return absl::OkStatus();
    if (new_name_->empty()) return WrongUsage("The name after --as is empty.");
    return names_.size() == 1 ? absl::OkStatus() : WrongUsage("Pass one name with --as.");
  }

  Outcome Run() override {
    CATAMARAN_ASSIGN_OR_RETURN(const std::vector<Choice> choices, Choose());
    std::vector<TopicOutcome> outcomes;
    Trash chosen;
    for (const Choice& choice : choices) {
      const absl::Status status = Check(choice);
      if (status.ok()) chosen.push_back(choice.topics->front());
      if (!status.ok()) outcomes.push_back({choice.name, "failed", "", std::nullopt, status});
    }
    WarnOfTables(chosen);
    CATAMARAN_RETURN_IF_ERROR(Ask(chosen));
    for (const DeletedTopic& topic : chosen) outcomes.push_back(Undelete(topic));
    return ShowOutcomes(outcomes);
  }

  std::string NameAfterwards(const DeletedTopic& topic) const {
    return new_name_.value_or(topic.name);
  }

  // Of two deleted topics, the later one is often an empty one that a client has created. So the
  // command doesn't guess.
  absl::Status Check(const Choice& choice) {
    if (!choice.topics.ok()) return choice.topics.status();
    if (choice.topics->size() > 1) {
      return MakeFailure(
          absl::StatusCode::kFailedPrecondition, "TOPIC_AMBIGUOUS",
          Cat("The trash has ", choice.topics->size(), " topics of this name, the oldest first: ",
              NameDeletedTopics(*choice.topics, SystemClock().WallNow()), "."),
          Cat("Choose one: catamaran topic undelete ", choice.name, " --id ID"));
    }
    return swap_ ? CheckSwap(choice.topics->front()) : absl::OkStatus();
  }

  // No question for a swap that would be refused. Adds to newer_.
  absl::Status CheckSwap(const DeletedTopic& topic) {
    CATAMARAN_RETURN_IF_ERROR(Call(topic, /*swap=*/true, /*validate_only=*/true));
    const std::string name = NameAfterwards(topic);
    const absl::Status status = admin_->DescribeTopic(name).status();
    if (ReasonOf(status) == Reason::kUnknownTopic) return absl::OkStatus();
    CATAMARAN_RETURN_IF_ERROR(status);
    newer_.insert(name);
    return absl::OkStatus();
  }

  static std::string NameGroups(const std::set<std::string>& groups) {
    std::vector<std::string> named(groups.begin(), groups.end());
    if (named.size() > kGroupsNamedMax) {
      named.resize(kGroupsNamedMax);
      named.back() += Cat(" and ", groups.size() - kGroupsNamedMax, " more");
    }
    return Printable(Cat(groups.size() == 1 ? "group " : "groups ", Join(named, ", ")));
  }

  // Of a name that another topic has, or has had since. That one might be in the trash itself.
  void WarnOfTables(const Trash& chosen) {
    const Trash trash = ListTrash(admin_.get()).value_or(Trash());
    std::vector<std::string> tables;
    for (const DeletedTopic& topic : chosen) {
      const std::string name = NameAfterwards(topic);
      const bool swaps = newer_.contains(name);
      const auto took_name = [&](const DeletedTopic& other) {
        return other.name == name && (name != topic.name || other.revision > topic.revision);
      };
      if (!swaps && std::none_of(trash.begin(), trash.end(), took_name)) continue;
      if (ComesBackAsTable(topic, swaps) || (swaps && !TablesAmong(admin_.get(), {name}).empty()))
        tables.push_back(name);
    }
    if (!tables.empty())
      console_->Warn(FallingVersions(tables, "because another topic has used that name"));
  }

  bool ComesBackAsTable(const DeletedTopic& topic, bool swap) {
    const auto response =
        admin_->Call<v1::UndeleteTopicResponse>(RequestFor(topic, swap, /*validate_only=*/true));
    if (!response.ok()) return false;
    const auto& settings = response->topic().configs();
    return std::any_of(settings.begin(), settings.end(), [](const v1::ConfigEntry& each) {
      return each.name() == "table" && each.value() != "off";
    });
  }

  absl::Status Ask(const Trash& chosen) {
    if (chosen.empty() || (!all_ && newer_.empty())) return absl::OkStatus();
    std::vector<std::string> sentences;
    for (const auto& [name, preview] : PreviewDeletedTopics(global_, newer_, console_)) {
      if (sentences.size() >= kSentencesMax) break;
      for (std::string& sentence : DescribeDeletion(preview, Deleted::kWholeTopic))
        sentences.push_back(std::move(sentence));
    }
    if (!newer_.empty()) {
      sentences.insert(sentences.begin(),
                       newer_.size() == 1
                           ? Cat("The newer topic ", *newer_.begin(), " goes into the trash.")
                           : Cat(newer_.size(), " newer topics go into the trash."));
    }
    if (!asks() && !sentences.empty()) console_->Warn(Join(sentences, " "));
    sentences.push_back(
        Cat("Bring back: ", NameDeletedTopics(chosen, SystemClock().WallNow()), "?"));
    return Confirm(Join(sentences, "\n"));
  }

  v1::UndeleteTopicRequest RequestFor(const DeletedTopic& topic, bool swap,
                                      bool validate_only) const {
    v1::UndeleteTopicRequest request;
    request.set_name(topic.name);
    request.set_topic_id(topic.id.uuid.ToBytes());
    request.set_new_name(new_name_.value_or(""));
    request.set_swap(swap);
    request.set_force(forces_);
    request.set_validate_only(validate_only);
    return request;
  }

  absl::Status Call(const DeletedTopic& topic, bool swap, bool validate_only) {
    const absl::Status status =
        admin_->Call<v1::UndeleteTopicResponse>(RequestFor(topic, swap, validate_only)).status();
    if (ReasonOf(status) == Reason::kGroupNotEmpty)
      return WithHint(status, "If all consumers use Catamaran's own libraries, pass --force.");
    if (ReasonOf(status) != Reason::kTopicExists) return status;
    return WithHint(
        status, "Pass --swap to put the newer topic into the trash, or --as NAME to have both.");
  }

  TopicOutcome Undelete(const DeletedTopic& topic) {
    console_->Progress(Cat("Undeleting ", topic.name, " ..."));
    const std::string name = NameAfterwards(topic);
    const bool swaps = newer_.contains(name);  // only those that the question has named
    std::set<std::string> groups;
    if (swaps && forces_) AddRunningGroups(name, &groups);
    const absl::Status status = Call(topic, swaps, dry_run_);
    TopicOutcome outcome = OutcomeOf(topic, status, dry_run_ ? "would_be_undeleted" : "undeleted",
                                     Cat(dry_run_ ? "Would undelete topic " : "Undeleted topic ",
                                         topic.name, name == topic.name ? "" : " as " + name, "."));
    if (!outcome.status.ok()) return outcome;
    outcome.name = name;
    outcome.fields.emplace_back("swapped", swaps);
    if (name != topic.name) {
      console_->Warn(Cat(
          "Subjects of schemas, ACLs and the topics of a queue go by name. Those for ", topic.name,
          ", such as the subject ", topic.name, "-value, don't apply to ", name, "."));
    }
    if (!swaps) return outcome;
    if (!dry_run_) {
      AddRunningGroups(name, &groups);  // their committed offsets have returned with the topic
      outcome.sentence += " The newer topic of this name is in the trash.";
    }
    outcome.fields.emplace_back("running_groups",
                                std::vector<std::string>(groups.begin(), groups.end()));
    if (!groups.empty()) {
      console_->Warn(Cat("Consumers of ", NameGroups(groups), dry_run_ ? " would run" : " ran",
                         " through the swap. If they are Kafka's, they can skip records of ", name,
                         ": stop them, and set their offsets with 'catamaran group "
                         "reset-offsets'."));
    }
    return outcome;
  }

  // Each search is new, since its time runs from its start.
  void AddRunningGroups(const std::string& topic, std::set<std::string>* groups) {
    absl::StatusOr<ReaderSearch> search = ReaderSearch::Open(global_, console_);
    if (!search.ok()) return;
    const TopicReaders readers = search->ReadersOf(topic);
    for (const TopicReader& reader : readers.all) {
      if (!reader.is_queue && reader.members != 0) groups->insert(reader.name);
    }
  }

  static constexpr size_t kGroupsNamedMax = 10;
  static constexpr size_t kSentencesMax = 20;  // no further topic is described after so many

  std::optional<std::string> new_name_;
  bool swap_ = false;
  bool forces_ = false;
  std::set<std::string> newer_;  // the names that other topics have taken
};

template std::unique_ptr<Command> New<TopicUndelete>();

}  // namespace catamaran::cli
