#include "broker/security/jws_key.h"

#include <gtest/gtest.h>
#include <openssl/err.h>

#include <latch>
#include <memory>
#include <string>
#include <vector>

#include "base/thread_executor.h"
#include "tests/broker/security/logins/signing_key.h"

namespace catamaran::broker {
namespace {

struct JwsKeyTest : testing::Test {
  struct Pair {
    std::string algorithm;
    SigningKey signer;
    JwsKey key;
  };

  static const SigningKey& Rsa() {
    static const SigningKey signer = SigningKey::Rsa("rsa");
    return signer;
  }
  static JwsKey PublicRsa() { return JwsKey::Rsa(Rsa().modulus(), Rsa().exponent()).value(); }
  static Pair OnCurve(const std::string& algorithm, const std::string& curve) {
    const SigningKey signer = SigningKey::Curve("ec", curve);
    return {algorithm, signer, JwsKey::Curve(curve, signer.x(), signer.y()).value()};
  }
  static std::vector<Pair> EachAlgorithm() {
    std::vector<Pair> pairs = {OnCurve("ES256", "P-256"), OnCurve("ES384", "P-384"),
                               OnCurve("ES512", "P-521")};
    for (const char* algorithm : {"RS256", "RS384", "RS512", "PS256", "PS384", "PS512"}) {
      pairs.push_back({algorithm, Rsa(), PublicRsa()});
    }
    return pairs;
  }
  // For a call that must refuse, and leave OpenSSL's error queue empty.
  template <class Result>
  static testing::AssertionResult Refused(const Result& result) {
    if (result) return testing::AssertionFailure() << "it was accepted";
    if (ERR_peek_error() != 0) return testing::AssertionFailure() << "OpenSSL has an error left";
    return testing::AssertionSuccess();
  }

