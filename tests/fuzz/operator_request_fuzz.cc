// Requests that operators send: any bytes that parse as a message of TopicService, ConfigService,
// BrokerService, QuorumService or ClusterService go to the real handlers of a broker in virtual
// time. Nothing may crash, every call must be answered, and the metadata must go on. First byte:
// which method, in the order of kMethods; the rest: the message. The topic "t" is there; the bytes
// "TTTTTTTTTTTTTTTT" stand for its id. The broker is number 0.
#include <cstdint>
#include <iterator>
#include <memory>
#include <string>

#include "base/check.h"
#include "tests/broker/sim_broker.h"

namespace catamaran::broker {
namespace {

constexpr char kTopicIdMark[] = "TTTTTTTTTTTTTTTT";
constexpr Duration kDeadline = std::chrono::seconds(30);
// Past these the broker begins anew, so that a long run stays as quick as it begins.
constexpr size_t kTopicsMax = 100;
constexpr int64_t kPartitionsMax = 2'000;

class Fuzzed {
 public:
  Fuzzed() {
    CATAMARAN_CHECK(broker_.Start().ok(), "starts");
    CATAMARAN_CHECK(broker_.CreateTopic("t", 3).ok(), "creates");
    id_ = broker_.TopicIdOf("t");
  }

  void Run(uint8_t method, std::string message) {
    for (size_t at; (at = message.find(kTopicIdMark)) != std::string::npos;) {
      message.replace(at, id_.size(), id_);
    }
    (this->*kMethods[method % std::size(kMethods)])(message);
    CATAMARAN_CHECK(broker_.metadata().health().ok(), "the metadata goes on");
    broker_.CheckInvariants();
  }

  bool is_worn() {
    const metadata::ImageRef image = broker_.metadata().image();
    return image->topics().size() + image->trash().size() > kTopicsMax ||
           image->partition_count() > kPartitionsMax;
  }

 private:
  template <auto kHandler, class Api, class Request, class Response>
  void Call(Api& api, void (Api::*)(const CallContext&, Request, Reply<Response>),
            const std::string& bytes) {
    Request request;
    if (!request.ParseFromString(bytes)) return;
    const CallContext call = {.deadline = broker_.node_host.clock().Now() + kDeadline};
    const auto answer = broker_.Await<Response>(
        [&](auto reply) { (api.*kHandler)(call, std::move(request), std::move(reply)); },
        2 * kDeadline);
    CATAMARAN_CHECK(
        !absl::IsDeadlineExceeded(answer.status()) || answer.status().message() != "no answer",
        "every call is answered");
  }
  template <auto kHandler>
  void Topic(const std::string& bytes) {
    Call<kHandler>(broker_.topics(), kHandler, bytes);
  }
  template <auto kHandler>
  void Config(const std::string& bytes) {
    Call<kHandler>(*broker_.node().handlers().configs, kHandler, bytes);
  }
  template <auto kHandler>
  void Broker(const std::string& bytes) {
    Call<kHandler>(*broker_.node().handlers().brokers, kHandler, bytes);
  }
  template <auto kHandler>
  void Quorum(const std::string& bytes) {
    Call<kHandler>(*broker_.node().handlers().quorum, kHandler, bytes);
  }
  template <auto kHandler>
  void Cluster(const std::string& bytes) {
    Call<kHandler>(*broker_.node().handlers().cluster, kHandler, bytes);
  }
  void DeleteRecords(const std::string& bytes) {
    Call<&TopicApi::DeleteRecords>(broker_.node().topic_api(), &TopicApi::DeleteRecords, bytes);
  }
  template <auto kMethod>
  void OfTier(const std::string& bytes) {
    Call<kMethod>(*broker_.node().handlers().tier, kMethod, bytes);
  }
  template <auto kMethod>
  void OfMirrors(const std::string& bytes) {
    Call<kMethod>(*broker_.node().handlers().mirrors, kMethod, bytes);
  }

