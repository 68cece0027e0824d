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

// On the executor of the mirrors. Each `done` must be from Lifeline::Bind, and comes at once for a
// mirror without subjects. The destructor ends all.
class SchemaCopier {
 public:
  using Done = std::function<void(SchemaOutcome)>;

  // It follows by itself, unless the mirror is paused or promoted. `mirror` can change.
  SchemaCopier(const ServiceContext* context, const metadata::Mirror* mirror, const Lifeline& life);
  ~SchemaCopier();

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
