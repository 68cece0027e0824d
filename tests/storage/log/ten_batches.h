// A small log for tests of recovery.
#pragma once

#include "gtest/gtest.h"
#include "tests/sim/sim_file_system.h"
#include "tests/storage/log_harness.h"

namespace catamaran::storage {

// Ten synced batches of two records.
struct TenBatches {
  TenBatches() {
    EXPECT_TRUE(h.Open().ok());
    for (int i = 0; i < 10; ++i) EXPECT_TRUE(h.Append({.records = 2}).ok() && h.Sync().ok());
  }
  absl::Status Restart() {
    h.Drop();
    disk.Restart(sim::SimCrash::kProcessOnly);
    return h.Open();
  }

  sim::SimFileSystem disk{1};
  LogHarness h{disk};
};

}  // namespace catamaran::storage
