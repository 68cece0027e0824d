// The schema registry: decided, replayed, in snapshots, and in calls between members.
#include <string>
#include <vector>

#include "base/text.h"
#include "gtest/gtest.h"
#include "metadata/image/budgets.h"
#include "metadata/image/schema_records.h"
#include "metadata/image/schema_rules.h"
#include "metadata/service/call_codec.h"
#include "schema/schema.h"
#include "tests/metadata/metadata_fixture.h"

namespace catamaran::metadata {
namespace {

class ControllerSchemasTest : public testing::Test {
 protected:
  void SetUp() override { ASSERT_TRUE(machine_.Run(ClaimControllerCommand{BrokerId(1)}).ok()); }
  void TearDown() override { CheckRebuild(*machine_.image()); }

  RegisterSchemaCommand Version(const std::string& subject, const std::string& text, int32_t id = 0,
                                int32_t version = 0) {
    std::string fingerprint = text.substr(0, kSchemaFingerprintBytes);
    fingerprint.resize(kSchemaFingerprintBytes);
    return {subject, version,
            StoredSchema{id, fingerprint.substr(0, 16), fingerprint, fingerprint,
                         schema::Format::kAvro, text},
            false, BasisOf(state(), subject)};
  }

  // As from another broker. Returns "VERSION:ID", Confluent's code, or else the reason.
  std::string Ask(const Command& command, const std::string& request_id = "") {
    const Buffer sent = EncodeCall(1, command, {.request_id = request_id}, raft::Term());
    const DecodedCall call = DecodeCall(DecodeMetadataMessage(sent).value().call()).value();
    const Buffer reply =
        EncodeReply(1, MetadataRevision(1), machine_.Run(call.command, call.options));
    const absl::StatusOr<Answer> answer = DecodeReply(DecodeMetadataMessage(reply).value().reply());
    if (answer.ok()) {
      const auto& done = std::get<SchemaAnswer>(*answer);
      return done.id == 0 ? "OK" : Cat(done.version, ":", done.id);
    }
    const int64_t code = NumberIn(answer.status(), kSchemaCodeKey);
    return code > 0 ? Cat(code) : std::string(ReasonName(ReasonOf(answer.status())));
  }
  std::string Delete(const std::string& subject, std::vector<int32_t> versions, bool permanent) {
    return Ask(DeleteSchemasCommand{subject, std::move(versions), permanent});
  }
  void Remove(const std::string& subject, const std::vector<int32_t>& versions) {
    for (const bool permanent : {false, true})
      ASSERT_EQ(Delete(subject, versions, permanent), "OK");
  }
  std::string SetMode(const std::string& subject, SchemaMode mode, bool force = false) {
    return Ask(
        UpdateSchemaSettingsCommand{.set = {.subject = subject, .mode = mode}, .force = force});
  }
  const SchemaState& state() const { return machine_.image()->schemas(); }

