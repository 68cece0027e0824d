// CheckSource: all brokers check the source, and the one that got the call merges their answers.
#include "base/join.h"
#include "base/text.h"
#include "broker/front/api/mirror/mirror_api.h"
#include "broker/mirror/sources.h"

namespace catamaran::broker {
namespace {

using SourceAnswer = v1::CheckSourceResponse;
using SourceAnswers = std::map<BrokerId, SourceAnswer>;  // each of one broker

constexpr int kShownSubjectsMax = 10;

void SetSubjects(const std::set<std::string>& subjects, v1::SourceProblem* out) {
  out->set_subject_count(static_cast<int32_t>(subjects.size()));
  for (auto it = subjects.begin(); it != subjects.end() && out->subjects_size() < kShownSubjectsMax;
       ++it)
    out->add_subjects(*it);
}

void SetOutlook(const mirror::Outlook& outlook, SourceAnswer* answer) {
  static_assert(static_cast<int>(mirror::WayBack::kBlocked) == v1::WAY_BACK_STATE_BLOCKED);
  if (outlook.source_bytes) answer->mutable_size()->set_source_bytes(*outlook.source_bytes);
  v1::WayBackCheck* way_back = answer->mutable_way_back();
  way_back->set_state(static_cast<v1::WayBackState>(outlook.way_back));
  if (outlook.window_ms) way_back->set_window_ms(*outlook.window_ms);
  for (const auto& [note, subjects] : outlook.way_back_notes) {
    v1::SourceProblem* out = way_back->add_notes();
    out->set_message(note);
    out->set_is_warning(true);
    SetSubjects(subjects, out);
  }
}

SourceAnswer SourceAnswerOf(const mirror::Verdict& verdict) {
  SourceAnswer answer;
  answer.set_truncated(verdict.is_truncated);
  v1::SourceCheck* check = answer.add_brokers();
  check->set_passed(verdict.passes());
  check->set_cluster_id(verdict.cluster_id);
  check->set_source_broker_count(verdict.brokers);
  check->set_topic_count(verdict.topics);
  check->set_partition_count(verdict.partitions);
  check->set_group_count(verdict.groups);
  for (const mirror::MissingRight& right : verdict.missing) {
    v1::MissingRight* out = answer.add_missing_rights();
    out->set_resource(std::string(NameOf(right.resource)));
    out->set_name(right.name);
    out->set_is_pattern(!right.is_name);
    out->set_operation(std::string(right.operation));
  }
  for (const auto& [problem, subjects] : verdict.problems) {
    v1::SourceProblem* out = answer.add_problems();
    out->set_message(problem.message);
    out->set_is_warning(problem.is_warning);
    SetSubjects(subjects, out);
  }
  if (verdict.outlook.has_value()) SetOutlook(*verdict.outlook, &answer);
  return answer;
}

SourceAnswer NotChecked(std::string why) {
  mirror::Verdict verdict;
  verdict.Fail(std::move(why));
  return SourceAnswerOf(verdict);
}

// Equal findings of several brokers become one.
template <class Finding>
class MergedFindings {
 public:
  MergedFindings(google::protobuf::RepeatedPtrField<Finding>* out, size_t size_max)
      : out_(out), size_max_(size_max) {}

  // False: there is no room.
  bool Add(BrokerId broker, Finding finding) {
    finding.clear_broker_ids();
    const std::string key = finding.SerializeAsString();
    if (!known_.contains(key)) {
      if (known_.size() == size_max_) return false;
      *(known_[key] = out_->Add()) = std::move(finding);
    }
    known_[key]->add_broker_ids(broker.value());
    return true;
  }

