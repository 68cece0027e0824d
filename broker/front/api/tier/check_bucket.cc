// CheckBucket: the broker that gets the call writes a probe, and all brokers then check the bucket.
#include "base/join.h"
#include "base/text.h"
#include "broker/front/api/handlers.h"
#include "broker/service/access.h"
#include "broker/tier/bucket_check.h"

namespace catamaran::broker {
namespace {

static_assert(static_cast<int>(BucketStep::kDelete) == v1::BucketStep_MAX);

v1::BucketCheck BucketCheckOf(BrokerId broker, const ObjectStore* store,
                              const BucketVerdict& verdict) {
  v1::BucketCheck check;
  check.set_broker_id(broker.value());
  if (store != nullptr) check.set_url(store->url());
  check.set_failed_step(static_cast<v1::BucketStep>(verdict.failed));
  check.set_problem(verdict.trouble.problem);
  check.set_provider_code(verdict.trouble.provider_code);
  check.set_advice(verdict.trouble.advice);
  return check;
}

class BucketRound : public std::enable_shared_from_this<BucketRound> {
 public:
  BucketRound(const ServiceContext& context, metadata::ImageRef image, Caller caller,
              Reply<v1::CheckBucketResponse> reply)
      : context_(context),
        image_(std::move(image)),
        caller_(std::move(caller)),
        reply_(std::move(reply)) {}

  void CheckHere(uint64_t shared) {
    checker_.Check(probe_, shared, [this, self = shared_from_this()](BucketVerdict verdict) {
      Answer({{context_.self, Own(verdict)}});
    });
  }

  void CheckEverywhere() {
    checker_.WriteProbe(
        probe_, [self = shared_from_this()](BucketVerdict written) { self->AskAll(written); });
  }

 private:
  using Checks = std::map<BrokerId, v1::BucketCheck>;
  using Add = std::function<void(const v1::BucketCheck&)>;

  uint64_t NewProbe() const { return 1 + context_.random->Below(UINT64_MAX); }
  v1::BucketCheck Own(const BucketVerdict& verdict) const {
    return BucketCheckOf(context_.self, context_.bucket, verdict);
  }

  void AskAll(const BucketVerdict& written) {
    const bool has_probe = written.failed == BucketStep::kNone;
    std::vector<BrokerId> others;
    for (const auto& [broker, info] : image_->brokers()) {
      if (context_.router.IsRemote(broker)) others.push_back(broker);
    }
    const auto self = shared_from_this();
    const auto join = Join<Checks>::Of(others.size() + 1, {}, [self, has_probe](Checks checks) {
      has_probe ? self->DeleteProbeAndAnswer(std::move(checks)) : self->Answer(checks);
    });
    const Add add = [join](const v1::BucketCheck& check) {
      join->Add([&check](Checks& checks) { checks[BrokerId(check.broker_id())] = check; });
    };
    for (const BrokerId broker : others) Ask(broker, has_probe ? probe_ : 0, add);
    if (!has_probe) return add(Own(written));
    checker_.Check(NewProbe(), 0, [self, add](BucketVerdict verdict) { add(self->Own(verdict)); });
  }

  void Ask(BrokerId broker, uint64_t shared, const Add& add) const {
    v1::CheckBucketRequest request;
    request.set_probe_id(shared);
    context_.router.Call<v1::CheckBucketResponse>(
        broker, Method::kCheckBucket, caller_, request,
        context_.router.Now() + checker_.time_max() + kRemoteAnswerGrace,
        [broker, add](absl::StatusOr<v1::CheckBucketResponse> answer) {
          if (answer.ok() && answer->brokers_size() == 1 &&
              answer->brokers(0).broker_id() == broker.value()) {
            return add(answer->brokers(0));
          }
          StoreTrouble trouble = StoreTroubleOf(answer.ok() ? MalformedAnswer() : answer.status());
          trouble.advice = Cat("Repeat the check when broker ", broker.value(), " answers.");
          add(BucketCheckOf(broker, nullptr, {BucketStep::kAsk, trouble}));
        });
  }

  void DeleteProbeAndAnswer(Checks found) {
    checker_.DeleteProbe(probe_, [this, self = shared_from_this(),
                                  checks = std::move(found)](BucketVerdict deleted) mutable {
      v1::BucketCheck& own = checks[context_.self];
      if (own.failed_step() == v1::BUCKET_STEP_UNSPECIFIED) own = Own(deleted);
      Answer(checks);
    });
  }

  void Answer(const Checks& checks) {
    v1::CheckBucketResponse response;
    for (const auto& [broker, check] : checks) *response.add_brokers() = check;
    reply_(std::move(response));
  }

  const ServiceContext& context_;
  const metadata::ImageRef image_;
  const Caller caller_;
  Reply<v1::CheckBucketResponse> reply_;
  const BucketChecker checker_{context_.bucket, context_.clock, image_->cluster_id()};
  const uint64_t probe_ = NewProbe();
};

}  // namespace

void TierApi::CheckBucket(const CallContext& call, v1::CheckBucketRequest request,
                          Reply<v1::CheckBucketResponse> reply) {
  const auto image = ImageFor(*context_, call.caller, Operation::kAlter);
  if (!image.ok()) return reply(image.status());
  const auto round =
      std::make_shared<BucketRound>(*context_, *image, call.caller, std::move(reply));
  call.forwarded ? round->CheckHere(request.probe_id()) : round->CheckEverywhere();
}

}  // namespace catamaran::broker
