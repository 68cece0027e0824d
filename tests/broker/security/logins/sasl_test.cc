#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <openssl/evp.h>

#include "broker/security/login_limiter.h"
#include "broker/security/sasl_messages.h"
#include "tests/broker/security/logins/login_rig.h"

namespace catamaran::broker {
namespace {

using std::string_literals::operator""s;

std::string FromBase64(std::string_view text) {
  std::string bytes;
  EXPECT_TRUE(absl::Base64Unescape(ToAbsl(text), &bytes));
  return bytes;
}

TEST(ScramTest, AnswersTheExampleOfRfc7677) {
  ScramServer server(ScramHash::kSha256);
  EXPECT_EQ(server.ReadFirst("n,,n=user,r=rOprNGfwEbeRWgbNEkqO").value(), "user");
  const std::string nonce = "r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0";
  EXPECT_EQ(server.AnswerFirst(CredentialFromPassword(ScramHash::kSha256, "pencil",
                                                      FromBase64("W22ZaJ0SNY7soEsUEjb6gQ=="), 4096),
                               "%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0"),
            nonce + ",s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096");
  const std::string proof = ",p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=";
  EXPECT_EQ(server.AnswerFinal("c=biws," + nonce + proof, WrongPassword()).value(),
            "v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=");
}

TEST(ScramTest, RefusesMalformedFirstMessages) {
  for (const char* message :
       {"", "n,", "n,,", "n,,n=ada", "n,,n=,r=x", "n,,n=ada,r=", "n,,r=x,n=ada", "n,,n=a=2Xb,r=x",
        "n,,n=ada,r=a b", "p=tls-unique,,n=ada,r=x", "n,,m=must,n=ada,r=x", "n,ada,n=ada,r=x",
        "n,a=root,n=ada,r=x"}) {
    EXPECT_EQ(ReasonOf(ScramServer(ScramHash::kSha256).ReadFirst(message).status()),
              Reason::kUnauthenticated)
        << message;
  }
}

// Its proof always fits what it sends, so only the server's other checks can refuse that.
struct ScramClient {
  std::string name = "ada";
  std::string password = "pencil";
  ScramHash hash = ScramHash::kSha256;
  std::string header = "n,,";
  std::string repeated_header = header;
  std::string before_nonce;

  absl::StatusOr<Caller> LogIn(LoginRig& rig) {
    CATAMARAN_RETURN_IF_ERROR(Begin(rig));
    return End();
  }
  absl::Status Begin(LoginRig& rig) {
    exchange = rig.logins->BeginSasl(rig.arrival, Cat("SCRAM-SHA-", 8 * HashBytes(hash)));
    CATAMARAN_ASSIGN_OR_RETURN(auto turn, exchange->Step(Cat(header, "n=", name, ",r=mine")));
    EXPECT_FALSE(turn.caller);
    challenge = turn.answer;
    return absl::OkStatus();
  }
  std::string Field(size_t index) const {
    return std::string(Split(challenge, ',')[index].substr(2));
  }
  absl::StatusOr<Caller> End() {
    const std::string salt = FromBase64(Field(1));
    std::string salted(HashBytes(hash), '\0');
    PKCS5_PBKDF2_HMAC(password.c_str(), -1, reinterpret_cast<const uint8_t*>(salt.data()),
                      static_cast<int>(salt.size()), std::stoi(Field(2)),
                      hash == ScramHash::kSha256 ? EVP_sha256() : EVP_sha512(),
                      static_cast<int>(salted.size()), reinterpret_cast<uint8_t*>(salted.data()));
    last = Cat("c=", absl::Base64Escape(repeated_header), ",r=", before_nonce, Field(0));
    const std::string transcript = Cat("n=", name, ",r=mine,", challenge, ",", last);
    std::string proof = Hmac(hash, salted, "Client Key");
    const std::string signature = Hmac(hash, Digest(hash, proof), transcript);
    for (size_t i = 0; i < proof.size(); ++i) proof[i] ^= signature[i];
    last += ",p=" + absl::Base64Escape(proof);
    CATAMARAN_ASSIGN_OR_RETURN(auto turn, exchange->Step(last));
    EXPECT_EQ(FromBase64(turn.answer.substr(2)),
              Hmac(hash, Hmac(hash, salted, "Server Key"), transcript));
    return turn.caller.value();
  }

  std::unique_ptr<SaslExchange> exchange;
  std::string challenge;
  std::string last;
};

struct SaslTest : testing::Test, LoginRig {
  SaslTest() { SetPassword("ada", "pencil"); }

