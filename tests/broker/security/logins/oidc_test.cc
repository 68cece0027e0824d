#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>

#include "tests/broker/security/logins/login_rig.h"

namespace catamaran::broker {
namespace {

// As JSON. An empty value removes the claim.
using Claims = std::map<std::string, std::string>;

std::string ClaimsWith(Claims claims) {
  claims.insert({{"iss", R"("https://id.example")"},
                 {"aud", R"("logs")"},
                 {"sub", R"("eve")"},
                 {"exp", Cat(kRigSeconds + 60)}});
  std::string json;
  for (const auto& [name, value] : claims) {
    if (!value.empty()) json += Cat(json.empty() ? "{\"" : ",\"", name, "\":", value);
  }
  return json + "}";
}

std::string JwtHeader(const std::string& algorithm, const std::string& id,
                      const std::string& more = "") {
  return Cat(R"({"alg":")", algorithm, R"(","kid":")", id, "\"", more, "}");
}

const SigningKey& RsaKey() {
  static const SigningKey key = SigningKey::Rsa("rsa");
  return key;
}

struct OidcTest : testing::Test, LoginRig {
  OidcTest() { Publish(key.Jwk()); }

  void Publish(const std::string& jwks) { ASSERT_TRUE(oidc->SetKeys(KeySetOf(jwks)).ok()); }
  absl::StatusOr<Caller> With(const Claims& claims) {
    return Bearer(key.Sign(JwtHeader("ES256", "ec"), ClaimsWith(claims)));
  }
  std::string SignedBy(const SigningKey& signer, const std::string& header) {
    return Who(Bearer(signer.Sign(header, ClaimsWith({}))));
  }

