// catamarand: reads the configuration, starts the broker, waits for a signal, stops it.
#include <signal.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <iterator>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/arenas.h"
#include "base/error.h"
#include "base/net/host_openssl.h"
#include "base/text.h"
#include "base/versions/grpc.h"
#include "base/versions/protobuf.h"
#include "broker/config/config.h"
#include "broker/config/kafka/hints.h"
#include "broker/config/security_config.h"
#include "broker/process/aside_command.h"
#include "broker/process/from_kafka_command.h"
#include "broker/process/inspect_command.h"
#include "broker/process/process.h"
#include "broker/process/recover_quorum.h"
#include "broker/process/security.h"
#include "broker/process/service_manager.h"
#include "broker/process/stop_signals.h"
#include "broker/process/version.h"
#include "broker/runtime/descriptor_reserve.h"
#include "broker/runtime/grpc_pollers.h"
#include "broker/runtime/listen.h"
#include "broker/runtime/logging.h"
#include "storage/compaction/offset_map.h"
#include "storage/segment/cache_pool.h"

extern char** environ;

// Read by jemalloc at its start. Two arenas keep a small broker small, and a large one adds more
// (base/arenas.h). A background thread gives unused memory back. A thread that sleeps keeps its
// cache, so the caches are small.
extern "C" {
extern const char* malloc_conf;
const char* malloc_conf =
    "narenas:2,background_thread:true,dirty_decay_ms:5000,muzzy_decay_ms:0,"
    "tcache_nslots_small_max:20,tcache_max:8192,tcache_nslots_large:4";
}

