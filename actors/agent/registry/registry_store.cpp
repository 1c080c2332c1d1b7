#include "actors/agent/registry/registry_store.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <charconv>
#include <cstring>
#include <set>
#include <system_error>
#include <utility>

#include <fcntl.h>
#include <google/protobuf/struct.pb.h>
#include <google/protobuf/util/json_util.h>
#include <openssl/evp.h>
#include <unistd.h>

#include "actors/agent/registry/consul_files.hpp"
#include "actors/runtime/failed_sync.hpp"
#include "messages/limits.hpp"
#include "storage/data_dir/data_directory.hpp"

namespace troupe::actors {

namespace {

namespace fs = std::filesystem;
using messages::errc;
using messages::failure;
using messages::result;
using storage::owned_descriptor;

constexpr std::string_view unfinished_suffix = ".tmp";
// More than a log entry: JSON escapes, and the catalog does not get a check's request body.
constexpr std::size_t record_file_bytes_max = messages::limits::request_body_bytes_max;

failure io_failure(const char* what, const fs::path& path) {
  return {errc::io, std::string(what) + " " + path.string() + ": " + std::strerror(errno)};
}

// An id may be any text; its digest is always a legal name of bounded length.
std::string file_name(std::string_view id) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned size = 0;
  messages::ensure(EVP_Digest(id.data(), id.size(), digest.data(), &size, EVP_sha256(), nullptr) ==
                   1);
  constexpr std::string_view digits = "0123456789abcdef";
  std::string name;
  for (unsigned i = 0; i < size; ++i) {
    name.push_back(digits[digest[i] >> 4]);
    name.push_back(digits[digest[i] & 15]);
  }
  return name;
}

result<void> sync_folder(const fs::path& folder) {
  return exit_if_sync_failed(storage::sync_directory(folder));
}

result<void> write_whole(const fs::path& path, std::string_view text, bool durable) {
  const owned_descriptor opened(
      ::open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600));
  if (opened.value() < 0)
    return io_failure("opening", path);
  if (!storage::write_all(opened.value(), text))
    return io_failure("writing", path);
  return durable ? exit_if_sync_failed(storage::sync_descriptor(opened.value(), path))
                 : result<void>();
}

// Files that take their places together, the last one first: once all are written, what is left to
// do needs no room.
class replacement {
 public:
  explicit replacement(bool durable) : durable_(durable) {}
  ~replacement() {
    for (const auto& path : written_)
      ::unlink(beside(path).c_str());
  }
  replacement(const replacement&) = delete;
  replacement& operator=(const replacement&) = delete;

  result<void> write(const fs::path& path, const google::protobuf::Message& message) {
    std::string text;
    const auto made = google::protobuf::util::MessageToJsonString(message, &text);
    if (!made.ok())
      return failure{errc::failed, "cannot write " + path.string() + " as JSON"};
    if (text.size() > record_file_bytes_max)
      return failure{errc::too_large,
                     "The definition is too large to persist: " + std::to_string(text.size()) +
                         " bytes as JSON (limit: " + std::to_string(record_file_bytes_max) + ")"};
    // What stands there twice is as it was written last.
    if (known_.insert(path).second)
      written_.push_back(path);
    return write_whole(beside(path), text, durable_);
  }

  result<void> finish() {
    std::set<fs::path> folders;
    while (!written_.empty()) {
      const auto& path = written_.back();
      if (::rename(beside(path).c_str(), path.c_str()) != 0)
        return io_failure("renaming", beside(path));
      folders.insert(path.parent_path());
      written_.pop_back();
    }
    for (const auto& folder : folders) {
      if (auto synced = durable_ ? sync_folder(folder) : result<void>(); !synced)
        return synced;
    }
    return {};
  }

 private:
  static fs::path beside(fs::path path) { return path += unfinished_suffix; }

  bool durable_;
  std::vector<fs::path> written_;
  std::set<fs::path> known_;
};

