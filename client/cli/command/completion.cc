#include "client/cli/command/arguments.h"
#include "client/cli/command/command.h"
#include "client/queue_admin.h"

namespace catamaran::cli {
namespace {

// Pressing Tab must not take longer.
constexpr Duration kCompletionConnectMax = std::chrono::milliseconds(100);
constexpr Duration kCompletionAnswerMax = std::chrono::milliseconds(150);

// `catamaran __complete WORDS...` prints the candidates for the last word, one per line. The first
// line is ":files" if the shell should offer files, too.
constexpr std::string_view kBash =
    R"sh(# bash completion for catamaran: source <(catamaran completion bash)
_catamaran() {
  # COMP_WORDS is split at : and =, too, and bash has what stands before the last of them.
  local line="${COMP_LINE:0:COMP_POINT}" words current kept candidates
  read -ra words <<<"$line"
  [[ "$line" == *[[:space:]] ]] && words+=("")
  current="${words[-1]}"
  kept="${current%"${current##*[:=]}"}"
  candidates="$("${words[0]}" __complete "${words[@]:1}" 2>/dev/null)" || return
  if [[ "$candidates" == :files* ]]; then
    mapfile -t COMPREPLY < <(compgen -f -- "${current#"$kept"}")
    return
  fi
  mapfile -t COMPREPLY < <(printf '%s' "${candidates:+$candidates$'\n'}")
  COMPREPLY=("${COMPREPLY[@]#"$kept"}")
}
complete -F _catamaran catamaran
)sh";

constexpr std::string_view kZsh = R"sh(#compdef catamaran
# zsh completion for catamaran: put it into a folder of $fpath as _catamaran
_catamaran() {
  local -a candidates
  candidates=("${(@f)$("${words[1]}" __complete "${(@)words[2,CURRENT]}" 2>/dev/null)}")
  if [[ "${candidates[1]}" == ":files" ]]; then
    _files
    return
  fi
  compadd -Q -- "${(@)candidates:#}"
}
if [[ "${funcstack[1]}" == "_catamaran" ]]; then
  _catamaran "$@"
else
  compdef _catamaran catamaran
fi
)sh";

constexpr std::string_view kFish = R"sh(# fish completion for catamaran
function __catamaran_complete
  set -l words (commandline -opc)
  set -l candidates (command $words[1] __complete $words[2..-1] (commandline -ct) 2>/dev/null)
  if test "$candidates[1]" = ":files"
    __fish_complete_path (commandline -ct)
    return
  end
  printf '%s\n' $candidates
end
complete -c catamaran -f -a '(__catamaran_complete)'
)sh";

// An Admin, a QueueAdmin or a SchemaRegistry. Null if no broker answers fast enough.
template <class Client>
std::unique_ptr<Client> OpenQuickly(GlobalOptions global) {
  global.connect_timeout = kCompletionConnectMax;
  if (!ApplyContext(&global, /*asks=*/false).ok() || !CheckReachable(global).ok()) return nullptr;
  client::ClientOptions options = MakeClientOptions(global);
  options.request_timeout = kCompletionAnswerMax;
  auto opened = Client::Create(options);
  return opened.ok() ? *std::move(opened) : nullptr;
}

std::vector<std::string> LiveSubjects(const GlobalOptions& global) {
  std::vector<std::string> names;
  const auto registry = OpenQuickly<client::SchemaRegistry>(global);
  if (registry == nullptr) return names;
  const auto subjects = registry->ListSubjects();
  if (!subjects.ok()) return names;
  for (const client::SubjectSummary& each : *subjects) names.push_back(each.latest.subject);
  return names;
}

std::vector<std::string> LiveQueues(const GlobalOptions& global) {
  std::vector<std::string> names;
  const auto admin = OpenQuickly<client::QueueAdmin>(global);
  if (admin == nullptr) return names;
  const auto queues = admin->ListQueues();
  if (!queues.ok()) return names;
  for (const client::QueueSummary& queue : *queues) names.push_back(queue.name);
  return names;
}

std::vector<std::string> LiveNames(const Candidates& candidates) {
  if (candidates.names == Names::kQueues) return LiveQueues(candidates.global);
  if (candidates.names == Names::kSubjects) return LiveSubjects(candidates.global);
  std::vector<std::string> names;
  const auto admin = OpenQuickly<client::Admin>(candidates.global);
  if (admin == nullptr) return names;
  if (candidates.names == Names::kTopics) {
    auto topics = admin->ListTopics();
    if (!topics.ok()) return names;
    for (const client::TopicDescription& topic : *topics) names.push_back(topic.name);
  } else if (candidates.names == Names::kGroups) {
    auto groups = admin->ListGroups();
    if (!groups.ok()) return names;
    for (const client::GroupSummary& group : groups->groups) names.push_back(group.group);
  } else if (candidates.names == Names::kTransactions) {
    auto list = admin->ListTransactions();
    if (!list.ok()) return names;
    for (const client::TransactionSummary& each : list->transactions) names.push_back(each.id);
  } else {
    auto quorum = admin->DescribeQuorum(/*stale=*/true);
    if (!quorum.ok()) return names;
    for (const client::QuorumMember& member : quorum->members) {
      names.push_back(std::to_string(member.node_id.value()));
    }
  }
  return names;
}

}  // namespace

class Completion : public Command {
  void Define(Flags& flags) override {
    flags.Help("Print the script that completes commands in a shell. -o has no effect on it",
               "  source <(catamaran completion bash)\n"
               "  catamaran completion zsh > ~/.zfunc/_catamaran\n"
               "  catamaran completion fish > ~/.config/fish/completions/catamaran.fish");
    flags.Argument("SHELL", &shell_).OneOf({"bash", "zsh", "fish"});
  }

  bool UsesCluster() const override { return false; }

  Outcome Run() override {
    console_->WriteOut(shell_ == "bash" ? kBash : shell_ == "zsh" ? kZsh : kFish);
    return ExitCode::kOk;
  }

  std::string shell_;
};

std::string CompletionsOf(const std::vector<std::string>& words) {
  const Candidates candidates = FindCandidates(words);
  std::string out = candidates.names == Names::kFiles ? ":files\n" : "";
  for (const std::string& word : candidates.words) out += word + "\n";
  if (candidates.names == Names::kNone || candidates.names == Names::kFiles) return out;
  for (const std::string& name : LiveNames(candidates)) {
    // Shells insert a candidate without quotes, and other people choose these names.
    if (name.starts_with(words.back()) && ShellWord(name) == name) out += name + "\n";
  }
  return out;
}

template std::unique_ptr<Command> New<Completion>();

}  // namespace catamaran::cli
