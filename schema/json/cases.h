// What a writer can send, taken apart into cases without alternatives. The cases together hold
// every value of the writer. They can hold more, which costs precision but not soundness.
#pragma once

#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "schema/json/graph.h"
#include "schema/json/prover.h"

namespace catamaran::schema::json {

// The values that a writer can put in one place.
struct Sent {
  Nodes nodes;  // all hold
  // Lenient: an object has only properties that `nodes` or `conditional` name.
  bool is_lenient = false;
  Nodes conditional;  // they hold for some of the values

  bool operator<(const Sent& other) const {
    return std::tie(nodes, is_lenient, conditional) <
           std::tie(other.nodes, other.is_lenient, other.conditional);
  }
};

// Those with one type, and one choice in each `anyOf`, `oneOf` and `enum`. `nodes` includes all
// that its nodes imply.
struct Case : Sent {
  Types type = kAnyType;
  Range range;
  const Constants::value_type* constant = nullptr;
  std::vector<std::pair<const Node*, const Node*>> choices;  // a `oneOf`, and its only match
};

// The property with a name, or all properties of which this is known.
struct Property {
  const std::string* name = nullptr;        // null: none that a schema lists
  std::vector<const std::string*> matched;  // patterns
  Nodes unmatched;                          // none of their patterns matches
};

class Cases {
 public:
  using Visit = absl::FunctionRef<bool(const Case&)>;

  explicit Cases(Prover* prover) : prover_(*prover) {}

  // Whether `visit` is true for all cases. Stops at the first that it isn't.
  bool All(const Sent& sent, Visit visit);
  // The same for those values of `start` for which `more` hold.
  bool AllWith(Case start, Nodes more, Visit visit);

  // True proves that the node's own demands refuse every value of the case.
  bool Violates(const Case& c, const Node& node);

  // nullopt: the writer doesn't send it.
  std::optional<Sent> PropertyOf(const Case& c, const Property& property);
  Sent ItemOf(const Case& c, size_t index);
  std::optional<bool> Matches(const std::string& pattern, const Property& property);

 private:
  struct Draft {
    Case c;
    Nodes pending;       // they hold, and aren't in `c` yet
    size_t decided = 0;  // so many of its nodes have their choice
  };

  void Absorb(Draft& draft);
  void AddConditional(Case& c, Nodes nodes);
  bool AllOfEachType(Case& c, Visit visit);
  bool VisitUnlessEmpty(Case& c, Visit visit);
  // Adds the schemas of `node` for the property: the sure ones and the possible ones. Returns
  // whether the node names it.
  bool Collect(const Node& node, const Property& property, Nodes* sure, Nodes* possible);

  Prover& prover_;
};

}  // namespace catamaran::schema::json
