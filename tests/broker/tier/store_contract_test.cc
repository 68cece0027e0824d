// What object_store.h promises, of each kind of store. BUCKET_URL and BUCKET_KEYS_FILE replace the
// real folder with a server (tests/buckets).
#include <filesystem>

#include "broker/tier/store/real_store.h"
#include "gmock/gmock.h"
#include "tests/broker/tier/store_rig.h"

namespace catamaran::broker {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

class RealStoreRig : public StoreRig {
 public:
  RealStoreRig() {
    std::filesystem::create_directory(folder_);
    StoreSettings settings = {.url = "file://" + folder_};
    if (const char* const url = std::getenv("BUCKET_URL")) {
      settings = {.url = Cat(url, "/", name_), .keys_file = std::getenv("BUCKET_KEYS_FILE")};
    }
    real_ = RealStore::Open(settings, "test", Random(1)).value();
  }
  ~RealStoreRig() override {
    real_.reset();
    std::filesystem::remove_all(folder_);
  }

  ObjectStore& store() override { return *real_->store(); }
  Clock& clock() override { return SystemClock(); }
  bool Await(Gate& gate, int count) override { return gate.WaitFor(count); }

 private:
  const std::string name_ = Cat("store-", RandomSeedFromSystem());
  const std::string folder_ = "/dev/shm/" + name_;  // the simulated folder tests the syncs
  std::unique_ptr<RealStore> real_;
};

class StoreContract : public testing::TestWithParam<std::string> {
 protected:
  static std::unique_ptr<StoreRig> MakeRig() {
    if (GetParam() == "Real") return std::make_unique<RealStoreRig>();
    return std::make_unique<SimStoreRig>(GetParam() == "SimFolder" ? SimStoreRig::kFolder
                                                                   : SimStoreRig::kKeysFile);
  }
  void Put(const std::string& key, std::string_view bytes) {
    ASSERT_EQ(rig_->Put(key, bytes), absl::OkStatus());
  }

  const std::unique_ptr<StoreRig> rig_ = MakeRig();
};
INSTANTIATE_TEST_SUITE_P(Stores, StoreContract, testing::Values("Real", "SimS3", "SimFolder"),
                         [](const auto& kind) { return kind.param; });

TEST_P(StoreContract, ReturnsWhatWasPut) {
  std::string large;
  for (int i = 0; i < 1100; ++i)
    large += Cat(i, std::string(GetParam() == "Real" ? 65536 : 2048, '\0'));
  for (const std::string& bytes : {std::string(), std::string("<Error>"), large}) {
    const std::string key = Cat("a/B_c/", std::string(200, 'd'), "/-", bytes.size());
    Put(key, bytes);
    EXPECT_TRUE(rig_->Get(key).value() == bytes) << bytes.size();
  }
}

TEST_P(StoreContract, ARangeIsWholeOrAnError) {
  Put("a", "0123456789");
  EXPECT_EQ(rig_->Get("a", {{0, 1}}).value(), "0");
  EXPECT_EQ(rig_->Get("a", {{3, 7}}).value(), "3456789");
  EXPECT_EQ(rig_->Get("a", {{0, 10}}).value(), "0123456789");
  Put("empty", "");
  for (const ObjectRange range : {ObjectRange{0, 11}, {9, 2}, {10, 1}, {500, 1}}) {
    for (const char* key : {"a", "empty"}) {
      const absl::Status read = rig_->Get(key, range).status();
      EXPECT_EQ(ReasonOf(read), Reason::kCorruptLog)
          << key << " at " << range.position << ": " << read;
    }
  }
}

TEST_P(StoreContract, ADeletedObjectIsMissingAndCanBeDeletedAgain) {
  Put("a/b/c", "1");
  for (const char* key : {"a/b/c", "a/b/c", "never/there"}) {
    EXPECT_EQ(rig_->Delete(key), absl::OkStatus());
    EXPECT_TRUE(absl::IsNotFound(rig_->Get(key).status()));
    EXPECT_TRUE(absl::IsNotFound(rig_->Get(key, {{0, 1}}).status()));
  }
  EXPECT_THAT(rig_->ListAll("a/").value(), IsEmpty());
}

TEST_P(StoreContract, ListsAllBelowAFolderAndNothingBesideIt) {
  for (const char* key : {"t/1/a", "t/1/b/c", "t/1/b-", "t/10/a", "t/1-"}) Put(key, key);
  EXPECT_THAT(rig_->ListAll("t/1/").value(), ElementsAre("t/1/a:5", "t/1/b-:6", "t/1/b/c:7"));
  EXPECT_THAT(rig_->ListAll("t/2/").value(), IsEmpty());
}

TEST_P(StoreContract, PagesHaveEachObjectOnceAlthoughListedOnesAreDeleted) {
  std::multiset<std::string> written;
  for (int i = 0; i < 1100; ++i)
    Put(*written.insert(Cat("t/", i % 11, i % 3 == 0 ? "-" : "/", i)), "x");
  std::multiset<std::string> listed;
  ObjectPage page;
  do {
    page = rig_->List("t/", page.next).value();
    for (const ListedObject& object : page.objects) {
      EXPECT_EQ(rig_->Delete(*listed.insert(object.key)), absl::OkStatus());
    }
  } while (!page.next.empty());
  EXPECT_EQ(listed, written);
}

TEST_P(StoreContract, RefusesKeysThatCouldMeanSomethingElse) {
  for (const char* key : {"", "/a", "a/", "a//b", "../a", "a.tmp", "a?acl", "a b", "a%2F"}) {
    EXPECT_THAT(Cat(rig_->Put(key, "x").message()), testing::HasSubstr("isn't valid")) << key;
    EXPECT_FALSE(rig_->Delete(key).ok()) << key;
  }
  Put("a", "x");
  EXPECT_FALSE(rig_->ListAll("t").ok());
  for (const ObjectRange range : {ObjectRange{0, 0}, {2, UINT64_MAX}, {0, kObjectBytesMax + 1}}) {
    EXPECT_TRUE(absl::IsInternal(rig_->Get("a", range).status()));
  }
}

TEST_P(StoreContract, AStopEndsAllOperations) {
  Gate ended;
  for (int i = 0; i < 50; ++i) {
    rig_->store().Put(Cat(i), Buffer::Copy("x"), rig_->Deadline(),
                      [&ended](absl::Status) { ended.Add(); });
  }
  EXPECT_EQ(rig_->Wait<int>(
                [&](auto done) { rig_->store().Stop([&ended, done] { done(ended.count()); }); }),
            50);
  EXPECT_EQ(ReasonOf(rig_->Put("a", "x")), Reason::kShuttingDown);
}

}  // namespace
}  // namespace catamaran::broker
