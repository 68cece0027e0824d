#include "broker/mirror/service/mirrors.h"

#include "broker/coordinator/group_coordinators.h"
#include "broker/mirror/controller/mirror_controller.h"
#include "broker/mirror/feed/feeds.h"
#include "broker/mirror/restore/restores.h"
#include "broker/mirror/return/partitions.h"
#include "broker/mirror/verify/records.h"

namespace catamaran::broker {
namespace {

using mirror::FeedReport;
using mirror::MirrorReport;

constexpr Duration kMirrorReportTime = std::chrono::seconds(2);
constexpr Duration kMirrorWatchInterval = std::chrono::seconds(1);

absl::Status CantPreview() {
  return MakeError(Reason::kOverloaded,
                   "This broker is stopping, or reads other ACLs. Retry after a short pause.");
}

void MergeReport(const MirrorReport& one, MirrorReport* all) {
  all->feeds.insert(all->feeds.end(), one.feeds.begin(), one.feeds.end());
  all->problems.insert(all->problems.end(), one.problems.begin(), one.problems.end());
  if (one.offsets_at <= all->offsets_at) return;
  all->offsets_at = one.offsets_at;
  all->groups = one.groups;
}

}  // namespace

// The parts of one mirror on this broker. Call AnswerCallers before it's destroyed.
struct Mirrors::Running {
  mirror::Feeds feeds;
  mirror::MirrorController controller;
  mirror::RecordsVerifications verifications{&feeds};
  mirror::PartitionReturns returns{&feeds};
  Duration troubled_for{0};  // how long its rounds have had problems

