#include "broker/front/http_api/get_records.h"

#include <algorithm>
#include <deque>
#include <memory>
#include <numeric>
#include <optional>
#include <utility>

#include "base/error.h"
#include "base/join.h"
#include "base/text.h"
#include "broker/front/http_api/answers.h"
#include "broker/front/http_api/record_scan.h"
#include "broker/front/http_api/record_schemas.h"
#include "broker/routing/wire_error.h"
#include "broker/service/access.h"
#include "broker/service/consume/consume_fetch.h"

namespace catamaran::broker {
namespace {

constexpr size_t kReadsAtATime = 4;
// Between two looks at the ends of the partitions while it follows. Unlike a read that waits at the
// leader, this costs producers nothing for each of their writes.
constexpr Duration kFollowInterval = std::chrono::milliseconds(200);
constexpr Duration kFollowIntervalPerPartition = std::chrono::milliseconds(2);
// How long failures that can pass are retried, before and after the response has begun.
constexpr Duration kPatienceAtFirst = std::chrono::seconds(5);
constexpr Duration kPatienceLater = std::chrono::seconds(30);
constexpr Duration kReadAgainAfter = std::chrono::milliseconds(200);

using OffsetQueryOfList = v1::ListOffsetsRequest::OffsetQuery;

OffsetQueryOfList QueryOfPosition(v1::OffsetPosition position) {
  OffsetQueryOfList query;
  query.set_position(position);
  return query;
}

absl::StatusOr<std::vector<int64_t>> OffsetsIn(
    const absl::StatusOr<v1::ListOffsetsResponse>& response) {
  CATAMARAN_RETURN_IF_ERROR(response.status());
  std::vector<int64_t> offsets;
  for (const auto& result : response->results()) {
    if (result.has_error()) return FromProto(result.error());
    offsets.push_back(result.offset());
  }
  return offsets;
}

// One step runs at a time, on the thread of WebContext::reads:
//   FindBounds, Respond, then Continue with ScanNext, Fetch or Poll, until Send has the last piece.
// It fetches only while the socket has room.
class RecordStream final : public HttpStream, public std::enable_shared_from_this<RecordStream> {
 public:
  RecordStream(Exchange exchange, StreamCredit credit, CatalogTopicRef topic, RecordQuery query)
      : exchange_(std::move(exchange)),
        credit_(std::move(credit)),
        topic_(std::move(topic)),
        scan_(topic_->topic->name, std::move(query), web_.api->clock) {}

  void Start() {
    const absl::StatusOr<std::vector<int32_t>> partitions = PartitionsOf(*topic_);
    if (!partitions.ok()) return exchange_.Fail(partitions.status());
    for (const int32_t partition : *partitions) bounds_.push_back({partition});
    FindBounds(0);
  }

  void Next(Take take) override {
    web_.reads.Post([self = shared_from_this(), next = std::move(take)]() mutable {
      self->take_ = std::move(next);
      self->unsent_ = nullptr;
      self->Continue();
    });
  }
  void Cancel() override { cancelled_ = true; }

 private:
  struct Fetched {
    RecordScan::Read read;
    absl::StatusOr<ConsumeFetched> answer = ConsumeFetched();
  };

  absl::StatusOr<std::vector<int32_t>> PartitionsOf(const CatalogTopic& topic) const {
    const auto count = static_cast<int32_t>(topic.topic->partitions.size());
    std::vector<int32_t> chosen = scan_.query().partitions;
    if (!chosen.empty() && *std::max_element(chosen.begin(), chosen.end()) >= count) {
      return MakeError(
          Reason::kUnknownPartition,
          Cat("Topic '", topic.topic->name, "' has the partitions 0 to ", count - 1, "."));
    }
    if (!chosen.empty()) return chosen;
    if (count > kPartitionsPerRequestMax) {
      return MakeError(
          Reason::kInvalidArgument,
          Cat("Topic '", topic.topic->name, "' has ", count, " partitions. Choose at most ",
              kPartitionsPerRequestMax, " at a time, such as partition=0-999."));
    }
    chosen.resize(static_cast<size_t>(count));
    std::iota(chosen.begin(), chosen.end(), 0);
    return chosen;
  }

  // `then` runs on this thread.
  void ListOffsets(const std::vector<int32_t>& partitions, OffsetQueryOfList query,
                   Reply<std::vector<int64_t>> then) {
    v1::ListOffsetsRequest request;
    if (scan_.query().uncommitted)
      request.set_isolation_level(v1::ISOLATION_LEVEL_READ_UNCOMMITTED);
    query.mutable_partition()->set_topic_id(topic_->topic->id.uuid.ToBytes());
    for (const int32_t partition : partitions) {
      query.mutable_partition()->set_partition(partition);
      *request.add_queries() = query;
    }
    web_.handlers.batch->ListOffsets(
        {.caller = exchange_.caller}, std::move(request),
        [self = shared_from_this(), then = std::move(then)](const auto& response) mutable {
          self->web_.reads.Post(
              [self, done = std::move(then), offsets = OffsetsIn(response)]() mutable {
                done(std::move(offsets));
              });
        });
  }

