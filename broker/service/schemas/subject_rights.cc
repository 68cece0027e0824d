#include "broker/service/schemas/subject_rights.h"

#include <optional>
#include <set>
#include <vector>

#include "base/error.h"
#include "broker/service/rights.h"
#include "metadata/image/open_names.h"
#include "metadata/image/schema_rules.h"

namespace catamaran::broker {
namespace {

std::optional<std::string_view> TopicOfSubject(std::string_view subject) {
  if (!subject.ends_with("-key") && !subject.ends_with("-value")) return std::nullopt;
  return subject.substr(0, subject.rfind('-'));
}

// A subject that isn't a topic's can describe the records of any topic, also of a guarded one. So
// it isn't open like a topic with its name.
bool IsAllowedOnlyAsOpenTopic(const Authorizer& authorizer, const metadata::MetadataImage& image,
                              const Caller& caller, Operation operation, std::string_view subject) {
  if (!HasOpenNames(image)) return false;  // an explanation is slow, and lists ask for each subject
  const AccessExplanation why = authorizer.Explain(caller, operation, TopicNamed(subject));
  return why.enforced && why.allowed && !why.is_administrator && why.acls.empty();
}

}  // namespace

absl::Status AuthorizeSubject(const Authorizer& authorizer, const metadata::MetadataImage& image,
                              const Caller& caller, Operation operation, std::string_view subject) {
  const bool reads = operation == Operation::kDescribe;
  if (subject.empty()) {
    return reads ? CheckAdmitted(authorizer, caller)
                 : authorizer.Authorize(caller, Operation::kAlter, kTheCluster);
  }
  const std::optional<std::string_view> topic = TopicOfSubject(subject);
  if (topic) return authorizer.Authorize(caller, operation, TopicNamed(*topic));
  const Operation on_cluster = reads ? operation : Operation::kAlter;
  if (authorizer.May(caller, on_cluster, kTheCluster)) return absl::OkStatus();
  CATAMARAN_RETURN_IF_ERROR(authorizer.Authorize(caller, operation, TopicNamed(subject)));
  return IsAllowedOnlyAsOpenTopic(authorizer, image, caller, operation, subject)
             ? authorizer.Authorize(caller, on_cluster, kTheCluster)
             : absl::OkStatus();
}

bool MayReadSubject(const Authorizer& authorizer, const metadata::MetadataImage& image,
                    const Caller& caller, std::string_view subject) {
  const std::optional<std::string_view> topic = TopicOfSubject(subject);
  if (topic) return authorizer.May(caller, Operation::kDescribe, TopicNamed(*topic));
  return authorizer.May(caller, Operation::kDescribe, kTheCluster) ||
         (authorizer.May(caller, Operation::kDescribe, TopicNamed(subject)) &&
          !IsAllowedOnlyAsOpenTopic(authorizer, image, caller, Operation::kDescribe, subject));
}

bool MayReadSchema(const Authorizer& authorizer, const metadata::MetadataImage& image,
                   const Caller& caller, int32_t id) {
  const metadata::SchemaState& state = image.schemas();
  std::set<int32_t> seen = {id};
  std::vector<int32_t> queue = {id};
  for (size_t next = 0; next < queue.size(); ++next) {
    for (const metadata::SubjectVersion* use : UsesOf(state, queue[next])) {
      if (MayReadSubject(authorizer, image, caller, use->subject)) return true;
      for (const int32_t referrer : ReferrersOf(state, *use)) {
        if (seen.insert(referrer).second) queue.push_back(referrer);
      }
    }
  }
  return false;
}

}  // namespace catamaran::broker
