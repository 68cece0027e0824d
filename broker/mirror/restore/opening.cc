#include "broker/mirror/restore/opening.h"

#include "base/join.h"

namespace catamaran::broker::mirror {
namespace {

constexpr size_t kExtentsAtATime = 8;

// The beginning of a restore, on the broker that is asked: it takes the inventory, finds each
// partition's extent, makes the plan, registers the schemas and creates the topic. It runs on the
// tier's executor, and its requests own it.
class Opening : public tier::Steps<Opening> {
 public:
  Opening(tier::TierContext* context, RestoreOrder order, metadata::ConfigValues defaults,
          tier::Result<Opened> done)
      : context_(context),
        order_(std::move(order)),
        defaults_(std::move(defaults)),
        done_(std::move(done)) {}

  void Start() {
    TakeInventory(context_, order_.folder, order_.topic, Step(&Opening::OnInventory));
  }
  // Another broker can have served the same order.
  void Fail(const absl::Status& error) {
    const metadata::TopicRef topic = context_->metadata->image()->FindTopic(order_.new_name);
    topic != nullptr ? done_(Opened{.is_finished = true}) : done_(error);
  }

 private:
  void OnInventory(tier::Inventory inventory) {
    inventory_ = std::move(inventory);
    if (order_.topic.empty()) return Finish();
    if (const absl::Status one = CheckChoice(order_, inventory_); !one.ok()) return Fail(one);
    extents_.resize(static_cast<size_t>(
        std::max(inventory_.topics[0].partition_count, order_.partition_count)));
    FindExtents();
  }

  void FindExtents() {
    const size_t count = std::min(extents_.size() - asked_, kExtentsAtATime);
    if (count == 0) return OnExtents();
    const auto join = Join<absl::Status>::Of(count, {}, Step(&Opening::FindExtents));
    const tier::StoredTopic& topic = inventory_.topics[0];
    for (const size_t end = asked_ + count; asked_ < end; ++asked_) {
      const auto index = static_cast<int32_t>(asked_);
      tier::ExtentTerms terms = TermsOfExtent(order_, inventory_, index);
      terms.takes_continued = takes_continued_;
      FindExtent(tier::Bucket(context_, topic.folder.cluster),
                 {topic.folder.topic, PartitionIndex(index)}, std::move(terms),
                 [join, extent = &extents_[asked_]](const absl::StatusOr<tier::Extent>& found) {
                   if (found.ok()) *extent = *found;
                   join->Add([&found](absl::Status& first) { first.Update(found.status()); });
                 });
    }
  }

  // A history that a repair has named can seem continued, since its rival's object is lost. But one
  // that ends a partition mustn't cut off those in which it had a successor.
  void OnExtents() {
    if (takes_continued_ || order_.histories.size() != 1 ||
        EndsAPartition(order_.histories[0], extents_))
      return Plan();
    takes_continued_ = true;
    asked_ = 0;
    FindExtents();
  }

  void Plan() {
    TimestampMs& newest = inventory_.topics[0].newest_record;
    for (const tier::Extent& extent : extents_) {
      if (extent.head) newest = std::max(newest, extent.head->max_timestamp);
    }
    context_->Compute(
        [this, self = shared_from_this(), image = context_->metadata->image()] {
          return PlanRestore(order_, inventory_, extents_, *image, defaults_);
        },
        Step(&Opening::OnPlanned));
  }

  // No schema is registered for a topic that can't be created.
  void OnPlanned(RestorePlan plan) {
    plan_ = std::move(plan);
    const metadata::MirrorTopicCommand& topic = plan_.creation;
    context_->metadata->Submit(
        metadata::CreateTopicCommand{topic.name, topic.partition_count, 0, topic.set},
        {.validate_only = true}, context_->life.Once(Step(&Opening::SubmitNext)));
  }

  void SubmitNext(metadata::Answer) {
    if (order_.only_describes) return Finish();
    if (plan_.schemas.empty())
      return context_->metadata->Submit(plan_.creation, {},
                                        context_->life.Once(Step(&Opening::OnCreated)));
    context_->metadata->Submit(std::move(plan_.schemas.front()), {},
                               context_->life.Once(Step(&Opening::SubmitNext)));
    plan_.schemas.pop_front();
  }

  void OnCreated(metadata::Answer) { Finish(); }
  void Finish() {
    plan_.notes.AddAll(inventory_.notes);
    done_(Opened{true, std::move(inventory_.topics), std::move(plan_.creation.feeds), plan_.notes});
  }

  tier::TierContext* const context_;
  const RestoreOrder order_;
  const metadata::ConfigValues defaults_;
  tier::Result<Opened> done_;
  tier::Inventory inventory_;
  std::vector<tier::Extent> extents_;
  size_t asked_ = 0;              // so many of them
  bool takes_continued_ = false;  // as in ExtentTerms
  RestorePlan plan_;
};

}  // namespace

void OpenRestore(tier::TierContext* context, RestoreOrder order, metadata::ConfigValues defaults,
                 tier::Result<Opened> done) {
  std::make_shared<Opening>(context, std::move(order), std::move(defaults), std::move(done))
      ->Start();
}

}  // namespace catamaran::broker::mirror
