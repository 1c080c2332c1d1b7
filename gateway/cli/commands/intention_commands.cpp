// intention create, list, get, delete, match, check and why.
#include <map>
#include <optional>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "gateway/cli/api_client.hpp"
#include "gateway/cli/command_context.hpp"
#include "gateway/cli/commands/intention_audit_commands.hpp"
#include "gateway/cli/commands/intention_impact.hpp"
#include "gateway/cli/commands/intention_text.hpp"
#include "gateway/cli/json_text.hpp"
#include "gateway/cli/output_format.hpp"
#include "messages/error_reason.hpp"
#include "messages/go_compat/go_quote.hpp"
#include "messages/hcl/parse_options.hpp"
#include "messages/json/json_codec.hpp"
#include "messages/mesh/intention_rules.hpp"
#include "messages/mesh/reasons.hpp"

namespace troupe::gateway::cli {

namespace {

using messages::errc;
using messages::failure;
using messages::go_quote;
using messages::Intention;
using messages::result;
using word_list = std::vector<std::string>;

constexpr const char* intentions_path = "/v1/connect/intentions";
constexpr const char* exact_intention_path = "/v1/connect/intentions/exact";
// For `check` and `why`, 1 means denied.
constexpr int check_failed = 2;

int complain(const terminal& with, std::string_view why, int exit_code = 1) {
  with.err(fmt::format("{}\n", why));
  return exit_code;
}

std::string intention_path(std::string_view id) {
  return std::string(intentions_path) + "/" + escape(id, false);
}

api_client::parameters pair_query(const std::string& source, const std::string& destination) {
  return {{"source", source}, {"destination", destination}};
}

// As in Consul, the intention API only reads a peer's sources.
result<void> refuse_peer_source(std::string_view source) {
  if (messages::intentions::split_source_text(source).second.empty())
    return {};
  return failure{errc::bad_request,
                 "a source with a peer is changed in the destination's service-intentions config "
                 "entry; use `config write`"};
}

// `names`: an ID, or source and destination. Unset: there is none.
result<std::optional<Intention>> find_intention(const api_client& client, const word_list& names) {
  const auto answer =
      names.size() == 1
          ? client.expect<Intention>("GET", intention_path(names[0]), {}, {}, {200, 404})
          : client.expect<Intention>("GET", exact_intention_path, pair_query(names[0], names[1]),
                                     {}, {200, 404});
  if (!answer)
    return answer.error();
  if (answer->status == 404)
    return std::optional<Intention>();
  return std::optional(answer->value);
}

// -- create ----------------------------------------------------------------------------

// [[PARTITION/]NAMESPACE/]NAME
result<void> split_target(std::string text, std::string& partition, std::string& name_space,
                          std::string& name) {
  for (auto* part : {&name, &name_space, &partition}) {
    const auto slash = text.rfind('/');
    *part = text.substr(slash + 1);
    if (slash == std::string::npos)
      return {};
    text.resize(slash);
  }
  return failure{errc::bad_request, "input can contain at most two '/'"};
}

struct create_options {
  bool allow = false;
  bool deny = false;
  bool from_files = false;
  bool replace = false;
  std::map<std::string, std::string> meta;
};

result<intention_rows> intention_of_arguments(const word_list& names,
                                              const create_options& options) {
  if (names.size() != 2)
    return failure{errc::bad_request, "Must specify two arguments: source and destination"};
  if (auto local = refuse_peer_source(names[0]); !local)
    return local.error();
  intention_rows rules;
  auto& rule = *rules.Add();
  if (auto split = split_target(names[0], *rule.mutable_source_partition(),
                                *rule.mutable_source_ns(), *rule.mutable_source_name());
      !split)
    return failure{errc::bad_request, "Invalid intention source: " + split.error().detail};
  if (auto split = split_target(names[1], *rule.mutable_destination_partition(),
                                *rule.mutable_destination_ns(), *rule.mutable_destination_name());
      !split)
    return failure{errc::bad_request, "Invalid intention destination: " + split.error().detail};
  rule.set_action(options.deny ? "deny" : "allow");
  rule.mutable_meta()->insert(options.meta.begin(), options.meta.end());
  return rules;
}

// Any number of objects or arrays, as `jq -c` and `cat` produce them.
result<intention_rows> intentions_of_file(const std::string& file, const terminal& with) {
  const auto text = text_argument(file == "-" ? file : "@" + file, with);
  if (!text)
    return text.error();
  const auto label = (file == "-" ? "standard input" : file) + ": ";
  const auto documents = messages::hcl::json_documents(*text, 1);
  if (!documents)
    return failure{errc::bad_request, label + documents.error().detail};
  intention_rows all;
  for (const auto& document : *documents) {
    const auto rules = decode_intentions(document);
    if (!rules)
      return failure{errc::bad_request, label + rules.error().detail};
    if (const auto strict = decode_intentions(document, {.ignore_unknown = false}); !strict)
      with.err("Warning: " + label + strict.error().detail + " is ignored\n");
    all.MergeFrom(*rules);
  }
  return all;
}

result<intention_rows> intentions_of_files(const word_list& files, const create_options& options,
                                           const terminal& with) {
  if (options.allow || options.deny || !options.meta.empty())
    return failure{errc::bad_request, "-allow, -deny and -meta cannot be used with -file"};
  intention_rows all;
  for (const auto& file : files) {
    const auto rules = intentions_of_file(file, with);
    if (!rules)
      return rules.error();
    for (const auto& rule : *rules) {
      if (!rule.permissions().empty())
        return failure{errc::bad_request,
                       fmt::format("cannot create L7 intention from file {} using this CLI; use "
                                   "'{} config write' instead",
                                   go_quote(file), with.program)};
    }
    all.MergeFrom(*rules);
  }
  return all;
}

result<typed_response<confirmation>> put_intention(const api_client& client, const Intention& rule,
                                                   const std::string& id) {
  if (!id.empty())
    return client.expect("PUT", intention_path(id), {}, messages::to_json(rule));
  return client.expect("PUT", exact_intention_path,
                       pair_query(rule.source_name(), rule.destination_name()),
                       messages::to_json(rule));
}

// Returns whether it is new. The legacy API comes first, since only it assigns an ID and takes
// Meta; a destination that was edited in another way refuses it.
result<bool> store_intention(const api_client& client, const Intention& rule, bool replace) {
  if (!replace) {
    const auto created = client.expect("POST", intentions_path, {}, messages::to_json(rule));
    if (created)
      return true;
    const auto reason = created.error().reason;
    if (reason != messages::reasons::intention_not_legacy &&
        reason != messages::reasons::intention_exists)
      return created.error();
  }
  const auto before = find_intention(client, {rule.source_name(), rule.destination_name()});
  if (!before)
    return before.error();
  if (!*before && replace)
    return store_intention(client, rule, false);
  if (*before && !replace)
    return failure{errc::conflict, intention_summary(**before) + " exists; use -replace"};
  const auto written = put_intention(client, rule, *before ? (*before)->id() : std::string());
  return written ? result<bool>(!*before) : written.error();
}

int create_intention(command_context& ctx) {
  create_options options;
  ctx.flags.add("allow", &options.allow, "Allow the connections. This is the default.")
      .add("deny", &options.deny, "Deny the connections.")
      .add("file", &options.from_files,
           "Treat the arguments as JSON files; - reads standard input.")
      .add("meta", &options.meta, "Metadata as key=value. Can be repeated.")
      .add("replace", &options.replace,
           "Replace an intention with the same source and destination.");
  if (const auto done = ctx.parse())
    return *done;
  if (options.allow && options.deny)
    return complain(ctx, "Only one of -allow or -deny may be specified.");
  const auto rules = options.from_files ? intentions_of_files(ctx.flags.rest(), options, ctx)
                                        : intention_of_arguments(ctx.flags.rest(), options);
  if (!rules)
    return failed_request(ctx, "Error", rules.error());
  ctx.client.never_stale();
  for (const auto& rule : *rules) {
    warn_of_cut_traffic(ctx.client, rule, rule.action(), ctx);
    const auto is_new = store_intention(ctx.client, rule, options.replace);
    if (!is_new)
      return failed_request(ctx, "Error creating intention " + go_quote(intention_summary(rule)),
                            is_new.error());
    if (*is_new)
      ctx.out("Created: " + intention_summary(rule) + "\n");
  }
  return 0;
}

// -- the others ------------------------------------------------------------------------

int list_intentions(command_context& ctx) {
  ctx.add_format_flag();
  if (const auto done = ctx.parse())
    return *done;
  const auto answer = ctx.client.expect("GET", intentions_path);
  const auto rules = answer ? decode_intentions(answer->body) : answer.error();
  if (!rules)
    return failed_request(ctx, "Failed to retrieve the intentions list", rules.error());
  if (ctx.is_json())
    show_json(std::string_view(answer->body), ctx);
  else if (rules->empty())
    return complain(ctx, "There are no intentions.", 2);
  else
    ctx.out(intention_table(*rules));
  return 0;
}

int get_intention(command_context& ctx) {
  ctx.add_format_flag();
  if (const auto done = ctx.parse())
    return *done;
  const auto& names = ctx.flags.rest();
  const auto found = find_intention(ctx.client, names);
  if (!found)
    return failed_request(ctx, "Error reading the intention", found.error());
  if (!*found && names.size() == 1)
    return complain(ctx, "Intention not found with ID " + go_quote(names[0]));
  if (!*found)
    return complain(ctx, fmt::format("Intention not found with source {} and destination {}",
                                     go_quote(names[0]), go_quote(names[1])));
  ctx.out(ctx.is_json() ? messages::to_json(**found, true) + "\n" : intention_details(**found));
  return 0;
}

// By ID where there is one: a delete by name takes the IDs of the destination's other intentions,
// and fails if one of them has Meta.
result<typed_response<confirmation>> remove_intention(const api_client& client,
                                                      const word_list& names,
                                                      const terminal& with) {
  if (auto local = refuse_peer_source(names[0]); !local)
    return local.error();
  const auto found = find_intention(client, names);
  if (found && *found)
    warn_of_cut_traffic(client, **found, "", with);
  if (names.size() == 1)
    return client.expect("DELETE", intention_path(names[0]));
  if (found && *found && !(*found)->id().empty())
    return client.expect("DELETE", intention_path((*found)->id()));
  return client.expect("DELETE", exact_intention_path, pair_query(names[0], names[1]));
}

int delete_intention(command_context& ctx) {
  if (const auto done = ctx.parse())
    return *done;
  ctx.client.never_stale();
  if (const auto deleted = remove_intention(ctx.client, ctx.flags.rest(), ctx); !deleted)
    return failed_request(ctx, "Error deleting the intention", deleted.error());
  ctx.out("Intention deleted.\n");
  return 0;
}

int match_intentions(command_context& ctx) {
  ctx.add_format_flag();
  bool by_source = false;
  bool by_destination = false;
  ctx.flags.add("source", &by_source, "Match the service as the source.")
      .add("destination", &by_destination,
           "Match the service as the destination. This is the default.");
  if (const auto done = ctx.parse())
    return *done;
  if (by_source && by_destination)
    return complain(ctx, "Error: only one of -source or -destination may be specified");
  const auto answer = ctx.client.expect<json_object>(
      "GET", std::string(intentions_path) + "/match",
      {{"by", by_source ? "source" : "destination"}, {"name", ctx.flags.rest()[0]}});
  if (!answer)
    return failed_request(ctx, "Error matching the connection", answer.error());
  if (ctx.is_json()) {
    show_json(std::string_view(answer->body), ctx);
    return 0;
  }
  for (const auto& list : answer->value) {
    const auto rules = decode_intentions(boost::json::serialize(list.value()));
    if (!rules)
      return failed_request(ctx, "Error matching the connection", rules.error());
    for (const auto& rule : *rules)
      ctx.out(intention_summary(rule) + "\n");
  }
  return 0;
}

template <bool explains>
int check_connection(command_context& ctx) {
  ctx.add_format_flag();
  if (const auto done = ctx.parse())
    return *done == 0 ? 0 : check_failed;
  const auto& names = ctx.flags.rest();
  auto query = pair_query(names[0], names[1]);
  if (explains)
    query.emplace_back("explain", "");
  const auto answer = ctx.client.expect<messages::IntentionCheck>(
      "GET", std::string(intentions_path) + "/check", std::move(query));
  if (!answer) {
    failed_request(ctx, "Error checking the connection", answer.error());
    return check_failed;
  }
  const auto& checked = answer->value;
  if (ctx.is_json())
    show_json(std::string_view(answer->body), ctx);
  else if (explains)
    ctx.out(decision_explanation(checked));
  else
    ctx.out(checked.allowed() ? "Allowed\n" : "Denied\n");
  return checked.allowed() ? 0 : 1;
}

}  // namespace

std::vector<command> intention_commands() {
  std::vector<command> all = {
      {"intention create", "Allow or deny connections between two services",
       syntax::strict("[options] SRC DST | -file FILE..."),
       "Creates an intention from SRC to DST; * matches every service. With -file, each file "
       "contains one intention in JSON, or an array of them.",
       "$0 intention create web db\n$0 intention create -deny -replace '*' db", create_intention},
      {"intention list", "List intentions", syntax::lenient("[options]"),
       "Lists the intentions, highest precedence first. Exits with 2 if there are\nnone.",
       "$0 intention list", list_intentions},
      {"intention get", "Show an intention", syntax::strict("[options] SRC DST | ID"),
       "Shows the intention with exactly this source and destination, or this ID.",
       "$0 intention get web db\n$0 intention get peer:east/web db", get_intention},
      {"intention delete", "Delete an intention", syntax::strict("[options] SRC DST | ID"),
       "Deletes the intention with exactly this source and destination, or this ID.",
       "$0 intention delete web db", delete_intention},
      {"intention match", "List the intentions that apply to a service",
       syntax::strict("[options] SERVICE"),
       "Lists the intentions that apply to a destination or a source, in the order\n"
       "in which they are evaluated.",
       "$0 intention match db\n$0 intention match -source web", match_intentions},
      {"intention check", "Check whether a connection is allowed",
       syntax::strict("[options] SRC DST"),
       "Checks whether SRC may connect to DST. Exits with 0 if the connection is allowed, 1 if it "
       "is denied, and 2 on an error.",
       "$0 intention check web db\n$0 intention check peer:east/web db", check_connection<false>},
      {"intention why", "Explain why a connection is allowed or denied",
       syntax::strict("[options] SRC DST"),
       "Names the intention or default policy that decides whether SRC may connect\n"
       "to DST, and what it overrides. Exits with 0 if it is allowed, 1 if it is\n"
       "denied, and 2 on an error.",
       "$0 intention why web db", check_connection<true>},
  };
  for (auto& each : intention_audit_commands())
    all.push_back(std::move(each));
  return all;
}

}  // namespace troupe::gateway::cli
