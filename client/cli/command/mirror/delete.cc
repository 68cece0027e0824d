#include "client/cli/command/mirror/mirror_command.h"

namespace catamaran::cli {

class MirrorDelete : public MirrorCommand {
  void Define(Flags& flags) override {
    flags.Help(
        "Delete a mirror whose topics are all promoted or deleted. It deletes no records, "
        "but ends the way back to its source. Asks for confirmation",
        "  catamaran mirror delete old --yes");
    flags.Argument("SOURCE", &source_);
    flags.Yes(&yes_);
  }

  Outcome Run() override {
    CATAMARAN_RETURN_IF_ERROR(Describe().status());
    CATAMARAN_RETURN_IF_ERROR(Confirm(
        Cat("Delete mirror ", Printable(source_), "? Its topics then can't return to the source."),
        "deleted"));
    v1::DeleteMirrorRequest request;
    request.set_source(source_);
    CATAMARAN_ASSIGN_OR_RETURN(const auto response,
                               admin_->Call<v1::DeleteMirrorResponse>(request));
    return Show(Changed(response.changed(), Cat("Deleted mirror ", source_, ".")));
  }
};

template std::unique_ptr<Command> New<MirrorDelete>();

}  // namespace catamaran::cli
