#include "client/cli/record/find_program.h"

#include <sys/stat.h>
#include <unistd.h>

#include <cstdlib>

#include "client/cli/failure.h"
#include "client/cli/text.h"

namespace catamaran::cli {
namespace {

bool IsRunnableFile(const std::string& path) {
  struct stat status {};
  return stat(path.c_str(), &status) == 0 && S_ISREG(status.st_mode) &&
         access(path.c_str(), X_OK) == 0;
}

}  // namespace

absl::StatusOr<std::string> FindProgram(const std::string& name, std::string_view consequence) {
  const bool is_path = name.find('/') != name.npos;
  const char* const variable = std::getenv("PATH");
  for (const std::string& folder : Split(variable != nullptr ? variable : "/usr/bin:/bin", ':')) {
    std::string path = is_path ? name : Cat(folder.empty() ? "." : folder, "/", name);
    if (IsRunnableFile(path)) return path;
  }
  return MakeFailure(
      absl::StatusCode::kNotFound, "PROGRAM_NOT_FOUND",
      Cat("\"", PrintableCut(name, 200), "\" isn't an executable file", is_path ? "" : " in PATH",
          ". ", consequence),
      name.find(' ') != name.npos
          ? "--exec uses no shell. Pass the program and its arguments as separate words, or use "
            "--exec sh -c SCRIPT."
          : "Check the name and the file's mode. For a file in this directory, write ./NAME.");
}

}  // namespace catamaran::cli
