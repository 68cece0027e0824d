// The driver of the C++ client library for tests/conformance (README.md).
#include <google/protobuf/util/json_util.h>

#include <atomic>
#include <deque>
#include <exception>
#include <fstream>
#include <future>
#include <iostream>
#include <map>
#include <memory>
#include <nlohmann/json.hpp>
#include <stdexcept>
#include <string>
#include <vector>

#include "base/error.h"
#include "base/mutex.h"
#include "base/thread_executor.h"
#include "client/admin.h"
#include "client/group_consumer.h"
#include "client/producer.h"
#include "client/queue.h"
#include "client/writer.h"

namespace catamaran::client {
namespace {

using Json = nlohmann::json;
using std::chrono::milliseconds;

constexpr size_t kShownBytesMax = 1'000;

Json ToJson(const absl::Status& status) {
  const char* outcome = OutcomeOf(status) == Outcome::kRejected ? "rejected" : "unknown";
  Json metadata = Json::object();
  const ErrorDetail detail = GetErrorDetail(status).value_or(ErrorDetail());
  for (const auto& [name, value] : detail.metadata) metadata[name] = value;
  return {{"error",
           {{"reason", std::string(ReasonName(ReasonOf(status)))},
            {"outcome", outcome},
            {"metadata", metadata},
            {"message", std::string(status.message())}}}};
}

std::optional<std::string> ToBytes(const Json& field) {
  if (field.is_null()) return std::nullopt;
  if (field.is_string()) return field.get<std::string>();
  return std::string(field.at("bytes").get<size_t>(), field.at("fill").get<std::string>()[0]);
}

Json ToJson(std::optional<std::string_view> bytes) {
  if (!bytes.has_value()) return nullptr;
  if (bytes->size() <= kShownBytesMax) return std::string(*bytes);
  Json shown = {{"fill", std::string(1, bytes->front())}, {"bytes", bytes->size()}};
  if (bytes->find_first_not_of(bytes->front()) != std::string_view::npos) shown["mixed"] = true;
  return shown;
}

Json ToJson(const ConsumedRecord& record) {
  Json json = {{"topic", std::string(record.topic)},
               {"partition", record.partition.value()},
               {"offset", record.offset.value()},
               {"key", ToJson(record.key)},
               {"value", ToJson(record.value)}};
  for (const RecordHeader& header : record.headers) {
    json["headers"].push_back({std::string(header.key), ToJson(header.value)});
  }
  return json;
}

Json ToJson(const ReadGap& gap) {
  constexpr const char* kCauses[] = {"deleted", "lost", "tombstones"};
  return {{"topic", gap.partition.topic},
          {"partition", gap.partition.partition.value()},
          {"cause", kCauses[static_cast<size_t>(gap.cause)]},
          {"position", gap.position.value()},
          {"resumes_at", gap.resumes_at.value()}};
}

WriterRecord ToWriterRecord(const Json& given) {
  WriterRecord record{.topic = given.at("topic"),
                      .key = ToBytes(given.value("key", Json())),
                      .value = ToBytes(given.value("value", Json()))};
  if (given.contains("partition")) {
    record.partition = PartitionIndex(given.at("partition").get<int32_t>());
  }
  for (const Json& header : given.value("headers", Json::array())) {
    record.headers.emplace_back(header.at(0).get<std::string>(), ToBytes(header.at(1)));
  }
  return record;
}

TransactionProgress ToProgress(const Json& given) {
  TransactionProgress progress{.group = given.at("group")};
  for (const Json& offset : given.at("offsets")) {
    ProcessedRecords& processed = progress.partitions.emplace_back();
    processed.partition = {offset.at("topic"),
                           PartitionIndex(offset.at("partition").get<int32_t>())};
    processed.next.offset = Offset(offset.at("offset").get<int64_t>());
    if (!offset.contains("first_offset")) continue;
    processed.first_offset = Offset(offset.at("first_offset").get<int64_t>());
  }
  return progress;
}

// Runs the loop on a thread of its own.
class Copier {
 public:
  Copier(const ClientOptions& client, const Json& command) {
    ProcessOptions options;
    options.group = command.at("group");
    options.subscription.topics = {command.at("from").get<std::string>()};
    if (command.contains("session_timeout_ms")) {
      options.subscription.session_timeout =
          milliseconds(command.at("session_timeout_ms").get<int64_t>());
    }
    options.should_stop = [this] { return stopped_.load(); };
    const auto copy = [to = command.at("to").get<std::string>()](auto records) {
      std::vector<WriterRecord> copies;
      for (const ConsumedRecord& record : records) {
        copies.push_back({.topic = to,
                          .key = std::optional<std::string>(record.key),
                          .value = std::optional<std::string>(record.value)});
      }
      return copies;
    };
    thread_->Post(
        [this, client, options, copy] { end_.set_value(Process(client, options, copy)); });
  }
  ~Copier() { stopped_ = true; }

