#include <sys/stat.h>

#include "client/cli/bundle/archive.h"
#include "client/cli/bundle/metrics.h"
#include "client/cli/command/arguments.h"

namespace catamaran::cli {

// The parts are the output of other commands, so that a reader can repeat each one. Only commands
// that print neither secrets nor records belong here.
class ClusterBundle : public Command {
  void Define(Flags& flags) override {
    flags.Help(
        "Write one archive for a bug report or for support: health, the doctor's checks, versions, "
        "settings, topics, groups, queues, the quorum and metrics. It has no records, passwords, "
        "tokens or keys. Exit code 8 if a part is missing",
        "  catamaran cluster bundle\n"
        "  catamaran cluster bundle --file support.tar.gz && tar -tzf support.tar.gz");
    flags
        .Plain("--file", "FILE", &file_,
               "Replace this file, by one that only you can read. Default: "
               "catamaran-bundle-TIME.tar.gz")
        .Path();
  }

  absl::Status Validate() override {
    // The new file would replace a device or a pipe, such as /dev/stdout.
    struct stat found = {};
    if (file_ == "-" || (stat(file_.c_str(), &found) == 0 && !S_ISREG(found.st_mode))) {
      return WrongUsage(Cat("\"", Printable(file_), "\" isn't a regular file."));
    }
    return absl::OkStatus();
  }

  Outcome Run() override {
    std::string time = FormatTimestamp(now_).substr(0, 19);
    std::erase_if(time, [](char c) { return c == '-' || c == ':'; });
    folder_ = Cat("catamaran-bundle-", time, "Z");
    if (file_.empty()) file_ = Cat(folder_, ".tar.gz");
    if (global_.timeout == kTimeoutDefault) global_.timeout = kPatience;

    Collect("version.json", {"version"});
    Collect("doctor.json", {"cluster", "doctor"});
    const absl::Status connected = Connect();
    connected.ok() ? CollectCluster() : Miss("cluster.json", connected.message());

    const Value parts =
        Members({{"created_at", FormatTimestamp(now_)}, {"parts", parts_}, {"missing", missing_}});
    files_.push_back({Cat(folder_, "/manifest.json"), WriteJsonPretty(parts)});
    CATAMARAN_ASSIGN_OR_RETURN(const std::string archive, MakeArchive(files_, now_));
    CATAMARAN_RETURN_IF_ERROR(WritePrivateFile(file_, archive));
    Show({Members({{"file", file_}, {"parts", parts_}, {"missing", missing_}}),
          {file_},
          Cat("Wrote ", Printable(file_), " with ", Plural(std::ssize(files_), "file"), ".\n")});
    console_->Note(
        "It names your hosts, topics, groups and users. It lacks the brokers' logs and "
        "configuration files.");
    return missing_.empty() ? ExitCode::kOk : ExitCode::kPartial;
  }

  void CollectCluster() {
    Collect("health.json", {"cluster", "health"});
    if (!Collect("quorum.json", {"quorum", "status"})) {
      Collect("quorum-stale.json", {"quorum", "status", "--stale"});
    }
    const auto cluster = admin_->DescribeCluster();
    // Each further part would wait for the same answer.
    if (!cluster.ok()) return Miss("cluster.json", cluster.status().message());
    Collect("cluster.json", {"cluster", "info"});
    Collect("brokers.json", {"broker", "list"});
    Collect("settings/cluster.json", {"config", "list", "cluster"});
    CollectBrokers(cluster->brokers);
    Collect("topics.json", {"topic", "list", "--internal"});
    Collect("partitions.json", {"partition", "describe"});
    Collect("export.json", {"cluster", "export", "--only=settings", "--only=topics",
                            "--only=queues", "--only=groups", "--only=quotas"});
    Collect("queues.json", {"queue", "list"});
    Collect("transactions.json", {"transaction", "list"});
    Collect("tiers.json", {"tier", "describe"});
    Collect("mirrors.json", {"mirror", "describe"});
    if (Collect("groups.json", {"group", "list"})) CollectGroups();
  }

  void CollectBrokers(const std::vector<client::BrokerDescription>& brokers) {
    const auto http = MakeCurlClient();
    for (const client::BrokerDescription& broker : brokers) {
      const std::string id = Cat(broker.broker_id.value());
      Collect(Cat("settings/broker-", id, ".json"), {"config", "list", Cat("broker/", id)});
      const std::string name = Cat("metrics/broker-", id, ".txt");
      console_->Progress(Cat("Collecting ", name, " ..."));
      const auto port = broker.listeners.find("http");
      absl::StatusOr<std::string> metrics = absl::NotFoundError("The broker has no HTTP port.");
      if (!http.ok()) {
        metrics = http.status();
      } else if (port != broker.listeners.end()) {
        metrics = ReadMetrics(**http, port->second, MakeClientOptions(global_));
      }
      metrics.ok() ? Add(name, "GET /metrics", *std::move(metrics))
                   : Miss(name, metrics.status().message());
    }
  }

