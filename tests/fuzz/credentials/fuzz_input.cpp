// What a caller presents before it is authenticated. The first byte selects what the rest is:
//   'h'  a piece size and TLS records
//   'x'  a record size and, as parts, the extensions of a ClientHello whose lengths are correct
//   'j'  a JWT or join token      'J'  its header, claims and signature, as parts without Base64
//   'p'  a peering token          'P'  its JSON
//   'k'  a JSON Pointer and a JWKS, as parts
//   'c'  a certificate request in DER
//   's'  a SPIFFE ID
#include "tests/fuzz/fuzz_input.hpp"

#include <memory>
#include <optional>
#include <string>

#include <openssl/err.h>
#include <openssl/ssl.h>

#include "actors/authorization/spiffe_id.hpp"
#include "actors/mesh/mesh_proxy/retry_hint_core.hpp"
#include "actors/net/client_hello_core.hpp"
#include "actors/peering/identity.hpp"
#include "gateway/grpc/services/csr.hpp"
#include "messages/ca/join_token.hpp"
#include "messages/jwt/json.hpp"
#include "messages/jwt/jwt.hpp"
#include "messages/text/ascii.hpp"
#include "messages/text/base64.hpp"
#include "tests/fuzz/input_parts.hpp"

namespace troupe::tests::fuzz {

namespace {

namespace jwt = messages::jwt;
using actors::net::hello_status;
using messages::ensure;

// The content of the SNI extension, as the next hop would see it. Unset: OpenSSL refuses the hello.
std::optional<std::string> sni_by_openssl(std::string_view records) {
  static SSL_CTX* const context = SSL_CTX_new(TLS_server_method());
  const auto on_hello = [](SSL* ssl, int* /*alert*/, void* into) {
    const unsigned char* content = nullptr;
    std::size_t size = 0;
    SSL_client_hello_get0_ext(ssl, TLSEXT_TYPE_server_name, &content, &size);
    static_cast<std::optional<std::string>*>(into)->emplace(content, content + size);
    return SSL_CLIENT_HELLO_RETRY;
  };
  std::optional<std::string> found;
  SSL_CTX_set_client_hello_cb(context, on_hello, &found);
  SSL* const ssl = SSL_new(context);
  SSL_set_bio(ssl, BIO_new_mem_buf(records.data(), static_cast<int>(records.size())),
              BIO_new(BIO_s_null()));
  SSL_accept(ssl);
  SSL_free(ssl);
  return found;
}

void check_client_hello(std::string_view records, std::size_t piece_size) {
  actors::net::client_hello_reader whole;
  actors::net::client_hello_reader pieces;
  auto status = hello_status::incomplete;
  feed_in_pieces(records, piece_size, [&](std::string_view piece) { status = pieces.feed(piece); });
  ensure(whole.feed(records) == status && whole.server_name() == pieces.server_name());
  ensure(pieces.received() == records && !has_control_bytes(whole.server_name()));
  if (status != hello_status::complete)
    return ensure(whole.server_name().empty());
  constexpr std::size_t name_offset = 5;
  if (const auto sni = sni_by_openssl(records))
    ensure(whole.server_name() == messages::folded(sni->empty() ? "" : sni->substr(name_offset)));
  using actors::mesh_proxy::retry_hint;
  const auto hint = retry_hint::decode(whole.extension(actors::mesh_proxy::retry_extension));
  ensure(retry_hint::decode(hint.encode()).timeout == hint.timeout);
}

std::string hello_with_extensions(std::string_view parts, std::size_t record_size) {
  std::string extensions;
  while (!parts.empty()) {
    extensions += take_bytes(parts, 2);
    extensions += with_length(2, take_part(parts));
  }
  const auto hello = "\3\3" + std::string(32, 'r') + with_length(1, "") + with_length(2, "\x13\1") +
                     with_length(1, std::string(1, '\0')) + with_length(2, extensions);
  std::string records;
  feed_in_pieces('\1' + with_length(3, hello), record_size,
                 [&](std::string_view piece) { records += "\x16\3\1" + with_length(2, piece); });
  return records;
}

// Nothing is ever signed with these keys.
void check_jwt(std::string_view text) {
  static const std::vector<jwt::public_key> keys{
      {{EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256"), EVP_PKEY_free}},
      {{EVP_PKEY_Q_keygen(nullptr, nullptr, "ED25519"), EVP_PKEY_free}}};
  const auto token = jwt::parse(text);
  ensure(!token || !jwt::is_signed_by(*token, keys));
  if (const auto join = messages::certificates::read_join_token(text))
    ensure(token && jwt::text_at(token->claims, "iss").starts_with("troupe") && !join->id.empty());
  else
    ensure(join.error().code == messages::errc::forbidden);
}

std::string jwt_of_parts(std::string_view parts) {
  auto text = messages::to_base64url(take_part(parts)) + '.';
  text += messages::to_base64url(take_part(parts)) + '.';
  return text + messages::to_base64url(parts);
}

void check_key_set(std::string_view parts) {
  const auto pointer = take_part(parts);
  const auto set = jwt::parse_object(parts);
  if (!set)
    return;
  if (jwt::is_valid_path(pointer))
    ensure(jwt::find(*set, pointer) != nullptr || jwt::text_at(*set, pointer).empty());
  if (const auto keys = jwt::parse_key_set(*set)) {
    for (const auto& each : *keys)
      ensure(!jwt::algorithms_of(*each.key).empty());
  }
}

void check_peering_token(std::string_view text) {
  const auto token = actors::peering::decode_token(text);
  if (!token)
    return ensure(!has_control_bytes(token.error().detail));
  const auto again = actors::peering::checked_update(token->issuer, token->issuer);
  ensure(again && again->SerializeAsString() == token->issuer.SerializeAsString());
  ensure(!token->secret.empty() && !actors::peering::as_peer_of(token->issuer, token->issuer));
}

std::string in_base64(std::string_view bytes) {
  std::string text;
  messages::append_base64(text, bytes);
  return text;
}

void check_certificate_request(std::string_view der) {
  const auto parse = [](std::string_view bytes) {
    return gateway::grpc::parse_csr("-----BEGIN CERTIFICATE REQUEST-----\n" + in_base64(bytes) +
                                    "\n-----END CERTIFICATE REQUEST-----\n");
  };
  // The URI is authorized, and the DER is signed.
  if (const auto request = parse(der)) {
    const auto again = parse(request->der);
    ensure(again && again->uri == request->uri);
  }
}

void check_spiffe_id(std::string_view text) {
  if (const auto id = actors::parse_service_spiffe_id(text))
    ensure(!id->service.empty() && !has_control_bytes(id->datacenter + id->service));
  // No service name can pose as another identity.
  const auto id = actors::parse_service_spiffe_id(actors::format_service_spiffe_id("a", "b", text));
  ensure(id ? id->service == text && id->datacenter == "b"
            : text.empty() || has_control_bytes(text));
}

}  // namespace

void fuzz_input(std::string_view bytes) {
  ERR_clear_error();
  switch (const auto selector = take_byte(bytes)) {
    case 'h':
    case 'x': {
      const std::size_t size = 1 + take_byte(bytes);
      return check_client_hello(selector == 'x' ? hello_with_extensions(bytes, size) : bytes, size);
    }
    case 'j':
      return check_jwt(bytes);
    case 'J':
      return check_jwt(jwt_of_parts(bytes));
    case 'k':
      return check_key_set(bytes);
    case 'p':
      return check_peering_token(bytes);
    case 'P':
      return check_peering_token(in_base64(bytes));
    case 'c':
      return check_certificate_request(bytes);
    default:
      return check_spiffe_id(bytes);
  }
}

}  // namespace troupe::tests::fuzz
