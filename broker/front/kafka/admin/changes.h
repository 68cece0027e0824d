// The entries of a request as commands for the controller. Each succeeds or fails by itself.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "broker/front/kafka/handler.h"
#include "broker/front/kafka/translate.h"
#include "broker/service/access.h"
#include "broker/service/admin/changes.h"

namespace catamaran::broker::kafka {

// Of one request, so that it leaves room in MetadataServiceOptions::pending_commands_max.
inline constexpr size_t kChangesInFlightMax = 64;
// Bounds of a request's timeout_ms. Some clients send 0 and still expect the outcome.
inline constexpr int32_t kAdminTimeoutMsMin = 5'000;
inline constexpr int32_t kAdminTimeoutMsMax = 60'000;
// For requests without a timeout. Clients wait for 30 seconds by default.
inline constexpr int32_t kAdminTimeoutMsDefault = 25'000;

// What an entry of a response says until its outcome is known.
inline constexpr ErrorCode kUnanswered = ErrorCode::kRequestTimedOut;

using ChangeOutcome = absl::StatusOr<metadata::Answer>;

// Both run on the connection's shard.
struct MetadataChange {
  // Called again, with a newer image in place, if the command's expected version was outdated.
  absl::AnyInvocable<absl::StatusOr<AdminCommand>()> plan;
  absl::AnyInvocable<void(const ChangeOutcome&)> done;
};

MonotonicTime AdminDeadline(const Call& call, int32_t timeout_ms);
metadata::CommandOptions OptionsWithoutTimeout(const Call& call);

// Changes that haven't begun at the deadline are dropped, without a call of `done`.
void SubmitChanges(const Call& call, std::vector<MetadataChange> changes, int32_t timeout_ms,
                   bool validate_only = false);

// For the outcome of a command. `invalid`: the API's code for counts or brokers that can't be used.
ErrorCode CodeOfChange(const absl::Status& status, ErrorCode invalid);

template <class Entry>
void SetOutcome(const absl::Status& status, Entry* entry,
                ErrorCode invalid = ErrorCode::kInvalidRequest) {
  entry->error_code = CodeOfChange(status, invalid);
  entry->error_message = MessageOf(status);
}

template <class Entry>
void RejectEntry(ErrorCode code, std::string message, Entry* entry) {
  entry->error_code = code;
  entry->error_message = std::move(message);
}

// The valid entries of a request that become one command, and so have one outcome.
template <class Entry>
class JointChange {
 public:
  // `operation` on the cluster is needed. `invalid`: as for CodeOfChange.
  JointChange(const Call& call, Operation operation, ErrorCode invalid = ErrorCode::kInvalidRequest)
      : allowed_(ImageFor(*call.context->service, call.caller, operation).status()),
        invalid_(invalid) {}

  // False: `entry` has its error, and isn't a part of the command. A denial comes first.
  bool Add(const absl::Status& valid, Entry* entry) {
    const absl::Status& status = allowed_.ok() ? valid : allowed_;
    if (status.ok()) {
      entries_.push_back(entry);
    } else {
      SetOutcome(status, entry, invalid_);
    }
    return status.ok();
  }
  void End(const absl::Status& outcome) const {
    for (Entry* entry : entries_) SetOutcome(outcome, entry, invalid_);
  }

  const absl::Status& allowed() const { return allowed_; }
  const std::vector<Entry*>& entries() const { return entries_; }

 private:
  absl::Status allowed_;
  ErrorCode invalid_;
  std::vector<Entry*> entries_;
};

inline constexpr char kNamedTwice[] = "The request has this entry more than once.";

// Removes the entries whose key an earlier one has, since clients expect one result for each key.
// Returns for each remaining entry whether it was repeated.
template <class Entry, class KeyOf>
std::vector<bool> RemoveRepeats(std::vector<Entry>* entries, KeyOf key_of) {
  std::map<decltype(key_of(entries->front())), size_t> places;
  std::vector<bool> repeated;
  for (Entry& entry : std::exchange(*entries, {})) {
    const auto [place, is_new] = places.emplace(key_of(entry), entries->size());
    if (is_new) entries->push_back(std::move(entry));
    repeated.resize(entries->size());
    repeated[place->second] = !is_new;
  }
  return repeated;
}

std::vector<BrokerId> ToBrokerIds(const std::vector<int32_t>& numbers);
std::vector<int32_t> ToBrokerNumbers(const metadata::BrokerList& brokers);

// FindValidTopic in the current image.
absl::StatusOr<metadata::TopicRef> FindNamedTopic(const Call& call, Operation operation,
                                                  const std::string& name);
// The same, after a right on the cluster was checked. As in Kafka, that covers all topics.
absl::StatusOr<metadata::TopicRef> FindTopicOfCluster(const Call& call, const std::string& name);

}  // namespace catamaran::broker::kafka
