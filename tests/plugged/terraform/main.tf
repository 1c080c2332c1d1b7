# Every resource type that troupe supports. test_terraform.py applies it with `step` 1, and then 2.
terraform {
  required_providers {
    consul = { source = "hashicorp/consul" }
  }
}

variable "step" { type = number }
variable "datacenter" { type = string }
variable "peer_address" { type = string }
variable "expiration_time" { type = string }
variable "jwt_public_key" { type = string }

provider "consul" {
  datacenter = var.datacenter
}

provider "consul" {
  alias      = "peer"
  address    = var.peer_address
  datacenter = "partner"
}

locals {
  note = "step ${var.step}"
}

# ACLs

resource "consul_acl_policy" "team" {
  for_each    = toset(["shop", "billing", "search", "audit"])
  name        = each.key
  datacenters = ["dc2", "dc1"]
  rules       = "key_prefix \"${each.key}/${var.step}/\" { policy = \"read\" }"
}

resource "consul_acl_role" "shop" {
  name        = "shop"
  description = local.note
  policies    = [consul_acl_policy.team["shop"].id]
  service_identities {
    service_name = "shop"
    datacenters  = ["dc1", "dc2"]
  }
  node_identities {
    node_name  = "shop-${var.step}"
    datacenter = "dc1"
  }
  templated_policies {
    template_name = "builtin/service"
    template_variables { name = "cart" }
  }
}

resource "consul_acl_token" "expiring" {
  description     = local.note
  expiration_time = var.expiration_time
  policies        = [consul_acl_policy.team["billing"].name]
  roles           = [consul_acl_role.shop.name]
  service_identities {
    service_name = "search"
    datacenters  = ["dc2", "dc1"]
  }
  service_identities { service_name = "billing" }
  node_identities {
    node_name  = "billing-${var.step}"
    datacenter = "dc2"
  }
}

resource "consul_acl_token" "local" {
  description = local.note
  local       = true
  templated_policies { template_name = "builtin/dns" }
}

# Attachments are for tokens and roles that Terraform does not own.
data "consul_acl_role" "existing" { name = "existing" }

resource "consul_acl_role_policy_attachment" "existing" {
  role_id = data.consul_acl_role.existing.id
  policy  = consul_acl_policy.team[var.step == 1 ? "search" : "audit"].name
}

resource "consul_acl_token_policy_attachment" "anonymous" {
  token_id = "00000000-0000-0000-0000-000000000002"
  policy   = consul_acl_policy.team[var.step == 1 ? "search" : "audit"].name
}

resource "consul_acl_token_role_attachment" "anonymous" {
  token_id = consul_acl_token_policy_attachment.anonymous.token_id # each rewrites the whole token, so they must take turns
  role     = consul_acl_role.shop.name
}

resource "consul_acl_auth_method" "jobs" {
  name          = "jobs"
  type          = "jwt"
  max_token_ttl = "${var.step * 5}m0s"
  config_json = jsonencode({
    JWTValidationPubKeys = [var.jwt_public_key]
    ClaimMappings        = { job = "job" }
  })
}

resource "consul_acl_binding_rule" "jobs" {
  auth_method = consul_acl_auth_method.jobs.name
  selector    = "value.job != step${var.step}"
  bind_type   = "service"
  bind_name   = "$${value.job}"
}

resource "consul_acl_auth_method" "people" {
  name          = "people"
  type          = "oidc"
  max_token_ttl = "${var.step * 5}m0s"
  config_json = jsonencode({
    OIDCDiscoveryURL    = "https://id.example.com"
    OIDCClientID        = "troupe"
    OIDCClientSecret    = "secret-${var.step}"
    AllowedRedirectURIs = ["http://localhost:8550/oidc/callback"]
    ListClaimMappings   = { groups = "groups" }
  })
}

resource "consul_acl_policy" "template" {
  name  = "template"
  rules = "key_prefix \"teams/$${name}/\" { policy = \"write\" }"
}

resource "consul_acl_binding_rule" "people" {
  auth_method = consul_acl_auth_method.people.name
  bind_type   = "templated-policy"
  bind_name   = consul_acl_policy.template.name
  bind_vars {
    name = "$${list.groups}"
  }
}

# KV store, catalog and prepared queries

resource "consul_keys" "flags" {
  key {
    path   = "flags/checkout"
    value  = local.note
    flags  = var.step
    delete = true
  }
}

resource "consul_key_prefix" "shop" {
  path_prefix = "shop/"
  subkeys     = { "db/host" = "db${var.step}", "only/${var.step}" = "" }
}

