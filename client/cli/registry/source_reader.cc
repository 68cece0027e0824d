#include "client/cli/registry/source_reader.h"

#include <algorithm>
#include <set>

#include "absl/strings/ascii.h"
#include "base/http/url.h"
#include "client/cli/failure.h"
#include "client/cli/registry/schema_text.h"
#include "client/cli/report/schema_report.h"
#include "client/cli/text.h"
#include "schema/json_text.h"
#include "schema/registry_answers.h"

namespace catamaran::cli {
namespace {

constexpr size_t kSubjectBytesMax = 255;

// ".test" for ":.test:cars". Empty: the default context.
std::string ContextOfSubject(const std::string& subject) {
  return subject.starts_with(":.") ? subject.substr(1, subject.find(':', 1) - 1) : "";
}

bool IsSubjectName(std::string_view name) {
  const auto is_control = [](char c) { return absl::ascii_iscntrl(static_cast<unsigned char>(c)); };
  return !name.empty() && name.size() <= kSubjectBytesMax &&
         std::none_of(name.begin(), name.end(), is_control);
}

absl::Status InvalidAnswer(const std::string& path) {
  return MakeFailure(
      absl::StatusCode::kUnknown, "SOURCE_INVALID",
      Cat("The source's answer for ", PrintableCut(path, 300), " isn't that of a schema registry."),
      "Check the URL. It's the one that serializers have as schema.registry.url.");
}

// False: `name` and `value` are a setting that can't be copied.
bool TakeSetting(const std::string& name, std::string_view value, client::SchemaSettings* out) {
  const std::string word = JsonStringOf(value).value_or("");
  if (name == "compatibilityLevel" || name == "compatibility") {
    out->compatibility = ParseWord<client::SchemaCompatibility>(word).value_or(out->compatibility);
    return out->compatibility != client::SchemaCompatibility::kUnset;
  }
  if (name == "mode") {
    const std::optional<client::SchemaMode> mode = ParseWord<client::SchemaMode>(word);
    if (!mode.has_value() || mode == client::SchemaMode::kImport) return false;
    out->mode = *mode;
    return true;
  }
  if (name == "normalize" && (value == "true" || value == "false")) {
    out->normalize = value == "true";
    return true;
  }
  if (name == "validateNewSchemas" && (value == "true" || value == "false")) {
    out->validate_new = value == "true";
    return true;
  }
  if (name == "compatibilityPolicy" && (word == "LENIENT" || word == "STRICT")) {
    out->lenient = word == "LENIENT";
    return true;
  }
  return value == "null" || value == "false";
}

class SourceReader {
 public:
  explicit SourceReader(const GetFromSource& get) : get_(get) {}

  absl::StatusOr<SourceContent> Read() && {
    CATAMARAN_ASSIGN_OR_RETURN(const auto subjects, List("/subjects?deleted=true"));
    if (!subjects.has_value()) return InvalidAnswer("/subjects");
    CATAMARAN_ASSIGN_OR_RETURN(const auto listed, List("/contexts"));
    std::set<std::string> contexts = listed.value_or(std::set<std::string>());
    for (const std::string& qualified : *subjects) {
      const std::string subject = schema::WithoutDefaultContext(qualified);
      if (subject.starts_with(":.")) {
        contexts.insert(ContextOfSubject(subject));
      } else if (!IsSubjectName(subject)) {
        LeaveOut(LeftOut::Kind::kSubject, Cat("subject ", PrintableCut(subject, 100)),
                 Cat("A name has 1 to ", kSubjectBytesMax, " bytes, and no control characters."));
      } else if (!content_.subjects.contains(subject)) {
        CATAMARAN_RETURN_IF_ERROR(ReadSubject(subject));
      }
      if (!subject.starts_with(":.") && IsSubjectName(subject)) continue;
      CATAMARAN_RETURN_IF_ERROR(UnlessRefused(ReadIds(subject), LeftOut::Kind::kSubject,
                                              Cat("the ids of ", PrintableCut(subject, 100))));
    }
    for (const auto& [context, id] : id_in_context_) {
      CATAMARAN_RETURN_IF_ERROR(UnlessRefused(ReadMaxId(context, id), LeftOut::Kind::kSetting,
                                              "the ids that were deleted permanently"));
    }
    contexts.erase(".");
    for (const std::string& context : contexts) {
      LeaveOut(LeftOut::Kind::kContext, Cat("context ", PrintableCut(context, 100)),
               "Catamaran has only the default context.");
    }
    CATAMARAN_ASSIGN_OR_RETURN(content_.registry, ReadSettings(""));
    return std::move(content_);
  }

