// Transfers between accounts with Transact, from generated stubs, and the check that each one is
// stored completely and once, or not at all.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "tests/cluster/kept_records.h"

namespace catamaran::cluster {

// Each of its kPartitions partitions is an account.
inline constexpr char kAccounts[] = "accounts";

class Teller;

// Transfers and reads all the time, from its construction until Finish. kAccounts must exist.
class Transfers {
 public:
  explicit Transfers(const std::vector<std::string>& brokers);
  ~Transfers();

  // Waits until each writer has committed a transfer that began after this call.
  bool AwaitNext() const;
  // Call it after the faults. Names each Problem.
  void Finish();

 private:
  const std::vector<std::string> brokers_;
  std::vector<std::unique_ptr<Teller>> tellers_;
  LiveReader reader_;
};

}  // namespace catamaran::cluster
