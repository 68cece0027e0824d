// What the `table` commands share.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "catamaran/v1/table_service.pb.h"
#include "client/cli/command/command.h"
#include "client/cli/table/key_view.h"

namespace catamaran::cli {

KeyEvent EventOf(v1::TableEntry entry);
// Whether the same call can succeed later without anybody's help.
bool IsPassingTrouble(const absl::Status& failure);

class TableCommand : public Command {
 protected:
  // A watch notices after this time that its output is closed.
  static constexpr Duration kWatchWaitMax = std::chrono::seconds(1);

  absl::Status Prepare() override { return Connect(); }

  void DefineTable(Flags& flags);
  // TABLE and KEY, with --base64-key. Validate() then decodes the key.
  void DefineKey(Flags& flags);
  absl::Status Validate() override;
  void DefineLifetime(Flags& flags, Duration* ttl, const std::string& about);

  // `Key "limit" of table config`, with a capital letter or without.
  std::string NameOfKey(std::string_view word = "Key") const;
  void WarnOfHold(const v1::TableHold& hold);
  // A transaction that is open hides the acknowledged records behind it. Waits for the ones that
  // are open now. False: one has outlasted --timeout.
  absl::StatusOr<bool> AwaitHolds(const std::vector<PartitionIndex>& partitions);

  // For watches. The wait of a call, which is well within --timeout.
  int32_t WatchWaitMs() const;
  void PrintEvents(const std::vector<KeyEvent>& events, bool keys_only);
  // Pauses after a failure that can pass, and says so if it's a new one. Returns other failures.
  // A table that was deleted can come back.
  absl::Status WaitOut(const absl::Status& failure);

  std::string table_;
  std::string key_;
  std::optional<Reason> trouble_;  // that WaitOut has reported; reset it after a success

 private:
  bool key_is_base64_ = false;
};

// The base of `put` and `delete`.
class TableWriteCommand : public TableCommand {
 protected:
  absl::Status Prepare() override;
  absl::Status Explain(const absl::Status& failure) override;

  // Adds --if-version and --if-token, which exclude each other and `others`.
  void DefineConditions(Flags& flags, std::vector<Flag> others);
  // Sends `change` of key_ with the conditions, and shows the result.
  Outcome Write(v1::KeyChange change);

  bool if_absent_ = false;

 private:
  std::optional<int64_t> if_version_;
  std::optional<int64_t> if_token_;
};

}  // namespace catamaran::cli
