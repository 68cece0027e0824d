#include "broker/mirror/check.h"

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "base/check.h"
#include "base/text.h"
#include "base/utf8.h"
#include "broker/mirror/source/hidden_names.h"
#include "metadata/image/commands.h"

namespace catamaran::broker::mirror {
namespace {

// A number of Kafka's protocol.
constexpr int8_t kPrefixedAcl = 4;

kafka::MetadataRequest MetadataOf(const NameChoice& topics) {
  kafka::MetadataRequest request{.allow_auto_topic_creation = false};
  if (!topics.patterns.empty()) return request;  // all
  request.topics.emplace();
  for (const std::string& name : topics.names) request.topics->push_back({.name = name});
  return request;
}

std::string TooManyNames() {
  return Cat("The patterns match more than ", kSelectedMax, " names. Select less.");
}

// Kafka takes any name for a group, and this cluster's coordinators don't.
bool IsValidGroupName(const std::string& name) {
  return !name.empty() && IsUtf8(name) && absl::c_none_of(name, absl::ascii_iscntrl);
}

std::string Short(std::string_view text) { return Shown(text.substr(0, kSelectedNameBytesMax)); }

}  // namespace

Check::Check(SourceContext source_context, Selection selection, std::string own_cluster, Task done)
    : source_context_(std::move(source_context)),
      selection_(std::move(selection)),
      own_cluster_(std::move(own_cluster)),
      done_(std::move(done)),
      fan_out_(&source_context_, [this](const std::string& address, const absl::Status& why) {
        verdict_.Fail(std::string(why.message()), address);
      }) {
  verdict_.has_registry = source_context_.source.http != nullptr;
  for (const HostPort& address : source_context_.source.brokers) {
    fan_out_.Add(address, [this, address](Visit& visit) {
      Greet(visit, [this, address] { entrance_ = entrance_.value_or(address); });
    });
  }
  fan_out_.Run([this] { entrance_.has_value() ? List() : Finish(); });
}

Verdict Check::TakeVerdict() {
  if (outlook_.has_value()) {
    outlook_->Conclude();
  } else if (step_ != Step::kDone) {
    constexpr char kLate[] =
        "The check didn't end in time, so there might be more problems. Repeat it, or select less.";
    verdict_.Fail(kLate);
    for (const std::string& address : fan_out_.Unfinished()) verdict_.Fail(kLate, address);
  }
  verdict_.brokers = static_cast<int32_t>(brokers_.size());
  verdict_.topics = static_cast<int32_t>(topics_.names.size());
  verdict_.groups = static_cast<int32_t>(groups_.names.size());
  return std::move(verdict_);
}

// Each connection begins with it, since one address can lead to several clusters.
void Check::Greet(Visit& visit, std::function<void()> then) {
  visit.Ask(MetadataOf({}), [this, &visit, then](const kafka::MetadataResponse& response) {
    const std::string id = Short(response.cluster_id.value_or(""));
    if (id.empty()) return verdict_.Fail("The source has no cluster id.", visit.address());
    if (id == own_cluster_)
      return verdict_.Fail(
          "This is the cluster itself, or a copy of its disks. Use another cluster's addresses.",
          visit.address());
    if (verdict_.cluster_id.empty()) verdict_.cluster_id = id;
    if (verdict_.cluster_id == id) return then();
    verdict_.Fail(Cat("This is the cluster ", id, ", and another address is ", verdict_.cluster_id,
                      ". Check brokers, and what the source advertises."),
                  visit.address());
  });
}

// ---- topics and ACLs ----

void Check::List() {
  Enter(Step::kListing);
  const auto list = [this](Visit& visit) {
    Greet(visit, [this, &visit] {
      visit.Ask(MetadataOf(selection_.topics), std::bind_front(&Check::OnListed, this));
      const bool has_patterns =
          !selection_.topics.patterns.empty() || !selection_.groups.patterns.empty();
      if (!selection_.acls && !has_patterns) return;
      if (!visit.Offers(kafka::DescribeAclsRequest::kApi))
        return OnAcls({.error_code = kafka::ErrorCode::kUnsupportedVersion});
      visit.Ask(AllAcls(), std::bind_front(&Check::OnAcls, this));
    });
  };
  fan_out_.Add(*entrance_, list, kListingBytesMax);
  fan_out_.Run([this] { brokers_.empty() ? Finish() : VisitBrokers(); });
}

void Check::OnListed(const kafka::MetadataResponse& listing) {
  if (listing.brokers.empty() || listing.brokers.size() > kSourceBrokersMax) {
    return verdict_.Fail(Cat("The source advertises ", listing.brokers.size(),
                             " brokers. It must have 1 to ", kSourceBrokersMax, "."));
  }
  for (const auto& broker : listing.brokers) {
    const std::string text = JoinHostPort({broker.host, broker.port});
    if (const auto address = ParseHostPort(text); address.ok()) {
      brokers_[broker.node_id].share.address = *address;
    } else {
      verdict_.Fail("The source advertises an address that isn't valid.", Short(text));
    }
  }
  for (const auto& topic : listing.topics) AddTopic(topic);
}

void Check::AddTopic(const kafka::MetadataResponse::Topic& topic) {
  using enum kafka::ErrorCode;
  const std::string name = topic.name.value_or("");
  if (topic.error_code == kUnknownTopicOrPartition || topic.error_code == kTopicAuthorizationFailed)
    return;
  if (topic.is_internal || IsInternalTopic(name) || !Take(name, selection_.topics, &topics_))
    return;
  if (topic.error_code != kNone)
    return verdict_.Fail(UnexpectedError(kafka::MetadataRequest::kApi, topic.error_code), name);
  verdict_.partitions += static_cast<int32_t>(topic.partitions.size());
  size_t led = 0;
  for (const auto& partition : topic.partitions) {
    const auto leader = brokers_.find(partition.leader_id);
    if (leader == brokers_.end()) continue;
    Advertised& broker = leader->second;
    broker.share.led[name].push_back(partition.partition_index);
    if (++led > 1) continue;
    broker.share.topics.push_back(name);
    broker.topics.push_back(
        {.name = name, .is_here = true, .partition = partition.partition_index});
  }
  if (led == 0 || led < topic.partitions.size())
    verdict_.Fail("A partition has no leader at the source, or none with this listener.", name);
}

void Check::OnAcls(const kafka::DescribeAclsResponse& listing) {
  using enum kafka::ErrorCode;
  if (listing.error_code == kSecurityDisabled) {
    if (selection_.acls)
      verdict_.Fail(
          "The source has no authorizer, so it has no ACLs to copy, and a promotion would fail. "
          "Leave --acls out. For an existing mirror, run 'catamaran mirror alter SOURCE "
          "--no-acls'.");
  } else if (listing.error_code != kNone && !selection_.acls) {
    verdict_.Warn(
        "An ACL at the source might hide topics or groups from a pattern. The check can't read the "
        "ACLs, which needs Describe on that cluster. A clean promotion needs that right, too.");
  } else if (listing.error_code == kClusterAuthorizationFailed) {
    verdict_.Miss({.operation = "Describe"});
  } else if (listing.error_code != kNone) {
    verdict_.Fail(UnexpectedError(kafka::DescribeAclsRequest::kApi, listing.error_code));
  } else if (selection_.acls) {
    grants_.emplace(listing, source_context_.source.login.user);
  }
  verdict_.acls = AclsIn(listing);
  for (const auto& acls : listing.resources) {
    const auto resource = static_cast<SourceResource>(acls.resource_type);
    if (resource == SourceResource::kGroup) AddGuarded(acls, selection_.groups, &groups_);
    if (resource == SourceResource::kTopic && !IsInternalTopic(acls.resource_name) &&
        metadata::ValidateTopicName(acls.resource_name, /*internal=*/false).ok())
      AddGuarded(acls, selection_.topics, &topics_);
    if (std::max(topics_.guarded.size(), groups_.guarded.size()) > kSelectedMax)
      return verdict_.Fail(TooManyNames());
  }
}

// An ACL that denies hides a name. With allow.everyone.if.no.acl.found, so does one for another
// user.
void Check::AddGuarded(const kafka::DescribeAclsResponse::Resource& acls, const NameChoice& choice,
                       Found* found) {
  const bool is_prefix = acls.pattern_type == kPrefixedAcl;
  if (const auto name = SelectedNameUnder(acls.resource_name, is_prefix, choice))
    found->guarded.push_back({*name, is_prefix ? acls.resource_name + "*" : ""});
}

// ---- each broker ----

void Check::VisitBrokers() {
  Enter(Step::kVisiting);
  for (auto& entry : brokers_) {
    Advertised* const broker = &entry.second;
    fan_out_.Add(broker->share.address, [this, broker](Visit& visit) {
      Greet(visit, [this, broker, &visit] {
        TryTopics(visit, broker->topics, &verdict_);
        if (selection_.groups.empty()) return;
        visit.Ask(kafka::ListGroupsRequest(),
                  std::bind_front(&Check::OnGroups, this, std::ref(visit), &broker->share));
      });
    });
  }
  fan_out_.Run([this] { TryUnlisted(); });
}

void Check::OnGroups(Visit& visit, BrokerShare* share, const kafka::ListGroupsResponse& listing) {
  if (listing.error_code != kafka::ErrorCode::kNone)
    return verdict_.Fail(UnexpectedError(kafka::ListGroupsRequest::kApi, listing.error_code),
                         visit.address());
  ++group_listings_;
  for (const auto& group : listing.groups) {
    const std::string& name = group.group_id;
    if (!Take(name, selection_.groups, &groups_)) continue;
    if (!IsValidGroupName(name)) {
      RefuseIfItHasOffsets(visit, name);
      continue;
    }
    const bool is_queue = group.protocol_type == "share";
    TryGroup(visit, {.name = name, .is_here = true, .is_queue = is_queue}, &verdict_);
    share->groups.push_back(name);
    if (is_queue) share->queues.push_back(name);
  }
}

void Check::RefuseIfItHasOffsets(Visit& visit, const std::string& group) {
  const auto is_selected = [this](const kafka::OffsetFetchResponse::Topic& topic) {
    return topics_.names.contains(topic.name);
  };
  visit.Ask(
      kafka::OffsetFetchRequest{.group_id = group},
      [=, this](const kafka::OffsetFetchResponse& response) {
        if (response.error_code == kafka::ErrorCode::kNone &&
            absl::c_none_of(response.topics, is_selected))
          return;
        verdict_.Fail(
            group.empty()
                ? "A group with an empty name can't be copied, and would block the promotion. "
                  "Leave it out with a lone '!', as in --groups '*,!'."
                : "A group's name has control characters or isn't UTF-8, so it can't be "
                  "copied, and would block the promotion. Leave it out with a pattern, as in "
                  "--groups '*,!PREFIX*'.",
            Short(group));
      });
}

bool Check::Take(const std::string& name, const NameChoice& choice, Found* found) {
  if (choice.Excludes(name)) return false;
  bool is_selected = choice.names.contains(name);
  for (const NamePattern& pattern : choice.patterns) {
    if (!pattern.Matches(name)) continue;
    found->patterns.insert(pattern.text());
    is_selected = true;
  }
  if (!is_selected) {
    for (const NamePattern& pattern : choice.patterns) {
      const std::string_view stem =
          std::string_view(pattern.text()).substr(0, pattern.text().rfind(".*"));
      if (pattern.text().ends_with(".*") && name.starts_with(stem))
        verdict_.Warn(Cat("Unlike in MirrorMaker, the dot in '", stem,
                          ".*' must be in the name. So it leaves out names that '", stem,
                          "*' selects."));
    }
    return false;
  }
  if (found->names.size() == kSelectedMax) {
    verdict_.Fail(TooManyNames());
    return false;
  }
  if (name.size() <= kSelectedNameBytesMax) return found->names.insert(name).second;
  found->names.insert(Short(name));
  verdict_.Fail(Cat("A name has more than ", kSelectedNameBytesMax, " bytes. Select others."),
                Short(name));
  return false;
}

// ---- what no listing has ----

// A source hides what the user can't describe. So a pattern's example stands for all that it might
// match.
std::vector<Subject> Check::Unlisted(const NameChoice& choice, const Found& found) {
  std::vector<Subject> subjects;
  std::set<std::string> taken = choice.names;  // Kafka refuses a topic that a request has twice
  for (const NamePattern& pattern : choice.patterns) {
    if (taken.insert(pattern.Example()).second)
      subjects.push_back({pattern.Example(), pattern.text()});
  }
  for (const std::string& name : choice.names) {
    if (!found.names.contains(name)) subjects.push_back({name});
  }
  for (const Subject& subject : found.guarded) {
    if (!found.names.contains(subject.name) && taken.insert(subject.name).second)
      subjects.push_back(subject);
  }
  return subjects;
}

void Check::TryUnlisted() {
  Enter(Step::kUnlisted);
  fan_out_.Add(*entrance_, [this](Visit& visit) {
    Greet(visit, [this, &visit] {
      TryTopics(visit, Unlisted(selection_.topics, topics_), &verdict_);
      for (const Subject& group : Unlisted(selection_.groups, groups_))
        TryGroup(visit, group, &verdict_);
      Greet(visit, [this] {  // answered last
        ReportAbsent(SourceResource::kTopic, selection_.topics, topics_);
        if (group_listings_ == brokers_.size())
          ReportAbsent(SourceResource::kGroup, selection_.groups, groups_);
      });
    });
  });
  fan_out_.Run([this] { verdict_.passes() ? LookAhead() : Finish(); });
}

void Check::ReportAbsent(SourceResource resource, const NameChoice& choice, const Found& found) {
  const auto might_be_hidden = [&](bool is_name, const std::string& text) {
    return verdict_.is_truncated ||
           verdict_.missing.contains({resource, is_name, text, "Describe"});
  };
  for (const std::string& name : choice.names) {
    if (!found.names.contains(name) && !might_be_hidden(true, name))
      verdict_.Fail(Cat("The source has no such ", NameOf(resource), "."), name);
  }
  for (const NamePattern& pattern : choice.patterns) {
    if (resource == SourceResource::kGroup && pattern.text() == "*") continue;  // it's no typo
    if (!found.patterns.contains(pattern.text()) && !might_be_hidden(false, pattern.text()))
      verdict_.Warn(Cat("No ", NameOf(resource), " that the user can see matches."),
                    pattern.text());
  }
}

// ---- what comes after the copy ----

void Check::WarnOfNamesWithoutRights() {
  for (const SourceResource resource : {SourceResource::kTopic, SourceResource::kGroup}) {
    const std::string warning =
        Cat("--acls gives applications no right on these ", NameOf(resource),
            "s, since no ACL at the source allows them anything there. If they rely on "
            "allow.everyone.if.no.acl.found, follow the recipe in the manual's 'Move from Kafka', "
            "or give them rights here with 'catamaran acl allow'.");
    for (const std::string& name : (resource == SourceResource::kTopic ? topics_ : groups_).names) {
      if (!grants_->ToApplications(resource, name)) verdict_.Warn(warning, Short(name));
    }
  }
}

void Check::LookAhead() {
  Enter(Step::kOutlook);
  if (grants_.has_value()) WarnOfNamesWithoutRights();
  std::vector<BrokerShare> shares;
  for (auto& [id, broker] : brokers_) shares.push_back(std::move(broker.share));
  outlook_.emplace(&source_context_, std::move(shares), &verdict_, [this] { Finish(); });
}

void Check::Finish() {
  Enter(Step::kDone);
  std::exchange(done_, nullptr)();
}

void Check::Enter(Step next) {
  CATAMARAN_CHECK(static_cast<int>(next) == static_cast<int>(step_) + 1 ||
                      (next == Step::kDone && step_ != Step::kDone && !verdict_.passes()),
                  "F4: only a check that has failed leaves out a step");
  step_ = next;
  CheckInvariants();
}

void Check::CheckInvariants() const {
  CATAMARAN_CHECK(done_ != nullptr, "F5: a check ends once");
  if (step_ == Step::kDone) return;
  CATAMARAN_CHECK(step_ < Step::kListing || entrance_.has_value(), "an address has answered");
  CATAMARAN_CHECK(step_ < Step::kVisiting || !brokers_.empty(), "the source has brokers");
  CATAMARAN_CHECK(step_ < Step::kOutlook || verdict_.passes(), "the outlook needs all rights");
}

}  // namespace catamaran::broker::mirror
