#include "actors/net/pem_files.hpp"

#include <algorithm>
#include <cstddef>
#include <filesystem>
#include <iterator>
#include <set>
#include <string_view>
#include <system_error>
#include <utility>

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/x509v3.h>

#include "actors/system/text_file.hpp"
#include "messages/text/ascii.hpp"
#include "messages/text/base64.hpp"

namespace troupe::actors::net {

using messages::errc;
using messages::failure;
using messages::result;
using messages::certificates::key_ptr;

namespace {

constexpr std::size_t pem_bytes_max = std::size_t{16} << 20;
constexpr std::size_t pem_label_max = 40;
constexpr std::string_view pem_begin = "-----BEGIN ";
constexpr std::string_view pem_dashes = "-----";
// With the byte order mark, which concatenated files have in the middle, and the no-break space.
constexpr std::string_view pem_blanks = " \t\r\n\xef\xbb\xbf\xc2\xa0";

struct pem_block {
  std::string_view label;
  std::string_view body;
  std::size_t offset = 0;
  bool is_complete = false;
};

failure pem_failure(const pem_file& file, const std::string& cause) {
  ERR_clear_error();
  return {errc::bad_request, file.path + ": " + cause};
}

// `gap` is the text since the previous block. A block that is commented out does not count.
bool starts_a_block(std::string_view gap) {
  const auto last = gap.find_last_not_of(pem_blanks);
  return last == std::string_view::npos ||
         gap.find_first_of("\r\n", last) != std::string_view::npos;
}

// Labels appear in errors, so nothing else may be taken for one.
bool is_pem_label(std::string_view text) {
  return text.size() <= pem_label_max &&
         std::ranges::all_of(text, [](char c) { return messages::is_alphanumeric(c) || c == ' '; });
}

std::vector<pem_block> pem_blocks(std::string_view text) {
  std::vector<pem_block> blocks;
  std::size_t gap = 0;
  for (auto at = text.find(pem_begin); at != std::string_view::npos;
       at = text.find(pem_begin, std::max(at + 1, gap))) {
    auto rest = text.substr(at + pem_begin.size());
    const auto label = rest.substr(0, rest.find(pem_dashes));
    if (label.size() == rest.size() || !is_pem_label(label) ||
        !starts_a_block(text.substr(gap, at - gap)))
      continue;
    rest.remove_prefix(label.size() + pem_dashes.size());
    const auto body = rest.substr(0, rest.find(pem_dashes));
    const auto end = fmt::format("-----END {}-----", label);
    const bool is_complete = rest.substr(body.size()).starts_with(end);
    blocks.push_back({label, body, at, is_complete});
    gap = text.size() - rest.size() + body.size() + (is_complete ? end.size() : 0);
  }
  return blocks;
}

failure damaged_block(const pem_file& file, const pem_block& block, std::string_view cause) {
  const auto before = std::string_view(file.text).substr(0, block.offset);
  return pem_failure(file, fmt::format("the {} at line {} {}", block.label,
                                       1 + std::ranges::count(before, '\n'), cause));
}

result<std::string> der_of_block(const pem_file& file, const pem_block& block) {
  if (!block.is_complete)
    return damaged_block(file, block, "has no END line");
  std::string base64(block.body);
  std::erase_if(base64, [](char c) { return pem_blanks.find(c) != std::string_view::npos; });
  auto der = messages::decode_base64(base64);
  if (!der)
    return damaged_block(file, block, "is not valid base64");
  return der;
}

// An ASN.1 sequence that is long, or starts with a version number as a short key does.
bool looks_like_der(std::string_view bytes) {
  return bytes.size() > 2 && bytes[0] == '\x30' &&
         (static_cast<unsigned char>(bytes[1]) > 0x80 || bytes[2] == '\x02');
}

failure block_is_missing(const pem_file& file, const std::vector<pem_block>& blocks,
                         std::string_view wanted, std::string_view openssl_command) {
  std::set<std::string_view> labels;
  for (const auto& block : blocks)
    labels.insert(block.label);
  if (!labels.empty())
    return pem_failure(file, fmt::format("no {} found, only {}", wanted, fmt::join(labels, ", ")));
  if (file.text.find_first_not_of(pem_blanks) == std::string::npos)
    return pem_failure(file, "the file is empty");
  if (looks_like_der(file.text))
    return pem_failure(file, fmt::format("the file is DER or PKCS #12, not PEM; convert it with "
                                         "`openssl {} -inform der` or `openssl pkcs12 -nodes`",
                                         openssl_command));
  return pem_failure(
      file, fmt::format("no PEM data found: no line starts with -----BEGIN {}-----", wanted));
}

bool is_certificate_block(const pem_block& block) {
  return block.label == "CERTIFICATE" || block.label == "X509 CERTIFICATE" ||
         block.label == "TRUSTED CERTIFICATE";
}

// A directory prepared for OpenSSL may hold revocation lists beside the certificates.
bool holds_only_revocation_lists(const pem_file& file) {
  const auto blocks = pem_blocks(file.text);
  return !blocks.empty() &&
         std::ranges::all_of(blocks, [](const auto& block) { return block.label == "X509 CRL"; });
}

result<certificate_list> certificates_of_entry(const std::string& path) {
  const auto file = read_pem_file(path);
  if (!file)
    return file.error();
  if (holds_only_revocation_lists(*file))
    return certificate_list();
  return parse_certificates(*file);
}

}  // namespace

result<pem_file> read_pem_file(const std::string& path) {
  auto bytes = read_file(path, {.bytes_max = pem_bytes_max});
  if (!bytes && bytes.error().code == errc::io) {
    const auto& text = bytes.error().detail;  // "open PATH: CAUSE"
    return failure{errc::io, path + text.substr(text.rfind(": "))};
  }
  if (!bytes)
    return bytes.error();
  // Comments may be in any encoding.
  auto decoded = decode_text(path, *bytes);
  return pem_file{path, decoded ? *std::move(decoded) : *std::move(bytes)};
}

result<certificate_list> parse_certificates(const pem_file& file) {
  const auto blocks = pem_blocks(file.text);
  certificate_list found;
  for (const auto& block : blocks) {
    if (!is_certificate_block(block))
      continue;
    const auto der = der_of_block(file, block);
    if (!der)
      return der.error();
    const auto* bytes = reinterpret_cast<const unsigned char*>(der->data());
    found.emplace_back(d2i_X509_AUX(nullptr, &bytes, static_cast<long>(der->size())));
    if (found.back() == nullptr)
      return damaged_block(file, block, "is damaged");
    cache_extensions(found.back().get());
  }
  if (found.empty())
    return block_is_missing(file, blocks, "CERTIFICATE", "x509");
  return found;
}

void cache_extensions(X509* certificate) {
  X509_check_purpose(certificate, -1, 0);
  ERR_clear_error();  // verification reports an invalid extension
}

result<key_ptr> parse_private_key(const pem_file& file) {
  const auto blocks = pem_blocks(file.text);
  const auto block = std::ranges::find_if(
      blocks, [](const pem_block& each) { return each.label.ends_with("PRIVATE KEY"); });
  if (block == blocks.end())
    return block_is_missing(file, blocks, "PRIVATE KEY", "pkey");
  if (block->label.starts_with("ENCRYPTED") ||
      block->body.find("Proc-Type:") != std::string_view::npos)
    return pem_failure(file, "the key is encrypted; remove its passphrase with `openssl pkey`");
  if (block->label.starts_with("OPENSSH"))
    return pem_failure(file, "the key is in OpenSSH format, not PKCS #1, PKCS #8 or SEC 1");
  const auto der = der_of_block(file, *block);
  if (!der)
    return der.error();
  const auto* bytes = reinterpret_cast<const unsigned char*>(der->data());
  key_ptr key(d2i_AutoPrivateKey(nullptr, &bytes, static_cast<long>(der->size())));
  if (key == nullptr)
    return damaged_block(file, *block, "is damaged");
  return key;
}

result<certificate_list> read_certificate_directory(const std::string& path) {
  namespace fs = std::filesystem;
  std::error_code error;
  const fs::directory_iterator readable(path, error);  // only subdirectories may be unreadable
  fs::recursive_directory_iterator entry;
  if (!error)
    entry = {path, fs::directory_options::skip_permission_denied, error};
  certificate_list all;
  for (; !error && entry != fs::end(entry); entry.increment(error)) {
    if (std::error_code dangling; !entry->is_regular_file(dangling))
      continue;
    auto found = certificates_of_entry(entry->path().string());
    if (found)
      std::ranges::move(*found, std::back_inserter(all));
    else if (entry.depth() == 0)
      return found.error();
  }
  if (error)
    return failure{errc::io, path + ": " + messages::folded(error.message())};
  return all;
}

}  // namespace troupe::actors::net
