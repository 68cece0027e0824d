// The table of recovery, row by row, and against all mixtures of two small logs.
#include <algorithm>
#include <cctype>
#include <map>
#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "storage/recovery/rules.h"

namespace catamaran::storage {
namespace {

// In these tests, a log is a text with the leader epoch of each offset, such as "1122".
LeaderEpoch EpochOfDigit(char digit) {
  return std::isdigit(digit) ? LeaderEpoch(digit - '0') : kNoLeaderEpoch;
}

LogHistory HistoryOfText(std::string_view log) {
  LogHistory history;
  for (int64_t at = 0; const char digit : log)
    history.epochs.Assign(EpochOfDigit(digit), Offset(at++));
  history.latest_epoch = history.epochs.last_epoch();
  return history;
}

// A place has a batch (its epoch), or is torn ('_'), wrong ('#'), a whole but damaged batch ('*'),
// a rival ('!') or unreadable ('?'). `before` has the predecessor's epoch for each place, where a
// seal names it. Stretches end as those of ScanLog().
std::vector<Stretch> ScanOfText(std::string_view places, std::string_view before,
                                std::string_view history) {
  using enum Stretch::Kind;
  static const std::map<char, Stretch::Kind> kDamage = {
      {'_', kTorn}, {'#', kWrong}, {'*', kWrong}, {'!', kRival}, {'?', kUnreadable}};
  const auto place = [](size_t i) {
    return IndexEntry{Offset(static_cast<int64_t>(i)), 100 * i, i};
  };
  std::vector<Stretch> scan;
  for (size_t i = 0; i < places.size(); ++i) {
    const char it = places[i];
    if (!std::isdigit(it)) {
      scan.push_back({kDamage.at(it), Offset(0), place(i), it == '*'});
      continue;
    }
    const char named = i < before.size() ? before[i] : ' ';
    if (i == 0 || places[i - 1] != it || (named != ' ' && named != it) ||
        (i < history.size() && history[i - 1] != history[i])) {
      scan.push_back({.kind = kProven,
                      .begin = place(i),
                      .epoch = EpochOfDigit(it),
                      .epoch_before = EpochOfDigit(named)});
    }
    ++scan.back().batches;
    scan.back().last = place(i);
    scan.back().end = place(i + 1);
  }
  return scan;
}

constexpr RecoveryFacts kReplicated{.has_replicas = true};
constexpr RecoveryFacts kOnlyReplica{};

RecoveryPlan PlanOfText(std::string_view places, std::string_view before, std::string_view history,
                        RecoveryFacts facts = kReplicated) {
  const LogHistory stored = HistoryOfText(history);
  if (!history.empty()) facts.history = &stored;
  return DecideRecovery(facts, ScanOfText(places, before, history));
}

// With '.' for a hole.
std::string TextOfPlan(const RecoveryPlan& plan) {
  if (plan.refused.has_value()) return "refused";
  std::string log;
  for (const Stretch& kept : plan.kept) {
    log.resize(static_cast<size_t>(kept.begin.offset.value()), '.');
    log.resize(static_cast<size_t>(kept.end.offset.value()),
               static_cast<char>('0' + kept.epoch.value()));
  }
  return log;
}

struct RuleRow {
  RecoveryRule rule;
  std::string_view history;
  std::string_view places;
  std::string_view outcome;
  RecoveryFacts facts = kReplicated;
  std::string_view before = "";
};

constexpr RecoveryFacts kSyncedTwo{.synced_before = Offset(2), .has_replicas = true};
constexpr RecoveryFacts kJudgedAtTwo{
    .synced_before = Offset(2), .ends_there = true, .has_replicas = true};
constexpr RecoveryFacts kStartsAtTwo{.log_start = Offset(2), .has_replicas = true};
constexpr RecoveryFacts kAloneFromTwo{.log_start = Offset(2)};
constexpr RecoveryFacts kBehindEpochTwo{.checked = {LeaderEpoch(2), Offset(0)},
                                        .has_replicas = true};

constexpr RuleRow kRuleRows[] = {
    {RecoveryRule::kNamed, "1122", "1122", "1122"},
    {RecoveryRule::kUnnamed, "", "1122", "1122"},
    {RecoveryRule::kUnnamed, "11", "1122", "1122"},
    {RecoveryRule::kReplaced, "1333", "1233", "1.33"},
    {RecoveryRule::kEarlier, "1133", "1122", "1122 sign"},
    {RecoveryRule::kLater, "1113", "122", "1 sign aside"},
    {RecoveryRule::kOutvoted, "", "1511", "15 sign aside"},
    {RecoveryRule::kOutvoted, "", "2221", "222 sign aside"},
    {RecoveryRule::kOutvoted, "", "12", ".2", kBehindEpochTwo},
    {RecoveryRule::kOutvoted, "1133", "1122", "11 sign aside", kReplicated, " 122"},
    {RecoveryRule::kDisowned, "", "1122", "1.22", kReplicated, " 122"},
    {RecoveryRule::kDisowned, "", "1233", "1.33", kReplicated, " 113"},
    {RecoveryRule::kDamagedBreak, "1", "1#11", "1.11"},
    {RecoveryRule::kDamagedBreak, "1", "1#11", "1.11", kOnlyReplica},
    {RecoveryRule::kDamagedBreak, "1", "1_11", "1.11", kSyncedTwo},
    {RecoveryRule::kDamagedBreak, "1", "1_11", "1.11", kStartsAtTwo},
    {RecoveryRule::kDamagedBreak, "1", "1__1", "1..1", kAloneFromTwo},
    {RecoveryRule::kDoubtfulBreak, "1", "1__1", "1..1 sign", kStartsAtTwo},
    {RecoveryRule::kDoubtfulBreak, "1", "11_1", "11.1 sign", kSyncedTwo},
    {RecoveryRule::kEndingBreak, "1", "1_11", "1 sign", kOnlyReplica},
    {RecoveryRule::kEndingBreak, "1", "#1#1", ".1 sign", kJudgedAtTwo},
    {RecoveryRule::kBadSectorBreak, "1", "1?11", "1.11"},
    {RecoveryRule::kNoTail, "1122", "11", "11"},
    {RecoveryRule::kNoTail, "", "", ""},
    {RecoveryRule::kCutTail, "1", "11_", "11 sign"},
    {RecoveryRule::kCutTail, "1", "11*", "11 sign"},
    {RecoveryRule::kKeptTail, "1", "11*", "11 sign aside", kOnlyReplica},
    {RecoveryRule::kKeptTail, "1", "11_!", "11 sign aside"},
    {RecoveryRule::kRefused, "1", "11?", "refused"},
    {RecoveryRule::kRefused, "1", "1?11", "refused", kOnlyReplica},
};

TEST(RecoveryRulesTest, EachRuleHasItsOutcome) {
  uint32_t rules = 0;
  for (const RuleRow& row : kRuleRows) {
    SCOPED_TRACE(testing::Message() << "row " << &row - kRuleRows << ": " << row.places);
    const RecoveryPlan plan = PlanOfText(row.places, row.before, row.history, row.facts);
    std::string outcome = TextOfPlan(plan);
    if (plan.shows_loss() && !plan.refused.has_value()) outcome += " sign";
    if (plan.Applies(RecoveryRule::kKeptTail)) outcome += " aside";
    EXPECT_EQ(outcome, row.outcome);
    EXPECT_TRUE(plan.Applies(row.rule));
    rules |= 1u << static_cast<int>(row.rule);
  }
  EXPECT_EQ(rules + 1, 2u << static_cast<int>(RecoveryRule::kRefused)) << "a rule has no row";
}

TEST(RecoveryRulesTest, ALaterBatchShowsThatAGapWasSynced) {
  std::vector<Stretch> scan = ScanOfText("1_1", "", "");
  scan.back().synced_end = Offset(2);
  EXPECT_EQ(TextOfPlan(DecideRecovery(kOnlyReplica, scan)), "1.1");
}

TEST(RecoveryRulesTest, HolesAreLimited) {
  std::string places;
  for (size_t i = 0; i < kLogHolesMax; ++i) places += "#1";
  EXPECT_EQ(PlanOfText(places, "", "1").kept.size(), kLogHolesMax);
  EXPECT_TRUE(PlanOfText(places + "#1", "", "1").refused.has_value());
}

// ---- all mixtures ----

// A replica had the log `was`, and has `now`. Each of four places has the batch of either, or none.
struct LogMixture {
  // Whether the batches of `log` are all from one of the two.
  bool OnceHad(std::string_view log) const {
    const auto fits = [](char kept, char had) { return kept == '.' || kept == had; };
    return std::equal(log.begin(), log.end(), was.begin(), fits) ||
           std::equal(log.begin(), log.end(), now.begin(), fits);
  }

