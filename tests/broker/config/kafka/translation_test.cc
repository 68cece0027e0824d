#include "broker/config/kafka/translation.h"

#include "broker/config/kafka/setting_names.h"
#include "gmock/gmock.h"
#include "metadata/image/dynamic_config.h"
#include "tests/broker/config/kafka/translated.h"

namespace catamaran::broker {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

// ---- retention ----

TEST(KafkaRetention, HasKafkasPrecedenceInBothFiles) {
  for (const auto& [text, ms] : std::vector<std::pair<std::string, std::string>>{
           {"broker.id=1", "604800000"},
           {"log.retention.hours=2", "7200000"},
           {"log.retention.hours = +002 \t", "7200000"},
           {"log.retention.hours=-1", "-1"},
           {"log.retention.minutes=-5", "-1"},
           {"log.retention.hours=2147483647", "7730941129200000"},
           {"log.retention.hours=9223372036854775807", "9223372036854000000"},
           {"log.retention.minutes=3\nlog.retention.hours=-1", "180000"},
           {"log.retention.hours=1\nlog.retention.ms=-1\nlog.retention.minutes=3", "-1"},
           {"log.retention.hours=1\nlog.retention.hours=-1", "-1"}}) {
    const Translated result(text);
    EXPECT_EQ(result.setting("topic.retention.ms"), ms) << text;
    EXPECT_EQ(result.config().topic_defaults["retention.ms"], ms) << text;
  }
}

TEST(KafkaRetention, KeepsBytesPolicyAndOffsets) {
  const Translated result(
      "log.retention.bytes=5000000000\nlog.cleanup.policy=compact , delete\nlog.roll.hours=1\n"
      "offsets.retention.minutes=43200\nlog.cleaner.delete.retention.ms=7\n"
      "log.cleaner.min.compaction.lag.ms=8");
  const std::map<std::string, std::string> expected = {
      {"cleanup.policy", "compact,delete"}, {"delete.retention.ms", "7"},
      {"min.compaction.lag.ms", "8"},       {"retention.bytes", "5000000000"},
      {"retention.ms", "604800000"},        {"segment.ms", "3600000"}};
  EXPECT_EQ(result.config().topic_defaults, expected);
  EXPECT_EQ(result.config().groups_offsets_retention_ms, 2'592'000'000);
  EXPECT_EQ(result.setting("groups.offsets_retention_ms"), "2592000000");
  EXPECT_EQ(Translated("log.cleanup.policy=").setting("topic.cleanup.policy"), "\"\"");

  const Translated longest("offsets.retention.minutes=2147483647");
  EXPECT_EQ(longest.setting("groups.offsets_retention_ms"), "315360000000");
  EXPECT_EQ(longest.of("offsets.retention.minutes").fate, KeyFate::kNoEqual);
}

TEST(KafkaRetention, CompactsNothingIfKafkaHadNoCleaner) {
  EXPECT_EQ(Translated("log.cleaner.enable=False\nlog.cleaner.min.compaction.lag.ms=1\n"
                       "log.cleaner.max.compaction.lag.ms=2")
                .setting("topic.min.compaction.lag.ms"),
            Cat(INT64_MAX));
}

TEST(KafkaRetention, DeletesNothingFromCompactedTopicsIfKafkaHadNoCleaner) {
  for (const char* policy : {"compact,delete", "delete, compact", "compact"}) {
    const Translated result(Cat("log.cleaner.enable=false\nlog.cleanup.policy=", policy));
    EXPECT_EQ(result.setting("topic.cleanup.policy"), "\"compact\"") << policy;
    EXPECT_EQ(result.config().topic_defaults["cleanup.policy"], "compact") << policy;
  }
  const Translated usual("log.cleaner.enable=false");
  EXPECT_EQ(usual.setting("topic.cleanup.policy"), "\"delete\"");
  EXPECT_THAT(usual.report(), HasSubstr("compact,delete begin to expire"));
  EXPECT_TRUE(
      Translated("log.cleaner.enable=false\nlog.cleanup.policy=Compact,delete").has_failed());
}

TEST(KafkaRetention, FailsRatherThanGuess) {
  for (const char* line :
       {"log.retention.hours=",
        "log.retention.hours=0",
        "log.retention.hours=-1 # for ever",
        "log.retention.hours=\"-1\"",
        "log.retention.ms=6.048e+08",
        "log.retention.ms=30d",
        "log.retention.ms=${AGE}\nlog.retention.hours=1",
        "log.retention.ms=99999999999999999999",
        "log.retention.bytes=1GB",
        "log.cleanup.policy=[compact]",
        "log.cleaner.enable=no",
        "offsets.retention.minutes=-1",
        "log.roll.ms=-1",
        "log.retention.days=30",
        "retention.ms=-1",
        "LOG.RETENTION.HOURS=-1",
        "KAFKA_LOG_RETENTION_HOURS=-1",
        "- log.retention.hours=-1",
        "\"log.retention.ms\": -1",
        "log.cleanup.polcy=compact",
        "num.io.threads=8\\\nlog.retention.hours=-1",
        "${MORE}",
        "{% if forever %}",
        "process.roles=controller",
        "log.cleaner.min.compaction.lag.ms=2\nlog.cleaner.max.compaction.lag.ms=1"}) {
    const Translated result(Cat("broker.id=1\n", line));
    EXPECT_TRUE(result.has_failed()) << line;
    EXPECT_EQ(result.cluster_yaml, "") << line;
    EXPECT_THAT(result.report(), HasSubstr("Errors:\n")) << line;
  }
  EXPECT_TRUE(Translated("").has_failed());
  EXPECT_FALSE(Translated("broker.id=1\nretention.ms=-1", {"retention.ms"}).has_failed());
}

TEST(KafkaRetention, AFileWithoutItGetsKafkasWeekAndSaysSo) {
  const Translated result("broker.id=1");
  EXPECT_EQ(result.setting("groups.offsets_retention_ms"), "604800000");
  EXPECT_EQ(result.config().groups_offsets_retention_ms, 604'800'000);
  EXPECT_THAT(result.report(), HasSubstr("--override log.retention.ms=-1"));
  EXPECT_THAT(result.report(), HasSubstr("remove groups.offsets_retention_ms"));
}

// ---- the safer defaults ----

TEST(KafkaTranslation, NamesTheLineThatOpensABrokerAndDoesNotWriteIt) {
  const std::string logins =
      "listeners=SASL_SSL://:9092\nsasl.enabled.mechanisms=PLAIN\n"
      "security.inter.broker.protocol=SASL_SSL\n";
  for (const auto& [text, is_open] : std::vector<std::pair<std::string, bool>>{
           {"listeners=PLAINTEXT://:9092", true},
           {"listeners=PLAINTEXT://127.0.0.1:9092", false},
           {logins, true},
           {logins + "authorizer.class.name=kafka.security.authorizer.AclAuthorizer", false}}) {
    const Translated result(text);
    EXPECT_FALSE(result.has_failed()) << result.report();
    EXPECT_EQ(result.is_open, is_open) << text;
    EXPECT_EQ(result.report().find("security.profile=open") != std::string::npos, is_open) << text;
    EXPECT_THAT(result.broker_toml, Not(HasSubstr("profile")));
  }
  EXPECT_EQ(Translated(logins).config().security_permissions, "off") << "Kafka has no ACLs";
}

// ---- the report ----

TEST(KafkaTranslation, SaysOfEachLineWhatBecomesOfIt) {
  const Translated result(
      "num.partitions=2\nnum.partitions=3\nzookeeper.connect=a:1\nlog.dirs=/a,/b\nnum.partition=1\n"
      "confluent.tier.feature=true\nlistener.name.a.max.connections=5");
  const KeyFate fates[] = {KeyFate::kNotNeeded, KeyFate::kTaken,   KeyFate::kNotNeeded,
                           KeyFate::kNoEqual,   KeyFate::kUnknown, KeyFate::kNoEqual,
                           KeyFate::kNoEqual};
  ASSERT_EQ(result.outcomes.size(), std::size(fates));
  for (size_t i = 0; i < std::size(fates); ++i) EXPECT_EQ(result.outcomes[i].fate, fates[i]) << i;
  for (const char* part : {"num.partitions (line 1): Line 2 replaces it.",
                           "(line 2): As the cluster's cluster.default_partitions=3.",
                           "(line 5): Kafka has no such key. Did you mean num.partitions?",
                           "(line 6): Tiered storage has no plugins."}) {
    EXPECT_THAT(result.report(), HasSubstr(part));
  }
}

TEST(KafkaTranslation, TakesEverySettingThatAdminClientsSee) {
  for (const auto& [own, kafka] : kBrokerSettingNames) {
    const metadata::ConfigDefinition& definition = *metadata::FindClusterSetting(own);
    const Translated result(Cat(kafka, "=", definition.default_value));
    EXPECT_EQ(result.of(kafka).fate, definition.has_effect ? KeyFate::kTaken : KeyFate::kNotNeeded);
    EXPECT_EQ(result.setting(own) != "none", definition.has_effect) << kafka;
  }
}

TEST(KafkaTranslation, TakesTheBrokersOwnKeys) {
  const Translated result(
      "broker.id=7\nbroker.rack=a\"\\\\\\u00e4\nauto.create.topics.enable=FALSE\n"
      "max.connections.per.ip=2147483647\nleader.imbalance.check.interval.seconds=5\n"
      "delete.topic.enable=false");
  const BrokerConfig config = result.config();
  EXPECT_EQ(config.node_id, 7);
  EXPECT_EQ(config.node_rack, "a\"\\\xC3\xA4");
  EXPECT_FALSE(config.kafka_auto_create_topics);
  EXPECT_EQ(config.connections_per_address, 1'000'000);
  EXPECT_EQ(result.setting("cluster.leader_rebalance_interval_ms"), "5000");
  EXPECT_EQ(result.setting("delete.topic.enable"), "false");
  EXPECT_EQ(Translated("broker.rack=007").config().node_rack, "007");
  EXPECT_TRUE(Translated("broker.rack=a\\n[tls]").has_failed());
}

TEST(KafkaTranslation, ReportsSessionsThatAreTooLong) {
  constexpr char kKey[] = "group.max.session.timeout.ms";
  EXPECT_EQ(Translated(Cat(kKey, "=1800000")).of(kKey).fate, KeyFate::kNotNeeded);
  EXPECT_EQ(Translated(Cat(kKey, "=1800001")).of(kKey).fate, KeyFate::kNoEqual);
}

TEST(KafkaTranslation, KeepsTheTimestampsOfOlderVersions) {
  constexpr char kAhead[] = "topic.message.timestamp.after.max.ms";
  EXPECT_EQ(Translated("node.id=1").setting(kAhead), "none");
  EXPECT_EQ(Translated("zookeeper.connect=a:1").setting(kAhead), Cat(INT64_MAX));
  const Translated both(
      "log.message.timestamp.difference.max.ms=5\nlog.message.timestamp.after.max.ms=6");
  EXPECT_EQ(both.setting(kAhead), "6");
  EXPECT_EQ(both.setting("topic.message.timestamp.before.max.ms"), "5");
}

TEST(KafkaTranslation, NamesThePlaceholdersThatItNeeds) {
  const Translated result("node.id=${ID}\nlisteners=PLAINTEXT://{{ ip }}:1\nlog.dirs=${DIR}");
  EXPECT_THAT(result.of("node.id").text, HasSubstr("placeholder ${ID}."));
  EXPECT_THAT(result.of("listeners").text, HasSubstr("placeholder {{ ip }}."));
  EXPECT_EQ(result.of("log.dirs").fate, KeyFate::kNoEqual);
  EXPECT_TRUE(result.has_failed());
}

TEST(KafkaTranslation, ShowsNoSecret) {
  for (const char* lines :
       {"ssl.key.password=hidden", "vendor.token=hidden", "hidden", "hidden.word", "hidden+/A==",
        "listener.name.a.plain.sasl.jaas.config=Module required\n user_hidden=\"hidden\";",
        "broker.rack=a\\\nssl.key.password=hidden", "compression.type=lz4 a.b = hidden",
        "super.users=User:a;\\\nssl.key.password=hidden\nauthorizer.class.name=a",
        "node.id=${ID:-hidden}", "num.partitions=hidden", "listeners=SSL://a:hidden@b:1",
        "listeners=SASL_SSL://:1\nsasl.enabled.mechanisms=OAUTHBEARER\n"
        "sasl.oauthbearer.expected.issuer=https://a\nsasl.oauthbearer.expected.audience=b\n"
        "sasl.oauthbearer.jwks.endpoint.url=https://u:hidden@a/keys"}) {
    const Translated result(Cat("broker.id=1\n", lines));
    EXPECT_THAT(result.report() + result.broker_toml + result.cluster_yaml,
                Not(HasSubstr("hidden")));
  }
}

TEST(KafkaTranslation, KeepsTheOverrideOfAnIgnoredKey) {
  std::vector<Property> properties =
      *ReadProperties("log.retention.ms=1d\nauthorizer.class.name=${A}");
  properties.push_back({"log.retention.ms", "-1"});
  properties.push_back({"authorizer.class.name", "a"});
  const Translation result =
      TranslateProperties(properties, {"log.retention.ms", "authorizer.class.name"});
  EXPECT_THAT(result.cluster_yaml, HasSubstr("topic.retention.ms: -1\n"));
  EXPECT_THAT(result.broker_toml, HasSubstr("permissions = \"enforce\""));
}

TEST(KafkaTranslation, DoesntSayThatTheFileLacksAnIgnoredKey) {
  constexpr char kText[] =
      "log.retention.ms=1\nnode.id=1\nlisteners=SSL://"
      ":1\nauthorizer.class.name=a\nsuper.users=User:a";
  const std::string report =
      Translated(kText, {"log.retention.ms", "node.id", "listeners", "authorizer.class.name"})
          .report();
  EXPECT_THAT(report, HasSubstr("--ignore leaves out the file's age for records, so they stay"));
  EXPECT_THAT(report, Not(HasSubstr("The file has no")));
  EXPECT_THAT(Translated("node.id=1").report(), HasSubstr("The file has no age for records"));
}

TEST(KafkaTranslation, RefusesRetentionAndRightsAfterAByteOrderMark) {
  const std::string mark = "\xEF\xBB\xBF";
  for (const char* line :
       {"log.retention.hours=1", "log.cleanup.policy=delete", "log.retention.bytes=1",
        "offsets.retention.minutes=1", "super.users=User:a", "allow.everyone.if.no.acl.found=false",
        "listeners=PLAINTEXT://:1", "# Kafka continues this line \\\nlog.retention.hours=1"}) {
    const std::string text =
        Cat(line, "\nauthorizer.class.name=kafka.security.authorizer.AclAuthorizer");
    EXPECT_TRUE(Translated(mark + text).has_failed()) << line;
    EXPECT_THAT(Translated(mark + text).report(), HasSubstr("byte order mark")) << line;
    EXPECT_FALSE(Translated(Cat(mark, "# first\n", text)).has_failed()) << line;
  }
  EXPECT_EQ(Translated(mark + "node.id=4").config().node_id, 4);
  EXPECT_EQ(
      Translated(mark + "log.retention.ms=1\nlog.retention.ms=2").setting("topic.retention.ms"),
      "2");
}

TEST(KafkaTranslation, RefusesASwallowedLineWithAnySeparator) {
  for (const char* separator : {"=", ":", ": ", " ", "\t", " : "}) {
    for (const char* start :
         {"broker.rack=r1\\\nssl.keystore.password", "broker.rack=r1\\\n  vendor.token",
          "broker.rack=r1\\\n# password", "broker.rack=r1\\\nlisteners",
          "log.dirs=/a\\\nauthorizer.class.name"}) {
      const Translated result(Cat(start, separator, "hidden"));
      EXPECT_TRUE(result.has_failed()) << start << separator;
      EXPECT_THAT(result.report(), HasSubstr("swallowed")) << start << separator;
      EXPECT_THAT(result.report(), Not(HasSubstr("hidden")));
    }
    // The value is read, overridden, or replaced.
    for (const char* key : {"broker.rack", "broker.id", "num.partitions"}) {
      EXPECT_TRUE(Translated(Cat(key, "=1\\\nlog.retention.minutes", separator,
                                 "5\nnode.id=1\nnum.partitions=1"))
                      .has_failed())
          << key << separator;
    }
  }
}

TEST(KafkaTranslation, TakesValuesThatContinueOnPurpose) {
  const Translated result(R"(listeners=PLAINTEXT://:1,\
      SSL://a.example:2
    zookeeper.connect=a.example:2181,\
      zookeeper.example:2181
    max.connections.per.ip.overrides=\
      a.example:10,\
      10.0.0.1:5
    authorizer.class.name=\
      kafka.security.authorizer.AclAuthorizer
    super.users=User:a;\n\
      User:b
    sasl.jaas.config=\
      org.example.Module required \
      ssl.protocol="TLS";)");
  EXPECT_EQ(result.config().listeners.size(), 2u);
  EXPECT_EQ(result.config().security_admins, "User:a;User:b");
}

TEST(KafkaTranslation, NamesALineBreakInAValue) {
  for (const char* text : {"broker.rack=a\\nb", "broker.rack=a\\rb", "broker.rack=a\\u007Fb",
                           "super.users=User:a\\nb\nauthorizer.class.name=a"}) {
    EXPECT_THAT(Translated(text).report(), HasSubstr("(line 1): Its value has a line break"))
        << text;
  }
}

// ---- listeners ----

constexpr char kCombinedNode[] =
    "node.id=2\ncontroller.listener.names=CONTROLLER\ninter.broker.listener.name=IN-SIDE\n"
    "listeners=IN-SIDE://10.0.0.2:9092, OUT://[::]:9094,CONTROLLER://10.1.0.2:9093\n"
    "advertised.listeners=OUT://b.example:19094,IN-SIDE://b:9092\n"
    "listener.security.protocol.map=CONTROLLER:PLAINTEXT,IN-SIDE:PLAINTEXT,OUT:PLAINTEXT\n";

TEST(KafkaListeners, KeepTheirAddressesAndTheVotersFoundTheCluster) {
  BrokerConfig config =
      Translated(Cat(kCombinedNode, "controller.quorum.voters=1@x:9093,2@y:9093,3@[::1]:9093"))
          .config();
  EXPECT_EQ(config.listeners.size(), 2u);
  EXPECT_EQ(config.listeners["in_side"].listen, "10.0.0.2:9092");
  EXPECT_EQ(config.listeners["out"].listen, "[::]:9094");
  EXPECT_EQ(config.listeners["out"].advertised, "b.example:19094");
  EXPECT_EQ(config.listen_peer, "10.1.0.2:7402");
  EXPECT_EQ(config.advertised_peer, "y:7402");
  EXPECT_EQ(config.listen_replication, "10.0.0.2:7403");
  EXPECT_EQ(config.advertised_replication, "b:7403");
  EXPECT_EQ(config.cluster_founders, "1@x:7402,2@y:7402,3@[::1]:7402");
  EXPECT_EQ(config.listen_client, "10.0.0.2:7400");
  EXPECT_EQ(config.advertised_client, "b:7400");
  EXPECT_EQ(config.tls_certificate, "");
}

TEST(KafkaListeners, AskForFoundersIfTheVotersCantBeThem) {
  for (const char* voters : {"8@x:1,9@y:1", "1@x:1,2@x:2", ""}) {
    const Translated result(Cat(kCombinedNode, "controller.quorum.voters=", voters));
    EXPECT_EQ(result.config().cluster_founders, "");
    EXPECT_THAT(result.report(), HasSubstr("Before the first start, set cluster.founders"));
  }
}

TEST(KafkaListeners, ComeFromOldKeysOrStayOnLoopback) {
  BrokerConfig old = Translated("port=9000\nadvertised.host.name=a").config();
  EXPECT_EQ(old.listeners["plaintext"].listen, "0.0.0.0:9000");
  EXPECT_EQ(old.listeners["plaintext"].advertised, "a:9000");
  BrokerConfig managed = Translated("num.partitions=1").config();
  EXPECT_EQ(managed.listeners["plaintext"].listen, "127.0.0.1:9092");
  EXPECT_EQ(managed.listen_peer, "127.0.0.1:7402");
}

TEST(KafkaListeners, FailIfKafkaGotThemFromElsewhere) {
  for (const char* text :
       {"advertised.listeners=SASL_SSL://b:9093", "advertised.listeners=PLAINTEXT://b:1,OUT://b:2",
        "advertised.listeners=SSL://b:1\nlisteners=PLAINTEXT://:2",
        "advertised.listeners=PLAINTEXT://b:1\nsasl.enabled.mechanisms=PLAIN",
        "port=1\nssl.keystore.location=/a",
        "host.name=a\nlistener.name.out.ssl.client.auth=required",
        "advertised.host.name=a\nauthorizer.class.name=a",
        "port=1\nprocess.roles=broker,controller",
        "port=1\nlistener.security.protocol.map=OUT:SSL"}) {
    EXPECT_TRUE(Translated(text).has_failed()) << text;
    EXPECT_THAT(Translated(text).report(), HasSubstr("Give Kafka's listeners with --override"))
        << text;
  }
  EXPECT_TRUE(Translated("port=1\nlisteners=SSL://:2", {"listeners"}).has_failed());
  const Translated usual(
      "advertised.listeners=PLAINTEXT://b:1\ncontroller.listener.names=C\n"
      "listener.security.protocol.map=C:PLAINTEXT,PLAINTEXT:PLAINTEXT,SSL:SSL");
  EXPECT_EQ(usual.config().listeners["plaintext"].listen, "0.0.0.0:9092");
}

TEST(KafkaListeners, FailIfTheirProtectionIsUnclear) {
  for (const char* text :
       {"listeners=OUT://:1", "listeners=", "listeners=:9092", "listeners=SSL://:1,SSL://:2",
        "listeners=A://:1\nlistener.security.protocol.map=A:TLS",
        "listeners=A://:1\nlistener.security.protocol.map=A:SSL,A:PLAINTEXT",
        "listeners=PLAINTEXT://:1\nlistener.security.protocol.map=${MAP}",
        "listeners=A-B://:1,A_B://:2\nlistener.security.protocol.map=A-B:SSL,A_B:PLAINTEXT",
        "listeners=SSL://:1\nssl.client.auth=true", "listeners=PLAINTEXT://:7400",
        "authorizer.class.name=${CLASS}", "max.connections.per.ip=0",
        "listeners=SSL://:1\nssl.client.auth=required\nauthorizer.class.name=a\n"
        "ssl.principal.mapping.rules=RULE:^CN=(.*)$/$1/"}) {
    EXPECT_TRUE(Translated(text).has_failed()) << text;
  }
}

// ---- security ----

// "TLS LOGIN MECHANISMS" of a listener A with that protocol.
std::string ProtectionOf(std::string_view protocol, std::string_view more) {
  const Translated result(
      Cat("listeners=A://:9092\nlistener.security.protocol.map=A:", protocol, "\n", more));
  BrokerConfig config = result.config();
  if (!config.listeners.contains("a")) {
    EXPECT_EQ(result.of("listeners").fate, KeyFate::kNoEqual);
    return "left out";
  }
  const BrokerConfig::Listener& listener = config.listeners["a"];
  return Cat(listener.tls, " ", listener.login, " ", listener.mechanisms);
}

TEST(KafkaSecurity, AdmitsNobodyWhomKafkaRefuses) {
  EXPECT_EQ(ProtectionOf("PLAINTEXT", "ssl.client.auth=required"), "off off ");
  EXPECT_EQ(ProtectionOf("SSL", ""), "required off ");
  EXPECT_EQ(ProtectionOf("SSL", "ssl.client.auth=requested"), "required optional certificate");
  EXPECT_EQ(ProtectionOf("ssl", "ssl.client.auth=none\nlistener.name.a.ssl.client.auth=REQUIRED"),
            "required required certificate");
  EXPECT_EQ(
      ProtectionOf("SASL_SSL", "sasl.enabled.mechanisms=GSSAPI,PLAIN\nssl.client.auth=required"),
      "required required plain");
  EXPECT_EQ(ProtectionOf("SASL_PLAINTEXT",
                         "sasl.enabled.mechanisms=PLAIN\n"
                         "listener.name.a.sasl.enabled.mechanisms=SCRAM-SHA-512"),
            "off required scram-sha-512");
  EXPECT_EQ(ProtectionOf("SASL_SSL", ""), "left out");  // Kerberos is Kafka's default
  EXPECT_EQ(ProtectionOf("SASL_SSL",
                         "sasl.enabled.mechanisms=PLAIN\nlistener.name.a.ssl.client.auth=required"),
            "left out");
}

TEST(KafkaSecurity, ClosesThePortsThatKafkaDoesntHave) {
  for (const char* text :
       {"listeners=SSL://:1", "listeners=PLAINTEXT://:1,SASL_SSL://:2", "authorizer.class.name=a",
        "controller.listener.names=C\nlistener.security.protocol.map=C:SSL,PLAINTEXT:PLAINTEXT"}) {
    const BrokerConfig config = Translated(text).config();
    EXPECT_EQ(config.tls_brokers, "required") << text;
    EXPECT_EQ(config.security_login, "required") << text;
    EXPECT_TRUE(config.security_metrics_login) << text;
  }
}

TEST(KafkaSecurity, EnforcesAclsAndKeepsOnlyRealSuperUsers) {
  constexpr char kUsers[] = "super.users=User:a; User:CN=b,O=c;User:*;Group:d;User:e,User:f\n";
  const Translated result(
      Cat(kUsers, "authorizer.class.name=kafka.security.authorizer.AclAuthorizer"));
  EXPECT_EQ(result.config().security_permissions, "enforce");
  EXPECT_EQ(result.config().security_admins, "User:a;User:CN=b,O=c");
  EXPECT_EQ(result.of("super.users").fate, KeyFate::kNoEqual);
  EXPECT_EQ(Translated(kUsers).config().security_permissions, "off");

  const Translated plugin(
      "authorizer.class.name=org.example.Ranger\nallow.everyone.if.no.acl.found=true");
  EXPECT_EQ(plugin.config().security_permissions, "enforce");
  EXPECT_EQ(plugin.setting("allow.everyone.if.no.acl.found"), "none");
}

TEST(KafkaSecurity, TakesAProviderOnlyIfAllListenersHaveIt) {
  constexpr char kTokens[] =
      "listeners=A://:1,B://:2\nlistener.security.protocol.map=A:SASL_SSL,B:SASL_SSL\n"
      "sasl.enabled.mechanisms=OAUTHBEARER\nsasl.oauthbearer.expected.issuer=https://a\n"
      "sasl.oauthbearer.expected.audience=x, y\nsasl.oauthbearer.jwks.endpoint.url=https://a/k\n";
  const BrokerConfig config = Translated(kTokens).config();
  EXPECT_EQ(Cat(config.oidc_issuer, " ", config.oidc_audience, " ", config.oidc_keys_url),
            "https://a x,y https://a/k");
  EXPECT_EQ(
      Translated(Cat(kTokens, "listener.name.b.oauthbearer.sasl.oauthbearer.expected.audience=z"))
          .config()
          .oidc_issuer,
      "");
}

TEST(KafkaSecurity, TakesNoProviderIfAPluginChecksTokens) {
  const auto issuer = [](const std::string& line) {
    return Translated(Cat("listeners=SASL_SSL://:1\nsasl.enabled.mechanisms=OAUTHBEARER\n"
                          "sasl.oauthbearer.expected.issuer=https://"
                          "a\nsasl.oauthbearer.expected.audience=x\n"
                          "sasl.oauthbearer.jwks.endpoint.url=https://a/k\n",
                          line))
        .config()
        .oidc_issuer;
  };
  constexpr char kPackage[] = "=org.apache.kafka.common.security.oauthbearer.";
  for (const char* prefix :
       {"", "listener.name.sasl_ssl.", "listener.name.sasl_ssl.oauthbearer."}) {
    const std::string handler = Cat(prefix, "sasl.server.callback.handler.class");
    const std::string validator = Cat(prefix, "sasl.oauthbearer.jwt.validator.class");
    EXPECT_EQ(issuer(handler + "=org.example.Strict"), "") << prefix;
    EXPECT_EQ(issuer(validator + "=org.example.Strict"), "") << prefix;
    EXPECT_EQ(issuer(handler + kPackage + "OAuthBearerValidatorCallbackHandler"), "https://a");
    EXPECT_EQ(issuer(validator + kPackage + "BrokerJwtValidator"), "https://a");
  }
}

TEST(KafkaSecurity, RefusesALimitOfNoConnections) {
  for (const char* entries : {"10.0.0.1:0", "a.example:5, b.example : 00", "[::1]:0,a:5", "a:-1"}) {
    EXPECT_TRUE(Translated(Cat("max.connections.per.ip.overrides=", entries)).has_failed())
        << entries;
  }
  for (const char* text : {"max.connections=0", "listener.name.plaintext.max.connections=0"}) {
    EXPECT_TRUE(Translated(text).has_failed()) << text;
  }
  const Translated limits("max.connections.per.ip.overrides=a:10,[::0]:+5\nmax.connections=10");
  EXPECT_FALSE(limits.has_failed()) << limits.report();
  EXPECT_EQ(limits.of("max.connections.per.ip.overrides").fate, KeyFate::kNoEqual);
}

TEST(KafkaSecurity, TakesPasswordsWithoutTlsOnlyWhereKafkaDid) {
  const auto has_key = [](std::string_view protocol, std::string_view mechanisms) {
    const Translated result(
        Cat("listeners=", protocol, "://:1\nsasl.enabled.mechanisms=", mechanisms));
    EXPECT_FALSE(result.has_failed()) << result.report();
    return result.broker_toml.find("cleartext_logins = true") != std::string::npos;
  };
  EXPECT_TRUE(has_key("SASL_PLAINTEXT", "PLAIN"));
  EXPECT_TRUE(has_key("SASL_PLAINTEXT", "SCRAM-SHA-256,OAUTHBEARER"));
  EXPECT_FALSE(has_key("SASL_PLAINTEXT", "SCRAM-SHA-256"));
  EXPECT_FALSE(has_key("SASL_SSL", "PLAIN"));
}

TEST(KafkaSecurity, AllowsEveryoneOnlyWhereKafkaDid) {
  const auto setting = [](std::string_view value) {
    return Translated(Cat("authorizer.class.name=kafka.security.authorizer.AclAuthorizer\n"
                          "allow.everyone.if.no.acl.found=",
                          value))
        .setting("allow.everyone.if.no.acl.found");
  };
  EXPECT_EQ(setting("true"), "true");
  EXPECT_EQ(setting("false"), "none");
}

TEST(KafkaTranslation, AllowsLargeBatches) {
  EXPECT_EQ(Translated("message.max.bytes=8388608").setting("limits.batch_bytes"), "none");
  EXPECT_EQ(Translated("message.max.bytes=8388609").setting("limits.batch_bytes"), "8388609");
  const Translated largest("message.max.bytes=2147483647");
  EXPECT_EQ(largest.setting("limits.batch_bytes"), "104857600");
  EXPECT_EQ(largest.of("message.max.bytes").fate, KeyFate::kNoEqual);
}

}  // namespace
}  // namespace catamaran::broker
