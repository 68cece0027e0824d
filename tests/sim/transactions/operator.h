// Creates the topics of transactions, and then gets in their way: it deletes a topic and records,
// aborts transactions, and writes plain records between theirs.
#pragma once

#include "tests/sim/transactions/stage.h"

namespace catamaran::sim {

class SimOperator final : public SimClient {
 public:
  explicit SimOperator(Stage* stage);

  bool is_done() const { return created_ == world_.plan->transactions.topics.size(); }

 private:
  void Create(const std::string& request_id);
  void ActLater();
  void DeleteTopic(const TopicPlan& topic);
  void DeleteRecords(const Ledger::Partition& partition);
  void Abort();
  void Produce();

  Stage* const stage_;
  Ledger& ledger_;
  const MonotonicTime delete_at_;  // true time
  size_t created_ = 0;
};

}  // namespace catamaran::sim
