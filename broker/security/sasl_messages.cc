#include "broker/security/sasl_messages.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "base/error.h"
#include "base/text.h"

namespace catamaran::broker {
namespace {

absl::Status InvalidMessage(std::string_view mechanism, std::string_view why) {
  return MakeError(Reason::kUnauthenticated,
                   Cat("The login isn't valid ", mechanism, ": ", why, "."));
}

bool ConsumeText(std::string_view& text, std::string_view prefix) {
  if (!text.starts_with(prefix)) return false;
  text.remove_prefix(prefix.size());
  return true;
}

// "n=a=2Cb" is "a,b".
std::optional<std::string> SaslNameOf(std::string_view text, std::string_view attribute) {
  if (!ConsumeText(text, attribute) || text.empty()) return std::nullopt;
  std::string name;
  while (!text.empty()) {
    if (ConsumeText(text, "=2C")) {
      name += ',';
    } else if (ConsumeText(text, "=3D")) {
      name += '=';
    } else if (text.front() == '=' || text.front() == '\0') {
      return std::nullopt;
    } else {
      name += text.front();
      text.remove_prefix(1);
    }
  }
  return name;
}

// Removes "n,a=NAME," and returns the name, which is empty for "n,,". "y" says that the client
// could bind the channel if we offered that, and "p" that it insists.
std::optional<std::string> ConsumeGs2Header(std::string_view& message) {
  if (!ConsumeText(message, "n,") && !ConsumeText(message, "y,")) return std::nullopt;
  const size_t end = message.find(',');
  if (end == std::string_view::npos) return std::nullopt;
  const std::string_view acts_as = message.substr(0, end);
  message.remove_prefix(end + 1);
  return acts_as.empty() ? std::string() : SaslNameOf(acts_as, "a=");
}

constexpr std::string_view kActsAsAnother = "a user can't act as another one (authzid)";
constexpr std::string_view kBadGs2Header = "its header is malformed, or asks for channel binding";

}  // namespace

absl::StatusOr<NameAndPassword> ParsePlain(std::string_view message) {
  const std::vector<std::string_view> parts = Split(message, '\0');
  if (parts.size() != 3 || parts[1].empty() || parts[2].empty()) {
    return InvalidMessage("PLAIN", "it needs a name and a password");
  }
  if (!parts[0].empty() && parts[0] != parts[1]) return InvalidMessage("PLAIN", kActsAsAnother);
  return NameAndPassword{std::string(parts[1]), std::string(parts[2])};
}

absl::StatusOr<NameAndPassword> ParseBasic(std::string_view base64) {
  std::string text;
  const size_t colon = absl::Base64Unescape(ToAbsl(base64), &text) ? text.find(':') : 0;
  // HMAC pads its key with zeros, so a password would also match with zeros at its end.
  if (colon == 0 || colon >= text.size() - 1 || text.find('\0') != std::string::npos) {
    return InvalidMessage("Basic", "it needs NAME:PASSWORD in base64");
  }
  NameAndPassword login{text.substr(0, colon), text.substr(colon + 1)};
  Wipe(text);
  return login;
}

absl::StatusOr<BearerMessage> ParseOAuthBearer(std::string_view message) {
  std::optional<std::string> acts_as = ConsumeGs2Header(message);
  if (!acts_as) return InvalidMessage("OAUTHBEARER", kBadGs2Header);
  if (message.starts_with('\1') && message.ends_with("\1\1")) {
    for (std::string_view pair : Split(message, '\1')) {
      if (ConsumeText(pair, "auth=") && ConsumeScheme(pair, "Bearer")) {
        return BearerMessage{*std::move(acts_as), std::string(pair)};
      }
    }
  }
  return InvalidMessage("OAUTHBEARER", "it needs auth=Bearer and a token");
}

bool ConsumeScheme(std::string_view& value, std::string_view scheme) {
  const size_t space = value.find(' ');
  if (space == std::string_view::npos ||
      !absl::EqualsIgnoreCase(ToAbsl(value.substr(0, space)), ToAbsl(scheme))) {
    return false;
  }
  value = StripSpaces(value.substr(space));
  return true;
}

absl::StatusOr<std::string> ScramServer::ReadFirst(std::string_view message) {
  std::string_view bare = message;
  const std::optional<std::string> acts_as = ConsumeGs2Header(bare);
  if (!acts_as) return InvalidMessage("SCRAM", kBadGs2Header);
  std::vector<std::string_view> parts = Split(bare, ',');
  std::optional<std::string> name = SaslNameOf(parts[0], "n=");
  if (!name || parts.size() < 2 || !ConsumeText(parts[1], "r=") || parts[1].empty() ||
      !std::all_of(parts[1].begin(), parts[1].end(), [](char c) { return c > ' ' && c < 127; })) {
    return InvalidMessage("SCRAM", "the first message needs a name and a nonce");
  }
  if (!acts_as->empty() && acts_as != name) return InvalidMessage("SCRAM", kActsAsAnother);
  header_ = message.substr(0, message.size() - bare.size());
  client_nonce_ = parts[1];
  transcript_ = bare;
  return *std::move(name);
}

std::string ScramServer::AnswerFirst(ScramCredential credential, std::string_view nonce) {
  credential_ = std::move(credential);
  nonce_ = Cat(client_nonce_, nonce);
  std::string answer =
      Cat("r=", nonce_, ",s=", absl::Base64Escape(credential_.salt), ",i=", credential_.iterations);
  transcript_ += Cat(",", answer, ",");
  return answer;
}

absl::StatusOr<std::string> ScramServer::AnswerFinal(std::string_view message,
                                                     const absl::Status& wrong_proof) const {
  std::vector<std::string_view> parts = Split(message, ',');
  std::string client_key;  // the proof, until the signature is removed from it
  if (parts.size() < 3 || !ConsumeText(parts.back(), "p=") ||
      !absl::Base64Unescape(ToAbsl(parts.back()), &client_key) ||
      client_key.size() != HashBytes(hash_)) {
    return InvalidMessage("SCRAM", "the last message needs a proof");
  }
  if (parts[0] != Cat("c=", absl::Base64Escape(header_))) {
    return InvalidMessage("SCRAM", "the last message doesn't repeat the first one's header");
  }
  // librdkafka before 2.6.1 sends its own nonce twice.
  if (parts[1] != Cat("r=", nonce_) && parts[1] != Cat("r=", client_nonce_, nonce_)) {
    return InvalidMessage("SCRAM", "the last message has another nonce");
  }
  const std::string transcript = Cat(transcript_, message.substr(0, message.rfind(',')));
  const std::string signature = Hmac(hash_, credential_.stored_key, transcript);
  for (size_t i = 0; i < client_key.size(); ++i) client_key[i] ^= signature[i];
  const bool proven = SameSecret(Digest(hash_, client_key), credential_.stored_key);
  Wipe(client_key);
  if (!proven) return wrong_proof;
  return Cat("v=", absl::Base64Escape(Hmac(hash_, credential_.server_key, transcript)));
}

}  // namespace catamaran::broker
