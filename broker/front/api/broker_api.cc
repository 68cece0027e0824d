#include "broker/front/api/broker_api.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "base/error.h"
#include "base/text.h"
#include "broker/front/api/proto_convert.h"
#include "broker/front/api/restart_check.h"
#include "metadata/controller/partition_moves.h"

namespace catamaran::broker {
namespace {

using metadata::BrokerInfo;
using metadata::MetadataImage;

// A token is a letter, to tell tokens from numbers, and then the id after which the page begins.
constexpr char kBrokerTokenMark = 'b';

absl::StatusOr<BrokerId> AfterId(const std::string& token) {
  if (token.empty()) return kNoBroker;
  const auto id = ParseNumber<int32_t>(std::string_view(token).substr(1));
  if (token[0] != kBrokerTokenMark || !id.has_value() || *id < 0) {
    return MakeError(Reason::kInvalidArgument,
                     "The page token isn't valid. Pass next_page_token from the previous page, or "
                     "leave it empty for the first page.");
  }
  return BrokerId(*id);
}

template <class Request>
absl::StatusOr<BrokerId> BrokerOf(const Request& request) {
  if (request.has_broker_id() && request.broker_id() >= 0) return BrokerId(request.broker_id());
  return MakeError(Reason::kInvalidArgument,
                   "broker_id is missing or negative. Set it to the id of the broker.",
                   {{"field", "broker_id"}, {"limit", "0"}});
}

absl::StatusOr<const BrokerInfo*> FindBroker(BrokerId id, const MetadataImage& image) {
  const auto it = image.brokers().find(id);
  if (it != image.brokers().end()) return &it->second;
  return MakeError(
      Reason::kUnknownBroker,
      Cat("There is no broker ", id.value(), ". List the brokers with 'catamaran broker list'."),
      {{"broker_id", Cat(id.value())}});
}

// FENCED_EPOCH is meant for brokers and is retriable. A caller that names an old broker epoch must
// first check whether it means the current one.
absl::Status Explain(const absl::Status& status, BrokerId broker) {
  if (ReasonOf(status) != Reason::kFencedEpoch) return status;
  return MakeError(Reason::kVersionMismatch,
                   Cat("Broker ", broker.value(),
                       " was restarted after its broker_epoch was read. The request was rejected. "
                       "Read the broker's state again, then repeat the request."),
                   {{"broker_id", Cat(broker.value())}});
}

}  // namespace

v1::BrokerDescription BrokerApi::Describe(const BrokerInfo& broker, const MetadataImage& image) {
  const std::shared_ptr<const ClusterTally> tally = tallies_.Of(image);
  const auto it = tally->shares.find(broker.id);
  const BrokerShare share = it == tally->shares.end() ? BrokerShare() : it->second;
  v1::BrokerDescription out;
  ToProto(broker, out.mutable_broker());
  out.set_is_controller(image.controller() == broker.id);
  out.set_replica_count(share.replicas);
  out.set_in_sync_replica_count(share.in_sync);
  out.set_leader_count(share.leaders);
  out.set_preferred_leader_count(share.preferred_leaders);
  out.set_movable_leader_count(share.movable_leaders);
  out.set_leaderless_replica_count(share.leaderless_replicas);
  out.set_is_empty(metadata::IsEmptied(broker.id, image));
  return out;
}

void BrokerApi::ListBrokers(const CallContext&, v1::ListBrokersRequest request,
                            Reply<v1::ListBrokersResponse> reply) {
  if (request.page_size() < 0) {
    return reply(MakeError(
        Reason::kInvalidArgument,
        Cat("page_size is ", request.page_size(), ". Use 1 or more, or 0 for the default."),
        {{"page_size", Cat(request.page_size())}}));
  }
  const absl::StatusOr<BrokerId> after = AfterId(request.page_token());
  if (!after.ok()) return reply(after.status());
  const int32_t page_size = request.page_size() == 0
                                ? kListBrokersPageSizeMax
                                : std::min(request.page_size(), kListBrokersPageSizeMax);
  const metadata::ImageRef image = service_->image();
  v1::ListBrokersResponse response;
  response.set_revision(image->revision().value());
  for (auto it = image->brokers().upper_bound(*after); it != image->brokers().end(); ++it) {
    if (response.brokers_size() == page_size) {
      const int32_t last = response.brokers(page_size - 1).broker().broker_id();
      response.set_next_page_token(kBrokerTokenMark + Cat(last));
      break;
    }
    *response.add_brokers() = Describe(it->second, *image);
  }
  reply(std::move(response));
}

void BrokerApi::DescribeBroker(const CallContext&, v1::DescribeBrokerRequest request,
                               Reply<v1::DescribeBrokerResponse> reply) {
  const absl::StatusOr<BrokerId> id = BrokerOf(request);
  if (!id.ok()) return reply(id.status());
  const metadata::ImageRef image = service_->image();
  const absl::StatusOr<const BrokerInfo*> broker = FindBroker(*id, *image);
  if (!broker.ok()) return reply(broker.status());
  v1::DescribeBrokerResponse response;
  *response.mutable_broker() = Describe(**broker, *image);
  response.set_revision(image->revision().value());
  reply(std::move(response));
}

void BrokerApi::CheckRestart(const CallContext&, v1::CheckRestartRequest request,
                             Reply<v1::CheckRestartResponse> reply) {
  const absl::StatusOr<BrokerId> id = BrokerOf(request);
  if (!id.ok()) return reply(id.status());
  const metadata::ImageRef image = service_->image();
  const absl::StatusOr<const BrokerInfo*> broker = FindBroker(*id, *image);
  if (!broker.ok()) return reply(broker.status());
  const RestartInputs inputs = {.image = *image,
                                .defaults = defaults_,
                                .broker = **broker,
                                .controller_known = service_->leadership().leader.has_value(),
                                .voters = voters_ ? voters_() : std::vector<BrokerId>()};
  reply(request.moment() == v1::RESTART_MOMENT_AFTER ? CheckAfterRestart(inputs)
                                                     : CheckBeforeRestart(inputs));
}

template <class Request, class Response>
void BrokerApi::SetDraining(bool draining, const Request& request, Reply<Response> reply) {
  const absl::StatusOr<BrokerId> id = BrokerOf(request);
  if (!id.ok()) return reply(id.status());
  metadata::DrainBrokerCommand command{*id, std::nullopt, draining};
  if (request.has_broker_epoch()) command.epoch = request.broker_epoch();
  const metadata::ImageRef before = service_->image();
  const auto known = before->brokers().find(*id);
  const bool changes = known == before->brokers().end() || known->second.draining != draining;
  service_->Submit(command, {.request_id = "", .validate_only = request.validate_only()},
                   [this, id = *id, changes, reply = std::move(reply)](
                       const absl::StatusOr<metadata::Answer>& answer) mutable {
                     if (!answer.ok()) return reply(Explain(answer.status(), id));
                     const metadata::ImageRef image = service_->image();
                     const absl::StatusOr<const BrokerInfo*> broker = FindBroker(id, *image);
                     if (!broker.ok()) return reply(broker.status());
                     Response response;
                     response.set_changed(changes);
                     *response.mutable_broker() = Describe(**broker, *image);
                     reply(std::move(response));
                   });
}

void BrokerApi::DrainBroker(const CallContext&, v1::DrainBrokerRequest request,
                            Reply<v1::DrainBrokerResponse> reply) {
  SetDraining(true, request, std::move(reply));
}
void BrokerApi::UndrainBroker(const CallContext&, v1::UndrainBrokerRequest request,
                              Reply<v1::UndrainBrokerResponse> reply) {
  SetDraining(false, request, std::move(reply));
}

template <class Request, class Response>
void BrokerApi::SetDecommissioning(bool decommissioning, const Request& request,
                                   Reply<Response> reply) {
  const absl::StatusOr<BrokerId> id = BrokerOf(request);
  if (!id.ok()) return reply(id.status());
  const metadata::ImageRef before = service_->image();
  service_->Submit(metadata::DecommissionBrokerCommand{*id, decommissioning},
                   {.request_id = "", .validate_only = request.validate_only()},
                   [this, id = *id, decommissioning, before, reply = std::move(reply)](
                       const absl::StatusOr<metadata::Answer>& answer) mutable {
                     if (!answer.ok()) return reply(answer.status());
                     // A broker without replicas might have been removed already.
                     metadata::ImageRef image = service_->image();
                     if (!image->brokers().contains(id)) image = before;
                     const absl::StatusOr<const BrokerInfo*> broker = FindBroker(id, *image);
                     if (!broker.ok()) return reply(broker.status());
                     const auto known = before->brokers().find(id);
                     Response response;
                     response.set_changed(known == before->brokers().end() ||
                                          known->second.decommissioning != decommissioning);
                     *response.mutable_broker() = Describe(**broker, *image);
                     reply(std::move(response));
                   });
}

void BrokerApi::DecommissionBroker(const CallContext&, v1::DecommissionBrokerRequest request,
                                   Reply<v1::DecommissionBrokerResponse> reply) {
  SetDecommissioning(true, request, std::move(reply));
}
void BrokerApi::RecommissionBroker(const CallContext&, v1::RecommissionBrokerRequest request,
                                   Reply<v1::RecommissionBrokerResponse> reply) {
  SetDecommissioning(false, request, std::move(reply));
}

}  // namespace catamaran::broker
