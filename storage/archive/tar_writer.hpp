// Writes the members of a snapshot file, troupe's or Consul's, and their checksums.
#pragma once

#include <functional>
#include <string>
#include <utility>

#include "storage/archive/archive.hpp"
#include "storage/archive/digest.hpp"
#include "storage/archive/packed_file.hpp"
#include "storage/archive/tar_header.hpp"

namespace troupe::storage {

class tar_writer {
 public:
  tar_writer(int descriptor, std::function<messages::result<void>()> may_go_on, std::int64_t unix_s)
      : out_(descriptor, std::move(may_go_on)), unix_s_(unix_s) {}

  void begin(const char* name, std::uint64_t size) {
    put(tar_header({name, size}, unix_s_));
    sum_ = {};
    padding_ = tar_padding(size);
  }
  void add(std::string_view bytes) {
    sum_.add(bytes);
    put(bytes);
  }
  void end(const char* name) {
    put(std::string(padding_, '\0'));
    sums_ += sum_.text() + "  " + name + "\n";
  }
  void write_whole(const char* name, std::string_view content) {
    begin(name, content.size());
    add(content);
    end(name);
  }
  messages::result<void> finish() {
    write_whole(archive_words::sums_name, std::string(sums_));
    put(std::string(2 * tar_block_bytes, '\0'));
    flush();
    return done_ ? out_.finish() : done_;
  }
  const messages::result<void>& done() const { return done_; }

 private:
  // Most rows are small.
  void put(std::string_view bytes) {
    constexpr std::size_t gathered_max = std::size_t{64} << 10;
    gathered_ += bytes;
    if (gathered_.size() >= gathered_max)
      flush();
  }
  void flush() {
    if (done_)
      done_ = out_.write(gathered_);
    gathered_.clear();
  }

  packing_file out_;
  std::int64_t unix_s_;
  messages::result<void> done_;
  std::string gathered_;
  running_digest sum_;
  std::size_t padding_ = 0;
  std::string sums_;
};

}  // namespace troupe::storage
