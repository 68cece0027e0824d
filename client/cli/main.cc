// catamaran: the command line.
#include <fcntl.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <string>
#include <variant>
#include <vector>

#include "absl/synchronization/mutex.h"
#include "base/net/host_openssl.h"
#include "base/versions/grpc.h"
#include "client/cli/command/arguments.h"
#include "client/cli/console.h"

namespace catamaran::cli {
namespace {

bool ColourWanted(const GlobalOptions& global) {
  const char* no_colour = std::getenv("NO_COLOR");  // no-color.org: set and not empty
  return !global.no_colour && (no_colour == nullptr || *no_colour == '\0');
}

ExitCode RunInvocation(const Invocation& invocation) {
  Console console(
      {invocation.global.output, invocation.global.quiet, ColourWanted(invocation.global)});
  Outcome code = invocation.command->Execute(invocation.global, &console);
  console.FlushOut();
  if (code.ok() && !console.out_status().ok()) code = console.out_status();
  if (code.ok()) return *code;
  console.ShowFailure(code.status());
  return ExitCodeOf(code.status());
}

ExitCode Main(const std::vector<std::string>& words) {
  SetInterruptMode(InterruptMode::kExit);
  auto parsed = ParseArguments(words, SystemClock().WallNow());
  if (const Invocation* invocation = std::get_if<Invocation>(&parsed)) {
    return RunInvocation(*invocation);
  }
  const EarlyExit& early = std::get<EarlyExit>(parsed);
  Console console({OutputFormat::kTable, /*quiet=*/false, /*colour=*/false});
  console.WriteOut(early.out);
  console.FlushOut();
  console.WriteError(early.error);
  return early.code;
}

}  // namespace
}  // namespace catamaran::cli

int main(int argc, char** argv) {
  // If standard streams were closed, the next opened files would get their numbers.
  for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; ++fd) {
    if (fcntl(fd, F_GETFD) < 0 && open("/dev/null", O_RDWR) != fd) return 1;
  }
  if (const absl::Status ready = catamaran::SetUpOpenSsl(); !ready.ok()) {
    std::fprintf(stderr, "error: %s\n", std::string(ready.message()).c_str());
    return 1;
  }
  // Debian's abseil checks every lock of gRPC for deadlocks, under one global lock.
  absl::SetMutexDeadlockDetectionMode(absl::OnDeadlockCycle::kIgnore);
  // gRPC would log each failed handshake, between the messages that explain it.
  if (std::getenv("GRPC_VERBOSITY") == nullptr) catamaran::versions::RedirectGrpcLog(nullptr);
  // An empty argv[0] is allowed.
  std::vector<std::string> words(argv + (argc > 0 ? 1 : 0), argv + argc);
  if (words == std::vector<std::string>{"--version"}) words = {"version"};  // as programs have it
  return static_cast<int>(catamaran::cli::Main(words));
}
