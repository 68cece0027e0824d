#include "broker/front/web/origins.h"

#include <arpa/inet.h>

#include "absl/strings/ascii.h"
#include "base/error.h"
#include "base/text.h"
#include "broker/methods/call.h"

namespace catamaran::broker {
namespace {

// Of "name", "name:80" or "[::1]:80".
std::string HostOfAuthority(std::string_view authority) {
  if (authority.starts_with('[')) return std::string(authority.substr(1, authority.find(']') - 1));
  return std::string(authority.substr(0, authority.find(':')));
}

bool IsIpAddress(const std::string& host) {
  in6_addr bytes{};
  return inet_pton(AF_INET, host.c_str(), &bytes) == 1 ||
         inet_pton(AF_INET6, host.c_str(), &bytes) == 1;
}

bool IsLoopbackHost(const std::string& host) {
  return host == "localhost" || host == "::1" || (host.starts_with("127.") && IsIpAddress(host));
}

std::string LowerHeader(const HttpRequest& request, std::string_view name) {
  return absl::AsciiStrToLower(ToAbsl(request.header(name)));
}

}  // namespace

HttpHeaders ProtectingHeaders() {
  return {{"Content-Security-Policy",
           "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; "
           "img-src 'self' data:; base-uri 'none'; form-action 'self'; frame-ancestors 'none'; "
           "require-trusted-types-for 'script'"},
          {"Cross-Origin-Resource-Policy", "same-origin"},
          {"Referrer-Policy", "same-origin"},
          {"X-Content-Type-Options", "nosniff"}};
}

absl::Status CheckOrigin(const HttpRequest& request, const HostNames& advertised,
                         const HostNames& configured) {
  const std::string authority = LowerHeader(request, "host");
  const std::string host = HostOfAuthority(authority);
  if (!authority.empty() && host != "localhost" && !IsIpAddress(host) &&
      !advertised.contains(host) && !configured.contains(host) && !configured.contains(authority)) {
    return MakeError(Reason::kPermissionDenied,
                     Cat("This broker doesn't know the host name '", Shown(host.substr(0, 255)),
                         "'. Use its IP address, or add the name to console.hosts."));
  }
  if (!request.path.starts_with("/api/")) return absl::OkStatus();  // any page can link to ours
  const std::string origin = LowerHeader(request, "origin");
  const size_t slashes = origin.find("://");
  const std::string page = slashes == std::string::npos ? "" : origin.substr(slashes + 3);
  const bool is_own = !page.empty() && (page == authority || configured.contains(page));
  const std::string_view site = request.header("sec-fetch-site");
  if ((origin.empty() || is_own) && site != "cross-site" && site != "same-site") {
    return absl::OkStatus();
  }
  return MakeError(Reason::kPermissionDenied,
                   "A page of another origin can't use this API. Behind a proxy that replaces the "
                   "header Host, add the console's name and port to console.hosts.");
}

bool HasJsonType(const HttpRequest& request) {
  const std::string header = LowerHeader(request, "content-type");
  const std::string_view type = StripSpaces(Split(header, ';').front());
  return type == "application/json" || type == "application/x-ndjson" ||
         type == "application/jsonl";
}

bool IsFromLoopback(const HttpCaller& client) {
  const std::string_view host = HostOfCaller(client.address);
  return host == "127.0.0.1" || host == "::1";
}

bool IsLocalRequest(const HttpCaller& client, const HttpRequest& request) {
  return IsFromLoopback(client) && IsLoopbackHost(HostOfAuthority(LowerHeader(request, "host"))) &&
         !request.headers.contains("forwarded") && !request.headers.contains("x-forwarded-for") &&
         !request.headers.contains("x-real-ip");
}

}  // namespace catamaran::broker
