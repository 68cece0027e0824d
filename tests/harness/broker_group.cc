#include "tests/harness/broker_group.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <spawn.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "base/check.h"

namespace catamaran::cluster {
namespace {

constexpr size_t kTailBytes = 4'000;
constexpr size_t kReportBytes = 20'000;

// Without `log`, the program writes where this one does. Returns -1 if it can't be started.
pid_t Launch(std::vector<std::string> words, const std::string& log = "") {
  std::vector<char*> argv;
  for (std::string& word : words) argv.push_back(word.data());
  argv.push_back(nullptr);
  posix_spawn_file_actions_t actions;
  ::posix_spawn_file_actions_init(&actions);
  if (!log.empty()) {
    ::posix_spawn_file_actions_addopen(&actions, STDERR_FILENO, log.c_str(),
                                       O_WRONLY | O_CREAT | O_APPEND, 0600);
  }
  pid_t pid = -1;
  if (::posix_spawnp(&pid, argv[0], &actions, nullptr, argv.data(), environ) != 0) pid = -1;
  ::posix_spawn_file_actions_destroy(&actions);
  return pid;
}

// Splits the command at spaces.
absl::Status RunLine(const std::string& command) {
  return RunCommand(absl::StrSplit(command, ' '));
}

std::string ContentOf(const std::string& path) {
  std::ostringstream text;
  text << std::ifstream(path).rdbuf();
  return text.str();
}

// Empty if the log has none.
std::string SanitizerReport(const std::string& log) {
  const size_t found = std::min(log.find("Sanitizer:"), log.find(": runtime error: "));
  return found == std::string::npos ? "" : log.substr(log.rfind('\n', found) + 1, kReportBytes);
}

std::string HostOf(const std::string& address) { return address.substr(0, address.rfind(':')); }

}  // namespace

absl::Status RunCommand(std::vector<std::string> words) {
  const std::string command = absl::StrJoin(words, " ");
  const pid_t pid = Launch(std::move(words));
  if (pid < 0) return absl::NotFoundError(absl::StrCat("'", command, "' can't be started"));
  int status = 0;
  if (::waitpid(pid, &status, 0) == pid && status == 0) return absl::OkStatus();
  return absl::InternalError(absl::StrCat("'", command, "' failed"));
}

BrokerGroup::BrokerGroup(std::string binary, int count, std::vector<std::string> flags,
                         GroupNetwork network)
    : binary_(std::move(binary)), flags_(std::move(flags)), nodes_(static_cast<size_t>(count)) {
  if (network == GroupNetwork::kNamespaces) MakeNamespaces();
  directory_ = std::filesystem::temp_directory_path() / "catamaran-group-XXXXXX";
  CATAMARAN_CHECK(::mkdtemp(directory_.data()) != nullptr, directory_);
  std::string founders = "--cluster.founders=";
  for (int node = 1; node <= count; ++node) {
    Node& at = At(node);
    if (network == GroupNetwork::kLoopback) {
      for (std::string* address : {&at.client, &at.http, &at.peer}) *address = ReserveAddress();
    }
    absl::StrAppend(&founders, node == 1 ? "" : ",", node, "@", at.peer);
  }
  flags_.insert(flags_.begin(), founders);
}

BrokerGroup::~BrokerGroup() {
  if (size() == 1) {  // a killed broker isn't checked for leaks
    Signal(1, SIGTERM);
    Wait(1);
  }
  for (int node = 1; node <= size(); ++node) Kill(node);
  for (int node = 1; node <= size(); ++node) {
    const std::string report = SanitizerReport(ContentOf(File(node, ".log")));
    if (!report.empty())
      Problem(absl::StrCat("broker ", node, " has a sanitizer report:\n", report));
  }
  if (problems > 0) std::fputs(LogTails().c_str(), stdout);
  for (int socket : reservations_) ::close(socket);
  std::error_code ignored;
  std::filesystem::remove_all(directory_, ignored);
  if (problems == 0) return;
  std::fflush(stdout);
  std::_Exit(1);
}

// The socket is bound and doesn't listen. So the kernel gives its port to no other test, and the
// broker, which sets SO_REUSEADDR, can use the port.
std::string BrokerGroup::ReserveAddress() {
  const int socket = reservations_.emplace_back(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  socklen_t length = sizeof(address);
  const int yes = 1;
  CATAMARAN_CHECK(::bind(socket, reinterpret_cast<sockaddr*>(&address), length) == 0 &&
                      ::getsockname(socket, reinterpret_cast<sockaddr*>(&address), &length) == 0 &&
                      ::setsockopt(socket, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof(yes)) == 0,
                  "no port is free");
  return absl::StrCat("127.0.0.1:", ntohs(address.sin_port));
}

// A bridge, and a cable from it into each node's namespace. All of it ends with this process.
void BrokerGroup::MakeNamespaces() {
  if (::unshare(CLONE_NEWNET | CLONE_NEWNS) != 0) Skip("this test needs the rights of root.");
  flags_.insert(flags_.begin(), "--security.profile=open");  // a test's own flag overrides it
  std::vector<std::string> steps = {"mount --make-rprivate /",
                                    "mount -t tmpfs -o X-mount.mkdir names /run/netns",
                                    "ip link set lo up", "ip link add bridge0 up type bridge",
                                    "ip addr add 10.213.0.254/24 dev bridge0"};
  for (int node = 1; node <= size(); ++node) {
    Node& at = At(node);
    at.name_space = absl::StrCat("node", node);  // its cable has the same name
    const std::string host = absl::StrCat("10.213.0.", node);
    at.client = host + ":7400";
    at.http = host + ":7401";
    at.peer = host + ":7402";
    const std::string& name = at.name_space;
    steps.insert(steps.end(),
                 {"ip netns add " + name,
                  absl::StrCat("ip link add ", name, " type veth peer name eth0 netns ", name),
                  absl::StrCat("ip link set ", name, " master bridge0 up"),
                  absl::StrCat("ip -n ", name, " addr add ", host, "/24 dev eth0"),
                  absl::StrCat("ip -n ", name, " link set eth0 up"),
                  absl::StrCat("ip -n ", name, " link set lo up")});
  }
  for (const std::string& step : steps) {
    if (const absl::Status done = RunLine(step); !done.ok()) return Problem(done.ToString());
  }
}

absl::Status BrokerGroup::SetCable(int node, bool plugged) {
  return RunCommand({"ip", "link", "set", At(node).name_space, plugged ? "up" : "down"});
}

absl::Status BrokerGroup::SetWay(int from, int to, bool open) {
  return RunCommand({"ip", "-n", At(from).name_space, "route", open ? "del" : "add", "blackhole",
                     HostOf(At(to).client)});
}

std::vector<std::string> BrokerGroup::addresses() const {
  std::vector<std::string> all;
  for (const Node& node : nodes_) all.push_back(node.client);
  return all;
}

std::string BrokerGroup::File(int node, const char* suffix) const {
  return absl::StrCat(directory_, "/", node, suffix);
}

std::string BrokerGroup::LogTails() const {
  std::string tails;
  for (int node = 1; node <= size(); ++node) {
    const std::string log = ContentOf(File(node, ".log"));
    absl::StrAppend(&tails, "---- the log of broker ", node, "\n",
                    log.substr(log.size() - std::min(log.size(), kTailBytes)));
  }
  return tails;
}

void BrokerGroup::Spawn(int node) {
  Kill(node);
  Node& at = At(node);
  std::filesystem::remove(File(node, ".ports"));
  // The shell covers an end of this process before setpriv has run.
  std::vector<std::string> words = {"setpriv", "--pdeathsig", "KILL", "sh", "-c"};
  words.insert(words.end(), {R"([ "$PPID" = "$0" ] && exec "$@")", absl::StrCat(::getpid())});
  // Not `ip netns exec`: that keeps mounted what this process unmounts.
  if (!at.name_space.empty()) {
    words.insert(words.end(), {"nsenter", "--net=/run/netns/" + at.name_space, "--"});
  }
  words.insert(words.end(), prefix_.begin(), prefix_.end());
  words.insert(
      words.end(),
      {binary_, absl::StrCat("--node.id=", node), "--data.directory=" + File(node, ""),
       "--listen.client=" + at.client, "--listen.http=" + at.http, "--listen.peer=" + at.peer,
       "--listen.replication=" + HostOf(at.peer) + ":0", "--ports-file=" + File(node, ".ports")});
  for (const std::string& flag : flags_)
    words.push_back(absl::StrReplaceAll(flag, {{"{host}", HostOf(at.client)}}));
  at.told_to_stop = at.killed = false;
  at.pid = Launch(std::move(words), File(node, ".log"));
  if (at.pid < 0) Problem("setpriv can't be started");
}

bool BrokerGroup::AwaitReady(int node) {
  const auto is_ready = [&] { return std::filesystem::exists(File(node, ".ports")); };
  if (Await([&] { return HasEnded(node) || is_ready(); }) && At(node).pid > 0) return true;
  Problem(absl::StrCat("broker ", node, " doesn't start"));
  return false;
}

bool BrokerGroup::Start(int node) {
  Spawn(node);
  return AwaitReady(node);
}

bool BrokerGroup::StartAll() {
  if (problems > 0) return false;
  for (int node = 1; node <= size(); ++node) Spawn(node);
  return AwaitAllReady();
}

bool BrokerGroup::AwaitAllReady() {
  for (int node = 1; node <= size(); ++node) {
    if (!AwaitReady(node)) return false;
  }
  return true;
}

void BrokerGroup::Signal(int node, int signal) {
  if (HasEnded(node)) return;
  Node& at = At(node);
  at.told_to_stop |= signal == SIGTERM;
  at.killed |= signal == SIGKILL;
  ::kill(at.pid, signal);
}

void BrokerGroup::Kill(int node) {
  Signal(node, SIGKILL);
  Wait(node);
}

void BrokerGroup::Wait(int node) {
  if (!Await([&] { return HasEnded(node); }))
    Problem(absl::StrCat("broker ", node, " doesn't end"));
}

bool BrokerGroup::HasEnded(int node) {
  Node& at = At(node);
  int status = 0;
  if (at.pid < 0) return true;
  if (::waitpid(at.pid, &status, WNOHANG) != at.pid) return false;
  at.pid = -1;
  const int signal = WIFSIGNALED(status) ? WTERMSIG(status) : 0;
  if ((signal == SIGKILL && at.killed) || (signal == SIGTERM && at.told_to_stop)) return true;
  if (signal != 0) {
    Problem(absl::StrCat("broker ", node, " was ended by signal ", signal));
  } else if (!at.told_to_stop && !exits_allowed_) {
    Problem(absl::StrCat("broker ", node, " ended unexpectedly with code ", WEXITSTATUS(status)));
  }
  return true;
}

}  // namespace catamaran::cluster
