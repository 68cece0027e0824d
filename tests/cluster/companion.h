// Another program that takes part in a storm, in its network and with its mounts (soak/README.md).
#pragma once

#include <sys/types.h>

#include <string>

#include "tests/harness/broker_group.h"

namespace catamaran::cluster {

// Runs the program from its construction to its destruction. The main thread owns it. The program's
// standard input is a socket, with a line "STEP DIRECTORY HOST:PORT=PID ..." for each step of the
// storm. It answers with one byte when the storm can continue, and ends when its input does.
class Companion {
 public:
  // `command` is for the shell. Empty: there is no program, and Await returns at once.
  Companion(const std::string& command, const BrokerGroup* group);
  Companion(const Companion&) = delete;
  Companion& operator=(const Companion&) = delete;
  ~Companion();

  // It's a Problem if the program ends instead of answering. Does nothing after a Problem.
  void Await(const char* step);

 private:
  const BrokerGroup* const group_;
  int socket_ = -1;
  pid_t pid_ = -1;
};

}  // namespace catamaran::cluster
