#include "broker/config/security_config.h"

#include <fstream>
#include <map>
#include <string>

#include "base/error.h"
#include "base/text.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace catamaran::broker {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;
using Variables = std::map<std::string, std::string>;

constexpr char kWithCertificate[] = "tls.certificate='c'\ntls.key='k'\ntls.ca='a'\n";
constexpr char kOpenProfile[] = "security.profile='open'\nsecurity.permissions='off'\n";

absl::StatusOr<LoadedConfig> LoadText(const std::string& text, Variables environment = {}) {
  return LoadConfig({.file_name = "b.toml", .file_text = text, .environment = environment});
}
std::string ConfigErrorOf(const std::string& text, Variables environment = {}) {
  return std::string(LoadText(text, std::move(environment)).status().message());
}

TEST(SecurityConfigTest, NamedListenersInheritWhatTheyDoNotSet) {
  const auto loaded = LoadText(Cat(kOpenProfile, kWithCertificate, R"(
      tls.kafka = "required"
      security.login = "required"
      tls.client = "optional"
      listen.kafka = "0.0.0.0:9092"
      [listeners.host_only]
      protocol = "kafka"
      listen = "0.0.0.0:29092"
      login = "off")"),
                               {{"CATAMARAN_LISTENERS_HOST_ONLY_ADVERTISED", "localhost:29092"},
                                {"CATAMARAN_LISTENERS_SERVICE_HOST", "10.0.0.1"}});
  ASSERT_TRUE(loaded.ok()) << loaded.status();
  const auto kafka = ListenersOf(loaded->config, ListenerOptions::Protocol::kKafka);
  ASSERT_EQ(kafka.size(), 2u);
  EXPECT_EQ(kafka[0].name, "");
  EXPECT_EQ(kafka[0].login, LoginMode::kRequired);
  EXPECT_EQ(kafka[1].name, "host_only");
  EXPECT_EQ(kafka[1].advertised, "localhost:29092");
  EXPECT_EQ(kafka[1].tls, TlsMode::kRequired);
  EXPECT_EQ(kafka[1].login, LoginMode::kOff);
  EXPECT_EQ(ListenersOf(loaded->config, ListenerOptions::Protocol::kGrpc).size(), 1u);

  const auto again = LoadText(PrintConfig(*loaded));
  ASSERT_TRUE(again.ok()) << again.status();
  EXPECT_EQ(again->config.listeners.at("host_only").advertised, "localhost:29092");
}

TEST(SecurityConfigTest, CleartextLoginsNeedTheirKey) {
  const std::string mesh = "[listeners.my_mesh]\nprotocol='kafka'\nlisten='0.0.0.0:9096'\n";
  const std::string named = mesh + "login='required'\nmechanisms='plain,scram-sha-256'\n";
  const auto warnings = [](const std::string& text, Variables environment = {}) {
    return MechanismsWithoutTls(
        LoadText(kOpenProfile + text, std::move(environment)).value().config);
  };
  EXPECT_THAT(warnings(named), ElementsAre(HasSubstr("'listeners.my_mesh.cleartext_logins'")));
  EXPECT_THAT(warnings("security.mechanisms='oauthbearer'\n" + mesh + "login='optional'"),
              testing::SizeIs(1));
  EXPECT_THAT(warnings(mesh + "login='required'"), ElementsAre());
  EXPECT_THAT(warnings(named + "cleartext_logins=true"), ElementsAre());
  EXPECT_THAT(warnings(named, {{"CATAMARAN_LISTENERS_MY_MESH_CLEARTEXT_LOGINS", "true"}}),
              ElementsAre());

  const std::string plain = mesh + "login='required'\nmechanisms='plain'\n";
  const std::string on = "cleartext_logins=true\n";
  EXPECT_THAT(ConfigErrorOf(kOpenProfile + plain),
              HasSubstr("'listeners.my_mesh.cleartext_logins' to true"));
  EXPECT_THAT(ConfigErrorOf(plain + "cleartext_logins='yes'"), HasSubstr("true, false"));
  EXPECT_THAT(ConfigErrorOf(kOpenProfile + mesh + on), HasSubstr("has no login"));
  EXPECT_THAT(ConfigErrorOf(Cat(kOpenProfile, kWithCertificate, plain, on, "tls='required'")),
              HasSubstr("requires TLS"));
  EXPECT_THAT(
      ConfigErrorOf(kOpenProfile + mesh + on + "login='required'\nmechanisms='certificate'"),
      HasSubstr("neither plain nor oauthbearer"));
  const std::string production =
      "security={profile='production',permissions='enforce',admins='User:ada'}\n";
  EXPECT_THAT(ConfigErrorOf(production + named), HasSubstr("listeners.my_mesh.tls=required"));
  EXPECT_EQ(ConfigErrorOf(production + plain + on), "");
}

