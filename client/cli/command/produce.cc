#include <unistd.h>

#include <cerrno>
#include <cstring>

#include "client/cli/command/conditional_batch.h"
#include "client/cli/command/job_scheduling.h"
#include "client/cli/command/record_encoder.h"
#include "client/cli/command/sending.h"
#include "client/cli/command/template_flag.h"
#include "client/cli/record/deliveries.h"
#include "client/cli/record/record_reader.h"
#include "schema/wire.h"

namespace catamaran::cli {
namespace {

constexpr size_t kReadBytes = 256u << 10;
// The summary for people only counts more partitions than these.
constexpr size_t kListedPartitionsMax = 12;

Value NumberOrNull(int64_t number) { return number > 0 ? Value(number) : Value(); }

std::optional<std::string> ParseSeparator(std::string_view word) {
  std::optional<std::string> bytes = Unescape(word);
  return bytes.has_value() && !bytes->empty() ? bytes : std::nullopt;
}

}  // namespace

class Produce : public SendingCommand {
  void Define(Flags& flags) override {
    flags.Help(
        "Write records from standard input to a topic. Each line is a record, unless -f or --json "
        "says otherwise",
        "  echo 'hello' | catamaran produce cars\n"
        "  printf 'car-1:12\\n' | catamaran produce cars --key-separator :\n"
        "  printf 'car-1\\t00ff\\n' | catamaran produce cars -f '%k\\t%v{hex}\\n'\n"
        "  echo '{\"key\":\"car-1\",\"value_base64\":\"AP8=\"}' | catamaran produce cars --json\n"
        "  echo '{\"plate\":\"B-1\"}' | catamaran produce cars --value-subject cars-value\n"
        "  catamaran produce cars --key photo --value-file car.jpg -H type=image/jpeg\n"
        "  catamaran produce orders --value remind --deliver-at +3d --expire-at +4d\n"
        "  catamaran produce ledger --value paid --partition 0 --expect-offset 42\n"
        "  catamaran produce log --keep-delimiter < /var/log/dpkg.log   # consume log -f %v "
        "prints\n"
        "                                                              # the same bytes back");
    flags.Topic(&topic_);
    Flag format =
        DefineTemplate(flags, &format_, "Format of a record in the input, such as '%k\\t%v\\n'");
    Flag json = flags.Switch(
        "--json", &json_,
        "Read JSON objects, as consume -o json prints them, or an array of them. "
        "A \"value\" that is neither a string nor null is stored as it is written. With a schema, "
        "it is encoded, and \"value_decoded\" is used if it is there. The same applies to keys");
    const Flag separator = flags.Parsed(
        "--key-separator", "TEXT", &reader_.key_separator, ParseSeparator,
        "Separator between the key and the value of a line. Default: lines have no key",
        "separator: use at least one character; \\t, \\n and \\xHH are escapes");
    const Flag delimiter = flags.Parsed(
        "--delimiter", "TEXT", &reader_.delimiter, ParseSeparator, "End of a record. Default: \\n",
        "delimiter: use at least one character; \\n, \\0 and \\xHH are escapes");
    const Flag keep =
        flags.Switch("--keep-delimiter", &reader_.keep_delimiter,
                     "Store every byte of the input, including delimiters and the CR of CR LF");
    const Flag value = flags.Plain("--value", "TEXT", &value_, "Store one record with this value");
    const Flag file =
        flags
            .Plain(
                "--value-file", "FILE", &value_file_,
                "Store one record with the content of this file as its value (-: standard input)")
            .Path();
    const Flag tombstone = flags.Switch("--tombstone", &tombstone_,
                                        "Store one record without a value (a tombstone), which "
                                        "deletes its key from a compacted topic");
    flags.Plain("-k,--key", "TEXT", &key_, "Key of every record");
    flags.Plain("-H,--header", "NAME=VALUE", &header_words_, "A header of every record");
    scheduling_.Define(flags);
    value_encoder_.Define(flags);
    key_encoder_.Define(flags);
    DefinePartition(flags, "Store all records in this partition. Default: chosen by key");
    flags.Number(
        "--expect-offset", &expected_offset_, 0, INT64_MAX,
        "Store all input as one batch, and only if its first record gets this offset. "
        "Otherwise store nothing, with exit code 4. Needs --partition if the topic has several",
        "offset: use a whole number from 0");
    flags.Switch("--receipts", &receipts_,
                 "Print the input number, partition and offset of each record when it is stored");
    time_rule_ = flags.AnyTime();
    DefineSending(flags);
    // Records can come from only one of these sources.
    for (Flag single : {value, file, tombstone}) {
      single.Excludes({format, json, separator, delimiter, keep, value, file, tombstone});
    }
    format.Excludes({json, separator, delimiter, keep});
    json.Excludes({separator, delimiter, keep});
  }

