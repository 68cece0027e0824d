// A bucket with S3's API, and its STS, as a server for SimHttp.
#pragma once

#include <map>
#include <set>
#include <string>

#include "base/http/http_client.h"
#include "base/random.h"

namespace catamaran::sim {

inline constexpr char kSimBucketUrl[] = "https://s3.invalid/bucket";
inline constexpr char kSimStsUrl[] = "https://sts.invalid/";

HttpReply S3Refusal(int status, std::string_view code, std::string_view message = "No.");

class SimS3 {
 public:
  struct Account {
    std::string secret;
    std::string session_token = "";
    MonotonicTime expires = kNever;
  };

  SimS3(Clock* clock, Random random) : clock_(clock), random_(random) {}

  HttpReply Serve(const HttpCall& call);

  std::map<std::string, Buffer> objects;
  // Keys of objects that a lifecycle rule has archived, and of those among them that can be read.
  std::set<std::string> archived;
  std::set<std::string> restored;
  std::map<std::string, Account> accounts = {{"id", {"hush"}}};
  std::string web_token = "web token";  // STS gives keys for an hour in exchange for it
  int64_t page_objects_max = 1000;      // a page has any number up to this, also none
  // The probability that a call meets a busy server, a bucket that is away, or a broken proxy.
  double trouble = 0;

 private:
  HttpReply ServeWell(const HttpCall& call);
  HttpReply Get(const HttpCall& call, const Buffer& object) const;
  HttpReply List(std::string_view query);
  HttpReply IssueKeys(std::string_view form);

  Clock* const clock_;
  Random random_;
  int issued_ = 0;
};

}  // namespace catamaran::sim
