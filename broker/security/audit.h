// Who did or tried what, from where, with the outcome.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "broker/service/call.h"

namespace catamaran::broker {

// Never put a secret or a record's content into one. Texts can be anything that users sent.
struct AuditEvent {
  std::string_view action;    // lower_snake_case: "login", "create_topic", "read"
  std::string_view resource;  // "topic", "group", "cluster", "user", "acl", "quota", or empty
  std::string_view name;
  std::string detail;
  absl::Status outcome;
  bool enforced = true;  // false: a denial that was only logged
};

// Thread-safe, and never blocks.
class Audit {
 public:
  virtual ~Audit() = default;
  virtual void Record(const Caller& caller, const AuditEvent& event) = 0;
};

}  // namespace catamaran::broker
