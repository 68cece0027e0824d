// Three passes without recursion. The first finds each pair of a reader's and a writer's type that
// can meet, once. The second spreads failures to the pairs that depend on them, so a cycle is
// compatible unless something in it isn't. The third follows the failures down from the root.
#include "schema/avro/resolution.h"

#include <algorithm>
#include <deque>

namespace catamaran::schema::avro {
namespace {

// A step is a field, an alias, a symbol or a branch that is looked at. A new pair costs more, since
// it takes memory. Only aliases and equal names can make the work more than linear.
constexpr size_t kResolutionStepsMax = 2'000'000;
constexpr size_t kStepsPerPair = 8;

enum class Rule : uint8_t {
  kType,
  kLogicalType,
  kName,
  kSize,
  kSymbols,
  kBranch,
  kDefault,
  kAmbiguousField
};

struct Flaw {
  Rule rule;
  const Field* field = nullptr;  // the reader's
};

struct Pair {
  struct Part {
    Pair* pair;
    const Field* field;  // the reader's, if the pair is of records
  };

  const Type& reader;
  const Type& writer;
  std::vector<Flaw> flaws;
  std::vector<Part> parts;
  std::vector<Pair*> wholes;  // the pairs that this one is a part of
  bool is_choice = false;     // one compatible part is enough
  size_t failed_parts = 0;
  bool has_failed = false;
  bool is_explained = false;
};

bool IsPromotable(Kind writer, Kind reader) {
  const auto is_text = [](Kind kind) { return kind == Kind::kBytes || kind == Kind::kString; };
  return (is_text(writer) && is_text(reader)) ||
         (Kind::kInt <= writer && writer < reader && reader <= Kind::kDouble);
}

bool KindsMatch(const Type& reader, const Type& writer) {
  return reader.kind == writer.kind || IsPromotable(writer.kind, reader.kind);
}

// Those of the specification, apart from `decimal`. Readers ignore any other.
bool HasKnownLogicalType(const Type& type) {
  constexpr std::string_view kKnown[] = {"big-decimal",
                                         "uuid",
                                         "date",
                                         "time-millis",
                                         "time-micros",
                                         "timestamp-millis",
                                         "timestamp-micros",
                                         "timestamp-nanos",
                                         "local-timestamp-millis",
                                         "local-timestamp-micros",
                                         "local-timestamp-nanos",
                                         "duration"};
  return std::find(std::begin(kKnown), std::end(kKnown), type.logical_type) != std::end(kKnown);
}

// Whether the reader gets the value that the writer meant. Readers convert nothing, so 12.34 would
// become 1.234. A plain number or string can get or lose a logical type, which only names it.
bool MeaningsMatch(const Type& reader, const Type& writer) {
  if (reader.IsDecimal() || writer.IsDecimal()) {
    return writer.IsDecimal() && reader.scale == writer.scale &&
           reader.precision >= writer.precision;
  }
  return reader.logical_type == writer.logical_type || !HasKnownLogicalType(reader) ||
         !HasKnownLogicalType(writer);
}

bool NamesMatch(const Type& reader, const Type& writer) {
  const std::string_view simple = SimpleNameOf(writer.name);
  const auto is_writer = [&](std::string_view alias) {
    const bool has_space = alias.find('.') != std::string_view::npos;
    return SimpleNameOf(alias) == simple &&
           NamespaceOf(has_space ? alias : reader.name) == NamespaceOf(writer.name);
  };
  return SimpleNameOf(reader.name) == simple ||
         std::any_of(reader.aliases.begin(), reader.aliases.end(), is_writer);
}

// The first few, as a list. Empty: the reader has all of the writer's.
std::string MissingSymbols(const Type& reader, const Type& writer) {
  std::string list;
  for (const std::string& symbol : writer.symbols) {
    if (list.size() > 200) break;
    if (!reader.Find(symbol)) list += Cat(list.empty() ? "" : ", ", symbol);
  }
  return Abridged(list, 200);
}

class PairGraph {
 public:
  // Returns the root, with `has_failed` decided everywhere. nullptr: that takes too many steps.
  Pair* Resolve(const Type& reader, const Type& writer) {
    Pair* root = PairOf(reader, writer);
    for (size_t i = 0; i < pairs_.size(); ++i) {
      Expand(&pairs_[i]);
      if (steps_ > kResolutionStepsMax) return nullptr;
    }
    SpreadFailures();
    return root;
  }

 private:
  using BranchesByName = absl::flat_hash_map<absl::string_view, std::vector<const Type*>>;

