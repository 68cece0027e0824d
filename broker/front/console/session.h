// Who sends a request, and how a browser logs in. A login is a token in a cookie, so any broker
// accepts it, and none stores it. All of this runs on the thread of Console::logins.
#pragma once

#include <string>
#include <string_view>

#include "broker/front/console/exchange.h"

namespace catamaran::broker {

// By the header "authorization", else by the cookie, else by the certificate. Sets `caller`.
absl::Status Identify(Exchange* exchange);

void ServeSession(Exchange exchange);  // GET /api/session
void ServeLogin(Exchange exchange);    // POST /api/session/login
void ServeLogout(Exchange exchange);   // POST /api/session/logout

// For other ways to log in, on any thread that can compute for milliseconds.
// Answers with the cookie of `token` if that is valid.
void LogInWithToken(Exchange exchange, const std::string& token, HttpHeaders headers);
// With a lifetime of 0, it removes the cookie.
void SetOwnCookie(const Exchange& exchange, std::string_view name, std::string_view value,
                  Duration lifetime, HttpHeaders* headers);
std::string_view OwnCookie(const Exchange& exchange, std::string_view name);

}  // namespace catamaran::broker
