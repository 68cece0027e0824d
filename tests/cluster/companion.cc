#include "tests/cluster/companion.h"

#include <spawn.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "absl/strings/str_cat.h"
#include "base/check.h"

namespace catamaran::cluster {

Companion::Companion(const std::string& command, const BrokerGroup* group) : group_(group) {
  if (command.empty()) return;
  int ends[2];
  CATAMARAN_CHECK(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) == 0, "no sockets");
  std::string shell = "/bin/sh", flag = "-c", line = "exec " + command;
  char* const argv[] = {shell.data(), flag.data(), line.data(), nullptr};
  posix_spawn_file_actions_t actions;
  ::posix_spawn_file_actions_init(&actions);
  ::posix_spawn_file_actions_adddup2(&actions, ends[1], STDIN_FILENO);
  CATAMARAN_CHECK(::posix_spawn(&pid_, argv[0], &actions, nullptr, argv, environ) == 0, command);
  ::posix_spawn_file_actions_destroy(&actions);
  ::close(ends[1]);
  socket_ = ends[0];
}

Companion::~Companion() {
  if (socket_ < 0) return;
  ::close(socket_);
  int status = 0;
  if (::waitpid(pid_, &status, 0) != pid_ || status != 0) Problem("the companion has failed");
}

void Companion::Await(const char* step) {
  if (socket_ < 0 || problems > 0) return;
  std::string line = absl::StrCat(step, " ", group_->directory());
  for (int node = 1; node <= group_->size(); ++node)
    absl::StrAppend(&line, " ", group_->address(node), "=", group_->pid(node));
  line += '\n';
  char answer = 0;
  if (::send(socket_, line.data(), line.size(), MSG_NOSIGNAL) < 0 ||
      TEMP_FAILURE_RETRY(::recv(socket_, &answer, 1, 0)) != 1) {
    Problem(absl::StrCat("the companion has ended at the step '", step, "': see its lines above"));
  }
}

}  // namespace catamaran::cluster
