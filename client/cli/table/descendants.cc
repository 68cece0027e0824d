#include "client/cli/table/descendants.h"

#include <dirent.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <charconv>
#include <optional>
#include <string_view>

#include "client/cli/doctor/local_ports.h"

namespace catamaran::cli {
namespace {

constexpr int kAncestorsMax = 10'000;
constexpr int kKillRoundsMax = 100;

// Reads "PID (NAME) STATE PARENT GROUP ...", where the name can have any character.
std::optional<Descendants::Process> ReadProcess(const Descriptor& proc, int pid) {
  char text[256] = {};
  std::string_view("/stat").copy(std::to_chars(text, text + 16, pid).ptr, 5);
  const Descriptor file(openat(proc.get(), text, O_RDONLY | O_CLOEXEC));
  const std::string_view line(text, std::max<ssize_t>(read(file.get(), text, sizeof(text)), 0));
  const size_t name = line.find('(') + 1;
  const size_t name_end = line.rfind(") ");
  if (name_end == line.npos || name_end + 3 > line.size()) return std::nullopt;
  Descendants::Process process{.pid = pid, .has_ended = line[name_end + 2] == 'Z'};
  line.substr(name, name_end - name).copy(process.name.data(), process.name.size() - 1);
  const char* const end = text + line.size();
  const char* at = text + name_end + 3;
  for (int* const field : {&process.parent, &process.group}) {
    at = std::from_chars(std::min(at + 1, end), end, *field).ptr;
  }
  return process;
}

bool DescendsFrom(const Descriptor& proc, int pid, const Descendants& all) {
  for (int at = pid, steps = 0; at > 1 && steps < kAncestorsMax; ++steps) {
    const std::optional<Descendants::Process> process = ReadProcess(proc, at);
    if (!process.has_value() && at == pid) return false;
    if (process.has_value() && process->parent == all.ancestor)
      return std::find(all.others.begin(), all.others.end(), at) == all.others.end();
    at = process.has_value() ? process->parent : pid;  // an ancestor has ended, so it has new ones
  }
  return false;
}

}  // namespace

bool Descendants::CanBeSeen() {
  char name[16] = {};
  int pid = 0;
  std::from_chars(name, name + std::max<ssize_t>(readlink("/proc/self", name, sizeof(name)), 0),
                  pid);
  return pid == getpid();
}

// opendir() would allocate, and glibc has getdents64() only from 2.30 on.
void Descendants::ForEach(absl::FunctionRef<void(const Process&)> visit) const {
  const Descriptor proc(open("/proc", O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  alignas(dirent64) char entries[8192];
  for (ssize_t size = 0;
       (size = syscall(SYS_getdents64, proc.get(), entries, sizeof(entries))) > 0;) {
    for (ssize_t at = 0; at < size;) {
      const auto* const entry = reinterpret_cast<const dirent64*>(entries + at);
      at += entry->d_reclen;
      pid_t pid = 0;
      std::from_chars(entry->d_name, entries + at, pid);
      const pid_t its_session = pid > 0 ? getsid(pid) : -1;
      if (its_session != session && its_session != first) continue;
      const std::optional<Process> process = ReadProcess(proc, pid);
      if (process.has_value() && DescendsFrom(proc, pid, *this)) visit(*process);
    }
  }
}

void Descendants::Kill() const {
  for (int round = 0, empty_rounds = 0; round < kKillRoundsMax && empty_rounds < 2; ++round) {
    bool is_empty = true;
    ForEach(
        [&](const Process& each) { is_empty &= kill(each.pid, SIGKILL) != 0 || each.has_ended; });
    empty_rounds = is_empty ? empty_rounds + 1 : 0;
    if (!is_empty) poll(nullptr, 0, 1);
  }
}

}  // namespace catamaran::cli
