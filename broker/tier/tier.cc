#include "broker/tier/tier.h"

#include <map>

#include "base/error.h"
#include "base/mutex.h"
#include "base/periodic.h"
#include "base/text.h"
#include "broker/tier/catalog.h"
#include "broker/tier/lead/tier_leader.h"
#include "broker/tier/read/cold_reader.h"

namespace catamaran::broker {
namespace tier {
namespace {

constexpr Duration kTick = std::chrono::seconds(1);
// A leader without a state reports only while its topic asks for one.
constexpr Duration kFirstCommitWait = std::chrono::seconds(10);
constexpr int kTierVerificationsMax = 4;

// Keeps a TierLeader for each tiered partition that this broker leads, the reader for cold records
// and the keeper of the catalogs, and gives them a tick each second. The broker's node owns it.
// Every method posts to the executor, which owns all state but the published status.
class TierImpl final : public Tier, public std::enable_shared_from_this<TierImpl> {
 public:
  TierImpl(TierSeams seams, TierOptions options, Random random)
      : context_{std::move(seams), options, random} {}

  TierContext* ShareContext(Task on_stop) override {
    on_stop_ = std::move(on_stop);
    return &context_;
  }
  void Start() override {
    if (context_.store != nullptr) Post([this] { KeepTicking(); });
  }
  void Stop() override {
    Post([this] {
      context_.Stop();
      reader_.Stop();
      on_stop_();
      for (auto& [id, end] : std::exchange(served_, {})) {
        end(MakeError(Reason::kOutcomeUnknown,
                      "The broker stopped during the request. Repeat it."));
      }
      for (const auto& [id, led] : std::exchange(led_, {})) led->Close();
    });
  }

  void Complete(TierConfig* config) const override {
    config->object_bytes = context_.options.object_bytes;
    config->upload_after = context_.options.upload_after;
  }
  void Report(LedLog log) override {
    if (!log.state && !context_.metadata->image()->bucket()) return;
    Post([this, log = std::move(log)]() mutable { OnReport(std::move(log)); });
  }
  void Read(TopicPartitionId partition, ColdRead read, ReadDone done) override {
    Post([this, partition, read = std::move(read), done = std::move(done)]() mutable {
      reader_.Read(partition, std::move(read), std::move(done));
    });
  }
  void CancelReads(uint64_t token) override {
    Post([this, token] { reader_.Cancel(token); });
  }
  void Lookup(TopicPartitionId partition, ColdLookup lookup, LookupDone done) override {
    Post([this, partition, lookup = std::move(lookup), done = std::move(done)]() mutable {
      reader_.Lookup(partition, std::move(lookup), std::move(done));
    });
  }

  void Enable(bool is_forced, Done done) override {
    Serve(std::move(done), std::bind_front(MarkBucket, &context_, is_forced));
  }
  void Confirm(Result<bool> done) override {
    Serve(std::move(done), std::bind_front(ConfirmCatalogs, &context_));
  }
  void Repair(TopicPartitionId partition, TierRepairOrder order, Result<TierRepair> done) override {
    Serve(std::move(done), [this, partition, order](Result<TierRepair> then) {
      cache_.ForgetErrors();
      const absl::StatusOr<TierLeader*> led = FindLeader(partition);
      led.ok() ? (*led)->AskForRepair(order, std::move(then)) : then(led.status());
    });
  }
  void Verify(TopicPartitionId partition, Offset from, Result<TierVerification> done) override {
    Serve(std::move(done), [this, partition, from](Result<TierVerification> then) {
      const absl::StatusOr<TierLeader*> led = FindLeader(partition);
      if (!led.ok()) return then(led.status());
      if (verifications_ == kTierVerificationsMax)
        return then(
            MakeError(Reason::kOverloaded, Cat("This broker verifies ", kTierVerificationsMax,
                                               " partitions already. Retry after a short pause.")));
      ++verifications_;
      CheckChunks(&context_, (*led)->log(), from,
                  [this, partition, last = std::move(then)](const auto& step) mutable {
                    --verifications_;
                    for (size_t i = 0; step.ok() && i < step->unreadable.size(); ++i)
                      OnReadFailed(partition, step->unreadable[i].second);
                    last(step);
                  });
    });
  }
  void CheckInvariants() const override {
    cache_.CheckInvariants();
    reader_.CheckInvariants();
    for (const auto& [id, led] : led_) led->CheckInvariants();
  }
  std::shared_ptr<const TierStatus> status() const override {
    MutexLock lock(&mu_);
    return status_;
  }