TEST(SecurityConfigTest, RefusesWhatCannotWorkAndSaysWhatToSet) {
  const std::string named = "[listeners.a]\nprotocol='grpc'\n";
  const std::pair<std::string, std::string> cases[] = {
      {named, "[listeners.a] needs"},
      {named + "listen='127.0.0.1:7400'", "'listen.client' and 'listeners.a.listen' both have"},
      {named + "listen='a:1'\nadvertised='0.0.0.0:1'", "'listeners.a.advertised': it is a wild"},
      {named + "listen='a:1'\ntls='required'", "'listeners.a.tls' turns TLS on"},
      {named + "port=1", "The keys of [listeners.NAME] are"},
      {"listeners.'a/b'.listen='a:1'", "small letters"},
      {"tls.certificate='c'", "both 'tls.certificate' and 'tls.key'"},
      {"tls.certificate='c'\ntls.key='k'\ntls.brokers='optional'", "'tls.ca' or 'tls.broker_ca'"},
      {Cat(kWithCertificate, "tls.brokers='required'\ntls.broker_name='*.a'"), "wildcard"},
      {"security.login='required'", "Set 'tls.client' to required"},
      {"security.metrics_login=true\nlisten.http='a:1'", "Set 'tls.http' to required"},
      {"security.mechanisms='gssapi'", "scram-sha-256"},
      {"security.admins='ada'", "User:NAME"},
      {"security.admins='User:ada,User:bob'", "semicolons"},
      {"security.permissions='enforce'\nsecurity.admin_password_file='a'", "can't log in"},
      {"security.permissions='enforce'", "no administrator"},
      {"security.permissions='log'\nlisten.replication='0.0.0.0:1'", "'tls.brokers' to required"},
      {Cat(kWithCertificate, "tls.client='required'\nsecurity.login='required'\nlisten.peer='a:1'"),
       "'tls.brokers' to required"},
      {"oidc.issuer='https://a'", "'oidc.audience'"},
  };
  for (const auto& [text, said] : cases) {
    EXPECT_THAT(ConfigErrorOf("security.profile='open'\n" + text), HasSubstr(said)) << text;
  }
}

TEST(SecurityConfigTest, NoPortIsOpenBeyondLoopbackWithoutConsent) {
  for (const char* listener :
       {"listen.client", "listen.http", "listen.peer", "listen.replication", "listen.kafka",
        "listen.console", "listen.schemas", "listeners.a.protocol='grpc'\nlisteners.a.listen"}) {
    for (const char* host : {"0.0.0.0", "[::]", "10.0.0.1", "a.example"}) {
      const std::string text = Cat(listener, "='", host, ":9000'");
      EXPECT_THAT(ConfigErrorOf(text), HasSubstr("set security.profile=open")) << text;
      EXPECT_EQ(ConfigErrorOf(text, {{"CATAMARAN_SECURITY_PROFILE", "open"}}), "");
    }
    for (const char* host : {"127.0.0.1", "127.0.1.1", "[::1]", "localhost"})
      EXPECT_EQ(ConfigErrorOf(Cat(listener, "='", host, ":9000'")), "");
  }
}

