#include "gateway/dns/answer.hpp"

#include <algorithm>
#include <bitset>
#include <cstdint>
#include <functional>
#include <numeric>
#include <span>
#include <utility>

#include "messages/limits/dns.hpp"
#include "messages/lookup/sources.hpp"

namespace troupe::gateway::dns {

namespace {

using namespace std::string_view_literals;

constexpr std::size_t nameservers_max = 3;     // Consul's
constexpr std::size_t plain_udp_glue_max = 5;  // of one SRV target, as in Consul
constexpr auto nameserver_label = "\x02ns"sv;
constexpr auto mailbox_label = "\x0ahostmaster"sv;

bool is_address_type(record_type type) {
  return type == record_type::a || type == record_type::aaaa;
}

record_type type_of(const named_address& address) {
  return address.length == 4 ? record_type::a : record_type::aaaa;
}

// An instance may give its service's own name as its address. As in Consul, that name then leads to
// the instance's node.
bool is_alias(const instance& it, std::string_view name) {
  return !it.host.empty() && (it.node_address.length == 0 || !same_label(it.host, name));
}

const named_address& plain_address(const instance& it) {
  return it.host.empty() ? it.address : it.node_address;
}

// Which addresses stand in some records. These are looked through only where a hash says they may.
class address_set {
 public:
  bool is_new(const named_address& address, std::span<const record> among) {
    const std::string_view bytes(reinterpret_cast<const char*>(address.bytes.data()),
                                 address.length);
    auto seen = hashes_[std::hash<std::string_view>()(bytes) % hashes_.size()];
    const bool is_there = seen && std::ranges::any_of(among, [&](const record& each) {
                            return each.address == address;
                          });
    seen = true;
    return !is_there;
  }

 private:
  std::bitset<16'384> hashes_;  // four for each address that the longest message holds
};

class builder {
 public:
  builder(const question& question, const asked_name& asked, const findings& found,
          const answer_needs& needs, reply& out)
      : question_(question),
        asked_(asked),
        found_(found),
        needs_(needs),
        out_(out),
        first_draw_(needs.random) {}

  void build() {
    out_.clear();
    out_.authoritative = true;
    out_.for_client = found_.of_query;
    out_.stale_age = found_.stale_age;
    if (question_.type == record_type::soa && asked_.kind != asked_kind::reverse)
      return zone();
    if (question_.type == record_type::ns && asked_.kind != asked_kind::reverse)
      return nameservers(out_.answers);
    switch (asked_.kind) {
      case asked_kind::node:
        return node();
      case asked_kind::service:
      case asked_kind::connect:
      case asked_kind::ingress:
      case asked_kind::query:
        return service();
      case asked_kind::address:
        return address(asked_.address);
      case asked_kind::virtual_ip:
        return found_.instances.empty() ? no_such_name()
                                        : address(found_.instances.front()->address);
      case asked_kind::reverse:
        return pointers();
      case asked_kind::branch:
        return branch();
      default:
        return no_such_name();
    }
  }

 private:
  std::string_view domain() const { return needs_.settings.domains[asked_.domain].wire; }
  wire_name own_name() const { return {{}, question_.name}; }
  wire_name in_domain(std::string_view labels) const { return {labels, domain()}; }
  std::uint32_t node_ttl() const { return needs_.settings.node_ttl_s; }

  // -- records ---------------------------------------------------------------

  record address_record(const wire_name& owner, const named_address& address,
                        std::uint32_t ttl_s) const {
    record made;
    made.owner = owner;
    made.type = type_of(address);
    made.ttl_s = ttl_s;
    made.address = address;
    return made;
  }

  record name_record(record_type type, const wire_name& target, std::uint32_t ttl_s) const {
    record made;
    made.owner = own_name();
    made.type = type;
    made.ttl_s = ttl_s;
    made.target = target;
    return made;
  }

  record soa_record() const {
    auto made =
        name_record(record_type::soa, in_domain(nameserver_label), needs_.settings.soa.min_ttl_s);
    made.owner = in_domain({});
    made.text = mailbox_label;
    made.serial = needs_.unix_time_s;
    return made;
  }

