#include "actors/system/text_file.hpp"

#include <fstream>
#include <thread>

#include <gtest/gtest.h>
#include <sys/stat.h>

#include "tests/support/temporary_directory.hpp"

namespace troupe::actors {
namespace {

using namespace std::chrono_literals;

class text_file_test : public ::testing::Test {
 protected:
  std::string path(const std::string& name) const { return directory_.path() / name; }

  std::string file(const std::string& name, std::string_view bytes) const {
    std::ofstream(path(name), std::ios::binary) << bytes;
    return path(name);
  }

  // Its error without the directory.
  std::string error(const messages::result<std::string>& answer) const {
    if (answer)
      return "no error: " + *answer;
    auto why = answer.error().detail;
    const auto where = directory_.path().string() + "/";
    for (auto at = why.find(where); at != std::string::npos; at = why.find(where))
      why.erase(at, where.size());
    return why;
  }

  std::string text(std::string_view bytes) const {
    const auto read = read_text_file(file("a", bytes));
    return read ? *read : error(read);
  }

  tests::temporary_directory directory_;
};

TEST_F(text_file_test, reads_text_as_editors_and_windows_save_it) {
  const std::string_view zurich = "Z\xc3\xbcrich \xf0\x9f\x98\x80\r\n";
  EXPECT_EQ(text(zurich), zurich);
  EXPECT_EQ(text("\xef\xbb\xbf"
                 "a"),
            "a");
  EXPECT_EQ(text({"\xff\xfe"
                  "Z\0\xfc\0=\xd8\0\xde",
                  10}),
            "Z\xc3\xbc\xf0\x9f\x98\x80");
  EXPECT_EQ(text({"\xfe\xff"
                  "\0Z\0\xfc\xd8=\xde\0",
                  10}),
            "Z\xc3\xbc\xf0\x9f\x98\x80");
  EXPECT_EQ(text({"{\0}\0", 4}), "{}") << "without a mark";
  EXPECT_EQ(text({"\0{\0}", 4}), "{}");
  EXPECT_EQ(text(""), "");
}

TEST_F(text_file_test, names_the_file_and_the_line_of_what_is_no_text) {
  EXPECT_EQ(text("a\nb\nZ\xfcrich\n"),
            "a: line 3 is not UTF-8 (byte 0xfc): save the file as UTF-8");
  EXPECT_EQ(text({"\xff\xfe"
                  "a\0\0\xd8",
                  6}),
            "a is damaged UTF-16: save it as UTF-8");
  EXPECT_EQ(text({"\xff\xfe"
                  "a\0b",
                  5}),
            "a is damaged UTF-16: save it as UTF-8");
}

TEST_F(text_file_test, keeps_every_byte_of_what_need_not_be_text) {
  const std::string all({"\xef\xbb\xbf\xff\0\r\n", 7});
  const auto read = read_file(file("a", all));
  ASSERT_TRUE(read.has_value());
  EXPECT_EQ(*read, all);
  const std::string large(200'000, 'x');
  EXPECT_EQ(*read_file(file("a", large)), large);
}

TEST_F(text_file_test, says_what_is_no_file) {
  EXPECT_EQ(error(read_file(path("none"))), "open none: no such file or directory");
  std::filesystem::create_directory(path("d"));
  EXPECT_EQ(error(read_file(path("d"))), "read d: is a directory");
  EXPECT_EQ(error(read_file(file("a", "12345"), {.bytes_max = 4})), "a has more than 4 bytes");
  EXPECT_EQ(*read_file(file("a", "1234"), {.bytes_max = 4}), "1234");
  EXPECT_EQ(error(read_file("/dev/zero", {.bytes_max = 1 << 20})), "/dev/zero has more than 1 MiB");
}

TEST_F(text_file_test, reads_a_pipe_that_somebody_writes_to) {
  ASSERT_EQ(::mkfifo(path("pipe").c_str(), 0600), 0);
  EXPECT_EQ(error(read_file(path("pipe"), {.writer_timeout = 10ms})),
            "read pipe: the pipe has no writer");
  std::thread writer([this] { file("pipe", "what came through"); });
  const auto read = read_file(path("pipe"));
  writer.join();
  EXPECT_EQ(error(read), "no error: what came through");
}

}  // namespace
}  // namespace troupe::actors
