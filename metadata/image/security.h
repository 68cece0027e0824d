// Users, ACLs and quotas as plain values. The numbers of the enums are Kafka's, and are stored.
#pragma once

#include <array>
#include <compare>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "base/ids.h"

namespace catamaran::metadata {

enum class ScramHash : uint8_t { kSha256 = 1, kSha512 = 2 };

// What RFC 5802 lets a server keep of a password.
struct ScramCredential {
  int32_t iterations = 0;
  std::string salt;
  std::string stored_key;
  std::string server_key;
  bool operator==(const ScramCredential&) const = default;
};

struct User {
  std::string name;  // without "User:"
  std::map<ScramHash, ScramCredential> credentials;
  std::set<std::string> groups;  // without "Group:"
  // The revision of the last change of `credentials`. Logins of another one have ended.
  MetadataRevision password_version{0};
  // Of the credential that was set last, which checks a password that is sent as it is.
  ScramHash newest_hash = ScramHash::kSha256;
  bool operator==(const User&) const = default;
};

// kAny and kMatch are for filters only.
enum class AclResource : uint8_t { kAny = 1, kTopic, kGroup, kCluster, kTransactionalId };
enum class AclPattern : uint8_t { kAny = 1, kMatch, kLiteral, kPrefixed };
enum class AclEffect : uint8_t { kAny = 1, kDeny, kAllow };
enum class AclOperation : uint8_t {
  kAny = 1,
  kAll,
  kRead,
  kWrite,
  kCreate,
  kDelete,
  kAlter,
  kDescribe,
  kClusterAction,
  kDescribeConfigs,
  kAlterConfigs,
  kIdempotentWrite,
};
inline constexpr char kClusterResourceName[] = "kafka-cluster";

// As a filter, an empty text and kAny match anything.
struct Acl {
  AclResource resource = AclResource::kAny;
  AclPattern pattern = AclPattern::kAny;
  std::string name;
  std::string principal;  // "User:ada", "Group:ops" or "User:*"
  std::string host;       // an IP address, or "*"
  AclOperation operation = AclOperation::kAny;
  AclEffect effect = AclEffect::kAny;
  std::string mirror = {};  // that has added it. Comparisons and filters ignore it

  auto key() const { return std::tie(resource, pattern, name, principal, host, operation, effect); }
  auto operator<=>(const Acl& other) const { return key() <=> other.key(); }
  bool operator==(const Acl& other) const { return key() == other.key(); }
};

// At least one is set. An empty text is the default, for each one without a quota of its own.
struct QuotaEntity {
  std::optional<std::string> user;
  std::optional<std::string> client_id;
  auto operator<=>(const QuotaEntity&) const = default;
};
enum class QuotaKind : uint8_t { kProducedBytes, kConsumedBytes, kRequestTime, kMutations };
// In the order of QuotaKind.
inline constexpr std::array<const char*, 4> kQuotaNames = {
    "producer_byte_rate", "consumer_byte_rate", "request_percentage", "controller_mutation_rate"};
using QuotaLimits = std::map<QuotaKind, double>;

// Ends the principal's tokens that expire at this time.
struct Logout {
  std::string principal;
  TimestampMs expires{0};
  auto operator<=>(const Logout&) const = default;
};
inline constexpr size_t kLogoutsMax = 10'000;

// Immutable. Each part is the same object until it changes, so its address can key a cache.
struct SecurityState {
  using Users = std::map<std::string, User, std::less<>>;
  using Acls = std::set<Acl>;
  using Quotas = std::map<QuotaEntity, QuotaLimits>;
  using Logouts = std::set<Logout>;

  std::shared_ptr<const Users> users = std::make_shared<Users>();
  std::shared_ptr<const Acls> acls = std::make_shared<Acls>();
  std::shared_ptr<const Quotas> quotas = std::make_shared<Quotas>();
  std::shared_ptr<const Logouts> logouts = std::make_shared<Logouts>();
  // 32 random bytes that sign tokens. Empty until the first change.
  std::string secret;
};

struct UserChange {
  enum class Expect : uint8_t { kNothing, kNew, kExisting };

  std::string name;
  Expect expect = Expect::kNothing;
  bool remove = false;
  // nullopt removes it. A user that this leaves without credentials and groups is removed.
  std::map<ScramHash, std::optional<ScramCredential>> credentials;
  std::vector<std::string> add_groups;
  std::vector<std::string> remove_groups;
};
struct QuotaChange {
  QuotaEntity entity;
  std::map<QuotaKind, std::optional<double>> limits;  // nullopt removes it
};

// All or nothing. kInvalidArgument, kUnknownUser, kUserExists, kLimitExceeded.
struct UpdateSecurityCommand {
  std::vector<UserChange> users;
  std::vector<Acl> add_acls;
  std::vector<Acl> remove_acls;  // filters
  std::vector<QuotaChange> quotas;
  std::string secret;  // becomes SecurityState::secret if that is empty
  std::optional<Logout> logout = {};
  TimestampMs now{0};  // with `logout`: those that have expired by then are removed
};
struct SecurityAnswer {
  int32_t acls_added = 0;
  std::vector<Acl> acls_removed;
};

}  // namespace catamaran::metadata
