// DescribeClientQuotas and AlterClientQuotas.
#include <algorithm>
#include <set>

#include "base/error.h"
#include "base/text.h"
#include "broker/front/kafka/admin/changes.h"
#include "broker/front/kafka/admin/handlers.h"
#include "broker/service/admin/security.h"

namespace catamaran::broker::kafka {
namespace {

using metadata::QuotaEntity;
using QuotaPart = std::optional<std::string> QuotaEntity::*;

constexpr std::pair<std::string_view, QuotaPart> kQuotaParts[] = {
    {"user", &QuotaEntity::user}, {"client-id", &QuotaEntity::client_id}};
// Kafka has quotas for addresses, and its tools ask for them.
constexpr std::string_view kAddressEntity = "ip";

constexpr int8_t kMatchesName = 0;
constexpr int8_t kMatchesDefault = 1;
constexpr int8_t kMatchesAny = 2;

// Null: there is no such part.
QuotaPart QuotaPartNamed(std::string_view type) {
  for (const auto& [name, part] : kQuotaParts) {
    if (name == type) return part;
  }
  return nullptr;
}

absl::Status InvalidQuota(const std::string& why) {
  return MakeError(Reason::kInvalidArgument, why);
}

absl::Status CheckQuotaFilter(const DescribeClientQuotasRequest& request) {
  std::set<std::string_view> seen;
  for (const DescribeClientQuotasRequest::Component& each : request.components) {
    const bool is_known = QuotaPartNamed(each.entity_type) || each.entity_type == kAddressEntity;
    if (!is_known || !seen.insert(each.entity_type).second) {
      return InvalidQuota("A filter can have the entity types user and client-id, each once.");
    }
    if (each.match_type < kMatchesName || each.match_type > kMatchesAny ||
        each.match.has_value() != (each.match_type == kMatchesName)) {
      return InvalidQuota("A filter must match a name, the default, or any entity of a type.");
    }
  }
  return absl::OkStatus();
}

bool PassesQuotaFilter(const DescribeClientQuotasRequest& request, const QuotaEntity& entity) {
  const size_t parts = size_t{entity.user.has_value()} + size_t{entity.client_id.has_value()};
  if (request.strict && parts != request.components.size()) return false;
  return std::all_of(request.components.begin(), request.components.end(), [&](const auto& each) {
    const QuotaPart part = QuotaPartNamed(each.entity_type);
    if (part == nullptr || !(entity.*part).has_value()) return false;
    const std::string& name = *(entity.*part);
    if (each.match_type == kMatchesDefault) return name.empty();
    return each.match_type == kMatchesAny || (!name.empty() && name == each.match);
  });
}

absl::StatusOr<metadata::QuotaChange> ToQuotaChange(const AlterClientQuotasRequest::Entry& entry) {
  metadata::QuotaChange change;
  for (const AlterClientQuotasRequest::Entity& each : entry.entity) {
    const QuotaPart part = QuotaPartNamed(each.entity_type);
    if (part == nullptr || (change.entity.*part).has_value()) {
      return InvalidQuota(
          "A quota is for a user, a client-id, or both. For addresses, set "
          "limits.connections_per_address.");
    }
    if (each.entity_name == "") return InvalidQuota("The name of an entity can't be empty.");
    change.entity.*part = each.entity_name.value_or("");
  }
  for (const AlterClientQuotasRequest::Op& op : entry.ops) {
    CATAMARAN_ASSIGN_OR_RETURN(const metadata::QuotaKind kind, metadata::QuotaKindNamed(op.key));
    if (!change.limits.emplace(kind, op.remove ? std::nullopt : std::optional(op.value)).second) {
      return InvalidQuota(Cat("The request names ", op.key, " twice."));
    }
  }
  CATAMARAN_RETURN_IF_ERROR(metadata::CheckQuotaChange(change));
  return change;
}

}  // namespace

void ServeDescribeClientQuotas(const Call& call, DescribeClientQuotasRequest request,
                               Respond<DescribeClientQuotasResponse> respond) {
  const absl::StatusOr<QuotasRef> quotas = ListQuotas(*call.context->service, call.caller);
  DescribeClientQuotasResponse response;
  SetOutcome(quotas.ok() ? CheckQuotaFilter(request) : quotas.status(), &response);
  if (response.error_code != ErrorCode::kNone) return respond(std::move(response));
  response.entries.emplace();
  for (const auto& [entity, limits] : **quotas) {
    if (!PassesQuotaFilter(request, entity)) continue;
    DescribeClientQuotasResponse::Entry& out = response.entries->emplace_back();
    for (const auto& [type, part] : kQuotaParts) {
      const std::optional<std::string>& name = entity.*part;
      if (name) out.entity.push_back({std::string(type), name->empty() ? std::nullopt : name});
    }
    for (const auto& [kind, limit] : limits) {
      out.values.push_back({metadata::kQuotaNames[static_cast<size_t>(kind)], limit});
    }
  }
  respond(std::move(response));
}

void ServeAlterClientQuotas(const Call& call, AlterClientQuotasRequest request,
                            Respond<AlterClientQuotasResponse> respond) {
  const auto response = Gather(std::move(respond));
  response->entries.resize(request.entries.size(), {kUnanswered});
  JointChange<AlterClientQuotasResponse::Entry> joint(call, Operation::kAlterConfigs);
  std::vector<metadata::QuotaChange> changes;
  for (size_t i = 0; i < request.entries.size(); ++i) {
    AlterClientQuotasResponse::Entry* out = &response->entries[i];
    for (const AlterClientQuotasRequest::Entity& each : request.entries[i].entity) {
      out->entity.push_back({each.entity_type, each.entity_name});
    }
    absl::StatusOr<metadata::QuotaChange> change = ToQuotaChange(request.entries[i]);
    if (joint.Add(change.status(), out)) changes.push_back(*std::move(change));
  }
  if (changes.empty()) return;
  metadata::CommandOptions options = OptionsWithoutTimeout(call);
  options.validate_only = request.validate_only;
  ChangeQuotas(*call.context->service, call.caller, std::move(changes), std::move(options),
               [response, joint](const auto& quotas) { joint.End(quotas.status()); });
}

}  // namespace catamaran::broker::kafka
