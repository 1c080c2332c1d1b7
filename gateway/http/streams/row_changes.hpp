// Which rows of an answer are others than in the one before. Pure; it keeps a fingerprint a row.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "gateway/http/streams/row_names.hpp"

namespace troupe::gateway {

class row_changes {
 public:
  struct change {
    bool is_removal = false;
    std::string data;  // the row in JSON, or what names it
  };

  explicit row_changes(row_names names) : names_(names) {}

  // `answer`: a list or an object as the API writes it, compact. Removals come first.
  std::vector<change> take_in(std::string_view answer);
  // `alone`: such an answer with one row, which is so now, or gone. Adds what is news of it.
  void take_one(std::string_view alone, bool is_gone, std::vector<change>& news);

 private:
  struct known_row {
    std::string name;  // as it was told
    std::size_t fingerprint = 0;
    bool operator==(const known_row&) const = default;
  };
  std::string key_of(const std::string& name) const;

  row_names names_;
  std::map<std::string, known_row, std::less<>> known_;
};

}  // namespace troupe::gateway
