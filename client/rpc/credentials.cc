#include "client/rpc/credentials.h"

#include <dlfcn.h>

#include <algorithm>
#include <cstdint>
#include <fstream>
#include <string>
#include <tuple>

#include "absl/strings/escaping.h"
#include "base/error.h"
#include "base/text.h"
#include "client/security.h"

namespace catamaran::client {

bool UsesTls(const ClientOptions& options) {
  const TlsOptions& tls = options.tls;
  return tls.enabled || !tls.ca_file.empty() || !tls.certificate_file.empty() ||
         !tls.server_name.empty() || !options.login.user.empty() || options.login.token != nullptr;
}

namespace rpc {
namespace {

constexpr std::streamsize kPemBytesMax = 1 << 20;

absl::StatusOr<grpc::SslCredentialsOptions> ReadPemFiles(const TlsOptions& tls) {
  grpc::SslCredentialsOptions pem;
  for (const auto& [field, path, kind, text] :
       {std::tuple{"tls.ca_file", &tls.ca_file, "CERTIFICATE", &pem.pem_root_certs},
        {"tls.certificate_file", &tls.certificate_file, "CERTIFICATE", &pem.pem_cert_chain},
        {"tls.key_file", &tls.key_file, "PRIVATE KEY", &pem.pem_private_key}}) {
    if (path->empty()) continue;
    std::ifstream file(*path, std::ios::binary);
    text->resize(kPemBytesMax);
    text->resize(static_cast<size_t>(file.read(text->data(), kPemBytesMax).gcount()));
    if (file.eof() && text->find(Cat(kind, "-----")) != std::string::npos) continue;
    return MakeError(
        Reason::kInvalidArgument,
        Cat("The file '", *path, "' (", field, ") ",
            file.is_open() ? Cat("must have a ", kind, " in PEM format, and less than 1 MiB.")
                           : "can't be opened. Check its path and its permissions."),
        {{"field", field}});
  }
  return pem;
}

absl::StatusOr<std::string> TokenOf(const LoginOptions& login) {
  absl::StatusOr<std::string> token = login.token();
  if (!token.ok()) {
    // Callers retry this reason, with a new token.
    return MakeError(Reason::kLoginExpired,
                     Cat("Getting a token for the login failed: ", token.status().message()));
  }
  // gRPC aborts the process if metadata has other bytes.
  const auto is_allowed = [](char c) { return c > ' ' && c < 127; };
  if (!token->empty() && std::all_of(token->begin(), token->end(), is_allowed)) return token;
  return MakeError(Reason::kUnauthenticated,
                   "The token isn't valid: it must be printable ASCII, without spaces.");
}

// Threads of gRPC can be in a handshake during exit(), so OpenSSL must not free its state there.
// The function is looked up because gRPC chooses the TLS library, and programs needn't link one.
void KeepOpenSslAtExit() {
  constexpr uint64_t kNoAtExit = 0x80000;  // OPENSSL_INIT_NO_ATEXIT
  if (void* const init = dlsym(RTLD_DEFAULT, "OPENSSL_init_crypto")) {
    reinterpret_cast<int (*)(uint64_t, const void*)>(init)(kNoAtExit, nullptr);
  }
}

}  // namespace

absl::Status CheckOptions(const ClientOptions& options) {
  KeepOpenSslAtExit();
  CATAMARAN_RETURN_IF_ERROR(ValidateClientOptions(options));
  return ReadPemFiles(options.tls).status();
}

std::shared_ptr<grpc::ChannelCredentials> ChannelCredentialsOf(const ClientOptions& options) {
  if (!UsesTls(options)) return grpc::InsecureChannelCredentials();
  // With an empty text, gRPC would trust the system's authorities.
  return grpc::SslCredentials(
      ReadPemFiles(options.tls).value_or(grpc::SslCredentialsOptions{.pem_root_certs = "none"}));
}

absl::Status Identify(const ClientOptions& options, grpc::ClientContext* context) {
  if (!options.client_id.empty()) context->AddMetadata("catamaran-client-id", options.client_id);
  const LoginOptions& login = options.login;
  if (login.token != nullptr) {
    CATAMARAN_ASSIGN_OR_RETURN(const std::string token, TokenOf(login));
    context->AddMetadata("authorization", Cat("Bearer ", token));
  } else if (!login.user.empty()) {
    context->AddMetadata("authorization",
                         Cat("Basic ", absl::Base64Escape(Cat(login.user, ":", login.password))));
  }
  return absl::OkStatus();
}

}  // namespace rpc
}  // namespace catamaran::client
