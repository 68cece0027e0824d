#include "client/cli/failure.h"

#include <cstdlib>
#include <optional>

#include "absl/strings/cord.h"
#include "client/cli/report/document.h"
#include "client/cli/text.h"

namespace catamaran::cli {
namespace {

// Carries the reason and the hint, separated by a NUL, within this process.
constexpr const char* kFailureUrl = "catamaran/cli-failure";

std::string ToString(absl::string_view text) { return std::string(text.data(), text.size()); }

std::string HintOf(Reason reason) {
  switch (reason) {
    case Reason::kUnknownTopic:
      return "catamaran topic list shows all topics, and with --deleted the trash.";
    case Reason::kUnknownPartition:
      return "catamaran topic describe TOPIC shows its partitions.";
    case Reason::kUnknownGroup:
      return "catamaran group list shows all consumer groups.";
    case Reason::kGroupNotEmpty:
      return "Stop the members of the group first. For reset-offsets, --fence removes them.";
    case Reason::kUnknownQueue:
      return "catamaran queue list shows all queues.";
    case Reason::kQueueExists:
      return "catamaran queue alter changes a queue. With --if-not-exists, the command succeeds if "
             "the queue exists.";
    case Reason::kUnknownTransaction:
      return "catamaran transaction list --all shows all ids.";
    case Reason::kInvalidTransactionState:
      return "catamaran transaction list shows the unfinished transactions.";
    case Reason::kUnknownBroker:
      return "catamaran broker list shows all brokers.";
    case Reason::kTopicExists:
      return "With --if-not-exists, the command succeeds if the topic exists.";
    case Reason::kVersionMismatch:
      return "Check the topic with catamaran topic describe TOPIC, then repeat the command with "
             "its new version.";
    case Reason::kOffsetOutOfRange:
      return "catamaran topic describe TOPIC shows the offsets of each partition.";
    case Reason::kLeaderUnknown:
      return "catamaran cluster doctor shows which brokers can't be reached from this machine, and "
             "why.";
    case Reason::kNotEnoughReplicas:
    case Reason::kShuttingDown:
      return "catamaran cluster info shows the brokers. Repeat the command when they are running.";
    case Reason::kOutcomeUnknown:
      return "The change might have been made. Check before you repeat the command.";
    case Reason::kStorageFull:
      return "catamaran cluster health names the brokers with a full disk, and how to make room.";
    case Reason::kDeadlineExceeded:
      return "--timeout sets a longer time limit.";
    case Reason::kUnauthenticated:
      return "Log in with --user, --token-file or --tls-certificate, or select a context with "
             "--context.";
    case Reason::kLoginExpired:
      return "Get a new token, and repeat the command.";
    case Reason::kPermissionDenied:
      return "catamaran acl check explains a denial. An administrator grants access with catamaran "
             "acl allow.";
    case Reason::kTlsFailed:
      return "--tls-ca sets the CA, and --tls-server-name the name. A login needs TLS. openssl "
             "s_client -connect HOST:PORT shows the broker's certificate.";
    case Reason::kUnknownSchema:
      return "catamaran schema list shows all subjects.";
    case Reason::kUnknownUser:
      return "catamaran user list shows all users.";
    case Reason::kUserExists:
      return "catamaran user alter changes a user.";
    default:
      return "";
  }
}

std::string_view Find(const ErrorMetadata& metadata, std::string_view name) {
  for (const auto& [key, value] : metadata) {
    if (key == name) return value;
  }
  return "";
}

// The error concerns stored data, not the input: a consumer's error names the offset.
bool IsOfStoredData(const ErrorDetail& detail) {
  return detail.reason == Reason::kCorruptBatch || !Find(detail.metadata, "offset").empty();
}

// Explains how a consumer can skip a batch that can't be read. Empty for other errors.
std::string HintPast(const ErrorDetail& detail) {
  std::string_view next = Find(detail.metadata, "next_offset");
  if (next.empty()) return "";
  return Cat("catamaran consume ", Find(detail.metadata, "topic"), " --partition ",
             Find(detail.metadata, "partition"), " --offset ", next, " continues after it.");
}

// For a queue that was taken for a consumer group, and the reverse. Empty for other errors.
std::string HintToOtherType(const ErrorDetail& detail) {
  const bool is_queue = Find(detail.metadata, "group_type") == "queue";
  if (!is_queue && detail.reason != Reason::kWrongGroupType) return "";
  const std::string_view name = Find(detail.metadata, "group");
  return Cat("catamaran ", is_queue ? "queue" : "group", " describe ",
             name.empty() ? "NAME" : ShellWord(name), " shows it.");
}

// For a login that was passed and refused, which has the same reason as a missing one.
std::string HintOfRefusedLogin(const ErrorDetail& detail, std::string_view message) {
  if (detail.reason != Reason::kUnauthenticated) return "";
  if (message.find("the password is wrong") != message.npos) {
    return "Check both. The password comes from --password-file, CATAMARAN_PASSWORD, the context "
           "or the prompt.";
  }
  return message.find("The token isn't valid") != message.npos ? HintOf(Reason::kLoginExpired) : "";
}

// The command line, a name, a setting or a record of the input is wrong.
bool IsUsage(const absl::Status& status) {
  std::optional<ErrorDetail> detail = GetErrorDetail(status);
  return !detail.has_value() || !IsOfStoredData(*detail);
}

// Errors that mean that currently no broker serves the partition, whatever their code is.
bool IsLeadership(const absl::Status& status) {
  const Reason reason = ReasonOf(status);
  return reason == Reason::kNotLeader || reason == Reason::kFencedEpoch;
}

}  // namespace

ExitCode ExitCodeOf(const absl::Status& status) {
  // Unlike the other errors of its code, it doesn't go away when a script tries again.
  if (ReasonOf(status) == Reason::kTlsFailed) return ExitCode::kDenied;
  switch (status.code()) {
    case absl::StatusCode::kOk:
      return ExitCode::kOk;
    case absl::StatusCode::kInvalidArgument:
      return IsUsage(status) ? ExitCode::kUsage : ExitCode::kFailure;
    case absl::StatusCode::kNotFound:
      return ExitCode::kNotFound;
    case absl::StatusCode::kAlreadyExists:
    case absl::StatusCode::kFailedPrecondition:
    case absl::StatusCode::kAborted:
    case absl::StatusCode::kOutOfRange:
      return IsLeadership(status) ? ExitCode::kUnavailable : ExitCode::kConflict;
    case absl::StatusCode::kPermissionDenied:
    case absl::StatusCode::kUnauthenticated:
      return ExitCode::kDenied;
    case absl::StatusCode::kUnavailable:
    case absl::StatusCode::kResourceExhausted:
      return ExitCode::kUnavailable;
    case absl::StatusCode::kDeadlineExceeded:
      return ExitCode::kDeadline;
    default:
      return ExitCode::kFailure;
  }
}

absl::Status MakeFailure(absl::StatusCode code, std::string_view reason, std::string_view message,
                         std::string_view hint) {
  absl::Status status(code, absl::string_view(message.data(), message.size()));
  std::string payload(reason);
  payload.push_back('\0');
  payload.append(hint);
  status.SetPayload(kFailureUrl, absl::Cord(payload));
  return status;
}

absl::Status WithHint(const absl::Status& status, std::string_view hint) {
  absl::Status with_hint = status;
  std::string payload = DescribeFailure(status).reason;
  payload.push_back('\0');
  payload.append(hint);
  with_hint.SetPayload(kFailureUrl, absl::Cord(payload));
  return with_hint;
}

bool FoundNobody(const absl::Status& status) {
  const std::optional<ErrorDetail> detail = GetErrorDetail(status);
  return detail.has_value() && !Find(detail->metadata, "addresses").empty();
}

bool WasTurnedAway(const absl::Status& status) {
  const std::optional<ErrorDetail> detail = GetErrorDetail(status);
  return detail.has_value() && !Find(detail->metadata, "turned_away").empty();
}

std::string GrpcProxyText() {
  const char* value = std::getenv("grpc_proxy");
  if (value == nullptr || *value == '\0') return "";
  std::string_view proxy = value;
  if (const size_t at = proxy.rfind('@'); at != proxy.npos) proxy.remove_prefix(at + 1);
  return Cat("grpc_proxy is set: connections to brokers go through the proxy ", Printable(proxy),
             ". Check that the proxy is running, or unset grpc_proxy. no_proxy lists brokers that "
             "are connected to directly.");
}

Failure DescribeFailure(const absl::Status& status) {
  Failure failure;
  failure.code = absl::StatusCodeToString(status.code());
  failure.reason = failure.code;
  failure.message = ToString(status.message());
  if (std::optional<ErrorDetail> detail = GetErrorDetail(status); detail.has_value()) {
    failure.reason = ReasonName(detail->reason);
    failure.hint = HintPast(*detail);
    if (failure.hint.empty()) failure.hint = HintToOtherType(*detail);
    if (failure.hint.empty()) failure.hint = HintOfRefusedLogin(*detail, failure.message);
    // No ACL lifts that, and its message says what does.
    const bool is_read_only = !Find(detail->metadata, "read_only").empty();
    if (failure.hint.empty() && !is_read_only) failure.hint = HintOf(detail->reason);
    failure.metadata = std::move(detail->metadata);
  } else if (status.code() == absl::StatusCode::kUnavailable) {
    // From gRPC: usually the address that a broker advertises can't be reached from this machine.
    failure.hint = HintOf(Reason::kLeaderUnknown);
  }
  if (const auto payload = status.GetPayload(kFailureUrl); payload.has_value()) {
    std::string parts(*payload);
    size_t end = parts.find('\0');
    failure.reason = parts.substr(0, end);
    failure.hint = parts.substr(end + 1);
  }
  if (WasTurnedAway(status)) {
    failure.hint = "Check the port. If it requires TLS, pass --tls, --tls-ca or --context.";
  }
  if (FoundNobody(status)) {
    if (std::string proxy = GrpcProxyText(); !proxy.empty()) failure.hint = std::move(proxy);
  }
  return failure;
}

std::string WaitingNote(const absl::Status& trouble) {
  const Failure failure = DescribeFailure(trouble);
  return Cat("Waiting: ", Printable(failure.message),
             failure.hint.empty() ? "" : "\nhint: ", failure.hint);
}

std::string RenderFailure(const absl::Status& status, OutputFormat format, bool colour) {
  Failure failure = DescribeFailure(status);
  if (format == OutputFormat::kJson || format == OutputFormat::kYaml) {
    Value::Object metadata;
    for (const auto& [name, value] : failure.metadata) metadata.emplace_back(name, Value(value));
    Value error = Members({{"error", Members({{"code", failure.code},
                                              {"reason", failure.reason},
                                              {"message", failure.message},
                                              {"hint", failure.hint},
                                              {"metadata", Value(std::move(metadata))}})}});
    return format == OutputFormat::kJson ? WriteJsonLine(error) + "\n" : WriteYaml(error);
  }
  std::string text =
      Cat(colour ? "\x1b[1;31merror:\x1b[0m " : "error: ", Printable(failure.message), "\n");
  if (!failure.hint.empty()) text += Cat("hint: ", failure.hint, "\n");
  return text;
}

}  // namespace catamaran::cli
