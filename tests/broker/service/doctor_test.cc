#include "broker/service/admin/doctor.h"

#include "broker/front/api/health_convert.h"
#include "broker/service/admin/other_brokers.h"
#include "broker/service/admin/quorum.h"
#include "gmock/gmock.h"
#include "tests/broker/image_fixture.h"

namespace catamaran::broker {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

// Three brokers, all voters; broker 1 leads.
class DoctorTest : public ImageTest {
 protected:
  DoctorTest() {
    for (int32_t id : {1, 2, 3}) AddMember(id, /*voter=*/true);
    members()[0].connected = false;
    members()[0].silent_for.reset();
    quorum_->status.self = members()[0].member.id;
    quorum_->status.term = raft::Term(7);
  }
  void AddMember(int32_t id, bool voter) {
    members().push_back({.member = {{BrokerId(id), TestDirectory()}},
                         .voter = voter,
                         .silent_for = std::chrono::milliseconds(90),
                         .connected = true});
    quorum_->addresses[BrokerId(id)] = "";
  }
  std::vector<raft::MemberView>& members() { return quorum_->status.members; }

  // As "subject: level: found". The quorum is seen as by a broker that has asked its leader.
  std::vector<std::string> Found(std::string_view check) {
    absl::StatusOr<QuorumView> told = quorum_;
    if (told.ok()) {
      v1::Quorum message;
      ToProto(*quorum_, &message);
      told = LeaderViewFromProto(message);
    }
    const metadata::TopicDefaults defaults;
    DoctorInputs inputs{*image_, defaults, {}, told, health_};
    for (const auto& [name, topic] : image_->topics()) inputs.topics.push_back(topic);
    std::vector<std::string> found;
    for (const CheckResult& result : Diagnose(inputs)) {
      EXPECT_EQ(result.advice.empty(), result.level == CheckLevel::kOk) << result.check;
      const char* level =
          std::array{"", "ok", "warning", "failure"}[static_cast<size_t>(result.level)];
      v1::CheckResult sent;
      ToProto(result, &sent);
      if (sent.check() == check)
        found.push_back((sent.subject().empty() ? "" : sent.subject() + ": ") + level + ": " +
                        sent.found());
    }
    return found;
  }

