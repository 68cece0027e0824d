#include "client/rpc/rpc_status.h"

#include <map>
#include <optional>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "google/rpc/error_details.pb.h"
#include "google/rpc/status.pb.h"

namespace catamaran::client::rpc {
namespace {

constexpr char kDomain[] = "catamaran";

template <class Map>
ErrorMetadata MetadataOf(const Map& map) {
  ErrorMetadata metadata;
  for (const auto& [key, value] : std::map<std::string, std::string>(map.begin(), map.end())) {
    metadata.emplace_back(key, value);
  }
  return metadata;
}

template <class Detail>
std::optional<Detail> FindDetail(const grpc::Status& status) {
  google::rpc::Status details;
  if (status.error_details().empty() || !details.ParseFromString(status.error_details())) {
    return std::nullopt;
  }
  for (const google::protobuf::Any& any : details.details()) {
    Detail detail;
    if (any.Is<Detail>() && any.UnpackTo(&detail)) return detail;
  }
  return std::nullopt;
}

// Codes outside of the canonical range become UNKNOWN, as in gRPC. An error never becomes OK.
absl::StatusCode CodeOf(int code) {
  return code >= 1 && code <= 16 ? static_cast<absl::StatusCode>(code) : absl::StatusCode::kUnknown;
}

// gRPC tells only in words why it has no connection. OK: TLS isn't the cause.
absl::Status TlsFailureIn(const std::string& message, const std::string& address) {
  constexpr std::pair<const char*, const char*> kCauses[] = {
      {"is not in peer certificate",
       "the broker's certificate isn't for this host. Use an address that the certificate names, "
       "or set the server name."},
      {"Ssl handshake failed",
       "the handshake didn't succeed. Check that this port has TLS, that the client trusts the CA "
       "of the broker's certificate, that no certificate has expired, and that the broker accepts "
       "the client's certificate."},
      // gRPC leaves out each address for which it can't set up TLS.
      {"empty address list",
       "the client's files can't be used. Check that CA, certificate and key are valid PEM files, "
       "and that the key belongs to the certificate and has no passphrase."}};
  for (const auto& [words, cause] : kCauses) {
    if (message.find(words) == std::string::npos) continue;
    return MakeError(Reason::kTlsFailed, absl::StrCat("TLS with ", address, " failed: ", cause),
                     {{"address", address}});
  }
  return absl::OkStatus();
}

}  // namespace

bool WasTurnedAway(const grpc::Status& status) {
  const std::string message = status.error_message();
  const auto has = [&message](const char* words) { return message.find(words) != message.npos; };
  return has("failed to connect") && (has("Socket closed") || has("reset by peer") ||
                                      has("Failed parsing HTTP/2") || has("nwrap"));
}

absl::Status FromGrpcStatus(const grpc::Status& status, const std::string& address) {
  if (status.ok()) return absl::OkStatus();
  if (auto info = FindDetail<google::rpc::ErrorInfo>(status);
      info.has_value() && info->domain() == kDomain) {
    if (std::optional<Reason> reason = ReasonFromName(info->reason()); reason.has_value()) {
      return MakeError(*reason, status.error_message(), MetadataOf(info->metadata()));
    }
  }
  // gRPC itself rejects a message above the receiver's limit, before our code sees it.
  if (status.error_code() == grpc::StatusCode::RESOURCE_EXHAUSTED &&
      status.error_message().find("message larger than max") != std::string::npos) {
    return MakeError(Reason::kRequestTooLarge,
                     absl::StrCat("A message to or from ", address,
                                  " is larger than its receiver accepts: ", status.error_message(),
                                  ". Send smaller requests, or request less data at a time."));
  }
  // gRPC's own answer if the server doesn't have the method.
  if (status.error_code() == grpc::StatusCode::UNIMPLEMENTED) {
    return MakeError(
        Reason::kNotSupported,
        absl::StrCat(
            address,
            " doesn't support this request. Check that it is the client port of a Catamaran "
            "broker of this version or a newer one."));
  }
  CATAMARAN_RETURN_IF_ERROR(TlsFailureIn(status.error_message(), address));
  return absl::Status(
      CodeOf(static_cast<int>(status.error_code())),
      absl::StrCat(address, ": ", status.error_message(),
                   WasTurnedAway(status) ? absl::StrCat(". ", kTurnedAwayAdvice) : ""));
}

absl::Status FromProtoError(const v1::Error& error) {
  if (std::optional<Reason> reason = ReasonFromName(error.reason()); reason.has_value()) {
    return MakeError(*reason, error.message(), MetadataOf(error.metadata()));
  }
  return absl::Status(CodeOf(error.code()), error.message());
}

}  // namespace catamaran::client::rpc
