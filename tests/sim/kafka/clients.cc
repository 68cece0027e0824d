#include "tests/sim/kafka/clients.h"

#include "absl/strings/str_cat.h"
#include "tests/sim/kafka/member.h"
#include "tests/sim/kafka/producer.h"

namespace catamaran::sim {

KafkaClients::KafkaClients(const ClientWorld& world) : commits_(world.history) {
  const KafkaPlan& plan = world.plan->kafka;
  if (plan.members == 0) return;
  auto producer = std::make_unique<KafkaProducer>(world);
  producer_ = producer.get();
  all_.push_back(std::move(producer));
  const auto make = plan.classic ? MakeClassicMember : MakeConsumerMember;
  for (int i = 0; i < plan.members; ++i) {
    all_.push_back(make(world, absl::StrCat("kafka-member", i), &commits_));
  }
}

KafkaClients::~KafkaClients() { Stop(); }

std::vector<std::string> KafkaClients::hosts() const {
  std::vector<std::string> hosts;
  for (const auto& client : all_) hosts.push_back(client->name());
  return hosts;
}

void KafkaClients::Settle() {
  for (const auto& client : all_) client->Settle();
}

bool KafkaClients::has_sent_all() const { return producer_ == nullptr || producer_->idle(); }

std::string KafkaClients::Unread(const SimConsumer::Ends& ends) const {
  if (producer_ == nullptr) return "";
  for (const auto& [partition, end] : ends) {
    if (!producer_->Uses(partition.topic)) continue;
    const int64_t committed = commits_.Committed(partition);
    if (committed >= end) continue;
    return absl::StrCat("it has committed ", committed, " of ", end, " in ", ToString(partition));
  }
  return "";
}

void KafkaClients::Stop() {
  for (const auto& client : all_) client->Stop();
}

}  // namespace catamaran::sim
