// Logins, users, permissions and quotas, as Admin takes and returns them.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "base/ids.h"
#include "client/client_options.h"

namespace catamaran::client {

// Whether a client with these options encrypts its connections.
bool UsesTls(const ClientOptions& options);

// Who a client is for the cluster.
struct Identity {
  std::string principal;            // "User:ada"; "User:ANONYMOUS" without a login
  std::vector<std::string> groups;  // "Group:ops"
  std::string token;                // for all brokers; empty unless the client sent a password
  std::optional<TimestampMs> token_expires;
};

struct User {
  std::string name;                     // its principal is "User:NAME"
  std::vector<std::string> groups;      // without "Group:", sorted
  std::vector<std::string> mechanisms;  // such as "SCRAM-SHA-256"; empty: it has no password
};

struct UserChange {
  std::string name;
  std::optional<std::string> password = {};  // 8 to 1,024 bytes; absent: as before
  std::vector<std::string> add_groups = {};
  std::vector<std::string> remove_groups = {};
};

// The numbers are those of Kafka and of the API. kAny and kMatch are for filters.
enum class AclResource : uint8_t { kAny = 0, kTopic = 2, kGroup, kCluster, kTransactionalId };
// kMatch: every ACL that applies to a resource with this name.
enum class AclPattern : uint8_t { kAny = 0, kMatch = 2, kLiteral, kPrefixed };
enum class AclEffect : uint8_t { kAny = 0, kDeny = 2, kAllow };
enum class AclOperation : uint8_t {
  kAny = 0,
  kAll = 2,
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

// A permission. In a filter, kAny and an empty text match anything. In a new ACL, `pattern`,
// `effect` and `host` default to kLiteral, kAllow and "*".
struct Acl {
  std::string principal = {};  // "User:NAME", "Group:NAME", or "User:*" for everybody
  AclOperation operation = AclOperation::kAny;
  AclResource resource = AclResource::kAny;
  std::string name = {};  // of the resource, or its beginning; "*": every name
  AclPattern pattern = AclPattern::kAny;
  AclEffect effect = AclEffect::kAny;
  std::string host = {};  // the caller's IP address; "*": any

  bool operator==(const Acl&) const = default;
};

struct AccessQuestion {
  std::string principal = {};  // "User:NAME"; empty: this client
  AclOperation operation = AclOperation::kAny;
  AclResource resource = AclResource::kAny;
  std::string name = {};
  std::vector<std::string> groups = {};  // "Group:NAME", besides those of the stored user
  std::string host = {};                 // an IP address; empty: this client's
};

struct AccessAnswer {
  bool allowed = false;
  std::string explanation;  // for a person
  std::vector<Acl> acls;    // that decide it; empty for a client that can't describe the cluster
  bool enforced = false;    // false: the broker lets every call through, whatever `allowed` says
};

// At least one is set. An empty text is the default, for each one without a quota of its own.
struct QuotaEntity {
  std::optional<std::string> user = {};
  std::optional<std::string> client_id = {};
};

// For each broker, by Kafka's names: "producer_byte_rate", "consumer_byte_rate",
// "request_percentage" and "controller_mutation_rate".
using QuotaLimits = std::map<std::string, double>;

struct Quota {
  QuotaEntity entity;
  QuotaLimits limits;
};

// What a principal uses of its part of a limit, where it's nearest to that.
struct Budget {
  std::string principal;
  std::string kind;  // such as "connections"
  int64_t used = 0;
  int64_t limit = 0;
  BrokerId broker = kNoBroker;  // kNoBroker: the limit is the cluster's
};

struct BudgetList {
  std::vector<Budget> budgets;  // the fullest first, at most 1,000
  absl::Status incomplete;      // why a broker's are missing
};

}  // namespace catamaran::client