 private:
  // `first` is the bracket that the answer must begin with.
  absl::StatusOr<std::optional<std::string>> Get(const std::string& path, char first) {
    CATAMARAN_ASSIGN_OR_RETURN(std::optional<std::string> body, get_(path));
    if (!body.has_value()) return body;
    body->erase(0, body->find_first_not_of(" \t\r\n"));
    if (!body->starts_with(first) || !IsJson(*body)) return InvalidAnswer(path);
    return body;
  }

  // Some registries cut a long list without a sign, and others ignore `offset`. So it ends with the
  // first page that has nothing new.
  absl::StatusOr<std::optional<std::set<std::string>>> List(const std::string& path) {
    std::optional<std::set<std::string>> items;
    for (size_t offset = 0;; offset = items->size()) {
      const char* joint = path.find('?') == path.npos ? "?" : "&";
      CATAMARAN_ASSIGN_OR_RETURN(
          const auto page, Get(offset == 0 ? path : Cat(path, joint, "offset=", offset), '['));
      if (!page.has_value()) return items;
      if (!items.has_value()) items.emplace();
      for (JsonParts parts(*page); parts.Next();) {
        items->insert(JsonStringOf(parts.value()).value_or(std::string(parts.value())));
      }
      if (items->size() == offset) return items;
    }
  }

  absl::Status ReadSubject(const std::string& subject) {
    const std::string path = Cat("/subjects/", UrlEncoded(subject), "/versions");
    // In this order, a version that is registered meanwhile doesn't count as deleted.
    CATAMARAN_ASSIGN_OR_RETURN(const auto all, List(path + "?deleted=true"));
    CATAMARAN_ASSIGN_OR_RETURN(const auto live, List(path));
    if (!all.has_value()) {
      LeaveOut(LeftOut::Kind::kSubject, Cat("subject ", Printable(subject)),
               "The source lists it, but doesn't find its versions.");
      return absl::OkStatus();
    }
    for (const std::string& word : *all) {
      const int32_t version = ParseNumber<int32_t>(word).value_or(0);
      if (version < 1) return InvalidAnswer(path);
      const bool deleted = !live.has_value() || !live->contains(word);
      CATAMARAN_RETURN_IF_ERROR(
          ReadVersion(Cat(path, "/", version, "?deleted=true"), {subject, version, 0, deleted}));
    }
    CATAMARAN_ASSIGN_OR_RETURN(content_.subjects[subject], ReadSettings(subject));
    return absl::OkStatus();
  }

  absl::Status ReadVersion(const std::string& path, client::SchemaVersion version) {
    CATAMARAN_ASSIGN_OR_RETURN(const auto body, Get(path, '{'));
    NoteId(version.subject, body.value_or(""));
    const schema::VersionAnswer answer = schema::ReadVersionAnswer(body.value_or(""));
    const auto format = ParseWord<client::SchemaFormat>(answer.type);
    if (!body.has_value() || !format.has_value()) {
      LeaveOut(LeftOut::Kind::kVersion, VersionsText(version.subject, {version.version}),
               body.has_value()
                   ? Cat("Catamaran doesn't have the format ", PrintableCut(answer.type, 50), ".")
                   : "The source lists it, but doesn't find it.");
      return absl::OkStatus();
    }
    if (!answer.has_schema()) return InvalidAnswer(path);
    client::Schema schema{.id = answer.id,
                          .guid = answer.guid,
                          .format = *format,
                          .text = answer.text,
                          .metadata_json = answer.metadata,
                          .rule_set_json = answer.rule_set};
    for (const auto& each : answer.references)
      schema.references.push_back({each.name, each.subject, each.version});
    version.id = schema.id;
    content_.versions.push_back({std::move(version), std::move(schema)});
    return absl::OkStatus();
  }

