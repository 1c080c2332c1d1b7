#include "actors/agent/registry/registry_store.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <charconv>
#include <cstdio>
#include <cstring>
#include <map>
#include <set>
#include <system_error>
#include <tuple>
#include <utility>

#include <fcntl.h>
#include <google/protobuf/struct.pb.h>
#include <google/protobuf/util/json_util.h>
#include <openssl/evp.h>
#include <unistd.h>

#include "actors/agent/registry/consul_files.hpp"
#include "actors/agent/registry/service_validation.hpp"
#include "actors/system/failed_sync.hpp"
#include "messages/json/json_writer.hpp"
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
// The ID of no service, so every start of Consul deletes its marker.
constexpr std::string_view start_marker_id = "_troupe";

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

  result<void> write(const fs::path& path, const result<std::string>& content) {
    if (!content)
      return content.error();
    const auto& text = *content;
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

result<void> replace_file(const fs::path& path, const result<std::string>& text, bool durable) {
  replacement file(durable);
  auto written = file.write(path, text);
  return report_write(path, written ? file.finish() : written);
}

// A rename makes ext4 write the file to the disk. This is as atomic, but only for a file within one
// sector whose size stays. False: the file is not like that, or differs before `from`.
bool overwrite_tail(const fs::path& path, std::string_view text, std::size_t from) {
  std::array<char, 512> stored{};
  const int file =
      text.size() < stored.size() ? ::open(path.c_str(), O_RDWR | O_CLOEXEC | O_NOFOLLOW) : -1;
  if (file < 0)
    return false;
  const bool is_written = ::read(file, stored.data(), stored.size()) == std::ssize(text) &&
                          text.starts_with({stored.data(), from}) &&
                          ::pwrite(file, text.data(), text.size(), 0) == std::ssize(text);
  return ::close(file) == 0 && is_written;
}

bool is_file_absent(const fs::path& path) {
  std::error_code error;
  return !fs::exists(path, error) && !error;
}

// An empty entry in Consul's cache. Its start deletes those of the services that it has not loaded.
result<void> ensure_marker(const fs::path& path, std::string_view service_id) {
  if (!is_file_absent(path))
    return {};
  std::error_code ignored;  // the write reports it
  fs::create_directory(path.parent_path(), ignored);
  std::string text;
  messages::json_writer(text).begin_object().key("ServiceID").text(service_id).end_object();
  return replace_file(path, text, true);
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

template <class File, class Id>
std::map<std::string, File> load_folder(const fs::path& folder, Id id_of,
                                        result<File> (*parse)(const std::string& text),
                                        stored_definitions& report) {
  std::map<std::string, File> files;
  for (const auto& path : files_in(folder, report.io_error)) {
    const auto text = read_whole(path);
    auto file = text ? parse(*text) : result<File>(text.error());
    const std::string id = file ? id_of(file->kept) : "";
    const auto proper = folder / file_name(id);
    if (!file && file.error().code == errc::io) {
      report.io_error = file.error().detail;
    } else if (id.empty()) {
      report.warnings.push_back(path.string() + ": " + (file ? "missing ID" : file.error().detail));
    } else if (path != proper && !is_file_absent(proper)) {
      report.warnings.push_back(path.string() + ": superseded by " + proper.string());
    } else {
      std::error_code ignored;
      file->modified = fs::last_write_time(path, ignored);
      // Older Consul versions name files by MD5, and a deregistration would miss those.
      if (path != proper && ::rename(path.c_str(), proper.c_str()) != 0)
        report.write_error = io_failure("renaming", path).detail;
      files.emplace(id, *std::move(file));
    }
  }
  return files;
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
      if (each->path() != store.states_ && each->path() != store.services_ / "configs")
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
  const auto& definition = service.service();
  const auto& sidecar = definition.connect().sidecar_service();
  result<void> written;
  for (const auto* each : {&definition, &sidecar}) {
    if (written && consul_may_reject(*each))
      written = ensure_marker(marker_path(each->id()), each->id());
  }
  if (written && !sidecar.id().empty())
    written = ensure_marker(marker_path(start_marker_id), start_marker_id);
  // The service takes its place last: a check or sidecar without one is dropped at the next start.
  replacement files(true);
  const auto path = services_ / file_name(definition.id());
  if (written)
    written = files.write(path, service_file_text(service));
  if (written && !sidecar.id().empty())
    written = files.write(services_ / file_name(sidecar.id()), sidecar_file_text(service));
  for (std::size_t i = 0; i < checks.size() && written; ++i)
    written = files.write(checks_ / file_name(checks[i].check().id()), check_file_text(checks[i]));
  written = report_write(path, written ? files.finish() : written);
  if (written)
    std::ignore = detach_from_parent(definition.id());  // the next start retries it
  return written;
}

result<void> registry_store::save(const messages::KeptCheck& check) const {
  return replace_file(checks_ / file_name(check.check().id()), check_file_text(check), true);
}

result<void> registry_store::save(const messages::KeptPorts& ports) const {
  std::string text;
  if (!google::protobuf::util::MessageToJsonString(ports, &text).ok())
    return failure{errc::failed, "cannot write " + ports_.string() + " as JSON"};
  return replace_file(ports_, text, true);
}

result<void> registry_store::save(const stored_check_state& state) const {
  std::string text;
  messages::json_writer out(text);
  out.begin_object().key("CheckID").text(state.check_id);
  out.key("Status").text(state.status).key("Output").text(state.output);
  const auto fixed_bytes = text.size();
  out.key("Expires").number(state.expires_unix_ns / 1'000'000'000);
  // As text: a JSON number would lose its last digits.
  out.key("ExpiresNanos").text(std::to_string(state.expires_unix_ns));
  if (state.tag_fence != 0)
    out.key("TagFence").text(std::to_string(state.tag_fence));
  out.end_object();
  const auto path = states_ / file_name(state.check_id);
  return overwrite_tail(path, text, fixed_bytes) ? result<void>() : replace_file(path, text, false);
}

fs::path registry_store::marker_path(std::string_view service_id) const {
  return services_ / "configs" / file_name(service_id);
}

result<void> registry_store::detach_from_parent(std::string_view id) const {
  const auto suffix = sidecar_id_of({});
  if (!id.ends_with(suffix))
    return {};
  const auto path = services_ / file_name(id.substr(0, id.size() - suffix.size()));
  const auto text = read_whole(path);
  auto parent = parse_service_file(text ? *text : "{}");
  if (!parent || !parent->kept.service().connect().has_sidecar_service())
    return {};
  parent->kept.mutable_service()->mutable_connect()->clear_sidecar_service();
  return replace_file(path, service_file_text(parent->kept), true);
}

result<void> registry_store::remove_service(std::string_view id) const {
  const auto path = services_ / file_name(id);
  if (is_file_absent(path))  // a configured service keeps its entry in Consul's cache
    return {};
  auto removed = remove_file(path, true);
  if (removed)
    removed = remove_file(marker_path(id), false);
  return removed ? detach_from_parent(id) : removed;
}

result<void> registry_store::remove_check(std::string_view id) const {
  auto removed = remove_file(states_ / file_name(id), false);
  return removed ? remove_definition(id) : removed;
}

result<void> registry_store::remove_definition(std::string_view check_id) const {
  return remove_file(checks_ / file_name(check_id), true);
}

void registry_store::reconcile(service_files& services, check_files& checks,
                               stored_definitions& report) const {
  const auto note = [&](const result<void>& written) {
    if (!written)
      report.write_error = written.error().detail;
  };
  // Consul leaves the file of a service that it rejects, but deletes its checks: it would be
  // healthy.
  std::erase_if(services, [&](const auto& entry) {
    const auto& id = entry.first;
    const auto is_own = [&](const auto& check) {
      return check.second.kept.check().service_id() == id;
    };
    if (entry.second.format != file_format::shared ||
        !consul_may_reject(entry.second.kept.service()) || !is_file_absent(marker_path(id)) ||
        std::ranges::any_of(checks, is_own))
      return false;
    report.warnings.push_back("Consul rejected service " + id +
                              " and deleted its checks; register it again");
    note(remove_file(services_ / file_name(id), true));
    return true;
  });
  if (is_file_absent(marker_path(start_marker_id)) &&
      std::ranges::any_of(services, [](const auto& each) { return each.second.is_sidecar; })) {
    for (const auto& check : missing_sidecar_checks(services, checks)) {
      note(save(check));
      checks[check.check().id()].kept = check;
    }
    if (report.write_error.empty())
      note(ensure_marker(marker_path(start_marker_id), start_marker_id));
  }
  const auto repairs = join_sidecars(services);
  for (const auto& id : repairs.remove)
    note(remove_service(id));
  for (const auto& id : repairs.rewrite)
    note(save(services.at(id).kept));
  for (const auto& [id, file] : checks) {
    if (file.format == file_format::legacy)
      note(save(file.kept));
  }
  for (const auto& path : files_in(states_, report.write_error)) {
    const auto document = load_message<google::protobuf::Struct>(path);
    if (!document || string_field(*document, "Expires").empty())
      continue;
    if (const auto legacy = load_state(string_field(*document, "CheckID")))
      note(save(*legacy));
  }
}

stored_definitions registry_store::load() const {
  stored_definitions loaded;
  auto services = load_folder(
      services_, [](const auto& kept) { return kept.service().id(); }, parse_service_file, loaded);
  auto checks = load_folder(
      checks_, [](const auto& kept) { return kept.check().id(); }, parse_check_file, loaded);
  if (loaded.io_error.empty())
    reconcile(services, checks, loaded);
  for (auto& [id, file] : services)
    loaded.services.push_back(std::move(file.kept));
  for (auto& [id, file] : checks)
    loaded.checks.push_back(std::move(file.kept));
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
  // Expires is a number of seconds. Up to 0.12.0 it was nanoseconds as text.
  const auto number = document->fields().find("Expires");
  const auto seconds = number == document->fields().end() ? 0 : number->second.number_value();
  auto expires = string_field(*document, "ExpiresNanos");
  if (expires.empty())
    expires = seconds > 0 && seconds < 9e9
                  ? std::to_string(static_cast<std::int64_t>(seconds) * 1'000'000'000)
                  : string_field(*document, "Expires");
  const auto end = expires.data() + expires.size();
  const auto read = std::from_chars(expires.data(), end, state.expires_unix_ns);
  if (read.ec != std::errc{} || read.ptr != end || state.check_id != check_id)
    return std::nullopt;
  return state;
}

}  // namespace troupe::actors
