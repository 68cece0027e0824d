#include <sys/stat.h>

#include "client/cli/cluster_file/snapshot.h"
#include "client/cli/cluster_file/write.h"
#include "client/cli/command/command.h"

namespace catamaran::cli {

class ClusterExport : public AdminCommand {
  void Define(Flags& flags) override {
    flags.Help(
        "Write all of the cluster that isn't records as YAML, for 'cluster apply': settings, "
        "topics, schemas with their ids, queues, users, ACLs, quotas and mirrors. Exit code 8 if "
        "your permissions might hide a part. The file then says so",
        "  catamaran cluster export --only topics > topics.yaml\n"
        "  catamaran cluster export --offsets --password-hashes --file cluster.yaml");
    flags
        .Plain("--file", "FILE", &file_,
               "Replace this file at once, by one that only you can read. Default: standard output")
        .Path();
    const std::vector<std::string> sections(std::begin(cluster_file::kSections),
                                            std::end(cluster_file::kSections));
    flags.Plain("--only", "SECTION", &only_, "Only this section. Repeat it for more")
        .OneOf(sections);
    flags.Switch("--no-mirrors", &no_mirrors_,
                 "Leave out the mirrors, whose export needs the right to alter the cluster");
    flags.Switch("--offsets", &offsets_,
                 "Also the committed offsets of consumer groups, and where queues start");
    flags.Switch("--password-hashes", &hashes_,
                 "Also the hashes of the users' passwords. Needs --file and an administrator, and "
                 "is audited");
  }

  absl::Status Validate() override {
    if (file_ == "-") file_.clear();
    if (hashes_ && file_.empty()) {
      return WrongUsage("--password-hashes needs --file, which only you can then read.");
    }
    names_sections_ = !only_.empty();
    if (!names_sections_) {
      only_.assign(std::begin(cluster_file::kSections), std::end(cluster_file::kSections));
    }
    if (no_mirrors_) std::erase(only_, "mirrors");
    if (hashes_ && !IsIn<std::string>(only_, "users")) {
      return WrongUsage("--password-hashes needs the section users. Add --only users.");
    }
    if (offsets_) only_.push_back("offsets");
    // The new file would replace a device or a pipe, such as /dev/stdout.
    struct stat found = {};
    if (!file_.empty() && stat(file_.c_str(), &found) == 0 && !S_ISREG(found.st_mode)) {
      return WrongUsage(Cat("\"", Printable(file_), "\" isn't a regular file."));
    }
    // Such as a volume that isn't mounted.
    const size_t slash = file_.rfind('/');
    if (slash != std::string::npos && stat(file_.substr(0, slash + 1).c_str(), &found) != 0) {
      return WrongUsage(Cat("The folder of \"", Printable(file_), "\" doesn't exist."));
    }
    return absl::OkStatus();
  }

  Outcome Run() override {
    if (global_.output == OutputFormat::kName) return WrongUsage("An export is YAML or JSON.");
    CATAMARAN_ASSIGN_OR_RETURN(const cluster_file::Model model, Read());
    const Value document = cluster_file::FileDocument(model);
    const std::string text = global_.output == OutputFormat::kJson
                                 ? WriteJsonPretty(document)
                                 : cluster_file::ReadableYaml(document);
    console_->EndProgress();
    if (file_.empty()) {
      console_->WriteOut(text);
    } else {
      CATAMARAN_RETURN_IF_ERROR(WritePrivateFile(file_, text));
      console_->Note(Cat("Wrote ", Printable(file_), "."));
    }
    if (text.size() > cluster_file::kFileBytesMax) {
      console_->Warn(Cat("'cluster apply' reads at most ", cluster_file::kFileBytesMax >> 20,
                         " MiB. Export the sections separately, with --only."));
    }
    if (model.settings) WarnOfBrokerDefaults(model.settings->broker_defaults);
    for (const std::string& why : model.incomplete) console_->Warn(Cat("Incomplete: ", why));
    return model.incomplete.empty() ? ExitCode::kOk : ExitCode::kPartial;
  }

  void WarnOfBrokerDefaults(const cluster_file::Settings& defaults) {
    if (defaults.empty()) return;
    std::vector<std::string> all;
    for (const auto& [name, value] : defaults) all.push_back(Cat(name, "=", value));
    console_->Warn(Printable(
        Cat("The brokers' configuration sets ", Join(all, ", "), ". The file notes that in ",
            "broker_defaults, which 'cluster apply' only compares. To give it to another cluster, ",
            "move it to settings.")));
  }

  absl::StatusOr<cluster_file::Model> Read() {
    CATAMARAN_ASSIGN_OR_RETURN(
        const auto clients,
        cluster_file::Clients::Open(MakeClientOptions(global_), admin_.get(), console_));
    CATAMARAN_ASSIGN_OR_RETURN(auto model,
                               cluster_file::ReadForExport(clients, {only_.begin(), only_.end()}));
    // Most clusters have no mirror, and their files no such section.
    if (!names_sections_ && model.mirrors && model.mirrors->empty()) model.mirrors.reset();
    if (!hashes_) return model;
    CATAMARAN_ASSIGN_OR_RETURN(auto hashes, cluster_file::ExportHashes(admin_.get()));
    if (!model.users.has_value()) return model;
    for (auto& [name, user] : *model.users) user.hashes = std::move(hashes[name]);
    return model;
  }

  std::string file_;
  std::vector<std::string> only_;
  bool names_sections_ = false;  // with --only
  bool no_mirrors_ = false;
  bool offsets_ = false;
  bool hashes_ = false;
};

template std::unique_ptr<Command> New<ClusterExport>();

}  // namespace catamaran::cli
