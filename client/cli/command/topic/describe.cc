#include "client/cli/command/command.h"
#include "client/cli/command/settings.h"
#include "client/cli/command/topic/readers.h"
#include "client/cli/command/topic/trash.h"
#include "client/cli/command/transaction/lookup.h"
#include "client/cli/command/validation_advice.h"
#include "client/cli/report/topic_report.h"

namespace catamaran::cli {

class TopicDescribe : public AdminCommand {
  void Define(Flags& flags) override {
    flags.Help(
        "Show the retention, partitions, offsets, readers, open transactions and settings of "
        "topics",
        "  catamaran topic describe cars\n"
        "  catamaran topic describe cars -o wide");
    flags.Topic(&topics_);
  }

  Outcome Run() override {
    std::vector<TopicWithOffsets> found;
    std::vector<absl::Status> failures;
    for (const std::string& name : topics_) {
      const auto topic = admin_->DescribeTopic(name);
      if (topic.ok()) found.push_back({*topic, TryBounds(admin_.get(), *topic, console_)});
      if (!topic.ok()) failures.push_back(WithHintAtTrash(name, topic.status()));
    }
    CATAMARAN_ASSIGN_OR_RETURN(ReaderSearch search, ReaderSearch::Open(global_, console_));
    std::set<ProducerId> producers;
    for (TopicWithOffsets& each : found) {
      if (global_.output == OutputFormat::kName) break;
      each.open_transactions = search.OpenTransactionsOf(each);
      for (const auto& held : each.open_transactions) producers.insert(held.second.producer_id);
      each.readers = search.ReadersOf(each.topic.name);
    }
    for (const TopicWithOffsets& each : found) {
      WarnOfSettings(admin_.get(), each.topic, console_);
      AdviseOnValidation(global_, each.topic, console_);
    }
    return ShowSeveral(DescribeReport(found, TryTransactions(global_, producers)), topics_.size(),
                       failures);
  }

  absl::Status WithHintAtTrash(const std::string& name, const absl::Status& failure) {
    if (ReasonOf(failure) != Reason::kUnknownTopic) return failure;
    if (!trash_.has_value()) trash_ = ListTrash(admin_.get()).value_or(Trash());
    if (!FindInTrash(*trash_, name, "").ok()) return failure;
    return WithHint(failure,
                    Cat("It's in the trash. catamaran topic undelete ", name, " brings it back."));
  }

  std::optional<Trash> trash_;
  std::vector<std::string> topics_;
};

template std::unique_ptr<Command> New<TopicDescribe>();

}  // namespace catamaran::cli
