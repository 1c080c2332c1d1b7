#include "actors/telemetry/failure_streak.hpp"

#include "actors/telemetry/condition_kinds.hpp"
#include "actors/telemetry/conditions.hpp"
#include "messages/failure_text.hpp"

namespace troupe::actors {

void failure_streak::on_failure(std::string_view task, const messages::failure& why,
                                std::chrono::nanoseconds retry_in) {
  constexpr std::chrono::seconds attempt_max{20};
  // Servers of an older version are listed as an unfinished upgrade.
  if (++count_ == 1 || why.code == messages::errc::unknown_request)
    return condition_.reset();
  std::vector<std::string> causes;
  if (options_.needs_servers) {
    causes = server_outages();
    causes.push_back(problem_id("rpc"));
  }
  const bool is_denied = why.code == messages::errc::forbidden;
  condition_ = table_->hold({{.kind = condition_kinds::task,
                              .subject = std::string(task),
                              .title = std::string(task) + " keeps failing on {node}",
                              .cause = messages::text_of(why),
                              .remedy = is_denied ? "task_token" : options_.remedy,
                              .caused_by = std::move(causes)}},
                            std::chrono::ceil<std::chrono::seconds>(retry_in) + attempt_max);
}

}  // namespace troupe::actors
