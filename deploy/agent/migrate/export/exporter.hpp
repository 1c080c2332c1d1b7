// Converts troupe's state into the records of a Consul snapshot.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "actors/rpc/consul/request_table.hpp"
#include "deploy/agent/migrate/findings.hpp"
#include "deploy/agent/migrate/saved_state.hpp"
#include "messages/acl/acl.pb.h"
#include "messages/ca/connect.pb.h"
#include "messages/cluster/raft.pb.h"
#include "messages/extensions/extension.hpp"

namespace troupe::agent::migrate {

namespace rpc = actors::consul;

// By Consul's numbers.
enum class record_type : std::uint8_t {
  registration = 0,
  key = 2,
  session = 3,
  tombstone = 5,
  coordinates = 6,
  query = 7,
  autopilot = 9,
  ca_root = 13,
  ca_key = 14,
  ca_configuration = 15,
  index = 16,
  token = 17,
  policy = 19,
  config_entry = 22,
  role = 23,
  binding_rule = 25,
  auth_method = 27,
  system_metadata = 31,
  virtual_ip = 32,
  free_virtual_ip = 33,
};

struct exported_state {
  std::uint64_t index = 0;  // above every index of the source
  std::uint64_t source_index = 0;
  std::vector<std::string> pieces;           // of state.bin
  std::vector<messages::RaftServer> voters;  // the servers that are healthy in the catalog
  versions::release version = versions::tested;
};

// Of -consul-version. 1.14 stands for the tested release, and a later series for its first.
messages::result<versions::release> parse_export_version(std::string_view text);

// Reports what that version cannot hold: as a warning if the loss is accepted, and else as a
// blocker. What would widen access always blocks. Equal snapshots give equal bytes.
messages::result<exported_state> export_state(saved_state& state, versions::release version,
                                              bool accepts_loss, findings& found);

// What the parts of the conversion share.
class exporter {
 public:
  exporter(std::uint64_t export_index, versions::release target, bool accepts_loss, findings& found)
      : index(export_index), version(target), accepts_loss_(accepts_loss), found_(found) {}

  // `name` as for versions::find().
  bool has(std::string_view type, std::string_view name) const {
    return versions::since(type, name) <= version;
  }
  // Reports each field that it leaves out.
  rpc::value encode(const rpc::Message& row, const std::string& subject);
  void add(record_type type, const rpc::value& record);
  void add_index(std::string_view name, std::uint64_t value);
  // `needed` is the version that would keep it.
  void report_loss(const std::string& text, const std::string& subject,
                   versions::release needed = versions::never);
  void report_widening(const std::string& text, const std::string& subject,
                       versions::release needed = versions::never);
  std::vector<std::string> take_pieces();

  const std::uint64_t index;
  const versions::release version;
  std::set<std::string> made_policies;
  std::map<std::string, messages::AclPolicy>
      policies;  // by ID; their table precedes those of links
  std::vector<messages::CaRootSet> roots;
  messages::CaConfiguration ca;

 private:
  bool accepts_loss_;
  findings& found_;
  std::map<record_type, std::string> records_;
};

// Each ignores the rows of other tables.
void export_acl_row(exporter& to, const saved_state& state);
void export_mesh_row(exporter& to, const saved_state& state);
void finish_ca(exporter& to);

void drop_later_extensions(exporter& to, messages::extensions::extension_list& all,
                           const std::string& subject);

}  // namespace troupe::agent::migrate
