// The partitions that a consumer reads, so that its requests and their answers name only what has
// changed (KIP-227). A session belongs to its connection: a client that connects again starts over.
#pragma once

#include <compare>
#include <map>
#include <string>
#include <vector>

#include "broker/front/kafka/wire/records.h"

namespace catamaran::broker::kafka {

class FetchSession {
 public:
  struct Key {
    std::string topic;  // up to version 12
    Uuid topic_id;      // from version 13 on
    int32_t partition = 0;
    auto operator<=>(const Key&) const = default;
  };
  struct Wanted {
    FetchRequest::Partition asked;
    uint64_t turn = 0;  // the lowest is read first
    // As the client knows them.
    int64_t high_watermark = -1;
    int64_t log_start_offset = -1;
  };
  using Entry = std::pair<const Key, Wanted>;

  // Takes the changes of a request. After an error, there is no session.
  ErrorCode Update(const FetchRequest& request, bool by_topic_id);
  // Valid until the next Update() or Close().
  std::vector<Entry*> InTurn();
  // Whether the answer must name the partition. One that had records is read last next time.
  bool Tell(Entry* entry, const FetchResponse::Partition& result);
  void Close();

  int32_t id() const { return id_; }  // 0: the client wants no session

 private:
  ErrorCode Begin(const FetchRequest& request, bool by_topic_id);

  int32_t id_ = 0;
  int32_t last_id_ = 0;
  int32_t next_epoch_ = 0;
  bool by_topic_id_ = false;
  bool incremental_ = false;  // the current request
  uint64_t last_turn_ = 0;
  std::map<Key, Wanted> wanted_;
};

}  // namespace catamaran::broker::kafka
