#include "broker/front/grpc/tls_credentials.h"

#include <string>

#include "base/mutex.h"
#include "base/versions/grpc.h"
#include "grpc/grpc.h"
#include "grpc/grpc_security.h"
#include "grpcpp/security/server_credentials.h"

namespace catamaran::broker {
namespace {

// Gives one port of gRPC the current certificate. gRPC's C++ interface can only follow files, but
// its C interface asks before each handshake. Thread-safe.
class CertificateFetcher {
 public:
  explicit CertificateFetcher(const TlsSource* source) : source_(source), request_(Request()) {}

  // This object must outlive them. Call it once.
  grpc_server_credentials* MakeCredentials() {
    return grpc_ssl_server_credentials_create_with_options(
        grpc_ssl_server_credentials_create_options_using_config_fetcher(request_, Fetch, this));
  }

 private:
  grpc_ssl_client_certificate_request_type Request() const {
    return source_->Current()->material().authorities.empty()
               ? GRPC_SSL_DONT_REQUEST_CLIENT_CERTIFICATE
               : GRPC_SSL_REQUEST_CLIENT_CERTIFICATE_AND_VERIFY;
  }

  static grpc_ssl_certificate_config_reload_status Fetch(
      void* fetcher, grpc_ssl_server_certificate_config** config) {
    auto* const self = static_cast<CertificateFetcher*>(fetcher);
    const std::shared_ptr<const TlsContext> current = self->source_->Current();
    MutexLock lock(&self->mu_);
    if (current == self->given_) return GRPC_SSL_CERTIFICATE_CONFIG_RELOAD_UNCHANGED;
    self->given_ = current;
    const TlsMaterial& material = current->material();
    const grpc_ssl_pem_key_cert_pair pair = {material.key.c_str(), material.certificate.c_str()};
    // gRPC aborts without authorities, even if it verifies nobody. Any certificate will do then.
    const bool verifies = self->request_ != GRPC_SSL_DONT_REQUEST_CLIENT_CERTIFICATE;
    const std::string& authorities = verifies ? material.authorities : material.certificate;
    *config = grpc_ssl_server_certificate_config_create(authorities.c_str(), &pair, 1);
    return GRPC_SSL_CERTIFICATE_CONFIG_RELOAD_NEW;
  }

  const TlsSource* const source_;
  const grpc_ssl_client_certificate_request_type request_;
  Mutex mu_;
  std::shared_ptr<const TlsContext> given_ ABSL_GUARDED_BY(mu_);  // to gRPC
};

}  // namespace

std::shared_ptr<grpc::ServerCredentials> MakeTlsCredentials(const TlsSource* source) {
  const auto fetcher = std::make_shared<CertificateFetcher>(source);
  return versions::WrapServerCredentials(fetcher->MakeCredentials(), fetcher);
}

}  // namespace catamaran::broker