result<void> remove_file(const fs::path& path, bool durable) {
  if (::unlink(path.c_str()) != 0)
    return errno == ENOENT ? result<void>{} : report_write(path, io_failure("removing", path));
  return durable ? sync_folder(path.parent_path()) : result<void>{};
}

result<std::string> read_whole(const fs::path& path) {
  const owned_descriptor opened(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (opened.value() < 0)
    return io_failure("opening", path);
  std::string text;
  std::array<char, 16384> piece{};
  for (;;) {
    const auto got = ::read(opened.value(), piece.data(), piece.size());
    if (got < 0 && errno == EINTR)
      continue;
    if (got < 0)
      return io_failure("reading", path);
    if (got == 0)
      return text;
    text.append(piece.data(), static_cast<std::size_t>(got));
    if (text.size() > record_file_bytes_max)
      return failure{errc::corrupt, path.string() + " is too large"};
  }
}

result<void> replace_file(const fs::path& path, const google::protobuf::Message& message,
                          bool durable) {
  replacement file(durable);
  auto written = file.write(path, message);
  return report_write(path, written ? file.finish() : written);
}

template <class Message>
result<Message> load_message(const fs::path& path) {
  auto text = read_whole(path);
  if (!text)
    return text.error();
  Message message;
  google::protobuf::util::JsonParseOptions options;
  options.ignore_unknown_fields = true;  // a newer version may have written it
  const auto parsed = google::protobuf::util::JsonStringToMessage(*text, &message, options);
  if (!parsed.ok())
    return failure{errc::corrupt, path.string() + ": " + std::string(parsed.message())};
  return message;
}

// Sorted, so that a restart is the same every time. What a killed process left half written is
// removed.
std::vector<fs::path> files_in(const fs::path& folder, std::string& io_error) {
  std::vector<fs::path> files;
  std::error_code error;
  auto entry = fs::directory_iterator(folder, error);
  while (!error && entry != fs::directory_iterator()) {
    std::error_code ignored;
    if (entry->path().native().ends_with(unfinished_suffix))
      fs::remove(entry->path(), ignored);
    else if (entry->is_regular_file(ignored) || !fs::status_known(entry->status(ignored)))
      files.push_back(entry->path());
    entry.increment(error);
  }
  if (error)
    io_error = "cannot list " + folder.string() + ": " + error.message();
  std::sort(files.begin(), files.end());
  return files;
}

template <class Message, class Id>
std::vector<Message> load_folder(const fs::path& folder, Id id_of,
                                 Message (*read_consuls)(const std::string& text),
                                 stored_definitions& report) {
  std::vector<Message> messages;
  for (const auto& path : files_in(folder, report.io_error)) {
    auto message = load_message<Message>(path);
    if (message && id_of(*message).empty()) {
      const auto text = read_whole(path);
      message = text ? result<Message>(read_consuls(*text)) : text.error();
    }
    if (!message && message.error().code == errc::io)
      report.io_error = message.error().detail;
    else if (!message)
      report.warnings.push_back(message.error().detail);
    else if (id_of(*message).empty())
      report.warnings.push_back(path.string() + ": missing ID");
    else
      messages.push_back(*std::move(message));
  }
  return messages;
}

const std::string& string_field(const google::protobuf::Struct& document, const char* name) {
  static const std::string none;
  const auto found = document.fields().find(name);
  return found == document.fields().end() ? none : found->second.string_value();
}

}  // namespace

registry_store::registry_store(const fs::path& data_dir)
    : services_(data_dir / "services"),
      checks_(data_dir / "checks"),
      states_(data_dir / "checks" / "state"),
      ports_(data_dir / "ports.json") {}

bool registry_store::may_have_files(const fs::path& data_dir) {
  const registry_store store(data_dir);
  for (const auto& folder : {store.services_, store.checks_}) {
    std::error_code error;
    for (fs::directory_iterator each(folder, error), end; each != end; each.increment(error)) {
      if (each->path() != store.states_)
        return true;
    }
    if (error && error != std::errc::no_such_file_or_directory &&
        error != std::errc::not_a_directory)
      return true;
  }
  return false;
}

