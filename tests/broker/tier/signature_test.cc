// The examples are Amazon's, from the page "Signature Calculations for the Authorization Header:
// Transferring Payload in a Single Chunk" of S3's API reference.
#include "broker/tier/store/signature.h"

#include "gmock/gmock.h"

namespace catamaran::broker {
namespace {

using testing::EndsWith;

constexpr char kExampleBucket[] = "https://examplebucket.s3.amazonaws.com";
constexpr TimestampMs kExampleTime(1'369'353'600'000);  // 2013-05-24T00:00:00Z

std::map<std::string, std::string> SignedHeaders(HttpCall call, const char* token = "") {
  call.headers[kPayloadHeader] = Sha256Hex(call.body.view());
  SignForS3({"AKIAIOSFODNN7EXAMPLE", "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY", token},
            "us-east-1", kExampleTime, &call);
  return call.headers;
}

std::string AuthorizationOf(const std::string& target, HttpCall call = {}) {
  call.url = kExampleBucket + target;
  return SignedHeaders(call)["Authorization"];
}

TEST(S3Signature, AmazonsExampleOfAGet) {
  EXPECT_EQ(AuthorizationOf("/test.txt", {.headers = {{"Range", "bytes=0-9"}}}),
            "AWS4-HMAC-SHA256 Credential=AKIAIOSFODNN7EXAMPLE/20130524/us-east-1/s3/aws4_request, "
            "SignedHeaders=host;range;x-amz-content-sha256;x-amz-date, "
            "Signature=f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41");
}

TEST(S3Signature, AmazonsExampleOfAPut) {
  const HttpCall put = {.method = "PUT",
                        .headers = {{"Date", "Fri, 24 May 2013 00:00:00 GMT"},
                                    {"x-amz-storage-class", "REDUCED_REDUNDANCY"}},
                        .body = Buffer::Copy("Welcome to Amazon S3.")};
  EXPECT_THAT(AuthorizationOf("/test%24file.text", put),
              EndsWith("=98ad721746da40c64f1a55b78f14c238d841ea1380cd77a1b5971af0ece108bd"));
}

TEST(S3Signature, AmazonsExamplesOfQueries) {
  EXPECT_THAT(AuthorizationOf("?lifecycle"),
              EndsWith("=fea454ca298b7da1c68078a5d1bdbfbbe0d65c699e0f91ac7a200a0136783543"));
  for (const char* query : {"/?max-keys=2&prefix=J", "/?prefix=%4a&max-keys=2"}) {
    EXPECT_THAT(AuthorizationOf(query),
                EndsWith("=34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7"));
  }
}

// The expected signature is that of Amazon's botocore.
TEST(S3Signature, APagesTokenAndASessionsToken) {
  auto headers = SignedHeaders(
      {.url = "http://store.example:9000/logs/?continuation-token=1%2Ba%2Fb%3D&list-type=2"},
      "a+session/token");
  EXPECT_EQ(headers["x-amz-security-token"], "a+session/token");
  EXPECT_THAT(headers["Authorization"],
              EndsWith("=23a11210e4f68432b3ba704ea3edd7ff25e279a9bf61b274bf8e9e3e17ba102d"));
}

TEST(S3Signature, TheHostHasNoDefaultPort) {
  EXPECT_EQ(SignedHeaders({.url = "https://a.example:443/b"})["Host"], "a.example");
  EXPECT_EQ(SignedHeaders({.url = "http://[::1]:80/b"})["Host"], "[::1]");
  EXPECT_EQ(SignedHeaders({.url = "http://a.example:443/b"})["Host"], "a.example:443");
  EXPECT_EQ(SignedHeaders({.url = "http://a.example:8080/b"})["Host"], "a.example:8080");
}

}  // namespace
}  // namespace catamaran::broker