  void texts(const instance& of, const wire_name& owner, std::uint32_t ttl_s,
             std::vector<record>& to, std::uint32_t of_answer) const {
    for (const auto& text : of.texts) {
      auto made = name_record(record_type::txt, {}, ttl_s);
      made.owner = owner;
      made.text = text;
      made.of_answer = of_answer;
      to.push_back(made);
    }
  }

  // -- outcomes ----------------------------------------------------------------

  void no_such_name() {
    out_.code = reply_code::no_such_name;
    out_.authorities.push_back(soa_record());
  }

  // The name exists, with records of other types.
  void no_data() { out_.authorities.push_back(soa_record()); }

  void zone() {
    out_.answers.push_back(soa_record());
    nameservers(out_.authorities);
  }

  void nameservers(std::vector<record>& to) {
    set_order();
    std::size_t named = 0;
    for (std::size_t n = 0; n < order_.size(); ++n) {
      const auto& server = nth(n);
      if (server.node.empty() || named == nameservers_max)
        continue;
      auto made = name_record(record_type::ns, in_domain(server.node), node_ttl());
      made.owner = in_domain({});
      to.push_back(made);
      if (server.host.empty()) {
        auto glue = address_record(in_domain(server.node), server.address, node_ttl());
        // Glue of the authority section stays or goes with it.
        glue.of_answer = static_cast<std::uint32_t>(&to == &out_.answers ? named : 0);
        out_.additionals.push_back(glue);
      }
      ++named;
    }
  }

  // -- kinds ----------------------------------------------------------------------

  // NXDOMAIN would deny all names below it (RFC 8020). It stays for a label that is no datacenter,
  // because an empty response ends the search list of some resolvers.
  void branch() {
    const auto is_asked = [this](const auto& name) { return same_label(name, asked_.datacenter); };
    if (asked_.datacenter.empty() || is_configured_datacenter(needs_.settings, asked_.datacenter) ||
        std::ranges::any_of(found_.datacenters, is_asked))
      return no_data();
    no_such_name();
  }

  // Like _tcp.service, which has RFC 2782 names below it.
  bool is_protocol_label() const {
    return asked_.name.starts_with('_') && asked_.name == question_.labels().front();
  }

  void node() {
    if (found_.instances.empty())
      return no_such_name();
    const auto& it = *found_.instances.front();
    const auto type = question_.type;
    const bool asks_text = type == record_type::txt || type == record_type::any;
    if (is_address_type(type) || type == record_type::any)
      node_address(it);
    else if (type == record_type::cname && !it.host.empty())
      out_.answers.push_back(name_record(record_type::cname, {{}, it.host}, node_ttl()));
    else if (type != record_type::txt && type != record_type::srv)
      return no_data();
    if (out_.code != reply_code::ok)
      return;
    if (asks_text)
      texts(it, own_name(), node_ttl(), out_.answers, 0);
    else if (!out_.answers.empty() && needs_.settings.node_meta_txt)
      texts(it, own_name(), node_ttl(), out_.additionals, 0);
  }

  void node_address(const instance& it) {
    if (!it.host.empty())
      return alias(it, node_ttl());
    if (const auto& fits = address_for(it, question_.name); fits.length != 0)
      out_.answers.push_back(address_record(own_name(), fits, node_ttl()));
  }

  // The address of the asked family; length 0: there is none.
  named_address address_for(const instance& it, std::string_view name) const {
    if (question_.type == record_type::a && it.lan_v4.length != 0)
      return it.lan_v4;
    if (question_.type == record_type::aaaa && it.lan_v6.length != 0)
      return it.lan_v6;
    const auto& address = plain_address(it);
    const bool fits = !is_address_type(question_.type) || type_of(address) == question_.type;
    return fits && !is_alias(it, name) ? address : named_address{};
  }

