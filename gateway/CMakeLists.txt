add_subdirectory(ui)
troupe_library(troupe_gateway RECURSE WITHOUT troupe_protocols)
target_link_libraries(troupe_gateway PUBLIC troupe_actors troupe_ui Boost::json yaml::yaml)