  absl::Status Validate() override {
    for (std::string_view word : header_words_) {
      const size_t equals = word.find('=');
      RecordHeader& header =
          headers_.emplace_back(RecordHeader{word.substr(0, equals), std::nullopt});
      if (equals != word.npos) header.value = word.substr(equals + 1);
      if (!header.key.empty() && IsUtf8(header.key)) continue;
      return WrongUsage(Cat("\"", Printable(word),
                            "\" isn't a valid header: use NAME=VALUE with a name in UTF-8."));
    }
    CATAMARAN_RETURN_IF_ERROR(scheduling_.Validate(headers_));
    if (format_.has_value()) {
      CATAMARAN_RETURN_IF_ERROR(ValidateReadable(*format_));
      reader_.mode = RecordReaderOptions::Mode::kTemplate;
      reader_.format = *format_;
    }
    if (json_) reader_.mode = RecordReaderOptions::Mode::kJson;
    reader_.time_rule = time_rule_();
    reader_.skips_blank_lines = value_encoder_.is_on();
    reader_.encodes_key = key_encoder_.is_on();
    reader_.encodes_value = value_encoder_.is_on();
    CATAMARAN_RETURN_IF_ERROR(key_encoder_.Validate());
    CATAMARAN_RETURN_IF_ERROR(value_encoder_.Validate());
    if (expected_offset_.has_value() && options_.acks == client::Acks::kNone) {
      return WrongUsage(
          "--expect-offset can't be combined with --acks none, which wouldn't report a conflict.");
    }
    if (!receipts_ || options_.acks != client::Acks::kNone) return absl::OkStatus();
    return WrongUsage(
        "--receipts can't be combined with --acks none: receipts need acknowledgments.");
  }

  Outcome Run() override {
    if (value_file_.has_value()) {
      CATAMARAN_ASSIGN_OR_RETURN(value_, ReadWholeFile(*value_file_, kRecordTextBytesMax));
    }
    deliveries_ = std::make_shared<Deliveries>(receipts_);
    CATAMARAN_RETURN_IF_ERROR(expected_offset_.has_value() ? OpenBatch() : OpenProducer());
    CATAMARAN_RETURN_IF_ERROR(scheduling_.Open(global_, described_, headers_, console_));
    CATAMARAN_RETURN_IF_ERROR(key_encoder_.Open(global_, topic_, console_));
    CATAMARAN_RETURN_IF_ERROR(value_encoder_.Open(global_, topic_, console_));
    SetInterruptMode(InterruptMode::kFinish);
    bool single = value_.has_value() || tombstone_;
    if (!single && isatty(STDIN_FILENO) == 1) {
      console_->Note("Type one record per line. Ctrl-D ends the input.");
    }
    absl::Status failure = single ? Send({.value = value_}) : SendInput();
    if (batch_ == nullptr) Drain();
    WarnOfNotes();
    scheduling_.WarnOfInput(console_);
    return batch_ == nullptr ? Conclude(failure) : StoreBatch(failure);
  }

