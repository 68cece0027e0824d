// The plan for mirrors, and what a file leaves to them. A plan never promotes a mirror, and never
// deletes one that still copies.
#include <algorithm>
#include <utility>

#include "client/cli/cluster_file/advice.h"
#include "client/cli/cluster_file/ownership.h"
#include "client/cli/cluster_file/plan.h"
#include "client/cli/cluster_file/refusal.h"
#include "client/cli/cluster_file/write.h"

namespace catamaran::cli::cluster_file {
namespace {

constexpr size_t kMirrorNamesShownMax = 5;

// The keys that a plan can change, as the file writes them.
Settings KeysOfMirror(const Mirror& mirror) {
  Settings keys;
  const Value document = MirrorDocument(mirror);
  for (const auto& [key, value] : *document.object()) {
    if (key != "copies") keys[key] = YamlLine(value);
  }
  return keys;
}

// Only the brokers know whether the source of a new mirror has a registry.
void FillOmitted(const Mirror* now, MirrorSelection* wanted) {
  if (std::exchange(wanted->omits_groups, false))
    wanted->groups = now != nullptr ? now->selection.groups : std::vector<std::string>{"*"};
  if (now != nullptr && std::exchange(wanted->omits_subjects, false))
    wanted->subjects = now->selection.subjects;
}

void PlanMirror(const std::string& name, const Mirror* now, Mirror wanted, Plan* plan) {
  if (wanted.is_promoted || (now != nullptr && now->is_promoted)) {
    if (now != nullptr && now->is_promoted && wanted.is_promoted) return;
    return plan->warnings.push_back(Cat("Mirror ", name, " is promoted in the ",
                                        wanted.is_promoted ? "file" : "cluster", ", so it isn't ",
                                        now == nullptr ? "created." : "changed."));
  }
  if (now != nullptr && now->from_ms != wanted.from_ms) {
    return plan->refusals.push_back(
        Impossible(wanted.line, Cat("Mirror ", name, " has another from_ms, which can't change."),
                   "'catamaran cluster export --only mirrors' shows its value."));
  }
  Settings before = now ? KeysOfMirror(*now) : Settings();
  if (!wanted.is_paused.has_value()) before.erase("paused");
  const Edit edit = EditOf(before, KeysOfMirror(wanted));
  if (edit.details.empty()) return;
  const bool selects = now == nullptr || now->selection != wanted.selection;
  if (selects && wanted.selection.acls) {
    plan->warnings.push_back(Cat("Mirror ", name,
                                 " copies the source's ACLs on the selected topics and groups. "
                                 "They apply to the users with the same names here."));
  }
  const Place place{wanted.line};
  plan->steps.push_back(
      {Stage::kMirrors,
       SetMirror{name, std::move(wanted), /*is_new=*/now == nullptr, selects},
       {{now ? Change::Verb::kChange : Change::Verb::kCreate, "mirror", name, edit.details}},
       place,
       /*round=*/std::ssize(plan->steps)});  // a broker checks only a few sources at once
}

void PlanMirrorDeletion(const std::string& name, const Mirror& now, Plan* plan) {
  if (plan->deletes && !now.copies.empty()) {
    return plan->refusals.push_back(Impossible(
        {},
        Cat("Mirror ", name, " isn't in the file, but these topics still follow it: ",
            SomeOf({now.copies.begin(), now.copies.end()}, kMirrorNamesShownMax, ", "), "."),
        "Add the mirror to the file, or first end the copy with 'catamaran mirror promote'."));
  }
  plan->AddDeletion(
      {Stage::kMirrors,
       DeleteMirror{name},
       {{Change::Verb::kDelete, "mirror", name, {"its topics stay, and can't be returned"}}},
       {},
       /*round=*/-1});
}

// A * in a mirror's pattern matches any text.
bool MatchesSelected(std::string_view pattern, std::string_view name) {
  size_t star = pattern.find('*');
  if (star == pattern.npos) return name == pattern;
  if (!name.starts_with(pattern.substr(0, star))) return false;
  for (; star != pattern.npos; star = pattern.find('*')) {
    const size_t at = name.find(pattern.substr(0, star));
    if (at == name.npos) return false;
    name.remove_prefix(at + star);
    pattern.remove_prefix(star + 1);
  }
  return name.ends_with(pattern);
}

bool SelectsGroup(const Mirror& mirror, const std::string& group) {
  bool is_matched = false;
  bool is_excluded = false;
  for (const std::string_view text : mirror.selection.groups) {
    if (text.starts_with('!')) {
      is_excluded |= MatchesSelected(text.substr(1), group);
    } else if (text == group) {
      return true;
    } else {
      is_matched |= MatchesSelected(text, group);
    }
  }
  return is_matched && !is_excluded;
}

// Changes a file so that its other sections don't work against the mirrors.
class CopyKeeper {
 public:
  CopyKeeper(const Snapshot& now, Model* file, Plan* plan) : now_(now), file_(*file), plan_(plan) {}

