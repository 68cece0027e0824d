#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/error.h"
#include "base/text.h"
#include "broker/mirror/source/source_file.h"
#include "broker/mirror/sources.h"

namespace catamaran::broker::mirror {
namespace {

absl::StatusOr<SourceFile> FileWith(const std::string& keys,
                                    const std::string& brokers = "a:1, [::1]:2") {
  const std::map<std::string, std::string> files = {
      {"old.toml", Cat("brokers = '", brokers, "'\n", keys)},
      {"p", "s3cret"},
      {"empty", ""},
      {"wide", std::string("s\0", 2)}};
  return ReadSourceFile("old", [&files](const std::string& path) {
    return files.contains(path) ? std::optional(files.at(path)) : std::nullopt;
  });
}

TEST(SourceFiles, TheDefaultsAreTlsScramAndTheOwnHosts) {
  const Source source = FileWith("user = 'ada'\npassword_file = 'p'").value().source;
  EXPECT_TRUE(source.has_tls);
  EXPECT_EQ(std::tie(source.login.mechanism, source.login.secret),
            std::tuple(kScramSha512, "s3cret"));
  EXPECT_TRUE(source.hosts.Allows("a") && source.hosts.Allows("::1"));
  EXPECT_FALSE(source.hosts.Allows("b"));
  EXPECT_EQ(FileWith("token_file = 'p'").value().source.login.mechanism, kOAuthBearer);
}

TEST(SourceFiles, ATokenCanHaveExtensions) {
  const SourceLogin login =
      FileWith("token_file = 'p'\ntoken_extensions = 'logicalCluster=lkc-1, pool=a=b'")
          .value()
          .source.login;
  EXPECT_EQ(SaslClient(&login, "").First(),
            "n,,\1auth=Bearer " + login.secret + "\1logicalCluster=lkc-1\1pool=a=b\1\1");
  for (const std::string wrong : {"auth=x", "a", "a=", "=x", "a1=x", "a=x,a=y", "a=\\u0001"})
    EXPECT_FALSE(FileWith("token_file = 'p'\ntoken_extensions = \"" + wrong + "\"").ok()) << wrong;
  EXPECT_FALSE(FileWith("token_extensions = 'a=x'").ok());
}

TEST(SourceFiles, AMistakeIsNamedWithoutItsValue) {
  for (const auto& [keys, error] : std::map<std::string, std::string>{
           {"password = 's3cret'", "Line 2 has an unknown key"},
           {"password_file = s3cret", "Line 2 isn't valid"},
           {"user = 'ada'\npassword_file = 's3cret'", "The file in password_file is missing"},
           {"tls_ca = 'empty'", "The file in tls_ca"},
           {"token_file = 'wide'", "The file in token_file is binary or UTF-16"},
           {"user = 'ada'", "user and password_file need"},
           {"user = 'ada'\npassword_file = 'p'\ntoken_file = 'p'", "It has user and token_file"},
           {"mechanism = 'PLAIN'", "mechanism must be"},
           {"tls = 'off'", "tls must be"},
           {"tls = false\ntls_ca = 'p'", "The other keys for TLS"},
           {"tls_key = 'p'", "tls_certificate and tls_key need"},
           {"allowed_hosts = 'b:1'", "allowed_hosts takes"}}) {
    const std::string message(FileWith(keys).status().message());
    EXPECT_THAT(message, testing::StartsWith("old.toml: " + error));
    EXPECT_THAT(message, testing::Not(testing::HasSubstr("s3cret")));
  }
  for (const char* brokers : {"", "a", "a:0", "SSL://a:1", "*.a:1"})
    EXPECT_FALSE(FileWith("", brokers).ok()) << brokers;
}

TEST(SourceFiles, ANameIsNoPath) {
  EXPECT_TRUE(CheckSourceName("Old-2_b").ok());
  for (const char* name : {"", "../old", "/old", "old.toml", "a:1"})
    EXPECT_FALSE(CheckSourceName(name).ok()) << name;
}

TEST(SourceHosts, MatchByNameOrNetwork) {
  AllowedHosts hosts;
  for (const char* rule : {"Kafka", "*.a.example", "*-7.b.example.", "10.1.128.0/17", "fd00::/8"})
    EXPECT_TRUE(hosts.Add(rule)) << rule;
  for (const char* rule :
       {"", "*", "*.", "*a.example", "a.*", "*.1", "*.0x1", "10.0.0.0/33", "10.0.0.0/", "a/8"})
    EXPECT_FALSE(hosts.Add(rule)) << rule;
  for (const char* host :
       {"kafka.", "B.c.a.example", "b0-7.b.example", "10.1.255.3", "::ffff:10.1.128.0", "fd12::1"})
    EXPECT_TRUE(hosts.Allows(host)) << host;
  for (const char* host : {"", "kafka2", "a.example", "ba.example", "b.a.example.org", "10.1.127.3",
                           "fe80::1%.a.example", "010.1.128.1"})
    EXPECT_FALSE(hosts.Allows(host)) << host;
}

TEST(SourceSelection, OnlyAStarIsSpecial) {
  for (const auto& [text, expected] : std::map<std::string, std::string>{{"*", "a a.b ab aba "},
                                                                         {"a*", "a a.b ab aba "},
                                                                         {"a.*", "a.b "},
                                                                         {"a*a", "aba "},
                                                                         {"*b*", "a.b ab aba "},
                                                                         {"a.", ""}}) {
    const NamePattern pattern(text);
    std::string matched;
    for (const char* name : {"a", "a.b", "ab", "aba"})
      matched += pattern.Matches(name) ? Cat(name, " ") : "";
    EXPECT_EQ(matched, expected) << text;
    EXPECT_TRUE(pattern.Matches(pattern.Example())) << text;
  }
  for (const char* text : {"", "a|b", "a.+", "__consumer_offsets"})
    EXPECT_EQ(ReasonOf(NameChoice::Of(SourceResource::kTopic, {text}).status()),
              Reason::kInvalidArgument)
        << text;
  EXPECT_FALSE(NameChoice::Of(SourceResource::kGroup, {"(a|b).*"}).ok());
  const std::vector<std::string> many(kSelectedPatternsMax + 1, "*");
  EXPECT_EQ(ReasonOf(NameChoice::Of(SourceResource::kGroup, many).status()),
            Reason::kLimitExceeded);
}

TEST(SourceLogins, ScramHasTheBytesOfRfc7677) {
  const SourceLogin login = {"SCRAM-SHA-256", "user", "pencil"};
  const std::string nonce = "r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0";
  SaslClient client(&login, "rOprNGfwEbeRWgbNEkqO");
  EXPECT_EQ(client.First(), "n,,n=user,r=rOprNGfwEbeRWgbNEkqO");
  EXPECT_EQ(client.Next(nonce + ",s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096").value(),
            "c=biws," + nonce + ",p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=");
  EXPECT_EQ(client.Next("v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=").value(), std::nullopt);
  for (const char* challenge : {"", "v=", "r=b,s=AA==,i=4096", "r=ab,s=?,i=4096",
                                "r=ab,s=AA==,i=4095", "r=ab,s=AA==,i=16385"})
    EXPECT_FALSE(SaslClient(&login, "a").Next(challenge).ok()) << challenge;
}

}  // namespace
}  // namespace catamaran::broker::mirror