  Machine machine_;
};

TEST_F(ControllerSchemasTest, AnEmptyRegistryAddsNothingToTheStateHash) {
  StableHash hash;
  HashSchemas(state(), hash);
  EXPECT_EQ(hash.value(), StableHash().value());
}

TEST_F(ControllerSchemasTest, ASchemaKeepsItsIdInAllSubjectsAndAfterItsRemoval) {
  EXPECT_EQ(Ask(Version("s", "a")), "1:1");
  EXPECT_EQ(Ask(Version("s", "b")), "2:2");
  EXPECT_EQ(Ask(Version("s", "a")), "1:1");
  EXPECT_EQ(Ask(Version("t", "b")), "1:2");
  Remove("s", {1, 2});
  EXPECT_EQ(SchemaWithId(state(), 1), nullptr);
  EXPECT_EQ(SchemaWithId(state(), 2)->text, "b");
  EXPECT_EQ(state().bytes, 1u);
  CheckRebuild(*machine_.image());
  Remove("t", {1});
  EXPECT_EQ(Ask(Version("s", "c")), "1:3");
  EXPECT_EQ(Ask(Version("s", "a")), "2:1");
}

TEST_F(ControllerSchemasTest, ADeletedVersionStaysReadableAndKeepsItsNumber) {
  ASSERT_EQ(Ask(Version("s", "a")), "1:1");
  EXPECT_EQ(Delete("s", {1}, true), "40407");
  EXPECT_EQ(Delete("s", {1, 2}, false), "40402");
  EXPECT_EQ(Delete("s", {1, 1}, false), "42202");
  EXPECT_EQ(Delete("s", {1}, false), "OK");
  EXPECT_EQ(SchemaWithId(state(), 1)->text, "a");
  EXPECT_EQ(Ask(Version("s", "a")), "2:1");
}

TEST_F(ControllerSchemasTest, ACheckHoldsOnlyForTheSubjectThatItSaw) {
  ASSERT_EQ(Ask(Version("s", "a")), "1:1");
  const RegisterSchemaCommand first = Version("s", "b"), second = Version("s", "c");
  ASSERT_EQ(Ask(Version("other", "x")), "1:2");
  EXPECT_EQ(Ask(first), "2:3");
  EXPECT_EQ(Ask(first), "2:3");
  EXPECT_EQ(Ask(second), "VERSION_MISMATCH");
  const RegisterSchemaCommand third = Version("s", "c");
  ASSERT_EQ(Ask(UpdateSchemaSettingsCommand{{"", Compatibility::kFull}}), "OK");
  EXPECT_EQ(Ask(third), "VERSION_MISMATCH");
}

TEST_F(ControllerSchemasTest, WhatIsReferredToStays) {
  ASSERT_EQ(Ask(Version("money", "a")), "1:1");
  RegisterSchemaCommand order = Version("order", "b");
  order.schema.references = {{"Money", "money", 1, 7}};
  EXPECT_EQ(Ask(order), "VERSION_MISMATCH");
  order.schema.references[0].id = 1;
  ASSERT_EQ(Ask(order), "1:2");
  EXPECT_EQ(state().bytes, 2 + kReferenceOverheadBytes + 10);
  EXPECT_EQ(Delete("money", {1}, false), "42206");
  ASSERT_EQ(Delete("order", {1}, false), "OK");
  EXPECT_EQ(Delete("money", {1}, false), "OK");
  EXPECT_EQ(Delete("money", {1}, true), "42206");
  CheckRebuild(*machine_.image());
  ASSERT_EQ(Delete("order", {1}, true), "OK");
  EXPECT_EQ(Delete("money", {1}, true), "OK");
  EXPECT_TRUE(state().referrers.empty());
}

TEST_F(ControllerSchemasTest, AnImportKeepsIdsAndNeverTakesOne) {
  ASSERT_EQ(Ask(Version("s", "a")), "1:1");
  EXPECT_EQ(Ask(Version("s", "b", 50, 7)), "42205");
  EXPECT_EQ(SetMode("", SchemaMode::kImport), "42205");
  ASSERT_EQ(SetMode("", SchemaMode::kImport, /*force=*/true), "OK");
  EXPECT_EQ(Ask(Version("s", "b")), "42205");
  EXPECT_EQ(Ask(Version("s", "b", 50, 7)), "7:50");
  EXPECT_EQ(Ask(Version("s", "c", 50, 8)), "42205");
  EXPECT_EQ(Ask(Version("s", "c", 51, 7)), "42205");
  EXPECT_EQ(Ask(Version("t", "b", 40, 3)), "3:40");
  EXPECT_NE(SchemaWithId(state(), 40)->guid, SchemaWithId(state(), 50)->guid);
  ASSERT_EQ(Delete("s", {7}, false), "OK");
  EXPECT_EQ(Ask(Version("s", "b", 50, 7)), "7:50");
  Remove("s", {7});
  EXPECT_EQ(Ask(Version("s", "c", 50, 7)), "42205");
  ASSERT_EQ(Ask(UpdateSchemaSettingsCommand{.reset_mode = true}), "OK");
  EXPECT_EQ(Ask(Version("t", "d")), "4:51");
}

TEST_F(ControllerSchemasTest, OnlyAnImportGetsAReservedId) {
  EXPECT_EQ(SetMode("", SchemaMode::kReadOnlyOverride), "OK");
  for (const int32_t last : {40, 7}) {
    EXPECT_EQ(Ask(UpdateSchemaSettingsCommand{{.last_reserved_id = last}}), "OK");
  }
  EXPECT_EQ(Ask(UpdateSchemaSettingsCommand{{.lenient = true, .last_reserved_id = 50}}), "42205");
  EXPECT_EQ(Ask(UpdateSchemaSettingsCommand{{.subject = "s", .last_reserved_id = 50}}),
            "INVALID_ARGUMENT");
  EXPECT_EQ(Ask(UpdateSchemaSettingsCommand{.reset_compatibility = true, .reset_mode = true}),
            "OK");
  EXPECT_EQ(Ask(Version("s", "a")), "1:41");
  EXPECT_EQ(SetMode("old", SchemaMode::kImport), "OK");
  EXPECT_EQ(Ask(Version("old", "b", 40, 3)), "3:40");
}

TEST_F(ControllerSchemasTest, AnImportBringsADeletedVersionBack) {
  EXPECT_EQ(SetMode("s", SchemaMode::kImport), "OK");
  RegisterSchemaCommand copy = Version("s", "a", 7, 2);
  copy.registered_at_ms = 1'000;
  EXPECT_EQ(Ask(copy), "2:7");
  EXPECT_EQ(Delete("s", {2}, false), "OK");
  EXPECT_EQ(SetMode("s", SchemaMode::kReadWrite), "OK");
  EXPECT_EQ(Ask(copy), "42205");
  EXPECT_EQ(SetMode("s", SchemaMode::kImport), "OK");
  EXPECT_EQ(Ask(copy), "2:7");
  EXPECT_EQ(FindVersion(state(), "s", 2, false).value()->registered_at_ms, 1'000);
}

TEST_F(ControllerSchemasTest, TheLastIdAndTheLastVersionEndTheSupply) {
  ASSERT_EQ(SetMode("s", SchemaMode::kImport), "OK");
  ASSERT_EQ(Ask(Version("s", "a", INT32_MAX, INT32_MAX)), Cat(INT32_MAX, ":", INT32_MAX));
  EXPECT_EQ(Ask(Version("s", "b", 5)), "42202");
  EXPECT_EQ(Ask(Version("t", "b")), "LIMIT_EXCEEDED");
}

TEST_F(ControllerSchemasTest, ReadOnlyAllowsOnlyAnotherMode) {
  ASSERT_EQ(Ask(Version("s", "a")), "1:1");
  ASSERT_EQ(SetMode("", SchemaMode::kReadOnly), "OK");
  EXPECT_EQ(Ask(Version("s", "a")), "1:1");
  EXPECT_EQ(Ask(Version("s", "b")), "42205");
  EXPECT_EQ(Delete("s", {1}, false), "42205");
  EXPECT_EQ(Ask(UpdateSchemaSettingsCommand{{"s", Compatibility::kNone}}), "42205");
  ASSERT_EQ(SetMode("s", SchemaMode::kReadWrite), "OK");
  EXPECT_EQ(Ask(Version("s", "b")), "2:2");
  ASSERT_EQ(SetMode("", SchemaMode::kReadOnlyOverride), "OK");
  EXPECT_EQ(Ask(Version("s", "c")), "42205");
}

TEST_F(ControllerSchemasTest, ARepeatedDeletionSparesANewVersionWithTheSameNumber) {
  ASSERT_EQ(Ask(Version("s", "a")), "1:1");
  ASSERT_EQ(Ask(UpdateSchemaSettingsCommand{{"s", Compatibility::kFull}}), "OK");
  ASSERT_EQ(Ask(DeleteSchemasCommand{"s", {1}}, "once"), "OK");
  ASSERT_EQ(Delete("s", {1}, true), "OK");
  EXPECT_TRUE(state().settings.empty());
  ASSERT_EQ(Ask(Version("s", "b")), "1:2");
  EXPECT_EQ(Ask(DeleteSchemasCommand{"s", {1}}, "once"), "OK");
  EXPECT_EQ(VersionsOf(state(), "s", /*with_deleted=*/false).size(), 1u);
}

TEST_F(ControllerSchemasTest, RefusesWhatIsTooLargeOrMalformed) {
  for (const std::string& subject : {std::string(), std::string(256, 's'), std::string("a\nb"),
                                     std::string("\xff"), std::string(":.other:s")}) {
    EXPECT_EQ(Ask(Version(subject, "a")), "42208");
  }
  EXPECT_EQ(Ask(Version("s", "")), "42201");
  EXPECT_EQ(Ask(Version("s", std::string(schema::kTextBytesMax + 1, 'a'))), "42209");
  const auto largest = [this](size_t number) {
    return Version("s", Cat(number, std::string(schema::kTextBytesMax - Cat(number).size(), ' ')));
  };
  for (size_t i = 1; i <= kSchemaBytesMax / schema::kTextBytesMax; ++i) {
    ASSERT_EQ(Ask(largest(i)), Cat(i, ":", i));
  }
  EXPECT_EQ(Ask(largest(0)), "LIMIT_EXCEEDED");
  Remove("s", {9});
  EXPECT_EQ(Ask(largest(0)), "257:257");
}

TEST_F(ControllerSchemasTest, AnOwnerHasItsPartOfTheBytesAndASubjectHasABound) {
  const auto add = [this](const std::string& owner, const std::string& subject, int number) {
    RegisterSchemaCommand command = Version(subject, Cat(owner, number, std::string(250'000, ' ')));
    command.schema.owner = owner;
    return Ask(command);
  };
  for (int i = 0; i < 67; ++i) ASSERT_EQ(add("User:many", "long", i), Cat(i + 1, ":", i + 1));
  EXPECT_EQ(add("User:many", "long", 67), "LIMIT_EXCEEDED");

  ASSERT_TRUE(machine_.Run(UpdateConfigCommand{kNoBroker, {{kUserPercentName, "1"}}}).ok());
  for (int i = 0; i < 2; ++i) ASSERT_EQ(add("User:loud", "s", i), Cat(i + 1, ":", i + 68));
  EXPECT_EQ(add("User:loud", "t", 2), "LIMIT_EXCEEDED");
  EXPECT_EQ(add("User:quiet", "u", 0), "1:70");
  EXPECT_EQ(add("User:many", "v", 0), "1:1") << "the registry has this text";
  Remove("s", {1});
  EXPECT_EQ(add("User:loud", "t", 2), "1:71");
}

}  // namespace
}  // namespace catamaran::metadata
