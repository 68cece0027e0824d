// The invariants of broker/tier/store/README.md under random faults, and the rows of its failure
// table.
#include "gmock/gmock.h"
#include "tests/broker/tier/store_rig.h"

namespace catamaran::broker {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;
using testing::Not;

// Operations that overlap. A key is written once, and its content follows from it.
class StoreTrial {
 public:
  StoreTrial(uint64_t seed, std::set<std::string>* seen)
      : rig_(seed % 2 == 0 ? SimStoreRig::kKeysFile : SimStoreRig::kWebIdentity, seed),
        seen_(*seen) {}

  void Run() {
    const auto chance = [this] { return random_.OneIn(2) ? 0 : random_.Unit() / 2; };
    rig_.http.faults = {random_.OneIn(3) ? 2000ms : 5ms, chance(), chance(), chance()};
    rig_.s3.trouble = chance();
    rig_.s3.page_objects_max = 12;
    for (int i = 0; i < 40; ++i) {
      Put(Cat("t/", i));
      const std::string key = Cat("t/", random_.Between(0, i));
      Get(key);
      if (random_.OneIn(4)) Delete(key);
      if (random_.OneIn(8)) List(kept_, {}, "");
      rig_.world.RunFor(random_.OneIn(20) ? 40min : 1ms * random_.Between(0, 2000));
    }
    const bool stops = random_.OneIn(4);
    if (stops) rig_.store().Stop([this] { EXPECT_EQ(running_, 0) << "O1"; });
    ASSERT_TRUE(rig_.world.RunUntilIdle(1h));
    EXPECT_EQ(running_, 0) << "O1";
    for (const auto& [key, bytes] : rig_.s3.objects) {
      const std::string own = key.substr(std::strlen(SimStoreRig::kPrefix));
      EXPECT_EQ(bytes.view(), ContentOf(own)) << "O2";
      if (absent_at_failure_.contains(own)) seen_.insert("late");
    }
    rig_.http.faults = {};
    rig_.s3.trouble = 0;
    rig_.world.RunFor(1s);
    EXPECT_EQ(rig_.Put("last", "x").ok(), !stops);
  }

 private:
  static std::string ContentOf(const std::string& key) { return "the content of " + key; }
  bool Has(const std::string& key) const {
    return rig_.s3.objects.contains(SimStoreRig::kPrefix + key);
  }

