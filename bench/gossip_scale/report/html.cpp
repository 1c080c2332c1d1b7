#include "bench/gossip_scale/report/html.hpp"

#include <fmt/core.h>

#include "bench/gossip_scale/svg_plot.hpp"

namespace troupe::gossip_scale::html {

namespace {

constexpr const char* style = R"(
body { max-width: 60rem; margin: 2rem auto; padding: 0 1rem; font: 15px/1.5 sans-serif;
       color: #222; background: white }
h1 { font-size: 1.5rem }
h2 { font-size: 1.2rem; margin-top: 2.2rem }
h3 { font-size: 1rem }
h1 + p { font-size: 1.1rem; padding: .8rem 1rem; background: #eef4f9; border-left: 4px solid #1b6ca8 }
div, pre { overflow-x: auto }
pre { padding: .8rem 1rem; background: #f4f4f4 }
table { width: 100%; border-collapse: collapse }
th, td { padding: .35rem .6rem; border-bottom: 1px solid #ddd; text-align: right; vertical-align: top }
th:first-child { text-align: left }
td, th:first-child { white-space: nowrap }
small { display: block; font-weight: normal; color: #595959 }
svg { display: block; max-width: 48rem; margin: 1rem auto }
)";

std::string cell(const char* tag, const std::string& text) {
  const auto end = text.find('\n');
  return fmt::format("<{0}>{1}{2}</{0}>", tag, escaped(text.substr(0, end)),
                     end == std::string::npos ? "" : element("small", text.substr(end + 1)));
}

}  // namespace

std::string element(const char* tag, const std::string& text) {
  return fmt::format("<{0}>{1}</{0}>\n", tag, escaped(text));
}

std::string list(const std::vector<std::string>& items) {
  std::string made = "<ul>\n";
  for (const auto& item : items)
    made += element("li", item);
  return made + "</ul>\n";
}

std::string table(const std::vector<row>& rows) {
  std::string made = "<div><table>\n";
  for (const auto& cells : rows) {
    made += "<tr>";
    for (const auto& text : cells)
      made += cell(&cells == &rows.front() || &text == &cells.front() ? "th" : "td", text);
    made += "</tr>\n";
  }
  return made + "</table></div>\n";
}

std::string document(const std::string& title, const std::string& body) {
  return fmt::format(
      "<!DOCTYPE html>\n<html lang=\"en\">\n<head>\n<meta charset=\"utf-8\"/>\n"
      "<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\"/>\n"
      "{}<style>{}</style>\n</head>\n<body>\n{}{}</body>\n</html>\n",
      element("title", title), style, element("h1", title), body);
}

}  // namespace troupe::gossip_scale::html
