#include "broker/mirror/verify/records.h"

#include "base/text.h"
#include "broker/mirror/rules/log_comparison.h"
#include "broker/mirror/source/listing.h"
#include "broker/mirror/source/quota.h"

namespace catamaran::broker::mirror {
namespace {

using namespace std::chrono_literals;

constexpr size_t kVerificationsMax = 256;
constexpr int64_t kReadersMax = 16;
constexpr int64_t kWeightOfAllKeys = 4;
constexpr int32_t kVerifiedBytesAtOnce = 1 << 20;  // of our log
constexpr int64_t kVerifiedFetchBytes = 4 << 20;
static_assert(kReadersMax * kVerifiedFetchBytes >= kPendingBytesMax, "it keeps up with the feeds");
constexpr int kLooksForEndsMax = 8;  // 2.5 s
constexpr int kVerifyFailuresMax = 20;

// Compares one partition, and writes to `result` as it goes.
//
// clang-format off
//   step     | does                                   | next
//   ---------+----------------------------------------+-------------------------------------------
//   Look     | reads both logs' bounds                | the first time: waiting; Look for 2.5 s
//            |                                        | while the ends differ. Later: Continue
//   waiting  | waits for a place among the readers    | Continue
//   Continue | reads the log that `logs_` asks for    | Continue; Look after a failure, or if
//            |                                        | `logs_` asks for that; Finish
//   Finish   | gives up its place, and ends           | also after 20 failures in a row
// clang-format on
//
// RecordsVerifications owns it, and outlives it.
class RecordsVerification : public Verification {
 public:
  RecordsVerification(Feeds* feeds, SourceClient* client, Semaphore* readers,
                      const VerifyRequest& request, VerifyResult* result, Done done)
      : feeds_(*feeds),
        client_(*client),
        readers_(*readers),
        life_(feeds->life.Branch()),
        id_(*request.partition),
        result_(*result),
        done_(std::move(done)) {
    Look();
  }
  ~RecordsVerification() override { LeaveReaders(); }

 private:
  using Span = LogComparison::Span;

  const metadata::TopicState& topic() const { return *topic_->topic; }
  const auto& feed() const {
    return topic().partitions[static_cast<size_t>(id_.partition.value())].feed;
  }

  // Our end is read first, so it's only later than the source's if that has lost records.
  void Look() {
    const absl::StatusOr<CatalogTopicRef> found = context_.catalog->FindById(id_.topic);
    if (!found.ok()) return End(found.status());
    topic_ = *found;
    if (!feed()) return Finish();  // it was added here, after the promotion
    if (topic_->config.compact && HasBegun(feed()->returned)) {
      result_.notes.Add("It isn't compared, since the source has got later records by a return.");
      return Finish();
    }
    if (topic_->config.compact && !topic().mirror->follows() &&
        context_.clock->WallNow() - topic().mirror->promoted_at >
            topic_->config.delete_retention_ms) {
      result_.notes.Add(
          "It isn't compared, since keys can have been deleted without a trace after the "
          "promotion.");
      return Finish();
    }
    const auto answered = [this](const absl::StatusOr<OffsetAnswer>& answer) {
      if (!answer.ok()) return End(answer.status());
      ours_ = {answer->view.log_start, answer->view.high_watermark};
      client_.List(std::set{topic().name},
                   life_.Bind(std::bind_front(&RecordsVerification::OnListed, this)));
    };
    context_.replicas->ListOffset(*topic_, id_.partition,
                                  {.wants_end = true, .reply = life_.Bind(answered)});
  }

  void OnListed(const absl::StatusOr<kafka::MetadataResponse>& listing) {
    const auto found =
        Listing(listing).Find(topic().name, topic().mirror->source_id, id_.partition);
    if (absl::IsNotFound(found.status())) {
      result_.differences.Add(
          "The source doesn't have this partition, or has created its topic again.");
      return Finish();
    }
    if (!found.ok()) return Retry(found.status());
    source_ = {topic().name, id_.partition.value(), found->leader_id,
               LeaderEpoch(found->leader_epoch)};
    source_.wants_start = true;
    if (!logs_.has_value()) source_.witnesses = WitnessesOf(*found, *listing);
    ReadBounds(client_, life_, {source_}, [this](const std::vector<Bounds>& answers) {
      source_ = answers.front();
      if (!source_.status.ok()) return Retry(source_.status);
      if (!logs_.has_value()) return CompareEnds();
      logs_->OnLook(ours_, {source_.start, source_.end});
      Continue();
    });
  }

