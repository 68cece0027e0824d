#include "broker/tier/store/access_keys.h"

#include "gmock/gmock.h"
#include "tests/broker/tier/store_rig.h"

namespace catamaran::broker {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;

TEST(KeysFile, TakesTheFormsThatPeopleHave) {
  for (const char* text :
       {"aws_access_key_id=A\naws_secret_access_key=b/+=#c",
        "# mine\r\n[ logs ]\r\naws_access_key_id = A  ; old\r\n\taws_secret_access_key = b/+=#c "
        "\r\n",
        "export AWS_ACCESS_KEY_ID=\"A\"\nexport AWS_SECRET_ACCESS_KEY='b/+=#c' # new\n",
        "[default]\naws_access_key_id=A\naws_secret_access_key=b/+=#c\n[x]\naws_session_token=t"}) {
    const AccessKeys keys = ParseKeysFile(text).value();
    EXPECT_EQ(Cat(keys.id, "|", keys.secret, "|", keys.session_token), "A|b/+=#c|") << text;
  }
  for (const char* text : {"", "A:b", "aws_access_key_id=A\n#aws_secret_access_key=b",
                           "[a]\naws_access_key_id=A\naws_secret_access_key=b\n[b]\nregion=c"}) {
    EXPECT_FALSE(ParseKeysFile(text).ok()) << text;
  }
}

TEST(KeysFile, AChangeCountsAtOnce) {
  SimStoreRig rig;
  ASSERT_TRUE(rig.Put("a", "x").ok());
  rig.s3.accounts = {{"new", {"other", "token"}}};
  EXPECT_EQ(StoreTroubleOf(rig.Get("a").status()).provider_code, "InvalidAccessKeyId");
  rig.keys_file.reset();
  EXPECT_THAT(StoreTroubleOf(rig.Get("a").status()).problem, HasSubstr("tier.keys_file"));
  rig.keys_file = "aws_access_key_id=new\naws_secret_access_key=other\naws_session_token=token";
  EXPECT_EQ(rig.Get("a").value(), "x");
}

TEST(WebIdentityKeys, AreSharedAndRenewedWithTheCurrentTokenBeforeTheyExpire) {
  SimStoreRig rig(SimStoreRig::kWebIdentity);
  for (int minute = 0; minute < 175; ++minute) {
    rig.token_file = rig.s3.web_token = Cat("token+", minute);
    rig.store().Delete("b", rig.Deadline(), [](absl::Status status) { EXPECT_TRUE(status.ok()); });
    ASSERT_EQ(rig.Delete("a"), absl::OkStatus());
    rig.world.RunFor(1min);
  }
  EXPECT_EQ(rig.sts_calls, 6);
  EXPECT_EQ(rig.store_calls, 350);
}

TEST(WebIdentityKeys, ServeUntilTheyExpireIfStsRefusesNewOnes) {
  SimStoreRig rig(SimStoreRig::kWebIdentity);
  ASSERT_TRUE(rig.Delete("a").ok());
  rig.token_file = "outdated";
  rig.world.RunFor(59min);
  for (int i = 0; i < 20; ++i) EXPECT_TRUE(rig.Delete("a").ok());
  EXPECT_EQ(rig.sts_calls, 2);
  rig.world.RunFor(1min);
  EXPECT_EQ(StoreTroubleOf(rig.Delete("a")).problem,
            "STS answered with HTTP status 400, InvalidIdentityToken: (secret).");
}

TEST(WebIdentityKeys, ARefusalOfStsAnswersTheNextOperationsToo) {
  SimStoreRig rig(SimStoreRig::kWebIdentity);
  rig.server = [](const HttpCall&) { return sim::S3Refusal(403, "AccessDenied"); };
  for (int i = 0; i < 20; ++i)
    EXPECT_THAT(StoreTroubleOf(rig.Delete("a")).advice, HasSubstr("tier.role"));
  EXPECT_EQ(rig.sts_calls, 1);
}

TEST(WebIdentityKeys, AreReplacedWhenTheStoreRefusesThemButNotAllTheTime) {
  SimStoreRig rig(SimStoreRig::kWebIdentity);
  ASSERT_TRUE(rig.Delete("a").ok());
  rig.s3.accounts.clear();
  for (int i = 0; i < 20; ++i) EXPECT_FALSE(rig.Delete("a").ok());
  rig.world.RunFor(1min);
  EXPECT_EQ(rig.Delete("a"), absl::OkStatus());
  EXPECT_EQ(rig.sts_calls, 2);
}

}  // namespace
}  // namespace catamaran::broker