TEST(SecurityConfigTest, RequiredLoginsTurnOnWhatIsNotSet) {
  const std::string tls = Cat(kWithCertificate, "tls.client='required'\n");
  const std::string ready = tls + "security.admins='User:ada'\n";
  const std::string required = "security.login='required'\n";
  const auto outcome = [&ready](const std::string& text) {
    const BrokerConfig config = LoadText(ready + text).value().config;
    return Cat(config.security_permissions, config.security_metrics_login ? " login" : " open",
               CheckNoLoginDefaults(config).ok() ? "" : ", not after an upgrade");
  };
  EXPECT_EQ(outcome(""), "off open");
  EXPECT_EQ(outcome("security.login='optional'"), "off open");
  EXPECT_EQ(outcome("security.metrics_login=true"), "off login");
  EXPECT_EQ(outcome(required), "enforce login, not after an upgrade");
  EXPECT_EQ(outcome(required + "security.permissions='log'"), "log login, not after an upgrade");
  EXPECT_EQ(outcome(required + "security.metrics_login=false"),
            "enforce open, not after an upgrade");
  EXPECT_EQ(outcome(required + "security.permissions='off'\nsecurity.metrics_login=false"),
            "off open");
  EXPECT_EQ(outcome("listeners.a={protocol='grpc',listen='127.0.0.1:1',login='required'}"),
            "enforce open, not after an upgrade");

  EXPECT_THAT(PrintConfig(LoadText(ready + required).value()),
              HasSubstr("permissions = \"enforce\"  # since logins are required; default"));
  EXPECT_THAT(ConfigErrorOf(tls + required), HasSubstr("set security.permissions=off"));
  EXPECT_THAT(ConfigErrorOf(ready + required + "security.profile='open'\nlisten.http='a:1'"),
              HasSubstr("set security.metrics_login=false"));
}

TEST(SecurityConfigTest, TheProductionProfileNamesAllThatIsMissing) {
  EXPECT_EQ(ConfigErrorOf("security.profile='production'"), "") << "all is on loopback";
  std::string text = Cat(kWithCertificate, R"(
      security.profile = "production"
      security.admins = "User:ada"
      listen.client = "0.0.0.0:7400"
      listen.http = "[::]:7401"
      listeners.out.protocol = "kafka"
      listeners.out.listen = "10.0.0.1:9093"
  )");
  EXPECT_THAT(ConfigErrorOf(text),
              HasSubstr("Set tls.client=required, security.login=required, "
                        "security.permissions=enforce, listeners.out.tls=required, "
                        "listeners.out.login=required, tls.http=optional, "
                        "security.metrics_login=true, tls.brokers=required."));
  text += R"(
      tls.client = "required"
      tls.kafka = "required"
      tls.http = "optional"
      tls.brokers = "required"
      security.login = "required"
      security.permissions = "enforce"
      security.metrics_login = true
  )";
  EXPECT_EQ(ConfigErrorOf(text), "");
  EXPECT_THAT(ConfigErrorOf(text + "listeners.out.tls='optional'"), HasSubstr("out.tls=required."));
}

TEST(SecurityConfigTest, TheAdministratorsPasswordIsNoKeyAndIsNeverPrinted) {
  const auto loaded = LoadText("security.admins=' User:CN=a,O=b; Group:ops'",
                               {{"CATAMARAN_ADMIN_PASSWORD", "open sesame"}});
  ASSERT_TRUE(loaded.ok()) << loaded.status();
  EXPECT_THAT(PrintConfig(*loaded), Not(HasSubstr("sesame")));
  const auto options = LoadSecurityOptions(loaded->config);
  EXPECT_EQ(options->admin_password, "open sesame");
  EXPECT_THAT(options->admins, ElementsAre("User:CN=a,O=b", "Group:ops", "User:admin"));
  EXPECT_FALSE(LoadConfig({.flags = {{"security.admin_password", "open sesame"}}}).ok());
  EXPECT_THAT(LoadSecurityOptions(LoadText("")->config)->admins, ElementsAre());
}

TEST(SecurityConfigTest, APasswordFileIsOneLineAsEditorsSaveIt) {
  BrokerConfig config = LoadText("")->config;
  config.security_admin_password_file = Cat(testing::TempDir(), "/catamaran-password-", getpid());
  const auto password_in = [&config](const std::string& content) {
    std::ofstream(config.security_admin_password_file, std::ios::binary) << content;
    const auto options = LoadSecurityOptions(config);
    return options.ok() ? options->admin_password : "refused";
  };
  EXPECT_EQ(password_in("open sesame\n"), "open sesame");
  EXPECT_EQ(password_in("\xEF\xBB\xBFopen sesame\r\n"), "open sesame");
  for (const std::string& content :
       {std::string("\n"), std::string("two long\nlines\n"), std::string(1025, 'x')}) {
    EXPECT_EQ(password_in(content), "refused");
  }
  std::remove(config.security_admin_password_file.c_str());
  EXPECT_EQ(ReasonOf(LoadSecurityOptions(config).status()), Reason::kInvalidConfig);
}

}  // namespace
}  // namespace catamaran::broker
