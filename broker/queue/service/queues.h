// The records of queues: locks and settles them at the leaders of their partitions.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "broker/queue/commands.h"
#include "broker/service/service_context.h"

namespace catamaran::broker {

class QueueManager;
class WorkerList;

// Thread-safe. `context` must outlive it and the calls. Each method replies once, on any thread.
// Workers need the right to read the group with the queue's name, and each topic.
class Queues {
 public:
  Queues(const ServiceContext* context, std::shared_ptr<QueueManager> manager)
      : context_(context), manager_(std::move(manager)) {}

  // The first check of Acquire and Settle. Returns a denial.
  absl::Status Authorize(const Caller& caller, const std::string& queue) const;
  Holder NewHolder();

  // Locks records at `leader`, which can be another broker only for Form::kRecords. A cancelled
  // call is answered soon. Records that were locked meanwhile are in that answer, and the caller
  // returns them.
  void Acquire(const CallContext& call, BrokerId leader, AcquireRequest request,
               Reply<AcquireAnswer> reply);
  // Settles records at `leader`, which can be another broker only if the request is repeatable.
  // Ranges take effect in their order, and so do requests to this broker from one thread.
  void Settle(const CallContext& call, BrokerId leader, SettleRequest request,
              Reply<std::vector<absl::Status>> reply);
  // Releases or returns all records that the holder has locked on this broker.
  void Leave(std::string queue, Holder holder, Verdict verdict);

  // Asks each partition's leader, with one call for up to 1,000 partitions. Checks no rights.
  void Inspect(std::vector<QueueInspection> inspections,
               absl::AnyInvocable<void(QueueReports)> reply);

  WorkerList& workers();  // of this broker
  // Asks all brokers. Checks no rights. The answer is empty if one of them can't tell.
  void ListWorkers(const WorkersQuestion& question,
                   absl::AnyInvocable<void(std::vector<QueueWorkers>)> reply);

  void CheckInvariants() const;  // only while no shard runs

 private:
  const ServiceContext* const context_;
  const std::shared_ptr<QueueManager> manager_;
};

}  // namespace catamaran::broker
