// The clients of tables in a storm: a program in Go, which judges what it has seen
// (tables/README.md).
#pragma once

#include <cstdint>
#include <cstdio>
#include <string>
#include <vector>

#include "client/admin.h"

namespace catamaran::cluster {

// Runs the program from its construction until Finish. The main thread owns it. If this process
// dies, the program's input ends, and so does the program.
class TableClients {
 public:
  // Compiles the program. That can need the network, so call it before the brokers get their own.
  static bool Build();
  // The tables, which must exist before the construction.
  static std::vector<client::NewTopic> Topics(int32_t segment_bytes);

  // The command line must be beside `catamarand`, or in its build tree.
  TableClients(const std::string& catamarand, const std::vector<std::string>& brokers);
  TableClients(const TableClients&) = delete;
  TableClients& operator=(const TableClients&) = delete;
  ~TableClients() { Finish(); }

  // Call it after the faults. Waits for the program's checks. A failed one is a Problem.
  void Finish();

 private:
  std::FILE* input_ = nullptr;
};

}  // namespace catamaran::cluster
