// A writer that calls Transact, and retries as the libraries do.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "catamaran/v1/transaction_service.pb.h"
#include "tests/sim/transactions/stage.h"

namespace catamaran::sim {

class SimWriter final : public SimClient {
 public:
  // A rival is a second instance with the same name.
  SimWriter(Stage* stage, const std::string& writer, bool is_rival);

  // It has nothing more to do in this act.
  bool is_done() const { return !is_busy_ && !WantsMore(); }

 private:
  bool WantsMore() const;
  void NextAfter(Duration pause_max);
  void Next();
  void Open();
  void Begin();
  void Send();
  void OnCommitted(const v1::TransactResponse& response);
  void OnFailed(const absl::Status& status);
  void OnRefused(const absl::Status& status);
  Duration AnyTimeout();

  Stage* const stage_;
  Ledger& ledger_;
  const std::string writer_;
  const bool is_rival_;
  bool is_busy_ = false;
  bool has_committed_last_ = false;
  std::optional<int64_t> sequence_;      // absent: it must ask
  std::map<Cursor, int64_t> positions_;  // Invariant: at most the committed offsets

  Ledger::Transaction* transaction_ = nullptr;
  v1::TransactRequest request_;
  bool is_in_doubt_ = false;
};

}  // namespace catamaran::sim
