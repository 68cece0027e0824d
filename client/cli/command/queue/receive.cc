#include <deque>

#include "base/mutex.h"
#include "catamaran/v1/queue_service.pb.h"
#include "client/cli/command/command.h"
#include "client/cli/command/template_flag.h"
#include "client/cli/record/record_decoder.h"
#include "client/cli/record/record_printer.h"
#include "client/cli/record/record_program.h"
#include "client/queue.h"

namespace catamaran::cli {

// With --exec, handlers run on the consumer's threads. They use the console only under mu_.
class QueueReceive : public Command {
  static constexpr int32_t kPrintedAtOnce = 100;
  // If the output's reader exits within this time after it took a record, it hasn't used it.
  static constexpr Duration kDoubt = std::chrono::milliseconds(100);
  static constexpr Duration kOutputPause = std::chrono::milliseconds(5);
  // A lock outlasts --timeout by this, so that the cause of the failure is stored.
  static constexpr Duration kLockMargin = std::chrono::seconds(10);
  // A broker tells its workers within this time why records don't come.
  static constexpr Duration kTroubleKnownAfter = std::chrono::seconds(12);

  // A record that is in the output, and not accepted yet.
  struct Printed {
    client::QueueDelivery delivery;
    int64_t bytes = 0;  // of the output, up to its end
    MonotonicTime accept_at = kNever;
  };

  void Define(Flags& flags) override {
    flags.Help(
        "Print the records of a queue and accept them, or run a command for each. Waits for new "
        "ones until Ctrl-C. --num and --wait stop earlier",
        "  catamaran queue receive mails --num 1\n"
        "  catamaran queue receive mails --wait 5s -o json > mails.json\n"
        "  catamaran queue receive mails --exec ./send-mail --verbose\n"
        "  catamaran queue receive mails --concurrency 8 --timeout 1m --reject-on 65 -- "
        "./send-mail\n"
        "  catamaran queue receive mails --exec sh -c 'cat > \"mail-$CATAMARAN_OFFSET\"'");
    flags.Argument("QUEUE", &options_.queue).Completes(Names::kQueues);
    flags
        .Plain("-t,--topic", "TOPIC", &options_.topics,
               "Receive records of this topic. Default: the queue's topics")
        .Completes(Names::kTopics);
    flags.Number("-n,--num,--max-records", &options_.records_max, 1, INT64_MAX,
                 "Stop after this many records", "number of records: use 1 or more");
    const auto parse = [](std::string_view word) {
      const std::optional<Duration> time = ParseDuration(word);
      return time > Duration(0) && time <= client::kQueueDurationMax ? time : std::nullopt;
    };
    constexpr char kExpected[] = "duration: use one from 1ms to 12h, such as 30s";
    flags.Parsed("--wait", "DURATION", &wait_, parse,
                 "Stop when there was no record for this long, even if jobs are scheduled for "
                 "later. If the queue can't deliver its records, fail after the global --timeout",
                 kExpected);
    const Flag format =
        DefineTemplate(flags, &format_, "Format of a printed record. Default: '%v\\n'");
    Flag raw = flags.Switch("--raw", &raw_, "Don't decode keys and values that name a schema");
    const Flag all = flags.Switch(
        "--decode-all", &decodes_all_,
        "Also decode keys and values whose schema has no subject that fits the topic, as in a "
        "copy of another topic");
    raw.Excludes({all});
    flags.Number("--concurrency", &concurrency_, 1, KillGroupAtExit::kGroupsMax,
                 "How many records are locked at once, and how many commands run. Default: 1 with "
                 "--exec, otherwise 100");
    flags.Parsed("--timeout", "DURATION", &timeout_, parse,
                 "Time limit for one record. Then its command is killed, and the attempt has "
                 "failed. Default: 5m. The global --timeout goes before \"queue\"",
                 kExpected);
    flags.Plain("--client-id", "ID", &client_id_,
                "This worker's name in 'queue describe' and for quotas: at most 64 characters of "
                "printable ASCII. Default: catamaran-cli");
    flags.AllowPartial(&allows_partial_, "records were deleted before the queue had finished them");
    flags.Plain("--reject-on", "CODE", &reject_on_,
                "If the command exits with this code, its record is dead at once");
    flags
        .Exec(&words_,
              "Run this for each record, without a shell, with the value on standard input. Exit "
              "code 0 accepts the record, and any other one releases it. The variables "
              "CATAMARAN_QUEUE, _TOPIC, _PARTITION, _OFFSET, _DELIVERY_COUNT and _KEY describe the "
              "record. All later words belong to the command")
        .Excludes({format, raw, all});
  }

