// Help texts, and the reference page that is generated from them.
#include "client/cli/command/arguments.h"
#include "client/cli/command/command_tree.h"

namespace catamaran::cli {
namespace {

constexpr size_t kLeftColumns = 36;
constexpr size_t kTextColumns = 64;

// "-b, --brokers HOST:PORT,..."
std::string LabelOf(const CLI::Option* option) {
  std::vector<std::string> names;
  for (const std::string& name : option->get_snames()) names.push_back("-" + name);
  for (const std::string& name : option->get_lnames()) names.push_back("--" + name);
  std::string label = Cat(option->get_snames().empty() ? "    " : "", Join(names, ", "));
  bool takes_value = option->get_items_expected_max() > 0 && !option->get_type_name().empty();
  return takes_value ? Cat(label, " ", option->get_type_name()) : label;
}

// Two columns. The right one wraps at spaces.
void AppendEntry(std::string* out, const std::string& left, const std::string& right) {
  std::string line = Cat("  ", left);
  if (line.size() + 2 > kLeftColumns) {
    out->append(line).push_back('\n');
    line.clear();
  }
  line.resize(kLeftColumns, ' ');
  size_t columns = 0;
  for (const std::string& word : Split(right, ' ')) {
    if (columns > 0 && columns + 1 + word.size() > kTextColumns) {
      out->append(line).push_back('\n');
      line.assign(kLeftColumns, ' ');
      columns = 0;
    }
    if (columns > 0) line.push_back(' ');
    line.append(word);
    columns += word.size() + (columns > 0 ? 1 : 0);
  }
  out->append(line).push_back('\n');
}

std::string AboutOf(const CLI::Option* option) {
  std::string about = option->get_description();
  if (!option->get_positional() && option->get_required()) about += " (required)";
  if (!option->get_envname().empty()) about += Cat(" [", option->get_envname(), "]");
  return about;
}

std::string UsageOf(const CLI::App* app) {
  std::string usage = Cat("Usage: ", PathOf(app));
  if (!CommandsOf(app).empty()) {
    return usage + " COMMAND [flags]";
  }
  for (const CLI::Option* option : app->get_options()) {
    if (!option->get_positional()) continue;
    bool many = option->get_items_expected_max() > 1;
    std::string name = Cat(option->get_name(true), many ? "..." : "");
    usage += option->get_required() ? Cat(" ", name) : Cat(" [", name, "]");
  }
  return usage + " [flags]";
}

// The help flag is listed only with the global flags.
void AppendFlags(std::string* out, const CLI::App* app, const std::string& title) {
  bool global = app->get_parent() == nullptr;
  std::string entries;
  for (const CLI::Option* option : app->get_options()) {
    if (option->get_positional() || (option == app->get_help_ptr() && !global)) continue;
    AppendEntry(&entries, LabelOf(option), AboutOf(option));
  }
  if (!entries.empty()) out->append(Cat("\n", title, ":\n", entries));
}

void AppendReference(std::string* out, const CLI::App* app, const std::string& level) {
  out->append(Cat("\n", level, " ", PathOf(app), "\n\n```text\n", app->help(), "```\n"));
  for (const CLI::App* command : CommandsOf(app)) {
    AppendReference(out, command, app->get_parent() == nullptr ? "##" : "###");
  }
}

constexpr const char* kReferenceHead = R"(# The command line

Generated from the help of `catamaran`; a test compares them. To write it again after a change:
`catamaran __reference > docs/cli.md`. The [tutorial](tutorial.md) shows the commands at work.

Data goes to standard output; hints, progress and errors go to standard error. With `-o json` a list
is an object with an array field, numbers are numbers (64-bit offsets too), and an error is one line
on standard error: `{"error":{"code","reason","message","hint","metadata"}}`.

## Exit codes

| code | meaning |
| --- | --- |
| 0 | done |
| 1 | another failure |
| 2 | usage: the command line, a name, a setting or a record of the input is wrong |
| 3 | not found: topic, partition, broker, quorum member; a program or cluster on this machine |
| 4 | conflict: exists already, changed meanwhile, offset outside the log, member not ready |
| 5 | not authenticated or not allowed |
| 6 | unavailable: no broker can be reached, no leader, overloaded, disk full |
| 7 | not answered in time; the outcome may be unknown |
| 8 | some of several things failed |
| 10 | a health check says no |
| 130 | interrupted (Ctrl-C) |

## Templates

`produce -f` reads and `consume -f` writes records as a template describes them:

| token | field |
| --- | --- |
| `%t` `%p` `%o` | topic, partition, offset |
| `%k` `%v` | key, value: their bytes |
| `%h` | headers: `name=value,name=value`; values with a comma need `%h{json}` |
| `%T` | time in milliseconds since 1970 |
| `%%` | a percent sign |

A token can have a modifier: `{hex}`, `{base64}` or `{json}`, and for `%T` also `{iso}`. `{json}`
writes a key or value as a JSON string or null, or as `{"base64":"..."}` if its bytes aren't UTF-8.
The escapes `\n \t \r \0 \\ \xHH` have their usual meaning. Keys and values are bytes, and
`consume -f '%v'` writes exactly the stored bytes.

When `produce` reads a template, an empty `%k` means that the record has no key. JSON can
distinguish `null` from `""`. `%t` and `%o` are ignored, so a template can read the file that it
wrote. This needs `{json}`, `{hex}` or `{base64}` for three kinds of values: those that contain the
text after their token in the template, those that end in CR, and headers with a comma.

## JSON

`produce --json` reads objects such as `{"partition":0,"timestamp_ms":1700000000000,"key":"k",
"value":"v","headers":[{"key":"h","value":"x"}]}`: one per line, over several lines, or in an array.
For bytes that aren't UTF-8, use base64 in `key_base64` and `value_base64`. `produce --json` accepts
the output of `consume -o json`, and ignores `topic`, `offset` and `leader_epoch`. Everything else
is rejected with its line number: unknown or duplicate fields, keys or values that are neither
strings nor null, a negative partition or time, and headers that aren't an array.

## Files from elsewhere

`produce` stores the same records, whichever program saved the file. It reports on standard error
what it left out:

| in the input | what happens |
| --- | --- |
| lines that end in CR LF | the CR is removed; `--keep-delimiter` keeps every byte |
| a byte order mark | it is removed |
| a blank line that can't be a record | it is skipped |
| a comment (`//`, `#`) between JSON objects, a comma behind one | it is skipped |
| UTF-16, lines that end in CR alone, gzip, zip | nothing is stored; the message says what to do |

## When a record isn't stored

`produce` stops reading its input at the first record that can't be read or that a broker rejects.
Records travel in batches, and a batch is stored as a whole or not at all: one bad record keeps its
neighbors from being stored, and batches behind it might be stored already. Standard error names the
bad record, the lines that weren't stored, and the line after which nothing was read. `-o json` has
them as `first_failed_record`, `last_failed_record`, `stopped_after_record` and
`stopped_after_line`. The exit code is 8 if some records were stored.

## Times

A time is a date such as `2026-11-21T13:00:00Z`, or a number of milliseconds since 1970. Numbers
that aren't plausible are rejected: most of them are seconds or microseconds. `--any-time` accepts
them. A range that ends at a time leaves out all later records, wherever they are in the log.

## A cluster on this machine

`dev start` runs brokers that are one cluster, three unless `-n` says otherwise, and ends them at
Ctrl-C. They end with it, even when it's killed; `--detach` leaves them running until `dev stop`.
The directory remembers ports and data for the next start, until `dev reset`. The first broker
listens on the port where the command line looks for one, if that is free.

Kafka clients connect to the addresses under `KAFKA`. Each broker keeps its port of the last start
if that is free, and otherwise takes the first free one from 9092. With `--base-port 0`, it takes
any free port.

```console
$ catamaran dev start --data ./dev &
$ catamaran dev status --data ./dev --wait 60s
BROKER  STATE  CLIENTS         HTTP            KAFKA           ...  LOG
     1  ready  127.0.0.1:7400  127.0.0.1:7401  127.0.0.1:9...  ...  ...dev/broker-1/log
     2  ready  127.0.0.1:7410  127.0.0.1:7411  127.0.0.1:9...  ...  ...dev/broker-2/log
     3  ready  127.0.0.1:7420  127.0.0.1:7421  127.0.0.1:9...  ...  ...dev/broker-3/log

export CATAMARAN_BROKERS=127.0.0.1:7400,127.0.0.1:7410,127.0.0.1:7420
```

## The doctor

`cluster doctor` checks the cluster for common problems and explains how to fix them. It also works
if some or all brokers are down. After a failure, the exit code is 10. Warnings don't change it.
`--data DIR` also checks whether this machine can run a broker, and `--preflight` checks only that.
The check `health` has the findings of `cluster health` that the other checks don't have, such as a
wrong clock.

```console
$ catamaran -q topic create cars --replication-factor 1
Created topic cars: 1 partition, replication factor 1.
$ catamaran cluster doctor
LEVEL    CHECK            SUBJECT         FOUND
ok       bootstrap        localhost:7400  answers
ok       advertised-name  broker 1        127.0.0.1:7400
ok       advertised-name  broker 2        127.0.0.1:7410
ok       advertised-name  broker 3        127.0.0.1:7420
ok       reachable        broker 1        127.0.0.1:7400 answers in ...
ok       reachable        broker 2        127.0.0.1:7410 answers in ...
ok       reachable        broker 3        127.0.0.1:7420 answers in ...
ok       identity         -               3 brokers of cluster ...
ok       version          -               ...
ok       broker-state     -               3 brokers running
ok       quorum-leader    -               broker ... leads in term ...
ok       quorum-voters    -               3 voters, tolerates 1 failure
ok       partitions       -               1 partition, each with a leader and all replicas in sync
warning  replication      -               1 topic with one replica: cars
ok       kafka-address    broker 1        127.0.0.1:9092 accepts connections
ok       kafka-address    broker 2        127.0.0.1:9093 accepts connections
ok       kafka-address    broker 3        127.0.0.1:9094 accepts connections

warning: replication
  Topics with one replica are unavailable while their broker restarts, and lost if its disk fails.

Healthy: 0 failures, 1 warning, 16 ok.
$ kill -9 $(sed -n 's/.*"pid": //p' dev/cluster.json | sed -n '4s/,//p')
$ catamaran cluster doctor
...
failure  reachable        broker 3        127.0.0.1:7420: Connection refused
...
failure  quorum-voters    -               no contact with voter 3 ...
...
Unhealthy: ... failures, ... ok.
[exit 10]
$ catamaran cluster doctor --preflight --data ./another --port 7500
LEVEL    CHECK       SUBJECT    FOUND
...  open-files  -          limit of ... open files
ok       port        port 7500  free
...  disk-space  ./another  ... of ... free (...)
...  disk-sync   ./another  fdatasync: median ...
...
```
)";

}  // namespace

std::string HelpFormatter::make_help(const CLI::App* app, std::string, CLI::AppFormatMode) const {
  std::string out = Cat(app->get_description(), "\n\n", UsageOf(app), "\n");
  std::vector<const CLI::App*> commands = CommandsOf(app);
  if (!commands.empty()) out += "\nCommands:\n";
  for (const CLI::App* command : commands) {
    AppendEntry(&out, command->get_name(), command->get_description());
  }
  if (commands.empty()) AppendFlags(&out, app, "Flags");
  const CLI::App* root = app;
  while (root->get_parent() != nullptr) root = root->get_parent();
  AppendFlags(&out, root, "Global flags");
  if (!app->get_footer().empty()) out += Cat("\nExamples:\n", app->get_footer(), "\n");
  return out;
}

std::string ReferenceMarkdown() {
  CommandTree tree(kCommands, TimestampMs(0));
  std::string out = kReferenceHead;
  AppendReference(&out, &tree.app, "##");
  return out;
}

}  // namespace catamaran::cli
