#include "client/core/metadata_core.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "client/core/leader_hint.h"
#include "client/member/access_error.h"

namespace catamaran::client::core {
namespace {
// While there is no leader: a new one is found quickly, but during a long outage requests become
// rarer.
constexpr int kRoundsPerDoubling = 8;
}  // namespace

MetadataCore::MetadataCore(MetadataOptions options, Random random)
    : options_(std::move(options)), random_(random) {
  CATAMARAN_CHECK(!options_.bootstrap.empty(), "checked by ValidateClientOptions");
  next_beside_silent_ = next_address_ = random_.Below(options_.bootstrap.size());
}

void MetadataCore::Want(const std::string& topic, MonotonicTime now) {
  const auto [it, added] = topics_.emplace(topic, Topic());
  if (added) {
    not_before_ = std::min(not_before_, now);
    // It's unknown what the watch reported about this topic before, so an answer must be at least
    // as new.
    if (watch_.at.has_value()) it->second.revision = *watch_.at;
  } else if (!it->second.reported.ok()) {
    Refresh(topic, now);  // the caller expects that it has been created meanwhile
  }
}

void MetadataCore::Forget(const std::string& topic) { topics_.erase(topic); }

void MetadataCore::Refresh(const std::string& topic, MonotonicTime now) {
  auto it = topics_.find(topic);
  if (it == topics_.end()) return;
  it->second.reported = absl::OkStatus();  // it might have been created meanwhile
  if (std::exchange(it->second.stale, true)) return;
  // A wrong leader often means that an election is in progress. The pause gives it time, and
  // prevents many errors from causing many requests.
  not_before_ = std::max(not_before_, now + BackoffAfter(options_.backoff, 1, random_) / 4);
}

void MetadataCore::AwaitLeader(const std::string& topic, PartitionIndex partition,
                               MonotonicTime now) {
  Refresh(topic, now);
  auto it = topics_.find(topic);
  const auto index = static_cast<size_t>(partition.value());
  if (it == topics_.end() || !it->second.known) return;
  const std::vector<PartitionInfo>& partitions = it->second.info.partitions;
  if (index >= partitions.size()) return;
  const auto [awaited, added] = it->second.awaited.try_emplace(partition);
  awaited->second = {partitions[index].leader_epoch, now + kLeaderAwaitedMax};
  if (!added) return;
  stale_rounds_ = 0;
  if (in_flight_ == kNoCorrelation && failures_ == 0) {
    not_before_ = std::min(not_before_, now + BackoffAfter(options_.backoff, 1, random_));
  }
}

void MetadataCore::AskOtherThan(BrokerId silent, const std::string& topic, MonotonicTime now) {
  Refresh(topic, now);
  silent_.insert(silent);
  if (in_flight_ != kNoCorrelation && addresses_.size() > 1 && asked_at_ == AddressOf(silent)) {
    in_flight_ = kNoCorrelation;  // that answer is unlikely to come
  }
}

const PartitionInfo* MetadataCore::FindLed(const std::string& topic,
                                           PartitionIndex partition) const {
  const TopicInfo* info = Find(topic);
  const auto index = static_cast<size_t>(partition.value());
  if (info == nullptr || index >= info->partitions.size()) return nullptr;
  return info->partitions[index].leader == kNoBroker ? nullptr : &info->partitions[index];
}

bool MetadataCore::IsLedByOther(const std::string& topic, PartitionIndex partition,
                                BrokerId broker) const {
  const PartitionInfo* known = FindLed(topic, partition);
  return known != nullptr && known->leader != broker;
}

bool MetadataCore::IsLedAfter(const std::string& topic, PartitionIndex partition,
                              LeaderEpoch epoch) const {
  const PartitionInfo* known = FindLed(topic, partition);
  return known != nullptr && known->leader_epoch > epoch;
}

bool MetadataCore::AwaitsLeader(Topic* topic, MonotonicTime now) {
  std::erase_if(topic->awaited, [&](const auto& item) {
    const auto index = static_cast<size_t>(item.first.value());
    return item.second.until <= now || index >= topic->info.partitions.size() ||
           topic->info.partitions[index].leader_epoch > item.second.after;
  });
  return !topic->awaited.empty();
}

bool MetadataCore::Redirect(const std::string& topic, TopicPartitionId partition, BrokerId asked,
                            const absl::Status& refusal) {
  auto it = topics_.find(topic);
  if (ReasonOf(refusal) != Reason::kNotLeader || it == topics_.end() || !it->second.known ||
      it->second.info.id != partition.topic) {
    return false;
  }
  std::vector<PartitionInfo>& partitions = it->second.info.partitions;
  const auto index = static_cast<size_t>(partition.partition.value());
  if (index >= partitions.size()) return false;
  PartitionInfo& known = partitions[index];
  std::optional<LeaderHint> hint = LeaderHintOf(refusal);
  if (hint.has_value() && hint->leader_epoch > known.leader_epoch) {
    known = {hint->leader, hint->leader_epoch};
    if (!hint->address.empty()) addresses_.try_emplace(hint->leader, hint->address);
    ++version_;
  }
  return known.leader != asked && addresses_.contains(known.leader);
}

bool MetadataCore::AnyStale() const {
  return std::any_of(topics_.begin(), topics_.end(),
                     [](const auto& item) { return item.second.stale; });
}

MonotonicTime MetadataCore::next_wake() const {
  return std::min({NextRequestWake(), NextWatchWake(), NextProbeWake()});
}

MonotonicTime MetadataCore::NextRequestWake() const {
  if (in_flight_ != kNoCorrelation) return deadline_;
  if (topics_.empty()) return kNever;
  if (AnyStale()) return not_before_;
  const MonotonicTime check =
      watch_.is_open() ? std::max(refreshed_at_, watch_.since) + kWatchCheckInterval : kNever;
  const MonotonicTime outdated = std::min(refreshed_at_ + options_.age_max, check);
  const MonotonicTime watch = watch_.at.has_value() ? kNever : watch_.not_before;
  return std::max(not_before_, std::min(outdated, watch));
}

std::optional<SendMetadata> MetadataCore::TakeRequest(MonotonicTime now) {
  if (in_flight_ != kNoCorrelation && now >= deadline_) {
    Fail(absl::DeadlineExceededError(absl::StrCat("no answer from ", asked_at_, " in time")), now);
  }
  // An urgent request doesn't wait for the answer to a less urgent one, which might have gone to a
  // failed broker.
  if (is_check_ && AnyStale()) in_flight_ = kNoCorrelation;
  if (in_flight_ != kNoCorrelation || topics_.empty() || now < NextRequestWake()) {
    return TakeProbe(now);
  }
  // A watch begins with a request for all wanted topics.
  const bool begins_watch = !watch_.at.has_value() && now >= watch_.not_before;
  const bool only_stale = AnyStale() && !begins_watch;
  SendMetadata send;
  for (const auto& [name, topic] : topics_) {
    if (topic.stale || !only_stale) send.request.topics.push_back(name);
  }
  last_correlation_ = CorrelationId(last_correlation_.value() + 1);
  in_flight_ = send.correlation = last_correlation_;
  asked_ = send.request.topics;
  asked_for_all_ = !only_stale;
  // The watched broker normally has the latest changes, unless it's cut off from the others. So
  // another broker is asked from time to time, and when its answers haven't helped for long.
  const bool asks_watched =
      watch_.is_open() && failures_ == 0 && only_stale && stale_rounds_ < kRoundsAtWatched;
  if (watch_.is_open() && !asks_watched) ++next_address_;
  is_check_ = watch_.is_open() && !only_stale;
  send.address = TakeAddressBesideSilent();
  if (send.address.empty()) send.address = asks_watched ? watch_.address : AnyAddress();
  asked_at_ = send.address;
  send.timeout = options_.request_timeout;
  deadline_ = now + options_.request_timeout;
  quiet_since_ = now;
  return send;
}

// Bootstrap addresses aren't used, because each of them can be another name of a silent broker.
std::string MetadataCore::TakeAddressBesideSilent() {
  if (silent_.empty()) return {};
  std::vector<const std::string*> others;
  for (const auto& [broker, address] : addresses_) {
    if (!silent_.contains(broker)) others.push_back(&address);
  }
  silent_.clear();
  return others.empty() ? std::string() : *others[next_beside_silent_++ % others.size()];
}

void MetadataCore::OnAnswer(CorrelationId correlation, absl::StatusOr<MetadataAnswer> answer,
                            MonotonicTime now) {
  if (correlation == probe_.correlation && answer.ok() && answer->cluster_id == cluster_id_) {
    AcceptBrokers(*answer, probe_.address, now);
  }
  if (correlation != in_flight_) return;
  if (answer.ok() && !cluster_id_.empty() && answer->cluster_id != cluster_id_ &&
      std::count(options_.bootstrap.begin(), options_.bootstrap.end(), asked_at_) == 0) {
    answer = MakeError(Reason::kLeaderUnknown, absl::StrCat("The advertised address ", asked_at_,
                                                            " leads to another cluster."));
  }
  if (!answer.ok()) {
    Fail(answer.status(), now);
    return;
  }
  in_flight_ = kNoCorrelation;
  failures_ = 0;
  last_error_ = access_error_ = absl::OkStatus();
  quiet_since_ = refreshed_at_ = not_before_ = now;
  Accept(*answer, now);
  if (!watch_.is_open() && asked_for_all_ && !watch_.at.has_value()) {
    watch_.at = answer->revision;
    watch_.address = asked_at_;
    for (auto& [name, topic] : topics_) {
      if (!topic.known) topic.revision = std::max(topic.revision, answer->revision);
    }
  }
}

void MetadataCore::Fail(const absl::Status& status, MonotonicTime now) {
  in_flight_ = kNoCorrelation;
  last_error_ = status;
  ++next_address_;
  // Tries all addresses once without waiting, then waits. So an unreachable first address costs no
  // time.
  const size_t round = options_.bootstrap.size() + addresses_.size();
  ++failures_;
  const bool wait = round <= 1 || static_cast<size_t>(failures_) % round == 0;
  const int rounds = static_cast<int>(static_cast<size_t>(failures_) / std::max<size_t>(round, 1));
  not_before_ = wait ? now + BackoffAfter(options_.backoff, std::max(rounds, 1), random_) : now;
  // All brokers have the same users, but each has its own certificate.
  if (IsAccessError(status)) access_error_ = status;
  const bool locked_out =
      !access_error_.ok() && (wait || ReasonOf(access_error_) != Reason::kTlsFailed);
  for (const std::string& name : asked_) {
    const auto it = topics_.find(name);
    if (it == topics_.end()) continue;
    it->second.stale = true;
    if (locked_out) Report(&it->second, access_error_);
  }
  if (!locked_out) return;
  last_error_ = std::exchange(access_error_, absl::OkStatus());
  refreshed_at_ = now;
  watch_.not_before = now + kWatchRefusedPause;
}

void MetadataCore::Report(Topic* topic, const absl::Status& status) {
  topic->known = false;
  topic->reported = status;
  topic->stale = false;  // requested again by age or by Refresh
  topic->absent_since.reset();
  ++version_;
}

void MetadataCore::Accept(const MetadataAnswer& answer, MonotonicTime now) {
  if (answer.cluster_id != cluster_id_) {
    // The first answer, or one from another cluster behind the same address, whose revisions start
    // over.
    cluster_id_ = answer.cluster_id;
    brokers_revision_ = MetadataRevision(-1);
    for (auto& [name, topic] : topics_) topic.revision = MetadataRevision(-1);
    watch_ = Watch();
  }
  AcceptBrokers(answer, asked_at_, now);
  std::map<std::string_view, const TopicInfo*> found;
  for (const TopicInfo& topic : answer.topics) found[topic.name] = &topic;
  bool any_absent = false;
  for (const std::string& name : asked_) {
    auto it = topics_.find(name);
    if (it == topics_.end()) continue;
    auto at = found.find(name);
    AcceptTopic(name, &it->second, at == found.end() ? nullptr : at->second, answer, now);
    any_absent |= it->second.stale;
  }
  stale_rounds_ = any_absent ? stale_rounds_ + 1 : 0;
  if (any_absent) {
    not_before_ =
        now + BackoffAfter(options_.backoff, 1 + stale_rounds_ / kRoundsPerDoubling, random_);
  }
}

void MetadataCore::AcceptBrokers(const MetadataAnswer& answer, const std::string& address,
                                 MonotonicTime now) {
  if (answer.revision < brokers_revision_) return;
  brokers_revision_ = answer.revision;
  std::map<BrokerId, std::string> addresses;
  std::set<BrokerId> fenced;
  for (const BrokerInfo& broker : answer.brokers) {
    addresses[broker.id] = broker.address;
    if (broker.fenced) fenced.insert(broker.id);
  }
  const bool any_new = !std::includes(fenced_.begin(), fenced_.end(), fenced.begin(), fenced.end());
  if (addresses != addresses_) ++version_;
  addresses_ = std::move(addresses);
  fenced_ = std::move(fenced);

  if (!watch_.is_open() || answer.revision <= *watch_.at) return;
  const MonotonicTime due = now + (any_new ? kWatchLagMaxAtFencing : kWatchLagMax);
  if (!watch_.missed.has_value() || due < watch_.missed->due) {
    watch_.missed = {answer.revision, due, address};
  }
}

void MetadataCore::AcceptTopic(const std::string& name, Topic* topic, const TopicInfo* found,
                               const MetadataAnswer& answer, MonotonicTime now) {
  if (answer.revision < topic->revision) {
    ++next_address_;  // this broker's metadata is outdated: ask another one next
    return;           // stays stale
  }
  if (found != nullptr) {
    Take(topic, *found, answer.revision, now);
    return;
  }
  if (!topic->absent_since.has_value()) topic->absent_since = now;
  topic->stale = true;
  ++next_address_;  // another broker might know it
  if (now - *topic->absent_since < options_.unknown_topic_wait) return;
  // Brokers leave out the topics that the client isn't allowed to describe.
  Report(topic,
         MakeError(
             Reason::kUnknownTopic,
             absl::StrCat("There is no topic '", name,
                          "'. Create it first, or check the name and this client's permissions."),
             {{"topic", name}}));
}

void MetadataCore::Take(Topic* topic, TopicInfo info, MetadataRevision revision,
                        MonotonicTime now) {
  if (topic->known && topic->info.id == info.id && topic->revision.value() >= 0) {
    KeepNewerLeaders(topic->info, &info);
  }
  topic->known = true;
  topic->info = std::move(info);
  topic->revision = revision;
  topic->absent_since.reset();
  topic->reported = absl::OkStatus();
  const auto leaderless = [](const PartitionInfo& p) { return p.leader == kNoBroker; };
  topic->stale = AwaitsLeader(topic, now) || std::any_of(topic->info.partitions.begin(),
                                                         topic->info.partitions.end(), leaderless);
  ++version_;
}

void MetadataCore::KeepNewerLeaders(const TopicInfo& known, TopicInfo* found) {
  const size_t count = std::min(known.partitions.size(), found->partitions.size());
  for (size_t i = 0; i < count; ++i) {
    if (known.partitions[i].leader_epoch > found->partitions[i].leader_epoch) {
      found->partitions[i] = known.partitions[i];
    }
  }
}

const TopicInfo* MetadataCore::Find(const std::string& topic) const {
  auto it = topics_.find(topic);
  return it == topics_.end() || !it->second.known ? nullptr : &it->second.info;
}

absl::Status MetadataCore::TopicStatus(const std::string& topic) const {
  auto it = topics_.find(topic);
  return it == topics_.end() ? absl::OkStatus() : it->second.reported;
}

std::string MetadataCore::AddressOf(BrokerId broker) const {
  auto it = addresses_.find(broker);
  return it == addresses_.end() ? std::string() : it->second;
}

bool MetadataCore::IsFenced(const std::string& address) const {
  return std::any_of(fenced_.begin(), fenced_.end(),
                     [&](BrokerId id) { return AddressOf(id) == address; });
}

std::vector<std::string> MetadataCore::UnfencedAddresses() const {
  std::vector<std::string> unfenced;
  for (const auto& [broker, address] : addresses_) {
    if (!fenced_.contains(broker) && !address.empty()) unfenced.push_back(address);
  }
  return unfenced;
}

std::string MetadataCore::AnyAddress() const {
  // A bootstrap address can be another name of a fenced broker.
  if (!fenced_.empty() && failures_ == 0) {
    const std::vector<std::string> unfenced = UnfencedAddresses();
    if (!unfenced.empty()) return unfenced[next_address_ % unfenced.size()];
  }
  size_t at = next_address_ % (options_.bootstrap.size() + addresses_.size());
  if (at < options_.bootstrap.size()) return options_.bootstrap[at];
  return std::next(addresses_.begin(), static_cast<ptrdiff_t>(at - options_.bootstrap.size()))
      ->second;
}

}  // namespace catamaran::client::core
