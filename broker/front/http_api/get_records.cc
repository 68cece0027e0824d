#include "broker/front/http_api/get_records.h"

#include <algorithm>
#include <deque>
#include <memory>
#include <numeric>
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "base/backward_search.h"
#include "base/error.h"
#include "base/join.h"
#include "base/text.h"
#include "broker/front/http_api/answers.h"
#include "broker/front/http_api/record_scan.h"
#include "broker/front/http_api/record_schemas.h"
#include "broker/routing/wire_error.h"
#include "broker/service/access.h"
#include "broker/service/consume/consume_fetch.h"
#include "broker/service/record_walk.h"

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
// The reads that count the last records: a guess for each offset, and the maximum.
constexpr int64_t kCountingBytesPerOffset = 4 << 10;
constexpr int64_t kCountingBytesMax = 1 << 20;
// So many open transactions are named, and listed in the header.
constexpr size_t kNamedHoldsMax = 20;
constexpr Duration kNamingTimeMax = std::chrono::seconds(2);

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

// "0@17=billing,2@5": partition, offset and the transactional id in percent-encoding.
std::string HeaderOfHolds(const std::vector<ScanHold>& holds) {
  std::string text;
  for (size_t i = 0; i < std::min(holds.size(), kNamedHoldsMax); ++i) {
    const std::string& id = holds[i].transactional_id;
    text += Cat(i == 0 ? "" : ",", holds[i].partition, "@", holds[i].offset, id.empty() ? "" : "=");
    for (const char c : id) {
      const auto byte = static_cast<unsigned char>(c);
      const bool is_plain = absl::ascii_isalnum(byte) || c == '-' || c == '.' || c == '_';
      text += is_plain ? std::string(1, c) : Cat("%", absl::Hex(byte, absl::kZeroPad2));
    }
  }
  return text;
}

absl::Status MissedTombstones(const std::string& topic, const RecordScan::Read& read) {
  return MakeError(Reason::kOffsetOutOfRange,
                   Cat("Compaction has removed tombstones of ", topic, "-", read.partition.value(),
                       " after offset ", read.offset.value(),
                       ", so this watch might miss deletions. List the keys again."),
                   {{"partition", Cat(topic, "-", read.partition.value())}});
}

