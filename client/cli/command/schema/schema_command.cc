#include "client/cli/command/schema/schema_command.h"

#include <sys/stat.h>

#include "base/text_file.h"

namespace catamaran::cli {

Flag SchemaCommand::DefineSubject(Flags& flags) {
  // An empty word, as from an unset variable, would mean the whole registry.
  const auto parse = [](const std::string& word) {
    return !word.empty() && IsUtf8(word) ? std::optional(word) : std::nullopt;
  };
  return flags.Parsed("SUBJECT", "", &subject_, parse, "", "subject: use a name such as cars-value")
      .Completes(Names::kSubjects);
}

Flag SchemaCommand::DefineVersion(Flags& flags, const std::string& name, int32_t* target,
                                  const std::string& about) {
  return flags.Parsed(name, "N", target, ParseSchemaVersion, about,
                      "version: use a whole number from 1, or latest");
}

absl::Status SchemaCommand::Prepare() {
  CATAMARAN_ASSIGN_OR_RETURN(registry_, OpenRegistry(global_));
  return absl::OkStatus();
}

bool SchemaCommand::HasNoVersions(bool include_deleted) const {
  const absl::Status described = registry_->DescribeSubject(subject_, include_deleted).status();
  return ReasonOf(described) == Reason::kUnknownSchema;
}

absl::Status SchemaCommand::Explain(const absl::Status& failure) {
  if (ReasonOf(failure) != Reason::kUnknownSchema || subject_.empty() ||
      HasNoVersions(/*include_deleted=*/true)) {
    return failure;
  }
  return WithHint(failure,
                  Cat("catamaran schema describe ", ShellWord(subject_), " shows its versions."));
}

void SchemaFileCommand::DefineFile(Flags& flags) {
  DefineSubject(flags);
  flags.Argument("FILE", &file_).Path();
  DefineWord<client::SchemaFormat>(
      flags, "--format", "FORMAT", &format_,
      "The schema's language, if FILE doesn't end in .avsc, .proto or .json");
  flags.Plain("--reference", "NAME=SUBJECT[:VERSION]", &reference_words_,
              "Another schema that the text uses. NAME is Avro's full name, Protobuf's import, or "
              "JSON Schema's $ref. The default version is the latest");
}

absl::Status SchemaFileCommand::Validate() {
  struct stat found = {};
  if (file_ != "-" && stat(file_.c_str(), &found) != 0 && stat(subject_.c_str(), &found) == 0 &&
      S_ISREG(found.st_mode)) {
    return WrongUsage(Cat("\"", Printable(subject_), "\" is a file, and \"", Printable(file_),
                          "\" isn't. Pass the subject first, then the file."));
  }
  for (const std::string& word : reference_words_) {
    const std::optional<client::SchemaReference> reference = ParseReference(word);
    if (!reference.has_value()) {
      return WrongUsage(Cat("\"", Printable(word),
                            "\" isn't a valid reference: use NAME=SUBJECT or NAME=SUBJECT:VERSION. "
                            "A subject with a colon needs its version, or :latest."));
    }
    references_.push_back(*reference);
  }
  if (!format_.has_value()) format_ = FormatOfFile(file_);
  if (format_.has_value()) return absl::OkStatus();
  return WrongUsage(Cat("The format of \"", Printable(file_),
                        "\" isn't known, since the name doesn't end in .avsc, .proto or .json. "
                        "Pass --format avro, protobuf or json."));
}

absl::StatusOr<client::Schema> SchemaFileCommand::ReadSchema() const {
  CATAMARAN_ASSIGN_OR_RETURN(const std::string bytes, ReadSmallFile(file_, schema::kTextBytesMax));
  const absl::StatusOr<std::string_view> text = DecodeTextFile(bytes);
  if (!text.ok()) {
    return MakeError(Reason::kInvalidSchema, Cat(Printable(file_), ": ", text.status().message()));
  }
  return client::Schema{.format = *format_, .text = std::string(*text), .references = references_};
}

std::string SchemaFileCommand::FileWords() const {
  std::string words = Cat(ShellWord(subject_), " ", file_ == "-" ? file_ : ShellWord(file_));
  if (format_ != FormatOfFile(file_)) {
    words += Cat(" --format ", absl::AsciiStrToLower(WordOf(*format_)));
  }
  for (const std::string& word : reference_words_) words += Cat(" --reference ", ShellWord(word));
  return words;
}

}  // namespace catamaran::cli
