// The part of a log (PartitionLog::producers()) that tells of its idempotent and transactional
// producers, and exchanges their state with other replicas. Appends change that state.
// Threads and jobs are as in partition_log.h.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "storage/log/log_jobs.h"

namespace catamaran::storage {

inline constexpr size_t kProducersPerPage = 4'000;  // at most 876 KB

// A part of the idempotent producers' state, in the format of a checkpoint.
struct ProducerPage {
  std::string producers;
  ProducerId next = kNoProducerId;  // more producers follow after this one; kNoProducerId: none
};

class LogProducers {
 public:
  explicit LogProducers(LogImpl* impl) : impl_(impl) {}

  // Whether the log has state of this producer, which expires after producer_expiry_ms. A write
  // counts when it's finished.
  bool KnowsProducer(ProducerId id) const;
  std::vector<ProducerDescription> DescribeProducers() const;  // by id
  // Equal bytes mean equal behavior (for tests and for comparing replicas).
  std::string EncodeProducerState() const;

  bool has_open_transactions() const;
  bool HasOpenTransaction(ProducerId id) const;
  std::vector<OpenTransaction> OpenTransactions() const;  // by first offset

  // ---- handing over ----
  // True if producer state might be missing: the log start was raised, by retention or by the
  // leader, above batches whose producers aren't in this log's state. Before this log counts as a
  // replica, it can get the state from another one (ProducersPast there, LearnProducers here, page
  // by page). Until KeepProducers() has made that durable, or TrustProducers() says that no other
  // replica knows more, a checkpoint would hide the lack.
  bool lacks_producers() const;
  // The state of the producers after `after`, sorted by id, as a log that ends at `end` would have
  // it.
  ProducerPage ProducersPast(ProducerId after, Offset end) const;
  // kCorruptLog, kLimitExceeded: nothing was changed.
  absl::Status LearnProducers(std::string_view producers);
  // Makes the learned state durable. Nothing else can be in flight.
  MaintenanceJob KeepProducers();
  void TrustProducers();

 private:
  LogImpl* const impl_;
};

}  // namespace catamaran::storage
