#include "broker/service/authorizer.h"

#include "absl/strings/cord.h"
#include "base/text.h"

namespace catamaran::broker {
namespace {

constexpr char kDeniedKindPayload[] = "catamaran/denied-kind";
constexpr size_t kDeniedNameBytesMax = 255;
// In the order of Operation and Resource.
constexpr const char* kOperationWords[] = {"read",
                                           "write to",
                                           "create",
                                           "delete",
                                           "alter",
                                           "describe",
                                           "describe the settings of",
                                           "alter the settings of",
                                           "get a producer id from"};
constexpr const char* kResourceWords[] = {"topic", "group", "cluster"};
static_assert(std::size(kOperationWords) == static_cast<size_t>(Operation::kIdempotentWrite) + 1);
static_assert(std::size(kResourceWords) == static_cast<size_t>(Resource::kCluster) + 1);

class OpenAuthorizer final : public Authorizer {
  bool Allows(const Caller&, Operation, const NamedResource&) const override { return true; }
};

}  // namespace

absl::Status Denial(const Caller& caller, Operation operation, const NamedResource& resource) {
  const char* const kind = kResourceWords[static_cast<size_t>(resource.kind)];
  const std::string what =
      resource.name ? Cat(kind, " '", Shown(resource.name->substr(0, kDeniedNameBytesMax)), "'")
                    : Cat("this ", kind);
  absl::Status denial =
      absl::PermissionDeniedError(Cat(Shown(caller.principal), " isn't allowed to ",
                                      kOperationWords[static_cast<size_t>(operation)], " ", what,
                                      ". Ask an administrator for this permission."));
  denial.SetPayload(kDeniedKindPayload, absl::Cord(kind));
  return denial;
}

Resource DeniedKind(const absl::Status& denial) {
  const std::string kind(denial.GetPayload(kDeniedKindPayload).value_or(absl::Cord()));
  for (Resource each : {Resource::kTopic, Resource::kGroup}) {
    if (kind == kResourceWords[static_cast<size_t>(each)]) return each;
  }
  return Resource::kCluster;
}

AccessExplanation Authorizer::Explain(const Caller& caller, Operation operation,
                                      const NamedResource& resource) const {
  return {.allowed = May(caller, operation, resource), .text = "This broker checks no ACLs."};
}

absl::Status Authorizer::Decide(const Caller& caller, Operation operation,
                                const NamedResource& resource) const {
  return Allows(caller, operation, resource) ? absl::OkStatus()
                                             : Denial(caller, operation, resource);
}

const Authorizer* AllowEverything() {
  static const auto* const authorizer = new OpenAuthorizer();
  return authorizer;
}

}  // namespace catamaran::broker
