#include "client/cli/command/table/table_command.h"

namespace catamaran::cli {

class TableDelete : public TableWriteCommand {
  void Define(Flags& flags) override {
    flags.Help(
        "Delete a key. Without a condition, the key needn't exist. catamaran topic delete deletes "
        "a whole table",
        "  catamaran table delete config limit\n"
        "  catamaran table delete config limit --if-version 7");
    DefineKey(flags);
    DefineConditions(flags, {});
  }

  Outcome Run() override { return Write(v1::KeyChange()); }
};

template std::unique_ptr<Command> New<TableDelete>();

}  // namespace catamaran::cli
