# libcurl is private: no header here includes it, and its flags reach no other target.
troupe_library(troupe_http_client)
target_link_libraries(troupe_http_client PRIVATE CURL::libcurl OpenSSL::SSL troupe_url fmt::fmt)
