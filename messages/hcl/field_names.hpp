// Which field a configuration key refers to.
#pragma once

#include <string>
#include <string_view>

#include <google/protobuf/descriptor.h>

namespace troupe::messages::hcl {

// service_id, ServiceID and serviceId are one name.
std::string plain(std::string_view name);

// By its name or one of its `also` names. Null: there is none.
const google::protobuf::FieldDescriptor* field_for(const google::protobuf::Descriptor& type,
                                                   std::string_view key);

}  // namespace troupe::messages::hcl
