// The keys tier.* as the object store takes them.
#pragma once

#include "broker/config/config.h"
#include "broker/tier/store/real_store.h"

namespace catamaran::broker {

inline StoreSettings StoreSettingsOf(const BrokerConfig& config) {
  return {
      .url = config.tier_url,
      .region = config.tier_region,
      .ca_file = config.tier_ca,
      .keys_file = config.tier_keys_file,
      .role = config.tier_role,
      .token_file = config.tier_token_file,
      .sts_url = config.tier_sts_url,
      .uploads = {.encryption = config.tier_encryption == "default" ? "" : config.tier_encryption,
                  .kms_key = config.tier_kms_key,
                  .storage_class = config.tier_storage_class,
                  .checksum = config.tier_checksum == "md5"    ? UploadChecksum::kMd5
                              : config.tier_checksum == "none" ? UploadChecksum::kNone
                                                               : UploadChecksum::kCrc32c},
      .connect_timeout = std::chrono::milliseconds(config.tier_connect_timeout_ms)};
}

}  // namespace catamaran::broker
