#include <array>
#include <string>
#include <string_view>

#include "messages/json/json_codec.hpp"
#include "messages/version.hpp"
#include "storage/archive/archive.hpp"
#include "storage/archive/tar_writer.hpp"
#include "storage/assembly/tables.hpp"
#include "storage/meta.hpp"

namespace troupe::storage {

using messages::ArchiveFacts;
using messages::result;

namespace {

constexpr std::size_t row_head_bytes = 2 * sizeof(std::uint32_t);
constexpr std::int64_t ns_a_second = 1'000'000'000;

void append_number(std::string& out, std::size_t number) {
  for (int shift = 24; shift >= 0; shift -= 8)
    out.push_back(static_cast<char>(number >> static_cast<unsigned>(shift) & 0xffU));
}

std::string row_head(std::string_view key, std::string_view value) {
  std::string head;
  append_number(head, key.size());
  append_number(head, value.size());
  return head;
}

// The first look at the state: tar wants to know the size beforehand.
ArchiveFacts measure(const read_transaction& state, std::int64_t unix_now_ns) {
  ArchiveFacts facts;
  const auto applied = applied_position(state);
  facts.set_format(std::string(archive_words::format));
  facts.set_version(archive_words::version);
  facts.set_index(shown_index(state));
  facts.set_term(applied.term.value);
  facts.set_created(unix_now_ns);
  facts.set_id(std::to_string(facts.term()) + "-" + std::to_string(facts.index()) + "-" +
               std::to_string(unix_now_ns / (ns_a_second / 1000)));
  facts.set_written_by(std::string(messages::troupe_version));
  std::uint64_t size = archive_words::state_magic.size();
  for (std::size_t slot = meta_table::slot + 1; slot < state_tables.size(); ++slot) {
    if (is_unused_table(state, slot))
      continue;
    auto& table = *facts.add_tables();
    table.set_name(state_tables[slot]);
    std::uint64_t rows = 0;
    std::uint64_t bytes = 0;
    state.for_each_stored(slot, [&](std::string_view key, std::string_view value) {
      ++rows;
      bytes += key.size() + value.size();
    });
    table.set_count(rows);
    table.set_size(bytes);
    size += row_head_bytes * (rows + 1) + table.name().size() + bytes;
  }
  facts.set_size(size);
  return facts;
}

void write_state(const read_transaction& state, tar_writer& out) {
  out.add(archive_words::state_magic);
  for (std::size_t slot = meta_table::slot + 1; slot < state_tables.size() && out.done(); ++slot) {
    if (is_unused_table(state, slot))
      continue;
    const std::string_view name = state_tables[slot];
    out.add(row_head({}, name));
    out.add(name);
    state.for_each_stored(slot, [&](std::string_view key, std::string_view value) {
      if (!out.done())
        return;
      out.add(row_head(key, value));
      out.add(key);
      out.add(value);
    });
  }
}

}  // namespace

result<ArchiveFacts> write_archive(const read_transaction& state, int descriptor,
                                   std::int64_t unix_now_ns,
                                   std::function<result<void>()> may_go_on,
                                   const std::string& datacenter) {
  auto facts = measure(state, unix_now_ns);
  facts.set_datacenter(datacenter);
  tar_writer out(descriptor, std::move(may_go_on), unix_now_ns / ns_a_second);
  out.write_whole(archive_words::facts_name, messages::to_json(facts, true) + "\n");
  out.begin(archive_words::state_name, facts.size());
  write_state(state, out);
  out.end(archive_words::state_name);
  const auto finished = out.finish();
  if (const auto& failed = state.failed())
    return *failed;
  if (!finished)
    return finished.error();
  return facts;
}

}  // namespace troupe::storage
