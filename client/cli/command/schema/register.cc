#include "client/cli/command/schema/schema_command.h"
#include "schema/json_text.h"

namespace catamaran::cli {

class SchemaRegister : public SchemaFileCommand {
  void Define(Flags& flags) override {
    flags.Help(
        "Add a schema to a subject as its next version, unless the subject has it. The FILE - is "
        "standard input",
        "  catamaran schema register cars-value car.avsc\n"
        "  catamaran schema register cars-value car.proto --reference owner.proto=owner:2\n"
        "  echo '\"string\"' | catamaran schema register cars-key - --format avro");
    DefineFile(flags);
    flags.Switch("--normalize", &normalize_, "Store it with a uniform order and qualified names");
  }

  Outcome Run() override {
    CATAMARAN_ASSIGN_OR_RETURN(const client::Schema schema, ReadSchema());
    if ((subject_.starts_with(' ') || subject_.ends_with(' ')) &&
        HasNoVersions(/*include_deleted=*/true)) {
      return WrongUsage(Cat("\"", Printable(subject_),
                            "\" isn't a valid name for a new subject: remove the space at its "
                            "start or end."));
    }
    const auto registration = registry_->RegisterSchema(subject_, schema, normalize_);
    if (ReasonOf(registration.status()) == Reason::kIncompatibleSchema) {
      return WithHint(registration.status(), Cat("catamaran schema check ", FileWords(),
                                                 " shows all reasons, and what to change."));
    }
    CATAMARAN_RETURN_IF_ERROR(registration.status());
    if (schema.format == client::SchemaFormat::kJson && LacksKeywords(schema.text)) {
      console_->Warn(
          "This JSON Schema has no keyword such as \"type\" or \"properties\", so it allows any "
          "JSON. If the file is a record, delete this version and register a schema.");
    }
    return Show(RegistrationReport(*registration));
  }

  // "id", "title" and the like don't count: they restrict nothing, and records have them too.
  static bool LacksKeywords(std::string_view text) {
    const std::vector<std::string> keywords = Split(
        "$schema $ref $dynamicRef $recursiveRef $defs definitions type enum const allOf anyOf "
        "oneOf not if properties patternProperties additionalProperties unevaluatedProperties "
        "propertyNames required minProperties maxProperties dependencies dependentRequired "
        "dependentSchemas items prefixItems unevaluatedItems contains minItems maxItems "
        "uniqueItems minimum maximum exclusiveMinimum exclusiveMaximum multipleOf minLength "
        "maxLength pattern",
        ' ');
    const std::string compact = CompactJson(text);
    for (JsonParts members(compact); members.Next();) {
      if (IsIn(keywords, members.name())) return false;
    }
    return compact.starts_with('{');
  }

  bool normalize_ = false;
};

template std::unique_ptr<Command> New<SchemaRegister>();

}  // namespace catamaran::cli
