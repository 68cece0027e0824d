// Finds where the last records of a partition begin. Subtracting from the end isn't enough, since
// markers, aborted records and compaction leave offsets without a record. Pure.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <utility>

#include "base/ids.h"

namespace catamaran {

// Goes backwards through one partition, a window of offsets at a time. Call NextWindow(), and while
// it returns true, Add() the records from from() to until() in their order. Add() can end it.
class BackwardSearch {
 public:
  BackwardSearch(Offset start, Offset end, int64_t count)
      : start_(start), from_(end), until_(end), missing_(count) {}

  void Add(Offset record) {
    if (record >= until()) return;
    ++found_;
    if (until_ - from_ <= missing_) return;  // all records of this window are wanted
    last_.push_back(record);
    if (found_ > missing_) last_.pop_front();
  }

  // Ends the window. False: there is no other, and from() is the result.
  bool NextWindow() {
    if (HasOvershot()) {
      found_ = 0;
      last_.clear();
      probe_max_ = (until_ - from_) / 2;
      from_ = until_ - probe_max_;
      return true;
    }
    const int64_t size_max = std::max(kGrownWindowMax, found_ > 0 ? 0 : probe_max_);
    if (found_ > 0) probe_max_ = INT64_MAX;
    if (found_ >= missing_) {
      if (!last_.empty()) from_ = last_.front();
      return false;
    }
    missing_ -= std::exchange(found_, 0);
    last_.clear();
    if (from_ - start_ <= missing_) {
      from_ = start_;
      return false;
    }
    const int64_t grown = std::min(until_ - from_, size_max / kWindowGrowth) * kWindowGrowth;
    until_ = from_;
    from_ = until_ - std::min(std::max(missing_, grown), until_ - start_);
    return true;
  }

  Offset from() const { return from_; }
  Offset until() const { return HasOvershot() ? from_ : until_; }

 private:
  // A window that has too few records is followed by a larger one, of up to so many offsets.
  static constexpr int64_t kWindowGrowth = 16;
  static constexpr int64_t kGrownWindowMax = 1 << 20;

  // After an empty window, the next can be larger still, to cross a gap of billions. Such a *probe*
  // ends at its first record, and is halved.
  bool HasOvershot() const {
    return found_ > 0 && until_ - from_ > std::max(missing_, kGrownWindowMax);
  }

  Offset start_;
  Offset from_;
  Offset until_;
  int64_t probe_max_ = INT64_MAX;
  int64_t missing_;          // records that later windows didn't have
  int64_t found_ = 0;        // in this window
  std::deque<Offset> last_;  // its last `missing_` records; fewer than kGrownWindowMax
};

}  // namespace catamaran
