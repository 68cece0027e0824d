#include "client/cli/command/mirror/mirror_command.h"

namespace catamaran::cli {

class MirrorAlter : public MirrorCommand {
  void Define(Flags& flags) override {
    flags.Help(
        "Change what a mirror selects, or its rate. Topics that it has already keep following",
        "  catamaran mirror alter old --topics 'orders*,payments'\n"
        "  catamaran mirror alter old --rate 0");
    flags.Argument("SOURCE", &source_);
    DefineSelection(flags, /*changes=*/true);
    flags.Switch("--no-acls", &ends_acls_, "Stop copying ACLs. Those that are here stay");
    DefineRate(flags);
    DefineAdoption(flags);
    flags.Switch("--no-adopt", &ends_adoption_, "Adopt no more topics");
    flags.Yes(&yes_);
  }

  absl::Status Validate() override {
    if (adopts_ && ends_adoption_) return WrongUsage("Use --adopt or --no-adopt.");
    return acls_ && ends_acls_ ? WrongUsage("Use --acls or --no-acls.") : MirrorCommand::Validate();
  }

  Outcome Run() override {
    v1::UpdateMirrorRequest request;
    if (rate_.has_value()) request.set_bytes_per_second(*rate_);
    if (adopts_ || ends_adoption_) request.set_adopt(adopts_);
    if (!topics_.empty() || !groups_.empty() || !subjects_.empty() || no_groups_ || no_subjects_ ||
        acls_ || ends_acls_) {
      CATAMARAN_ASSIGN_OR_RETURN(const auto before, Describe());
      for (const v1::Mirror& mirror : before.mirrors())
        *request.mutable_selection() = mirror.selection();
      Select(request.mutable_selection());
      if (ends_acls_) request.mutable_selection()->set_acls(false);
      CATAMARAN_RETURN_IF_ERROR(ConfirmAcls(request.selection()));
    }
    return Update(request, "Changed");
  }

  bool ends_acls_ = false;
  bool ends_adoption_ = false;
};

template std::unique_ptr<Command> New<MirrorAlter>();

}  // namespace catamaran::cli
