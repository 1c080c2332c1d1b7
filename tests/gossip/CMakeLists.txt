# A member of a pool without a server around it, for the tests with serf's agents.
troupe_program(gossip_node gossip_node.cpp LINK troupe_actors)
