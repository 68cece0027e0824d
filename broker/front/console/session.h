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

// It has the provider's refresh token, encoded as in a URL.
inline constexpr std::string_view kRefreshCookie = "refresh";
// A browser keeps 4 KiB in a cookie.
inline constexpr size_t kTokenCookieBytesMax = 3'800;

// For other ways to log in, on any thread that can compute for milliseconds.
// Answers with the cookie of `token` if that is valid, and is of `principal` unless that is empty.
void LogInWithToken(Exchange exchange, const std::string& token, const std::string& principal,
                    HttpHeaders headers);
// With a lifetime of 0, it removes the cookie.
void SetOwnCookie(const Exchange& exchange, std::string_view name, std::string_view value,
                  Duration lifetime, HttpHeaders* headers);
std::string_view OwnCookie(const Exchange& exchange, std::string_view name);

}  // namespace catamaran::broker
