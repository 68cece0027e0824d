#include "tests/cluster/transfers.h"

#include <algorithm>
#include <atomic>
#include <cstdio>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "base/random.h"
#include "base/thread_executor.h"
#include "catamaran/v1/consumer_service.grpc.pb.h"
#include "catamaran/v1/group_service.grpc.pb.h"
#include "catamaran/v1/transaction_service.grpc.pb.h"
#include "client/rpc/rpc_status.h"
#include "grpcpp/grpcpp.h"
#include "tests/cluster/login.h"

namespace catamaran::cluster {
namespace {

constexpr int kTellers = 3;
constexpr Duration kBetweenTransfers = std::chrono::milliseconds(10);
constexpr Duration kBetweenAttempts = std::chrono::milliseconds(50);
// The first attempt is shorter than most faults, so that the next one overtakes it. Later ones get
// more time, since each attempt of a refused transaction does all of its work again.
constexpr Duration kAttemptTimeMin = std::chrono::seconds(1);
constexpr Duration kAttemptTimeMax = std::chrono::seconds(16);

// Calls some brokers in turn. One owner.
class AnyOfBrokers {
 public:
  explicit AnyOfBrokers(const std::vector<std::string>& addresses) {
    grpc::ChannelArguments arguments;
    arguments.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);
    arguments.SetInt(GRPC_ARG_INITIAL_RECONNECT_BACKOFF_MS, 100);
    arguments.SetInt(GRPC_ARG_MAX_RECONNECT_BACKOFF_MS, 500);
    for (const std::string& address : addresses) {
      channels_.push_back(grpc::CreateCustomChannel(address, CredentialsOfStubs(), arguments));
    }
  }

  const std::shared_ptr<grpc::Channel>& Next() { return channels_[turn_++ % channels_.size()]; }

  // Sends the same request again until it succeeds or is refused for good, for at most kPatience.
  template <class Stub, class Request, class Response>
  absl::StatusOr<Response> Call(grpc::Status (Stub::*method)(grpc::ClientContext*, const Request&,
                                                             Response*),
                                const Request& request) {
    const MonotonicTime deadline = SystemClock().Now() + kPatience;
    Duration limit = kAttemptTimeMin;
    for (;; Pause(kBetweenAttempts)) {
      grpc::ClientContext context;
      context.set_deadline(gpr_time_from_nanos(limit.count(), GPR_TIMESPAN));
      Stub stub(Next());
      Response response;
      const absl::Status status =
          client::rpc::FromGrpcStatus((stub.*method)(&context, request, &response), "a broker");
      if (status.ok()) return response;
      if (absl::IsDeadlineExceeded(status)) limit = std::min(2 * limit, kAttemptTimeMax);
      const bool is_unknown = OutcomeOf(status) == Outcome::kUnknown;
      unknown_ += is_unknown;
      const bool is_final = !is_unknown && !IsRetriable(ReasonOf(status));
      if (is_final || SystemClock().Now() > deadline) return status;
    }
  }
  int64_t unknown() const { return unknown_; }  // outcomes of attempts

 private:
  std::vector<std::shared_ptr<grpc::Channel>> channels_;
  size_t turn_ = 0;
  int64_t unknown_ = 0;
};

}  // namespace

// One writer. A record is "<amount> <transfer>", and the amounts of a transfer add up to 0. Each
// transfer also commits its sequence number as an offset of the teller's own group. Some claim an
// offset that is processed already: their partitions store them while the group refuses them.
class Teller {
 public:
  Teller(const std::vector<std::string>& brokers, int index)
      : name_(absl::StrCat("teller-", index)),
        brokers_(brokers),
        random_(static_cast<uint64_t>(index)),
        executor_(MakeThreadExecutor(name_, SystemClock())) {
    executor_->Post([this] {
      while (!stopping_ && problems == 0) {
        Transfer(/*is_doomed=*/sequence_ > 0 && random_.OneIn(4));
        Pause(kBetweenTransfers);
      }
    });
  }
  ~Teller() { Stop(); }

  int64_t sequence() const { return sequence_; }
  // Waits for the outcome of the current transfer. The other methods need that.
  void Stop() {
    stopping_ = true;
    executor_.reset();
  }
  const Records& acknowledged() const { return acknowledged_; }

