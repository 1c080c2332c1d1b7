#include "gateway/dns/list_findings.hpp"

#include <algorithm>
#include <memory>
#include <utility>

#include "actors/rpc/results/encoded_answer.hpp"
#include "actors/rpc/results/list_delta.hpp"
#include "messages/catalog/wan_addresses.hpp"

namespace troupe::gateway::dns {

namespace {

const std::vector<actors::row_digest>& digests_in(const findings& known) {
  static const std::vector<actors::row_digest> none;
  return known.origin ? known.origin->digests : none;
}

// Takes the rows in order.
class list_assembly {
 public:
  list_assembly(const findings& known, const instance_rules& rules) : known_(known), rules_(rules) {
    found_.instances.reserve(known.instances.size() + 1);
    origin_.digests.reserve(digests_in(known).size() + 1);
    origin_.positions.reserve(origin_.digests.capacity());
    if (known.origin)
      origin_.place = known.origin->place;
  }

  const std::vector<actors::row_digest>& digests() const { return origin_.digests; }

  void keep(std::size_t known_row) {
    const auto at = known_.origin->positions[known_row];
    push(known_.origin->digests[known_row],
         at < 0 ? nullptr : known_.instances[static_cast<std::size_t>(at)], at,
         known_.origin->proximities[known_row]);
  }

  void add(messages::CheckServiceNode row, const actors::row_digest& digest) {
    if (rules_.wan_outside) {
      std::span one(&row, 1);
      messages::wan::translate_instances(one, *rules_.wan_outside, messages::wan::reader::dns);
    }
    if (origin_.digests.empty())
      origin_.place = place_name(row.node().datacenter(), row.node().peer_name());
    const auto proximity = messages::proximity_of(row, rules_.agent);
    auto one = found_instance(row, rules_.only_passing, rules_.port);
    if (one)
      one->proximity = proximity;
    push(digest, std::move(one),
         has_check(row, "critical") ? list_origin::critical : list_origin::left_out, proximity);
  }

  findings finish(const messages::ServiceHealth& head, const std::string& digest) {
    if (std::ranges::all_of(origin_.positions, [](auto at) { return at == list_origin::critical; }))
      origin_.elsewhere = head.elsewhere();
    if (!found_.instances.empty())
      found_.place = origin_.place;
    found_.digest = digest;
    found_.ignores_locality = head.ignores_locality();
    found_.origin = std::make_shared<const list_origin>(std::move(origin_));
    return std::move(found_);
  }

 private:
  void push(const actors::row_digest& digest, instance_ptr one, std::int32_t why_none,
            messages::proximity proximity) {
    origin_.proximities.push_back(proximity);
    found_.registered.add(proximity);
    origin_.digests.push_back(digest);
    origin_.positions.push_back(one ? static_cast<std::int32_t>(found_.instances.size())
                                    : why_none);
    if (one)
      found_.instances.push_back(std::move(one));
  }

  const findings& known_;
  const instance_rules& rules_;
  findings found_;
  list_origin origin_;
};

}  // namespace

std::optional<findings> found_in_list(const messages::EncodedAnswer& encoded, const findings& known,
                                      const instance_rules& rules) {
  constexpr int field = messages::ServiceHealth::kInstancesFieldNumber;
  const auto data = actors::inflated_data(encoded);
  const auto sent = data ? actors::split_rows(*data, field) : std::nullopt;
  messages::ServiceHealth head;
  if (!sent || !head.ParseFromString(sent->head))
    return std::nullopt;
  list_assembly list(known, rules);
  const auto keep = [&list](std::size_t from, std::size_t count) {
    for (auto at = from; at < from + count; ++at)
      list.keep(at);
  };
  const auto add = [&list](std::string_view bytes) {
    messages::CheckServiceNode row;
    if (row.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())))
      list.add(std::move(row), actors::digest_of_row(bytes));
  };
  // The digest also reveals a row that could not be parsed.
  if (!actors::walk_delta(encoded.copies(), digests_in(known).size(), *sent, keep, add) ||
      actors::list_digest(field, sent->head, list.digests()) != encoded.digest())
    return std::nullopt;
  return list.finish(head, encoded.digest());
}

findings found_in_list(const actors::received_list& list, const findings& known,
                       const instance_rules& rules) {
  const auto& before = digests_in(known);
  const auto& digests = list.row_digests;
  list_assembly made(known, rules);
  const auto add_until = [&](std::size_t size) {
    for (auto at = made.digests().size(); at < size; ++at)
      made.add(list.rows.rows[at]->as<messages::CheckServiceNode>(), digests[at]);
  };
  for (const auto& [from, to, count] :
       actors::common_rows(actors::fingerprints_of(before), actors::fingerprints_of(digests))) {
    add_until(to);
    for (std::size_t at = 0; at < count && before[from + at] == digests[to + at]; ++at)
      made.keep(from + at);
  }
  add_until(digests.size());
  return made.finish(static_cast<const messages::ServiceHealth&>(*list.head), list.digest);
}

}  // namespace troupe::gateway::dns
