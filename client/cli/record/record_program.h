// Runs a program for a record of a queue, without a shell: `queue receive --exec`.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "base/clock.h"
#include "client/queue.h"

namespace catamaran::cli {

// Thread-safe.
class RecordProgram {
 public:
  // A longer key is left out, since the kernel refuses to start a program with a large environment.
  static constexpr size_t kKeyBytesMax = 32 << 10;

  struct End {
    std::optional<int> exit_code;  // absent: it was killed
    std::string text;              // "The command exited with code 4."
  };

  // Looks for the first word in PATH, unless it has a slash. NotFound (PROGRAM_NOT_FOUND).
  static absl::StatusOr<RecordProgram> Find(std::string queue, std::vector<std::string> words);

  // Waits for the program's end, and kills its process group after `timeout`. Calls `on_tick`
  // every kTick meanwhile. An error means that the program wasn't started.
  absl::StatusOr<End> Run(const client::QueueRecord& record, Duration timeout,
                          const std::function<void()>& on_tick) const;

 private:
  std::vector<std::string> EnvironmentFor(const client::QueueRecord& record) const;

  std::string queue_;
  std::string path_;
  std::vector<std::string> arguments_;
};

}  // namespace catamaran::cli