  // Finds one member of all bounds in each step.
  void FindBounds(size_t step) {
    static constexpr int64_t ScanBounds::*kFound[] = {&ScanBounds::log_start, &ScanBounds::log_end,
                                                      &ScanBounds::at_from, &ScanBounds::at_until};
    if (step == std::size(kFound)) return Respond();
    OffsetQueryOfList query =
        QueryOfPosition(step == 0 ? v1::OFFSET_POSITION_EARLIEST : v1::OFFSET_POSITION_LATEST);
    if (step >= 2) {
      const QueryPoint& point = step == 2 ? scan_.query().from : scan_.query().until;
      if (point.kind != QueryPoint::Kind::kTime) return FindBounds(step + 1);
      query.set_timestamp_ms(point.values[0]);
    }
    ListOffsets(*PartitionsOf(*topic_), query, [this, step](const auto& offsets) {
      if (offsets.ok()) {
        for (size_t i = 0; i < bounds_.size(); ++i) bounds_[i].*kFound[step] = (*offsets)[i];
        return FindBounds(step + 1);
      }
      if (!CanRetry(offsets.status(), kPatienceAtFirst)) return exchange_.Fail(offsets.status());
      After(kReadAgainAfter, [this, step] { FindBounds(step); });
    });
  }

  void Respond() {
    using enum RecordQuery::Format;
    if (const absl::Status begun = scan_.Begin(bounds_); !begun.ok()) return exchange_.Fail(begun);
    failing_since_.reset();
    const RecordQuery& query = scan_.query();
    HttpResponse response =
        StreamResponse(shared_from_this(), query.format == kEvents  ? kEventStreamType
                                           : query.format == kJson  ? "application/x-ndjson"
                                           : query.format == kValue ? "text/plain; charset=utf-8"
                                                                    : "application/octet-stream");
    if (query.download || query.format == kRaw) {
      const char* const ending = query.format == kJson  ? "jsonl"
                                 : query.format == kRaw ? "bin"
                                                        : "txt";
      response.headers.emplace_back(
          "Content-Disposition",
          Cat("attachment; filename=\"", topic_->topic->name, ".", ending, "\""));
    }
    std::exchange(exchange_.reply, nullptr)(std::move(response));
  }

  void Continue() {
    if (cancelled_) return;
    if (!scan_.end_reason().empty()) return Send(scan_.TakeOutput(), Then::kEnd);
    if (std::string output = scan_.TakeOutput(); !output.empty()) {
      return Send(std::move(output), Then::kMore);
    }
    if (const Duration pause = resume_at_ - web_.Now(); pause > Duration(0)) {
      return After(pause, [this] { Continue(); });
    }
    if (const absl::Status login = web_.CheckLogin(exchange_.caller); !login.ok()) {
      return OnFailure(login, Duration(0));
    }
    if (!fetched_.empty()) return ScanNext();
    fetching_ = nullptr;
    const std::vector<RecordScan::Read> reads = scan_.NextReads(kReadsAtATime);
    reads.empty() ? Poll() : Fetch(reads);
  }

  void Fetch(const std::vector<RecordScan::Read>& reads) {
    int64_t bytes = 0;
    std::deque<Fetched> asked;
    for (const RecordScan::Read& read : reads)
      bytes += asked.emplace_back(Fetched{read}).read.bytes_max;
    auto credit =
        web_.admission->AdmitAnswer(web_.SenderOf(exchange_.caller), bytes, Work::kReading, {});
    if (!credit.ok()) return OnFailure(credit.status());
    fetching_ = *std::move(credit);
    const auto join = Join<std::deque<Fetched>>::Of(
        reads.size(), std::move(asked), [self = shared_from_this()](std::deque<Fetched> all) {
          self->web_.reads.Post([self, fetched = std::move(all)]() mutable {
            self->fetched_ = std::move(fetched);
            self->Continue();
          });
        });
    for (size_t i = 0; i < reads.size(); ++i) {
      FetchForConsume(web_.api, {.caller = exchange_.caller},
                      {.topic = topic_->topic->name,
                       .topic_id = topic_->topic->id,
                       .partition = reads[i].partition,
                       .offset = reads[i].offset,
                       .last_read_epoch = reads[i].last_epoch,
                       .read_committed = !scan_.query().uncommitted,
                       .bytes_max = reads[i].bytes_max,
                       .as_batches = true},
                      [join, i](absl::StatusOr<ConsumeFetched> answer) {
                        join->Add([&](auto& all) { all[i].answer = std::move(answer); });
                      });
    }
  }

