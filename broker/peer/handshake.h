// How a follower and a leader introduce themselves on a new link: with the greeting of all
// connections between brokers (raft/driver/greeting.h).
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "base/buffer.h"
#include "metadata/image/image.h"

namespace catamaran::broker {

struct LinkIdentity {
  ClusterId cluster;
  BrokerId broker = kNoBroker;
  DirectoryId directory;
  int64_t epoch = 0;  // of its registration; 0: not registered yet
};

// The follower's side. The error's message says why the leader refused.
Buffer EncodeHello(const LinkIdentity& self, const metadata::BrokerInfo& leader);
absl::Status CheckAnswer(const Buffer& frame);

// The leader's side. Returns the follower, or the reason to refuse it as the error's message.
absl::StatusOr<LinkIdentity> CheckHello(const Buffer& frame, const LinkIdentity& self,
                                        const metadata::MetadataImage& image);
Buffer EncodeAnswer(const LinkIdentity& self, const absl::StatusOr<LinkIdentity>& follower);

}  // namespace catamaran::broker