  absl::Status Stop() {
    stopped_ = true;
    return end_.get_future().get();
  }

 private:
  std::atomic<bool> stopped_ = false;
  std::promise<absl::Status> end_;
  const std::unique_ptr<Executor> thread_ = MakeThreadExecutor("copier", SystemClock());
};

Json Answer(const absl::Status& status) { return status.ok() ? Json::object() : ToJson(status); }

Json ToJson(const QueueDelivery& delivery) {
  Json json = ToJson(static_cast<const ConsumedRecord&>(delivery));
  json["delivery_count"] = delivery.delivery_count;
  return json;
}

// A queue consumer, which commands drive, or the handler in the background.
class Worker {
 public:
  explicit Worker(std::unique_ptr<QueueConsumer> consumer) : consumer_(std::move(consumer)) {}
  ~Worker() {
    consumer_->Stop();
    finishes_ = true;
  }

  Json Take(const Json& command) {
    const MonotonicTime until =
        SystemClock().Now() + milliseconds(command.at("timeout_ms").get<int64_t>());
    Json records = Json::array();
    while (records.size() < command.at("count").get<size_t>()) {
      const auto next = consumer_->Receive(until - SystemClock().Now());
      if (!next.ok()) return ToJson(next.status());
      if (!next->has_value()) break;
      records.push_back(ToJson(taken_.emplace_back(**next)));
    }
    return {{"records", records}};
  }

  Json Settle(const Json& command) {
    const QueueDelivery& delivery = taken_.at(command.at("delivery"));
    const std::string outcome = command.at("outcome");
    const std::string reason = command.value("reason", "");
    std::optional<Duration> duration;
    if (command.contains("duration_ms")) duration = milliseconds(command.value("duration_ms", 0));
    if (outcome == "accept") return Answer(delivery.Accept().get());
    if (outcome == "release") return Answer(delivery.Release(duration, reason).get());
    if (outcome == "reject") return Answer(delivery.Reject(reason).get());
    return Answer(delivery.Extend(duration).get());
  }

  Json Close() {
    consumer_->Close();
    return Json::object();
  }

  void StartHandler() {
    thread_->Post([this] {
      end_.set_value(consumer_->Work([this](const QueueDelivery& each) { return Handle(each); }));
    });
  }

  Json Watch(const Json& command) {
    if (command.value("stop", false)) consumer_->Stop();
    if (command.value("finish", false)) finishes_ = true;
    MutexLock lock(&mu_);
    return {{"records", handled_}, {"lost", lost_}};
  }

  Json StopHandler() {
    consumer_->Stop();
    const absl::Status end = end_.get_future().get();
    MutexLock lock(&mu_);
    return end.ok() ? Json{{"records", handled_}} : ToJson(end);
  }

