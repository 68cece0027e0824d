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
    validate_new_.Define(flags, "validate-new",
                         "For Avro: refuse a new schema with an invalid name or default. This is "
                         "the default");
    flags.Number("--reserve-ids", &reserved_id_, 1, INT32_MAX,
                 "Give no new schema an id up to N, since another registry has used them. Only "
                 "without SUBJECT. This can't be undone, so it asks for confirmation");
    flags.Switch("--reset", &reset_,
                 "First remove all settings that are set here. Reserved ids stay reserved");
    flags.Switch("--force", &change_.force, "Allow --mode IMPORT although there are versions");
    flags.Yes(&yes_);
  }

  absl::Status Validate() override {
    change_.set.normalize = normalize_.value();
    change_.set.lenient = lenient_.value();
    change_.set.validate_new = validate_new_.value();
    change_.set.last_reserved_id = static_cast<int32_t>(reserved_id_);
    if (reserved_id_ > 0 && !subject_.empty()) {
      return WrongUsage("Ids belong to all subjects. Pass --reserve-ids without SUBJECT.");
    }
    change_.reset_compatibility = change_.reset_mode = reset_;
    if (!change_.force || change_.set.mode == client::SchemaMode::kImport) return absl::OkStatus();
    return WrongUsage("--force is only for --mode IMPORT.");
  }

  Outcome Run() override {
    if (reserved_id_ > 0) {
      CATAMARAN_RETURN_IF_ERROR(
          Confirm(Cat("Reserve the schema ids up to ", reserved_id_, " permanently?")));
    }
    const bool changes = reset_ || change_.set != client::SchemaSettings();
    CATAMARAN_ASSIGN_OR_RETURN(const client::SchemaSettingsDescription settings,
                               changes ? registry_->AlterSettings(subject_, change_)
                                       : registry_->DescribeSettings(subject_));
    if (!subject_.empty() && HasNoVersions()) {
      console_->Warn(Cat("Subject ", Printable(subject_),
                         " has no versions. Check its name with catamaran schema list."));
    }
    if (reserved_id_ > 0 && reserved_id_ < settings.own.last_reserved_id) {
      console_->Warn(Cat("The ids up to ", settings.own.last_reserved_id,
                         " were reserved before, and stay reserved."));
    }
    return Show(SchemaSettingsReport(subject_, settings));
  }

  client::SchemaSettingsChange change_;
  Toggle normalize_;
  Toggle lenient_;
  Toggle validate_new_;
  int64_t reserved_id_ = 0;
  bool reset_ = false;
};

template std::unique_ptr<Command> New<SchemaSettings>();

}  // namespace catamaran::cli
