// Changes of topics, settings, partitions and brokers: the only way from a request to the
// controller.
#pragma once

#include <variant>

#include "broker/service/service_context.h"
#include "metadata/image/commands.h"

namespace catamaran::broker {

// The commands that a client can cause.
using AdminCommand =
    std::variant<metadata::CreateTopicCommand, metadata::DeleteTopicCommand,
                 metadata::CreatePartitionsCommand, metadata::UpdateTopicConfigCommand,
                 metadata::UpdateConfigCommand, metadata::ElectLeadersCommand,
                 metadata::ReassignPartitionsCommand, metadata::DrainBrokerCommand,
                 metadata::DecommissionBrokerCommand, metadata::RaiseFeatureLevelCommand,
                 metadata::UndeleteTopicCommand, metadata::PurgeTopicCommand>;

// Replies at once with a denial, or as MetadataService::Submit does. The outcome is audited.
// `is_automatic`: no person has asked for this creation, so it displaces nothing in the trash.
void SubmitChange(const ServiceContext& context, const Caller& caller, AdminCommand command,
                  metadata::CommandOptions options, Reply<metadata::Answer> reply,
                  bool is_automatic = false);

}  // namespace catamaran::broker
