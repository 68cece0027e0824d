#include "base/net/tls.h"

#include <openssl/pem.h>

#include <algorithm>
#include <ctime>
#include <utility>
#include <vector>

#include "base/error.h"
#include "base/net/host_openssl.h"
#include "base/net/mutual_tls.h"
#include "base/net/openssl.h"
#include "base/text.h"

namespace catamaran {
namespace {

// AES-128-GCM first: it is the fastest. All have forward secrecy.
constexpr char kSuitesOfTls13[] =
    "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256";
constexpr char kSuitesOfTls12[] = "ECDHE+AES128+AESGCM:ECDHE+AESGCM:ECDHE+CHACHA20";
// 112 bits: RSA from 2048 bits, and no SHA-1.
constexpr int kSecurityLevel = 2;
// Four records for one system call. An idle connection has no buffer.
constexpr size_t kCiphertextAheadBytes = 66 << 10;

using Certificates = std::vector<Owned<X509, X509_free>>;

absl::Status Unusable(const std::string& why) { return MakeError(Reason::kInvalidConfig, why); }

Owned<BIO, BIO_free> ReaderOf(const std::string& pem) {
  return Owned<BIO, BIO_free>(BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())));
}

// Otherwise OpenSSL asks the terminal.
int NoPassphrase(char*, int, int, void*) { return -1; }

std::string DateOf(TimestampMs time) {
  const time_t seconds = time.value() / 1000;
  tm parts{};
  char text[32];
  return {text, strftime(text, sizeof(text), "%FT%TZ", gmtime_r(&seconds, &parts))};
}

absl::StatusOr<Certificates> ParseCertificates(const std::string& pem, const char* what) {
  const auto reader = ReaderOf(pem);
  Certificates all;
  while (X509* one = PEM_read_bio_X509(reader.get(), nullptr, NoPassphrase, nullptr)) {
    all.emplace_back(one);
  }
  if (all.empty() || ERR_GET_REASON(ERR_peek_last_error()) != PEM_R_NO_START_LINE) {
    return Unusable(Cat("The ", what, " is damaged or isn't PEM (", TakeOpenSslError(), ")."));
  }
  ERR_clear_error();
  return all;
}

// These two return when what they have added expires.
absl::StatusOr<TimestampMs> UseChain(SSL_CTX* native, const std::string& pem, TimestampMs now) {
  CATAMARAN_ASSIGN_OR_RETURN(const Certificates chain, ParseCertificates(pem, "certificate"));
  TimestampMs expires = TimestampOf(X509_get0_notAfter(chain.front().get()));
  for (const auto& link : chain) {
    const std::string which = Cat("The certificate \"", SubjectOf(link.get()), "\"");
    const TimestampMs from = TimestampOf(X509_get0_notBefore(link.get()));
    const TimestampMs until = TimestampOf(X509_get0_notAfter(link.get()));
    if (now < from) return Unusable(Cat(which, " isn't valid before ", DateOf(from), "."));
    if (now > until) return Unusable(Cat(which, " expired at ", DateOf(until), "."));
    const bool used = link == chain.front() ? SSL_CTX_use_certificate(native, link.get()) == 1
                                            : SSL_CTX_add1_chain_cert(native, link.get()) == 1;
    if (!used) return Unusable(Cat(which, " is too weak (", TakeOpenSslError(), ")."));
    expires = std::min(expires, until);
  }
  return expires;
}

absl::StatusOr<TimestampMs> Trust(SSL_CTX* native, const std::string& pem, TimestampMs now) {
  CATAMARAN_ASSIGN_OR_RETURN(const Certificates all, ParseCertificates(pem, "CA certificate"));
  TimestampMs expires{0};
  for (const auto& authority : all) {
    if (X509_STORE_add_cert(SSL_CTX_get_cert_store(native), authority.get()) != 1 ||
        SSL_CTX_add_client_CA(native, authority.get()) != 1) {
      return Unusable(Cat("The CA certificate can't be used (", TakeOpenSslError(), ")."));
    }
    expires = std::max(expires, TimestampOf(X509_get0_notAfter(authority.get())));
  }
  if (now > expires) return Unusable(Cat("The CA certificate expired at ", DateOf(expires), "."));
  // As in gRPC, an intermediate authority is trusted without its root.
  X509_STORE_set_flags(SSL_CTX_get_cert_store(native), X509_V_FLAG_PARTIAL_CHAIN);
  SSL_CTX_set_verify(native, SSL_VERIFY_PEER, nullptr);
  return expires;
}

