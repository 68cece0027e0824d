#include "client/cli/contexts.h"

#include <cstdlib>
#include <filesystem>
#include <sstream>

#include "absl/strings/strip.h"
#include "base/error.h"
#include "base/text_file.h"
#include "base/versions/toml.h"
#include "client/cli/console.h"
#include "client/cli/text.h"

namespace catamaran::cli {
namespace {

constexpr size_t kContextFileBytesMax = 1 << 20;

// The flag's value, or else the variable's, or else nothing.
std::string Given(const Context& flags, const char* key, const char* variable) {
  if (flags.contains(key) && !flags.at(key).empty()) return flags.at(key);
  const char* value = std::getenv(variable);
  return value != nullptr ? value : "";
}

std::string NamedFile(const Context& flags) {
  return Given(flags, "config", "CATAMARAN_CLIENT_CONFIG");
}

// Empty: there is no home directory.
std::string DefaultFile() {
  for (const auto& [variable, rest] : {std::pair{"XDG_CONFIG_HOME", ""}, {"HOME", "/.config"}}) {
    const std::string base = Given({}, "", variable);
    if (base.starts_with('/')) return Cat(base, rest, "/catamaran/client.toml");
  }
  return "";
}

absl::Status BadFile(const std::string& path, const toml::source_region& where,
                     std::string_view why) {
  return MakeFailure(absl::StatusCode::kInvalidArgument, "BAD_CONTEXT_FILE",
                     Cat(path, ":", where.begin.line, ": ", why, "."),
                     "Correct the file, or pass another one with --config.");
}

absl::StatusOr<Context> ReadContext(const std::string& path, const toml::node& node) {
  if (!node.is_table()) return BadFile(path, node.source(), "a context must be a table");
  Context context;
  for (const auto& [name, value] : *node.as_table()) {
    const std::string key(name.str());
    std::vector<std::string> known;
    for (const ContextKey& each : kContextKeys) known.push_back(each.name);
    if (!IsIn(known, key)) {
      return BadFile(path, value.source(),
                     Cat("\"", key, "\" isn't a valid key: use ", Join(known, ", ")));
    }
    if (key == "tls" ? !value.is_boolean() : !value.is_string()) {
      return BadFile(path, value.source(),
                     Cat(key, " must be ", key == "tls" ? "true or false" : "text in quotes"));
    }
    context[key] =
        key == "tls" ? (value.value_or(false) ? "true" : "false") : value.as_string()->get();
  }
  return context;
}

// Adds what `chosen` lacks. A login isn't mixed from two people's values.
void FillFrom(Context weaker, Context* chosen) {
  std::erase_if(weaker, [](const auto& item) { return item.second.empty(); });
  const bool has_token = chosen->contains("token") || chosen->contains("token_file");
  const bool has_user = chosen->contains("user");
  const bool only_certificate = chosen->contains("tls_certificate") && !has_user;
  if (has_token || only_certificate ||
      (has_user && weaker.contains("user") && weaker["user"] != chosen->at("user"))) {
    for (const char* key : {"user", "password", "password_file"}) weaker.erase(key);
  }
  if (has_token || has_user || only_certificate) {
    for (const char* key : {"token", "token_file"}) weaker.erase(key);
  }
  if (chosen->contains("password")) weaker.erase("password_file");
  chosen->merge(weaker);
}

}  // namespace

absl::StatusOr<ContextFile> LoadContexts(const Context& flags) {
  ContextFile file;
  file.path = NamedFile(flags).empty() ? DefaultFile() : NamedFile(flags);
  std::error_code error;
  if (!std::filesystem::exists(file.path, error)) return file;
  CATAMARAN_ASSIGN_OR_RETURN(const std::string bytes,
                             ReadSmallFile(file.path, kContextFileBytesMax));
  const absl::StatusOr<std::string_view> text = DecodeTextFile(bytes);
  if (!text.ok()) {
    const auto line = static_cast<toml::source_index>(NumberIn(text.status(), "line"));
    return BadFile(file.path, {.begin = {line, 1}},
                   FromAbsl(absl::StripSuffix(text.status().message(), ".")));
  }
  const toml::parse_result parsed = toml::parse(*text);
  if (!parsed) return BadFile(file.path, parsed.error().source(), parsed.error().description());
  for (const auto& [key, node] : parsed.table()) {
    if (key == "current" && node.is_string()) {
      file.current = node.as_string()->get();
    } else if (key == "contexts" && node.is_table()) {
      for (const auto& [name, context] : *node.as_table()) {
        CATAMARAN_ASSIGN_OR_RETURN(file.contexts[std::string(name.str())],
                                   ReadContext(file.path, context));
      }
    } else {
      return BadFile(file.path, node.source(),
                     "the file can only have current = \"NAME\" and tables [contexts.NAME]");
    }
  }
  return file;
}

absl::Status SaveContexts(const ContextFile& file) {
  if (file.path.empty()) {
    return MakeFailure(absl::StatusCode::kInvalidArgument, "NO_DIRECTORY",
                       "HOME isn't set, so there is no default file for contexts.",
                       "Pass a file with --config.");
  }
  toml::table contexts;
  for (const auto& [name, context] : file.contexts) {
    toml::table table;
    for (const auto& [key, value] : context) {
      if (!IsUtf8(name) || !IsUtf8(value)) {
        return MakeError(Reason::kInvalidArgument, "A context's name and values must be UTF-8.");
      }
      key == "tls" ? table.insert(key, value == "true") : table.insert(key, value);
    }
    contexts.insert(name, std::move(table));
  }
  const toml::table all{{"current", file.current}, {"contexts", std::move(contexts)}};
  std::ostringstream text;
  text << toml::toml_formatter(all, toml::format_flags::allow_unicode_strings) << "\n";
  return WritePrivateFile(file.path, text.str());
}

absl::Status CheckHasContext(const ContextFile& file, const std::string& name) {
  if (file.contexts.contains(name)) return absl::OkStatus();
  return MakeFailure(absl::StatusCode::kNotFound, "UNKNOWN_CONTEXT",
                     Cat("There is no context \"", name, "\" in ", file.path, "."),
                     "catamaran context list shows all contexts, and context set creates one.");
}

absl::StatusOr<Context> ChooseContext(const Context& flags) {
  Context chosen;
  FillFrom(flags, &chosen);
  const bool is_typed = chosen.contains("context");
  Context variables = {{"password", Given({}, "", "CATAMARAN_PASSWORD")}};
  if (!is_typed) {
    variables["token"] = Given({}, "", "CATAMARAN_TOKEN");
    // A number is the fencing token of `table lock`, which has moved the login's token.
    if (ParseInt64(variables["token"]).has_value())
      variables["token"] = Given({}, "", "CATAMARAN_CLIENT_TOKEN");
    for (const ContextKey& key : kContextKeys) variables[key.name] = Given({}, "", key.variable);
    FillFrom(variables, &chosen);
  }
  std::string name = Given(flags, "context", "CATAMARAN_CONTEXT");
  const bool is_named = !NamedFile(flags).empty();
  if (name.empty() && !is_named && chosen.contains("brokers")) return chosen;

  CATAMARAN_ASSIGN_OR_RETURN(const ContextFile file, LoadContexts(flags));
  if (name.empty()) name = file.current;
  if (is_named && file.contexts.empty()) {
    return MakeFailure(
        absl::StatusCode::kInvalidArgument, "BAD_CONTEXT_FILE",
        Cat("The file ", file.path, " doesn't exist, or has no contexts."),
        "Check --config and CATAMARAN_CLIENT_CONFIG. catamaran context set creates a context.");
  }
  if (name.empty()) return chosen;
  CATAMARAN_RETURN_IF_ERROR(CheckHasContext(file, name));
  Context context = file.contexts.at(name);
  for (const ContextKey& key : kContextKeys) {
    if (std::string_view(key.type) != "FILE" || context[key.name].empty()) continue;
    context[key.name] =
        (std::filesystem::path(file.path).parent_path() / context[key.name]).string();
  }
  FillFrom(std::move(context), &chosen);
  if (is_typed) FillFrom(variables, &chosen);
  return chosen;
}

}  // namespace catamaran::cli
