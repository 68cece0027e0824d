// Admin's check of the feature level, against a server that only reports one.
#include <gmock/gmock.h>
#include <grpcpp/grpcpp.h>

#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "catamaran/v1/cluster_service.grpc.pb.h"
#include "client/admin.h"

namespace catamaran::client {
namespace {

class UnfinalizedCluster : public v1::ClusterService::Service {
  grpc::Status GetClusterInfo(grpc::ServerContext*, const v1::GetClusterInfoRequest*,
                              v1::GetClusterInfoResponse* response) override {
    response->set_feature_level(23);
    return grpc::Status::OK;
  }
};

TEST(AdminLevelTest, RecordsAndOffsetsNeedASupportedCluster) {
  UnfinalizedCluster cluster;
  int port = 0;
  grpc::ServerBuilder builder;
  builder.AddListeningPort("127.0.0.1:0", grpc::InsecureServerCredentials(), &port);
  const std::unique_ptr<grpc::Server> server = builder.RegisterService(&cluster).BuildAndStart();
  ClientOptions options;
  options.bootstrap = {absl::StrCat("127.0.0.1:", port)};
  const std::unique_ptr<Admin> admin = Admin::Create(options).value();

  const TopicPartition partition{"t", PartitionIndex(0)};
  const OffsetQuery query{partition, StartPosition::Latest()};
  const absl::Status refusals[] = {admin->DeleteRecords(partition, Offset(1)).status(),
                                   admin->ListOffsets({query}).status()};
  for (const absl::Status& refusal : refusals) {
    EXPECT_EQ(ReasonOf(refusal), Reason::kNotSupported);
    // A call that the server lacks has the same reason.
    EXPECT_THAT(std::string(refusal.message()), testing::HasSubstr("has feature level 23"));
  }
}

}  // namespace
}  // namespace catamaran::client