  absl::Status Validate() override {
    if (words_.empty() && !reject_on_.empty()) return WrongUsage("--reject-on needs --exec.");
    for (int32_t code : reject_on_) {
      if (code < 1 || code > 255)
        return WrongUsage(Cat(code, " isn't a valid exit code for --reject-on: use 1 to 255."));
    }
    return absl::OkStatus();
  }

  Outcome Run() override {
    std::optional<RecordProgram> program;
    if (!words_.empty()) {
      CATAMARAN_ASSIGN_OR_RETURN(program, RecordProgram::Find(options_.queue, words_));
    }
    CATAMARAN_RETURN_IF_ERROR(CheckReachable(global_));
    if (!options_.records_max.has_value() && !wait_.has_value()) {
      console_->Note(Cat("Receiving from queue ", Printable(options_.queue),
                         ". Ctrl-C stops. (--num N stops after N records, --wait DURATION when "
                         "there are none.)"));
    }
    options_.max_unsettled = concurrency_.value_or(program.has_value() ? 1 : kPrintedAtOnce);
    options_.processing_timeout = std::min(timeout_ + kLockMargin, client::kQueueDurationMax);
    options_.on_warning = [this](const std::string& text) { Warn(text); };
    SetInterruptMode(InterruptMode::kFinish);
    OnActivity(0);
    client::ClientOptions client_options = MakeClientOptions(global_);
    if (client_id_.has_value()) client_options.client_id = *client_id_;
    CATAMARAN_ASSIGN_OR_RETURN(consumer_, client::QueueConsumer::Create(client_options, options_));
    const absl::Status received = program.has_value() ? RunAll(*program) : PrintAll();
    consumer_->Close(global_.timeout);
    const bool lacks_records = consumer_->deleted_records() > 0 && !allows_partial_;
    consumer_.reset();
    CATAMARAN_RETURN_IF_ERROR(received);
    MutexLock lock(&mu_);
    CATAMARAN_RETURN_IF_ERROR(failure_);
    if (Interrupted()) return ExitCode::kInterrupted;
    return lacks_records ? ExitCode::kPartial : ExitCode::kOk;
  }

  // ---- when to stop ----

  // `change` is that of the number of records in hand.
  void OnActivity(int change) {
    MutexLock lock(&mu_);
    in_hand_ += change;
    active_at_ = troubled_at_ = SystemClock().Now();
    stays_until_.reset();
  }

  // A queue that is being loaded, or can't read its records, must not look like an empty one.
  bool ShouldStop() {
    if (!HasWaitedEnough()) return false;
    {
      MutexLock lock(&mu_);
      if (Interrupted() || !failure_.ok() || wait_ >= kTroubleKnownAfter) return true;
      if (stays_until_.has_value()) return SystemClock().Now() >= *stays_until_;
      stays_until_ = kNever;  // so that only one thread asks
    }
    const bool has_records = MightHaveRecords();
    MutexLock lock(&mu_);
    if (stays_until_.has_value())
      stays_until_ = std::max(DeadlineIn(kTick), troubled_at_ + has_records * kTroubleKnownAfter);
    return false;
  }

