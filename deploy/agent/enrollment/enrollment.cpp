#include "deploy/agent/enrollment/enrollment.hpp"

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <iterator>
#include <memory>
#include <optional>
#include <sstream>
#include <utility>

#include <fcntl.h>
#include <fmt/ranges.h>

#include "actors/authorization/node_certificate.hpp"
#include "actors/authorization/own_request.hpp"
#include "actors/gossip_member/serf/key_operations.hpp"
#include "actors/gossip_member/wire/keyring.hpp"
#include "actors/mesh/ca/node_csr.hpp"
#include "actors/net/tls_stream.hpp"
#include "actors/runtime/backoff.hpp"
#include "actors/runtime/outside.hpp"
#include "actors/system/failed_sync.hpp"
#include "actors/system/text_file.hpp"
#include "actors/telemetry/log.hpp"
#include "deploy/agent/config/agent_addresses.hpp"
#include "deploy/agent/config/setting_loader.hpp"
#include "deploy/agent/enrollment/credential_files.hpp"
#include "deploy/agent/enrollment/local_ca.hpp"
#include "deploy/agent/enrollment/server_addresses.hpp"
#include "deploy/agent/enrollment/server_search.hpp"
#include "deploy/agent/node/configured_tokens.hpp"
#include "deploy/agent/node/node_identity.hpp"
#include "messages/ca/intermediate.hpp"
#include "messages/ca/join_token.hpp"
#include "messages/ca/leaf.hpp"
#include "messages/ca/parts.hpp"
#include "messages/error_reason.hpp"
#include "messages/hcl/config_text.hpp"
#include "messages/text/ascii.hpp"
#include "storage/data_dir/data_directory.hpp"

