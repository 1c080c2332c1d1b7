#include "actors/acl/kept_tokens.hpp"

#include <string>
#include <system_error>

#include "actors/system/failed_sync.hpp"
#include "actors/system/text_file.hpp"
#include "messages/hcl/hcl.hpp"
#include "messages/json/json_writer.hpp"

namespace troupe::actors::tokens {

messages::result<void> keep_tokens(agent_tokens& all, const std::filesystem::path& file) {
  std::error_code ignored;
  if (std::filesystem::exists(file, ignored)) {
    const auto text = read_text_file(file.string());
    if (!text)
      return text.error();
    const auto kept = messages::hcl::parse_json(*text);
    if (!kept)
      return messages::failure{messages::errc::corrupt, file.string() + ": " + kept.error().detail};
    for (const auto& [name, secret] : kept->members) {
      const auto which = find_agent_token(name);
      if (!which || secret.text.empty())
        continue;
      if (auto set = all.set(*which, secret.text); !set)
        return set;
    }
  }
  all.keep_by([file](const agent_tokens::all_secrets& secrets) {
    std::string text;
    messages::json_writer out(text);
    out.begin_object();
    for (std::size_t i = 0; i < secrets.size(); ++i) {
      if (!secrets[i].empty())
        out.key(name_of(static_cast<agent_token>(i))).text(secrets[i]);
    }
    out.end_object();
    return persist_file(file, text);
  });
  return {};
}

}  // namespace troupe::actors::tokens