  void ScanNext() {
    const auto [read, answer] = std::move(fetched_.front());
    fetched_.pop_front();
    const MonotonicTime start = web_.Now();
    const int64_t scanned = scan_.scanned_bytes();
    const absl::Status status =
        answer.ok() ? scan_.Scan(read, answer->batches, web_.api->limits.decompressed_bytes_max,
                                 RecordDecoder(*web_.api, exchange_.caller, topic_->topic->name,
                                               scan_.query().decode_all))
                    : answer.status();
    if (!status.ok() && !scan_.SkipsDeleted(read, status)) {
      failing_cursor_ = read.cursor;
      return OnFailure(status);
    }
    if (failing_cursor_ == read.cursor) failing_cursor_.reset();
    if (!failing_cursor_.has_value()) failing_since_.reset();
    // What a search looks at counts as read.
    const CallQuotas quotas = web_.quotas();
    quotas.ChargeTime(exchange_.caller, start);
    const auto bytes = static_cast<size_t>(scan_.scanned_bytes() - scanned);
    resume_at_ = start + std::max(quotas.ChargeRequest(exchange_.caller, Method::kFetch, 0),
                                  quotas.ChargeAnswer(exchange_.caller, Method::kFetch, bytes));
    web_.reads.Post([self = shared_from_this()] { self->Continue(); });
  }

  void Poll() {
    if (const Duration pause = poll_at_ - web_.Now(); pause > Duration(0)) {
      return After(pause, [this] { Continue(); });
    }
    const auto topic = FindTopic(*web_.api, exchange_.caller, Operation::kRead, topic_->topic->name,
                                 topic_->topic->id.uuid.ToBytes());
    const auto partitions = topic.ok() ? PartitionsOf(**topic) : topic.status();
    if (!partitions.ok()) return OnFailure(partitions.status());
    poll_at_ = web_.Now() + kFollowInterval + std::ssize(*partitions) * kFollowIntervalPerPartition;
    ListOffsets(*partitions, QueryOfPosition(v1::OFFSET_POSITION_LATEST), [this](const auto& ends) {
      if (!ends.ok()) return OnFailure(ends.status());
      failing_since_.reset();
      scan_.OnEnds(*ends);
      Continue();
    });
  }

  bool CanRetry(const absl::Status& error, Duration patience) {
    if (!failing_since_.has_value()) failing_since_ = web_.Now();
    const Reason reason = ReasonOf(error);
    return (IsRetriable(reason) || reason == Reason::kOutcomeUnknown) &&
           web_.Now() - *failing_since_ < patience;
  }

  void OnFailure(const absl::Status& error, Duration patience = kPatienceLater) {
    if (CanRetry(error, patience)) return After(kReadAgainAfter, [this] { Continue(); });
    const bool has_events = scan_.query().format == RecordQuery::Format::kEvents;
    Send(scan_.TakeOutput(error), has_events ? Then::kEnd : Then::kBreak);
  }

  void Send(std::string bytes, Then then) {
    unsent_ =
        web_.admission->Account(web_.SenderOf(exchange_.caller), std::ssize(bytes), Work::kReading);
    std::exchange(take_, nullptr)(std::move(bytes), then);
  }

  void After(Duration pause, Task task) {
    web_.reads.PostAt(web_.Now() + pause,
                      [self = shared_from_this(), step = std::move(task)]() mutable { step(); });
  }

  Exchange exchange_;
  WebContext& web_ = *exchange_.web;
  const StreamCredit credit_;
  const CatalogTopicRef topic_;
  std::vector<ScanBounds> bounds_;
  RecordScan scan_;
  std::atomic<bool> cancelled_{false};
  Take take_;
  std::deque<Fetched> fetched_;
  StreamCredit fetching_;    // of fetched_
  StreamCredit unsent_;      // of the last piece
  MonotonicTime resume_at_;  // because of a quota
  MonotonicTime poll_at_;
  std::optional<MonotonicTime> failing_since_;
  std::optional<size_t> failing_cursor_;  // reads of other partitions don't end its failure
};

}  // namespace

void ServeGetRecords(Exchange exchange, const std::string& topic) {
  const WebRef web = exchange.web;
  const absl::Status started = [&]() -> absl::Status {
    CATAMARAN_ASSIGN_OR_RETURN(RecordQuery query,
                               ParseRecordQuery(exchange.request, web->api->clock->WallNow()));
    CATAMARAN_RETURN_IF_ERROR(web->quotas().CheckDebt(exchange.caller, Method::kFetch));
    CATAMARAN_ASSIGN_OR_RETURN(StreamCredit credit, web->AdmitStream(exchange.caller));
    CATAMARAN_ASSIGN_OR_RETURN(CatalogTopicRef found,
                               FindTopic(*web->api, exchange.caller, Operation::kRead, topic));
    std::make_shared<RecordStream>(std::move(exchange), std::move(credit), std::move(found),
                                   std::move(query))
        ->Start();
    return absl::OkStatus();
  }();
  if (!started.ok()) exchange.Fail(started);
}

}  // namespace catamaran::broker
