#include "deploy/agent/config/agent_tls_expiry.hpp"

#include <algorithm>
#include <chrono>
#include <ctime>
#include <utility>

#include <fmt/chrono.h>
#include <fmt/format.h>

#include "actors/runtime/outside.hpp"
#include "actors/telemetry/log.hpp"

namespace troupe::agent {

namespace {

constexpr std::int64_t expiry_repeat_s = 3600;
constexpr std::int64_t expiry_notice_min_s = 86'400;
constexpr std::int64_t expiry_notice_max_s = 30 * expiry_notice_min_s;

}  // namespace

std::optional<std::string> certificate_expiry_warnings::due(
    const actors::net::presented_certificate& certificate, std::int64_t now_unix_s) {
  const auto expiry = certificate.not_after_unix_s;
  const auto notice = std::clamp((expiry - certificate.not_before_unix_s) / 10, expiry_notice_min_s,
                                 expiry_notice_max_s);
  if (expiry - now_unix_s >= notice)
    return std::nullopt;
  const bool has_expired = now_unix_s >= expiry;
  auto& last = last_[certificate.file];
  if (last.not_after_unix_s == expiry && (last.at_unix_s >= expiry) == has_expired &&
      now_unix_s >= last.at_unix_s && now_unix_s - last.at_unix_s < expiry_repeat_s)
    return std::nullopt;
  last = {now_unix_s, expiry};
  return fmt::format("certificate {}: file={} expiration={:%FT%TZ}",
                     has_expired ? "has expired" : "will expire soon", certificate.file,
                     fmt::gmtime(std::time_t{expiry}));
}

std::function<std::optional<std::int64_t>()> watch_certificate_expiry(
    std::vector<std::shared_ptr<const actors::latest<actors::net::tls_context>>> contexts) {
  return [contexts = std::move(contexts), warnings = certificate_expiry_warnings()]() mutable {
    const auto now =
        std::chrono::floor<std::chrono::seconds>(std::chrono::nanoseconds(actors::unix_now_ns()));
    std::optional<std::int64_t> first;
    for (const auto& each : contexts) {
      const auto context = each->load();
      if (!context || !context->certificate())
        continue;
      first = first.value_or(context->certificate()->not_after_unix_s);
      if (const auto warning = warnings.due(*context->certificate(), now.count()))
        actors::log::warn("tls: {}", *warning);
    }
    return first;
  };
}

}  // namespace troupe::agent