  absl::Status OpenBatch() {
    CATAMARAN_RETURN_IF_ERROR(OpenTopic());
    CATAMARAN_ASSIGN_OR_RETURN(
        batch_, ConditionalBatch::Open(
                    admin_.get(), {described_, partition_, Offset(*expected_offset_)}, options_));
    return absl::OkStatus();
  }

  // Stores nothing unless the whole input was read.
  Outcome StoreBatch(const absl::Status& reading) {
    console_->EndProgress();
    if (!reading.ok() || Interrupted()) {
      console_->Warn("Nothing was stored.");
      CATAMARAN_RETURN_IF_ERROR(reading);
      return ExitCode::kInterrupted;
    }
    CATAMARAN_RETURN_IF_ERROR(WithKeyHint(batch_->Store(global_.timeout, deliveries_.get())));
    ShowReceipts();
    return Conclude(absl::OkStatus());
  }

  absl::Status Send(const InputRecord& record) {
    std::vector<RecordHeader> headers = headers_;
    headers.insert(headers.end(), record.headers.begin(), record.headers.end());
    const int64_t number = accepted_ + 1;
    CATAMARAN_RETURN_IF_ERROR(scheduling_.Apply(record, number, &headers));
    client::ProducerRecord out;
    out.topic = topic_;
    out.partition = record.partition;
    if (partition_.has_value()) out.partition = PartitionIndex(*partition_);
    out.key = record.key;
    if (key_.has_value()) out.key = *key_;
    out.value = record.value;
    out.headers = headers;
    out.timestamp = record.timestamp;
    const int64_t line = record.line;
    CATAMARAN_RETURN_IF_ERROR(key_encoder_.Encode(&out.key, headers, number, line));
    CATAMARAN_RETURN_IF_ERROR(value_encoder_.Encode(&out.value, headers, number, line));
    auto on_delivery = [deliveries = deliveries_, number,
                        line](const absl::StatusOr<client::Delivery>& delivery) {
      deliveries->Add(number, line, delivery);
    };
    absl::Status status =
        batch_ != nullptr ? batch_->Add(out, line) : producer_->Send(out, std::move(on_delivery));
    if (ReasonOf(status) == Reason::kRecordTooLarge) return NameRecord(status, number, line);
    if (!status.ok()) return status;
    accepted_ = number;
    last_accepted_ = {number, line};
    bytes_ += static_cast<int64_t>(out.key.value_or("").size() + out.value.value_or("").size());
    return absl::OkStatus();
  }

  absl::Status SendRecords(RecordReader* reader) {
    InputRecord record;
    while (!Interrupted()) {
      absl::StatusOr<bool> found = reader->Next(&record);
      if (!found.ok()) return found.status();
      if (!*found) return absl::OkStatus();
      CATAMARAN_RETURN_IF_ERROR(Send(record));
    }
    return absl::OkStatus();
  }

  // Whether standard input has, or might get, a record that wasn't sent.
  bool HasMore(RecordReader* reader) {
    char next = 0;
    if (!WaitReadable(STDIN_FILENO, Duration(0)) || read(STDIN_FILENO, &next, 1) != 0) return true;
    reader->Finish();
    InputRecord record;
    const absl::StatusOr<bool> found = reader->Next(&record);
    return !found.ok() || *found;
  }

  // Reads standard input until its end, the first failure, or Ctrl-C.
  absl::Status SendInput() {
    RecordReader reader(reader_);
    std::string buffer(kReadBytes, '\0');
    while (!Interrupted()) {
      ShowReceipts();
      ShowProgress();
      if (!deliveries_->first_failure().ok()) {
        stopped_early_ = HasMore(&reader);
        return absl::OkStatus();  // Conclude() reports it
      }
      if (!WaitReadable(STDIN_FILENO, kTick)) continue;
      ssize_t count = read(STDIN_FILENO, buffer.data(), buffer.size());
      if (count < 0 && (errno == EINTR || errno == EAGAIN)) continue;
      if (count < 0) {
        return MakeFailure(absl::StatusCode::kInternal, "INPUT_FAILED",
                           Cat("Reading standard input failed: ", std::strerror(errno), "."));
      }
      if (count == 0) reader.Finish();
      reader.Feed(std::string_view(buffer.data(), static_cast<size_t>(count)));
      const absl::Status sent = SendRecords(&reader);
      notes_ = reader.notes();
      stopped_early_ = !sent.ok();
      if (count == 0 || !sent.ok()) return sent;
    }
    return absl::OkStatus();
  }