 private:
  absl::Status Handle(const QueueDelivery& delivery) {
    Note(delivery, /*is_lost=*/false);
    if (delivery.value == "panic")
      std::rethrow_exception(std::make_exception_ptr(std::runtime_error("the handler panicked")));
    while (delivery.value.value_or("").starts_with("hold") && !finishes_) {
      if (!delivery.WaitForLostLock(milliseconds(10))) continue;
      Note(delivery, /*is_lost=*/true);
      return absl::InternalError("the lock is lost");
    }
    MutexLock lock(&mu_);
    if (delivery.value == "fail") return absl::InternalError("the handler failed");
    if (delivery.value == "reject") return Rejection("the handler rejected");
    if (delivery.value == "slow") CondVar().WaitFor(&mu_, std::chrono::seconds(3));
    return absl::OkStatus();
  }

  void Note(const QueueDelivery& delivery, bool is_lost) {
    MutexLock lock(&mu_);
    (is_lost ? lost_ : handled_).push_back(ToJson(delivery));
  }

  const std::unique_ptr<QueueConsumer> consumer_;
  std::atomic<bool> finishes_ = false;
  std::vector<QueueDelivery> taken_;
  Mutex mu_;
  Json handled_ ABSL_GUARDED_BY(mu_) = Json::array();
  Json lost_ ABSL_GUARDED_BY(mu_) = Json::array();
  std::promise<absl::Status> end_;
  const std::unique_ptr<Executor> thread_ = MakeThreadExecutor("worker", SystemClock());
};

class QueueDriver {
 public:
  explicit QueueDriver(const ClientOptions& options)
      : options_(options), admin_(QueueAdmin::Create(options).value()) {}

  Json Do(const std::string& what, const Json& command) {
    const std::string queue = command.value("queue", "");
    const std::string worker = command.value("worker", "");
    if (what == "create_queue") {
      return Answer(
          admin_->CreateQueue({queue, command.at("topics"), command.at("configs")}).status());
    }
    if (what == "list_queues") return List();
    if (what == "describe_queue") return Describe(queue);
    if (what == "delete_queue") return Answer(admin_->DeleteQueue(queue));
    if (what == "reset_queue") {
      const TopicPartition partition{command.at("topic"),
                                     PartitionIndex(command.value("partition", 0))};
      return Answer(admin_->ResetQueue(queue, {{partition, Offset(command.value("offset", 0))}}));
    }
    if (what == "redrive_queue") {
      const auto result = admin_->RedriveQueue(queue);
      return result.ok() ? Json{{"records", result->records}} : ToJson(result.status());
    }
    if (what == "open_queue" || what == "start_handler") return Open(command);
    if (what == "take") return workers_.at(worker)->Take(command);
    if (what == "settle") return workers_.at(worker)->Settle(command);
    if (what == "close_queue") return workers_.at(worker)->Close();
    if (what == "watch_handler") return workers_.at(worker)->Watch(command);
    if (what == "stop_handler") return workers_.at(worker)->StopHandler();
    return ToJson(MakeError(Reason::kInvalidArgument, "There is no command " + what));
  }

 private:
  Json List() {
    const auto queues = admin_->ListQueues();
    if (!queues.ok()) return ToJson(queues.status());
    Json names = Json::array();
    for (const QueueSummary& queue : *queues) names.push_back(queue.name);
    return {{"queues", names}};
  }

  Json Describe(const std::string& name) {
    const auto described = admin_->DescribeQueue(name);
    if (!described.ok()) return ToJson(described.status());
    const QueueCounts& counts = described->queue.counts;
    return {
        {"topics", described->queue.topics}, {"waiting", counts.waiting}, {"locked", counts.locked},
        {"delayed", counts.delayed},         {"dying", counts.dying},     {"dead", counts.dead}};
  }

  Json Open(const Json& command) {
    QueueConsumerOptions options;
    options.queue = command.at("queue");
    options.topics = command.value("topics", options.topics);
    options.max_unsettled = command.value("concurrency", command.value("max_unsettled", 1));
    if (command.contains("processing_timeout_ms")) {
      options.processing_timeout = milliseconds(command.value("processing_timeout_ms", 0));
    }
    auto consumer = QueueConsumer::Create(options_, options);
    if (!consumer.ok()) return ToJson(consumer.status());
    auto& worker = workers_[command.at("worker")] = std::make_unique<Worker>(*std::move(consumer));
    if (command.at("do") == "start_handler") worker->StartHandler();
    return Json::object();
  }

