#include "metadata/service/member_calls.h"

#include <string>
#include <utility>

#include "metadata/service/call_codec.h"
#include "raft/driver/framing.h"

namespace catamaran::metadata {
namespace {

// Whether a controller stores its answer under the request id.
bool TakesRequestId(const Command& command) {
  return std::holds_alternative<CreateTopicCommand>(command) ||
         std::holds_alternative<DeleteTopicCommand>(command) ||
         std::holds_alternative<UndeleteTopicCommand>(command) ||
         std::holds_alternative<PurgeTopicCommand>(command) ||
         std::holds_alternative<CreatePartitionsCommand>(command) ||
         std::holds_alternative<UpdateTopicConfigCommand>(command) ||
         std::holds_alternative<UpdateConfigCommand>(command) ||
         std::holds_alternative<UpdateSecurityCommand>(command) ||
         std::holds_alternative<DeleteSchemasCommand>(command) ||
         std::holds_alternative<UpdateSchemaSettingsCommand>(command);
}

}  // namespace

bool IsRepeatable(const PendingCommand& pending) {
  return !TakesRequestId(pending.command) || !pending.options.request_id.empty() ||
         pending.options.validate_only;
}

// ---- outgoing ----

void OutgoingCalls::Add(PendingCommand pending) {
  if (!IsRepeatable(pending)) pending.options.request_id = random_.NextUuid().ToString();
  pending.may_be_done_earlier = pending.may_be_done;
  calls_.emplace(next_id_++, Call{std::move(pending), MonotonicTime()});
}

bool FitsIntoCall(const PendingCommand& pending) {
  return EncodeCall(0, pending.command, pending.options, raft::Term()).size() <=
         raft::kUserMessageBytesMax;
}

void OutgoingCalls::SendDue(MonotonicTime now, raft::Term term,
                            absl::FunctionRef<void(Buffer)> send) {
  if (std::exchange(sent_in_, term) != term) Renumber();
  for (auto& [id, call] : calls_) {
    if (call.due > now) continue;
    call.due = now + kCallResendAfter;
    call.pending.may_be_done = true;
    send(EncodeCall(id, call.pending.command, call.pending.options, term));
  }
}

void OutgoingCalls::Renumber() {
  for (auto& [id, call] : std::exchange(calls_, {})) {
    call.pending.may_be_done_earlier = call.pending.may_be_done;
    calls_.emplace(next_id_++, std::move(call));
  }
}

void OutgoingCalls::RetryNow() {
  for (auto& [id, call] : calls_) call.due = MonotonicTime();
}

void OutgoingCalls::Retry(uint64_t id, MonotonicTime now) {
  if (auto it = calls_.find(id); it != calls_.end()) it->second.due = now + kCallRetryAfter;
}

std::optional<PendingCommand> OutgoingCalls::Take(uint64_t id) {
  auto it = calls_.find(id);
  if (it == calls_.end()) return std::nullopt;
  PendingCommand pending = std::move(it->second.pending);
  calls_.erase(it);
  return pending;
}

std::vector<PendingCommand> OutgoingCalls::TakeExpired(MonotonicTime now) {
  std::vector<PendingCommand> expired;
  for (auto it = calls_.begin(); it != calls_.end();) {
    if (it->second.pending.deadline > now) {
      ++it;
      continue;
    }
    expired.push_back(std::move(it->second.pending));
    it = calls_.erase(it);
  }
  return expired;
}

std::vector<PendingCommand> OutgoingCalls::TakeAll() {
  std::vector<PendingCommand> all;
  for (auto& [id, call] : calls_) all.push_back(std::move(call.pending));
  calls_.clear();
  return all;
}

// ---- incoming ----

IncomingCalls::Seen IncomingCalls::Look(const Key& key) const {
  auto it = calls_.find(key);
  if (it == calls_.end()) return Seen::kNever;
  return it->second ? Seen::kAnswered : Seen::kInWork;
}

Buffer IncomingCalls::AnswerOf(const Key& key) const { return *calls_.at(key); }

void IncomingCalls::Begin(const Key& key) {
  calls_[key] = std::nullopt;
  order_.push_back(key);
  Shrink();
}

void IncomingCalls::SetAnswer(const Key& key, Buffer answer) {
  auto it = calls_.find(key);
  if (it == calls_.end()) return;
  answer_bytes_ += answer.size();
  it->second = std::move(answer);
  Shrink();
}

void IncomingCalls::Forget(const Key& key) {
  auto it = calls_.find(key);
  if (it == calls_.end()) return;
  if (it->second) answer_bytes_ -= it->second->size();
  calls_.erase(it);
}

void IncomingCalls::Shrink() {
  while (order_.size() > kCallsMax || (answer_bytes_ > kAnswerBytesMax && order_.size() > 1)) {
    Forget(order_.front());
    order_.pop_front();
  }
}

}  // namespace catamaran::metadata
