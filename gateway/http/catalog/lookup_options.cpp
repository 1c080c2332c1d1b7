#include "gateway/http/catalog/lookup_options.hpp"

#include "messages/go_compat/go_duration.hpp"
#include "messages/limits/lookup.hpp"
#include "messages/lookup/sources.hpp"

namespace troupe::gateway {

bool spans_sources(const api_request& http) {
  return m::is_source_list(http.value("dc")) || m::is_source_list(http.value("peer"));
}

m::result<m::LookupOptions> parse_lookup_options(const api_request& http) {
  m::LookupOptions options;
  const auto requires_all = parse_switch(http, "require-all");
  if (!requires_all)
    return requires_all.error();
  options.set_allow_partial(!*requires_all);
  if (http.has("deadline")) {
    const auto deadline = m::parse_go_duration(http.value("deadline"));
    if (!deadline || deadline->count() <= 0 || *deadline > m::limits::lookup_deadline_max)
      return m::failure{m::errc::bad_request,
                        "Invalid deadline: must be a positive duration up to " +
                            m::to_go_duration(m::limits::lookup_deadline_max)};
    options.set_deadline_ms(std::chrono::ceil<std::chrono::milliseconds>(*deadline).count());
  }
  const auto age = http.has("max-last-known")
                       ? m::parse_go_duration(http.value("max-last-known"))
                       : std::chrono::nanoseconds(m::limits::lookup_last_known_age);
  if (!age || age->count() < 0 || *age > m::limits::lookup_last_known_age_max)
    return m::failure{m::errc::bad_request,
                      "Invalid max-last-known: must be a duration from 0s to " +
                          m::to_go_duration(m::limits::lookup_last_known_age_max)};
  options.set_last_known_max_ms(std::chrono::ceil<std::chrono::milliseconds>(*age).count());
  if (!spans_sources(http))
    return options;
  m::add_sources(http.value("dc"), {}, *options.mutable_sources());
  m::add_sources(http.value("peer"), m::peer_source_suffix, *options.mutable_sources());
  if (auto valid = m::validate_sources(options.sources()); !valid)
    return m::failure{m::errc::bad_request, "Invalid dc or peer: " + valid.error().detail};
  return options;
}

}  // namespace troupe::gateway
