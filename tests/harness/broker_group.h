// Real brokers that found one cluster, for tests and benchmarks (README.md): child processes on
// loopback, or each in a network namespace of its own whose cable can be pulled.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "tests/harness/problems.h"

namespace catamaran::cluster {

// Runs a program to its end. An error unless it succeeds.
absl::Status RunCommand(std::vector<std::string> words);

enum class GroupNetwork : uint8_t { kLoopback, kNamespaces };

// What goes wrong is a Problem, and the functions that return bool then return false. The main
// thread owns the group: the kernel kills a broker when the thread that started it ends.
class BrokerGroup {
 public:
  // `binary` is catamarand; nodes 1 to `count`. Nothing runs yet. With kNamespaces, the process
  // gets its own network and mounts, so it must have no other thread yet. Without the rights of
  // root, it then calls Skip. In a flag, "{host}" stands for each broker's own address.
  BrokerGroup(std::string binary, int count, std::vector<std::string> flags = {},
              GroupNetwork network = GroupNetwork::kLoopback);
  BrokerGroup(const BrokerGroup&) = delete;
  BrokerGroup& operator=(const BrokerGroup&) = delete;
  // Ends the brokers and removes the directory. If there was any Problem, it prints the logs, and
  // ends the process with code 1.
  ~BrokerGroup();

  int size() const { return static_cast<int>(nodes_.size()); }
  const std::string& address(int node) const { return At(node).client; }
  std::vector<std::string> addresses() const;
  pid_t pid(int node) const { return At(node).pid; }
  const std::string& directory() const { return directory_; }  // with the logs: 1.log ...
  std::string LogTails() const;

  // Words before the command line of each broker that is spawned from here on, e.g. "env A=1".
  void RunUnder(std::vector<std::string> words) { prefix_ = std::move(words); }
  // The program of each broker that is spawned from here on.
  void UpgradeTo(std::string binary) { binary_ = std::move(binary); }
  // A broker can exit by itself, because of a fault that the test causes. It still must not crash.
  void AllowExits() { exits_allowed_ = true; }

  // Kills the broker first if it runs. It keeps its addresses and its data.
  void Spawn(int node);
  // Like Spawn, and return when the brokers are ready.
  bool Start(int node);
  bool StartAll();
  bool AwaitAllReady();
  void Kill(int node);  // SIGKILL, and waits for the end
  void Signal(int node, int signal);
  void Wait(int node);  // for the end of one that was told to end
  bool HasEnded(int node);
  // Of kNamespaces: nothing gets to the node or from it, clients' messages neither.
  absl::Status SetCable(int node, bool plugged);
  // Of kNamespaces: what `from` sends to `to` gets there, or is lost. The other way isn't touched.
  absl::Status SetWay(int from, int to, bool open);

 private:
  struct Node {
    std::string client, http, peer;
    std::string name_space;  // empty: this process's own
    pid_t pid = -1;
    bool told_to_stop = false;  // by SIGTERM
    bool killed = false;
  };
  Node& At(int node) { return nodes_[static_cast<size_t>(node - 1)]; }
  const Node& At(int node) const { return nodes_[static_cast<size_t>(node - 1)]; }
  std::string File(int node, const char* suffix) const;
  std::string ReserveAddress();
  void MakeNamespaces();
  bool AwaitReady(int node);

  std::string binary_;
  std::string directory_;
  std::vector<std::string> flags_;
  std::vector<std::string> prefix_;
  std::vector<Node> nodes_;
  std::vector<int> reservations_;  // sockets
  bool exits_allowed_ = false;
};

}  // namespace catamaran::cluster
