// The terminal: standard streams, confirmations and progress. One thread.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "base/clock.h"
#include "client/cli/failure.h"
#include "client/cli/interrupts.h"
#include "client/cli/report/report.h"
#include "client/cli/standard_output.h"

namespace catamaran::cli {

// What a command has written, if another command runs it.
struct CapturedOutput {
  std::string out;
  std::string error;
};

struct ConsoleOptions {
  OutputFormat format = OutputFormat::kTable;
  bool quiet = false;                  // no notes, no progress
  bool colour = true;                  // still only on a terminal
  CapturedOutput* captured = nullptr;  // replaces the standard streams, and outlives the console
};

class Console {
 public:
  explicit Console(const ConsoleOptions& options);
  // Flushes the output and removes the progress line.
  ~Console();
  Console(const Console&) = delete;
  Console& operator=(const Console&) = delete;

  OutputFormat format() const { return options_.format; }

  // Writes to standard output, with a buffer. When the buffer is full, its content is written.
  void WriteOut(std::string_view text);
  // False if some output couldn't be written. Later output is then dropped.
  bool FlushOut();
  // Whether output failed: the reader closed it (EPIPE), read nothing after a signal, or a write
  // failed.
  bool out_broken();
  const StandardOutput& output() const { return output_; }
  // OK, or why writing to standard output failed, such as a full disk. Also OK if the reader closed
  // it.
  absl::Status out_status() const { return out_status_; }

  // Prints the report and, for people, the suggested next command.
  void Show(const Report& report);
  // Prints a note for people on standard error, unless `quiet` is set.
  void Note(std::string_view text);
  // Prints a warning that affects the meaning of the data, on standard error, even if `quiet` is
  // set.
  void Warn(std::string_view text);
  void ShowFailure(const absl::Status& status);
  void WriteError(std::string_view text);  // as it is

  // Replaces the progress line, at most ten times a second. Only if standard error is a terminal.
  void Progress(std::string_view text);
  void EndProgress();

  // Whether a person is there: standard input and standard error are a terminal.
  bool can_ask() const;
  // Asks on the terminal. False: the answer isn't yes. FailedPrecondition: there is no terminal.
  // The message then suggests --yes.
  absl::StatusOr<bool> Confirm(std::string_view question);

 private:
  const ConsoleOptions options_;
  const bool error_is_terminal_;
  StandardOutput output_;
  std::string out_;
  bool out_broken_ = false;
  absl::Status out_status_;
  bool progress_shown_ = false;
  MonotonicTime progress_next_;
};

// Reads the whole file, or standard input for "-". FILE_NOT_READABLE (with code InvalidArgument,
// since the name is from the command line), kRecordTooLarge (more than `bytes_max`).
absl::StatusOr<std::string> ReadWholeFile(const std::string& path, size_t bytes_max);
// The same for a file that isn't a record: a larger one is FILE_NOT_READABLE, too.
absl::StatusOr<std::string> ReadSmallFile(const std::string& path, size_t bytes_max);

// Reads a password or a token, without the line break at its end. It isn't empty.
absl::StatusOr<std::string> ReadSecret(const std::string& path);
// Asks for one on the terminal, without echo. PASSWORD_NEEDED, with `hint`: there is no terminal,
// or no answer.
absl::StatusOr<std::string> AskSecret(const std::string& prompt, std::string_view hint);

// Replaces the file at once by one of mode 0600, and creates its directory if needed.
absl::Status WritePrivateFile(const std::string& path, std::string_view text);

}  // namespace catamaran::cli
