# promtool test rules alerts_test.yml. In every case dc1 is in trouble and dc2 is not: only dc1 may fire.
rule_files: [../../deploy/monitoring/alerts.yml]
evaluation_interval: 1m
tests:
  - name: CriticalProblem
    interval: 1m
    input_series:
      - { series: 'consul_problems{job="troupe",dc="dc1",instance="a",kind="backup",severity="critical"}', values: "1x90" }
      - { series: 'consul_problems{job="troupe",dc="dc2",instance="a",kind="maintenance",severity="maintenance"}', values: "1x90" }
    alert_rule_test:
      - eval_time: 60m
        alertname: TroupeCriticalProblem
        exp_alerts:
          - exp_labels: { dc: dc1, kind: backup, severity: critical }
            exp_annotations:
              summary: "dc1 has a critical problem of the kind backup."
              runbook_url: deploy/docs/monitoring.md#is-anything-wrong
  - name: Problem
    interval: 1m
    input_series:
      - { series: 'consul_problems{job="troupe",dc="dc1",instance="a",kind="backup",severity="warning"}', values: "1x90" }
      - { series: 'consul_problems{job="troupe",dc="dc2",instance="a",kind="maintenance",severity="maintenance"}', values: "1x90" }
    alert_rule_test:
      - eval_time: 60m
        alertname: TroupeProblem
        exp_alerts:
          - exp_labels: { dc: dc1, kind: backup, severity: warning }
            exp_annotations:
              summary: "dc1 has a problem of the kind backup."
              runbook_url: deploy/docs/monitoring.md#is-anything-wrong
  - name: NoLeader
    interval: 1m
    input_series:
      - { series: 'consul_server_isLeader{job="troupe",dc="dc1",instance="a"}', values: "0x90" }
      - { series: 'consul_server_isLeader{job="troupe",dc="dc1",instance="b"}', values: "0x90" }
      - { series: 'consul_server_isLeader{job="troupe",dc="dc2",instance="a"}', values: "1x90" }
      - { series: 'consul_server_isLeader{job="troupe",dc="dc2",instance="b"}', values: "0x90" }
    alert_rule_test:
      - eval_time: 60m
        alertname: TroupeNoLeader
        exp_alerts:
          - exp_labels: { dc: dc1, severity: critical }
            exp_annotations:
              summary: "dc1 has no Raft leader."
              runbook_url: deploy/docs/recovery.md#quorum-loss
  - name: NoServerScraped
    interval: 1m
    input_series:
      - { series: 'up{job="troupe",dc="dc1",instance="a"}', values: "1x90" }
      - { series: 'consul_server_isLeader{job="troupe",dc="dc1",instance="a"}', values: "1x10 stale" }
      - { series: 'up{job="troupe",dc="dc2",instance="a"}', values: "1x90" }
      - { series: 'consul_server_isLeader{job="troupe",dc="dc2",instance="a"}', values: "0x90" }
    alert_rule_test:
      - eval_time: 60m
        alertname: TroupeNoServerScraped
        exp_alerts:
          - exp_labels: { dc: dc1, severity: critical }
            exp_annotations:
              summary: "No server of dc1 reports metrics."
              runbook_url: deploy/docs/troubleshooting.md#an-agent-is-down-or-cannot-be-scraped
  - name: LeadershipFlapping
    interval: 1m
    input_series:
      - { series: 'consul_raft_state_leader{job="troupe",dc="dc1",instance="a"}', values: "0+1x90" }
      - { series: 'consul_raft_state_leader{job="troupe",dc="dc2",instance="a"}', values: "0x50 1 2 3x40" }
    alert_rule_test:
      - eval_time: 60m
        alertname: TroupeLeadershipFlapping
        exp_alerts:
          - exp_labels: { dc: dc1, severity: warning }
            exp_annotations:
              summary: "dc1 has elected more than three leaders in 15 minutes."
              runbook_url: deploy/docs/troubleshooting.md#writes-are-slow-or-the-leader-keeps-changing
  - name: NoFailureTolerance
    interval: 1m
    input_series:
      - { series: 'consul_autopilot_failure_tolerance{job="troupe",dc="dc1",instance="a"}', values: "0x90" }
      - { series: 'consul_autopilot_failure_tolerance{job="troupe",dc="dc2",instance="a"}', values: "1x57 0x3" }
    alert_rule_test:
      - eval_time: 60m
        alertname: TroupeNoFailureTolerance
        exp_alerts:
          - exp_labels: { dc: dc1, severity: warning }
            exp_annotations:
              summary: "One more server failure loses the quorum of dc1."
              runbook_url: deploy/docs/troubleshooting.md#a-server-is-unhealthy
  - name: ServerUnhealthy
    interval: 1m
    input_series:
      - { series: 'consul_autopilot_healthy{job="troupe",dc="dc1",instance="a"}', values: "0x90" }
      - { series: 'consul_autopilot_healthy{job="troupe",dc="dc1",instance="b"}', values: "1x90" }
      - { series: 'consul_autopilot_healthy{job="troupe",dc="dc2",instance="a"}', values: "1x90" }
      - { series: 'consul_autopilot_healthy{job="troupe",dc="dc2",instance="b"}', values: "1x90" }
    alert_rule_test:
      - eval_time: 60m
        alertname: TroupeServerUnhealthy
        exp_alerts:
          - exp_labels: { dc: dc1, severity: warning }
            exp_annotations:
              summary: "A server of dc1 is failed, lagging or diverged."
              runbook_url: deploy/docs/troubleshooting.md#a-server-is-unhealthy
  - name: SlowCommits
    interval: 1m
    input_series:
      - { series: 'consul_raft_commitTime_sum{job="troupe",dc="dc1",instance="a"}', values: "0+1500x90" }
      - { series: 'consul_raft_commitTime_count{job="troupe",dc="dc1",instance="a"}', values: "0+10x90" }
      - { series: 'consul_raft_commitTime_sum{job="troupe",dc="dc2",instance="a"}', values: "0+900x90" }
      - { series: 'consul_raft_commitTime_count{job="troupe",dc="dc2",instance="a"}', values: "0+10x90" }
    alert_rule_test:
      - eval_time: 60m
        alertname: TroupeSlowCommits
        exp_alerts:
          - exp_labels: { dc: dc1, severity: warning }
            exp_annotations:
              summary: "Raft commits in dc1 take more than 100 ms on average."
              runbook_url: deploy/docs/troubleshooting.md#writes-are-slow-or-the-leader-keeps-changing
  - name: SlowFollowerContact
    interval: 1m
    input_series:
      - { series: 'consul_raft_leader_lastContact{job="troupe",dc="dc1",instance="a",quantile="0.9"}', values: "300x90" }
      - { series: 'consul_raft_leader_lastContact{job="troupe",dc="dc1",instance="a",quantile="0.99"}', values: "400x90" }
      - { series: 'consul_raft_leader_lastContact{job="troupe",dc="dc2",instance="a",quantile="0.9"}', values: "50x90" }
      - { series: 'consul_raft_leader_lastContact{job="troupe",dc="dc2",instance="a",quantile="0.99"}', values: "400x90" }
    alert_rule_test:
      - eval_time: 60m
        alertname: TroupeSlowFollowerContact
        exp_alerts:
          - exp_labels: { dc: dc1, severity: warning }
            exp_annotations:
              summary: "The leader of dc1 loses contact with a voter for more than 200 ms."
              runbook_url: deploy/docs/troubleshooting.md#writes-are-slow-or-the-leader-keeps-changing
  - name: AgentDown
    interval: 1m
    input_series:
      - { series: 'up{job="troupe",dc="dc1",instance="a"}', values: "0x90" }
      - { series: 'up{job="other",dc="dc1",instance="a"}', values: "0x90" }
      - { series: 'up{job="troupe",dc="dc2",instance="a"}', values: "1x58 0x2" }
      - { series: 'up{job="other",dc="dc2",instance="a"}', values: "0x90" }
    alert_rule_test:
      - eval_time: 60m
        alertname: TroupeAgentDown
        exp_alerts:
          - exp_labels: { job: troupe, dc: dc1, instance: a, severity: warning }
            exp_annotations:
              summary: "a cannot be scraped."
              runbook_url: deploy/docs/troubleshooting.md#an-agent-is-down-or-cannot-be-scraped
  - name: AgentRestarting
    interval: 1m
    input_series:
      - { series: 'process_start_time_seconds{job="troupe",dc="dc1",instance="a"}', values: "0x40 1x3 2x3 3x20" }
      - { series: 'process_start_time_seconds{job="troupe",dc="dc2",instance="a"}', values: "0x40 1x30" }
    alert_rule_test:
      - eval_time: 60m
        alertname: TroupeAgentRestarting
        exp_alerts:
          - exp_labels: { job: troupe, dc: dc1, instance: a, severity: warning }
            exp_annotations:
              summary: "a has restarted more than twice in 30 minutes."
              runbook_url: deploy/docs/troubleshooting.md#an-agent-is-down-or-cannot-be-scraped
  - name: MembersFailed
    interval: 1m
    input_series:
      - { series: 'consul_memberlist_node_instances{job="troupe",dc="dc1",instance="a",network="lan",node_state="dead"}', values: "1x90" }
      - { series: 'consul_memberlist_node_instances{job="troupe",dc="dc1",instance="a",network="lan",node_state="left"}', values: "1x90" }
      - { series: 'consul_memberlist_node_instances{job="troupe",dc="dc2",instance="a",network="lan",node_state="dead"}', values: "0x90" }
      - { series: 'consul_memberlist_node_instances{job="troupe",dc="dc2",instance="a",network="lan",node_state="left"}', values: "1x90" }
      - { series: 'consul_memberlist_node_instances{job="troupe",dc="replaced",instance="a",network="lan",node_state="dead"}', values: "3x90" }
      - { series: 'consul_problems{job="troupe",dc="replaced",instance="a",kind="node_down",severity="warning"}', values: "0x90" }
      - { series: 'consul_problems{job="troupe",dc="dc1",instance="a",kind="no_leader",severity="critical"}', values: "0x90" }
      - { series: 'consul_problems{job="troupe",dc="dc1",instance="a",kind="node_down",severity="warning"}', values: "1x90" }
    alert_rule_test:
      - eval_time: 60m
        alertname: TroupeMembersFailed
        exp_alerts:
          - exp_labels: { dc: dc1, network: lan, severity: warning }
            exp_annotations:
              summary: "dc1 has failed members in the gossip pool lan."
              runbook_url: deploy/docs/troubleshooting.md#members-fail-or-flap
  - name: MembersFlapping
    interval: 1m
    input_series:
      - { series: 'consul_serf_member_flap{job="troupe",dc="dc1",instance="a",network="lan"}', values: "0+1x90" }
      - { series: 'consul_serf_member_flap{job="troupe",dc="dc2",instance="a",network="lan"}', values: "0x50 2x40" }
    alert_rule_test:
      - eval_time: 60m
        alertname: TroupeMembersFlapping
        exp_alerts:
          - exp_labels: { dc: dc1, network: lan, severity: warning }
            exp_annotations:
              summary: "Members keep failing and rejoining in dc1."
              runbook_url: deploy/docs/troubleshooting.md#members-fail-or-flap
  - name: RPCFailing
    interval: 1m
    input_series:
      - { series: 'consul_client_rpc_failed{job="troupe",dc="dc1",instance="a"}', values: "0+10x90" }
      - { series: 'consul_client_rpc{job="troupe",dc="dc1",instance="a"}', values: "0+100x90" }
      - { series: 'consul_client_rpc_failed{job="troupe",dc="dc2",instance="a"}', values: "0+1x90" }
      - { series: 'consul_client_rpc{job="troupe",dc="dc2",instance="a"}', values: "0+100x90" }
    alert_rule_test:
      - eval_time: 60m
        alertname: TroupeRPCFailing
        exp_alerts:
          - exp_labels: { job: troupe, dc: dc1, instance: a, severity: warning }
            exp_annotations:
              summary: "More than 5% of the RPCs of a fail."
              runbook_url: deploy/docs/troubleshooting.md#an-agent-cannot-reach-the-servers
  - name: RPCRateLimited
    interval: 1m
    input_series:
      - { series: 'consul_client_rpc_exceeded{job="troupe",dc="dc1",instance="a"}', values: "0+1x90" }
      - { series: 'consul_client_rpc_exceeded{job="troupe",dc="dc2",instance="a"}', values: "4x90" }
    alert_rule_test:
      - eval_time: 60m
        alertname: TroupeRPCRateLimited
        exp_alerts:
          - exp_labels: { job: troupe, dc: dc1, instance: a, severity: warning }
            exp_annotations:
              summary: "a has reached limits.rpc_rate."
              runbook_url: deploy/docs/reference/limits.md#rpc
  - name: Overloaded
    interval: 1m
    input_series:
      - { series: 'consul_admission_shed{job="troupe",dc="dc1",instance="a"}', values: "0+1x90" }
      - { series: 'consul_admission_shed{job="troupe",dc="dc2",instance="a"}', values: "0x55 100x10" }
    alert_rule_test:
      - eval_time: 60m
        alertname: TroupeOverloaded
        exp_alerts:
          - exp_labels: { job: troupe, dc: dc1, instance: a, severity: warning }
            exp_annotations:
              summary: "a is overloaded and sheds requests."
              runbook_url: deploy/docs/troubleshooting.md#requests-get-429-or-503
  - name: LimitReached
    interval: 1m
    input_series:
      - { series: 'consul_limit_reached{job="troupe",dc="dc1",instance="a",limit="x"}', values: "0x55 1x10" }
      - { series: 'consul_limit_reached{job="troupe",dc="dc2",instance="a",limit="x"}', values: "0x20 1x50" }
    alert_rule_test:
      - eval_time: 60m
        alertname: TroupeLimitReached
        exp_alerts:
          - exp_labels: { job: troupe, dc: dc1, instance: a, limit: x, severity: warning }
            exp_annotations:
              summary: "a has reached the limit x."
              runbook_url: deploy/docs/reference/limits.md
  - name: FileDescriptorsLow
    interval: 1m
    input_series:
      - { series: 'process_open_fds{job="troupe",dc="dc1",instance="a"}', values: "900x90" }
      - { series: 'process_max_fds{job="troupe",dc="dc1",instance="a"}', values: "1000x90" }
      - { series: 'process_open_fds{job="troupe",dc="dc2",instance="a"}', values: "700x90" }
      - { series: 'process_max_fds{job="troupe",dc="dc2",instance="a"}', values: "1000x90" }
    alert_rule_test:
      - eval_time: 60m
        alertname: TroupeFileDescriptorsLow
        exp_alerts:
          - exp_labels: { job: troupe, dc: dc1, instance: a, severity: warning }
            exp_annotations:
              summary: "a uses more than 80% of its file descriptors."
              runbook_url: deploy/docs/troubleshooting.md#too-many-open-files
  - name: RegistrationBlocked
    interval: 1m
    input_series:
      - { series: 'consul_acl_blocked_check_registration{job="troupe",dc="dc1",instance="a",check="web"}', values: "0+1x90" }
      - { series: 'consul_acl_blocked_node_registration{job="troupe",dc="dc1",instance="a"}', values: "0x90" }
      - { series: 'consul_acl_blocked_check_registration{job="troupe",dc="dc2",instance="a",check="web"}', values: "3x90" }
      - { series: 'consul_acl_blocked_node_registration{job="troupe",dc="dc2",instance="a"}', values: "0x90" }
    alert_rule_test:
      - eval_time: 60m
        alertname: TroupeRegistrationBlocked
        exp_alerts:
          - exp_labels: { dc: dc1, instance: a, severity: warning }
            exp_annotations:
              summary: "ACLs deny catalog updates of a, so its health status is stale."
              runbook_url: deploy/docs/acls.md#registering-services
  - name: AuditLinesLost
    interval: 1m
    input_series:
      - { series: 'consul_audit_lost{job="troupe",dc="dc1",instance="a"}', values: "0+1x90" }
      - { series: 'consul_audit_lost{job="troupe",dc="dc2",instance="a"}', values: "3x90" }
    alert_rule_test:
      - eval_time: 60m
        alertname: TroupeAuditLinesLost
        exp_alerts:
          - exp_labels: { job: troupe, dc: dc1, instance: a, severity: warning }
            exp_annotations:
              summary: "a has lost audit log lines."
              runbook_url: deploy/docs/threat-model.md#lost-lines
  - name: CertificateExpiring
    interval: 1m
    input_series:
      - { series: 'consul_agent_tls_cert_expiry{job="troupe",dc="dc1",instance="a"}', values: "1100000x90" }
      - { series: 'consul_agent_tls_cert_expiry{job="troupe",dc="dc2",instance="a"}', values: "1300000x90" }
    alert_rule_test:
      - eval_time: 60m
        alertname: TroupeCertificateExpiring
        exp_alerts:
          - exp_labels: { job: troupe, dc: dc1, instance: a, severity: warning }
            exp_annotations:
              summary: "The certificate of a expires within 14 days."
              runbook_url: deploy/docs/recovery.md#expired-certificates
  - name: CertificateAboutToExpire
    interval: 1m
    input_series:
      - { series: 'consul_agent_tls_cert_expiry{job="troupe",dc="dc1",instance="a"}', values: "-5x90" }
      - { series: 'consul_agent_tls_cert_expiry{job="troupe",dc="dc2",instance="a"}', values: "200000x90" }
    alert_rule_test:
      - eval_time: 60m
        alertname: TroupeCertificateAboutToExpire
        exp_alerts:
          - exp_labels: { job: troupe, dc: dc1, instance: a, severity: critical }
            exp_annotations:
              summary: "The certificate of a expires within 2 days, or has expired."
              runbook_url: deploy/docs/recovery.md#expired-certificates
  - name: RootCAExpiring
    interval: 1m
    input_series:
      - { series: 'consul_mesh_active_root_ca_expiry{job="troupe",dc="dc1",instance="a"}', values: "2500000x90" }
      - { series: 'consul_mesh_active_root_ca_expiry{job="troupe",dc="dc1",instance="b"}', values: "_x44 NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN" }
      - { series: 'consul_mesh_active_root_ca_expiry{job="troupe",dc="dc2",instance="a"}', values: "2700000x90" }
      - { series: 'consul_mesh_active_root_ca_expiry{job="troupe",dc="dc2",instance="b"}', values: "_x44 NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN" }
    alert_rule_test:
      - eval_time: 60m
        alertname: TroupeRootCAExpiring
        exp_alerts:
          - exp_labels: { dc: dc1, severity: critical }
            exp_annotations:
              summary: "The root CA of dc1 expires within 30 days."
              runbook_url: deploy/docs/reference/recovery.md#the-root-is-about-to-expire
  - name: SigningCAExpiring
    interval: 1m
    input_series:
      - { series: 'consul_mesh_active_signing_ca_expiry{job="troupe",dc="dc1",instance="a"}', values: "2500000x90" }
      - { series: 'consul_mesh_active_root_ca_expiry{job="troupe",dc="dc1",instance="a"}', values: "90000000x90" }
      - { series: 'consul_mesh_active_signing_ca_expiry{job="troupe",dc="dc2",instance="a"}', values: "2500000x90" }
      - { series: 'consul_mesh_active_root_ca_expiry{job="troupe",dc="dc2",instance="a"}', values: "2500000x90" }
    alert_rule_test:
      - eval_time: 60m
        alertname: TroupeSigningCAExpiring
        exp_alerts:
          - exp_labels: { dc: dc1, severity: critical }
            exp_annotations:
              summary: "The intermediate CA of dc1 expires within 30 days."
              runbook_url: deploy/docs/reference/recovery.md#a-secondary-datacenter
  - name: BackupTooOld
    interval: 1m
    input_series:
      - { series: 'consul_snapshots_last_good{job="troupe",dc="dc1",instance="a"}', values: "-5000x90" }
      - { series: 'consul_snapshots_last_good{job="troupe",dc="dc1",instance="b"}', values: "-9000x90" }
      - { series: 'consul_snapshots_last_good{job="troupe",dc="dc2",instance="a"}', values: "3000x90" }
      - { series: 'consul_snapshots_last_good{job="troupe",dc="dc2",instance="b"}', values: "-9000x90" }
    alert_rule_test:
      - eval_time: 60m
        alertname: TroupeBackupTooOld
        exp_alerts:
          - exp_labels: { dc: dc1, severity: critical }
            exp_annotations:
              summary: "The newest scheduled snapshot of dc1 is more than 2 hours old."
              runbook_url: deploy/docs/backups.md#when-a-scheduled-snapshot-fails
  - name: BackupNotScheduled
    interval: 1m
    input_series:
      - { series: 'consul_server_isLeader{job="troupe",dc="dc1",instance="a"}', values: "1x90" }
      - { series: 'consul_snapshots_last_good{job="troupe",dc="dc1",instance="a"}', values: "_x44 NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN" }
      - { series: 'consul_server_isLeader{job="troupe",dc="dc2",instance="a"}', values: "1x90" }
      - { series: 'consul_snapshots_last_good{job="troupe",dc="dc2",instance="a"}', values: "0x90" }
    alert_rule_test:
      - eval_time: 60m
        alertname: TroupeBackupNotScheduled
        exp_alerts:
          - exp_labels: { dc: dc1, severity: info }
            exp_annotations:
              summary: "No server of dc1 schedules snapshots."
              runbook_url: deploy/docs/backups.md#scheduled-snapshots
  - name: BackupFailing
    interval: 1m
    input_series:
      - { series: 'consul_snapshots_failed{job="troupe",dc="dc1",instance="a"}', values: "0x90" }
      - { series: 'consul_snapshots_retention_failed{job="troupe",dc="dc1",instance="a"}', values: "0x30 1x60" }
      - { series: 'consul_snapshots_failed{job="troupe",dc="dc2",instance="a"}', values: "0x90" }
      - { series: 'consul_snapshots_retention_failed{job="troupe",dc="dc2",instance="a"}', values: "0x90" }
    alert_rule_test:
      - eval_time: 60m
        alertname: TroupeBackupFailing
        exp_alerts:
          - exp_labels: { job: troupe, dc: dc1, instance: a, severity: warning }
            exp_annotations:
              summary: "a cannot save or expire scheduled snapshots."
              runbook_url: deploy/docs/backups.md#when-a-scheduled-snapshot-fails
  - name: RaftSnapshotFailing
    interval: 1m
    input_series:
      - { series: 'consul_raft_snapshot_failed{job="troupe",dc="dc1",instance="a"}', values: "0+1x90" }
      - { series: 'consul_raft_snapshot_failed{job="troupe",dc="dc2",instance="a"}', values: "1x90" }
    alert_rule_test:
      - eval_time: 60m
        alertname: TroupeRaftSnapshotFailing
        exp_alerts:
          - exp_labels: { job: troupe, dc: dc1, instance: a, severity: warning }
            exp_annotations:
              summary: "a cannot write Raft snapshots."
              runbook_url: deploy/docs/troubleshooting.md#a-disk-is-full
  - name: StateDiverged
    interval: 1m
    input_series:
      - { series: 'consul_raft_state_check_diverged{job="troupe",dc="dc1",instance="a"}', values: "0x30 1x60" }
      - { series: 'consul_raft_state_check_diverged{job="troupe",dc="dc2",instance="a"}', values: "0x90" }
    alert_rule_test:
      - eval_time: 60m
        alertname: TroupeStateDiverged
        exp_alerts:
          - exp_labels: { job: troupe, dc: dc1, instance: a, severity: critical }
            exp_annotations:
              summary: "The state of a server in dc1 differs from the others'."
              runbook_url: deploy/docs/troubleshooting.md#servers-hold-different-data
  - name: DamagedData
    interval: 1m
    input_series:
      - { series: 'consul_storage_damaged_copies{job="troupe",dc="dc1",instance="a"}', values: "1x90" }
      - { series: 'consul_storage_damaged_copies{job="troupe",dc="dc2",instance="a"}', values: "0x90" }
    alert_rule_test:
      - eval_time: 60m
        alertname: TroupeDamagedData
        exp_alerts:
          - exp_labels: { job: troupe, dc: dc1, instance: a, severity: warning }
            exp_annotations:
              summary: "a has set damaged files aside."
              runbook_url: deploy/docs/troubleshooting.md#damaged-data
  - name: ForeignCluster
    interval: 1m
    input_series:
      - { series: 'consul_raft_cluster_rejected{job="troupe",dc="dc1",instance="a"}', values: "0+1x90" }
      - { series: 'consul_raft_cluster_rejected{job="troupe",dc="dc2",instance="a"}', values: "2x90" }
    alert_rule_test:
      - eval_time: 60m
        alertname: TroupeForeignCluster
        exp_alerts:
          - exp_labels: { job: troupe, dc: dc1, instance: a, severity: critical }
            exp_annotations:
              summary: "a receives Raft messages from another cluster."
              runbook_url: deploy/docs/recovery.md#one-server-of-several
  - name: ReplicationFailing
    interval: 1m
    input_series:
      - { series: 'consul_leader_replication_ca_status{job="troupe",dc="dc1",instance="a"}', values: "0x90" }
      - { series: 'consul_leader_replication_acl_tokens_status{job="troupe",dc="dc1",instance="a"}', values: "1x90" }
      - { series: 'consul_leader_replication_ca_status{job="troupe",dc="dc1",instance="b"}', values: "_x44 NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN" }
      - { series: 'consul_leader_replication_ca_status{job="troupe",dc="dc2",instance="a"}', values: "1x90" }
      - { series: 'consul_leader_replication_acl_tokens_status{job="troupe",dc="dc2",instance="a"}', values: "1x90" }
      - { series: 'consul_leader_replication_ca_status{job="troupe",dc="dc2",instance="b"}', values: "_x44 NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN NaN" }
    alert_rule_test:
      - eval_time: 60m
        alertname: TroupeReplicationFailing
        exp_alerts:
          - exp_labels: { dc: dc1, kind: ca, severity: warning }
            exp_annotations:
              summary: "Replication of ca fails in dc1."
              runbook_url: deploy/docs/multi-datacenter.md#replication-status
  - name: ReplicationStopped
    interval: 1m
    input_series:
      - { series: 'consul_leader_replication_ca_stopped{job="troupe",dc="dc1",instance="a"}', values: "1x90" }
      - { series: 'consul_leader_replication_acl_tokens_stopped{job="troupe",dc="dc1",instance="a"}', values: "0x90" }
      - { series: 'consul_leader_replication_ca_stopped{job="troupe",dc="dc2",instance="a"}', values: "0x90" }
      - { series: 'consul_leader_replication_acl_tokens_stopped{job="troupe",dc="dc2",instance="a"}', values: "0x90" }
    alert_rule_test:
      - eval_time: 60m
        alertname: TroupeReplicationStopped
        exp_alerts:
          - exp_labels: { dc: dc1, severity: critical }
            exp_annotations:
              summary: "Replication has stopped in dc1 because its source was rebuilt."
              runbook_url: deploy/docs/multi-datacenter.md#a-rebuilt-source
  - name: ReplicationLagging
    interval: 1m
    input_series:
      - { series: 'consul_leader_replication_config_entries_lag{job="troupe",dc="dc1",instance="a"}', values: "0+60x90" }
      - { series: 'consul_leader_replication_config_entries_lag{job="troupe",dc="dc2",instance="a"}', values: "20x90" }
    alert_rule_test:
      - eval_time: 60m
        alertname: TroupeReplicationLagging
        exp_alerts:
          - exp_labels: { dc: dc1, severity: warning }
            exp_annotations:
              summary: "A replica in dc1 is more than 5 minutes behind."
              runbook_url: deploy/docs/multi-datacenter.md#replication-status
  - name: PeeringFailing
    interval: 1m
    input_series:
      - { series: 'consul_peering_healthy{job="troupe",dc="dc1",instance="a",peer_name="west"}', values: "0x90" }
      - { series: 'consul_peering_healthy{job="troupe",dc="dc1",instance="b",peer_name="west"}', values: "_x54 NaN NaN NaN NaN NaN NaN NaN" }
      - { series: 'consul_peering_healthy{job="troupe",dc="dc1",instance="a",peer_name="east"}', values: "1x90" }
    alert_rule_test:
      - eval_time: 60m
        alertname: TroupePeeringFailing
        exp_alerts:
          - exp_labels: { dc: dc1, peer_name: west, severity: warning }
            exp_annotations:
              summary: "The peering of dc1 with west is not active."
              runbook_url: deploy/docs/peering.md#a-failing-peering
  - name: PeeringLagging
    interval: 1m
    input_series:
      - { series: 'consul_peering_lag{job="troupe",dc="dc1",instance="a",peer_name="west"}', values: "0+60000x90" }
      - { series: 'consul_peering_lag{job="troupe",dc="dc1",instance="a",peer_name="east"}', values: "40x90" }
    alert_rule_test:
      - eval_time: 60m
        alertname: TroupePeeringLagging
        exp_alerts:
          - exp_labels: { dc: dc1, peer_name: west, severity: warning }
            exp_annotations:
              summary: "The peer west is more than a minute behind dc1."
              runbook_url: deploy/docs/peering.md#a-failing-peering
  - name: XDSRejected
    interval: 1m
    input_series:
      - { series: 'consul_xds_server_rejections{job="troupe",dc="dc1",instance="a",type="listener"}', values: "0x55 1x10" }
      - { series: 'consul_xds_server_rejections{job="troupe",dc="dc2",instance="a",type="listener"}', values: "1x90" }
    alert_rule_test:
      - eval_time: 60m
        alertname: TroupeXDSRejected
        exp_alerts:
          - exp_labels: { dc: dc1, instance: a, severity: warning }
            exp_annotations:
              summary: "A proxy has rejected its configuration from a."
              runbook_url: deploy/docs/proxies.md#a-rejected-configuration
  - name: XDSBuildFailing
    interval: 1m
    input_series:
      - { series: 'consul_xds_server_build_failures{job="troupe",dc="dc1",instance="a"}', values: "0x55 1x10" }
      - { series: 'consul_xds_server_build_failures{job="troupe",dc="dc2",instance="a"}', values: "0x90" }
    alert_rule_test:
      - eval_time: 60m
        alertname: TroupeXDSBuildFailing
        exp_alerts:
          - exp_labels: { job: troupe, dc: dc1, instance: a, severity: warning }
            exp_annotations:
              summary: "a cannot build the configuration of a proxy."
              runbook_url: deploy/docs/proxies.md#a-rejected-configuration
  - name: ProxyOutOfSync
    interval: 1m
    input_series:
      - { series: 'consul_mesh_proxy_config_current{job="troupe",dc="dc1",instance="a",proxy="web"}', values: "0x90" }
      - { series: 'consul_mesh_proxy_config_current{job="troupe",dc="dc2",instance="a",proxy="web"}', values: "1x90" }
    alert_rule_test:
      - eval_time: 60m
        alertname: TroupeProxyOutOfSync
        exp_alerts:
          - exp_labels: { job: troupe, dc: dc1, instance: a, proxy: web, severity: warning }
            exp_annotations:
              summary: "The proxy web has an outdated configuration."
              runbook_url: deploy/docs/proxies.md#an-outdated-configuration
  - name: ProxyCertificateExpiring
    interval: 1m
    input_series:
      - { series: 'consul_mesh_proxy_certificate_expiry_seconds{job="troupe",dc="dc1",instance="a",proxy="web"}', values: "10000x90" }
      - { series: 'consul_mesh_proxy_certificate_expiry_seconds{job="troupe",dc="dc2",instance="a",proxy="web"}', values: "90000x90" }
    alert_rule_test:
      - eval_time: 60m
        alertname: TroupeProxyCertificateExpiring
        exp_alerts:
          - exp_labels: { job: troupe, dc: dc1, instance: a, proxy: web, severity: critical }
            exp_annotations:
              summary: "The certificate of the proxy web expires within 4 hours."
              runbook_url: deploy/docs/tls.md#service-certificates
