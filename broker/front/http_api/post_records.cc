#include "broker/front/http_api/post_records.h"

#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "base/error.h"
#include "base/text.h"
#include "broker/front/http_api/answers.h"
#include "broker/front/http_api/record_schemas.h"
#include "broker/front/web/call_method.h"
#include "broker/front/web/url_text.h"
#include "broker/routing/wire_error.h"
#include "broker/service/access.h"
#include "broker/service/schemas/registry.h"
#include "schema/json_text.h"

namespace catamaran::broker {
namespace {

// At least as much as a batch needs besides its records, and a record besides its message.
constexpr int64_t kPostedBatchOverheadBytes = 128;
constexpr int64_t kPostedRecordOverheadBytes = 32;
constexpr int64_t kPostedBatchBytesMax = 1 << 20;

// One that has a leader, if there is any.
int32_t PartitionForKeyless(const ServiceContext& api, const metadata::TopicState& topic) {
  const size_t count = topic.partitions.size();
  size_t chosen = api.random->Below(count);
  for (size_t i = 0; i < count && topic.partitions[chosen].leader == kNoBroker; ++i) {
    chosen = (chosen + 1) % count;
  }
  return static_cast<int32_t>(chosen);
}

class RecordPost : public std::enable_shared_from_this<RecordPost> {
 public:
  explicit RecordPost(Exchange exchange) : exchange_(std::move(exchange)) {}

  void Start(const std::string& topic) {
    if (const absl::Status ready = Prepare(topic); !ready.ok() || parameters_.empty()) {
      return Send(ready);
    }
    ReadSchemas(
        *exchange_.web->api, exchange_.caller, /*is_immutable=*/false,
        [this](const SchemaReader& reader) {
          return EncodePostedRecords(reader, parameters_, &records_);
        },
        [self = shared_from_this()](const absl::Status& encoded) {
          self->exchange_.web->calls.Post([self, encoded] { self->Send(encoded); });
        });
  }

 private:
  absl::Status Prepare(const std::string& name) {
    const WebContext& web = *exchange_.web;
    const Caller& caller = exchange_.caller;
    CATAMARAN_RETURN_IF_ERROR(exchange_.CheckCanChange());
    CATAMARAN_ASSIGN_OR_RETURN(parameters_, ParseUrlQuery(exchange_.request.query));
    // Without the metadata, every topic would be unknown.
    CATAMARAN_RETURN_IF_ERROR(
        web.admission->AdmitCall(web.SenderOf(caller), {}, Work::kWriting).status());
    CATAMARAN_ASSIGN_OR_RETURN(topic_, FindTopic(*web.api, caller, Operation::kWrite, name));
    const auto encodes = [this](const std::string& side) {
      return parameters_.contains(side + "_subject") || parameters_.contains(side + "_schema_id");
    };
    const std::string body = std::exchange(exchange_.request.body, {});
    CATAMARAN_ASSIGN_OR_RETURN(records_,
                               ParseRecordLines(body, encodes("key"), encodes("value"), &warning_));
    return absl::OkStatus();
  }

  void Send(absl::Status ready) {
    if (ready.ok()) ready = FillLanes();
    if (!ready.ok()) return exchange_.Fail(ready);
    open_lanes_ = lanes_.size();
    for (const auto& [partition, lane] : lanes_) SendFrom(partition, 0);
  }

  absl::Status FillLanes() {
    const std::string& name = topic_->topic->name;
    const auto count = static_cast<int32_t>(topic_->topic->partitions.size());
    const int32_t keyless = PartitionForKeyless(*exchange_.web->api, *topic_->topic);
    for (size_t i = 0; i < records_.size(); ++i) {
      auto& [record, partition] = records_[i];
      if (!partition.has_value()) {
        partition = record.has_key() ? PartitionForKey(record.key(), count).value() : keyless;
      }
      if (*partition >= count) {
        return MakeError(
            Reason::kUnknownPartition,
            Cat("Record ", i + 1, " is for partition ", *partition, ", but topic '", name,
                "' has the partitions 0 to ", count - 1, ". No record was stored."));
      }
      lanes_[*partition].push_back(i);
    }
    outcomes_.assign(records_.size(), R"("reason":"NOT_SENT")");
    return absl::OkStatus();
  }