result<registry_store> registry_store::open(const fs::path& data_dir) {
  registry_store store(data_dir);
  for (const auto& folder : {store.services_, store.states_}) {
    std::error_code error;
    fs::create_directories(folder, error);
    if (error)
      return failure{errc::io, "mkdir " + folder.string() + ": " + error.message()};
  }
  return store;
}

result<void> registry_store::save(const messages::KeptService& service,
                                  const std::vector<messages::KeptCheck>& checks) const {
  // The service takes its place last: a check without one is passed over at the next start.
  replacement files(true);
  const auto path = services_ / file_name(service.service().id());
  auto written = files.write(path, service);
  for (std::size_t i = 0; i < checks.size() && written; ++i)
    written = files.write(checks_ / file_name(checks[i].check().id()), checks[i]);
  return report_write(path, written ? files.finish() : written);
}

result<void> registry_store::save(const messages::KeptCheck& check) const {
  return replace_file(checks_ / file_name(check.check().id()), check, true);
}

result<void> registry_store::save(const messages::KeptPorts& ports) const {
  return replace_file(ports_, ports, true);
}

result<void> registry_store::save(const stored_check_state& state) const {
  google::protobuf::Struct document;
  auto& fields = *document.mutable_fields();
  fields["CheckID"].set_string_value(state.check_id);
  fields["Status"].set_string_value(state.status);
  fields["Output"].set_string_value(state.output);
  // As text: a JSON number would lose its last digits.
  fields["Expires"].set_string_value(std::to_string(state.expires_unix_ns));
  if (state.tag_fence != 0)
    fields["TagFence"].set_string_value(std::to_string(state.tag_fence));
  return replace_file(states_ / file_name(state.check_id), document, false);
}

result<void> registry_store::remove_service(std::string_view id) const {
  return remove_file(services_ / file_name(id), true);
}

result<void> registry_store::remove_check(std::string_view id) const {
  auto removed = remove_file(states_ / file_name(id), false);
  return removed ? remove_definition(id) : removed;
}

result<void> registry_store::remove_definition(std::string_view check_id) const {
  return remove_file(checks_ / file_name(check_id), true);
}

stored_definitions registry_store::load() const {
  stored_definitions loaded;
  loaded.services = load_folder<messages::KeptService>(
      services_, [](const auto& message) { return message.service().id(); }, read_consuls_service,
      loaded);
  loaded.checks = load_folder<messages::KeptCheck>(
      checks_, [](const auto& message) { return message.check().id(); }, read_consuls_check,
      loaded);
  if (auto ports = load_message<messages::KeptPorts>(ports_))
    loaded.ports = *std::move(ports);
  else if (std::error_code ignored; fs::exists(ports_, ignored))
    loaded.warnings.push_back(ports.error().detail);
  return loaded;
}

std::optional<stored_check_state> registry_store::load_state(std::string_view check_id) const {
  const auto document = load_message<google::protobuf::Struct>(states_ / file_name(check_id));
  if (!document)
    return std::nullopt;
  stored_check_state state{string_field(*document, "CheckID"), string_field(*document, "Status"),
                           string_field(*document, "Output"), 0};
  const auto& fence = string_field(*document, "TagFence");
  std::from_chars(fence.data(), fence.data() + fence.size(), state.tag_fence);
  // Consul writes a number of seconds.
  const auto number = document->fields().find("Expires");
  const auto seconds = number == document->fields().end() ? 0 : number->second.number_value();
  const auto expires = seconds > 0 && seconds < 9e9
                           ? std::to_string(static_cast<std::int64_t>(seconds) * 1'000'000'000)
                           : string_field(*document, "Expires");
  const auto end = expires.data() + expires.size();
  const auto read = std::from_chars(expires.data(), end, state.expires_unix_ns);
  if (read.ec != std::errc{} || read.ptr != end || state.check_id != check_id)
    return std::nullopt;
  return state;
}

}  // namespace troupe::actors
