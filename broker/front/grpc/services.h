// The gRPC services of catamaran.v1.
#pragma once

#include <memory>
#include <vector>

#include "broker/front/grpc/callers.h"
#include "broker/front/grpc/interceptor.h"
#include "broker/front/grpc/server.h"
#include "grpcpp/impl/codegen/service_type.h"

namespace catamaran::broker {

// Returns the services for which `parts` has all handlers. Each must live as long as the server.
std::vector<std::unique_ptr<grpc::Service>> MakeServices(const RpcParts& parts,
                                                         ListenerKind listener,
                                                         Interceptor::Parts interceptor = {});

}  // namespace catamaran::broker
