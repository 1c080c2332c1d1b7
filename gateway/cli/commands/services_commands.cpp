// services register, deregister.
#include <algorithm>
#include <map>
#include <set>

#include <fmt/format.h>

#include "actors/system/read_secret.hpp"
#include "actors/system/text_file.hpp"
#include "gateway/cli/api_client.hpp"
#include "gateway/cli/command_context.hpp"
#include "gateway/cli/json_text.hpp"
#include "messages/go_compat/go_duration.hpp"
#include "messages/hcl/config_text.hpp"
#include "messages/json/json_encoder.hpp"
#include "messages/limits/config.hpp"
#include "messages/mesh/proxy_modes.hpp"
#include "messages/network/host_port.hpp"
#include "messages/network/ip_address.hpp"
#include "messages/text/ascii.hpp"

namespace troupe::gateway::cli {

namespace {

namespace json = boost::json;
using messages::errc;
using messages::failure;

// As it stands in a file, or as flags say it.
struct registration {
  std::string id;
  std::string name;
  std::string body;
};
using registrations = std::vector<registration>;

registration registration_of(const messages::ServiceDefinition& service) {
  registration out{service.id().empty() ? service.name() : service.id(), service.name(), {}};
  messages::json::append_message(
      out.body, service, messages::json::plan_of(*service.GetDescriptor()), {.as_given = true});
  return out;
}

// Read as the agent reads its configuration. A file without a service was meant to have one.
messages::result<void> add_services_of(const std::string& path, registrations& found,
                                       const messages::hcl::secret_reader& read,
                                       const terminal& with) {
  const auto text =
      actors::read_text_file(path, {.bytes_max = messages::limits::config_file_bytes_max});
  if (!text)
    return text.error();
  const bool is_json = messages::folded(path).ends_with(".json");
  messages::hcl::findings findings;
  const auto config =
      messages::hcl::parse_config_text(path, *text, is_json, read, {.found = &findings});
  if (const auto unique = findings.refuse_repeats(); !unique)
    return failure{errc::bad_request, path + ": " + unique.error().detail};
  if (!config)
    return config.error();
  if (config->services().empty())
    return failure{errc::bad_request, fmt::format("{} has no service", path)};
  if (!config->checks().empty())
    with.err(fmt::format("Warning: {}: checks outside a service definition are ignored\n", path));
  for (const auto& each : config->services()) {
    found.push_back(registration_of(each));
    for (const auto* proxy : {&each.proxy(), &each.connect().sidecar_service().proxy()}) {
      if (const auto why = messages::unknown_mode_in(*proxy); !why.empty())
        with.err(fmt::format("Warning: {}: {}; the proxy runs without that mode\n", path, why));
    }
  }
  for (const auto& warning : findings.warnings)
    with.err(fmt::format("Warning: {}: {}\n", path, warning));
  return {};
}

messages::result<registrations> services_of_files(const std::vector<std::string>& paths,
                                                  const messages::hcl::secret_reader& read,
                                                  const terminal& with) {
  registrations found;
  for (const auto& path : paths) {
    if (const auto added = add_services_of(path, found, read, with); !added)
      return added.error();
  }
  return found;
}

// "lan=10.0.0.1:80" to {"address": "10.0.0.1", "port": 80}.
json::object tagged_addresses_of(const std::map<std::string, std::string>& given) {
  json::object out;
  for (const auto& [tag, address] : given) {
    auto parts = messages::cut_port(address);
    if (parts.is_ambiguous && !messages::is_ip(parts.host))
      parts = {address, std::nullopt};
    json::object each;
    each["address"] = std::string(parts.host);
    if (parts.port)
      each["port"] = std::atoi(std::string(*parts.port).c_str());
    out[tag] = each;
  }
  return out;
}

struct service_flags {
  std::string id;
  std::string name;
  std::string address;
  std::int64_t port = 0;
  std::string kind;
  std::string socket;
  std::vector<std::string> tags;
  std::map<std::string, std::string> meta;
  std::map<std::string, std::string> tagged_addresses;
  std::map<std::string, std::string> tag_checks;
  std::vector<std::string> check_http;
  std::vector<std::string> check_tcp;
  std::chrono::nanoseconds check_interval = std::chrono::seconds(10);
  std::string region;
  std::string zone;

