// A public key that verifies the signatures of tokens (JWS, RFC 7518 section 3), with OpenSSL.
#pragma once

#include <memory>
#include <optional>
#include <string_view>
#include <utility>

struct evp_pkey_st;

namespace catamaran::broker {

// Immutable and thread-safe. All numbers are big-endian bytes. Every call leaves OpenSSL's error
// queue empty, since TLS on the same thread would take what is left for its own error.
class JwsKey {
 public:
  // In bytes, since some providers' keys of "2048 bits" have 2047.
  static constexpr size_t kModulusBytesMin = 2048 / 8;
  static constexpr size_t kModulusBytesMax = 8192 / 8;
  // Bounds the work for a token. OpenSSL has the same limit for keys above 3072 bits.
  static constexpr size_t kExponentBytesMax = 64 / 8;

  // Both numbers must be odd and within the limits, and the exponent at least 3. Leading zeros
  // don't count: providers that use Java's BigInteger send one.
  static std::optional<JwsKey> Rsa(std::string_view modulus, std::string_view exponent);
  // `curve` is "P-256", "P-384" or "P-521". The point must be on it, and each coordinate must have
  // the curve's full length.
  static std::optional<JwsKey> Curve(std::string_view curve, std::string_view x,
                                     std::string_view y);

  // RS and PS with 256, 384 or 512 for RSA, and the one ES of a curve. The key decides, so a token
  // can't pick "none" or an HMAC with a public key.
  bool Supports(std::string_view algorithm) const;
  // False also if the key doesn't support the algorithm.
  bool Verifies(std::string_view algorithm, std::string_view text,
                std::string_view signature) const;

 private:
  JwsKey(std::shared_ptr<evp_pkey_st> key, std::string_view kind, size_t signature_bytes)
      : key_(std::move(key)), kind_(kind), signature_bytes_(signature_bytes) {}

  std::shared_ptr<evp_pkey_st> key_;
  std::string_view kind_;  // "RSA" or the curve's name, in static memory
  size_t signature_bytes_;
};

}  // namespace catamaran::broker