  void Expand(Pair* pair) {
    const Type& reader = pair->reader;
    const Type& writer = pair->writer;
    if (writer.kind == Kind::kUnion) {
      for (const Type* branch : writer.branches) AddPart(pair, reader, *branch);
    } else if (reader.kind == Kind::kUnion) {
      ExpandChoice(pair);
    } else if (!KindsMatch(reader, writer)) {
      pair->flaws.push_back({Rule::kType});
    } else if (!MeaningsMatch(reader, writer)) {
      pair->flaws.push_back({Rule::kLogicalType});
    } else if (reader.items != nullptr) {
      AddPart(pair, *reader.items, *writer.items);
    } else if (IsNamed(reader.kind)) {
      steps_ += reader.aliases.size() + writer.symbols.size();
      if (!NamesMatch(reader, writer)) pair->flaws.push_back({Rule::kName});
      if (reader.size != writer.size) pair->flaws.push_back({Rule::kSize});
      if (reader.default_value.empty() && !MissingSymbols(reader, writer).empty()) {
        pair->flaws.push_back({Rule::kSymbols});
      }
      for (const Field& field : reader.fields) ExpandField(pair, field);
    }
  }

  void ExpandField(Pair* pair, const Field& field) {
    steps_ += 1 + field.aliases.size();
    std::optional<size_t> position = pair->writer.Find(field.name);
    for (const std::string& alias : field.aliases) {
      const std::optional<size_t> other = pair->writer.Find(alias);
      if (!other || other == position) continue;
      if (position) return pair->flaws.push_back({Rule::kAmbiguousField, &field});
      position = other;
    }
    if (position) {
      AddPart(pair, *field.type, *pair->writer.fields[*position].type, &field);
    } else if (!field.has_usable_default) {
      pair->flaws.push_back({Rule::kDefault, &field});
    }
  }

  void ExpandChoice(Pair* pair) {
    const Type& writer = pair->writer;
    pair->is_choice = true;
    // A reader takes the branch of the same primitive type, also if its logical type is another.
    if (const auto same = pair->reader.Find(writer.name); same && IsPrimitive(writer.kind)) {
      const Type& branch = *pair->reader.branches[*same];
      if (branch.kind == writer.kind) return AddPart(pair, branch, writer);
    }
    for (const Type* branch : IndexOf(pair->reader)[IndexKey(writer, writer.name)]) {
      steps_ += 1 + branch->aliases.size();
      if (KindsMatch(*branch, writer) && (!IsNamed(writer.kind) || NamesMatch(*branch, writer))) {
        AddPart(pair, *branch, writer);
      }
    }
    if (pair->parts.empty()) pair->flaws.push_back({Rule::kBranch});
  }

  static absl::string_view IndexKey(const Type& type, std::string_view name) {
    return ToAbsl(IsNamed(type.kind) ? SimpleNameOf(name) : "");
  }

  // Without it, two unions of a thousand records would take a million steps.
  BranchesByName& IndexOf(const Type& reader) {
    const auto [entry, is_new] = indexes_.try_emplace(&reader);
    BranchesByName& index = entry->second;
    if (!is_new) return index;
    for (const Type* branch : reader.branches) {
      steps_ += 1 + branch->aliases.size();
      const auto add = [&](std::string_view name) {
        std::vector<const Type*>& branches = index[IndexKey(*branch, name)];
        if (branches.empty() || branches.back() != branch) branches.push_back(branch);
      };
      add(branch->name);
      for (const std::string& alias : branch->aliases) add(alias);
    }
    return index;
  }

  void AddPart(Pair* whole, const Type& reader, const Type& writer, const Field* field = nullptr) {
    ++steps_;
    Pair* part = PairOf(reader, writer);
    whole->parts.push_back({part, field});
    part->wholes.push_back(whole);
  }

  Pair* PairOf(const Type& reader, const Type& writer) {
    Pair*& pair = known_[std::pair(&reader, &writer)];
    if (pair == nullptr) {
      steps_ += kStepsPerPair;
      pair = &pairs_.emplace_back(Pair{reader, writer});
    }
    return pair;
  }

  void SpreadFailures() {
    std::vector<Pair*> failed;
    for (Pair& pair : pairs_) {
      pair.has_failed = !pair.flaws.empty();
      if (pair.has_failed) failed.push_back(&pair);
    }
    for (size_t i = 0; i < failed.size(); ++i) {
      for (Pair* whole : failed[i]->wholes) {
        const bool has_other = ++whole->failed_parts < whole->parts.size() && whole->is_choice;
        if (!has_other && !std::exchange(whole->has_failed, true)) failed.push_back(whole);
      }
    }
  }

