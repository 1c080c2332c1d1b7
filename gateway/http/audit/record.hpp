// What the audit log says about one request. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "gateway/http/api_request.hpp"
#include "gateway/http/api_response.hpp"
#include "gateway/http/audit/objects.hpp"

namespace troupe::gateway {

struct audited_caller {
  std::string accessor = {};  // empty: ACLs are off, or the token could not be resolved
  std::string person = {};
};

class audit_record {
 public:
  audit_record(const api_request& request, std::string caller_secret, std::int64_t unix_ns);

  // The decoded request, and the reply of the actor that handled it.
  void note_request(const google::protobuf::Message& message);
  void note_reply(const google::protobuf::Message& message);
  void note_filtered() { is_filtered_ = true; }
  // Never called for a request that was abandoned.
  void note_response(const api_response& response);

  // One JSON object and a newline.
  std::string line(std::string_view node) const;

  audited_caller caller;

 private:
  void set_objects(std::vector<audit_object> objects);
  void write_objects(messages::json_writer& out) const;
  std::string_view decision() const;

  std::string secret_;  // only to remove it from other text
  std::int64_t unix_ns_;
  std::string operation_;
  std::string path_;
  std::vector<query_parameter> parameters_;
  std::string source_;
  std::string new_person_;  // who has logged in by this request
  audited_objects declared_;
  std::vector<audit_object> objects_;
  std::size_t objects_omitted_ = 0;
  unsigned status_ = 0;
  bool is_get_;
  bool has_reply_ = false;
  bool is_denied_ = false;
  bool is_filtered_ = false;
};

}  // namespace troupe::gateway
