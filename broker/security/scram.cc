#include "broker/security/scram.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/rand.h>

#include <utility>

#include "base/check.h"

namespace catamaran::broker {
namespace {

// Fetched once: OpenSSL 3 would look the algorithm up at each use.
const EVP_MD* AlgorithmOf(ScramHash hash) {
  static const EVP_MD* const sha256 = EVP_MD_fetch(nullptr, "SHA256", nullptr);
  static const EVP_MD* const sha512 = EVP_MD_fetch(nullptr, "SHA512", nullptr);
  return hash == ScramHash::kSha256 ? sha256 : sha512;
}

// Never null, which OpenSSL takes for "the key of the last call".
const unsigned char* Octets(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.empty() ? "" : text.data());
}
unsigned char* OctetsToFill(std::string& text) {
  return reinterpret_cast<unsigned char*>(text.data());
}

}  // namespace

ScramCredential CredentialFromPassword(ScramHash hash, std::string_view password) {
  return CredentialFromPassword(hash, password, SecureRandomBytes(kScramSaltBytes),
                                kScramIterationsMin);
}

std::string SaltedPassword(ScramHash hash, std::string_view password, std::string_view salt,
                           int32_t iterations) {
  std::string salted(HashBytes(hash), '\0');
  const int done =
      PKCS5_PBKDF2_HMAC(password.data(), static_cast<int>(password.size()), Octets(salt),
                        static_cast<int>(salt.size()), iterations, AlgorithmOf(hash),
                        static_cast<int>(salted.size()), OctetsToFill(salted));
  CATAMARAN_CHECK(done == 1, "OpenSSL computes PBKDF2");
  return salted;
}

ScramCredential CredentialFromPassword(ScramHash hash, std::string_view password, std::string salt,
                                       int32_t iterations) {
  std::string salted = SaltedPassword(hash, password, salt, iterations);
  ScramCredential credential =
      CredentialFromSaltedPassword(hash, salted, std::move(salt), iterations);
  Wipe(salted);
  return credential;
}

ScramCredential CredentialFromSaltedPassword(ScramHash hash, std::string_view salted_password,
                                             std::string salt, int32_t iterations) {
  std::string client_key = Hmac(hash, salted_password, "Client Key");
  ScramCredential credential{.iterations = iterations,
                             .salt = std::move(salt),
                             .stored_key = Digest(hash, client_key),
                             .server_key = Hmac(hash, salted_password, "Server Key")};
  Wipe(client_key);
  return credential;
}

std::string SecureRandomBytes(size_t count) {
  std::string bytes(count, '\0');
  const int done = RAND_bytes(OctetsToFill(bytes), static_cast<int>(count));
  CATAMARAN_CHECK(done == 1, "OpenSSL has random bytes");
  return bytes;
}

std::string Digest(ScramHash hash, std::string_view bytes) {
  std::string digest(HashBytes(hash), '\0');
  const int done = EVP_Digest(Octets(bytes), bytes.size(), OctetsToFill(digest), nullptr,
                              AlgorithmOf(hash), nullptr);
  CATAMARAN_CHECK(done == 1, "OpenSSL computes SHA-2");
  return digest;
}

std::string Hmac(ScramHash hash, std::string_view key, std::string_view bytes) {
  std::string mac(HashBytes(hash), '\0');
  const unsigned char* done = HMAC(AlgorithmOf(hash), Octets(key), static_cast<int>(key.size()),
                                   Octets(bytes), bytes.size(), OctetsToFill(mac), nullptr);
  CATAMARAN_CHECK(done != nullptr, "OpenSSL computes HMAC");
  return mac;
}

bool SameSecret(std::string_view a, std::string_view b) {
  return a.size() == b.size() && CRYPTO_memcmp(Octets(a), Octets(b), a.size()) == 0;
}

void Wipe(std::string& secret) { OPENSSL_cleanse(secret.data(), secret.size()); }

}  // namespace catamaran::broker
