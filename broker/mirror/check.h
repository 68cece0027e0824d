// Finds out whether this broker can read a selection of a source, and what will stand against the
// move later.
//
// clang-format off
//   step      what it does                                         next step
//   greeting  asks each address of the file for its cluster id     listing; done if none answers
//   listing   lists brokers, topics and ACLs at one address        visiting; done without brokers
//   visiting  tries the rights on topics and groups per broker     unlisted
//   unlisted  tries the names that the source might hide           outlook; done after a failure
//   outlook   reads settings, sizes and more rights (outlook.h)    done
// clang-format on
#pragma once

#include <map>
#include <optional>

#include "broker/kafka_wire/admin.h"
#include "broker/kafka_wire/groups.h"
#include "broker/mirror/grants.h"
#include "broker/mirror/outlook.h"
#include "broker/mirror/rights.h"

namespace catamaran::broker::mirror {

inline constexpr size_t kListingBytesMax = 64 << 20;
// Of topics, and of groups.
inline constexpr size_t kSelectedMax = 100'000;

// One check of a source by this broker. Sources owns it until `done` or the deadline, and then
// takes its verdict. It retries nothing, and its verdict passes only if every right was tried.
//
// On the source's executor. The destructor ends it, but don't call that within `done`.
class Check {
 public:
  // `own_cluster`: as Kafka's protocol spells it.
  Check(SourceContext source_context, Selection selection, std::string own_cluster, Task done);

  // Call it once. Before `done`, the verdict says that the time is over.
  Verdict TakeVerdict();

 private:
  using Visit = BrokerFanOut::Visit;
  enum class Step : uint8_t { kGreeting, kListing, kVisiting, kUnlisted, kOutlook, kDone };
  struct Advertised {
    BrokerShare share;
    std::vector<Subject> topics;  // with a partition that it leads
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
  void OnGroups(Visit& visit, BrokerShare* share, const kafka::ListGroupsResponse& listing);
  void RefuseIfItHasOffsets(Visit& visit, const std::string& group);
  void TryUnlisted();
  void WarnOfNamesWithoutRights();
  void LookAhead();
  void Finish();
  void Enter(Step next);
  void CheckInvariants() const;

  // True if the name is selected, and wasn't found before.
  bool Take(const std::string& name, const NameChoice& choice, Found* found);
  static std::vector<Subject> Unlisted(const NameChoice& choice, const Found& found);
  void ReportAbsent(SourceResource resource, const NameChoice& choice, const Found& found);

  const SourceContext source_context_;
  const Selection selection_;
  const std::string own_cluster_;
  Task done_;  // null: finished
  Step step_ = Step::kGreeting;
  Verdict verdict_;
  std::optional<HostPort> entrance_;       // the address of the file that answered first
  std::map<int32_t, Advertised> brokers_;  // by id
  Found topics_;
  Found groups_;
  size_t group_listings_ = 0;
  std::optional<Grants> grants_;  // only if the ACLs are selected
  BrokerFanOut fan_out_;
  std::optional<OutlookCheck> outlook_;
};

}  // namespace catamaran::broker::mirror
