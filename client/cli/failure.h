// Exit codes and the output of errors.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "base/error.h"

namespace catamaran::cli {

// Scripts depend on these (command/help.cc lists them), so never renumber them.
enum class ExitCode : int {
  kOk = 0,
  kFailure = 1,      // any error without its own code
  kUsage = 2,        // the command line, a name, a setting or a record of the input is wrong
  kNotFound = 3,     // topic, partition, broker
  kConflict = 4,     // exists already, changed meanwhile, offset outside the log
  kDenied = 5,       // not authenticated, not allowed, or TLS failed
  kUnavailable = 6,  // no broker, no leader, overloaded, disk full
  kDeadline = 7,     // not answered in time; the outcome might be unknown
  kPartial = 8,      // some of several operations failed
  kNoSuchKey = 9,    // the table exists, but not the key
  kUnhealthy = 10,   // a check of health, of access or of a schema says no
  kLockLost = 11,    // the command of `table lock` has lost its lock
  kInterrupted = 130,
};

enum class OutputFormat { kTable, kWide, kJson, kYaml, kName };

ExitCode ExitCodeOf(const absl::Status& status);

// Creates an error of this program for which base/error.h has no Reason. `reason` is UPPER_SNAKE,
// like the names of those. `hint` says what to do.
absl::Status MakeFailure(absl::StatusCode code, std::string_view reason, std::string_view message,
                         std::string_view hint = "");

// `status` with another hint.
absl::Status WithHint(const absl::Status& status, std::string_view hint);

// Whether the client library reached no broker. False for errors that a broker returned.
bool FoundNobody(const absl::Status& status);
// Whether a port then closed the connection at once, as one that requires TLS does.
bool WasTurnedAway(const absl::Status& status);

// "grpc_proxy is set: ...", without the proxy's password; empty when connections are direct.
std::string GrpcProxyText();

// The parts of a failure, as JSON mode prints them.
struct Failure {
  std::string code;    // "NOT_FOUND": the canonical name of the code
  std::string reason;  // "UNKNOWN_TOPIC", or the code if there is none
  std::string message;
  std::string hint;  // can be empty
  ErrorMetadata metadata;
};
Failure DescribeFailure(const absl::Status& status);

// The text for a problem that might be temporary: "Waiting: why", and a line with the hint if there
// is one.
std::string WaitingNote(const absl::Status& trouble);

// The text for standard error, with its line break: `{"error":{"code","reason","message","hint",
// "metadata"}}` in JSON and YAML, else "error: message" and "hint: ...". `colour`: a terminal.
std::string RenderFailure(const absl::Status& status, OutputFormat format, bool colour);

}  // namespace catamaran::cli
