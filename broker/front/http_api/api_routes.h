// The routes of the HTTP API (docs/develop/http.md): POST /api/catamaran.v1.Service/Method, and a
// topic's records and keys below /api/topics/NAME.
#pragma once

#include "broker/front/web/exchange.h"

namespace catamaran::broker {

// Identifies the caller, and serves the request on the thread of its route. Any other path gets
// 404. The request must have passed the checks of W2 and W3 (broker/front/console/README.md).
// Doesn't block.
void RouteToApi(Exchange exchange);

}  // namespace catamaran::broker
