// An audit log that a test reads. For one thread.
#pragma once

#include <string>
#include <vector>

#include "base/error.h"
#include "base/text.h"
#include "broker/security/audit.h"

namespace catamaran::broker {

struct TestAudit final : Audit {
  void Record(const Caller& caller, const AuditEvent& event) override {
    lines.push_back(Cat(caller.principal, " ", event.action, " ", event.resource, " '", event.name,
                        "' (", event.detail,
                        "): ", event.outcome.ok() ? "OK" : ReasonName(ReasonOf(event.outcome)),
                        event.enforced ? "" : ", logged"));
  }

  std::vector<std::string> lines;
};

}  // namespace catamaran::broker
