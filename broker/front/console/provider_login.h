// POST /api/session/oidc: a browser logs in at the OIDC provider, by the authorization code flow
// with PKCE (RFC 6749, section 4.1, and RFC 7636).
//
//   {"redirect_uri"}   answers with the provider's URL, and puts the flow's secrets into a cookie
//   {"code", "state"}  trades the code for a token, which becomes the login
//
// The page makes both requests, so no GET changes anything, and each can go to any broker.
#pragma once

#include "broker/front/console/exchange.h"

namespace catamaran::broker {

// On the thread of Console::provider. Blocks for up to 20 s.
void ServeProviderLogin(Exchange exchange);

}  // namespace catamaran::broker