  bool has_checks() const { return !check_http.empty() || !check_tcp.empty(); }

  // Empty: none.
  std::string check_error() const {
    if (!std::ranges::all_of(check_http, [](const auto& url) {
          return static_cast<bool>(actors::parse_target_url(url));
        }))
      return "-check-http needs a URL, such as http://localhost:8080/health";
    if (!std::ranges::all_of(check_tcp, [](const auto& target) {
          return messages::cut_port(target).port.has_value();
        }))
      return "-check-tcp needs host:port, such as localhost:8080";
    return {};
  }

  registration definition() const {
    json::object out{{"name", name},
                     {"address", address},
                     {"port", port},
                     {"socket_path", socket},
                     {"kind", kind}};
    if (!id.empty())
      out["id"] = id;
    json::array tag_list;
    for (const auto& tag : tags)
      tag_list.emplace_back(json::string(tag));
    out["tags"] = tag_list;
    json::object pairs;
    for (const auto& [key, value] : meta)
      pairs[key] = value;
    out["meta"] = pairs;
    out["tagged_addresses"] = tagged_addresses_of(tagged_addresses);
    if (!region.empty() || !zone.empty())
      out["locality"] = json::object{{"region", region}, {"zone", zone}};
    json::array checks;
    for (const auto& [type, targets] : {std::pair{"HTTP", check_http}, {"TCP", check_tcp}}) {
      for (const auto& target : targets)
        checks.emplace_back(
            json::object{{type, target}, {"Interval", messages::to_go_duration(check_interval)}});
    }
    for (const auto& [tag, url] : tag_checks)
      checks.emplace_back(
          json::object{{"CheckID", fmt::format("service:{}:{}", id.empty() ? name : id, tag)},
                       {"HTTP", url},
                       {"Interval", "2s"},
                       {"Timeout", "2s"},
                       {"SetTags", json::array(1, json::value(tag.c_str()))}});
    if (!checks.empty())
      out["checks"] = checks;
    return {id, name, json::serialize(out)};
  }
};

int register_services(command_context& ctx) {
  service_flags given;
  ctx.flags.add("address", &given.address, "Address of the service. Default: the node's address.")
      .add("check-http", &given.check_http,
           "URL for a health check, which needs status 2xx to pass. Can be repeated. With "
           "-check-http or -check-tcp, the instance's other checks are removed.")
      .add("check-interval", &given.check_interval, "Interval of -check-http and -check-tcp.")
      .add("check-tcp", &given.check_tcp,
           "host:port for a health check, which passes if it can connect. Can be repeated.")
      .add("id", &given.id, "ID of the service instance. Default: the service name.")
      .add("kind", &given.kind,
           "Kind of the service, such as connect-proxy. Default: a regular service.")
      .add("locality-region", &given.region,
           "Region of the instance. Default: the node's locality.")
      .add("locality-zone", &given.zone, "Zone of the instance. Default: the node's locality.")
      .add("meta", &given.meta, "Metadata as key=value. Can be repeated.")
      .add("name", &given.name, "Name of the service.")
      .add("port", &given.port, "Port of the service.")
      .add("socket", &given.socket, "Path of the service's Unix domain socket.")
      .add("tag", &given.tags, "Tag of the service. Can be repeated.")
      .add(
          "tag-check", &given.tag_checks,
          "As tag=URL: sets the tag while the URL, checked every 2s, returns 2xx. Can be repeated.")
      .add("tagged-address", &given.tagged_addresses,
           "Tagged address as tag=address:port. Can be repeated.");
  if (const auto done = ctx.parse())
    return *done;
  const bool from_files = !ctx.flags.rest().empty();
  if (!from_files && given.name.empty())
    return ctx.fail("Service registration requires at least one argument or flags.");
  for (const auto& flag : ctx.flags.describe()) {
    if (from_files && flag.heading.empty() && ctx.flags.given(flag.name))
      return ctx.usage_error(
          fmt::format("Error: \"{}\" is read as a file, on whose services -{} has no effect",
                      ctx.flags.rest().front(), flag.name));
  }
  if (ctx.flags.given("check-interval") && !given.has_checks())
    return ctx.usage_error("Error: -check-interval needs -check-http or -check-tcp");
  if (const auto why = given.check_error(); !why.empty())
    return ctx.usage_error("Error: " + why);
  api_client::parameters query;
  if (given.has_checks())
    query.emplace_back("replace-existing-checks", "true");
  for (const auto& [tag, url] : given.tag_checks) {
    if (!actors::parse_target_url(url))
      return ctx.usage_error("Error: -tag-check needs -name, and the form tag=http://...");
  }
  auto services = from_files ? services_of_files(ctx.flags.rest(), actors::read_secret, ctx)
                             : messages::result<registrations>({given.definition()});
  if (!services)
    return failed_request(ctx, "Error", services.error());
  std::set<std::string> ids;
  for (const auto& service : *services) {
    if (!ids.insert(service.id).second)
      ctx.err(fmt::format(
          "Warning: service ID \"{}\" is defined more than once; the last definition is used\n",
          service.id));
    const auto answer = ctx.client.expect("PUT", "/v1/agent/service/register", query, service.body);
    if (!answer)
      return failed_request(ctx, fmt::format("Error registering service \"{}\"", service.name),
                            answer.error());
    ctx.out(fmt::format("Registered service: {}\n", service.name));
  }
  return 0;
}

int deregister_services(command_context& ctx) {
  std::string id;
  std::string node;
  ctx.flags.add("id", &id, "ID of the service instance.")
      .add("node", &node, "Node whose agent has the service. Default: the agent's node.");
  if (const auto done = ctx.parse())
    return *done;
  if (ctx.flags.rest().empty() == id.empty())
    return ctx.fail("Service deregistration requires at least one argument or -id.");
  std::vector<std::string> ids{id};
  if (id.empty()) {
    const auto services = services_of_files(ctx.flags.rest(), messages::hcl::skip_secret, ctx);
    if (!services)
      return failed_request(ctx, "Error", services.error());
    ids.clear();
    for (const auto& service : *services)
      ids.push_back(service.id);
  }
  for (const auto& each : ids) {
    const auto answer = ctx.client.expect(
        "PUT", "/v1/agent/service/deregister/" + escape(each, false),
        node.empty() ? api_client::parameters{} : api_client::parameters{{"node", node}});
    if (!answer)
      return failed_request(ctx, fmt::format("Error deregistering service \"{}\"", each),
                            answer.error());
    ctx.out(fmt::format("Deregistered service: {}\n", each));
  }
  return 0;
}

}  // namespace

std::vector<command> services_commands() {
  return {
      {"services register", "Register services with the local agent",
       syntax::strict("[options] [FILE...]"),
       "Registers the services defined in HCL or JSON files, or one service described by flags.",
       "$0 services register -name=web -port=8080 -tag=blue\n$0 services register web.json\n"
       "$0 services register -name=web -port=8080 -check-http=http://localhost:8080/health",
       register_services},
      {"services deregister", "Deregister services from an agent",
       syntax::strict("[options] [FILE...]"),
       "Deregisters the services defined in HCL or JSON files, or the instance given by -id.",
       "$0 services deregister -id=web", deregister_services},
  };
}

}  // namespace troupe::gateway::cli