  void service() {
    if (found_.instances.empty())
      return is_protocol_label() ? no_data() : no_such_name();
    set_order();
    const auto& name = found_.of_query ? found_.service : asked_.name;
    const auto ttl_s = found_.ttl_s.value_or(ttl_of_service(needs_.settings, name));
    switch (question_.type) {
      case record_type::a:
      case record_type::aaaa:
      case record_type::any:
      case record_type::txt:
        service_addresses(ttl_s);
        break;
      case record_type::srv:
        service_places(ttl_s);
        break;
      case record_type::cname:
        first_host(ttl_s);
        break;
      default:
        break;
    }
    if (out_.answers.empty() && out_.code == reply_code::ok)
      no_data();
  }

  bool is_full(std::size_t addresses) const {
    const auto limit = needs_.settings.a_record_limit;
    return limit > 0 && addresses >= static_cast<std::size_t>(limit);
  }

  // One more than fits is made, so that write_reply() sees that there is more.
  bool has_room() const {
    return out_.answers.size() <= answers_allowed(out_, needs_.room) &&
           bytes_min_ <= needs_.room.bytes_max;
  }

  void service_addresses(std::uint32_t ttl_s) {
    address_set seen;
    for (std::size_t n = 0; n < order_.size() && has_room() && !is_full(out_.answers.size()); ++n) {
      const auto address = address_for(nth(n), question_.name);
      if (address.length == 0 || !seen.is_new(address, out_.answers))
        continue;
      out_.answers.push_back(address_record(own_name(), address, ttl_s));
      bytes_min_ += least_bytes_of(out_.answers.back());
    }
    if (out_.answers.empty())
      first_host(ttl_s);
  }

  // A name may have one CNAME, and nothing beside it (RFC 1034 section 3.6.2).
  void first_host(std::uint32_t ttl_s) {
    for (std::size_t n = 0; n < order_.size(); ++n) {
      const auto& it = nth(n);
      if (!is_alias(it, question_.name))
        continue;
      alias(it, ttl_s);
      return;
    }
  }

  // With what stands behind it, if that is known.
  void alias(const instance& it, std::uint32_t ttl_s) {
    out_.answers.push_back(name_record(record_type::cname, {{}, it.host}, ttl_s));
    if (question_.type == record_type::cname)
      return;
    if (follow(it.host, ttl_s, out_.answers))
      return;
    out_.answers.clear();
    out_.code = reply_code::server_failure;
  }

  void service_places(std::uint32_t ttl_s) {
    for (std::size_t n = 0; n < order_.size() && has_room(); ++n) {
      const auto& it = nth(n);
      const auto additionals = out_.additionals.size();
      const auto number = static_cast<std::uint32_t>(out_.answers.size());
      const bool has_host = is_alias(it, question_.name);
      const wire_name target = has_host ? wire_name{{}, it.host} : in_domain(it.target);
      auto made = name_record(record_type::srv, target, ttl_s);
      made.port = it.port;
      made.weight = it.weight;
      out_.answers.push_back(made);
      bytes_min_ += least_bytes_of(made);
      if (!has_host)
        add(address_record(target, plain_address(it), ttl_s), out_.additionals);
      else if (number < needs_.room.answers_max)
        glue(it.host, ttl_s);
      const auto first_text = out_.additionals.size();
      if (needs_.settings.node_meta_txt && !it.node.empty())
        texts(it, in_domain(it.node), ttl_s, out_.additionals, number);
      for (const auto& each : std::span(out_.additionals).subspan(first_text))
        bytes_min_ += least_bytes_of(each);
      for (auto& each : std::span(out_.additionals).subspan(additionals))
        each.of_answer = number;
    }
  }

  // The name is the answer. What was not asked for is told all the same, as more.
  void address(const named_address& told) {
    const bool fits = question_.type == record_type::any || question_.type == type_of(told);
    auto& to = fits ? out_.answers : out_.additionals;
    const bool known_type = is_address_type(question_.type) || question_.type == record_type::any ||
                            question_.type == record_type::srv ||
                            question_.type == record_type::txt;
    if (!known_type)
      return no_data();
    to.push_back(address_record(own_name(), told, node_ttl()));
  }

