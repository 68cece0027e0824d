#include "client/cli/command/mirror/mirror_command.h"
#include "client/cli/command/table_warnings.h"

namespace catamaran::cli {

class MirrorResume : public MirrorCommand {
  void Define(Flags& flags) override {
    flags.Help(
        "End the pause of a mirror, or let the stopped partitions of one of its topics try again",
        "  catamaran mirror resume old\n"
        "  catamaran mirror resume old orders --accept-loss\n"
        "  catamaran mirror resume old count-repartition --deletions follow");
    flags.Argument("SOURCE", &source_);
    flags.Topic(&topic_).Required(false);
    flags.Switch(
        "--accept-loss", &accepts_loss_,
        "Continue without the records that can't be copied. If no partition has stopped, give up "
        "the comparison of compacted keys. Shows what that affects and asks for confirmation");
    flags
        .Plain("--deletions", "follow|keep", &deletions_,
               "follow: from now on, delete and skip all that the source deletes of the topic. "
               "keep: only its retention here deletes")
        .OneOf({"follow", "keep"});
    flags.Yes(&yes_);
  }

  absl::Status Validate() override {
    if (topic_.empty() && (accepts_loss_ || !deletions_.empty()))
      return WrongUsage("--accept-loss and --deletions need a topic.");
    return MirrorCommand::Validate();
  }

  Outcome Run() override {
    if (topic_.empty()) {
      v1::UpdateMirrorRequest request;
      request.set_paused(false);
      return Update(request, "Resumed");
    }
    v1::ResumeMirrorRequest request;
    request.set_source(source_);
    request.set_topic(topic_);
    if (!deletions_.empty()) request.set_follows_deletions(deletions_ == "follow");
    if (request.follows_deletions())
      CATAMARAN_RETURN_IF_ERROR(Confirm(Cat("Delete all records of ", Printable(topic_),
                                            " that the source has deleted or will delete?")));
    if (accepts_loss_) CATAMARAN_RETURN_IF_ERROR(AcceptLosses(&request));
    CATAMARAN_ASSIGN_OR_RETURN(const auto response,
                               admin_->Call<v1::ResumeMirrorResponse>(request));
    Report report = Changed(
        response.resumed_count() > 0 || !deletions_.empty(),
        Cat(accepts_doubts_ ? "Accepted the doubt about " : "Resumed ",
            Plural(response.resumed_count(), accepts_doubts_ ? "partition" : "stopped partition"),
            " of ", topic_, ".",
            accepts_doubts_ && response.resumed_count() == 0
                ? " The topic has changed meanwhile, so repeat the command."
                : "",
            deletions_.empty()            ? ""
            : request.follows_deletions() ? " It deletes what the source deletes."
                                          : " It keeps what the source deletes."));
    report.next = Cat("catamaran mirror describe ", source_, " ", topic_);
    return Show(report);
  }

  absl::Status AcceptLosses(v1::ResumeMirrorRequest* request) {
    CATAMARAN_ASSIGN_OR_RETURN(const auto described, Describe(topic_));
    for (const v1::Mirror& mirror : described.mirrors()) {
      for (const v1::MirroredTopic& topic : mirror.topics()) {
        for (const v1::MirroredPartition& each : topic.partitions()) {
          if (!each.can_skip()) continue;
          const std::string& problem = each.progress().problem();
          accepts_doubts_ = each.progress().state() != v1::MIRROR_STATE_STOPPED;
          const std::string loss = accepts_doubts_
                                       ? "Its keys aren't compared with the source's yet, so it "
                                         "can have deleted keys or aborted records."
                                       : problem.substr(0, problem.find(". ") + 1);
          console_->Warn(Printable(Cat("Partition ", each.partition(), ": ", loss)));
          request->set_accept_loss_revision(described.revision());
        }
      }
    }
    if (request->accept_loss_revision() == 0) return absl::OkStatus();
    if (!TablesAmong(admin_.get(), {topic_}).empty())
      console_->Warn(
          Cat("Table ", Printable(topic_),
              " can then keep older values, versions and tokens of keys than the source has."));
    if (accepts_doubts_) return Confirm("Give up the comparison, and keep such records?");
    return Confirm(
        "Accept this permanently? Where a marker might be lost, open transactions are aborted.");
  }

  bool accepts_loss_ = false;
  bool accepts_doubts_ = false;  // a broker offers either stops or doubts
  std::string deletions_;
};

template std::unique_ptr<Command> New<MirrorResume>();

}  // namespace catamaran::cli
