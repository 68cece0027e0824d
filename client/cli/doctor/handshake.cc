#include "client/cli/doctor/handshake.h"

#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <unistd.h>

#include <memory>

#include "base/net/host_openssl.h"
#include "client/cli/doctor/prober.h"
#include "client/cli/text.h"

namespace catamaran::cli {

std::optional<std::string> CertificateTroubleAt(const std::string& address,
                                                const client::TlsOptions& tls, Duration timeout) {
  const std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)> context(SSL_CTX_new(TLS_client_method()),
                                                                  SSL_CTX_free);
  if (context == nullptr) return std::nullopt;
  tls.ca_file.empty() ? TrustHostAuthorities(context.get())
                      : SSL_CTX_load_verify_file(context.get(), tls.ca_file.c_str()) == 1;
  const std::unique_ptr<SSL, decltype(&SSL_free)> ssl(SSL_new(context.get()), SSL_free);
  const int socket = ssl == nullptr ? -1 : ConnectTo(address, timeout);
  if (socket < 0) return std::nullopt;
  const std::string name = tls.server_name.empty() ? SplitHostPort(address)->host : tls.server_name;
  X509_VERIFY_PARAM* const rules = SSL_get0_param(ssl.get());
  X509_VERIFY_PARAM_set_flags(rules, X509_V_FLAG_PARTIAL_CHAIN);  // as gRPC
  if (X509_VERIFY_PARAM_set1_ip_asc(rules, name.c_str()) != 1) {
    X509_VERIFY_PARAM_set1_host(rules, name.data(), name.size());
  }
  constexpr std::string_view kProtocols = "\002h2";
  SSL_set_alpn_protos(ssl.get(), reinterpret_cast<const unsigned char*>(kProtocols.data()),
                      kProtocols.size());
  SSL_set_fd(ssl.get(), socket);
  SSL_connect(ssl.get());
  close(socket);
  if (SSL_get0_peer_certificate(ssl.get()) == nullptr) return std::nullopt;
  const long verdict = SSL_get_verify_result(ssl.get());
  if (verdict == X509_V_OK) return "";
  const bool lacks_name =
      verdict == X509_V_ERR_HOSTNAME_MISMATCH || verdict == X509_V_ERR_IP_ADDRESS_MISMATCH;
  return lacks_name ? Cat("its certificate doesn't have the name ", Printable(name))
                    : Cat("its certificate isn't valid: ", X509_verify_cert_error_string(verdict));
}

}  // namespace catamaran::cli
