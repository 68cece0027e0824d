// Y1 to Y5 in broker/mirror/schemas/README.md.
#include "broker/mirror/schemas/copier.h"
#include "broker/mirror/sources.h"
#include "broker/service/schemas/registry.h"
#include "metadata/image/safe_defaults.h"
#include "schema/json_text.h"
#include "tests/sim/mirror/fixture.h"

namespace catamaran::sim {
namespace {

std::string AvroRecord(const std::string& name, const std::string& type = "int") {
  return Cat(R"({"type": "record", "name": ")", name, R"(", "fields": [{"name": "f", "type": ")",
             type, R"("}]})");
}

// It answers at once, and cuts its list of subjects after 100.
struct SimRegistry final : HttpClient {
  struct Version {
    int32_t id = 0;
    std::string text;
    std::string refers_to = "";  // version 1 of that subject
    bool is_deleted = false;
  };

  void Send(HttpCall call, Done done) override {
    EXPECT_EQ(call.method, "GET");
    ++requests;
    if (is_silent) return;
    if (status == 0) return done(MakeError(Reason::kOutcomeUnknown, "no connection"));
    if (status != 200) return done(HttpReply{status, {}, R"({"message":"secret"})"});
    const auto parts = Split(call.url, '?');
    const std::string body = Answer(Split(parts.front(), '/'), parts.back());
    done(HttpReply{body.empty() ? 404 : 200, {}, body});
  }
  void Stop() override {}

  std::string Answer(const std::vector<std::string_view>& path, std::string_view query) {
    if (path[1] == "schemas") return R"({"maxId":900})";
    if (path[1] == "config") return path.size() == 2 ? R"({"compatibilityLevel":"NONE"})" : "";
    std::vector<std::string> items;
    if (path.size() == 2) {
      int skipped = ParseNumber<int>(Split(query, '=').back()).value_or(0);
      for (const auto& [name, versions] : subjects) {
        if (skipped-- <= 0 && items.size() < 100) items.push_back(Cat("\"", name, "\""));
      }
    } else if (const auto found = subjects.find(std::string(path[2])); found != subjects.end()) {
      for (const auto& [number, version] : found->second) {
        if (path.size() == 5 && path[4] == Cat(number)) return JsonOf(version);
        if (!version.is_deleted || query == "deleted=true") items.push_back(Cat(number));
      }
    }
    return Cat("[", absl::StrJoin(items, ","), "]");
  }

  static std::string JsonOf(const Version& version) {
    std::string json = Cat(R"({"id":)", version.id, R"(,"schema":)");
    AppendJsonString(&json, version.text);
    if (version.refers_to.empty()) return json + "}";
    return Cat(json, R"(,"references":[{"name":"Part","version":1,"subject":")", version.refers_to,
               R"("}]})");
  }

  std::map<std::string, std::map<int, Version>> subjects = {
      {"t-value",
       {{1, {5, AvroRecord("Old"), "", true}}, {3, {7, AvroRecord("Car", "Part"), "part"}}}},
      {"part", {{1, {9, AvroRecord("Part")}}}},
      {"other", {{1, {11, AvroRecord("Other")}}}}};
  int status = 200;  // 0: it's down
  bool is_silent = false;
  int requests = 0;
};

class MirroredSchemas : public MirroringFixture {
 protected:
  static constexpr char kAll[] = "part/1=9 t-value/1=5- t-value/3=7";

  MirroredSchemas() : MirroringFixture(1, 3) {
    edit_file = [this](broker::mirror::Source* file) {
      file->http = http_;
      return absl::OkStatus();
    };
    request_.mutable_selection()->add_topics("*");
    request_.mutable_selection()->add_subjects("t*");
  }

  // A "-" marks a deleted one.
  std::string Versions() {
    std::vector<std::string> all;
    const metadata::ImageRef image = target.image();
    for (const auto& [one, ref] : image->schemas().versions)
      all.push_back(Cat(one.subject, "/", one.version, "=", one.id, one.deleted ? "-" : ""));
    return absl::StrJoin(all, " ");
  }
  // The id of a new local schema, or the error.
  std::string Register(const std::string& subject) {
    const auto done = target.Await<broker::RegisteredSchema>([&](auto& node, auto reply) {
      broker::RegisterSchema(node.context(), {}, {subject, 0, {.text = AvroRecord("Local")}},
                             reply);
    });
    return done.ok() ? Cat(done->version.id) : done.status().ToString();
  }
  void AddSubjects(int count) {
    for (int i = 0; i < count; ++i)
      registry_.subjects[Cat("t", i)][1] = {100 + i, AvroRecord(Cat("R", i))};
  }

