// Errors that name a line of the file.
#pragma once

#include "client/cli/cluster_file/model.h"
#include "client/cli/failure.h"
#include "client/cli/text.h"

namespace catamaran::cli::cluster_file {

// For a name from the file or the cluster, in a message.
inline std::string Quoted(std::string_view text) {
  return Cat("\"", PrintableCut(text, 255), "\"");
}

inline std::string OnLine(const Line& line, std::string_view message) {
  if (line.file == nullptr) {
    return line.number == 0 ? std::string(message) : Cat("Line ", line.number, ": ", message);
  }
  return Cat(Printable(*line.file), line.number == 0 ? "" : Cat(", line ", line.number), ": ",
             message);
}

// No cluster would take the file.
inline absl::Status InvalidFile(const Line& line, std::string_view message) {
  return MakeFailure(absl::StatusCode::kInvalidArgument, "INVALID_FILE", OnLine(line, message));
}

// This cluster can't be made what the file says.
inline absl::Status Impossible(const Line& line, std::string_view message,
                               std::string_view hint = "") {
  return MakeFailure(absl::StatusCode::kFailedPrecondition, "IMPOSSIBLE_CHANGE",
                     OnLine(line, message), hint);
}

// A broker's error about `what`, with the line of the setting that it names, or else of `place`.
inline absl::Status AtPlace(const absl::Status& status, const Place& place, std::string_view what) {
  if (status.ok()) return status;
  const Failure failure = DescribeFailure(status);
  Line line = place.line;
  for (const auto& [key, value] : failure.metadata) {
    if (key == "config" && place.settings.contains(value)) line = place.settings.at(value);
  }
  // The usual hints of conflicts name flags of other commands.
  const bool has_hint = ExitCodeOf(status) != ExitCode::kConflict;
  return MakeFailure(status.code(), failure.reason, OnLine(line, Cat(what, ": ", failure.message)),
                     has_hint ? failure.hint : "");
}

}  // namespace catamaran::cli::cluster_file