  const SigningKey key = SigningKey::Curve("ec");
};

TEST_F(OidcTest, ATokenIsAUserWithGroupsUntilItExpires) {
  const std::string token =
      key.Sign(JwtHeader("ES256", "ec"), ClaimsWith({{"groups", R"(["ops","dev"])"}}));
  for (int i = 0; i < 2; ++i) {
    const Caller caller = Bearer(token).value();
    EXPECT_EQ(caller.principal, "User:eve");
    EXPECT_THAT(caller.groups, testing::ElementsAre("Group:ops", "Group:dev"));
    EXPECT_EQ(caller.expires, clock.WallNow() + 60'000);
    EXPECT_FALSE(logins->IssueToken(caller));
  }
  EXPECT_EQ(counters.Get(Counter::kLogins), 1);
  listener.mechanisms.erase(Mechanism::kOAuthBearer);
  EXPECT_EQ(Who(Bearer(token)), "UNAUTHENTICATED");
  listener.mechanisms.insert(Mechanism::kOAuthBearer);
  clock.passed += std::chrono::seconds(60);
  EXPECT_EQ(Who(Bearer(token)), "LOGIN_EXPIRED");
}

TEST_F(OidcTest, ATokenThatSaysItsGroupsWereLeftOutIsRefused) {
  for (const Claims& claims :
       {Claims{{"_claim_names", R"({"groups":"src1"})"}}, Claims{{"hasgroups", "true"}}}) {
    EXPECT_THAT(With(claims).status().message(), testing::HasSubstr("was left out"));
  }
  EXPECT_EQ(Who(With({{"_claim_names", R"({"address":"src1"})"}})), "User:eve");
}

TEST_F(OidcTest, OnlyScopesAreSplitAtSpaces) {
  for (const char* claim : {"scope", "scp", "groups"}) {
    options.oidc.groups_claim = claim;
    Restart();
    Publish(key.Jwk());
    EXPECT_EQ(With({{claim, R"("a  b")"}}).value().groups.size(), claim[0] == 's' ? 2u : 1u);
  }
}

TEST_F(OidcTest, TakesSeveralAudiencesAndTheClientOfATokenWithoutOne) {
  options.oidc.audience = "logs, app";
  Restart();
  Publish(key.Jwk());
  for (const char* audience : {R"("logs")", R"(["x","app"])", R"("logs, app")"}) {
    EXPECT_EQ(Who(With({{"aud", audience}})), "User:eve") << audience;
  }
  EXPECT_EQ(Who(With({{"aud", ""}, {"client_id", R"("app")"}})), "User:eve");
  EXPECT_EQ(Who(With({{"aud", R"("other")"}, {"client_id", R"("app")"}})), "UNAUTHENTICATED");
}

TEST_F(OidcTest, TakesEachAlgorithm) {
  const SigningKey p384 = SigningKey::Curve("384", "P-384");
  const SigningKey p521 = SigningKey::Curve("521", "P-521");
  Publish(Cat(RsaKey().Jwk(), ",", p384.Jwk(), ",", p521.Jwk()));
  for (const char* algorithm : {"RS256", "RS384", "RS512", "PS256", "PS384", "PS512"}) {
    EXPECT_EQ(SignedBy(RsaKey(), JwtHeader(algorithm, "rsa")), "User:eve") << algorithm;
  }
  EXPECT_EQ(SignedBy(p384, JwtHeader("ES384", "384")), "User:eve");
  EXPECT_EQ(SignedBy(p521, JwtHeader("ES512", "521")), "User:eve");
}

TEST_F(OidcTest, RefusesOtherSignatures) {
  const SigningKey foreign = SigningKey::Curve("ec");
  EXPECT_EQ(SignedBy(foreign, JwtHeader("ES256", "ec", ",\"jwk\":" + foreign.Jwk())),
            "UNAUTHENTICATED");
  const std::string good = key.Sign(JwtHeader("ES256", "ec"), ClaimsWith({}));
  const std::vector<std::string_view> parts = Split(good, '.');
  const auto encoded = [](const std::string& text) { return absl::WebSafeBase64Escape(text); };
  const std::string unsigned_text = Cat(encoded(JwtHeader("none", "ec")), ".", parts[1], ".");
  const std::string hmac_text = Cat(encoded(JwtHeader("HS256", "ec")), ".", parts[1]);
  for (const std::string& token :
       {unsigned_text, unsigned_text + "AA", good + ".AA", good.substr(0, good.size() - 4),
        Cat(hmac_text, ".", encoded(Hmac(ScramHash::kSha256, key.Jwk(), hmac_text))),
        Cat(parts[0], ".", parts[1], ".", encoded(std::string(64, '\0'))),
        Cat(parts[0], ".", encoded(ClaimsWith({{"sub", R"("bob")"}})), ".", parts[2])}) {
    EXPECT_EQ(Who(Bearer(token)), "UNAUTHENTICATED") << token;
  }
  Publish(RsaKey().Jwk(R"("alg":"PS256",)"));
  EXPECT_EQ(SignedBy(RsaKey(), JwtHeader("RS256", "rsa")), "UNAUTHENTICATED");
}

TEST_F(OidcTest, ChecksTheHeader) {
  for (const char* more : {R"(,"typ":"JWT")", R"(,"typ":"application/at+jwt")"}) {
    EXPECT_EQ(SignedBy(key, JwtHeader("ES256", "ec", more)), "User:eve") << more;
  }
  for (const char* more : {R"(,"typ":"logout+jwt")", R"(,"typ":1)", R"(,"crit":["x"],"x":1)"}) {
    EXPECT_EQ(SignedBy(key, JwtHeader("ES256", "ec", more)), "UNAUTHENTICATED") << more;
  }
  EXPECT_EQ(SignedBy(key, R"({"alg":"ES256"})"), "User:eve");
}

TEST_F(OidcTest, ChecksTheClaims) {
  EXPECT_EQ(Who(With({{"aud", R"(["a","logs"])"}, {"nbf", Cat(kRigSeconds + 60)}})), "User:eve");
  EXPECT_EQ(Who(With({{"exp", "1e300"}, {"sub", R"("ZXZl==")"}})), "User:ZXZl==");
  for (const char* past : {"0", "-1", "1800000000"}) {
    EXPECT_EQ(Who(With({{"exp", past}})), "LOGIN_EXPIRED");
  }
  std::string groups = R"(["g")";
  for (size_t i = 0; i < OidcVerifier::kGroupsMax; ++i) groups += R"(,"g")";
  const std::vector<Claims::value_type> wrong = {{"iss", ""},
                                                 {"iss", R"("https://id.example/")"},
                                                 {"aud", ""},
                                                 {"aud", R"(["logs2"])"},
                                                 {"exp", ""},
                                                 {"exp", R"("1900000000")"},
                                                 {"nbf", Cat(kRigSeconds + 61)},
                                                 {"nbf", "true"},
                                                 {"sub", ""},
                                                 {"sub", "7"},
                                                 {"sub", R"("a\nb")"},
                                                 {"sub", R"("eve\u0000x")"},
                                                 {"sub", R"("eve","sub":"bob")"},
                                                 {"sub", Cat("\"", std::string(256, 'e'), "\"")},
                                                 {"groups", R"(["ops",1])"},
                                                 {"groups", groups + "]"}};
  for (const auto& claim : wrong) {
    EXPECT_EQ(Who(With({claim})), "UNAUTHENTICATED") << claim.first << ": " << claim.second;
  }
}

TEST_F(OidcTest, FindsNestedClaimsAndThoseWithDots) {
  options.oidc.user_claim = "https://example.com/name";
  options.oidc.groups_claim = "realm_access.roles";
  Restart();
  Publish(key.Jwk());
  const Caller caller =
      With({{"https://example.com/name", R"("bob")"}, {"realm_access", R"({"roles":"ops"})"}})
          .value();
  EXPECT_EQ(caller.principal, "User:bob");
  EXPECT_THAT(caller.groups, testing::ElementsAre("Group:ops"));
}

TEST_F(OidcTest, ATokenCantTakeAnothersName) {
  SetPassword("ada", "pencil");
  for (const char* name : {"root", "ANONYMOUS", "ada", "CN=payments", "*"}) {
    EXPECT_EQ(Who(With({{"sub", Cat("\"", name, "\"")}})), "UNAUTHENTICATED") << name;
  }
  const Caller pretender = With({{"sub", R"("Broker:1")"}}).value();
  EXPECT_EQ(pretender.principal, "User:Broker:1");
  EXPECT_FALSE(pretender.is_broker);

  ChangeUsers([](auto& users) { users["eve"] = {"eve", {}, {"ops"}, MetadataRevision(3)}; });
  const Caller eve = With({}).value();
  EXPECT_TRUE(logins->CheckStillValid(eve).ok());
  SetPassword("eve", "pencil");
  EXPECT_FALSE(logins->CheckStillValid(eve).ok());
}

TEST_F(OidcTest, UnusableKeysLeaveTheOldOnes) {
  for (const std::string& jwks :
       {std::string(), std::string("7"), SigningKey::Rsa("short", 1024).Jwk(),
        RsaKey().Jwk(R"("use":"enc",)"), RsaKey().Jwk(R"("key_ops":["encrypt"],)"),
        RsaKey().Jwk(R"("alg":"HS256",)"), RsaKey().Jwk("", true),
        std::string(R"({"kty":"oct","k":"c2VjcmV0"})")}) {
    EXPECT_FALSE(oidc->SetKeys(KeySetOf(jwks)).ok()) << jwks;
  }
  EXPECT_FALSE(oidc->SetKeys("<html>").ok());
  EXPECT_EQ(Who(With({})), "User:eve");
}

TEST_F(OidcTest, TheNumbersOfAKeyAreBase64UrlWithOrWithoutPadding) {
  const std::string x = absl::WebSafeBase64Escape(key.x());
  const auto with_x = [&](const std::string& text) {
    std::string jwk = key.Jwk();
    return jwk.replace(jwk.find(x), x.size(), text);
  };
  for (const std::string& text : {std::string(), x + ".", " " + x, "=" + x, x + "A"}) {
    EXPECT_FALSE(oidc->SetKeys(KeySetOf(with_x(text))).ok()) << text;
  }
  Publish(with_x(x + "="));
  EXPECT_EQ(Who(With({})), "User:eve");
  EXPECT_EQ(Who(Bearer(key.Sign(JwtHeader("ES256", "ec"), ClaimsWith({})) + "==")),
            "UNAUTHENTICATED");
}

TEST_F(OidcTest, AWithdrawnKeyEndsItsCachedTokens) {
  const std::string token = key.Sign(JwtHeader("ES256", "ec"), ClaimsWith({}));
  ASSERT_EQ(Who(Bearer(token)), "User:eve");
  Publish(SigningKey::Curve("next").Jwk());
  EXPECT_FALSE(Bearer(token).ok());
}

TEST_F(OidcTest, AnUnknownKeyStartsOneFetchInTenSeconds) {
  const SigningKey next = SigningKey::Curve("next");
  for (int i = 0; i < 2; ++i) EXPECT_EQ(SignedBy(next, JwtHeader("ES256", "next")), "OVERLOADED");
  Publish(key.Jwk());
  EXPECT_EQ(SignedBy(next, JwtHeader("ES256", "next")), "UNAUTHENTICATED");
  EXPECT_EQ(fetches, 1);
  clock.passed += OidcVerifier::kFetchInterval;
  EXPECT_EQ(SignedBy(next, JwtHeader("ES256", "next")), "OVERLOADED");
  EXPECT_EQ(fetches, 2);
  Publish(next.Jwk());
  EXPECT_EQ(SignedBy(next, JwtHeader("ES256", "next")), "User:eve");
}

TEST_F(OidcTest, NoTokenPassesWithoutKeysOrProvider) {
  Restart();
  for (int i = 0; i < 2; ++i) EXPECT_EQ(Who(With({})), "OVERLOADED");
  logins = MakeAuthenticator(options, {&clock, &counters, [this] { return known; }});
  EXPECT_EQ(Who(With({})), "UNAUTHENTICATED");
}

}  // namespace
}  // namespace catamaran::broker
