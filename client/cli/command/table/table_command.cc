#include "client/cli/command/table/table_command.h"

#include "client/cli/table/key_report.h"

namespace catamaran::cli {
namespace {

constexpr Duration kLifetimeMin = std::chrono::seconds(1);
constexpr Duration kLifetimeMax = std::chrono::minutes(10);
// A broker remembers a request id for two minutes, so a later repetition could be stored twice.
constexpr Duration kWriteRetriesMax = std::chrono::seconds(90);

}  // namespace

KeyEvent EventOf(v1::TableEntry entry) {
  return {.key = std::move(*entry.mutable_key()),
          .value = std::move(*entry.mutable_value()),
          .partition = entry.partition(),
          .version = entry.version(),
          .timestamp_ms = entry.timestamp_ms(),
          .token = entry.token(),
          .ttl_ms = entry.ttl_ms()};
}

bool IsPassingTrouble(const absl::Status& failure) {
  return IsRetriable(ReasonOf(failure)) || OutcomeOf(failure) == catamaran::Outcome::kUnknown;
}

void TableCommand::DefineTable(Flags& flags) {
  flags.Argument("TABLE", &table_).Completes(Names::kTopics);
}

void TableCommand::DefineKey(Flags& flags) {
  DefineTable(flags);
  flags.Argument("KEY", &key_);
  flags.Switch("--base64-key", &key_is_base64_, "KEY is in Base64, as key_base64 of -o json is");
}

absl::Status TableCommand::Validate() {
  if (!key_is_base64_) return absl::OkStatus();
  const std::optional<std::string> key = FromBase64(key_);
  if (!key.has_value()) {
    return WrongUsage(Cat("\"", PrintableCut(key_, 100),
                          "\" isn't valid Base64. Correct the key, or leave out --base64-key."));
  }
  key_ = *key;
  return absl::OkStatus();
}

void TableCommand::DefineLifetime(Flags& flags, Duration* ttl, const std::string& about) {
  const auto parse = [](std::string_view word) {
    const std::optional<Duration> parsed = ParseDuration(word);
    return parsed >= kLifetimeMin && parsed <= kLifetimeMax ? parsed : std::nullopt;
  };
  flags.Parsed("--ttl", "DURATION", ttl, parse, about, "lifetime: use 1s to 10m");
}

std::string TableCommand::NameOfKey(std::string_view word) const {
  return Cat(word, " \"", PrintableCut(key_, 100), "\" of table ", Printable(table_));
}

void TableCommand::WarnOfHold(const v1::TableHold& hold) {
  std::string name = Cat("of producer ", hold.producer_id());
  // The name is an extra, and needs rights of its own.
  if (const auto admin = OpenImpatientAdmin(global_, std::chrono::seconds(3)); admin.ok()) {
    const auto list =
        (*admin)->ListTransactions({.producer_ids = {ProducerId(hold.producer_id())}});
    if (list.ok() && !list->transactions.empty()) name = ShellWord(list->transactions.front().id);
  }
  console_->Warn(Cat("The open transaction ", name, " holds ", Printable(table_), "-",
                     hold.partition(), " at offset ", hold.first_offset(),
                     ". Later records aren't shown until it ends. catamaran transaction list "
                     "shows it."));
}

absl::StatusOr<bool> TableCommand::AwaitHolds(const std::vector<PartitionIndex>& partitions) {
  CATAMARAN_ASSIGN_OR_RETURN(
      const std::vector<PartitionBounds> written,
      LookUpBounds(admin_.get(), table_, partitions, client::IsolationLevel::kReadUncommitted));
  CATAMARAN_ASSIGN_OR_RETURN(const std::vector<Offset> stable,
                             AwaitTransactions(table_, partitions, written));
  for (size_t i = 0; i < partitions.size(); ++i) {
    if (stable[i] < written[i].end) return false;
  }
  return true;
}

int32_t TableCommand::WatchWaitMs() const {
  return static_cast<int32_t>(*InMilliseconds(std::min(kWatchWaitMax, global_.timeout / 2)));
}

void TableCommand::PrintEvents(const std::vector<KeyEvent>& events, bool keys_only) {
  for (const KeyEvent& event : events)
    console_->WriteOut(RenderKeyEvent(event, keys_only, global_.output));
  console_->FlushOut();
}

absl::Status TableCommand::WaitOut(const absl::Status& failure) {
  const Reason reason = ReasonOf(failure);
  if (reason != Reason::kUnknownTopic && !IsPassingTrouble(failure)) return failure;
  if (std::exchange(trouble_, reason) != reason) {
    if (reason == Reason::kUnknownTopic) {
      console_->Warn(Cat("Table ", Printable(table_),
                         " was deleted. The watch continues when it exists again."));
    } else {
      console_->Note(WaitingNote(failure));
    }
  }
  WaitInterruptible(kLookAgainAfter);
  return absl::OkStatus();
}

absl::Status TableWriteCommand::Prepare() {
  global_.timeout = std::min(global_.timeout, kWriteRetriesMax);
  return Connect();
}

void TableWriteCommand::DefineConditions(Flags& flags, std::vector<Flag> others) {
  others.push_back(flags.Number("--if-version", &if_version_, 0, INT64_MAX,
                                "Only if the key exists with this version",
                                "version: use 0 or more"));
  others.push_back(flags.Number("--if-token", &if_token_, 0, INT64_MAX,
                                "Only if this same key exists with this token",
                                "token: use 0 or more"));
  for (Flag flag : others) flag.Excludes(others);
}

Outcome TableWriteCommand::Write(v1::KeyChange change) {
  v1::WriteKeysRequest request;
  request.set_topic(table_);
  change.set_key(key_);
  const bool is_put = change.has_value();
  const int32_t ttl_ms = change.ttl_ms();
  *request.add_changes() = std::move(change);
  v1::KeyCondition condition;
  condition.set_key(key_);
  if (if_absent_) condition.set_exists(false);
  if (if_version_.has_value()) condition.set_version(*if_version_);
  if (if_token_.has_value()) condition.set_token(*if_token_);
  if (condition.kind_case() != v1::KeyCondition::KIND_NOT_SET)
    *request.add_conditions() = condition;
  // Admin::Call adds the request id, and keeps it through its retries.
  CATAMARAN_ASSIGN_OR_RETURN(const auto response, admin_->Call<v1::WriteKeysResponse>(request));
  if (response.results_size() != 1)
    return MakeError(Reason::kInternal, "The broker's answer has no result.");
  const v1::WriteKeysResponse::Result& result = response.results(0);
  if (is_put && if_token_.has_value() && ttl_ms == 0)
    console_->Note("The key doesn't expire. To renew a lease, pass --ttl.");
  return Show({Members({BytesMember("key", key_),
                        {"version", result.version()},
                        {"token", is_put ? Value(result.token()) : Value()},
                        {"ttl_ms", ttl_ms},
                        {"partition", response.partition()}}),
               {key_},
               Cat(is_put ? "Stored" : "Deleted", " as version ", result.version(), ".",
                   ttl_ms > 0 ? Cat(" The lease has token ", result.token(), ".") : "", "\n")});
}

absl::Status TableWriteCommand::Explain(const absl::Status& failure) {
  const std::string look =
      Cat("catamaran table get ", ShellWord(table_), " ",
          key_.size() <= 100 && key_ == Printable(key_) && !key_.starts_with('-') ? ShellWord(key_)
                                                                                  : "KEY",
          " -o wide shows the key");
  if (ReasonOf(failure) == Reason::kVersionMismatch) {
    if (NumberIn(failure, "version") >= 0) return WithHint(failure, look + ".");
    return WithHint(failure, if_token_.has_value()
                                 ? "The key's lease has ended, or it never had one."
                                 : "A missing key has no version. It might have been deleted.");
  }
  if (ReasonOf(failure) != Reason::kOutcomeUnknown) return failure;
  return WithHint(MakeError(Reason::kOutcomeUnknown, WithoutDenials(std::string(failure.message())),
                            GetErrorDetail(failure)->metadata),
                  Cat("The change might have been stored, or still be stored. ", look, "."));
}

}  // namespace catamaran::cli