  SimRegistry registry_;
  HttpClient* http_ = &registry_;
  v1::CreateMirrorRequest request_;
};

TEST_F(MirroredSchemas, OnlyCopiedSubjectsAreReadOnly) {
  Follow(request_);
  Run();
  EXPECT_EQ(Versions(), kAll);
  EXPECT_EQ(Problems(), "");
  EXPECT_EQ(OwnSettings(target.image()->schemas(), "part").compatibility,
            metadata::Compatibility::kNone);
  EXPECT_THAT(Register("t-value"), HasSubstr("IMPORT"));
  EXPECT_THAT(Register("part"), HasSubstr("IMPORT"));
  EXPECT_EQ(Register("other"), "1000901");
  v1::UpdateMirrorRequest update;
  update.mutable_selection()->add_topics("*");
  update.mutable_selection()->add_subjects("part");
  Update(update);
  EXPECT_EQ(Register("t-value"), "1000901");
  EXPECT_THAT(Register("part"), HasSubstr("IMPORT"));
}

class MirrorDefaults : public MirroredSchemas {
 protected:
  MirrorDefaults() {
    request_.mutable_selection()->clear_subjects();
    Commit(source, "g", 0);
    Set(source, {{"protected", "true"}});
    Change(source, metadata::UpdateConfigCommand{.set = {{"topic.schema.validation.value", "id"}}});
  }
};

TEST_F(MirrorDefaults, ANewMirrorLeavesNothingBehind) {
  Follow(request_);
  Run();
  EXPECT_EQ(Offsets(), "t-0:0");
  EXPECT_EQ(Versions(), Cat("other/1=11 ", kAll));
  EXPECT_EQ(Setting("protected") + Setting("schema.validation.value"), "trueid");
  EXPECT_EQ(Create(request_), absl::OkStatus()) << "a repeat";
}

TEST_F(MirrorDefaults, ASourceWithoutARegistryHasNoSubjects) {
  http_ = nullptr;
  Follow(request_);
  EXPECT_EQ(Offsets() + Problems(), "t-0:0");
  EXPECT_TRUE(Describe()->mirrors(0).selection().subjects().empty());
  EXPECT_EQ(Describe()->mirrors(0).topics(0).differing_settings().at("schema.validation.value"),
            "id");
}

TEST_F(MirrorDefaults, APersonCanSelectNoneAndARepeatChangesNothing) {
  v1::CreateMirrorRequest none = request_;
  none.mutable_selection()->set_no_groups(true);
  none.mutable_selection()->set_no_subjects(true);
  Follow(none);
  Follow(request_);
  Run();
  EXPECT_EQ(Offsets() + Versions(), "");
}

class EarlierMirrorTest : public MirroringFixture {
 protected:
  EarlierMirrorTest() : MirroringFixture(1, 1, metadata::kFeatureLevelOfSafeDefaults - 1) {}
};

TEST_F(EarlierMirrorTest, CopiesNoSafeguardsButTheSourcesDefaultRetention) {
  Set(source, {{"protected", "true"}});
  Follow();
  EXPECT_FALSE(target.image()->FindTopic("t")->configs.contains("protected"));
  EXPECT_EQ(Setting("retention.ms"), "-1") << "this cluster's default is a week";
}

TEST_F(MirroredSchemas, ACopyGetsTheRetentionThatItsSourceHasByDefault) {
  Change(source, metadata::UpdateConfigCommand{.set = {{"topic.retention.ms", "604800000"}}});
  Follow(request_);
  Run();
  EXPECT_EQ(Setting("retention.ms"), "604800000");
}