  std::string Scram(ScramClient client) { return Who(client.LogIn(*this)); }
  absl::StatusOr<Caller> InOneStep(const std::string& mechanism, const std::string& message) {
    CATAMARAN_ASSIGN_OR_RETURN(auto turn, logins->BeginSasl(arrival, mechanism)->Step(message));
    return turn.caller.value();
  }
};

TEST_F(SaslTest, ScramTakesBothHashesAndTheFirstAdministrator) {
  for (ScramHash hash : {ScramHash::kSha256, ScramHash::kSha512}) {
    EXPECT_EQ(Scram({"ada", "pencil", hash}), "User:ada");
    EXPECT_EQ(Scram({"ada", "pen", hash}), "UNAUTHENTICATED");
    EXPECT_EQ(Scram({"root", "first secret", hash}), "User:root");
  }
  const Caller caller = ScramClient().LogIn(*this).value();
  EXPECT_EQ(caller.address, arrival.address);
  EXPECT_EQ(caller.listener, "outside");
  EXPECT_EQ(caller.expires, TimestampMs(0));
  EXPECT_FALSE(logins->IssueToken(caller));
}

TEST_F(SaslTest, ScramReadsEscapedNames) {
  SetPassword("a,b=c", "pencil");
  EXPECT_EQ(Scram({"a=2Cb=3Dc"}), "User:a,b=c");
}

TEST_F(SaslTest, ScramTakesOnlyItsNonceOrKcatsFormOfIt) {
  EXPECT_EQ(Scram({.before_nonce = "mine"}), "User:ada");
  EXPECT_EQ(Scram({.before_nonce = "other"}), "UNAUTHENTICATED");
  EXPECT_EQ(Scram({.before_nonce = "minemine"}), "UNAUTHENTICATED");
}

TEST_F(SaslTest, ScramChecksTheRepeatedHeaderAndTheAuthzid) {
  EXPECT_EQ(Scram({.header = "y,,"}), "User:ada");
  EXPECT_EQ(Scram({.header = "n,a=ada,"}), "User:ada");
  EXPECT_EQ(Scram({.header = "n,a=root,"}), "UNAUTHENTICATED");
  EXPECT_EQ(Scram({.repeated_header = "y,,"}), "UNAUTHENTICATED");
  EXPECT_EQ(Scram({.repeated_header = "n,a=root,"}), "UNAUTHENTICATED");
}

TEST_F(SaslTest, ScramCantBeReplayedOrTriedTwice) {
  ScramClient first;
  ASSERT_EQ(Who(first.LogIn(*this)), "User:ada");
  EXPECT_FALSE(first.exchange->Step(first.last).ok());
  ScramClient second;
  ASSERT_TRUE(second.Begin(*this).ok());
  EXPECT_FALSE(second.exchange->Step(first.last).ok());
  EXPECT_EQ(Who(second.End()), "UNAUTHENTICATED");
}

TEST_F(SaslTest, ScramFailsIfThePasswordChangesMeanwhile) {
  ScramClient client;
  ASSERT_TRUE(client.Begin(*this).ok());
  SetPassword("ada", "new");
  EXPECT_EQ(Who(client.End()), "UNAUTHENTICATED");
}

TEST_F(SaslTest, AnUnknownUserLooksLikeAWrongPassword) {
  ChangeUsers([](auto& users) {
    users["ada"].credentials = {
        {ScramHash::kSha256, CredentialFromPassword(ScramHash::kSha256, "x")}};
  });
  ScramClient known_user;
  ScramClient unknown{"eve"};
  EXPECT_EQ(known_user.LogIn(*this).status(), WrongPassword());
  EXPECT_EQ(unknown.LogIn(*this).status(), WrongPassword());
  EXPECT_EQ(unknown.challenge.size(), known_user.challenge.size());
  EXPECT_EQ(unknown.Field(2), known_user.Field(2));
  EXPECT_EQ(ScramClient({"ada", "x", ScramHash::kSha512}).LogIn(*this).status(), WrongPassword());

  Restart();
  ScramClient again{"eve"};
  ScramClient another{"mal"};
  ASSERT_TRUE(again.Begin(*this).ok() && another.Begin(*this).ok());
  EXPECT_EQ(again.Field(1), unknown.Field(1));
  EXPECT_NE(another.Field(1), unknown.Field(1));
}

TEST_F(SaslTest, ALimitedAddressKeepsOnlyTheUsersThatLoggedInThere) {
  SetPassword("bob", "pencil");
  ASSERT_EQ(Scram({"ada"}), "User:ada");
  for (int i = 0; i < LoginLimiter::kOfAddress.at_once; ++i) {
    ASSERT_EQ(Scram({"bob", "guess"}), "UNAUTHENTICATED");
  }
  EXPECT_EQ(Scram({"bob"}), "OVERLOADED");
  EXPECT_EQ(Scram({"ada", "guess"}), "OVERLOADED");
  EXPECT_EQ(Scram({"ada"}), "User:ada");
}

TEST_F(SaslTest, OnlyScramIsOfferedWithoutTls) {
  using testing::ElementsAre;
  EXPECT_THAT(logins->SaslMechanisms(arrival),
              ElementsAre("SCRAM-SHA-256", "SCRAM-SHA-512", "PLAIN", "OAUTHBEARER"));
  EXPECT_EQ(logins->BeginSasl(arrival, "GSSAPI"), nullptr);
  arrival.encrypted = false;
  EXPECT_EQ(logins->BeginSasl(arrival, "PLAIN"), nullptr);
  EXPECT_EQ(logins->BeginSasl(arrival, "OAUTHBEARER"), nullptr);
  listener.mechanisms.erase(Mechanism::kScramSha512);
  EXPECT_THAT(logins->SaslMechanisms(arrival), ElementsAre("SCRAM-SHA-256"));
  listener.tls = TlsMode::kRequired;
  EXPECT_THAT(logins->SaslMechanisms(arrival), ElementsAre());
  arrival.encrypted = true;
  listener.login = LoginMode::kOff;
  EXPECT_THAT(logins->SaslMechanisms(arrival), ElementsAre());
}

TEST_F(SaslTest, CleartextLoginsOfferAllWithoutTls) {
  arrival.encrypted = false;
  listener.cleartext_logins = true;
  EXPECT_THAT(logins->SaslMechanisms(arrival),
              testing::ElementsAre("SCRAM-SHA-256", "SCRAM-SHA-512", "PLAIN", "OAUTHBEARER"));
  EXPECT_EQ(Who(InOneStep("PLAIN", "\0ada\0pencil"s)), "User:ada");
  listener.mechanisms.erase(Mechanism::kPlain);
  EXPECT_EQ(logins->BeginSasl(arrival, "PLAIN"), nullptr);
}

TEST_F(SaslTest, Plain) {
  EXPECT_EQ(Who(InOneStep("PLAIN", "\0ada\0pencil"s)), "User:ada");
  EXPECT_EQ(Who(InOneStep("PLAIN", "ada\0ada\0pencil"s)), "User:ada");
  EXPECT_EQ(counters.Get(Counter::kLogins), 2);
  for (const std::string& message :
       {"root\0ada\0pencil"s, "\0ada\0pen"s, "\0ada\0"s, "\0ada"s, ""s, "\0ada\0pencil\0"s}) {
    EXPECT_EQ(Who(InOneStep("PLAIN", message)), "UNAUTHENTICATED");
  }
  SetPassword("ada", std::string(kLoginMessageBytesMax, 'x'));
  EXPECT_EQ(Who(InOneStep("PLAIN", "\0ada\0"s + std::string(kLoginMessageBytesMax, 'x'))),
            "UNAUTHENTICATED");
}

TEST_F(SaslTest, OAuthBearerTakesATokenOfLogin) {
  const Authenticator::Token token = logins->IssueToken(Basic("ada", "pencil").value()).value();
  const std::string auth = "\1auth=Bearer " + token.text;
  EXPECT_EQ(InOneStep("OAUTHBEARER", "n,," + auth + "\1\1").value().expires, token.expires);
  EXPECT_EQ(Who(InOneStep("OAUTHBEARER", "n,a=ada,\1host=h" + auth + "\1k=v\1\1")), "User:ada");

  for (const std::string& message :
       {"n,a=root," + auth + "\1\1", "n,," + auth + "x\1\1", "n,," + auth, "n,,\1\1"s}) {
    const auto exchange = logins->BeginSasl(arrival, "OAUTHBEARER");
    const SaslExchange::Turn refusal = exchange->Step(message).value();
    EXPECT_EQ(refusal.answer, R"({"status":"invalid_token"})");
    EXPECT_FALSE(refusal.caller);
    // Not even a right token helps now.
    EXPECT_EQ(ReasonOf(exchange->Step("n,," + auth + "\1\1").status()), Reason::kUnauthenticated);
  }
}

}  // namespace
}  // namespace catamaran::broker