  void Run() {
    for (const auto& [name, mirror] : *now_.model.mirrors) KeepCopies(mirror);
    for (const auto& [name, mirror] : *file_.mirrors) {
      const Mirror* const here = Lookup(*now_.model.mirrors, name);
      if (!mirror.is_promoted && (here == nullptr || !here->is_promoted)) AwaitCopies(mirror);
    }
    if (file_.queues) AwaitQueues();
    if (file_.offsets) LeaveOffsets();
    if (plan_->waiting.empty()) return;
    plan_->warnings.push_back(
        Cat("Left out until the mirrors have created their topics: ",
            SomeOf(plan_->waiting, kMirrorNamesShownMax, "; "),
            ". Repeat the command when 'catamaran mirror describe' lists those topics."));
  }

 private:
  // The mirror would only copy again what --delete removes. A promoted topic stays, too, since a
  // file that hasn't needed it so far is unlikely to have it on the day of a failover.
  void KeepCopies(const Mirror& mirror) {
    copies_.insert(mirror.copies.begin(), mirror.copies.end());
    for (const auto* names : {&mirror.copies, &mirror.promoted_topics}) {
      for (const std::string& name : *names) {
        const Topic* const topic = Lookup(*now_.model.topics, name);
        if (topic != nullptr && file_.topics) file_.topics->emplace(name, *topic);
      }
    }
    if (file_.acls && mirror.selection.acls) KeepDenials(mirror);
    if (!file_.schemas || mirror.is_promoted || mirror.selection.subjects.empty()) return;
    for (const auto& [name, subject] : now_.model.schemas->subjects) {
      if (subject.settings.mode == client::SchemaMode::kImport)
        file_.schemas->subjects[name] = subject;
    }
  }

  // The file can have a copied right, and lack the denial that the source has limited it with
  // since. A client can't tell which ACLs are copies, but all copies are literal. A placeholder,
  // which keeps a name of the source from being open, can be on any name.
  void KeepDenials(const Mirror& mirror) {
    int64_t kept = 0;
    for (const client::Acl& acl : *now_.model.acls) {
      if (acl.effect != client::AclEffect::kDeny || !Owns(file_, acl)) continue;
      const bool is_placeholder = acl.principal == "User:*" &&
                                  acl.operation == client::AclOperation::kClusterAction &&
                                  acl.resource != client::AclResource::kCluster;
      const bool is_name = acl.pattern == client::AclPattern::kLiteral && acl.name != "*";
      const bool might_be_copy =
          acl.resource == client::AclResource::kGroup
              ? SelectsGroup(mirror, acl.name)
              : acl.resource == client::AclResource::kTopic &&
                    (mirror.copies.contains(acl.name) || mirror.promoted_topics.contains(acl.name));
      if (is_placeholder || (is_name && might_be_copy)) kept += file_.acls->insert(acl).second;
    }
    if (kept == 0 || !plan_->deletes) return;
    plan_->warnings.push_back(
        Cat("Kept ", Plural(kept, "denial"),
            " that the file lacks, on the topics and groups of a mirror that copies ACLs."));
  }