  std::string was;
  std::string now;
  std::string places = "";
  std::string before = "";
};

void AddMixtures(const LogMixture& begun, std::vector<LogMixture>* all) {
  const size_t at = begun.places.size();
  if (at == 4) return all->push_back(begun);
  const auto add = [&](std::string_view log) {
    AddMixtures(
        {begun.was, begun.now, begun.places + log[at], begun.before + (at > 0 ? log[at - 1] : ' ')},
        all);
  };
  add("####");
  add(begun.now);
  if (begun.was[at] != begun.now[at]) add(begun.was);
}

// Of all logs with five offsets and four epochs, each of which one leader has written.
std::vector<LogMixture> AllMixtures() {
  std::vector<std::string> logs;
  for (int digits = 0; digits < 1 << 10; ++digits) {
    std::string log;
    for (int shift = 8; shift >= 0; shift -= 2)
      log += static_cast<char>('0' + (digits >> shift & 3));
    if (std::is_sorted(log.begin(), log.end())) logs.push_back(log);
  }
  std::vector<LogMixture> all;
  for (const std::string& was : logs) {
    for (const std::string& now : logs) {
      const auto has_one_leader = [&](char epoch) {
        return now.find(epoch) == now.npos ||
               was.substr(0, was.find(epoch)) == now.substr(0, now.find(epoch));
      };
      if (was.back() <= now.back() && std::all_of(was.begin(), was.end(), has_one_leader))
        AddMixtures({was, now}, &all);
    }
  }
  return all;
}

TEST(RecoveryRulesTest, NoMixtureOfTwoLogsPassesForAWholeOne) {
  const std::vector<LogMixture> all = AllMixtures();
  ASSERT_EQ(all.size(), 20'118u);
  for (const LogMixture& each : all) {
    for (const std::string& history : {each.now, each.was, std::string()}) {
      const RecoveryPlan plan = PlanOfText(each.places, each.before, history);
      std::string log = TextOfPlan(plan);
      const auto story = [&] {
        return each.was + " became " + each.now + "; " + each.places + " with the history '" +
               history + "' gives " + log;
      };
      ASSERT_TRUE(each.OnceHad(log.substr(0, log.find('.')))) << story();
      ASSERT_TRUE(log.size() == each.places.size() || plan.shows_loss()) << story();
      const bool cuts_batches = each.places.find_first_not_of('#', log.size()) != log.npos;
      ASSERT_EQ(plan.Applies(RecoveryRule::kKeptTail), cuts_batches) << story();
      if (history != each.now) continue;
      // The current history keeps all current batches.
      for (size_t at = 0; at < each.places.size(); ++at) {
        ASSERT_TRUE(each.places[at] != each.now[at] || (at < log.size() && log[at] == each.now[at]))
            << story();
      }
      // Behind a hole, nothing shows whether batches of an earlier epoch continue them.
      ASSERT_TRUE(each.OnceHad(log) || plan.Applies(RecoveryRule::kEarlier)) << story();
    }
  }
}

}  // namespace
}  // namespace catamaran::storage