  void CompareEnds() {
    const bool follows = feed()->seal.end < Offset(0);
    const Offset end = follows ? ours_.end : feed()->seal.end;
    if (!follows && source_.end <= ExpectedSourceEnd(topic(), *feed())) wanted_end_ = end;
    wanted_end_ = std::min(wanted_end_, source_.end);
    if (follows && (end < wanted_end_ || end > source_.end) && looks_ < kLooksForEndsMax)
      return life_.After(10ms * (1 << looks_++), [this] { Look(); });
    if (end < wanted_end_)
      result_.differences.Add(Cat("The copy lacks ", Span{end, source_.end}.Text(), "."));
    if (end > source_.end)
      result_.differences.Add(Cat("The source lacks ", Span{source_.end, end}.Text(), "."));
    first_ = std::min(ours_.start, source_.start);
    const Span span{std::max({ours_.start, source_.start, feed()->copied.origin}),
                    std::min(end, source_.end)};
    const bool compacts =
        topic_->config.compact || topic().mirror->differing.contains("cleanup.policy");
    logs_.emplace(span, compacts);
    if (span.start >= span.end) return Continue();
    // A log has at most one key for each offset.
    constexpr auto kKeysOfOneWeight = int64_t{LogComparison::kKeysMax} / kWeightOfAllKeys;
    JoinReaders(
        compacts ? std::min(1 + (span.end - span.start) / kKeysOfOneWeight, kWeightOfAllKeys) : 1);
  }

  void JoinReaders(int64_t weight) {
    readers_.Enter(weight, [this, weight, alive = life_.token(), readers = &readers_] {
      if (alive.expired()) return readers->Leave(weight);
      weight_ = weight;
      Continue();
    });
  }
  void LeaveReaders() { readers_.Leave(std::exchange(weight_, 0)); }

  void Continue() {
    result_.records = logs_->records();
    switch (logs_->Next()) {
      case LogComparison::kReadOurs:
        return ReadOurs();
      case LogComparison::kReadTheirs:
        return ReadTheirs();
      case LogComparison::kLook:
        return Look();
      case LogComparison::kDone:
        return Finish();
    }
  }

  void ReadOurs() {
    const auto read = [this](const absl::Status& status, const ReadOutcome& outcome) {
      Take(LogComparison::kReadOurs, status, outcome.data.batches_runs);
    };
    context_.replicas->Read(*topic_, id_.partition,
                            {.offset = logs_->position(LogComparison::kReadOurs),
                             .bytes_max = kVerifiedBytesAtOnce,
                             .read_committed = false,
                             .deadline = context_.clock->Now() + 1s,
                             .reply = life_.Bind(read)});
  }

