// A server with Amazon S3's API as an object store.
#pragma once

#include <functional>
#include <memory>

#include "base/executor.h"
#include "base/http/http_client.h"
#include "broker/tier/store/access_keys.h"
#include "broker/tier/store/backend.h"
#include "broker/tier/store/bucket_address.h"
#include "broker/tier/store/upload_settings.h"

namespace catamaran::broker {

struct S3Options {
  BucketAddress address;
  std::string ca_file;
  UploadSettings uploads;
  Duration connect_timeout = kStoreConnectTimeout;
  std::unique_ptr<KeySource> keys;
  std::function<std::optional<std::string>()> read_secret;  // the file that `keys` takes
  HttpClient* http = nullptr;
  Clock* clock = nullptr;
  IoPool* pool = nullptr;  // hashes the objects, and reads that file
  Executor* executor = nullptr;
};

// The pool and the client must stop first.
std::unique_ptr<StoreBackend> MakeS3Backend(S3Options options);

}  // namespace catamaran::broker
