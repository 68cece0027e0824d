#include "client/cli/record/record_reader.h"

#include <gtest/gtest.h>

#include "base/error.h"
#include "base/random.h"
#include "client/cli/text.h"

namespace catamaran::cli {
namespace {

using Mode = RecordReaderOptions::Mode;
using namespace std::string_literals;

struct Read {
  std::optional<std::string> key;
  std::optional<std::string> value;
  std::vector<std::pair<std::string, std::optional<std::string>>> headers;
  std::optional<int32_t> partition;
  int64_t timestamp = -1;
  bool operator==(const Read&) const = default;
};

std::optional<std::string> Copy(std::optional<std::string_view> bytes) {
  return bytes.has_value() ? std::optional<std::string>(*bytes) : std::nullopt;
}

// Feeds `input` in pieces of `step` bytes. An error ends the reading and is left in `error`.
std::vector<Read> ReadAll(const RecordReaderOptions& options, std::string_view input, size_t step,
                          absl::Status* error = nullptr) {
  RecordReader reader(options);
  std::vector<Read> all;
  InputRecord record;
  bool finished = false;
  while (true) {
    absl::StatusOr<bool> found = reader.Next(&record);
    if (!found.ok()) {
      if (error != nullptr) *error = found.status();
      if (error == nullptr) ADD_FAILURE() << found.status();
      return all;
    }
    if (*found) {
      Read read{Copy(record.key), Copy(record.value), {}, std::nullopt, record.timestamp.value()};
      for (const RecordHeader& header : record.headers) {
        read.headers.emplace_back(header.key, Copy(header.value));
      }
      if (record.partition.has_value()) read.partition = record.partition->value();
      all.push_back(std::move(read));
    } else if (finished) {
      return all;
    } else if (input.empty()) {
      reader.Finish();
      finished = true;
    } else {
      reader.Feed(input.substr(0, step));
      input.remove_prefix(std::min(step, input.size()));
    }
  }
}

std::vector<std::optional<std::string>> Values(const RecordReaderOptions& options,
                                               std::string_view input, size_t step = 3) {
  std::vector<std::optional<std::string>> values;
  for (Read& read : ReadAll(options, input, step)) values.push_back(read.value);
  return values;
}

RecordReaderOptions Template(std::string_view text) {
  absl::StatusOr<RecordTemplate> format = RecordTemplate::Parse(text);
  EXPECT_TRUE(format.ok()) << format.status();
  EXPECT_TRUE(ValidateReadable(*format).ok());
  return {.mode = Mode::kTemplate, .format = *format};
}

using Strings = std::vector<std::optional<std::string>>;

TEST(DelimitedReader, EmptyLinesAreRecordsAndALastOneNeedsNoDelimiter) {
  for (size_t step : {1, 2, 3, 100}) {
    EXPECT_EQ(Values({}, "a\n\nb\nlast", step), (Strings{"a", "", "b", "last"}));
    EXPECT_EQ(Values({}, "a\n", step), (Strings{"a"}));
    EXPECT_EQ(Values({}, "\n", step), (Strings{""}));
    EXPECT_EQ(Values({}, "", step), (Strings{}));
  }
}

TEST(DelimitedReader, DelimitersOfSeveralBytesAcrossPieces) {
  RecordReaderOptions options{.delimiter = "--\n"};
  for (size_t step : {1, 2, 3, 4, 100}) {
    EXPECT_EQ(Values(options, "a--\n-b---\nc--", step), (Strings{"a", "-b-", "c--"}));
  }
}

TEST(DelimitedReader, KeptDelimitersGiveBackEveryByte) {
  Random random(5);
  for (int round = 0; round < 200; ++round) {
    std::string input;
    for (uint64_t i = random.Below(60); i > 0; --i)
      input.push_back("\n\nab\0\xff"[random.Below(6)]);
    RecordReaderOptions options{.keep_delimiter = true};
    std::string joined;
    for (const auto& value : Values(options, input, 1 + random.Below(7))) joined += *value;
    EXPECT_EQ(joined, input);
  }
}

TEST(DelimitedReader, SplitsKeysAtTheFirstSeparator) {
  RecordReaderOptions options{.key_separator = ":"};
  EXPECT_EQ(ReadAll(options, "k:v:w\n:x\ny:\n", 2),
            (std::vector<Read>{{"k", "v:w"}, {std::nullopt, "x"}, {"y", ""}}));
  absl::Status error;
  EXPECT_EQ(ReadAll(options, "k:v\nnone\nz:1\n", 100, &error).size(), 1u);
  EXPECT_EQ(ReasonOf(error), Reason::kInvalidRecord);
  EXPECT_EQ(error.message(),
            "Record 2 of the input (line 2) can't be read: it has no key separator \":\".");
  // Where records don't end with a line, lines aren't counted.
  options.delimiter = ";";
  ReadAll(options, "k:v;none;", 100, &error);
  EXPECT_EQ(error.message(), "Record 2 of the input can't be read: it has no key separator \":\".");
}

TEST(DelimitedReader, ARecordWithoutEndIsRefused) {
  RecordReader reader({});
  std::string piece(kRecordTextBytesMax / 8, 'x');
  InputRecord record;
  for (int i = 0; i < 8; ++i) {
    reader.Feed(piece);
    absl::StatusOr<bool> found = reader.Next(&record);
    ASSERT_TRUE(found.ok());
    EXPECT_FALSE(*found);
  }
  reader.Feed(piece);
  EXPECT_EQ(ReasonOf(reader.Next(&record).status()), Reason::kInvalidRecord);
}

TEST(TemplateReader, ReadsFields) {
  for (size_t step : {1, 5, 100}) {
    EXPECT_EQ(ReadAll(Template("%k\\t%v\\n"), "a\tb\tc\n\td\ne\t\n", step),
              (std::vector<Read>{{"a", "b\tc"}, {std::nullopt, "d"}, {"e", ""}}));
    EXPECT_EQ(ReadAll(Template("%p %T %k{hex} %v{base64}\\n"), "3 1700000000000 6100 AP8=\n", step),
              (std::vector<Read>{{"a\0"s, "\0\xff"s, {}, 3, 1'700'000'000'000}}));
    EXPECT_EQ(ReadAll(Template("%t %o %k{json} %v{json}"), "cars 7 null \"x\\n\"", step),
              (std::vector<Read>{{std::nullopt, "x\n"}}));
  }
}

TEST(TemplateReader, ATerminatorInsideComesOnceMore) {
  EXPECT_EQ(ReadAll(Template("%k\\n%v\\n"), "a\nb\nc\nd\n", 3),
            (std::vector<Read>{{"a", "b"}, {"c", "d"}}));
}

TEST(TemplateReader, ReadsHeaders) {
  EXPECT_EQ(ReadAll(Template("%h|%v\\n"), "a=1,b=x=y,c|v\n|w\n", 100),
            (std::vector<Read>{{std::nullopt, "v", {{"a", "1"}, {"b", "x=y"}, {"c", std::nullopt}}},
                               {std::nullopt, "w"}}));
  EXPECT_EQ(ReadAll(Template("%h{json} %v\\n"), R"([{"key":"a","value":"1"}] v)", 100),
            (std::vector<Read>{{std::nullopt, "v", {{"a", "1"}}}}));
}

TEST(TemplateReader, TellsWhatDoesNotFit) {
  struct Case {
    const char* format;
    const char* input;
    const char* message;
  };
  for (const Case& c :
       {Case{"%k\\t%v\\n", "no tab\n", "\"\\t\" of the template isn't there"},
        Case{"%v{hex}\\n", "xyz\n", "%v: it isn't valid hex"},
        Case{"<%v\\n", "v\n", "\"<\" of the template isn't there"},
        Case{"%p %v\\n", "-1 v\n", "%p: it isn't a valid partition number"},
        Case{"%v{json}\\n", "7\n", "%v: it must be a JSON string, null, or {\"base64\":\"...\"}"},
        Case{"%v{json}\\n", "{\"base64\":\"!\"}\n",
             "%v: it must be a JSON string, null, or {\"base64\":\"...\"}"},
        Case{"%h{json}\\n", "[],\"partition\":3\n", "%h: it isn't valid JSON at byte 3"},
        Case{"%T %v\\n", "noon v\n",
             "%T: \"noon\" isn't a valid time: use a date with its time zone, such as "
             "2026-11-21T13:00:00Z, or milliseconds since 1970"}}) {
    absl::Status error;
    EXPECT_TRUE(ReadAll(Template(c.format), c.input, 100, &error).empty());
    EXPECT_EQ(error.message(),
              std::string("Record 1 of the input (line 1) can't be read: ") + c.message + ".");
  }
}

TEST(TemplateReader, RefusesTemplatesThatCannotBeRead) {
  EXPECT_FALSE(ValidateReadable(*RecordTemplate::Parse("%k%v\\n")).ok());
  EXPECT_FALSE(ValidateReadable(*RecordTemplate::Parse("text\\n")).ok());
}

TEST(JsonReader, ReadsObjects) {
  RecordReaderOptions options{.mode = Mode::kJson};
  EXPECT_EQ(ReadAll(options,
                    "{\"key\":\"k\",\"value_base64\":\"AP8=\",\"partition\":1,"
                    "\"timestamp_ms\":1700000000000}\n"
                    "\n"
                    "{\"topic\":\"t\",\"offset\":3,\"leader_epoch\":0,\"value\":\"{}\"}\n"
                    "{\"headers\":[{\"key\":\"h\",\"value\":null}],\"timestamp_ms\":-1,"
                    "\"offset\":4,\"leader_epoch\":0}\n"
                    "{\"headers\":[{\"key\":\"h\",\"value\":\"x\"},{\"key_base64\":\"aA==\","
                    "\"value_base64\":\"/w==\"}],\"value\":\"\"}",
                    4),
            (std::vector<Read>{{"k", "\0\xff"s, {}, 1, 1'700'000'000'000},
                               {std::nullopt, "{}"},
                               {std::nullopt, std::nullopt, {{"h", std::nullopt}}},
                               {std::nullopt, "", {{"h", "x"}, {"h", "\xff"}}}}));
}

TEST(JsonReader, ReadsWhatOtherToolsWrite) {
  EXPECT_EQ(
      ReadAll(
          {.mode = Mode::kJson},
          R"({"topic":"t","partition":1,"offset":7,"tstype":"create","ts":5,"broker":2,)"
          R"("headers":["h","x","h",null],"key":null,"payload":"kcat"})"
          R"( {"value":"a","timestamp":1700000000000,"headers":{"n":7,"x_base64":"!","z":null}})"
          R"( {"value":"b","timestamp":"1970-01-01T01:00:02+01:00","partition":0})",
          100),
      (std::vector<Read>{{std::nullopt, "kcat", {{"h", "x"}, {"h", std::nullopt}}, 1, 5},
                         {std::nullopt,
                          "a",
                          {{"n", "7"}, {"x_base64", "!"}, {"z", std::nullopt}},
                          {},
                          1'700'000'000'000},
                         {std::nullopt, "b", {}, 0, 2'000}}));
}

// Kafka's clients can write such a header, so `consume -o json` prints it.
TEST(JsonReader, TakesAHeaderWithAnEmptyKey) {
  EXPECT_EQ(ReadAll({.mode = Mode::kJson}, R"({"headers":[{"key":"","value":"v"}]})", 100).size(),
            1u);
}

TEST(JsonReader, TellsWhatIsWrong) {
  RecordReaderOptions options{.mode = Mode::kJson};
  for (const char* bad : {"[[]]",
                          "{",
                          "{\"kye\":1}",
                          "{\"value_base64\":\"!\"}",
                          "{\"value\":1,\"value_base64\":\"\"}",
                          "{\"partition\":-2}",
                          "{\"partition\":1.5}",
                          "{\"partition\":4294967296}",
                          "{\"headers\":[1]}",
                          "{\"headers\":[{\"value\":\"x\"}]}",
                          R"({"headers":{"key":"h","value":"x"}})",
                          R"({"headers":{"h":["x","y"]}})",
                          R"({"headers":["h"]})",
                          R"({"headers":["h",7]})",
                          R"({"headers":[null,"x"]})",
                          R"({"value":"a","payload":"b"})",
                          R"({"payload":null,"payload_error":"no schema"})",
                          R"({"timestamp":1700000000000,"timestamp_ms":1700000000000})",
                          R"({"timestamp":1700000000})",
                          R"({"timestamp":"1700000000"})",
                          R"({"timestamp":"2026-11-21T13:00:00"})",
                          "{\"headers\":\"h=x\"}",
                          "{\"headers\":[{\"key\":\"h\",\"vale\":\"\"}]}",
                          "{\"partition\":\"0\"}",
                          "{\"timestamp_ms\":-2}",
                          "{\"key\":\"a\",\"key\":\"b\"}",
                          "7",
                          "\"text\"",
                          "null",
                          "{} 7"}) {
    absl::Status error;
    EXPECT_TRUE(ReadAll(options, bad, 100, &error).empty()) << bad;
    EXPECT_EQ(ReasonOf(error), Reason::kInvalidRecord) << bad;
  }
  absl::Status error;
  ReadAll(options, "{}\n\n \n{\"kye\":1}\n", 100, &error);
  EXPECT_EQ(
      error.message(),
      "Record 2 of the input (line 4) can't be read: it has an unknown field \"kye\" (did you "
      "mean \"key\"?).");
  EXPECT_EQ(GetErrorDetail(error)->metadata,
            (ErrorMetadata{{"record_number", "2"}, {"line_number", "4"}}));
}

// ---- input as people save it ----

// The values, and what was left out.
std::pair<Strings, std::vector<std::string>> ReadWithNotes(const RecordReaderOptions& options,
                                                           std::string_view input, size_t step) {
  RecordReader reader(options);
  Strings values;
  InputRecord record;
  for (bool finished = false; !finished;) {
    finished = input.empty();
    reader.Feed(input.substr(0, step));
    input.remove_prefix(std::min(step, input.size()));
    if (finished) reader.Finish();
    for (absl::StatusOr<bool> found = true; *found;) {
      found = reader.Next(&record);
      if (!found.ok()) {
        ADD_FAILURE() << found.status();
        return {values, {}};
      }
      if (*found) values.push_back(Copy(record.value));
    }
  }
  std::vector<std::string> notes = DescribeNotes(reader.notes(), options.mode == Mode::kDelimited);
  const std::string blank_records = DescribeBlankRecords(reader.notes());
  if (!blank_records.empty()) notes.push_back(blank_records);
  return {values, notes};
}

using Notes = std::vector<std::string>;

TEST(SavedInput, LinesOfWindowsAreTheSameRecords) {
  RecordReaderOptions keyed{.key_separator = ":"};
  const Notes notes = {
      "Removed the CR from the end of 2 lines (the first is line 1), since CR LF ends a line. "
      "--keep-delimiter keeps every byte."};
  for (size_t step : {1, 2, 3, 100}) {
    EXPECT_EQ(ReadWithNotes(keyed, "car-1:parked\r\ncar-2:driving\r\n", step),
              (std::pair(Strings{"parked", "driving"}, notes)));
    EXPECT_EQ(ReadWithNotes({}, "a\r\nb\nc\r", step), (std::pair(Strings{"a", "b", "c"}, notes)));
  }
  EXPECT_EQ(Values(Template("%k\\t%v;\\n"), "a\tb;\r\n"), (Strings{"b"}));
  EXPECT_EQ(Values(Template("%k,%v\\r\\n"), "a,b\r\nc,d\r\n"), (Strings{"b", "d"}));
  EXPECT_EQ(ReadAll(Template("%k\\n%v\\n"), "a\r\nb\r\nc\r\nd\r\n\r\n", 3),
            (std::vector<Read>{{"a", "b"}, {"c", "d"}}));
  // Every byte, where that was asked for.
  EXPECT_EQ(Values({.keep_delimiter = true},
                   "\xEF\xBB\xBF"
                   "a\r\nb"),
            (Strings{"\xEF\xBB\xBF"
                     "a\r\n",
                     "b"}));
  EXPECT_EQ(Values({.delimiter = ";"}, "a\r\n;b\r"), (Strings{"a\r\n", "b\r"}));
}

TEST(SavedInput, BlankLinesAreSkippedWhereTheyCannotBeRecords) {
  RecordReaderOptions keyed{.key_separator = ":"};
  EXPECT_EQ(ReadWithNotes(keyed, "a:1\n  \t\nb:2\n\n", 2),
            (std::pair(Strings{"1", "2"}, Notes{"Skipped 2 blank lines (the first is line 2)."})));
  EXPECT_EQ(Values(Template("%k\\t%v\\n"), "a\tb\n\n"), (Strings{"b"}));
  // How consume writes a record without key and value.
  EXPECT_EQ(ReadWithNotes(Template("%k\\t%v\\n"), "\t\n", 1).first, (Strings{""}));
  EXPECT_EQ(ReadWithNotes({}, "a\n\n", 9),
            (std::pair(Strings{"a", ""},
                       Notes{"Stored a record for each blank line: 1 line (line 2)."})));
}

TEST(SavedInput, MarksAndOtherEncodings) {
  for (size_t step : {1, 2, 100}) {
    EXPECT_EQ(ReadWithNotes({},
                            "\xEF\xBB\xBF"
                            "a\n",
                            step)
                  .first,
              (Strings{"a"}));
    EXPECT_EQ(Values({.mode = Mode::kJson}, "\xEF\xBB\xBF{\"value\":\"a\"}", step), (Strings{"a"}));
    EXPECT_EQ(Values({}, "\xEF\n", step), (Strings{"\xEF"}));
    EXPECT_EQ(Values({}, "\xFF\xFE\xFD\xFC\n", step), (Strings{"\xFF\xFE\xFD\xFC"}));
    for (const std::string& wide : {"\xFF\xFE"
                                    "a\0\n\0"s,
                                    "\xFE\xFF\0a\0\n"s}) {
      absl::Status error;
      EXPECT_TRUE(ReadAll({}, wide, step, &error).empty());
      EXPECT_NE(error.message().find("iconv -f UTF-16"), absl::string_view::npos) << error;
    }
    absl::Status error;
    EXPECT_TRUE(ReadAll({}, "a\rb\rc\r", step, &error).empty()) << "one record of three lines";
    EXPECT_NE(error.message().find("--delimiter '\\r'"), absl::string_view::npos) << error;
  }
  for (const char* packed : {"\x1F\x8B\x08\x01\n", "PK\x03\x04\n"}) {
    absl::Status error;
    EXPECT_TRUE(ReadAll({}, packed, 1, &error).empty());
    EXPECT_NE(error.message().find("unpack it"), absl::string_view::npos) << error;
  }
  EXPECT_EQ(Values({}, "P\n", 1), (Strings{"P"}));
  EXPECT_EQ(Values({}, "PK", 1), (Strings{"PK"}));
  EXPECT_EQ(Values({}, "50 %\r100 %\ndone\n"), (Strings{"50 %\r100 %", "done"}));
}

TEST(SavedInput, JsonOverLinesInArraysAndWithCommas) {
  const RecordReaderOptions options{.mode = Mode::kJson};
  const Strings values = {"a", "}\n{"};
  for (const char* text : {
           R"({"value":"a"}
              {"value":"}\n{"})",
           R"([{"value":"a"},{"value":"}\n{"}])",
           R"([
                {"value": "a"}
              , {"value": "}\n{"},
              ]
              )",
           R"({
                "value": "a",
                "headers": [ {"key": "h", "value": "]"}, {"key": "\\"} ]
              }
              {
                "value": "}\n{"
              })",
       }) {
    for (size_t step : {1, 2, 7, 1000}) {
      EXPECT_EQ(ReadWithNotes(options, text, step), (std::pair(values, Notes{}))) << text;
    }
  }
  EXPECT_EQ(Values(options, "{\"value\":\"a\"}\r{\"value\":\"b\"}\r"), (Strings{"a", "b"}));
  EXPECT_EQ(ReadWithNotes(options, "{\"value\":\"a\"}\n\xEF\xBB\xBF{\"value\":7}", 1),
            (std::pair(Strings{"a", "7"}, Notes{"Skipped 1 further byte order mark (line 2)."})));
  EXPECT_EQ(ReadWithNotes(options, "// cars\n{\"value\":\"a\"}, # one\r\n{\"value\":\"b\"},\n", 3),
            (std::pair(Strings{"a", "b"},
                       Notes{"Skipped 2 comments (the first is line 1).",
                             "Ignored the comma after 2 JSON objects (the first is line 2)."})));
}

TEST(SavedInput, BrokenJsonIsToldByItsLineAndCause) {
  struct Case {
    const char* input;
    size_t read;  // before it
    const char* line;
    const char* cause;
  };
  for (const Case& c : {
           Case{"{\"value\":\"a\",}\n", 0, "1", "there is a comma before the closing bracket"},
           Case{"{}\n{'value':'a'}\n", 1, "2", "use double quotes for strings"},
           Case{"{}\n{\"value\":None}\n", 1, "2", "null, true and false in lower case"},
           Case{"{}\n{\"value\":\"a\n{}\n", 1, "2", "it isn't complete"},
           Case{"{\"value\":\"a\"\n{\"value\":\"b\"}\n", 0, "1", "it isn't complete"},
           Case{"{}\n{\n\"value\":\n", 1, "2", "it isn't complete"},
           Case{"{}\nvalue\n", 1, "2", "it isn't valid JSON"},
           Case{"{\"value\":\"K\xF6ln\"}\n", 0, "1", "it isn't UTF-8 text"},
           Case{"{}\n{\"value\":\"a\" // b\n}\n", 1, "2", "JSON has no comments"},
       }) {
    for (size_t step : {1, 100}) {
      absl::Status error;
      EXPECT_EQ(ReadAll({.mode = Mode::kJson}, c.input, step, &error).size(), c.read) << c.input;
      EXPECT_NE(error.message().find(Cat("(line ", c.line, ")")), absl::string_view::npos) << error;
      EXPECT_NE(error.message().find(c.cause), absl::string_view::npos) << error;
    }
  }
  absl::Status error;
  EXPECT_EQ(ReadAll({.mode = Mode::kJson}, "\n[{},\n{},\n", 100, &error).size(), 2u);
  EXPECT_NE(error.message().find("array that starts in line 2"), absl::string_view::npos) << error;
}

// What was stored is copied as it is; what a person writes is looked at.
TEST(SavedInput, TimesInJson) {
  const RecordReaderOptions options{.mode = Mode::kJson};
  absl::Status error;
  EXPECT_TRUE(ReadAll(options, "{\"timestamp_ms\":1700000000}", 100, &error).empty());
  EXPECT_NE(error.message().find("did you mean 1700000000000"), absl::string_view::npos) << error;
  EXPECT_NE(error.message().find("--any-time"), absl::string_view::npos) << error;
  RecordReaderOptions any = options;
  any.time_rule = TimeRule::kAny;
  EXPECT_EQ(ReadAll(any, "{\"timestamp_ms\":0}", 100)[0].timestamp, 0);
  const char* copied = "{\"offset\":7,\"leader_epoch\":0,\"timestamp_ms\":0}";
  EXPECT_EQ(ReadAll(options, copied, 100)[0].timestamp, 0);
}

// What a template or JSON writes, the same reads.
TEST(RoundTrip, RandomRecords) {
  Random random(13);
  auto bytes = [&random] {
    std::string text;
    for (uint64_t i = random.Below(20); i > 0; --i) {
      text.push_back(static_cast<char>(random.Below(256)));
    }
    return text;
  };
  std::string hex, text, json;
  RecordTemplate as_hex = *RecordTemplate::Parse("%p %T %k{hex} %h{json} %v{hex}\\n");
  RecordTemplate as_json = *RecordTemplate::Parse("%p %T %k{json}\\t%h{json}\\t%v{json}\\n");
  std::vector<Read> expected;
  for (int i = 0; i < 300; ++i) {
    Read read{"k" + bytes(),
              bytes(),
              {},
              static_cast<int32_t>(random.Below(9)),
              random.Between(0, 1 << 30)};
    for (uint64_t h = random.Below(3); h > 0; --h) read.headers.emplace_back("h", bytes());
    std::vector<RecordHeader> headers;
    for (const auto& [name, value] : read.headers) headers.push_back({name, *value});
    RecordView view{.topic = "t",
                    .partition = PartitionIndex(*read.partition),
                    .timestamp = TimestampMs(read.timestamp),
                    .key = *read.key,
                    .value = *read.value,
                    .headers = headers};
    AppendRecord(&hex, as_hex, view);
    AppendRecord(&text, as_json, view);
    AppendRecordJson(&json, view);
    expected.push_back(std::move(read));
  }
  RecordReaderOptions hex_options{
      .mode = Mode::kTemplate, .format = as_hex, .time_rule = TimeRule::kAny};
  EXPECT_EQ(ReadAll(hex_options, hex, 17), expected);
  RecordReaderOptions json_options{
      .mode = Mode::kTemplate, .format = as_json, .time_rule = TimeRule::kAny};
  EXPECT_EQ(ReadAll(json_options, text, 17), expected);
  EXPECT_EQ(ReadAll({.mode = Mode::kJson}, json, 17), expected);
}

TEST(Noise, NeverCrashes) {
  constexpr std::string_view kNoise = "{}[]\":,\\\nkeyvalu= \xff\x80n5";
  Random random(17);
  RecordTemplate format = *RecordTemplate::Parse("%k{json} %h{json} %v{base64}\\n");
  for (int round = 0; round < 2'000; ++round) {
    std::string input;
    for (uint64_t i = random.Below(60); i > 0; --i) {
      input.push_back(kNoise[random.Below(kNoise.size())]);
    }
    absl::Status error;
    ReadAll({.mode = Mode::kJson}, input, 7, &error);
    ReadAll({.mode = Mode::kTemplate, .format = format}, input, 7, &error);
  }
}

}  // namespace
}  // namespace catamaran::cli