  absl::StatusOr<QuorumView> quorum_ = QuorumView{.has_log = true, .leads = true};
  std::vector<HealthFinding> health_;
};

TEST_F(DoctorTest, SaysWhatIsInOrder) {
  Brokers(3);
  Topic("cars", 1'200, {1, 2, 3});
  EXPECT_THAT(Found("broker-state"), ElementsAre("ok: 3 brokers running"));
  EXPECT_THAT(Found("quorum-leader"), ElementsAre("ok: broker 1 leads in term 7"));
  EXPECT_THAT(Found("quorum-voters"), ElementsAre("ok: 3 voters, tolerates 1 failure"));
  EXPECT_THAT(Found("partitions"),
              ElementsAre("ok: 1,200 partitions, each with a leader and all replicas in sync"));
  EXPECT_THAT(Found("replication"), ElementsAre("ok: every topic has more than one replica"));
  for (const char* check : {"quorum-learner", "quorum-node", "settings", "health"}) {
    EXPECT_THAT(Found(check), IsEmpty());
  }
}

TEST_F(DoctorTest, FencedAndDrainingBrokers) {
  Brokers(3);
  Fence(2);
  Drain(3, true);
  EXPECT_THAT(Found("broker-state"), ElementsAre(HasSubstr("broker 2: failure: fenced"),
                                                 HasSubstr("broker 3: warning: draining")));
}

TEST_F(DoctorTest, ABrokerThatIsBeingDecommissionedIsNotTakenForADrainingOne) {
  Brokers(4);
  Run(metadata::DecommissionBrokerCommand{BrokerId(4)});
  EXPECT_THAT(Found("broker-state"), ElementsAre(HasSubstr("broker 4: warning: decommissioning")));
}

TEST_F(DoctorTest, NoLeader) {
  Brokers(3);
  quorum_ = absl::UnavailableError("There is no leader.");
  EXPECT_THAT(Found("quorum-leader"), ElementsAre("failure: There is no leader."));
  EXPECT_THAT(Found("quorum-voters"), IsEmpty());
  EXPECT_THAT(Found("broker-state"), ElementsAre("ok: 3 brokers running"));
}

TEST_F(DoctorTest, VotersThatAreNotHeard) {
  members()[2].silent_for = kMemberSilenceMax + std::chrono::milliseconds(1);
  EXPECT_THAT(
      Found("quorum-voters"),
      ElementsAre("failure: no contact with voter 3 (3 voters in all), tolerates 0 more failures"));
  AddMember(4, /*voter=*/true);
  AddMember(5, /*voter=*/true);
  EXPECT_THAT(Found("quorum-voters"), ElementsAre(HasSubstr("warning: no contact with voter 3")));
  members()[2].silent_for.reset();  // connected, but it has said nothing in this term
  members()[3].connected = false;
  EXPECT_THAT(Found("quorum-voters"), ElementsAre(HasSubstr("no contact with voters 3, 4")));
}

TEST_F(DoctorTest, TooFewVoters) {
  Brokers(1);
  members().pop_back();
  EXPECT_THAT(Found("quorum-voters"), ElementsAre("warning: 2 voters, tolerates no failure"));
  members().pop_back();
  EXPECT_THAT(Found("quorum-voters"), ElementsAre(HasSubstr("ok: "))) << "one can't do better";
  ComeBack(2);
  EXPECT_THAT(Found("quorum-voters"), ElementsAre(HasSubstr("warning: 1 voter")));
}

TEST_F(DoctorTest, LearnersAndAChangeOfVoters) {
  AddMember(4, /*voter=*/false);
  EXPECT_THAT(Found("quorum-learner"), ElementsAre("broker 4: ok: follows"));
  members()[3].lag_time = std::chrono::seconds(11);
  EXPECT_THAT(Found("quorum-learner"), ElementsAre(HasSubstr("warning: lags by 11.0 s behind")));
  members()[3].connected = false;
  EXPECT_THAT(Found("quorum-learner"), ElementsAre(HasSubstr("warning: no contact")));
  quorum_->status.joint = true;
  EXPECT_THAT(Found("quorum-node"), ElementsAre("warning: a change of voters is in progress"));
}

TEST_F(DoctorTest, Partitions) {
  Brokers(3);
  Topic("lost", 1, {3});
  Topic("thin", 1, {1, 3});
  Fence(3);
  Topic("fenced", 1, {3, 1});
  EXPECT_THAT(
      Found("partitions"),
      ElementsAre("no leader: failure: 1 partition: lost-0",
                  "leader fenced: failure: 1 partition: fenced-0",
                  testing::AllOf(HasSubstr("under-replicated: failure"), HasSubstr("thin-0"))));
}

TEST_F(DoctorTest, ManyNamesAreCut) {
  Brokers(1);
  for (char c = 'a'; c < 'm'; ++c) Topic(std::string(1, c), 1, {1});
  EXPECT_THAT(Found("replication"), ElementsAre(HasSubstr("ok: 12 topics")));
  ComeBack(2);
  EXPECT_THAT(Found("replication"),
              ElementsAre("warning: 12 topics with one replica: a, b, c, d, e and 7 more"));
}

TEST_F(DoctorTest, SettingsThatMislead) {
  Brokers(1);
  Topic("cars", 1, {1});
  Run(metadata::UpdateTopicConfigCommand{
      "cars",
      {{"remote.storage.enable", "true"}, {"durability", "async"}, {"flush.messages", "9"}}});
  EXPECT_THAT(Found("settings"),
              ElementsAre(HasSubstr("cars (remote.storage.enable)"),
                          "warning: durability=async with flush.messages: cars"));
}

TEST_F(DoctorTest, FindingsOfHealthWithoutACheckOfTheirOwn) {
  health_ = {{HealthKind::kPartitionUnderReplicated, HealthSeverity::kWarning, "No.", "Do."},
             {HealthKind::kUpgradeNotFinalized, HealthSeverity::kInfo, "No.", "Do."},
             {HealthKind::kClockContradicted, HealthSeverity::kWarning, "It is so.", "Do."}};
  EXPECT_THAT(Found("health"), ElementsAre("clock_contradicted: failure: It is so."));
  health_ = {{HealthKind::kQueueHeldUp, HealthSeverity::kWarning, "It is so.", "Do."}};
  EXPECT_THAT(Found("health"), ElementsAre("queue_held_up: warning: It is so."));
}

}  // namespace
}  // namespace catamaran::broker
