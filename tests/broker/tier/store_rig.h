// An ObjectStore whose calls a test can wait for, and one in a simulated world.
#pragma once

#include "base/check.h"
#include "base/error.h"
#include "base/text.h"
#include "broker/tier/store/folder_backend.h"
#include "broker/tier/store/object_store.h"
#include "broker/tier/store/s3_backend.h"
#include "tests/base/runtime_fixture.h"
#include "tests/sim/http/sim_http.h"
#include "tests/sim/http/sim_s3.h"
#include "tests/sim/sim_file_system.h"

namespace catamaran::broker {

class StoreRig {
 public:
  virtual ~StoreRig() = default;
  virtual ObjectStore& store() = 0;
  virtual Clock& clock() = 0;
  virtual bool Await(Gate& gate, int count) = 0;

  MonotonicTime Deadline() { return clock().Now() + kAwaitMax - std::chrono::seconds(1); }

  template <class Result, class Begin>
  Result Wait(const Begin& begin) {
    Result result;
    const auto ended = std::make_shared<Gate>();
    begin([&result, ended](Result got) {
      result = std::move(got);
      ended->Add();
    });
    CATAMARAN_CHECK(Await(*ended, 1), "an operation ends by its deadline");
    return result;
  }

  absl::Status Put(const std::string& key, std::string_view bytes) {
    return Wait<absl::Status>(
        [&](auto done) { store().Put(key, Buffer::Copy(bytes), Deadline(), done); });
  }
  absl::StatusOr<std::string> Get(const std::string& key, std::optional<ObjectRange> range = {}) {
    const auto read =
        Wait<absl::StatusOr<Buffer>>([&](auto done) { store().Get(key, range, Deadline(), done); });
    if (!read.ok()) return read.status();
    return Cat(read->view());
  }
  absl::StatusOr<ObjectPage> List(const std::string& folder, const std::string& page) {
    return Wait<absl::StatusOr<ObjectPage>>(
        [&](auto done) { store().List(folder, page, Deadline(), done); });
  }
  // "key:size" of all pages, sorted.
  absl::StatusOr<std::vector<std::string>> ListAll(const std::string& folder) {
    std::vector<std::string> all;
    ObjectPage page;
    do {
      CATAMARAN_ASSIGN_OR_RETURN(page, List(folder, page.next));
      for (const ListedObject& each : page.objects) all.push_back(Cat(each.key, ":", each.size));
    } while (!page.next.empty());
    std::sort(all.begin(), all.end());
    return all;
  }
  absl::Status Delete(const std::string& key) {
    return Wait<absl::Status>([&](auto done) { store().Delete(key, Deadline(), done); });
  }
};

class SimStoreRig : public StoreRig {
 public:
  enum Kind { kKeysFile, kWebIdentity, kFolder };
  static constexpr char kPrefix[] = "our/";

  explicit SimStoreRig(Kind kind = kKeysFile, uint64_t seed = 1,
                       const char* url = sim::kSimBucketUrl, const UploadSettings& uploads = {})
      : world(seed),
        store_("sim", MakeBackend(kind, url, uploads), &node.clock(), executor.get(),
               world.random().Fork()) {}

  ObjectStore& store() override { return store_; }
  Clock& clock() override { return node.clock(); }
  bool Await(Gate& gate, int count) override {
    return world.RunUntil([&] { return gate.count() >= count; }, kAwaitMax);
  }

  sim::World world;
  sim::SimNode node{world, "broker"};
  const std::unique_ptr<Executor> executor = node.MakeExecutor("bucket");
  const std::unique_ptr<IoPool> pool = node.MakeIoPool();
  const std::shared_ptr<sim::SimFileSystem> disk =
      std::make_shared<sim::SimFileSystem>(world.random().Next());
  sim::SimS3 s3{&node.clock(), world.random().Fork()};
  sim::SimHttp::Server server = [this](const HttpCall& call) { return s3.Serve(call); };
  int store_calls = 0;
  int sts_calls = 0;
  sim::SimHttp http{world, [this](const HttpCall& call) {
                      ++(call.url == sim::kSimStsUrl ? sts_calls : store_calls);
                      return server(call);
                    }};
  std::optional<std::string> keys_file = "aws_access_key_id=id\naws_secret_access_key=hush";
  std::optional<std::string> token_file = s3.web_token;

 private:
  std::unique_ptr<StoreBackend> MakeBackend(Kind kind, const char* url,
                                            const UploadSettings& uploads) {
    if (kind == kFolder) {
      return MakeFolderBackend(
          {[this] { return disk; }, pool.get(), executor.get(), /*page_objects=*/37});
    }
    const WebIdentityOptions identity = {.sts_url = sim::kSimStsUrl,
                                         .http = &http,
                                         .clock = &node.clock(),
                                         .executor = executor.get()};
    return MakeS3Backend(
        {.address = ParseBucketAddress(Cat(url, "/", kPrefix), "").value(),
         .uploads = uploads,
         .keys = kind == kKeysFile ? MakeFileKeys() : MakeWebIdentity(identity),
         .read_secret = [this, kind] { return kind == kKeysFile ? keys_file : token_file; },
         .http = &http,
         .clock = &node.clock(),
         .pool = pool.get(),
         .executor = executor.get()});
  }

  ObjectStore store_;
};

}  // namespace catamaran::broker
