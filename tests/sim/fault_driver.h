// Breaks things at random times while the safety phase lasts, and mends them again. The fault
// atlas: every fault here leaves what was synced on the disk, so that recovery may be demanded.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "tests/sim/history.h"
#include "tests/sim/sim_broker.h"
#include "tests/sim/sim_clients.h"
#include "tests/sim/sim_network.h"

namespace catamaran::sim {

class FaultDriver {
 public:
  // All must outlive it. `clients` are hosts; `clocks` those whose wall time may jump.
  FaultDriver(World* world, SimNetwork* network, SimBroker* broker, History* history,
              Coverage* coverage, const Plan& plan, std::vector<std::string> clients,
              std::vector<SimClock*> clocks);

  // Starts the broker and the faults.
  void Begin();
  // Mends everything; the broker, if it is down or has met an I/O error, starts anew.
  void End();
  // The drivers of all brokers: at times, their machines lose power together.
  void SetAll(const std::vector<std::unique_ptr<FaultDriver>>* all) { all_ = all; }
  // After every event: a machine that stopped in the middle of a disk operation is dead.
  void AfterEvent();
  // After End(): stops the broker cleanly and starts it again; `then` when it serves.
  void RestartCleanly(std::function<void()> then);
  // Ends the broker, by a clean stop if `death` is none. It stays down until Release().
  void TakeDown(std::optional<SimBroker::Death> death);
  void Release();
  // Whether the disk has all that it shows, and does what it's told.
  bool is_disk_reliable() const { return !disk_trouble_ && !had_errors_ && !sync_failed_; }
  bool settled() const { return ended_ && broker_->state() == SimBroker::State::kUp; }

 private:
  void Every(Duration mean, const char* name, std::function<void()> fault);
  void LosePower();
  void Kill(SimBroker::Death death);
  void StartLater();
  void StartNow();
  void OnStarted(const absl::Status& status);
  bool NeedsOwnDisks(const absl::Status& refusal) const;
  void CheckRecovered();
  void RestartAfterErrors();
  void WatchStop();
  void Later(Duration low, Duration high, const char* label, std::function<void()> what);
  const std::string& AnyClient();
  void CutOneWay();
  void CutTwoWays();
  void FillDisk();
  void RotBit();
  void MaybePutBackOldCopy();
  bool IsSpared() const;
  void SlowDisk();
  void MaybeMisleadClock();
  void SetClock(Duration wrong_by);
  void FailDisk(const SimDiskFaults& faults, bool loses_data);

  World* const world_;
  SimNetwork* const network_;
  SimBroker* const broker_;
  History* const history_;
  Coverage* const coverage_;
  const Plan& plan_;
  const std::vector<std::string> clients_;
  const std::vector<SimClock*> clocks_;
  Random random_;
  bool ended_ = false;
  bool data_lost_ = false;     // since the last start
  bool had_errors_ = false;    // the disk failed an operation in this life, or may have
  bool sync_failed_ = false;   // a sync may have, since the machine came up
  bool disk_trouble_ = false;  // it fails or is full now
  bool start_pending_ = false;
  bool is_held_ = false;       // see TakeDown()
  bool mends_itself_ = false;  // the disk's trouble passes without a restart
  int name_errors_ = 0;
  std::optional<SimBroker::DiskCopy> old_copy_;
  std::optional<SimBroker::DiskCopy> own_disks_;  // which that copy has replaced, while it rejoins
  bool rejoins_ = false;  // an older copy was put back, and the broker doesn't serve yet
  Duration clock_wrong_by_{0};
  bool torn_in_recovery_ = false;
  uint64_t life_ = 0;  // counts deaths and starts
  std::function<void()> after_clean_restart_;
  const std::vector<std::unique_ptr<FaultDriver>>* all_ = nullptr;
};

}  // namespace catamaran::sim