  void AnswerCallers() {
    controller.Resign();
    verifications.EndAll();
    returns.EndAll();
  }
};

// One call of PreviewAcls, with its own connections, since the mirror might not exist yet.
struct Mirrors::Preview {
  mirror::SourceClient client;
  Reply<mirror::AclPlan> reply;
  std::optional<mirror::Survey> survey;
};

// A report that waits for the offsets of its logs. It's answered once, at the latest by a timer.
struct Mirrors::Pending {
  MirrorReport report;
  Reply<MirrorReport> reply;
  size_t awaited = 0;
  void Finish() {
    if (reply != nullptr) std::exchange(reply, nullptr)(std::move(report));
  }
};

Mirrors::Mirrors(const ServiceContext* context, GroupCoordinators* groups, Executor* executor,
                 std::function<void(const std::string&)> warn)
    : context_(*context),
      groups_(groups),
      executor_(context->sources != nullptr ? context->sources->executor() : executor),
      warn_(std::move(warn)),
      life_(executor_, context->clock),
      restores_(std::make_unique<mirror::Restores>(
          context, life_.Bind(std::bind_front(&Mirrors::OnRestores, this)))) {}

Mirrors::~Mirrors() = default;

void Mirrors::Start() {
  context_.metadata->Subscribe(
      executor_, [weak = weak_from_this()](const metadata::ImageRef& image, const auto& delta) {
        const auto self = weak.lock();
        if (self != nullptr && !self->is_stopped_) self->OnImage(*image, *delta);
      });
}

void Mirrors::Stop(Task done) {
  executor_->Post([self = shared_from_this(), done = std::move(done)]() mutable {
    self->is_stopped_ = true;
    for (const auto& [name, one] : std::exchange(self->running_, {})) one->AnswerCallers();
    for (const auto& preview : std::exchange(self->previews_, {})) preview->reply(CantPreview());
    self->life_.Cut();
    for (const auto& report : std::exchange(self->reports_, {})) report->Finish();
    done();
  });
}

void Mirrors::OnImage(const metadata::MetadataImage& image, const metadata::MetadataDelta& delta) {
  restores_->OnImage(delta);
  std::erase_if(running_, [&](const auto& entry) {
    const auto now = image.mirrors().find(entry.first);
    if (now != image.mirrors().end() &&
        now->second.cluster_id == entry.second->feeds.mirror.cluster_id)
      return false;
    entry.second->AnswerCallers();
    return true;
  });
  for (const auto& [name, state] : image.mirrors()) {
    std::unique_ptr<Running>& one = running_[name];
    if (one == nullptr)
      one.reset(new Running{{&context_, life_, state, warn_}, {&context_, groups_, life_, state}});
    one->feeds.SetMirror(state);
    one->controller.SetMirror(state);
    for (const auto* topics : {&delta.topics_removed, &delta.topics_updated}) {
      for (const metadata::TopicRef& topic : *topics) {
        if (topic->mirror && topic->mirror->IsOf(state)) one->feeds.Refresh(topic->id);
      }
    }
  }
  if (!is_watching_ && !running_.empty()) Watch();
}

void Mirrors::OnRestores(std::vector<mirror::RestoreStatus> restores) {
  restored_ = std::move(restores);
  if (!is_watching_) Watch();
}

void Mirrors::Watch() {
  mirror::MirrorHealth health;
  for (const auto& [name, one] : running_) {
    for (const auto& [id, feed] : one->feeds.all())
      health.AddFeed(feed, one->feeds.mirror.is_paused);
    const std::vector<std::string> problems = one->controller.report().problems;
    one->troubled_for = problems.empty() ? Duration(0) : one->troubled_for + kMirrorWatchInterval;
    if (one->troubled_for > mirror::kMirrorPatience) health.AddProblem(name, problems.front());
  }
  for (const mirror::RestoreStatus& restore : restored_) health.AddRestore(restore);
  health.Publish(context_.counters);
  is_watching_ = !running_.empty();
  if (is_watching_) life_.After(kMirrorWatchInterval, [this] { Watch(); });
  MutexLock lock(&mu_);
  health_ = std::move(health);
}

void Mirrors::CheckInvariants() const {
  for (const auto& [name, one] : running_) {
    one->feeds.CheckInvariants();
    one->controller.CheckInvariants();
  }
}

void Mirrors::AddFindings(StorageTrouble* trouble) const {
  MutexLock lock(&mu_);
  health_.AddFindings(context_.self, trouble);
}

void Mirrors::Gather(const std::string& name, absl::AnyInvocable<void(MirrorReport)> done) {
  const std::vector<BrokerId> others = context_.router.OtherBrokers(*context_.metadata->image());
  const auto join = Join<MirrorReport>::Of(
      others.size() + 1, {}, [done = std::move(done)](MirrorReport all) mutable {
        std::sort(all.feeds.begin(), all.feeds.end(), [](const FeedReport& a, const FeedReport& b) {
          return std::tie(a.partition, a.leader_epoch) < std::tie(b.partition, b.leader_epoch);
        });
        done(std::move(all));
      });
  const auto add = [join](const absl::StatusOr<MirrorReport>& one) {
    join->Add([&](MirrorReport& all) {
      if (one.ok()) MergeReport(*one, &all);
    });
  };
  for (const BrokerId broker : others)
    mirror::kReportMirrorCall.Send(context_.router, broker, name, kMirrorReportTime, kAnyAnswer,
                                   add);
  Report(name, add);
}

void Mirrors::Report(std::string name, Reply<MirrorReport> reply) {
  executor_->Post(
      [self = shared_from_this(), name = std::move(name), reply = std::move(reply)]() mutable {
        const auto one = self->running_.find(name);
        MirrorReport report;
        if (name.empty()) {
          for (const auto& restore : self->restored_) report.feeds.push_back(restore.report);
        }
        if (one == self->running_.end()) return reply(std::move(report));
        report = one->second->controller.report();
        for (const auto& [id, feed] : one->second->feeds.all())
          report.feeds.push_back(feed.report());
        self->AddOffsets(std::move(report), std::move(reply));
      });
}

// A log that doesn't answer in time keeps its offsets unknown.
void Mirrors::AddOffsets(MirrorReport report, Reply<MirrorReport> reply) {
  const auto pending = std::make_shared<Pending>(Pending{std::move(report), std::move(reply)});
  std::erase_if(reports_, [](const auto& each) { return each->reply == nullptr; });
  reports_.push_back(pending);
  for (FeedReport& feed : pending->report.feeds) {
    const absl::StatusOr<CatalogTopicRef> topic = context_.catalog->FindById(feed.partition.topic);
    if (!topic.ok()) continue;
    ++pending->awaited;
    const auto answered = [pending, feed = &feed](const absl::StatusOr<OffsetAnswer>& answer) {
      if (answer.ok() && pending->reply != nullptr) {
        feed->start = answer->view.log_start;
        feed->stable = answer->view.last_stable;
        feed->end = answer->view.high_watermark;
      }
      if (--pending->awaited == 0) pending->Finish();
    };
    context_.replicas->ListOffset(
        **topic, feed.partition.partition,
        {.wants_end = true, .expected_epoch = feed.leader_epoch, .reply = life_.Bind(answered)});
  }
  life_.After(pending->awaited == 0 ? Duration(0) : kMirrorReportTime,
              [pending] { pending->Finish(); });
}

void Mirrors::CopyOffsets(BrokerId coordinator, OffsetCopies copies, Reply<CopiedGroups> reply) {
  if (context_.router.IsRemote(coordinator)) {
    mirror::kCopyOffsetsCall.Send(context_.router, coordinator, std::move(copies), kForwardTime,
                                  kAnyAnswer, std::move(reply));
    return;
  }
  const PartitionIndex partition = copies.coordinator;
  groups_->SubmitAt(partition, CopyOffsetsCommand{std::move(copies), std::move(reply)});
}

void Mirrors::Promote(std::string name, mirror::PromotionRequest request,
                      Reply<mirror::PromotionResult> reply) {
  executor_->Post([self = shared_from_this(), name = std::move(name), request = std::move(request),
                   reply = std::move(reply)]() mutable {
    const auto one = self->running_.find(name);
    if (one == self->running_.end()) return reply(mirror::ControllerChanges());
    one->second->controller.Promote(std::move(request), std::move(reply));
  });
}

void Mirrors::Return(std::string name, mirror::ReturnRequest request,
                     Reply<mirror::ReturnResult> reply) {
  executor_->Post([=, self = shared_from_this(), reply = std::move(reply)]() mutable {
    if (!self->running_.contains(name)) return reply(mirror::ControllerChanges());
    self->running_.at(name)->controller.Return(request, std::move(reply));
  });
}

void Mirrors::ReturnRecords(BrokerId leader, mirror::PartitionOrder order,
                            Reply<mirror::PartitionOutcome> reply) {
  if (context_.router.IsRemote(leader)) {
    mirror::kReturnRecordsCall.Send(context_.router, leader, std::move(order), kForwardTime,
                                    kAnyAnswer, std::move(reply));
    return;
  }
  executor_->Post([self = shared_from_this(), order, reply = std::move(reply)]() mutable {
    if (!self->running_.contains(order.mirror)) return reply(mirror::ControllerChanges());
    self->running_.at(order.mirror)->returns.Ask(order, std::move(reply));
  });
}

void Mirrors::Verify(std::string name, mirror::VerifyRequest request,
                     Reply<mirror::VerifyResult> reply) {
  executor_->Post([self = shared_from_this(), name = std::move(name), request,
                   reply = std::move(reply)]() mutable {
    if (!self->running_.contains(name)) return reply(mirror::ControllerChanges());
    Running& one = *self->running_.at(name);
    if (!request.partition.has_value()) return one.controller.Verify(request, std::move(reply));
    one.verifications.Ask(request, std::move(reply));
  });
}

void Mirrors::PreviewAcls(metadata::Mirror planned, Reply<mirror::AclPlan> reply) {
  executor_->Post([this, self = shared_from_this(), planned = std::move(planned),
                   reply = std::move(reply)]() mutable {
    if (is_stopped_ || previews_.size() >= kSourceChecksMax) return reply(CantPreview());
    Preview* const one =
        previews_.emplace_back(new Preview{{context_.sources, planned, life_}, std::move(reply)})
            .get();
    const metadata::ImageRef image = context_.metadata->image();
    const auto seen = [this, one, planned, image](const mirror::SourceSnapshot& snapshot) {
      mirror::AclPlan plan = mirror::Comparison{snapshot, planned, image}.Acls(/*foresees=*/true);
      plan.problems.AddAll(snapshot.failures);
      mirror::Comparison{snapshot, planned, image}.FindDenied(&plan.problems);
      one->reply(std::move(plan));
      std::erase_if(previews_, [one](const auto& each) { return each.get() == one; });
    };
    one->survey.emplace(&one->client, life_, mirror::ScopeOf(planned, *image), life_.Bind(seen));
  });
}

}  // namespace catamaran::broker
