#include "tests/broker/mirror/sim_source.h"

#include "absl/strings/ascii.h"
#include "absl/strings/str_join.h"
#include "base/batch/batch.h"
#include "base/check.h"
#include "base/text.h"
#include "base/utf8.h"
#include "broker/kafka_wire/admin.h"
#include "broker/kafka_wire/codec.h"
#include "broker/kafka_wire/groups.h"
#include "broker/kafka_wire/records.h"
#include "broker/kafka_wire/shares.h"
#include "broker/security/sasl_messages.h"

namespace catamaran::broker::mirror {

using namespace kafka;
using enum kafka::ErrorCode;

class SimSource::Session {
 public:
  Session(SimSource* source, int self, std::unique_ptr<Connection> connection)
      : source_(*source), self_(self), connection_(std::move(connection)) {}

  void OnFrame(const Buffer& frame) {
    WireReader in(frame, 0, /*flexible=*/false);
    int16_t key = 0;
    std::string client;
    in.Field("key", key);
    in.Field("version", version_);
    in.Field("id", id_);
    in.Field("client", client);
    bool is_read = false;
    ForEachApi([&](auto request) {
      if (request.kApi.key != key) return;
      is_read = true;
      Serve(request, in.rest());
    });
    CATAMARAN_CHECK(is_read, "F1: a request only reads");
  }

 private:
  static void ForEachApi(const auto& visit) {
    std::apply(
        [&](auto... requests) { (visit(requests), ...); },
        std::tuple<ApiVersionsRequest, SaslHandshakeRequest, SaslAuthenticateRequest,
                   MetadataRequest, FetchRequest, ListOffsetsRequest, OffsetForLeaderEpochRequest,
                   DescribeConfigsRequest, DescribeAclsRequest, ListGroupsRequest,
                   OffsetFetchRequest, DescribeGroupsRequest, DescribeLogDirsRequest>());
  }

  template <class Request>
  void Serve(Request request, const Buffer& body) {
    const Api& api = Request::kApi;
    const bool is_open = is_logged_in_ || api.name == "ApiVersions" || api.name.starts_with("Sasl");
    if (!is_open || version_ > VersionOf(api)) return connection_->Close();
    WireReader in(body, version_, version_ >= api.flexible_from);
    in.EndStruct({});
    request.Transfer(in);
    CATAMARAN_CHECK(in.status().ok() && in.rest().empty(), "a request is valid");
    WireWriter out(version_, version_ >= api.flexible_from);
    out.Field("id", id_);
    out.EndStruct({});
    Answer(request).Transfer(out);
    std::string frame(JoinParts(out.Finish()).view());
    source_.tamper(api.name, frame);
    if (!frame.empty()) connection_->Send(Buffer::FromString(frame)).IgnoreError();
  }

  int16_t VersionOf(const Api& api) {
    return source_.versions_max.emplace(api.name, api.version_max).first->second;
  }
  ApiVersionsResponse Answer(const ApiVersionsRequest&) {
    ApiVersionsResponse response;
    const auto offer = [&](const Api& api) {
      if (VersionOf(api) >= 0) response.api_keys.push_back({api.key, 0, VersionOf(api)});
    };
    ForEachApi([&](auto request) { offer(request.kApi); });
    for (const Api& writes : {ProduceRequest::kApi, InitProducerIdRequest::kApi,
                              OffsetCommitRequest::kApi, AlterShareGroupOffsetsRequest::kApi})
      offer(writes);
    return response;
  }

  SaslHandshakeResponse Answer(const SaslHandshakeRequest& request) const {
    if (login_.mechanism.empty()) return {kIllegalSaslState};
    return {request.mechanism == login_.mechanism ? kNone : kUnsupportedSaslMechanism,
            {login_.mechanism}};
  }

  // It quotes what it refuses.
  SaslAuthenticateResponse Answer(const SaslAuthenticateRequest& request) {
    const std::string& message = request.auth_bytes.value;
    const ScramHash hash =
        login_.mechanism == kScramSha256 ? ScramHash::kSha256 : ScramHash::kSha512;
    SaslAuthenticateResponse response;
    if (login_.mechanism == kOAuthBearer) {
      is_logged_in_ = ParseOAuthBearer(message).value().token == login_.secret;
      return {.auth_bytes = {is_logged_in_ ? "" : message}};
    } else if (login_.mechanism == kPlain) {
      const NameAndPassword given = ParsePlain(message).value();
      is_logged_in_ = given.name == login_.user && given.password == login_.secret;
    } else if (scram_.has_value()) {
      response.auth_bytes.value = scram_->AnswerFinal(message, absl::UnknownError("")).value_or("");
      is_logged_in_ = !response.auth_bytes.value.empty();
    } else if (scram_.emplace(hash).ReadFirst(message).value() == login_.user) {
      return {
          .auth_bytes = {scram_->AnswerFirst(CredentialFromPassword(hash, login_.secret), "n")}};
    }
    return is_logged_in_ ? response : SaslAuthenticateResponse{kSaslAuthenticationFailed, message};
  }

