#include "client/cli/cluster_file/calls.h"

#include <atomic>

#include "base/mutex.h"
#include "base/thread_executor.h"
#include "catamaran/v1/config_service.pb.h"
#include "catamaran/v1/mirror_service.pb.h"
#include "catamaran/v1/queue_service.pb.h"
#include "catamaran/v1/schema_service.pb.h"
#include "catamaran/v1/security_service.pb.h"
#include "client/cli/failure.h"
#include "client/cli/text.h"

namespace catamaran::cli::cluster_file {
namespace {

void SetMirrorSelection(const MirrorSelection& selection, v1::SourceSelection* out) {
  out->mutable_topics()->Assign(selection.topics.begin(), selection.topics.end());
  out->mutable_groups()->Assign(selection.groups.begin(), selection.groups.end());
  out->mutable_subjects()->Assign(selection.subjects.begin(), selection.subjects.end());
  out->set_acls(selection.acls);
  out->set_no_groups(selection.groups.empty() && !selection.omits_groups);
  out->set_no_subjects(selection.subjects.empty() && !selection.omits_subjects);
}

Mirror MirrorOf(const v1::Mirror& described) {
  const v1::SourceSelection& selected = described.selection();
  Mirror mirror{.selection = {{selected.topics().begin(), selected.topics().end()},
                              {selected.groups().begin(), selected.groups().end()},
                              {selected.subjects().begin(), selected.subjects().end()},
                              selected.acls()},
                .bytes_per_second = described.bytes_per_second(),
                .adopts = described.adopt(),
                .is_paused = described.paused(),
                .is_promoted = described.promoted()};
  if (described.has_from_ms()) mirror.from_ms = described.from_ms();
  for (const v1::MirroredTopic& topic : described.topics()) {
    const v1::MirrorState state = topic.progress().state();
    const bool is_promoted = state == v1::MIRROR_STATE_PROMOTED || state == v1::MIRROR_STATE_FORCED;
    (is_promoted ? mirror.promoted_topics : mirror.copies).insert(topic.topic());
  }
  return mirror;
}

// With the first reason, if the check hasn't passed.
absl::Status StatusOfSourceCheck(const std::string& source, const v1::CheckSourceResponse& check) {
  const auto& brokers = check.brokers();
  if (std::all_of(brokers.begin(), brokers.end(), std::mem_fn(&v1::SourceCheck::passed)))
    return absl::OkStatus();
  std::string why;
  if (!check.missing_rights().empty()) {
    const v1::MissingRight& right = check.missing_rights(0);
    why = Cat("The source denies ", right.operation(), " on ", right.resource(),
              right.name().empty() ? "" : " ", right.name(), ".");
  } else if (!check.problems().empty()) {
    why = check.problems(0).message();
  }
  return MakeFailure(absl::StatusCode::kFailedPrecondition, "IMPOSSIBLE_CHANGE",
                     Cat("The check of its source has failed. ", Printable(why)),
                     Cat("'catamaran mirror check ", source,
                         "' shows all problems, if you give it the same selection."));
}

}  // namespace

absl::StatusOr<Clients> Clients::Open(const client::ClientOptions& options, client::Admin* admin,
                                      Console* console) {
  Clients clients{admin, console};
  CATAMARAN_ASSIGN_OR_RETURN(clients.registry, client::SchemaRegistry::Create(options));
  CATAMARAN_ASSIGN_OR_RETURN(clients.queues, client::QueueAdmin::Create(options));
  return clients;
}

std::vector<std::optional<absl::Status>> RunJobs(Console* console, std::string_view doing,
                                                 size_t count, const Job& job) {
  std::vector<std::optional<absl::Status>> results(count);
  std::atomic<size_t> next = 0;
  std::atomic<bool> stops = Interrupted();
  Mutex mutex;
  CondVar ended;
  size_t working = std::min(count, kCallsAtOnceMax);  // guarded by `mutex`
  std::vector<std::unique_ptr<Executor>> threads(working);
  for (std::unique_ptr<Executor>& thread : threads) {
    thread = MakeThreadExecutor("calls", SystemClock());
    thread->Post([&] {
      for (size_t i = next++; i < count && !stops; i = next++) {
        results[i] = job(i);
        if (!results[i]->ok()) stops = true;
      }
      MutexLock lock(&mutex);
      if (--working == 0) ended.Signal();
    });
  }
  MutexLock lock(&mutex);
  while (working > 0) {
    if (ended.WaitFor(&mutex, kTick)) continue;
    if (Interrupted()) stops = true;
    console->Progress(Cat(doing, ": ", std::min(next.load(), count), " of ", count));
  }
  return results;
}

absl::Status RunAll(Console* console, std::string_view doing, size_t count, const Job& job) {
  absl::Status first;
  for (const std::optional<absl::Status>& result : RunJobs(console, doing, count, job)) {
    if (result.has_value()) first.Update(*result);
  }
  return first;
}

absl::Status ListConfigured(client::Admin* admin, std::set<std::string>* groups,
                            std::set<std::string>* subjects) {
  v1::ListConfiguredRequest request;
  do {
    CATAMARAN_ASSIGN_OR_RETURN(const auto page, admin->Call<v1::ListConfiguredResponse>(request));
    groups->insert(page.groups().begin(), page.groups().end());
    subjects->insert(page.subjects().begin(), page.subjects().end());
    request.set_page_token(page.next_page_token());
  } while (!request.page_token().empty());
  return absl::OkStatus();
}

absl::StatusOr<PasswordHashes> ExportHashes(client::Admin* admin) {
  PasswordHashes hashes;
  v1::ExportPasswordHashesRequest request;
  do {
    CATAMARAN_ASSIGN_OR_RETURN(const auto page,
                               admin->Call<v1::ExportPasswordHashesResponse>(request));
    for (const v1::UserPasswordHashes& user : page.users()) {
      for (const v1::PasswordHash& hash : user.hashes()) {
        hashes[user.name()].push_back({hash.mechanism(), hash.iterations(), hash.salt(),
                                       hash.stored_key(), hash.server_key()});
      }
    }
    request.set_page_token(page.next_page_token());
  } while (!request.page_token().empty());
  return hashes;
}

absl::StatusOr<std::vector<std::string>> ImportHashes(client::Admin* admin,
                                                      const PasswordHashes& hashes,
                                                      bool validate_only) {
  v1::ImportPasswordHashesRequest request;
  request.set_validate_only(validate_only);
  for (const auto& [name, of_user] : hashes) {
    v1::UserPasswordHashes* const user = request.add_users();
    user->set_name(name);
    for (const PasswordHash& hash : of_user) {
      v1::PasswordHash* const out = user->add_hashes();
      out->set_mechanism(hash.mechanism);
      out->set_iterations(hash.iterations);
      out->set_salt(hash.salt);
      out->set_stored_key(hash.stored_key);
      out->set_server_key(hash.server_key);
    }
  }
  CATAMARAN_ASSIGN_OR_RETURN(const auto response,
                             admin->Call<v1::ImportPasswordHashesResponse>(request));
  return std::vector<std::string>(response.changed().begin(), response.changed().end());
}

absl::StatusOr<std::map<std::string, Mirror>> ListMirrors(client::Admin* admin) {
  std::map<std::string, Mirror> mirrors;
  CATAMARAN_ASSIGN_OR_RETURN(
      const auto described, admin->Call<v1::DescribeMirrorsResponse>(v1::DescribeMirrorsRequest()));
  for (const v1::Mirror& each : described.mirrors()) mirrors[each.source()] = MirrorOf(each);
  return mirrors;
}

absl::Status CheckMirrorSource(client::Admin* admin, const std::string& source,
                               const MirrorSelection& selection, bool must_pass) {
  v1::CheckSourceRequest request;
  request.set_source(source);
  SetMirrorSelection(selection, request.mutable_selection());
  CATAMARAN_ASSIGN_OR_RETURN(const auto check, admin->Call<v1::CheckSourceResponse>(request));
  return must_pass ? StatusOfSourceCheck(source, check) : absl::OkStatus();
}

absl::Status CreateMirror(client::Admin* admin, const std::string& source, const Mirror& mirror) {
  v1::CreateMirrorRequest request;
  request.set_source(source);
  SetMirrorSelection(mirror.selection, request.mutable_selection());
  request.set_bytes_per_second(mirror.bytes_per_second);
  if (mirror.from_ms.has_value()) request.set_from_ms(*mirror.from_ms);
  request.set_adopt(mirror.adopts);
  CATAMARAN_ASSIGN_OR_RETURN(const auto response, admin->Call<v1::CreateMirrorResponse>(request));
  if (!response.created()) return StatusOfSourceCheck(source, response.check());
  return mirror.is_paused == true ? UpdateMirror(admin, source, mirror) : absl::OkStatus();
}

absl::Status UpdateMirror(client::Admin* admin, const std::string& source, const Mirror& mirror) {
  v1::UpdateMirrorRequest request;
  request.set_source(source);
  SetMirrorSelection(mirror.selection, request.mutable_selection());
  request.set_bytes_per_second(mirror.bytes_per_second);
  if (mirror.is_paused.has_value()) request.set_paused(*mirror.is_paused);
  request.set_adopt(mirror.adopts);
  return admin->Call<v1::UpdateMirrorResponse>(request).status();
}

absl::Status RemoveMirror(client::Admin* admin, const std::string& source) {
  v1::DeleteMirrorRequest request;
  request.set_source(source);
  return admin->Call<v1::DeleteMirrorResponse>(request).status();
}

absl::StatusOr<int32_t> LastSchemaId(client::Admin* admin, int32_t id) {
  v1::GetSchemaRequest request;
  request.set_id(id);
  CATAMARAN_ASSIGN_OR_RETURN(const auto response, admin->Call<v1::GetSchemaResponse>(request));
  return response.last_id();
}

absl::Status CheckNoWorkers(client::Admin* admin, const std::string& queue) {
  v1::DescribeQueueRequest request;
  request.set_queue(queue);
  CATAMARAN_ASSIGN_OR_RETURN(const auto response, admin->Call<v1::DescribeQueueResponse>(request));
  // Where brokers don't list workers, only their locks show them.
  if (response.members().empty() && response.workers().empty() &&
      response.queue().counts().locked() == 0) {
    return absl::OkStatus();
  }
  return MakeError(Reason::kGroupNotEmpty,
                   "The queue has workers, or locked records. Stop its workers first. One that "
                   "uses Pull counts for another minute.");
}

absl::Status ForgetTopics(client::Admin* admin, const std::string& queue,
                          const std::vector<std::string>& topics) {
  v1::ResetQueueRequest request;
  request.set_queue(queue);
  for (const std::string& topic : topics) {
    v1::QueueStart* const start = request.add_starts();
    start->set_topic(topic);
    start->set_partition(-1);
  }
  return admin->Call<v1::ResetQueueResponse>(request).status();
}

}  // namespace catamaran::cli::cluster_file
