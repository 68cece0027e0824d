// The last part of a check: what will stand against the move later. It only reads.
#pragma once

#include <map>

#include "broker/kafka_wire/admin.h"
#include "broker/kafka_wire/groups.h"
#include "broker/mirror/broker_fan_out.h"
#include "broker/mirror/verdict.h"

namespace catamaran::broker::mirror {

// The selected things at one broker of the source.
struct BrokerShare {
  HostPort address;
  std::map<std::string, std::vector<int32_t>> led;  // partitions, by topic
  std::vector<std::string> topics;                  // each topic is in the list of one broker
  std::vector<std::string> groups;                  // that it coordinates
  std::vector<std::string> queues;                  // those among them that are share groups
};

// Visits each broker of the source once, for the settings and sizes of the selected topics, and for
// the rights that a return needs. A Check owns it, and creates it once the source has granted all
// rights for a copy. It runs on the source's executor, and the destructor ends it.
//
// Only a setting that would block the move fails the check. What the source doesn't answer, or not
// in time, counts as not checked. The way back "works" only if every answer has come.
class OutlookCheck {
 public:
  // `source_context` and `verdict` must outlive it.
  OutlookCheck(const SourceContext* source_context, std::vector<BrokerShare> brokers,
               Verdict* verdict, Task done);

  // Completes the verdict with what is known so far. Call it once, also before `done`.
  void Conclude();

 private:
  using Visit = BrokerFanOut::Visit;

  void OnGreeted(Visit& visit, const BrokerShare& broker, const kafka::MetadataResponse& response);
  void AskAboutTopics(Visit& visit, const BrokerShare& broker);
  void AskAboutGroups(Visit& visit, const BrokerShare& broker);
  void AskForSizes(Visit& visit, const BrokerShare& broker);
  void OnSettings(const std::string& topic, const kafka::DescribeConfigsResponse::Result& result);
  // `operations` is the source's bit set of what the user can do.
  void OnRights(int32_t operations, SourceResource resource, const std::string& name);
  void NoteWayBack(WayBack state, const std::string& note, const std::string& subject = "");

  const std::vector<BrokerShare> brokers_;
  const int64_t batch_limit_;
  Verdict& verdict_;
  Outlook outlook_{.way_back = WayBack::kWorks};
  // Those of `brokers_` that the source hasn't described yet.
  std::set<std::string> without_settings_;
  std::set<std::pair<SourceResource, std::string>> without_rights_;
  std::set<std::pair<std::string, int32_t>> without_size_;
  size_t greeted_ = 0;
  int64_t bytes_ = 0;
  BrokerFanOut fan_out_;
};

}  // namespace catamaran::broker::mirror
