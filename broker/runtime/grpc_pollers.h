// The threads that run gRPC's callbacks in a broker.
//
// gRPC 1.51 starts at least two, which wake each other for every message. Each sleeps for 100 ms
// after a second without one, and a call that arrives then waits. gRPC has no setting for either,
// so a program that links this file replaces the function that starts them.
#pragma once

namespace catamaran::broker {

inline constexpr char kGrpcPollerName[] = "grpc-poller";

// Starts one thread for every two processors, 1 to 16, unless they run already. They and gRPC stay
// until the process ends. Thread-safe.
void StartGrpcPollers();

}  // namespace catamaran::broker