  void SendFrom(int32_t partition, size_t begin) {
    const std::vector<size_t>& lane = lanes_[partition];
    if (begin == lane.size()) return EndLane();
    v1::ProduceRequest request;
    request.set_topic(topic_->topic->name);
    request.set_topic_id(topic_->topic->id.uuid.ToBytes());
    request.set_partition(partition);
    int64_t room = std::min<int64_t>(topic_->config.max_message_bytes, kPostedBatchBytesMax) -
                   kPostedBatchOverheadBytes;
    size_t end = begin;
    for (; end < lane.size(); ++end) {
      v1::Record& record = records_[lane[end]].record;
      room -= static_cast<int64_t>(record.ByteSizeLong()) + kPostedRecordOverheadBytes;
      if (room < 0 && end > begin) break;
      *request.add_records() = std::move(record);
    }
    CallMethod(
        exchange_.web, exchange_.caller, Method::kProduce, request.SerializeAsString(),
        [self = shared_from_this(), partition, begin, end](absl::StatusOr<AnyMessage> answer) {
          self->OnStored(partition, begin, end, BaseOffsetOf(answer));
        });
  }

  static absl::StatusOr<int64_t> BaseOffsetOf(const absl::StatusOr<AnyMessage>& answer) {
    CATAMARAN_RETURN_IF_ERROR(answer.status());
    const auto& result = static_cast<const v1::ProduceResponse&>(**answer).results(0);
    if (result.has_error()) return FromProto(result.error());
    return result.receipt().base_offset();
  }

  void OnStored(int32_t partition, size_t begin, size_t end, const absl::StatusOr<int64_t>& base) {
    for (size_t i = begin; i < end; ++i) {
      outcomes_[lanes_[partition][i]] =
          base.ok() ? Cat("\"offset\":", *base + static_cast<int64_t>(i - begin))
                    : Cat("\"reason\":\"", ReasonNameOf(base.status()), "\"");
    }
    if (base.ok()) {
      stored_ += end - begin;
      return SendFrom(partition, end);
    }
    // An unknown outcome matters most: after it, a retry can store records twice.
    if (failure_.ok() || OutcomeOf(base.status()) == Outcome::kUnknown) failure_ = base.status();
    EndLane();
  }

  void EndLane() {
    if (--open_lanes_ > 0) return;
    std::string list = "\"records\":[";
    for (size_t i = 0; i < records_.size(); ++i) {
      absl::StrAppend(&list, i == 0 ? "" : ",", "{\"partition\":", *records_[i].partition, ",",
                      outcomes_[i], "}");
    }
    list += "]";
    if (!warning_.empty()) AppendJsonString(&list.append(",\"warning\":"), warning_);
    if (failure_.ok()) return Answer(JsonResponse(Cat("{", list, "}")));
    if (stored_ == 0) return exchange_.Fail(failure_);
    // Not the status of the error: after some of those, tools repeat the whole request.
    HttpResponse response =
        ErrorResponse(MakeError(ReasonOf(failure_),
                                Cat("Only ", stored_, " of ", records_.size(),
                                    " records were stored; \"records\" says which. One of the "
                                    "others failed so: ",
                                    failure_.message())),
                      "409 Conflict");
    response.body.insert(response.body.rfind('}'), Cat(",", list));
    Answer(std::move(response));
  }

  void Answer(HttpResponse response) {
    if (!warning_.empty()) response.headers.emplace_back(kWarningHeader, warning_);
    exchange_.reply(std::move(response));
  }

  Exchange exchange_;
  std::map<std::string, std::string> parameters_;
  CatalogTopicRef topic_;
  std::vector<PostedRecord> records_;
  std::string warning_;
  std::vector<std::string> outcomes_;             // by record: a member of its JSON
  std::map<int32_t, std::vector<size_t>> lanes_;  // the records of each partition
  size_t open_lanes_ = 0;
  size_t stored_ = 0;
  absl::Status failure_;
};

}  // namespace

void ServePostRecords(Exchange exchange, const std::string& topic) {
  std::make_shared<RecordPost>(std::move(exchange))->Start(topic);
}

}  // namespace catamaran::broker
