#include "client/cli/dev/dev_cluster.h"

#include <algorithm>
#include <filesystem>

#include "client/cli/failure.h"
#include "client/cli/report/document.h"
#include "client/cli/text.h"

namespace catamaran::cli {
namespace {

// Persisted in cluster.json. Older versions reject the second, so they can't start a secure cluster
// as an open one.
constexpr int64_t kFormat = 1;
constexpr int64_t kFormatSecure = 2;

Value ProcessValue(const ProcessId& process) {
  return Members(
      {{"pid", process.pid}, {"start_ticks", process.start_ticks}, {"boot_id", process.boot_id}});
}

// An integer from `min` to `max`, or nullopt.
std::optional<int64_t> NumberIn(const Value& object, std::string_view name, int64_t min,
                                int64_t max) {
  const Value* member = object.Find(name);
  const int64_t* number = member != nullptr ? member->integer() : nullptr;
  if (number == nullptr || *number < min || *number > max) return std::nullopt;
  return *number;
}

bool ReadNumber(const Value& object, std::string_view name, int64_t max, int* out) {
  const std::optional<int64_t> number = NumberIn(object, name, 0, max);
  if (number.has_value()) *out = static_cast<int>(*number);
  return number.has_value();
}

bool ReadProcess(const Value& object, std::string_view name, ProcessId* out) {
  const Value* process = object.Find(name);
  if (process == nullptr || !ReadNumber(*process, "pid", INT32_MAX, &out->pid)) return false;
  const std::optional<int64_t> ticks = NumberIn(*process, "start_ticks", 0, INT64_MAX);
  const Value* boot = process->Find("boot_id");
  if (!ticks.has_value() || boot == nullptr || boot->string() == nullptr) return false;
  out->start_ticks = *ticks;
  out->boot_id = *boot->string();
  return true;
}

bool ReadBroker(const Value& value, DevBroker* broker) {
  constexpr int64_t kPortMax = 65'535;
  const auto read_if_there = [&value](std::string_view name, int* port) {
    return value.Find(name) == nullptr || ReadNumber(value, name, kPortMax, port);
  };
  return ReadNumber(value, "broker_id", kDevBrokersMax, &broker->id) &&
         ReadNumber(value, "client_port", kPortMax, &broker->client_port) &&
         ReadNumber(value, "http_port", kPortMax, &broker->http_port) &&
         ReadNumber(value, "peer_port", kPortMax, &broker->peer_port) &&
         read_if_there("kafka_port", &broker->kafka_port) &&
         read_if_there("console_port", &broker->console_port) &&
         read_if_there("schemas_port", &broker->schemas_port) &&
         ReadProcess(value, "process", &broker->process);
}

// Returns false if a value is missing or invalid.
bool ReadCluster(const Value& value, DevCluster* cluster) {
  const Value* founded = value.Find("founded");
  const Value* started = value.Find("started");
  const Value* brokers = value.Find("brokers");
  const std::optional<int64_t> format = NumberIn(value, "format", kFormat, kFormatSecure);
  if (!format.has_value()) return false;
  cluster->secure = format == kFormatSecure;
  if (founded == nullptr || founded->boolean() == nullptr) return false;
  if (started == nullptr || started->boolean() == nullptr) return false;
  if (brokers == nullptr || brokers->array() == nullptr) return false;
  if (brokers->array()->size() > size_t{kDevBrokersMax}) return false;
  cluster->founded = *founded->boolean();
  cluster->started = *started->boolean();
  if (const Value* tier = value.Find("tier")) {
    if (tier->string() == nullptr) return false;
    cluster->tier = *tier->string();
  }
  if (!ReadProcess(value, "supervisor", &cluster->supervisor)) return false;
  for (const Value& item : *brokers->array()) {
    DevBroker broker;
    const int next = static_cast<int>(cluster->brokers.size()) + 1;
    if (!ReadBroker(item, &broker) || broker.id != next) return false;
    cluster->brokers.push_back(std::move(broker));
  }
  return true;
}

std::string Address(int port) { return Cat(kDevHost, ":", port); }

}  // namespace

std::string WriteDevCluster(const DevCluster& cluster) {
  Value::Array brokers;
  for (const DevBroker& broker : cluster.brokers) {
    brokers.push_back(Members({{"broker_id", broker.id},
                               {"client_port", broker.client_port},
                               {"http_port", broker.http_port},
                               {"peer_port", broker.peer_port},
                               {"kafka_port", broker.kafka_port},
                               {"console_port", broker.console_port},
                               {"schemas_port", broker.schemas_port},
                               {"process", ProcessValue(broker.process)}}));
  }
  return WriteJsonPretty(Members({{"format", cluster.secure ? kFormatSecure : kFormat},
                                  {"founded", cluster.founded},
                                  {"started", cluster.started},
                                  {"supervisor", ProcessValue(cluster.supervisor)},
                                  {"brokers", std::move(brokers)},
                                  {"tier", cluster.tier}}));
}

absl::StatusOr<DevCluster> ReadDevCluster(std::string_view text, const std::string& path) {
  std::string why;
  const std::optional<Value> value = ReadJson(text, &why);
  DevCluster cluster;
  if (value.has_value() && ReadCluster(*value, &cluster)) return cluster;
  return MakeFailure(
      absl::StatusCode::kInternal, "BAD_DEV_DIRECTORY",
      Cat("The file ", Printable(path), " can't be used by this version of catamaran dev",
          why.empty() ? "" : ": ", why, "."),
      "catamaran dev reset deletes the cluster. --data selects another directory.");
}

absl::StatusOr<std::string> DevDirectory(const std::string& asked, const char* state_home,
                                         const char* home) {
  const std::filesystem::path own = std::filesystem::path("catamaran") / "dev";
  std::filesystem::path path = asked;
  // XDG base directories: a relative path is ignored.
  const bool has_state_home = state_home != nullptr && *state_home == '/';
  if (asked.empty() && has_state_home) path = state_home / own;
  if (path.empty() && home != nullptr && *home == '/') {
    path = std::filesystem::path(home) / ".local" / "state" / own;
  }
  if (path.empty()) {
    return MakeFailure(absl::StatusCode::kInvalidArgument, "NO_DIRECTORY",
                       "HOME isn't set, so there is no default directory for the cluster.",
                       "Pass a directory with --data, or set XDG_STATE_HOME.");
  }
  std::error_code error;
  const std::filesystem::path absolute = std::filesystem::absolute(path, error);
  if (error) {
    return MakeFailure(
        absl::StatusCode::kInvalidArgument, "NO_DIRECTORY",
        Cat("The directory ", Printable(path.string()), " can't be used: ", error.message(), "."));
  }
  std::string text = absolute.lexically_normal().string();
  while (text.size() > 1 && text.back() == '/') text.pop_back();
  return text;
}

std::string DevStatePath(const std::string& directory) { return directory + "/cluster.json"; }

std::string DevLockPath(const std::string& directory) { return directory + "/lock"; }

std::string DevSecretsFolder(const std::string& directory) { return directory + "/secrets"; }

std::string DevClientsFolder(const std::string& directory) { return directory + "/clients"; }

std::string DevBrokerFolder(const std::string& directory, int id) {
  return Cat(directory, "/broker-", id);
}

std::string DevLogPath(const std::string& directory, int id) {
  return DevBrokerFolder(directory, id) + "/log";
}

absl::StatusOr<int> PlanBrokerCount(std::optional<int> asked, const DevCluster& remembered) {
  const int known = static_cast<int>(remembered.brokers.size());
  if (!asked.has_value()) return known > 0 ? known : kDevBrokersDefault;
  if (*asked >= known) return *asked;
  return MakeFailure(
      absl::StatusCode::kFailedPrecondition, "FEWER_BROKERS",
      Cat("This cluster has ", known,
          " brokers, and its quorum and topics need all of them. It can't be started with ", *asked,
          "."),
      "Leave out -n, or use another directory with --data, or delete this cluster with catamaran "
      "dev reset.");
}

void SetPortsFrom(int base, DevBroker* broker) {
  broker->client_port = base + kDevPortStep * (broker->id - 1);
  broker->http_port = broker->client_port + 1;
  broker->peer_port = broker->client_port + 2;
}

std::string ClientAddress(const DevBroker& broker) { return Address(broker.client_port); }
std::string HttpAddress(const DevBroker& broker) { return Address(broker.http_port); }
std::string PeerAddress(const DevBroker& broker) { return Address(broker.peer_port); }
std::string KafkaAddress(const DevBroker& broker) {
  return broker.kafka_port == 0 ? "" : Address(broker.kafka_port);
}

std::string ConsoleAddress(const DevBroker& broker) {
  return broker.console_port == 0 ? "" : Address(broker.console_port);
}

std::string SchemasAddress(const DevBroker& broker) {
  return broker.schemas_port == 0 ? "" : Address(broker.schemas_port);
}

std::string BootstrapOf(const DevCluster& cluster) {
  std::vector<std::string> addresses;
  for (const DevBroker& broker : cluster.brokers) addresses.push_back(ClientAddress(broker));
  return Join(addresses, ",");
}

std::vector<std::string> BrokerFlags(const DevCluster& cluster, const std::string& directory,
                                     const DevBroker& broker) {
  // Broker 1 founds the cluster. Later, each broker finds it through all the others. So ports can
  // change, and a broker whose data was deleted can join again.
  std::vector<std::string> seeds;
  const bool founds = broker.id == 1 && !cluster.founded;
  for (const DevBroker& other : cluster.brokers) {
    if (other.id != broker.id && !founds) seeds.push_back(PeerAddress(other));
  }
  std::vector<std::string> flags = {
      Cat("--node.id=", broker.id),
      Cat("--data.directory=", DevBrokerFolder(directory, broker.id), "/data"),
      Cat("--listen.client=", ClientAddress(broker)),
      Cat("--listen.http=", HttpAddress(broker)),
      Cat("--listen.peer=", PeerAddress(broker)),
      Cat("--listen.kafka=", KafkaAddress(broker)),
      Cat("--listen.console=", ConsoleAddress(broker)),
      Cat("--listen.schemas=", SchemasAddress(broker)),
      "--advertised.kafka=",
      "--advertised.client=",
      "--advertised.peer=",
      "--listen.replication=",
      "--advertised.replication=",
      "--cluster.id=",
      "--cluster.founders=",
      Cat("--cluster.seeds=", Join(seeds, ","))};
  if (!cluster.tier.empty()) flags.push_back("--tier.url=file://" + cluster.tier);
  if (!cluster.secure) return flags;
  const std::string secrets = DevSecretsFolder(directory);
  flags.insert(
      flags.end(),
      {Cat("--tls.certificate=", secrets, "/broker.pem"), Cat("--tls.key=", secrets, "/broker.key"),
       Cat("--tls.ca=", secrets, "/ca.pem"), "--tls.client=required", "--tls.kafka=required",
       "--tls.brokers=required", "--tls.http=optional", "--security.login=required",
       "--security.permissions=enforce", Cat("--security.admin_user=", kDevAdmin),
       Cat("--security.admin_password_file=", secrets, "/admin.password")});
  return flags;
}

std::vector<std::string> CatamarandCandidates(const std::string& own, const char* search_path) {
  const std::filesystem::path folder = std::filesystem::path(own).parent_path();
  std::vector<std::string> candidates = {
      (folder / "catamarand").string(),
      // The build tree: client/cli/catamaran and broker/catamarand.
      (folder.parent_path().parent_path() / "broker" / "catamarand").string()};
  for (const std::string& entry : Split(search_path != nullptr ? search_path : "", ':')) {
    if (entry.empty()) continue;
    std::string candidate = entry + "/catamarand";
    const bool known =
        std::find(candidates.begin(), candidates.end(), candidate) != candidates.end();
    if (!known) candidates.push_back(std::move(candidate));
  }
  return candidates;
}

Report DevReport(const std::string& directory, const DevCluster& cluster,
                 const std::vector<DevBrokerStatus>& brokers) {
  Report report = Tabulate(brokers, [&](const DevBrokerStatus& status) {
    const DevBroker& broker = status.broker;
    return Row{Column("BROKER", "broker_id", broker.id),
               Column("STATE", "state", status.state),
               Field("detail", status.detail),
               Column("CLIENTS", "client_address", ClientAddress(broker)),
               Column("HTTP", "http_address", HttpAddress(broker)),
               Field("peer_address", PeerAddress(broker)),
               Column("KAFKA", "kafka_address", KafkaAddress(broker)),
               Field("console_address", ConsoleAddress(broker)),
               Field("schemas_address", SchemasAddress(broker)),
               Column("PID", "pid", broker.process.pid > 0 ? broker.process.pid : Value()).Right(),
               Column("LOG", "log", DevLogPath(directory, broker.id))};
  });
  const std::string clients = DevClientsFolder(directory);
  Value environment = Members({{"CATAMARAN_BROKERS", BootstrapOf(cluster)}});
  std::string usage = Cat("export CATAMARAN_BROKERS=", BootstrapOf(cluster));
  if (cluster.secure && !cluster.brokers.empty()) {
    environment.Add("CATAMARAN_CLIENT_CONFIG", clients + "/catamaran.toml");
    usage = Cat("TLS, a login and permissions are required. These settings log in as ", kDevAdmin,
                ":\n", "kcat -F ", ShellWord(clients + "/kcat.conf"), " -L\n",
                "kafka-topics.sh --list --bootstrap-server ", KafkaAddress(cluster.brokers[0]),
                " --command-config ", ShellWord(clients + "/java.properties"), "\n", usage,
                " CATAMARAN_CLIENT_CONFIG=", ShellWord(clients + "/catamaran.toml"));
  }
  report.document = Members({{"directory", directory},
                             {"foreground", cluster.supervisor.pid > 0},
                             {"brokers", report.document},
                             {"environment", environment},
                             {"secure", cluster.secure},
                             {"tier", cluster.tier}});
  if (!cluster.tier.empty()) usage.insert(0, Cat("Bucket: ", Printable(cluster.tier), "\n"));
  std::vector<std::string> registries;  // joined as for schema.registry.url
  for (const DevBrokerStatus& status : brokers) {
    if (status.broker.schemas_port == 0) continue;
    registries.push_back(Cat("http://", SchemasAddress(status.broker)));
  }
  if (!registries.empty()) usage.insert(0, Cat("Schema registry: ", Join(registries, ","), "\n"));
  std::string details;
  bool some_ready = false;
  for (const DevBrokerStatus& status : brokers) {
    if (status.state == "ready" && !std::exchange(some_ready, true) &&
        status.broker.console_port != 0) {
      const std::string login = Cat(" (log in as ", kDevAdmin, ", with the password in ",
                                    Printable(DevSecretsFolder(directory)), "/admin.password)");
      usage.insert(0, Cat("Console: http://", ConsoleAddress(status.broker),
                          cluster.secure ? login : "", "\n"));
    }
    if (status.detail.empty()) continue;
    details += Cat("Broker ", status.broker.id, ": ", Printable(status.detail), "\n");
  }
  if (!details.empty()) report.Append({.table = details});
  if (some_ready) report.Append({.table = usage + "\n"});
  return report;
}

}  // namespace catamaran::cli
