// A response body made of segments that it can share with other bodies. Pure.
#pragma once

#include <cstddef>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace troupe::gateway {

class segmented_body {
 public:
  void push_back(std::shared_ptr<const std::string> segment);

  std::size_t size() const { return ends_.empty() ? 0 : ends_.back(); }
  std::span<const std::shared_ptr<const std::string>> all() const { return segments_; }
  // Fills `into` with the body from `offset` on, as far as it goes. Returns how many it has set.
  std::size_t views_from(std::size_t offset, std::span<std::string_view> into) const;
  // Like std::string::append.
  void append_to(std::string& out, std::size_t offset = 0,
                 std::size_t bytes = std::string::npos) const;

 private:
  std::vector<std::shared_ptr<const std::string>> segments_;
  std::vector<std::size_t> ends_;  // the offset after each
};

}  // namespace troupe::gateway
