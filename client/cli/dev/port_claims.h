// Keeps two runs of `dev start` from choosing the same port before a broker listens on it.
#pragma once

#include <map>

#include "client/cli/doctor/local_ports.h"

namespace catamaran::cli {

// A claim is an abstract Unix socket. Like a port, it belongs to the network namespace, and it ends
// with the process. Claims last as long as this object. One thread.
class PortClaims {
 public:
  // Whether the port on kDevHost is free, and no other object has claimed it.
  bool Claim(int port);

 private:
  std::map<int, Descriptor> claims_;
};

}  // namespace catamaran::cli
