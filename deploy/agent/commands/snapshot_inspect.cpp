#include "deploy/agent/commands/snapshot_inspect.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <map>
#include <utility>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "deploy/agent/commands/snapshot_source.hpp"
#include "gateway/cli/command_context.hpp"
#include "gateway/cli/json_text.hpp"
#include "gateway/cli/table.hpp"
#include "messages/text/utf8.hpp"
#include "storage/archive/archive.hpp"
#include "storage/archive/table_rows.hpp"
#include "storage/kv/tables.hpp"

namespace troupe::agent {

namespace {

namespace json = boost::json;
using gateway::cli::failed_request;
using gateway::cli::table;
using messages::ArchiveFacts;
using messages::result;
using storage::archive_reader;

constexpr std::size_t piece_bytes = std::size_t{1} << 20;
constexpr std::size_t column_gap = 6;  // Consul's

struct totals {
  std::string name;
  std::uint64_t count = 0;
  std::uint64_t bytes = 0;
};

struct inspect_options {
  std::string format = "pretty";
  bool kv_details = false;
  std::int64_t kv_depth = 2;
  std::string kv_filter;
};

// 12.3KB: at most one digit behind the point.
std::string size_text(std::uint64_t bytes) {
  constexpr std::array<const char*, 5> units = {"B", "KB", "MB", "GB", "TB"};
  if (bytes == 0)
    return "0";
  std::size_t unit = 0;
  double value = static_cast<double>(bytes);
  for (; value >= 1024 && unit + 1 < units.size(); ++unit)
    value /= 1024;
  auto text = fmt::format("{:.1f}", value);
  if (text.ends_with(".0"))
    text.resize(text.size() - 2);
  return text + units.at(unit);
}

// The largest first.
std::vector<totals> sorted(std::vector<totals> all) {
  std::erase_if(all, [](const totals& one) { return one.count == 0; });
  std::stable_sort(all.begin(), all.end(),
                   [](const totals& a, const totals& b) { return a.bytes > b.bytes; });
  return all;
}

std::uint64_t sum_of(const std::vector<totals>& all) {
  std::uint64_t sum = 0;
  for (const auto& one : all)
    sum += one.bytes;
  return sum;
}

std::string totals_text(const std::vector<totals>& all, const char* title) {
  const std::vector<std::string> line = {" ----", "----", "----"};
  std::vector<std::vector<std::string>> rows{{std::string(" ") + title, "Count", "Size"}, line};
  for (const auto& one : all)
    rows.push_back({" " + one.name, std::to_string(one.count), size_text(one.bytes)});
  rows.push_back(line);
  rows.push_back({" Total", "", size_text(sum_of(all))});
  return "\n" + table(rows, column_gap);
}

json::array json_of(const std::vector<totals>& all) {
  json::array rows;
  for (const auto& one : all)
    rows.push_back(json::object{{"Name", one.name}, {"Sum", one.bytes}, {"Count", one.count}});
  return rows;
}

std::string first_parts(std::string_view key, std::int64_t depth) {
  std::size_t end = 0;
  for (std::size_t from = 0; depth > 0 && end != std::string_view::npos; --depth) {
    end = key.find('/', from);
    from = end + 1;
  }
  return std::string(key.substr(0, end));
}

// Reads all of it, for the keys or to see that it is whole.
result<std::vector<totals>> keys_in(archive_reader& file, const inspect_options& options) {
  std::map<std::string, totals> found;
  for (;;) {
    const auto rows = file.next(piece_bytes);
    if (!rows)
      return rows.error();
    if (!*rows)
      break;
    if (!options.kv_details || (*rows)->table() != storage::kv_table::name)
      continue;
    for (const auto& row : (*rows)->rows()) {
      const auto key = storage::whole_row_of(row.key(), row.value())->key;
      if (!key.starts_with(options.kv_filter))
        continue;
      auto& one = found[first_parts(key, options.kv_depth)];
      ++one.count;
      one.bytes += row.key().size() + row.value().size();
    }
  }
  std::vector<totals> all;
  for (auto& [name, one] : found) {
    one.name = messages::to_valid_utf8(name);
    all.push_back(std::move(one));
  }
  return sorted(std::move(all));
}

std::string pretty(const ArchiveFacts& facts, const std::string& datacenter,
                   const std::vector<totals>& tables) {
  std::vector<std::vector<std::string>> rows{{" ID", facts.id()},
                                             {" Size", std::to_string(facts.size())},
                                             {" Index", std::to_string(facts.index())},
                                             {" Term", std::to_string(facts.term())},
                                             {" Version", std::to_string(facts.version())}};
  if (!datacenter.empty())
    rows.push_back({" Datacenter", datacenter});
  return table(rows, column_gap) + totals_text(tables, "Type");
}

std::string as_json(const ArchiveFacts& facts, const std::string& datacenter,
                    const std::vector<totals>& tables, const std::vector<totals>& keys) {
  json::object shown;
  shown["Meta"] = json::object{{"ID", facts.id()},           {"Size", facts.size()},
                               {"Index", facts.index()},     {"Term", facts.term()},
                               {"Version", facts.version()}, {"WrittenBy", facts.written_by()}};
  if (!datacenter.empty())
    shown["Meta"].as_object()["Datacenter"] = datacenter;
  shown["Stats"] = json_of(tables);
  shown["StatsKV"] = json_of(keys);
  shown["TotalSize"] = sum_of(tables);
  shown["TotalSizeKV"] = sum_of(keys);
  return json::serialize(shown) + "\n";
}

}  // namespace

int inspect_snapshot(command_context& ctx) {
  inspect_options options;
  snapshot_target target;
  add_decrypt_flag(ctx, target);
  ctx.flags.add("format", &options.format, "Output format: pretty or json.")
      .add("kvdetails", &options.kv_details, "Also show KV usage by key prefix.")
      .add("kvdepth", &options.kv_depth,
           "With -kvdetails: number of path segments to group keys by.")
      .add("kvfilter", &options.kv_filter, "With -kvdetails: include only keys with this prefix.");
  if (const auto done = ctx.parse_without_client())
    return *done;
  const auto& name = ctx.flags.rest().front();
  if (options.format != "pretty" && options.format != "json")
    return ctx.fail(fmt::format("Unknown format: {}", options.format));
  const auto source = open_snapshot_source(name, ctx, target);
  auto file = source ? archive_reader::open(source->path) : source.error();
  const auto keys = file ? keys_in(**file, options) : result<std::vector<totals>>(file.error());
  if (!keys)
    return failed_request(ctx, "Error reading snapshot", keys.error());
  const auto& facts = source->consul ? source->consul->source : (*file)->facts();
  if (source->consul) {
    for (const auto& blocker : source->consul->blockers)
      ctx.err("Needs " + storage::consul::flag_to_accept(blocker) + " to restore: " + blocker +
              "\n");
  }
  std::vector<totals> tables;
  for (const auto& one : facts.tables())
    tables.push_back({one.name(), one.count(), one.size()});
  tables = sorted(std::move(tables));
  const auto datacenter =
      messages::to_valid_utf8(source->consul ? source->consul->datacenter : facts.datacenter());
  if (options.format == "json")
    ctx.out(as_json(facts, datacenter, tables, *keys));
  else
    ctx.out(pretty(facts, datacenter, tables) +
            (options.kv_details ? totals_text(*keys, "Key Name") : ""));
  return 0;
}

int decode_snapshot(command_context& ctx) {
  snapshot_target target;
  add_decrypt_flag(ctx, target);
  if (const auto done = ctx.parse_without_client())
    return *done;
  const auto& name = ctx.flags.rest().front();
  const auto source = open_snapshot_source(name, ctx, target);
  auto file = source ? archive_reader::open(source->path) : source.error();
  if (!file)
    return failed_request(ctx, "Error reading snapshot", file.error());
  for (;;) {
    const auto rows = (*file)->next(piece_bytes);
    if (!rows)
      return failed_request(ctx, "Error reading snapshot", rows.error());
    if (!*rows)
      return 0;
    const auto slot = *storage::find_state_table((*rows)->table());
    for (const auto& row : (*rows)->rows())
      ctx.out(fmt::format("{{\"Type\":\"{}\",\"Data\":{}}}\n", (*rows)->table(),
                          storage::json_of_row(slot, row.key(), row.value())));
  }
}

}  // namespace troupe::agent
