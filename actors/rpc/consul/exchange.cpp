#include "actors/rpc/consul/exchange.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "messages/msgpack/fill_row.hpp"
#include "messages/msgpack/transcode.hpp"
#include "messages/msgpack_token.hpp"

namespace troupe::actors::consul {

namespace {

template <class Part>
const Part& part_of(const Message& whole, const std::string& name) {
  const auto* field = whole.GetDescriptor()->FindFieldByName(name);
  if (field == nullptr)
    return Part::default_instance();
  return dynamic_cast<const Part&>(whole.GetReflection()->GetMessage(whole, field));
}

// Of a write, the payload of its command.
const Message* payload_of(const Message& request) {
  const auto* field = request.GetDescriptor()->FindFieldByName("command");
  if (field == nullptr)
    return &request;
  const auto& command = request.GetReflection()->GetMessage(request, field);
  const auto* kind = command.GetReflection()->GetOneofFieldDescriptor(
      command, command.GetDescriptor()->oneof_decl(0));
  return kind == nullptr ? &command : &command.GetReflection()->GetMessage(command, kind);
}

m::failure unreadable(const m::failure& why) {
  return {m::errc::failed, "cannot read the Consul server's response: " + why.detail};
}

// Consumes the first of `rows`, unless it needs fill_row().
bool add_plain_row(std::string_view& rows, const FieldDescriptor& field, Message& into,
                   std::string& buffer) {
  auto rest = rows;
  buffer.clear();
  if (!m::msgpack::transcode(rest, *field.message_type(), buffer))
    return false;
  const bool is_read = into.GetReflection()->AddMessage(&into, &field)->ParseFromString(buffer);
  if (is_read)
    rows = rest;
  else
    into.GetReflection()->RemoveLast(&into, &field);
  return is_read;
}

m::result<value> parse_value(std::string_view bytes) {
  return bytes.empty() ? value() : m::msgpack::decoder(std::string(bytes)).next();
}

}  // namespace

reply reply::operator[](std::string_view key) const {
  if (with_->is_ok() && std::ranges::find(value_->keys, key) == value_->keys.end())
    with_->fail(unreadable({.detail = "it lacks " + std::string(key)}));
  return optional(key);
}

const value& reply::with_members(std::initializer_list<std::string_view> keys) const {
  for (const auto key : keys)
    (*this)[key];
  return *value_;
}

std::vector<reply> reply::items() const {
  std::vector<reply> all;
  all.reserve(value_->items.size());
  for (const auto& item : value_->items)
    all.emplace_back(*with_, item);
  return all;
}

m::QueryMeta query_meta(const std::function<std::uint64_t(std::string_view)>& number) {
  m::QueryMeta meta;
  meta.set_index(number("Index"));
  meta.set_known_leader(number("KnownLeader") != 0);
  meta.set_last_contact_ms(number("LastContact") / 1'000'000);
  meta.set_filtered(number("ResultsFilteredByACLs") != 0);
  return meta;
}

exchange::exchange(const local_agent& agent, std::unique_ptr<Message> request,
                   const Message& response, versions::release servers)
    : agent_(agent),
      request_(std::move(request)),
      empty_response_(response),
      servers_(servers),
      context_(&part_of<m::RequestContext>(*request_, "context")),
      options_(&part_of<m::ReadOptions>(*request_, "options")),
      consistency_(options_->consistency()),
      min_index_(options_->min_index()) {}

const std::string& exchange::datacenter() const {
  return context_->datacenter().empty() ? agent_.datacenter : context_->datacenter();
}

const std::string& exchange::token() const {
  return context_->this_node() || context_->has_other_node() ? context_->agent_token()
                                                             : context_->token();
}

// -- calls ------------------------------------------------------------------------------

reply exchange::query(std::string_view method, value arguments) {
  return body_of(find_response(call_kind::query, method, std::move(arguments)));
}

reply exchange::watch(std::string_view method, value arguments) {
  return body_of(find_response(call_kind::watch, method, std::move(arguments)));
}

reply exchange::read(std::string_view method, value arguments) {
  return body_of(find_response(call_kind::read, method, std::move(arguments)));
}

reply exchange::write(std::string_view method, value arguments) {
  return body_of(find_response(call_kind::write, method, std::move(arguments)));
}

void exchange::concurrently(const std::function<void()>& part) {
  const bool before = std::exchange(is_concurrent_, is_concurrent_ || !is_waiting_);
  part();
  is_concurrent_ = before;
}

void exchange::query_into(std::string_view method, value arguments, Message& into,
                          std::string_view results) {
  auto* found = find_response(call_kind::query, method, std::move(arguments));
  if (found == nullptr)
    return;
  std::string buffer;
  for (const auto& [field, path] : parse_field_names(*into.GetDescriptor(), results)) {
    const auto dot = path.find('.');
    auto member = member_of(*found, path.substr(0, dot));
    if (dot != std::string::npos && member != encoded_nil)
      member = find_member(member, path.substr(dot + 1));
    // Go sends nil for an empty list, so this is not the expected struct.
    if (member.empty())
      return fail(unreadable({.detail = "it lacks " + path}));
    const auto head = m::read_msgpack_token(member);
    const bool has_rows = field->is_repeated() && field->message_type() != nullptr && head &&
                          head->what == m::msgpack_token::kind::array;
    for (member.remove_prefix(has_rows ? head->head_bytes : 0); !member.empty() && !failure_;) {
      if (has_rows && add_plain_row(member, *field, into, buffer))
        continue;
      auto next = parse_value(take_value(member));
      if (!next)
        fail(unreadable(next.error()));
      else if (has_rows)
        decode(*next, *into.GetReflection()->AddMessage(&into, field));
      else
        decode(object({{field->name(), *std::move(next)}}), into);
    }
  }
}

void exchange::add_options(call_kind kind, value& arguments) {
  const auto add = [&](std::string_view key, literal member) {
    if (arguments[key].is == value::kind::nil)
      set(arguments, key, std::move(member));
  };
  add("Datacenter", datacenter());
  add("Token", token());
  if (kind == call_kind::write)
    return;
  add("AllowStale", consistency_ == m::STALE);
  add("RequireConsistent", consistency_ == m::CONSISTENT);
  if (kind != call_kind::query)
    return;
  add("Filter", options_->filter());
  add("PeerName", options_->peer());
  add("MergeCentralConfig", options_->merge_central_config());
  if (!options_->near().empty())
    add("Source", object({{"Datacenter", datacenter()}, {"Node", options_->near()}}));
  if (!options_->node_meta().empty())
    add("NodeMetaFilters",
        *consul_requests().encode(*options_,
                                  *m::ReadOptions::descriptor()->FindFieldByName("node_meta")));
}

// Null: the row cannot go on.
exchange::slot* exchange::find_response(call_kind kind, std::string_view method, value arguments) {
  const bool writes = kind == call_kind::write;
  if (failure_ || (is_waiting_ && (writes || !is_concurrent_)))
    return nullptr;
  if (arguments.is == value::kind::map)
    add_options(kind, arguments);
  const auto key =
      writes ? std::to_string(++writes_)
             : fmt::format("{} {} {}", method, static_cast<int>(kind), to_bytes(arguments));
  const auto [place, is_new] = slots_.try_emplace(key);
  auto& found = place->second;
  if (is_new) {
    found.sent = {key, std::string(method), std::move(arguments)};
    found.kind = kind;
  }
  if (!found.response) {
    send(found, kind == call_kind::query && !reads_first_ ? min_index_ : 0);
    is_waiting_ = true;
    return nullptr;
  }
  if (!*found.response) {
    failure_ = found.response->error();
    return nullptr;
  }
  has_written_ = has_written_ || writes;
  if (!writes && std::ranges::count(used_, &found) == 0)
    used_.push_back(&found);
  return &found;
}

void exchange::send(slot& one, std::uint64_t min_index) {
  if (std::exchange(one.is_in_flight, true))
    return;
  one.sent.min_index = min_index;
  calls_.push_back(one.sent);
}

reply exchange::body_of(slot* from) {
  static const value nil;
  if (from == nullptr)
    return {*this, nil};
  if (!from->decoded) {
    auto body = parse_value(**from->response);
    if (body && body->is == value::kind::bytes && from->sent.method.starts_with("ConfigEntry."))
      body = parse_values(body->bytes);
    if (!body) {
      fail(unreadable(body.error()));
      return {*this, nil};
    }
    from->decoded = *std::move(body);
  }
  return {*this, *from->decoded};
}

// -- values and failures ------------------------------------------------------------------

value exchange::encode(const Message& from) {
  auto made = consul_requests().encode(from, {}, servers_);
  if (made)
    return *std::move(made);
  fail(made.error());
  return object();
}

void exchange::decode(const value& from, Message& into) {
  fill(from, into, false);
}

void exchange::decode_strictly(const value& from, Message& into) {
  fill(from, into, true);
}

void exchange::fill(const value& from, Message& into, bool is_strict) {
  const auto filled =
      fill_row(from, into, {.keeps_derived = !is_strict, .skips_empty_structs = !is_strict});
  if (!filled)
    fail(unreadable(filled.error()));
  else if (is_strict && filled->is_enterprise)
    fail(unreadable({.detail = "it names a namespace or partition"}));
  else if (is_strict && !filled->unknown_fields.empty())
    fail(unreadable({.detail = "the unknown field " + filled->unknown_fields.front() +
                               " may restrict access"}));
}

void exchange::fail(m::failure why) {
  if (is_ok())
    failure_ = std::move(why);
}

void exchange::require(versions::release needed, std::string_view what) {
  if (needed > servers_)
    fail(unsupported(what, needed, servers_));
}

std::optional<m::failure> exchange::recover(m::errc code) {
  return failure_ && failure_->code == code ? std::exchange(failure_, std::nullopt) : std::nullopt;
}

// -- running --------------------------------------------------------------------------------

void exchange::translate(const Message& request, Message& response) {
  const auto row = consul_requests().find(*request.GetDescriptor());
  if (!row)
    return fail(row.error());
  arguments_ = object();
  std::vector<const FieldDescriptor*> fields;
  request.GetReflection()->ListFields(request, &fields);
  for (const auto* field : fields) {
    const auto listed = std::ranges::find((*row)->fields, field, &field_names::value_type::first);
    if (listed == (*row)->fields.end()) {
      if (field->name() != "context" && field->name() != "options" && has_content(request, *field))
        return fail(unsupported("the option " + field->name()));
    } else if (!listed->second.empty()) {
      const auto needed = versions::find(request.GetDescriptor()->name(), field->json_name());
      if (needed > servers_ && !has_content(request, *field))
        continue;
      require(needed.value_or(versions::oldest), "the field " + field->json_name());
      auto member = consul_requests().encode(request, *field, {}, servers_);
      if (!member)
        return fail(member.error());
      set(arguments_, listed->second, *std::move(member));
    }
  }
  (*row)->translate(*this, request, response);
}

std::string_view exchange::member_of(slot& one, std::string_view key) {
  if (one.members.empty())
    one.members = split_map(**one.response);
  const auto found = one.members.find(key);
  return found == one.members.end() ? std::string_view() : found->second;
}

m::QueryMeta exchange::meta_of(slot& one) {
  const auto number = [&](std::string_view key) -> std::uint64_t {
    if (!one.decoded)
      return m::read_msgpack_token(member_of(one, key)).value_or(m::msgpack_token()).bits;
    const auto& body = *one.decoded;
    return (body.is == value::kind::array && !body.items.empty() ? body.items.back() : body)[key]
        .bits;
  };
  return query_meta(number);
}

m::QueryMeta exchange::combined_meta() {
  const auto is_plain = [](const slot* one) { return one->kind == call_kind::read; };
  if (!std::ranges::all_of(used_, is_plain))
    std::erase_if(used_, is_plain);
  m::QueryMeta all;
  all.set_known_leader(true);
  for (auto* one : used_) {
    const auto meta = meta_of(*one);
    all.set_index(is_plain(one) ? std::max(all.index(), meta.index()) : all.index() + meta.index());
    all.set_known_leader(all.known_leader() && (meta.known_leader() || meta.index() == 0));
    all.set_last_contact_ms(std::max(all.last_contact_ms(), meta.last_contact_ms()));
    all.set_filtered(all.filtered() || meta.filtered());
  }
  if (watches_one_table_ && !used_.empty()) {
    const auto index_of = [](slot* one) { return meta_of(*one).index(); };
    const auto [lowest, highest] = std::ranges::minmax(used_, {}, index_of);
    // A result with a warning differs from one without, also if the table has not changed.
    all.set_index(index_of(lowest) + index_of(highest) + (warning_.empty() ? 0 : 1));
  }
  all.set_index(std::max<std::uint64_t>(all.index(), 1));
  all.set_consistency(consistency_);
  all.set_cluster_id(consul_cluster_id);
  return all;
}

// A row that watches nothing waits too, or its caller would spin.
bool exchange::keeps_waiting(std::uint64_t index) {
  if (index != min_index_)
    return false;
  for (auto* one : used_) {
    if (one->kind != call_kind::read)
      send(*one, std::max<std::uint64_t>(meta_of(*one).index(), 1));
  }
  return true;
}

exchange::step exchange::run() {
  used_.clear();
  failure_.reset();
  warning_.clear();
  writes_ = 0;
  is_waiting_ = false;
  const std::unique_ptr<Message> response(empty_response_.New());
  translate(*payload_of(*request_), *response);
  if (failure_) {
    if (has_written_)
      failure_->code = m::errc::maybe_done;
    return {{}, *failure_};
  }
  if (is_waiting_)
    return {std::exchange(calls_, {}), {}};
  const auto meta = combined_meta();
  if (const auto most = options_->max_stale_ms();
      consistency_ == m::STALE && most > 0 && std::cmp_greater(meta.last_contact_ms(), most)) {
    consistency_ = m::LEADER;
    return run();
  }
  if (keeps_waiting(meta.index()))
    return {std::exchange(calls_, {}), {}};
  if (const auto* field = response->GetDescriptor()->FindFieldByName("meta"))
    response->GetReflection()->MutableMessage(response.get(), field)->MergeFrom(meta);
  return {{}, response->SerializeAsString(), warning_};
}

void exchange::on_response(const std::string& key, std::shared_ptr<const call_result> response) {
  const auto found = slots_.find(key);
  if (found == slots_.end())
    return;
  found->second.is_in_flight = false;
  found->second.response = std::move(response);
  found->second.decoded.reset();
  found->second.members.clear();
  // Plain reads that were made before this call blocked may predate its response.
  if (found->second.sent.min_index != 0)
    std::erase_if(slots_, [](const auto& each) {
      return each.second.response && each.second.kind == call_kind::read;
    });
}

void exchange::end_wait() {
  if (std::exchange(min_index_, 0) == 0)
    return;
  // Plain reads are as old as the wait.
  std::erase_if(slots_, [](const auto& each) {
    const auto& one = each.second;
    return one.response ? one.kind == call_kind::read : one.sent.min_index != 0;
  });
}

std::size_t exchange::response_bytes() const {
  std::size_t bytes = 0;
  for (const auto& [key, one] : slots_)
    bytes += one.response && *one.response ? (*one.response)->size() : 0;
  return bytes;
}

}  // namespace troupe::actors::consul