  bool MightHaveRecords() const {
    const auto admin = OpenImpatientAdmin(global_, std::chrono::seconds(2));
    if (!admin.ok()) return true;
    v1::DescribeQueueRequest request;
    request.set_queue(options_.queue);
    const auto queue = (*admin)->Call<v1::DescribeQueueResponse>(request);
    if (!queue.ok()) return true;
    return std::any_of(queue->partitions().begin(), queue->partitions().end(),
                       [this](const v1::QueuePartition& each) {
                         return (options_.topics.empty() || IsIn(options_.topics, each.topic())) &&
                                (each.has_error() ||
                                 each.counts().waiting() > each.counts().behind_transactions());
                       });
  }

  bool HasWaitedEnough() {
    const absl::Status trouble = consumer_->trouble();
    const MonotonicTime now = SystemClock().Now();
    MutexLock lock(&mu_);
    if (Interrupted() && in_hand_ > 0 && !words_.empty() && !std::exchange(told_to_wait_, true))
      console_->Note("Waiting for the running commands. Another Ctrl-C or SIGTERM kills them.");
    if (Interrupted() || !failure_.ok()) return true;
    if (!wait_.has_value() || in_hand_ > 0) return false;
    if (trouble.ok()) return now - troubled_at_ >= *wait_;
    // A queue that can't be reached must not look like an empty one.
    troubled_at_ = now;
    stays_until_.reset();
    if (now - active_at_ >= *wait_ + global_.timeout) failure_ = trouble;
    return !failure_.ok();
  }

  void Fail(const absl::Status& failure) {
    MutexLock lock(&mu_);
    failure_.Update(failure);
  }

  void Warn(const std::string& text) {
    MutexLock lock(&mu_);
    console_->Warn(Printable(text));
  }

  // ---- commands ----

  absl::Status RunAll(const RecordProgram& program) {
    const auto handler = [&](const client::QueueDelivery& delivery) {
      OnActivity(+1);
      const absl::Status result = RunOne(program, delivery);
      OnActivity(-1);
      return result;
    };
    return consumer_->Work(handler, [this] { return ShouldStop(); });
  }

  absl::Status RunOne(const RecordProgram& program, const client::QueueDelivery& delivery) {
    bool has_warned = false;
    const absl::StatusOr<RecordProgram::End> end = program.Run(delivery, timeout_, [&] {
      if (!delivery.IsLockLost() || std::exchange(has_warned, true)) return;
      Warn(Cat("The lock of offset ", delivery.offset.value(), " of ", delivery.topic, "-",
               delivery.partition.value(),
               " is lost, so another worker can get the record. Its command keeps running until it "
               "ends or --timeout passes."));
    });
    if (!end.ok()) {
      Fail(WithHint(end.status(),
                    "The command can't be started, and its record keeps its attempts. A script "
                    "needs a first line with an interpreter that exists, such as #!/bin/sh."));
      consumer_->Stop();
      delivery.Return();
      return end.status();
    }
    if (end->exit_code == 0) return absl::OkStatus();
    const bool rejects = IsIn(reject_on_, end->exit_code.value_or(0));
    MutexLock lock(&mu_);
    console_->Note(Cat(rejects ? "Rejecting" : "Releasing", " offset ", delivery.offset.value(),
                       " of ", delivery.topic, "-", delivery.partition.value(), " (attempt ",
                       delivery.delivery_count, "). ", end->text));
    return rejects ? client::Rejection(end->text) : absl::UnknownError(end->text);
  }

  // ---- printing ----

  absl::Status PrintAll() {
    CATAMARAN_ASSIGN_OR_RETURN(const auto registry, OpenRegistryForDecoding(global_));
    RecordDecoder::Fetch fetch;
    if (!raw_) fetch = [&registry](const auto& query) { return registry->GetSchema(query); };
    const auto note = [this](std::string_view text) {
      MutexLock lock(&mu_);
      console_->Note(text);
    };
    RecordDecoder decoder(fetch, note, &SystemClock(), decodes_all_);
    console_->WriteOut(RecordHeadings(format_, console_->format()));
    for (int64_t count = 0;
         count != options_.records_max && !console_->out_broken() && !ShouldStop();) {
      const auto next = consumer_->Receive(printed_.empty() ? kTick : kOutputPause);
      if (!next.ok()) Fail(next.status());
      if (next.ok() && next->has_value()) {
        Print(**next, decoder.Decode(**next));
        ++count;
      }
      AcceptRead();
      CheckAccepted(/*waits=*/false);
    }
    FinishOutput();
    return absl::OkStatus();
  }

