#include "broker/mirror/source/client.h"

#include "base/batch/batch.h"
#include "base/text.h"

namespace catamaran::broker::mirror {
namespace {

constexpr size_t kLineAnswerBytesMax = kBatchBytesLimit;  // also of a request
constexpr size_t kListAttempts = 3;

}  // namespace

absl::Status SourceError(const kafka::Api& api, kafka::ErrorCode code) {
  using enum kafka::ErrorCode;
  if (code == kNone) return absl::OkStatus();
  if (code == kSecurityDisabled)
    return absl::FailedPreconditionError(
        "The source has no authorizer, so it has no ACLs to copy. Run 'catamaran mirror alter "
        "SOURCE --no-acls'.");
  if (code >= kTopicAuthorizationFailed && code <= kClusterAuthorizationFailed) {
    return absl::PermissionDeniedError(Cat("The source denies ", api.name,
                                           ". 'catamaran mirror check' names the missing rights."));
  }
  return absl::UnavailableError(
      Cat("The source answers ", api.name, " with Kafka's error ", static_cast<int>(code), "."));
}

void SourceClient::List(const std::optional<std::set<std::string>>& topics, Listed done) {
  kafka::MetadataRequest request{.allow_auto_topic_creation = false};
  if (topics.has_value()) {
    request.topics.emplace();
    for (const std::string& name : *topics) request.topics->push_back({.name = name});
  }
  if (has_failed_ || addresses_.empty()) return ListAnew(request, std::move(done), kListAttempts);
  const auto next =
      std::next(addresses_.begin(), static_cast<ptrdiff_t>(++turn_ % addresses_.size()));
  ListAt(next->second, request, std::move(done), kListAttempts);
}

// The file's addresses can all be down while advertised ones answer, so the last attempt takes one
// of those.
void SourceClient::ListAnew(const kafka::MetadataRequest& request, Listed done, size_t attempts) {
  if (sources_ == nullptr) return done(absl::UnavailableError(kHasNoSources));
  sources_->Open(name_, life_.Bind([=, this](absl::StatusOr<SourceContext> source_context) {
    if (!source_context.ok()) return done(source_context.status());
    source_context_ = std::make_shared<const SourceContext>(*std::move(source_context));
    has_failed_ = false;
    std::vector<HostPort> all;
    for (const auto& [id, address] : addresses_) all.push_back(address);
    if (attempts > 1 || all.empty()) all = source_context_->source.brokers;
    ListAt(all[++turn_ % all.size()], request, done, attempts);
  }));
}

void SourceClient::ListAt(const HostPort& address, const kafka::MetadataRequest& request,
                          Listed done, size_t attempts) {
  CallAt(address, request, life_.Bind([=, this](absl::StatusOr<kafka::MetadataResponse> listing) {
    if (listing.ok() && (listing->brokers.empty() || listing->brokers.size() > kSourceBrokersMax))
      listing = absl::UnavailableError(
          Cat("The source must advertise 1 to ", kSourceBrokersMax, " brokers."));
    if (!listing.ok() && attempts > 1) return ListAnew(request, done, attempts - 1);
    if (listing.ok()) {
      Learn(*listing);
    } else {
      turn_ -= kListAttempts - 1;  // so that each attempt gets to every address
    }
    done(std::move(listing));
  }));
}

void SourceClient::Learn(const kafka::MetadataResponse& listing) {
  addresses_.clear();
  std::set<std::string> advertised;
  for (const auto& broker : listing.brokers) {
    const auto address = ParseHostPort(JoinHostPort({broker.host, broker.port}));
    if (address.ok()) advertised.insert(JoinHostPort(addresses_[broker.node_id] = *address));
  }
  std::erase_if(lines_, [&](const auto& entry) {
    return entry.second->awaited == 0 && !advertised.contains(entry.second->address);
  });
}

SourceClient::Line* SourceClient::LineTo(const HostPort& address, bool fetches) {
  std::unique_ptr<Line>& known = lines_[{JoinHostPort(address), fetches}];
  if (known != nullptr && (known->failure.ok() || known->awaited > 0)) return known.get();
  known.reset(new Line{source_context_,
                       Link(source_context_.get(), address, kLineAnswerBytesMax, use_),
                       JoinHostPort(address)});
  kafka::MetadataRequest greeting{.allow_auto_topic_creation = false};
  greeting.topics.emplace();
  known->link.Call(
      greeting, [this, line = known.get()](const absl::StatusOr<kafka::MetadataResponse>& answer) {
        if (!answer.ok()) return;  // the next answer fails, too
        const std::string id =
            Shown(answer->cluster_id.value_or("").substr(0, kSelectedNameBytesMax));
        if (id == cluster_id_.value_or(id)) return;
        NoteFailure(
            line, absl::UnavailableError(Cat("This is the cluster ", id, ", and the mirror copies ",
                                             *cluster_id_, ". Check ", name_, ".toml.")));
        line->link.Fail(line->failure);
      });
  return known.get();
}

void SourceClient::NoteFailure(Line* line, const absl::Status& status) {
  if (status.ok()) return;
  has_failed_ = true;
  line->failure.Update(absl::UnavailableError(Shown(Cat(line->address, ": ", status.message()))));
}

}  // namespace catamaran::broker::mirror
