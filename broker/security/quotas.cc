#include "broker/security/quotas.h"

#include <algorithm>
#include <optional>
#include <string_view>
#include <utility>

namespace catamaran::broker {
namespace {

using metadata::QuotaEntity;
using Seconds = std::chrono::duration<double>;

// What an idle client can use at once.
constexpr Duration kQuotaBurst = std::chrono::seconds(1);
constexpr Duration kQuotaDebtMax = std::chrono::hours(1);
// Beyond it, new client ids of a user share one account.
constexpr size_t kQuotaAccountsMax = 100'000;
constexpr size_t kQuotaClientIdBytesMax = 255;

std::string QuotaUserOf(const Caller& caller) {
  return caller.principal.substr(caller.principal.find(':') + 1);
}
std::string QuotaClientOf(const Caller& caller) {
  return caller.client_id.substr(0, kQuotaClientIdBytesMax);
}

struct FoundQuota {
  const QuotaEntity* entity;
  double limit;
};

// Kafka's order: the user before the client id, and a name before the default.
std::optional<FoundQuota> FindQuota(const metadata::SecurityState::Quotas& quotas,
                                    const std::string& user, const std::string& client_id,
                                    QuotaKind kind) {
  using Name = std::optional<std::string>;
  for (const Name& of_user : {Name(user), Name(""), Name()}) {
    for (const Name& of_client : {Name(client_id), Name(""), Name()}) {
      const auto quota = quotas.find({of_user, of_client});
      if (quota == quotas.end()) continue;
      const auto limit = quota->second.find(kind);
      if (limit != quota->second.end()) return FoundQuota{&quota->first, limit->second};
    }
  }
  return std::nullopt;
}

}  // namespace

void Quotas::Set(std::shared_ptr<const metadata::SecurityState::Quotas> quotas) {
  MutexLock lock(&mu_);
  if (quotas == quotas_) return;
  any_.store(!quotas->empty(), std::memory_order_relaxed);
  quotas_ = std::move(quotas);
  paid_at_.clear();  // so that a raised limit helps at once
}

std::optional<double> Quotas::LimitOf(const Caller& caller, QuotaKind kind) {
  if (!any() || caller.is_broker) return std::nullopt;
  MutexLock lock(&mu_);
  const auto quota = FindQuota(*quotas_, QuotaUserOf(caller), QuotaClientOf(caller), kind);
  return quota.has_value() ? std::optional(quota->limit) : std::nullopt;
}

Duration Quotas::Charge(const Caller& caller, QuotaKind kind, double amount) {
  if (!any() || caller.is_broker) return Duration(0);
  std::string user = QuotaUserOf(caller);
  std::string client_id = QuotaClientOf(caller);
  const MonotonicTime now = clock_->Now();
  const MonotonicTime idle = now + -kQuotaBurst;

  MutexLock lock(&mu_);
  const std::optional<FoundQuota> quota = FindQuota(*quotas_, user, client_id, kind);
  if (!quota.has_value()) return Duration(0);
  if (swept_at_ <= idle) {
    std::erase_if(paid_at_, [&](const auto& account) { return account.second <= idle; });
    swept_at_ = now;
  }
  if (!quota->entity->user.has_value()) user.clear();
  if (!quota->entity->client_id.has_value()) client_id.clear();
  Key key = {kind, std::move(user), std::move(client_id)};
  if (paid_at_.size() >= kQuotaAccountsMax && !paid_at_.contains(key)) std::get<2>(key).clear();

  const double per_second = kind == QuotaKind::kRequestTime ? quota->limit / 100 : quota->limit;
  const Seconds cost = std::min<Seconds>(Seconds(amount / per_second), kQuotaDebtMax);
  MonotonicTime& paid_at = paid_at_.try_emplace(std::move(key), idle).first->second;
  paid_at = std::min(std::max(paid_at, idle) + std::chrono::duration_cast<Duration>(cost),
                     now + kQuotaDebtMax);
  if (paid_at <= now) return Duration(0);
  if (amount > 0) counters_->Add(Counter::kThrottled);
  return std::min(paid_at - now, kThrottleMax);
}

}  // namespace catamaran::broker
