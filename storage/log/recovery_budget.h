// Bounds what a start after a crash has to read, for all logs of a broker together. Only a log's
// bytes after its checkpoint are read, its *unchecked* ones.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <utility>

namespace catamaran::storage {

inline constexpr int64_t kRecoveryBudgetBytes = int64_t{2} << 30;

// The sum of the logs' unchecked bytes. Thread-safe.
class RecoveryBudget {
 public:
  explicit RecoveryBudget(int64_t bytes = kRecoveryBudgetBytes) : bytes_(bytes) {}

  int64_t used() const { return used_; }

  // One log's part of the sum. Owned by its shard.
  class Share {
   public:
    explicit Share(std::shared_ptr<RecoveryBudget> budget) : budget_(std::move(budget)) {}
    Share(const Share&) = delete;
    ~Share() { Set(0); }

    void Set(int64_t bytes) {
      if (budget_ == nullptr || bytes == bytes_) return;
      budget_->logs_ += int{bytes > 0} - int{bytes_ > 0};
      budget_->used_ += bytes - bytes_;
      bytes_ = bytes;
    }

    // Checkpoints begin at half of the budget: the rest is for what arrives until they are done.
    // They spare the logs below an equal part of that half, which can't fill it even together.
    bool NeedsCheckpoint() const {
      if (budget_ == nullptr) return false;
      const int64_t half = budget_->bytes_ / 2;
      return budget_->used_ > half && bytes_ * budget_->logs_ > half;
    }

   private:
    const std::shared_ptr<RecoveryBudget> budget_;  // null: there is none
    int64_t bytes_ = 0;
  };

 private:
  const int64_t bytes_;
  std::atomic<int64_t> used_ = 0;
  std::atomic<int64_t> logs_ = 0;  // that have unchecked bytes
};

}  // namespace catamaran::storage
