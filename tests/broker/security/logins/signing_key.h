// A key of an OIDC provider, which signs tokens.
#pragma once

#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/evp.h>
#include <openssl/rsa.h>

#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/escaping.h"
#include "base/check.h"
#include "base/text.h"

namespace catamaran::broker {

class SigningKey {
 public:
  static SigningKey Rsa(const std::string& id, size_t bits = 2048) {
    return {id, "", EVP_PKEY_Q_keygen(nullptr, nullptr, "RSA", bits)};
  }
  static SigningKey Curve(const std::string& id, const std::string& curve = "P-256") {
    return {id, curve, EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", curve.c_str())};
  }

  // Big-endian. A coordinate has its curve's full length.
  std::string modulus() const { return Number(OSSL_PKEY_PARAM_RSA_N); }
  std::string exponent() const { return Number(OSSL_PKEY_PARAM_RSA_E); }
  std::string x() const { return Number(OSSL_PKEY_PARAM_EC_PUB_X); }
  std::string y() const { return Number(OSSL_PKEY_PARAM_EC_PUB_Y); }

  // `more`: further members, each followed by a comma.
  std::string Jwk(const std::string& more = "", bool with_secret = false) const {
    const auto member = [](const char* name, const std::string& bytes) {
      return Cat(",\"", name, "\":\"", absl::WebSafeBase64Escape(bytes), "\"");
    };
    std::string text = Cat("{", more, R"("kid":")", id_, "\"");
    if (curve_.empty()) {
      text += Cat(R"(,"kty":"RSA")", member("n", modulus()), member("e", exponent()));
    } else {
      text += Cat(R"(,"kty":"EC","crv":")", curve_, "\"", member("x", x()), member("y", y()));
    }
    const char* secret = curve_.empty() ? OSSL_PKEY_PARAM_RSA_D : OSSL_PKEY_PARAM_PRIV_KEY;
    return Cat(text, with_secret ? member("d", Number(secret)) : "", "}");
  }

  // Returns a token. `header` must begin with its algorithm: {"alg":"ES256"
  std::string Sign(const std::string& header, std::string_view claims) const {
    constexpr std::string_view kStart = R"({"alg":")";
    CATAMARAN_CHECK(header.starts_with(kStart), "the header begins with its algorithm");
    const std::string text =
        Cat(absl::WebSafeBase64Escape(header), ".", absl::WebSafeBase64Escape(ToAbsl(claims)));
    return Cat(text, ".",
               absl::WebSafeBase64Escape(Signature(header.substr(kStart.size(), 5), text)));
  }

  // As in a token, before base64. Only PS has a salt.
  std::string Signature(const std::string& algorithm, std::string_view text,
                        int salt_bytes = RSA_PSS_SALTLEN_DIGEST) const {
    const std::shared_ptr<EVP_MD_CTX> digest(EVP_MD_CTX_new(), EVP_MD_CTX_free);
    EVP_PKEY_CTX* context = nullptr;
    bool ok = EVP_DigestSignInit_ex(digest.get(), &context, ("SHA" + algorithm.substr(2)).c_str(),
                                    nullptr, nullptr, key_.get(), nullptr) == 1;
    if (algorithm.starts_with("PS")) {
      ok = ok && EVP_PKEY_CTX_set_rsa_padding(context, RSA_PKCS1_PSS_PADDING) > 0 &&
           EVP_PKEY_CTX_set_rsa_pss_saltlen(context, salt_bytes) > 0;
    }
    auto size = static_cast<size_t>(EVP_PKEY_get_size(key_.get()));
    std::string signature(size, '\0');
    auto* out = reinterpret_cast<unsigned char*>(signature.data());
    const auto* in = reinterpret_cast<const unsigned char*>(text.data());
    ok = ok && EVP_DigestSign(digest.get(), out, &size, in, text.size()) == 1;
    CATAMARAN_CHECK(ok, "OpenSSL signs");
    if (curve_.empty()) return signature;
    const unsigned char* der = out;
    const std::shared_ptr<ECDSA_SIG> pair(d2i_ECDSA_SIG(nullptr, &der, static_cast<int>(size)),
                                          ECDSA_SIG_free);
    return BytesOf(ECDSA_SIG_get0_r(pair.get())) + BytesOf(ECDSA_SIG_get0_s(pair.get()));
  }

 private:
  SigningKey(std::string id, std::string curve, EVP_PKEY* key)
      : id_(std::move(id)), curve_(std::move(curve)), key_(key, EVP_PKEY_free) {
    CATAMARAN_CHECK(key != nullptr, "OpenSSL makes keys");
  }

  std::string BytesOf(const BIGNUM* number) const {
    const int size =
        curve_.empty() ? BN_num_bytes(number) : (EVP_PKEY_get_bits(key_.get()) + 7) / 8;
    std::string bytes(static_cast<size_t>(size), '\0');
    BN_bn2binpad(number, reinterpret_cast<unsigned char*>(bytes.data()), size);
    return bytes;
  }
  std::string Number(const char* name) const {
    BIGNUM* number = nullptr;
    CATAMARAN_CHECK(EVP_PKEY_get_bn_param(key_.get(), name, &number) == 1, "the key has it");
    return BytesOf(std::shared_ptr<BIGNUM>(number, BN_free).get());
  }

  std::string id_;
  std::string curve_;  // empty for RSA
  std::shared_ptr<EVP_PKEY> key_;
};

}  // namespace catamaran::broker
