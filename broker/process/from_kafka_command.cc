#include "broker/process/from_kafka_command.h"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <system_error>

#include "base/error.h"
#include "base/text.h"
#include "broker/config/config.h"
#include "broker/config/kafka/translation.h"
#include "broker/process/record_output.h"

namespace catamaran::broker {
namespace {

constexpr char kFromKafkaHelp[] =
    R"(Usage: catamarand from-kafka FILE [FLAGS]

Translates the server.properties of a Kafka broker, and says of each key whether it's taken, not
needed, without an equal, or unknown. It copies and prints no passwords or private keys.

  --output FOLDER       write broker.toml, for 'catamarand --config', and cluster.yaml, for
                        'catamaran cluster apply'. Replaces no file. Default: only report
  --override KEY=VALUE  give one of Kafka's keys a value, such as in place of a placeholder
  --ignore KEY          leave one of the file's keys out. Both flags can be repeated

Exit codes: 0 translated, 1 a file can't be written, 2 wrong usage, or the report has errors.
)";

struct FromKafkaArguments {
  std::string file;
  std::string output;
  std::vector<Property> overrides;
  std::vector<std::string> ignored;
};

// No message quotes an argument, since an override can have a password.
absl::StatusOr<FromKafkaArguments> ParseFromKafkaArguments(const std::vector<std::string>& words) {
  const auto wrong = [](std::string_view what) {
    return MakeError(Reason::kInvalidConfig, Cat(what, " See 'catamarand from-kafka --help'."));
  };
  FromKafkaArguments arguments;
  for (size_t i = 0; i < words.size(); ++i) {
    if (!words[i].starts_with('-')) {
      if (!arguments.file.empty()) return wrong("Name only one file.");
      arguments.file = words[i];
      continue;
    }
    const std::string flag = words[i].substr(0, words[i].find('='));
    if (flag != "--output" && flag != "--override" && flag != "--ignore") {
      return wrong("The flags are --output, --override and --ignore.");
    }
    std::string value = words[i].substr(std::min(flag.size() + 1, words[i].size()));
    if (flag == words[i] && i + 1 < words.size()) value = words[++i];
    if (value.empty() || value.starts_with("--")) return wrong(Cat(flag, " needs a value."));
    if (flag == "--output") {
      if (const std::string trouble = PathTrouble(value); !trouble.empty()) return wrong(trouble);
      arguments.output = value;
    } else if (flag == "--ignore") {
      arguments.ignored.push_back(value);
    } else if (const size_t equals = value.find('='); equals != std::string::npos) {
      arguments.overrides.push_back({value.substr(0, equals), value.substr(equals + 1)});
    } else {
      return wrong("--override needs KEY=VALUE.");
    }
  }
  if (arguments.file.empty()) return wrong("Name a server.properties.");
  return arguments;
}

// Reads one byte past the limit, so that ReadProperties() refuses a longer file.
absl::StatusOr<std::string> ReadPropertiesFile(const std::string& path) {
  std::string text(kPropertiesBytesMax + 1, '\0');
  std::FILE* const file = std::fopen(path.c_str(), "rb");
  if (file != nullptr) text.resize(std::fread(text.data(), 1, text.size(), file));
  const int error = file == nullptr || std::ferror(file) != 0 ? errno : 0;
  if (file != nullptr) std::fclose(file);
  if (error == 0) return text;
  return MakeError(Reason::kInvalidConfig,
                   Cat("'", Shown(path), "' can't be read: ", std::strerror(error), "."));
}

// Leaves no file behind if it fails.
absl::Status WriteTranslatedFile(const std::filesystem::path& path, const std::string& text) {
  std::FILE* const file = std::fopen(path.c_str(), "wbx");
  int error = errno;
  if (file != nullptr) {
    const bool is_written = std::fwrite(text.data(), 1, text.size(), file) == text.size();
    if (std::fclose(file) == 0 && is_written) return absl::OkStatus();
    error = errno;
    std::remove(path.c_str());
  }
  const std::string message =
      Cat("'", Shown(path.string()), "' can't be created: ", std::strerror(error),
          ". Nothing was written. Choose another --output.");
  return error == EEXIST ? MakeError(Reason::kInvalidConfig, message)
                         : absl::UnavailableError(message);
}

absl::Status WriteTranslation(const std::filesystem::path& folder, const Translation& translation) {
  std::error_code unused;  // the first file reports it
  std::filesystem::create_directories(folder, unused);
  CATAMARAN_RETURN_IF_ERROR(WriteTranslatedFile(folder / "broker.toml", translation.broker_toml));
  const absl::Status status =
      WriteTranslatedFile(folder / "cluster.yaml", translation.cluster_yaml);
  if (!status.ok()) std::filesystem::remove(folder / "broker.toml", unused);
  return status;
}

}  // namespace

absl::Status RunFromKafkaCommand(const std::vector<std::string>& words, std::FILE* out) {
  if (std::any_of(words.begin(), words.end(),
                  [](const std::string& word) { return word == "--help" || word == "-h"; })) {
    return PrintOutput(kFromKafkaHelp, out);
  }
  CATAMARAN_ASSIGN_OR_RETURN(const FromKafkaArguments arguments, ParseFromKafkaArguments(words));
  CATAMARAN_ASSIGN_OR_RETURN(const std::string text, ReadPropertiesFile(arguments.file));
  CATAMARAN_ASSIGN_OR_RETURN(std::vector<Property> properties, ReadProperties(text));
  properties.insert(properties.end(), arguments.overrides.begin(), arguments.overrides.end());
  const Translation translation = TranslateProperties(properties, arguments.ignored);
  CATAMARAN_RETURN_IF_ERROR(PrintOutput(TranslationReport(translation), out));
  if (translation.has_failed()) {
    return MakeError(Reason::kInvalidConfig,
                     "The file can't be translated, and nothing was written. Fix the errors that "
                     "the report lists.");
  }
  if (arguments.output.empty()) {
    return PrintOutput("Nothing was written. To write the files, add --output FOLDER.\n", out);
  }
  const std::filesystem::path folder = arguments.output;
  CATAMARAN_RETURN_IF_ERROR(WriteTranslation(folder, translation));
  return PrintOutput(
      Cat("Start the broker with: catamarand --config=", (folder / "broker.toml").string(),
          translation.is_open ? "\nIt's open to its network, as Kafka is. To accept that, add: "
                                "--security.profile=open"
                              : "",
          "\nBefore clients connect, run: catamaran cluster apply ",
          (folder / "cluster.yaml").string(), "\n",
          translation.broker_toml.find("catamaran-admin") == std::string::npos
              ? ""
              : "Add to that: --tls-ca CA_FILE --user catamaran-admin --password-file "
                "PASSWORD_FILE\n"),
      out);
}

}  // namespace catamaran::broker
