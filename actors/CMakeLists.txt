# One library a concern; its pure core, where it has one, apart and without CAF.
foreach(folder runtime access net http_client link gossip raft servers autopilot reads health registry leader session self router cache events leaves pools coordinates watches wan replication expiry snapshots remote_exec profiles)
  if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/${folder}/CMakeLists.txt)
    add_subdirectory(${folder})
  endif()
endforeach()
