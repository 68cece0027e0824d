#include "client/cli/command/schema/schema_command.h"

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
    CATAMARAN_ASSIGN_OR_RETURN(const client::Registration registration,
                               registry_->RegisterSchema(subject_, schema, normalize_));
    return Show(RegistrationReport(registration));
  }

  bool normalize_ = false;
};

template std::unique_ptr<Command> New<SchemaRegister>();

}  // namespace catamaran::cli
