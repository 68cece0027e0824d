#include "client/cli/dev/dev_start.h"

#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <set>
#include <utility>

#include "base/error.h"
#include "client/cli/command/session.h"
#include "client/cli/command/tier/bucket_report.h"
#include "client/cli/dev/dev_secrets.h"
#include "client/cli/failure.h"
#include "client/cli/text.h"

namespace catamaran::cli {
namespace {

constexpr Duration kReadyProbeTimeout = std::chrono::milliseconds(500);
constexpr size_t kLogLinesShown = 15;
// A new cluster is ready when it tolerates the failure of one broker. The leader promotes voters
// within a second. If quorum.voters is set in the environment, there might be fewer.
constexpr int kVotersWanted = 3;
constexpr Duration kVotersPatience = std::chrono::seconds(5);
// If the default ports are in use: how many other base ports to try, and their distance.
constexpr int kOtherBases = 20;
constexpr int kOtherBaseStep = 100;
static_assert(kOtherBaseStep > kDevPortStep * kDevBrokersMax);
static_assert(kDevBasePortDefault + kOtherBases * kOtherBaseStep <= kDevBasePortMax);
// The usual ports of Kafka and of a schema registry, and how many ports from a usual one are tried
// before any free ones.
constexpr int kKafkaPortFirst = 9092;
constexpr int kSchemasPortFirst = 8081;
constexpr int kPortsTried = 100;
// With --base-port, those two follow the console's.
constexpr int kKafkaAfterClient = kDevConsoleAfterClient + 1;
constexpr int kSchemasAfterClient = kDevConsoleAfterClient + 2;
static_assert(kSchemasAfterClient < kDevPortStep);

struct PortUse {
  int port;
  const char* what;
};
std::vector<PortUse> PortsOf(const DevBroker& broker) {
  return {{broker.client_port, "for clients"},
          {broker.http_port, "for HTTP"},
          {broker.peer_port, "for other brokers"}};
}

bool ClaimPorts(const DevBroker& broker, PortClaims* claims) {
  const std::vector<PortUse> uses = PortsOf(broker);
  return std::all_of(uses.begin(), uses.end(),
                     [claims](const PortUse& use) { return claims->Claim(use.port); });
}

absl::Status CheckPorts(const DevBroker& broker) {
  for (const PortUse& use : PortsOf(broker)) {
    if (IsPortFree(kDevHost, use.port)) continue;
    const std::optional<Listener> listener = FindListener(use.port);
    return MakeFailure(
        absl::StatusCode::kFailedPrecondition, "PORT_TAKEN",
        Cat("Port ", std::to_string(use.port), ", which broker ", std::to_string(broker.id),
            " needs ", use.what, ", is used by ",
            listener.has_value() ? ListenerText(*listener) : "another process", "."),
        "Stop that process, or pass other ports with --base-port (0 uses any free ports).");
  }
  return absl::OkStatus();
}

absl::Status TakeAnyPorts(std::vector<DevBroker*> brokers) {
  CATAMARAN_ASSIGN_OR_RETURN(const std::vector<int> ports,
                             FindFreePorts(kDevHost, 3 * brokers.size()));
  for (size_t i = 0; i < brokers.size(); ++i) {
    brokers[i]->client_port = ports[3 * i];
    brokers[i]->http_port = ports[3 * i + 1];
    brokers[i]->peer_port = ports[3 * i + 2];
  }
  return absl::OkStatus();
}

void SetAllPortsFrom(int base, const std::vector<DevBroker*>& brokers) {
  for (DevBroker* broker : brokers) SetPortsFrom(base, broker);
}

// Chooses ports for brokers that have none yet. `base`: the first port, or nullopt.
absl::Status ChoosePorts(const std::vector<DevBroker*>& brokers, std::optional<int> base,
                         PortClaims* claims) {
  std::vector<int> bases;
  if (base.has_value()) bases.push_back(std::min(*base, kDevBasePortMax));
  for (int i = 0; i < kOtherBases; ++i) {
    bases.push_back(kDevBasePortDefault + i * kOtherBaseStep);
  }
  for (int candidate : bases) {
    SetAllPortsFrom(candidate, brokers);
    if (std::all_of(brokers.begin(), brokers.end(),
                    [claims](const DevBroker* broker) { return ClaimPorts(*broker, claims); })) {
      return absl::OkStatus();
    }
  }
  return TakeAnyPorts(brokers);
}

// Chooses the ports for Kafka's clients, the console and the schema registry. A broker keeps such a
// port if it's free. A port in use never fails the start, since Kafka itself might run on this
// machine. A `base`, also that of an earlier start, leaves the usual ports to others.
absl::Status ChooseFurtherPorts(std::optional<int> base, DevCluster* cluster, PortClaims* claims) {
  const bool any = base == 0;
  const DevBroker& one = cluster->brokers.front();
  const int distance = one.kafka_port - one.client_port;
  const bool moved = base.has_value() || (one.kafka_port != kKafkaPortFirst &&
                                          distance >= kKafkaAfterClient && distance < kDevPortStep);
  std::set<int> taken = {0};
  std::vector<std::pair<int*, int>> ports;  // each with the first one to try
  for (DevBroker& broker : cluster->brokers) {
    const int replication_port = broker.peer_port + 1;
    taken.insert({broker.client_port, broker.http_port, broker.peer_port, replication_port});
    const int own = broker.client_port;
    ports.emplace_back(&broker.console_port, own + kDevConsoleAfterClient);
    ports.emplace_back(&broker.kafka_port, moved ? own + kKafkaAfterClient : kKafkaPortFirst);
    ports.emplace_back(&broker.schemas_port, moved ? own + kSchemasAfterClient : kSchemasPortFirst);
  }
  const auto take = [&](int port) { return taken.insert(port).second && claims->Claim(port); };
  for (const auto& [port, first] : ports) {
    if (base.has_value() || !take(*port)) *port = 0;
  }
  for (const auto& [port, first] : ports) {
    for (int i = 0; !any && *port == 0 && i < kPortsTried && first + i <= UINT16_MAX; ++i) {
      if (take(first + i)) *port = first + i;
    }
    for (int i = 0; *port == 0 && i < kPortsTried; ++i) {
      CATAMARAN_ASSIGN_OR_RETURN(const std::vector<int> free, FindFreePorts(kDevHost, 1));
      if (take(free[0])) *port = free[0];
    }
    if (*port == 0) {
      return MakeFailure(absl::StatusCode::kFailedPrecondition, "PORT_TAKEN",
                         "No free port for Kafka clients, the console or schemas was found.");
    }
  }
  return absl::OkStatus();
}

// The number of voters according to a broker's metrics; 0 if unknown. Nullopt: they need a login.
std::optional<int64_t> VotersAt(const DevBroker& broker) {
  const absl::StatusOr<HttpAnswer> answer =
      HttpGet(HttpAddress(broker), "/metrics", kReadyProbeTimeout);
  if (!answer.ok()) return 0;
  if (answer->code == 401) return std::nullopt;
  constexpr std::string_view kName = "catamaran_quorum_voters ";  // docs/metrics.md
  for (const std::string& line : Split(answer->body, '\n')) {
    if (line.rfind(kName, 0) == 0) return ParseInt64(line.substr(kName.size())).value_or(0);
  }
  return 0;
}

bool IsProgram(const std::string& path) {
  std::error_code error;
  return std::filesystem::is_regular_file(path, error) && access(path.c_str(), X_OK) == 0;
}

}  // namespace

std::vector<Process> RunningBrokers(const DevCluster& cluster) {
  std::vector<Process> running;
  for (const DevBroker& broker : cluster.brokers) {
    std::optional<Process> process = Process::Open(broker.process);
    if (process.has_value()) running.push_back(*std::move(process));
  }
  return running;
}

std::string ReadinessTrouble(const DevBroker& broker, Duration timeout) {
  const absl::StatusOr<HttpAnswer> answer = HttpGet(HttpAddress(broker), "/readyz", timeout);
  if (!answer.ok()) {
    return Cat(
        HttpAddress(broker), ": ",
        std::string_view(answer.status().message().data(), answer.status().message().size()));
  }
  if (answer->code == 200) return "";
  constexpr std::string_view kFailed = "[-] ";  // docs/metrics.md: "[-] quorum: why"
  std::vector<std::string> failed;
  for (const std::string& line : Split(answer->body, '\n')) {
    if (line.rfind(kFailed, 0) == 0) failed.push_back(line.substr(kFailed.size()));
  }
  if (!failed.empty()) return Join(failed, "; ");
  return Cat("/readyz answers ", std::to_string(answer->code),
             answer->body.find("requires TLS") == std::string::npos
                 ? ""
                 : ": 'catamaran dev' asks without TLS, so set tls.http to optional or off");
}

absl::StatusOr<DevStarter> DevStarter::Open(const std::string& directory,
                                            const DevOptions& command) {
  CATAMARAN_RETURN_IF_ERROR(PrepareDevDirectory(directory));
  CATAMARAN_ASSIGN_OR_RETURN(Descriptor lock, LockDevDirectory(directory));
  DevStarter starter(directory, command, std::move(lock));
  CATAMARAN_ASSIGN_OR_RETURN(starter.cluster_, LoadDevCluster(directory));
  CATAMARAN_RETURN_IF_ERROR(starter.FindProgram());
  CATAMARAN_RETURN_IF_ERROR(starter.PlanBrokers());
  if (!command.tier.empty()) CATAMARAN_RETURN_IF_ERROR(starter.PrepareTier());
  return starter;
}

absl::StatusOr<DevStarter> DevStarter::Reopen(const std::string& directory,
                                              const DevOptions& command, Descriptor lock) {
  DevStarter starter(directory, command, std::move(lock));
  CATAMARAN_ASSIGN_OR_RETURN(starter.cluster_, LoadDevCluster(directory));
  CATAMARAN_RETURN_IF_ERROR(starter.FindProgram());
  return starter;
}

absl::Status DevStarter::PlanBrokers() {
  CATAMARAN_ASSIGN_OR_RETURN(const int count, PlanBrokerCount(command_.brokers, cluster_));
  const size_t known = cluster_.brokers.size();
  for (int id = static_cast<int>(known) + 1; id <= count; ++id) {
    cluster_.brokers.emplace_back().id = id;
  }
  // A base port from the command line applies to all brokers. Stored ports apply only to brokers
  // that have some.
  const bool ordered = command_.base_port.has_value();
  std::vector<DevBroker*> open;
  for (size_t i = ordered ? 0 : known; i < cluster_.brokers.size(); ++i) {
    open.push_back(&cluster_.brokers[i]);
  }
  if (ordered && *command_.base_port == 0) {
    CATAMARAN_RETURN_IF_ERROR(TakeAnyPorts(open));
  } else if (ordered) {
    SetAllPortsFrom(*command_.base_port, open);
  } else if (!open.empty()) {
    std::optional<int> base;
    if (known > 0) base = cluster_.brokers.front().client_port;
    CATAMARAN_RETURN_IF_ERROR(ChoosePorts(open, base, &claims_));
  }
  for (const DevBroker& broker : cluster_.brokers) CATAMARAN_RETURN_IF_ERROR(CheckPorts(broker));
  return ChooseFurtherPorts(command_.base_port, &cluster_, &claims_);
}

absl::Status DevStarter::PrepareTier() {
  namespace fs = std::filesystem;
  CATAMARAN_ASSIGN_OR_RETURN(const std::string folder,
                             DevDirectory(command_.tier, nullptr, nullptr));
  std::error_code error;
  const bool has_objects = fs::exists(cluster_.tier, error) && !fs::is_empty(cluster_.tier, error);
  if (has_objects && !fs::equivalent(cluster_.tier, folder, error)) {
    return MakeFailure(absl::StatusCode::kFailedPrecondition, "OTHER_TIER_FOLDER",
                       Cat("This cluster has its objects in ", Printable(cluster_.tier), "."),
                       "Leave out --tier, or first move that folder to the new path.");
  }
  if (Cat(folder, "/").starts_with(Cat(directory_, "/"))) {
    return MakeFailure(absl::StatusCode::kInvalidArgument, "NO_DIRECTORY",
                       Cat("The folder ", Printable(folder), " is within the cluster's data."),
                       "Pass another one with --tier.");
  }
  fs::create_directories(folder, error);
  if (error) {
    return MakeFailure(
        absl::StatusCode::kInvalidArgument, "NO_DIRECTORY",
        Cat("The folder ", Printable(folder), " can't be created: ", error.message(), "."),
        "Pass another one with --tier.");
  }
  cluster_.tier = folder;
  return absl::OkStatus();
}

absl::Status DevStarter::EnableTiering() const {
  GlobalOptions global{.brokers = Split(BootstrapOf(cluster_), ',')};
  if (cluster_.secure) {
    const std::string secrets = DevSecretsFolder(directory_);
    global.tls.ca_file = secrets + "/ca.pem";
    global.login.user = kDevAdmin;
    CATAMARAN_ASSIGN_OR_RETURN(global.login.password, ReadSecret(secrets + "/admin.password"));
  }
  CATAMARAN_ASSIGN_OR_RETURN(const auto admin, OpenAdmin(global));
  CATAMARAN_ASSIGN_OR_RETURN(const auto before,
                             admin->Call<v1::DescribeTierResponse>(v1::DescribeTierRequest()));
  if (before.enabled()) return absl::OkStatus();  // a new marker would hide a wrong folder
  const auto response = admin->Call<v1::EnableTieringResponse>(v1::EnableTieringRequest());
  if (!response.ok()) {
    return WithHint(response.status(),
                    "Start the cluster without --tier, and then run catamaran tier enable.");
  }
  const v1::BucketCheck* const failed = FirstFailed(response->brokers());
  if (failed == nullptr) return absl::OkStatus();
  return MakeFailure(absl::StatusCode::kFailedPrecondition, "TIER_FOLDER_UNUSABLE",
                     Printable(Cat("Broker ", failed->broker_id(), " can't use ", cluster_.tier,
                                   ": ", failed->problem())),
                     Printable(failed->advice()));
}

absl::Status DevStarter::FindProgram() {
  std::error_code error;
  std::vector<std::string> candidates = {command_.catamarand};
  if (command_.catamarand.empty()) {
    const std::string own = std::filesystem::read_symlink("/proc/self/exe", error).string();
    candidates = CatamarandCandidates(own, std::getenv("PATH"));
  }
  for (const std::string& candidate : candidates) {
    if (!IsProgram(candidate)) continue;
    program_ = std::filesystem::absolute(candidate, error).string();
    return absl::OkStatus();
  }
  for (std::string& candidate : candidates) candidate = Printable(candidate);
  return MakeFailure(
      absl::StatusCode::kNotFound, "CATAMARAND_NOT_FOUND",
      Cat("The program catamarand wasn't found. Searched: ", Join(candidates, ", "), "."),
      "Pass its path with --catamarand.");
}

absl::Status DevStarter::Launch(DevBroker* broker) {
  CATAMARAN_RETURN_IF_ERROR(PrepareBrokerFolder(directory_, broker->id));
  TakeRestart(directory_, broker->id);  // of a command that was interrupted
  SpawnRequest request;
  request.program = program_;
  request.arguments = BrokerFlags(cluster_, directory_, *broker);
  if (!cluster_.tier.empty() && std::getenv("CATAMARAN_TIER_UPLOAD_AFTER_MS") == nullptr) {
    request.arguments.push_back("--tier.upload_after_ms=5s");
  }
  // The start reads the number of voters from /metrics, without a login.
  if (cluster_.secure && std::getenv("CATAMARAN_SECURITY_METRICS_LOGIN") == nullptr) {
    request.arguments.push_back("--security.metrics_login=false");
  }
  request.directory = directory_;
  request.log = DevLogPath(directory_, broker->id);
  request.keep_fd = lock_.get();
  request.end_with_us = !command_.detach;
  CATAMARAN_ASSIGN_OR_RETURN(broker->process, Spawn(request));
  return Save();
}

absl::Status DevStarter::LookAtAll(std::vector<std::string>* troubles) {
  troubles->clear();
  for (size_t i = 0; i < cluster_.brokers.size(); ++i) {
    DevBroker& broker = cluster_.brokers[i];
    const std::string id = std::to_string(broker.id);
    const std::string end = TakeEnd(broker.process);
    if (!end.empty()) {
      broker.process = ProcessId();
      const std::string log = DevLogPath(directory_, broker.id);
      const std::vector<std::string> last = TailOf(log, 1);
      return MakeFailure(absl::StatusCode::kInternal, "BROKER_ENDED",
                         Cat("Broker ", id, " ", end, " before it was ready",
                             last.empty() ? "." : Cat(": ", last[0])),
                         Cat("The log ", log, " shows the cause."));
    }
    if (ready_[i]) continue;
    std::string trouble = ReadinessTrouble(broker, kReadyProbeTimeout);
    ready_[i] = trouble.empty();
    if (!trouble.empty()) troubles->push_back(Cat("broker ", id, ": ", trouble));
  }
  if (ready_[0] && !cluster_.founded) {
    cluster_.founded = true;
    return Save();
  }
  return absl::OkStatus();
}

absl::Status DevStarter::StartAll(Console* console) {
  cluster_.supervisor = command_.detach ? ProcessId() : OwnProcess();
  cluster_.started = false;
  ready_.assign(cluster_.brokers.size(), false);
  for (DevBroker& broker : cluster_.brokers) broker.process = ProcessId();
  cluster_.secure |= command_.secure;
  CATAMARAN_RETURN_IF_ERROR(Save());
  if (cluster_.secure) CATAMARAN_RETURN_IF_ERROR(PrepareDevSecrets(directory_, cluster_));
  for (DevBroker& broker : cluster_.brokers) CATAMARAN_RETURN_IF_ERROR(Launch(&broker));
  const MonotonicTime deadline = SystemClock().Now() + command_.wait;
  std::vector<std::string> troubles;
  while (true) {
    CATAMARAN_RETURN_IF_ERROR(LookAtAll(&troubles));
    if (troubles.empty()) break;
    if (Interrupted()) return absl::CancelledError("interrupted");
    if (SystemClock().Now() >= deadline) {
      return MakeFailure(
          absl::StatusCode::kDeadlineExceeded, "NOT_READY",
          Cat("The brokers weren't ready within ", FormatDuration(command_.wait),
              " and were stopped: ", Join(troubles, "; "), "."),
          Cat("--wait waits longer. The log of broker 1 is ", DevBrokerFolder(directory_, 1),
              "/log; the logs of the others are next to it."));
    }
    console->Progress(Printable(Cat("Waiting: ", Join(troubles, "; "))));
    WaitInterruptible(kLookAgainAfter);
  }
  claims_ = PortClaims();
  AwaitVoters(console);
  if (Interrupted()) return absl::CancelledError("interrupted");
  if (!command_.tier.empty()) CATAMARAN_RETURN_IF_ERROR(EnableTiering());
  cluster_.started = true;
  return Save();
}

void DevStarter::AwaitVoters(Console* console) const {
  if (cluster_.brokers.size() < size_t{kVotersWanted}) return;
  const MonotonicTime deadline = SystemClock().Now() + kVotersPatience;
  while (VotersAt(cluster_.brokers[0]).value_or(kVotersWanted) < kVotersWanted &&
         SystemClock().Now() < deadline && !Interrupted()) {
    console->Progress("Waiting: the first three brokers are becoming voters");
    WaitInterruptible(kLookAgainAfter);
  }
}

Report DevStarter::MakeReport() const {
  std::vector<DevBrokerStatus> brokers;
  for (const DevBroker& broker : cluster_.brokers) brokers.push_back({broker, "ready", ""});
  Report report = DevReport(directory_, cluster_, brokers);
  const std::string data = command_.data.empty() ? "" : Cat(" --data ", ShellWord(command_.data));
  report.next = command_.detach
                    ? Cat("catamaran dev status", data,
                          " shows the brokers, and catamaran dev stop", data, " stops them")
                    : "catamaran topic create cars --partitions 3";
  return report;
}

void DevStarter::TellEnd(const DevBroker& broker, const std::string& end, Console* console) const {
  const std::string log = DevLogPath(directory_, broker.id);
  std::string text = Cat("Broker ", std::to_string(broker.id), " ", end,
                         ". The last lines of its log, ", Printable(log), ":\n");
  for (const std::string& line : TailOf(log, kLogLinesShown)) {
    text += Cat("  ", Printable(line), "\n");
  }
  console->WriteError(text);
}

absl::Status DevStarter::Watch(Console* console) {
  while (!Interrupted()) {
    bool some_run = false;
    for (DevBroker& broker : cluster_.brokers) {
      const std::string end = broker.process.pid > 0 ? TakeEnd(broker.process) : "";
      if (!end.empty()) broker.process = ProcessId();
      if (broker.process.pid <= 0 && TakeRestart(directory_, broker.id)) {
        console->Note(Cat("Restarting broker ", broker.id, " ..."));
        CATAMARAN_RETURN_IF_ERROR(Launch(&broker));
      } else if (!end.empty()) {
        TellEnd(broker, end, console);
        CATAMARAN_RETURN_IF_ERROR(Save());
      }
      some_run |= broker.process.pid > 0;
    }
    if (!some_run) {
      return MakeFailure(absl::StatusCode::kInternal, "ALL_BROKERS_ENDED",
                         "No broker is running anymore: all of them exited.",
                         "catamaran dev start starts them again on the same data.");
    }
    WaitInterruptible(kLookAgainAfter);
  }
  return absl::OkStatus();
}

void DevStarter::StopAll(Console* console) {
  const std::vector<Process> running = RunningBrokers(cluster_);
  const int64_t count = static_cast<int64_t>(running.size());
  if (count > 0) console->Note(Cat("Stopping ", Plural(count, "broker"), " ..."));
  const std::vector<int> killed = EndAll(running, kDevStopGrace);
  for (DevBroker& broker : cluster_.brokers) {
    const int pid = std::exchange(broker.process, ProcessId()).pid;
    if (std::find(killed.begin(), killed.end(), pid) == killed.end()) continue;
    console->Note(Cat("Broker ", std::to_string(broker.id), " didn't stop within ",
                      FormatDuration(kDevStopGrace), " and was killed."));
  }
  cluster_.supervisor = ProcessId();
  cluster_.started = false;
  const absl::Status saved = Save();
  if (!saved.ok()) console->ShowFailure(saved);
  const int64_t stopped = count - static_cast<int64_t>(killed.size());
  if (stopped > 0) console->Note(Cat("Stopped ", Plural(stopped, "broker"), "."));
}

}  // namespace catamaran::cli