absl::Status UseKey(SSL_CTX* native, const std::string& pem) {
  const Owned<EVP_PKEY, EVP_PKEY_free> key(
      PEM_read_bio_PrivateKey(ReaderOf(pem).get(), nullptr, NoPassphrase, nullptr));
  const bool used = key != nullptr &&
                    X509_check_private_key(SSL_CTX_get0_certificate(native), key.get()) == 1 &&
                    SSL_CTX_use_PrivateKey(native, key.get()) == 1;
  STACK_OF(X509)* others = nullptr;
  SSL_CTX_get0_chain_certs(native, &others);
  bool fits_later = false;
  for (int i = 0; key != nullptr && !used && i < sk_X509_num(others); ++i) {
    fits_later = fits_later || X509_check_private_key(sk_X509_value(others, i), key.get()) == 1;
  }
  ERR_clear_error();
  if (key == nullptr) return Unusable("The key is damaged, has a passphrase or isn't PEM.");
  if (fits_later) {
    return Unusable(
        "The certificates are in the wrong order. Put the certificate of the key first, and then "
        "its issuers.");
  }
  return used ? absl::OkStatus() : Unusable("The key doesn't belong to the certificate.");
}

std::vector<const SSL_CIPHER*> SuitesOf(const SSL_CTX* native) {
  const STACK_OF(SSL_CIPHER)* const stack = SSL_CTX_get_ciphers(native);
  std::vector<const SSL_CIPHER*> suites;
  for (int i = 0; i < sk_SSL_CIPHER_num(stack); ++i)
    suites.push_back(sk_SSL_CIPHER_value(stack, i));
  return suites;
}

// Leaves those of our suites that the host allows, and the versions of TLS that then have one.
bool NarrowSuites(SSL_CTX* native) {
  const std::vector<const SSL_CIPHER*> of_host = SuitesOf(native);
  if (SSL_CTX_set_ciphersuites(native, kSuitesOfTls13) != 1 ||
      SSL_CTX_set_cipher_list(native, kSuitesOfTls12) != 1) {
    return false;
  }
  std::string of_tls13;
  std::string of_tls12;
  for (const SSL_CIPHER* suite : SuitesOf(native)) {
    if (std::find(of_host.begin(), of_host.end(), suite) == of_host.end()) continue;
    std::string& list = SSL_CIPHER_get_kx_nid(suite) == NID_kx_any ? of_tls13 : of_tls12;
    list += Cat(list.empty() ? "" : ":", SSL_CIPHER_get_name(suite));
  }
  if (of_tls13.empty()) SSL_CTX_set_options(native, SSL_OP_NO_TLSv1_3);
  if (SSL_CTX_set_ciphersuites(native, of_tls13.c_str()) != 1) return false;
  if (of_tls12.empty() && !of_tls13.empty())
    return SSL_CTX_set_min_proto_version(native, TLS1_3_VERSION) == 1;
  return SSL_CTX_set_cipher_list(native, of_tls12.c_str()) == 1;  // fails if no suite is left
}

// A new context has the host's policy. This only makes it stricter.
bool SetPolicy(SSL_CTX* native) {
  SSL_CTX_set_security_level(native, std::max(kSecurityLevel, SSL_CTX_get_security_level(native)));
  const long version = std::max<long>(TLS1_2_VERSION, SSL_CTX_get_min_proto_version(native));
  // Our protocols have lengths, so they notice a cut without TLS's last message.
  SSL_CTX_set_options(native, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_TICKET |
                                  SSL_OP_CIPHER_SERVER_PREFERENCE | SSL_OP_IGNORE_UNEXPECTED_EOF);
  SSL_CTX_set_session_cache_mode(native, SSL_SESS_CACHE_OFF);
  // Without SSL_MODE_NO_AUTO_CHAIN: as in gRPC, the authorities complete a lone certificate's
  // chain.
  SSL_CTX_set_mode(native, SSL_MODE_RELEASE_BUFFERS);
  SSL_CTX_set_read_ahead(native, 1);
  SSL_CTX_set_default_read_buffer_len(native, kCiphertextAheadBytes);
  return SSL_CTX_set_num_tickets(native, 0) == 1 &&
         SSL_CTX_set_min_proto_version(native, version) == 1 && NarrowSuites(native);
}

}  // namespace

absl::StatusOr<std::shared_ptr<const TlsContext>> TlsContext::Make(TlsMaterial material,
                                                                   TimestampMs now) {
  auto made = std::make_shared<TlsContext>();
  CATAMARAN_RETURN_IF_ERROR(made->Load(std::move(material), /*has_certificate=*/true, now));
  return std::shared_ptr<const TlsContext>(std::move(made));
}

