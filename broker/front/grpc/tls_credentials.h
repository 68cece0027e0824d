// TLS for a gRPC server, with certificates that can be replaced while it runs.
#pragma once

#include <memory>

#include "base/net/tls.h"
#include "grpcpp/security/server_credentials.h"

namespace catamaran::broker {

// Each new connection gets the current certificates of `source`, and open ones keep theirs. A
// client's certificate is asked for, and verified, if `source` has authorities now. The result and
// `source` must outlive the server.
std::shared_ptr<grpc::ServerCredentials> MakeTlsCredentials(const TlsSource* source);

}  // namespace catamaran::broker
