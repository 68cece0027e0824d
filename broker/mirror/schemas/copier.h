// Copies the selected subjects of a source's schema registry, with their ids and versions.
#pragma once

#include "base/lifeline.h"
#include "broker/mirror/selection.h"
#include "broker/service/service_context.h"

namespace catamaran::broker::mirror {

struct SchemaOutcome {
  std::vector<std::string> problems;  // sentences. Empty: this registry has all of the selection
  std::vector<std::string> notes;     // differences that harm no reader
  bool has_conflict = false;  // an id of the source means, or might mean, another schema here
};

// Decides when a SchemaPass runs for one mirror, and keeps what one pass leaves for the next. The
// controller owns one for each mirror, for as long as this broker is the controller. It runs on the
// executor of the mirrors. Its destructor ends all passes, and answers no caller.
//
// At most one pass writes. Comparisons run beside it, and change nothing here.
//
// clang-format off
//   state    event                                        next
//   idle     5 s after the last pass, unless paused       writing: follows, or releases if promoted
//   any      CatchUp, Release                             writing: a new pass replaces the last one
//   writing  the pass ends                                idle: all callers get its outcome
//   any      the mirror selects other subjects            idle: all callers get a problem
// clang-format on
//
// After a release has succeeded, no pass begins by itself. Each `done` must be from Lifeline::Bind,
// and comes at once for a mirror without subjects.
class SchemaCopier {
 public:
  using Done = std::function<void(SchemaOutcome)>;

  // `mirror` must outlive it. The owner can change that value, and the copier notices it.
  SchemaCopier(const ServiceContext* context, const metadata::Mirror* mirror, const Lifeline& life);
  ~SchemaCopier();

  // Of the last pass that wrote. After a change of the subjects, it has a conflict until a pass
  // has read them.
  const SchemaOutcome& last() const;
  // Copies all that the source has now.
  void CatchUp(Done done);
  // Reads all again, and changes nothing. What is missing here is a problem.
  void Compare(Done done);
  // Makes the subjects of a promoted mirror writable. It needs no source.
  void Release(Done done);

 private:
  class Impl;
  const std::unique_ptr<Impl> impl_;
};

// The commands that make the subjects writable which only `before` selects.
std::vector<metadata::Command> PlanRelease(const metadata::Mirror& before,
                                           const metadata::Mirror& after,
                                           const metadata::MetadataImage& image);

}  // namespace catamaran::broker::mirror
