#include "messages/ca/lifecycle.hpp"

#include "messages/ca/authority.hpp"
#include "messages/ca/intermediate.hpp"
#include "messages/ca/parts.hpp"

namespace troupe::messages::certificates {

namespace {

std::int64_t signing_begin_unix_s(const CaRoot& root) {
  // Servers check this every 2 s, and decoding a certificate takes a million instructions.
  if (root.signing_cert().empty() && root.not_before() != 0)
    return root.not_before() / ns_a_second;
  const auto begin = begin_of(signing_certificate(root));
  return begin ? *begin : 0;
}

expiry_notice notice_about(const std::string& what, std::int64_t end_unix_s,
                           std::int64_t now_unix_s, const std::string& remedy) {
  const bool expired = end_unix_s <= now_unix_s;
  return {expired, what + (expired ? " expired at " : " expires at ") + utc_text(end_unix_s) +
                       (expired ? " and cannot sign certificates: " : ": ") + remedy};
}

}  // namespace

std::int64_t signing_end_unix_s(const CaRoot& root) {
  if (root.signing_cert().empty())
    return root.not_after() / ns_a_second;
  const auto end = end_of(root.signing_cert());
  return end ? *end : 0;
}

bool has_expired(const CaRoot& root, std::int64_t now_unix_s) {
  return signing_end_unix_s(root) <= now_unix_s;
}

bool is_premature(const CaRoot& root, std::int64_t now_unix_s) {
  return signing_begin_unix_s(root) > now_unix_s + clock_slack_s;
}

// kept_until covers the certificates of services.
bool is_unneeded(const CaRoot& root, bool signs_nodes, std::int64_t now_unix_s) {
  const auto needed_until =
      root.kept_until() / ns_a_second + (signs_nodes ? node_certificate_ttl_s : 0);
  return !root.active() &&
         (needed_until <= now_unix_s || root.not_after() / ns_a_second <= now_unix_s);
}

bool supersedes(const CaRoot& local, const CaRoot& stored, bool is_secondary,
                std::int64_t now_unix_s) {
  if (has_expired(local, now_unix_s) || is_premature(local, now_unix_s))
    return false;
  // This clock may be the wrong one. So only an operator's import, which has no index yet, may
  // change the root: a copy from the state may have been retired.
  if (is_premature(stored, now_unix_s))
    return local.create_index() == 0 || local.id() == stored.id();
  // Only a newer one: a server that missed a rotation must not bring a retired root back.
  if (signing_begin_unix_s(local) <= signing_begin_unix_s(stored))
    return false;
  return has_expired(stored, now_unix_s) ||
         (is_secondary && !local.signing_cert().empty() && local.id() != stored.id());
}

std::optional<expiry_notice> notice_of_expiry(const CaRoot& active, std::int64_t now_unix_s) {
  if (is_premature(active, now_unix_s))
    return expiry_notice{
        true,
        "the CA certificate is not valid before " + utc_text(signing_begin_unix_s(active)) +
            ": check this server's clock, then see recovery.md#expired-certificates in the manual"};
  const bool is_intermediate = !active.signing_cert().empty();
  const auto root_end = active.not_after() / ns_a_second;
  const auto signing_end = signing_end_unix_s(active);
  // An intermediate is renewed at half its lifetime, however short that is.
  if (signing_end < root_end && signing_end - now_unix_s < expiry_warning_s &&
      !is_good_for_long(active, now_unix_s))
    return notice_about("the intermediate CA certificate", signing_end, now_unix_s,
                        "check the connection to the primary datacenter and the replication token");
  if (root_end - now_unix_s >= expiry_warning_s)
    return std::nullopt;
  const auto root = read_certificate(active.root_cert());
  const bool is_from_outside = root && X509_self_signed(root->get(), 0) == 0;
  return notice_about(
      "the root CA certificate", root_end, now_unix_s,
      std::string(is_from_outside ? "renew it with `troupe connect ca csr`"
                                  : "rotate it with `troupe connect ca set-config`") +
          (is_intermediate ? " in the primary datacenter" : ""));
}

}  // namespace troupe::messages::certificates
