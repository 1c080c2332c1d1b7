apiVersion: v2
name: troupe
description: A troupe datacenter, with TLS, gossip encryption and ACLs
type: application
version: 0.14.0
appVersion: 0.14.0
kubeVersion: ">=1.27.0-0"