  void pointers() {
    for (const auto& each : found_.pointers)
      out_.answers.push_back(
          name_record(record_type::ptr, {each, needs_.settings.domains.front().wire}, node_ttl()));
    if (out_.answers.empty())
      no_such_name();
  }

  // -- CNAME and SRV targets -----------------------------------------------------------

  void add(const record& made, std::vector<record>& to) {
    to.push_back(made);
    bytes_min_ += least_bytes_of(made);
  }

  // A chain that is too long costs this target its additional records, not the others their answer.
  void glue(std::string_view host, std::uint32_t ttl_s) {
    const auto records = out_.additionals.size();
    const auto bytes = bytes_min_;
    if (follow(host, ttl_s, out_.additionals))
      return;
    out_.additionals.resize(records);
    bytes_min_ = bytes;
  }

  // Appends the addresses of `host`, after the CNAMEs that lead to them. A loop ends with each of
  // its CNAMEs once, from which a resolver can tell it. False: the chain is too long.
  bool follow(std::string_view host, std::uint32_t ttl_s, std::vector<record>& to) {
    std::vector<std::string_view> owners;
    if (&to == &out_.answers)
      owners.push_back(question_.name);
    while (std::ranges::none_of(owners, [&](auto each) { return same_label(each, host); })) {
      const auto* target = needs_.targets != nullptr ? needs_.targets->find(host) : nullptr;
      if (target == nullptr) {
        out_.unresolved.push_back(host);
        return true;
      }
      out_.stale_age = std::max(out_.stale_age, target->stale_age);
      const auto next = add_addresses(host, *target, ttl_s, to);
      if (next.empty())
        return true;
      if (owners.size() == messages::limits::dns_cname_chain_max) {
        out_.has_endless_chain = true;
        return false;
      }
      auto made = name_record(record_type::cname, {{}, next}, ttl_s);
      made.owner = {{}, host};
      add(made, to);
      owners.push_back(std::exchange(host, next));
    }
    out_.has_endless_chain = true;
    return true;
  }

  // Returns the host that `host` is an alias of, if it has no address of the asked family. Starting
  // at a drawn instance spreads clients, and costs nothing for the instances that do not fit.
  std::string_view add_addresses(std::string_view host, const findings& target, std::uint32_t ttl_s,
                                 std::vector<record>& to) {
    const auto count = target.instances.size();
    const bool keeps_order = target.keeps_order() || count == 0;
    const auto start = keeps_order ? 0 : first_draw_.fork(host).below(count);
    const bool is_capped = &to == &out_.additionals && needs_.room.answers_max != SIZE_MAX;
    const auto first = to.size();
    address_set seen;
    std::string_view next;
    for (std::size_t n = 0; n < count; ++n) {
      const auto added = to.size() - first;
      if ((added > 0 && !has_room()) || (is_capped && added == plain_udp_glue_max) ||
          (!target.of_recursor && is_full(added)))
        break;
      const auto& it = *target.instances[(start + n) % count];
      const auto address = address_for(it, host);
      if (address.length != 0 && seen.is_new(address, std::span(to).subspan(first)))
        add(address_record({{}, host}, address, ttl_s), to);
      if (next.empty() && is_alias(it, host))
        next = it.host;
    }
    return to.size() == first ? next : std::string_view();
  }

  // -- order -------------------------------------------------------------------------

  void set_order() {
    order_.resize(found_.instances.size());
    std::iota(order_.begin(), order_.end(), 0U);
    drawn_ = found_.keeps_order() ? order_.size() : 0;
    is_by_source_ = messages::is_source_list(asked_.datacenter);
    if (needs_.settings.prioritize_by_locality && !found_.ignores_locality && !found_.of_query &&
        !is_by_source_)
      keep_nearest();
  }