namespace catamaran::broker {
namespace {

// docs/configuration.md, "Exit codes".
enum ExitCode { kOk = 0, kFailure = 1, kUsage = 2, kConflict = 4, kDamaged = 10 };

struct Arguments {
  std::string config_file;
  std::string ports_file;
  bool print_config = false;
  bool check_config = false;
  bool sample_config = false;
  bool help = false;
  bool version = false;
  std::vector<std::pair<std::string, std::string>> flags;
};

ExitCode ExitCodeOf(const absl::Status& status) {
  switch (ReasonOf(status)) {
    case Reason::kInvalidConfig:
      return kUsage;
    case Reason::kDirectoryInUse:
    case Reason::kDirectoryMismatch:
    case Reason::kUnsupportedVersion:
    case Reason::kAddressInUse:
      return kConflict;
    default:
      return kFailure;
  }
}

// The path of a file, from the command line or the environment.
absl::Status CheckPath(std::string_view name, std::string_view path) {
  const std::string trouble = PathTrouble(path);
  if (trouble.empty()) return absl::OkStatus();
  return MakeError(Reason::kInvalidConfig,
                   Cat("'", path, "' isn't a valid value for '", name, "': ", trouble));
}

// The value that a flag without an argument sets. Null for other flags.
bool* SwitchOf(std::string_view name, Arguments* arguments) {
  if (name == "help") return &arguments->help;
  if (name == "version") return &arguments->version;
  if (name == "print-config") return &arguments->print_config;
  if (name == "check-config") return &arguments->check_config;
  if (name == "sample-config") return &arguments->sample_config;
  return nullptr;
}

absl::StatusOr<Arguments> ParseArguments(int argc, char** argv) {
  Arguments arguments;
  if (const char* file = std::getenv("CATAMARAN_CONFIG")) arguments.config_file = file;
  for (int i = 1; i < argc; ++i) {
    std::string argument = argv[i];
    if (argument == "-h") argument = "--help";
    if (!argument.starts_with("--")) {
      return MakeError(Reason::kInvalidConfig,
                       Cat("'", argument,
                           "' isn't a valid flag. Use --section.key=value. --help lists all keys.",
                           argument.ends_with(".properties") ? Cat(" ", kFromKafkaHint) : ""));
    }
    size_t equals = argument.find('=');
    std::string name = argument.substr(2, equals == std::string::npos ? equals : equals - 2);
    if (bool* const chosen = SwitchOf(name, &arguments)) {
      *chosen = true;
      continue;
    }
    std::string value;
    if (equals != std::string::npos) {
      value = argument.substr(equals + 1);
    } else if (i + 1 < argc) {
      value = argv[++i];
    } else {
      return MakeError(Reason::kInvalidConfig,
                       Cat("--", name, " needs a value. Use --", name, "=..."));
    }
    if (name == "config") {
      arguments.config_file = value;
    } else if (name == "ports-file") {
      arguments.ports_file = value;
    } else {
      std::string_view key = KeyOfFriendlyFlag(name);
      arguments.flags.emplace_back(key.empty() ? name : std::string(key), value);
    }
  }
  CATAMARAN_RETURN_IF_ERROR(CheckPath("config", arguments.config_file));
  CATAMARAN_RETURN_IF_ERROR(CheckPath("ports-file", arguments.ports_file));
  return arguments;
}

std::map<std::string, std::string> Environment() {
  std::map<std::string, std::string> environment;
  for (char** variable = environ; *variable != nullptr; ++variable) {
    const std::string_view text(*variable);
    const size_t equals = text.find('=');
    if (equals == std::string_view::npos) continue;
    environment[std::string(text.substr(0, equals))] = std::string(text.substr(equals + 1));
  }
  return environment;
}

absl::StatusOr<LoadedConfig> Load(const Arguments& arguments) {
  ConfigSources sources;
  sources.flags = arguments.flags;
  sources.file_name = arguments.config_file;
  if (!arguments.config_file.empty()) {
    std::ifstream file(arguments.config_file, std::ios::binary);
    if (!file) {
      return MakeError(Reason::kInvalidConfig,
                       Cat("The configuration file '", arguments.config_file,
                           "' can't be read. Check its name and permissions."));
    }
    sources.file_text.assign(std::istreambuf_iterator<char>(file), {});
  }
  sources.environment = Environment();
  sources.machine = ReadMachine();
  return LoadConfig(sources);
}

int Fail(const absl::Status& status) {
  std::fprintf(stderr, "catamarand: %s\n", std::string(FromAbsl(status.message())).c_str());
  return ExitCodeOf(status);
}

// Writes a temporary file and renames it, so that a process that waits for the file sees it
// complete.
bool WritePortsFile(const std::string& path, const BrokerProcess& process) {
  if (path.empty()) return true;
  std::string temporary = path + ".tmp";
  {
    std::ofstream file(temporary, std::ios::trunc);
    file << "client=" << JoinHostPort(process.client_address()) << "\n"
         << "http=" << JoinHostPort(process.http_address()) << "\n"
         << "peer=" << process.peer_address() << "\n";
    if (!process.kafka_address().empty()) file << "kafka=" << process.kafka_address() << "\n";
    if (!process.console_address().empty()) file << "console=" << process.console_address() << "\n";
    if (!process.schemas_address().empty()) file << "schemas=" << process.schemas_address() << "\n";
    if (!file.flush()) return false;
  }
  return std::rename(temporary.c_str(), path.c_str()) == 0;
}

// Waits for the signal that stops the broker, and returns it. Until then, reports to the service
// manager that the event loops are running.
int AwaitStop(const StopSignals& signals, const ServiceManager& manager,
              const BrokerProcess& process) {
  int signal_number = 0;
  while (signal_number == 0) {
    signal_number = signals.Await(manager.watchdog_interval());
    if (signal_number == 0 && process.IsAlive()) manager.Tell("WATCHDOG=1");
  }
  return signal_number;
}

// After a boot, an address or its name can come later than the broker starts. Waits until this
// machine has the host of each listener. kCancelled after a signal.
absl::Status AwaitAddresses(const BrokerConfig& config, const StopSignals& signals,
                            const ServiceManager& manager) {
  constexpr Duration kPause = std::chrono::milliseconds(500);
  std::vector<std::pair<std::string, HostPort>> addresses;
  for (const ListenerOptions& listener : AllListeners(config))
    addresses.emplace_back(listener.key, *ParseHostPort(listener.listen));
  addresses.emplace_back("listen.peer", PeerListenAddress(config));
  addresses.emplace_back("listen.replication", ReplicationListenAddress(config));
  for (const auto& [key, address] : addresses) {
    for (bool is_first = true;; is_first = false) {
      // On a free port, only the host can be refused like that.
      const absl::Status missing = CheckListenable(address.host, /*port=*/0, key);
      if (ReasonOf(missing) != Reason::kInvalidConfig) break;
      if (is_first) {
        const std::string waits = Cat("The broker waits for the address '", address.host, "'.");
        Log(LogLevel::kWarning, "address_missing", Cat(waits, " ", missing.message()));
        manager.Tell(Cat("STATUS=", waits));
      }
      if (signals.Await(kPause) != 0)
        return MakeError(Reason::kCancelled, "The start was interrupted.");
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<std::unique_ptr<BrokerProcess>> StartBroker(const BrokerConfig& config,
                                                           const StopSignals& signals,
                                                           const ServiceManager& manager) {
  CATAMARAN_RETURN_IF_ERROR(AwaitAddresses(config, signals, manager));
  manager.Tell("STATUS=Starting: /readyz shows what the broker is waiting for");
  return BrokerProcess::Start(config, [&signals] { return signals.IsPending(); });
}

// Raises the limit of open files to the hard limit: shells and container engines start a process
// with a low one. Partition logs get their share of it.
void UseOpenFilesLimit() {
  constexpr rlim_t kWanted = 65'536;  // as for `catamaran cluster doctor`
  rlimit limit{};
  if (getrlimit(RLIMIT_NOFILE, &limit) != 0) return;
  const rlim_t soft = std::exchange(limit.rlim_cur, limit.rlim_max);
  // If that failed, catamaran_open_files_max shows it.
  if (soft != limit.rlim_max && setrlimit(RLIMIT_NOFILE, &limit) != 0) limit.rlim_cur = soft;
  storage::FileHandlePool().SetCapacity(LogFilesWithin(limit.rlim_cur, 0));
  if (limit.rlim_cur >= kWanted) return;
  Log(LogLevel::kWarning, "open_files_limit_low",
      Cat("The limit of open files is ", limit.rlim_cur, ". Writes get slower with more than ",
          LogFilesWithin(limit.rlim_cur, 0) / 2,
          " replicas in use on this broker, and it accepts at most ", limit.rlim_cur / 2,
          " clients' connections. Raise the limit to ", kWanted,
          " or more (LimitNOFILE, ulimit -Hn)."),
      {{"limit", Cat(limit.rlim_cur)}});
}

// The sizes that hold for the whole process.
void UseSizing(const Sizing& sizing) {
  AddArenas(sizing.arenas);
  SetGrpcPollers(sizing.grpc_pollers);
  storage::IndexPool().SetCapacity(static_cast<size_t>(sizing.index_cache_bytes));
  storage::SetOffsetMapBytesMax(static_cast<size_t>(sizing.compaction_map_bytes));
  Log(LogLevel::kInfo, "sizing", Cat(SizingInWords(sizing), "."));
  const int64_t budgets = BytesOfAllBudgets(sizing);
  const int64_t memory = sizing.machine.memory_limit.value_or(sizing.machine.memory_bytes);
  if (budgets <= memory) return;
  Log(LogLevel::kWarning, "memory_too_small",
      Cat("Caches and limits can take ", budgets >> 20, " MiB, but this broker has only ",
          memory >> 20, " MiB. It can be killed under load. Give it more memory, or lower ",
          "limits.memory_bytes, limits.inflight_bytes or tier.cache_bytes."));
}

int Serve(const Arguments& arguments, const BrokerConfig& config) {
  // protobuf logs a line for every invalid string from a client. The client gets an error instead.
  versions::SilenceProtobuf();
  signal(SIGPIPE, SIG_IGN);
  umask(077);  // only the broker's user can read its files
  const StopSignals signals;
  InitLogging(LogLevelOf(config.log_level),
              config.log_format == "json" ? LogFormat::kJson : LogFormat::kText,
              static_cast<int32_t>(config.node_id));
  if (const std::string warning = KafkaVariablesWarning(Environment()); !warning.empty()) {
    Log(LogLevel::kWarning, "kafka_variables_ignored", warning);
  }
  UseOpenFilesLimit();
  UseSizing(config.sizing);
  const ServiceManager manager(Environment(), getpid());
  MonotonicTime began = SystemClock().Now();
  auto elapsed_ms = [&began] {
    Duration took = SystemClock().Now() - began;
    return Cat(std::chrono::duration_cast<std::chrono::milliseconds>(took).count());
  };
  absl::StatusOr<std::unique_ptr<BrokerProcess>> process = StartBroker(config, signals, manager);
  if (!process.ok() && ReasonOf(process.status()) == Reason::kCancelled) {
    Log(LogLevel::kInfo, "start_interrupted",
        "Stopped during the start. The next start continues it.");
    StopLogging();
    std::_Exit(kOk);
  }
  if (!process.ok()) {
    Log(LogLevel::kError, "start_failed", FromAbsl(process.status().message()),
        {{"reason", std::string(ReasonName(ReasonOf(process.status())))}});
    StopLogging();
    std::_Exit(ExitCodeOf(process.status()));
  }
  if (!WritePortsFile(arguments.ports_file, **process)) {
    Log(LogLevel::kError, "start_failed",
        "The file given by --ports-file can't be written. Check its path and permissions.",
        {{"path", arguments.ports_file}});
    if (!(*process)->Stop(std::chrono::milliseconds(config.shutdown_timeout_ms))) {
      std::_Exit(kFailure);  // threads still use objects that a destructor would destroy
    }
    return kFailure;
  }
  Log(LogLevel::kInfo, "broker_started", "The broker is ready.",
      {{"client", JoinHostPort((*process)->client_address())},
       {"http", JoinHostPort((*process)->http_address())},
       {"peer", (*process)->peer_address()},
       {"data", config.data_directory},
       {"version", VersionText()},
       {"grpc", versions::GrpcVersion()},
       {"took_ms", elapsed_ms()}});
  manager.Tell("READY=1\nSTATUS=Serves");
  const int signal_number = AwaitStop(signals, manager, **process);
  manager.Tell(
      "STOPPING=1\nSTATUS=Moving partition leadership to other brokers and closing the logs");
  signals.EndOnNext();
  Log(LogLevel::kInfo, "broker_stopping", "Stopping. A second signal ends the process immediately.",
      {{"signal", std::string(SignalName(signal_number))}});
  began = SystemClock().Now();
  if (!(*process)->Stop(std::chrono::milliseconds(config.shutdown_timeout_ms))) {
    Log(LogLevel::kError, "stop_timed_out",
        "Stopping took longer than shutdown.timeout_ms. The process exits now, and the next start "
        "recovers the logs. Raise shutdown.timeout_ms if this happens regularly.");
    std::_Exit(kFailure);  // threads still use objects that a destructor would destroy
  }
  Log(LogLevel::kInfo, "broker_stopped", "Stopped cleanly.", {{"took_ms", elapsed_ms()}});
  StopLogging();
  return kOk;
}

int RecoverQuorum(int argc, char** argv) {
  umask(077);
  for (int i = 2; i < argc; ++i) {
    const std::string_view argument = argv[i];
    const std::string_view path = argument.substr(argument.find('=') + 1);
    if (absl::Status status = CheckPath(argument, path); !status.ok()) return Fail(status);
  }
  const absl::StatusOr<std::string> text =
      RunRecoverQuorum(std::vector<std::string>(argv + 2, argv + argc));
  if (text.ok()) {
    std::fputs(text->c_str(), stdout);
    return kOk;
  }
  const int code = Fail(text.status());
  if (ReasonOf(text.status()) == Reason::kInvalidArgument) return kUsage;  // an invalid report
  return ReasonOf(text.status()) == Reason::kVersionMismatch ? kConflict : code;
}

int InspectLogDirectory(int argc, char** argv) {
  const absl::Status status = RunInspectCommand({argv + 2, argv + argc}, stdout, stderr);
  const int code = status.ok() ? kOk : Fail(status);
  return ReasonOf(status) == Reason::kCorruptLog ? kDamaged : code;
}

int Main(int argc, char** argv) {
  if (const absl::Status ready = SetUpOpenSsl(); !ready.ok()) return Fail(ready);
  if (argc > 1 && std::string_view(argv[1]) == "inspect-log")
    return InspectLogDirectory(argc, argv);
  if (argc > 1 && std::string_view(argv[1]) == "recover-quorum") return RecoverQuorum(argc, argv);
  if (argc > 1 && std::string_view(argv[1]) == "aside") {
    umask(077);
    const absl::Status status = RunAsideCommand({argv + 2, argv + argc}, stdout);
    return status.ok() ? kOk : Fail(status);
  }
  if (argc > 1 && std::string_view(argv[1]) == "from-kafka") {
    const absl::Status status = RunFromKafkaCommand({argv + 2, argv + argc}, stdout);
    return status.ok() ? kOk : Fail(status);
  }
  absl::StatusOr<Arguments> arguments = ParseArguments(argc, argv);
  if (!arguments.ok()) return Fail(arguments.status());
  if (arguments->help) {
    std::fputs(HelpText().c_str(), stdout);
    std::fputs(
        "\nTo recover from a lost majority of the metadata quorum, see catamarand recover-quorum "
        "--help\nTo read committed data that a broker has set aside, see catamarand aside --help\n"
        "To check a partition's files or print their records, see catamarand inspect-log --help\n"
        "To translate Kafka's server.properties, see catamarand from-kafka --help\n",
        stdout);
    return kOk;
  }
  if (arguments->version) {
    std::printf("catamarand %s\ngRPC %s\n", VersionText(), versions::GrpcVersion().c_str());
    return kOk;
  }
  if (arguments->sample_config) {
    std::fputs(SampleConfig().c_str(), stdout);
    return kOk;
  }
  absl::StatusOr<LoadedConfig> loaded = Load(*arguments);
  if (!loaded.ok()) return Fail(loaded.status());
  if (arguments->print_config) {
    std::fputs(PrintConfig(*loaded).c_str(), stdout);
    return kOk;
  }
  if (const absl::Status safe = CheckUpgradeOfSecurity(loaded->config); !safe.ok())
    return Fail(safe);
  if (arguments->check_config) {
    Counters unused;
    const absl::Status files = Security(&loaded->config, &unused).CheckFiles();
    if (!files.ok()) return Fail(files);
    if (const std::string warning = KafkaVariablesWarning(Environment()); !warning.empty()) {
      std::fprintf(stderr, "catamarand: warning: %s\n", warning.c_str());
    }
    std::puts("The configuration is valid.");
    return kOk;
  }
  return Serve(*arguments, loaded->config);
}

}  // namespace
}  // namespace catamaran::broker

int main(int argc, char** argv) { return catamaran::broker::Main(argc, argv); }
