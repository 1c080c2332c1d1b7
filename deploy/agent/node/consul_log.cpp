#include "deploy/agent/node/consul_log.hpp"

#include <cstring>
#include <fstream>
#include <string>

#include "messages/msgpack/fill_row.hpp"
#include "messages/msgpack/value.hpp"

namespace troupe::agent {

namespace {

// A B+tree of pages, in the host's byte order. A page has a header and then its elements, each 16
// bytes. Positions are offsets in the file. A failed read yields zeros, and fails the whole file.
class bolt_file {
 public:
  explicit bolt_file(const std::filesystem::path& path) : in_(path, std::ios::binary) {}

  // Of the bucket's largest key; empty: it has none.
  std::optional<std::string> last_value(const std::string& bucket) {
    auto page = find_bucket(bucket);
    for (int depth = 0; page != 0 && depth < depth_max && in_; ++depth) {
      const auto count = number<std::uint16_t>(page + 10);
      const auto last = page + part_bytes * count;
      if (number<std::uint16_t>(page + 8) != leaf_flag) {
        page = number<std::uint64_t>(last + 8) * page_bytes_;
        continue;
      }
      auto value = count == 0 ? "" : bytes(value_of(last), number<std::uint32_t>(last + 12));
      return in_ ? std::optional(std::move(value)) : std::nullopt;
    }
    return std::nullopt;
  }

 private:
  static constexpr std::uint64_t part_bytes = 16;
  static constexpr std::uint16_t leaf_flag = 2;
  static constexpr int depth_max = 32;

  std::string bytes(std::uint64_t position, std::size_t size) {
    constexpr std::size_t size_max = std::size_t{64} << 20;
    std::string found(std::min(size, size_max), '\0');
    in_.seekg(static_cast<std::streamoff>(position)).read(found.data(), std::ssize(found));
    return found;
  }
  template <class Number>
  Number number(std::uint64_t position) {
    Number found = 0;
    std::memcpy(&found, bytes(position, sizeof found).data(), sizeof found);
    return found;
  }
  // A leaf's element has flags, the key's offset, and the sizes of key and value.
  std::uint64_t key_of(std::uint64_t element) {
    return element + number<std::uint32_t>(element + 4);
  }
  std::uint64_t value_of(std::uint64_t element) {
    return key_of(element) + number<std::uint32_t>(element + 8);
  }

  // The first two pages describe alternate transactions. 0: not found.
  std::uint64_t find_bucket(const std::string& name) {
    constexpr std::uint32_t magic = 0xED0CDAED;
    constexpr std::uint64_t transaction_at = 64;
    constexpr std::uint64_t root_at = 32;
    if (number<std::uint32_t>(part_bytes) != magic)
      return 0;
    page_bytes_ = number<std::uint32_t>(part_bytes + 8);
    const bool is_second_newer =
        number<std::uint64_t>(page_bytes_ + transaction_at) > number<std::uint64_t>(transaction_at);
    // Raft has only two buckets, so their list is one leaf.
    const auto list =
        number<std::uint64_t>((is_second_newer ? page_bytes_ : 0) + root_at) * page_bytes_;
    for (std::uint64_t i = 1; i <= 2; ++i) {
      const auto element = list + part_bytes * i;
      if (bytes(key_of(element), number<std::uint32_t>(element + 8)) != name)
        continue;
      const auto root = number<std::uint64_t>(value_of(element));
      return root == 0 ? value_of(element) + part_bytes : root * page_bytes_;  // small: inline
    }
    return 0;
  }

  std::ifstream in_;
  std::uint64_t page_bytes_ = 0;
};

}  // namespace

std::optional<consul_log_end> read_consul_log_end(const std::filesystem::path& file) {
  auto last = bolt_file(file).last_value("logs");
  if (!last || last->empty())
    return last ? std::optional(consul_log_end()) : std::nullopt;
  const auto entry = messages::msgpack::decoder(*std::move(last)).next();
  const auto time = entry ? messages::msgpack::unix_ns_of((*entry)["AppendedAt"]) : entry.error();
  if (!time || (*entry)["Index"].bits == 0)
    return std::nullopt;
  return consul_log_end{(*entry)["Index"].bits, (*entry)["Term"].bits, *time};
}

}  // namespace troupe::agent
