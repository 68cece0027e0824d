// What a client can send before its login: each line is a message of each SASL mechanism, a header
// and a token. Nothing logs in without a secret. Each line is also signed as a token's claims, and
// never gets another's name.
#include <cstdint>
#include <string>

#include "tests/broker/security/logins/login_rig.h"

namespace catamaran::broker {
namespace {

struct FuzzedLogins : LoginRig {
  FuzzedLogins() {
    options.admin_password = SecureRandomBytes(16);
    Restart();
    SetPassword("ada", SecureRandomBytes(16));
    CATAMARAN_CHECK(oidc->SetKeys(KeySetOf(key.Jwk())).ok(), "the key is usable");
  }
  const SigningKey key = SigningKey::Curve("ec");
};

void CheckRefused(const absl::Status& status) {
  const Reason reason = ReasonOf(status);
  CATAMARAN_CHECK(reason == Reason::kUnauthenticated || reason == Reason::kLoginExpired ||
                      reason == Reason::kOverloaded,
                  "it's refused, with a reason of logins");
}

void TrySasl(SaslExchange& exchange, const std::vector<std::string_view>& lines) {
  std::string nonce;  // replaces '$', since no input can guess it
  for (std::string_view line : lines) {
    std::string message(line);
    if (const size_t at = message.find('$'); at != std::string::npos) message.replace(at, 1, nonce);
    const absl::StatusOr<SaslExchange::Turn> turn = exchange.Step(message);
    if (!turn.ok()) return CheckRefused(turn.status());
    CATAMARAN_CHECK(!turn->caller, "nothing logs in without a secret");
    nonce = Split(turn->answer, ',')[0];
  }
}

void TryLogins(std::string_view input) {
  static FuzzedLogins& rig = *new FuzzedLogins;
  rig.clock.passed += std::chrono::milliseconds(100);  // the limit lets some passwords through
  rig.audited.clear();
  std::vector<std::string_view> lines = Split(input, '\n');
  if (lines.size() > 3) lines.resize(3);
  for (const std::string& mechanism : rig.logins->SaslMechanisms(rig.arrival)) {
    TrySasl(*rig.logins->BeginSasl(rig.arrival, mechanism), lines);
  }
  for (std::string_view line : lines) {
    if (line.empty()) continue;
    CheckRefused(rig.logins->WithHeader(rig.arrival, line).status());
    CheckRefused(rig.Bearer(absl::WebSafeBase64Escape(ToAbsl(line)) + ".e30.AAAA").status());
    const std::string who = Who(rig.Bearer(rig.key.Sign(R"({"alg":"ES256"})", line)));
    CATAMARAN_CHECK(who != "User:root" && who != "User:ada" && who != kAnonymous,
                    "a token doesn't get another's name");
  }
}

}  // namespace
}  // namespace catamaran::broker

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  catamaran::broker::TryLogins({reinterpret_cast<const char*>(data), size});
  return 0;
}
