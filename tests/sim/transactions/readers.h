// Readers of committed records and offsets. Each read has a random partition, offset, size and
// broker.
#pragma once

#include <functional>

#include "tests/sim/kafka/client.h"
#include "tests/sim/transactions/stage.h"

namespace catamaran::sim {

// Uses Kafka's Fetch and OffsetFetch.
class KafkaAuditor final : public KafkaClient {
 public:
  explicit KafkaAuditor(Stage* stage);

 private:
  void Tick() override;
  void Fetch(int32_t broker);
  void FetchOffsets();

  Stage* const stage_;
  std::map<std::string, int32_t> coordinators_;  // guesses, by group
};

// Uses Fetch, FetchBatches and FetchOffsets.
class Auditor final : public SimClient {
 public:
  using Answered = std::function<void(const absl::Status&)>;

  explicit Auditor(Stage* stage);

  // OK: the coordinators have no unfinished transaction, and groups have no pending offsets.
  void AskWhetherAllEnded(Answered answered);
  // The final Readings of a partition. It retries until it has reached `end`.
  void ReadAll(Ledger::Partition* partition, int64_t from, int64_t end);
  bool has_read_all() const { return scans_ == 0; }

 private:
  void ReadLater();
  void Fetch();
  void FetchBatches(Ledger::Reading reading, std::function<void(int64_t next)> then);
  void FetchOffsets(const std::string& group, Answered answered);

  Stage* const stage_;
  Ledger& ledger_;
  int scans_ = 0;
};

}  // namespace catamaran::sim
