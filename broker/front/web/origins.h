// Keeps other web sites from using a browser's way to this broker, or its login. The rules are
// W2 and W3 in broker/front/console/README.md, and W4 in README.md. No I/O.
#pragma once

#include <set>
#include <string>

#include "absl/status/status.h"
#include "broker/front/http/http_loop.h"

namespace catamaran::broker {

// Host names in lower case, each with or without a port.
using HostNames = std::set<std::string, std::less<>>;

// Returns the headers that every response has.
HttpHeaders ProtectingHeaders();

// Returns kPermissionDenied for an unknown Host or a foreign Origin. The `advertised` names are
// valid in Host. The `configured` names are also valid in Origin, since a proxy might have replaced
// Host.
absl::Status CheckOrigin(const HttpRequest& request, const HostNames& advertised,
                         const HostNames& configured);
// Whether Content-Type is a JSON type. No page can send such a request to another origin without
// that origin's consent.
bool HasJsonType(const HttpRequest& request);

// Whether the connection comes from this machine: from 127.0.0.1 or ::1. A proxy can pass on those
// of other machines from another loopback address, as Istio's sidecar does from 127.0.0.6.
bool IsFromLoopback(const HttpCaller& client);
// Whether the connection and Host are loopback, and the request has no header of a proxy.
bool IsLocalRequest(const HttpCaller& client, const HttpRequest& request);

}  // namespace catamaran::broker
