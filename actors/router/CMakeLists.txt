# What is refused and permitted, without actors; then the actor.
troupe_library(troupe_router_core EXCLUDE "(_actor[a-z_]*|all_keyrings|all_refusals|authority_configuration|enrollment|forwarded_request|login|next_server|service_elsewhere|token_resolution)\\.cpp$")
target_link_libraries(troupe_router_core PUBLIC troupe_messages troupe_storage troupe_auth troupe_certificates troupe_authorize troupe_config_entries troupe_filter troupe_query)

troupe_library(troupe_router EXCLUDE "(_validation|permissions|settling)\\.cpp$")
target_link_libraries(troupe_router PUBLIC troupe_router_core troupe_runtime CAF::core)