  // A topic that the file created would be this cluster's own, and the mirror couldn't copy it.
  // Likewise, the mirror would never revoke a right that the file has given.
  void AwaitCopies(const Mirror& mirror) {
    std::set<std::string> missing;
    for (const std::string& name : mirror.copies) {
      if (now_.partitions.contains(name)) continue;
      missing.insert(name);
      if (file_.topics && file_.topics->erase(name) > 0) plan_->waiting.push_back("topic " + name);
    }
    missing_.insert(missing.begin(), missing.end());
    if (missing.empty() || !mirror.selection.acls || !file_.acls) return;
    // Denials never wait, since other rights might open the topic meanwhile.
    std::erase_if(*file_.acls, [&](const client::Acl& acl) {
      const bool might_be_copy =
          acl.resource == client::AclResource::kGroup
              ? !mirror.selection.groups.empty() && acl.name != "*"
              : acl.resource == client::AclResource::kTopic && missing.contains(acl.name);
      if (!might_be_copy || acl.pattern != client::AclPattern::kLiteral ||
          acl.effect != client::AclEffect::kAllow || now_.model.acls->contains(acl))
        return false;
      plan_->waiting.push_back(Cat("ACL ", YamlLine(AclDocument(acl))));
      return true;
    });
  }

  void AwaitQueues() {
    const auto is_missing = [this](const std::string& topic) { return missing_.contains(topic); };
    for (const auto& [name, queue] : *file_.queues) {
      const std::string* const letters = Lookup(queue.settings, kDeadLetterTopic);
      if (is_missing(letters ? *letters : Cat("dlq.", name)) ||
          std::any_of(queue.topics.begin(), queue.topics.end(), is_missing))
        waiting_queues_.insert(name);
    }
    for (const std::string& name : waiting_queues_) {
      plan_->waiting.push_back(Cat("queue ", Printable(name)));
      file_.queues->erase(name);
      if (const Queue* here = Lookup(*now_.model.queues, name)) file_.queues->emplace(name, *here);
    }
  }

  // A mirror never replaces an offset that was set here.
  void LeaveOffsets() {
    size_t left = 0;
    for (auto& [reader, positions] : *file_.offsets) {
      if (reader.is_queue && waiting_queues_.contains(reader.name)) positions.clear();
      left += std::erase_if(positions, [this](const auto& each) {
        return copies_.contains(each.first.topic) || missing_.contains(each.first.topic);
      });
    }
    std::erase_if(*file_.offsets, [](const auto& each) { return each.second.empty(); });
    if (left == 0) return;
    plan_->warnings.push_back(
        Cat("Left out ", Plural(static_cast<int64_t>(left), "offset"),
            " in topics that follow a mirror, since the source's offsets couldn't replace them."));
  }

  const Snapshot& now_;
  Model& file_;
  Plan* const plan_;
  std::set<std::string> copies_;   // topics that follow a mirror now
  std::set<std::string> missing_;  // copies of the file that don't exist yet
  std::set<std::string> waiting_queues_;
};

}  // namespace

Model PlanMirrors(Model file, const Snapshot& now, Plan* plan) {
  for (auto& [name, wanted] : *file.mirrors) {
    const Mirror* const here = Lookup(*now.model.mirrors, name);
    FillOmitted(here, &wanted.selection);
    PlanMirror(name, here, wanted, plan);
  }
  for (const auto& [name, mirror] : *now.model.mirrors) {
    if (!file.mirrors->contains(name) && Owns(file, "mirrors", name))
      PlanMirrorDeletion(name, mirror, plan);
  }
  CopyKeeper(now, &file, plan).Run();
  return file;
}

}  // namespace catamaran::cli::cluster_file
