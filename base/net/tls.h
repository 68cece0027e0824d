// Certificates for TLS, checked and immutable. OpenSSL does the work. TLS is 1.3, or 1.2 for a peer
// that has nothing newer, without resumption and renegotiation. Where the host's configuration of
// OpenSSL is stricter about versions, ciphers or the security level, that counts.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "base/ids.h"

struct ssl_ctx_st;

namespace catamaran {

// kOptional takes both kinds of connections on one port.
enum class TlsMode : uint8_t { kOff, kOptional, kRequired };
// The first byte of a connection with TLS.
inline constexpr char kTlsFirstByte = 0x16;

// As PEM.
struct TlsMaterial {
  std::string certificate;  // this side's, then the ones that issued it
  std::string key;
  std::string authorities;  // of the other side's certificates. Empty: none is asked for
  bool operator==(const TlsMaterial&) const = default;
};

// Thread-safe.
class TlsContext {
 public:
  // kInvalidConfig, with what is wrong: damaged, a key of another certificate, too weak, or not
  // valid at `now`.
  static absl::StatusOr<std::shared_ptr<const TlsContext>> Make(TlsMaterial material,
                                                                TimestampMs now);
  // For ConnectTlsToHost. It needs no certificate and key. Without authorities, it has the
  // system's.
  static absl::StatusOr<std::shared_ptr<const TlsContext>> MakeForClient(TlsMaterial material,
                                                                         TimestampMs now);

  const TlsMaterial& material() const { return material_; }
  // When the first certificate of the chain expires, or the last of the authorities if earlier.
  TimestampMs expires() const { return expires_; }
  ssl_ctx_st* native() const { return native_.get(); }

 private:
  absl::Status Load(TlsMaterial material, bool has_certificate, TimestampMs now);

  TlsMaterial material_;
  TimestampMs expires_{INT64_MAX};
  std::shared_ptr<ssl_ctx_st> native_;
};

// The certificates for the next connection. Thread-safe.
class TlsSource {
 public:
  virtual ~TlsSource() = default;
  virtual std::shared_ptr<const TlsContext> Current() const = 0;  // never null
};

}  // namespace catamaran
