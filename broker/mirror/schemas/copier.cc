#include "broker/mirror/schemas/copier.h"

#include <list>

#include "base/check.h"
#include "broker/mirror/schemas/pass.h"

namespace catamaran::broker::mirror {
namespace {

using Purpose = SchemaPass::Purpose;

constexpr Duration kSchemaPassPause = std::chrono::seconds(5);
constexpr Duration kSettledTime = std::chrono::minutes(5);
constexpr size_t kSchemaComparisonsMax = 4;

}  // namespace

class SchemaCopier::Impl {
 public:
  Impl(const ServiceContext* context, const metadata::Mirror* mirror, const Lifeline& life)
      : context_(context), mirror_(*mirror), life_(life.Branch()), writing_(life.Branch()) {
    Tick();
  }

  const SchemaOutcome& last() {
    NoticeChange();
    return last_;
  }

  // One pass writes at a time. It replaces the one before, and answers that one's callers, too.
  void Write(Purpose purpose, Done done) {
    NoticeChange();
    if (done != nullptr) callers_.push_back(std::move(done));
    if (mirror_.subjects.empty()) return End({});
    if (mirror_.is_promoted) purpose = Purpose::kRelease;
    const bool reads_all = purpose != Purpose::kFollow || Now() >= settled_until_;
    if (reads_all) memory_ = {.has_conflict = memory_.has_conflict};
    writing_.Cut();
    writer_.emplace(context_, purpose, mirror_, SubjectsOf(mirror_), memory_, life_,
                    writing_.Bind([=, this](const SchemaOutcome& outcome) {
                      memory_ = writer_->TakeMemory();
                      if (reads_all) settled_until_ = Now() + kSettledTime;
                      is_released_ = purpose == Purpose::kRelease && outcome.problems.empty();
                      next_at_ = Now() + kSchemaPassPause;
                      End(last_ = outcome);
                    }));
  }

  void Compare(Done done) {
    if (mirror_.subjects.empty()) return done({});
    if (comparisons_.size() == kSchemaComparisonsMax)
      return done({.problems = {"Other comparisons of the schemas are running. Repeat it later."}});
    const auto pass = comparisons_.emplace(comparisons_.end());
    pass->emplace(context_, Purpose::kCompare, mirror_, SubjectsOf(mirror_), PassMemory(), life_,
                  life_.Bind([=, this](SchemaOutcome outcome) {
                    comparisons_.erase(pass);
                    done(std::move(outcome));
                  }));
  }

 private:
  MonotonicTime Now() const { return context_->clock->Now(); }

  void CheckInvariants() const {
    CATAMARAN_CHECK(callers_.empty() || writer_.has_value(), "a caller waits for no pass");
    CATAMARAN_CHECK(!writer_.has_value() || !subjects_.empty(), "a pass has no subjects");
    CATAMARAN_CHECK(comparisons_.size() <= kSchemaComparisonsMax, "too many comparisons");
  }

  void Tick() {
    CheckInvariants();
    life_.After(std::chrono::milliseconds(500), [this] { Tick(); });
    NoticeChange();
    const bool has_work = mirror_.is_promoted ? !is_released_ : !mirror_.is_paused;
    if (has_work && !writer_.has_value() && Now() >= next_at_) Write(Purpose::kFollow, nullptr);
  }

  void NoticeChange() {
    if (subjects_ == mirror_.subjects) return;
    subjects_ = mirror_.subjects;
    End({.problems = {"The mirror's subjects have changed. Repeat the command."}});
    memory_.has_conflict = !subjects_.empty();  // until a pass has read all
    last_ = {.has_conflict = memory_.has_conflict};
    next_at_ = settled_until_ = Now();
  }

  void End(const SchemaOutcome& outcome) {
    writing_.Cut();
    writer_.reset();
    for (const Done& caller : std::exchange(callers_, {})) caller(outcome);
  }

  const ServiceContext* const context_;
  const metadata::Mirror& mirror_;
  Lifeline life_;
  Lifeline writing_;                   // cut when `writer_` is replaced
  std::vector<std::string> subjects_;  // the selection that `writer_` and `memory_` belong to
  std::optional<SchemaPass> writer_;   // Invariant: absent without subjects
  std::vector<Done> callers_;          // Invariant: empty without `writer_`
  std::list<std::optional<SchemaPass>> comparisons_;
  PassMemory memory_;
  SchemaOutcome last_;
  MonotonicTime next_at_ = Now();        // when the next pass begins by itself
  MonotonicTime settled_until_ = Now();  // from then on, a pass reads all subjects again
  bool is_released_ = false;
};

SchemaCopier::SchemaCopier(const ServiceContext* context, const metadata::Mirror* mirror,
                           const Lifeline& life)
    : impl_(std::make_unique<Impl>(context, mirror, life)) {}
SchemaCopier::~SchemaCopier() = default;

const SchemaOutcome& SchemaCopier::last() const { return impl_->last(); }
void SchemaCopier::CatchUp(Done done) { impl_->Write(Purpose::kCatchUp, std::move(done)); }
void SchemaCopier::Compare(Done done) { impl_->Compare(std::move(done)); }
void SchemaCopier::Release(Done done) { impl_->Write(Purpose::kRelease, std::move(done)); }

}  // namespace catamaran::broker::mirror
