#include "gateway/http/page_template.hpp"

#include <utility>

#include "actors/system/http_text.hpp"
#include "gateway/http/topology/metrics_proxy.hpp"
#include "messages/go_compat/go_template.hpp"
#include "messages/json/json_writer.hpp"

namespace troupe::gateway {

namespace {

std::string facts_of(const gateway_options& options) {
  const auto metrics = options.metrics ? *options.metrics : ui_metrics();
  std::string text;
  messages::json_writer out(text, true);
  out.begin_object();
  out.key("ACLsEnabled").boolean(options.acl_enabled);
  out.key("ContentPath").text(options.ui_content_path);
  out.key("HCPEnabled").boolean(false);
  out.key("LocalDatacenter").text(options.datacenter);
  out.key("PeeringEnabled").boolean(options.peering_enabled);
  out.key("PrimaryDatacenter").text(options.primary_datacenter);
  out.key("UIConfig").begin_object();
  out.key("dashboard_url_templates").begin_object();
  for (const auto& [name, url] : metrics.dashboard_url_templates)
    out.key(name).text(url);
  out.end_object();
  out.key("hcp_enabled").boolean(false);
  out.key("metrics_provider").text(metrics.provider);
  out.key("metrics_proxy_enabled").boolean(!metrics.base_url.empty());
  out.end_object().end_object();
  return text;
}

bool is_foreign_action(std::string_view action) {
  action = actors::trimmed(action);
  return action != "end" && action != ".ContentPath" && action != "jsonEncode ." &&
         !action.starts_with("if .") && !action.starts_with("range .");
}

}  // namespace

std::string fill_in_page(std::string text, const gateway_options& options) {
  using messages::go_template::value;
  const auto field = [&](std::string_view name) {
    if (name == "ContentPath")
      return value(options.ui_content_path);
    return name == "ACLsEnabled" ? value(options.acl_enabled) : value();
  };
  const auto call = [&](std::string_view name, const auto&) {
    return name == "jsonEncode" ? value(facts_of(options)) : value();
  };
  auto page = messages::go_template::expand(
      text, {.field = field, .call = call, .is_foreign = is_foreign_action});
  return page ? *std::move(page) : std::move(text);
}

}  // namespace troupe::gateway
