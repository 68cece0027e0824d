// A folder as the bucket of kTopic and kAccounts, which comes and goes whatever else happens.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>

#include "base/random.h"
#include "tests/cluster/kept_records.h"
#include "tests/harness/broker_group.h"

namespace catamaran::cluster {

// With each outage, a new reader of kTopic begins at offset 0.
class FlakyBucket {
 public:
  static std::string FolderOf(const BrokerGroup& group) { return group.directory() + "/bucket"; }

  // Makes the folder, and enables tiering.
  FlakyBucket(const BrokerGroup& group, client::Admin* admin, int32_t partitions, int seed);
  ~FlakyBucket() { stopping_ = true; }

  // The bucket stays from now on. Returns what the readers got. It's a Problem if they got nothing
  // from the bucket, or if tiering doesn't recover.
  Records Finish();

 private:
  void GoAndCome();
  void Last(int seconds_max);
  std::string Trouble() const;

  const BrokerGroup& group_;
  client::Admin* const admin_;
  const int32_t partitions_;
  Random random_;
  std::atomic<bool> stopping_{false};
  int outages_ = 0;
  size_t cold_records_ = 0;
  Records read_;
  std::unique_ptr<Executor> executor_;
};

}  // namespace catamaran::cluster
