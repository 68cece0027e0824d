// Converts the stored state of a queue's partition to and from protobuf, for the coordinator's log
// and for calls between brokers.
#pragma once

#include <optional>

#include "broker/queue/state.h"
#include "catamaran/internal/v1/queues.pb.h"

namespace catamaran::broker {

// These two are for internal::v1::QueuePageRecord and QueuePage, whose index is kept apart.
// EncodePage requires IsStorable(page). ParsePage returns nullopt if the page is invalid: no
// version of the broker writes it.
template <class Message>
void EncodePage(const QueuePage& page, Message* out);
template <class Message>
std::optional<QueuePage> ParsePage(int64_t index, const Message& message);
// Whether the page says the same after it was encoded and parsed.
bool IsStorable(const QueuePage& page);

void EncodeJobs(const FinishedJobs& jobs, v1::FinishedJobs* out);
void EncodeJobs(const DroppedJobs& jobs, internal::v1::DroppedJobs* out);
// Both return nullopt for values that no broker writes.
std::optional<FinishedJobs> ParseJobs(const v1::FinishedJobs& message);
std::optional<DroppedJobs> ParseJobs(const internal::v1::DroppedJobs& message);

// For a state and a message that both have `finished_jobs` and `dropped_jobs`. A field with its
// default value stays absent, so a queue without times stores what it always has.
template <class State, class Message>
void EncodeJobsOf(const State& state, Message* out) {
  if (state.finished_jobs != FinishedJobs())
    EncodeJobs(state.finished_jobs, out->mutable_finished_jobs());
  if (state.dropped_jobs != DroppedJobs())
    EncodeJobs(state.dropped_jobs, out->mutable_dropped_jobs());
}
template <class Message, class State>
bool ParseJobsOf(const Message& message, State* out) {
  const std::optional<FinishedJobs> finished = ParseJobs(message.finished_jobs());
  const std::optional<DroppedJobs> dropped = ParseJobs(message.dropped_jobs());
  out->finished_jobs = finished.value_or(FinishedJobs());
  out->dropped_jobs = dropped.value_or(DroppedJobs());
  return finished.has_value() && dropped.has_value();
}

}  // namespace catamaran::broker
