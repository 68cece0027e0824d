#include "catamaran/v1/tier_service.pb.h"
#include "client/cli/command/command.h"

namespace catamaran::cli {

class TierRepair : public AdminCommand {
  void Define(Flags& flags) override {
    flags.Help(
        "Compare a partition's objects in the bucket with its manifest, and repair what can be "
        "repaired. The exit code is 10 if records are lost and not given up",
        "  catamaran tier repair cars --partition 0\n"
        "  catamaran tier repair cars --partition 0 --accept-loss");
    flags.Topic(&topic_);
    flags.Number("-p,--partition", &partition_, 0, kPartitionsMax - 1, "The partition to repair")
        .Required();
    flags.Switch("--accept-loss", &accepts_loss_,
                 "Give up the lost records permanently, so that consumers skip them. Shows their "
                 "offsets and asks for confirmation");
    flags.Plain("--history", "ID", &histories_,
                "Take this history's objects in the place of lost ones. A repair without it names "
                "the histories that it has found");
    flags.Yes(&yes_);
  }

  Outcome Run() override {
    name_ = Cat(Printable(topic_), "-", partition_);
    CATAMARAN_ASSIGN_OR_RETURN(auto response, Repair(/*accepts_loss=*/false));
    if (!histories_.empty() && !response.lost().empty()) {
      CATAMARAN_RETURN_IF_ERROR(CheckHistories(response));
      console_->Warn(
          Cat("If ", Printable(Join(histories_, " or ")),
              " is from before a rollback, or of a copy of the cluster, consumers of ", name_,
              " get other records than those that were written. No repair undoes "
              "that. 'catamaran tier restore --as NAME --history ID' shows them first."));
      CATAMARAN_RETURN_IF_ERROR(Confirm(Cat("Fill the offsets ", LostText(response), " of ", name_,
                                            " with that history's records?"),
                                        "taken"));
      is_choice_confirmed_ = true;
      CATAMARAN_ASSIGN_OR_RETURN(response, Repair(/*accepts_loss=*/false));
    }
    // The broker gives up only what it has named before.
    while (!response.lost().empty() && !response.changed()) {
      const std::string loss = Cat("Neither the bucket nor a replica has these offsets of ", name_,
                                   ": ", LostText(response), ".");
      if (!accepts_loss_) {
        Report report = ReportOf(response, "lost", Cat(loss, "\n", HistoriesText(response)));
        report.next =
            Cat("put the objects back and repeat the command, ",
                response.histories().empty() ? "" : "choose the right history with --history ID, ",
                "or give the records up with --accept-loss");
        return Show(report, ExitCode::kUnhealthy);
      }
      if (!response.histories().empty())
        console_->Warn("Other objects have some of them. Without --accept-loss, it lists those.");
      CATAMARAN_RETURN_IF_ERROR(
          Confirm(loss + " Give them up permanently, so that consumers skip them?", "given up"));
      CATAMARAN_ASSIGN_OR_RETURN(response, Repair(/*accepts_loss=*/true));
    }
    if (!response.lost().empty()) {
      return Show(ReportOf(response, "given_up",
                           Cat("Gave up these offsets of ", name_, ": ", LostText(response), ".")));
    }
    return Show(
        response.changed()
            ? ReportOf(response, "repaired", Cat("Repaired ", name_, " without a loss."))
            : ReportOf(response, "unchanged",
                       Cat("Found nothing to repair in ", name_,
                           ". A repair doesn't read the records: 'catamaran tier verify' does.")));
  }

  absl::StatusOr<v1::RepairTierResponse> Repair(bool accepts_loss) {
    v1::RepairTierRequest request;
    request.set_topic(topic_);
    request.set_partition(partition_);
    request.set_accept_loss(accepts_loss);
    if (is_choice_confirmed_)
      request.mutable_histories()->Add(histories_.begin(), histories_.end());
    while (true) {  // the broker waits some seconds before it answers that the repair continues
      console_->Progress(Cat("Repairing ", name_, " ..."));
      auto response = admin_->Call<v1::RepairTierResponse>(request);
      if (!response.ok() || response->finished()) return response;
    }
  }

  static std::string LostText(const v1::RepairTierResponse& response) {
    std::vector<std::string> ranges;
    for (const v1::LostOffsets& lost : response.lost()) {
      ranges.push_back(Cat(lost.first_offset(), " to ", lost.last_offset()));
    }
    if (ranges.size() >= kRangesMax) ranges.push_back("and possibly later ones");
    return Join(ranges, ", ");
  }

  absl::Status CheckHistories(const v1::RepairTierResponse& response) const {
    for (const std::string& id : histories_) {
      const auto is_it = [&id](const v1::StoredHistory& each) { return each.id() == id; };
      if (std::none_of(response.histories().begin(), response.histories().end(), is_it))
        return MakeError(Reason::kInvalidArgument,
                         Cat("No history ", Printable(id), " has lost offsets of ", name_,
                             ". Repeat the command without --history to see those that do."));
    }
    return absl::OkStatus();
  }

  static Report HistoriesOf(const v1::RepairTierResponse& response) {
    const std::vector<v1::StoredHistory> all(response.histories().begin(),
                                             response.histories().end());
    return Tabulate(all, HistoryRow);
  }

  static Row HistoryRow(const v1::StoredHistory& each) {
    const bool has_time = each.has_newest_record_ms();
    return {
        Column("HISTORY", "id", each.id()), Column("FIRST", "first_offset", each.first_offset()),
        Column("LAST", "last_offset", each.last_offset()),
        Column("EPOCH", "leader_epoch", each.leader_epoch()),
        Column("NEWEST RECORD", "newest_record_ms",
               has_time ? Value(each.newest_record_ms()) : Value())
            .As(FormatTimestamp(has_time ? TimestampMs(each.newest_record_ms()) : kNoTimestamp))};
  }

  static std::string HistoriesText(const v1::RepairTierResponse& response) {
    if (response.histories().empty()) return "";
    return Cat(
        "Other objects have some of these offsets, but nothing proves that they have the "
        "same records:\n",
        HistoriesOf(response).table);
  }

  Report ReportOf(const v1::RepairTierResponse& response, const char* outcome,
                  const std::string& sentence) const {
    Value::Array ranges;
    for (const v1::LostOffsets& lost : response.lost()) {
      ranges.push_back(
          Members({{"first_offset", lost.first_offset()}, {"last_offset", lost.last_offset()}}));
    }
    return {Members({{"topic", topic_},
                     {"partition", partition_},
                     {"outcome", outcome},
                     {"changed", response.changed()},
                     {"lost", std::move(ranges)},
                     {"histories", HistoriesOf(response).document}}),
            {name_},
            sentence + (sentence.ends_with('\n') ? "" : "\n")};
  }

  static constexpr size_t kRangesMax = 100;  // in a response

  std::string topic_;
  int32_t partition_ = 0;
  bool accepts_loss_ = false;
  std::vector<std::string> histories_;
  bool is_choice_confirmed_ = false;
  std::string name_;
};

template std::unique_ptr<Command> New<TierRepair>();

}  // namespace catamaran::cli