  ErrorCode CodeOf(const char* operation, const std::string& topic, int partition = -1,
                   ErrorCode at_leader = kNone) const {
    if (source_.denies(Cat(operation, " topic ", topic))) return kTopicAuthorizationFailed;
    if (!source_.topics.contains(topic) || partition >= std::ssize(source_.topics[topic]))
      return kUnknownTopicOrPartition;
    return partition < 0 || source_.topics[topic][static_cast<size_t>(partition)] == self_
               ? at_leader
               : kNotLeaderOrFollower;
  }

  // With the bit of one operation, or none.
  int32_t OperationsOf(const std::string& right, int bit) const {
    return source_.denies(right) ? 0 : 1 << bit;
  }

  MetadataResponse Answer(const MetadataRequest& request) const {
    CATAMARAN_CHECK(!request.allow_auto_topic_creation, "F1: no topic is created");
    MetadataResponse response{.brokers = source_.advertised,
                              .cluster_id = source_.cluster_ids[self_]};
    if (request.include_cluster_authorized_operations)
      response.cluster_authorized_operations = OperationsOf("IdempotentWrite cluster ", 12);
    const auto add = [&](const std::string& name) {
      response.topics.push_back({CodeOf("Describe", name), name});
      if (response.topics.back().error_code != kNone) return;
      if (request.include_topic_authorized_operations)
        response.topics.back().topic_authorized_operations = OperationsOf("Write topic " + name, 4);
      int index = 0;
      for (const int leader : source_.topics[name])
        response.topics.back().partitions.push_back(
            {kNone, index++, leader, 0, {1, 2, 3}, {1, 2, 3}});
    };
    if (request.topics.has_value()) {
      for (const auto& topic : *request.topics) add(*topic.name);
    } else {
      for (const auto& [name, leaders] : source_.topics) {
        if (CodeOf("Describe", name) == kNone) add(name);
      }
    }
    return response;
  }

  FetchResponse Answer(const FetchRequest& request) const {
    FetchResponse response;
    for (const auto& [topic, id, partitions] : request.topics) {
      const int index = partitions.at(0).partition;
      CATAMARAN_CHECK(partitions[0].fetch_offset == INT64_MAX, "F1: no record is read");
      response.responses.push_back(
          {topic, id, {{index, CodeOf("Read", topic, index, kOffsetOutOfRange)}}});
    }
    return response;
  }

  ListOffsetsResponse Answer(const ListOffsetsRequest& request) const {
    ListOffsetsResponse response;
    for (const auto& [topic, partitions] : request.topics) {
      const int index = partitions.at(0).partition_index;
      response.topics.push_back({topic, {{index, CodeOf("Describe", topic, index)}}});
    }
    return response;
  }

  OffsetForLeaderEpochResponse Answer(const OffsetForLeaderEpochRequest& request) const {
    const bool is_denied = version_ < 3 && source_.denies("ClusterAction cluster ");
    OffsetForLeaderEpochResponse response;
    for (const auto& [topic, partitions] : request.topics) {
      const int index = partitions.at(0).partition;
      response.topics.push_back(
          {topic,
           {{is_denied ? kClusterAuthorizationFailed : CodeOf("Describe", topic, index), index}}});
    }
    return response;
  }

  DescribeConfigsResponse Answer(const DescribeConfigsRequest& request) const {
    DescribeConfigsResponse response;
    for (const auto& [type, topic, keys] : request.resources) {
      const ErrorCode code =
          type == 2 ? CodeOf("DescribeConfigs", topic) : CodeOfGroup(topic, "DescribeConfigs");
      response.results.push_back({code, "", type, topic});
      for (const std::string& key : keys.value_or(Names())) {
        if (source_.settings.contains(key))
          response.results.back().configs.push_back({key, source_.settings[key]});
      }
    }
    return response;
  }

  DescribeAclsResponse Answer(const DescribeAclsRequest&) const {
    if (source_.denies("Describe cluster ")) return {.error_code = kClusterAuthorizationFailed};
    return {.resources = source_.acls};
  }

  ErrorCode CodeOfGroup(const std::string& group, const char* operation = "Describe") const {
    if (source_.denies(Cat(operation, " group ", group))) return kGroupAuthorizationFailed;
    return source_.groups.contains(group) && source_.groups[group] == self_ ? kNone
                                                                            : kNotCoordinator;
  }
  ListGroupsResponse Answer(const ListGroupsRequest&) const {
    const bool lists_all = !source_.denies("Describe cluster ");
    ListGroupsResponse response;
    for (const auto& [group, coordinator] : source_.groups) {
      if (coordinator == self_ && (lists_all || CodeOfGroup(group) == kNone))
        response.groups.push_back({group, group == "queue" ? "share" : ""});
    }
    return response;
  }
  OffsetFetchResponse Answer(const OffsetFetchRequest& request) const {
    OffsetFetchResponse response{.error_code = CodeOfGroup(request.group_id)};
    if (!request.topics.has_value()) response.topics.push_back({source_.read_topic, {{0, 1}}});
    return response;
  }
  DescribeGroupsResponse Answer(const DescribeGroupsRequest& request) const {
    DescribeGroupsResponse response;
    for (const std::string& group : request.groups)
      response.groups.push_back({.error_code = CodeOfGroup(group),
                                 .group_id = group,
                                 .authorized_operations = OperationsOf("Read group " + group, 3)});
    return response;
  }

