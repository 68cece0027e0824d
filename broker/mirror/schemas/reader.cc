#include "broker/mirror/schemas/reader.h"

#include "base/http/url.h"
#include "base/text.h"
#include "metadata/image/schema_rules.h"
#include "schema/json_text.h"
#include "schema/registry_answers.h"
#include "schema/schema.h"
#include "schema/wire.h"

namespace catamaran::broker::mirror {
namespace {

constexpr size_t kRegistryCallsMax = 8;
constexpr Duration kRegistryPause = std::chrono::milliseconds(80);  // after each of those
constexpr size_t kRegistryAnswerBytesMax = 8 << 20;
constexpr size_t kRegistryBytesMax = 2 * metadata::kSchemaBytesMax;
constexpr size_t kRegistryRequestsMax = 500'000;
constexpr size_t kRegistryItemsMax = 100'000;
constexpr size_t kRegistryPageMin = 100;  // a shorter list counts as whole
constexpr char kIsNoRegistry[] =
    "gives an answer that isn't a schema registry's. Check the key registry.";
constexpr char kRegistryTooLarge[] = "has more subjects or schemas than a mirror can read.";

std::string VersionsPath(const std::string& subject) {
  return Cat("/subjects/", UrlEncoded(subject), "/versions");
}

std::optional<metadata::StoredSchema> SchemaIn(const schema::VersionAnswer& answer) {
  metadata::StoredSchema stored{
      .id = answer.id, .guid = schema::GuidBytes(answer.guid).value_or(""), .text = answer.text};
  if (answer.type == "PROTOBUF") stored.format = schema::Format::kProtobuf;
  if (answer.type == "JSON") stored.format = schema::Format::kJson;
  const bool is_known = stored.format != schema::Format::kAvro || answer.type == "AVRO";
  if (!is_known || !answer.has_schema()) return std::nullopt;
  if (!answer.metadata.empty()) stored.metadata = CompactJson(answer.metadata);
  if (!answer.rule_set.empty()) stored.rule_set = CompactJson(answer.rule_set);
  for (const auto& each : answer.references)
    stored.references.push_back({each.name, each.subject, each.version});
  return stored;
}

metadata::SchemaSettings SettingsIn(std::string_view body, metadata::SchemaSettings settings) {
  for (JsonParts part(body); part.Next();) {
    if (part.value() == "null") continue;
    const std::string word = JsonStringOf(part.value()).value_or("");
    if (part.name() == "normalize") settings.normalize = part.value() == "true";
    if (part.name() == "validateNewSchemas") settings.validate_new = part.value() == "true";
    if (part.name() == "compatibilityPolicy") settings.lenient = word == "LENIENT";
    if (part.name() != "compatibilityLevel" && part.name() != "compatibility") continue;
    for (size_t i = 1; i < std::size(metadata::kCompatibilityNames); ++i) {
      if (word == metadata::kCompatibilityNames[i])
        settings.compatibility = static_cast<metadata::Compatibility>(i);
    }
  }
  return settings;
}

std::string RefusalIn(const absl::StatusOr<HttpReply>& reply) {
  if (!reply.ok()) return Cat("can't be read: ", Shown(FromAbsl(reply.status().message())), ".");
  if (reply->status == 200 || reply->status == 404) return kIsNoRegistry;
  if (reply->status == 401)
    return "refuses the login. Check registry_user and registry_password_file, or "
           "registry_token_file.";
  if (reply->status == 403) return "denies access. Let its user read subjects and their settings.";
  if (reply->status / 100 == 3) return "redirects. Put its own URL into the key registry.";
  return Cat("answers with HTTP status ", reply->status, ".");
}

}  // namespace

RegistryReader::RegistryReader(Source source, NameChoice choice, SettledSubjects settled,
                               bool is_paced, const Lifeline& life, Done done)
    : source_(std::move(source)),
      choice_(std::move(choice)),
      settled_(std::move(settled)),
      pause_(is_paced ? kRegistryPause : Duration(0)),
      life_(life.Branch()),
      done_(std::move(done)) {
  List("", "/subjects?deleted=true", std::bind_front(&RegistryReader::ReadSubjects, this));
  waiting_.front().tries = 1;
  SendMore();
}

void RegistryReader::ReadSubjects(const RegistryItems& all) {
  const auto take = [this, all](std::string_view body) {
    defaults_ = SettingsIn(body, {});
    for (const std::string& name : all) {
      if (settled_.contains(name) || choice_.Matches(name)) ReadSubject(name);
    }
  };
  waiting_.push_back({"", "/config", '{', take});
}

void RegistryReader::ReadSubject(const std::string& name) {
  if (name.empty() || !begun_.insert(name).second) return;
  if (const absl::Status valid = metadata::CheckSubject(name); !valid.ok()) {
    content_.subjects[name].problem = Cat(valid.message(), " Leave it out of the selection.");
    return;
  }
  List(name, VersionsPath(name) + "?deleted=true",
       std::bind_front(&RegistryReader::ReadVersions, this, name));
}

// The live versions are listed second, so one that is registered meanwhile doesn't count as
// deleted.
void RegistryReader::ReadVersions(const std::string& name, const RegistryItems& listed) {
  if (listed.empty()) return Fail(name, "doesn't find its versions.");
  if (settled_.contains(name) && settled_.at(name) == listed) return;
  SourceSubject* subject = &content_.subjects[name];
  subject->listed = listed;
  List(name, VersionsPath(name) + "?deleted=false",
       [subject](RegistryItems live) { subject->live = std::move(live); });
  const auto take = [this, subject](std::string_view body) {
    subject->settings = SettingsIn(body, defaults_);
  };
  waiting_.push_back({name, "/config/" + UrlEncoded(name), '{', take});
  for (const std::string& word : listed) {
    const int32_t version = ParseNumber<int32_t>(word).value_or(0);
    if (version < 1) return Fail(name, kIsNoRegistry);
    waiting_.push_back({name, Cat(VersionsPath(name), "/", version, "?deleted=true"), '{',
                        std::bind_front(&RegistryReader::TakeVersion, this, name, version)});
  }
}

void RegistryReader::TakeVersion(const std::string& name, int32_t version, std::string_view body) {
  // One reference more than the limit is enough for the schema to be refused later.
  const schema::VersionAnswer answer = schema::ReadVersionAnswer(body, schema::kReferencesMax + 1);
  std::optional<metadata::StoredSchema> stored = SchemaIn(answer);
  if (!stored.has_value())
    return Fail(name, Cat("has no Avro, Protobuf or JSON Schema as version ", version, "."));
  if (!answer.subject.empty() && answer.subject != name)
    return Fail(name, "has it as an alias of another subject. Leave it out of the selection.");
  if (content_.id_max == 0) {
    waiting_.push_back(
        {"", Cat("/schemas/ids/", stored->id, "?fetchMaxId=true"), '{',
         [this](std::string_view one) { content_.last_id = schema::NumberInAnswer(one, "maxId"); },
         /*is_optional=*/true});
  }
  content_.id_max = std::max(content_.id_max, stored->id);
  for (const metadata::SchemaReference& each : stored->references) ReadSubject(each.subject);
  content_.subjects[name].versions[version] = *std::move(stored);
}

// Some registries cut a long list without a sign, and others ignore `offset`.
void RegistryReader::List(const std::string& subject, const std::string& path, Listed then,
                          RegistryItems items) {
  const size_t offset = items.size();
  auto take = [=, this,
               all = std::make_shared<RegistryItems>(std::move(items))](std::string_view page) {
    if (page.empty() && subject.empty() && offset == 0) return Fail("", kIsNoRegistry);
    size_t count = offset;
    for (JsonParts each(page); each.Next();) {
      all->insert(schema::WithoutDefaultContext(
          JsonStringOf(each.value()).value_or(std::string(each.value()))));
      if (all->size() > kRegistryItemsMax || ++count > 2 * kRegistryItemsMax)
        return Fail(subject, kRegistryTooLarge);
    }
    if (all->size() < offset + kRegistryPageMin) return then(std::move(*all));
    List(subject, path, then, std::move(*all));
  };
  waiting_.push_back({subject, offset == 0 ? path : Cat(path, "&offset=", offset), '[', take});
}

void RegistryReader::SendMore() {
  if (bytes_ > kRegistryBytesMax || sent_ + waiting_.size() > kRegistryRequestsMax)
    Fail("", kRegistryTooLarge);
  if (!failure_.ok()) {
    life_.Cut();
    return done_(failure_);
  }
  for (; running_ < kRegistryCallsMax && !waiting_.empty(); ++running_, ++sent_) {
    Send(waiting_.front());
    waiting_.pop_front();
  }
  if (running_ == 0) done_(std::make_shared<const SourceRegistry>(std::move(content_)));
}

void RegistryReader::Send(const Request& request) {
  HttpCall call = source_.registry;
  call.url += request.path;
  call.keeps_dots = true;  // a subject can have the name ".."
  call.reply_bytes_max = kRegistryAnswerBytesMax;
  source_.http->Send(std::move(call),
                     life_.Bind(std::bind_front(&RegistryReader::OnReply, this, request)));
}

void RegistryReader::OnReply(Request request, const absl::StatusOr<HttpReply>& reply) {
  const int status = reply.ok() ? reply->status : 0;
  const bool is_down = status == 0 || status == 429 || status > 501;
  if (is_down && --request.tries > 0)
    return life_.After(std::chrono::seconds(1), [this, request] { Send(request); });
  std::string_view body;
  if (status == 200 && IsJson(reply->body)) body = reply->body;
  bytes_ += body.size();
  body = TakeJsonValue(&body);
  if (body.starts_with(request.bracket) || status == 404 || request.is_optional) {
    request.take(body);
  } else {
    Fail(is_down || status == 401 ? "" : request.subject, RefusalIn(reply));
  }
  life_.After(pause_, [this] {
    --running_;
    SendMore();
  });
}

void RegistryReader::Fail(const std::string& subject, std::string_view what) {
  const std::string sentence = Cat("The source's registry ", what);
  if (subject.empty()) return failure_.Update(absl::UnavailableError(sentence));
  content_.subjects[subject].problem = sentence;
}

}  // namespace catamaran::broker::mirror