  // It looks at the throttle again after each wait. Otherwise many readers would never leave it
  // free for the feeds.
  void ReadTheirs() {
    if (const Duration wait = feeds_.throttle.FreeAt() - context_.clock->Now(); wait > 0ms)
      return life_.After(std::min<Duration>(wait, 1s), [this] { ReadTheirs(); });
    const int64_t rate = feeds_.mirror.bytes_per_second;
    const auto bytes = static_cast<int32_t>(
        rate == 0 ? kVerifiedFetchBytes
                  : std::clamp<int64_t>(rate / kReadersMax, 1, kVerifiedFetchBytes));
    const Uuid& id = topic().mirror->source_id.uuid;
    kafka::FetchRequest request{
        .max_wait_ms = 1'000, .min_bytes = 1, .max_bytes = bytes, .session_epoch = -1};
    request.topics.push_back({topic().name, id});
    request.topics[0].partitions.push_back(
        {.partition = source_.partition,
         .current_leader_epoch = source_.epoch.value(),
         .fetch_offset = logs_->position(LogComparison::kReadTheirs).value(),
         .partition_max_bytes = bytes});
    client_.Call(source_.leader, request,
                 life_.Bind(std::bind_front(&RecordsVerification::OnFetched, this)),
                 id.is_nil() ? kLastFetchByName : INT16_MAX);
  }

  void OnFetched(const absl::StatusOr<kafka::FetchResponse>& response) {
    if (!response.ok()) return Retry(response.status());
    absl::Status status = SourceError(kafka::FetchRequest::kApi, response->error_code);
    std::vector<Buffer> runs;
    for (const auto& each : response->responses) {
      for (const auto& answer : each.partitions) {
        status.Update(SourceError(kafka::FetchRequest::kApi, answer.error_code));
        if (answer.records) runs.assign(answer.records->parts.begin(), answer.records->parts.end());
      }
    }
    for (const Buffer& run : runs)
      feeds_.throttle.Charge(std::ssize(run.view()), context_.clock->Now());
    const Duration quota = std::clamp<Duration>(1ms * response->throttle_time_ms, 0ms, 60s);
    const bool is_held_back = IsHeldBackByQuota(*response);
    life_.After(quota, [=, this] {
      is_held_back ? Continue() : Take(LogComparison::kReadTheirs, status, runs);
    });
  }

  void Take(LogComparison::Step read, absl::Status status, const std::vector<Buffer>& runs) {
    const Offset from = logs_->position(read);
    for (size_t i = 0; status.ok() && i < runs.size(); ++i)
      status = logs_->OnRead(read, runs[i].view());
    if (logs_->position(read) == from)
      return Retry(absl::UnavailableError(
          Cat(read == LogComparison::kReadOurs ? "The copy" : "The source",
              " gives no batch at offset ", from.value(), ". ", status.message())));
    failures_ = 0;
    Continue();
  }

  // What can't be read isn't known to be equal.
  void Retry(const absl::Status& why) {
    if (++failures_ < kVerifyFailuresMax) return life_.After(50ms * failures_, [this] { Look(); });
    result_.differences.Add(Shown(Cat("It can't be compared to its end. ", why.message())));
    result_.is_unreadable = true;
    Finish();
  }

  void Finish() {
    if (logs_.has_value()) {
      result_.differences.AddAll(logs_->Differences());
      const Span left_out{first_, logs_->span().start};
      if (left_out.start < left_out.end)
        result_.notes.Add(
            Cat(source_.start < left_out.end ? "The copy doesn't have " : "The source has deleted ",
                left_out.Text(), ", so the comparison begins later."));
    }
    result_.is_partial = !result_.notes.empty();
    End(absl::OkStatus());
  }

  // The result can wait for its caller for 30 s, and needs no keys or batches meanwhile.
  void End(const absl::Status& status) {
    logs_.reset();
    LeaveReaders();
    done_(status);
  }

  Feeds& feeds_;
  const ServiceContext& context_ = feeds_.context;
  SourceClient& client_;
  Semaphore& readers_;
  int64_t weight_ = 0;  // of its place among the readers. 0: it has none
  Lifeline life_;
  const TopicPartitionId id_;
  VerifyResult& result_;
  const Done done_;
  CatalogTopicRef topic_;
  Span ours_;
  Bounds source_;
  Offset first_{0};               // on either side
  Offset wanted_end_{INT64_MAX};  // the source's at the beginning
  int looks_ = 0;
  int failures_ = 0;  // in a row
  std::optional<LogComparison> logs_;
};

}  // namespace

RecordsVerifications::RecordsVerifications(Feeds* feeds)
    : feeds_(*feeds),
      life_(feeds->life.Branch()),
      client_(feeds->context.sources, feeds->mirror, life_),
      readers_(&life_, kReadersMax),
      runs_(life_, {.name = "comparisons of partitions", .runs_max = kVerificationsMax}) {}

void RecordsVerifications::Ask(const VerifyRequest& request, Reply<VerifyResult> reply) {
  const auto begin = [&](VerifyResult* result, Verification::Done done) {
    return std::make_unique<RecordsVerification>(&feeds_, &client_, &readers_, request, result,
                                                 std::move(done));
  };
  runs_.Ask(request, begin, std::move(reply));
}

}  // namespace catamaran::broker::mirror
