#include "schema/json_splitter.h"

#include <algorithm>

#include "base/text_file.h"

namespace catamaran {

void JsonSplitter::Find(size_t end) {
  end_ = end;
  phase_ = Phase::kFound;
}

bool JsonSplitter::Next(std::string_view text, bool finished, JsonPiece* piece, JsonNotes* notes) {
  while (phase_ != Phase::kFound && at_ < text.size()) {
    if (!Step(text, finished, notes)) break;
  }
  if (phase_ != Phase::kFound && finished) {
    if (phase_ == Phase::kBehind) Find(end_);
    if (phase_ == Phase::kObject || phase_ == Phase::kBroken) Find(text.size());
  }
  if (phase_ != Phase::kFound) return false;
  *piece = {text.substr(begin_, end_ - begin_), at_, begin_line_};
  phase_ = Phase::kBetween;
  at_ = 0;
  open_.clear();
  in_string_ = false;
  last_ = 0;
  return true;
}

bool JsonSplitter::Step(std::string_view text, bool finished, JsonNotes* notes) {
  const char c = text[at_];
  const bool can_comment = phase_ == Phase::kBetween || phase_ == Phase::kBehind;
  if (can_comment && c == '/' && at_ + 1 == text.size() && !finished) return false;
  if (can_comment && (c == '#' || text.substr(at_, 2) == "//")) {
    if (phase_ == Phase::kBehind) {
      Find(end_);  // the next call finds the comment again
      return true;
    }
    notes->comments.Add(line_);
    phase_ = Phase::kComment;
    return true;
  }
  if (phase_ == Phase::kBetween && c == kByteOrderMark[0]) {
    if (text.size() - at_ < kByteOrderMark.size() && !finished) return false;
    if (text.substr(at_).starts_with(kByteOrderMark)) {
      notes->marks.Add(line_);
      at_ += kByteOrderMark.size();
      return true;
    }
  }
  switch (phase_) {
    case Phase::kBetween:
      StepBetween(c, notes);
      return true;
    case Phase::kObject:
      if (in_string_) return StepString(text);
      StepObject(c);
      return true;
    case Phase::kBehind:
      StepBehind(c, notes);
      return true;
    case Phase::kComment:
      at_ = std::min(text.find_first_of("\r\n", at_), text.size());
      if (at_ < text.size()) phase_ = Phase::kBetween;
      return true;
    case Phase::kBroken:
      at_ = std::min(text.find('\n', at_), text.size());
      if (at_ < text.size()) Find(at_);
      return true;
    case Phase::kFound:
      return false;
  }
  return false;
}

void JsonSplitter::StepBetween(char c, JsonNotes* notes) {
  if (c == '{') {
    phase_ = Phase::kObject;
    begin_ = at_;
    begin_line_ = line_;
    return;
  }
  if (c == '\n') {
    ++line_;
  } else if (c == '[' && array_line_ == 0) {
    array_line_ = line_;
    after_object_ = false;
  } else if (c == ']' && array_line_ != 0) {
    array_line_ = 0;
    after_object_ = false;
  } else if (c == ',' && after_object_) {
    if (array_line_ == 0) notes->commas.Add(line_);
    after_object_ = false;
  } else if (c != ' ' && c != '\t' && c != '\r') {
    phase_ = Phase::kBroken;
    begin_ = at_;
    begin_line_ = line_;
    return;
  }
  ++at_;
}

bool JsonSplitter::StepString(std::string_view text) {
  at_ = std::min(text.find_first_of("\"\\\n", at_), text.size());
  if (at_ == text.size()) return true;
  if (text[at_] == '\n') {  // a string can't continue on another line
    Find(at_);
    return true;
  }
  if (text[at_] == '\\') {
    if (at_ + 1 == text.size()) return false;
    at_ += text[at_ + 1] == '\n' ? 1 : 2;
    return true;
  }
  in_string_ = false;
  last_ = '"';
  ++at_;
  return true;
}

void JsonSplitter::StepObject(char c) {
  if (c == '\n') ++line_;
  const bool opens = c == '{' || c == '[';
  const bool closes = c == '}' || c == ']';
  // An object or array without a name can't be a member of this object: the closing bracket is
  // missing.
  if (opens && !open_.empty() && open_.back() == '{' && last_ != ':') return Find(at_);
  if (closes && open_.back() != (c == '}' ? '{' : '[')) {
    phase_ = Phase::kBroken;
    return;
  }
  if (opens) open_.push_back(c);
  if (closes) open_.pop_back();
  if (c == '"') in_string_ = true;
  if (c != ' ' && c != '\t' && c != '\r' && c != '\n') last_ = c;
  ++at_;
  if (!open_.empty()) return;
  phase_ = Phase::kBehind;
  end_ = at_;
  after_object_ = true;
}

void JsonSplitter::StepBehind(char c, JsonNotes* notes) {
  if (c == ' ' || c == '\t') {
    ++at_;
  } else if (c == '\n' || c == '\r') {  // old Mac files have only CR at line ends
    if (c == '\n') ++line_;
    ++at_;
    Find(end_);
  } else if (c == ',') {
    if (array_line_ == 0) notes->commas.Add(line_);
    after_object_ = false;
    ++at_;
    Find(end_);
  } else if ((c == ']' && array_line_ != 0) || c == '{' || c == '[' || c == '\xEF') {
    Find(end_);
  } else {
    phase_ = Phase::kBroken;
  }
}

}  // namespace catamaran
