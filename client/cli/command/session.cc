#include "client/cli/command/session.h"

#include <algorithm>
#include <cstdlib>
#include <filesystem>

#include "base/error.h"
#include "client/cli/doctor/prober.h"
#include "client/cli/text.h"

namespace catamaran::cli {

std::optional<std::vector<std::string>> ParseBrokers(std::string_view text) {
  constexpr std::string_view kBlanks = " \t\r\n";  // the value can come from a file
  std::vector<std::string> brokers = Split(text, ',');
  for (std::string& broker : brokers) {
    broker.erase(0, broker.find_first_not_of(kBlanks));
    broker.erase(broker.find_last_not_of(kBlanks) + 1);
    size_t colon = broker.rfind(':');
    if (colon == broker.npos || colon == 0) return std::nullopt;
    std::optional<int64_t> port = ParseInt64(std::string_view(broker).substr(colon + 1));
    if (!port.has_value() || *port < 1 || *port > 65'535) return std::nullopt;
  }
  return brokers;
}

namespace {

absl::StatusOr<client::LoginOptions> LoginOf(Context& chosen, bool asks) {
  client::LoginOptions login;
  const std::string token_file = chosen["token_file"];
  std::string token = chosen["token"];
  if (token_file.starts_with("cat1.") || token_file.starts_with("eyJ")) {
    return MakeFailure(absl::StatusCode::kInvalidArgument, "USAGE",
                       "--token-file takes the name of a file, and this looks like a token.",
                       "Put the token into a file, or into CATAMARAN_TOKEN.");
  }
  if (!token_file.empty()) {
    CATAMARAN_ASSIGN_OR_RETURN(token, ReadSecret(token_file));
  }
  if (!token.empty()) {
    std::error_code error;
    // Another program can renew the file while a command runs. A pipe can be read only once.
    const bool rereads = std::filesystem::is_regular_file(token_file, error);
    login.token = [=] { return rereads ? ReadSecret(token_file).value_or(token) : token; };
  }
  login.user = chosen["user"];
  const bool has_password = !chosen["password_file"].empty() || !chosen["password"].empty();
  if (login.user.empty() ? !chosen["password_file"].empty() : !token.empty()) {
    return MakeFailure(absl::StatusCode::kInvalidArgument, "USAGE",
                       "A login is either a user with a password, or a token.",
                       "Pass either --user or --token-file, and check the CATAMARAN_ variables.");
  }
  if (login.user.empty()) return login;
  login.password = chosen["password"];
  if (!chosen["password_file"].empty()) {
    CATAMARAN_ASSIGN_OR_RETURN(login.password, ReadSecret(chosen["password_file"]));
  } else if (!has_password && asks) {
    CATAMARAN_ASSIGN_OR_RETURN(login.password,
                               AskSecret(Cat("Password of ", login.user),
                                         "Pass --password-file, or set CATAMARAN_PASSWORD."));
  }
  return login;
}

}  // namespace

absl::Status ApplyContext(GlobalOptions* global, bool asks) {
  if (global->has_context) return absl::OkStatus();
  CATAMARAN_ASSIGN_OR_RETURN(Context chosen, ChooseContext(global->typed));
  const auto brokers =
      ParseBrokers(chosen.contains("brokers") ? chosen["brokers"] : kDefaultBroker);
  if (!brokers.has_value()) {
    return MakeError(Reason::kInvalidArgument, Cat("The context's \"", chosen["brokers"],
                                                   "\" isn't a valid ", kBrokersExpected, "."));
  }
  global->brokers = *brokers;
  global->tls = {.enabled = !IsIn<std::string>({"", "0", "false"}, chosen["tls"]),
                 .ca_file = chosen["tls_ca"],
                 .certificate_file = chosen["tls_certificate"],
                 .key_file = chosen["tls_key"],
                 .server_name = chosen["tls_server_name"]};
  CATAMARAN_ASSIGN_OR_RETURN(global->login, LoginOf(chosen, asks));
  global->has_context = true;
  return absl::OkStatus();
}

client::ClientOptions MakeClientOptions(const GlobalOptions& global) {
  client::ClientOptions options;
  options.bootstrap = global.brokers;
  options.client_id = "catamaran-cli";
  options.connect_timeout = global.connect_timeout;
  options.request_timeout = global.timeout;
  options.tls = global.tls;
  options.login = global.login;
  return options;
}

namespace {

// After accepting the connection, how long another kind of server has to identify itself.
constexpr Duration kGreetingWait = std::chrono::seconds(1);

// A user who has set a general proxy expects Catamaran to use it, too.
std::string ProxyHint() {
  for (const char* name : {"https_proxy", "HTTPS_PROXY", "http_proxy", "HTTP_PROXY", "all_proxy"}) {
    const char* value = std::getenv(name);
    if (value == nullptr || *value == '\0') continue;
    return Cat(" ", name, " is set, but connections to brokers don't use a proxy.");
  }
  return "";
}

}  // namespace

absl::Status CheckReachable(const GlobalOptions& global) {
  CATAMARAN_RETURN_IF_ERROR(client::ValidateClientOptions(MakeClientOptions(global)));
  Prober prober;
  bool connected = false;
  for (const std::string& broker : global.brokers) connected |= prober.Begin(broker);
  connected = connected || prober.WaitForOne(global.connect_timeout);
  // A port with TLS shows what it is only in the handshake, which the library makes.
  if (connected && client::UsesTls(MakeClientOptions(global))) return absl::OkStatus();
  const auto is_broker = [&prober](const std::string& broker) {
    return prober.connected(broker) && FindOtherServer(broker, kGreetingWait).empty();
  };
  if (std::any_of(global.brokers.begin(), global.brokers.end(), is_broker)) return absl::OkStatus();
  if (connected) prober.WaitForAll(global.connect_timeout);  // the others might be brokers
  std::vector<std::string> troubles;
  for (const std::string& broker : global.brokers) {
    std::string trouble = prober.connected(broker)
                              ? FindOtherServer(broker, kGreetingWait)
                              : prober.TroubleOf(broker, global.connect_timeout);
    if (trouble.empty()) return absl::OkStatus();
    troubles.push_back(Cat(broker, " (", trouble, ")"));
  }
  if (!GrpcProxyText().empty()) return absl::OkStatus();  // brokers might be behind the proxy
  return MakeFailure(absl::StatusCode::kUnavailable, "CONNECT_FAILED",
                     Cat("No broker can be reached: ", Join(troubles, ", "), "."),
                     Cat(connected ? "Use the port in the broker's listen.client (default 7400). "
                                     "If it requires TLS, pass --tls or --context."
                                   : "Check that the broker is running.",
                         " Set its address with --brokers or CATAMARAN_BROKERS.", ProxyHint()));
}

absl::StatusOr<std::unique_ptr<client::Admin>> OpenAdmin(const GlobalOptions& global) {
  CATAMARAN_RETURN_IF_ERROR(CheckReachable(global));
  return client::Admin::Create(MakeClientOptions(global));
}

absl::StatusOr<std::unique_ptr<client::SchemaRegistry>> OpenRegistry(const GlobalOptions& global) {
  CATAMARAN_RETURN_IF_ERROR(CheckReachable(global));
  return client::SchemaRegistry::Create(MakeClientOptions(global));
}

absl::StatusOr<std::unique_ptr<client::SchemaRegistry>> OpenRegistryForDecoding(
    GlobalOptions global) {
  global.timeout = std::min<Duration>(global.timeout, std::chrono::seconds(5));
  return client::SchemaRegistry::Create(MakeClientOptions(global));
}

absl::StatusOr<std::unique_ptr<client::Admin>> OpenImpatientAdmin(GlobalOptions global,
                                                                  Duration patience) {
  global.timeout = std::min(global.timeout, patience);
  global.connect_timeout = std::min(global.connect_timeout, patience);
  return client::Admin::Create(MakeClientOptions(global));
}

std::map<BrokerId, client::ReplicaSizes> TrySizes(const GlobalOptions& global, Duration spent) {
  if (global.output == OutputFormat::kName) return {};
  // A cluster that was slow to answer the command itself is given up sooner.
  const Duration patience =
      std::max<Duration>(std::chrono::milliseconds(500) - spent, std::chrono::milliseconds(50));
  const auto admin = OpenImpatientAdmin(global, patience);
  if (!admin.ok()) return {};
  return (*admin)->ListReplicaSizes().value_or(std::map<BrokerId, client::ReplicaSizes>());
}

absl::StatusOr<std::vector<PartitionIndex>> SelectPartitions(
    const client::TopicDescription& topic, const std::vector<int32_t>& partitions) {
  std::vector<PartitionIndex> selected;
  for (const client::PartitionDescription& partition : topic.partitions) {
    if (partitions.empty()) selected.push_back(partition.partition);
  }
  for (int32_t number : partitions) {
    if (number < 0 || static_cast<size_t>(number) >= topic.partitions.size()) {
      return MakeError(Reason::kUnknownPartition,
                       Cat("Topic ", topic.name, " has no partition ", number, ": it has ",
                           topic.partitions.size(), ", numbered from 0."),
                       {{"topic", topic.name}, {"partition", std::to_string(number)}});
    }
    PartitionIndex partition(number);
    bool seen = std::find(selected.begin(), selected.end(), partition) != selected.end();
    if (!seen) selected.push_back(partition);
  }
  return selected;
}

absl::StatusOr<std::vector<PartitionBounds>> LookUpBounds(
    client::Admin* admin, const std::string& topic, const std::vector<PartitionIndex>& partitions,
    client::IsolationLevel isolation) {
  std::vector<client::OffsetQuery> queries;
  for (PartitionIndex partition : partitions) {
    queries.push_back({{topic, partition}, client::StartPosition::Earliest()});
    queries.push_back({{topic, partition}, client::StartPosition::Latest()});
  }
  auto answers = admin->ListOffsets(queries, isolation);
  if (!answers.ok()) return answers.status();
  std::vector<PartitionBounds> bounds;
  for (size_t i = 0; i < partitions.size(); ++i) {
    CATAMARAN_RETURN_IF_ERROR((*answers)[2 * i].status);
    CATAMARAN_RETURN_IF_ERROR((*answers)[2 * i + 1].status);
    bounds.push_back({(*answers)[2 * i].offset, (*answers)[2 * i + 1].offset});
  }
  return bounds;
}

std::vector<std::optional<PartitionBounds>> TryBounds(client::Admin* admin,
                                                      const client::TopicDescription& topic,
                                                      Console* console) {
  std::vector<std::optional<PartitionBounds>> bounds(topic.partitions.size());
  std::vector<client::OffsetQuery> queries;
  std::vector<size_t> asked;
  for (size_t i = 0; i < topic.partitions.size(); ++i) {
    const client::PartitionDescription& partition = topic.partitions[i];
    if (partition.leader == kNoBroker) continue;
    client::TopicPartition where{topic.name, partition.partition};
    queries.push_back({where, client::StartPosition::Earliest()});
    queries.push_back({where, client::StartPosition::Latest()});
    asked.push_back(i);
  }
  if (asked.empty()) return bounds;
  auto answers = admin->ListOffsets(queries, client::IsolationLevel::kReadUncommitted);
  if (!answers.ok()) {
    console->Note(Cat("The offsets of ", topic.name,
                      " can't be read: ", Printable(DescribeFailure(answers.status()).message)));
    return bounds;
  }
  for (size_t i = 0; i < asked.size(); ++i) {
    const client::OffsetAnswer& start = (*answers)[2 * i];
    const client::OffsetAnswer& end = (*answers)[2 * i + 1];
    if (start.status.ok() && end.status.ok()) bounds[asked[i]] = {start.offset, end.offset};
  }
  return bounds;
}

absl::StatusOr<std::vector<Offset>> ResolveAll(client::Admin* admin, const std::string& topic,
                                               const std::vector<PartitionIndex>& partitions,
                                               const std::vector<PartitionBounds>& bounds,
                                               const OffsetPoint& point) {
  std::vector<std::optional<Offset>> by_time(partitions.size());
  if (point.kind == OffsetPoint::Kind::kTime) {
    std::vector<client::OffsetQuery> queries;
    for (PartitionIndex partition : partitions) {
      queries.push_back(
          {{topic, partition}, client::StartPosition::AtTime(TimestampMs(point.value))});
    }
    auto answers = admin->ListOffsets(queries, client::IsolationLevel::kReadUncommitted);
    if (!answers.ok()) return answers.status();
    for (size_t i = 0; i < partitions.size(); ++i) {
      CATAMARAN_RETURN_IF_ERROR((*answers)[i].status);
      if ((*answers)[i].offset >= Offset(0)) by_time[i] = (*answers)[i].offset;
    }
  }
  std::vector<Offset> offsets;
  for (size_t i = 0; i < partitions.size(); ++i) {
    offsets.push_back(ResolvePoint(point, bounds[i], by_time[i]));
  }
  return offsets;
}

absl::StatusOr<std::vector<Located>> Locate(client::Admin* admin,
                                            const client::TopicDescription& topic,
                                            const std::vector<int32_t>& partitions,
                                            const OffsetPoint& point,
                                            client::IsolationLevel isolation) {
  CATAMARAN_ASSIGN_OR_RETURN(const auto selected, SelectPartitions(topic, partitions));
  CATAMARAN_ASSIGN_OR_RETURN(const auto bounds,
                             LookUpBounds(admin, topic.name, selected, isolation));
  CATAMARAN_ASSIGN_OR_RETURN(const auto offsets,
                             ResolveAll(admin, topic.name, selected, bounds, point));
  std::vector<Located> located;
  for (size_t i = 0; i < selected.size(); ++i)
    located.push_back({selected[i], bounds[i], offsets[i]});
  return located;
}

}  // namespace catamaran::cli
