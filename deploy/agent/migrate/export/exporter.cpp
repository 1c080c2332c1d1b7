#include "deploy/agent/migrate/export/exporter.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <clocale>
#include <cwctype>
#include <utility>

#include <boost/algorithm/string/erase.hpp>
#include <boost/endian/conversion.hpp>
#include <boost/locale/encoding_utf.hpp>
#include <fmt/format.h>

#include "actors/rpc/consul/server_standing.hpp"
#include "messages/ca/connect.pb.h"
#include "messages/catalog/service_ports.hpp"
#include "messages/network/host_port.hpp"
#include "storage/assembly/tables.hpp"
#include "storage/catalog/service_failover.hpp"

namespace troupe::agent::migrate {

namespace {

// Nodes, then their services, then the checks of those.
class catalog_export {
 public:
  explicit catalog_export(exporter& to) : to_(to) {}

  void add_row(const saved_state& state) {
    using namespace storage;
    static_assert(node_table::slot < service_table::slot &&
                  service_table::slot < check_table::slot);
    if (const auto node = state.row<node_table>()) {
      auto record = to_.encode(*node, "node " + node->node());
      rpc::set(record, "NodeMeta", record.take("Meta"));
      to_.add(record_type::registration, record);
      nodes_[node_table::key(node->node())] = {node->id(), node->address()};
    }
    if (auto service = state.row<service_table>())
      add_service(*service);
    if (const auto check = state.row<check_table>())
      add_check(*check);
    if (const auto place = state.row<coordinate_table>(); place && place->has_coord())
      to_.add(record_type::coordinates, rpc::array(std::array{to_.encode(*place, place->node())}));
  }

  std::vector<messages::RaftServer> voters;

 private:
  void add_to_node(const std::string& node, const char* member, rpc::value row) {
    to_.add(record_type::registration,
            rpc::object({{"Node", node}, {"SkipNodeUpdate", true}, {member, std::move(row)}}));
  }

  void add_service(messages::NodeService& service) {
    const auto subject = "service " + service.node() + "/" + service.id();
    if (const auto needed = versions::since_value(
            *messages::NodeService::descriptor()->FindFieldByName("kind"), service.kind());
        needed > to_.version) {
      left_out_.insert(storage::service_table::key(service.node(), service.id()));
      return to_.report_loss("Services of the kind " + service.kind() + " are left out.", subject,
                             needed);
    }
    if (!to_.has("NodeService", "Ports"))
      messages::fill_default_port(service);
    if (service.has_proxy())
      drop_later_extensions(to_, *service.mutable_proxy()->mutable_envoy_extensions(), subject);
    add_to_node(service.node(), "Service", to_.encode(service, subject));
    if (storage::failover_of(service))
      to_.report_loss("Failover by service meta has no effect.", subject);
    const auto says = [&](const char* key, std::string_view text) {
      return service.meta().contains(key) && service.meta().at(key) == text;
    };
    if (service.id() == "consul" && says("non_voter", "false") && !says("read_replica", "true"))
      server_ports_[storage::node_table::key(service.node())] = service.port();
  }

  void add_check(const messages::HealthCheck& check) {
    if (left_out_.contains(storage::service_table::key(check.node(), check.service_id())))
      return;
    add_to_node(check.node(), "Check",
                to_.encode(check, "check " + check.node() + "/" + check.check_id()));
    const auto port = server_ports_.find(storage::node_table::key(check.node()));
    if (port == server_ports_.end() || check.check_id() != "serfHealth" ||
        check.status() != "passing")
      return;
    const auto& [id, address] = nodes_[port->first];
    auto& voter = voters.emplace_back();
    voter.set_id(id);
    voter.set_node(check.node());
    voter.set_address(messages::host_port(address, std::to_string(port->second)));
  }

  exporter& to_;
  std::map<std::string, std::pair<std::string, std::string>> nodes_;  // their IDs and addresses
  std::map<std::string, std::int32_t> server_ports_;
  std::set<std::string> left_out_;
};

// troupe ignores the case of ASCII letters in names, and Consul that of all letters.
void refuse_merged_names(exporter& to, const saved_state& state, std::set<std::wstring>& seen) {
  using namespace storage;
  constexpr std::array folded_tables{node_table::slot, service_table::slot, check_table::slot,
                                     config_entry_table::slot, prepared_query_by_name_table::slot};
  const auto [slot, key] = state.where();
  if (std::ranges::count(folded_tables, slot) == 0 ||
      std::ranges::all_of(key, [](unsigned char each) { return each < 0x80; }))
    return;
  const auto subject = state.table() + " " + std::string(key);
  static auto* const unicode = ::newlocale(LC_CTYPE_MASK, "C.UTF-8", nullptr);
  if (unicode == nullptr)
    return to.report_loss("Consul may merge these names. Comparing them needs the locale C.UTF-8.",
                          subject);
  auto lower = boost::locale::conv::utf_to_utf<wchar_t>(subject);
  for (auto& each : lower)
    each = static_cast<wchar_t>(::towlower_l(each, unicode));
  if (!seen.insert(std::move(lower)).second)
    to.report_widening(
        "Consul would merge each of these with a record whose name differs only in case.", subject);
}

// Consul keeps a service's manual addresses in the record of its automatic one.
class virtual_ip_export {
 public:
  explicit virtual_ip_export(exporter& to) : to_(to) {}

