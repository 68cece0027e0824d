// Tables for people, with columns aligned by the width in the terminal and headers in capitals.
#pragma once

#include <string>
#include <vector>

namespace catamaran::cli {

class Table {
 public:
  enum class Align { kLeft, kRight };
  struct Column {
    std::string header;
    Align align = Align::kLeft;
  };

  explicit Table(std::vector<Column> columns) : columns_(std::move(columns)) {}

  // One cell per column. An empty cell is shown as "-".
  void AddRow(std::vector<std::string> cells);

  // Cells are made printable. The last column isn't padded; two blanks stand between columns.
  std::string Render() const;

 private:
  std::vector<Column> columns_;
  std::vector<std::vector<std::string>> rows_;
};

// "Name:   value" lines with the values aligned.
std::string RenderFields(const std::vector<std::pair<std::string, std::string>>& fields);

}  // namespace catamaran::cli