resource "consul_node" "database" {
  name    = "database"
  address = "127.0.1.${var.step}"
  meta    = { rack = local.note }
}

resource "consul_service" "database" {
  name = "database"
  node = consul_node.database.name
  port = 5430 + var.step
  tags = ["primary", "v${var.step}"]
  meta = { owner = "shop" }
  check {
    check_id = "database"
    name     = local.note
    status   = "passing"
    tcp      = "127.0.1.1:5431"
    interval = "10s"
    timeout  = "2s"
  }
}

resource "consul_catalog_entry" "printer" {
  node    = "printer"
  address = "127.0.2.${var.step}"
  service {
    id   = "printer"
    name = "printer"
    port = 631
  }
}

resource "consul_agent_service" "cache" {
  name    = "cache"
  address = "127.0.3.1"
  port    = 6378 + var.step
}

resource "consul_prepared_query" "database" {
  name         = "database"
  service      = consul_service.database.name
  tags         = ["v${var.step}"]
  only_passing = true
  failover { nearest_n = 2 }
  dns { ttl = "${var.step}s" }
}

# Service mesh

resource "consul_config_entry_service_defaults" "web" {
  name                    = "web"
  protocol                = "http"
  max_inbound_connections = 100 * var.step
  expose { checks = true }
  mesh_gateway { mode = "local" }
  transparent_proxy {
    dialed_directly        = true
    outbound_listener_port = 15001
  }
}

resource "consul_config_entry_service_resolver" "web" {
  name            = consul_config_entry_service_defaults.web.name
  connect_timeout = "${var.step}s"
  request_timeout = "10s"
  subsets {
    name         = "canary"
    filter       = "Service.Meta.version == ${var.step}"
    only_passing = true
  }
  failover {
    subset_name = "*"
    datacenters = ["dc2", "dc1"]
  }
}

# Two splits that differ only in their headers.
resource "consul_config_entry_service_splitter" "web" {
  name = consul_config_entry_service_resolver.web.name
  splits {
    service = "web"
    weight  = 100 - 10 * var.step
  }
  splits {
    service = "web"
    weight  = 10 * var.step
    request_headers { set = { x-canary = "1" } }
  }
}

resource "consul_config_entry_service_router" "web" {
  name = consul_config_entry_service_splitter.web.name
  routes {
    match {
      http { path_prefix = "/beta" }
    }
    destination {
      service_subset  = "canary"
      num_retries     = var.step
      request_timeout = "5s"
    }
  }
}

resource "consul_config_entry_service_intentions" "web" {
  name = consul_config_entry_service_defaults.web.name
  sources {
    name       = "shop"
    precedence = 9
    permissions {
      action = "allow"
      http { path_exact = "/v${var.step}" }
    }
  }
}

resource "consul_intention" "database" {
  source_name      = "shop"
  destination_name = "database"
  action           = var.step == 1 ? "deny" : "allow"
}

resource "consul_config_entry" "other" {
  for_each = {
    "proxy-defaults/global"      = jsonencode({ Config = { local_connect_timeout_ms = 1000 * var.step }, AccessLogs = {}, Expose = {}, MeshGateway = {}, TransparentProxy = {} })
    "mesh/mesh"                  = jsonencode({ TransparentProxy = { MeshDestinationsOnly = var.step == 1 } })
    "ingress-gateway/ingress"    = jsonencode({ TLS = { Enabled = false }, Listeners = [{ Port = 8000 + var.step, Protocol = "tcp", Services = [{ Name = "database" }] }] })
    "terminating-gateway/egress" = jsonencode({ Services = [{ Name = "printer", SNI = "v${var.step}.example" }] })
    "exported-services/default"  = jsonencode({ Services = [{ Name = "v${var.step}", Consumers = [{ Peer = consul_peering.partner.peer_name }] }] })
  }
  kind        = dirname(each.key)
  name        = basename(each.key)
  config_json = each.value
}

# The cluster

resource "consul_autopilot_config" "this" {
  max_trailing_logs = 300 * var.step
}

resource "consul_certificate_authority" "this" {
  connect_provider = "consul"
  config_json = jsonencode({
    LeafCertTTL         = "${24 * var.step}h"
    IntermediateCertTTL = "8760h"
    DisableCrossSigning = false # unknown to troupe, which must still return it
  })
}

resource "consul_peering_token" "shop" {
  provider  = consul.peer
  peer_name = "shop"
}

resource "consul_peering" "partner" {
  peer_name     = "partner"
  peering_token = consul_peering_token.shop.peering_token
}
