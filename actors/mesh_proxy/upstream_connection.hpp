// From an upstream listener: tries endpoints until one proves the expected identity. Nothing is
// read from the application before that, so a retry repeats no data.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "actors/mesh_proxy/proxy_connection.hpp"

namespace troupe::actors::mesh_proxy {

class upstream_connection final : public proxy_connection {
 public:
  upstream_connection(proxy_state& state, std::shared_ptr<upstream_state> upstream,
                      const native_address& client)
      : proxy_connection(state, direction::upstream, client), upstream_(std::move(upstream)) {}

  void start(int descriptor);

 private:
  void set_up() override;
  void on_setup_timeout() override;
  bool on_end(std::string_view outcome) override;

  void dial_next();
  void note_failed_attempt(std::string why);
  void give_up(std::string_view cause, const std::string& why);

  std::shared_ptr<upstream_state> upstream_;
  dial_plan plan_;
  std::optional<endpoint_choice> endpoint_;
  std::string last_error_;
};

}  // namespace troupe::actors::mesh_proxy
