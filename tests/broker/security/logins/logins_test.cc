#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <future>

#include "base/thread_executor.h"
#include "broker/security/login_cache.h"
#include "broker/security/login_limiter.h"
#include "tests/broker/security/logins/login_rig.h"

namespace catamaran::broker {
namespace {

struct LoginsTest : testing::Test, LoginRig {
  LoginsTest() { SetPassword("ada", "pencil"); }

  std::string TokenOf(const std::string& name, const std::string& password) {
    return logins->IssueToken(Basic(name, password).value()).value().text;
  }
  std::string ByCertificate(const std::string& subject) {
    shown->subject = shown->java_subject = subject;
    arrival.certificate = shown;
    return Who(logins->WithoutLogin(arrival));
  }
  Reason WhyEnded(const Caller& caller) { return ReasonOf(logins->CheckStillValid(caller)); }
  void UseUpFailures() {
    for (int i = 0; i < LoginLimiter::kOfAddress.at_once; ++i) {
      ASSERT_EQ(Who(Basic("ada", "guess")), "UNAUTHENTICATED");
    }
  }

  const std::shared_ptr<PeerCertificate> shown = std::make_shared<PeerCertificate>();
};

TEST_F(LoginsTest, TheListenerDecidesAboutClientsWithoutALogin) {
  EXPECT_EQ(Who(logins->WithHeader(arrival, "")), "UNAUTHENTICATED");
  listener.login = LoginMode::kOptional;
  EXPECT_EQ(Who(logins->WithHeader(arrival, "")), kAnonymous);
  EXPECT_EQ(logins->WithoutLogin(arrival).value().listener, "outside");
  EXPECT_EQ(Who(Basic("ada", "wrong")), "UNAUTHENTICATED");
  listener.login = LoginMode::kOff;
  EXPECT_EQ(Who(Basic("ada", "pencil")), kAnonymous);
  EXPECT_EQ(ByCertificate("CN=a"), kAnonymous);
}

TEST_F(LoginsTest, ACertificateIsAUserUntilItExpires) {
  shown->expires = clock.WallNow() + 1000;
  EXPECT_EQ(ByCertificate("CN=a,O=b"), "User:CN=a,O=b");
  EXPECT_EQ(Who(Basic("ada", "pencil")), "User:ada");
  EXPECT_EQ(Who(Basic("ada", "wrong")), "UNAUTHENTICATED");
  const Caller caller = logins->WithoutLogin(arrival).value();
  EXPECT_FALSE(logins->IssueToken(caller));
  clock.passed += std::chrono::seconds(1);
  EXPECT_EQ(WhyEnded(caller), Reason::kLoginExpired);
  EXPECT_EQ(ByCertificate("CN=a,O=b"), "UNAUTHENTICATED");
}

TEST_F(LoginsTest, ASettingSaysWhatNamesACertificate) {
  *shown = {.names = {"a.test", "b.test"},
            .expires = clock.WallNow() + 1000,
            .common_name = "till",
            .uri = "spiffe://shop/till",
            .email = "till@a.test"};
  arrival.certificate = shown;
  const auto named_by = [this](CertificateName kind) {
    options.certificate_name = kind;
    Restart();
    return Who(logins->WithoutLogin(arrival));
  };
  EXPECT_EQ(named_by(CertificateName::kSubject), "UNAUTHENTICATED");
  EXPECT_EQ(named_by(CertificateName::kUri), "User:spiffe://shop/till");
  EXPECT_EQ(named_by(CertificateName::kDns), "User:a.test");
  EXPECT_EQ(named_by(CertificateName::kEmail), "User:till@a.test");
  EXPECT_EQ(named_by(CertificateName::kCommonName), "User:till");
  for (const char* name : {"*", "root", "ada", "a\nb"}) {
    shown->common_name = name;
    EXPECT_EQ(named_by(CertificateName::kCommonName), "UNAUTHENTICATED") << name;
  }
}

TEST_F(LoginsTest, ARefusedCertificateIsAuditedAndIsNotAnonymous) {
  listener.login = LoginMode::kOptional;
  shown->refusal = "certificate has expired";
  arrival.certificate = shown;
  EXPECT_EQ(Who(logins->WithoutLogin(arrival)), "UNAUTHENTICATED");
  EXPECT_EQ(audited.size(), 1u);
  EXPECT_EQ(Who(Basic("ada", "pencil")), "User:ada");
}

TEST_F(LoginsTest, ACertificateGainsNothingByItsName) {
  EXPECT_EQ(ByCertificate("Broker:1"), "User:Broker:1");
  EXPECT_FALSE(logins->WithoutLogin(arrival).value().is_broker);
  for (const char* name : {"ANONYMOUS", "root", "ada"}) {
    EXPECT_EQ(ByCertificate(name), "UNAUTHENTICATED");
  }
  listener.mechanisms.erase(Mechanism::kCertificate);
  EXPECT_EQ(ByCertificate("CN=a"), "UNAUTHENTICATED");
}

TEST_F(LoginsTest, BasicIsCheckedAgainstEitherCredential) {
  SetPassword("bob", "a:b", {ScramHash::kSha512});
  EXPECT_EQ(Who(Basic("bob", "a:b")), "User:bob");
  EXPECT_EQ(Who(logins->WithHeader(arrival, "bASIC  YWRhOnBlbmNpbA==")), "User:ada");
  EXPECT_EQ(Basic("bob", "pencil").status(), WrongPassword());
  EXPECT_EQ(Basic("eve", "pencil").status(), WrongPassword());
  EXPECT_EQ(Who(Basic("ada", std::string("pencil\0", 7))), "UNAUTHENTICATED");
  for (const char* value : {"Basic", "Basic ", "Basic !", "Basic YWRh", "Digest x", "Bearer "}) {
    EXPECT_EQ(Who(logins->WithHeader(arrival, value)), "UNAUTHENTICATED") << value;
  }
}

TEST_F(LoginsTest, EvenACachedLoginNeedsTlsAndTheMechanism) {
  const std::string token = TokenOf("ada", "pencil");
  ASSERT_EQ(Who(Bearer(token)), "User:ada");
  arrival.encrypted = false;
  EXPECT_EQ(Who(Basic("ada", "pencil")), "UNAUTHENTICATED");
  EXPECT_EQ(Who(Bearer(token)), "UNAUTHENTICATED");
  arrival.encrypted = true;
  listener.mechanisms.erase(Mechanism::kPlain);
  EXPECT_EQ(Who(Basic("ada", "pencil")), "UNAUTHENTICATED");
  EXPECT_EQ(Who(Bearer(token)), "UNAUTHENTICATED");
}

TEST_F(LoginsTest, StoredUsersCantTakeReservedNames) {
  SetPassword("root", "stored");
  SetPassword("ANONYMOUS", "stored");
  EXPECT_EQ(Who(Basic("root", "stored")), "UNAUTHENTICATED");
  EXPECT_EQ(Who(Basic("ANONYMOUS", "stored")), "UNAUTHENTICATED");
  EXPECT_TRUE(logins->CheckStillValid(Basic("root", "first secret").value()).ok());
  EXPECT_TRUE(logins->CheckStillValid(Caller()).ok());
  options.admin_password = "";
  Restart();
  EXPECT_EQ(Who(Basic("root", "")), "UNAUTHENTICATED");
  EXPECT_EQ(Who(Basic("root", "stored")), "User:root");
}

TEST_F(LoginsTest, ANewPasswordEndsLoginsAndTokens) {
  const Caller caller = Basic("ada", "pencil").value();
  const std::string token = TokenOf("ada", "pencil");
  SetPassword("bob", "other");
  EXPECT_EQ(Who(Bearer(token)), "User:ada");
  SetPassword("ada", "new");
  EXPECT_EQ(WhyEnded(caller), Reason::kLoginExpired);
  EXPECT_FALSE(logins->IssueToken(caller));
  EXPECT_EQ(Who(Basic("ada", "pencil")), "UNAUTHENTICATED");
  EXPECT_EQ(Who(Bearer(token)), "UNAUTHENTICATED");
  EXPECT_EQ(Who(Basic("ada", "new")), "User:ada");
}

TEST_F(LoginsTest, ARecreatedUserGetsNoOldLoginBack) {
  const Caller caller = Basic("ada", "pencil").value();
  const std::string token = TokenOf("ada", "pencil");
  DeleteUser("ada");
  EXPECT_EQ(WhyEnded(caller), Reason::kLoginExpired);
  EXPECT_EQ(Who(Basic("ada", "pencil")), "UNAUTHENTICATED");
  SetPassword("ada", "pencil");  // with the same salt, too
  EXPECT_EQ(WhyEnded(caller), Reason::kLoginExpired);
  EXPECT_EQ(Who(Bearer(token)), "UNAUTHENTICATED");
}

TEST_F(LoginsTest, ATokenWorksAtEveryBrokerUntilItExpiresAndGetsNoOther) {
  const std::string token = TokenOf("ada", "pencil");
  const std::string of_admin = TokenOf("root", "first secret");
  Restart();
  EXPECT_EQ(Who(Bearer(of_admin)), "User:root");
  clock.passed += options.token_lifetime - std::chrono::milliseconds(1);
  const Caller caller = Bearer(token).value();
  EXPECT_FALSE(logins->IssueToken(caller));
  clock.passed += std::chrono::milliseconds(1);
  EXPECT_EQ(WhyEnded(caller), Reason::kLoginExpired);
  EXPECT_EQ(Who(Bearer(token)), "LOGIN_EXPIRED");
}

TEST_F(LoginsTest, NoByteOfATokenCanBeChanged) {
  SetPassword("adb", "pencil");
  const std::string token = TokenOf("ada", "pencil");
  for (size_t i = 0; i < token.size(); ++i) {
    std::string changed = token;
    changed[i] ^= 1;
    EXPECT_FALSE(Bearer(changed).ok()) << changed;
    EXPECT_FALSE(Bearer(token.substr(0, i)).ok()) << i;
  }
  LoginRig other_cluster;
  other_cluster.SetPassword("ada", "pencil");
  EXPECT_EQ(Who(other_cluster.Bearer(token)), "UNAUTHENTICATED");
}

TEST_F(LoginsTest, TheAdministratorsTokenEndsWithItsPassword) {
  const std::string token = TokenOf("root", "first secret");
  options.admin_password = "second secret";
  Restart();
  EXPECT_EQ(Who(Bearer(token)), "UNAUTHENTICATED");
}

TEST_F(LoginsTest, WithoutTheClustersSecretATokenBelongsToItsProcess) {
  known.state = std::make_shared<metadata::SecurityState>();
  const std::string token = TokenOf("root", "first secret");
  EXPECT_EQ(Who(LoginRig().Bearer(token)), "UNAUTHENTICATED");
  SetPassword("ada", "pencil");
  EXPECT_EQ(Who(Bearer(token)), "User:root");
}

TEST_F(LoginsTest, ABrokerThatIsBehindAsksForARetry) {
  LoginRig behind;
  EXPECT_EQ(Who(behind.Bearer(TokenOf("root", "first secret"))), "OVERLOADED");
  behind.known = known;
  SetPassword("ada", "new");
  const std::string token = TokenOf("ada", "new");
  EXPECT_EQ(Who(behind.Bearer(token)), "OVERLOADED");
  EXPECT_TRUE(behind.logins->CheckStillValid(Basic("ada", "new").value()).ok());
  behind.known = known;
  EXPECT_EQ(Who(behind.Bearer(token)), "User:ada");
}

TEST_F(LoginsTest, AStartingBrokerKnowsOnlyTheFirstAdministrator) {
  known.loaded = false;
  for (int i = 0; i <= LoginLimiter::kOfAddress.at_once; ++i) {
    EXPECT_EQ(Who(Basic("ada", "pencil")), "OVERLOADED");
  }
  EXPECT_EQ(Who(Basic("root", "first secret")), "User:root");
  known.loaded = true;
  EXPECT_EQ(Who(Basic("ada", "pencil")), "User:ada");
}

TEST_F(LoginsTest, ALimitedAddressKeepsItsCachedPasswordsAndTokens) {
  SetPassword("bob", "pencil");
  const Arrival limited = arrival;
  arrival.address = "ipv4:192.0.2.2:5000";
  const std::string token = TokenOf("bob", "pencil");
  arrival = limited;
  ASSERT_EQ(Who(Basic("ada", "pencil")), "User:ada");
  UseUpFailures();
  audited.clear();
  arrival.address = "ipv4:192.0.2.1:5001";
  EXPECT_EQ(Who(Basic("ada", "guess")), "OVERLOADED");
  EXPECT_EQ(Who(Basic("bob", "pencil")), "OVERLOADED");  // cached, but for another address
  EXPECT_THAT(audited, testing::IsEmpty());
  EXPECT_EQ(counters.Get(Counter::kLoginFailures), LoginLimiter::kOfAddress.at_once + 2);
  EXPECT_EQ(Who(Basic("ada", "pencil")), "User:ada");
  EXPECT_EQ(Who(Bearer(token)), "User:bob");
  clock.passed += LoginLimiter::kOfAddress.interval;
  EXPECT_EQ(Who(Basic("bob", "pencil")), "User:bob");
}

TEST_F(LoginsTest, ALimitedAddressCannotGuessAPasswordThatIsInUseThere) {
  const Arrival connected = arrival;
  ASSERT_EQ(Who(Basic("ada", "pencil")), "User:ada");
  UseUpFailures();
  arrival.address = "ipv4:192.0.2.1:5001";
  for (int i = 0; i < LoginLimiter::kOfAddress.at_once; ++i)
    Basic("ada", Cat("guess ", i)).IgnoreError();
  EXPECT_EQ(Who(Basic("ada", "pencil")), "OVERLOADED");
  arrival = connected;
  EXPECT_EQ(Who(Basic("ada", "pencil")), "User:ada");
}

TEST_F(LoginsTest, RepeatedCallsAreOneLoginInTheAuditLog) {
  for (int i = 0; i < 3; ++i) EXPECT_TRUE(Basic("ada", "pencil").value().sent_password);
  for (int i = 0; i < 2; ++i) EXPECT_FALSE(Basic("ada", "guess").ok());
  for (int i = 0; i < 3; ++i) EXPECT_FALSE(logins->WithHeader(arrival, "").ok());
  for (int i = 0; i < 3; ++i) ByCertificate("CN=a");
  EXPECT_THAT(audited,
              testing::ElementsAre("login ada Basic User:ada ipv4:192.0.2.1:5000 ok",
                                   "login ada Basic User:ANONYMOUS ipv4:192.0.2.1:5000 failed",
                                   "login ada Basic User:ANONYMOUS ipv4:192.0.2.1:5000 failed",
                                   "login  none User:ANONYMOUS ipv4:192.0.2.1:5000 failed",
                                   "login CN=a certificate User:CN=a ipv4:192.0.2.1:5000 ok"));
  EXPECT_EQ(counters.Get(Counter::kLogins), 2);
  EXPECT_EQ(counters.Get(Counter::kLoginFailures), 3);
}

TEST_F(LoginsTest, ThreadsLogInTogether) {
  std::vector<std::promise<void>> done(4);
  std::vector<std::future<void>> ends;
  std::vector<std::unique_ptr<Executor>> threads;
  for (std::promise<void>& promise : done) {
    ends.push_back(promise.get_future());
    threads.push_back(MakeThreadExecutor("login", SystemClock()));
    threads.back()->Post([this, &promise] {
      for (int i = 0; i < 10; ++i) {
        EXPECT_EQ(Who(Bearer(TokenOf("root", "first secret"))), "User:root");
        EXPECT_EQ(Who(Basic("ada", "guess")), "UNAUTHENTICATED");
      }
      promise.set_value();
    });
  }
  for (std::future<void>& end : ends) end.wait();
}

TEST(LoginLimiterTest, AnIpv6NetworkIsOneAddress) {
  RigClock clock;
  LoginLimiter limiter(&clock);
  for (int i = 0; i < LoginLimiter::kOfAddress.at_once; ++i) {
    limiter.CountFailure(Cat("ipv6:[2001:db8::", i, "]:1"));
    limiter.CountFailure("ipv6:[::ffff:192.0.2.1]:1");
  }
  EXPECT_FALSE(limiter.Admits("ipv6:[2001:db8::ffff]:1"));
  EXPECT_TRUE(limiter.Admits("ipv6:[2001:db8:0:1::1]:1"));
  EXPECT_FALSE(limiter.Admits("ipv4:192.0.2.1:1"));
  EXPECT_TRUE(limiter.Admits("ipv6:[::ffff:192.0.2.2]:1"));
}

TEST(LoginLimiterTest, ManyAddressesShareOneLimit) {
  RigClock clock;
  LoginLimiter limiter(&clock);
  const auto address = [](size_t i) { return Cat("ipv4:10.0.", i / 256, ".", i % 256, ":1"); };
  for (size_t i = 1; i < LoginLimiter::kAddressesMax; ++i) limiter.CountFailure(address(i));
  EXPECT_FALSE(limiter.Admits(address(1)));
  EXPECT_TRUE(limiter.Admits(address(0)));
  limiter.CountFailure(address(0));
  EXPECT_FALSE(limiter.Admits("ipv4:192.0.2.1:1"));
  clock.passed += 2 * LoginLimiter::kRemembered;
  EXPECT_TRUE(limiter.Admits(address(1)));
  for (int i = 0; i < LoginLimiter::kOfAll.at_once; ++i) limiter.CountFailure(address(0));
  EXPECT_TRUE(limiter.Admits(address(1)));  // forgotten
}

TEST(LoginCacheTest, ForgetsWhatIsntUsed) {
  RigClock clock;
  LoginCache cache(&clock);
  EXPECT_NE(cache.KeyOf({"ab", "c"}), cache.KeyOf({"a", "bc"}));
  EXPECT_NE(cache.KeyOf({"a"}), LoginCache(&clock).KeyOf({"a"}));
  cache.Add("used", {});
  cache.Add("idle", {});
  const Caller large = {.groups = {std::string(LoginCache::kGenerationBytes / 8, 'g')}};
  for (int i = 0; i < 20; ++i) {
    cache.Add(Cat(i), large);
    ASSERT_TRUE(cache.Find("used"));
  }
  EXPECT_FALSE(cache.Find("idle"));
  clock.passed += 2 * LoginCache::kGenerationAge;
  EXPECT_FALSE(cache.Find("used"));
}

}  // namespace
}  // namespace catamaran::broker
