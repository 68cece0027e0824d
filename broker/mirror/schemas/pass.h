// One pass over a mirror's subjects, on the executor of the mirrors.
#pragma once

#include "broker/mirror/schemas/plan.h"

namespace catamaran::broker::mirror {

// What a pass leaves for the next one.
struct PassMemory {
  std::optional<Source> source;  // absent: the next pass reads the source's file again
  SettledSubjects settled;
  bool has_conflict = false;  // as in SchemaOutcome
};

// Reads the source's registry once, compares it with this one, and submits what is missing. A
// SchemaCopier owns it, or else the check of a source. It runs on the executor of the mirrors, and
// parses schemas on the pool. It calls `done` once, unless it's destroyed first.
//
// clang-format off
//   state       event                              next
//   (new)       kRelease                           planning
//   (new)       any other purpose                  reading
//   reading     the registry is read               planning
//   planning    planned, for kCheck or kCompare    done
//   planning    planned, for another purpose       preparing, or done without steps
//   preparing   the next steps are parsed          submitting
//   submitting  all of these are answered          preparing, or done if no step can succeed
//   any         a failure, or the mirror changes   done, with a problem
// clang-format on
class SchemaPass {
 public:
  enum class Purpose : uint8_t {
    kCheck,    // finds the conflicts, before a mirror exists
    kCompare,  // also names each version that is missing here
    kFollow,   // copies at a limited pace, and skips the settled subjects
    kCatchUp,  // copies all at once, for a clean promotion
    kRelease,  // makes the copied subjects writable, without the source
  };

  // `done` must be from Lifeline::Bind. The destructor ends the pass.
  SchemaPass(const ServiceContext* context, Purpose purpose, metadata::Mirror mirror,
             NameChoice choice, PassMemory memory, const Lifeline& life, SchemaCopier::Done done);

  PassMemory TakeMemory() { return std::move(memory_); }

 private:
  void CheckInvariants() const;
  void Read();
  void OnRead(const absl::StatusOr<std::shared_ptr<const SourceRegistry>>& content);
  void OnPlanned(SchemaPlan plan);
  void FindUnlisted();
  void PrepareSteps();
  void SubmitSteps(std::vector<SchemaStep> steps);
  void OnStep(SchemaStep step, absl::Status status);
  void Finish();
  void Abandon(absl::string_view why);
  template <class Work, class Result>
  void OnPool(Work work, void (SchemaPass::*then)(Result));

  const ServiceContext& context_;
  const Purpose purpose_;
  const metadata::Mirror mirror_;
  const NameChoice choice_;
  PassMemory memory_;
  Lifeline life_;
  const SchemaCopier::Done done_;
  std::optional<RegistryReader> reader_;
  std::shared_ptr<const SourceRegistry> content_ = std::make_shared<SourceRegistry>();
  SchemaPlan plan_;
  size_t awaited_ = 0;  // submitted steps. Invariant: 0 for a pass that only reads
  // A step can need a later one, so refused steps are tried again as long as any step succeeds.
  std::deque<SchemaStep> refused_;
  bool has_progress_ = false;  // a step has succeeded since `refused_` was last tried
};

}  // namespace catamaran::broker::mirror
