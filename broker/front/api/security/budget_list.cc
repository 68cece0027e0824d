// SecurityApi: the budgets of all brokers, in one list.
#include <algorithm>
#include <set>
#include <utility>

#include "base/text.h"
#include "broker/front/api/handlers.h"
#include "broker/routing/wire_error.h"
#include "broker/security/budgets.h"
#include "broker/service/access.h"
#include "metadata/image/budgets.h"

namespace catamaran::broker {
namespace {

constexpr size_t kListedBudgetsMax = 1'000;

void AddBudgets(std::vector<BudgetUse> uses, const std::string& principal, BrokerId broker,
                v1::ListBudgetsResponse* list) {
  std::erase_if(uses,
                [&](const BudgetUse& use) { return !principal.empty() && use.owner != principal; });
  KeepFullest(kListedBudgetsMax, &uses);
  for (const BudgetUse& use : uses) {
    v1::Budget* const out = list->add_budgets();
    out->set_principal(Shown(use.owner));
    out->set_kind(std::string(BudgetName(use.kind)));
    out->set_used(use.used);
    out->set_limit(use.budget);
    out->set_broker_id(broker.value());
  }
}

// As KeepFullest.
void CutBudgets(v1::ListBudgetsResponse* list) {
  auto& budgets = *list->mutable_budgets();
  const auto part = [](const v1::Budget& each) {
    return static_cast<double>(each.used()) / static_cast<double>(each.limit());
  };
  std::stable_sort(budgets.begin(), budgets.end(),
                   [&](const auto& a, const auto& b) { return part(a) > part(b); });
  std::set<std::pair<std::string, std::string>> kept;
  const auto is_dropped = [&kept](const v1::Budget& each) {
    return kept.size() == kListedBudgetsMax || !kept.emplace(each.principal(), each.kind()).second;
  };
  budgets.erase(std::remove_if(budgets.begin(), budgets.end(), is_dropped), budgets.end());
}

}  // namespace

void SecurityApi::ListBudgets(const CallContext& call, v1::ListBudgetsRequest request,
                              Reply<v1::ListBudgetsResponse> reply) {
  using List = v1::ListBudgetsResponse;
  const auto image = ImageFor(*context_, call.caller, Operation::kDescribe);
  if (!image.ok()) return reply(image.status());
  List own;
  if (const Budgets* budgets = context_->security.budgets) {
    AddBudgets(budgets->book->Uses(), request.principal(), context_->self, &own);
  }
  if (call.forwarded) return reply(std::move(own));
  AddBudgets(metadata::BudgetUses(**image), request.principal(), kNoBroker, &own);
  const Router& router = context_->router;
  router.Gather<List>(router.OtherBrokers(**image), Method::kListBudgets, BrokerItself(), request,
                      std::min(call.deadline, router.Now() + kListTime), Router::kNotHere,
                      [all = std::move(own), reply = std::move(reply)](const auto& parts) mutable {
                        for (const absl::StatusOr<List>& part : parts) {
                          part.ok() ? all.MergeFrom(*part)
                                    : ToProto(part.status(), all.mutable_incomplete());
                        }
                        CutBudgets(&all);
                        reply(std::move(all));
                      });
}

}  // namespace catamaran::broker
