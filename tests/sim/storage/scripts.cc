#include "tests/sim/storage/scripts.h"

#include <string>
#include <string_view>

#include "base/text.h"

namespace catamaran::storage_sim {
namespace {

// Broker 0 leads at first. A batch of records has two offsets, and a marker one.
constexpr Brokers kBroker0{1}, kBroker1{2}, kBroker2{4};
constexpr step::Write kWrite;
constexpr step::Start kStartAll{kAllBrokers};
constexpr step::Wait kUntilCheckpoint{2'000};

step::Write Keyed(int key, Content content = Content::kRecords) { return {0, content, key}; }
step::Stop Kill(Brokers brokers) { return {brokers, StopKind::kKill}; }
step::Stop LosePower(Brokers brokers) { return {brokers, StopKind::kPowerLossOfAll}; }
// The leader then has two batches that no other replica has.
step::Stop StopAhead(Brokers brokers, StopKind kind = StopKind::kClean) {
  return {brokers, kind, LastWrite::kOnlyOnLeader, /*seed=*/1};
}
step::NamedDamage Hurt(int broker, const char* sort, int index = 0) {
  return {broker, sort, index};
}

class Scripts {
 public:
  std::vector<Story> Make() {
    AddTailsOfTheLeader();
    AddHoles();
    AddOlderFileOfCompactedLog();
    AddLostHistories();
    AddOtherFiles();
    AddHolesAcrossTheLogStart();
    AddDeletionsWithinTornGaps();
    AddTornBatchesThatAreDamagedElsewhere();
    return std::move(stories_);
  }

 private:
  void Add(std::string_view name, std::vector<Step> steps) {
    Add(name, setting_, std::move(steps));
  }
  void Add(std::string_view name, const Setting& setting, std::vector<Step> steps) {
    stories_.push_back({Cat("--script=", name), setting, std::move(steps)});
  }
  Setting With(bool Setting::*option) const {
    Setting setting = setting_;
    setting.*option = true;
    return setting;
  }

  // No follower can ever copy a damaged batch that only the leader has had.
  void AddTailsOfTheLeader() {
    const step::DeleteRecords deletion{0, 40};
    // The damage begins among deleted records, so it hides the place of all batches. The other
    // candidates have signs of loss, so the leader looks twice before it makes way.
    Add("damage_among_deleted",
        {kWrite, kWrite, kWrite, kWrite, deletion,
         step::Stop{kAllBrokers, StopKind::kKill, LastWrite::kDuringSync},
         Hurt(1, ".log: cut, last byte", -1), Hurt(2, ".log: cut, last byte", -1),
         step::Start{~kBroker0}, Kill(kBroker2), step::Start{kBroker0},
         Hurt(0, ".log: zeros, rest"), kStartAll});
    // The same without another candidate. Only the replica that was out of sync is intact.
    Setting small = setting_;
    small.batches_per_segment = 5;
    Add("only_lagging_replica_intact", small,
        {kWrite, kWrite, kWrite, kWrite, deletion, kUntilCheckpoint, Kill(kBroker1),
         StopAhead(kBroker0 | kBroker2), Hurt(0, ".log: missing"), Hurt(2, ".log: missing"),
         kStartAll});
    // A compacted log can't end where it must, since damage hides that place. It can't repair its
    // first segment either, so it has to make way.
    Setting compacted = With(&Setting::compacts);
    compacted.value_bytes = 900;
    compacted.batches_per_segment = 4;
    Add("compacted_leader_can_not_end", compacted,
        {Keyed(0), Keyed(1), Keyed(0), Keyed(1), Keyed(0), Keyed(1), step::Compact{}, Keyed(2),
         Keyed(3), StopAhead(kAllBrokers), Hurt(0, ".log: foreign file", 0),
         Hurt(0, ".log: foreign file", -1), Hurt(0, ".log: cut, last byte", 0), kStartAll});
    // The damaged batch is deleted while the leader asks for it.
    Add("deletion_during_repair",
        {kWrite, Keyed(0, Content::kCommit), StopAhead(kAllBrokers),
         Hurt(1, ".log: wrong bit, control bit", 1), Hurt(0, ".log: foreign file"), kStartAll,
         step::DeleteRecords{0, 100}});
    // The leader repairs the first batch of its shortened file. Only an absent replica has the
    // second.
    Add("repair_keeps_sign_of_loss",
        {kWrite, step::Stop{kAllBrokers, StopKind::kClean}, step::Start{~kBroker1},
         step::Wait{3'500}, kWrite, LosePower(kBroker2), Hurt(0, ".log: cut, last byte", 0),
         step::Start{kBroker1}, LosePower(~kBroker2), step::Start{~kBroker2}, step::Wait{3'500},
         StopAhead(~kBroker2, StopKind::kKill)});
    // A former leader has a hole at the same offset, but in its own epoch.
    Add("hole_in_earlier_epoch", {kWrite, StopAhead(kBroker0, StopKind::kKill), kUntilCheckpoint,
                                  StopAhead(kBroker1 | kBroker2), Hurt(0, ".log: zeros, header", 1),
                                  Hurt(1, ".log: zeros, rest", 1), kStartAll});
    // The same, and no candidate is left that could show that the leader's batch wasn't committed.
    Add("hole_in_earlier_epoch_without_proof",
        {kWrite, StopAhead(kBroker0, StopKind::kKill), kUntilCheckpoint,
         StopAhead(kBroker1 | kBroker2), Hurt(0, ".log: zeros, header", 1),
         Hurt(1, ".log: zeros, rest", 1), Hurt(2, "directory: missing"), kStartAll});
  }

  void AddHoles() {
    // The leader's last batch is damaged while it waits to fill a hole.
    Add("damage_while_filling_hole",
        {Kill(kBroker0), kWrite, kWrite, kWrite, Kill(kBroker1 | kBroker2),
         Hurt(1, ".log: wrong bit, checksum"), step::Start{~kBroker2}, step::Wait{12'000},
         Hurt(1, ".log: zeros, header", -1), kStartAll});
    // Only a replica with a hole at its log start knows of the deletion.
    Add("hole_knows_deletion", {kWrite, kUntilCheckpoint, step::Backup{}, kWrite, kWrite,
                                StopAhead(kBroker0, StopKind::kKill), step::DeleteRecords{0, 50},
                                LosePower(kBroker1 | kBroker2), Hurt(1, "directory: older copy"),
                                Hurt(2, ".log: zeros, header", 1), kStartAll});
    // Only replicas without any batch know of it.
    Add("empty_replicas_know_deletion",
        {kWrite, kWrite, Kill(kBroker2), step::DeleteRecords{0, 75}, LosePower(kBroker0 | kBroker1),
         Hurt(0, ".log: missing"), Hurt(1, ".log: missing"), Hurt(0, "high-watermarks: missing"),
         Hurt(1, "high-watermarks: missing"), kStartAll});
    // The only log with the last batch has a hole across its start. The other candidate has lost
    // that batch without a sign.
    Add("silent_loss_beside_hole_at_start",
        {kWrite, kWrite, kWrite, LosePower(kBroker1), Hurt(2, ".log: cut, between batches", 0),
         step::DeleteRecords{0, 67}, kWrite, LosePower(kBroker0 | kBroker2),
         Hurt(0, ".log: cut, between batches", -1), kStartAll});
    // A hole begins among deleted records, and ends with an aborted transaction's only batch. The
    // leader keeps its log, since no other has the last batch.
    Add("aborted_batch_in_hole",
        {kWrite, kWrite, kWrite, Keyed(0, Content::kTransactional), Keyed(0, Content::kAbort),
         kWrite, step::DeleteRecords{0, 55}, Kill(kAllBrokers),
         Hurt(0, ".log: zeros, two batches", 2), Hurt(1, ".log: cut, last byte", -1),
         Hurt(2, ".log: cut, last byte", -1), kStartAll});
  }

  // The log is copied from a compacted one, and so never learns of the aborted transaction.
  void AddOlderFileOfCompactedLog() {
    Setting setting = With(&Setting::compacts);
    setting.batches_per_segment = 4;
    Add("older_file_of_compacted_log", setting,
        {Keyed(0), Keyed(10, Content::kTransactional), step::Backup{}, Keyed(0, Content::kAbort),
         Keyed(20), Keyed(30), Keyed(40), Keyed(50), Kill(kBroker0), Hurt(0, "directory: missing"),
         step::Compact{}, step::Verify{}, step::FailOver{}, Hurt(0, ".log: older copy")});
  }

  void AddLostHistories() {
    // No file of the leader names the epochs of its hole, which begins among deleted records.
    Add("hole_without_epochs",
        {kWrite, kWrite, kWrite, step::FailOver{}, kWrite, kWrite, step::DeleteRecords{0, 30},
         Kill(kAllBrokers), Hurt(0, "history: missing"), Hurt(0, ".log: zeros, two batches", 0),
         Hurt(0, ".log: zeros, batch", 2), Hurt(1, ".log: cut, last byte", -1),
         Hurt(2, ".log: cut, last byte", -1), kStartAll});
    // Both candidates lose their only segment, whose checkpoint ends before the log start.
    Add("checkpoint_before_log_start",
        {kWrite, LosePower(kAllBrokers), step::Start{~kBroker2}, step::Wait{3'500},
         step::Stop{kBroker1, StopKind::kKill, LastWrite::kDuringSync},
         step::Stop{kBroker0, StopKind::kClean}, step::Start{~kBroker0}, step::Wait{3'500},
         step::DeleteRecords{0, 75}, LosePower(~kBroker0), Hurt(1, ".log: missing"),
         Hurt(2, ".log: missing"), kStartAll});
    // Only the remains show the hole's epoch.
    Add("remains_show_epoch",
        {kWrite, kWrite, kWrite, step::FailOver{}, kWrite, LosePower(kAllBrokers),
         Hurt(0, ".log: cut, last byte", -1), Hurt(1, ".log: cut, last byte", -1),
         Hurt(2, "history: missing"), Hurt(2, ".log: zeros, two batches", 1),
         Hurt(0, "high-watermarks: missing"), Hurt(1, "high-watermarks: missing"),
         Hurt(2, "high-watermarks: missing"), kStartAll});
    // A checkpoint from before a truncation comes back, and no history refutes it. Its last batch
    // is then intact, or damaged.
    for (const bool is_damaged : {false, true}) {
      std::vector<Step> steps = {
          kWrite, StopAhead(kBroker0),   step::Backup{}, kWrite, kStartAll, kWrite,
          kWrite, LosePower(kAllBrokers)};
      steps.insert(steps.end(),
                   {Hurt(0, "checkpoint.clean: older copy"), Hurt(0, "history: missing")});
      if (is_damaged) steps.push_back(Hurt(0, ".log: zeros, header", 2));
      steps.insert(steps.end(), {kStartAll, Kill(kAllBrokers), kStartAll});
      Add(is_damaged ? "older_checkpoint_and_damage" : "older_checkpoint", std::move(steps));
    }
    // Only the remains of its history show whose log broker 0 has, and the election waits for it.
    Add("remains_of_history",
        {kWrite, LosePower(kAllBrokers), Hurt(0, ".log: zeros, header"), Hurt(0, "history: cut", 1),
         Hurt(0, "topic-id: cut", 1), Hurt(2, ".log: cut, last byte"), step::Start{~kBroker0},
         step::Wait{3'500}, kWrite, StopAhead(~kBroker0), Hurt(1, ".log: cut, between batches", 1),
         kStartAll});
  }

  void AddOtherFiles() {
    // The journal puts the later batches back into a former topic's segment.
    Setting small = With(&Setting::uses_journal);
    small.batches_per_segment = 4;
    Add("journal_into_foreign_segment", small,
        {kWrite, Kill(kAllBrokers), kStartAll, kWrite, kWrite, kWrite, Kill(kAllBrokers),
         Hurt(0, ".log: foreign file"), kStartAll});
    Setting large = setting_;
    large.value_bytes = 900;
    // A log that was copied again after a deletion gets its former first segment back, which
    // reaches past the log start. It comes before a start, and again before that start's rest is
    // removed.
    Add("older_file_over_deleted_segment", large,
        {kWrite, kWrite, kWrite, kWrite, kWrite, step::Backup{}, step::DeleteRecords{0, 30}, kWrite,
         Hurt(2, ".log: bad sector"), step::Verify{}, Kill(kAllBrokers),
         Hurt(2, ".log: older copy"), kStartAll, Hurt(2, ".log: older copy"), step::Verify{},
         Kill(kAllBrokers), kStartAll});
    // The leader gets an older directory with two replaced batches. Its index leads a follower's
    // read past the first one, so it has repaired only the second when it's killed.
    Add("repair_in_older_directory", large,
        {kWrite, kWrite, StopAhead(kBroker0, StopKind::kKill), step::Backup{}, kWrite,
         step::Start{kBroker0}, Kill(kBroker2), kWrite, step::FailOver{},
         Hurt(0, "directory: older copy"), kStartAll, Kill(kAllBrokers), kStartAll});
  }

  // The leader's hole begins among deleted records, so only the scrub can put batches there.
  void AddHolesAcrossTheLogStart() {
    Setting large = setting_;
    large.value_bytes = 900;
    // Another replica has the same bad sector, and must say so.
    Add("bad_sector_on_two_replicas", large,
        {kWrite, kWrite, kWrite, kWrite, kWrite, step::DeleteRecords{0, 20},
         step::Stop{kBroker0, StopKind::kClean}, StopAhead(~kBroker0, StopKind::kPowerLossOfAll),
         Hurt(1, ".log: bad sector"), Hurt(0, ".log: bad sector"), kStartAll});
    // It has an open transaction, which the leader's state lacks after the repair.
    large.uses_journal = true;
    Add("transaction_in_accepted_hole", large,
        {kWrite, StopAhead(kAllBrokers, StopKind::kPowerLossOfAll), kStartAll,
         Keyed(0, Content::kTransactional), kWrite, Kill(kAllBrokers), kStartAll,
         step::DeleteRecords{0, 45}, StopAhead(kAllBrokers, StopKind::kKill),
         Hurt(0, ".log: foreign file"), kStartAll});
  }

  // With these seeds, the power failure tears the offsets 2 to 5 out of a log that ends at 8. Its
  // broker is down while the log start moves into that gap.
  void AddDeletionsWithinTornGaps() {
    const auto add = [this](std::string_view name, int value_bytes, uint64_t seed, Brokers stopped,
                            Brokers late, const std::vector<Step>& meanwhile) {
      std::vector<Step> steps = {
          kWrite, step::Stop{stopped, StopKind::kPowerLoss, LastWrite::kDuringSync, 2 + 3 * seed},
          step::Start{~late}, step::Wait{3'500}};
      steps.insert(steps.end(), meanwhile.begin(), meanwhile.end());
      Add(name, {.value_bytes = value_bytes, .batches_per_segment = 12, .seed = seed},
          std::move(steps));
    };
    // The leader has only the gap's first batch.
    add("leader_has_start_of_gap", 200, 144, kAllBrokers, kBroker0,
        {kWrite, step::DeleteRecords{0, 50}});
    // It has all, but nothing shows the place of those that aren't deleted.
    add("deletion_hides_rest_of_gap", 900, 412, kBroker1, kBroker1, {step::DeleteRecords{0, 70}});
    // The log with the gap is the longest, and is elected.
    add("log_with_gap_is_elected", 900, 1'400, kAllBrokers, kBroker0,
        {step::DeleteRecords{0, 100}, LosePower(~kBroker0)});
  }

  // With these seeds, the power failure tears a batch out of the longest log. Broker 2 ends with
  // that batch, and broker 1 before it: with the last seed, after a torn end of its own.
  void AddTornBatchesThatAreDamagedElsewhere() {
    for (const uint64_t seed : {144u, 2'316u, 3'029u}) {
      const step::Stop loss{kAllBrokers, StopKind::kPowerLoss, LastWrite::kDuringSync,
                            2 + 3 * seed};
      Add(Cat("torn_batch_damaged_elsewhere_", seed),
          {.value_bytes = 200, .batches_per_segment = 12, .seed = seed},
          {kWrite, loss, step::Start{~kBroker1}, Hurt(2, ".log: zeros, batch", -1),
           step::Start{kBroker1}});
    }
  }

  const Setting setting_ = {.batches_per_segment = 12};
  std::vector<Story> stories_;
};

}  // namespace

std::vector<Story> ListScripts() { return Scripts().Make(); }

}  // namespace catamaran::storage_sim
