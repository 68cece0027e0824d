// Limits the bytes that gRPC reads from a socket. gRPC has no such limit, so catamarand replaces
// recvmsg() (broker/process/receive.cc), which asks here. Thread-safe.
#pragma once

#include <sys/types.h>

#include <cstddef>
#include <optional>

namespace catamaran::broker {

// Names a socket for as long as it's open, unlike its descriptor. 0: it's closed, or something
// else.
ino_t SocketBehind(int descriptor);

// After `bytes`, the socket seems to have nothing more to read.
void AllowReads(int descriptor, size_t bytes);
// Ends that, and wakes the socket's reader.
void AllowAllReads(int descriptor, ino_t socket);

// nullopt: the socket has no limit, which is quick to find out.
std::optional<size_t> ReadsAllowed(int descriptor);
void CountRead(int descriptor, size_t bytes);

}  // namespace catamaran::broker
