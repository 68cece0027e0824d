// How the clients of this folder connect. Like the command line, they use TLS and log in if
// CATAMARAN_CLIENT_CA, CATAMARAN_CLIENT_CERTIFICATE and CATAMARAN_CLIENT_KEY name files.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "client/client_options.h"
#include "grpcpp/security/credentials.h"

namespace catamaran::cluster {

client::ClientOptions OptionsFor(const std::vector<std::string>& brokers);
std::shared_ptr<grpc::ChannelCredentials> CredentialsOfStubs();

}  // namespace catamaran::cluster