// One step runs at a time, on the thread of WebContext::reads:
//   FindBounds, CountBack, FindHolder, NameHolders, Respond,
//   then Continue with ScanNext, Fetch or Poll, until Send has the last piece.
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

  // Where a partition's last records begin.
  struct Counting {
    ScanBounds* bounds;
    int64_t* found;
    BackwardSearch search;
    Offset next = search.until();
  };

  // Makes `then` run on this thread.
  template <class Result, class Step>
  Reply<Result> OnThisThread(Step then) {
    return
        [self = shared_from_this(), then = std::move(then)](absl::StatusOr<Result> result) mutable {
          self->web_.reads.Post([self, step = std::move(then), got = std::move(result)]() mutable {
            step(std::move(got));
          });
        };
  }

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
                   bool uncommitted, Reply<std::vector<int64_t>> then) {
    v1::ListOffsetsRequest request;
    if (uncommitted) request.set_isolation_level(v1::ISOLATION_LEVEL_READ_UNCOMMITTED);
    query.mutable_partition()->set_topic_id(topic_->topic->id.uuid.ToBytes());
    for (const int32_t partition : partitions) {
      query.mutable_partition()->set_partition(partition);
      *request.add_queries() = query;
    }
    web_.handlers.batch->ListOffsets(
        {.caller = exchange_.caller}, std::move(request),
        OnThisThread<v1::ListOffsetsResponse>(
            [done = std::move(then)](const auto& response) mutable { done(OffsetsIn(response)); }));
  }

  // Finds one member of all bounds in each step. In this order, the end is below the written one
  // only because of an open transaction.
  void FindBounds(size_t step) {
    static constexpr int64_t ScanBounds::*kFound[] = {&ScanBounds::log_start,
                                                      &ScanBounds::written_end,
                                                      &ScanBounds::log_end, &ScanBounds::at_from};
    const QueryPoint& from = scan_.query().from;
    const bool is_by_time = step == 3 && from.kind == QueryPoint::Kind::kTime;
    if (step >= 3 && !is_by_time) return PlanCounting();
    OffsetQueryOfList query =
        QueryOfPosition(step == 0 ? v1::OFFSET_POSITION_EARLIEST : v1::OFFSET_POSITION_LATEST);
    if (is_by_time) query.set_timestamp_ms(from.values[0]);
    const bool uncommitted = step == 1 || scan_.query().uncommitted;
    ListOffsets(*PartitionsOf(*topic_), query, uncommitted, [this, step](const auto& offsets) {
      if (offsets.ok()) {
        for (size_t i = 0; i < bounds_.size(); ++i) bounds_[i].*kFound[step] = (*offsets)[i];
        return FindBounds(step + 1);
      }
      if (!CanRetry(offsets.status(), kPatienceAtFirst)) return exchange_.Fail(offsets.status());
      After(kReadAgainAfter, [this, step] { FindBounds(step); });
    });
  }

  void PlanCounting() {
    failing_since_.reset();
    for (ScanBounds& bounds : bounds_) {
      const auto plan = [&](const QueryPoint& point, int64_t* found) {
        if (point.kind != QueryPoint::Kind::kLast) return;
        const BackwardSearch search(Offset(bounds.log_start), Offset(bounds.log_end),
                                    point.values[0]);
        countings_.push_back({&bounds, found, search});
      };
      plan(scan_.query().from, &bounds.at_from);
      plan(scan_.query().until, &bounds.at_until);
    }
    CountBack();
  }

  void CountBack() {
    if (exchange_.client.has_left()) {
      return exchange_.Fail(MakeError(Reason::kCancelled, "The client closed the connection."));
    }
    while (!countings_.empty() && countings_.back().next >= countings_.back().search.until()) {
      Counting& ended = countings_.back();
      const bool has_more = ended.search.NextWindow();
      ended.next = ended.search.from();
      *ended.found = ended.next.value();
      if (!has_more) countings_.pop_back();
    }
    if (countings_.empty()) {
      const absl::Status begun = scan_.Begin(bounds_);
      return begun.ok() ? FindHolder(0) : exchange_.Fail(begun);
    }
    const Counting& counting = countings_.back();
    const int64_t offsets = std::min(counting.search.until() - counting.next, kCountingBytesMax);
    const RecordScan::Read read = {
        .partition = PartitionIndex(counting.bounds->partition),
        .offset = counting.next,
        .bytes_max = std::min(offsets * kCountingBytesPerOffset, kCountingBytesMax)};
    auto credit = web_.admission->AdmitAnswer(web_.SenderOf(exchange_.caller), read.bytes_max,
                                              Work::kReading, {});
    if (!credit.ok()) return OnCounted(credit.status());
    fetching_ = *std::move(credit);
    FetchOne(read, OnThisThread<ConsumeFetched>([this](const absl::StatusOr<ConsumeFetched>& got) {
               OnCounted(got.ok() ? Count(got->batches) : got.status());
             }));
  }

  absl::Status Count(const storage::ReadResult& batches) {
    Counting& counting = countings_.back();
    const MonotonicTime start = web_.Now();
    const RecordLimits limits = {counting.next, INT32_MAX, 4 * kCountingBytesMax,
                                 web_.api->limits.stored_decompressed_bytes_max(),
                                 WalkedHeaders::kNone};
    int64_t bytes = 0;
    const auto visit = [&](const Record& record, LeaderEpoch) {
      counting.search.Add(record.offset);
      bytes += PayloadBytesOf(record);
    };
    CATAMARAN_ASSIGN_OR_RETURN(const WalkEnd end, WalkRecords(batches, limits, visit));
    Charge(start, bytes);
    if (end.offset <= counting.next) {
      return MakeError(
          Reason::kLeaderUnknown,
          "A partition's new leader doesn't serve all records yet. Retry after a pause.");
    }
    counting.next = end.offset;
    return absl::OkStatus();
  }

  void OnCounted(const absl::Status& status) {
    fetching_ = nullptr;
    Counting& counting = countings_.back();
    if (const int64_t start = NumberIn(status, "log_start"); start > counting.next.value()) {
      counting.next = Offset(start);  // those before it were deleted meanwhile
      counting.bounds->log_start = std::min(start, counting.bounds->log_end);
    } else if (!status.ok()) {
      if (!CanRetry(status, kPatienceAtFirst)) return exchange_.Fail(status);
      return After(kReadAgainAfter, [this] { CountBack(); });
    }
    failing_since_.reset();
    After(resume_at_ - web_.Now(), [this] { CountBack(); });
  }

  // An error only leaves a transaction without its name.
  void FindHolder(size_t index) {
    if (index == std::min(scan_.holds().size(), kNamedHoldsMax)) return NameHolders();
    if (index == 0) naming_ends_ = web_.Now() + kNamingTimeMax;
    v1::FetchRequest request;
    request.set_topic(topic_->topic->name);
    request.set_partition(scan_.holds()[index].partition);
    request.set_offset(scan_.holds()[index].offset);
    request.set_max_records(1);
    web_.handlers.fetch->Fetch({.deadline = naming_ends_, .caller = exchange_.caller},
                               std::move(request),
                               OnThisThread<v1::FetchResponse>([this, index](const auto& response) {
                                 ScanHold& hold = scan_.holds()[index];
                                 if (response.ok() && response->has_open_transaction() &&
                                     response->open_transaction().first_offset() == hold.offset) {
                                   hold.producer_id = response->open_transaction().producer_id();
                                 }
                                 FindHolder(index + 1);
                               }));
  }

  void NameHolders() {
    v1::ListTransactionsRequest request;
    for (const ScanHold& hold : scan_.holds()) {
      if (hold.producer_id >= 0) request.add_producer_ids(hold.producer_id);
    }
    if (request.producer_ids().empty()) return Respond();
    web_.handlers.transactions->ListTransactions(
        {.deadline = naming_ends_, .caller = exchange_.caller}, std::move(request),
        OnThisThread<v1::ListTransactionsResponse>(
            [this](absl::StatusOr<v1::ListTransactionsResponse> response) {
              const auto list = std::move(response).value_or(v1::ListTransactionsResponse());
              for (const v1::TransactionSummary& open : list.transactions()) {
                for (ScanHold& hold : scan_.holds()) {
                  if (hold.producer_id == open.producer().producer_id())
                    hold.transactional_id = open.id();
                }
              }
              Respond();
            }));
  }

  void Respond() {
    using enum RecordQuery::Format;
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
    if (!scan_.holds().empty()) {
      response.headers.emplace_back("Catamaran-Open-Transactions", HeaderOfHolds(scan_.holds()));
    }
    if (!query.warning.empty()) response.headers.emplace_back(kWarningHeader, query.warning);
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
      FetchOne(reads[i], [join, i](absl::StatusOr<ConsumeFetched> answer) {
        join->Add([&](auto& all) { all[i].answer = std::move(answer); });
      });
    }
  }

  void FetchOne(const RecordScan::Read& read, Reply<ConsumeFetched> reply) {
    FetchForConsume(web_.api, {.caller = exchange_.caller},
                    {.topic = topic_->topic->name,
                     .topic_id = topic_->topic->id,
                     .partition = read.partition,
                     .offset = read.offset,
                     .last_read_epoch = read.last_epoch,
                     .read_committed = !scan_.query().uncommitted,
                     .bytes_max = read.bytes_max,
                     .as_batches = true},
                    std::move(reply));
  }

  void ScanNext() {
    const auto [read, answer] = std::move(fetched_.front());
    fetched_.pop_front();
    if (scan_.query().watch.has_value() && answer.ok() &&
        answer->tombstones_from.value_or(Offset(0)) > read.offset) {
      return OnFailure(MissedTombstones(topic_->topic->name, read), Duration(0));
    }
    const MonotonicTime start = web_.Now();
    const int64_t scanned = scan_.scanned_bytes();
    const absl::Status status =
        answer.ok()
            ? scan_.Scan(read, answer->batches, web_.api->limits.stored_decompressed_bytes_max(),
                         RecordDecoder(*web_.api, exchange_.caller, topic_->topic->name,
                                       scan_.query().decode_all))
            : answer.status();
    if (!status.ok() && !scan_.SkipsDeleted(read, status)) {
      failing_cursor_ = read.cursor;
      return OnFailure(status);
    }
    if (failing_cursor_ == read.cursor) failing_cursor_.reset();
    if (!failing_cursor_.has_value()) failing_since_.reset();
    Charge(start, scan_.scanned_bytes() - scanned);
    web_.reads.Post([self = shared_from_this()] { self->Continue(); });
  }

  // What a search looks at counts as read.
  void Charge(MonotonicTime start, int64_t bytes) {
    const CallQuotas quotas = web_.quotas();
    quotas.ChargeTime(exchange_.caller, start);
    resume_at_ = start + std::max(quotas.ChargeRequest(exchange_.caller, Method::kFetch, 0),
                                  quotas.ChargeAnswer(exchange_.caller, Method::kFetch,
                                                      static_cast<size_t>(bytes)));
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
    ListOffsets(*partitions, QueryOfPosition(v1::OFFSET_POSITION_LATEST), scan_.query().uncommitted,
                [this](const auto& ends) {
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
  std::vector<Counting> countings_;  // the last one is in progress
  MonotonicTime naming_ends_;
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
    const std::string id = query.watch.has_value() ? query.watch->ToBytes() : "";
    CATAMARAN_ASSIGN_OR_RETURN(CatalogTopicRef found,
                               FindTopic(*web->api, exchange.caller, Operation::kRead, topic, id));
    std::make_shared<RecordStream>(std::move(exchange), std::move(credit), std::move(found),
                                   std::move(query))
        ->Start();
    return absl::OkStatus();
  }();
  if (!started.ok()) exchange.Fail(started);
}

}  // namespace catamaran::broker