namespace troupe::agent {

namespace fs = std::filesystem;
namespace net = actors::net;
namespace certificates = messages::certificates;
using messages::errc;
using messages::failure;
using messages::result;

namespace {

std::string configuration_in(const messages::Enrolled& enrolled) {
  auto text = enrolled.configuration();
  if (enrolled.excludes_nodes() && text.starts_with('{'))
    text.insert(1, "\n    \"exclude_unresponsive_nodes\": true,");
  return text;
}

constexpr actors::backoff enrollment_backoff{1s, 24s, 25};
constexpr std::chrono::seconds answer_timeout{5};

// Renewals in quick succession must not displace the last certificate from before a clock jump.
result<void> save_previous_certificate(const credential_files& own, const std::string& next) {
  const auto pem = actors::read_text_file(own.certificate);
  const auto begin = certificates::begin_of(pem ? *pem : "");
  const auto next_begin = certificates::begin_of(next);
  if (!begin || !next_begin ||
      std::abs(*next_begin - *begin) < certificates::clock_slack_of_nodes_s)
    return {};
  return actors::persist_file(own.previous_certificate, *pem);
}

// After a rename or a change of role, or with another node's credentials.
bool is_of_another_agent(const fs::path& certificate, const agent_config& config) {
  const auto pem = actors::read_text_file(certificate);
  const auto identity = actors::node_certificate_of(certificates::uris_of(pem ? *pem : ""),
                                                    {config.datacenter, config.domain});
  return identity && (config.server ||
                      messages::folded(identity->node()) != messages::folded(config.node_name));
}

// Read again for each attempt: the operator may add a token while the agent waits.
agent_config current_config(const agent_config& started_with) {
  auto current = parse_agent_command_line(started_with.arguments);
  if (!current || current->enrollment.by_token != started_with.enrollment.by_token ||
      current->data_dir != started_with.data_dir)
    return started_with;
  return *std::move(current);
}

// The same key for every try, also after a restart: a token counts whom it was good for.
result<certificates::leaf_request> request_with_kept_key(const agent_config& config) {
  const credential_files own(config.data_dir);
  auto made = actors::make_node_csr(enrollment_request(config), config.datacenter,
                                    storage::read_small_file(own.asking_key));
  if (!made)
    return made;
  std::error_code ignored;
  fs::create_directories(own.folder, ignored);
  if (auto written = actors::persist_file(own.asking_key, made->key); !written)
    return written.error();
  return made;
}

// What it asks with, and whom it believes.
struct introduction {
  std::string token;
  std::optional<certificates::join_token> said;  // of the datacenter's own authority
  server_sources servers;
};

// Those of a token are the servers of its day, which may all have been replaced.
server_sources sources_of(const agent_config& config,
                          const std::optional<certificates::join_token>& token) {
  server_sources sources{.rpc = config.enrollment.servers, .default_port = config.ports.server};
  if (!sources.rpc.empty())
    return sources;
  if (token)
    sources.rpc = token->servers;
  const credential_files files(config.data_dir);
  sources.gossip = token && token->federation
                       ? with_remembered_servers(config.retry_join_wan, files.primary_servers)
                       : with_remembered_servers(config.retry_join, files.servers);
  return sources;
}

// A file may also hold the whole command that `troupe secure token` prints.
std::string token_in_file(const std::string& text) {
  std::istringstream stream(text);
  const std::vector<std::string> words{std::istream_iterator<std::string>(stream), {}};
  const auto is_join_token = [](const std::string& word) {
    return certificates::read_join_token(word).has_value();
  };
  if (std::ranges::count_if(words, is_join_token) == 1)
    return *std::ranges::find_if(words, is_join_token);
  return fmt::format("{}", fmt::join(words, " "));
}

result<introduction> introduction_of(const agent_config& config) {
  const auto& given = config.enrollment;
  introduction made;
  made.token = given.intro_token;
  if (made.token.empty() && !given.intro_token_file.empty()) {
    auto text = actors::read_text_file(given.intro_token_file);
    if (!text)
      return text.error();
    made.token = token_in_file(*text);
  }
  if (auto said = certificates::read_join_token(made.token))
    made.said = *std::move(said);
  made.servers = sources_of(config, made.said);
  if (made.servers.rpc.empty() && made.servers.gossip.empty())
    return failure{errc::bad_request,
                   "this agent has no certificate and no server address to request one from: set "
                   "auto_config.server_addresses or retry_join"};
  return made;
}

bool has_ca_files(const agent_config& config) {
  return !config.resolved_tls.internal.ca_file.empty() ||
         !config.resolved_tls.internal.ca_path.empty();
}

std::string empty_token_file(const agent_config& config, const introduction& by) {
  const auto& file = config.enrollment.intro_token_file;
  return by.token.empty() && !file.empty() ? "the intro token file " + file + " is empty" : "";
}

result<void> check_trust(const agent_config& config, const introduction& by) {
  // The system's roots would let any public site receive the token and configure this agent.
  if (by.said || !config.enrollment.by_token || has_ca_files(config))
    return {};
  if (const auto empty = empty_token_file(config, by); !empty.empty())
    return failure{errc::io, "auto_config: " + empty};
  return failure{errc::bad_request,
                 "auto_config: the intro token is not a single, complete join token of `troupe "
                 "secure`: copy it again. For another issuer's JWT, ca_file or ca_path must be set "
                 "to verify the servers"};
}

result<net::stream_maker> stream_of(const agent_config& config, const introduction& by) {
  if (auto trusted = check_trust(config, by); !trusted)
    return trusted.error();
  auto settings = config.resolved_tls.internal;
  if (by.said && !has_ca_files(config))
    settings.authority_fingerprint = by.said->authority;
  auto context = net::tls_context::make(settings, net::tls_side::dials);
  if (!context)
    return context.error();
  // Otherwise any holder of a certificate from that CA could obtain a server's JWT.
  const bool checks_name = by.said || config.server || config.resolved_tls.checks_server_names;
  const auto datacenter = !by.said              ? config.datacenter
                          : by.said->federation ? by.said->federation->primary
                                                : by.said->datacenter;
  const auto domain = by.said ? by.said->domain : config.domain;
  return net::dial_tls(std::make_shared<actors::latest<net::tls_context>>(*std::move(context)),
                       checks_name ? server_name_of(datacenter, domain) : std::string());
}

struct enrollment_attempt {
  introduction by;
  actors::link::dial_plan plan;
  messages::EnrollRequest request;
  std::string key;  // PEM
};

// `wait` reports a signal only once.
cancel_check stop_request_of(const enrollment_pause& wait) {
  return [&wait, is_stopped = std::make_shared<bool>(false)] {
    *is_stopped = *is_stopped || !wait(1ms);
    return *is_stopped;
  };
}

failure stopped_before_enrollment() {
  return {errc::unavailable, "the agent was stopped before it obtained a TLS certificate"};
}

// Fails where the configuration cannot work.
result<enrollment_attempt> prepare_attempt(const agent_config& config) {
  const auto id = node_id(config, config.data_dir);
  const auto by = introduction_of(config);
  const auto stream = by ? stream_of(config, *by) : result<net::stream_maker>(by.error());
  const auto own = request_with_kept_key(config);
  if (!id || !stream || !own)
    return !id ? id.error() : !stream ? stream.error() : own.error();
  actors::agent_tokens tokens;
  if (auto loaded = load_tokens(tokens, config); !loaded)
    return loaded.error();
  enrollment_attempt attempt{*by, {}, enrollment_request(config), own->key};
  attempt.request.set_request(own->request);
  attempt.request.set_intro_token(by->token);
  attempt.request.set_federates(by->said && by->said->federation);
  attempt.request.mutable_context()->set_token(own_token(tokens));
  auto& plan = attempt.plan;
  plan.own.set_node_id(*id);
  plan.own.set_node(config.node_name);
  plan.own.set_datacenter(config.datacenter);
  plan.own.set_server(config.server);
  plan.from_address = config.bind_addr;
  plan.connect_time = answer_timeout;
  plan.time = messages::limits::link_longest_dial;
  plan.make_stream = *stream;
  return attempt;
}

// A server cannot explain a failed handshake, and none may answer at an old token's addresses.
std::string with_remedy(const failure& why, const enrollment_attempt& attempt,
                        const agent_config& config) {
  const auto& by = attempt.by;
  if (const auto empty = empty_token_file(config, by); !empty.empty())
    return why.detail + "; " + empty;
  if (!by.said)
    return why.detail;
  const std::string remedy = by.said->federation ? "`troupe secure federate` in the primary"
                             : attempt.request.server()
                                 ? "`troupe secure token -server` on a running server"
                                 : "`troupe secure token` on a server";
  if (by.said->ends_unix_s * certificates::ns_a_second < actors::unix_now_ns())
    return why.detail + "; the join token expired at " +
           certificates::utc_text(by.said->ends_unix_s) + ": run " + remedy +
           ", then run the printed join command on this node";
  if (why.reason == messages::error_reason::certificate_unverified)
    return why.detail +
           "; if the servers have certificate files of their own, set ca_file to their CA; if the "
           "CA was rotated after the join token was created, run " +
           remedy + ", then run the printed join command on this node";
  return why.detail;
}

// The node missed the end of a rotation, so the others may have removed its primary key.
void make_primary_key(const fs::path& file, std::vector<std::string> keys, const std::string& key) {
  std::erase(keys, key);
  keys.insert(keys.begin(), key);
  const auto ring = actors::gossip::keyring::make(keys);
  const auto written =
      ring ? actors::persist_file(file, actors::gossip::serf::print_key_file(*ring)) : ring.error();
  if (!written)
    actors::log::warn("agent: failed to update {}: {}", file.string(), written.error().detail);
}

// A keyring on disk wins over the configuration, and is useless after a missed key rotation.
void repair_stale_keyrings(const fs::path& data_dir, const std::string& shared_configuration) {
  const auto shared = messages::hcl::parse_config_text("shared.json", shared_configuration, true);
  if (!shared || shared->encrypt().empty())
    return;
  const auto key = actors::gossip::parse_key(shared->encrypt());
  for (const auto* name : {"local.keyring", "remote.keyring"}) {
    const auto file = data_dir / "serf" / name;
    const auto text = actors::read_text_file(file);
    if (!key || !text)
      continue;
    const auto keys = actors::gossip::serf::parse_key_file(*text);
    if (!keys)
      continue;
    if (std::ranges::find(*keys, *key) != keys->end()) {
      if (keys->front() != *key)
        make_primary_key(file, *keys, *key);
      continue;
    }
    std::error_code ignored;
    if (fs::remove(file, ignored))
      actors::log::info("agent: replaced {}, which lacked the current gossip key", file.string());
  }
}

// The server then signs its own certificate.
result<void> keep_intermediate(const fs::path& data_dir, const messages::CaRootSet& intermediate,
                               const std::string& key) {
  const auto ca = certificates::take_authority(intermediate, key);
  if (!ca)
    return ca.error();
  std::error_code ignored;
  fs::remove(credential_files(data_dir).certificate, ignored);
  return save_local_ca(data_dir, *ca);
}

result<void> keep_enrollment(const agent_config& config, const enrollment_attempt& attempt,
                             const messages::Enrolled& enrolled) {
  const credential_files files(config.data_dir);
  messages::OwnCredentials credentials;
  if (!attempt.request.federates())
    credentials.set_certificate(attempt.key + enrolled.certificate());
  *credentials.mutable_authorities() = enrolled.authorities();
  auto kept = keep_credentials(config.data_dir, credentials);
  if (kept && attempt.request.federates())
    kept = keep_intermediate(config.data_dir, enrolled.intermediate(), attempt.key);
  if (kept && enrolled.has_secondary())
    kept = actors::persist_file(files.secondary, enrolled.secondary().SerializeAsString());
  if (kept && config.enrollment.by_token)
    kept = actors::persist_file(files.configuration, configuration_in(enrolled));
  if (kept)
    repair_stale_keyrings(config.data_dir, enrolled.configuration());
  if (kept && attempt.by.said)
    kept = actors::persist_file(files.token_id, attempt.by.said->id);
  if (!kept)
    return kept;
  std::error_code ignored;
  fs::remove(files.asking_key, ignored);
  actors::log::info("agent: enrolled: received a TLS certificate from the datacenter's CA");
  return {};
}

}  // namespace

std::int64_t certificate_end_unix_s(const fs::path& file) {
  const auto pem = actors::read_text_file(file);
  const auto end = pem ? certificates::end_of(*pem) : result<std::int64_t>(pem.error());
  return end ? *end : 0;
}

bool is_certificate_current(const fs::path& file) {
  const auto pem = actors::read_text_file(file);
  const auto begin = certificates::begin_of(pem ? *pem : "");
  const auto now_s = actors::unix_now_ns() / certificates::ns_a_second;
  return begin && *begin <= now_s && now_s < certificate_end_unix_s(file);
}

// It keeps both, since the clock may be wrong now.
bool restore_previous_certificate(const agent_config& config) {
  const credential_files own(config.data_dir);
  if (config.server || is_certificate_current(own.certificate) ||
      !is_certificate_current(own.previous_certificate) ||
      renameat2(AT_FDCWD, own.previous_certificate.c_str(), AT_FDCWD, own.certificate.c_str(),
                RENAME_EXCHANGE) != 0)
    return false;
  actors::log::warn(
      "agent: the TLS certificate is not valid by this clock; using the previous one");
  return true;
}

std::optional<certificates::join_token> configured_join_token(const agent_config& config) {
  const auto by = introduction_of(config);
  return by ? by->said : std::nullopt;
}

bool has_unused_join_token(const agent_config& config) {
  const auto token = configured_join_token(config);
  if (!token || token->ends_unix_s * certificates::ns_a_second < actors::unix_now_ns())
    return false;
  const auto used = storage::read_small_file(credential_files(config.data_dir).token_id);
  // Releases up to 0.10.0 recorded neither the token they used nor when they issued one.
  return used.empty() ? token->issued_unix_ms != 0 : used != token->id;
}

bool has_to_enroll(const agent_config& config) {
  const auto& given = config.enrollment;
  if (!given.wanted || config.dev || (config.server && !given.by_token))
    return false;  // a server has the authority itself
  const credential_files own(config.data_dir);
  std::error_code ignored;
  return (given.by_token && !fs::exists(own.configuration, ignored)) ||
         !is_certificate_current(own.certificate) || is_of_another_agent(own.certificate, config);
}

result<void> check_enrollment(const agent_config& config) {
  const auto by = introduction_of(config);
  return by ? check_trust(config, *by) : by.error();
}

result<void> check_join_token(const std::string& token, const certificates::join_token& claims,
                              bool as_server) {
  agent_config defaults;
  if (auto loaded = load_settings({}, false, defaults, defaults.warnings); !loaded)
    return loaded;
  const auto stream = stream_of(defaults, {token, claims, {}});
  if (!stream)
    return stream.error();
  actors::link::dial_plan plan;
  plan.own.set_node_id(random_uuid());
  plan.own.set_node(plan.own.node_id());
  plan.own.set_datacenter(claims.datacenter);
  plan.own.set_server(as_server);
  plan.connect_time = 1s;
  plan.time = 2s;
  plan.make_stream = *stream;
  // It has no certificate request, so no version of the server counts a use.
  messages::EnrollRequest request;
  request.set_node(plan.own.node());
  request.set_server(as_server);
  request.set_intro_token(token);
  request.set_federates(claims.federation.has_value());
  const auto response =
      request_enrollment({.rpc = claims.servers, .default_port = defaults.ports.server}, plan,
                         request, [] { return false; });
  return response ? result<void>() : response.error();
}

messages::EnrollRequest enrollment_request(const agent_config& config) {
  messages::EnrollRequest request;
  request.set_node(config.node_name);
  request.set_server(config.server);
  for (const auto& name : config.enrollment.names)
    request.add_names(name);
  for (const auto& address : config.enrollment.addresses)
    request.add_addresses(address);
  request.add_addresses(config.advertise_addr);
  return request;
}

result<void> keep_credentials(const fs::path& data_dir,
                              const messages::OwnCredentials& credentials) {
  const credential_files own(data_dir);
  std::error_code why;
  fs::create_directories(own.folder, why);
  std::string authorities;
  for (const auto& each : credentials.authorities())
    authorities += each;
  if (auto written = actors::persist_file(own.authorities, authorities); !written)
    return written;
  if (credentials.certificate().empty())
    return {};
  if (auto saved = save_previous_certificate(own, credentials.certificate()); !saved)
    return saved;
  return actors::persist_file(own.certificate, credentials.certificate());
}

result<void> enroll(const agent_config& config, const enrollment_pause& wait) {
  const auto is_stopped = stop_request_of(wait);
  for (int failures = 0;; ++failures) {
    restore_previous_certificate(config);
    if (!has_to_enroll(config))  // the clock has been corrected
      return {};
    const auto current = current_config(config);
    const auto attempt = prepare_attempt(current);
    if (!attempt)
      return attempt.error();
    const auto enrolled =
        request_enrollment(attempt->by.servers, attempt->plan, attempt->request, is_stopped);
    if (enrolled)
      return keep_enrollment(current, *attempt, *enrolled);
    if (is_stopped())
      return stopped_before_enrollment();
    actors::log::error("agent: failed to obtain a TLS certificate from the servers; retrying: {}",
                       with_remedy(enrolled.error(), *attempt, current));
    const auto pause = enrollment_backoff.unreported_delay(failures, actors::random_seed());
    if (!wait(std::chrono::ceil<std::chrono::milliseconds>(pause)))
      return stopped_before_enrollment();
  }
}

result<void> enroll_once(const agent_config& config, const enrollment_pause& wait) {
  const auto attempt = prepare_attempt(config);
  if (!attempt)
    return attempt.error();
  const auto enrolled = request_enrollment(attempt->by.servers, attempt->plan, attempt->request,
                                           stop_request_of(wait));
  if (!enrolled)
    return with_detail(enrolled.error(), with_remedy(enrolled.error(), *attempt, config));
  return keep_enrollment(config, *attempt, *enrolled);
}

}  // namespace troupe::agent
