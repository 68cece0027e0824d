// What the other side's certificate says about it.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "base/ids.h"

struct x509_st;

namespace catamaran {

// The authorities have verified it, unless it has only a refusal.
struct PeerCertificate {
  std::string subject = {};             // as OpenSSL spells RFC 2253: "CN=ada,O=example"
  std::vector<std::string> names = {};  // its DNS names
  TimestampMs expires{0};               // 0: it showed none
  std::string java_subject = {};        // as Java spells it, and so Kafka's ACLs
  std::string common_name = {};         // the most specific one
  std::string uri = {};                 // the first among its alternative names
  std::string email = {};               // the same
  std::string refusal = {};             // why it isn't valid
};

PeerCertificate DescribeCertificate(const x509_st* certificate);
// One that can't be read has a refusal.
PeerCertificate DescribeCertificate(std::string_view pem);

// What the error of a TLS handshake says if the other side's certificate was refused.
inline constexpr char kCertificateRefusal[] = "its certificate isn't valid";
inline bool IsCertificateRefusal(const absl::Status& failure) {
  return failure.message().find(kCertificateRefusal) != absl::string_view::npos;
}

}  // namespace catamaran
