// What the configuration says about security, as plain values.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/net/tls.h"

namespace catamaran::broker {

enum class Mechanism : uint8_t { kCertificate, kScramSha256, kScramSha512, kPlain, kOAuthBearer };
// kOptional: a client without a login is User:ANONYMOUS. A wrong login is always refused.
enum class LoginMode : uint8_t { kOff, kOptional, kRequired };
// kLog allows everything, and logs what kEnforce would deny.
enum class PermissionMode : uint8_t { kOff, kLog, kEnforce };

// What names the user of a certificate.
enum class CertificateName : uint8_t { kSubject, kCommonName, kUri, kDns, kEmail };

// A port for clients.
struct ListenerOptions {
  enum class Protocol : uint8_t { kGrpc, kKafka, kHttp, kConsole, kSchemas };

  std::string name;  // empty: the default one of its protocol
  Protocol protocol = Protocol::kGrpc;
  std::string key;         // of its address, for messages: "listen.kafka", "listeners.a.listen"
  std::string listen;      // "host:port"
  std::string advertised;  // empty: derived from `listen`
  TlsMode tls = TlsMode::kOff;
  LoginMode login = LoginMode::kOff;
  // On gRPC and HTTP, kPlain stands for a password and for the tokens of Login.
  std::set<Mechanism> mechanisms;
  // Takes passwords and tokens without TLS, too, since a mesh or a proxy encrypts its connections.
  bool cleartext_logins = false;
};

struct OidcOptions {
  std::string issuer;    // empty: off
  std::string audience;  // or several, separated by commas
  std::string keys_url;  // empty: from the issuer's discovery document
  std::string ca_file;   // of the provider's certificate. Empty: the system's
  std::string user_claim = "sub";
  std::string groups_claim = "groups";
  std::string keys_file = {};   // set: nothing is fetched
  std::string token_file = {};  // for a provider that gives its keys only to those with a token
};

struct SecurityOptions {
  PermissionMode permissions = PermissionMode::kOff;
  std::vector<std::string> admins;  // principals that can do everything; includes the first one
  // The first administrator, whom the metadata doesn't know. Empty password: there is none.
  std::string admin_user;
  std::string admin_password;
  Duration token_lifetime = std::chrono::minutes(15);
  // A broker whose metadata wasn't confirmed for this long refuses all but administrators.
  Duration stale_after = std::chrono::minutes(5);
  OidcOptions oidc;
  CertificateName certificate_name = CertificateName::kSubject;
};

}  // namespace catamaran::broker