  using Method = void (Fuzzed::*)(const std::string& bytes);
  // The corpus names them by their place: add at the end.
  static constexpr Method kMethods[] = {
      &Fuzzed::Topic<&TopicApi::CreateTopic>,
      &Fuzzed::Topic<&TopicApi::GetTopic>,
      &Fuzzed::Topic<&TopicApi::ListTopics>,
      &Fuzzed::Topic<&TopicApi::UpdateTopicConfig>,
      &Fuzzed::Topic<&TopicApi::CreatePartitions>,
      &Fuzzed::Topic<&TopicApi::DeleteTopic>,
      &Fuzzed::DeleteRecords,
      &Fuzzed::Config<&ConfigApi::GetClusterConfig>,
      &Fuzzed::Config<&ConfigApi::UpdateClusterConfig>,
      &Fuzzed::Config<&ConfigApi::GetBrokerConfig>,
      &Fuzzed::Config<&ConfigApi::UpdateBrokerConfig>,
      &Fuzzed::Broker<&BrokerApi::ListBrokers>,
      &Fuzzed::Broker<&BrokerApi::DescribeBroker>,
      &Fuzzed::Broker<&BrokerApi::DrainBroker>,
      &Fuzzed::Broker<&BrokerApi::UndrainBroker>,
      &Fuzzed::Broker<&BrokerApi::CheckRestart>,
      &Fuzzed::Quorum<&QuorumApi::DescribeQuorum>,
      &Fuzzed::Quorum<&QuorumApi::PromoteMember>,
      &Fuzzed::Quorum<&QuorumApi::DemoteMember>,
      &Fuzzed::Quorum<&QuorumApi::RemoveMember>,
      &Fuzzed::Quorum<&QuorumApi::TransferLeadership>,
      &Fuzzed::Cluster<&ClusterApi::GetClusterInfo>,
      &Fuzzed::Cluster<&ClusterApi::GetMetadata>,
      &Fuzzed::Cluster<&ClusterApi::GetClusterHealth>,
      &Fuzzed::Cluster<&ClusterApi::ElectLeaders>,
      &Fuzzed::Cluster<&ClusterApi::FinalizeUpgrade>,
      &Fuzzed::Cluster<&ClusterApi::DiagnoseCluster>,
      &Fuzzed::Config<&ConfigApi::ListConfigured>,
      &Fuzzed::OfTier<&TierApi::CheckBucket>,
      &Fuzzed::OfTier<&TierApi::EnableTiering>,
      &Fuzzed::OfTier<&TierApi::DescribeTier>,
      &Fuzzed::OfTier<&TierApi::RepairTier>,
      &Fuzzed::OfTier<&TierApi::ConfirmBucket>,
      &Fuzzed::OfTier<&TierApi::ListStoredTopics>,
      &Fuzzed::OfTier<&TierApi::RestoreTopic>,
      &Fuzzed::OfMirrors<&MirrorApi::CheckSource>,
      &Fuzzed::OfMirrors<&MirrorApi::CreateMirror>,
      &Fuzzed::OfMirrors<&MirrorApi::UpdateMirror>,
      &Fuzzed::OfMirrors<&MirrorApi::DeleteMirror>,
      &Fuzzed::OfMirrors<&MirrorApi::DescribeMirrors>,
      &Fuzzed::OfMirrors<&MirrorApi::ResumeMirror>,
      &Fuzzed::OfMirrors<&MirrorApi::PromoteMirror>,
      &Fuzzed::OfMirrors<&MirrorApi::PreviewMirrorAcls>,
      &Fuzzed::OfMirrors<&MirrorApi::VerifyMirror>,
      &Fuzzed::OfMirrors<&MirrorApi::ReturnMirror>,
      &Fuzzed::OfMirrors<&MirrorApi::RestoreBackup>,
      &Fuzzed::OfMirrors<&MirrorApi::RestoreBatches>,
      &Fuzzed::Topic<&TopicApi::UndeleteTopic>,
      &Fuzzed::Topic<&TopicApi::PurgeTopic>,
      &Fuzzed::Topic<&TopicApi::PreviewDeletion>,
      &Fuzzed::OfTier<&TierApi::VerifyTier>,
      &Fuzzed::Broker<&BrokerApi::VerifyReplicas>,
  };

  SimBroker broker_{1};
  std::string id_;
};

}  // namespace
}  // namespace catamaran::broker

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  static std::unique_ptr<catamaran::broker::Fuzzed> fuzzed;
  if (size == 0) return 0;
  if (fuzzed == nullptr || fuzzed->is_worn()) {
    fuzzed = std::make_unique<catamaran::broker::Fuzzed>();
  }
  fuzzed->Run(data[0], std::string(reinterpret_cast<const char*>(data) + 1, size - 1));
  return 0;
}
