#include "client/cli/record/input_notes.h"

#include "client/cli/text.h"

namespace catamaran::cli {
namespace {

// "3 blank lines (the first is line 2)".
std::string CountLines(const InputNotes::Lines& lines, std::string_view singular) {
  const std::string first = std::to_string(lines.first);
  return Cat(Plural(lines.count, singular), lines.count == 1 ? " (line " : " (the first is line ",
             first, ")");
}

}  // namespace

std::string NameInput(int64_t record, int64_t line) {
  return Cat("Record ", std::to_string(record), " of the input",
             line > 0 ? Cat(" (line ", std::to_string(line), ")") : "");
}

std::vector<std::string> DescribeNotes(const InputNotes& notes, bool can_keep) {
  const std::string_view keep = can_keep ? " --keep-delimiter keeps every byte." : "";
  std::vector<std::string> sentences;
  if (notes.byte_order_mark) {
    sentences.push_back(Cat("Removed the byte order mark at the start of the input.", keep));
  }
  if (notes.marks.count > 0) {
    sentences.push_back(Cat("Skipped ", CountLines(notes.marks, "further byte order mark"), "."));
  }
  if (notes.carriage_returns.count > 0) {
    sentences.push_back(Cat("Removed the CR from the end of ",
                            CountLines(notes.carriage_returns, "line"),
                            ", since CR LF ends a line.", keep));
  }
  if (notes.blank.count > 0) {
    sentences.push_back(Cat("Skipped ", CountLines(notes.blank, "blank line"), "."));
  }
  if (notes.comments.count > 0) {
    sentences.push_back(Cat("Skipped ", CountLines(notes.comments, "comment"), "."));
  }
  if (notes.commas.count > 0) {
    sentences.push_back(
        Cat("Ignored the comma after ", CountLines(notes.commas, "JSON object"), "."));
  }
  return sentences;
}

std::string DescribeBlankRecords(const InputNotes& notes) {
  if (notes.blank_records.count == 0) return "";
  return Cat("Stored a record for each blank line: ", CountLines(notes.blank_records, "line"), ".");
}

}  // namespace catamaran::cli