  // Each replica has 100 bytes, and is being moved to another directory.
  DescribeLogDirsResponse Answer(const DescribeLogDirsRequest& request) const {
    if (source_.denies("Describe cluster ")) return {};
    DescribeLogDirsResponse response{.results = {{}}};
    for (const auto& [topic, partitions] : request.topics.value()) {
      response.results[0].topics.push_back({topic});
      for (const int32_t index : partitions) {
        for (const bool is_future : {true, false})
          response.results[0].topics.back().partitions.push_back(
              {index, is_future ? 7 : 100, 0, is_future});
      }
    }
    return response;
  }

  SimSource& source_;
  const SourceLogin& login_ = source_.login;
  const int self_;
  const std::unique_ptr<Connection> connection_;
  bool is_logged_in_ = login_.mechanism.empty();
  std::optional<ScramServer> scram_;
  // Of the current request.
  int16_t version_ = 0;
  int32_t id_ = 0;
};

SimSource::SimSource(uint64_t seed, int broker_count) : world(seed) {
  transports_.push_back(network.MakeTransport("new"));
  for (int id = 1; id <= broker_count; ++id) {
    const auto accept = [this, id](std::unique_ptr<Connection> connection) {
      Session* session = &sessions_.emplace_back(this, id, std::move(connection));
      return ConnectionEvents{.on_message = std::bind_front(&Session::OnFrame, session)};
    };
    advertised.push_back({id, Cat(id, ".old"), 9});
    cluster_ids[id] = "old";
    transports_.push_back(network.MakeTransport(Cat(id, ".old")));
    listeners_.push_back(
        transports_.back()->Listen(Cat(id, ".old:9"), executor_.get(), accept).value());
  }
  file = {.brokers = {{"1.old", 9}}, .login = login};
  file.hosts.Add("*.old");
  file.connect = [this](const HostPort& to, size_t, Executor* executor, ConnectionEvents events) {
    const std::string host = absl::AsciiStrToLower(to.host);
    CATAMARAN_CHECK(host.ends_with(".old") || host.ends_with(".old."), "F2: the host is allowed");
    connections_max = std::max(connections_max, static_cast<size_t>(connected_.use_count()));
    events.on_progress = [held = connected_] {};
    return transports_[0]->Connect(JoinHostPort(to), executor, std::move(events));
  };
  sources = std::make_unique<Sources>(Sources::Seams{
      [this](const std::string&) { return file; }, &node_.clock(), reader_.get(), executor_.get()});
}

SimSource::~SimSource() { node_.Kill(); }

void SimSource::Begin(const Names& topic_names, const Names& group_names) {
  const Selection selection = {NameChoice::Of(SourceResource::kTopic, topic_names).value(),
                               NameChoice::Of(SourceResource::kGroup, group_names).value(),
                               wants_acls};
  sources->Check("old", selection, ClusterId(), kUsualBatchBytesMax,
                 [this](Verdict verdict) { verdicts.push_back(std::move(verdict)); });
}

Verdict SimSource::Check(const Names& topic_names, const Names& group_names) {
  verdicts.clear();
  Begin(topic_names, group_names);
  world.RunFor(kSourceCheckTime + std::chrono::milliseconds(1));
  CATAMARAN_CHECK(verdicts.size() == 1 && connected_.use_count() == 1, "F5: the check has ended");
  world.RunFor(kSourceCheckTime);
  CATAMARAN_CHECK(verdicts.size() == 1, "F5: it ends once");
  CATAMARAN_CHECK(IsUtf8(TextOf(verdicts[0]) + verdicts[0].cluster_id),
                  "its texts fit into a message");
  for (const auto& [problem, subjects] : verdicts[0].problems) {
    const bool is_of_login = problem.message.find("refuses the login") != std::string::npos;
    CATAMARAN_CHECK(!is_of_login || problem.message.find(file.login.secret) == std::string::npos,
                    "F3: the secret isn't quoted");
  }
  return verdicts[0];
}

std::string TextOf(const Verdict& verdict) {
  std::string text;
  for (const MissingRight& right : verdict.missing)
    text += Cat(right.operation, " ", NameOf(right.resource), " ", right.name, "\n");
  for (const auto& [problem, subjects] : verdict.problems)
    text += Cat(absl::StrJoin(subjects, ","), ": ", problem.message, "\n");
  return text;
}

}  // namespace catamaran::broker::mirror
