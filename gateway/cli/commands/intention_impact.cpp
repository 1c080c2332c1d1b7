#include "gateway/cli/commands/intention_impact.hpp"

#include <chrono>
#include <utility>

#include <fmt/format.h>

#include "gateway/cli/commands/intention_text.hpp"
#include "gateway/cli/json_text.hpp"

namespace troupe::gateway::cli {

namespace {

constexpr std::chrono::seconds impact_timeout{3};

void print_impact(api_client client, messages::ServiceIntentions entry,
                  api_client::parameters query, const terminal& with) {
  attention deadline;
  deadline.wait_at_most(impact_timeout);
  client.mind(&deadline);
  entry.set_kind("service-intentions");
  const auto response = client.quiet().expect<json_object>(
      "POST", "/v1/internal/ui/intention-impact", std::move(query), messages::to_json(entry));
  if (!response &&
      (response.error().http_status >= 429 || attention::clock::now() >= deadline.until))
    with.err("Warning: could not check whether this change cuts observed traffic.\n");
  // Older agents lack the endpoint, and the write reports any other cause.
  if (!response)
    return;
  const auto& impact = response->value;
  for (const auto& cut : objects_in(impact, "Cut"))
    with.err(fmt::format("Warning: this change cuts observed traffic from {} to {}: {}.\n",
                         printable_name(text_at(cut, "Source")),
                         printable_name(text_at(cut, "Destination")),
                         printable_name(text_at(cut, "Reason"))));
  if (const auto more = number_at(impact, "More"); more != "0")
    with.err(fmt::format("Warning: it cuts {} more.\n", more));
}

}  // namespace

void warn_of_cut_traffic(const api_client& client, const messages::ServiceIntentions& entry,
                         const terminal& with) {
  print_impact(client, entry, {}, with);
}

void warn_of_cut_traffic(const api_client& client, const messages::Intention& pair,
                         const std::string& action, const terminal& with) {
  messages::ServiceIntentions entry;
  entry.set_name(pair.destination_name());
  auto& source = *entry.add_sources();
  source.set_name(pair.source_name());
  source.set_action(action);
  print_impact(client, std::move(entry), {{"merge", ""}}, with);
}

}  // namespace troupe::gateway::cli
