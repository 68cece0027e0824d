#include "broker/config/config.h"

#include <cstdlib>
#include <fstream>
#include <iterator>
#include <set>
#include <sstream>
#include <string>

#include "base/error.h"
#include "broker/config/config_keys.h"
#include "gtest/gtest.h"
#include "tests/broker/docs_file.h"

namespace catamaran::broker {
namespace {

ConfigSources File(std::string text) {
  ConfigSources sources;
  sources.file_name = "broker.toml";
  sources.file_text = std::move(text);
  return sources;
}

std::string MessageOf(const absl::StatusOr<LoadedConfig>& loaded) {
  EXPECT_EQ(ReasonOf(loaded.status()), Reason::kInvalidConfig) << loaded.status();
  return std::string(loaded.status().message());
}

const LoadedConfig::Value& ValueOf(const LoadedConfig& loaded, const std::string& key) {
  static const LoadedConfig::Value none;
  for (const LoadedConfig::Value& value : loaded.values) {
    if (value.key == key) return value;
  }
  ADD_FAILURE() << key;
  return none;
}

TEST(Config, DefaultsAreValid) {
  absl::StatusOr<LoadedConfig> loaded = LoadConfig({});
  ASSERT_TRUE(loaded.ok()) << loaded.status();
  EXPECT_EQ(loaded->config.listen_client, "127.0.0.1:7400");
  EXPECT_EQ(loaded->config.listen_http, "127.0.0.1:7401");
  EXPECT_EQ(loaded->config.request_bytes, 16 << 20);
  EXPECT_EQ(loaded->config.shutdown_timeout_ms, 30'000);
  EXPECT_TRUE(loaded->config.reflection);
  for (const LoadedConfig::Value& value : loaded->values) EXPECT_EQ(value.origin, "default");
}

TEST(Config, TheTableIsSound) {
  std::set<std::string> names;
  std::set<std::string> variables;
  for (const ConfigKey& key : ConfigKeys()) {
    EXPECT_TRUE(names.insert(FullName(key)).second);
    EXPECT_TRUE(variables.insert(EnvironmentName(FullName(key))).second);
    int members = (key.number != nullptr) + (key.text != nullptr) + (key.flag != nullptr);
    EXPECT_EQ(members, 1) << FullName(key);
    EXPECT_TRUE(ParseValue(key, key.default_value).ok()) << FullName(key);
    EXPECT_LE(key.min, key.max);
  }
}

TEST(Config, FlagsComeBeforeEnvironmentBeforeFile) {
  ConfigSources sources = File("[node]\nid = 3\nrack = \"file\"\n[log]\nlevel = \"debug\"\n");
  sources.environment = {{"CATAMARAN_NODE_ID", "4"}, {"CATAMARAN_NODE_RACK", "env"}, {"PATH", "/"}};
  sources.flags = {{"node.id", "5"}};
  absl::StatusOr<LoadedConfig> loaded = LoadConfig(sources);
  ASSERT_TRUE(loaded.ok()) << loaded.status();
  EXPECT_EQ(loaded->config.node_id, 5);
  EXPECT_EQ(loaded->config.node_rack, "env");
  EXPECT_EQ(loaded->config.log_level, "debug");
  EXPECT_EQ(ValueOf(*loaded, "node.id").origin, "flag --node.id");
  EXPECT_EQ(ValueOf(*loaded, "node.rack").origin, "environment CATAMARAN_NODE_RACK");
  EXPECT_EQ(ValueOf(*loaded, "log.level").origin, "file broker.toml:5");
  sources.environment = {{"CATAMARAN_NODE_RACK", "Z\xfcrich"}};
  EXPECT_NE(MessageOf(LoadConfig(sources)).find("UTF-8"), std::string::npos);
}

TEST(Config, AnUnknownKeyNamesTheNearestAndItsPlace) {
  std::string message = MessageOf(LoadConfig(File("[limits]\n\nrequest_byte = 1\n")));
  EXPECT_NE(message.find("limits.request_bytes"), std::string::npos) << message;
  EXPECT_NE(message.find("broker.toml:3"), std::string::npos) << message;

  ConfigSources sources;
  sources.environment = {{"CATAMARAN_LISTEN_CLIEN", "x"}};
  message = MessageOf(LoadConfig(sources));
  EXPECT_NE(message.find("listen.client"), std::string::npos) << message;

  sources = {};
  sources.flags = {{"node.di", "1"}};
  message = MessageOf(LoadConfig(sources));
  EXPECT_NE(message.find("'node.id'"), std::string::npos) << message;
}

TEST(Config, AnUnknownKeyThatIsNearNoneNamesThoseOfItsSection) {
  ConfigSources sources;
  sources.flags = {{"storage.port", "1"}};
  const std::string message = MessageOf(LoadConfig(sources));
  EXPECT_NE(message.find("[storage] are free_bytes_reserve, scrub_bytes_per_second"),
            std::string::npos)
      << message;
}

// A service "catamaran-http" gives these to every container of its namespace.
TEST(Config, VariablesThatKubernetesMakesAreLeftAlone) {
  ConfigSources sources;
  sources.environment = {{"CATAMARAN_HTTP_PORT", "tcp://10.0.0.1:7401"},
                         {"CATAMARAN_HTTP_PORT_7401_TCP", "tcp://10.0.0.1:7401"},
                         {"CATAMARAN_HTTP_PORT_7401_TCP_ADDR", "10.0.0.1"},
                         {"CATAMARAN_HTTP_PORT_7401_TCP_PORT", "7401"},
                         {"CATAMARAN_HTTP_PORT_7401_TCP_PROTO", "tcp"},
                         {"CATAMARAN_HTTP_SERVICE_HOST", "10.0.0.1"},
                         {"CATAMARAN_HTTP_SERVICE_PORT", "7401"},
                         {"CATAMARAN_HTTP_SERVICE_PORT_METRICS", "7401"},
                         {"CATAMARAN_LISTEN_PORT", "udp://10.0.0.1:53"},
                         {"CATAMARAN_LISTEN_PORT_53_UDP", "udp://10.0.0.1:53"}};
  EXPECT_TRUE(LoadConfig(sources).ok()) << LoadConfig(sources).status();
  for (const auto& [variable, text] :
       std::map<std::string, std::string>{{"CATAMARAN_HTTP_PORT", "7401"},
                                          {"CATAMARAN_LISTEN_PORT_TCP", "x"},
                                          {"CATAMARAN_LISTEN_TCP", "x"}}) {
    sources.environment = {{variable, text}};
    MessageOf(LoadConfig(sources));
  }
}

TEST(Config, NobodyConnectsToAWildcard) {
  for (const char* host : {"0.0.0.0", "[::]", "[0:0::0]", "[::ffff:0.0.0.0]", "0"}) {
    for (const char* key : {"advertised.client", "advertised.peer", "advertised.replication",
                            "cluster.seeds", "cluster.founders"}) {
      const std::string prefix = key == std::string("cluster.founders") ? "1@" : "";
      ConfigSources sources;
      sources.flags = {{key, prefix + host + ":7400"}};
      const std::string message = MessageOf(LoadConfig(sources));
      EXPECT_NE(message.find("wildcard address"), std::string::npos) << message;
      EXPECT_NE(message.find(key), std::string::npos) << message;
    }
  }
  ConfigSources sources;
  sources.flags = {{"listen.client", "0.0.0.0:7400"},
                   {"advertised.client", "10.0.0.0:7400"},
                   {"security.profile", "open"}};
  EXPECT_TRUE(LoadConfig(sources).ok());
}

TEST(Config, APathThatOnlyAShellUnderstandsIsRefused) {
  for (const char* path : {"~/data", "~", "~ada/data", "$HOME/data", "${HOME}/data"}) {
    ConfigSources flag;
    flag.flags = {{"data.directory", path}};
    ConfigSources variable;
    variable.environment = {{"CATAMARAN_DATA_DIRECTORY", path}};
    for (const ConfigSources& sources :
         {flag, variable, File(std::string("[data]\ndirectory = \"") + path + "\"\n")}) {
      const std::string message = MessageOf(LoadConfig(sources));
      EXPECT_NE(message.find("Use the full path"), std::string::npos) << message;
    }
  }
  EXPECT_TRUE(LoadConfig(File("[data]\ndirectory = \"./~/data\"\n")).ok());
}

// Clients share the prefix: CATAMARAN_BROKERS is theirs.
TEST(Config, VariablesOfOthersAreLeftAlone) {
  ConfigSources sources;
  sources.environment = {{"CATAMARAN_BROKERS", "x"}, {"CATAMARAN_SIM_SECONDS", "3"}};
  EXPECT_TRUE(LoadConfig(sources).ok());
}

TEST(Config, RefusesWrongValues) {
  for (const char* text : {"[node]\nid = -1\n",
                           "[node]\nid = \"one\"\n",
                           "[node]\nid = 2147483648\n",
                           "[limits]\nrequest_bytes = 5\n",
                           "[limits]\nrequest_bytes = \"16MiBs\"\n",
                           "[limits]\nrequest_bytes = 1.5\n",
                           "[limits]\nrequest_bytes = \"9999999999999GiB\"\n",
                           "[log]\nlevel = \"loud\"\n",
                           "[listen]\nclient = \"7400\"\n",
                           "[listen]\nclient = \"a:b\"\n",
                           "[listen]\nclient = \"a:65536\"\n",
                           "[cluster]\nid = \"x\"\n",
                           "[data]\ndirectory = \"\"\n",
                           "[rpc]\nreflection = \"maybe\"\n",
                           "[node]\nid = [1]\n",
                           "[node]\nid = 1\nid = 2\n",
                           "[shutdown]\ntimeout_ms = \"5\"\n",
                           "node",
                           "[topic]\n\"retention.ms\" = \"long\"\n",
                           "[topic]\n\"compression.type\" = \"zip\"\n",
                           "[topic]\nretention = 5\n",
                           "[node]\nrack = 2020-01-01\n",
                           "[limits]\ninflight_bytes = \"1MiB\"\n",
                           "[listen]\nhttp = \"127.0.0.1:7400\"\n",
                           "[listen]\npeer = \"127.0.0.1:7400\"\n",
                           "[listen]\nhttp = \"127.0.0.1:7402\"\n",
                           "[cluster]\nfounders = \"1@a:1,2@a:1\"\n"}) {
    MessageOf(LoadConfig(File(text)));
  }
  EXPECT_NE(MessageOf(LoadConfig(File("[log]\nlevel = \"loud\"\n"))).find("broker.toml:2"),
            std::string::npos);
}

TEST(Config, UnitsAreUnderstood) {
  absl::StatusOr<LoadedConfig> loaded =
      LoadConfig(File("[limits]\nrequest_bytes = \"32 MiB\"\n[shutdown]\ntimeout_ms = \"2min\"\n"));
  ASSERT_TRUE(loaded.ok()) << loaded.status();
  EXPECT_EQ(loaded->config.request_bytes, 32 << 20);
  EXPECT_EQ(loaded->config.shutdown_timeout_ms, 120'000);
  EXPECT_EQ(ValueOf(*loaded, "limits.request_bytes").note, "32 MiB");
}

absl::StatusOr<LoadedConfig> LoadFlags(const std::map<std::string, std::string>& flags) {
  ConfigSources sources;
  sources.flags.assign(flags.begin(), flags.end());
  return LoadConfig(sources);
}

TEST(Config, UnitsAreThoseOfTheCommandLine) {
  const auto loaded = LoadFlags({{"quorum.dead_after_ms", "1d"},
                                 {"shutdown.timeout_ms", "2m"},
                                 {"limits.request_bytes", "20MB"},
                                 {"audit.file_bytes", "1TiB"},
                                 {"topic.retention.ms", "7d"},
                                 {"topic.retention.bytes", "2 GB"},
                                 {"topic.segment.bytes", "16m"},
                                 {"topic.flush.ms", "500"}});
  ASSERT_TRUE(loaded.ok()) << loaded.status();
  EXPECT_EQ(loaded->config.quorum_dead_after_ms, 86'400'000);
  EXPECT_EQ(loaded->config.shutdown_timeout_ms, 120'000);
  EXPECT_EQ(loaded->config.request_bytes, 20'000'000);
  EXPECT_EQ(ValueOf(*loaded, "audit.file_bytes").text, "1099511627776");
  EXPECT_EQ(loaded->config.topic_defaults,
            (std::map<std::string, std::string>{{"retention.ms", "604800000"},
                                                {"retention.bytes", "2000000000"},
                                                {"segment.bytes", "16777216"},
                                                {"flush.ms", "500"}}));
  EXPECT_EQ(ValueOf(*loaded, "topic.retention.ms").note, "7d");
  for (const char* text : {"7GB", "1M", "1.5d", "-1d", "d", "1h30m", "999999999999999d"}) {
    EXPECT_NE(MessageOf(LoadFlags({{"topic.retention.ms", text}})).find("ms, s, m, h, d"),
              std::string::npos)
        << text;
  }
  for (const char* key : {"topic.retention.bytes", "topic.flush.messages", "node.id"}) {
    EXPECT_FALSE(LoadFlags({{key, "7d"}}).ok()) << key;
  }
}

TEST(Config, TwoListenersCantShareAPort) {
  EXPECT_EQ(MessageOf(LoadFlags({{"listen.kafka", "0.0.0.0:7402"}})),
            "'listen.kafka' and 'listen.peer' (by default listen.client's port plus 2) both have "
            "port 7402. Use different ports.");
  using Flags = std::map<std::string, std::string>;
  for (const Flags& flags :
       {Flags{{"listen.peer", "0.0.0.0:7400"}}, Flags{{"listen.peer", "localhost:7401"}},
        Flags{{"listen.http", "[::]:7403"}}, Flags{{"listen.http", "127.0.0.1:7400"}},
        Flags{{"listeners.a.protocol", "grpc"}, {"listeners.a.listen", "127.0.0.1:7402"}}}) {
    EXPECT_NE(MessageOf(LoadFlags(flags)).find("both have port"), std::string::npos);
  }
  EXPECT_TRUE(LoadFlags({{"listen.peer", "127.0.0.2:7400"}}).ok());
  EXPECT_TRUE(LoadFlags({{"listen.client", "127.0.0.1:0"}, {"listen.http", "127.0.0.1:0"}}).ok());
}

TEST(Config, TopicDefaultsComeFromEverySource) {
  ConfigSources sources = File("[topic]\nretention.ms = 5\n\"segment.bytes\" = 65536\n");
  sources.environment = {{"CATAMARAN_TOPIC_RETENTION_MS", "6"}};
  sources.flags = {{"topic.durability", "async"}};
  absl::StatusOr<LoadedConfig> loaded = LoadConfig(sources);
  ASSERT_TRUE(loaded.ok()) << loaded.status();
  EXPECT_EQ(loaded->config.topic_defaults,
            (std::map<std::string, std::string>{
                {"durability", "async"}, {"retention.ms", "6"}, {"segment.bytes", "65536"}}));
}

// What --print-config prints is itself a configuration with the same values.
TEST(Config, PrintedConfigurationReadsBack) {
  ConfigSources sources;
  sources.flags = {
      {"node.rack", "a \"b\" \\c"}, {"topic.retention.ms", "7"}, {"limits.calls", "12"}};
  absl::StatusOr<LoadedConfig> first = LoadConfig(sources);
  ASSERT_TRUE(first.ok()) << first.status();
  std::string printed = PrintConfig(*first);
  EXPECT_NE(printed.find("calls = 12  # flag --limits.calls"), std::string::npos) << printed;
  absl::StatusOr<LoadedConfig> second = LoadConfig(File(printed));
  ASSERT_TRUE(second.ok()) << second.status() << "\n" << printed;
  ASSERT_EQ(first->values.size(), second->values.size());
  for (size_t i = 0; i < first->values.size(); ++i) {
    EXPECT_EQ(first->values[i].key, second->values[i].key);
    EXPECT_EQ(first->values[i].text, second->values[i].text);
  }
}

TEST(Config, HostPorts) {
  EXPECT_EQ(JoinHostPort(*ParseHostPort("[::1]:5")), "[::1]:5");
  EXPECT_EQ(ParseHostPort("example.org:0")->host, "example.org");
  for (const char* text : {"", ":5", "a", "::1:5", "[::1]", "a:-1", "a b:5", "a:5x"}) {
    EXPECT_FALSE(ParseHostPort(text).ok()) << text;
  }
}

TEST(Config, OnlyAmazonGetsThePodsWebIdentityByDefault) {
  const auto load = [](const std::string& keys) {
    ConfigSources sources = File("[tier]\nregion = 'eu'\n" + keys);
    sources.environment = {{"AWS_ROLE_ARN", "role"}, {"AWS_WEB_IDENTITY_TOKEN_FILE", "token"}};
    const absl::StatusOr<LoadedConfig> loaded = LoadConfig(sources);
    return loaded.ok() ? loaded->config.tier_role + "," + loaded->config.tier_token_file
                       : "refused";
  };
  EXPECT_EQ(load("url = 's3://logs'"), "role,token");
  EXPECT_EQ(load("url = 's3://logs'\nrole = 'own'"), "own,token");
  EXPECT_EQ(load("url = 's3://logs'\nkeys_file = 'keys'"), ",");
  EXPECT_EQ(load("url = 'https://a.example/logs'\nsts_url = 'https://a.example'"), "refused");
}

TEST(Config, HelpNamesEveryKeyAndFriendlyFlagsExist) {
  std::string help = HelpText();
  for (const ConfigKey& key : ConfigKeys()) {
    EXPECT_NE(help.find(FullName(key)), std::string::npos) << FullName(key);
  }
  for (const char* flag : {"data", "node-id", "listen", "http", "advertise", "rack", "cluster-id",
                           "log-level", "log-format"}) {
    EXPECT_NE(FindKey(KeyOfFriendlyFlag(flag)), nullptr) << flag;
    EXPECT_NE(help.find(std::string("--") + flag + "="), std::string::npos) << flag;
  }
  EXPECT_EQ(KeyOfFriendlyFlag("nothing"), "");
}

// deploy/catamaran/broker.toml; with every # before a key taken away it is what holds without it,
// except that it listens for Kafka clients.
TEST(Config, TheSampleIsUpToDateAndTrue) {
  const std::string path = "deploy/catamaran/broker.toml";
  if (std::getenv("CATAMARAN_UPDATE_DOCS") != nullptr) {
    std::ofstream(path, std::ios::binary) << SampleConfig();
  }
  std::ifstream in(path, std::ios::binary);
  const std::string written{std::istreambuf_iterator<char>(in), {}};
  EXPECT_EQ(written, SampleConfig()) << path << " is behind the code; CATAMARAN_UPDATE_DOCS=1 "
                                     << "writes it anew";
  std::string active;
  size_t keys = 0;
  std::istringstream lines(written);
  for (std::string line; std::getline(lines, line);) {
    const bool is_key = line.size() > 1 && line[0] == '#' && line[1] != ' ';
    keys += is_key ? 1 : 0;
    active += (is_key ? line.substr(1) : line) + "\n";
  }
  EXPECT_GT(keys, ConfigKeys().size());
  const absl::StatusOr<LoadedConfig> sample = LoadConfig(File(active));
  ASSERT_TRUE(sample.ok()) << sample.status();
  const absl::StatusOr<LoadedConfig> defaults =
      LoadConfig(File("[listen]\nkafka = \"127.0.0.1:9092\"\nconsole = \"127.0.0.1:7404\"\n"));
  for (size_t i = 0; i < ConfigKeys().size(); ++i) {
    EXPECT_EQ(sample->values[i].text, defaults->values[i].text) << defaults->values[i].key;
  }
}

TEST(Config, TheReferenceIsUpToDate) {
  ExpectGenerated("docs/configuration.md", ConfigReference());
}

}  // namespace
}  // namespace catamaran::broker
