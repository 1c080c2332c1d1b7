// Converts troupe's state into the records of a Consul 1.14 snapshot.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "actors/rpc/consul/request_table.hpp"
#include "deploy/agent/migrate/findings.hpp"
#include "deploy/agent/migrate/saved_state.hpp"
#include "messages/ca/connect.pb.h"
#include "messages/cluster/raft.pb.h"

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
};

// Reports what Consul cannot hold: as a warning if the loss is accepted, and else as a blocker.
// What would widen access always blocks. Equal snapshots give equal bytes.
messages::result<exported_state> export_state(saved_state& state, bool accepts_loss,
                                              findings& found);

// What the parts of the conversion share.
class exporter {
 public:
  exporter(std::uint64_t export_index, bool accepts_loss, findings& found)
      : index(export_index), accepts_loss_(accepts_loss), found_(found) {}

  // Reports each field that it leaves out.
  rpc::value encode(const rpc::Message& row, const std::string& subject);
  void add(record_type type, const rpc::value& record);
  void add_index(std::string_view name, std::uint64_t value);
  void report_loss(const std::string& text, const std::string& subject);
  void report_widening(const std::string& text, const std::string& subject);
  std::vector<std::string> take_pieces();

  const std::uint64_t index;
  std::set<std::string> made_policies;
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

}  // namespace troupe::agent::migrate
