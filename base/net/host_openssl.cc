#include "base/net/host_openssl.h"

#include <openssl/conf.h>
#include <openssl/provider.h>
#include <unistd.h>

#include <cstdlib>
#include <initializer_list>
#include <string>
#include <string_view>

#include "base/error.h"
#include "base/net/openssl.h"
#include "base/text.h"

namespace catamaran {
namespace {

#ifdef CATAMARAN_OWN_OPENSSL
constexpr bool kOwnOpenSsl = true;
#else
constexpr bool kOwnOpenSsl = false;
#endif

// The variable's value if it is set, or else the first of the paths that can be read, or null.
const char* Locate(const char* variable, std::initializer_list<const char*> paths) {
  if (const char* const value = std::getenv(variable)) return *value == '\0' ? nullptr : value;
  for (const char* path : paths) {
    if (access(path, R_OK) == 0) return path;
  }
  return nullptr;
}

// Only Red Hat's OpenSSL knows options such as rh-allow-sha1-signatures. For any other, they make
// the whole configuration invalid.
void DropRedHatOptions(const CONF* config) {
  const char* const root = NCONF_get_string(config, nullptr, "openssl_conf");
  const char* const name =
      root == nullptr ? nullptr : NCONF_get_string(config, root, "alg_section");
  STACK_OF(CONF_VALUE)* const options = name == nullptr ? nullptr : NCONF_get_section(config, name);
  for (int i = sk_CONF_VALUE_num(options) - 1; i >= 0; --i) {
    // The option's few bytes are never freed: the configuration's index still points to them.
    if (std::string_view(sk_CONF_VALUE_value(options, i)->name).starts_with("rh-")) {
      sk_CONF_VALUE_delete(options, i);
    }
  }
  ERR_clear_error();  // of the names that weren't found
}

absl::Status ConfigError(const char* file) {
  const char* detail = "";
  const char* const reason = ERR_reason_error_string(ERR_peek_error_data(&detail, nullptr));
  const std::string why =
      Cat(reason != nullptr ? reason : "unknown error", *detail == '\0' ? "" : ": ", detail);
  ERR_clear_error();
  return MakeError(Reason::kInvalidConfig,
                   Cat("OpenSSL ", OpenSSL_version(OPENSSL_VERSION_STRING), " can't use '", file,
                       "' (", why, "). Fix that file, or set OPENSSL_CONF to another one."));
}

// gRPC and libcurl replace the host's MinProtocol with TLS 1.2, but leave a context's options
// alone. OpenSSL calls this for each new context, before it applies the host's configuration. So
// another context, which is made only once, shows what that has.
void KeepHostMinimum(void* context, void*, CRYPTO_EX_DATA*, int, long, void*) {
  static thread_local bool is_probing = false;
  if (is_probing) return;
  static const bool needs_tls13 = [] {
    is_probing = true;
    const Owned<SSL_CTX, SSL_CTX_free> probe(SSL_CTX_new(TLS_method()));
    is_probing = false;
    return probe != nullptr && SSL_CTX_get_min_proto_version(probe.get()) >= TLS1_3_VERSION;
  }();
  if (!needs_tls13) return;
  SSL_CTX_set_options(static_cast<SSL_CTX*>(context), SSL_OP_NO_SSL_MASK & ~SSL_OP_NO_TLSv1_3);
}

}  // namespace

absl::Status SetUpOpenSsl() {
  OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, nullptr);
  SSL_CTX_get_ex_new_index(0, nullptr, KeepHostMinimum, nullptr, nullptr);
  if (!kOwnOpenSsl) return absl::OkStatus();
  // gRPC finds the distribution's authorities itself, but has a variable of its own for others.
  if (const char* const file = Locate("SSL_CERT_FILE", {})) {
    setenv("GRPC_DEFAULT_SSL_ROOTS_FILE_PATH", file, /*overwrite=*/0);
  }
  OPENSSL_init_crypto(OPENSSL_INIT_NO_LOAD_CONFIG, nullptr);
  OSSL_PROVIDER_set_default_search_path(
      nullptr, Locate("OPENSSL_MODULES", {"/usr/lib/x86_64-linux-gnu/ossl-modules",
                                          "/usr/lib64/ossl-modules", "/usr/lib/ossl-modules"}));
  const char* const file =
      Locate("OPENSSL_CONF", {"/etc/ssl/openssl.cnf", "/etc/pki/tls/openssl.cnf"});
  if (file == nullptr) return absl::OkStatus();
  const Owned<CONF, NCONF_free> config(NCONF_new(nullptr));
  if (config == nullptr || NCONF_load(config.get(), file, nullptr) <= 0) return ConfigError(file);
  DropRedHatOptions(config.get());
  if (CONF_modules_load(config.get(), nullptr, 0) <= 0) return ConfigError(file);
  ERR_clear_error();
  return absl::OkStatus();
}

std::optional<AuthorityPaths> HostAuthorities() {
  if (!kOwnOpenSsl) return std::nullopt;
  return AuthorityPaths{
      .file = Locate("SSL_CERT_FILE", {"/etc/ssl/certs/ca-certificates.crt",  // Debian, Arch
                                       "/etc/pki/tls/certs/ca-bundle.crt",    // Red Hat
                                       "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
                                       "/etc/ssl/ca-bundle.pem"}),  // SUSE
      .folder = Locate("SSL_CERT_DIR", {"/etc/ssl/certs", "/etc/pki/tls/certs"})};
}

bool TrustHostAuthorities(SSL_CTX* context) {
  const std::optional<AuthorityPaths> paths = HostAuthorities();
  if (!paths.has_value()) return SSL_CTX_set_default_verify_paths(context) == 1;
  if (paths->file != nullptr) SSL_CTX_load_verify_file(context, paths->file);
  if (paths->folder != nullptr) SSL_CTX_load_verify_dir(context, paths->folder);
  ERR_clear_error();
  return true;
}

}  // namespace catamaran
