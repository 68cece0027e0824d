// BrokerApi, except the calls about clocks and the verification of replicas.
#include <string>
#include <utility>

#include "base/text.h"
#include "broker/front/api/handlers.h"
#include "broker/front/api/health_convert.h"
#include "broker/front/api/pages.h"
#include "broker/front/api/proto_convert.h"
#include "broker/service/admin/brokers.h"

namespace catamaran::broker {
namespace {

constexpr int32_t kListBrokersPageSizeMax = 1'000;  // the default, too

// A token is a letter, to tell tokens from numbers, and then the id after which the page begins.
constexpr char kBrokerTokenMark = 'b';

absl::StatusOr<BrokerId> AfterId(const std::string& token) {
  if (token.empty()) return kNoBroker;
  const auto id = ParseNumber<int32_t>(std::string_view(token).substr(1));
  if (token[0] != kBrokerTokenMark || !id.has_value() || *id < 0) return InvalidPageToken();
  return BrokerId(*id);
}

void SetSummary(const BrokerSummary& broker, v1::BrokerDescription* out) {
  ToProto(broker.info, out->mutable_broker());
  out->set_is_controller(broker.is_controller);
  out->set_replica_count(broker.share.replicas);
  out->set_in_sync_replica_count(broker.share.in_sync);
  out->set_leader_count(broker.share.leaders);
  out->set_preferred_leader_count(broker.share.preferred_leaders);
  out->set_movable_leader_count(broker.share.movable_leaders);
  out->set_leaderless_replica_count(broker.share.leaderless_replicas);
  out->set_is_empty(broker.is_empty);
}

template <class Response>
Reply<ChangedBroker> WithChangedBroker(Reply<Response> reply) {
  return Translating<ChangedBroker>(std::move(reply),
                                    [](const ChangedBroker& after, Response* out) {
                                      out->set_changed(after.changed);
                                      SetSummary(after.broker, out->mutable_broker());
                                    });
}

template <class Request, class Response>
void ServeDraining(const ServiceContext& context, const CallContext& call, bool draining,
                   const Request& request, Reply<Response> reply) {
  const absl::StatusOr<BrokerId> id = BrokerFromProto(request.has_broker_id(), request.broker_id());
  if (!id.ok()) return reply(id.status());
  metadata::DrainBrokerCommand command{*id, std::nullopt, draining};
  if (request.has_broker_epoch()) command.epoch = request.broker_epoch();
  SetDraining(context, call.caller, command, request.validate_only(),
              WithChangedBroker(std::move(reply)));
}

template <class Request, class Response>
void ServeDecommissioning(const ServiceContext& context, const CallContext& call, bool wanted,
                          const Request& request, Reply<Response> reply) {
  const absl::StatusOr<BrokerId> id = BrokerFromProto(request.has_broker_id(), request.broker_id());
  if (!id.ok()) return reply(id.status());
  SetDecommissioning(context, call.caller, {*id, wanted}, request.validate_only(),
                     WithChangedBroker(std::move(reply)));
}

}  // namespace

void BrokerApi::ListBrokers(const CallContext& call, v1::ListBrokersRequest request,
                            Reply<v1::ListBrokersResponse> reply) {
  const auto page_size =
      PageSizeOf(request.page_size(), kListBrokersPageSizeMax, kListBrokersPageSizeMax);
  if (!page_size.ok()) return reply(page_size.status());
  const absl::StatusOr<BrokerId> after = AfterId(request.page_token());
  if (!after.ok()) return reply(after.status());
  const absl::StatusOr<BrokerSummaries> all = DescribeBrokers(*context_, call.caller);
  if (!all.ok()) return reply(all.status());
  v1::ListBrokersResponse response;
  response.set_revision(all->revision.value());
  for (const BrokerSummary& broker : all->brokers) {
    if (broker.info.id <= *after) continue;
    if (response.brokers_size() == *page_size) {
      const int32_t last = response.brokers(*page_size - 1).broker().broker_id();
      response.set_next_page_token(kBrokerTokenMark + Cat(last));
      break;
    }
    SetSummary(broker, response.add_brokers());
  }
  reply(std::move(response));
}

void BrokerApi::DescribeBroker(const CallContext& call, v1::DescribeBrokerRequest request,
                               Reply<v1::DescribeBrokerResponse> reply) {
  const absl::StatusOr<BrokerId> id = BrokerFromProto(request.has_broker_id(), request.broker_id());
  if (!id.ok()) return reply(id.status());
  const absl::StatusOr<BrokerSummaries> one = DescribeBrokers(*context_, call.caller, *id);
  if (!one.ok()) return reply(one.status());
  v1::DescribeBrokerResponse response;
  SetSummary(one->brokers.front(), response.mutable_broker());
  response.set_revision(one->revision.value());
  reply(std::move(response));
}

void BrokerApi::CheckRestart(const CallContext& call, v1::CheckRestartRequest request,
                             Reply<v1::CheckRestartResponse> reply) {
  const absl::StatusOr<BrokerId> id = BrokerFromProto(request.has_broker_id(), request.broker_id());
  if (!id.ok()) return reply(id.status());
  const auto verdict =
      JudgeRestart(*context_, call.caller, *id, request.moment() == v1::RESTART_MOMENT_AFTER);
  if (!verdict.ok()) return reply(verdict.status());
  v1::CheckRestartResponse response;
  ToProto(*verdict, &response);
  reply(std::move(response));
}

void BrokerApi::DrainBroker(const CallContext& call, v1::DrainBrokerRequest request,
                            Reply<v1::DrainBrokerResponse> reply) {
  ServeDraining(*context_, call, true, request, std::move(reply));
}

void BrokerApi::UndrainBroker(const CallContext& call, v1::UndrainBrokerRequest request,
                              Reply<v1::UndrainBrokerResponse> reply) {
  ServeDraining(*context_, call, false, request, std::move(reply));
}

void BrokerApi::DecommissionBroker(const CallContext& call, v1::DecommissionBrokerRequest request,
                                   Reply<v1::DecommissionBrokerResponse> reply) {
  ServeDecommissioning(*context_, call, true, request, std::move(reply));
}

void BrokerApi::RecommissionBroker(const CallContext& call, v1::RecommissionBrokerRequest request,
                                   Reply<v1::RecommissionBrokerResponse> reply) {
  ServeDecommissioning(*context_, call, false, request, std::move(reply));
}

}  // namespace catamaran::broker