  void CollectGroups() {
    const std::string name = "group-details.json";
    const auto list = admin_->ListGroups();
    if (!list.ok()) return Miss(name, list.status().message());
    if (!list->incomplete.ok()) Miss(name, list->incomplete.message());
    std::vector<std::string> groups;
    for (const auto& group : list->groups) groups.push_back(group.group);
    if (groups.size() > kGroupsMax) {
      Miss(name, Cat("Only the first ", kGroupsMax, " groups are described."));
      groups.resize(kGroupsMax);
    }
    if (!groups.empty()) Collect(name, {"group", "describe"}, groups);
  }

  // Runs a command with JSON as its output. False: it printed no result.
  bool Collect(const std::string& name, std::vector<std::string> words,
               const std::vector<std::string>& arguments = {}) {
    console_->Progress(Cat("Collecting ", name, " ..."));
    const std::string source =
        Cat("catamaran ", Join(words, " "), arguments.empty() ? "" : " ...", " -o json");
    if (!arguments.empty()) words.push_back("--");
    words.insert(words.end(), arguments.begin(), arguments.end());
    auto parsed = ParseArguments(words, now_);
    if (const EarlyExit* const early = std::get_if<EarlyExit>(&parsed)) {
      Miss(name, early->error);
      return false;
    }
    GlobalOptions global = global_;
    global.output = OutputFormat::kJson;
    CapturedOutput output;
    Console console({.format = global.output, .quiet = true, .colour = false, .captured = &output});
    const Outcome outcome = std::get<Invocation>(parsed).command->Execute(global, &console);
    console.FlushOut();
    std::string why;
    std::optional<Value> document = ReadJson(output.out, &why);
    if (!outcome.ok() || !document.has_value()) {
      Miss(name, outcome.ok() ? output.error : DescribeFailure(outcome.status()).message);
      return false;
    }
    if (*outcome == ExitCode::kPartial) Miss(name, Cat("It's incomplete: ", output.error));
    RemoveCommitMetadata(&*document);
    Add(name, source, WriteJsonPretty(*document), output.error);
    return true;
  }

  // An application can commit any of its data with an offset.
  static void RemoveCommitMetadata(Value* value) {
    if (Value::Array* const items = value->array()) {
      for (Value& item : *items) RemoveCommitMetadata(&item);
    } else if (Value::Object* const members = value->object()) {
      if (value->Find("committed_at_ms") != nullptr) {
        std::erase_if(*members, [](const Value::Member& one) { return one.first == "metadata"; });
      }
      for (Value::Member& member : *members) RemoveCommitMetadata(&member.second);
    }
  }

  void Add(const std::string& name, const std::string& source, std::string content,
           const std::string& warnings = "") {
    if (bytes_ + content.size() > kBytesMax) {
      return Miss(name, Cat("The files of a bundle can have ", kBytesMax >> 20, " MiB together."));
    }
    bytes_ += content.size();
    parts_.push_back(Members({{"file", name}, {"source", source}, {"warnings", warnings}}));
    files_.push_back({Cat(folder_, "/", name), std::move(content)});
  }

  template <class Text>
  void Miss(const std::string& name, const Text& why) {
    const std::string text = Cat(why);
    missing_.push_back(Members({{"file", name}, {"why", text}}));
    console_->Warn(Cat(name, ": ", PrintableCut(text, kWarningColumnsMax)));
  }

  // For each request, unless --timeout is given: a cluster that needs support might not answer.
  static constexpr Duration kPatience = std::chrono::seconds(5);
  static constexpr size_t kBytesMax = 256 << 20;
  static constexpr size_t kGroupsMax = 1'000;
  static constexpr size_t kWarningColumnsMax = 400;

  const TimestampMs now_ = SystemClock().WallNow();
  std::string file_;
  std::string folder_;  // in the archive
  std::vector<ArchivedFile> files_;
  size_t bytes_ = 0;  // of files_. Invariant: <= kBytesMax before the manifest is added
  Value::Array parts_;
  Value::Array missing_;
};

template std::unique_ptr<Command> New<ClusterBundle>();

}  // namespace catamaran::cli
