// All intentions of a datacenter, for deciding about many pairs of services.
#pragma once

#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "messages/mesh/intention_rules.hpp"
#include "messages/mesh/topology.pb.h"
#include "storage/intention/read_intention.hpp"

namespace troupe::actors::topology {

class intention_index {
 public:
  // `proposed` takes the place of its destination's stored entry.
  intention_index(const storage::read_transaction& txn, const messages::TopologyViewpoint& from,
                  const messages::ServiceIntentions* proposed = nullptr);

  // `peer` is the source's; empty: this cluster. The decision points into this object.
  messages::intentions::decision decide(std::string_view source, std::string_view peer,
                                        std::string_view destination) const;

  const storage::intention_rows& all() const { return rows_; }
  bool default_allow() const { return default_allow_; }

 private:
  storage::intention_rows rows_;
  // By destination, peer and source, all folded. Several differ in the source's spelling.
  std::unordered_map<std::string, std::vector<const messages::Intention*>> by_pair_;
  bool default_allow_;
};

}  // namespace troupe::actors::topology
