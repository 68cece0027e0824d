// What `group reset-offsets` and `queue reset` share: the flags for new offsets, and their meaning.
#pragma once

#include "client/cli/command/command.h"
#include "client/cli/command/undo_command.h"
#include "client/cli/report/group_report.h"

namespace catamaran::cli {

class ResetCommand : public AdminCommand {
 protected:
  void DefineTargets(Flags& flags, const std::string& about_topic,
                     const std::string& about_offsets);
  absl::Status Validate() override;
  // Otherwise the topics are those of stored_.
  bool names_topics() const { return !topics_.empty() || !file_.empty() || !offsets_.empty(); }
  // Fills moves_. Set stored_ first.
  absl::Status PlanMoves();
  // Takes `from` of moves_ from stored_ again, which can change while the user is asked.
  void UpdateOrigins();
  // Shows the report, and the command that takes `undone` back. `heading` says what that does.
  ExitCode ShowWithUndo(Report report, UndoneReset reset, const std::vector<PositionMove>& undone,
                        std::string_view heading);

  std::map<client::TopicPartition, std::optional<Offset>> stored_;
  std::vector<PositionMove> moves_;

 private:
  absl::Status PlanTopics();
  absl::Status PlanFile();
  absl::Status PlanOffsets();
  // Limits the offset to the log's range, and reports this to the user when it matters.
  void Plan(const client::TopicPartition& partition, Offset wanted, const PartitionBounds& bounds);

  std::vector<std::string> topics_;
  std::vector<int32_t> partitions_;  // of the one topic; empty: all
  bool to_earliest_ = false;
  bool to_latest_ = false;
  std::optional<TimestampMs> to_time_;
  std::optional<int64_t> to_offset_;
  std::vector<std::string> offset_words_;
  // Exactly one of the next four is set.
  std::optional<OffsetPoint> point_;
  std::optional<int64_t> shift_;
  std::string file_;
  std::map<std::string, std::map<PartitionIndex, std::optional<Offset>>> offsets_;  // by topic
};

}  // namespace catamaran::cli
