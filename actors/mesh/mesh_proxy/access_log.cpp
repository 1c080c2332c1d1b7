#include "actors/mesh/mesh_proxy/access_log.hpp"

#include <cerrno>
#include <climits>
#include <memory>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "actors/mesh/mesh_proxy/native_address.hpp"
#include "actors/telemetry/log.hpp"
#include "messages/go_compat/go_time.hpp"
#include "messages/json/json_text.hpp"

namespace troupe::actors::mesh_proxy {

namespace {

constexpr std::size_t queued_access_bytes_max = std::size_t{4} << 20;
constexpr int access_file_flags = O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC;
constexpr mode_t access_file_mode = 0640;

// -1 for a file.
int standard_stream(const std::string& destination) {
  if (destination == "stdout")
    return STDOUT_FILENO;
  return destination == "stderr" ? STDERR_FILENO : -1;
}

// Used on the writer's thread only.
class access_sink {
 public:
  explicit access_sink(std::string destination) : destination_(std::move(destination)) {}
  ~access_sink() { close(); }
  access_sink(const access_sink&) = delete;
  access_sink& operator=(const access_sink&) = delete;

  void write(const std::vector<std::string>& lines) {
    const int descriptor = open();
    int error = descriptor < 0 ? errno : 0;
    std::string batch;
    // Whole lines of at most PIPE_BUF bytes do not mix with those of the main log.
    for (std::size_t at = 0; error == 0 && at < lines.size(); ++at) {
      batch += lines[at];
      if (at + 1 == lines.size() || batch.size() + lines[at + 1].size() > PIPE_BUF)
        error = write_all(descriptor, std::exchange(batch, {}));
    }
    if (std::exchange(last_error_, error) != error && error != 0)
      log::error("proxy: cannot write the access log {}: {}", destination_, errno_text(error));
  }

 private:
  static int write_all(int descriptor, std::string_view text) {
    while (!text.empty()) {
      const auto count = ::write(descriptor, text.data(), text.size());
      if (count < 0 && errno != EINTR)
        return errno;
      text.remove_prefix(count < 0 ? 0 : count);
    }
    return 0;
  }

  int open() {
    if (const int stream = standard_stream(destination_); stream >= 0)
      return stream;
    struct stat named {};
    struct stat held {};
    if (file_ < 0 || ::stat(destination_.c_str(), &named) != 0 || ::fstat(file_, &held) != 0 ||
        named.st_ino != held.st_ino) {
      close();
      file_ = ::open(destination_.c_str(), access_file_flags, access_file_mode);
    }
    return file_;
  }

  void close() {
    if (file_ >= 0)
      ::close(std::exchange(file_, -1));
  }

  std::string destination_;
  int file_ = -1;
  int last_error_ = 0;
};

}  // namespace

std::string to_json_line(const access_record& record) {
  std::string line;
  const auto add = [&line](std::string_view key, std::string_view text) {
    if (text.empty())
      return;
    line.append(line.empty() ? "{\"" : ",\"").append(key).append("\":");
    messages::append_json_text(line, text);
  };
  std::string start_time;
  messages::append_go_time(start_time, record.start_unix_ns);
  add("start_time", start_time);
  add("proxy", record.proxy);
  add("service", record.service);
  add("direction", name_of(record.way));
  add(peer_label_of(record.way), record.peer);
  add("server_name", record.server_name);
  add("client_address", record.client_address);
  add("server_address", record.server_address);
  add("outcome", record.outcome);
  add("detail", record.detail);
  return line + fmt::format(R"(,"received_bytes":{},"sent_bytes":{},"duration_ms":{}}})",
                            record.received_bytes, record.sent_bytes,
                            record.duration / std::chrono::milliseconds(1));
}

access_log::access_log(std::string destination)
    : destination_(std::move(destination)),
      writer_(queued_access_bytes_max,
              [sink = std::make_shared<access_sink>(destination_)](
                  const std::vector<std::string>& lines) { sink->write(lines); }) {}

access_log::~access_log() {
  writer_.stop(std::chrono::milliseconds(250));
}

std::string access_log::check(const std::string& destination) {
  struct stat status {};
  // Opening and closing a FIFO would end its reader's input.
  if (standard_stream(destination) >= 0 ||
      (::stat(destination.c_str(), &status) == 0 && S_ISFIFO(status.st_mode)))
    return {};
  const int file = ::open(destination.c_str(), access_file_flags, access_file_mode);
  if (file < 0)
    return errno_text(errno);
  ::close(file);
  return {};
}

}  // namespace troupe::actors::mesh_proxy