 private:
  google::protobuf::RepeatedPtrField<Finding>* const out_;
  const size_t size_max_;
  std::map<std::string, Finding*> known_;
};

void CompareClusters(SourceAnswers* answers) {
  std::set<std::string> clusters;
  for (const auto& [broker, answer] : *answers) clusters.insert(answer.brokers(0).cluster_id());
  clusters.erase("");
  if (clusters.size() < 2) return;
  for (auto& [broker, answer] : *answers) {
    answer.mutable_brokers(0)->set_passed(false);
    answer.add_problems()->set_message(
        "The brokers reach different clusters. Give all of them the same file.");
  }
}

// The largest size and the worst way back that a broker has found. One that has checked the way
// back counts more than one that couldn't.
void MergeOutlooks(const SourceAnswers& answers, const mirror::RoomForCopy& room,
                   SourceAnswer* all) {
  const auto rank = [](v1::WayBackState state) {
    return state == v1::WAY_BACK_STATE_NOT_CHECKED ? 0 : static_cast<int>(state);
  };
  int64_t free_bytes = 0;
  bool knows_free_bytes = true;
  for (const auto& [broker, answer] : answers) {
    if (answer.has_size() && answer.size().source_bytes() >= all->size().source_bytes())
      *all->mutable_size() = answer.size();
    if (answer.has_way_back() &&
        (!all->has_way_back() || rank(answer.way_back().state()) > rank(all->way_back().state())))
      *all->mutable_way_back() = answer.way_back();
    knows_free_bytes &= answer.brokers(0).has_free_bytes();
    free_bytes += answer.brokers(0).free_bytes();
  }
  if (!all->has_size()) return;
  v1::CopySize& size = *all->mutable_size();
  size.set_replication_factor(room.replication_factor);
  size.set_needed_bytes(size.source_bytes() * room.replication_factor);
  if (knows_free_bytes) size.set_free_bytes(free_bytes);
}

// Only the broker that the client has called knows the free space of all.
void WarnOfDisks(const v1::CopySize& size, SourceAnswers* answers) {
  if (!size.has_free_bytes() || size.needed_bytes() <= size.free_bytes()) return;
  for (auto& [broker, answer] : *answers) {
    v1::SourceProblem* warning = answer.add_problems();
    warning->set_is_warning(true);
    warning->set_message(
        "The copy needs more disk space than the brokers have free. Add disks or brokers, or "
        "select fewer topics.");
  }
}

SourceAnswer Merge(SourceAnswers answers, const mirror::RoomForCopy& room, bool is_whole_cluster) {
  CompareClusters(&answers);
  SourceAnswer all;
  MergeOutlooks(answers, room, &all);
  if (is_whole_cluster && !room.has_mirror) WarnOfDisks(all.size(), &answers);
  MergedFindings rights(all.mutable_missing_rights(), mirror::kMissingRightsMax);
  MergedFindings problems(all.mutable_problems(), mirror::kProblemsMax);
  bool is_whole = true;
  for (auto& [broker, answer] : answers) {
    answer.mutable_brokers(0)->set_broker_id(broker.value());
    *all.add_brokers() = answer.brokers(0);
    is_whole &= !answer.truncated();
    for (const v1::MissingRight& right : answer.missing_rights())
      is_whole &= rights.Add(broker, right);
  }
  for (const bool warnings : {false, true}) {
    for (const auto& [broker, answer] : answers) {
      for (const v1::SourceProblem& problem : answer.problems()) {
        if (problem.is_warning() == warnings) is_whole &= problems.Add(broker, problem);
      }
    }
  }
  all.set_truncated(!is_whole);
  return all;
}

SourceAnswer OfOtherBroker(absl::StatusOr<SourceAnswer> answer) {
  if (answer.ok() && answer->brokers_size() == 1) return *std::move(answer);
  const absl::Status error = answer.ok() ? MalformedAnswer() : answer.status();
  return NotChecked(Cat("The broker didn't check the source. ", Shown(FromAbsl(error.message()))));
}

}  // namespace

void MirrorApi::CheckSource(const CallContext& call, v1::CheckSourceRequest request,
                            Reply<v1::CheckSourceResponse> reply) {
  const auto inspection = mirror::MirrorInspection::Begin(context_, call);
  if (!inspection.ok()) return reply(inspection.status());
  if (const absl::Status named = CheckSourceName(request.source()); !named.ok())
    return reply(named);
  const auto selection = mirror::SelectionOf(mirror::WithDefaults(
      SelectedNamesOf(request.selection()), request.source(), *context_->metadata->image()));
  if (!selection.ok()) return reply(selection.status());
  const Router& router = context_->router;
  const std::vector<BrokerId> others = inspection->OtherCheckers();
  const auto room =
      std::make_shared<const mirror::RoomForCopy>(inspection->RoomFor(request.source()));
  const auto join =
      Join<SourceAnswers>::Of(others.size() + 1, {},
                              [room, is_whole_cluster = !call.forwarded,
                               reply = std::move(reply)](SourceAnswers answers) mutable {
                                reply(Merge(std::move(answers), *room, is_whole_cluster));
                              });
  const auto add = [join](BrokerId broker, SourceAnswer answer) {
    join->Add([&](SourceAnswers& answers) { answers[broker] = std::move(answer); });
  };
  for (const BrokerId broker : others) {
    router.Call<SourceAnswer>(broker, Method::kCheckSource, call.caller, request,
                              router.Now() + kSourceCheckTime + 3 * kRemoteAnswerGrace,
                              [add, broker](absl::StatusOr<SourceAnswer> answer) {
                                add(broker, OfOtherBroker(std::move(answer)));
                              });
  }
  const BrokerId self = context_->self;
  inspection->CheckHere(request.source(), *selection,
                        [add, self, room](const mirror::Verdict& verdict) {
                          SourceAnswer answer = SourceAnswerOf(verdict);
                          if (room->free_bytes)
                            answer.mutable_brokers(0)->set_free_bytes(*room->free_bytes);
                          add(self, std::move(answer));
                        });
}

}  // namespace catamaran::broker