  // Numbers that were given back are not used again.
  void add_row(const saved_state& state) {
    using table = storage::virtual_ip_table;
    const auto row = state.where().first == table::slot
                         ? storage::whole_row_of(state.where().second, state.bytes())
                         : std::nullopt;
    if (!row)
      return;
    const std::string_view key = row->key;
    const auto name = [&] { return std::string(key.substr(table::of_service("").size())); };
    if (key == table::highest())
      to_.add(record_type::free_virtual_ip,
              rpc::object({{"IP", address_of(row->value)}, {"IsCounter", true}}));
    else if (key.starts_with(table::of_service("")))
      services_[name()].address = address_of(row->value);
    else if (key.starts_with(table::all_given()) &&
             !services_[name()].manual.ParseFromString(std::string(row->value)))
      to_.report_loss("These manual virtual IPs are damaged.", name());
  }

  void finish() {
    const auto needed = versions::since("ServiceVirtualIP", "ManualIPs");
    for (auto& [name, of] : services_) {
      if (!of.manual.addresses().empty() && (needed > to_.version || of.address.empty())) {
        to_.report_loss("Manual virtual IPs are left out.", name, needed);
        of.manual.Clear();
      }
      const auto service = rpc::object({{"ServiceName", rpc::object({{"Name", name}})}});
      if (!of.address.empty())
        to_.add(record_type::virtual_ip,
                rpc::object({{"Service", service},
                             {"IP", of.address},
                             {"ManualIPs", rpc::array(of.manual.addresses())},
                             {"CreateIndex", to_.index},
                             {"ModifyIndex", to_.index}}));
    }
  }

 private:
  struct addresses {
    std::string address;
    messages::AssignVirtualIps manual;
  };

  // An offset, as an IPv4-mapped address.
  static std::string address_of(std::string_view text) {
    std::uint32_t number = 0;
    std::from_chars(text.data(), text.data() + text.size(), number);
    std::array<unsigned char, 16> bytes{};
    boost::endian::store_big_u64(&bytes[8], 0xffff'0000'0000U | number);
    return {bytes.begin(), bytes.end()};
  }

