#include "broker/front/api/activity/activity_api.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "base/error.h"
#include "base/join.h"
#include "broker/front/api/activity/cluster_activity.h"
#include "broker/front/api/group/group_convert.h"
#include "broker/service/access.h"
#include "broker/service/admin/partitions.h"
#include "broker/service/groups.h"
#include "broker/service/rights.h"

namespace catamaran::broker {
namespace {

constexpr Duration kActivityPatience = std::chrono::milliseconds(1'500);
constexpr Duration kActivityInterval = std::chrono::seconds(1);
// A measurement is used at least so long for each of its entries, so that it takes a small part of
// one core in a cluster of any size.
constexpr Duration kUseOfActivityEntry = std::chrono::microseconds(50);

// A change of the metadata, such as a new topic, shows without the usual interval.
bool IsFresh(const ClusterActivity& activity, MetadataRevision revision, MonotonicTime now) {
  const Duration at_least = activity.revision == revision ? kActivityInterval : Duration(0);
  return now - activity.at < std::max(at_least, activity.entries * kUseOfActivityEntry);
}

}  // namespace

// A broker gets what only this broker knows: its counters, replicas and groups.
void ActivityApi::GetActivity(const CallContext& call, v1::GetActivityRequest request,
                              Reply<v1::GetActivityResponse> reply) {
  if (call.caller.is_broker) return ReportOwn(std::move(reply));
  absl::Status allowed = CheckAdmitted(*context_->authorizer, call.caller);
  allowed.Update(CheckActivityRequest(request));
  if (!allowed.ok()) return reply(allowed);
  WithMeasurement([this, caller = call.caller, request = std::move(request),
                   reply = std::move(reply)](const Measurement& activity) mutable {
    reply(ActivityFor(*activity, *context_->authorizer, caller, request));
  });
}

void ActivityApi::ReportOwn(Reply<v1::GetActivityResponse> reply) {
  using Report = v1::GetActivityResponse;
  Report report;
  v1::BrokerActivity* const own = report.add_brokers();
  own->set_broker_id(context_->self.value());
  own->set_size_bytes(context_->counters->Get(Gauge::kLogBytes));
  own->set_free_bytes(static_cast<int64_t>(context_->replicas->free_space().free_bytes));
  own->set_produced_bytes(context_->counters->Get(Counter::kProduceBytes));
  own->set_fetched_bytes(context_->counters->Get(Counter::kFetchBytes));
  const auto join = Join<Report>::Of(2, std::move(report), std::move(reply));

  MeasureReplicas(*context_, BrokerItself(), [this, join](absl::StatusOr<ReplicaSizes> replicas) {
    join->Add([&](Report& whole) {
      for (const ReplicaSize& replica : std::move(replicas).value_or(ReplicaSizes())) {
        v1::ReplicaActivity* const out = whole.add_replicas();
        out->set_topic(replica.topic);
        out->set_partition(replica.partition.value());
        out->set_broker_id(context_->self.value());
        out->set_size_bytes(replica.bytes);
        out->set_log_start_offset(replica.view.log_start.value());
        out->set_high_watermark(replica.view.high_watermark.value());
        out->set_log_end_offset(replica.view.log_end.value());
      }
    });
  });
  const auto add_groups = [this, join](const GroupListing& listing) {
    std::map<std::string, Lag> lags = lags_();
    join->Add([&](Report& whole) {
      for (const GroupSummary& group : listing.groups) {
        v1::GroupActivity* const out = whole.add_groups();
        out->set_group(group.name);
        out->set_state(ToProto(group.phase));
        out->set_member_count(group.member_count);
        out->set_lag_records(lags[group.name].records);
        out->set_lag_ms(lags[group.name].ms);
      }
    });
  };
  context_->groups->List({.caller = BrokerItself()}, "", std::numeric_limits<size_t>::max(),
                         add_groups);
}

// Calls `waiter` on the pool.
void ActivityApi::WithMeasurement(Waiter waiter) {
  const MetadataRevision revision = context_->metadata->image()->revision();
  Measurement fresh;
  {
    MutexLock lock(&mu_);
    if (last_ != nullptr && IsFresh(*last_, revision, context_->clock->Now())) {
      fresh = last_;
    } else {
      waiting_.push_back(std::exchange(waiter, nullptr));
      if (waiting_.size() > 1) return;
    }
  }
  if (fresh == nullptr) return Measure();
  context_->RunOnPool([fresh, waiter = std::move(waiter)]() mutable { waiter(fresh); });
}

void ActivityApi::Measure() {
  using Report = v1::GetActivityResponse;
  const Router& router = context_->router;
  std::vector<BrokerId> brokers = router.OtherBrokers(*context_->metadata->image());
  brokers.push_back(context_->self);
  router.Gather<Report>(
      brokers, Method::kGetActivity, BrokerItself(), v1::GetActivityRequest(),
      router.Now() + kActivityPatience,
      [this](BrokerId, Reply<Report> add) { ReportOwn(std::move(add)); },
      [this](std::vector<absl::StatusOr<Report>> answers) {
        std::vector<Report> all;
        for (absl::StatusOr<Report>& answer : answers) {
          if (answer.ok() && answer->brokers_size() == 1) all.push_back(*std::move(answer));
        }
        context_->RunOnPool([this, all = std::move(all)]() mutable { OnReports(std::move(all)); });
      });
}

void ActivityApi::OnReports(std::vector<v1::GetActivityResponse> reports) {
  const metadata::ImageRef image = context_->metadata->image();
  const auto activity = std::make_shared<ClusterActivity>(
      MergeReports(std::move(reports), *image, TopicsFor(*context_, *image, BrokerItself())));
  activity->at = context_->clock->Now();
  activity->time = context_->clock->WallNow();
  Measurement base;
  {
    MutexLock lock(&mu_);
    if (last_ != nullptr && activity->at - last_->at >= kActivityInterval / 2) base_ = last_;
    base = base_;
  }
  if (base != nullptr) AddRates(*base, activity.get());
  std::vector<Waiter> waiting;
  {
    MutexLock lock(&mu_);
    last_ = activity;
    waiting.swap(waiting_);
  }
  for (Waiter& waiter : waiting) waiter(activity);
}

}  // namespace catamaran::broker
