// The bases of the commands of `catamaran schema`.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "client/cli/command/command.h"
#include "client/cli/registry/schema_text.h"
#include "client/cli/report/schema_report.h"

namespace catamaran::cli {

class SchemaCommand : public Command {
 protected:
  Flag DefineSubject(Flags& flags);
  // Leaves `target` as it is if the flag isn't passed.
  static Flag DefineVersion(Flags& flags, const std::string& name, int32_t* target,
                            const std::string& about);

  // A flag for an enumerator of schema_text.h. Its help ends with the choices.
  template <class Enum, class Target>
  static void DefineWord(Flags& flags, const std::string& name, const std::string& type,
                         Target* target, const std::string& about) {
    std::vector<std::string> words;
    for (std::string_view word : WordsOf(Enum{}).subspan(1)) words.emplace_back(word);
    const std::string choices = Join(words, ", ");
    flags
        .Parsed(name, type, target, ParseWord<Enum>, Cat(about, ". One of ", choices),
                Cat(absl::AsciiStrToLower(type), ": use ", choices))
        .Completes(words);
  }

  // False also if the registry can't be asked.
  bool HasNoVersions(bool include_deleted = false) const;

  std::string subject_;
  std::unique_ptr<client::SchemaRegistry> registry_;

 private:
  absl::Status Prepare() override;
  absl::Status Explain(const absl::Status& failure) override;
};

// A command with the arguments SUBJECT and FILE.
class SchemaFileCommand : public SchemaCommand {
 protected:
  void DefineFile(Flags& flags);
  absl::StatusOr<client::Schema> ReadSchema() const;
  // The subject, the file and its flags, for another command line.
  std::string FileWords() const;

 private:
  absl::Status Validate() override;

  std::string file_;
  std::optional<client::SchemaFormat> format_;
  std::vector<std::string> reference_words_;
  std::vector<client::SchemaReference> references_;
};

}  // namespace catamaran::cli
