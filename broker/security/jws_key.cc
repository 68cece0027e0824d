#include "broker/security/jws_key.h"

#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/param_build.h>
#include <openssl/rsa.h>

#include <algorithm>
#include <string>

#include "absl/cleanup/cleanup.h"

namespace catamaran::broker {
namespace {

enum class JwsScheme { kPkcs1, kPss, kEcdsa };

struct JwsAlgorithm {
  std::string_view name;
  std::string_view key_kind;
  JwsScheme scheme;
  const char* digest;
};

constexpr std::string_view kRsaKind = "RSA";
constexpr JwsAlgorithm kJwsAlgorithms[] = {
    {"RS256", kRsaKind, JwsScheme::kPkcs1, "SHA256"},
    {"RS384", kRsaKind, JwsScheme::kPkcs1, "SHA384"},
    {"RS512", kRsaKind, JwsScheme::kPkcs1, "SHA512"},
    {"PS256", kRsaKind, JwsScheme::kPss, "SHA256"},
    {"PS384", kRsaKind, JwsScheme::kPss, "SHA384"},
    {"PS512", kRsaKind, JwsScheme::kPss, "SHA512"},
    {"ES256", "P-256", JwsScheme::kEcdsa, "SHA256"},
    {"ES384", "P-384", JwsScheme::kEcdsa, "SHA384"},
    {"ES512", "P-521", JwsScheme::kEcdsa, "SHA512"},
};

struct JwsCurve {
  const char* name;  // OpenSSL knows it, too
  size_t number_bytes;
};
constexpr JwsCurve kJwsCurves[] = {{"P-256", 32}, {"P-384", 48}, {"P-521", 66}};

const JwsAlgorithm* FindJwsAlgorithm(std::string_view name, std::string_view key_kind) {
  for (const JwsAlgorithm& algorithm : kJwsAlgorithms) {
    if (algorithm.name == name && algorithm.key_kind == key_kind) return &algorithm;
  }
  return nullptr;
}

template <class T>
using OpenSslOwner = std::unique_ptr<T, void (*)(T*)>;

const unsigned char* OctetsOf(std::string_view bytes) {
  return reinterpret_cast<const unsigned char*>(bytes.data());
}

OpenSslOwner<BIGNUM> BigNumberOf(std::string_view bytes) {
  return {BN_bin2bn(OctetsOf(bytes), static_cast<int>(bytes.size()), nullptr), BN_free};
}

std::string_view WithoutLeadingZeros(std::string_view number) {
  return number.substr(std::min(number.find_first_not_of('\0'), number.size()));
}

bool IsOddNumber(std::string_view number, size_t bytes_min, size_t bytes_max) {
  return number.size() >= bytes_min && number.size() <= bytes_max && (number.back() & 1) != 0;
}

// Null if OpenSSL refuses the numbers.
std::shared_ptr<EVP_PKEY> PublicKeyFrom(const char* type, OSSL_PARAM_BLD* numbers) {
  const OpenSslOwner<OSSL_PARAM> parameters(OSSL_PARAM_BLD_to_param(numbers), OSSL_PARAM_free);
  const OpenSslOwner<EVP_PKEY_CTX> context(EVP_PKEY_CTX_new_from_name(nullptr, type, nullptr),
                                           EVP_PKEY_CTX_free);
  EVP_PKEY* key = nullptr;
  if (!parameters || !context || EVP_PKEY_fromdata_init(context.get()) != 1 ||
      EVP_PKEY_fromdata(context.get(), &key, EVP_PKEY_PUBLIC_KEY, parameters.get()) != 1) {
    return nullptr;
  }
  return {key, EVP_PKEY_free};
}

// Today's OpenSSL also checks that at the import, but its manual doesn't promise it.
bool IsOnItsCurve(EVP_PKEY* key) {
  const OpenSslOwner<EVP_PKEY_CTX> context(EVP_PKEY_CTX_new_from_pkey(nullptr, key, nullptr),
                                           EVP_PKEY_CTX_free);
  return context && EVP_PKEY_public_check(context.get()) == 1;
}

// A token has ECDSA's two numbers side by side, and OpenSSL takes them in DER. Empty on failure.
std::string EcdsaAsDer(std::string_view signature) {
  OpenSslOwner<BIGNUM> r = BigNumberOf(signature.substr(0, signature.size() / 2));
  OpenSslOwner<BIGNUM> s = BigNumberOf(signature.substr(signature.size() / 2));
  const OpenSslOwner<ECDSA_SIG> pair(ECDSA_SIG_new(), ECDSA_SIG_free);
  if (!r || !s || !pair || ECDSA_SIG_set0(pair.get(), r.release(), s.release()) != 1) return "";
  std::string der(static_cast<size_t>(std::max(i2d_ECDSA_SIG(pair.get(), nullptr), 0)), '\0');
  auto* out = reinterpret_cast<unsigned char*>(der.data());
  return !der.empty() && i2d_ECDSA_SIG(pair.get(), &out) > 0 ? der : "";
}

bool SetJwsPadding(EVP_PKEY_CTX* context, JwsScheme scheme) {
  switch (scheme) {
    case JwsScheme::kPkcs1:
      return EVP_PKEY_CTX_set_rsa_padding(context, RSA_PKCS1_PADDING) > 0;
    case JwsScheme::kPss:  // RFC 7518 section 3.5. MGF1 uses the signature's digest by default.
      return EVP_PKEY_CTX_set_rsa_padding(context, RSA_PKCS1_PSS_PADDING) > 0 &&
             EVP_PKEY_CTX_set_rsa_pss_saltlen(context, RSA_PSS_SALTLEN_DIGEST) > 0;
    case JwsScheme::kEcdsa:
      return true;
  }
  return false;
}

}  // namespace

std::optional<JwsKey> JwsKey::Rsa(std::string_view modulus, std::string_view exponent) {
  const absl::Cleanup clear_errors = [] { ERR_clear_error(); };
  modulus = WithoutLeadingZeros(modulus);
  exponent = WithoutLeadingZeros(exponent);
  if (!IsOddNumber(modulus, kModulusBytesMin, kModulusBytesMax)) return std::nullopt;
  // With an exponent of 1, anybody could sign.
  if (!IsOddNumber(exponent, 1, kExponentBytesMax) || exponent == "\x01") return std::nullopt;
  const OpenSslOwner<BIGNUM> n = BigNumberOf(modulus);
  const OpenSslOwner<BIGNUM> e = BigNumberOf(exponent);
  const OpenSslOwner<OSSL_PARAM_BLD> numbers(OSSL_PARAM_BLD_new(), OSSL_PARAM_BLD_free);
  if (!n || !e || !numbers ||
      OSSL_PARAM_BLD_push_BN(numbers.get(), OSSL_PKEY_PARAM_RSA_N, n.get()) != 1 ||
      OSSL_PARAM_BLD_push_BN(numbers.get(), OSSL_PKEY_PARAM_RSA_E, e.get()) != 1) {
    return std::nullopt;
  }
  std::shared_ptr<EVP_PKEY> key = PublicKeyFrom("RSA", numbers.get());
  if (key == nullptr) return std::nullopt;
  return JwsKey(std::move(key), kRsaKind, modulus.size());
}

std::optional<JwsKey> JwsKey::Curve(std::string_view curve, std::string_view x,
                                    std::string_view y) {
  const absl::Cleanup clear_errors = [] { ERR_clear_error(); };
  const JwsCurve* known = std::find_if(std::begin(kJwsCurves), std::end(kJwsCurves),
                                       [curve](const JwsCurve& one) { return one.name == curve; });
  if (known == std::end(kJwsCurves)) return std::nullopt;
  if (x.size() != known->number_bytes || y.size() != known->number_bytes) return std::nullopt;
  const std::string point = std::string(1, POINT_CONVERSION_UNCOMPRESSED).append(x).append(y);
  const OpenSslOwner<OSSL_PARAM_BLD> numbers(OSSL_PARAM_BLD_new(), OSSL_PARAM_BLD_free);
  if (!numbers ||
      OSSL_PARAM_BLD_push_utf8_string(numbers.get(), OSSL_PKEY_PARAM_GROUP_NAME, known->name, 0) !=
          1 ||
      OSSL_PARAM_BLD_push_octet_string(numbers.get(), OSSL_PKEY_PARAM_PUB_KEY, point.data(),
                                       point.size()) != 1) {
    return std::nullopt;
  }
  std::shared_ptr<EVP_PKEY> key = PublicKeyFrom("EC", numbers.get());
  if (key == nullptr || !IsOnItsCurve(key.get())) return std::nullopt;
  return JwsKey(std::move(key), known->name, 2 * known->number_bytes);
}

bool JwsKey::Supports(std::string_view algorithm) const {
  return FindJwsAlgorithm(algorithm, kind_) != nullptr;
}

bool JwsKey::Verifies(std::string_view algorithm, std::string_view text,
                      std::string_view signature) const {
  const absl::Cleanup clear_errors = [] { ERR_clear_error(); };
  const JwsAlgorithm* known = FindJwsAlgorithm(algorithm, kind_);
  if (known == nullptr || signature.size() != signature_bytes_) return false;
  const std::string encoded =
      known->scheme == JwsScheme::kEcdsa ? EcdsaAsDer(signature) : std::string(signature);
  const OpenSslOwner<EVP_MD_CTX> digest(EVP_MD_CTX_new(), EVP_MD_CTX_free);
  EVP_PKEY_CTX* context = nullptr;  // owned by `digest`
  return digest &&
         EVP_DigestVerifyInit_ex(digest.get(), &context, known->digest, nullptr, nullptr,
                                 key_.get(), nullptr) == 1 &&
         SetJwsPadding(context, known->scheme) &&
         EVP_DigestVerify(digest.get(), OctetsOf(encoded), encoded.size(), OctetsOf(text),
                          text.size()) == 1;
}

}  // namespace catamaran::broker
