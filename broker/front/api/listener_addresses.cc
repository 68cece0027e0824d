#include "broker/front/api/listener_addresses.h"

#include <optional>
#include <utility>

#include "base/error.h"
#include "base/text.h"
#include "catamaran/v1/cluster_service.pb.h"
#include "catamaran/v1/common.pb.h"
#include "catamaran/v1/producer_service.pb.h"
#include "catamaran/v1/quorum.pb.h"

namespace catamaran::broker {
namespace {

constexpr char kLeaderAddressKey[] = "leader_address";

std::string ListenerAddress(std::string_view listener, const metadata::MetadataImage& image,
                            int64_t broker) {
  const auto known = image.brokers().find(BrokerId(static_cast<int32_t>(broker)));
  if (known == image.brokers().end()) return "";
  const auto endpoint = known->second.endpoints.find(ClientEndpointOf(listener));
  return endpoint == known->second.endpoints.end() ? "" : endpoint->second;
}

template <class Part>
Part* PartAs(google::protobuf::Message* message) {
  return message->GetDescriptor() == Part::descriptor() ? static_cast<Part*>(message) : nullptr;
}

}  // namespace

std::string ClientEndpointOf(std::string_view listener) { return Cat("client/", listener); }

// By reflection, so that a new method can't forget it.
void UseAddressesOf(std::string_view listener, const metadata::MetadataImage& image,
                    google::protobuf::Message* answer) {
  const auto address = [&](int64_t broker) { return ListenerAddress(listener, image, broker); };
  if (auto* broker = PartAs<v1::Broker>(answer)) {
    // From the message itself, since a watch can be behind the image.
    broker->clear_address();
    for (const v1::BrokerListener& each : broker->listeners()) {
      if (each.name() == ClientEndpointOf(listener)) broker->set_address(each.address());
    }
    return;
  }
  if (auto* member = PartAs<v1::QuorumMember>(answer)) {
    return member->set_address(address(member->node_id()));
  }
  if (auto* leader = PartAs<v1::QuorumLeader>(answer)) {
    return leader->set_address(address(leader->node_id()));
  }
  if (auto* layout = PartAs<v1::ProduceSessionResponse::Layout>(answer)) {
    for (auto& leader : std::exchange(*layout->mutable_leaders(), {})) {
      leader.set_address(address(leader.broker_id()));
      if (!leader.address().empty()) *layout->add_leaders() = std::move(leader);
    }
    return;
  }
  if (auto* error = PartAs<v1::Error>(answer)) {
    auto& values = *error->mutable_metadata();
    if (values.count(kLeaderAddressKey) == 0) return;
    const std::string hint = address(ParseNumber<int32_t>(values["leader"]).value_or(-1));
    values[kLeaderAddressKey] = hint;
    return;
  }
  const google::protobuf::Descriptor& type = *answer->GetDescriptor();
  const google::protobuf::Reflection& parts = *answer->GetReflection();
  for (int i = 0; i < type.field_count(); ++i) {
    const google::protobuf::FieldDescriptor* field = type.field(i);
    if (field->message_type() == nullptr || field->is_map()) continue;
    if (field->is_repeated()) {
      for (int k = 0; k < parts.FieldSize(*answer, field); ++k) {
        UseAddressesOf(listener, image, parts.MutableRepeatedMessage(answer, field, k));
      }
    } else if (parts.HasField(*answer, field)) {
      UseAddressesOf(listener, image, parts.MutableMessage(answer, field));
    }
  }
}

void UseAddressesOf(std::string_view listener, const metadata::MetadataImage& image,
                    absl::Status* error) {
  if (ReasonOf(*error) != Reason::kNotLeader) return;
  ErrorMetadata values = GetErrorDetail(*error)->metadata;
  for (auto& [key, value] : values) {
    if (key != kLeaderAddressKey) continue;
    value = ListenerAddress(listener, image, NumberIn(*error, "leader"));
  }
  *error = MakeError(Reason::kNotLeader, FromAbsl(error->message()), std::move(values));
}

}  // namespace catamaran::broker
