// The processors and the memory that this process can use. In a container, that is less than the
// machine has.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace catamaran::broker {

// The defaults are those of a small machine, for tests.
struct Machine {
  int64_t processors = 2;                   // that its affinity allows
  int64_t memory_bytes = int64_t{8} << 30;  // installed
  // The lowest limits of its control group and that group's ancestors.
  std::optional<double> processor_quota = {};  // 0.5 is half of one processor's time
  std::optional<int64_t> memory_limit = {};
};

// Blocking. Control groups of versions 1 and 2 count, also mixed. What can't be read is no limit.
// `root` comes before each path, for tests.
Machine ReadMachine(const std::string& root = "");

}  // namespace catamaran::broker
