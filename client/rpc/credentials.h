// What a client presents to brokers: TLS for its connections, and the login for each call.
#pragma once

#include <grpcpp/grpcpp.h>

#include <memory>

#include "absl/status/status.h"
#include "client/client_options.h"

namespace catamaran::client::rpc {

// ValidateClientOptions, and whether the files for TLS can be read now. kInvalidArgument.
// Each client calls it first. So it also turns off OpenSSL's cleanup at exit, which is possible
// only before OpenSSL's first use, such as that by a callback for tokens.
absl::Status CheckOptions(const ClientOptions& options);

// Reads the files. If that fails, every call on the channel fails with kTlsFailed.
std::shared_ptr<grpc::ChannelCredentials> ChannelCredentialsOf(const ClientOptions& options);

// Adds the client id and the login to a call. kUnauthenticated: there is no token to send.
absl::Status Identify(const ClientOptions& options, grpc::ClientContext* context);

}  // namespace catamaran::client::rpc
