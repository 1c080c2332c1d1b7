// services update.
#include <string>
#include <vector>

#include <fmt/format.h>

#include "gateway/cli/api_client.hpp"
#include "gateway/cli/command_context.hpp"
#include "gateway/cli/json_text.hpp"
#include "messages/agent/agent.pb.h"
#include "messages/json/json_codec.hpp"

namespace troupe::gateway::cli {

namespace {

struct service_update_flags {
  std::vector<std::string> tags;
  bool clear_tags = false;
  std::vector<std::string> add_tags;
  std::vector<std::string> remove_tags;
  std::vector<std::string> meta;  // key=value; a map flag would accept a key alone
  std::vector<std::string> remove_meta;

  messages::ServiceUpdate update() const {
    messages::ServiceUpdate out;
    if (clear_tags || !tags.empty())
      out.mutable_replace_tags()->mutable_tags()->Add(tags.begin(), tags.end());
    out.mutable_add_tags()->Add(add_tags.begin(), add_tags.end());
    out.mutable_remove_tags()->Add(remove_tags.begin(), remove_tags.end());
    for (const auto& pair : meta) {
      const auto middle = pair.find('=');
      (*out.mutable_set_meta())[pair.substr(0, middle)] = pair.substr(middle + 1);
    }
    out.mutable_remove_meta()->Add(remove_meta.begin(), remove_meta.end());
    return out;
  }
};

// The encoder omits an empty list, but an empty ReplaceTags removes all tags.
std::string body_of_update(const messages::ServiceUpdate& update) {
  auto body = boost::json::parse(messages::to_json(update));
  if (update.has_replace_tags() && update.replace_tags().tags().empty())
    body.as_object()["ReplaceTags"] = boost::json::array();
  return boost::json::serialize(body);
}

int run_services_update(command_context& ctx) {
  std::string id;
  service_update_flags given;
  ctx.flags.add("id", &id, "ID of the service instance. Required.")
      .add("add-tag", &given.add_tags, "Tag to add. Can be repeated.")
      .add("remove-tag", &given.remove_tags, "Tag to remove. Can be repeated.")
      .add("replace-tags", &given.tags,
           "Tag that replaces all current tags. Repeat it to set several.")
      .add("clear-tags", &given.clear_tags, "Remove all current tags.")
      .add("meta", &given.meta, "Metadata to set, as key=value. Can be repeated.")
      .add("remove-meta", &given.remove_meta, "Metadata key to remove. Can be repeated.");
  if (const auto done = ctx.parse())
    return *done;
  if (id.empty())
    return ctx.usage_error("Name the service with -id.");
  for (const auto& pair : given.meta) {
    if (pair.find('=') == std::string::npos)
      return ctx.usage_error(fmt::format("-meta needs key=value, got \"{}\".", pair));
  }
  const auto update = given.update();
  if (update.ByteSizeLong() == 0)
    return ctx.usage_error("Nothing to update: pass a tag or metadata option.");
  if (update.has_replace_tags() && (!given.add_tags.empty() || !given.remove_tags.empty()))
    return ctx.usage_error(
        "-replace-tags and -clear-tags cannot be combined with -add-tag or -remove-tag.");
  const auto response = ctx.client.expect("PUT", "/v1/agent/service/update/" + escape(id, false),
                                          {}, body_of_update(update));
  if (!response)
    return failed_request(ctx, fmt::format("Error updating service \"{}\"", id), response.error());
  ctx.out(fmt::format("Updated service: {}\n", id));
  return 0;
}

}  // namespace

std::vector<command> services_update_commands() {
  return {
      {"services update", "Update the tags and metadata of a service",
       syntax::strict("[options] -id=ID"),
       "Changes the tags and metadata of a service on the local agent without "
       "registering it again. All changes apply together, and its checks keep their "
       "state. Requires service:write. For a service from a configuration file, edit "
       "the file and reload instead.",
       "$0 services update -id=db-1 -add-tag=primary -remove-tag=replica\n"
       "$0 services update -id=web -meta=version=2 -remove-meta=canary",
       run_services_update},
  };
}

}  // namespace troupe::gateway::cli
