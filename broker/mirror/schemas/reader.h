// Reads subjects from a source's registry.
#pragma once

#include <deque>

#include "base/lifeline.h"
#include "broker/mirror/selection.h"
#include "broker/mirror/source/source.h"
#include "metadata/image/schemas.h"

namespace catamaran::broker::mirror {

using RegistryItems = std::set<std::string>;
// Subjects that are copied, with their versions. A reader skips one that still lists just those.
using SettledSubjects = std::map<std::string, RegistryItems>;

struct SourceSubject {
  RegistryItems listed;  // the numbers of all its versions
  RegistryItems live;    // those that aren't deleted
  std::map<int32_t, metadata::StoredSchema> versions;
  metadata::SchemaSettings settings;  // in effect
  std::string problem;                // not empty: why it couldn't be read completely
};

struct SourceRegistry {
  std::map<std::string, SourceSubject> subjects;  // without the settled ones
  int32_t id_max = 0;                             // the highest id in `subjects`
  int32_t last_id = 0;                            // the registry's highest id; 0: it doesn't say
};

// One reading of a registry, by Confluent's REST API. It keeps a queue of requests, sends a few at
// a time, and each answer can add more. A subject that can't be read gets a problem, and the others
// continue. A failure of the registry itself ends the reading. A SchemaPass owns it, and it runs on
// that executor. It calls `done` once, unless it's destroyed first.
class RegistryReader {
 public:
  using Done = std::function<void(absl::StatusOr<std::shared_ptr<const SourceRegistry>>)>;

  // It reads `choice`, `settled`, and what they refer to. `done` must be from Lifeline::Bind.
  RegistryReader(Source source, NameChoice choice, SettledSubjects settled, bool is_paced,
                 const Lifeline& life, Done done);

 private:
  using Listed = std::function<void(RegistryItems)>;
  struct Request {
    std::string subject;  // empty: its failure ends the reading
    std::string path;
    char bracket;                                // with which the answer must begin
    std::function<void(std::string_view)> take;  // empty text: not found
    bool is_optional = false;                    // each failure is "not found"
    int tries = 3;
  };

  void ReadSubjects(const RegistryItems& all);
  void ReadSubject(const std::string& name);
  void ReadVersions(const std::string& name, const RegistryItems& listed);
  void TakeVersion(const std::string& name, int32_t version, std::string_view body);
  void List(const std::string& subject, const std::string& path, Listed then,
            RegistryItems items = {});
  void SendMore();
  void Send(const Request& request);
  void OnReply(Request request, const absl::StatusOr<catamaran::HttpReply>& reply);
  void Fail(const std::string& subject, std::string_view what);

  const Source source_;
  const NameChoice choice_;
  const SettledSubjects settled_;
  const Duration pause_;
  Lifeline life_;
  const Done done_;
  std::deque<Request> waiting_;
  size_t running_ = 0;  // requests that are sent, or in the pause after their answer
  size_t sent_ = 0;
  size_t bytes_ = 0;
  std::set<std::string> begun_;  // subjects
  metadata::SchemaSettings defaults_;
  SourceRegistry content_;
  absl::Status failure_;
};

}  // namespace catamaran::broker::mirror
