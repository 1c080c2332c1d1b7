// The CA's Config as a client wrote it. Terraform compares it with what it reads back.
#pragma once

#include <string>

#include <google/protobuf/struct.pb.h>

namespace troupe::messages::certificates {

// The value for CaConfiguration.written_config. It omits whatever may hold a secret: the private
// key, a RootCert with anything but certificates, and an unknown key unless it is empty or a
// boolean.
std::string written_config(const google::protobuf::Struct& config);

// The RootCert in such a value; empty: none.
std::string written_root_cert(const std::string& written);
std::string without_root_cert(const std::string& written);

}  // namespace troupe::messages::certificates
