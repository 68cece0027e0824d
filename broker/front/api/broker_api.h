// BrokerService without gRPC: describes brokers and their share of the cluster from the metadata
// image, and drains and removes them.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "broker/front/api/cluster_tally.h"
#include "broker/service/call.h"
#include "catamaran/v1/broker_service.pb.h"
#include "metadata/image/topic_config.h"
#include "metadata/service/metadata_service.h"

namespace catamaran::broker {

inline constexpr int32_t kListBrokersPageSizeMax = 1'000;  // the default, too

// Thread-safe. `service` must outlive it and the calls, and this outlives the calls. Replies come
// on the caller's thread or on the metadata service's executor.
class BrokerApi {
 public:
  // `voters`: the quorum's voters as this broker knows them; empty: voters aren't checked.
  BrokerApi(metadata::MetadataService* service, metadata::TopicDefaults defaults,
            std::function<std::vector<BrokerId>()> voters = nullptr)
      : service_(service),
        defaults_(defaults),
        voters_(std::move(voters)),
        tallies_(std::move(defaults)) {}

  // kInvalidArgument for a page size below 0 or a token that isn't ours.
  void ListBrokers(const CallContext& call, v1::ListBrokersRequest request,
                   Reply<v1::ListBrokersResponse> reply);
  // kInvalidArgument, kUnknownBroker.
  void DescribeBroker(const CallContext& call, v1::DescribeBrokerRequest request,
                      Reply<v1::DescribeBrokerResponse> reply);
  // Both: kInvalidArgument, kUnknownBroker, kVersionMismatch (another broker_epoch), and what
  // MetadataService::Submit answers.
  void DrainBroker(const CallContext& call, v1::DrainBrokerRequest request,
                   Reply<v1::DrainBrokerResponse> reply);
  void UndrainBroker(const CallContext& call, v1::UndrainBrokerRequest request,
                     Reply<v1::UndrainBrokerResponse> reply);
  // kInvalidArgument, kUnknownBroker.
  void CheckRestart(const CallContext& call, v1::CheckRestartRequest request,
                    Reply<v1::CheckRestartResponse> reply);
  // Both: kInvalidArgument and the errors of a DecommissionBrokerCommand.
  void DecommissionBroker(const CallContext& call, v1::DecommissionBrokerRequest request,
                          Reply<v1::DecommissionBrokerResponse> reply);
  void RecommissionBroker(const CallContext& call, v1::RecommissionBrokerRequest request,
                          Reply<v1::RecommissionBrokerResponse> reply);

 private:
  template <class Request, class Response>
  void SetDecommissioning(bool decommissioning, const Request& request, Reply<Response> reply);
  template <class Request, class Response>
  void SetDraining(bool draining, const Request& request, Reply<Response> reply);
  v1::BrokerDescription Describe(const metadata::BrokerInfo& broker,
                                 const metadata::MetadataImage& image);

  metadata::MetadataService* const service_;
  const metadata::TopicDefaults defaults_;
  const std::function<std::vector<BrokerId>()> voters_;
  TallyCache tallies_;
};

}  // namespace catamaran::broker
