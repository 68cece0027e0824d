// The least that a replicated write costs on this machine. A client sends a batch to a leader. The
// leader sends it to two followers and appends it to a file, without a sync. The followers append
// it and answer, and then the leader answers. Each server is a process with one thread and one
// epoll loop, on plain TCP. The client has one thread, which waits until each record is due.
// Prints what the three servers together and the client use for a batch, as a line of JSON each.
//
// With `read` in place of the rate: the least that a read costs. One server reads the batches from
// the page cache, computes their checksums, and sends them.
//
// With `relay` or `relay-synced`: only the servers, for one connection of ../compare/Load.java.
// Prints the leader's port and the three process ids. Whatever has arrived is a batch, and the
// answer is the number of bytes that all three have appended, or appended and synced.
#include <arpa/inet.h>
#include <endian.h>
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
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "base/crc32c.h"

namespace catamaran {
namespace {

constexpr size_t kAnswerBytes = 8;
constexpr size_t kRecordBytes = 1024;
constexpr size_t kChunkBytes = 256 << 10;       // stays in the processor's cache
constexpr uint64_t kRelayedBytesMax = 4 << 20;  // for one answer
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

void Write(int fd, std::string_view bytes) {
  Require(write(fd, bytes.data(), bytes.size()) == std::ssize(bytes), "write");
}

void Receive(int fd, std::string* bytes) {
  Require(recv(fd, bytes->data(), bytes->size(), MSG_WAITALL) == std::ssize(*bytes), "recv");
}

struct Connection {
  int client = -1;
  int server = -1;
};

// Listens on a free port, and stores its address.
int Listen(sockaddr_in* loopback) {
  loopback->sin_family = AF_INET;
  loopback->sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  auto* address = reinterpret_cast<sockaddr*>(loopback);
  socklen_t size = sizeof *loopback;
  const int listener = socket(AF_INET, SOCK_STREAM, 0);
  Require(bind(listener, address, size) == 0 && listen(listener, 1) == 0, "listen");
  Require(getsockname(listener, address, &size) == 0, "getsockname");
  return listener;
}

int WithoutDelay(int fd) {
  const int on = 1;
  Require(setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on) == 0, "setsockopt");
  return fd;
}

Connection Connect() {
  sockaddr_in address{};
  const int listener = Listen(&address);
  const int client = WithoutDelay(socket(AF_INET, SOCK_STREAM, 0));
  Require(connect(client, reinterpret_cast<sockaddr*>(&address), sizeof address) == 0, "connect");
  const int server = WithoutDelay(accept(listener, nullptr, nullptr));
  close(listener);
  return {client, server};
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

// Returns when `source` is closed.
void Relay(int log, bool synced, int source, const std::vector<int>& followers) {
  std::string buffer(kChunkBytes, ' ');
  for (uint64_t stored = 0;;) {
    const uint64_t before = stored;
    do {
      const ssize_t size =
          recv(source, buffer.data(), buffer.size(), stored == before ? 0 : MSG_DONTWAIT);
      if (size <= 0) break;
      const std::string_view chunk(buffer.data(), static_cast<size_t>(size));
      for (int fd : followers) Write(fd, chunk);
      Write(log, chunk);
      stored += chunk.size();
    } while (stored - before < kRelayedBytesMax);
    if (stored == before) return;
    Require(!synced || fdatasync(log) == 0, "fdatasync");
    for (int fd : followers) {
      for (uint64_t copied = 0; be64toh(copied) < stored;) {
        Require(recv(fd, &copied, sizeof copied, MSG_WAITALL) == sizeof copied, "recv");
      }
    }
    const uint64_t answer = htobe64(stored);
    Write(source, {reinterpret_cast<const char*>(&answer), sizeof answer});
  }
}

void RunRelays(const Load& load, bool synced) {
  std::vector<int> followers;
  std::string processes = std::to_string(getpid());
  while (followers.size() < 2) {
    const Connection connection = Connect();
    followers.push_back(connection.client);
    const pid_t child = fork();
    Require(child >= 0, "fork");
    if (child == 0) {
      for (int fd : followers) close(fd);
      Relay(MakeLog(load), synced, connection.server, {});
      _exit(0);
    }
    close(connection.server);
    processes.append(" ").append(std::to_string(child));
  }
  sockaddr_in address{};
  const int listener = Listen(&address);
  std::printf("%d %s\n", ntohs(address.sin_port), processes.c_str());
  std::fflush(stdout);
  Relay(MakeLog(load), synced, WithoutDelay(accept(listener, nullptr, nullptr)), followers);
  for (int fd : followers) close(fd);
  while (wait(nullptr) > 0) continue;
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
  if (const std::string_view mode = argc == 3 ? argv[2] : "";
      mode == "relay" || mode == "relay-synced") {
    load.directory = argv[1];
    catamaran::RunRelays(load, mode == "relay-synced");
    return 0;
  }
  if (argc == 5) {
    load = {argv[1], ParseCount(argv[2]), ParseCount(argv[3]),
            static_cast<size_t>(ParseCount(argv[4]))};
  }
  const bool reads = argc == 5 && std::string_view(argv[2]) == "read";
  if ((load.rate == 0 && !reads) || load.batches == 0 || load.batch_bytes == 0) {
    std::fputs("Usage: cost_floor DIRECTORY BATCHES_PER_SECOND|read BATCHES BATCH_BYTES\n", stderr);
    std::fputs("       cost_floor DIRECTORY relay|relay-synced\n", stderr);
    return 2;
  }
  reads ? catamaran::MeasureReads(load) : catamaran::Measure(load);
  return 0;
}
