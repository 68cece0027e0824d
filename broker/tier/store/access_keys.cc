#include "broker/tier/store/access_keys.h"

#include <re2/re2.h>

#include <map>

#include "absl/strings/ascii.h"
#include "base/http/url.h"
#include "base/text.h"

namespace catamaran::broker {
namespace {

constexpr Duration kStsAnswerTime = std::chrono::seconds(4);  // beyond the time for the connection
// Between requests to STS.
constexpr Duration kStsPause = std::chrono::seconds(10);
constexpr Duration kStsPauseWithoutKeys = std::chrono::milliseconds(250);
// Bounds for the lifetime of keys, which is computed with a wall clock that might be wrong.
constexpr int64_t kKeyLifetimeMsMin = 60'000;
constexpr int64_t kKeyLifetimeMsMax = 3'600'000;

// Transient, since another program might be replacing the file.
absl::Status BadSecretFile(std::string problem, std::string advice) {
  return StoreError(
      {.problem = std::move(problem), .advice = std::move(advice), .is_transient = true});
}

absl::Status UnreadableSecret(std::string_view key) {
  return BadSecretFile(Cat("The file in ", key, " can't be read, or is larger than 1 MiB."),
                       "Check its path, and that the broker's user can read it.");
}

class FileKeys final : public KeySource {
 public:
  void Get(const std::optional<std::string>& file, Done done) override {
    done(file.has_value() ? ParseKeysFile(*file) : UnreadableSecret("tier.keys_file"));
  }
};

// Exchanges the token for temporary keys, and keeps them. The token is the whole proof, so STS
// takes this request without a signature. The S3 backend owns it, and at most one request is under
// way.
//
// clang-format off
//   keys                                  Get() answers          and asks STS
//   valid, in their first half            with them              no
//   valid, in their second half           with them              every kStsPause
//   none, expired, or Replace()d          when STS has answered  yes
//   the same, and STS has just refused    with that refusal      after kStsPauseWithoutKeys
// clang-format on
class WebIdentity final : public KeySource {
 public:
  explicit WebIdentity(WebIdentityOptions options) : options_(std::move(options)) {}

  void Get(const std::optional<std::string>& file, Done done) override {
    const MonotonicTime now = options_.clock->Now();
    const bool is_valid = now < valid_until_;
    if (!is_valid && now < refused_until_) return done(refusal_);
    is_valid ? done(keys_) : waiting_.push_back(std::move(done));
    if (!is_asking_ && (!is_valid || now >= renew_at_)) Ask(file);
  }

  bool Replace(const std::string& id) override {
    if (id != keys_.id) return true;
    // A store that refuses all keys must not cause a request to STS for each of its own.
    if (options_.clock->Now() < issued_at_ + kStsPause) return false;
    valid_until_ = {};
    return true;
  }

 private:
  void Ask(const std::optional<std::string>& token) {
    if (!token.has_value()) return OnKeys(UnreadableSecret("tier.token_file"));
    is_asking_ = true;
    std::string form = Cat("Action=AssumeRoleWithWebIdentity&Version=2011-06-15&RoleSessionName=",
                           UrlEncoded(options_.session), "&WebIdentityToken=", UrlEncoded(*token));
    if (!options_.role.empty()) form += "&RoleArn=" + UrlEncoded(options_.role);
    options_.http->Send(
        {.method = "POST",
         .url = options_.sts_url,
         .headers = {{"Content-Type", kFormContentType}},
         .body = Buffer::FromString(std::move(form)),
         .ca_file = options_.ca_file,
         .timeout = options_.connect_timeout + kStsAnswerTime,
         .connect_timeout = options_.connect_timeout},
        [this, token](absl::StatusOr<HttpReply> reply) {
          RemoveSecret(*token, &reply);
          options_.executor->Post([this, got = std::move(reply)] { OnKeys(ReadStsReply(got)); });
        });
  }

  void OnKeys(const absl::StatusOr<AccessKeys>& keys) {
    const MonotonicTime now = options_.clock->Now();
    is_asking_ = false;
    renew_at_ = now + kStsPause;
    if (keys.ok()) {
      const std::chrono::milliseconds lifetime(
          std::clamp(keys->expires.value() - options_.clock->WallNow().value(), kKeyLifetimeMsMin,
                     kKeyLifetimeMsMax));
      keys_ = *keys;
      issued_at_ = now;
      renew_at_ = now + lifetime / 2;
      valid_until_ = now + lifetime;
    } else {
      refusal_ = keys.status();
      refused_until_ = now + kStsPauseWithoutKeys;
    }
    for (Done& done : std::exchange(waiting_, std::vector<Done>())) done(keys);
  }

  const WebIdentityOptions options_;
  AccessKeys keys_;
  MonotonicTime issued_at_;
  MonotonicTime renew_at_;
  MonotonicTime valid_until_;
  absl::Status refusal_;
  MonotonicTime refused_until_;
  bool is_asking_ = false;
  std::vector<Done> waiting_;  // Invariant: empty unless is_asking_
};

}  // namespace

absl::StatusOr<AccessKeys> ParseKeysFile(std::string_view text) {
  static const LazyRE2 kProfile = {R"(\s*\[\s*(.*?)\s*\].*)"};
  static const LazyRE2 kValue = {
      R"(\s*(?:export\s+)?(\w+)\s*=\s*["']?(.*?)["']?(?:\s+[#;].*|\s*))"};
  std::map<std::string, std::map<std::string, std::string>> profiles;
  std::string profile = "default";
  for (const std::string_view line : Split(text, '\n')) {
    std::string name;
    std::string value;
    if (RE2::FullMatch({line.data(), line.size()}, *kProfile, &profile)) continue;
    if (RE2::FullMatch({line.data(), line.size()}, *kValue, &name, &value))
      profiles[profile][absl::AsciiStrToLower(name)] = value;
  }
  auto& values = profiles.size() == 1 ? profiles.begin()->second : profiles["default"];
  AccessKeys keys = {values["aws_access_key_id"], values["aws_secret_access_key"],
                     values["aws_session_token"]};
  if (!keys.id.empty() && !keys.secret.empty()) return keys;
  return BadSecretFile(
      "The file in tier.keys_file lacks a key.",
      "Give it the lines 'aws_access_key_id = ...' and 'aws_secret_access_key = ...', in UTF-8. "
      "Of several profiles, [default] counts.");
}

std::unique_ptr<KeySource> MakeFileKeys() { return std::make_unique<FileKeys>(); }

std::unique_ptr<KeySource> MakeWebIdentity(WebIdentityOptions options) {
  return std::make_unique<WebIdentity>(std::move(options));
}

}  // namespace catamaran::broker
