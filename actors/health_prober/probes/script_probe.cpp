#include "actors/health_prober/probes/script_probe.hpp"

#include <utility>
#include <vector>

#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <fmt/core.h>

#include "actors/health_prober/probes/bounded_output.hpp"
#include "actors/health_prober/probes/child_run.hpp"
#include "messages/go_compat/go_duration.hpp"

namespace troupe::actors {

namespace asio = boost::asio;
using boost::system::error_code;

// One run, however long its result has been told by the time the child ends.
class script_probe::execution : public std::enable_shared_from_this<execution> {
 public:
  using done_function = std::function<void(check_result)>;

  execution(probe_environment& environment,
            std::shared_ptr<const messages::CheckDefinition> definition, child_input input,
            done_function done)
      : io_(&environment.io()),
        definition_(std::move(definition)),
        input_(std::move(input)),
        done_(std::move(done)),
        output_(static_cast<std::size_t>(definition_->output_max_size())),
        deadline_(environment.io()) {}

  void begin() {
    if (!done_)
      return;  // cancelled before it began
    const std::vector<std::string> arguments(definition_->args().begin(),
                                             definition_->args().end());
    const auto self = shared_from_this();
    auto child = child_run::start(
        *io_, arguments, input_,
        {.on_output = [self](std::string_view piece) { self->output_.append(piece); },
         .on_exit = [self](int code) { self->on_exit(code); }});
    if (!child)
      return tell(
          {.output = child.error().detail, .cause = child.error().detail, .cannot_start = true});
    child_ = *child;
    deadline_.expires_after(std::chrono::nanoseconds{definition_->timeout()});
    deadline_.async_wait([self](const error_code& cancelled) {
      if (!cancelled)
        self->on_timeout();
    });
  }

  void abandon() {
    done_ = nullptr;
    deadline_.cancel();
    kill();
  }

 private:
  void kill() const {
    if (const auto child = child_.lock())
      child->kill();  // on_exit() follows
  }

  void on_timeout() {
    timed_out_ = true;
    kill();  // on_exit() tells, so that no second one runs beside it
  }

  void on_exit(int code) {
    deadline_.cancel();
    if (timed_out_)
      return tell({.output = timeout_text(), .cause = "timed out"});
    const auto status = code == 0   ? check_status::passing
                        : code == 1 ? check_status::warning
                                    : check_status::critical;
    tell({.status = status,
          .output = output_text(),
          .cause = fmt::format("exit status {}", code),
          .lacks_program = code == 126 || code == 127});
  }

  std::string output_text() {
    const auto& kept = output_.text();
    if (output_.total() <= kept.size())
      return kept;
    return fmt::format("Captured {} of {} bytes\n...\n{}", kept.size(), output_.total(), kept);
  }

  std::string timeout_text() {
    const std::chrono::nanoseconds timeout{definition_->timeout()};
    auto text = fmt::format("Timed out ({}) running check", messages::to_go_duration(timeout));
    const auto output = output_text();
    return output.empty() ? text : text + "\n\n" + output;
  }

  void tell(check_result result) {
    if (const auto done = std::exchange(done_, nullptr))
      done(std::move(result));
  }

  asio::io_context* io_;
  std::shared_ptr<const messages::CheckDefinition> definition_;
  child_input input_;
  done_function done_;
  bounded_output output_;
  asio::steady_timer deadline_;
  std::weak_ptr<child_run> child_;
  bool timed_out_ = false;
};

script_probe::script_probe(const messages::CheckDefinition& definition,
                           probe_environment& environment, child_input input)
    : environment_(&environment),
      definition_(std::make_shared<const messages::CheckDefinition>(definition)),
      input_(std::move(input)) {}

void script_probe::start(std::function<void(check_result)> done) {
  auto run = std::make_shared<execution>(*environment_, definition_, input_, std::move(done));
  execution_ = run;
  asio::post(environment_->io(), [run] { run->begin(); });
}

void script_probe::cancel() {
  if (const auto run = execution_.lock())
    run->abandon();
  execution_.reset();
}

}  // namespace troupe::actors
