// Which brokers and which login a command gets from flags, variables and contexts.
#include "client/cli/contexts.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>

#include "client/cli/command/arguments.h"

namespace catamaran::cli {
namespace {

class ContextsTest : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_NE(mkdtemp(home_.data()), nullptr);
    for (const ContextKey& key : kContextKeys) Set(key.variable, "");
    for (const char* name : {"CONTEXT", "CLIENT_CONFIG", "PASSWORD", "TOKEN"}) {
      Set(Cat("CATAMARAN_", name), "");
    }
    Set("XDG_CONFIG_HOME", home_);
    Write("ada", "ada's secret\r\n");
    Write("client.toml", R"(current = "a"
        contexts.a = {brokers = "a:1", tls_ca = "ca.pem", user = "ada", password_file = "ada"}
        contexts.b = {brokers = "b:1", tls = true})");
  }
  void TearDown() override {
    for (const std::string& name : variables_) unsetenv(name.c_str());
    std::filesystem::remove_all(home_);
  }

  void Set(const std::string& name, const std::string& value) {
    variables_.push_back(name);
    value.empty() ? unsetenv(name.c_str()) : setenv(name.c_str(), value.c_str(), 1);
  }
  std::string PathTo(const std::string& name) const { return Cat(home_, "/catamaran/", name); }
  void Write(const std::string& name, const std::string& text) {
    ASSERT_TRUE(WritePrivateFile(PathTo(name), text).ok());
  }
  static absl::StatusOr<GlobalOptions> Apply(const std::string& flags) {
    const auto parsed =
        ParseArguments(Split(flags.empty() ? "whoami" : "whoami " + flags, ' '), TimestampMs(0));
    GlobalOptions global = std::get<Invocation>(parsed).global;
    CATAMARAN_RETURN_IF_ERROR(ApplyContext(&global, /*asks=*/false));
    return global;
  }
  // "BROKER USER:PASSWORD TOKEN", or the error's reason.
  static std::string Chosen(const std::string& flags = "") {
    const auto global = Apply(flags);
    if (!global.ok()) return DescribeFailure(global.status()).reason;
    const client::LoginOptions& login = global->login;
    return Cat(global->brokers[0], " ", login.user, ":", login.password,
               login.token != nullptr ? " " + *login.token() : "");
  }

  std::string home_ = (std::filesystem::temp_directory_path() / "contexts.XXXXXX").string();
  std::vector<std::string> variables_;
};

TEST_F(ContextsTest, PathsAreRelativeToTheFile) {
  EXPECT_EQ(Chosen(), "a:1 ada:ada's secret");
  EXPECT_EQ(Apply("")->tls.ca_file, PathTo("ca.pem"));
  EXPECT_EQ(Apply("--tls-ca mine.pem")->tls.ca_file, "mine.pem");
  EXPECT_TRUE(Apply("--context b")->tls.enabled);
  EXPECT_TRUE(Apply("-b c:1 --tls")->tls.enabled);
  EXPECT_FALSE(Apply("-b c:1")->tls.enabled);
}

TEST_F(ContextsTest, ALoginGoesToOtherBrokersOnlyIfItsContextIsNamed) {
  EXPECT_EQ(Chosen("-b c:1"), "c:1 :");
  EXPECT_EQ(Chosen("-b c:1 --context a"), "c:1 ada:ada's secret");
  Set("CATAMARAN_BROKERS", "d:1");
  EXPECT_EQ(Chosen(), "d:1 :");
  EXPECT_EQ(Chosen("--config " + PathTo("client.toml")), "d:1 ada:ada's secret");
}

TEST_F(ContextsTest, ATypedContextComesBeforeVariables) {
  Set("CATAMARAN_BROKERS", "d:1");
  Set("CATAMARAN_USER", "bob");
  Set("CATAMARAN_PASSWORD", "bob's secret");
  EXPECT_EQ(Chosen(), "d:1 bob:bob's secret");
  EXPECT_EQ(Chosen("--context a"), "a:1 ada:ada's secret");
  EXPECT_EQ(Chosen("--context b"), "b:1 :");
  EXPECT_EQ(Chosen("--context b --user eve"), "b:1 eve:bob's secret");
}

TEST_F(ContextsTest, ALoginIsNotMixedFromTwo) {
  EXPECT_EQ(Chosen("--user bob"), "a:1 bob:");
  EXPECT_EQ(Chosen("--user ada"), "a:1 ada:ada's secret");
  EXPECT_EQ(Chosen("--tls-certificate bob.pem --tls-key bob.key"), "a:1 :");
  Set("CATAMARAN_TOKEN", "t1");
  EXPECT_EQ(Chosen(), "a:1 : t1");
  Set("CATAMARAN_USER", "bob");
  EXPECT_EQ(Chosen(), "USAGE");
}

TEST_F(ContextsTest, AFencingTokenIsNoLogin) {
  Set("CATAMARAN_TOKEN", "7");
  EXPECT_EQ(Chosen(), "a:1 ada:ada's secret");
  Set("CATAMARAN_CLIENT_TOKEN", "t1");
  EXPECT_EQ(Chosen(), "a:1 : t1");
}

TEST_F(ContextsTest, ATokenFileIsReadAgain) {
  Write("token", "t1\n");
  const auto global = Apply("--token-file " + PathTo("token"));
  Write("token", "t2\n");
  EXPECT_EQ(*global->login.token(), "t2");
}

TEST_F(ContextsTest, AMistakeIsAnErrorAndNoDefault) {
  EXPECT_EQ(Chosen("--context c"), "UNKNOWN_CONTEXT");
  EXPECT_EQ(Chosen("--config " + PathTo("absent")), "BAD_CONTEXT_FILE");
  EXPECT_EQ(Chosen("--password-file " + PathTo("absent")), "FILE_NOT_READABLE");
  for (const char* text : {"[", "curent = 'a'", "contexts.a = 1", "contexts.a.password = 'x'",
                           "contexts.a.tls = 'yes'", "contexts.a.user = 1"}) {
    Write("client.toml", text);
    EXPECT_EQ(Chosen(), "BAD_CONTEXT_FILE") << text;
  }
}

TEST_F(ContextsTest, AnyTextSurvivesTheFile) {
  const std::string odd = "a\"b'\\\n[c].\x1b\x7f\u00e9";
  const ContextFile file = {PathTo("client.toml"), odd, {{odd, {{"user", odd}, {"tls", "true"}}}}};
  ASSERT_TRUE(SaveContexts(file).ok());
  const auto loaded = LoadContexts({});
  ASSERT_TRUE(loaded.ok()) << loaded.status();
  EXPECT_EQ(loaded->current, odd);
  EXPECT_EQ(loaded->contexts, file.contexts);
  EXPECT_EQ(std::filesystem::status(file.path).permissions(), std::filesystem::perms(0600));
}

}  // namespace
}  // namespace catamaran::cli
