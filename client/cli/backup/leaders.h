// Calls that go to a partition's leader. The library's Consumer would decode the batches.
#pragma once

#include <set>

#include "absl/functional/function_ref.h"
#include "base/mutex.h"
#include "catamaran/v1/batch_service.pb.h"
#include "client/admin.h"
#include "client/cli/backup/workers.h"

namespace grpc {
class Channel;
class ClientContext;
}  // namespace grpc

namespace catamaran::cli::backup {

struct PartitionName {
  std::string Text() const;  // "cars-0"

  std::string topic;
  Uuid topic_id;
  int32_t partition = 0;
};

struct FetchOrder {
  Offset offset{0};
  int64_t bytes_max = 0;
  LeaderEpoch last_read_epoch = kNoLeaderEpoch;
  bool waits = false;  // a moment, for the first byte
};

// Thread-safe. A call is repeated until it has failed for the options' request_timeout, or
// `activity` stops. kUnknownTopic: the topic was deleted.
class Leaders {
 public:
  // `admin` and `activity` must outlive it.
  Leaders(client::ClientOptions options, client::Admin* admin, const Activity* activity)
      : options_(std::move(options)), admin_(admin), activity_(activity) {}

  // Reads committed records. The partition's error is the call's.
  absl::StatusOr<v1::PartitionData> Fetch(const PartitionName& name, const FetchOrder& order);
  // Makes the call RestoreBatches, and returns the log's end.
  absl::StatusOr<Offset> Append(const PartitionName& name, Offset from, Offset next,
                                std::string* batches);

 private:
  using Attempt = absl::FunctionRef<absl::Status(const std::shared_ptr<grpc::Channel>&,
                                                 grpc::ClientContext*, const std::string& address)>;

  absl::Status Call(const PartitionName& name, Attempt attempt);
  absl::Status TryOnce(const std::string& address, Attempt attempt);
  absl::StatusOr<std::string> AddressOf(const PartitionName& name);

  const client::ClientOptions options_;
  client::Admin* const admin_;
  const Activity* const activity_;
  Mutex mu_;
  CondVar never_;  // for pauses
  // By partition. Empty: it has no leader.
  std::map<Uuid, std::vector<std::string>> addresses_ ABSL_GUARDED_BY(mu_);
  std::map<std::string, std::shared_ptr<grpc::Channel>> channels_ ABSL_GUARDED_BY(mu_);
  std::set<Uuid> deleted_ ABSL_GUARDED_BY(mu_);
  bool has_given_up_ ABSL_GUARDED_BY(mu_) = false;  // on some partition
};

}  // namespace catamaran::cli::backup
