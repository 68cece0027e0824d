// The least that a replicated write costs on this machine. A client sends a batch to a leader. The
// leader sends it to two followers and appends it to a file, without a sync. The followers append
// it and answer, and then the leader answers. Each server is a process with one thread and one
// epoll loop, on plain TCP. The client has one thread, which waits until each record is due.
// Prints what the three servers together and the client use for a batch, as a line of JSON each.
//
// With `read` in place of the rate: the least that a read costs. One server reads the batches from
// the page cache, computes their checksums, and sends them.
#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/crc32c.h"

namespace catamaran {
namespace {

constexpr size_t kAnswerBytes = 8;
constexpr size_t kRecordBytes = 1024;
constexpr int64_t kArgumentMax = 100'000'000;

struct Load {
  std::string directory;
  int64_t rate = 0;  // batches a second
  int64_t batches = 0;
  size_t batch_bytes = 0;
};

void Require(bool ok, const char* call) {
  if (ok) return;
  std::perror(call);
  _exit(1);
}

void Write(int fd, const std::string& bytes) {
  Require(write(fd, bytes.data(), bytes.size()) == std::ssize(bytes), "write");
}

void Receive(int fd, std::string* bytes) {
  Require(recv(fd, bytes->data(), bytes->size(), MSG_WAITALL) == std::ssize(*bytes), "recv");
}

struct Connection {
  int client = -1;
  int server = -1;
};

Connection Connect() {
  sockaddr_in loopback{};
  loopback.sin_family = AF_INET;
  loopback.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  auto* address = reinterpret_cast<sockaddr*>(&loopback);
  socklen_t size = sizeof loopback;
  const int listener = socket(AF_INET, SOCK_STREAM, 0);
  Require(bind(listener, address, size) == 0 && listen(listener, 1) == 0, "listen");
  Require(getsockname(listener, address, &size) == 0, "getsockname");
  Connection connection;
  connection.client = socket(AF_INET, SOCK_STREAM, 0);
  Require(connect(connection.client, address, size) == 0, "connect");
  connection.server = accept(listener, nullptr, nullptr);
  close(listener);
  const int on = 1;
  for (int fd : {connection.client, connection.server}) {
    Require(setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on) == 0, "setsockopt");
  }
  return connection;
}

int MakeLog(const Load& load) {
  std::string path = load.directory + "/floor-" + std::string(6, 'X');
  const int log = mkstemp(path.data());
  Require(log >= 0 && unlink(path.c_str()) == 0, path.c_str());
  return log;
}

void Serve(const Load& load, int source, const std::vector<int>& followers) {
  const int log = MakeLog(load);
  const int loop = epoll_create1(0);
  epoll_event event{EPOLLIN, {}};
  Require(epoll_ctl(loop, EPOLL_CTL_ADD, source, &event) == 0, "epoll_ctl");
  for (int fd : followers) Require(epoll_ctl(loop, EPOLL_CTL_ADD, fd, &event) == 0, "epoll_ctl");
  std::string batch(load.batch_bytes, ' ');
  std::string answer(kAnswerBytes, ' ');
  for (int64_t i = 0; i < load.batches; ++i) {
    epoll_wait(loop, &event, 1, -1);
    Receive(source, &batch);
    for (int fd : followers) Write(fd, batch);
    Write(log, batch);
    for (int fd : followers) {
      epoll_wait(loop, &event, 1, -1);
      Receive(fd, &answer);
    }
    Write(source, answer);
  }
}

// Returns a socket to the new server, which takes over the sockets to its followers.
int StartServer(const Load& load, const std::vector<int>& followers) {
  const Connection connection = Connect();
  const pid_t child = fork();
  Require(child >= 0, "fork");
  if (child == 0) {
    close(connection.client);
    Serve(load, connection.server, followers);
    _exit(0);
  }
  close(connection.server);
  for (int fd : followers) close(fd);
  return connection.client;
}

void WaitUntil(MonotonicTime due) {
  const Duration left = due - SystemClock().Now();
  if (left <= Duration(0)) return;
  const timespec time{left / std::chrono::seconds(1), (left % std::chrono::seconds(1)).count()};
  ppoll(nullptr, 0, &time, nullptr);
}

void PrintUsage(const char* name, int who, const Load& load) {
  rusage used{};
  getrusage(who, &used);
  const int64_t microseconds = (used.ru_utime.tv_sec + used.ru_stime.tv_sec) * 1'000'000 +
                               used.ru_utime.tv_usec + used.ru_stime.tv_usec;
  const auto batches = static_cast<double>(load.batches);
  std::printf("{\"of\": \"%s\", \"processor_us\": %.1f, \"context_switches\": %.2f}\n", name,
              static_cast<double>(microseconds) / batches,
              static_cast<double>(used.ru_nvcsw + used.ru_nivcsw) / batches);
}

void Measure(const Load& load) {
  const int leader = StartServer(load, {StartServer(load, {}), StartServer(load, {})});
  const std::string batch(load.batch_bytes, 'x');
  std::string answer(kAnswerBytes, ' ');
  const auto records = static_cast<int64_t>(std::max<size_t>(1, load.batch_bytes / kRecordBytes));
  const Duration interval = Duration(std::chrono::seconds(1)) / load.rate / records;
  const MonotonicTime start = SystemClock().Now();
  for (int64_t i = 0; i < load.batches; ++i) {
    for (int64_t record = 0; record < records; ++record) {
      WaitUntil(start + interval * (i * records + record));
    }
    Write(leader, batch);
    Receive(leader, &answer);
  }
  while (wait(nullptr) > 0) continue;
  PrintUsage("servers", RUSAGE_CHILDREN, load);
  PrintUsage("client", RUSAGE_SELF, load);
}

void MeasureReads(const Load& load) {
  const int log = MakeLog(load);
  std::string batch(load.batch_bytes, 'x');
  const uint32_t checksum = Crc32c(batch);
  for (int64_t i = 0; i < load.batches; ++i) Write(log, batch);
  const Connection connection = Connect();
  const pid_t server = fork();
  Require(server >= 0, "fork");
  close(server == 0 ? connection.client : connection.server);
  for (int64_t i = 0; i < load.batches; ++i) {
    if (server != 0) {
      Receive(connection.client, &batch);
      continue;
    }
    const ssize_t size = std::ssize(batch);
    Require(pread(log, batch.data(), batch.size(), i * size) == size, "pread");
    Require(Crc32c(batch) == checksum, "checksum");
    Write(connection.server, batch);
  }
  if (server == 0) _exit(0);
  wait(nullptr);
  PrintUsage("servers", RUSAGE_CHILDREN, load);
}

// 0: the word isn't a valid count.
int64_t ParseCount(const char* word) {
  char* end = nullptr;
  const int64_t count = std::strtoll(word, &end, 10);
  return *end == '\0' && count > 0 && count <= kArgumentMax ? count : 0;
}

}  // namespace
}  // namespace catamaran

int main(int argc, char** argv) {
  using catamaran::ParseCount;
  catamaran::Load load;
  if (argc == 5) {
    load = {argv[1], ParseCount(argv[2]), ParseCount(argv[3]),
            static_cast<size_t>(ParseCount(argv[4]))};
  }
  const bool reads = argc == 5 && std::string_view(argv[2]) == "read";
  if ((load.rate == 0 && !reads) || load.batches == 0 || load.batch_bytes == 0) {
    std::fputs("Usage: cost_floor DIRECTORY BATCHES_PER_SECOND|read BATCHES BATCH_BYTES\n", stderr);
    return 2;
  }
  reads ? catamaran::MeasureReads(load) : catamaran::Measure(load);
  return 0;
}
