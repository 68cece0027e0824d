// What a valid user, ACL and quota is, how many the metadata takes, and which ACLs a filter
// matches. Each check is about one entry, and its error is kInvalidArgument. Replay checks stored
// entries, too, so a rule can never become stricter.
//
// Thread-safe (pure).
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "metadata/image/security.h"

namespace catamaran::metadata {

inline constexpr size_t kUsersMax = 10'000;
inline constexpr size_t kAclsMax = 100'000;
inline constexpr size_t kQuotasMax = 10'000;
inline constexpr size_t kSecurityChangesMax = 10'000;  // entries of one command
inline constexpr size_t kGroupsPerUserMax = 100;
// Of a user, a group of users, a client id, and the resource of an ACL.
inline constexpr size_t kSecurityNameBytesMax = 255;
inline constexpr int32_t kScramIterationsMin = 4096;
inline constexpr int32_t kScramIterationsMax = 16384;
inline constexpr size_t kScramSaltBytesMax = 256;
inline constexpr size_t kClusterSecretBytes = 32;

inline constexpr std::string_view kUserPrefix = "User:";
inline constexpr std::string_view kGroupPrefix = "Group:";
inline constexpr std::string_view kEverybody = "User:*";
inline constexpr std::string_view kWildcard = "*";  // every name, or every host

absl::Status CheckUserChange(const UserChange& change);
absl::Status CheckAcl(const Acl& acl);
absl::Status CheckAclFilter(const Acl& filter);
absl::Status CheckQuotaChange(const QuotaChange& change);
// All its entries, and their number.
absl::Status CheckSecurityCommand(const UpdateSecurityCommand& command);
// By one of kQuotaNames.
absl::StatusOr<QuotaKind> QuotaKindNamed(std::string_view name);

// A host matches in any spelling: 10.0.0.0/8 finds 10.0.0.5/8.
bool Matches(const Acl& filter, const Acl& acl);
// Visits what `filter` matches, in order. Returns how many ACLs it had to look at: few for a filter
// with a name, unless its pattern is kMatch.
size_t ForEachMatch(const SecurityState::Acls& acls, const Acl& filter,
                    absl::FunctionRef<void(const Acl&)> visit);

// An IPv6 address, or an IPv4 address that is mapped to one. nullopt: `text` is neither.
using HostAddress = std::array<uint8_t, 16>;
std::optional<HostAddress> ParseHost(std::string_view text);

inline const char* MechanismName(ScramHash hash) {
  return hash == ScramHash::kSha256 ? "SCRAM-SHA-256" : "SCRAM-SHA-512";
}
// For people: "allow User:ada: read on topic 'cars' from 10.0.0.1". Takes filters, too.
std::string Describe(const Acl& acl);
// "user 'ada', default client id".
std::string Describe(const QuotaEntity& entity);

}  // namespace catamaran::metadata
