// Finds a manifest's records in other objects when some of its pieces are lost. Pure.
#pragma once

#include <deque>
#include <map>
#include <set>
#include <variant>

#include "broker/tier/histories.h"
#include "metadata/image/tier.h"

namespace catamaran::broker::tier {

// Which objects can stand in for lost ones.
struct Trust {
  std::vector<metadata::TierRun> runs;  // that the metadata has committed
  // Objects without a proof count only below this offset, and only in these cases.
  Offset unproven_below{0};
  // From this offset on, if nothing suggests that a second history has their offsets.
  std::optional<Offset> unrivaled_from;
  // Also with rivals, if they are below this offset. The manifest and the runs have dropped these
  // deleted records, so nothing can prove them. Without a fork, a rival is an orphan or a repair's.
  Offset deleted_below{0};
  std::vector<uint32_t> chosen;  // if a person has named their history
};

// Goes through a manifest in the order of its offsets. Its owner, a repair or a restore, does the
// reading: it looks at Front(), and then enters it, moves past it, or reports it as lost. For a
// lost piece, Replace() names an object whose own manifest and leaf then take its place.
//
// An object is *proven* up to an offset if a trusted row, or a run in the metadata, shows that the
// same leader has uploaded this history's records up to there. A leader's committed records never
// change, so all that it has uploaded below that offset is right, also in an orphan. So is all that
// its manifests name.
//
// Invariant (B8): each item descends from the first head, from a proven object below its proof, or
// from one that Trust allows. No stand-in covers more than the piece that it replaces.
class Salvage {
 public:
  struct Item {
    Offset end() const { return std::min(row.end, limit); }
    bool is_salvaged() const { return stand_in.has_value(); }
    // No manifest might ever have committed it, so nobody might have read it back.
    bool is_uncommitted() const { return row.is_leaf() && stand_in == row.object; }

    Row row;
    Offset limit;                        // its records count only below it
    std::optional<ObjectName> stand_in;  // whose trailer has led to it
    bool is_of_leaf = false;             // a chunk of a leaf that was entered
    bool is_lost = false;
  };
  // No trusted object has the offsets from position() up to `to`.
  struct Hole {
    Row row;  // the lost leaf or chunk if it's known, or else the lost page
    Offset to;
    std::vector<History> others;  // have some of these offsets, without a proof
    bool needs_choice = false;    // one of them might be right
  };

  // `rows` follow each other. If the first begins after `from`, the rest counts as lost.
  Salvage(const std::vector<Row>& rows, Offset from, Trust trust);
  void SetObjects(StoredObjects objects);  // before the first Replace()
  // Below `offset`, no object counts only because it has no rival. Before the first Replace().
  void DistrustBelow(Offset offset);

  const Item* Front();  // it has position(). Null: the end
  Offset position() const { return next_; }
  // The chunks that come next, unless one of them is lost.
  std::vector<Item> NextChunks(size_t count_max, size_t bytes_max) const;
  const std::optional<StoredObjects>& objects() const { return objects_; }
  // Whether another object, also a lost one, begins where it does. Then one of them has failed.
  bool HasSibling(const ObjectName& object) const;

  void MoveTo(Offset offset) { next_ = offset; }
  void Enter(const Piece& page);  // the front's
  void Lose();                    // the front
  // For a lost front. After an object, call OnTrailer(). After a hole, MoveTo() its end.
  std::variant<StoredObject, Hole> Replace();
  void OnTrailer(const std::optional<Trailer>& trailer);

 private:
  using Leader = std::pair<uint32_t, LeaderEpoch>;           // its history and epoch
  using Place = std::tuple<ObjectName, uint32_t, uint32_t>;  // of a piece, with its checksum

  void Prove(const ObjectName& object, Offset to);
  Offset ProvenTo(const ObjectName& object) const;
  // Visits the untried objects with offsets from position() up to `to`, the last one first, until
  // `is_wanted` says yes.
  template <class IsWanted>
  const StoredObject* FindBefore(Offset to, const IsWanted& is_wanted);
  bool IsRefuted(const ObjectName& object) const;
  const StoredObject* Choose(const StoredObjects& unproven) const;
  const StoredObject* NewestUnrefuted(const StoredObjects& unproven) const;
  StoredObject Try(const StoredObject& object, Offset limit);
  Row LostRow() const;

  const Offset from_;
  Trust trust_;
  Offset next_;
  // A stack. The items of a stand-in lie before the lost item that they replace, and so the lost
  // ones all have position().
  std::deque<Item> items_;
  Row first_row_;
  std::map<Leader, Offset> proven_to_;
  std::set<Place> lost_;
  std::optional<StoredObjects> objects_;
  size_t passed_ = 0;                              // so many of them begin below position()
  StoredObjects reaching_here_;                    // those of them that end after it
  std::set<std::pair<ObjectName, Offset>> tried_;  // with the end of the lost item
  Offset tried_limit_{0};                          // of the last one
};

}  // namespace catamaran::broker::tier
