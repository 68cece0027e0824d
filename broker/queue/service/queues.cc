#include "broker/queue/service/queues.h"

#include <map>
#include <utility>

#include "base/error.h"
#include "base/join.h"
#include "base/text.h"
#include "broker/queue/service/manager.h"
#include "broker/queue/service/settlements.h"
#include "broker/service/access.h"

namespace catamaran::broker {
namespace {

constexpr size_t kInspectionsPerCallMax = 1'000;

// Asks once for the partitions of a topic that follow each other.
class ReadRights {
 public:
  ReadRights(const ServiceContext& context, const Caller& caller)
      : context_(context), caller_(caller) {}

  const absl::Status& Of(TopicId topic) {
    if (std::exchange(topic_, topic) != topic) {
      status_ = FindTopic(context_, caller_, Operation::kRead, topic).status();
    }
    return status_;
  }

 private:
  const ServiceContext& context_;
  const Caller& caller_;
  std::optional<TopicId> topic_;
  absl::Status status_;
};

}  // namespace

absl::Status Queues::Authorize(const Caller& caller, const std::string& queue) const {
  return context_->authorizer->Authorize(caller, Operation::kRead, GroupNamed(queue));
}

Holder Queues::NewHolder() { return manager_->NewHolder(); }

void Queues::CheckInvariants() const { manager_->CheckInvariants(); }

void Queues::Acquire(const CallContext& call, BrokerId leader, AcquireRequest request,
                     Reply<AcquireAnswer> reply) {
  if (absl::Status allowed = Authorize(call.caller, request.queue); !allowed.ok()) {
    return reply(allowed);
  }
  std::vector<AcquiredPartition> refused;
  ReadRights rights(*context_, call.caller);
  std::erase_if(request.partitions, [&](const TopicPartitionId& id) {
    if (rights.Of(id.topic).ok()) return false;
    refused.push_back({.partition = id, .status = rights.Of(id.topic)});
    return true;
  });
  if (!refused.empty()) request.wait = request.patience = Duration(0);
  request.bytes_max = std::min(request.bytes_max,
                               static_cast<int64_t>(context_->limits.request_bytes_max * 15 / 16));
  Reply<AcquireAnswer> checked =
      [this, caller = call.caller, queue = request.queue, holder = request.holder,
       errors = std::move(refused),
       done = std::move(reply)](absl::StatusOr<AcquireAnswer> answer) mutable {
        if (!answer.ok()) return done(answer.status());
        // The caller can have lost a right while it waited.
        ReadRights still(*context_, caller);
        Settlements withheld;
        for (AcquiredPartition& part : answer->partitions) {
          if (!part.status.ok()) continue;
          absl::Status allowed = Authorize(caller, queue);
          allowed.Update(still.Of(part.partition.topic));
          if (allowed.ok()) continue;
          for (const AcquiredRange& range : part.ranges) {
            withheld.push_back(
                SettledRange{part.partition, range.first, range.end, holder, Verdict::kReturn});
          }
          part = {.partition = part.partition, .status = allowed};
        }
        if (!withheld.empty()) {
          SettleAtLeaders(context_, BrokerItself(), queue, std::move(withheld), Outcomes::kIgnored,
                          [](const auto&) {});
        }
        for (AcquiredPartition& error : errors) answer->partitions.push_back(std::move(error));
        done(std::move(answer));
      };
  manager_->Acquire(leader, std::move(request), call.cancellation, std::move(checked));
}

void Queues::Settle(const CallContext& call, BrokerId leader, SettleRequest request,
                    Reply<std::vector<absl::Status>> reply) {
  if (absl::Status allowed = Authorize(call.caller, request.queue); !allowed.ok()) {
    return reply(allowed);
  }
  std::vector<absl::Status> outcomes;
  ReadRights rights(*context_, call.caller);
  for (const SettledRange& range : request.ranges) {
    outcomes.push_back(rights.Of(range.partition.topic));
  }
  std::erase_if(request.ranges,
                [&](const SettledRange& range) { return !rights.Of(range.partition.topic).ok(); });
  // Rights can change between the two looks.
  if (std::count(outcomes.begin(), outcomes.end(), absl::OkStatus()) !=
      std::ssize(request.ranges)) {
    return reply(MakeError(Reason::kLeaderUnknown, "The topics have just changed. Retry."));
  }
  manager_->Settle(leader, std::move(request),
                   [all = std::move(outcomes), done = std::move(reply)](
                       const absl::StatusOr<std::vector<absl::Status>>& settled) mutable {
                     if (!settled.ok()) return done(settled.status());
                     auto next = settled->begin();
                     for (absl::Status& outcome : all) {
                       if (outcome.ok()) outcome = *next++;
                     }
                     done(std::move(all));
                   });
}

void Queues::Leave(std::string queue, Holder holder, Verdict verdict) {
  manager_->Leave(std::move(queue), holder, verdict);
}

WorkerList& Queues::workers() { return manager_->workers(); }

void Queues::ListWorkers(const WorkersQuestion& question,
                         absl::AnyInvocable<void(std::vector<QueueWorkers>)> reply) {
  using Answer = std::vector<QueueWorkers>;
  std::vector<BrokerId> brokers = context_->router.OtherBrokers(*context_->metadata->image());
  brokers.push_back(context_->self);
  const auto join =
      Join<Answer>::Of(brokers.size(), Answer(question.queues.size()), std::move(reply));
  for (const BrokerId broker : brokers) {
    manager_->ListWorkers(broker, question, [join](absl::StatusOr<Answer> answer) {
      join->Add([&](Answer& all) {
        if (!answer.ok()) all.clear();
        for (size_t i = 0; i < all.size(); ++i) AddWorkers(std::move((*answer)[i]), &all[i]);
      });
    });
  }
}

void Queues::Inspect(std::vector<QueueInspection> inspections,
                     absl::AnyInvocable<void(QueueReports)> reply) {
  struct Call {
    BrokerId leader = kNoBroker;
    std::vector<QueueInspection> inspections = {};
    std::vector<size_t> indexes = {};
  };
  std::vector<Call> calls;
  std::map<BrokerId, size_t> latest;
  const metadata::ImageRef image = context_->metadata->image();
  for (size_t i = 0; i < inspections.size(); ++i) {
    const metadata::PartitionState* const state = image->FindPartition(inspections[i].partition);
    const BrokerId leader = state == nullptr ? kNoBroker : state->leader;
    if (!latest.contains(leader) ||
        calls[latest[leader]].indexes.size() >= kInspectionsPerCallMax) {
      latest[leader] = calls.size();
      calls.push_back({leader});
    }
    Call& call = calls[latest[leader]];
    call.inspections.push_back(std::move(inspections[i]));
    call.indexes.push_back(i);
  }
  const auto join =
      Join<QueueReports>::Of(calls.size(), QueueReports(inspections.size()), std::move(reply));
  for (Call& call : calls) {
    manager_->Inspect(
        call.leader, std::move(call.inspections),
        [join, indexes = std::move(call.indexes)](absl::StatusOr<QueueReports> reports) {
          join->Add([&](QueueReports& all) {
            for (size_t i = 0; i < indexes.size(); ++i) {
              all[indexes[i]] = reports.ok() ? std::move((*reports)[i]) : reports.status();
            }
          });
        });
  }
}

}  // namespace catamaran::broker
