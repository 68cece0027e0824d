#include <unistd.h>

#include "client/cli/command/table/table_command.h"

namespace catamaran::cli {

class TablePut : public TableWriteCommand {
  void Define(Flags& flags) override {
    flags.Help(
        "Store the value of a key. Without VALUE, it's all of standard input. Exit code 4 if a "
        "condition doesn't hold",
        "  catamaran table put config limit 80 --if-absent\n"
        "  catamaran table put config limit 90 --if-version 0\n"
        "  catamaran table put config rules < rules.json\n"
        "  catamaran table put members worker-1 10.0.0.7 --ttl 10s");
    DefineKey(flags);
    flags.Argument("VALUE", &value_).Required(false);
    DefineConditions(flags,
                     {flags.Switch("--if-absent", &if_absent_, "Only if the key doesn't exist")});
    DefineLifetime(flags, &ttl_,
                   "Makes the key a lease: it's deleted if no put follows in this time, from 1s to "
                   "10m. With --if-token, it renews the lease. Default: it doesn't expire");
  }

  Outcome Run() override {
    if (!value_.has_value()) {
      if (isatty(STDIN_FILENO) == 1) console_->Note("Type the value. Ctrl-D ends it.");
      CATAMARAN_ASSIGN_OR_RETURN(value_, ReadWholeFile("-", kValueBytesMax));
    }
    v1::KeyChange change;
    change.set_value(*std::move(value_));
    change.set_ttl_ms(static_cast<int32_t>(*InMilliseconds(ttl_)));
    return Write(std::move(change));
  }

  static constexpr size_t kValueBytesMax = 64 << 20;  // the topic's limit is usually far lower

  std::optional<std::string> value_;
  Duration ttl_{0};
};

template std::unique_ptr<Command> New<TablePut>();

}  // namespace catamaran::cli
