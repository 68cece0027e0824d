// TLS for a gRPC server, with certificates that can be replaced while it runs.
#pragma once

#include <memory>

#include "base/net/tls.h"
#include "grpcpp/security/server_credentials.h"

namespace catamaran::broker {

enum class PeerCertificate : uint8_t { kOptional, kRequired };

// Each new connection gets the current certificates of `source`, and open ones keep theirs. The
// other side's certificate is verified. With kOptional, it's asked for only if `source` has
// authorities now. The result and `source` must outlive the server.
std::shared_ptr<grpc::ServerCredentials> MakeTlsCredentials(const TlsSource* source,
                                                            PeerCertificate peer);

}  // namespace catamaran::broker