absl::StatusOr<std::shared_ptr<const TlsContext>> TlsContext::MakeForClient(TlsMaterial material,
                                                                            TimestampMs now) {
  const bool has_certificate = !material.certificate.empty() || !material.key.empty();
  auto made = std::make_shared<TlsContext>();
  CATAMARAN_RETURN_IF_ERROR(made->Load(std::move(material), has_certificate, now));
  if (made->material_.authorities.empty() && !TrustHostAuthorities(made->native()))
    return Unusable(Cat("The system's CA certificates can't be used (", TakeOpenSslError(), ")."));
  return std::shared_ptr<const TlsContext>(std::move(made));
}

absl::Status TlsContext::Load(TlsMaterial material, bool has_certificate, TimestampMs now) {
  ERR_clear_error();
  material_ = std::move(material);
  native_.reset(SSL_CTX_new(TLS_method()), SSL_CTX_free);
  if (native_ == nullptr || !SetPolicy(native())) {
    return Unusable(Cat("OpenSSL can't be set up (", TakeOpenSslError(), ")."));
  }
  SSL_CTX_set_app_data(native(), this);  // it's no foreign one (foreign_tls.h)
  if (has_certificate) {
    CATAMARAN_ASSIGN_OR_RETURN(expires_, UseChain(native(), material_.certificate, now));
    CATAMARAN_RETURN_IF_ERROR(UseKey(native(), material_.key));
  }
  if (!material_.authorities.empty()) {
    CATAMARAN_ASSIGN_OR_RETURN(const TimestampMs until,
                               Trust(native(), material_.authorities, now));
    expires_ = std::min(expires_, until);
  }
  return absl::OkStatus();
}

absl::Status CheckForMutualTls(const TlsContext& context, const std::string& name,
                               TimestampMs now) {
  X509* const own = SSL_CTX_get0_certificate(context.native());
  const std::string which = Cat("The certificate \"", SubjectOf(own), "\"");
  if (X509_check_host(own, name.data(), name.size(), kExactName, nullptr) != 1) {
    return Unusable(Cat(which, " doesn't have the DNS name ", name, "."));
  }
  STACK_OF(X509)* chain = nullptr;
  SSL_CTX_get0_chain_certs(context.native(), &chain);
  for (const int purpose : {X509_PURPOSE_SSL_SERVER, X509_PURPOSE_SSL_CLIENT}) {
    const Owned<X509_STORE_CTX, X509_STORE_CTX_free> check(X509_STORE_CTX_new());
    X509_STORE_CTX_init(check.get(), SSL_CTX_get_cert_store(context.native()), own, chain);
    X509_STORE_CTX_set_purpose(check.get(), purpose);
    X509_STORE_CTX_set_time(check.get(), 0, now.value() / 1000);
    X509_VERIFY_PARAM_set_auth_level(X509_STORE_CTX_get0_param(check.get()),
                                     SSL_CTX_get_security_level(context.native()));
    if (X509_verify_cert(check.get()) == 1) continue;
    ERR_clear_error();
    const int error = X509_STORE_CTX_get_error(check.get());
    if (error == X509_V_ERR_INVALID_PURPOSE) {
      return Unusable(Cat(which, " must allow both serverAuth and clientAuth."));
    }
    return Unusable(
        Cat(which, " isn't issued by the CA (", X509_verify_cert_error_string(error), ")."));
  }
  return absl::OkStatus();
}

std::string TakeOpenSslError() {
  const char* const reason = ERR_reason_error_string(ERR_peek_error());
  ERR_clear_error();
  return reason != nullptr ? reason : "unknown error";
}

TimestampMs TimestampOf(const ASN1_TIME* time) {
  tm parts{};
  return TimestampMs(ASN1_TIME_to_tm(time, &parts) == 1 ? int64_t{timegm(&parts)} * 1000 : 0);
}

std::string SubjectOf(const X509* certificate) {
  const Owned<BIO, BIO_free> text(BIO_new(BIO_s_mem()));
  X509_NAME_print_ex(text.get(), X509_get_subject_name(certificate), 0, XN_FLAG_RFC2253);
  char* bytes = nullptr;
  const auto size = static_cast<size_t>(BIO_get_mem_data(text.get(), &bytes));
  return size > 0 ? std::string(bytes, size) : "";
}

}  // namespace catamaran
