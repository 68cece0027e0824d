#include "broker/front/grpc/tls_credentials.h"

#include <string>

#include "base/check.h"
#include "base/mutex.h"
#include "grpc/grpc.h"
#include "grpc/grpc_security.h"

namespace catamaran::broker {
namespace {

// gRPC's C++ interface can only follow files. Its C interface asks before each handshake.
class FollowingCredentials final : public grpc::ServerCredentials {
 public:
  explicit FollowingCredentials(const TlsSource* source)
      : source_(source),
        request_(Request()),
        native_(grpc_ssl_server_credentials_create_with_options(
            grpc_ssl_server_credentials_create_options_using_config_fetcher(request_, Fetch,
                                                                            this))) {}
  ~FollowingCredentials() override { grpc_server_credentials_release(native_); }

  void SetAuthMetadataProcessor(const std::shared_ptr<grpc::AuthMetadataProcessor>&) override {
    CATAMARAN_CHECK(false, "the broker identifies callers itself");
  }

 private:
  int AddPortToServer(const std::string& address, grpc_server* server) override {
    {
      MutexLock lock(&mu_);
      CATAMARAN_CHECK(given_ == nullptr, "each port has credentials of its own");
    }
    return grpc_server_add_http2_port(server, address.c_str(), native_);
  }

  grpc_ssl_client_certificate_request_type Request() const {
    return source_->Current()->material().authorities.empty()
               ? GRPC_SSL_DONT_REQUEST_CLIENT_CERTIFICATE
               : GRPC_SSL_REQUEST_CLIENT_CERTIFICATE_AND_VERIFY;
  }

  static grpc_ssl_certificate_config_reload_status Fetch(
      void* credentials, grpc_ssl_server_certificate_config** config) {
    auto* const self = static_cast<FollowingCredentials*>(credentials);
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
  grpc_server_credentials* const native_;
};

}  // namespace

std::shared_ptr<grpc::ServerCredentials> MakeTlsCredentials(const TlsSource* source) {
  return std::make_shared<FollowingCredentials>(source);
}

}  // namespace catamaran::broker
