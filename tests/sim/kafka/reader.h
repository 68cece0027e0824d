// The part of a Kafka consumer that reads its partitions: ListOffsets, and Fetch with sessions.
#pragma once

#include <map>

#include "broker/kafka_wire/records.h"
#include "tests/sim/kafka/client.h"

namespace catamaran::sim {

// With `auto.offset.reset=earliest`.
class KafkaReader : public KafkaClient {
 protected:
  static constexpr int64_t kAtLogStart = -1;  // as OffsetFetch says that there is no commit
  static constexpr int64_t kAtCommit = -2;
  struct Assigned {
    int64_t since = 0;             // a CommitHistory::Moment
    int64_t position = kAtCommit;  // an offset, or where to look for one
    int64_t committed = -1;
    History::Reader reader;
  };

  KafkaReader(const ClientWorld& world, std::string name);
  // Sends a request to each leader that has none.
  void Read();

  std::map<Partition, Assigned> assigned_;

 private:
  struct Wanted {
    Partition partition;
    int64_t offset = 0;
    int32_t leader_epoch = -1;
    bool operator==(const Wanted&) const = default;
  };
  using Wishes = std::map<TopicPartitionId, Wanted>;
  struct Session {
    int32_t id = 0;
    int32_t epoch = 0;
    Wishes wanted;  // as the broker knows it
  };

  void FindLogStart(int32_t broker, const Wishes& wishes);
  void Fetch(int32_t broker, Wishes wishes);
  void OnFetched(Session* session, const kafka::FetchResponse* response);
  void OnPartition(const Wanted& wanted, const kafka::FetchResponse::Partition& data);
  Assigned* StillAt(const Partition& partition, int64_t position);

  const int32_t fetch_bytes_;
  std::map<int32_t, Session> sessions_;  // by broker
};

}  // namespace catamaran::sim
