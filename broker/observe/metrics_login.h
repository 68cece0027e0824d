// Who can read the metrics with security.metrics_login: a caller with Describe on the cluster.
#pragma once

#include "broker/front/http/http.h"
#include "broker/security/authenticator.h"
#include "broker/security/options.h"
#include "broker/service/authorizer.h"

namespace catamaran::broker {

// Null if `listener` needs no login. The others must outlive the result.
HttpLoginCheck MakeMetricsLogin(ListenerOptions listener, Authenticator* authenticator,
                                const Authorizer* authorizer);

}  // namespace catamaran::broker
