#include "broker/mirror/verify/records.h"

#include "base/text.h"
#include "broker/mirror/rules/log_comparison.h"
#include "broker/mirror/source/listing.h"

namespace catamaran::broker::mirror {
namespace {

using namespace std::chrono_literals;

constexpr int32_t kVerifiedBytesAtOnce = 1 << 20;
constexpr int kLooksForEndsMax = 8;  // 2.5 s
constexpr int kVerifyFailuresMax = 20;

class RecordsVerification : public Verification {
 public:
  RecordsVerification(Feeds* feeds, SourceClient* client, const VerifyRequest& request,
                      VerifyResult* result, Done done)
      : feeds_(*feeds),
        client_(*client),
        life_(feeds->life.Branch()),
        id_(*request.partition),
        result_(*result),
        done_(std::move(done)) {
    Look();
  }

 private:
  using Span = LogComparison::Span;

  const metadata::TopicState& topic() const { return *topic_->topic; }
  const auto& feed() const {
    return topic().partitions[static_cast<size_t>(id_.partition.value())].feed;
  }

  // Our end is read first, so it's only later than the source's if that has lost records.
  void Look() {
    const absl::StatusOr<CatalogTopicRef> found = context_.catalog->FindById(id_.topic);
    if (!found.ok()) return done_(found.status());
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
      if (!answer.ok()) return done_(answer.status());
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
    ReadBounds(client_, life_, {source_}, [this](const std::vector<Bounds>& answers) {
      source_ = answers.front();
      if (!source_.status.ok()) return Retry(source_.status);
      if (!logs_.has_value()) return CompareEnds();
      logs_->OnLook(ours_, {source_.start, source_.end});
      Continue();
    });
  }

  void CompareEnds() {
    const bool follows = feed()->promoted_end < Offset(0);
    const Offset end = follows ? ours_.end : feed()->promoted_end;
    if (!follows && source_.end <= ExpectedSourceEnd(topic(), *feed())) wanted_end_ = end;
    wanted_end_ = std::min(wanted_end_, source_.end);
    if (follows && (end < wanted_end_ || end > source_.end) && looks_ < kLooksForEndsMax)
      return life_.After(10ms * (1 << looks_++), [this] { Look(); });
    if (end < wanted_end_)
      result_.differences.Add(Cat("The copy lacks ", Span{end, source_.end}.Text(), "."));
    if (end > source_.end)
      result_.differences.Add(Cat("The source lacks ", Span{source_.end, end}.Text(), "."));
    first_ = std::min(ours_.start, source_.start);
    logs_.emplace(
        Span{std::max({ours_.start, source_.start, feed()->origin}), std::min(end, source_.end)},
        topic_->config.compact || topic().mirror->differing.contains("cleanup.policy"));
    Continue();
  }

  void Continue() {
    result_.records = logs_->records();
    switch (logs_->Next()) {
      case LogComparison::kReadOurs:
        return ReadOurs();
      case LogComparison::kReadTheirs:
        return life_.After(std::max(Duration(0), feeds_.throttle.FreeAt() - context_.clock->Now()),
                           [this] { ReadTheirs(); });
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

  void ReadTheirs() {
    const Uuid& id = topic().mirror->source_id.uuid;
    kafka::FetchRequest request{.max_wait_ms = 1'000,
                                .min_bytes = 1,
                                .max_bytes = kVerifiedBytesAtOnce,
                                .session_epoch = -1};
    request.topics.push_back({topic().name, id});
    request.topics[0].partitions.push_back(
        {.partition = source_.partition,
         .current_leader_epoch = source_.epoch.value(),
         .fetch_offset = logs_->position(LogComparison::kReadTheirs).value(),
         .partition_max_bytes = kVerifiedBytesAtOnce});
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
    life_.After(std::clamp<Duration>(1ms * response->throttle_time_ms, 0ms, 60s),
                [=, this] { Take(LogComparison::kReadTheirs, status, runs); });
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
    done_(absl::OkStatus());
  }

  Feeds& feeds_;
  const ServiceContext& context_ = feeds_.context;
  SourceClient& client_;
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

std::unique_ptr<Verification> VerifyRecords(Feeds* feeds, SourceClient* client,
                                            const VerifyRequest& request, VerifyResult* result,
                                            Verification::Done done) {
  return std::make_unique<RecordsVerification>(feeds, client, request, result, std::move(done));
}

}  // namespace catamaran::broker::mirror
