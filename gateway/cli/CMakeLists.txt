find_package(Boost 1.81 REQUIRED COMPONENTS json)
troupe_library(troupe_cli)
target_link_libraries(troupe_cli
  PUBLIC troupe_messages troupe_config_entries troupe_hcl Boost::json fmt::fmt re2::re2
  PUBLIC troupe_net PRIVATE OpenSSL::Crypto troupe_acl troupe_filter troupe_certificates troupe_go_words troupe_text_file troupe_url troupe_outside troupe_child_process troupe_watches_core)
