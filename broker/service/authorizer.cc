#include "broker/service/authorizer.h"

#include "base/error.h"
#include "base/text.h"
#include "broker/service/rights.h"

namespace catamaran::broker {
namespace {

constexpr char kDeniedKindKey[] = "resource";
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
constexpr const char* kOperationNames[] = {
    "read",          "write",           "create", "delete", "alter", "describe", "describe_configs",
    "alter_configs", "idempotent_write"};
constexpr const char* kResourceWords[] = {"topic", "group", "cluster", "transactional id"};
static_assert(std::size(kOperationWords) == static_cast<size_t>(Operation::kIdempotentWrite) + 1);
static_assert(std::size(kOperationNames) == std::size(kOperationWords));
static_assert(std::size(kResourceWords) == static_cast<size_t>(Resource::kTransactionalId) + 1);

class OpenAuthorizer final : public Authorizer {
  bool Allows(const Caller&, Operation, const NamedResource&) const override { return true; }
};

}  // namespace

std::string_view NameOf(Operation operation) {
  return kOperationNames[static_cast<size_t>(operation)];
}

std::string_view NameOf(Resource resource) { return kResourceWords[static_cast<size_t>(resource)]; }

std::string Wording(Operation operation, const NamedResource& resource) {
  const char* const verb = kOperationWords[static_cast<size_t>(operation)];
  if (!resource.name) return Cat(verb, " this ", NameOf(resource.kind));
  return Cat(verb, " ", NameOf(resource.kind), " '",
             Shown(resource.name->substr(0, kDeniedNameBytesMax)), "'");
}

absl::Status Denial(const Caller& caller, Operation operation, const NamedResource& resource) {
  return MakeError(Reason::kPermissionDenied,
                   Cat(Shown(caller.principal), " isn't allowed to ", Wording(operation, resource),
                       ". Ask an administrator for this permission."),
                   {{"operation", std::string(NameOf(operation))},
                    {kDeniedKindKey, std::string(NameOf(resource.kind))}});
}

Resource DeniedKind(const absl::Status& denial) {
  const ErrorDetail detail = GetErrorDetail(denial).value_or(ErrorDetail());
  for (const auto& [key, value] : detail.metadata) {
    for (const Resource kind : {Resource::kTopic, Resource::kGroup, Resource::kTransactionalId}) {
      if (key == kDeniedKindKey && value == NameOf(kind)) return kind;
    }
  }
  return Resource::kCluster;
}

absl::Status CheckAdmitted(const Authorizer& authorizer, const Caller& caller) {
  const absl::Status status = authorizer.Authorize(caller, Operation::kDescribe, kNoResource);
  return absl::IsPermissionDenied(status) ? absl::OkStatus() : status;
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