  void Print(const client::QueueDelivery& delivery, const RecordView& view) {
    OnActivity(+1);
    std::string out;
    PrintRecord(&out, format_, console_->format(), view);
    console_->WriteOut(out);
    const bool is_whole = console_->FlushOut();
    printed_.push_back({delivery, is_whole ? console_->output().written() : INT64_MAX});
  }

  void AcceptRead() {
    const StandardOutput& output = console_->output();
    const MonotonicTime now = SystemClock().Now();
    if (output.has_reader() && console_->out_broken()) return;
    const int64_t taken = output.taken();
    for (Printed& each : printed_) {
      if (each.bytes > taken) break;
      each.accept_at = std::min(each.accept_at, output.has_reader() ? now + kDoubt : now);
    }
    for (; !printed_.empty() && printed_.front().accept_at <= now; printed_.pop_front()) {
      accepting_.push_back(printed_.front().delivery.Accept());
      OnActivity(-1);
    }
  }

  void CheckAccepted(bool waits) {
    for (; !accepting_.empty(); accepting_.pop_front()) {
      std::future<absl::Status>& first = accepting_.front();
      if (!waits && first.wait_for(Duration(0)) != std::future_status::ready) return;
      const absl::Status stored = first.get();
      if (stored.ok()) continue;
      Warn(Cat("A record was printed, but its acceptance wasn't confirmed: ", stored.message()));
      if (ReasonOf(stored) != Reason::kLockLost) Fail(stored);
    }
  }

  // Waits for the output's reader, and returns the records that it hasn't used.
  void FinishOutput() {
    consumer_->Stop();
    MonotonicTime deadline = DeadlineIn(timeout_);
    while (!printed_.empty() && !console_->out_broken() && SystemClock().Now() < deadline) {
      if (Interrupted()) deadline = std::min(deadline, DeadlineIn(kStalledReaderWait));
      console_->output().WaitForEnd(kOutputPause);
      AcceptRead();
    }
    for (const Printed& each : printed_) each.delivery.Return();
    if (!printed_.empty()) {
      Warn(Cat("Returned ", Plural(std::ssize(printed_), "record"),
               " to the queue, since the output might not have been read."));
    }
    CheckAccepted(/*waits=*/true);
  }

  client::QueueConsumerOptions options_;
  std::optional<std::string> client_id_;
  std::optional<Duration> wait_;
  std::optional<RecordTemplate> format_;
  bool allows_partial_ = false;
  bool raw_ = false;
  bool decodes_all_ = false;
  std::optional<int32_t> concurrency_;
  Duration timeout_ = std::chrono::minutes(5);
  std::vector<int32_t> reject_on_;
  std::vector<std::string> words_;

  std::deque<Printed> printed_;
  std::deque<std::future<absl::Status>> accepting_;

  Mutex mu_;
  int in_hand_ ABSL_GUARDED_BY(mu_) = 0;
  MonotonicTime active_at_ ABSL_GUARDED_BY(mu_);
  MonotonicTime troubled_at_ ABSL_GUARDED_BY(mu_);                 // or active
  std::optional<MonotonicTime> stays_until_ ABSL_GUARDED_BY(mu_);  // once --wait has passed
  bool told_to_wait_ ABSL_GUARDED_BY(mu_) = false;
  absl::Status failure_ ABSL_GUARDED_BY(mu_);

  std::unique_ptr<client::QueueConsumer> consumer_;
};

template std::unique_ptr<Command> New<QueueReceive>();

}  // namespace catamaran::cli
