#include "client/cli/command/schema/schema_command.h"

namespace catamaran::cli {

class SchemaSettings : public SchemaCommand {
  // --NAME and --no-NAME.
  struct Toggle {
    bool on = false;
    bool off = false;

    void Define(Flags& flags, const std::string& name, const std::string& about) {
      Flag yes = flags.Switch(Cat("--", name), &on, about);
      yes.Excludes({flags.Switch(Cat("--no-", name), &off, Cat("Turn --", name, " off"))});
    }
    std::optional<bool> value() const { return on || off ? std::optional(on) : std::nullopt; }
  };

  void Define(Flags& flags) override {
    flags.Help(
        "Show or change the settings of a subject. Without SUBJECT: those of the registry, which "
        "apply where a subject sets nothing",
        "  catamaran schema settings\n"
        "  catamaran schema settings cars-value --compatibility FULL_TRANSITIVE\n"
        "  catamaran schema settings cars-value --reset");
    DefineSubject(flags).Required(false);
    DefineWord<client::SchemaCompatibility>(
        flags, "--compatibility", "LEVEL", &change_.set.compatibility, "The rule for new versions");
    DefineWord<client::SchemaMode>(flags, "--mode", "MODE", &change_.set.mode,
                                   "Which changes are allowed");
    normalize_.Define(flags, "normalize", "Normalize each schema that is registered or looked for");
    lenient_.Define(flags, "lenient",
                    "For JSON Schema: assume that writers send only the properties that their "
                    "schema names, so that an optional property can be added to an open object");
    flags.Switch("--reset", &reset_, "First remove all settings that are set here");
    flags.Switch("--force", &change_.force, "Allow --mode IMPORT although there are versions");
  }

  absl::Status Validate() override {
    change_.set.normalize = normalize_.value();
    change_.set.lenient = lenient_.value();
    change_.reset_compatibility = change_.reset_mode = reset_;
    if (!change_.force || change_.set.mode == client::SchemaMode::kImport) return absl::OkStatus();
    return WrongUsage("--force is only for --mode IMPORT.");
  }

  Outcome Run() override {
    const bool changes = reset_ || change_.set != client::SchemaSettings();
    CATAMARAN_ASSIGN_OR_RETURN(const client::SchemaSettingsDescription settings,
                               changes ? registry_->AlterSettings(subject_, change_)
                                       : registry_->DescribeSettings(subject_));
    if (!subject_.empty() && HasNoVersions()) {
      console_->Warn(Cat("Subject ", Printable(subject_),
                         " has no versions. Check its name with catamaran schema list."));
    }
    return Show(SchemaSettingsReport(subject_, settings));
  }

  client::SchemaSettingsChange change_;
  Toggle normalize_;
  Toggle lenient_;
  bool reset_ = false;
};

template std::unique_ptr<Command> New<SchemaSettings>();

}  // namespace catamaran::cli
