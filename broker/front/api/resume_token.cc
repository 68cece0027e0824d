#include "broker/front/api/resume_token.h"

#include "base/text.h"
#include "broker/front/api/api_error.h"
#include "broker/security/scram.h"

namespace catamaran::broker {
namespace {

constexpr char kTokenVersion = 1;
constexpr size_t kTokenSecretBytes = 16;
constexpr size_t kTokenEpochAt = 1 + kTokenSecretBytes;
constexpr size_t kTokenStreamsAt = kTokenEpochAt + 4;
constexpr size_t kTokenBytes = kTokenStreamsAt + 4;

void AppendTokenNumber(uint32_t number, std::string* bytes) {
  for (int shift = 24; shift >= 0; shift -= 8) bytes->push_back(static_cast<char>(number >> shift));
}

uint32_t TokenNumberAt(std::string_view bytes, size_t at) {
  uint32_t number = 0;
  for (const char byte : bytes.substr(at, 4)) number = number << 8 | static_cast<uint8_t>(byte);
  return number;
}

}  // namespace

absl::StatusOr<ResumeToken> ResumeToken::Parse(std::string_view bytes) {
  if (bytes.size() != kTokenBytes || bytes[0] != kTokenVersion ||
      TokenNumberAt(bytes, kTokenEpochAt) > INT32_MAX) {
    return InvalidField("resume_token",
                        "isn't a valid token. Pass the last one that a broker has sent to this "
                        "consumer, or leave it empty to join as a new member.");
  }
  return ResumeToken{
      .secret = *Uuid::FromBytes(bytes.substr(1, kTokenSecretBytes)),
      .epoch = client::core::MemberEpoch(static_cast<int32_t>(TokenNumberAt(bytes, kTokenEpochAt))),
      .streams = TokenNumberAt(bytes, kTokenStreamsAt)};
}

std::string ResumeToken::Serialize() const {
  std::string bytes = kTokenVersion + secret.ToBytes();
  AppendTokenNumber(static_cast<uint32_t>(epoch.value()), &bytes);
  AppendTokenNumber(streams, &bytes);
  return bytes;
}

// A group's name has no space, so no two pairs give the same text.
std::string ResumeToken::MemberId(std::string_view principal, std::string_view group) const {
  const std::string hash = Hmac(ScramHash::kSha256, secret.ToBytes(), Cat(group, " ", principal));
  return Uuid::FromBytes(hash.substr(0, kTokenSecretBytes))->ToString();
}

}  // namespace catamaran::broker
