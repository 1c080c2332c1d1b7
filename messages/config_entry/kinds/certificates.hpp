// inline-certificate and file-system-certificate: what an API gateway presents.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "messages/config_entry/kind_traits.hpp"
#include "messages/config_entry/kinds/certificates.pb.h"

namespace troupe::messages::config_entries {

template <>
struct kind_traits<InlineCertificate> {
  static constexpr const char* name = "inline-certificate";
  static constexpr unsigned feature_level = 7;
  static constexpr std::optional<entry_permission> read = whole_mesh;
  static constexpr entry_permission write = whole_mesh;
  static constexpr bool has_virtual_ip = false;
  static std::string validate(const InlineCertificate& entry);
  static std::vector<std::string> referenced_services(const InlineCertificate& /*entry*/) {
    return {};
  }
};

template <>
struct kind_traits<FileSystemCertificate> {
  static constexpr const char* name = "file-system-certificate";
  static constexpr unsigned feature_level = 7;
  static constexpr std::optional<entry_permission> read = whole_mesh;
  static constexpr entry_permission write = whole_mesh;
  static constexpr bool has_virtual_ip = false;
  static std::string validate(const FileSystemCertificate& entry);
  static std::vector<std::string> referenced_services(const FileSystemCertificate& /*entry*/) {
    return {};
  }
};

}  // namespace troupe::messages::config_entries
