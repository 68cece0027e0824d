// A disk for each broker of a group: an image of its own that is mounted where the broker's data
// lies, so that it can fill up, and lose what wasn't synced. Needs root and loop devices.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "tests/harness/broker_group.h"

namespace catamaran::cluster {

// Kills the brokers and unmounts when destroyed, which must be before the group's end.
class Disks {
 public:
  // Before the first Spawn. An image is sparse: only what is written takes space, and time when the
  // power is cut.
  static absl::StatusOr<std::unique_ptr<Disks>> Make(BrokerGroup* group, int64_t bytes);
  ~Disks();

  // Another program takes all but `left` bytes of the node's disk, and gives them back.
  absl::Status Fill(int node, int64_t left);
  void Free(int node);

  // The machines of these nodes lose power at the same time: their processes are gone, and their
  // disks hold what had reached them. To be spawned again.
  absl::Status CutPower(const std::vector<int>& nodes);

 private:
  explicit Disks(BrokerGroup* group) : group_(group) {}
  std::string Image(int node) const;
  std::string Mountpoint(int node) const;
  absl::Status Mount(int node);

  BrokerGroup* const group_;
};

}  // namespace catamaran::cluster