  // Waits for records that are being sent.
  void Drain() {
    while (deliveries_->counts().all() < accepted_) {
      // Its status is the same as the callbacks'.
      absl::Status flushed = producer_->Flush(kTick);
      ShowReceipts();
      ShowProgress();
      bool waiting = flushed.code() == absl::StatusCode::kDeadlineExceeded;
      if (!flushed.ok() && !waiting && deliveries_->first_failure().ok()) break;
    }
    ShowReceipts();
    console_->EndProgress();
  }

  void ShowReceipts() {
    std::string out;
    for (const Receipt& receipt : deliveries_->TakeReceipts()) {
      const client::Delivery& delivery = receipt.delivery;
      std::string partition = std::to_string(delivery.partition.value());
      std::string offset = std::to_string(delivery.offset.value());
      switch (console_->format()) {
        case OutputFormat::kYaml:
          out += "- ";  // a JSON object is valid YAML
          [[fallthrough]];
        case OutputFormat::kJson:
          out += WriteJsonLine(Members({{"record", receipt.record},
                                        {"topic", topic_},
                                        {"partition", delivery.partition.value()},
                                        {"offset", delivery.offset.value()},
                                        {"timestamp_ms", delivery.timestamp.value()}}));
          break;
        case OutputFormat::kName:
          out += Cat(topic_, "/", partition, "/", offset);
          break;
        case OutputFormat::kTable:
        case OutputFormat::kWide:
          out += Cat(receipt.record, " ", partition, " ", offset);
          break;
      }
      out += "\n";
    }
    if (out.empty()) return;
    console_->EndProgress();
    console_->WriteOut(out);
    console_->FlushOut();
  }

  void ShowProgress() {
    // A user who types sees the input, and a counter in between would only disturb.
    if (isatty(STDIN_FILENO) == 1) return;
    console_->Progress(Cat(FormatCount(deliveries_->counts().stored), " of ",
                           FormatCount(accepted_), " records stored"));
  }

  Report Summarize() const {
    DeliveryCounts counts = deliveries_->counts();
    bool acknowledged = options_.acks != client::Acks::kNone;
    Report report;
    Value::Array partitions;
    std::vector<std::string> places;
    for (const auto& [partition, tally] : deliveries_->tallies()) {
      std::string number = std::to_string(partition);
      partitions.push_back(Members({{"partition", partition},
                                    {"records", tally.records},
                                    {"first_offset", tally.first.value()},
                                    {"last_offset", tally.last.value()}}));
      report.names.push_back(Cat(topic_, "/", number));
      std::string first = std::to_string(tally.first.value());
      std::string last = std::to_string(tally.last.value());
      places.push_back(first == last ? Cat("partition ", number, " offset ", first)
                                     : Cat("partition ", number, " offsets ", first, " to ", last));
    }
    report.document =
        Members({{"topic", topic_},
                 {"records", counts.stored},
                 {"bytes", bytes_},
                 {"rejected", counts.rejected},
                 {"unknown", counts.unknown},
                 {"some_lost", counts.some_lost},
                 {"first_failed_record", NumberOrNull(counts.first_failed.record)},
                 {"last_failed_record", NumberOrNull(counts.last_failed.record)},
                 {"stopped_after_record", NumberOrNull(stopped_early_ ? last_accepted_.record : 0)},
                 {"stopped_after_line", NumberOrNull(stopped_early_ ? last_accepted_.line : 0)},
                 {"partitions", std::move(partitions)}});
    if (places.size() > kListedPartitionsMax) {
      places = {Cat(Plural(std::ssize(places), "partition"), "; -o json lists their offsets")};
    }
    std::string count = Plural(counts.stored, "record");
    report.table =
        acknowledged
            ? Cat("Stored ", count, " in ", topic_, places.empty() ? "" : ": ", Join(places, ", "),
                  ".\n",
                  counts.some_lost ? "Some of these records were lost: the topic was deleted and "
                                     "recreated, or the end of a partition was truncated.\n"
                                   : "")
            : Cat("Sent ", count, " to ", topic_,
                  ". With --acks none, the broker doesn't confirm that they were stored.\n");
    if (counts.stored > 0 && !Interrupted()) {
      report.next = Cat("catamaran consume ", topic_, " --offset start:end");
    }
    return report;
  }

