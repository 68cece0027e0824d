#include "broker/tier/store/upload_settings.h"

#include <openssl/evp.h>
#include <re2/re2.h>

#include "absl/algorithm/container.h"
#include "absl/strings/escaping.h"
#include "base/crc32c.h"
#include "base/error.h"
#include "base/text.h"
#include "base/varint.h"

namespace catamaran::broker {
namespace {

// Stores differ in the code with which they refuse a header that they don't know.
constexpr std::string_view kHeaderRefusals[] = {"InvalidArgument", "InvalidRequest",
                                                "NotImplemented"};

std::string Crc32cOf(std::string_view body) {
  std::string crc;
  AppendBigEndian(&crc, Crc32c(body));
  return absl::Base64Escape(crc);
}

// Empty if OpenSSL is configured without MD5.
std::string Md5Of(std::string_view body) {
  unsigned char hash[EVP_MAX_MD_SIZE];
  unsigned size = 0;
  if (EVP_Digest(body.data(), body.size(), hash, &size, EVP_md5(), nullptr) != 1) return "";
  return absl::Base64Escape(absl::string_view(reinterpret_cast<const char*>(hash), size));
}

}  // namespace

absl::Status CheckUploadSettings(const UploadSettings& settings) {
  const auto refuse = [](std::string_view why) { return MakeError(Reason::kInvalidConfig, why); };
  if (!settings.kms_key.empty() && !settings.encryption.starts_with("aws:kms")) {
    return refuse("'tier.kms_key' needs a 'tier.encryption' of aws:kms or aws:kms:dsse.");
  }
  if (!RE2::FullMatch(settings.kms_key, "[!-~]*")) {
    return refuse("'tier.kms_key' isn't a valid key: use its id or ARN, in ASCII without spaces.");
  }
  if (!RE2::FullMatch(settings.storage_class, "[A-Z0-9_.-]{0,63}")) {
    return refuse(
        "'tier.storage_class' isn't a valid storage class: use a name in upper case, such as "
        "STANDARD_IA.");
  }
  if (IsArchiveClass(settings.storage_class)) {
    return refuse(Cat("'tier.storage_class' can't be ", settings.storage_class,
                      ", whose objects must be restored before a read. Use a class that serves "
                      "reads at once, such as GLACIER_IR."));
  }
  if (settings.checksum == UploadChecksum::kMd5 && Md5Of("").empty()) {
    return refuse(
        "'tier.checksum' can't be md5, since OpenSSL lacks MD5 here. Use crc32c or none.");
  }
  return absl::OkStatus();
}

bool IsArchiveClass(std::string_view storage_class) {
  return storage_class == "GLACIER" || storage_class == "DEEP_ARCHIVE";
}

std::map<std::string, std::string> UploadHeaders(const UploadSettings& settings,
                                                 std::string_view body) {
  std::map<std::string, std::string> headers = {
      {"Content-Type", "application/octet-stream"},
      {kEncryptionHeader, settings.encryption},
      {"x-amz-server-side-encryption-aws-kms-key-id", settings.kms_key},
      {"x-amz-storage-class", settings.storage_class}};
  // A bucket with Object Lock requires one of the checksums.
  if (settings.checksum == UploadChecksum::kCrc32c) {
    headers["x-amz-sdk-checksum-algorithm"] = "CRC32C";
    headers["x-amz-checksum-crc32c"] = Crc32cOf(body);
  } else if (settings.checksum == UploadChecksum::kMd5) {
    headers["Content-MD5"] = Md5Of(body);
  }
  std::erase_if(headers, [](const auto& header) { return header.second.empty(); });
  return headers;
}

std::string UploadAdvice(const UploadSettings& settings, std::string_view provider_code) {
  const bool has_crc = settings.checksum == UploadChecksum::kCrc32c;
  constexpr char kCrcAdvice[] = "If the store doesn't take CRC-32C, set tier.checksum to md5.";
  if (provider_code == "AccessDenied") {
    return "If a policy demands a certain encryption or storage class, name it in tier.encryption, "
           "tier.kms_key and tier.storage_class. SSE-KMS needs kms:GenerateDataKey.";
  }
  if (provider_code == "InvalidStorageClass") return "Correct or remove tier.storage_class.";
  if (provider_code.starts_with("KMS.")) return "Check tier.kms_key, and that the key is enabled.";
  if (provider_code == "SignatureDoesNotMatch") return has_crc ? kCrcAdvice : "";
  if (!absl::c_linear_search(kHeaderRefusals, provider_code)) return "";
  std::string advice =
      has_crc ? kCrcAdvice : "Try another tier.checksum. Object Lock needs crc32c or md5.";
  if (!settings.encryption.empty()) advice += " Check that the store supports tier.encryption.";
  if (!settings.storage_class.empty()) advice += " Check that the store has tier.storage_class.";
  return advice;
}

}  // namespace catamaran::broker
