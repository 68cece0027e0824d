#include "client/cli/command/context/context_command.h"

namespace catamaran::cli {

class ContextList : public ContextCommand {
  void Define(Flags& flags) override {
    flags.Help("List the contexts. -o json shows all their values", "  catamaran context list");
  }

  Outcome Run() override {
    using Named = std::pair<std::string, Context>;
    const std::vector<Named> contexts(file_.contexts.begin(), file_.contexts.end());
    Report report = Tabulate(contexts, [this](Named named) {
      const bool is_current = named.first == file_.current;
      Row row = {Column("NAME", "name", named.first),
                 Column("CURRENT", "current", Value(is_current)).As(is_current ? "yes" : ""),
                 Column("BROKERS", named.second["brokers"]), Column("USER", named.second["user"])};
      for (const ContextKey& key : kContextKeys) {
        const std::string& value = named.second[key.name];
        row.push_back(Field(key.name, *key.type == '\0' ? Value(value == "true") : Value(value)));
      }
      return row;
    });
    report.document = Members({{"file", file_.path}, {"contexts", report.document}});
    if (contexts.empty()) report.next = "catamaran context set NAME --brokers HOST:PORT";
    return Show(report);
  }
};

template std::unique_ptr<Command> New<ContextList>();

}  // namespace catamaran::cli
