#include "gateway/http/ui_files.hpp"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <optional>
#include <system_error>

#include "gateway/http/page_template.hpp"
#include "gateway/ui/page.hpp"

namespace troupe::gateway {

namespace {

namespace fs = std::filesystem;

constexpr std::uintmax_t file_bytes_max = 16 << 20;  // read as a whole, on the I/O thread

// Only the page's own files run; no other origin gives the page anything or frames it, and no text
// ever becomes HTML or code.
constexpr std::string_view policy =
    "default-src 'none'; script-src 'self'; worker-src 'self'; style-src 'self'; img-src data:; "
    "connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "
    "require-trusted-types-for 'script'; trusted-types troupe";

std::string_view type_of(std::string_view name) {
  constexpr std::pair<std::string_view, std::string_view> types[] = {
      {".html", "text/html; charset=utf-8"},
      {".css", "text/css; charset=utf-8"},
      {".js", "text/javascript; charset=utf-8"},
      {".json", "application/json"},
      {".svg", "image/svg+xml"},
      {".png", "image/png"},
      {".ico", "image/x-icon"},
      {".woff2", "font/woff2"},
      {".wasm", "application/wasm"},
      {".md", "text/plain; charset=utf-8"},
      {".txt", "text/plain; charset=utf-8"}};
  for (const auto& [ending, type] : types)
    if (name.ends_with(ending))
      return type;
  return "application/octet-stream";
}

std::optional<std::string> read_whole(const fs::path& file) {
  std::error_code failed;
  if (!fs::is_regular_file(file, failed) || fs::file_size(file, failed) > file_bytes_max || failed)
    return std::nullopt;
  std::ifstream in(file, std::ios::binary);
  std::string text((std::istreambuf_iterator<char>(in)), std::istreambuf_iterator<char>());
  if (!in)
    return std::nullopt;
  return text;
}

// The file's real place, with every link followed, if it is inside the folder.
std::optional<fs::path> inside(const fs::path& folder, std::string_view name) {
  std::error_code failed;
  const auto root = fs::canonical(folder, failed);
  if (failed)
    return std::nullopt;
  const auto file = fs::canonical(root / fs::path(name).relative_path(), failed);
  if (failed)
    return std::nullopt;
  const auto relative = file.lexically_relative(root);
  if (relative.empty() || *relative.begin() == "..")
    return std::nullopt;
  return file;
}

api_response page_response(std::string_view type, std::string body) {
  api_response response;
  response.content_type = type;
  response.body = std::move(body);
  response.header("X-Content-Type-Options", "nosniff").header("Referrer-Policy", "no-referrer");
  return response;
}

// The embedded files are also served below "_DIGEST/", where a browser may cache them for good.
std::string versioned_folder() {
  return "_" + std::string(ui::find_file(".digest").value_or("")) + "/";
}

// Relative, so that it holds behind a proxy that strips a prefix. The browser resolves it against
// the path as sent, in which an escaped slash separates nothing.
std::string way_to_content_path(std::string_view target, std::string_view content_path) {
  if (const auto scheme = target.find("://"); !target.starts_with('/') && scheme < target.size())
    target.remove_prefix(std::min(target.find('/', scheme + 3), target.size()));
  const auto depth = std::ranges::count(target.substr(0, target.find('?')), '/') -
                     std::ranges::count(content_path, '/');
  std::string way;
  for (std::ptrdiff_t i = 0; i < depth; ++i)
    way += "../";
  return way;
}

std::string embedded_index(std::string_view target, const gateway_options& options) {
  constexpr std::string_view own_file = "=\"./";
  const auto moved =
      "=\"" + way_to_content_path(target, options.ui_content_path) + versioned_folder();
  std::string page(ui::find_file("index.html").value_or(""));
  for (auto at = page.find(own_file); at != std::string::npos; at = page.find(own_file, at + 1))
    page.replace(at, own_file.size(), moved);
  return fill_in_page(std::move(page), options);
}

api_response embedded_file(std::string_view name, std::string_view target,
                           const gateway_options& options) {
  const bool is_current = name.starts_with(versioned_folder());
  // During an upgrade, a page of one version can request the files of another.
  if (name.starts_with('_') && name.find('/') == versioned_folder().size() - 1)
    name.remove_prefix(versioned_folder().size());
  constexpr std::string_view manual = "manual/";
  const auto file = name == "index.html"       ? std::nullopt
                    : name.starts_with(manual) ? ui::find_manual_page(name.substr(manual.size()))
                                               : ui::find_file(name);
  auto response = file ? page_response(type_of(name), std::string(*file))
                       : page_response(type_of(".html"), embedded_index(target, options));
  response.header("Content-Security-Policy", policy);
  response.header("Cache-Control", file && is_current && !name.starts_with(manual)
                                       ? "max-age=31536000, immutable"
                                       : "no-cache");
  return response;
}

}  // namespace

api_response ui_file(std::string_view path, std::string_view target,
                     const gateway_options& options) {
  const auto name = path.substr(std::min(options.ui_content_path.size(), path.size()));
  if (options.ui_dir.empty())
    return embedded_file(name, target, options);
  for (const std::string_view candidate : {name, std::string_view("index.html")})
    if (const auto file = candidate.empty() ? std::nullopt : inside(options.ui_dir, candidate))
      if (auto text = read_whole(*file))
        return page_response(type_of(file->native()), file->filename() == "index.html"
                                                          ? fill_in_page(std::move(*text), options)
                                                          : std::move(*text));
  return text_response(404, "404 page not found\n");
}

}  // namespace troupe::gateway