  const ClientOptions options_;
  const std::unique_ptr<QueueAdmin> admin_;
  std::map<std::string, std::unique_ptr<Worker>> workers_;
};

class Driver {
 public:
  Json Do(const Json& command) {
    const std::string what = command.at("do");
    if (what == "connect") return Connect(command);
    if (what == "create_topic") return CreateTopic(command);
    if (what == "delete_topic")
      return Answer(admin_->DeleteTopic(command.at("topic").get<std::string>()).status());
    if (what == "list_topics") return ListTopics();
    if (what == "call") return Call(command);
    if (what == "add_partitions") return AddPartitions(command);
    if (what == "describe_topic") return DescribeTopic(command);
    if (what == "send") return Send(command);
    if (what == "flush") return Flush();
    if (what == "close_producer") return Answer(producer_->Close());
    if (what == "defaults") {
      return {{"poll_interval_max_ms", GroupConsumerOptions().poll_interval_max / milliseconds(1)}};
    }
    if (what == "subscribe") return Subscribe(command);
    if (what == "read") return Read(command);
    if (what == "commit") return Answer(readers_.at(command.at("reader"))->Commit());
    if (what == "close_reader") {
      readers_.extract(command.at("reader").get<std::string>()).mapped()->Close();
      return Json::object();
    }
    if (what == "open_writer") return OpenWriter(command);
    if (what == "transact") return Transact(command);
    if (what == "start_copy") {
      copiers_[command.at("copier")] = std::make_unique<Copier>(options_, command);
      return Json::object();
    }
    if (what == "stop_copy") {
      return Answer(copiers_.extract(command.at("copier").get<std::string>()).mapped()->Stop());
    }
    if (what == "list_transactions") return ListTransactions();
    if (what == "describe_transaction") return DescribeTransaction(command);
    if (what == "abort_transaction") {
      return Answer(admin_->AbortTransaction(command.at("id").get<std::string>()));
    }
    if (!queues_.has_value()) queues_.emplace(options_);
    return queues_->Do(what, command);
  }

 private:
  Json Connect(const Json& command) {
    options_.bootstrap = command.at("bootstrap").get<std::vector<std::string>>();
    if (command.contains("security")) Secure(command.at("security"));
    ProducerOptions options;
    options.delivery_timeout = milliseconds(command.at("delivery_timeout_ms").get<int64_t>());
    auto producer = Producer::Create(options_, std::move(options));
    auto admin = Admin::Create(options_);
    if (!producer.ok()) return ToJson(producer.status());
    if (!admin.ok()) return ToJson(admin.status());
    producer_ = *std::move(producer);
    admin_ = *std::move(admin);
    return Json::object();
  }

  void Secure(const Json& given) {
    options_.tls = {.enabled = true,
                    .ca_file = given.value("ca_file", ""),
                    .certificate_file = given.value("certificate_file", ""),
                    .key_file = given.value("key_file", ""),
                    .server_name = given.value("server_name", "")};
    options_.login.user = given.value("user", "");
    options_.login.password = given.value("password", "");
    if (!given.contains("token_file")) return;
    options_.login.token = [path = given.value("token_file", "")]() -> absl::StatusOr<std::string> {
      std::string token;
      std::ifstream(path) >> token;
      return token;
    };
  }

  Json CreateTopic(const Json& command) {
    NewTopic topic;
    topic.name = command.at("topic");
    topic.partition_count = command.at("partitions");
    topic.replication_factor = command.at("replication_factor");
    topic.configs = command.at("configs").get<std::map<std::string, std::string>>();
    return Answer(admin_->CreateTopic(topic).status());
  }

  Json AddPartitions(const Json& command) {
    const std::string topic = command.at("topic");
    return Answer(admin_->CreatePartitions(topic, command.at("partitions")).status());
  }

