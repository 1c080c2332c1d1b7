// From an upstream listener: tries endpoints until one proves the expected identity. What the
// application then sends is repeated elsewhere only if that sidecar reports its service
// unreachable.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "actors/mesh/mesh_proxy/proxy_connection.hpp"

namespace troupe::actors::mesh_proxy {

class upstream_connection final : public proxy_connection {
 public:
  upstream_connection(proxy_state& state, std::shared_ptr<upstream_state> upstream,
                      const native_address& client)
      : proxy_connection(state, direction::upstream, client), upstream_(std::move(upstream)) {}

  void start(int descriptor);
  bool authorize() override;

 private:
  void set_up() override;
  void on_setup_timeout() override;
  bool on_end(std::string_view outcome) override;
  void on_service_status(service_status status) override;
  const service_identity* other_service() const override { return destination_.get(); }

  void dial_next();
  bool dial();
  void retry(const std::string& why);
  void end_attempt(const std::string& why);
  void note_failure(bool has_timed_out);
  void give_up(std::string_view cause, const std::string& why);

  std::shared_ptr<upstream_state> upstream_;
  dial_plan plan_;
  std::optional<endpoint_choice> endpoint_;
  std::shared_ptr<const service_identity> destination_;
  retry_hint hint_;
  std::optional<std::string> peer_trust_domain_;
  std::string peer_name_;
  std::string last_error_;
  std::size_t failed_attempts_ = 0;
  std::size_t repeats_left_ = 0;  // at this gateway
  bool has_relayed_ = false;
};

}  // namespace troupe::actors::mesh_proxy
