// How the quorum's leader decides when to raise the level of an older cluster (IsOlderCluster).
// After the raise, brokers convert their logs, and no earlier release can run. So until then the
// leader is no controller: it refuses every command, and only notes which brokers are upgraded.
//
// Invariants:
//   1. A broker is *present* if its latest message in this leadership was a registration of an
//      upgraded version. Nothing in the image counts: a fenced broker can be an old one that
//      restarts.
//   2. The level can rise only if each broker of the image is present, or an operator has named it
//      as missing.
//   3. A named broker counts as missing only while no older version has been heard from it for
//      `silence`, and this node has led for so long. So a mistaken name stops no running broker.
//   4. Only the registration of an upgraded version gets a final answer. Other commands get one
//      that their callers repeat, since an older broker stops if its registration is refused.
//
// A pure core. Owner: a MetadataService, for one leadership, in which the image doesn't change.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "absl/status/status.h"
#include "base/clock.h"
#include "base/ids.h"
#include "metadata/image/commands.h"
#include "metadata/image/image.h"

namespace catamaran::metadata {

// A broker that supports this level is *upgraded*: it doesn't serve in an older cluster.
inline constexpr int32_t kFeatureLevelOfRollCall = 25;

// Whether only an older version sends `command` in an older cluster: its registration, or a command
// with a broker epoch, which no upgraded broker has yet.
bool ShowsOlderVersion(const Command& command);

class RollCall {
 public:
  // `now`: when this node began to lead.
  RollCall(const MetadataImage& image, const std::vector<BrokerId>& missing, Duration silence,
           MonotonicTime now);

  void OnCommand(BrokerId sender, const Command& command, MonotonicTime now);
  // Only a registered broker sends heartbeats, so `sender` runs an older version.
  void OnHeartbeat(BrokerId sender, MonotonicTime now);

  // The brokers that an operator must upgrade and start, or name as missing. Sorted.
  std::vector<BrokerId> Awaited(MonotonicTime now) const;
  bool MayRaise(MonotonicTime now) const;

  // For an upgraded broker's registration while brokers are awaited: kUnsupportedVersion, with
  // `feature_level` and `awaited` ("2, 3"). Otherwise kLeaderUnknown.
  absl::Status RefusalOf(const Command& command, MonotonicTime now) const;

 private:
  struct Seen {
    bool is_present = false;
    bool is_named = false;
    MonotonicTime runs_until;  // it counts as running an older version
  };

  const int32_t level_;
  const Duration silence_;
  const MonotonicTime began_;
  std::map<BrokerId, Seen> brokers_;  // Invariant: exactly those of the image
};

}  // namespace catamaran::metadata
