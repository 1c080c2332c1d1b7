#include "actors/cluster/snapshots/aws_xml.hpp"

#include <algorithm>

#include <fmt/core.h>
#include <pugixml.hpp>

namespace troupe::actors::snapshots {

using messages::errc;
using messages::failure;
using messages::result;

namespace {

// S3's is the root; STS wraps its own.
pugi::xml_node load_aws_error(pugi::xml_document& into, std::string_view xml) {
  if (!into.load_buffer(xml.data(), xml.size()))
    return {};
  const auto wrapper = into.child("ErrorResponse");
  return wrapper.empty() ? into.child("Error") : wrapper.child("Error");
}

}  // namespace

result<s3_list_page> parse_list_page(std::string_view xml) {
  pugi::xml_document document;
  if (const auto parsed = document.load_buffer(xml.data(), xml.size()); !parsed)
    return failure{errc::io, fmt::format("the response is not XML: {}", parsed.description())};
  const auto list = document.child("ListBucketResult");
  if (list.empty())
    return failure{errc::io, "the response is not a bucket listing"};
  s3_list_page page;
  for (const auto& object : list.children("Contents"))
    page.keys.emplace_back(object.child_value("Key"));
  if (list.child("IsTruncated").text().as_bool()) {
    page.next_token = list.child_value("NextContinuationToken");
    if (page.next_token.empty())
      return failure{errc::io, "the listing is truncated and has no continuation token"};
  }
  return page;
}

sts_credentials parse_sts_credentials(std::string_view xml) {
  pugi::xml_document document;
  if (!document.load_buffer(xml.data(), xml.size()))
    return {};
  const auto found = document.child("AssumeRoleWithWebIdentityResponse")
                         .child("AssumeRoleWithWebIdentityResult")
                         .child("Credentials");
  return {{found.child_value("AccessKeyId"), found.child_value("SecretAccessKey"),
           found.child_value("SessionToken")},
          found.child_value("Expiration")};
}

std::string aws_error_code(const http_client::response& response) {
  pugi::xml_document document;
  return load_aws_error(document, response.body).child_value("Code");
}

std::string aws_error_text(const http_client::response& response) {
  constexpr std::size_t bytes_max = 400;
  pugi::xml_document document;
  const auto error = load_aws_error(document, response.body);
  if (error.child("Code").empty())
    return fmt::format("status {}", response.status);
  auto text = fmt::format("{}: {}", error.child_value("Code"), error.child_value("Message"))
                  .substr(0, bytes_max);
  std::replace_if(
      text.begin(), text.end(), [](unsigned char each) { return each < ' '; }, ' ');
  return text;
}

}  // namespace troupe::actors::snapshots
