// Certificate files that are replaced while the broker runs.
#include "broker/security/certificates.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "base/error.h"
#include "tests/base/net/test_certificates.h"

namespace catamaran::broker {
namespace {

namespace fs = std::filesystem;
using ::testing::HasSubstr;

class CertificatesTest : public ::testing::Test, public Clock {
 protected:
  // As Kubernetes mounts a secret: each file is a link through the link "data".
  CertificatesTest() {
    std::string pattern = ::testing::TempDir() + "/catamaran-certificates-XXXXXX";
    root_ = mkdtemp(pattern.data());
    for (const char* name : {"certificate", "key", "ca"}) {
      fs::create_symlink(fs::path("data") / name, root_ / name);
    }
    Mount(first_);
    certificates_ = *Load();
  }
  ~CertificatesTest() override { fs::remove_all(root_); }

  MonotonicTime Now() const override { return SystemClock().Now(); }
  TimestampMs WallNow() const override {
    return TimestampMs(SystemClock().WallNow().value() + ahead_ms_);
  }

  absl::StatusOr<std::unique_ptr<Certificates>> Load() {
    return Certificates::Load({root_ / "certificate", root_ / "key", root_ / "ca", "localhost"},
                              this, &counters_);
  }
  void Mount(const TlsMaterial& material) {
    const fs::path folder = root_ / std::to_string(++mounts_);
    fs::create_directory(folder);
    std::ofstream(folder / "certificate") << material.certificate;
    std::ofstream(folder / "key") << material.key;
    std::ofstream(folder / "ca") << material.authorities;
    fs::create_symlink(folder, root_ / "next");
    fs::rename(root_ / "next", root_ / "data");
  }
  void Look(int times) {
    for (int i = 0; i < times; ++i) certificates_->Look();
  }
  bool Uses(const TlsMaterial& material) {
    return certificates_->Current()->material() == material;
  }
  int64_t refusals() { return counters_.Get(Counter::kCertificatesRefused); }

  const TestAuthority authority_;
  const TlsMaterial first_ = authority_.Issue();
  const TlsMaterial second_ = authority_.Issue({.valid_until = std::chrono::hours(100)});
  fs::path root_;
  int mounts_ = 0;
  int64_t ahead_ms_ = 0;
  Counters counters_;
  std::unique_ptr<Certificates> certificates_;
};

TEST_F(CertificatesTest, FollowsASwappedLink) {
  const auto old = certificates_->Current();
  Look(kLooksUntilRefusal);
  EXPECT_EQ(certificates_->Current(), old);
  Mount(second_);
  Look(kLooksUntilUse - 1);
  EXPECT_TRUE(Uses(first_));
  Look(1);
  EXPECT_TRUE(Uses(second_));
  EXPECT_GT(certificates_->expires(), old->expires());
}

TEST_F(CertificatesTest, WaitsForTheKeyOfANewCertificate) {
  std::ofstream(root_ / "certificate") << second_.certificate;
  Look(kLooksUntilRefusal - 1);
  EXPECT_TRUE(Uses(first_));
  std::ofstream(root_ / "key") << second_.key;
  Look(kLooksUntilUse);
  EXPECT_TRUE(Uses(second_));
  EXPECT_EQ(refusals(), 0);
}

TEST_F(CertificatesTest, RefusesBadFilesOnceAndDoesNotStartWithThem) {
  const TlsMaterial foreign = TestAuthority("CN=other").Issue();
  const std::pair<TlsMaterial, const char*> cases[] = {
      {{"junk", first_.key, first_.authorities}, "damaged"},
      {{first_.certificate, second_.key, first_.authorities}, "doesn't belong"},
      {{first_.certificate, first_.key, ""}, "/ca is empty"},
      {{foreign.certificate, foreign.key, first_.authorities}, "isn't issued by the CA"},
      {authority_.Issue({.valid_until = std::chrono::hours(-1)}), "expired"},
      {authority_.Issue({.names = {"client"}}), "doesn't have the DNS name localhost"},
  };
  for (const auto& [material, why] : cases) {
    const int64_t before = refusals();
    Mount(material);
    Look(2 * kLooksUntilRefusal);
    EXPECT_TRUE(Uses(first_));
    EXPECT_THAT(certificates_->refusal(), HasSubstr(why));
    EXPECT_EQ(refusals(), before + 1);
    EXPECT_EQ(ReasonOf(Load().status()), Reason::kInvalidConfig);
    EXPECT_THAT(std::string(Load().status().message()), HasSubstr(why));
  }
}

TEST_F(CertificatesTest, ARefusalEndsWhenTheOldFilesAreBack) {
  fs::remove(root_ / "data");
  Look(kLooksUntilRefusal);
  EXPECT_THAT(certificates_->refusal(), HasSubstr("can't be read"));
  Mount(first_);
  Look(1);
  EXPECT_EQ(certificates_->refusal(), "");
}

TEST_F(CertificatesTest, UsesARefusedCertificateOnceItIsValid) {
  const TlsMaterial early = authority_.Issue({.valid_from = std::chrono::hours(1)});
  Mount(early);
  Look(kLooksUntilRefusal);
  EXPECT_THAT(certificates_->refusal(), HasSubstr("isn't valid before"));
  ahead_ms_ = 2 * 3'600'000;
  Look(1);
  EXPECT_TRUE(Uses(early));
  EXPECT_EQ(certificates_->refusal(), "");
}

}  // namespace
}  // namespace catamaran::broker
