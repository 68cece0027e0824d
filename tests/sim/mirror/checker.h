// Checks N1 to N5 and N8 of docs/invariants.md.
#pragma once

#include "tests/sim/mirror/load.h"

namespace catamaran::sim {

using Texts = std::map<int64_t, std::string>;  // as in LogContent
Texts Within(const Texts& all, int64_t from, int64_t to = INT64_MAX);
std::map<std::string, std::string> LastValues(const Texts& records);  // by key

class MirrorChecker {
 public:
  MirrorChecker(TwoClusters* both, MirrorLoad* load,
                std::function<void(const std::string&)> violate)
      : both_(*both), load_(*load), violate_(std::move(violate)) {}

  void Observe();  // after every event
  void NoteAccepted(const PartitionKey& key, Offset from, Offset to) {
    accepted_[key].emplace_back(from.value(), to.value());
  }
  // After the promotion.
  void Compare(const PartitionKey& key, const LogContent& theirs, const LogContent& ours);
  // Likewise. Works out from both logs what `verify` must say, and compares that with `said`.
  void CompareVerdict(const PartitionKey& key, const LogContent& theirs, const LogContent& ours,
                      const v1::VerifyMirrorResponse& said);

 private:
  struct Pair;

  void LookAtOffsets();
  std::string OfWriters(const Pair& logs);
  std::string OfRecords(const Pair& logs);
  std::string OfOutcomes(const Pair& logs);
  std::string OfOffsets(const Pair& logs);

  TwoClusters& both_;
  MirrorLoad& load_;
  const std::function<void(const std::string&)> violate_;
  std::map<PartitionKey, std::vector<std::pair<int64_t, int64_t>>> accepted_;
  std::map<int, Offset> stable_;                        // the highest of each partition of "out"
  std::map<int64_t, std::map<int, Offset>> sightings_;  // that, when the job first had this offset
  MonotonicTime next_look_;
};

}  // namespace catamaran::sim
