// Finds out whether this broker can read a selection of a source. It greets the addresses of the
// file, lists topics and ACLs at one of them, and then tries the rights at each advertised broker.
#pragma once

#include <map>
#include <optional>

#include "broker/kafka_wire/admin.h"
#include "broker/kafka_wire/groups.h"
#include "broker/mirror/rights.h"

namespace catamaran::broker::mirror {

inline constexpr size_t kListingBytesMax = 64 << 20;
// Of topics, and of groups.
inline constexpr size_t kSelectedMax = 100'000;

// On the source's executor. The destructor ends it, but don't call that within `done`.
class Check {
 public:
  // `own_cluster`: as Kafka's protocol spells it.
  Check(SourceContext source_context, Selection selection, std::string own_cluster, Task done);

  // Before `done`, it says that the time is over.
  Verdict TakeVerdict();

 private:
  using Visit = BrokerFanOut::Visit;
  struct Advertised {
    HostPort address;
    std::vector<Subject> topics;  // of which it leads a partition
  };
  struct Found {
    std::set<std::string> names;
    std::set<std::string> patterns;  // that have matched
    std::vector<Subject> guarded;    // what ACLs name, and a pattern matches
  };

  void Greet(Visit& visit, std::function<void()> then);
  void List();
  void OnListed(const kafka::MetadataResponse& listing);
  void AddTopic(const kafka::MetadataResponse::Topic& topic);
  void OnAcls(const kafka::DescribeAclsResponse& listing);
  static void AddGuarded(const kafka::DescribeAclsResponse::Resource& acls,
                         const NameChoice& choice, Found* found);
  void VisitBrokers();
  void OnGroups(Visit& visit, const kafka::ListGroupsResponse& listing);
  void TryUnlisted();
  void Finish();

  // True if the name is selected, and wasn't found before.
  bool Take(const std::string& name, const NameChoice& choice, Found* found);
  static std::vector<Subject> Unlisted(const NameChoice& choice, const Found& found);
  void ReportAbsent(SourceResource resource, const NameChoice& choice, const Found& found);

  const SourceContext source_context_;
  const Selection selection_;
  const std::string own_cluster_;
  Task done_;  // null: finished
  Verdict verdict_;
  std::optional<HostPort> entrance_;       // the address of the file that answered first
  std::map<int32_t, Advertised> brokers_;  // by id
  Found topics_;
  Found groups_;
  size_t group_listings_ = 0;
  BrokerFanOut fan_out_;
};

}  // namespace catamaran::broker::mirror
