#include "broker/observe/metrics_login.h"

#include <utility>

#include "base/check.h"
#include "base/error.h"

namespace catamaran::broker {

HttpLoginCheck MakeMetricsLogin(ListenerOptions listener, Authenticator* authenticator,
                                const Authorizer* authorizer) {
  if (listener.login == LoginMode::kOff) return nullptr;
  CATAMARAN_CHECK(authenticator != nullptr, "a login needs an authenticator");
  return [port = std::move(listener), authenticator, authorizer](
             const HttpCaller& client, std::string_view header) -> absl::Status {
    // CheckSecurity accepts a login without TLS only for a port on loopback.
    const Arrival arrival = {.listener = &port,
                             .address = client.address,
                             .encrypted = client.encrypted || port.tls == TlsMode::kOff,
                             .certificate = std::make_shared<PeerCertificate>(client.certificate)};
    CATAMARAN_ASSIGN_OR_RETURN(const Caller caller, authenticator->WithHeader(arrival, header));
    // A connection can outlast its certificate.
    CATAMARAN_RETURN_IF_ERROR(authenticator->CheckStillValid(caller));
    return authorizer->Authorize(caller, Operation::kDescribe, kTheCluster);
  };
}

}  // namespace catamaran::broker
