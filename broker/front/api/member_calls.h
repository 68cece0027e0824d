// Translates the requests of a member's core (client/member) into calls of the group handlers, and
// their responses into the core's answers.
#pragma once

#include <string>
#include <vector>

#include "broker/front/api/group_api.h"
#include "broker/service/call.h"
#include "client/member/member_core.h"

namespace catamaran::broker {

// A partition of a request. Its topic id is nil if the request has no valid one.
client::core::GroupPartition PartitionOf(const v1::PartitionOffset& offset);
// kInvalidArgument for more than kOffsetsPerCommitMax offsets, or one that can't be committed.
absl::StatusOr<std::vector<client::core::PositionOfPartition>> ToPositions(
    const char* field, const google::protobuf::RepeatedPtrField<v1::PartitionOffset>& offsets);
// Partitions of one topic that follow each other share an entry.
void FillTopics(const std::vector<client::core::GroupPartition>& partitions,
                google::protobuf::RepeatedPtrField<v1::TopicPartitions>* out);

// Sends a member's requests. The replies come on any thread.
class MemberCalls {
 public:
  // `api` must outlive the calls.
  MemberCalls(GroupApi* api, Clock* clock, Caller caller, std::string group, std::string member_id)
      : api_(api),
        clock_(clock),
        caller_(std::move(caller)),
        group_(std::move(group)),
        member_id_(std::move(member_id)) {}

  const std::string& member_id() const { return member_id_; }
  // Later calls are served although the caller's login has expired.
  void IgnoreExpiry() { caller_.expires = TimestampMs(0); }

  void Heartbeat(const client::core::SendHeartbeat& request,
                 Reply<client::core::HeartbeatAnswer> reply) const;
  void Commit(const client::core::SendCommit& request,
              Reply<std::vector<absl::Status>> reply) const;
  void FetchPositions(const client::core::SendFetchPositions& request,
                      Reply<std::vector<client::core::PositionOfPartition>> reply) const;

 private:
  CallContext ContextFor(Duration timeout) const {
    return {.deadline = clock_->Now() + timeout, .caller = caller_, .cancellation = nullptr};
  }

  GroupApi* const api_;
  Clock* const clock_;
  Caller caller_;
  const std::string group_;
  const std::string member_id_;
};

}  // namespace catamaran::broker
