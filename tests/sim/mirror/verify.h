// What `mirror verify` does.
#pragma once

#include "tests/sim/mirror/clusters.h"

namespace catamaran::sim {

inline absl::StatusOr<v1::VerifyMirrorResponse> Verify(TwoClusters& both,
                                                       const std::string& topic = "",
                                                       int partition = 0) {
  v1::VerifyMirrorRequest request;
  request.set_source(kMirrorName);
  request.set_topic(topic);
  request.set_partition(partition);
  request.set_attempt((both.world.Now() - MonotonicTime()).count());
  v1::VerifyMirrorResponse response;
  while (!response.finished()) {
    CATAMARAN_ASSIGN_OR_RETURN(response,
                               both.follower->Call(&broker::MirrorApi::VerifyMirror, request));
  }
  return response;
}

}  // namespace catamaran::sim