  // Reports input that was left out.
  void WarnOfNotes() {
    const bool can_keep = reader_.mode == RecordReaderOptions::Mode::kDelimited;
    for (const std::string& sentence : DescribeNotes(notes_, can_keep)) console_->Warn(sentence);
    const std::string blank_records = DescribeBlankRecords(notes_);
    if (!blank_records.empty()) console_->Note(blank_records);
  }

  static absl::Status WithKeyHint(const absl::Status& status) {
    if (ReasonOf(status) != Reason::kInvalidRecord ||
        status.message().find("has no key,") == absl::string_view::npos) {
      return status;
    }
    return WithHint(status, "Pass --key, or --key-separator if each line begins with its key.");
  }

  Outcome Conclude(const absl::Status& failure) {
    absl::Status first = deliveries_->first_failure();
    first = WithKeyHint(first.ok() ? failure : first);
    DeliveryCounts counts = deliveries_->counts();
    if (receipts_) {
      if (IsForPeople(console_->format())) {
        std::string summary = Summarize().table;
        summary.pop_back();  // Note() adds the line end
        console_->Note(summary);
      }
    } else if (counts.stored > 0 || first.ok()) {
      console_->Show(Summarize());
    }
    const std::string failed = DescribeFailed(counts);
    if (!failed.empty()) {
      const bool one_is_bad = counts.rejected > 1 && NumberIn(first, "record_index") >= 0;
      console_->Warn(
          Cat(failed, one_is_bad
                          ? " If one record of a batch is rejected, the whole batch isn't stored."
                          : ""));
    }
    if (stopped_early_ && last_accepted_.record > 0) console_->Warn(DescribeStop(last_accepted_));
    CATAMARAN_RETURN_IF_ERROR(console_->out_status());
    if (!first.ok() && counts.stored == 0) return first;
    if (!first.ok()) {
      console_->ShowFailure(first);
      return ExitCode::kPartial;
    }
    return Interrupted() ? ExitCode::kInterrupted : ExitCode::kOk;
  }

  RecordReaderOptions reader_;
  std::optional<RecordTemplate> format_;
  bool json_ = false;
  std::function<TimeRule()> time_rule_;
  std::optional<std::string> key_;
  std::vector<std::string> header_words_;
  std::vector<RecordHeader> headers_;  // views of header_words_
  std::optional<std::string> value_;
  std::optional<std::string> value_file_;
  bool tombstone_ = false;
  bool receipts_ = false;
  std::optional<int64_t> expected_offset_;
  std::unique_ptr<ConditionalBatch> batch_;  // with expected_offset_, in place of producer_
  JobScheduling scheduling_;
  RecordEncoder key_encoder_{"key", schema::kKeyHeader};
  RecordEncoder value_encoder_{"value", schema::kValueHeader};

  // Shared with the callbacks, which the producer might call until it is destroyed.
  std::shared_ptr<Deliveries> deliveries_;
  int64_t accepted_ = 0;
  InputPlace last_accepted_;
  bool stopped_early_ = false;  // a failure ended the run before the end of the input
  int64_t bytes_ = 0;           // of keys and values accepted
  InputNotes notes_;
};

template std::unique_ptr<Command> New<Produce>();

}  // namespace catamaran::cli
