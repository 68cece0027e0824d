// The APIs of ACLs, users and quotas.
#include "base/text.h"
#include "broker/security/scram.h"
#include "tests/broker/front/kafka/admin/admin_fixture.h"
#include "tests/broker/sim_broker.h"

namespace catamaran::broker::kafka {
namespace {

class KafkaSecurityAdminTest : public KafkaAdminTest {
 protected:
  // Kafka's numbers.
  static constexpr int8_t kAny = 1, kMatch = 2, kLiteral = 3, kPrefixed = 4;
  static constexpr int8_t kRead = 3, kWrite = 4, kAllow = 3;
  static constexpr int8_t kSha256 = 1, kSha512 = 2;
  using Entity = std::vector<AlterClientQuotasRequest::Entity>;

  void CreateThreeAcls() {
    const CreateAclsRequest request{{{kOfTopic, "cars", kLiteral, "User:ada", "*", kRead, kAllow},
                                     {kOfTopic, "cars", kLiteral, "User:bob", "*", kWrite, kAllow},
                                     {kOfTopic, "ca", kPrefixed, "User:ada", "*", kWrite, kAllow}}};
    EXPECT_EQ(CodesOf(Ask(request).results), Codes({kNone, kNone, kNone}));
  }
  // Each resource with the number of its ACLs.
  std::string Acls(std::optional<std::string> name = {}, int8_t pattern = kAny) {
    const auto response = Ask(DescribeAclsRequest{kAny, name, pattern, {}, {}, kAny, kAny});
    EXPECT_EQ(response.error_code, kNone);
    std::string all;
    for (const auto& each : response.resources) all += Cat(each.resource_name, each.acls.size());
    return all;
  }
  static AlterUserScramCredentialsRequest::Upsertion Password(const std::string& user) {
    return {user, kSha256, 4096, {"salt"}, {std::string(32, 'p')}};
  }
  // Each entity with its first limit.
  std::string QuotasOf(const DescribeClientQuotasRequest& filter) {
    const DescribeClientQuotasResponse response = Ask(filter);
    std::string all;
    for (const auto& entry : response.entries.value()) {
      for (const auto& part : entry.entity) all += part.entity_name.value_or("default") + " ";
      all += Cat(entry.values.at(0).value, ";");
    }
    return all;
  }
};

TEST_F(KafkaSecurityAdminTest, CreateAclsAnswersEachEntry) {
  const CreateAclsRequest request{{{kOfTopic, "a", kLiteral, "ada", "*", kRead, kAllow},
                                   {kOfTopic, "b", kLiteral, "User:ada", "*", kRead, kAllow},
                                   {kOfTopic, "c", kMatch, "User:ada", "*", kRead, kAllow},
                                   {-7, "d", kLiteral, "User:ada", "*", kRead, kAllow}}};
  EXPECT_EQ(CodesOf(Ask(request).results),
            Codes({kInvalidRequest, kNone, kInvalidRequest, kInvalidRequest}));
  EXPECT_EQ(Acls(), "b1");
}

TEST_F(KafkaSecurityAdminTest, DescribeAclsGroupsByResource) {
  CreateThreeAcls();
  EXPECT_EQ(Acls("cars", kLiteral), "cars2");
  EXPECT_EQ(Acls("cars", kMatch), "cars2ca1");
  EXPECT_EQ(Acls("cats", kMatch), "ca1");
  EXPECT_EQ(Acls(""), "");
}

TEST_F(KafkaSecurityAdminTest, DeleteAclsListsWhatEachFilterRemoved) {
  CreateThreeAcls();
  const DeleteAclsRequest request{{{kAny, "", kAny, {}, {}, kAny, kAny},
                                   {0, {}, kAny, {}, {}, kAny, kAny},
                                   {kAny, {}, kPrefixed, {}, {}, kAny, kAny},
                                   {kAny, {}, kAny, "User:ada", {}, kAny, kAny}}};
  const auto results = Ask(request).filter_results;
  ASSERT_EQ(CodesOf(results), Codes({kNone, kInvalidRequest, kNone, kNone}));
  EXPECT_TRUE(results[0].matching_acls.empty()) << "an empty name isn't a wildcard";
  EXPECT_EQ(results[2].matching_acls.at(0).resource_name, "ca");
  ASSERT_EQ(results[3].matching_acls.size(), 1u);
  EXPECT_EQ(results[3].matching_acls[0].operation, kRead);
  EXPECT_EQ(Acls(), "cars1");
}

TEST_F(KafkaSecurityAdminTest, AlterUserScramCredentialsAnswersEachUser) {
  AlterUserScramCredentialsRequest request{{{"gone", kSha256}}};
  for (const char* user : {"ada", "few", "odd", "short", "twice", "twice"}) {
    request.upsertions.push_back(Password(user));
  }
  request.upsertions[1].iterations = 1;
  request.upsertions[2].mechanism = 9;
  request.upsertions[3].mechanism = kSha512;
  EXPECT_EQ(CodesOf(Ask(request).results),
            Codes({kNone, kUnacceptableCredential, kResourceNotFound, kUnsupportedSaslMechanism,
                   kUnacceptableCredential, kDuplicateResource}));
  const auto users = broker().metadata().image()->security()->users;
  ASSERT_EQ(users->size(), 1u);
  EXPECT_EQ(users->at("ada").credentials.at(ScramHash::kSha256),
            CredentialFromSaltedPassword(ScramHash::kSha256, std::string(32, 'p'), "salt", 4096));
  EXPECT_EQ(CodesOf(Ask(AlterUserScramCredentialsRequest{{{"ada", kSha256}}}).results),
            Codes({kNone}));
  EXPECT_TRUE(broker().metadata().image()->security()->users->empty());
}

TEST_F(KafkaSecurityAdminTest, DescribeUserScramCredentialsListsMechanisms) {
  Ask(AlterUserScramCredentialsRequest{{}, {Password("ada"), Password("bob")}});
  const auto all = Ask(DescribeUserScramCredentialsRequest{}).results;
  ASSERT_EQ(all.size(), 2u);
  EXPECT_EQ(all[1].user, "bob");
  EXPECT_EQ(all[1].credential_infos.at(0).mechanism, kSha256);
  EXPECT_EQ(all[1].credential_infos.at(0).iterations, 4096);
  using Names = std::vector<DescribeUserScramCredentialsRequest::User>;
  const DescribeUserScramCredentialsRequest some{Names{{"ada"}, {"eve"}, {"bob"}, {"bob"}}};
  EXPECT_EQ(CodesOf(Ask(some).results), Codes({kNone, kResourceNotFound, kDuplicateResource}));
}

TEST_F(KafkaSecurityAdminTest, AlterClientQuotasAnswersEachEntry) {
  const AlterClientQuotasRequest::Op rate{"producer_byte_rate", 1000};
  AlterClientQuotasRequest request{{{Entity{{"user", "ada"}}, {rate}},
                                    {Entity{{"ip", "10.0.0.1"}}, {rate}},
                                    {Entity{{"user", ""}}, {rate}},
                                    {Entity{{"user", "bob"}}, {rate, rate}},
                                    {Entity{{"user", "eve"}}, {{"producer_byte_rate", -1}}}}};
  for (const bool validate_only : {true, false}) {
    request.validate_only = validate_only;
    EXPECT_EQ(CodesOf(Ask(request).entries),
              Codes({kNone, kInvalidRequest, kInvalidRequest, kInvalidRequest, kInvalidRequest}));
    EXPECT_EQ(QuotasOf({}), validate_only ? "" : "ada 1000;");
  }
  Ask(AlterClientQuotasRequest{{{Entity{{"user", "ada"}}, {{rate.key, 0, /*remove=*/true}}}}});
  EXPECT_EQ(QuotasOf({}), "");
}

TEST_F(KafkaSecurityAdminTest, DescribeClientQuotasFiltersAsKafkaDoes) {
  const char* const key = "consumer_byte_rate";
  Ask(AlterClientQuotasRequest{{{Entity{{"user"}}, {{key, 1}}},
                                {Entity{{"user", "ada"}}, {{key, 2}}},
                                {Entity{{"user", "ada"}, {"client-id", "app"}}, {{key, 3}}}}});
  EXPECT_EQ(QuotasOf({{{"user", 0, "ada"}}}), "ada 2;ada app 3;");
  EXPECT_EQ(QuotasOf({{{"user", 0, "ada"}}, /*strict=*/true}), "ada 2;");
  EXPECT_EQ(QuotasOf({{{"user", 1}}}), "default 1;");
  EXPECT_EQ(QuotasOf({{{"client-id", 2}}}), "ada app 3;");
  EXPECT_EQ(QuotasOf({{{"ip", 2}}}), "");
  EXPECT_EQ(Ask(DescribeClientQuotasRequest{{{"user", 0}}}).error_code, kInvalidRequest);
}

}  // namespace
}  // namespace catamaran::broker::kafka
