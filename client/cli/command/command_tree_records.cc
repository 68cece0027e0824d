// The commands about records and measurements, and the remaining ones.
#include "base/error.h"
#include "client/cli/command/command_tree.h"

namespace catamaran::cli {
namespace {

constexpr int64_t kRecordBytesMax = 16 << 20;
constexpr int64_t kBatchBytesMin = 1 << 10;
constexpr int64_t kBatchBytesMax = 16 << 20;
constexpr int64_t kCountMax = int64_t{1} << 40;
constexpr int64_t kRateMax = 100'000'000;

std::optional<RecordTemplate> ParseTemplate(std::string_view word) {
  absl::StatusOr<RecordTemplate> parsed = RecordTemplate::Parse(word);
  return parsed.ok() ? std::optional<RecordTemplate>(std::move(*parsed)) : std::nullopt;
}

std::optional<std::string> ParseSeparator(std::string_view word) {
  std::optional<std::string> bytes = Unescape(word);
  return bytes.has_value() && !bytes->empty() ? bytes : std::nullopt;
}

absl::StatusOr<std::vector<HeaderOption>> ParseHeaderOptions(
    const std::vector<std::string>& words) {
  std::vector<HeaderOption> headers;
  for (const std::string& word : words) {
    size_t equals = word.find('=');
    HeaderOption header{word.substr(0, equals), std::nullopt};
    if (equals != word.npos) header.value = word.substr(equals + 1);
    if (header.name.empty() || !IsUtf8(header.name)) {
      return MakeError(Reason::kInvalidArgument,
                       Cat("\"", Printable(word),
                           "\" isn't a valid header: use NAME=VALUE with a name in UTF-8."));
    }
    headers.push_back(std::move(header));
  }
  return headers;
}

constexpr const char* kTemplateForm =
    "template: use the tokens %t %p %o %k %v %h %T %%, the modifiers {hex} {base64} {json} {iso} "
    "and the escapes \\n \\t \\r \\0 \\\\ \\xHH";

absl::StatusOr<Command> TakeConsume(Consume consume) {
  consume.topic = consume.topics.front();
  if (consume.group.empty()) {
    if (consume.topics.size() == 1) return Command(std::move(consume));
    return MakeError(
        Reason::kInvalidArgument,
        "Only a consumer group can read several topics at once. Pass --group, or a single topic.");
  }
  const OffsetPoint::Kind from = consume.offsets.from.kind;
  const bool begins = from == OffsetPoint::Kind::kStart || from == OffsetPoint::Kind::kEnd;
  if (!begins || consume.offsets.until.has_value() || !consume.partitions.empty()) {
    return MakeError(Reason::kInvalidArgument,
                     "--group can't be combined with --partition, and takes only --offset start or "
                     "end: the group assigns partitions, and resumes at its committed offsets. To "
                     "change those, use catamaran group reset-offsets.");
  }
  return Command(std::move(consume));
}

// The flags of produce that are validated together.
struct ProduceFlags {
  Produce produce;
  std::optional<RecordTemplate> format;
  bool json = false;
  std::vector<std::string> headers;
  std::function<TimeRule()> time_rule;
};

absl::StatusOr<Command> TakeProduce(const ProduceFlags& flags) {
  Produce produce = flags.produce;
  absl::StatusOr<std::vector<HeaderOption>> headers = ParseHeaderOptions(flags.headers);
  if (!headers.ok()) return headers.status();
  produce.headers = std::move(*headers);
  if (flags.format.has_value()) {
    absl::Status readable = ValidateReadable(*flags.format);
    if (!readable.ok()) return readable;
    produce.reader.mode = RecordReaderOptions::Mode::kTemplate;
    produce.reader.format = *flags.format;
  }
  if (flags.json) produce.reader.mode = RecordReaderOptions::Mode::kJson;
  produce.reader.time_rule = flags.time_rule();
  if (produce.receipts && produce.send.acks == client::Acks::kNone) {
    return MakeError(
        Reason::kInvalidArgument,
        "--receipts can't be combined with --acks none: receipts need acknowledgments.");
  }
  return Command(std::move(produce));
}

}  // namespace

void CommandTree::AddSendOptions(CLI::App* app, SendOptions* send) {
  AddChoice<client::Acks>(app, "--acks", &send->acks,
                          {{"all", client::Acks::kAll},
                           {"leader", client::Acks::kLeader},
                           {"none", client::Acks::kNone}},
                          "Replicas that must have a record before it is acknowledged: all in-sync "
                          "replicas, only the leader, or none. Default: all");
  AddChoice<client::Durability>(
      app, "--durability", &send->durability,
      {{"topic", client::Durability::kTopicDefault},
       {"sync", client::Durability::kSync},
       {"async", client::Durability::kAsync}},
      "When a record counts as stored: after a sync to disk (sync), after a write (async), or as "
      "the topic is configured (topic). Default: topic");
  AddChoice<Codec>(app, "--compression", &send->compression,
                   {{"none", Codec::kNone},
                    {"gzip", Codec::kGzip},
                    {"snappy", Codec::kSnappy},
                    {"lz4", Codec::kLz4},
                    {"zstd", Codec::kZstd}},
                   "Compression of batches. Default: none");
  AddDuration(app, "--linger", &send->linger,
              "How long a batch waits for more records. Default: 5ms");
  auto parse_bytes = [](std::string_view word) -> std::optional<int64_t> {
    std::optional<int64_t> bytes = ParseByteSize(word);
    bool fits = bytes.has_value() && *bytes >= kBatchBytesMin && *bytes <= kBatchBytesMax;
    return fits ? bytes : std::nullopt;
  };
  AddParsed(app, "--batch-bytes", &send->batch_bytes, parse_bytes, "BYTES", "size: use 1k to 16m",
            "Send a batch when it reaches this size. Default: 256k");
}

void CommandTree::AddProduce() {
  auto flags = std::make_shared<ProduceFlags>();
  Produce* produce = &flags->produce;
  CLI::App* app = AddCommand(
      &app_, "produce",
      "Write records from standard input to a topic. Each line is a record, unless -f or --json "
      "says otherwise",
      "  echo 'hello' | catamaran produce cars\n"
      "  printf 'car-1:12\\n' | catamaran produce cars --key-separator :\n"
      "  printf 'car-1\\t00ff\\n' | catamaran produce cars -f '%k\\t%v{hex}\\n'\n"
      "  echo '{\"key\":\"car-1\",\"value_base64\":\"AP8=\"}' | catamaran produce cars --json\n"
      "  catamaran produce cars --key photo --value-file car.jpg -H type=image/jpeg\n"
      "  catamaran produce log --keep-delimiter < /var/log/dpkg.log   # consume log -f %v prints\n"
      "                                                              # the same bytes back",
      [flags]() -> absl::StatusOr<Command> { return TakeProduce(*flags); });
  AddTopic(app, &produce->topic);
  CLI::Option* format =
      AddParsed(app, "-f,--format", &flags->format, ParseTemplate, "TEMPLATE", kTemplateForm,
                "Format of a record in the input, such as '%k\\t%v\\n'");
  CLI::Option* json =
      app->add_flag("--json", flags->json,
                    "Read JSON objects, as consume -o json prints them, or an array of them");
  CLI::Option* separator =
      AddParsed(app, "--key-separator", &produce->reader.key_separator, ParseSeparator, "TEXT",
                "separator: use at least one character; \\t, \\n and \\xHH are escapes",
                "Separator between the key and the value of a line. Default: lines have no key");
  CLI::Option* delimiter =
      AddParsed(app, "--delimiter", &produce->reader.delimiter, ParseSeparator, "TEXT",
                "delimiter: use at least one character; \\n, \\0 and \\xHH are escapes",
                "End of a record. Default: \\n");
  CLI::Option* keep =
      app->add_flag("--keep-delimiter", produce->reader.keep_delimiter,
                    "Store every byte of the input, including delimiters and the CR of CR LF");
  CLI::Option* value =
      app->add_option("--value", produce->value, "Store one record with this value");
  CLI::Option* file = app->add_option(
      "--value-file", produce->value_file,
      "Store one record with the content of this file as its value (-: standard input)");
  CLI::Option* tombstone = app->add_flag("--tombstone", produce->tombstone,
                                         "Store one record without a value (a tombstone), which "
                                         "deletes its key from a compacted topic");
  value->type_name("TEXT");
  file->type_name("FILE");
  MarkPath(file);
  app->add_option("-k,--key", produce->key, "Key of every record")->type_name("TEXT");
  AddRepeated(app, "-H,--header", &flags->headers, "NAME=VALUE", "A header of every record");
  AddParsed(
      app, "-p,--partition", &produce->partition,
      [](std::string_view word) -> std::optional<int32_t> {
        std::optional<int64_t> number = ParseInt64(word);
        if (!number.has_value() || *number < 0 || *number > INT32_MAX) return std::nullopt;
        return static_cast<int32_t>(*number);
      },
      "N", "partition number", "Store all records in this partition. Default: chosen by key");
  app->add_flag("--receipts", produce->receipts,
                "Print the input number, partition and offset of each record when it is stored");
  flags->time_rule = AddAnyTime(app);
  AddSendOptions(app, &produce->send);
  // Records can come from only one of these sources.
  for (CLI::Option* single : {value, file, tombstone}) {
    for (CLI::Option* other : {format, json, separator, delimiter, keep, value, file, tombstone}) {
      if (single != other) single->excludes(other);
    }
  }
  for (CLI::Option* option : {json, separator, delimiter, keep}) format->excludes(option);
  for (CLI::Option* option : {separator, delimiter, keep}) json->excludes(option);
}

void CommandTree::AddConsume() {
  auto consume = std::make_shared<Consume>();
  CLI::App* app = AddCommand(
      &app_, "consume",
      "Print records, then wait for new ones until Ctrl-C. --offset A:B and --num stop earlier",
      "  catamaran consume cars                            # all records, then new ones\n"
      "  catamaran consume cars --offset start:end         # all records\n"
      "  catamaran consume cars --offset -10:end -o wide   # the last ten of each partition\n"
      "  catamaran consume cars --offset @-1h -f '%T{iso} %k %v\\n'\n"
      "  catamaran consume cars --offset 100:200 -o json   # one JSON object a line\n"
      "  catamaran consume cars bikes --group billing      # shares the partitions with other "
      "members",
      [consume]() -> absl::StatusOr<Command> { return TakeConsume(*consume); });
  AddTopics(app, &consume->topics, /*existing=*/true);
  CLI::Option* group = app->add_option(
      "-g,--group", consume->group,
      "Read as a member of this consumer group: resume at its committed offsets, and commit the "
      "offsets of printed records. A new group starts at --offset start or end");
  group->type_name("GROUP");
  groups_.insert(group);
  auto parse_range = [now = now_, rule = AddAnyTime(app)](std::string_view word) {
    return ParseOffsetRange(word, now, rule());
  };
  AddParsed(app, "--offset", &consume->offsets, parse_range, "RANGE", "",
            "Where to start: start, end, an offset, -N (the last N records of each partition) or "
            "@TIME. A range A:B stops before B. Default: start");
  AddParsed(
      app, "-n,--num", &consume->num,
      [](std::string_view word) -> std::optional<int64_t> {
        std::optional<int64_t> count = ParseInt64(word);
        return count.has_value() && *count > 0 ? count : std::nullopt;
      },
      "N", "number of records: use 1 or more", "Stop after this many records");
  AddParsed(app, "-f,--format", &consume->format, ParseTemplate, "TEMPLATE", kTemplateForm,
            "Format of a printed record, such as '%p %o %k{hex} %v\\n'. Default: '%v\\n'");
  app->add_option("-p,--partition", consume->partitions, "Only this partition (repeatable)")
      ->type_name("N")
      ->allow_extra_args(false)
      ->check(IsPartitionNumber);
  AddChoice<client::IsolationLevel>(
      app, "--isolation", &consume->isolation,
      {{"read_committed", client::IsolationLevel::kReadCommitted},
       {"read_uncommitted", client::IsolationLevel::kReadUncommitted}},
      "Whether to print records of open and aborted transactions (read_uncommitted). Default: "
      "read_committed");
}

void CommandTree::AddBench() {
  CLI::App* bench = app_.add_subcommand("bench", "Measure throughput and latency");
  bench->require_subcommand(1);
  bench->footer(
      "  catamaran bench produce speed --records 1000000 --size 100\n"
      "  catamaran bench consume speed");
  auto produce = std::make_shared<BenchProduce>();
  CLI::App* app = AddCommand(
      bench, "produce", "Write generated records as fast as possible, or at a given rate",
      "  catamaran bench produce speed --records 1000000 --size 100\n"
      "  catamaran bench produce speed --rate 5000 --records 50000   # latency at a steady rate",
      [produce]() -> absl::StatusOr<Command> { return Command(*produce); });
  AddTopic(app, &produce->topic);
  AddCount(app, "-n,--records", &produce->records, 1, kCountMax,
           "Number of records. Default: 1000000");
  auto parse_size = [](std::string_view word) -> std::optional<int64_t> {
    std::optional<int64_t> bytes = ParseByteSize(word);
    return bytes.has_value() && *bytes <= kRecordBytesMax ? bytes : std::nullopt;
  };
  AddParsed(app, "-s,--size", &produce->size, parse_size, "BYTES", "size: use 0 to 16m",
            "Size of each value in bytes. Default: 100");
  auto parse_rate = [](std::string_view word) -> std::optional<int64_t> {
    std::optional<int64_t> rate = ParseInt64(word);
    return rate.has_value() && *rate > 0 && *rate <= kRateMax ? rate : std::nullopt;
  };
  AddParsed(app, "--rate", &produce->rate, parse_rate, "N",
            "rate: use a number of records per second, such as 5000",
            "Records per second. Latency is then measured from the time at which a record was due. "
            "Default: as fast as possible");
  app->add_flag("--one-at-a-time", produce->one_at_a_time,
                "Send each record only after the one before it is acknowledged");
  AddCount(app, "--keys", &produce->keys, 0, kCountMax,
           "Number of different keys. Default: 0, which means records without a key");
  AddParsed(
      app, "-p,--partition", &produce->partition,
      [](std::string_view word) -> std::optional<int32_t> {
        std::optional<int64_t> number = ParseInt64(word);
        if (!number.has_value() || *number < 0 || *number > INT32_MAX) return std::nullopt;
        return static_cast<int32_t>(*number);
      },
      "N", "partition number", "Write all records to this partition. Default: all partitions");
  AddSendOptions(app, &produce->send);

  auto consume = std::make_shared<BenchConsume>();
  app = AddCommand(bench, "consume", "Read records from the start as fast as possible",
                   "  catamaran bench consume speed --records 1000000",
                   [consume]() -> absl::StatusOr<Command> { return Command(*consume); });
  AddTopic(app, &consume->topic);
  AddParsed(
      app, "-n,--records", &consume->records,
      [](std::string_view word) -> std::optional<int64_t> {
        std::optional<int64_t> count = ParseInt64(word);
        return count.has_value() && *count > 0 ? count : std::nullopt;
      },
      "N", "number of records: use 1 or more", "Number of records. Default: all that are stored");
}

void CommandTree::AddOthers() {
  auto completion = std::make_shared<Completion>();
  CLI::App* app =
      AddCommand(&app_, "completion",
                 "Print the script that completes commands in a shell. -o has no effect on it",
                 "  source <(catamaran completion bash)\n"
                 "  catamaran completion zsh > ~/.zfunc/_catamaran\n"
                 "  catamaran completion fish > ~/.config/fish/completions/catamaran.fish",
                 [completion]() -> absl::StatusOr<Command> { return Command(*completion); });
  CLI::Option* shell = app->add_option("SHELL", completion->shell, "bash, zsh or fish");
  shell->required()->type_name("");
  shell->check(CLI::IsMember(std::vector<std::string>{"bash", "zsh", "fish"}));
  choices_[shell] = {"bash", "zsh", "fish"};

  AddCommand(&app_, "version", "Print the version of this program", "  catamaran version -o json",
             []() -> absl::StatusOr<Command> { return Command(Version{}); });
}

}  // namespace catamaran::cli
