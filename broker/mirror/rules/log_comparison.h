// Compares a partition with its source (N8): batch by batch, from the checksum on. Where a
// compaction has made them differ, each key must have the same last committed record. Pure.
#pragma once

#include <array>
#include <deque>

#include "absl/container/flat_hash_map.h"
#include "base/batch/batch.h"
#include "broker/mirror/rules/remarks.h"

namespace catamaran::broker::mirror {

// A core without I/O. Its owner asks Next() what to do, and reports the outcome, until kDone:
//
// clang-format off
//   Next()      | when                                                | the owner calls
//   ------------+-----------------------------------------------------+----------------
//   kReadTheirs | the source's log is unread, and not ahead of ours   | OnRead
//   kReadOurs   | our log is unread, and behind the source's          | OnRead
//   kLook       | keys differ, and later records might explain that   | OnLook
//   kDone       | both logs are read, once for each share of the keys | Differences
// clang-format on
//
// It keeps the batches of one read that the other side hasn't reached yet, and a hash and an offset
// for each key. It isn't thread-safe.
class LogComparison {
 public:
  enum Step : uint8_t { kReadOurs, kReadTheirs, kLook, kDone };
  struct Span {
    Offset start{0};
    Offset end{0};
    std::string Text() const;  // "offsets 3 to 7"
  };

  static constexpr size_t kKeysMax = 1'500'000;

  // With more keys than `keys_max`, it reads both logs once for each share of them.
  LogComparison(Span span, bool compacts, size_t keys_max = kKeysMax);

  Step Next();
  Offset position(Step read) const { return sides_[read].next; }
  // The last batch can be cut.
  absl::Status OnRead(Step read, std::string_view batches);
  // What both logs have now. For kLook, and after a failed read.
  void OnLook(Span ours, Span theirs);
  // Frees the keys of the current share, which is then read again. The finished shares stay. False:
  // there is none, and nothing has changed.
  bool RestartShare();

  Span span() const { return span_; }  // retention can raise its start
  int64_t records() const { return records_; }
  std::vector<std::string> Differences() const;

 private:
  struct Last {
    Offset offset{-1};
    uint64_t content = 0;  // a hash; 0: a tombstone
    bool operator==(const Last&) const = default;
  };
  using Keyed = std::vector<std::pair<uint64_t, Last>>;
  struct Side {
    Offset next{0};
    Offset goal{0};
    std::deque<std::pair<BatchHeader, std::string>> unmatched;
    std::map<ProducerId, Keyed> open;
  };

  void Rewind();
  bool MatchNext();
  void Differ(std::string_view what, Offset from, Offset to);
  absl::Status NoteKeys(Step side, const BatchHeader& header, std::string_view batch);
  void Commit(Step side, const Keyed& records, Offset at);
  std::vector<Offset> DifferingKeys() const;

  Span span_;
  const bool compacts_;
  const size_t keys_max_;
  std::array<Side, 2> sides_;
  int64_t records_ = 0;
  std::vector<std::pair<std::string_view, Span>> differences_;
  bool has_parted_ = false;  // by a compaction

  // Of one reading, which has the keys with these hashes.
  uint64_t first_key_ = 0;
  uint64_t last_key_ = UINT64_MAX;
  absl::flat_hash_map<uint64_t, std::array<Last, 2>> keys_;
  size_t open_records_ = 0;
  bool wants_tail_ = false;  // what has come after the span
  int tails_read_ = 0;
};

}  // namespace catamaran::broker::mirror