  void NoteId(const std::string& subject, std::string_view version) {
    const int32_t id = schema::NumberInAnswer(version, "id");
    if (id > 0) id_in_context_[ContextOfSubject(subject)] = id;
    content_.last_id = std::max(content_.last_id, id);
  }

  // Of a subject that is left out. Copied records can still name them.
  absl::Status ReadIds(const std::string& subject) {
    const std::string path = Cat("/subjects/", UrlEncoded(subject), "/versions");
    CATAMARAN_ASSIGN_OR_RETURN(const auto all, List(path + "?deleted=true"));
    for (const std::string& word : all.value_or(std::set<std::string>())) {
      CATAMARAN_ASSIGN_OR_RETURN(const auto body,
                                 Get(Cat(path, "/", UrlEncoded(word), "?deleted=true"), '{'));
      NoteId(subject, body.value_or(""));
    }
    return absl::OkStatus();
  }

  // Each context counts its own ids. Not every registry tells the highest one.
  absl::Status ReadMaxId(const std::string& context, int32_t id) {
    const std::string in = context.empty() ? "" : "&subject=" + UrlEncoded(Cat(":", context, ":"));
    CATAMARAN_ASSIGN_OR_RETURN(const auto body,
                               Get(Cat("/schemas/ids/", id, "?fetchMaxId=true", in), '{'));
    content_.last_id =
        std::max(content_.last_id, schema::NumberInAnswer(body.value_or(""), "maxId"));
    return absl::OkStatus();
  }

  // A source that refuses to tell some ids can still be copied.
  absl::Status UnlessRefused(const absl::Status& status, LeftOut::Kind kind, std::string what) {
    const bool is_refused =
        absl::IsPermissionDenied(status) || DescribeFailure(status).reason == "SOURCE_FAILED";
    if (!is_refused) return status;
    LeaveOut(kind, std::move(what),
             Cat("Reserve them with 'catamaran schema settings --reserve-ids'. ",
                 FromAbsl(status.message())));
    return absl::OkStatus();
  }

  // An empty `subject` means the registry.
  absl::StatusOr<client::SchemaSettings> ReadSettings(const std::string& subject) {
    client::SchemaSettings settings;
    for (const char* route : {"/config", "/mode"}) {
      CATAMARAN_ASSIGN_OR_RETURN(
          const auto body, Get(Cat(route, subject.empty() ? "" : "/", UrlEncoded(subject)), '{'));
      if (!body.has_value()) continue;
      for (JsonParts parts(*body); parts.Next();) {
        if (TakeSetting(parts.name(), parts.value(), &settings)) continue;
        LeaveOut(LeftOut::Kind::kSetting,
                 Cat("setting ", PrintableCut(parts.name(), 50), " of ",
                     subject.empty() ? "the registry" : Printable(subject)),
                 Cat("Its value is ", PrintableCut(parts.value(), 100), ", and can't be copied."));
      }
    }
    return settings;
  }

  void LeaveOut(LeftOut::Kind kind, std::string what, std::string why) {
    content_.left_out.push_back({kind, std::move(what), std::move(why)});
  }

  const GetFromSource& get_;
  SourceContent content_;
  std::map<std::string, int32_t> id_in_context_;  // any one that it has
};

}  // namespace

absl::StatusOr<SourceContent> ReadSource(const GetFromSource& get) {
  return SourceReader(get).Read();
}

}  // namespace catamaran::cli
