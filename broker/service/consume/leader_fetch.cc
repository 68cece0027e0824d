#include "broker/service/consume/leader_fetch.h"

#include <algorithm>
#include <utility>

#include "base/error.h"
#include "broker/routing/router.h"
#include "broker/routing/wire_error.h"
#include "catamaran/v1/batch_service.pb.h"

namespace catamaran::broker {
namespace {

absl::StatusOr<FetchedBatches> BatchesIn(v1::PartitionData* data) {
  if (data->has_error()) return FromProto(data->error());
  FetchedBatches fetched = {.batches = {.next_offset = Offset(data->next_offset())},
                            .log_start = Offset(data->log_start_offset()),
                            .high_watermark = Offset(data->high_watermark()),
                            .last_stable = Offset(data->last_stable_offset())};
  if (data->has_tombstones_from()) fetched.tombstones_from = Offset(data->tombstones_from());
  if (data->batches().empty()) return fetched;
  fetched.batches.batches_runs.push_back(Buffer::FromString(std::move(*data->mutable_batches())));
  for (const v1::AbortedTransaction& aborted : data->aborted_transactions()) {
    fetched.batches.aborted.push_back(
        {ProducerId(aborted.producer_id()), Offset(aborted.first_offset())});
  }
  return fetched;
}

}  // namespace

Router::CancelCall FetchFromLeader(const ServiceContext& context, const LeaderFetchTerms& terms,
                                   const std::vector<LeaderQuestion>& questions,
                                   absl::AnyInvocable<void(LeaderAnswers)> done) {
  v1::FetchBatchesRequest request;
  MonotonicTime wait_until = kNever;
  for (const LeaderQuestion& question : questions) {
    v1::FetchBatchesRequest::FetchPartition* const asked = request.add_partitions();
    asked->mutable_partition()->set_topic_id(question.partition.topic.uuid.ToBytes());
    asked->mutable_partition()->set_partition(question.partition.partition.value());
    asked->set_offset(question.offset.value());
    asked->set_max_bytes(question.bytes_max);
    asked->set_last_read_epoch(question.last_read_epoch.value());
    wait_until = std::min(wait_until, question.wait_until);
  }
  const MonotonicTime now = context.clock->Now();
  wait_until = std::max(wait_until, now);
  request.set_min_bytes(1);
  request.set_max_bytes(terms.bytes_max);
  request.set_max_wait_ms(static_cast<int32_t>(ToMillis(wait_until - now)));
  if (!terms.read_committed) request.set_isolation_level(v1::ISOLATION_LEVEL_READ_UNCOMMITTED);
  return context.router.Call<v1::FetchBatchesResponse>(
      questions.front().leader, Method::kFetchBatches, terms.caller, request,
      wait_until + kForwardTime,
      [count = questions.size(),
       done = std::move(done)](absl::StatusOr<v1::FetchBatchesResponse> response) mutable {
        if (response.ok() && static_cast<size_t>(response->partitions_size()) != count) {
          response = MalformedAnswer();
        }
        if (!response.ok()) return done(LeaderAnswers(count, response.status()));
        LeaderAnswers answers;
        for (v1::PartitionData& data : *response->mutable_partitions()) {
          answers.push_back(BatchesIn(&data));
        }
        done(std::move(answers));
      });
}

}  // namespace catamaran::broker