  exporter& to_;
  std::map<std::string, addresses> services_;
};

std::string with_needed_version(const std::string& text, versions::release needed,
                                versions::release target) {
  return needed == versions::never || needed <= target
             ? text
             : fmt::format("{} That needs Consul {} or later.", text, needed.text());
}

void export_data_row(exporter& to, const saved_state& state) {
  using namespace storage;
  if (auto entry = state.row<kv_table>()) {
    if (entry->expires_at() != 0)
      to.report_loss("These keys no longer expire.", entry->key());
    entry->clear_expires_at();
    return to.add(record_type::key, to.encode(*entry, entry->key()));
  }
  if (const auto session = state.row<session_table>())
    return to.add(record_type::session, to.encode(*session, "session " + session->name()));
  if (const auto query = state.row<prepared_query_table>()) {
    // Go lacks this escape, and Consul compiles each template as it starts.
    if (boost::algorithm::erase_all_copy(query->template_().regexp(), R"(\\)").find(R"(\C)") !=
        std::string::npos)
      return to.report_loss(R"(Query templates with \C in Regexp are left out.)", query->name());
    return to.add(record_type::query, to.encode(*query, "query " + query->name()));
  }
  if (const auto autopilot = state.row<autopilot_table>())
    return to.add(record_type::autopilot, to.encode(*autopilot, "autopilot"));
  if (const auto peering = state.row<peering_table>())
    return to.report_loss("Peerings and their imports are left out.", peering->name());
  if (const auto tracking = state.row<kv_tracked_table>())
    return to.report_loss("The history of these prefixes is left out.", tracking->prefix());
  if (const auto quota = state.row<kv_quota_table>())
    return to.report_loss("The quotas of these prefixes are left out.", quota->prefix());
  const auto slot = state.where().first;
  const auto row = whole_row_of(state.where().second, state.bytes());
  if (!row)  // the archive's reader has refused it
    return;
  if (slot == join_token_table::slot)
    to.report_loss(
        "Agents that enrolled with a join token need a certificate file and an agent token.", {});
  std::uint64_t number = 0;
  if (slot == kv_tombstone_table::slot && !row->key.empty() && decode_value(row->value, number))
    to.add(record_type::tombstone, rpc::object({{"Key", row->key}, {"ModifyIndex", number}}));
  if (slot == index_table::slot && row->key == index_names::acl_bootstrap &&
      decode_value(row->value, number))
    to.add_index(row->key, number);
}

}  // namespace

messages::result<versions::release> parse_export_version(std::string_view text) {
  const auto version = versions::parse_release(text);
  if ((text != version.text() && text != version.text() + ".0") || version < versions::oldest ||
      version.series() > versions::newest)
    return messages::failure{
        messages::errc::bad_request,
        fmt::format(
            "-consul-version must be from {0} to {1}, such as {2}. Later versions of Consul "
            "can upgrade from the format of {1}.",
            versions::oldest.text(), versions::newest.text(), versions::tested.text())};
  return text == versions::oldest.text() ? versions::tested : version;
}

rpc::value exporter::encode(const rpc::Message& row, const std::string& subject) {
  const auto drop = [&](const rpc::FieldDescriptor& field) {
    if (versions::restricts_access(field))
      report_widening("Consul lacks the field " + field.json_name() + ", which restricts access.",
                      subject, versions::since(field));
    else
      report_loss("The field " + field.json_name() + " is left out.", subject,
                  versions::since(field));
    return rpc::extra_field::drop;
  };
  auto made = rpc::consul_requests().encode(row, drop, version);
  messages::ensure(made.has_value());
  return *std::move(made);
}

void exporter::add(record_type type, const rpc::value& record) {
  (records_[type] += static_cast<char>(type)) += rpc::to_bytes(record);
}

void exporter::add_index(std::string_view name, std::uint64_t value) {
  add(record_type::index, rpc::object({{"Key", name}, {"Value", value}}));
}

void exporter::report_loss(const std::string& text, const std::string& subject,
                           versions::release needed) {
  found_.add({accepts_loss_ ? severity::warning : severity::blocker, "loss",
              with_needed_version(text, needed, version),
              accepts_loss_ ? "None: the loss is accepted."
                            : "Replace what depends on it, or give -accept-loss."},
             subject);
}

void exporter::report_widening(const std::string& text, const std::string& subject,
                               versions::release needed) {
  found_.add({severity::blocker, "access", with_needed_version(text, needed, version),
              "Replace it and remove it, while troupe's servers run. -accept-loss "
              "does not widen access."},
             subject);
}

// A service needs its virtual IP before it. Indexes come last, since other records set them too.
std::vector<std::string> exporter::take_pieces() {
  const auto take = [this](record_type type) { return std::exchange(records_[type], {}); };
  auto indexes = take(record_type::index);
  std::vector pieces{rpc::to_bytes(rpc::object({{"LastIndex", index}})),
                     take(record_type::virtual_ip), take(record_type::free_virtual_ip)};
  for (auto& [type, bytes] : records_)
    pieces.push_back(std::move(bytes));
  pieces.push_back(std::move(indexes));
  return pieces;
}

messages::result<exported_state> export_state(saved_state& state, versions::release version,
                                              bool accepts_loss, findings& found) {
  const auto source_index = state.facts().index();
  exporter to((source_index / rpc::export_index_step + 1) * rpc::export_index_step, version,
              accepts_loss, found);
  catalog_export catalog(to);
  virtual_ip_export virtual_ips(to);
  std::set<std::wstring> names;
  while (!state.at_end()) {
    refuse_merged_names(to, state, names);
    catalog.add_row(state);
    virtual_ips.add_row(state);
    export_data_row(to, state);
    export_acl_row(to, state);
    export_mesh_row(to, state);
    if (const auto read = state.advance(); !read)
      return read.error();
  }
  virtual_ips.finish();
  finish_ca(to);
  for (const auto& [key, text] :
       {std::pair("intention-format", "config-entry"), {"virtual-ips", "true"}})
    to.add(
        record_type::system_metadata,
        rpc::object(
            {{"Key", key}, {"Value", text}, {"CreateIndex", to.index}, {"ModifyIndex", to.index}}));
  for (const auto* table :
       {"kvs", "sessions", "prepared-queries", "config-entries", "acl-tokens", "acl-policies",
        "acl-roles", "connect-ca-roots", "connect-ca-builtin-serial"})
    to.add_index(table, to.index);
  return exported_state{to.index, source_index, to.take_pieces(), std::move(catalog.voters),
                        version};
}

}  // namespace troupe::agent::migrate
