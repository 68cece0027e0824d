// The mirrors on one broker: the feeds of the partitions that it leads, and on the controller their
// controllers. Fronts use admin.h, which checks rights.
#pragma once

#include "base/lifeline.h"
#include "broker/mirror/rules/acls.h"
#include "broker/mirror/service/calls.h"
#include "broker/mirror/service/mirror_health.h"
#include "broker/service/service_context.h"

namespace catamaran::broker {

class GroupCoordinators;

namespace mirror {

class MirrorChange;
class MirrorInspection;
class Restores;

// As in mirror_service.proto.
struct PromotionRequest {
  std::set<std::string> topics;  // empty: all
  bool is_forced = false;
  bool writers_stopped = false;
  bool is_dry_run = false;
  bool keeps_own = false;
  auto operator<=>(const PromotionRequest&) const = default;
};
struct PromotionResult {
  bool is_finished = false;
  std::vector<std::string> obstacles;
  std::vector<std::string> notes;
};
struct VerifyRequest {
  std::optional<TopicPartitionId> partition;  // nullopt: all but the records
  int64_t attempt = 0;
  auto operator<=>(const VerifyRequest&) const = default;
};
struct VerifyResult {
  bool is_finished = false;
  Remarks differences;
  Remarks notes;
  int64_t records = 0;
  int32_t groups = 0;
  bool is_partial = false;
  bool is_unreadable = false;
};

}  // namespace mirror

// Runs this broker's share of all mirrors. It follows the metadata, and keeps for each mirror the
// feeds of the partitions that this broker leads, and a MirrorController. It passes calls to them,
// gathers their reports, and updates the gauges and the findings of health each second.
//
// The node owns it by a shared_ptr, which posted tasks hold, too. Its methods are thread-safe: they
// post to one executor, where all its parts run. Replies come on any thread. The constructor's
// arguments must outlive it until Stop() has ended, which answers all waiting callers.
//
// Invariant: `running_` has the mirrors of the last image, and nothing after Stop(). A mirror that
// was created again for another cluster gets new parts.
class Mirrors : public std::enable_shared_from_this<Mirrors> {
 public:
  // It runs on the executor of the context's sources, or without any on `executor`.
  Mirrors(const ServiceContext* context, GroupCoordinators* groups, Executor* executor,
          std::function<void(const std::string&)> warn);
  ~Mirrors();

  void Start();
  void Stop(Task done);

  // The reports of all brokers that answer in time, as one. The restores have the empty name.
  void Gather(const std::string& name, absl::AnyInvocable<void(mirror::MirrorReport)> done);
  void Report(std::string name, Reply<mirror::MirrorReport> reply);
  void ReturnRecords(BrokerId leader, mirror::PartitionOrder order,
                     Reply<mirror::PartitionOutcome> reply);
  void CopyOffsets(BrokerId coordinator, OffsetCopies copies, Reply<CopiedGroups> reply);
  void AddFindings(StorageTrouble* trouble) const;
  void CheckInvariants() const;  // only on the executor, or in a simulation
  mirror::Restores& restores() { return *restores_; }

 private:
  friend mirror::MirrorChange;
  friend mirror::MirrorInspection;
  struct Running;
  struct Pending;
  struct Preview;

  // On the controller.
  void Promote(std::string name, mirror::PromotionRequest request,
               Reply<mirror::PromotionResult> reply);
  void Return(std::string name, mirror::ReturnRequest request, Reply<mirror::ReturnResult> reply);
  // On the partition's leader, or else on the controller.
  void Verify(std::string name, mirror::VerifyRequest request, Reply<mirror::VerifyResult> reply);
  // Its commands add all ACLs that `planned` would have. What can't be read is a problem.
  void PreviewAcls(metadata::Mirror planned, Reply<mirror::AclPlan> reply);

  void OnImage(const metadata::MetadataImage& image, const metadata::MetadataDelta& delta);
  void Watch();
  void OnRestores(std::vector<mirror::RestoreStatus> restores);
  void AddOffsets(mirror::MirrorReport report, Reply<mirror::MirrorReport> reply);

  const ServiceContext& context_;
  GroupCoordinators* const groups_;
  Executor* const executor_;
  const std::function<void(const std::string&)> warn_;
  mutable Mutex mu_;
  mirror::MirrorHealth health_ ABSL_GUARDED_BY(mu_);
  // On the executor.
  Lifeline life_;
  const std::unique_ptr<mirror::Restores> restores_;  // thread-safe
  std::vector<mirror::RestoreStatus> restored_;
  std::map<std::string, std::unique_ptr<Running>> running_;
  std::vector<std::shared_ptr<Pending>> reports_;
  std::vector<std::unique_ptr<Preview>> previews_;
  bool is_watching_ = false;
  bool is_stopped_ = false;
};

}  // namespace catamaran::broker
