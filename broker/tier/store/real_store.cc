#include "broker/tier/store/real_store.h"

#include "base/error.h"
#include "base/http/url.h"
#include "base/secret_file.h"
#include "base/thread_executor.h"
#include "broker/runtime/latch.h"
#include "broker/tier/store/folder_backend.h"
#include "broker/tier/store/s3_backend.h"

namespace catamaran::broker {

absl::Status CheckStoreSettings(const StoreSettings& settings) {
  const auto refuse = [](std::string_view why) { return MakeError(Reason::kInvalidConfig, why); };
  const auto& [url, region, ca_file, keys_file, role, token_file, sts_url, uploads,
               connect_timeout] = settings;
  const bool has_identity = !(role + token_file + sts_url).empty();
  BucketAddress address;
  if (!url.empty()) {
    CATAMARAN_ASSIGN_OR_RETURN(address, ParseBucketAddress(url, region));
  }
  if (address.url.empty()) {
    if (!has_identity && (region + ca_file + keys_file).empty() && uploads == UploadSettings())
      return absl::OkStatus();
    return refuse(
        url.empty()
            ? "The keys of 'tier' have no effect without 'tier.url'. Set it, or remove them."
            : "A folder in 'tier.url' needs no other keys of 'tier'. Remove them.");
  }
  CATAMARAN_RETURN_IF_ERROR(CheckUploadSettings(uploads));
  if (!keys_file.empty()) {
    if (!has_identity) return absl::OkStatus();
    return refuse(
        "'tier.keys_file' excludes 'tier.role', 'tier.token_file' and 'tier.sts_url'. Remove one "
        "of the two ways to get keys.");
  }
  if (token_file.empty() || (role.empty() && sts_url.empty())) {
    return refuse(
        "The bucket in 'tier.url' needs keys. Set 'tier.keys_file', or for web identity "
        "'tier.role' and "
        "'tier.token_file'. The broker doesn't ask an instance's metadata service.");
  }
  if (IsPrivateUrl(sts_url.empty() ? address.sts_url : sts_url)) return absl::OkStatus();
  return refuse(
      "Web identity needs a 'tier.sts_url' that begins with https://, or with http:// for a "
      "loopback address.");
}

absl::StatusOr<std::unique_ptr<RealStore>> RealStore::Open(const StoreSettings& settings,
                                                           const std::string& session,
                                                           Random random) {
  CATAMARAN_RETURN_IF_ERROR(CheckStoreSettings(settings));
  CATAMARAN_ASSIGN_OR_RETURN(const BucketAddress address,
                             ParseBucketAddress(settings.url, settings.region));
  std::unique_ptr<HttpClient> http;
  if (address.folder.empty()) {
    CATAMARAN_ASSIGN_OR_RETURN(http, MakeCurlClient());
  }
  std::unique_ptr<RealStore> real(new RealStore());
  real->http_ = std::move(http);
  real->executor_ = MakeThreadExecutor("bucket", SystemClock());
  real->pool_ = MakeIoThreadPool({.threads = {1, 1, 2, 1, 2, 1}, .bulk_niceness = 10});
  real->store_ =
      std::make_unique<ObjectStore>(settings.url, real->MakeBackend(settings, address, session),
                                    &SystemClock(), real->executor_.get(), random);
  return real;
}

std::unique_ptr<StoreBackend> RealStore::MakeBackend(const StoreSettings& settings,
                                                     const BucketAddress& address,
                                                     const std::string& session) {
  if (!address.folder.empty()) {
    return MakeFolderBackend(
        {.open = [folder = address.folder] { return OpenPosixFileSystem(folder); },
         .pool = pool_.get(),
         .executor = executor_.get()});
  }
  const std::string secret = settings.keys_file.empty() ? settings.token_file : settings.keys_file;
  const WebIdentityOptions identity = {
      .sts_url = settings.sts_url.empty() ? address.sts_url : settings.sts_url,
      .ca_file = settings.ca_file,
      .role = settings.role,
      .session = session,
      .connect_timeout = settings.connect_timeout,
      .http = http_.get(),
      .clock = &SystemClock(),
      .executor = executor_.get()};
  return MakeS3Backend(
      {.address = address,
       .ca_file = settings.ca_file,
       .uploads = settings.uploads,
       .connect_timeout = settings.connect_timeout,
       .keys = settings.keys_file.empty() ? MakeWebIdentity(identity) : MakeFileKeys(),
       .read_secret = [secret] { return ReadSecretFile(secret); },
       .http = http_.get(),
       .clock = &SystemClock(),
       .pool = pool_.get(),
       .executor = executor_.get()});
}

// The client and the pool post to the executor, whose last tasks can still call the client.
void RealStore::Close() {
  Stop();
  if (http_ != nullptr) http_->Stop();
  pool_.reset();
}

void RealStore::Stop() {
  const auto stopped = std::make_shared<Latch>();
  store_->Stop([stopped] { stopped->Set(); });
  stopped->WaitUntil(kNever).IgnoreError();
}

}  // namespace catamaran::broker
