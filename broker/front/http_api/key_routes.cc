#include "broker/front/http_api/key_routes.h"

#include <memory>
#include <utility>

#include "base/error.h"
#include "base/text.h"
#include "broker/front/http_api/answers.h"
#include "broker/front/http_api/key_answers.h"
#include "broker/front/web/call_method.h"
#include "broker/service/access.h"

namespace catamaran::broker {
namespace {

using OpenExchange = std::shared_ptr<Exchange>;

// Values can be withheld while clients don't take their answers, since reading has no effect.
void ReplyWithValues(Exchange& exchange, HttpResponse response) {
  const WebContext& web = *exchange.web;
  absl::StatusOr<StreamCredit> credit = web.admission->AdmitAnswer(
      web.SenderOf(exchange.caller), std::ssize(response.body), Work::kReading, {});
  if (!credit.ok()) return exchange.Fail(credit.status());
  response.credit = *std::move(credit);
  exchange.reply(std::move(response));
}

absl::StatusOr<CatalogTopicRef> FindTopicFor(const Exchange& exchange, Operation operation,
                                             const std::string& name) {
  const WebContext& web = *exchange.web;
  // Without the metadata, every topic would be unknown.
  CATAMARAN_RETURN_IF_ERROR(
      web.admission
          ->AdmitCall(web.SenderOf(exchange.caller), {}, WorkOf(operation, Resource::kTopic))
          .status());
  return FindTopic(*web.api, exchange.caller, operation, name);
}

void ReadKeyFor(const OpenExchange& open, KeyRead read) {
  const std::string call = read.call.SerializeAsString();
  CallMethod(
      open->web, open->caller, Method::kGetKey, call,
      [open, read = std::move(read)](absl::StatusOr<AnyMessage> answer) mutable {
        if (answer.ok()) {
          auto& found = static_cast<v1::GetKeyResponse&>(**answer);
          return ReplyWithValues(*open, AnswerOfKeyRead(read, std::move(found)));
        }
        if (!read.waits_in_tagged_topic || ReasonOf(answer.status()) != Reason::kTopicIdMismatch)
          return open->reply(AnswerOfKeyRead(read, answer.status()));
        // The topic was recreated, so the key has changed, whatever its version is now.
        read.waits_in_tagged_topic = false;
        read.call.clear_topic_id();
        read.call.clear_max_wait_ms();
        ReadKeyFor(open, std::move(read));
      },
      open->client.leaving);
}

void WriteKeyFor(const OpenExchange& open, v1::WriteKeysRequest call) {
  const bool names_topic = !call.topic_id().empty();
  if (!names_topic && !call.conditions().empty()) {
    // The ETag of a refusal must name the topic that has refused.
    const absl::StatusOr<CatalogTopicRef> topic =
        FindTopicFor(*open, Operation::kWrite, call.topic());
    if (!topic.ok()) return open->Fail(topic.status());
    call.set_topic_id((*topic)->topic->id.uuid.ToBytes());
  }
  CallMethod(
      open->web, open->caller, Method::kWriteKeys, call.SerializeAsString(),
      [open, names_topic, id = call.topic_id()](absl::StatusOr<AnyMessage> answer) {
        if (answer.ok())
          return open->reply(AnswerOfKeyWrite(static_cast<v1::WriteKeysResponse&>(**answer)));
        const Reason reason = ReasonOf(answer.status());
        if (reason == Reason::kVersionMismatch ||
            (reason == Reason::kTopicIdMismatch && names_topic))
          return open->reply(AnswerOfFailedCondition(answer.status(), id));
        open->Fail(answer.status());
      });
}

absl::StatusOr<const char*> TableModeFor(const Exchange& exchange, const std::string& name) {
  CATAMARAN_RETURN_IF_ERROR(exchange.web->quotas().CheckDebt(exchange.caller, Method::kGetTopic));
  CATAMARAN_ASSIGN_OR_RETURN(const CatalogTopicRef topic,
                             FindTopicFor(exchange, Operation::kDescribe, name));
  const metadata::TableMode mode = topic->config.table;
  if (mode == metadata::TableMode::kOff) return "off";
  return mode == metadata::TableMode::kRead ? "read" : "write";
}

}  // namespace

void ServeKey(Exchange exchange, const std::string& topic, const std::string& encoded_key) {
  const auto open = std::make_shared<Exchange>(std::move(exchange));
  if (open->request.method != "PUT" && open->request.method != "DELETE") {
    absl::StatusOr<KeyRead> read = ParseKeyRead(open->request, topic, encoded_key);
    return read.ok() ? ReadKeyFor(open, *std::move(read)) : open->Fail(read.status());
  }
  if (const absl::Status can = open->CheckCanChange(); !can.ok()) return open->Fail(can);
  absl::StatusOr<v1::WriteKeysRequest> call =
      ParseKeyWrite(std::move(open->request), topic, encoded_key);
  call.ok() ? WriteKeyFor(open, *std::move(call)) : open->Fail(call.status());
}

void ServeKeyList(Exchange exchange, const std::string& topic) {
  const absl::StatusOr<KeyListing> listing = ParseKeyListing(exchange.request, topic);
  if (!listing.ok()) return exchange.Fail(listing.status());
  const auto open = std::make_shared<Exchange>(std::move(exchange));
  CallMethod(open->web, open->caller, Method::kListKeys, listing->call.SerializeAsString(),
             [open, asked = *listing](absl::StatusOr<AnyMessage> answer) {
               if (!answer.ok()) return open->Fail(answer.status());
               const MonotonicTime start = open->web->Now();
               HttpResponse response =
                   AnswerOfKeyListing(asked, static_cast<v1::ListKeysResponse&>(**answer));
               open->web->quotas().ChargeTime(open->caller, start);
               ReplyWithValues(*open, std::move(response));
             });
}

void ServeTableMode(Exchange exchange, const std::string& topic) {
  const absl::StatusOr<const char*> mode = TableModeFor(exchange, topic);
  if (!mode.ok()) return exchange.Fail(mode.status());
  exchange.reply(JsonResponse(Cat("{\"table\":\"", *mode, "\"}")));
}

}  // namespace catamaran::broker