  const std::string zero = std::string(1, '\0');
};

TEST_F(JwsKeyTest, ASignatureFitsOnlyItsTextAndAlgorithm) {
  const std::vector<Pair> pairs = EachAlgorithm();
  for (const auto& [algorithm, signer, key] : pairs) {
    SCOPED_TRACE(algorithm);
    const std::string signature = signer.Signature(algorithm, "text");
    EXPECT_TRUE(key.Verifies(algorithm, "text", signature));
    EXPECT_TRUE(Refused(key.Verifies(algorithm, "test", signature)));
    for (const Pair& other : pairs) {
      if (other.algorithm == algorithm) continue;
      EXPECT_TRUE(Refused(key.Verifies(other.algorithm, "text", signature))) << other.algorithm;
    }
    for (const char* other : {"", "none", "HS256", "rs256", "EdDSA"}) {
      EXPECT_TRUE(Refused(key.Verifies(other, "text", signature))) << other;
    }
    for (const char filler : {'\0', '\xff'}) {
      EXPECT_TRUE(Refused(key.Verifies(algorithm, "text", std::string(signature.size(), filler))));
    }
  }
}

TEST_F(JwsKeyTest, ACurveHasOneDigest) {
  const Pair pair = OnCurve("ES256", "P-256");
  EXPECT_TRUE(Refused(pair.key.Verifies("ES384", "text", pair.signer.Signature("ES384", "text"))));
}

TEST_F(JwsKeyTest, ASignatureHasExactlyItsLength) {
  for (const auto& [algorithm, signer, key] : EachAlgorithm()) {
    const std::string good = signer.Signature(algorithm, "text");
    const size_t half = good.size() / 2;
    const std::string same_numbers = zero + good.substr(0, half) + zero + good.substr(half);
    for (const std::string& signature : {std::string(), zero + good, good + zero, same_numbers}) {
      EXPECT_TRUE(Refused(key.Verifies(algorithm, "text", signature))) << algorithm;
    }
  }
}

TEST_F(JwsKeyTest, ASignatureKeepsItsLeadingZero) {
  for (const Pair& pair : {OnCurve("ES256", "P-256"), Pair{"PS256", Rsa(), PublicRsa()}}) {
    std::string signature;  // these are random, and one in 256 begins with a zero
    while (!signature.starts_with(zero)) signature = pair.signer.Signature(pair.algorithm, "text");
    EXPECT_TRUE(pair.key.Verifies(pair.algorithm, "text", signature)) << pair.algorithm;
    EXPECT_TRUE(Refused(pair.key.Verifies(pair.algorithm, "text", signature.substr(1))));
  }
}

TEST_F(JwsKeyTest, TheSaltOfPssIsAsLongAsTheDigest) {
  for (const int bytes : {0, 31, 32, 33, RSA_PSS_SALTLEN_MAX}) {
    EXPECT_EQ(PublicRsa().Verifies("PS256", "text", Rsa().Signature("PS256", "text", bytes)),
              bytes == 32)
        << bytes;
  }
}

TEST_F(JwsKeyTest, LeadingZerosOfAnRsaKeyDontCount) {
  const JwsKey key = JwsKey::Rsa(zero + Rsa().modulus(), zero + Rsa().exponent()).value();
  EXPECT_TRUE(key.Verifies("RS256", "text", Rsa().Signature("RS256", "text")));
  EXPECT_TRUE(Refused(JwsKey::Rsa(zero + std::string(255, '\xff'), "\x03")));
}

TEST_F(JwsKeyTest, AModulusIsOddAndHas2048To8192Bits) {
  for (const size_t bytes : {256u, 1024u}) {
    EXPECT_TRUE(JwsKey::Rsa(std::string(bytes, '\xff'), "\x03")) << bytes;
    EXPECT_TRUE(Refused(JwsKey::Rsa(std::string(bytes, '\xfe'), "\x03"))) << bytes;
  }
  for (const size_t bytes : {0u, 255u, 1025u}) {
    EXPECT_TRUE(Refused(JwsKey::Rsa(std::string(bytes, '\xff'), "\x03"))) << bytes;
  }
}

TEST_F(JwsKeyTest, AnExponentIsOddAtLeast3AndHasAtMost64Bits) {
  using Numbers = std::vector<std::string>;
  for (const std::string& exponent : Numbers{"\x03", "\x01\x01", zero + std::string(8, '\xff')}) {
    EXPECT_TRUE(JwsKey::Rsa(Rsa().modulus(), exponent)) << testing::PrintToString(exponent);
  }
  for (const std::string& exponent :
       Numbers{"", zero, "\x01", zero + "\x01", "\x02", "\x01" + zero, std::string(9, '\x01')}) {
    EXPECT_TRUE(Refused(JwsKey::Rsa(Rsa().modulus(), exponent)))
        << testing::PrintToString(exponent);
  }
}

TEST_F(JwsKeyTest, APointIsOnItsCurveAndHasCoordinatesOfFullLength) {
  for (const char* curve : {"P-256", "P-384", "P-521"}) {
    SCOPED_TRACE(curve);
    const SigningKey signer = SigningKey::Curve("ec", curve);
    const std::string x = signer.x();
    const std::string y = signer.y();
    std::string beside = y;
    beside.back() ^= 1;
    const std::string origin(x.size(), '\0');
    EXPECT_TRUE(Refused(JwsKey::Curve(curve, x, beside)));
    EXPECT_TRUE(Refused(JwsKey::Curve(curve, origin, origin)));
    EXPECT_TRUE(Refused(JwsKey::Curve(curve, zero + x, zero + y)));
    EXPECT_TRUE(Refused(JwsKey::Curve(curve, x + y[0], y.substr(1))));
    EXPECT_TRUE(Refused(JwsKey::Curve(curve, x, "")));
  }
  const SigningKey other = SigningKey::Curve("ec", "secp256k1");
  EXPECT_TRUE(Refused(JwsKey::Curve("secp256k1", other.x(), other.y())));
  EXPECT_TRUE(Refused(JwsKey::Curve("P-256", other.x(), other.y())));
}

TEST_F(JwsKeyTest, ThreadsShareAKey) {
  const std::vector<Pair> pairs = EachAlgorithm();
  std::latch done(4);
  std::vector<std::unique_ptr<Executor>> threads;
  for (int i = 0; i < 4; ++i) {
    threads.emplace_back(MakeThreadExecutor("verifier", SystemClock()))->Post([&] {
      for (const auto& [algorithm, signer, key] : pairs) {
        const std::string signature = signer.Signature(algorithm, "text");
        EXPECT_TRUE(key.Verifies(algorithm, "text", signature)) << algorithm;
        EXPECT_TRUE(Refused(key.Verifies(algorithm, "test", signature))) << algorithm;
      }
      done.count_down();
    });
  }
  done.wait();
}

}  // namespace
}  // namespace catamaran::broker
