#include "broker/mirror/feed/key_check.h"

#include "absl/algorithm/container.h"
#include "base/backoff.h"
#include "base/check.h"
#include "base/text.h"
#include "broker/mirror/feed/feeds.h"
#include "broker/mirror/source/listing.h"
#include "broker/mirror/source/quota.h"

namespace catamaran::broker::mirror {
namespace {

using namespace std::chrono_literals;

constexpr int32_t kKeyCheckBytesAtOnce = 2 << 20;
constexpr int kKeyCheckFailuresMax = 20;    // about 10 s
constexpr Duration kReadingPauseMax = 60s;  // before a reading that follows one without a verdict

}  // namespace

KeyCheck::KeyCheck(Feeds* all, TopicPartitionId partition, LeaderEpoch own_epoch,
                   Offset doubted_before)
    : all_(*all),
      context_(all->context),
      partition_(partition),
      own_epoch_(own_epoch),
      doubted_before_(doubted_before),
      life_(all->life.Branch()) {
  Wait(0ms);
}

KeyCheck::~KeyCheck() { Leave(Step::kDone); }

void KeyCheck::CheckInvariants() const {
  CATAMARAN_CHECK(result_.has_value() == (step_ == Step::kDone), "a verdict ends a key check");
  CATAMARAN_CHECK(step_ == Step::kWaiting || logs_.has_value() == (step_ == Step::kReading),
                  "only a reading holds keys");
}

// ---- turns ----

void KeyCheck::Wait(Duration pause) {
  Leave(Step::kWaiting);
  life_.After(pause, [this] {
    all_.key_checks.Enter(1, [this, turns = &all_.key_checks, alive = life_.token()] {
      if (alive.expired()) return turns->Leave(1);
      step_ = logs_.has_value() ? Step::kReading : Step::kOpening;
      failures_ = 0;
      Look();
    });
  });
}

void KeyCheck::BeginAgain() {
  const Duration pause = DoublingPause(1s, readings_);
  if (pause < kReadingPauseMax) ++readings_;
  Wait(std::min(pause, kReadingPauseMax));
}

void KeyCheck::Leave(Step next) {
  if (has_turn()) all_.key_checks.Leave(1);
  step_ = next;
}

// ---- the bounds of both logs ----

// Ours are read first, so the source has all of them.
void KeyCheck::Look() {
  if (all_.mirror.is_paused) return life_.After(1s, [this] { Look(); });
  const absl::StatusOr<CatalogTopicRef> found = context_.catalog->FindById(partition_.topic);
  if (!found.ok()) return Retry(found.status());
  topic_ = *found;
  const auto answered = [this](const absl::StatusOr<OffsetAnswer>& answer) {
    if (!answer.ok()) return Retry(answer.status());
    ours_ = answer->view;
    all_.key_client.List(std::set{topic_->topic->name},
                         life_.Bind(std::bind_front(&KeyCheck::OnListed, this)));
  };
  context_.replicas->ListOffset(
      *topic_, partition_.partition,
      {.wants_end = true, .expected_epoch = own_epoch_, .reply = life_.Bind(answered)});
}

void KeyCheck::OnListed(const absl::StatusOr<kafka::MetadataResponse>& listing) {
  const metadata::TopicState& topic = *topic_->topic;
  const auto found =
      Listing(listing).Find(topic.name, topic.mirror->source_id, partition_.partition);
  if (!found.ok()) return Retry(found.status());
  if (step_ == Step::kReading && found->leader_id != source_.leader) {
    logs_.reset();
    return Wait(0ms);
  }
  const Bounds question{.topic = topic.name,
                        .partition = partition_.partition.value(),
                        .leader = found->leader_id,
                        .epoch = LeaderEpoch(found->leader_epoch),
                        .wants_start = true,
                        .wants_stable = true};
  ReadBounds(all_.key_client, life_, {question},
             [this](const std::vector<Bounds>& answers) { OnBounds(answers.front()); });
}

void KeyCheck::OnBounds(const Bounds& source) {
  if (!source.status.ok()) return Retry(source.status);
  source_ = source;
  if (step_ == Step::kOpening) return Open();
  logs_->OnLook({ours_.log_start, ours_.high_watermark}, {source_.start, source_.end});
  Continue();
}

// Without its marker, a transaction stays open here, and gets the outcome of its producer's next
// one. Until then, its records count on neither side.
void KeyCheck::Open() {
  const Offset stable = ours_.last_stable;
  if (stable < std::min(doubted_before_, ours_.high_watermark)) {
    if (awaited_marker_.has_value() && awaited_marker_->start != stable) awaited_marker_.reset();
    if (awaited_marker_.has_value() && ours_.high_watermark >= awaited_marker_->end)
      return Finish(Verdict::kLacksMarker, ours_.high_watermark,
                    Cat("The transaction from offset ", stable.value(), " has no marker here."));
    if (!awaited_marker_.has_value() && source_.stable > stable)
      awaited_marker_ = {stable, source_.end};
    return Retry(absl::UnavailableError(
        Cat("It waits for the end of the transaction from offset ", stable.value(), ".")));
  }
  const metadata::CopyState& copied =
      topic_->topic->partitions[static_cast<size_t>(partition_.partition.value())].feed->copied;
  if (copied.trusted_before >= doubted_before_)
    return Finish(Verdict::kEqual, std::min(stable, copied.trusted_before));
  if (source_.end < ours_.high_watermark)
    return Retry(absl::UnavailableError("The source's leader is behind the copy."));
  step_ = Step::kReading;
  stable_ = stable;
  logs_.emplace(LogComparison::Span{std::max({ours_.log_start, source_.start, copied.origin}),
                                    ours_.high_watermark},
                /*compacts=*/true);
  Continue();
}

// ---- reading ----

void KeyCheck::Continue() {
  if (all_.mirror.is_paused) return life_.After(1s, [this] { Continue(); });
  switch (logs_->Next()) {
    case LogComparison::kReadOurs:
      return ReadOurs();
    case LogComparison::kReadTheirs:
      return life_.After(std::max<Duration>(all_.throttle.FreeAt() - context_.clock->Now(), 0ms),
                         [this] { ReadTheirs(); });
    case LogComparison::kLook:
      return Look();
    case LogComparison::kDone:
      return Judge();
  }
}

void KeyCheck::ReadOurs() {
  const auto read = [this](const absl::Status& status, const ReadOutcome& outcome) {
    Take(LogComparison::kReadOurs, status, outcome.data.batches_runs);
  };
  context_.replicas->Read(*topic_, partition_.partition,
                          {.offset = logs_->position(LogComparison::kReadOurs),
                           .bytes_max = kKeyCheckBytesAtOnce,
                           .read_committed = false,
                           .expected_epoch = own_epoch_,
                           .deadline = context_.clock->Now() + 1s,
                           .reply = life_.Bind(read)});
}

void KeyCheck::ReadTheirs() {
  const Uuid& id = topic_->topic->mirror->source_id.uuid;
  const int32_t bytes = std::min(kKeyCheckBytesAtOnce, all_.BytesPerFetch());
  kafka::FetchRequest request{
      .max_wait_ms = 500, .min_bytes = 1, .max_bytes = bytes, .session_epoch = -1};
  request.topics.push_back({source_.topic, id});
  request.topics[0].partitions.push_back(
      {.partition = source_.partition,
       .current_leader_epoch = source_.epoch.value(),
       .fetch_offset = logs_->position(LogComparison::kReadTheirs).value(),
       .partition_max_bytes = bytes});
  all_.key_client.Call(source_.leader, request,
                       life_.Bind(std::bind_front(&KeyCheck::OnFetched, this)),
                       id.is_nil() ? kLastFetchByName : INT16_MAX);
}

void KeyCheck::OnFetched(const absl::StatusOr<kafka::FetchResponse>& response) {
  if (!response.ok()) return Retry(response.status());
  absl::Status status = SourceError(kafka::FetchRequest::kApi, response->error_code);
  std::vector<Buffer> runs;
  for (const auto& topic : response->responses) {
    for (const auto& answer : topic.partitions) {
      status.Update(SourceError(kafka::FetchRequest::kApi, answer.error_code));
      if (answer.records) runs.assign(answer.records->parts.begin(), answer.records->parts.end());
    }
  }
  for (const Buffer& run : runs)
    all_.throttle.Charge(std::ssize(run.view()), context_.clock->Now());
  const Duration quota = std::clamp<Duration>(1ms * response->throttle_time_ms, 0ms, 60s);
  const bool is_held_back = IsHeldBackByQuota(*response);
  life_.After(quota, [=, this] {
    is_held_back ? Continue() : Take(LogComparison::kReadTheirs, status, runs);
  });
}

void KeyCheck::Take(LogComparison::Step read, absl::Status status,
                    const std::vector<Buffer>& runs) {
  const Offset from = logs_->position(read);
  for (size_t i = 0; status.ok() && i < runs.size(); ++i)
    status = logs_->OnRead(read, runs[i].view());
  if (logs_->position(read) == from)
    return Retry(absl::UnavailableError(
        Cat(read == LogComparison::kReadOurs ? "The copy" : "The source",
            " gives no batch at offset ", from.value(), ". ",
            status.ok() && read == LogComparison::kReadTheirs
                ? "If it has compacted its last records, write one more there."
                : status.message())));
  failures_ = 0;
  trouble_.clear();
  Continue();
}

void KeyCheck::Retry(const absl::Status& why) {
  if (++failures_ < kKeyCheckFailuresMax) return life_.After(50ms * failures_, [this] { Look(); });
  trouble_ = Shown(FromAbsl(why.message()));
  if (logs_.has_value() && !logs_->RestartShare()) logs_.reset();
  BeginAgain();
}

// ---- the verdict ----

void KeyCheck::Judge() {
  const Offset end = logs_->span().end;
  const std::vector<std::string> earlier = std::exchange(differences_, logs_->Differences());
  logs_.reset();
  if (differences_.empty()) return Finish(Verdict::kEqual, stable_);
  const auto lasting = absl::c_find_first_of(differences_, earlier);
  if (lasting != differences_.end()) return Finish(Verdict::kKeysDiffer, end, *lasting);
  BeginAgain();
}

void KeyCheck::Finish(Verdict verdict, Offset end, std::string text) {
  Leave(Step::kDone);
  result_ = {verdict, end, std::move(text)};
}

}  // namespace catamaran::broker::mirror
