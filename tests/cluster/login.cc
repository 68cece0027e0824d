#include "tests/cluster/login.h"

#include <cstdlib>
#include <fstream>
#include <sstream>

namespace catamaran::cluster {
namespace {

client::TlsOptions TlsOfEnvironment() {
  const auto variable = [](const char* name) {
    const char* value = std::getenv(name);
    return value == nullptr ? "" : value;
  };
  client::TlsOptions tls;
  tls.ca_file = variable("CATAMARAN_CLIENT_CA");
  tls.certificate_file = variable("CATAMARAN_CLIENT_CERTIFICATE");
  tls.key_file = variable("CATAMARAN_CLIENT_KEY");
  return tls;
}

std::string PemOf(const std::string& path) {
  std::ostringstream text;
  text << std::ifstream(path).rdbuf();
  return text.str();
}

}  // namespace

client::ClientOptions OptionsFor(const std::vector<std::string>& brokers) {
  client::ClientOptions options;
  options.bootstrap = brokers;
  options.tls = TlsOfEnvironment();
  return options;
}

std::shared_ptr<grpc::ChannelCredentials> CredentialsOfStubs() {
  const client::TlsOptions tls = TlsOfEnvironment();
  if (tls.ca_file.empty()) return grpc::InsecureChannelCredentials();
  return grpc::SslCredentials({.pem_root_certs = PemOf(tls.ca_file),
                               .pem_private_key = PemOf(tls.key_file),
                               .pem_cert_chain = PemOf(tls.certificate_file)});
}

}  // namespace catamaran::cluster
