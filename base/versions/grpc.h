// What differs between Debian's gRPC 1.51 and current versions (README.md).
#pragma once

#include <memory>
#include <string>
#include <string_view>

struct grpc_server_credentials;
namespace grpc {
class ServerCredentials;
}

namespace catamaran::versions {

// A channel argument. Without it, current versions let some calls exceed
// GRPC_ARG_MAX_METADATA_SIZE.
inline constexpr char kGrpcMetadataBytesHardMax[] = "grpc.absolute_max_metadata_size";

// A channel argument. Current versions wait this long for the answer to a ping, by default 60 s,
// whatever GRPC_ARG_KEEPALIVE_TIMEOUT_MS says. So set both.
inline constexpr char kGrpcPingTimeoutMs[] = "grpc.http2.ping_timeout_ms";

// Whether the message of an UNAVAILABLE call says that gRPC found no connection for it.
bool SaysUnconnected(std::string_view message);

// Of the library that runs, such as "1.51.1".
std::string GrpcVersion();

// Makes gRPC read, write and run callbacks on the threads that poll its completion queues, as 1.51
// does. By default, current versions pass each event through a pool of their own, which costs a
// small write two thirds more context switches. $GRPC_EXPERIMENTS still wins. Call it before other
// threads and gRPC start.
void KeepGrpcOnPollingThreads();

// From now on, gRPC prints nothing in this process. Its errors go to `on_error`, on any thread, if
// that isn't null. Call it before gRPC starts.
void RedirectGrpcLog(void (*on_error)(std::string_view message));

// Lets a server use credentials of gRPC's C interface, and takes their ownership. `needed` lives as
// long as the result.
std::shared_ptr<grpc::ServerCredentials> WrapServerCredentials(grpc_server_credentials* native,
                                                               std::shared_ptr<void> needed);

}  // namespace catamaran::versions
