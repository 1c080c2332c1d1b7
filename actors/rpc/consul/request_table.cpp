#include "actors/rpc/consul/request_table.hpp"

#include <algorithm>

#include <fmt/format.h>

#include "actors/rpc/consul/exchange.hpp"
#include "messages/error_reason.hpp"

namespace troupe::actors::consul {

namespace {

std::vector<std::string> words_in(std::string_view list) {
  std::vector<std::string> words;
  while (!list.empty()) {
    words.emplace_back(list.substr(0, list.find(' ')));
    list.remove_prefix(std::min(list.size(), words.back().size() + 1));
  }
  return words;
}

}  // namespace

field_names parse_field_names(const Descriptor& type, std::string_view list) {
  field_names names;
  for (const auto& word : words_in(list)) {
    const auto split = word.find('=');
    names.emplace_back(type.FindFieldByName(word.substr(0, split)),
                       split == std::string::npos ? "" : word.substr(split + 1));
    messages::ensure(names.back().first != nullptr);
  }
  return names;
}

messages::failure unsupported(std::string_view what) {
  return {messages::errc::unknown_request,
          fmt::format("cannot use {}: the servers run Consul", what),
          messages::error_reason::servers_not_upgraded};
}

messages::failure unsupported(std::string_view what, versions::release needed,
                              versions::release running) {
  auto why = unsupported(what);
  if (needed != versions::never)
    why.detail += fmt::format(" {}, and it needs {} or later", running.text(), needed.text());
  return why;
}

versions::release servers_version(std::string_view build) {
  return std::max(versions::parse_release(build), versions::oldest);
}

void request_table::add_query(const Descriptor& type, std::string_view fields,
                              std::string_view method, std::string_view results) {
  rows_[&type] = {parse_field_names(type, fields),
                  [=](exchange& with, const Message&, Message& response) {
                    with.query_into(method, with.arguments(), response, results);
                  }};
}

void request_table::refuse(std::string_view feature, std::string_view types) {
  for (const auto& name : words_in(types)) {
    const auto* type = google::protobuf::DescriptorPool::generated_pool()->FindMessageTypeByName(
        "troupe.messages." + name);
    messages::ensure(type != nullptr);
    refused_[type] = feature;
  }
}

messages::result<const request_row*> request_table::find(const Descriptor& type) const {
  if (const auto found = rows_.find(&type); found != rows_.end())
    return &found->second;
  const auto feature = refused_.find(&type);
  return unsupported(feature == refused_.end() ? std::string_view(type.name()) : feature->second);
}

const request_table& consul_requests() {
  static const auto table = [] {
    request_table made;
    for (const auto add :
         {add_acl_rows, add_catalog_rows, add_certificate_rows, add_kv_rows, add_mesh_rows,
          add_operator_rows, add_overview_rows, add_prepared_query_rows, add_replication_rows})
      add(made);
    return made;
  }();
  return table;
}

}  // namespace troupe::actors::consul
