#include "gateway/http/page_template.hpp"

#include <utility>
#include <vector>

#include "actors/runtime/http_text.hpp"
#include "messages/json/json_writer.hpp"

namespace troupe::gateway {

namespace {

constexpr std::string_view begin_mark = "{{";
constexpr std::string_view end_mark = "}}";

std::string facts_of(const gateway_options& options) {
  std::string text;
  messages::json_writer out(text, true);
  out.begin_object();
  out.key("ACLsEnabled").boolean(options.acl_enabled);
  out.key("ContentPath").text(options.ui_content_path);
  out.key("HCPEnabled").boolean(false);
  out.key("LocalDatacenter").text(options.datacenter);
  out.key("PeeringEnabled").boolean(options.peering_enabled);
  out.key("PrimaryDatacenter").text(options.primary_datacenter);
  out.key("UIConfig").begin_object();
  out.key("dashboard_url_templates").begin_object().end_object();
  out.key("hcp_enabled").boolean(false);
  out.key("metrics_provider").text("");
  out.key("metrics_proxy_enabled").boolean(false);
  out.end_object().end_object();
  return text;
}

class filling {
 public:
  explicit filling(const gateway_options& options) : options_(options) {}

  void add(std::string_view text) {
    if (skipped_ == 0)
      out_ += text;
  }

  // False: it is none of these.
  bool act(std::string_view action) {
    if (action == "end") {
      if (blocks_.empty())
        return false;
      skipped_ -= blocks_.back() ? 0 : 1;
      blocks_.pop_back();
    } else if (action.starts_with("if .")) {
      begin_block(action == "if .ACLsEnabled" && options_.acl_enabled);
    } else if (action.starts_with("range .")) {
      begin_block(false);  // of what there is none here
    } else if (action == "jsonEncode .") {
      add(facts_of(options_));
    } else if (action == ".ContentPath") {
      add(options_.ui_content_path);
    } else {
      return skipped_ > 0;
    }
    return true;
  }

  bool is_whole() const { return blocks_.empty(); }
  std::string take() { return std::move(out_); }

 private:
  void begin_block(bool is_shown) {
    blocks_.push_back(is_shown);
    skipped_ += is_shown ? 0 : 1;
  }

  const gateway_options& options_;
  std::string out_;
  std::vector<bool> blocks_;  // whether each is shown
  int skipped_ = 0;           // those that are not
};

}  // namespace

std::string fill_in_page(std::string text, const gateway_options& options) {
  filling page(options);
  std::string_view left = text;
  for (auto at = left.find(begin_mark); at != std::string_view::npos; at = left.find(begin_mark)) {
    const auto end = left.find(end_mark, at);
    if (end == std::string_view::npos)
      return text;
    page.add(left.substr(0, at));
    if (!page.act(
            actors::trimmed(left.substr(at + begin_mark.size(), end - at - begin_mark.size()))))
      return text;
    left.remove_prefix(end + end_mark.size());
  }
  page.add(left);
  return page.is_whole() ? page.take() : text;
}

}  // namespace troupe::gateway
