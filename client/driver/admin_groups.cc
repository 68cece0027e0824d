// Admin's calls about consumer groups.
#include <string>
#include <utility>

#include "client/driver/admin_impl.h"
#include "client/rpc/group_convert.h"

namespace catamaran::client {

absl::StatusOr<GroupList> Admin::ListGroups() {
  GroupList list;
  v1::ListGroupsRequest request;
  do {
    CATAMARAN_ASSIGN_OR_RETURN(const auto response, Call<v1::ListGroupsResponse>(request));
    for (const v1::ListGroupsResponse::Summary& group : response.groups()) {
      list.groups.push_back(rpc::FromProto(group));
    }
    if (response.has_incomplete()) list.incomplete = rpc::FromProtoError(response.incomplete());
    request.set_page_token(response.next_page_token());
  } while (!request.page_token().empty());
  return list;
}

absl::StatusOr<GroupDescription> Admin::DescribeGroup(std::string_view group) {
  v1::DescribeGroupRequest request;
  request.set_group(std::string(group));
  CATAMARAN_ASSIGN_OR_RETURN(const auto response, Call<v1::DescribeGroupResponse>(request));
  return rpc::FromProto(response);
}

absl::StatusOr<std::vector<PositionResult>> Admin::AlterGroupPositions(
    std::string_view group, const GroupPositionChange& change, bool validate_only) {
  v1::AlterOffsetsRequest request;
  request.set_group(std::string(group));
  for (const auto& [partition, position] : change.set) {
    *request.add_offsets() = rpc::ToProto({{partition, TopicId()}, position});
  }
  for (const TopicPartition& partition : change.remove) {
    v1::TopicPartitions* removal = request.add_removals();
    removal->set_topic(partition.topic);
    removal->add_partitions(partition.partition.value());
  }
  request.set_fence_members(change.fence_members);
  request.set_validate_only(validate_only);
  CATAMARAN_ASSIGN_OR_RETURN(const auto response, Call<v1::AlterOffsetsResponse>(request));
  return rpc::FromProto(response);
}

absl::Status Admin::DeleteGroup(std::string_view group, bool validate_only) {
  v1::DeleteGroupRequest request;
  request.set_group(std::string(group));
  request.set_validate_only(validate_only);
  return Call<v1::DeleteGroupResponse>(request).status();
}

}  // namespace catamaran::client
