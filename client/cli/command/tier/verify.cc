#include <limits>

#include "catamaran/v1/tier_service.pb.h"
#include "client/cli/command/command.h"

namespace catamaran::cli {

class TierVerify : public AdminCommand {
  // What was found in one partition.
  struct Checked {
    int32_t partition = 0;
    int64_t start = 0;
    int64_t end = 0;
    int64_t local_start = 0;
    int64_t intact_bytes = 0;
    int64_t unreadable_offsets = 0;
    std::vector<v1::UnreadableOffsets> unreadable;  // the first kRangesShownMax
  };

  void Define(Flags& flags) override {
    flags.Help(
        "Read all of a topic's records in the bucket, and check their checksums. The leaders "
        "download each byte once. The exit code is 10 if some can't be read",
        "  catamaran tier verify cars\n"
        "  catamaran tier verify cars --partition 0");
    flags.Topic(&topic_);
    flags.Number("-p,--partition", &partition_, 0, kPartitionsMax - 1, "Only this partition");
  }

  Outcome Run() override {
    v1::DescribeTierRequest request;
    request.set_topic(topic_);
    CATAMARAN_ASSIGN_OR_RETURN(const auto tiers, admin_->Call<v1::DescribeTierResponse>(request));
    if (tiers.topics().empty() || partition_ >= tiers.topics(0).partitions_size())
      return MakeError(
          Reason::kInvalidArgument,
          Cat(tiers.topics().empty() ? "Topic " : "That partition of ", Printable(topic_),
              " has nothing in the bucket. 'catamaran tier describe' lists the "
              "tiered topics."));
    std::vector<Checked> all;
    for (const v1::TieredPartition& each : tiers.topics(0).partitions()) {
      if (partition_ >= 0 && each.partition() != partition_) continue;
      all.push_back({each.partition(), each.start_offset(), each.uploaded_offset(),
                     each.local_start_offset()});
      CATAMARAN_RETURN_IF_ERROR(Verify(&all.back()));
    }
    return Conclude(all);
  }

  // Up to the end that it had at first, so that it ends also while uploads continue.
  absl::Status Verify(Checked* checked) {
    v1::VerifyTierRequest request;
    request.set_topic(topic_);
    request.set_partition(checked->partition);
    int64_t next = checked->start;
    int64_t end = std::numeric_limits<int64_t>::max();
    do {
      console_->Progress(Cat("Verifying partition ", checked->partition, ": ",
                             FormatCount(std::max<int64_t>(checked->end - next, 0)),
                             " offsets are left ..."));
      request.set_from_offset(next);
      CATAMARAN_ASSIGN_OR_RETURN(const auto step, admin_->Call<v1::VerifyTierResponse>(request));
      next = step.next_offset();
      // A repair lowers the end if the disks have the rest.
      checked->end = end = std::max(std::min(end, step.end_offset()), next);
      checked->local_start = step.local_start_offset();
      checked->intact_bytes += step.intact_bytes();
      for (const v1::UnreadableOffsets& range : step.unreadable()) {
        checked->unreadable_offsets += range.last_offset() - range.first_offset() + 1;
        if (checked->unreadable.size() < kRangesShownMax) checked->unreadable.push_back(range);
      }
    } while (next < end);
    return absl::OkStatus();
  }

  Outcome Conclude(const std::vector<Checked>& all) {
    Report report = Tabulate(all, PartitionRow);
    std::string problems;
    for (const Checked& each : all) {
      for (const v1::UnreadableOffsets& range : each.unreadable) {
        problems += Cat(
            "Partition ", each.partition, ", offsets ", range.first_offset(), " to ",
            range.last_offset(),
            range.first_offset() < each.local_start ? " (the only copy)" : " (also on the disks)",
            ": ", Printable(range.problem()), "\n");
      }
    }
    report.document =
        Members({{"topic", topic_}, {"intact", problems.empty()}, {"partitions", report.document}});
    report.names = {topic_};
    report.table += problems.empty() ? "All records in the bucket are intact.\n" : problems;
    if (problems.empty()) return Show(report);
    report.next = Cat("put the objects back or make them readable, and run catamaran tier repair ",
                      Printable(topic_), " --partition N");
    return Show(report, ExitCode::kUnhealthy);
  }

  static Row PartitionRow(const Checked& each) {
    Value::Array ranges;
    for (const v1::UnreadableOffsets& range : each.unreadable) {
      ranges.push_back(Members({{"first_offset", range.first_offset()},
                                {"last_offset", range.last_offset()},
                                {"problem", range.problem()}}));
    }
    return {Column("PARTITION", "partition", each.partition),
            Column("START", "start_offset", each.start),
            Column("END", "end_offset", each.end),
            Field("local_start_offset", each.local_start),
            Bytes("INTACT", "intact_bytes", each.intact_bytes),
            Column("UNREADABLE OFFSETS", "unreadable_offsets", each.unreadable_offsets),
            Field("unreadable", std::move(ranges))};
  }

  static constexpr size_t kRangesShownMax = 100;  // of a partition

  std::string topic_;
  int32_t partition_ = -1;  // all
};

template std::unique_ptr<Command> New<TierVerify>();

}  // namespace catamaran::cli