  Json DescribeTopic(const Json& command) {
    const auto topic = admin_->DescribeTopic(command.at("topic").get<std::string>());
    return topic.ok() ? Json{{"partitions", topic->partitions.size()}} : ToJson(topic.status());
  }

  Json Call(const Json& command) {
    namespace protobuf = google::protobuf;
    const std::string method = command.at("method");
    const auto make = [&](const char* role) {
      const protobuf::Descriptor* type =
          protobuf::DescriptorPool::generated_pool()->FindMessageTypeByName(
              "catamaran.v1." + method.substr(method.find('/') + 1) + role);
      return std::unique_ptr<protobuf::Message>(
          protobuf::MessageFactory::generated_factory()->GetPrototype(type)->New());
    };
    const auto request = make("Request");
    const auto response = make("Response");
    if (!protobuf::util::JsonStringToMessage(command.at("request").dump(), request.get()).ok())
      std::abort();
    if (absl::Status status = admin_->Call(*request, response.get()); !status.ok())
      return ToJson(status);
    protobuf::util::JsonPrintOptions options;
    options.preserve_proto_field_names = true;
    std::string text;
    if (!protobuf::util::MessageToJsonString(*response, &text, options).ok()) std::abort();
    return {{"response", Json::parse(text)}};
  }

  Json ListTopics() {
    const auto topics = admin_->ListTopics();
    if (!topics.ok()) return ToJson(topics.status());
    Json names = Json::array();
    for (const TopicDescription& topic : *topics) names.push_back(topic.name);
    return {{"topics", names}};
  }

  Json Send(const Json& command) {
    const std::string topic = command.at("topic");
    for (const Json& given : command.at("records")) {
      const std::optional<std::string> key = ToBytes(given.value("key", Json()));
      const std::optional<std::string> value = ToBytes(given.value("value", Json()));
      std::deque<std::string> texts;  // that the headers' views are of
      std::vector<RecordHeader> headers;
      for (const Json& header : given.value("headers", Json::array())) {
        texts.push_back(header.at(0));
        headers.push_back({.key = texts.back(), .value = std::nullopt});
        if (header.at(1).is_null()) continue;
        texts.push_back(header.at(1));
        headers.back().value = texts.back();
      }
      ProducerRecord record{.topic = topic, .partition = {}, .key = key, .value = value};
      record.headers = headers;
      if (command.contains("partition")) {
        record.partition = PartitionIndex(command.at("partition").get<int32_t>());
      }
      DeliveryFuture result = producer_->SendFuture(record);
      if (!command.value("forget", false)) sent_.push_back(std::move(result));
    }
    return Json::object();
  }

  Json Flush() {
    Json results = Json::array();
    for (auto& result : std::exchange(sent_, {})) {
      const absl::StatusOr<Delivery> delivery = result.get();
      results.push_back(delivery.ok() ? Json{{"partition", delivery->partition.value()},
                                             {"offset", delivery->offset.value()}}
                                      : ToJson(delivery.status()));
    }
    Json answer = Answer(producer_->Flush());
    answer["results"] = results;
    return answer;
  }

  Json Subscribe(const Json& command) {
    GroupConsumerOptions options;
    options.group = command.at("group");
    options.subscription.topics = command.at("topics").get<std::vector<std::string>>();
    options.subscription.instance_id = command.value("instance_id", "");
    if (command.contains("session_timeout_ms")) {
      options.subscription.session_timeout =
          milliseconds(command.at("session_timeout_ms").get<int64_t>());
    }
    if (command.contains("poll_interval_max_ms")) {
      const Duration limit = milliseconds(command.at("poll_interval_max_ms").get<int64_t>());
      options.poll_interval_max = limit == Duration(0) ? kForever : limit;
    }
    if (command.value("on_gap", false)) {
      options.on_gap = [this](const ReadGap& gap) { gaps_.push_back(ToJson(gap)); };
    }
    auto reader = GroupConsumer::Create(options_, options);
    if (!reader.ok()) return ToJson(reader.status());
    readers_[command.at("reader")] = *std::move(reader);
    return Json::object();
  }

