#include "messages/ca/authority_update.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <string_view>

#include "messages/ca/authority.hpp"
#include "messages/ca/lifecycle.hpp"
#include "messages/ca/parts.hpp"
#include "messages/ca/written_config.hpp"
#include "messages/go_compat/go_duration.hpp"

namespace troupe::messages::certificates {

namespace {

using std::chrono::duration_cast;
using std::chrono::hours;
using std::chrono::nanoseconds;

constexpr std::string_view own_provider = "consul";
constexpr const char* is_elsewhere =
    "a secondary datacenter uses the primary datacenter's root CA: change the root key there";

constexpr std::int64_t ns(hours time) {
  return duration_cast<nanoseconds>(time).count();
}

std::string text(std::int64_t ns_of_it) {
  return to_go_duration(nanoseconds{ns_of_it});
}

failure refusal(std::string why) {
  return {errc::failed, std::move(why)};
}

result<void> validate_provider(const std::string& provider) {
  constexpr std::array<std::string_view, 2> of_others = {"vault", "aws-pca"};
  if (provider == own_provider)
    return {};
  for (const auto known : of_others) {
    if (provider == known)
      return refusal("could not initialize provider: troupe has no CA provider \"" + provider +
                     "\", only the built-in \"consul\" provider. To have an outside CA sign it, "
                     "use `troupe connect ca csr`");
  }
  return refusal("could not initialize provider: unknown CA provider \"" + provider + "\"");
}

result<CaRootSet> imported_root(const CaRootSet& active, const CaSettings& said,
                                std::int64_t now_s) {
  auto given = take_root(said.root_cert(), said.private_key(), active.cluster_id(), now_s);
  if (!given || given->root().id() != active.root().id())
    return given;
  if (given->root().root_cert() == active.root().root_cert())
    return CaRootSet();
  // The same root with another chain behind it.
  *given->mutable_root()->mutable_intermediate_certs() = active.root().intermediate_certs();
  return given;
}

bool keeps_its_key(const CaRoot& active, const CaSettings& said, std::int64_t now_s) {
  if (!said.private_key().empty())
    return open_authority(active.root_cert(), said.private_key()) && !has_expired(active, now_s);
  return (said.private_key_type().empty() ||
          said.private_key_type() == active.private_key_type()) &&
         (said.private_key_bits() == 0 || said.private_key_bits() == active.private_key_bits());
}

// Unset: the present one goes on.
result<CaRootSet> next_root(const CaRootSet& active, const CaSettings& said,
                            const CaSettings& settings, std::int64_t now_s) {
  const std::string cannot = "could not initialize provider: ";
  const bool imports = !said.root_cert().empty();
  if (imports && said.private_key().empty())
    return refusal(cannot + "must provide a private key when providing a root cert");
  if (!imports && keeps_its_key(active.root(), said, now_s))
    return CaRootSet();
  if (!active.root().signing_cert().empty())
    return refusal(is_elsewhere);
  auto options = random_root_options(now_s);
  options.cluster_id = active.cluster_id();
  options.valid_s = settings.root_cert_ttl() / ns_a_second;
  options.key_type = settings.private_key_type();
  options.key_bits = settings.private_key_bits();
  options.private_key = said.private_key();
  auto next = imports ? imported_root(active, said, now_s) : make_root(options);
  if (!next)
    return refusal(cannot + next.error().detail);
  return next;
}

CaUpdate based_on(const CaRootSet& active, const CaConfiguration& current) {
  CaUpdate update;
  update.set_expected_root_id(active.root().id());
  update.set_expected_modify_index(current.modify_index());
  return update;
}

// Fails if the present root does not sign the next one, which stands in the update all the same.
result<void> put_in_place(CaRootSet next, const CaRootSet& active, const CaConfiguration& current,
                          std::int64_t now_ns, CaUpdate& update) {
  update.set_kept_until(now_ns + 2 * with_defaults(current).config().leaf_cert_ttl());
  auto& root = *update.mutable_root();
  root = std::move(next);
  if (root.root().id() == active.root().id() || has_expired(active.root(), now_ns / ns_a_second))
    return {};
  const auto link = cross_sign(root.root(), active.root(), now_ns / ns_a_second);
  if (!link)
    return refusal("the current root cannot cross-sign the new one: " + link.error().detail);
  root.mutable_root()->add_intermediate_certs(*link);
  return {};
}

bool has_issued(const CaRoot& root, const std::string& pem) {
  const auto issuer = read_certificate(root.root_cert());
  const auto issued = read_certificate(pem);
  return issuer && issued && X509_check_issued(issuer->get(), issued->get()) == X509_V_OK;
}

}  // namespace

result<void> validate_settings(const CaSettings& settings) {
  constexpr auto leaf_min = ns(hours{1});
  constexpr auto leaf_max = ns(hours{24 * 365});
  constexpr auto intermediate_min = ns(hours{3});
  const auto leaf = settings.leaf_cert_ttl();
  const auto intermediate = settings.intermediate_cert_ttl();
  if (settings.root_cert_ttl() < intermediate)
    return refusal(
        "root cert TTL is set and is not greater than intermediate cert ttl. root cert ttl: " +
        text(settings.root_cert_ttl()) + ", intermediate cert ttl: " + text(intermediate));
  if (leaf < leaf_min)
    return refusal("leaf cert TTL must be greater or equal than " + text(leaf_min));
  if (leaf > leaf_max)
    return refusal("leaf cert TTL must be less than " + text(leaf_max));
  if (intermediate < intermediate_min)
    return refusal("Intermediate Cert TTL must be greater or equal than 3h");
  if (intermediate < 3 * leaf)
    return refusal("Intermediate Cert TTL must be greater or equal than 3 * LeafCertTTL (>=" +
                   text(3 * leaf) + ").");
  const auto bits = settings.private_key_bits();
  const auto& type = settings.private_key_type();
  if (type == "ec" && bits != 224 && bits != 256 && bits != 384 && bits != 521)
    return refusal("EC key length must be one of (224, 256, 384, 521) bits");
  if (type == "rsa" && bits != 2048 && bits != 4096)
    return refusal("RSA key length must be 2048 or 4096 bits");
  if (type != "ec" && type != "rsa")
    return refusal("private key type must be either 'ec' or 'rsa'");
  return {};
}

void keep_cross_signed(const CaRoot& active, const CaRoots& roots, std::int64_t now_ns,
                       CaUpdate& update) {
  // A secondary gets the whole chain from the primary.
  const auto& next = update.root().root();
  if (next.id() == active.id() || !next.signing_cert().empty() ||
      next.intermediate_certs_size() != 1 || !has_issued(active, next.intermediate_certs(0)))
    return;
  auto& chain = *update.mutable_root()->mutable_root()->mutable_intermediate_certs();
  int needed = chain.size();
  for (const auto& link : active.intermediate_certs()) {
    const auto end = end_of(link);
    if (chain.size() == cross_signed_chain_max || !end || *end <= now_ns / ns_a_second)
      break;
    *chain.Add() = link;
    if (std::ranges::any_of(roots.roots(),
                            [&](const auto& root) { return has_issued(root, link); }))
      needed = chain.size();
  }
  chain.DeleteSubrange(needed, chain.size() - needed);
}

result<CaUpdate> plan_brought_root(const CaRootSet& active, const CaConfiguration& current,
                                   CaRootSet next, std::int64_t now_ns) {
  auto update = based_on(active, current);
  if (auto linked = put_in_place(std::move(next), active, current, now_ns, update); !linked)
    return linked.error();
  return update;
}

std::optional<CaUpdate> plan_pruning(const CaRoots& roots, const CaConfiguration& current,
                                     bool signs_nodes, std::int64_t now_ns) {
  CaUpdate update;
  update.set_expected_root_id(roots.active_root_id());
  update.set_expected_modify_index(current.modify_index());
  for (const auto& root : roots.roots()) {
    if (is_unneeded(root, signs_nodes, now_ns / ns_a_second))
      update.add_forgotten(root.id());
  }
  return update.forgotten().empty() ? std::nullopt : std::optional(std::move(update));
}

CaConfiguration with_defaults(CaConfiguration asked) {
  auto& settings = *asked.mutable_config();
  if (asked.provider().empty())
    asked.set_provider(std::string(own_provider));
  if (settings.leaf_cert_ttl() == 0)
    settings.set_leaf_cert_ttl(ns(hours{72}));
  if (settings.intermediate_cert_ttl() == 0)
    settings.set_intermediate_cert_ttl(ns(hours{24 * 365}));
  if (settings.root_cert_ttl() == 0)
    settings.set_root_cert_ttl(ns(hours{24 * 3650}));
  return asked;
}

result<CaUpdate> plan_update(const CaRootSet& active, const CaConfiguration& current,
                             CaConfiguration wanted, std::int64_t now_ns) {
  wanted = with_defaults(std::move(wanted));
  if (auto known = validate_provider(wanted.provider()); !known)
    return known.error();
  auto said = wanted.config();
  // A client that writes back what it has read has no key, and imports nothing.
  const bool repeats_root_cert = said.private_key().empty() && !said.root_cert().empty() &&
                                 said.root_cert() == written_root_cert(current.written_config());
  if (repeats_root_cert)
    said.clear_root_cert();
  auto settings = said;
  if (settings.private_key_type().empty())
    settings.set_private_key_type("ec");
  if (settings.private_key_bits() == 0)
    settings.set_private_key_bits(settings.private_key_type() == "rsa" ? 2048 : 256);
  if (auto valid = validate_settings(settings); !valid)
    return valid.error();
  auto next = next_root(active, said, settings, now_ns / ns_a_second);
  if (!next)
    return next.error();
  auto update = based_on(active, current);
  if (next->has_root()) {
    const auto linked = put_in_place(*std::move(next), active, current, now_ns, update);
    if (!linked && !wanted.force_without_cross_signing())
      return linked.error();
    if (repeats_root_cert)
      wanted.set_written_config(without_root_cert(wanted.written_config()));
  }
  wanted.mutable_config()->clear_private_key();
  wanted.mutable_config()->clear_root_cert();
  *update.mutable_configuration() = std::move(wanted);
  return update;
}

}  // namespace troupe::messages::certificates
