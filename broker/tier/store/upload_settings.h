// What each upload asks of a server with S3's API, from the keys tier.*. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "absl/status/status.h"

namespace catamaran::broker {

inline constexpr char kEncryptionHeader[] = "x-amz-server-side-encryption";

enum class UploadChecksum : uint8_t { kCrc32c, kMd5, kNone };

// An empty text sends no header.
struct UploadSettings {
  std::string encryption;  // "AES256", "aws:kms" or "aws:kms:dsse"
  std::string kms_key;
  std::string storage_class;
  UploadChecksum checksum = UploadChecksum::kCrc32c;
  bool operator==(const UploadSettings&) const = default;
};

absl::Status CheckUploadSettings(const UploadSettings& settings);  // kInvalidConfig

// Whether an object of this class must be restored before it can be read.
bool IsArchiveClass(std::string_view storage_class);

// It reads all of `body`, so it takes long for a large object.
std::map<std::string, std::string> UploadHeaders(const UploadSettings& settings,
                                                 std::string_view body);

// Which setting might help against a store's refusal of an upload with this code. Can be empty.
std::string UploadAdvice(const UploadSettings& settings, std::string_view provider_code);

}  // namespace catamaran::broker
