// What a waiting call reads, so that its carrier can end it when the caller loses that right.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "broker/service/service_context.h"
#include "catamaran/v1/batch_service.pb.h"
#include "catamaran/v1/consumer_service.pb.h"
#include "catamaran/v1/group_service.pb.h"
#include "catamaran/v1/queue_service.pb.h"
#include "catamaran/v1/table_service.pb.h"

namespace catamaran::broker {

// False: everybody can do everything, and that can't change.
bool ChecksRights(const ServiceContext& context);

// What a unary call reads while it waits.
struct WaitingRead {
  Resource kind = Resource::kTopic;
  std::vector<std::string> names;

  absl::Status Check(const ServiceContext& context, const Caller& caller) const;
};

// nullopt: the request doesn't wait.
std::optional<WaitingRead> WaitingReadOf(const ServiceContext& context, const Caller& caller,
                                         const v1::FetchRequest& request);
std::optional<WaitingRead> WaitingReadOf(const ServiceContext& context, const Caller& caller,
                                         const v1::FetchBatchesRequest& request);
std::optional<WaitingRead> WaitingReadOf(const ServiceContext& context, const Caller& caller,
                                         const v1::GroupHeartbeatRequest& request);
inline std::optional<WaitingRead> WaitingReadOf(const ServiceContext&, const Caller&,
                                                const v1::GetKeyRequest& request) {
  if (request.max_wait_ms() <= 0) return std::nullopt;
  return WaitingRead{Resource::kTopic, {request.topic()}};
}
// The call itself watches its topics, which can change while it waits.
inline std::optional<WaitingRead> WaitingReadOf(const ServiceContext&, const Caller&,
                                                const v1::PullRequest& request) {
  if (request.max_wait_ms() <= 0) return std::nullopt;
  return WaitingRead{Resource::kGroup, {request.queue()}};
}

// The name of the topic with this id, if the caller can do that to it. Audits nothing.
std::optional<std::string> AllowedTopicName(const ServiceContext& context, const Caller& caller,
                                            Operation operation, const std::string& id);

}  // namespace catamaran::broker