TEST_F(MirroredSchemas, ACleanPromotionNeedsAllAndRemovesNone) {
  Follow(request_);
  Run();
  Fence();
  registry_.status = 0;
  EXPECT_THAT(TryPromotion(), HasSubstr("no connection"));
  registry_.status = 200;
  auto hidden = registry_.subjects.extract("t-value");
  EXPECT_THAT(TryPromotion(), HasSubstr("no longer lists the subject"));
  registry_.subjects.insert(std::move(hidden));
  registry_.subjects["t-value"].erase(1);
  registry_.subjects["t-value"][3].is_deleted = true;
  registry_.subjects["part"][2] = {12, AvroRecord("Part", "long")};
  EXPECT_EQ(TryPromotion(), "");
  EXPECT_EQ(Versions(), "part/1=9 part/2=12 t-value/1=5- t-value/3=7-");
  EXPECT_EQ(Register("part"), "1000901");
}

TEST_F(MirroredSchemas, AForcedPromotionNeedsNoRegistry) {
  Follow(request_);
  registry_.is_silent = true;
  Run();
  EXPECT_EQ(Force(), "");
  EXPECT_EQ(Register("t-value"), "1000901");
}

TEST_F(MirroredSchemas, TheCheckNamesEachFailure) {
  for (const auto& [status, words] : std::map<int, std::string>{{0, "no connection"},
                                                                {302, "redirects"},
                                                                {401, "refuses the login"},
                                                                {404, "Check the key registry"}}) {
    registry_.status = status;
    EXPECT_THAT(Create(request_).ToString(), AllOf(HasSubstr(words), Not(HasSubstr("secret"))));
  }
  http_ = nullptr;
  EXPECT_THAT(Create(request_).ToString(), HasSubstr("it needs registry"));
}

TEST_F(MirroredSchemas, AnIdOfAnotherSchemaFailsTheCheck) {
  EXPECT_EQ(Register("part"), "1");
  registry_.subjects["part"][1].id = 1;
  EXPECT_THAT(Create(request_).ToString(), HasSubstr("that id is another schema here"));
  registry_.subjects["part"][1].text = AvroRecord("Local");  // it's stored without the spaces
  EXPECT_EQ(Create(request_), absl::OkStatus());
}

TEST_F(MirroredSchemas, AConflictOrABadSchemaDelaysNoOtherSubject) {
  Follow(request_);
  registry_.subjects["part"] = {{1, {20, AvroRecord("Part", "long")}}, {2, {21, AvroRecord("B")}}};
  registry_.subjects["t-value"][4] = {22, AvroRecord("Van", "Part"), "part"};
  registry_.subjects["t-fleet"][1] = {24, AvroRecord("Fleet", "Old"), "t-value"};
  registry_.subjects["t-bad"][1] = {23, "{"};
  AddSubjects(1);
  Run(20s);
  EXPECT_THAT(Problems(), AllOf(HasSubstr("and id 9 here"), HasSubstr("'t-bad'")));
  EXPECT_EQ(Versions(), Cat(kAll, " t0/1=100"));
  Change(source, metadata::CreateTopicCommand{.name = "new", .partition_count = 1});
  Restart(target);
  Run(20s);
  EXPECT_EQ(target.image()->FindTopic("new"), nullptr)
      << "a new controller waits for its first pass";
}

TEST_F(MirroredSchemas, ANewControllerContinuesAndThenAsksLittle) {
  AddSubjects(150);
  ASSERT_EQ(Create(request_), absl::OkStatus());
  world.RunUntil([&] { return !Versions().empty(); }, 30s);
  Restart(target);
  Run(30s);
  EXPECT_EQ(target.image()->schemas().versions.size(), 153u);
  registry_.requests = 0;
  Run(12s);
  EXPECT_LE(registry_.requests, 2 * 155);
}

TEST_F(MirroredSchemas, AComparisonChangesNothing) {
  const metadata::Mirror paused{.name = kMirrorName, .is_paused = true, .subjects = {"part"}};
  const broker::ServiceContext& context = target.Any()->context();
  const Lifeline life(context.sources->executor(), context.clock);
  std::optional<broker::mirror::SchemaCopier> copier;
  broker::mirror::SchemaOutcome outcome;
  context.sources->executor()->Post([&] {
    copier.emplace(&context, &paused, life).Compare(life.Bind([&](auto one) { outcome = one; }));
  });
  Run(1s);
  EXPECT_THAT(outcome.problems, ElementsAre(HasSubstr("Version 1 is missing here")));
  EXPECT_EQ(target.image()->schemas().settings.size(), 0u);
}

}  // namespace
}  // namespace catamaran::sim