  Json Read(const Json& command) {
    GroupConsumer& reader = *readers_.at(command.at("reader"));
    const MonotonicTime until =
        SystemClock().Now() + milliseconds(command.at("timeout_ms").get<int64_t>());
    const size_t count = command.at("count");
    Json records = Json::array();
    while (records.size() < count && SystemClock().Now() < until) {
      const auto polled =
          reader.Poll(until - SystemClock().Now(), static_cast<int32_t>(count - records.size()));
      if (!polled.ok()) {
        Json failed = ToJson(polled.status());
        if (!records.empty()) failed["records"] = records;
        return failed;
      }
      for (const ConsumedRecord& record : *polled) records.push_back(ToJson(record));
    }
    Json answer = {{"records", records}, {"gaps", std::exchange(gaps_, Json::array())}};
    if (records.empty() || !command.value("commit", true)) return answer;
    const absl::Status committed = reader.Commit();
    if (!committed.ok()) answer["commit_error"] = ToJson(committed).at("error");
    return answer;
  }

  Json OpenWriter(const Json& command) {
    auto opened = Writer::Open(options_, command.at("name"));
    if (!opened.ok()) return ToJson(opened.status());
    const auto& writer = writers_[command.at("writer")] = *std::move(opened);
    return {{"sequence", writer->sequence()}, {"state", writer->state()}};
  }

  Json Transact(const Json& command) {
    std::vector<WriterRecord> records;
    for (const Json& given : command.at("records")) records.push_back(ToWriterRecord(given));
    std::optional<TransactionProgress> progress;
    if (command.contains("progress")) progress = ToProgress(command.at("progress"));
    Writer& writer = *writers_.at(command.at("writer"));
    const auto written =
        writer.Transact(records, progress, ToBytes(command.value("state", Json())));
    if (!written.ok()) return ToJson(written.status());
    Json partitions = Json::array();
    for (const WrittenRecords& each : *written) {
      partitions.push_back({{"topic", each.partition.topic},
                            {"partition", each.partition.partition.value()},
                            {"first_offset", each.first_offset.value()},
                            {"last_offset", each.last_offset.value()}});
    }
    return {{"sequence", writer.sequence()}, {"partitions", partitions}};
  }

  Json ListTransactions() {
    const auto list = admin_->ListTransactions({.include_finished = true});
    if (!list.ok()) return ToJson(list.status());
    if (!list->incomplete.ok()) return ToJson(list->incomplete);
    Json ids = Json::array();
    for (const TransactionSummary& transaction : list->transactions) ids.push_back(transaction.id);
    return {{"ids", ids}};
  }

  Json DescribeTransaction(const Json& command) {
    constexpr const char* kStates[] = {"unknown",  "empty",     "open",   "committing",
                                       "aborting", "committed", "aborted"};
    const auto described = admin_->DescribeTransaction(command.at("id").get<std::string>());
    if (!described.ok()) return ToJson(described.status());
    return {{"state", kStates[static_cast<size_t>(described->transaction.state)]},
            {"sequence", described->transaction.sequence}};
  }

  ClientOptions options_;
  std::unique_ptr<Producer> producer_;
  std::unique_ptr<Admin> admin_;
  std::map<std::string, std::unique_ptr<GroupConsumer>> readers_;
  std::map<std::string, std::unique_ptr<Writer>> writers_;
  std::map<std::string, std::unique_ptr<Copier>> copiers_;
  std::optional<QueueDriver> queues_;
  std::vector<DeliveryFuture> sent_;
  Json gaps_ = Json::array();  // that handlers have got during this read
};

}  // namespace
}  // namespace catamaran::client

int main() {
  catamaran::client::Driver driver;
  for (std::string line; std::getline(std::cin, line);) {
    std::cout << driver.Do(nlohmann::json::parse(line)).dump() << std::endl;
  }
}
