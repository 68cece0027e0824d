// The sequence of steps, topics and producer ids.
#include "tests/metadata/sim/checker.h"

#include <utility>

#include "base/error.h"
#include "base/text.h"
#include "metadata/image/entry_codec.h"

namespace catamaran::metasim {

using metadata::ImageRef;
using metadata::MetadataImage;
using metadata::Record;
using metadata::TopicRef;

namespace {

// Every step is compared whole with what nodes publish, of every so many also the hash and the
// rebuilt snapshot, which cost more the more request ids there are.
constexpr uint64_t kDeepCheckEvery = 8;

bool SameView(const MetadataImage& a, const MetadataImage& b) {
  return a.controller() == b.controller() && a.next_producer_id() == b.next_producer_id() &&
         ViewOf(a) == ViewOf(b);
}

}  // namespace

Checker::Checker(const Plan& plan, Coverage* coverage, Violate violate, Undisturbed undisturbed)
    : plan_(plan),
      coverage_(coverage),
      violate_(std::move(violate)),
      undisturbed_(std::move(undisturbed)) {
  steps_[image_->revision()] = image_;
}

std::string Checker::Where(const Step& step) const {
  return Cat(" (revision ", step.after->revision().value(), ", entry ", step.index.value(),
             ", decided by node ", step.origin.node, ")");
}

void Checker::OnLife(std::shared_ptr<Life> life) {
  const Uuid incarnation = life->incarnation.uuid;
  lives_[incarnation] = std::move(life);
}

ImageRef Checker::ImageAt(MetadataRevision revision) const {
  const auto it = steps_.find(revision);
  return it == steps_.end() ? nullptr : it->second;
}

int64_t Checker::EarlierEpoch(BrokerId broker) const {
  const auto it = broker_epochs_.find(broker);
  return it == broker_epochs_.end() || it->second.size() < 2 ? 0
                                                             : it->second[it->second.size() - 2];
}

// ---- the committed entries ----------------------------------------------------------------------

void Checker::OnCommitted(const raft::Entry& entry, const Origin& origin, MonotonicTime now) {
  committed_ = entry.index;
  now_ = now;
  if (entry.kind != raft::EntryKind::kCommand) return;
  const auto decoded = metadata::DecodeEntry(entry.payload);
  if (!decoded.ok()) return Fail("a committed entry can't be read");
  const int64_t expected =
      builder_.revision().value() + 1 + (in_batch_ ? static_cast<int64_t>(pending_.size()) : 0);
  if (decoded->first_revision() != expected) {
    return Fail(Cat("entry ", entry.index.value(), " begins with revision ",
                    decoded->first_revision(), ", not ", expected,
                    ": it was decided upon another image"));
  }
  for (const Record& record : decoded->records()) Take(record, entry, origin);
  if (!in_batch_) EndStep(entry, origin);
}

// A batch is replayed when it's whole, without begin and end having any meaning of their own.
void Checker::Take(const Record& record, const raft::Entry& entry, const Origin& origin) {
  if (record.has_begin_batch()) {
    EndStep(entry, origin);
    in_batch_ = true;
  }
  pending_.push_back(record);
  if (record.has_abort_batch()) {
    Saw("batch dropped");
    const MetadataRevision end = image_->revision() + static_cast<int64_t>(pending_.size());
    builder_ = metadata::ImageBuilder(image_);
    builder_.FinishSnapshot(end);
    pending_.clear();
    in_batch_ = false;
  } else if (record.has_end_batch()) {
    Saw("batch of several entries");
    in_batch_ = false;
  }
}

void Checker::EndStep(const raft::Entry& entry, const Origin& origin) {
  for (const Record& record : pending_) {
    const absl::Status replayed = builder_.Replay(record);
    if (!replayed.ok()) {
      return Fail(Cat("a committed record doesn't fit: ", std::string(replayed.message())));
    }
  }
  if (builder_.revision() == image_->revision()) return;
  absl::StatusOr<metadata::ImageBuilder::Built> built = builder_.Build();
  if (!built.ok()) return Fail("a committed batch is broken");
  Step step{image_, built->image, std::exchange(pending_, {}), entry.index, origin};
  image_ = built->image;
  steps_[image_->revision()] = image_;
  if (built->state_differs) Fail("a published state hash isn't the state's" + Where(step));
  CheckStep(step);
}

void Checker::CheckStep(const Step& step) {
  for (const Record& record : step.records) {
    if (record.has_state_hash()) Saw("state hash published");
    if (record.has_controller_change()) Saw("controller changed");
  }
  if (steps_.size() % kDeepCheckEvery == 0) CheckRebuild(*step.after);
  CheckTopics(step);
  CheckTokens(step);
  CheckProducerIds(step);
  CheckBrokers(step);
  CheckPartitions(step);
  CheckSchemas(step);
  if (!plan_.mistakes) return;
  CheckTrash(step);
  CheckAgreement(step);
}

// M2.
void Checker::CheckRebuild(const MetadataImage& image) {
  const absl::StatusOr<ImageRef> rebuilt =
      metadata::DecodeSnapshot(metadata::EncodeSnapshot(image));
  if (!rebuilt.ok() || !(**rebuilt == image) || (*rebuilt)->StateHash() != image.StateHash()) {
    Fail(Cat("the snapshot of revision ", image.revision().value(), " rebuilds another image"));
  }
}

// M5.
void Checker::CheckTopics(const Step& step) {
  for (const metadata::TopicRef& topic : step.after->stored_topics()) {
    if (step.before->FindTopic(topic->id) != nullptr) continue;
    if (!topic_ids_.insert(topic->id).second) {
      Fail(Cat("topic ", topic->name, " has an id that another topic had before", Where(step)));
    }
  }
}

void Checker::CheckTokens(const Step& step) {
  for (const Record& record : step.records) {
    const auto& config = record.topic_config();
    const bool is_acl = record.has_acl() && !record.acl().removed();
    if (!is_acl && (config.name() != kTokenConfig || !config.has_value())) continue;
    const std::string& token = is_acl ? record.acl().name() : config.value();
    const TokenFact fact{step.after->revision(),
                         TopicId{Uuid::FromBytes(config.topic_id()).value_or(Uuid())}};
    if (refused_tokens_.contains(token)) {
      Fail(Cat("a command that was refused was carried out: ", token, Where(step)));
    }
    if (!tokens_.emplace(token, fact).second) {
      Fail(Cat("a command was carried out twice: ", token, Where(step)));
    }
  }
}

// M7: blocks are given out one after the other.
void Checker::CheckProducerIds(const Step& step) {
  if (step.after->next_producer_id() < step.before->next_producer_id()) {
    Fail("producer ids go back" + Where(step));
  }
}

// ---- what nodes publish -------------------------------------------------------------------------

// M1, and the prefix of M8.
void Checker::OnImage(const ImageRef& image, Life& life) {
  const MetadataRevision at = image->revision();
  if (at < life.seen) return Fail(Cat("node ", life.node, " went back to revision ", at.value()));
  life.seen = at;
  const ImageRef expected = ImageAt(at);
  if (expected == nullptr) {
    return Fail(
        Cat("node ", life.node, " shows revision ", at.value(),
            at > image_->revision() ? ", which isn't committed" : ", at which no command ends"));
  }
  bool same = SameView(*image, *expected);
  if (same && static_cast<uint64_t>(at.value()) % kDeepCheckEvery == 0) {
    auto [it, fresh] = hashes_.try_emplace(at, 0);
    if (fresh) it->second = expected->StateHash();
    same = image->StateHash() == it->second;
  }
  if (!same) Fail(Cat("node ", life.node, " shows another image at revision ", at.value()));
}

}  // namespace catamaran::metasim