  void CheckProgress() {
    v1::GetWriterRequest of_writer;
    of_writer.set_writer(name_);
    const auto writer = brokers_.Call(&v1::TransactionService::Stub::GetWriter, of_writer);
    if (!writer.ok()) return Problem(absl::StrCat("GetWriter: ", writer.status().ToString()));
    if (writer->sequence() != sequence_ || writer->state() != state_) {
      Problem(absl::StrCat(name_, " is at ", state_, ", not at ", writer->ShortDebugString()));
    }
    v1::FetchOffsetsRequest of_group;  // it waits while an offset is pending
    of_group.set_group(name_);
    const auto group = brokers_.Call(&v1::GroupService::Stub::FetchOffsets, of_group);
    if (!group.ok()) return Problem(absl::StrCat("FetchOffsets: ", group.status().ToString()));
    if (group->offsets().empty() || group->offsets(0).offset() != sequence_) {
      Problem(absl::StrCat(name_, " is at ", state_, ", its group at ", group->ShortDebugString()));
    }
    std::printf("%s: %ld transfers committed, %ld refused; %ld attempts had an unknown outcome\n",
                name_.c_str(), sequence(), refused_, brokers_.unknown());
  }

 private:
  v1::TransactRequest MakeTransfer(bool is_doomed) {
    v1::TransactRequest request;
    request.set_writer(name_);
    request.set_sequence(sequence_ + 1);
    request.set_state(absl::StrCat(name_, ".", sequence_ + 1, is_doomed ? ".refused" : ""));
    const int64_t payer = random_.Between(0, kPartitions - 1);
    const int64_t payees = random_.Between(1, kPartitions - 1);
    const int64_t amount = random_.Between(1, 1'000);
    for (int64_t i = 0; i <= payees; ++i) {
      v1::TransactRequest::Write* write = request.add_records();
      write->set_topic(kAccounts);
      write->set_partition(static_cast<int32_t>((payer + i) % kPartitions));
      write->mutable_record()->set_value(
          absl::StrCat(i == 0 ? -amount * payees : amount, " ", request.state()));
    }
    request.mutable_progress()->set_group(name_);
    v1::TransactRequest::Processed* processed = request.mutable_progress()->add_partitions();
    processed->mutable_next()->set_topic(kAccounts);
    processed->mutable_next()->set_offset(sequence_ + 1);
    processed->set_first_offset(is_doomed ? sequence_ - 1 : sequence_.load());
    return request;
  }

  void Transfer(bool is_doomed) {
    const v1::TransactRequest request = MakeTransfer(is_doomed);
    const auto response = brokers_.Call(&v1::TransactionService::Stub::Transact, request);
    if (is_doomed && NumberIn(response.status(), "committed_offset") == sequence_) {
      ++refused_;
      return;
    }
    if (is_doomed || !response.ok()) {
      return Problem(absl::StrCat(request.state(), " ends with ", response.status().ToString()));
    }
    for (const v1::TransactResponse::Written& written : response->partitions()) {
      for (const v1::TransactRequest::Write& write : request.records()) {
        if (write.partition() != written.partition()) continue;
        acknowledged_[{written.partition(), written.first_offset()}] = write.record().value();
      }
    }
    state_ = request.state();
    ++sequence_;
  }

  const std::string name_;
  std::atomic<bool> stopping_{false};
  std::atomic<int64_t> sequence_{0};  // of the last committed transfer
  AnyOfBrokers brokers_;
  Random random_;
  std::string state_;
  Records acknowledged_;
  int64_t refused_ = 0;
  std::unique_ptr<Executor> executor_;
};

namespace {

absl::StatusOr<v1::FetchResponse> FetchAccount(AnyOfBrokers& brokers, Place from,
                                               v1::IsolationLevel level) {
  v1::FetchRequest request;
  request.set_topic(kAccounts);
  request.set_partition(from.partition);
  request.set_offset(from.offset);
  request.set_isolation_level(level);
  return brokers.Call(&v1::ConsumerService::Stub::Fetch, request);
}

bool IsNothingOpen(AnyOfBrokers& brokers) {
  for (int32_t account = 0; account < kPartitions; ++account) {
    const auto read = FetchAccount(brokers, {account, 0}, v1::ISOLATION_LEVEL_READ_COMMITTED);
    if (!read.ok() || read->last_stable_offset() != read->high_watermark()) return false;
  }
  const auto listed =
      brokers.Call(&v1::TransactionService::Stub::ListTransactions, v1::ListTransactionsRequest());
  return listed.ok() && !listed->has_incomplete() && listed->transactions().empty();
}

Records FetchAccounts(AnyOfBrokers& brokers, v1::IsolationLevel level) {
  Records records;
  for (Place at{0, 0}; at.partition < kPartitions;) {
    const auto read = FetchAccount(brokers, at, level);
    if (!read.ok()) {
      Problem(absl::StrCat("Fetch: ", read.status().ToString()));
      break;
    }
    for (const v1::StoredRecord& record : read->records()) {
      records[{at.partition, record.offset()}] = record.value();
    }
    at = read->records().empty() ? Place{at.partition + 1, 0}
                                 : Place{at.partition, read->next_offset()};
  }
  return records;
}

// The first `count` records that a new group gets.
Records ConsumeAccounts(AnyOfBrokers& brokers, const std::string& group, size_t count) {
  grpc::ClientContext context;
  context.set_deadline(gpr_time_from_nanos(kPatience.count(), GPR_TIMESPAN));
  v1::GroupService::Stub stub(brokers.Next());
  const auto stream = stub.Consume(&context);
  v1::ConsumeRequest request;
  request.mutable_open()->set_group(group);
  request.mutable_open()->add_topics(kAccounts);
  request.mutable_open()->set_offset_reset(v1::OFFSET_RESET_EARLIEST);
  request.mutable_open()->set_automatic_acknowledge(true);
  stream->Write(request);
  Records records;
  for (v1::ConsumeResponse response; records.size() < count && stream->Read(&response);) {
    for (const v1::StoredRecord& record : response.records().records()) {
      records[{response.records().partition(), record.offset()}] = record.value();
    }
  }
  context.TryCancel();
  const grpc::Status end = stream->Finish();
  if (records.size() < count) Problem(absl::StrCat("Consume: ", end.error_message()));
  return records;
}

// An extra record is aborted or stored twice. A missing one is lost, or its transfer is torn.
void CompareTransfers(const std::string& reader, const Records& read, const Records& acknowledged) {
  const auto report = [&](const Records& some, const Records& all, const char* what) {
    for (const auto& [place, value] : some) {
      if (const auto it = all.find(place); it != all.end() && it->second == value) continue;
      return Problem(absl::StrCat(reader, what, "\"", value, "\" at offset ", place.offset, " of ",
                                  kAccounts, "-", place.partition));
    }
  };
  report(read, acknowledged, " gets what wasn't committed: ");
  report(acknowledged, read, " lacks what was committed: ");
}

// What is left of `all` for a reader that has come as far as `read`.
Records UpToLastRead(Records all, const Records& read) {
  std::erase_if(all, [&](const auto& record) {
    const auto later = read.lower_bound(record.first);
    return later == read.end() || later->first.partition != record.first.partition;
  });
  return all;
}

void CheckBalance(const Records& stored) {
  int64_t sum = 0;
  for (const auto& [place, value] : stored) sum += std::stoll(value);
  if (sum != 0) Problem(absl::StrCat("the sum of the accounts has changed by ", sum));
}

}  // namespace

Transfers::Transfers(const std::vector<std::string>& brokers)
    : brokers_(brokers), reader_(brokers, kAccounts) {
  for (int i = 0; i < kTellers; ++i) tellers_.push_back(std::make_unique<Teller>(brokers, i));
}

Transfers::~Transfers() = default;

bool Transfers::AwaitNext() const {
  std::vector<int64_t> running;
  for (const auto& teller : tellers_) running.push_back(teller->sequence() + 1);
  const auto has_passed = [](const auto& teller, int64_t one) { return teller->sequence() > one; };
  return Await([&] {
    return problems > 0 ||
           std::equal(tellers_.begin(), tellers_.end(), running.begin(), has_passed);
  });
}

void Transfers::Finish() {
  Records acknowledged;
  for (const auto& teller : tellers_) {
    teller->Stop();
    acknowledged.insert(teller->acknowledged().begin(), teller->acknowledged().end());
  }
  AnyOfBrokers any(brokers_);
  if (!Await([&] { return IsNothingOpen(any); })) return Problem("a transaction stays open");
  for (const auto& teller : tellers_) teller->CheckProgress();

  const Records stored = ReadAll(brokers_, kAccounts);
  CheckBalance(stored);
  CompareTransfers("the C++ consumer", stored, acknowledged);
  const Records live = reader_.Finish();
  CompareTransfers("the consumer in the storm", live, UpToLastRead(acknowledged, live));
  // A broker leads some accounts, follows others, and has no replica of the rest.
  for (size_t i = 0; i < brokers_.size() && problems == 0; ++i) {
    AnyOfBrokers one({brokers_[i]});
    CompareTransfers(absl::StrCat("Fetch at broker ", i + 1),
                     FetchAccounts(one, v1::ISOLATION_LEVEL_READ_COMMITTED), acknowledged);
    CompareTransfers(absl::StrCat("Consume at broker ", i + 1),
                     ConsumeAccounts(one, absl::StrCat("audit-", i), stored.size()), acknowledged);
  }
  const size_t all = FetchAccounts(any, v1::ISOLATION_LEVEL_READ_UNCOMMITTED).size();
  if (all <= stored.size()) return Problem("no record was aborted, so the run shows too little");
  std::printf("%zu records of transfers are committed and %zu aborted; %zu were read meanwhile\n",
              stored.size(), all - stored.size(), live.size());
}

}  // namespace catamaran::cluster
