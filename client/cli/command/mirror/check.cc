#include "absl/strings/ascii.h"
#include "absl/strings/str_replace.h"
#include "catamaran/v1/mirror_service.pb.h"
#include "client/cli/command/command.h"
#include "client/cli/text.h"

namespace catamaran::cli {

class MirrorCheck : public AdminCommand {
  void Define(Flags& flags) override {
    flags.Help(
        "Have each broker log in at the cluster that SOURCE.toml in its folder mirror.sources "
        "describes, and name "
        "each right that is missing there. It reads no record. The exit code is 10 if the check "
        "fails",
        "  catamaran mirror check old\n"
        "  catamaran mirror check old --topics 'orders-*,payments' --groups '*' --acls");
    flags.Argument("SOURCE", request_.mutable_source()).Required();
    flags.Plain("--topics", "NAME,...", &topics_,
                "Topics to read. A * matches any text. Default: *");
    flags.Plain("--groups", "NAME,...", &groups_,
                "Groups whose offsets to read, with the same patterns. Default: none");
    flags.Switch("--acls", &acls_, "Also try to read the ACLs");
  }

  absl::Status Validate() override {
    if (IsUtf8(Cat(request_.source(), ",", Join(topics_, ","), ",", Join(groups_, ","))))
      return absl::OkStatus();
    return WrongUsage("The names of a source, of topics and of groups must be UTF-8.");
  }

  absl::Status Explain(const absl::Status& failure) override {
    if (ReasonOf(failure) != Reason::kOutcomeUnknown) return failure;
    return MakeFailure(failure.code(), "DEADLINE_EXCEEDED",
                       "The check has no result. It changes nothing.",
                       "Repeat it with a --timeout of 30s or more.");
  }

  Outcome Run() override {
    v1::SourceSelection* selection = request_.mutable_selection();
    if (topics_.empty()) selection->add_topics("*");
    AddNames(topics_, selection->mutable_topics());
    AddNames(groups_, selection->mutable_groups());
    selection->set_acls(acls_);
    CATAMARAN_ASSIGN_OR_RETURN(const auto response,
                               admin_->Call<v1::CheckSourceResponse>(request_));
    const auto brokers = VectorOf(response.brokers());
    const bool passed =
        std::all_of(brokers.begin(), brokers.end(), std::mem_fn(&v1::SourceCheck::passed));
    Report report = Within("brokers", Tabulate(brokers, BrokerRow));
    AddRights(VectorOf(response.missing_rights()), &report);
    AddProblems(VectorOf(response.problems()), &report);
    report.document.Add("truncated", response.truncated());
    report.document.Add("passed", passed);
    if (response.truncated())
      report.Append({.table = "There is more. Fix these, and repeat the check.\n"});
    if (passed) {
      report.Append({.table = response.problems().empty()
                                  ? "Every broker can read all that is selected.\n"
                                  : "The check has passed with warnings.\n"});
    }
    return Show(report, passed ? ExitCode::kOk : ExitCode::kUnhealthy);
  }

  static void AddNames(const std::vector<std::string>& lists,
                       google::protobuf::RepeatedPtrField<std::string>* names) {
    for (const std::string& list : lists) {
      for (const std::string& name : Split(list, ',')) *names->Add() = StripSpaces(name);
    }
  }

  template <class List>
  static std::vector<typename List::value_type> VectorOf(const List& list) {
    return {list.begin(), list.end()};
  }

  static Row BrokerRow(const v1::SourceCheck& check) {
    return {Column("BROKER", "broker_id", check.broker_id()),
            Column("RESULT", "passed", Value(check.passed())).As(check.passed() ? "ok" : "failed"),
            Column("SOURCE CLUSTER", "cluster_id", check.cluster_id()),
            Count("ITS BROKERS", "source_broker_count", check.source_broker_count()),
            Count("TOPICS", "topic_count", check.topic_count()),
            Count("PARTITIONS", "partition_count", check.partition_count()),
            Count("GROUPS", "group_count", check.group_count())};
  }

  static void AddRights(const std::vector<v1::MissingRight>& rights, Report* report) {
    const Report table = Tabulate(rights, [](const v1::MissingRight& right) -> Row {
      return {Column("MISSING RIGHT", "operation", right.operation()),
              Column("ON", "resource", right.resource())
                  .As(right.is_pattern() ? "any " + right.resource() : right.resource()),
              Column("NAME", "name", right.name()), Field("is_pattern", right.is_pattern()),
              Column("BROKERS", "broker_ids", VectorOf(right.broker_ids()))};
    });
    report->document.Add("missing_rights", table.document);
    if (rights.empty()) return;
    report->Append(table);
    std::string advice =
        Cat("Allow these at the source, or remove the ACLs that deny them. For the first one:\n",
            CommandsToAllow(rights.front()));
    if (std::any_of(rights.begin(), rights.end(), std::mem_fn(&v1::MissingRight::is_pattern)))
      advice +=
          "A pattern needs an ACL for its prefix, since the source hides what the user can't "
          "describe.\n";
    report->Append({.table = advice});
  }

  static std::string CommandsToAllow(const v1::MissingRight& right) {
    const std::string word = absl::AsciiStrToLower(
        absl::StrReplaceAll(right.operation(), {{"Configs", "-configs"}, {"Action", "-action"}}));
    std::string ours = Cat("catamaran acl allow USER --operation ", word, " --", right.resource());
    std::string kafka = Cat("kafka-acls.sh ... --add --allow-principal User:USER --operation ",
                            right.operation(), " --", right.resource());
    if (right.is_pattern()) {
      const std::string prefix = right.name().substr(0, right.name().find('*'));
      ours += "=" + ShellWord(prefix + "*");
      kafka += prefix.empty() ? "='*'"
                              : Cat("=", ShellWord(prefix), " --resource-pattern-type prefixed");
    } else if (right.resource() != "cluster") {
      for (std::string* command : {&ours, &kafka}) *command += "=" + ShellWord(right.name());
    }
    return Cat("  ", kafka, "\n  ", ours, "\n");
  }

  static void AddProblems(const std::vector<v1::SourceProblem>& problems, Report* report) {
    Value::Array documents;
    for (const v1::SourceProblem& problem : problems) {
      const Value brokers = VectorOf(problem.broker_ids());
      documents.push_back(Members({{"message", problem.message()},
                                   {"is_warning", problem.is_warning()},
                                   {"subjects", VectorOf(problem.subjects())},
                                   {"subject_count", problem.subject_count()},
                                   {"broker_ids", brokers}}));
      std::string text = Cat(problem.is_warning() ? "Warning" : "Problem", " of broker",
                             problem.broker_ids_size() == 1 ? " " : "s ", TextOf(brokers), ": ",
                             Printable(problem.message()), "\n");
      for (const std::string& subject : problem.subjects())
        text += Cat("  ", Printable(subject), "\n");
      if (const int more = problem.subject_count() - problem.subjects_size(); more > 0)
        text += Cat("  and ", FormatCount(more), " more\n");
      report->Append({.table = text});
    }
    report->document.Add("problems", documents);
  }

  v1::CheckSourceRequest request_;
  std::vector<std::string> topics_;
  std::vector<std::string> groups_;
  bool acls_ = false;
};

template std::unique_ptr<Command> New<MirrorCheck>();

}  // namespace catamaran::cli