  // Only instances that would be in the answer without a preference count as healthy.
  void keep_nearest() {
    const auto has_address = [this](const instance_ptr& it) {
      return address_for(*it, question_.name).length != 0;
    };
    const bool lists_addresses =
        question_.type != record_type::cname && std::ranges::any_of(found_.instances, has_address);
    messages::proximity_counts healthy;
    for (const auto& each : found_.instances) {
      if (each->weight > 0 &&
          (question_.type == record_type::srv ||
           (lists_addresses ? has_address(each) : is_alias(*each, question_.name))))
        healthy.add(each->proximity);
    }
    const auto radius = messages::preferred_radius(healthy, found_.registered);
    std::erase_if(order_, [&](auto at) { return found_.instances[at]->proximity > radius; });
  }

  // Instances are shuffled only within their datacenter, so that the nearest come first.
  std::size_t candidates_for(std::size_t n) const {
    if (!is_by_source_)
      return order_.size() - n;
    const auto rest = std::span(found_.instances).subspan(n);
    return static_cast<std::size_t>(
        std::ranges::upper_bound(rest, rest.front()->source, {}, &instance::source) - rest.begin());
  }

  // Fisher and Yates, as far as is needed; every answer anew, so that clients which take the first
  // one spread.
  const instance& nth(std::size_t n) {
    for (; drawn_ <= n; ++drawn_)
      std::swap(order_[drawn_], order_[drawn_ + needs_.random.below(candidates_for(drawn_))]);
    return *found_.instances[order_[n]];
  }

  const question& question_;
  const asked_name& asked_;
  const findings& found_;
  const answer_needs& needs_;
  reply& out_;
  const shuffler first_draw_;  // before any instance was drawn
  std::vector<std::uint32_t> order_;
  bool is_by_source_ = false;
  std::size_t drawn_ = 0;                              // so many of it are settled
  std::size_t bytes_min_ = least_bytes_of(question_);  // of the reply so far
};

}  // namespace

std::size_t shuffler::below(std::size_t bound) {
  state_ ^= state_ >> 12;
  state_ ^= state_ << 25;
  state_ ^= state_ >> 27;
  const auto drawn = (state_ * 0x2545f4914f6cdd1dULL) >> 32;
  // Lemire's multiplication: no division, and a bias below one in a million for what fits a packet.
  return static_cast<std::size_t>((drawn * bound) >> 32);
}

shuffler shuffler::fork(std::string_view name) const {
  return shuffler(state_ ^ std::hash<std::string_view>()(name));
}

wanted what_is_wanted(const question& question, const asked_name& asked) {
  if (asked.kind == asked_kind::elsewhere)
    return wanted::recursion;
  if (asked.kind == asked_kind::reverse) {
    const bool of_pointers = question.type == record_type::ptr || question.type == record_type::any;
    return of_pointers ? wanted::pointers : wanted::recursion;
  }
  if (question.type == record_type::soa || question.type == record_type::ns)
    return wanted::nameservers;
  if (asked.kind == asked_kind::branch && !asked.datacenter.empty())
    return wanted::datacenters;
  return what_is_wanted(asked.kind);
}

wanted what_is_wanted(asked_kind kind) {
  switch (kind) {
    case asked_kind::elsewhere:
    case asked_kind::reverse:
      return wanted::recursion;
    case asked_kind::node:
      return wanted::node;
    case asked_kind::service:
    case asked_kind::connect:
    case asked_kind::ingress:
    case asked_kind::virtual_ip:
      return wanted::instances;
    case asked_kind::query:
      return wanted::query;
    default:
      return wanted::nothing;
  }
}

void build_answer(const question& question, const asked_name& asked, const findings& found,
                  const answer_needs& needs, reply& out) {
  builder(question, asked, found, needs, out).build();
  if (!out.stale_age)
    return;
  // See last_results::find().
  if (found.is_empty()) {
    for (auto& each : out.authorities)
      each.ttl_s = std::min<std::uint32_t>(each.ttl_s, messages::limits::dns_stale_ttl.count());
    return;
  }
  // Old findings cannot prove that a name does not exist.
  if (out.code != reply_code::ok) {
    out.clear();
    out.code = reply_code::server_failure;
  }
  for (auto* section : {&out.answers, &out.additionals})
    for (auto& each : *section)
      each.ttl_s = messages::limits::dns_stale_ttl.count();
}

}  // namespace troupe::gateway::dns
