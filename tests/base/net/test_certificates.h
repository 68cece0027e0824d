// Authorities and certificates for tests, made at run time.
#pragma once

#include <openssl/pem.h>

#include <chrono>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/clock.h"
#include "base/mutex.h"
#include "base/net/openssl.h"
#include "base/net/tls.h"
#include "base/text.h"

namespace catamaran {

struct TestCertificate {
  std::string subject = "CN=test";                 // as in RFC 2253, without escapes
  std::vector<std::string> names = {"localhost"};  // DNS names
  std::vector<std::string> addresses = {"127.0.0.1"};
  // Counted from now.
  std::chrono::seconds valid_from = std::chrono::hours(-48);
  std::chrono::seconds valid_until = std::chrono::hours(48);
  std::string usage = "serverAuth,clientAuth";
};

class TestAuthority {
 public:
  explicit TestAuthority(const std::string& subject = "CN=test-ca") {
    certificate_ =
        Unsigned({.subject = subject, .valid_until = std::chrono::hours(24 * 365)}, key_.get());
    Extend(certificate_.get(), NID_basic_constraints, "critical,CA:TRUE");
    Sign(certificate_.get());
  }

  std::string pem() const { return Pem(certificate_.get()); }

  // Its `authorities` are this one.
  TlsMaterial Issue(const TestCertificate& wanted = {}) const {
    const Key key = NewKey();
    const auto made = Unsigned(wanted, key.get());
    std::string names;
    for (const std::string& name : wanted.names) names += Cat(",DNS:", name);
    for (const std::string& address : wanted.addresses) names += Cat(",IP:", address);
    if (!names.empty()) Extend(made.get(), NID_subject_alt_name, names.substr(1));
    Extend(made.get(), NID_ext_key_usage, wanted.usage);
    Sign(made.get());
    const std::string key_pem = Written([&](BIO* out) {
      return PEM_write_bio_PrivateKey(out, key.get(), nullptr, nullptr, 0, nullptr, nullptr);
    });
    return {Pem(made.get()), key_pem, pem()};
  }

 private:
  using Key = Owned<EVP_PKEY, EVP_PKEY_free>;

  static Key NewKey() { return Key(EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256")); }

  static Owned<X509, X509_free> Unsigned(const TestCertificate& wanted, EVP_PKEY* key) {
    Owned<X509, X509_free> made(X509_new());
    X509_set_version(made.get(), X509_VERSION_3);
    ASN1_INTEGER_set(X509_get_serialNumber(made.get()), 1);
    X509_gmtime_adj(X509_getm_notBefore(made.get()), wanted.valid_from.count());
    X509_gmtime_adj(X509_getm_notAfter(made.get()), wanted.valid_until.count());
    X509_set_pubkey(made.get(), key);
    for (const std::string_view part : Split(wanted.subject, ',')) {
      const std::string field(part.substr(0, part.find('=')));
      const std::string value(part.substr(field.size() + 1));
      // In front: RFC 2253 prints the last one first.
      X509_NAME_add_entry_by_txt(X509_get_subject_name(made.get()), field.c_str(), MBSTRING_UTF8,
                                 reinterpret_cast<const unsigned char*>(value.c_str()), -1, 0, 0);
    }
    return made;
  }

  static void Extend(X509* certificate, int id, const std::string& value) {
    const Owned<X509_EXTENSION, X509_EXTENSION_free> extension(
        X509V3_EXT_conf_nid(nullptr, nullptr, id, value.c_str()));
    CATAMARAN_CHECK(extension != nullptr, "not a valid extension");
    X509_add_ext(certificate, extension.get(), -1);
  }

  void Sign(X509* certificate) const {
    X509_set_issuer_name(certificate, X509_get_subject_name(certificate_.get()));
    CATAMARAN_CHECK(X509_sign(certificate, key_.get(), EVP_sha256()) > 0, "can't sign");
  }

  template <class Write>
  static std::string Written(Write write) {
    const Owned<BIO, BIO_free> out(BIO_new(BIO_s_mem()));
    CATAMARAN_CHECK(write(out.get()) == 1, "can't write PEM");
    char* bytes = nullptr;
    const auto size = static_cast<size_t>(BIO_get_mem_data(out.get(), &bytes));
    return {bytes, size};
  }
  static std::string Pem(const X509* certificate) {
    return Written([&](BIO* out) { return PEM_write_bio_X509(out, certificate); });
  }

  Key key_ = NewKey();
  Owned<X509, X509_free> certificate_;
};

// `material` must be valid at `now`.
inline std::shared_ptr<const TlsContext> TestContext(TlsMaterial material,
                                                     TimestampMs now = SystemClock().WallNow()) {
  auto made = TlsContext::Make(std::move(material), now);
  CATAMARAN_CHECK(made.ok(), "the test's certificate isn't valid");
  return *std::move(made);
}

class TestTlsSource final : public TlsSource {
 public:
  explicit TestTlsSource(TlsMaterial material) : current_(TestContext(std::move(material))) {}

  std::shared_ptr<const TlsContext> Current() const override {
    MutexLock lock(&mu_);
    return current_;
  }
  void Set(std::shared_ptr<const TlsContext> context) {
    MutexLock lock(&mu_);
    current_ = std::move(context);
  }

 private:
  mutable Mutex mu_;
  std::shared_ptr<const TlsContext> current_ ABSL_GUARDED_BY(mu_);
};

}  // namespace catamaran
