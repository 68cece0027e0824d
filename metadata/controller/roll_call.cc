#include "metadata/controller/roll_call.h"

#include <algorithm>
#include <string>
#include <variant>

#include "base/check.h"
#include "base/error.h"
#include "base/text.h"

namespace catamaran::metadata {
namespace {

bool IsUpgradedRegistration(const Command& command) {
  const auto* const registration = std::get_if<RegisterBrokerCommand>(&command);
  return registration != nullptr && registration->feature_level_max >= kFeatureLevelOfRollCall;
}

template <class... Commands>
bool HasBrokerEpoch(const Command& command) {
  const auto has = [](const auto* typed) { return typed != nullptr && typed->epoch > 0; };
  return (has(std::get_if<Commands>(&command)) || ...);
}

}  // namespace

bool ShowsOlderVersion(const Command& command) {
  if (std::holds_alternative<RegisterBrokerCommand>(command))
    return !IsUpgradedRegistration(command);
  return HasBrokerEpoch<ReportSettingsCommand, UnfenceBrokerCommand, FenceBrokerCommand,
                        AlterPartitionCommand, ReportLogEndsCommand>(command);
}

RollCall::RollCall(const MetadataImage& image, const std::vector<BrokerId>& missing,
                   Duration silence, MonotonicTime now)
    : level_(image.feature_level()), silence_(silence), began_(now) {
  CATAMARAN_CHECK(IsOlderCluster(level_), "only an older cluster has a roll call");
  for (const auto& [id, broker] : image.brokers()) {
    brokers_[id].is_named = std::find(missing.begin(), missing.end(), id) != missing.end();
  }
}

void RollCall::OnCommand(BrokerId sender, const Command& command, MonotonicTime now) {
  if (ShowsOlderVersion(command)) return OnHeartbeat(sender, now);
  const auto it = brokers_.find(sender);
  if (it != brokers_.end() && IsUpgradedRegistration(command)) it->second.is_present = true;
}

void RollCall::OnHeartbeat(BrokerId sender, MonotonicTime now) {
  const auto it = brokers_.find(sender);
  if (it == brokers_.end()) return;
  it->second.is_present = false;
  it->second.runs_until = now + silence_;
}

std::vector<BrokerId> RollCall::Awaited(MonotonicTime now) const {
  std::vector<BrokerId> awaited;
  for (const auto& [id, seen] : brokers_) {
    const bool is_missing = seen.is_named && now >= seen.runs_until;
    if (!seen.is_present && !is_missing) awaited.push_back(id);
  }
  return awaited;
}

bool RollCall::MayRaise(MonotonicTime now) const {
  const bool are_all_present = std::all_of(brokers_.begin(), brokers_.end(),
                                           [](const auto& each) { return each.second.is_present; });
  return are_all_present || (Awaited(now).empty() && now >= began_ + silence_);
}

absl::Status RollCall::RefusalOf(const Command& command, MonotonicTime now) const {
  const std::vector<BrokerId> awaited = Awaited(now);
  if (awaited.empty() || !IsUpgradedRegistration(command)) {
    return MakeError(Reason::kLeaderUnknown,
                     "The change was rejected: the cluster is being upgraded, and has no "
                     "controller at the moment. Retry after a short pause.");
  }
  std::string ids;
  for (const BrokerId id : awaited) ids += Cat(ids.empty() ? "" : ", ", id.value());
  return MakeError(
      Reason::kUnsupportedVersion,
      Cat("The cluster uses feature level ", level_, ", and this version needs ", kFeatureLevelMin,
          ". The level rises when all brokers run this version. ",
          awaited.size() == 1 ? "Waiting for broker " : "Waiting for brokers ", ids, "."),
      {{"feature_level", Cat(level_)}, {"awaited", ids}});
}

}  // namespace catamaran::metadata
