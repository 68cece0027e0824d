// Finds the objects of a JSON text that arrives in pieces: one after another, over several lines,
// separated by commas, or in an array. It looks only at brackets and strings, so parsing an object
// can still fail. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace catamaran {

// What was skipped between the objects.
struct JsonNotes {
  struct Lines {
    int64_t count = 0;
    int64_t first = 0;  // the line's number, from 1

    void Add(int64_t line) {
      if (count++ == 0) first = line;
    }
  };

  Lines comments;
  Lines commas;  // behind objects that aren't in an array
  Lines marks;   // byte order marks, as in files that were joined
};

struct JsonPiece {
  std::string_view text;
  size_t consumed = 0;  // the next call's text must start after this many bytes
  int64_t line = 0;     // its first line, from 1
};

class JsonSplitter {
 public:
  // `text` must start where the last piece ended. Since the last call, it can only have grown.
  // False: more text is needed or, with `finished`, nothing is left.
  bool Next(std::string_view text, bool finished, JsonPiece* piece, JsonNotes* notes);

  // The first line of an array that hasn't ended. 0: there is none.
  int64_t open_array_line() const { return array_line_; }

 private:
  enum class Phase : uint8_t {
    kBetween,  // objects -> kComment, kObject, kBroken
    kComment,  // up to the end of the line -> kBetween
    kObject,   // -> kBehind, kBroken, kFound
    kBehind,   // a whole object, whose line goes on -> kBroken, kFound
    kBroken,   // everything up to the end of the line belongs to the piece -> kFound
    kFound,
  };

  // Continues at at_. False: the next byte is needed first.
  bool Step(std::string_view text, bool finished, JsonNotes* notes);
  void StepBetween(char c, JsonNotes* notes);
  bool StepString(std::string_view text);
  void StepObject(char c);
  void StepBehind(char c, JsonNotes* notes);
  void Find(size_t end);

  Phase phase_ = Phase::kBetween;
  size_t at_ = 0;              // in the text; what is before is known
  int64_t line_ = 1;           // of at_
  size_t begin_ = 0;           // of the object
  size_t end_ = 0;             // of the object, from kBehind on
  int64_t begin_line_ = 1;     // of begin_
  std::string open_;           // the object's brackets that aren't closed, outermost first
  bool in_string_ = false;     // of the object
  char last_ = 0;              // of the object, without spaces
  int64_t array_line_ = 0;     // that the array around the objects begins in; 0: there is none
  bool after_object_ = false;  // a comma can stand here
};

}  // namespace catamaran
