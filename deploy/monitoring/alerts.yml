# Prometheus alert rules for troupe. Targets need the labels job="troupe" and dc; see deploy/docs/monitoring.md.
groups:
  - name: troupe-problems
    rules:
      - alert: TroupeCriticalProblem
        expr: max by (dc, kind) (consul_problems{severity="critical"}) > 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.dc }} has a critical problem of the kind {{ $labels.kind }}."
          runbook_url: deploy/docs/monitoring.md#is-anything-wrong
      - alert: TroupeProblem
        expr: max by (dc, kind) (consul_problems{severity=~"warning|unknown"}) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.dc }} has a problem of the kind {{ $labels.kind }}."
          runbook_url: deploy/docs/monitoring.md#is-anything-wrong
  - name: troupe-raft
    rules:
      - alert: TroupeNoLeader
        expr: max by (dc) (consul_server_isLeader) < 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.dc }} has no Raft leader."
          runbook_url: deploy/docs/recovery.md#quorum-loss
      - alert: TroupeNoServerScraped
        expr: count by (dc) (up{job="troupe"}) unless count by (dc) (consul_server_isLeader >= 0)
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "No server of {{ $labels.dc }} reports metrics."
          runbook_url: deploy/docs/troubleshooting.md#an-agent-is-down-or-cannot-be-scraped
      - alert: TroupeLeadershipFlapping
        expr: sum by (dc) (increase(consul_raft_state_leader[15m])) > 3.5
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.dc }} has elected more than three leaders in 15 minutes."
          runbook_url: deploy/docs/troubleshooting.md#writes-are-slow-or-the-leader-keeps-changing
      - alert: TroupeNoFailureTolerance
        expr: max by (dc) (consul_autopilot_failure_tolerance) == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "One more server failure loses the quorum of {{ $labels.dc }}."
          runbook_url: deploy/docs/troubleshooting.md#a-server-is-unhealthy
      - alert: TroupeServerUnhealthy
        expr: min by (dc) (consul_autopilot_healthy) == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "A server of {{ $labels.dc }} is failed, lagging or diverged."
          runbook_url: deploy/docs/troubleshooting.md#a-server-is-unhealthy
      - alert: TroupeSlowCommits
        expr: sum by (dc) (rate(consul_raft_commitTime_sum[5m])) / sum by (dc) (rate(consul_raft_commitTime_count[5m])) > 100
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Raft commits in {{ $labels.dc }} take more than 100 ms on average."
          runbook_url: deploy/docs/troubleshooting.md#writes-are-slow-or-the-leader-keeps-changing
      - alert: TroupeSlowFollowerContact
        expr: max by (dc) (max_over_time(consul_raft_leader_lastContact{quantile="0.9"}[1m])) > 200
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The leader of {{ $labels.dc }} loses contact with a voter for more than 200 ms."
          runbook_url: deploy/docs/troubleshooting.md#writes-are-slow-or-the-leader-keeps-changing
  - name: troupe-agents
    rules:
      - alert: TroupeAgentDown
        expr: up{job="troupe"} == 0
        for: 3m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot be scraped."
          runbook_url: deploy/docs/troubleshooting.md#an-agent-is-down-or-cannot-be-scraped
      - alert: TroupeAgentRestarting
        expr: changes(process_start_time_seconds{job="troupe"}[30m]) > 2
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has restarted more than twice in 30 minutes."
          runbook_url: deploy/docs/troubleshooting.md#an-agent-is-down-or-cannot-be-scraped
      - alert: TroupeMembersFailed
        # Gossip also counts replaced hosts, so the problem list decides wherever there is one.
        expr: |
          max by (dc, network) (consul_memberlist_node_instances{node_state="dead"}) > 0
            unless on (dc) (consul_problems unless on (dc)
              consul_problems{kind=~"node_down|server_unreachable|redundancy|no_leader",severity!="maintenance"} > 0)
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.dc }} has failed members in the gossip pool {{ $labels.network }}."
          runbook_url: deploy/docs/troubleshooting.md#members-fail-or-flap
      - alert: TroupeMembersFlapping
        expr: max by (dc, network) (increase(consul_serf_member_flap[15m])) > 5
        labels: { severity: warning }
        annotations:
          summary: "Members keep failing and rejoining in {{ $labels.dc }}."
          runbook_url: deploy/docs/troubleshooting.md#members-fail-or-flap
      - alert: TroupeRPCFailing
        expr: rate(consul_client_rpc_failed[5m]) / rate(consul_client_rpc[5m]) > 0.05
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "More than 5% of the RPCs of {{ $labels.instance }} fail."
          runbook_url: deploy/docs/troubleshooting.md#an-agent-cannot-reach-the-servers
      - alert: TroupeRPCRateLimited
        expr: rate(consul_client_rpc_exceeded[5m]) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has reached limits.rpc_rate."
          runbook_url: deploy/docs/reference/limits.md#rpc
      - alert: TroupeOverloaded
        expr: rate(consul_admission_shed[5m]) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is overloaded and sheds requests."
          runbook_url: deploy/docs/troubleshooting.md#requests-get-429-or-503
      - alert: TroupeLimitReached
        expr: increase(consul_limit_reached[10m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has reached the limit {{ $labels.limit }}."
          runbook_url: deploy/docs/reference/limits.md
      - alert: TroupeFileDescriptorsLow
        expr: process_open_fds{job="troupe"} / process_max_fds > 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} uses more than 80% of its file descriptors."
          runbook_url: deploy/docs/troubleshooting.md#too-many-open-files
      - alert: TroupeRegistrationBlocked
        expr: |
          sum by (dc, instance) (rate(consul_acl_blocked_service_registration[10m])
            or rate(consul_acl_blocked_check_registration[10m])
            or rate(consul_acl_blocked_node_registration[10m])) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "ACLs deny catalog updates of {{ $labels.instance }}, so its health status is stale."
          runbook_url: deploy/docs/acls.md#registering-services
      - alert: TroupeAuditLinesLost
        expr: increase(consul_audit_lost[10m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has lost audit log lines."
          runbook_url: deploy/docs/threat-model.md#lost-lines
  - name: troupe-certificates
    rules:
      - alert: TroupeCertificateExpiring
        expr: consul_agent_tls_cert_expiry < 14 * 86400
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The certificate of {{ $labels.instance }} expires within 14 days."
          runbook_url: deploy/docs/recovery.md#expired-certificates
      - alert: TroupeCertificateAboutToExpire
        expr: consul_agent_tls_cert_expiry < 2 * 86400
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "The certificate of {{ $labels.instance }} expires within 2 days, or has expired."
          runbook_url: deploy/docs/recovery.md#expired-certificates
      - alert: TroupeRootCAExpiring
        expr: min by (dc) (consul_mesh_active_root_ca_expiry) < 30 * 86400
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: "The root CA of {{ $labels.dc }} expires within 30 days."
          runbook_url: deploy/docs/reference/recovery.md#the-root-is-about-to-expire
      - alert: TroupeSigningCAExpiring
        expr: |
          min by (dc) (consul_mesh_active_signing_ca_expiry) < 30 * 86400
            unless min by (dc) (consul_mesh_active_root_ca_expiry) < 30 * 86400
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: "The intermediate CA of {{ $labels.dc }} expires within 30 days."
          runbook_url: deploy/docs/reference/recovery.md#a-secondary-datacenter
  - name: troupe-data
    rules:
      - alert: TroupeBackupTooOld
        expr: time() - max by (dc) (consul_snapshots_last_good) > 2 * 3600
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: "The newest scheduled snapshot of {{ $labels.dc }} is more than 2 hours old."
          runbook_url: deploy/docs/backups.md#when-a-scheduled-snapshot-fails
      - alert: TroupeBackupNotScheduled
        expr: count by (dc) (consul_server_isLeader >= 0) unless count by (dc) (consul_snapshots_last_good >= 0)
        for: 30m
        labels: { severity: info }
        annotations:
          summary: "No server of {{ $labels.dc }} schedules snapshots."
          runbook_url: deploy/docs/backups.md#scheduled-snapshots
      - alert: TroupeBackupFailing
        expr: |
          increase(consul_snapshots_failed[1h]) > 0
            or increase(consul_snapshots_retention_failed[1h]) > 0
            or consul_snapshots_future_dated > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot save or expire scheduled snapshots."
          runbook_url: deploy/docs/backups.md#when-a-scheduled-snapshot-fails
      - alert: TroupeRaftSnapshotFailing
        expr: increase(consul_raft_snapshot_failed[15m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot write Raft snapshots."
          runbook_url: deploy/docs/troubleshooting.md#a-disk-is-full
      - alert: TroupeStateDiverged
        expr: increase(consul_raft_state_check_diverged[1h]) > 0
        labels: { severity: critical }
        annotations:
          summary: "The state of a server in {{ $labels.dc }} differs from the others'."
          runbook_url: deploy/docs/troubleshooting.md#servers-hold-different-data
      - alert: TroupeDamagedData
        expr: consul_storage_damaged_copies > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has set damaged files aside."
          runbook_url: deploy/docs/troubleshooting.md#damaged-data
      - alert: TroupeForeignCluster
        expr: rate(consul_raft_cluster_rejected[5m]) > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} receives Raft messages from another cluster."
          runbook_url: deploy/docs/recovery.md#one-server-of-several
  - name: troupe-replication
    rules:
      - alert: TroupeReplicationFailing
        expr: |
          min by (dc, kind) (label_replace({__name__=~"consul_leader_replication_.+_status"},
            "kind", "$1", "__name__", "consul_leader_replication_(.+)_status")) == 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Replication of {{ $labels.kind }} fails in {{ $labels.dc }}."
          runbook_url: deploy/docs/multi-datacenter.md#replication-status
      - alert: TroupeReplicationStopped
        expr: max by (dc) ({__name__=~"consul_leader_replication_.+_stopped"}) == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Replication has stopped in {{ $labels.dc }} because its source was rebuilt."
          runbook_url: deploy/docs/multi-datacenter.md#a-rebuilt-source
      - alert: TroupeReplicationLagging
        expr: max by (dc) ({__name__=~"consul_leader_replication_.+_lag"}) > 300
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "A replica in {{ $labels.dc }} is more than 5 minutes behind."
          runbook_url: deploy/docs/multi-datacenter.md#replication-status
  - name: troupe-peering
    rules:
      - alert: TroupePeeringFailing
        expr: max by (dc, peer_name) (consul_peering_healthy) == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The peering of {{ $labels.dc }} with {{ $labels.peer_name }} is not active."
          runbook_url: deploy/docs/peering.md#a-failing-peering
      - alert: TroupePeeringLagging
        expr: max by (dc, peer_name) (consul_peering_lag) > 60000
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The peer {{ $labels.peer_name }} is more than a minute behind {{ $labels.dc }}."
          runbook_url: deploy/docs/peering.md#a-failing-peering
  - name: troupe-mesh
    rules:
      - alert: TroupeXDSRejected
        expr: sum by (dc, instance) (increase(consul_xds_server_rejections[15m])) > 0
        labels: { severity: warning }
        annotations:
          summary: "A proxy has rejected its configuration from {{ $labels.instance }}."
          runbook_url: deploy/docs/proxies.md#a-rejected-configuration
      - alert: TroupeXDSBuildFailing
        expr: increase(consul_xds_server_build_failures[15m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot build the configuration of a proxy."
          runbook_url: deploy/docs/proxies.md#a-rejected-configuration
      - alert: TroupeProxyOutOfSync
        expr: consul_mesh_proxy_config_current == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The proxy {{ $labels.proxy }} has an outdated configuration."
          runbook_url: deploy/docs/proxies.md#an-outdated-configuration
      - alert: TroupeProxyCertificateExpiring
        expr: (consul_mesh_proxy_certificate_expiry_seconds > 0) - time() < 4 * 3600
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "The certificate of the proxy {{ $labels.proxy }} expires within 4 hours."
          runbook_url: deploy/docs/tls.md#service-certificates
