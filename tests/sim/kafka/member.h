// A member of a Kafka consumer group: it finds the coordinator, commits offsets and resumes at
// them. classic_member.cc and consumer_member.cc add the two protocols that assign partitions.
#pragma once

#include <memory>
#include <set>
#include <string>

#include "broker/kafka_wire/groups.h"
#include "tests/sim/kafka/commit_history.h"
#include "tests/sim/kafka/reader.h"

namespace catamaran::sim {

// It has one request about its group in flight at a time.
class KafkaMember : public KafkaReader {
 public:
  KafkaMember(const ClientWorld& world, std::string name, CommitHistory* commits);

 protected:
  static constexpr char kGroup[] = "readers";

  // Sends the next request that joins the group, or a heartbeat.
  virtual void Beat() = 0;
  virtual void Leave() = 0;
  // Handles an error about its membership. False: it's another error.
  virtual bool OnMembershipError(kafka::ErrorCode error) = 0;

  // `done` gets a response without an error, or one that OnMembershipError has handled.
  template <class Request, class Done>
  void CallCoordinator(Request request, Done done, Duration wait = Duration(0)) {
    busy_ = true;
    Call(
        {coordinator_, true}, std::move(request),
        [this, done = std::move(done)](const typename Request::Response* response) {
          busy_ = false;
          if (response == nullptr) {
            coordinator_ = -1;
          } else if (Accept(ErrorOf(*response), Request::kApi.name)) {
            done(*response);
          }
        },
        wait);
  }
  // It keeps its position in the partitions that it has already.
  void Assign(const std::set<Partition>& partitions);

  std::string member_id_;
  int32_t epoch_ = 0;  // the generation, or the member epoch; 0: it must join

 private:
  static kafka::ErrorCode ErrorOf(const auto& response) { return response.error_code; }
  static kafka::ErrorCode ErrorOf(const kafka::OffsetCommitResponse&) { return {}; }
  static kafka::ErrorCode ErrorOf(const kafka::OffsetFetchResponse& response) {
    return response.groups.at(0).error_code;
  }

  void Tick() override;
  bool Accept(kafka::ErrorCode error, std::string_view api);
  void FindCoordinator();
  void Restart();
  void Commit();
  void OnCommitted(const Partition& partition, CommitHistory::Moment sent, int64_t offset,
                   kafka::ErrorCode error);
  void FetchOffsets();

  CommitHistory* const commits_;
  int32_t coordinator_ = -1;
  bool busy_ = false;
  MonotonicTime beat_at_;
  MonotonicTime commit_at_;
  MonotonicTime restart_at_;
};

std::unique_ptr<KafkaMember> MakeClassicMember(const ClientWorld& world, std::string name,
                                               CommitHistory* commits);
std::unique_ptr<KafkaMember> MakeConsumerMember(const ClientWorld& world, std::string name,
                                                CommitHistory* commits);

}  // namespace catamaran::sim