  std::deque<Pair> pairs_;
  absl::flat_hash_map<std::pair<const Type*, const Type*>, Pair*> known_;
  absl::flat_hash_map<const Type*, BranchesByName> indexes_;
  size_t steps_ = 0;
};

std::string TypeLabel(const Type& type) {
  return IsNamed(type.kind) ? Cat(KindName(type.kind), " ", Abridged(type.name)) : type.name;
}

std::string MeaningLabel(const Type& type) {
  if (type.IsDecimal()) return Cat("decimal(", type.precision, ", ", type.scale, ")");
  return HasKnownLogicalType(type) ? type.logical_type : TypeLabel(type);
}

std::string PathTo(const std::string& outer, const Field* field) {
  return field == nullptr ? outer : Abridged(Cat(outer, ".", field->name), kPathBytesMax);
}

// The advice is always a change of the newer schema, since the older one is registered.
Incompatibility Describe(const Pair& pair, const Flaw& flaw, const std::string& outer,
                         bool is_reader_newer) {
  const std::string path = PathTo(outer, flaw.field);
  const std::string reads = TypeLabel(pair.reader);
  const std::string writes = TypeLabel(pair.writer);
  const std::string reader = is_reader_newer ? "new schema" : "old schema";
  const std::string writer = is_reader_newer ? "old schema" : "new schema";
  const Type& older = is_reader_newer ? pair.writer : pair.reader;
  const auto either = [&](std::string for_reader, std::string for_writer) {
    return is_reader_newer ? for_reader : for_writer;
  };
  switch (flaw.rule) {
    case Rule::kType:
      return {path, "TYPE_MISMATCH",
              Cat("The ", writer, " can write ", writes, ", which the ", reader, " can't read as ",
                  reads, "."),
              either(Cat("Keep ", writes, ", alone or as a branch of a union."),
                     Cat("Keep ", reads, ", and add a new field for the other type."))};
    case Rule::kLogicalType:
      return {path, "LOGICAL_TYPE_MISMATCH",
              Cat("The ", writer, " writes ", MeaningLabel(pair.writer), ", but the ", reader,
                  " reads ", MeaningLabel(pair.reader), ", so its readers can get other values."),
              Cat("Keep ", MeaningLabel(older), ", and add a new field for the other type.")};
    case Rule::kName:
      return {path, "NAME_MISMATCH",
              Cat("The ", writer, " writes ", writes, ", but the ", reader, " reads ", reads, "."),
              Cat("Keep the name ", Abridged(older.name), either(", or add it as an alias.", "."))};
    case Rule::kSize:
      return {path, "FIXED_SIZE_MISMATCH",
              Cat("The ", writer, " writes ", pair.writer.size, " bytes, but the ", reader,
                  " reads ", pair.reader.size, "."),
              Cat("Keep the size ", older.size, ", and add a new field for the other size.")};
    case Rule::kSymbols:
      return {path, "MISSING_ENUM_SYMBOLS",
              Cat("The ", writer, " can write symbols that the ", reader, " lacks in ", reads, ": ",
                  MissingSymbols(pair.reader, pair.writer), "."),
              either("Keep these symbols, or give the enum a default.",
                     "Leave these symbols out until the readers' enum has a default.")};
    case Rule::kBranch:
      return {path, "MISSING_UNION_BRANCH",
              Cat("The ", writer, " can write ", writes, ", but the union in the ", reader,
                  " has no branch for it."),
              either(Cat("Add ", writes, " to the union."),
                     Cat("Leave ", writes, " out here, and add a new field for it."))};
    case Rule::kDefault:
      return {path, "READER_FIELD_MISSING_DEFAULT_VALUE",
              Cat("The ", writer, " doesn't write the field ", Abridged(flaw.field->name),
                  ", and the ", reader,
                  flaw.field->default_value.empty() ? " has no default for it."
                                                    : " has no valid default for it."),
              either("Give the field a default. If it was renamed, add its old name as an alias.",
                     "Keep the field. Only a field that has a default can be removed.")};
    case Rule::kAmbiguousField:
      break;
  }
  return {path, "AMBIGUOUS_FIELD_ALIAS",
          Cat("The name and the aliases of the field ", Abridged(flaw.field->name), " in the ",
              reader, " match several fields of the ", writer, "."),
          either("Remove aliases until one field matches.", "Keep only one of these fields.")};
}

}  // namespace

std::vector<Incompatibility> FindIncompatibilities(const Type& reader, const Type& writer,
                                                   bool is_reader_newer) {
  const std::string root_path(SimpleNameOf((is_reader_newer ? reader : writer).name));
  PairGraph graph;
  Pair* root = graph.Resolve(reader, writer);
  if (root == nullptr) {
    return {{root_path, "TOO_COMPLEX",
             Cat("Comparing the schemas takes more than ", kResolutionStepsMax, " steps."),
             "Use fewer types that have the same name or alias."}};
  }
  std::vector<Incompatibility> found;
  root->is_explained = true;
  std::deque<std::pair<Pair*, std::string>> queue = {{root, root_path}};
  for (; !queue.empty(); queue.pop_front()) {
    const auto& [pair, path] = queue.front();
    for (const Flaw& flaw : pair->flaws) {
      found.push_back(Describe(*pair, flaw, path, is_reader_newer));
      if (found.size() == kIncompatibilitiesMax) return found;
    }
    if (!pair->has_failed) continue;
    for (const auto& [part, field] : pair->parts) {
      // Fields share their primitive types, but each field needs its own repair.
      const bool is_shared = part->parts.empty() && !IsNamed(part->writer.kind);
      if (!part->has_failed || (std::exchange(part->is_explained, true) && !is_shared)) continue;
      queue.emplace_back(part, PathTo(path, field));
    }
  }
  return found;
}

}  // namespace catamaran::schema::avro
