// Decides from the metadata whether a broker can be restarted now, and whether a restart is
// complete. Pure.
#pragma once

#include <vector>

#include "base/ids.h"
#include "catamaran/v1/broker_service.pb.h"
#include "metadata/image/image.h"
#include "metadata/image/topic_config.h"

namespace catamaran::broker {

// What the answering broker knows.
struct RestartInputs {
  const metadata::MetadataImage& image;
  const metadata::TopicDefaults& defaults;
  const metadata::BrokerInfo& broker;  // the broker to check, from this image
  bool controller_known = false;
  std::vector<BrokerId> voters;  // of the quorum; empty: not known
};

// What would be missing while the broker is down.
v1::CheckRestartResponse CheckBeforeRestart(const RestartInputs& inputs);
// What hasn't recovered yet since the broker was down.
v1::CheckRestartResponse CheckAfterRestart(const RestartInputs& inputs);

}  // namespace catamaran::broker
