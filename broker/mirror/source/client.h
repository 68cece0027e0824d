// Lasting connections to the brokers of one source. Each is made when it's needed, and begins with
// a check of the cluster id.
#pragma once

#include "base/lifeline.h"
#include "broker/mirror/source/link.h"
#include "broker/mirror/sources.h"
#include "metadata/image/mirror.h"

namespace catamaran::broker::mirror {

// What an error in an answer means for a mirror. OK for none.
absl::Status SourceError(const kafka::Api& api, kafka::ErrorCode code);

// Sends requests to a source's brokers by their ids. It keeps a Link to each broker that it has
// used, and replaces a failed one at the next call. No answer of another cluster than the mirror's
// reaches a caller. The task that talks to the source owns it, such as the controller's rounds or a
// return, and its destructor closes the connections.
//
// On the executor of `sources`. Each `done` must be from Lifeline::Bind.
class SourceClient {
 public:
  using Listed = std::function<void(absl::StatusOr<kafka::MetadataResponse>)>;

  // Without `sources`, everything fails.
  SourceClient(Sources* sources, const metadata::Mirror& mirror, const Lifeline& life,
               SourceUse use = SourceUse::kReads)
      : sources_(sources),
        use_(use),
        name_(mirror.name),
        cluster_id_(mirror.revision == 0 ? std::nullopt : std::optional(mirror.cluster_id)),
        life_(life.Branch()) {}

  // For advice. Empty: it isn't known.
  std::string user() const {
    return source_context_ != nullptr ? source_context_->source.login.user : "";
  }

  // Asks the brokers in turn, and learns their addresses. After any failure, it reads the source's
  // files again, and asks at one of their addresses. nullopt: all topics.
  void List(const std::optional<std::set<std::string>>& topics, Listed done);

  // `broker` is from a listing. Fetches have a connection of their own, since they wait.
  template <class Request, class Done>
  void Call(int32_t broker, Request request, Done done, int16_t version_max = INT16_MAX) {
    if (addresses_.contains(broker))
      return CallAt(addresses_.at(broker), std::move(request), std::move(done), version_max);
    done(absl::StatusOr<typename Request::Response>(
        absl::UnavailableError("The source has no leader or coordinator with a valid address.")));
  }

 private:
  struct Line {
    std::shared_ptr<const SourceContext> source_context;
    Link link;
    std::string address;
    absl::Status failure;
    size_t awaited = 0;
  };

  template <class Request, class Done>
  void CallAt(const HostPort& address, Request request, Done done,
              int16_t version_max = INT16_MAX) {
    Line* const line = LineTo(address, Request::kApi.name == "Fetch");
    ++line->awaited;
    const auto answered = [this, line, done](absl::StatusOr<typename Request::Response> response) {
      --line->awaited;
      NoteFailure(line, response.status());
      if (!line->failure.ok()) response = line->failure;
      done(std::move(response));
    };
    line->link.Call(std::move(request), answered, version_max);
  }
  Line* LineTo(const HostPort& address, bool fetches);
  void NoteFailure(Line* line, const absl::Status& status);
  void ListAnew(const kafka::MetadataRequest& request, Listed done, size_t attempts);
  void ListAt(const HostPort& address, const kafka::MetadataRequest& request, Listed done,
              size_t attempts);
  void Learn(const kafka::MetadataResponse& listing);

  Sources* const sources_;
  const SourceUse use_;
  const std::string name_;
  const std::optional<std::string> cluster_id_;  // nullopt: the mirror is only planned
  Lifeline life_;
  std::shared_ptr<const SourceContext> source_context_;
  std::map<int32_t, HostPort> addresses_;
  std::map<std::pair<std::string, bool>, std::unique_ptr<Line>> lines_;
  bool has_failed_ = false;  // since the files were read
  size_t turn_ = 0;
};

}  // namespace catamaran::broker::mirror
