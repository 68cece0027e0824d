#include "broker/mirror/source/source_file.h"

#include <map>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/error.h"
#include "base/text.h"
#include "base/text_file.h"
#include "broker/config/config_toml.h"

namespace catamaran::broker::mirror {
namespace {

constexpr absl::string_view kSourceKeys[] = {"brokers",
                                             "allowed_hosts",
                                             "tls",
                                             "tls_ca",
                                             "tls_certificate",
                                             "tls_key",
                                             "tls_server_name",
                                             "user",
                                             "password_file",
                                             "token_file",
                                             "token_extensions",
                                             "mechanism",
                                             "registry",
                                             "registry_ca",
                                             "registry_user",
                                             "registry_password_file",
                                             "registry_token_file"};

// Reads one source's file and the files that it names, within one call of ReadSourceFile. No error
// quotes a value, since a misplaced one can be a password.
class SourceReader {
 public:
  SourceReader(std::string name, const ReadInFolder& read) : name_(std::move(name)), read_(read) {}

  absl::StatusOr<SourceFile> Read() {
    CATAMARAN_RETURN_IF_ERROR(ReadKeys());
    CATAMARAN_RETURN_IF_ERROR(ReadHosts());
    CATAMARAN_RETURN_IF_ERROR(ReadTls());
    CATAMARAN_RETURN_IF_ERROR(ReadLogin());
    CATAMARAN_RETURN_IF_ERROR(ReadExtensions());
    CATAMARAN_RETURN_IF_ERROR(ReadRegistry());
    CATAMARAN_RETURN_IF_ERROR(ReadRegistryLogin());
    return std::move(file_);
  }

 private:
  absl::Status ReadKeys() {
    const std::optional<std::string> text = read_(name_);
    if (!text.has_value())
      return Refuse(
          "It's missing, or the broker's user can't read it. Put it into the folder that the "
          "broker's setting mirror.sources names.");
    if (const auto decoded = DecodeTextFile(*text); !decoded.ok())
      return Refuse(decoded.status().message());
    const auto values = ReadToml(name_, *text);
    // The parser's own message can quote a password.
    if (!values.ok()) {
      return Refuse("Line ", NumberIn(values.status(), "line"),
                    " isn't valid. Write each key once, as key = \"text\", and a list as \"a,b\".");
    }
    for (const FileValue& value : *values) {
      if (!absl::c_linear_search(kSourceKeys, value.key)) {
        return Refuse("Line ", value.line, " has an unknown key. Use these, without a section: ",
                      absl::StrJoin(kSourceKeys, ", "), ".");
      }
      values_[value.key] = value.text;
    }
    return absl::OkStatus();
  }

  absl::Status ReadHosts() {
    for (const std::string& text : ListOf("brokers")) {
      const HostPort address = ParseHostPort(text).value_or(HostPort());
      if (address.port == 0 || !source_.hosts.Add(address.host))
        return Refuse("Each address in brokers must be HOST:PORT, without a scheme.");
      source_.brokers.push_back(address);
    }
    if (source_.brokers.empty() || source_.brokers.size() > kSourceBrokersMax)
      return Refuse("It needs brokers = \"HOST:PORT,...\", with at most ", kSourceBrokersMax,
                    " addresses.");
    for (const std::string& rule : ListOf("allowed_hosts")) {
      if (!source_.hosts.Add(rule))
        return Refuse(
            "allowed_hosts takes hosts without ports, patterns such as *.kafka.example.com, and "
            "networks such as 10.1.0.0/16.");
    }
    return absl::OkStatus();
  }

  absl::Status ReadTls() {
    source_.has_tls = values_["tls"] != "false";
    if (Has("tls") && source_.has_tls && values_["tls"] != "true")
      return Refuse("tls must be true or false.");
    if (!source_.has_tls && (Has("tls_ca") || Has("tls_key") || Has("tls_server_name")))
      return Refuse("The other keys for TLS have no effect with tls = false. Remove them or it.");
    if (Has("tls_certificate") != Has("tls_key"))
      return Refuse("tls_certificate and tls_key need each other.");
    file_.tls_server_name = values_["tls_server_name"];
    CATAMARAN_RETURN_IF_ERROR(ReadNamed("tls_ca", &file_.tls.authorities));
    CATAMARAN_RETURN_IF_ERROR(ReadNamed("tls_certificate", &file_.tls.certificate));
    return ReadNamed("tls_key", &file_.tls.key);
  }

