# Auth method configuration, claims and binding rules.
troupe_library(troupe_auth)
target_link_libraries(troupe_auth
  PUBLIC troupe_messages troupe_jwt PRIVATE troupe_acl troupe_certificates troupe_filter)
