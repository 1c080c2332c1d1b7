#include "messages/ca/outside_signing.hpp"

#include <algorithm>
#include <span>

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/pem.h>

#include "messages/ca/authority.hpp"
#include "messages/ca/authority_update.hpp"
#include "messages/ca/leaf.hpp"
#include "messages/ca/parts.hpp"
#include "messages/ca/written_config.hpp"

namespace troupe::messages::certificates {

namespace {

// `like` is a self-signed CA with the key, and with the extensions to request.
result<std::string> request_like(const CaRoot& like, const std::string& common_name) {
  const auto own = open_authority(like.root_cert(), like.private_key());
  if (!own)
    return own.error();
  const request_ptr request(X509_REQ_new());
  auto* key = own->key.get();
  auto* extensions = sk_X509_EXTENSION_new_null();
  for (const int nid : {NID_basic_constraints, NID_key_usage, NID_subject_alt_name}) {
    auto* from = own->certificate.get();
    sk_X509_EXTENSION_push(extensions, X509_get_ext(from, X509_get_ext_by_NID(from, nid, -1)));
  }
  const bio_ptr out(BIO_new(BIO_s_mem()));
  const bool is_made =
      request != nullptr && out != nullptr &&
      X509_NAME_add_entry_by_NID(
          X509_REQ_get_subject_name(request.get()), NID_commonName, MBSTRING_UTF8,
          reinterpret_cast<const unsigned char*>(common_name.c_str()), -1, -1, 0) == 1 &&
      X509_REQ_set_pubkey(request.get(), key) == 1 &&
      X509_REQ_add_extensions(request.get(), extensions) == 1 &&
      X509_REQ_sign(request.get(), key, EVP_sha256()) > 0 &&
      PEM_write_bio_X509_REQ(out.get(), request.get()) == 1;
  sk_X509_EXTENSION_free(extensions);
  if (!is_made)
    return openssl_failure("creating the signing request");
  char* text = nullptr;
  const auto size = BIO_get_mem_data(out.get(), &text);
  return std::string(text, static_cast<std::size_t>(size));
}

// `chain` begins with the certificate to verify. Any of `trusted` may end it.
result<void> verify_chain(const std::string& chain, std::span<const certificate_ptr> trusted,
                          std::int64_t now_unix_s, int purpose) {
  const auto all = read_certificates(chain);
  if (!all)
    return all.error();
  const std::unique_ptr<X509_STORE, freed_by<X509_STORE_free>> store(X509_STORE_new());
  const std::unique_ptr<X509_STORE_CTX, freed_by<X509_STORE_CTX_free>> context(
      X509_STORE_CTX_new());
  auto* others = sk_X509_new_null();
  for (const auto& each : *all)
    sk_X509_push(others, each.get());
  for (const auto& each : trusted)
    X509_STORE_add_cert(store.get(), each.get());
  bool is_valid = X509_STORE_CTX_init(context.get(), store.get(), all->front().get(), others) == 1;
  if (is_valid) {
    X509_STORE_CTX_set_flags(context.get(), X509_V_FLAG_PARTIAL_CHAIN);
    X509_STORE_CTX_set_time(context.get(), 0, now_unix_s);
    X509_STORE_CTX_set_purpose(context.get(), purpose);
    is_valid = X509_verify_cert(context.get()) == 1;
  }
  sk_X509_free(others);
  ERR_clear_error();
  if (!is_valid)
    return failure{errc::failed,
                   X509_verify_cert_error_string(X509_STORE_CTX_get_error(context.get()))};
  return {};
}

// Issues a trial certificate with the kinds of names that services and agents get.
result<void> check_usable(const CaRootSet& next, std::span<const certificate_ptr> trusted,
                          const CaConfigure& request) {
  auto signer = next.root();
  signer.clear_intermediate_certs();
  const auto now = request.now_ns() / ns_a_second + clock_slack_s;
  const leaf_terms terms{.uri = fmt::format("spiffe://{}.consul/ns/default/dc/{}/svc/trial",
                                            next.cluster_id(), request.datacenter()),
                         .names = {"server." + request.datacenter() + ".consul", "localhost"},
                         .addresses = {"127.0.0.1"},
                         .now_unix_s = now,
                         .valid_s = clock_slack_s};
  const auto asked = make_leaf_request();
  const auto leaf = asked ? sign_leaf(signer, asked->request, terms) : asked.error();
  if (!leaf)
    return leaf.error();
  for (const int purpose : {X509_PURPOSE_SSL_CLIENT, X509_PURPOSE_SSL_SERVER}) {
    if (const auto valid =
            verify_chain(leaf->cert_pem() + signer.root_cert(), trusted, now, purpose);
        !valid)
      return failure{
          errc::failed,
          fmt::format("RootCert: a certificate that it issues would not be valid: {}. It "
                      "must be followed only by its own chain, and allow TLS clients and "
                      "servers with the names {}.consul, {}, localhost and 127.0.0.1",
                      valid.error().detail, next.cluster_id(), terms.names.front())};
  }
  return {};
}

bool may_sign_intermediates(const std::vector<certificate_ptr>& chain) {
  long below = 1;
  for (const auto& each : chain) {
    if (const auto most = X509_get_pathlen(each.get()); most >= 0 && most < below)
      return false;
    ++below;
  }
  return true;
}

// Leaves carry the chain to the outside root, so a peer that trusts it verifies them, also across
// renewals. The former CA cross-signs that root in place of the mesh's certificate, and the link
// stays for agents that are off meanwhile.
result<void> link_by_own_chain(const CaRoot& active, const std::vector<certificate_ptr>& chain,
                               const CaConfigure& request, CaRootSet& next) {
  const auto now = request.now_ns() / ns_a_second;
  const auto trusted = read_certificates(active.root_cert());
  const bool is_renewal = trusted && check_usable(next, *trusted, request);
  if (!is_renewal && chain.size() == 1)
    return {};
  auto& links = *next.mutable_root()->mutable_intermediate_certs();
  const bool is_cross_signed = !links.empty();
  links.Clear();
  CaRoot top;
  for (const auto& each : chain) {
    auto pem = certificate_pem(each.get());
    if (!pem)
      return pem.error();
    top.set_root_cert(*pem);
    top.set_not_after(unix_s(X509_get0_notAfter(each.get())) * ns_a_second);
    if (X509_self_signed(each.get(), 0) != 1)
      links.Add(*std::move(pem));
  }
  if (!is_renewal && is_cross_signed) {
    auto link = cross_sign(top, active, now);
    if (!link)
      return link.error();
    links.Add(*std::move(link));
  }
  for (const auto& link : active.intermediate_certs()) {
    const auto end = end_of(link);
    if (links.size() < cross_signed_chain_max && end && *end > now &&
        active.root_cert().find(link) == std::string::npos)
      *links.Add() = link;
  }
  return {};
}

bool has_certificate_for(const std::vector<certificate_ptr>& chain, const std::string& key) {
  const auto own = read_key(key);
  const bool has = own != nullptr && std::ranges::any_of(chain, [&](const auto& each) {
                     return X509_check_private_key(each.get(), own.get()) == 1;
                   });
  ERR_clear_error();
  return has;
}

}  // namespace

result<CaConfigured> plan_signing_request(const CaRootSet& active, const CaConfiguration& current,
                                          const std::string& pending_key,
                                          const CaRequestOptions& options) {
  constexpr std::size_t common_name_bytes_max = 64;  // of X.509
  if (!active.root().signing_cert().empty())
    return failure{errc::bad_request,
                   "a secondary datacenter uses the primary datacenter's CA: request it there"};
  if (options.common_name().size() > common_name_bytes_max)
    return failure{errc::bad_request, "CommonName can have at most 64 bytes"};
  CaSettings wanted;
  wanted.set_private_key(pending_key);
  auto like = pending_key.empty() ? active : first_root(wanted, active.cluster_id(), 0);
  if (!like)
    return like.error();
  const auto& known = like->root();
  const auto type =
      options.private_key_type().empty() ? known.private_key_type() : options.private_key_type();
  const auto usual_bits = type == "rsa" ? 2048 : 256;
  const auto kept_bits = type == known.private_key_type() ? known.private_key_bits() : usual_bits;
  const auto bits = options.private_key_bits() == 0 ? kept_bits : options.private_key_bits();
  CaConfigured planned;
  if (pending_key.empty() || type != known.private_key_type() || bits != known.private_key_bits()) {
    wanted = with_defaults({}).config();
    wanted.set_private_key_type(type);
    wanted.set_private_key_bits(bits);
    if (const auto valid = validate_settings(wanted); !valid)
      return failure{errc::bad_request, valid.error().detail};
    like = first_root(wanted, active.cluster_id(), 0);
    if (!like)
      return like.error();
    auto& update = *planned.mutable_update();
    update.set_expected_root_id(active.root().id());
    update.set_expected_modify_index(current.modify_index());
    update.set_pending_key(like->root().private_key());
  }
  auto key_id = like->root().signing_key_id().substr(0, 11);
  std::erase(key_id, ':');
  auto request =
      request_like(like->root(), options.common_name().empty() ? "Service mesh CA " + key_id
                                                               : options.common_name());
  if (!request)
    return request.error();
  planned.set_csr(*std::move(request));
  return planned;
}

result<CaUpdate> plan_configuration(const CaRootSet& active, const CaConfiguration& current,
                                    const std::string& pending_key, const CaConfigure& request) {
  auto wanted = request.wanted();
  const auto bundle = wanted.config().root_cert();
  if (bundle.empty() || !wanted.config().private_key().empty() ||
      bundle == written_root_cert(current.written_config()))
    return plan_update(active, current, std::move(wanted), request.now_ns());
  const auto chain = read_certificates(bundle);
  if (!chain)
    return failure{errc::failed, "RootCert: " + chain.error().detail};
  const bool is_pending = open_authority(bundle, pending_key).has_value();
  if (!is_pending && !open_authority(bundle, active.root().private_key()))
    return failure{errc::failed,
                   has_certificate_for(*chain, pending_key)
                       ? "RootCert: put the mesh's certificate first, and its issuers after it"
                       : "RootCert is not for the latest request of `troupe connect ca csr`: run "
                         "that again, and have its output signed. Otherwise you must provide a "
                         "private key when providing a root cert"};
  if (request.is_federated() && !may_sign_intermediates(*chain))
    return failure{errc::failed,
                   "RootCert: its path length allows no intermediate CA below it, which each "
                   "secondary datacenter needs"};
  wanted.mutable_config()->set_private_key(is_pending ? pending_key : active.root().private_key());
  auto update = plan_update(active, current, std::move(wanted), request.now_ns());
  if (!update || !update->has_root())
    return update;
  auto done = check_usable(update->root(), std::span(*chain).last(1), request);
  done = done ? link_by_own_chain(active.root(), *chain, request, *update->mutable_root()) : done;
  if (!done)
    return done.error();
  if (is_pending)
    update->set_pending_key("");
  return update;
}

}  // namespace troupe::messages::certificates
