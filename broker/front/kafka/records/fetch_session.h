// The partitions that a consumer reads, so that its requests and their answers name only what has
// changed (KIP-227), and the broker reads only that (README.md). A session belongs to its
// connection: a client that connects again starts over.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "broker/front/kafka/records/fetch_bell.h"
#include "broker/kafka_wire/records.h"
#include "broker/service/read.h"

namespace catamaran::broker::kafka {

// Used by one fetch at a time. Pointers to entries are valid until the next Update() or Close().
class FetchSession {
 public:
  struct Wanted {
    FetchRequest::Partition asked;
    uint64_t turn = 0;  // the lowest is read first
    // As the client knows them.
    int64_t high_watermark = -1;
    int64_t log_start_offset = -1;

    PartitionRead read;                // the last one. It has batches only during their fetch
    std::shared_ptr<ReadWatch> watch;  // null: `read` says nothing about the present
    TopicId topic;                     // of `watch`
    bool was_read = false;             // by the running fetch
  };
  using Entry = std::pair<const FetchKey, Wanted>;
  using Entries = std::vector<Entry*>;

  // Takes the changes of a request. After an error, there is no session.
  ErrorCode Update(const FetchRequest& request, bool by_topic_id);
  // Makes the quiet partitions due that aren't `still_served`. An incremental fetch asks only if
  // `revision` of the metadata is new, or some time has passed.
  void Review(int64_t revision, MonotonicTime now,
              absl::FunctionRef<bool(const Entry&)> still_served);
  // The partitions that have stopped being quiet since the last call, in turn.
  Entries TakeDue();
  // Prepares the entry for a read of this topic. What it has of another topic is dropped.
  void BeginRead(Entry* entry, TopicId topic);
  // The partitions that the running fetch has read, in no order.
  const Entries& read_entries() const { return read_; }
  // Ends the fetch. Returns the partitions that its answer might have to name, in turn.
  Entries EndFetch();
  // Whether the answer must name the partition. One that had records is read last next time.
  bool Tell(Entry* entry, const FetchResponse::Partition& result);
  void Close();

  // Whether the read has left records that the running fetch can see.
  bool IsBehind(const PartitionRead& read) const;
  int32_t id() const { return id_; }  // 0: the client wants no session
  size_t size() const { return wanted_.size(); }
  const std::shared_ptr<FetchBell>& bell() const { return bell_; }

 private:
  ErrorCode Begin(const FetchRequest& request, bool by_topic_id);
  ErrorCode Add(const FetchRequest& request);
  bool IsQuiet(const Wanted& wanted) const;

  const std::shared_ptr<FetchBell> bell_ = std::make_shared<FetchBell>();
  int32_t id_ = 0;
  int32_t last_id_ = 0;
  int32_t next_epoch_ = 0;
  // Of the current request.
  bool by_topic_id_ = false;
  bool incremental_ = false;
  bool read_committed_ = false;
  std::string rack_;

  uint64_t last_turn_ = 0;
  // Also those of a request without a session, since the next one mostly names them again.
  std::map<FetchKey, Wanted> wanted_;
  // Invariant: with `read_` and the bell, it has all partitions that aren't quiet.
  std::vector<FetchKey> due_;
  Entries read_;                    // Invariant: those with `was_read`
  int64_t reviewed_revision_ = -1;  // -1: the next fetch must review
  MonotonicTime review_at_;
};

}  // namespace catamaran::broker::kafka
