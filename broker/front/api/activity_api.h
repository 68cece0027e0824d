// ActivityService without gRPC: sizes, rates and lag of all brokers, measured once for all callers.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/mutex.h"
#include "broker/front/api/api_context.h"
#include "catamaran/v1/activity_service.pb.h"

namespace catamaran::broker {

class Groups;
struct ClusterActivity;  // cluster_activity.h

// Thread-safe. `context` and `groups` must outlive it and the calls.
class ActivityApi {
 public:
  struct Lag {
    int64_t records = -1;
    int64_t ms = -1;
  };
  // By group, of those that this broker coordinates. Thread-safe and quick.
  using Lags = std::function<std::map<std::string, Lag>()>;

  ActivityApi(const ApiContext* context, Groups* groups, Lags lags)
      : context_(context), groups_(groups), lags_(std::move(lags)) {}

  // A broker gets what only this broker knows: its counters, replicas and groups.
  void GetActivity(const CallContext& call, v1::GetActivityRequest request,
                   Reply<v1::GetActivityResponse> reply);

 private:
  using Measurement = std::shared_ptr<const ClusterActivity>;
  using Waiter = absl::AnyInvocable<void(Measurement)>;

  void ReportOwn(Reply<v1::GetActivityResponse> reply);
  void WithMeasurement(Waiter waiter);
  void Measure();
  void OnReports(std::vector<v1::GetActivityResponse> reports);

  const ApiContext* const context_;
  Groups* const groups_;
  const Lags lags_;
  Mutex mu_;
  Measurement last_ ABSL_GUARDED_BY(mu_);
  Measurement base_ ABSL_GUARDED_BY(mu_);             // of the rates in last_
  std::vector<Waiter> waiting_ ABSL_GUARDED_BY(mu_);  // not empty: a measurement is running
};

}  // namespace catamaran::broker
