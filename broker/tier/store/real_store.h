// An ObjectStore on the real seams, with threads of its own.
#pragma once

#include <memory>
#include <string>

#include "base/http/http_client.h"
#include "broker/tier/store/bucket_address.h"
#include "broker/tier/store/object_store.h"
#include "broker/tier/store/upload_settings.h"

namespace catamaran::broker {

// As the keys tier.* have them.
struct StoreSettings {
  std::string url;
  std::string region;
  std::string ca_file;
  std::string keys_file;
  std::string role;
  std::string token_file;
  std::string sts_url;
  UploadSettings uploads;
  Duration connect_timeout = kStoreConnectTimeout;
};

// kInvalidConfig. Reads no file. Settings that are all empty are valid.
absl::Status CheckStoreSettings(const StoreSettings& settings);

// Owns an ObjectStore with its executor, pool and HTTP client, and ends them in the right order.
// The broker's process has one for its whole life if tier.url is set, and calls it on its main
// thread.
class RealStore {
 public:
  // It neither reads the keys nor asks the store, so a broker starts while its bucket is down.
  // `session` names this broker to STS.
  static absl::StatusOr<std::unique_ptr<RealStore>> Open(const StoreSettings& settings,
                                                         const std::string& session, Random random);
  ~RealStore() { Close(); }

  ObjectStore* store() { return store_.get(); }
  // Blocks until all operations have ended, which doesn't wait for the bucket.
  void Stop();
  // Also waits for what reads or writes a file, so without a limit if a mount hangs.
  void Close();

 private:
  RealStore() = default;
  std::unique_ptr<StoreBackend> MakeBackend(const StoreSettings& settings,
                                            const BucketAddress& address,
                                            const std::string& session);

  std::unique_ptr<ObjectStore> store_;
  std::unique_ptr<HttpClient> http_;  // null for a folder
  std::unique_ptr<Executor> executor_;
  std::unique_ptr<IoPool> pool_;
};

}  // namespace catamaran::broker
