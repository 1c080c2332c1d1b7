#include "deploy/agent/commands/packed_folder.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <fstream>
#include <set>
#include <string>

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>
#include <zlib.h>

#include "actors/runtime/outside.hpp"
#include "messages/ensure.hpp"
#include "storage/archive/tar_header.hpp"

namespace troupe::agent {

using messages::errc;
using messages::failure;
using messages::result;

namespace {

bool write_compressed(gzFile to, std::string_view bytes) {
  return bytes.empty() || gzwrite(to, bytes.data(), static_cast<unsigned>(bytes.size())) > 0;
}

bool add_file(gzFile to, const std::filesystem::path& file, const std::string& name) {
  std::error_code failed;
  const auto size = std::filesystem::file_size(file, failed);
  const auto unix_s = actors::unix_now_ns() / 1'000'000'000;
  if (failed || !write_compressed(to, storage::tar_header({name, size}, unix_s)))
    return false;
  std::ifstream in(file, std::ios::binary);
  std::array<char, std::size_t{64} * 1024> piece{};
  while (in.read(piece.data(), piece.size()) || in.gcount() > 0) {
    if (!write_compressed(to, {piece.data(), static_cast<std::size_t>(in.gcount())}))
      return false;
  }
  return write_compressed(to, std::string(storage::tar_padding(size), '\0'));
}

bool add_files(gzFile to, const std::filesystem::path& folder) {
  std::error_code failed;
  std::set<std::filesystem::path> files;
  for (std::filesystem::directory_iterator each(folder, failed), end; !failed && each != end;
       each.increment(failed))
    files.insert(each->path());
  const bool are_in =
      !failed && std::all_of(files.begin(), files.end(), [&](const std::filesystem::path& each) {
        return add_file(to, each, (folder.filename() / each.filename()).string());
      });
  // Two blocks of zeros end an archive.
  return are_in && write_compressed(to, std::string(2 * storage::tar_block_bytes, '\0'));
}

}  // namespace

result<void> pack_folder(const std::filesystem::path& folder,
                         const std::filesystem::path& archive) {
  const auto cannot_write = [&archive] {
    return failure{errc::io, fmt::format("{}: {}", archive.string(), std::strerror(errno))};
  };
  const int descriptor =
      ::open(archive.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, S_IRUSR | S_IWUSR);
  if (descriptor < 0)
    return cannot_write();
  gzFile out = gzdopen(descriptor, "wb");
  messages::ensure(out != nullptr);
  const bool is_whole = add_files(out, folder);
  if (gzclose(out) == Z_OK && is_whole)
    return {};
  const auto why = cannot_write();
  std::error_code ignored;
  std::filesystem::remove(archive, ignored);
  return why;
}

}  // namespace troupe::agent
