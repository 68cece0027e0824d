#include "metadata/service/metadata_service.h"

#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "base/text.h"
#include "metadata/service/service_core.h"

namespace catamaran::metadata {

MetadataService::MetadataService(Random random, MetadataServiceOptions options)
    : core_(std::make_shared<Impl>(random, std::move(options))) {
  core_->MakeNode();
}
MetadataService::~MetadataService() { core_->DestroyNode(); }

void MetadataService::Start(absl::AnyInvocable<void(absl::Status)> caught_up) {
  core_->executor()->Post([core = core_, caught_up = std::move(caught_up)]() mutable {
    core->Start(std::move(caught_up));
  });
}

Imbalance MetadataService::imbalance() const {
  MutexLock lock(&core_->mu);
  return core_->imbalance;
}

ImageRef MetadataService::image() const { return core_->image.Get(); }

void MetadataService::Submit(Command command, CommandOptions options, Reply reply) {
  size_t before = core_->pending_count.fetch_add(1, std::memory_order_relaxed);
  absl::Status refusal;
  if (core_->stopping.load(std::memory_order_acquire)) {
    refusal = ShuttingDown();
  } else if (before >= core_->options().pending_commands_max) {
    refusal = MakeError(Reason::kOverloaded,
                        Cat(before,
                            " metadata changes are already waiting, which is the limit. The change "
                            "was rejected. Retry after a short pause."),
                        {{"max", Cat(core_->options().pending_commands_max)}});
  }
  PendingCommand pending;
  pending.command = std::move(command);
  pending.options = std::move(options);
  pending.reply = std::move(reply);
  core_->executor()->Post([core = core_, pending = std::move(pending), refusal]() mutable {
    if (refusal.ok()) {
      core->Submit(std::move(pending));
    } else {
      core->ReplyTo(pending, refusal);
    }
  });
}

void MetadataService::AllocateProducerIds(
    BrokerId broker, absl::AnyInvocable<void(absl::StatusOr<ProducerIdBlock>)> reply) {
  Submit(AllocateProducerIdsCommand{broker}, {},
         [reply = std::move(reply)](absl::StatusOr<Answer> answer) mutable {
           if (!answer.ok()) return reply(answer.status());
           reply(std::get<ProducerIdBlock>(*answer));
         });
}

void MetadataService::Refresh(Refreshed done) {
  core_->executor()->Post(
      [core = core_, done = std::move(done)]() mutable { core->Refresh(std::move(done)); });
}

void MetadataService::BeginSession(BrokerId broker, int64_t epoch) {
  core_->executor()->Post([core = core_, broker, epoch] { core->BeginSession(broker, epoch); });
}

void MetadataService::EndSession() {
  core_->executor()->Post([core = core_] { core->EndSession(); });
}

void MetadataService::Subscribe(Executor* executor, DeltaCallback callback) {
  auto shared = std::make_shared<DeltaCallback>(std::move(callback));
  core_->executor()->Post([core = core_, executor, shared] { core->Subscribe(executor, shared); });
}

WatchHub& MetadataService::watch_hub() { return core_->hub; }

void MetadataService::Stop(absl::AnyInvocable<void()> done) {
  core_->stopping.store(true, std::memory_order_release);
  core_->executor()->Post(
      [core = core_, done = std::move(done)]() mutable { core->Stop(std::move(done)); });
}

absl::Status MetadataService::health() const {
  MutexLock lock(&core_->mu);
  return core_->health;
}

size_t MetadataService::pending_commands() const {
  return core_->pending_count.load(std::memory_order_relaxed);
}

MetadataService::CommandCounts MetadataService::command_counts() const {
  return {core_->done_count.load(), core_->refused_count.load(), core_->failed_count.load()};
}

raft::Leadership MetadataService::leadership() const {
  MutexLock lock(&core_->mu);
  return core_->shown_leadership;
}

std::optional<MetadataRevision> MetadataService::state_differs() const {
  MutexLock lock(&core_->mu);
  return core_->differs_at;
}

raft::RaftNode* MetadataService::node() { return core_->node(); }
std::vector<BrokerId> MetadataService::GoneBrokers() { return core_->GoneBrokers(*image()); }
void MetadataService::DestroyNode() { core_->DestroyNode(); }

}  // namespace catamaran::metadata
