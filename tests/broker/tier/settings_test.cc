#include "base/error.h"
#include "base/text.h"
#include "broker/tier/store/real_store.h"
#include "gmock/gmock.h"

namespace catamaran::broker {
namespace {

TEST(BucketSettings, AnAddressGivesUrlPrefixRegionAndSts) {
  const auto parts = [](const char* url, const char* region) {
    const BucketAddress address = ParseBucketAddress(url, region).value();
    return Cat(address.url, " ", address.prefix, " ", address.region, " ", address.sts_url);
  };
  EXPECT_EQ(parts("s3://logs/a/b.c/", "eu-west-1"),
            "https://logs.s3.eu-west-1.amazonaws.com a/b.c/ eu-west-1 "
            "https://sts.eu-west-1.amazonaws.com/");
  EXPECT_EQ(parts("s3://my.logs", "cn-north-1"),
            "https://s3.cn-north-1.amazonaws.com.cn/my.logs  cn-north-1 "
            "https://sts.cn-north-1.amazonaws.com.cn/");
  EXPECT_EQ(parts("http://[::1]:9000/logs/a", ""), "http://[::1]:9000/logs a/ us-east-1 ");
  EXPECT_EQ(ParseBucketAddress("file:///my logs", "").value().folder, "/my logs");
}

TEST(BucketSettings, RefusesAddressesThatCouldMeanSomethingElse) {
  for (const char* url :
       {"logs", "s3://", "https://host", "https://host/", "https://a:hush@host/b", "s3://b/../c",
        "s3://b//c", "s3://b/c?d", "s3://b/c d", "file://here", "ftp://host/b"}) {
    const absl::Status status = ParseBucketAddress(url, "eu").status();
    EXPECT_EQ(ReasonOf(status), Reason::kInvalidConfig) << url;
    EXPECT_THAT(status.ToString(), testing::Not(testing::HasSubstr("hush")));
  }
  EXPECT_FALSE(ParseBucketAddress("s3://logs", "").ok());
  EXPECT_FALSE(ParseBucketAddress("s3://logs", "other.example/").ok());
  EXPECT_FALSE(ParseBucketAddress("s3://logs/" + std::string(300, 'a'), "eu").ok());
}

TEST(BucketSettings, AServerNeedsOneSourceOfKeys) {
  const std::string url = "https://store.example/logs";
  for (const StoreSettings& valid : std::vector<StoreSettings>{
           {},
           {.url = "file:///a"},
           {.url = url, .keys_file = "k"},
           {.url = url, .token_file = "t", .sts_url = "https://store.example"},
           {.url = "s3://logs", .region = "eu", .role = "r", .token_file = "t"}}) {
    EXPECT_EQ(CheckStoreSettings(valid), absl::OkStatus());
  }
  for (const StoreSettings& invalid : std::vector<StoreSettings>{
           {.keys_file = "k"},
           {.url = "file:///a", .region = "eu"},
           {.url = url},
           {.url = url, .keys_file = "k", .role = "r"},
           {.url = url, .role = "r", .token_file = "t"},
           {.url = url, .token_file = "t", .sts_url = "http://store.example"},
           {.url = "s3://logs", .region = "eu", .token_file = "t"}}) {
    EXPECT_EQ(ReasonOf(CheckStoreSettings(invalid)), Reason::kInvalidConfig);
  }
}

TEST(BucketSettings, UploadsAskForNothingThatCanNotBeRead) {
  const auto check = [](const UploadSettings& uploads, const char* url = "https://a.example/logs") {
    return CheckStoreSettings(
        {.url = url, .keys_file = url[0] == 'f' ? "" : "k", .uploads = uploads});
  };
  EXPECT_EQ(check({"aws:kms", "arn:aws:kms:eu-west-1:1:key/a", "GLACIER_IR"}), absl::OkStatus());
  for (const UploadSettings& invalid : std::vector<UploadSettings>{{.kms_key = "a"},
                                                                   {"AES256", "a"},
                                                                   {"aws:kms", "a b"},
                                                                   {.storage_class = "glacier"},
                                                                   {.storage_class = "GLACIER"},
                                                                   {"", "", "DEEP_ARCHIVE"}}) {
    EXPECT_EQ(ReasonOf(check(invalid)), Reason::kInvalidConfig);
  }
  EXPECT_FALSE(check({.encryption = "AES256"}, "file:///a").ok()) << "a folder isn't encrypted";
}

}  // namespace
}  // namespace catamaran::broker
