// SCRAM's keys (RFC 5802), and the hashes that logins need. OpenSSL computes them. Thread-safe.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "metadata/image/security.h"

namespace catamaran::broker {

using metadata::ScramCredential;
using metadata::ScramHash;

// Kafka's bounds. New passwords get the lower one.
inline constexpr int32_t kScramIterationsMin = 4096;
inline constexpr int32_t kScramIterationsMax = 16384;
inline constexpr size_t kScramSaltBytes = 24;

// The size of a digest, a key and a salted password.
constexpr size_t HashBytes(ScramHash hash) { return hash == ScramHash::kSha256 ? 32 : 64; }

// The first overload uses a random salt. Both compute for milliseconds. As in Kafka, there is no
// SASLprep.
ScramCredential CredentialFromPassword(ScramHash hash, std::string_view password);
ScramCredential CredentialFromPassword(ScramHash hash, std::string_view password, std::string salt,
                                       int32_t iterations);
// From what Kafka's AlterUserScramCredentials carries. The caller checks sizes and iterations.
ScramCredential CredentialFromSaltedPassword(ScramHash hash, std::string_view salted_password,
                                             std::string salt, int32_t iterations);

std::string SaltedPassword(ScramHash hash, std::string_view password, std::string_view salt,
                           int32_t iterations);
std::string SecureRandomBytes(size_t count);
std::string Digest(ScramHash hash, std::string_view bytes);
std::string Hmac(ScramHash hash, std::string_view key, std::string_view bytes);
// Compares in a time that depends only on the sizes.
bool SameSecret(std::string_view a, std::string_view b);
// Overwrites `secret` in a way that the compiler can't optimize away.
void Wipe(std::string& secret);

}  // namespace catamaran::broker