  absl::Status ReadLogin() {
    if (Has("user") != Has("password_file"))
      return Refuse("user and password_file need each other.");
    if (Has("user") && Has("token_file"))
      return Refuse("It has user and token_file. Remove one of them.");
    std::vector<std::string_view> fitting = {""};  // the default first
    if (Has("user")) fitting = {kScramSha512, kScramSha256, kPlain};
    if (Has("token_file")) fitting = {kOAuthBearer};
    SourceLogin& login = source_.login;
    login = {absl::AsciiStrToUpper(values_["mechanism"]), values_["user"]};
    if (!Has("mechanism")) login.mechanism = fitting.front();
    if (!absl::c_linear_search(fitting, login.mechanism))
      return Refuse(
          "mechanism must be SCRAM-SHA-512, SCRAM-SHA-256 or PLAIN with user, or OAUTHBEARER with "
          "token_file.");
    return ReadNamed(Has("user") ? "password_file" : "token_file", &login.secret);
  }

  absl::Status ReadExtensions() {
    if (Has("token_extensions") && !Has("token_file"))
      return Refuse("token_extensions needs token_file.");
    for (const std::string& pair : ListOf("token_extensions")) {
      const std::string name = pair.substr(0, pair.find('='));
      const std::string value = pair.substr(std::min(pair.size(), name.size() + 1));
      const bool is_valid = !name.empty() && name != "auth" && !value.empty() &&
                            absl::c_all_of(name, absl::ascii_isalpha) &&
                            absl::c_all_of(value, absl::ascii_isgraph);
      if (!is_valid || !source_.login.extensions.emplace(name, value).second)
        return Refuse(
            "token_extensions must be \"NAME=VALUE,...\". Use each name once, with only letters, "
            "and not 'auth'. A value has printable ASCII without commas and spaces.");
    }
    return absl::OkStatus();
  }

  absl::Status ReadRegistry() {
    HttpCall& call = source_.registry;
    call.url = values_["registry"];
    call.url.erase(call.url.find_last_not_of('/') + 1);
    if (Has("registry") &&
        (!CheckHttpCall(call).ok() || call.url.find_first_of("@?#, ") != call.url.npos))
      return Refuse("registry must be one URL without a login, such as https://HOST:PORT.");
    if (Has("registry_ca") && !call.url.starts_with("https://"))
      return Refuse("registry_ca needs a registry with https://.");
    call.ca_file = values_["registry_ca"];
    std::string authorities;
    return ReadNamed("registry_ca", &authorities);
  }

  absl::Status ReadRegistryLogin() {
    const bool has_user = Has("registry_user"), has_token = Has("registry_token_file");
    if (has_user != Has("registry_password_file"))
      return Refuse("registry_user and registry_password_file need each other.");
    if (has_user && has_token)
      return Refuse("It has registry_user and registry_token_file. Remove one of them.");
    if ((has_user || has_token) && !Has("registry"))
      return Refuse("The registry's login needs the key registry.");
    std::string secret;
    CATAMARAN_RETURN_IF_ERROR(
        ReadNamed(has_user ? "registry_password_file" : "registry_token_file", &secret));
    if (has_user) source_.registry.login = {values_["registry_user"], secret};
    if (has_token) source_.registry.headers["Authorization"] = "Bearer " + secret;
    return absl::OkStatus();
  }

  absl::Status ReadNamed(const char* key, std::string* content) {
    if (!Has(key)) return absl::OkStatus();
    *content = read_(values_[key]).value_or("");
    if (content->find('\0') != content->npos)
      return Refuse(
          "The file in ", key,
          " is binary or UTF-16. Save it as text in UTF-8, and certificates and keys as PEM.");
    if (!content->empty()) return absl::OkStatus();
    return Refuse("The file in ", key,
                  " is missing, empty or above 1 MiB, or the broker's user can't read it.");
  }

  bool Has(const char* key) { return !values_[key].empty(); }
  std::vector<std::string> ListOf(const char* key) {
    return absl::StrSplit(values_[key], absl::ByAnyChar(", \t\r\n"), absl::SkipEmpty());
  }
  absl::Status Refuse(const auto&... why) const {
    return MakeError(Reason::kInvalidConfig, Cat(name_, ": ", why...));
  }

  const std::string name_;
  const ReadInFolder& read_;
  std::map<std::string, std::string> values_;
  SourceFile file_;
  Source& source_ = file_.source;
};

}  // namespace

absl::StatusOr<SourceFile> ReadSourceFile(const std::string& source, const ReadInFolder& read) {
  return SourceReader(source + ".toml", read).Read();
}

}  // namespace catamaran::broker::mirror
