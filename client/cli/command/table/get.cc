#include <unistd.h>

#include "client/cli/command/table/table_command.h"
#include "client/cli/table/key_report.h"

namespace catamaran::cli {

class TableGet : public TableCommand {
  void Define(Flags& flags) override {
    flags.Help(
        "Print the value of a key, and a line break. -o wide and -o json also show its version, "
        "token, lifetime and partition. Exit code 9 if the key doesn't exist, and 8 if a "
        "transaction that stays open for the whole --timeout might hide its last value",
        "  catamaran table get positions car-1\n"
        "  catamaran table get config limit -o json\n"
        "  catamaran table get config limit --watch");
    DefineKey(flags);
    flags.Switch("--stale", &stale_,
                 "Also works without a metadata quorum, and waits for no open transaction, but the "
                 "value can be outdated");
    flags.Partitions(&partitions_, "Search only this partition");
    Flag watch = flags.Switch(
        "--watch", &watch_,
        "Print the key, and then its changes. Of several quick changes, it can show only the last");
    flags.Switch("--exact", &exact_, "Print exactly the stored bytes, without a line break")
        .Excludes({watch});
  }

  Outcome Run() override {
    if (exact_ && global_.output != OutputFormat::kTable)
      return WrongUsage("--exact prints only the value. Leave out --exact or -o.");
    request_.set_topic(table_);
    request_.set_key(key_);
    request_.set_stale(stale_);
    request_.mutable_partitions()->Add(partitions_.begin(), partitions_.end());
    CATAMARAN_ASSIGN_OR_RETURN(auto response, admin_->Call<v1::GetKeyResponse>(request_));
    bool is_complete = true;
    if (!response.holds().empty() && !stale_ && !watch_) {
      std::vector<PartitionIndex> held;
      for (const v1::TableHold& hold : response.holds()) held.emplace_back(hold.partition());
      CATAMARAN_ASSIGN_OR_RETURN(is_complete, AwaitHolds(held));
      CATAMARAN_ASSIGN_OR_RETURN(response, admin_->Call<v1::GetKeyResponse>(request_));
      if (is_complete) response.clear_holds();  // they have begun after this command
    }
    WarnOfDoubts(response);
    if (watch_) return Follow(response);
    const ExitCode code = ShowKey(response);
    return is_complete ? code : ExitCode::kPartial;
  }

  ExitCode ShowKey(const v1::GetKeyResponse& response) {
    if (!response.has_entry()) {
      console_->ShowFailure(
          MakeFailure(absl::StatusCode::kNotFound, "UNKNOWN_KEY", NameOfKey() + " doesn't exist."));
      return ExitCode::kNoSuchKey;
    }
    if (!exact_) return Show(KeyReport(EventOf(response.entry()), isatty(STDOUT_FILENO) == 1));
    console_->WriteOut(response.entry().value());
    return ExitCode::kOk;
  }

  // Once, of what the answer can hide.
  void WarnOfDoubts(const v1::GetKeyResponse& response) {
    if (response.misplaced() && !std::exchange(warned_of_place_, true)) {
      console_->Warn(Cat(
          NameOfKey(), " is in partition ",
          response.has_entry() ? response.entry().partition() : response.deleted_in(),
          ", where murmur2 doesn't place it. Its producer uses another partitioner, or the topic "
          "has got more partitions. Look-ups fail if the key is also written to another one."));
    }
    if (!response.holds().empty() && !std::exchange(warned_of_holds_, true)) {
      for (int i = 0; i < std::min(response.holds_size(), kHoldsShownMax); ++i)
        WarnOfHold(response.holds(i));
    }
  }

  Outcome Follow(const v1::GetKeyResponse& first) {
    if (!first.has_entry()) console_->Note(NameOfKey() + " doesn't exist. Waiting for it.");
    Take(first);
    while (!console_->out_broken()) {
      const auto response = admin_->Call<v1::GetKeyResponse>(request_);
      if (response.ok()) {
        WarnOfDoubts(*response);
        trouble_.reset();
        Take(*response);
      } else if (ReasonOf(response.status()) == Reason::kTopicIdMismatch) {
        console_->Warn(Cat("Table ", Printable(table_),
                           " was recreated. Its versions and tokens start over."));
        request_.clear_topic_id();
        request_.clear_after_version();
        request_.clear_max_wait_ms();
      } else {
        CATAMARAN_RETURN_IF_ERROR(WaitOut(response.status()));
      }
    }
    return ExitCode::kOk;
  }

  // Prints what is new, and has the next call wait for more.
  void Take(const v1::GetKeyResponse& response) {
    std::vector<KeyEvent> now;
    if (response.has_entry()) now.push_back(EventOf(response.entry()));
    PrintEvents(view_.Replace(std::move(now)), /*keys_only=*/false);
    request_.set_topic_id(response.topic_id());
    request_.set_after_version(response.has_entry() ? response.entry().version() : -1);
    request_.set_max_wait_ms(WatchWaitMs());
  }

  absl::Status Explain(const absl::Status& failure) override {
    if (ReasonOf(failure) != Reason::kKeyAmbiguous) return failure;
    return WithHint(failure, "--partition N shows what one of these partitions has.");
  }

  static constexpr int kHoldsShownMax = 5;

  bool stale_ = false;
  bool watch_ = false;
  bool exact_ = false;
  std::vector<int32_t> partitions_;
  v1::GetKeyRequest request_;
  KeyView view_;
  bool warned_of_place_ = false;
  bool warned_of_holds_ = false;
};

template std::unique_ptr<Command> New<TableGet>();

}  // namespace catamaran::cli