  MonotonicTime Begin() {
    ++running_;
    return rig_.clock().Now() + 1ms * random_.Between(0, random_.OneIn(4) ? 500 : 60'000);
  }
  bool End(const char* verb, MonotonicTime deadline, const absl::Status& status) {
    --running_;
    seen_.insert(Cat(verb, status.ok() ? "" : " fails"));
    EXPECT_LE(rig_.clock().Now(), deadline + 1ms) << "O1";
    EXPECT_THAT(status.ToString(), Not(HasSubstr("hush"))) << "O6";
    EXPECT_TRUE(status.ok() || absl::IsNotFound(status) || absl::IsUnavailable(status))
        << "O6: " << status;
    return status.ok();
  }

  void Put(const std::string& key) {
    const MonotonicTime deadline = Begin();
    rig_.store().Put(key, Buffer::Copy(ContentOf(key)), deadline, [=, this](absl::Status status) {
      if (End("put", deadline, status) && !doomed_.contains(key)) {
        EXPECT_TRUE(Has(*kept_.insert(key).first)) << "O2";
      } else if (!status.ok() && !Has(key)) {
        absent_at_failure_.insert(key);
      }
    });
  }

  void Get(const std::string& key) {
    std::optional<ObjectRange> range;
    if (random_.OneIn(2)) range = {random_.Below(10), 1 + random_.Below(3)};
    const std::string expected =
        range ? ContentOf(key).substr(range->position, range->length) : ContentOf(key);
    const bool was_kept = kept_.contains(key);
    const MonotonicTime deadline = Begin();
    rig_.store().Get(key, range, deadline, [=, this](absl::StatusOr<Buffer> read) {
      if (End("get", deadline, read.status())) {
        EXPECT_EQ(read->view(), expected) << "O3";
      }
      EXPECT_FALSE(absl::IsNotFound(read.status()) && was_kept && kept_.contains(key)) << "O4";
    });
  }

  void Delete(const std::string& key) {
    kept_.erase(*doomed_.insert(key).first);
    const MonotonicTime deadline = Begin();
    rig_.store().Delete(key, deadline,
                        [=, this](absl::Status status) { End("delete", deadline, status); });
  }

  void List(const std::set<std::string>& before, std::multiset<std::string> listed,
            const std::string& token) {
    const MonotonicTime deadline = Begin();
    rig_.store().List("t/", token, deadline, [=, this](absl::StatusOr<ObjectPage> page) mutable {
      if (!End("list", deadline, page.status())) return;
      for (const ListedObject& object : page->objects) listed.insert(object.key);
      if (!page->next.empty()) return List(before, listed, page->next);
      if (!token.empty()) seen_.insert("pages");
      for (const std::string& key : before) {
        EXPECT_TRUE(listed.count(key) == 1 || doomed_.contains(key)) << "O5: " << key;
      }
    });
  }

  SimStoreRig rig_;
  std::set<std::string>& seen_;
  Random& random_ = rig_.world.random();
  int running_ = 0;
  std::set<std::string> kept_;    // their Put has succeeded, and no Delete has begun
  std::set<std::string> doomed_;  // a Delete has begun
  std::set<std::string> absent_at_failure_;
};

// STORE_SEEDS makes it a longer campaign.
TEST(StoreSim, TheInvariantsHoldUnderAllFaults) {
  const char* const wanted = std::getenv("STORE_SEEDS");
  const uint64_t seeds = wanted == nullptr ? 100 : ParseNumber<uint64_t>(wanted).value();
  std::set<std::string> seen;
  for (uint64_t seed = 1; seed <= seeds; ++seed) {
    StoreTrial(seed, &seen).Run();
    ASSERT_FALSE(HasFailure()) << "seed " << seed;
  }
  EXPECT_THAT(seen, testing::ElementsAre("delete", "delete fails", "get", "get fails", "late",
                                         "list", "list fails", "pages", "put", "put fails"));
}

TEST(StoreSim, APowerLossLeavesAllOfAnObjectInAFolderOrNothing) {
  const std::string bytes(5000, 'x');
  std::set<bool> outcomes;
  for (uint64_t seed = 0; seed < 150; ++seed) {
    SimStoreRig rig(SimStoreRig::kFolder, seed);
    rig.disk->SetCrashAfter(1 + seed % 15);
    const bool succeeded = *outcomes.insert(rig.Put("t/0/a", bytes).ok()).first;
    rig.disk->SetCrashAfter(0);
    rig.disk->Restart();
    const absl::StatusOr<std::string> read = rig.Get("t/0/a");
    ASSERT_TRUE(read.ok() ? *read == bytes : !succeeded && absl::IsNotFound(read.status()))
        << "O2: seed " << seed;
    ASSERT_EQ(rig.ListAll("t/").value().size(), read.ok() ? 1u : 0u) << seed;
  }
  EXPECT_EQ(outcomes.size(), 2u);
}

TEST(StoreFaults, OnlyWhatCanPassIsRetriedWithGrowingPauses) {
  SimStoreRig rig;
  rig.server = [](const HttpCall&) { return sim::S3Refusal(503, "SlowDown"); };
  const MonotonicTime start = rig.clock().Now();
  EXPECT_EQ(StoreTroubleOf(rig.Put("a", "x")).provider_code, "SlowDown");
  EXPECT_EQ(std::exchange(rig.store_calls, 0), kStoreAttemptsMax);
  EXPECT_GE(rig.clock().Now() - start, 750ms);
  rig.server = [](const HttpCall&) { return sim::S3Refusal(403, "AccessDenied"); };
  EXPECT_THAT(StoreTroubleOf(rig.Put("a", "x")).advice, HasSubstr("s3:PutObject"));
  EXPECT_EQ(rig.store_calls, 1);
}

TEST(StoreFaults, ASilentConnectionIsGivenUpForANewOne) {
  SimStoreRig rig;
  rig.server = [&rig](const HttpCall& call) {
    return rig.store_calls == 1 ? std::nullopt : std::optional(rig.s3.Serve(call));
  };
  EXPECT_EQ(rig.Put("a", "x"), absl::OkStatus());
}

TEST(StoreFaults, TooManyOperationsAreRefusedUntilOthersHaveEnded) {
  SimStoreRig rig;
  rig.http.faults.lost = 1;
  for (size_t i = 0; i < kStoreOperationsMax; ++i)
    rig.store().Delete("a", rig.Deadline(), [](absl::Status) {});
  EXPECT_EQ(ReasonOf(rig.Put("a", "x")), Reason::kOverloaded);
  rig.world.RunFor(1min);
  rig.http.faults = {};
  EXPECT_EQ(rig.Put("a", "x"), absl::OkStatus());
}

TEST(StoreFaults, ListsTheOddKeysOfOtherPrograms) {
  SimStoreRig rig;
  rig.s3.objects = {{"our/t/", {}}, {"our/t/a+b <\x01>", {}}};
  EXPECT_THAT(rig.ListAll("t/").value(), testing::ElementsAre("t/a+b <\x01>:0"));
}

TEST(StoreFaults, AListingThatMightLackObjectsIsAnError) {
  for (const char* inside :
       {"", "<IsTruncated>true</IsTruncated><NextMarker>a</NextMarker>",
        "<IsTruncated>true</IsTruncated><NextContinuationToken>same</NextContinuationToken>",
        "<IsTruncated>false</IsTruncated><Contents><Key>other/a</Key><Size>1</Size></Contents>",
        "<IsTruncated>false</IsTruncated><Contents><Key>t/a</Key></Contents>"}) {
    const StoreRequest request = {.verb = StoreRequest::Verb::kList, .key = "t/", .page = "same"};
    const HttpReply reply = {.body = Cat("<ListBucketResult>", inside, "</ListBucketResult>")};
    EXPECT_FALSE(ReadS3Reply(request, "", reply).ok()) << inside;
  }
}

TEST(StoreFaults, AnObjectWithoutALengthMightBeCut) {
  HttpReply reply = {200, {{"etag", "1"}}, "abc"};
  EXPECT_FALSE(ReadS3Reply({.key = "a"}, "", reply).ok());
  reply.headers["transfer-encoding"] = "chunked";
  EXPECT_TRUE(ReadS3Reply({.key = "a"}, "", reply).ok());
}

TEST(StoreFaults, AListingMarksArchivedObjects) {
  SimStoreRig rig;
  rig.s3.objects = {{"our/t/a", {}}, {"our/t/b", {}}};
  rig.s3.archived = {"our/t/b"};
  std::vector<ListedObject> all;
  ObjectPage page;
  do {
    page = rig.List("t/", page.next).value();
    all.insert(all.end(), page.objects.begin(), page.objects.end());
  } while (!page.next.empty());
  EXPECT_EQ(all, (std::vector<ListedObject>{{"t/a", 0, false}, {"t/b", 0, true}}));
}

TEST(StoreUploads, OnlyUploadsHaveTheHeadersOfTheSettings) {
  SimStoreRig rig(SimStoreRig::kKeysFile, 1, sim::kSimBucketUrl,
                  {"aws:kms", "alias/logs", "STANDARD_IA", UploadChecksum::kMd5});
  std::string sent;
  rig.server = [&](const HttpCall& call) {
    sent.clear();
    for (const auto& [name, value] : call.headers) sent += Cat(name, ": ", value, "\n");
    return rig.s3.Serve(call);
  };
  EXPECT_EQ(rig.Put("a", "abc"), absl::OkStatus());
  for (const char* line :
       {"x-amz-server-side-encryption: aws:kms\n", "kms-key-id: alias/logs\n",
        "x-amz-storage-class: STANDARD_IA\n", "Content-MD5: kAFQmDzST7DWlj99KOF/cg==\n"}) {
    EXPECT_THAT(sent, HasSubstr(line));
  }
  EXPECT_THAT(sent, Not(HasSubstr("checksum")));
  EXPECT_EQ(rig.Get("a").value(), "abc");
  EXPECT_THAT(sent, Not(HasSubstr("encryption")));  // Amazon refuses such a read
}

TEST(StoreUploads, AStoreThatIgnoresTheEncryptionFails) {
  SimStoreRig rig(SimStoreRig::kKeysFile, 1, sim::kSimBucketUrl, {.encryption = "AES256"});
  rig.server = [](const HttpCall&) { return HttpReply{200, {{"etag", "1"}}}; };
  EXPECT_THAT(StoreTroubleOf(rig.Put("a", "x")).problem, HasSubstr("didn't confirm"));
  EXPECT_EQ(rig.store_calls, 1);
}

TEST(StoreUploads, TheAdviceForAStoreWithoutCrc32cWorks) {
  for (const UploadChecksum checksum :
       {UploadChecksum::kCrc32c, UploadChecksum::kMd5, UploadChecksum::kNone}) {
    SimStoreRig rig(SimStoreRig::kKeysFile, 1, sim::kSimBucketUrl, {.checksum = checksum});
    rig.server = [&rig](const HttpCall& call) {
      const bool has_crc = call.headers.contains("x-amz-checksum-crc32c") ||
                           call.headers.contains("x-amz-sdk-checksum-algorithm");
      return has_crc ? sim::S3Refusal(501, "NotImplemented") : rig.s3.Serve(call);
    };
    const absl::Status status = rig.Put("a", "x");
    EXPECT_EQ(status.ok(), checksum != UploadChecksum::kCrc32c);
    if (status.ok()) continue;
    EXPECT_THAT(StoreTroubleOf(status).advice, HasSubstr("set tier.checksum to md5"));
  }
}

TEST(StoreSigning, ABodyIsHashedWhereOthersCouldChangeIt) {
  for (const auto& [url, hash] :
       {std::pair("https://s3.invalid/bucket", "UNSIGNED-PAYLOAD"),
        {"http://s3.invalid/bucket",
         "15e2b0d3c33891ebb0f1ef609ec419420c20e320ce94c65fbc8c3312448eb225"}}) {
    SimStoreRig rig(SimStoreRig::kKeysFile, 1, url);
    HttpCall sent;
    rig.server = [&sent](const HttpCall& call) {
      sent = call;
      return sim::S3Refusal(403, "AccessDenied");
    };
    rig.Put("a", "123456789").IgnoreError();
    EXPECT_EQ(sent.headers["x-amz-content-sha256"], hash);
    EXPECT_EQ(sent.headers["x-amz-checksum-crc32c"], "4waSgw==");  // 0xe3069283
  }
}

}  // namespace
}  // namespace catamaran::broker