 private:
  void Post(Task task) {
    context_.executor->Post(
        [self = shared_from_this(), task = std::move(task)]() mutable { task(); });
  }
  template <class Reply, class Begin>
  void Serve(Reply done, Begin begin) {
    Post([this, begin, done = std::move(done)]() mutable {
      if (!context_.is_running)
        return done(MakeError(Reason::kShuttingDown,
                              "This broker is shutting down. Retry at another one."));
      const auto reply = std::make_shared<Reply>(std::move(done));
      served_[++last_served_] = [reply](const absl::Status& error) { (*reply)(error); };
      begin(Reply([this, reply, id = last_served_](auto result) {
        if (served_.erase(id) > 0) (*reply)(std::move(result));
      }));
    });
  }

  absl::StatusOr<TierLeader*> FindLeader(const TopicPartitionId& partition) const {
    const auto it = led_.find(partition);
    if (it != led_.end() && it->second->log().state) return it->second.get();
    return MakeError(Reason::kLeaderUnknown,
                     "The partition's leader isn't ready yet. Retry after a short pause.");
  }

  void OnReport(LedLog log) {
    if (!context_.is_running) return;
    KeepTicking();
    std::shared_ptr<TierLeader>& led = led_[log.partition];
    if (led != nullptr && (led->log().epoch != log.epoch || (led->log().state && !log.state)))
      std::exchange(led, nullptr)->Close();
    if (led == nullptr) led = std::make_shared<TierLeader>(&context_, &limits_, log);
    led->OnReport(std::move(log));
  }

  void OnReadFailed(const TopicPartitionId& partition, const absl::Status& error) {
    if (const auto it = led_.find(partition); it != led_.end()) it->second->OnReadFailed(error);
  }

  void KeepTicking() {
    if (std::exchange(is_ticking_, true)) return;
    context_.executor->PostAt(NextPeriod(context_.Now(), kTick),
                              context_.life.Once([this] { OnTick(); }));
  }

  void OnTick() {
    is_ticking_ = false;
    KeepTicking();
    cache_.OnTick();
    catalogs_->OnTick();
    const metadata::ImageRef image = context_.metadata->image();
    auto status = std::make_shared<TierStatus>();
    std::erase_if(led_, [&](const auto& entry) {
      TierLeader& led = *entry.second;
      const metadata::PartitionState* now = image->FindPartition(entry.first);
      const bool is_over = now == nullptr || now->leader_epoch != led.log().epoch ||
                           (!now->tier && (led.log().state ||
                                           context_.Now() > led.log().now.mono + kFirstCommitWait));
      is_over ? led.Close() : led.Advance();
      if (!is_over && led.log().state) status->led.push_back(led.status());
      return is_over;
    });
    if (!catalogs_->error().ok()) status->catalog_stall = Explain(catalogs_->error());
    SetGauges(*status, image->bucket() && image->bucket()->is_contested);
    MutexLock lock(&mu_);
    status_ = std::move(status);
  }

  void SetGauges(const TierStatus& status, bool is_contested) const {
    using enum Gauge;
    std::array<int64_t, kGaugeCount> levels = {};
    const auto of = [&levels](Gauge gauge) -> int64_t& {
      return levels[static_cast<size_t>(gauge)];
    };
    of(kTierContested) = is_contested;
    for (const TierLeaderStatus& led : status.led) {
      of(kTierBytes) += led.state->bytes;
      of(kTierPendingBytes) += led.pending_bytes;
      of(kTierLag) = std::max(of(kTierLag), led.lag / std::chrono::seconds(1));
      of(kTierStalled) += !led.stall.empty();
      of(kTierDamaged) += led.state->is_damaged();
    }
    if (!status.catalog_stall.empty() && of(kTierStalled) == 0)
      of(kTierStalled) = std::ssize(status.led);
    for (Gauge gauge :
         {kTierContested, kTierBytes, kTierPendingBytes, kTierLag, kTierStalled, kTierDamaged}) {
      context_.counters->Change(gauge, of(gauge) - context_.counters->Get(gauge));
    }
  }

  // Owned by the executor.
  TierContext context_;
  Task on_stop_ = [] {};
  PieceCache cache_{&context_};
  ColdReader reader_{&context_, &cache_, std::bind_front(&TierImpl::OnReadFailed, this)};
  JobLimits limits_{&context_.life};
  const std::shared_ptr<CatalogKeeper> catalogs_ = std::make_shared<CatalogKeeper>(&context_);
  std::map<TopicPartitionId, std::shared_ptr<TierLeader>> led_;
  std::map<uint64_t, Done> served_;  // requests that a stop must answer
  uint64_t last_served_ = 0;
  int verifications_ = 0;  // that run
  bool is_ticking_ = false;

  mutable Mutex mu_;
  std::shared_ptr<const TierStatus> status_ ABSL_GUARDED_BY(mu_) = std::make_shared<TierStatus>();
};

}  // namespace
}  // namespace tier

std::shared_ptr<Tier> Tier::Create(TierSeams seams, TierOptions options, Random random) {
  return std::make_shared<tier::TierImpl>(std::move(seams), options, random);
}

}  // namespace catamaran::broker
