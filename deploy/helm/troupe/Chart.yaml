apiVersion: v2
name: troupe
description: A troupe datacenter, with TLS, gossip encryption and ACLs
type: application
# The version of troupe is set only here, since Helm cannot read it from another file. CMakeLists.txt reads this line.
version: &version 0.14.0
appVersion: *version
kubeVersion: ">=1.27.0-0"
