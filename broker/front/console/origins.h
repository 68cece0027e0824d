// Keeps other web sites from using a browser's way to this broker, or its login. README.md has the
// rules. Pure.
#pragma once

#include <set>
#include <string>

#include "absl/status/status.h"
#include "broker/front/http/http_loop.h"

namespace catamaran::broker {

// In lower case, each with or without a port.
using HostNames = std::set<std::string, std::less<>>;

// For every response.
HttpHeaders ProtectingHeaders();

// kPermissionDenied. `advertised` can stand in Host. `configured` can also stand in Origin, since a
// proxy might have replaced Host.
absl::Status CheckOrigin(const HttpRequest& request, const HostNames& advertised,
                         const HostNames& configured);
// No page can send such a request to another origin without that origin's consent.
bool HasJsonType(const HttpRequest& request);

// The connection comes from this machine.
bool IsFromLoopback(const HttpClient& client);
// And nothing shows that it comes from a proxy.
bool IsLocalRequest(const HttpClient& client, const HttpRequest& request);

}  // namespace catamaran::broker
