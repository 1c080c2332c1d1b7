// A saved state as a file: it comes back as it was, and whatever else it is given is told apart.
#include "storage/archive/archive.hpp"

#include <fstream>
#include <sstream>

#include <fcntl.h>
#include <zlib.h>

#include "storage/archive/tar_header.hpp"
#include "storage/data_dir/owned_descriptor.hpp"
#include "tests/storage/replica.hpp"

namespace troupe::storage::tests::archive_cases {
namespace {

namespace fs = std::filesystem;

m::result<m::ArchiveFacts> save(const replica& from, const fs::path& file) {
  const owned_descriptor out(::open(file.c_str(), O_WRONLY | O_CREAT | O_TRUNC, 0600));
  return write_archive(from.read(), out.value(), 1'797'854'400'000'000'000);
}

std::string content_of(const fs::path& file) {
  std::ostringstream all;
  all << std::ifstream(file, std::ios::binary).rdbuf();
  return all.str();
}
void write(const fs::path& file, const std::string& content) {
  std::ofstream(file, std::ios::binary) << content;
}

std::string packed(const std::string& text) {
  std::string out(compressBound(text.size()) + 64, '\0');
  z_stream stream{};
  deflateInit2(&stream, 1, Z_DEFLATED, 15 + 16, 8, Z_DEFAULT_STRATEGY);
  stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(text.data()));
  stream.avail_in = static_cast<uInt>(text.size());
  stream.next_out = reinterpret_cast<Bytef*>(out.data());
  stream.avail_out = static_cast<uInt>(out.size());
  deflate(&stream, Z_FINISH);
  out.resize(stream.total_out);
  deflateEnd(&stream);
  return out;
}

// Empty: it is not whole.
std::string unpacked(const std::string& packed) {
  std::string out(std::size_t{1} << 20, '\0');
  z_stream stream{};
  inflateInit2(&stream, 15 + 16);
  stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(packed.data()));
  stream.avail_in = static_cast<uInt>(packed.size());
  stream.next_out = reinterpret_cast<Bytef*>(out.data());
  stream.avail_out = static_cast<uInt>(out.size());
  const bool is_whole = inflate(&stream, Z_FINISH) == Z_STREAM_END;
  out.resize(is_whole ? stream.total_out : 0);
  inflateEnd(&stream);
  return out;
}

// One bit is another, and with it the content: a repetition may be copied from another place and be
// the same.
std::string damaged_at(std::size_t at, const std::string& whole) {
  const auto content = unpacked(whole);
  for (const int bit : {0x10, 0x20, 0x40, 0x08, 0x04}) {
    auto damaged = whole;
    damaged[at] = static_cast<char>(damaged[at] ^ bit);
    if (unpacked(damaged) != content)
      return damaged;
  }
  return whole;
}

std::string tar_of(const std::string& name, const std::string& content) {
  return tar_header({name, content.size()}, 0) + content +
         std::string(tar_padding(content.size()), '\0');
}

class archive : public testing::Test {
 protected:
  std::string why(const std::string& content) const {
    write(file, content);
    const auto read = verify_archive(file);
    return read ? "" : read.error().detail;
  }

  const temporary_directory folder;
  const fs::path file = folder.path() / "saved";
  replica state{folder.path() / "data"};
};

TEST_F(archive, holds_every_row_as_it_is_stored) {
  state.run(put("a", "1"));
  state.run(put(std::string(2000, 'k'), std::string(300'000, 'v')));  // a key under its digest
  state.run(put("caf\xE9", "bytes"));
  const auto facts = save(state, file);
  ASSERT_TRUE(facts) << facts.error().detail;
  EXPECT_EQ(facts->index(), 3);
  EXPECT_EQ(facts->id(), "1-3-1797854400000");

  auto reader = archive_reader::open(file);
  ASSERT_TRUE(reader) << reader.error().detail;
  std::string rows;
  for (;;) {
    const auto next = (*reader)->next(10);
    ASSERT_TRUE(next) << next.error().detail;
    if (!*next)
      break;
    for (const auto& row : (*next)->rows())
      rows += (*next)->table() + " " + row.key() + " = " + row.value() + "\n";
  }
  std::string expected;
  const auto txn = state.read();
  for (std::size_t slot = 1; slot < state_tables.size(); ++slot)
    txn.for_each_stored(slot, [&](std::string_view key, std::string_view row) {
      expected.append(state_tables[slot]).append(" ").append(key).append(" = ");
      expected.append(row).append("\n");
    });
  EXPECT_EQ(rows, expected);
  EXPECT_NE(rows.find("kv a = "), std::string::npos);
}

TEST_F(archive, of_anything_else_is_refused_in_consuls_words) {
  EXPECT_EQ(why(""), "failed to decompress snapshot: EOF");
  EXPECT_EQ(why("junkjunkjunk"), "failed to decompress snapshot: gzip: invalid header");
  EXPECT_EQ(why(packed("not a tar archive")),
            "failed to read snapshot file: not a tar archive, or damaged");
  EXPECT_EQ(why(packed(tar_of("notes.txt", "hello"))),
            "failed to read snapshot file: missing archive member meta.json");
}

TEST_F(archive, of_consul_names_the_commands_that_read_it) {
  const std::string theirs =
      R"({"Version":1,"ID":"2-13-1603221729747","Index":13,"Term":2,"Peers":"ka4xMjc=","Size":4471})";
  const auto told = why(packed(tar_of("meta.json", theirs) + tar_of("state.bin", "\x82")));
  EXPECT_NE(told.find("a Consul snapshot"), std::string::npos) << told;
  EXPECT_NE(told.find("snapshot restore"), std::string::npos) << told;
}

TEST_F(archive, that_is_cut_off_or_damaged_anywhere_is_refused) {
  for (int n = 0; n < 200; ++n)
    state.run(put("key/" + std::to_string(n), std::string(50, static_cast<char>('a' + n % 26))));
  ASSERT_TRUE(save(state, file));
  const auto whole = content_of(file);
  ASSERT_EQ(why(whole), "");
  for (std::size_t size = 0; size < whole.size(); size += 1 + whole.size() / 50)
    EXPECT_NE(why(whole.substr(0, size)), "") << "cut after " << size << " of " << whole.size();
  EXPECT_NE(why(whole.substr(0, whole.size() - 1)), "");
  for (std::size_t at = 10; at < whole.size(); at += 1 + whole.size() / 100)
    EXPECT_NE(why(damaged_at(at, whole)), "") << "changed at " << at << " of " << whole.size();
}

}  // namespace
}  // namespace troupe::storage::tests::archive_cases
