#include "storage/log/raft_log.hpp"

#include <algorithm>
#include <fstream>
#include <future>
#include <random>

#include "storage/log/log_recovery.hpp"
#include "storage/log/memory_raft_log.hpp"
#include "tests/storage/log/log_text.hpp"
#include "tests/storage/log/lossy_log_files.hpp"
#include "tests/storage/replica.hpp"

namespace troupe::storage::tests::raft_log_cases {
namespace {

class raft_log_test : public ::testing::Test {
 protected:
  raft_log_test() { reopen(); }

  void reopen() {
    log_.reset();
    directory_.reset();
    auto directory = data_directory::open(temporary_.path());
    ASSERT_TRUE(directory);
    directory_.emplace(std::move(*directory));
    auto log = raft_log::open(*directory_);
    ASSERT_TRUE(log) << log.error().detail;
    log_ = std::move(*log);
  }
  const log_view& view() const { return log_->view(); }

  temporary_directory temporary_;
  std::optional<data_directory> directory_;
  std::unique_ptr<raft_log> log_;
};

TEST_F(raft_log_test, starts_empty_with_term_0_at_index_0) {
  EXPECT_EQ(text(view()), "first 1 last 0 cut 0@0: 0 - -");
  EXPECT_EQ(log_->hard_state().term(), 0u);
}

TEST_F(raft_log_test, keeps_entries_and_hard_state_over_a_restart) {
  m::HardState state;
  state.set_term(2);
  state.set_voted_for("b");
  ASSERT_TRUE(log_->append(std::vector{entry(1, 1), entry(2, 2)}, state));
  reopen();
  EXPECT_EQ(text(view()), "first 1 last 2 cut 0@0: 1@1=x 2@2=x 0 1 2 - -");
  EXPECT_EQ(log_->hard_state().voted_for(), "b");
}

TEST_F(raft_log_test, replaces_a_conflicting_suffix) {
  ASSERT_TRUE(log_->append(std::vector{entry(1, 1), entry(2, 1), entry(3, 1)}));
  ASSERT_TRUE(log_->append(std::vector{entry(2, 2, "new")}));
  EXPECT_EQ(text(view()), "first 1 last 2 cut 0@0: 1@1=x 2@2=new 0 1 2 - -");
}

TEST_F(raft_log_test, is_cut_only_before_the_trailing_entries) {
  std::vector<m::LogEntry> entries;
  for (std::uint64_t i = 1; i <= 10; ++i)
    entries.push_back(entry(i, i));
  ASSERT_TRUE(log_->append(entries));
  ASSERT_TRUE(log_->compact({3}, 5));
  EXPECT_EQ(view().first_index().value, 1u) << "fewer than the trailing ones are covered";
  ASSERT_TRUE(log_->compact({9}, 2));
  EXPECT_EQ(text(view()),
            "first 8 last 10 cut 7@7: 8@8=x 9@9=x 10@10=x - - - - - - - 7 8 9 10 - -");
  EXPECT_TRUE(view().entries({7}, 10, 100).empty());
  reopen();
  EXPECT_EQ(view().first_index().value, 8u);
}

TEST_F(raft_log_test, gives_at_most_so_many_bytes_but_at_least_one_entry) {
  ASSERT_TRUE(log_->append(std::vector{entry(1, 1, std::string(100, 'a')),
                                       entry(2, 1, std::string(100, 'b')), entry(3, 1, "c")}));
  EXPECT_EQ(view().entries({1}, 10, 10).size(), 1u);
  EXPECT_EQ(view().entries({1}, 10, 200).size(), 2u);
  EXPECT_EQ(view().entries({1}, 2, 1000).size(), 2u);
  EXPECT_EQ(view().entries({4}, 2, 1000).size(), 0u);
}

TEST_F(raft_log_test, answers_a_reader_of_another_thread_with_what_is_committed) {
  const auto reader = log_->reader();
  EXPECT_EQ(reader.last_index().value, 0u);
  ASSERT_TRUE(log_->append(std::vector{entry(1, 1)}));
  EXPECT_EQ(reader.last_index().value, 1u);
}

TEST_F(raft_log_test, answers_as_the_one_in_memory_does) {
  for (unsigned seed = 1; seed <= 10; ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937 random(seed);
    memory_raft_log model;
    ASSERT_TRUE(log_->reset_to({{seed}, {1}}));
    model.reset_to({seed}, {1});
    std::uint64_t term = 1;
    for (int step = 0; step < 60; ++step) {
      const auto first = model.first_index().value;
      const auto last = model.last_index().value;
      if (random() % 5 == 0) {
        const m::log_index covered{first - 1 + random() % (last - first + 2)};
        ASSERT_TRUE(log_->compact(covered, 2));
        model.compact(covered, 2);
      } else if (random() % 20 == 0) {
        ASSERT_TRUE(log_->reset_to({{last + 5}, {term}}));
        model.reset_to({last + 5}, {term});
      } else {
        term += random() % 2;
        const auto from = first + random() % (last - first + 2);
        std::vector<m::LogEntry> entries;
        for (std::uint64_t i = 0; i < random() % 5; ++i)
          entries.push_back(entry(from + i, term, std::to_string(random() % 100)));
        ASSERT_TRUE(log_->append(entries));
        model.append(entries);
      }
      ASSERT_EQ(text(view()), text(model));
    }
    reopen();
    ASSERT_EQ(text(view()), text(model));
  }
}

// -- damage ---------------------------------------------------------------------------

class damaged_log_test : public raft_log_test {
 protected:
  // 200 entries in some segments.
  damaged_log_test() {
    log_.reset();
    auto log = raft_log::open(*directory_, {.segment_bytes = 300'000});
    for (std::uint64_t i = 1; i <= 200; ++i)
      EXPECT_TRUE((*log)->append(std::vector{entry(i, 1, std::string(5000, 'd'))}));
  }
  std::filesystem::path segment(std::uint64_t number) const {
    return directory_->log() / segment_name(number);
  }
  void overwrite(std::uint64_t number, std::uint64_t offset, const std::string& bytes) const {
    std::fstream file(segment(number), std::ios::in | std::ios::out | std::ios::binary);
    file.seekp(static_cast<std::streamoff>(offset));
    file << bytes;
  }
  std::string refusal() const {
    const auto opened = raft_log::open(*directory_);
    if (opened)
      return "opened up to " + std::to_string((*opened)->view().last_index().value);
    EXPECT_EQ(opened.error().code, m::errc::corrupt);
    return opened.error().detail;
  }
};

TEST_F(damaged_log_test, with_a_hole_is_corrupt) {
  std::filesystem::remove(segment(2));
  EXPECT_EQ(refusal(), "the Raft log " + segment(2).string() + " is missing");
}

TEST_F(damaged_log_test, that_was_cut_short_is_corrupt_and_no_crash) {
  std::filesystem::resize_file(segment(1), 150'000);
  const auto why = refusal();
  EXPECT_NE(why.find(segment(1).string() + " is damaged at byte "), std::string::npos) << why;
}

TEST_F(damaged_log_test, is_refused_at_the_damaged_byte_wherever_entries_follow) {
  for (const std::uint64_t number : {1, 2, 3, 4}) {
    SCOPED_TRACE(number);
    for (const auto& bytes :
         {std::string(1, 'x'), std::string(600, '\0'), std::string(9000, 'x')}) {
      const auto whole = read_whole(segment(number));
      overwrite(number, 20'000, bytes);
      const auto why = refusal();
      EXPECT_NE(why.find(segment(number).string() + " is damaged at byte 1"), std::string::npos)
          << why;
      overwrite(number, 0, whole);
    }
  }
  EXPECT_EQ(refusal(), "opened up to 200");
}

TEST_F(damaged_log_test, lacks_only_the_last_batch_if_that_is_torn_and_not_marked) {
  const auto bytes = read_whole(segment(4));
  const auto end = bytes.find_last_not_of('\0');
  overwrite(4, end - 2000, std::string(1100, '\0'));
  EXPECT_NE(refusal().find("it had reached entry 200"), std::string::npos);
  std::filesystem::remove(directory_->log() / "end");
  EXPECT_EQ(refusal(), "opened up to 199");
  EXPECT_EQ(refusal(), "opened up to 199");
}

TEST_F(damaged_log_test, does_not_take_one_segment_for_another) {
  std::filesystem::copy_file(segment(2), segment(3),
                             std::filesystem::copy_options::overwrite_existing);
  EXPECT_NE(refusal().find(segment(3).string() + " is damaged at byte 16"), std::string::npos);
}

// -- space ---------------------------------------------------------------------------

TEST_F(raft_log_test, keeps_no_more_bytes_behind_a_snapshot_than_it_may) {
  log_.reset();
  const auto log = raft_log::open(*directory_, {.segment_bytes = 100'000, .prepared_bytes = 4096});
  ASSERT_TRUE(log);
  std::uint64_t used_max = 0;
  for (std::uint64_t i = 1; i <= 2000; ++i) {
    ASSERT_TRUE((*log)->append(std::vector{entry(i, 1, std::string(10'000, 'd'))}));
    if (i % 20 != 0)
      continue;
    ASSERT_TRUE((*log)->compact({i}, 1'000'000, 200'000));
    EXPECT_EQ((*log)->view().first_index().value, i < 20 ? 1 : i - 18);
    EXPECT_LE((*log)->view().bytes_after((*log)->view().snapshot_index()), 200'000u);
    std::uint64_t used = 0;
    for (const auto& file : std::filesystem::directory_iterator(directory_->log()))
      used += file.file_size();
    used_max = std::max(used_max, used);
  }
  EXPECT_LT(used_max, 500'000u);
}

// Closing a removed file frees its blocks, and Raft's heartbeats depend on the reader.
TEST(slow_close_test, does_not_block_a_reader) {
  const auto files = std::make_shared<lossy_log_files>(1);
  const auto log = raft_log::open(files, {.segment_bytes = 20'000, .prepared_bytes = 4096});
  ASSERT_TRUE(log);
  for (std::uint64_t i = 1; i <= 5; ++i)
    ASSERT_TRUE((*log)->append(std::vector{entry(i, 1, std::string(10'000, 'd'))}));
  std::vector<std::future<m::log_index>> reads;
  files->call_on_close([&] {
    reads.push_back(std::async(std::launch::async, [&] { return (*log)->view().last_index(); }));
    EXPECT_EQ(reads.back().wait_for(std::chrono::seconds{10}), std::future_status::ready);
  });
  EXPECT_TRUE((*log)->compact({5}, 0));
  files->call_on_close([] {});
  EXPECT_FALSE(reads.empty());
}

TEST(full_disk_test, keeps_nothing_of_what_it_had_no_space_for_and_can_be_cut) {
  const auto files = std::make_shared<lossy_log_files>(1);
  constexpr raft_log_options options{.segment_bytes = 20'000, .prepared_bytes = 4096};
  files->have_space(100'000);
  std::uint64_t last = 0;
  for (int life = 0; life < 20; ++life) {
    SCOPED_TRACE(life);
    auto log = raft_log::open(files, options);
    ASSERT_TRUE(log) << log.error().detail;
    EXPECT_EQ((*log)->view().last_index().value, last);
    ASSERT_TRUE((*log)->compact({last}, 5));
    m::result<void> done;
    for (; done; last += done ? 1 : 0)
      done = (*log)->append(std::vector{entry(last + 1, 1, std::string(1500, 'd'))});
    EXPECT_EQ(done.error().code, m::errc::io);
    EXPECT_EQ(done.error().detail, "no space left on the disk");
    EXPECT_EQ((*log)->view().last_index().value, last);
    EXPECT_FALSE((*log)->append(std::vector{entry(last + 1, 1)})) << "the process was to end";
  }
  EXPECT_GT(last, 500u);
}

}  // namespace
}  // namespace troupe::storage::tests::raft_log_cases
