# What deploy/prometheus-rules.yml says to a few stories, for `promtool test rules`. A sample each 15 s; _ is a scrape that found nobody.
rule_files: [../../../deploy/prometheus-rules.yml]
evaluation_interval: 15s
tests:
- name: a leader goes, and another one leads in time
  interval: 15s
  input_series:
  - {series: 'leader_election_master_status{namespace="a", name="g", pod="1"}', values: "1x20 stale"}
  - {series: 'leasehold_leader_known{namespace="a", name="g", pod="1"}', values: "1x20 stale"}
  - {series: 'leader_election_master_status{namespace="a", name="g", pod="2"}', values: "0x21 1x60"}
  - {series: 'leasehold_leader_known{namespace="a", name="g", pod="2"}', values: "0x21 1x60"}
  alert_rule_test:
  - {alertname: LeaseholdNobodyLeads, eval_time: 5m30s}
  - {alertname: LeaseholdNobodyLeads, eval_time: 15m}
  - {alertname: LeaseholdTwoLeaders, eval_time: 5m30s}

- name: the leader's node is lost just before a scrape, and the next scrape just misses the failover of 42 s
  interval: 15s
  input_series:
  - {series: 'leader_election_master_status{namespace="a", name="g", pod="1"}', values: "1x20 stale"}
  - {series: 'leasehold_leader_known{namespace="a", name="g", pod="1"}', values: "1x20 stale"}
  - {series: 'leader_election_master_status{namespace="a", name="g", pod="2"}', values: "0x25 1x20"}
  - {series: 'leasehold_leader_known{namespace="a", name="g", pod="2"}', values: "1x46"}
  alert_rule_test:
  - {alertname: LeaseholdNobodyLeads, eval_time: 6m15s}

- name: candidates are there, and none leads
  interval: 15s
  input_series:
  - {series: 'leader_election_master_status{namespace="a", name="g", pod="1"}', values: "1x20 0x40"}
  - {series: 'leasehold_leader_known{namespace="a", name="g", pod="1"}', values: "1x20 0x40"}
  - {series: 'leader_election_master_status{namespace="a", name="g", pod="2"}', values: "0x61"}
  - {series: 'leasehold_leader_known{namespace="a", name="g", pod="2"}', values: "0x61"}
  - {series: 'leader_election_master_status{namespace="b", name="g", pod="3"}', values: "1x61"}
  - {series: 'leasehold_leader_known{namespace="b", name="g", pod="3"}', values: "1x61"}
  alert_rule_test:
  - {alertname: LeaseholdNobodyLeads, eval_time: 5m45s}
  - alertname: LeaseholdNobodyLeads
    eval_time: 7m
    exp_alerts:
    - exp_labels: {severity: critical, namespace: a, name: g}
      exp_annotations:
        summary: Nobody leads a/g
        description: No candidate of a/g that is scraped has led for 90 seconds, or none is left. `leasehold status -n a g` says who holds the lock.

- name: every candidate is gone
  interval: 15s
  input_series:
  - {series: 'leader_election_master_status{namespace="a", name="g", pod="1"}', values: "1x20 stale"}
  - {series: 'leasehold_leader_known{namespace="a", name="g", pod="1"}', values: "1x20 stale"}
  - {series: 'leader_election_master_status{namespace="a", name="g", pod="2"}', values: "0x20 stale"}
  - {series: 'leasehold_leader_known{namespace="a", name="g", pod="2"}', values: "0x20 stale"}
  - {series: 'leader_election_master_status{namespace="b", name="g", pod="3"}', values: "1x2000"}
  - {series: 'leasehold_leader_known{namespace="b", name="g", pod="3"}', values: "1x2000"}
  alert_rule_test:
  - alertname: LeaseholdNobodyLeads
    eval_time: 7m
    exp_alerts:
    - exp_labels: {severity: critical, namespace: a, name: g}
      exp_annotations:
        summary: Nobody leads a/g
        description: No candidate of a/g that is scraped has led for 90 seconds, or none is left. `leasehold status -n a g` says who holds the lock.
  - {alertname: LeaseholdNobodyLeads, eval_time: 6h10m}

- name: two lead one group, and the leader of another one is seen twice for a moment
  interval: 15s
  input_series:
  - {series: 'leader_election_master_status{namespace="a", name="g", pod="1"}', values: "1x60"}
  - {series: 'leasehold_leader_known{namespace="a", name="g", pod="1"}', values: "1x60"}
  - {series: 'leader_election_master_status{namespace="a", name="g", pod="2"}', values: "0x20 1x40"}
  - {series: 'leasehold_leader_known{namespace="a", name="g", pod="2"}', values: "0x20 1x40"}
  - {series: 'leader_election_master_status{namespace="a", name="h", pod="1"}', values: "1x28 0x40"}
  - {series: 'leasehold_leader_known{namespace="a", name="h", pod="1"}', values: "1x28 0x40"}
  - {series: 'leader_election_master_status{namespace="a", name="h", pod="2"}', values: "0x26 1x40"}
  - {series: 'leasehold_leader_known{namespace="a", name="h", pod="2"}', values: "0x26 1x40"}
  alert_rule_test:
  - {alertname: LeaseholdTwoLeaders, eval_time: 6m45s}
  - alertname: LeaseholdTwoLeaders
    eval_time: 8m
    exp_alerts:
    - exp_labels: {severity: critical, namespace: a, name: g}
      exp_annotations:
        summary: 2 processes lead a/g
        description: "Each says that it holds the lock: do they use the same kind of lock, of the same name and namespace, on the same API server? `leasehold doctor g` shows which lock each of them uses: run it where they run."

- name: other electors have the same metric, and are none of ours
  interval: 15s
  input_series:
  - {series: 'leader_election_master_status{namespace="kube-system", name="kube-scheduler", pod="1"}', values: "0x20 stale"}
  - {series: 'leader_election_master_status{namespace="kube-system", name="kube-controller-manager", pod="1"}', values: "0x60"}
  - {series: 'leader_election_master_status{namespace="a", name="operator", pod="1"}', values: "1x60"}
  - {series: 'leader_election_master_status{namespace="a", name="operator", pod="2"}', values: "1x60"}
  alert_rule_test:
  - {alertname: LeaseholdNobodyLeads, eval_time: 10m}
  - {alertname: LeaseholdTwoLeaders, eval_time: 10m}

- name: a scrape that sets no namespace
  interval: 15s
  input_series:
  - {series: 'leader_election_master_status{name="g", instance="1"}', values: "0x60"}
  - {series: 'leasehold_leader_known{name="g", instance="1"}', values: "0x60"}
  alert_rule_test:
  - alertname: LeaseholdNobodyLeads
    eval_time: 10m
    exp_alerts:
    - exp_labels: {severity: critical, name: g}
      exp_annotations:
        summary: Nobody leads g
        description: No candidate of g that is scraped has led for 90 seconds, or none is left. `leasehold status g` says who holds the lock.

- name: renewals come late in one of two namespaces
  interval: 15s
  input_series:
  - {series: 'leader_election_master_status{namespace="a", name="g", pod="1"}', values: "1x60"}
  - {series: 'leasehold_renew_slack_seconds{namespace="a", name="g", pod="1"}', values: "2x60"}
  - {series: 'leasehold_renewals_total{namespace="a", name="g", pod="1"}', values: "0+2x60"}
  - {series: 'leasehold_renew_duration_seconds_sum{namespace="a", name="g", pod="1"}', values: "0+1x60"}
  - {series: 'leasehold_renewals_total{namespace="b", name="g", pod="1"}', values: "0+4x60"}
  - {series: 'leasehold_renew_duration_seconds_sum{namespace="b", name="g", pod="1"}', values: "0+1x60"}
  - {series: 'leader_election_master_status{namespace="b", name="g", pod="1"}', values: "1x60"}
  - {series: 'leasehold_renew_slack_seconds{namespace="b", name="g", pod="1"}', values: "6x60"}
  - {series: 'leader_election_master_status{namespace="b", name="g", pod="2"}', values: "0x60"}
  - {series: 'leasehold_renew_slack_seconds{namespace="b", name="g", pod="2"}', values: "1x60"}
  alert_rule_test:
  - alertname: LeaseholdLittleSlack
    eval_time: 10m
    exp_alerts:
    - exp_labels: {severity: warning, namespace: a, name: g}
      exp_annotations:
        summary: Renewals of a/g come late
        description: "2s were left of the term at a late renewal: the API server is slow, or this machine is."

- name: a new group with a short lease gets a new leader every two minutes
  interval: 15s
  input_series:
  - {series: 'leader_election_master_status{name="g", pod="1"}', values: "1x7 stale"}
  - {series: 'leasehold_renew_slack_seconds{name="g", pod="1"}', values: "2.2x7 stale"}
  - {series: 'leasehold_renewals_total{name="g", pod="1"}', values: "0+13x7 stale"}
  - {series: 'leasehold_renew_duration_seconds_sum{name="g", pod="1"}', values: "0x7 stale"}
  - {series: 'leader_election_master_status{name="g", pod="2"}', values: "_x8 1x7 stale"}
  - {series: 'leasehold_renew_slack_seconds{name="g", pod="2"}', values: "_x8 2.2x7 stale"}
  - {series: 'leasehold_renewals_total{name="g", pod="2"}', values: "_x8 0+13x7 stale"}
  - {series: 'leasehold_renew_duration_seconds_sum{name="g", pod="2"}', values: "_x8 0x7 stale"}
  - {series: 'leader_election_master_status{name="g", pod="3"}', values: "_x16 1x7 stale"}
  - {series: 'leasehold_renew_slack_seconds{name="g", pod="3"}', values: "_x16 2.2x7 stale"}
  - {series: 'leasehold_renewals_total{name="g", pod="3"}', values: "_x16 0+13x7 stale"}
  - {series: 'leasehold_renew_duration_seconds_sum{name="g", pod="3"}', values: "_x16 0x7 stale"}
  - {series: 'leader_election_master_status{name="g", pod="4"}', values: "_x24 1x40"}
  - {series: 'leasehold_renew_slack_seconds{name="g", pod="4"}', values: "_x24 2.2x40"}
  - {series: 'leasehold_renewals_total{name="g", pod="4"}', values: "_x24 0+13x40"}
  - {series: 'leasehold_renew_duration_seconds_sum{name="g", pod="4"}', values: "_x24 0x40"}
  alert_rule_test:
  - {alertname: LeaseholdLittleSlack, eval_time: 5m30s}
  - {alertname: LeaseholdLittleSlack, eval_time: 7m}

- name: a leader without heirs, one with two, and one that needs none
  interval: 15s
  input_series:
  - {series: 'leader_election_master_status{name="g", pod="1"}', values: "1x60"}
  - {series: 'leasehold_heirs{name="g", pod="1"}', values: "0x60"}
  - {series: 'leader_election_master_status{name="h", pod="1"}', values: "1x60"}
  - {series: 'leasehold_heirs{name="h", pod="1"}', values: "2x60"}
  - {series: 'leader_election_master_status{name="h", pod="2"}', values: "0x60"}
  - {series: 'leasehold_heirs{name="h", pod="2"}', values: "0x60"}
  - {series: 'leader_election_master_status{name="i", pod="1"}', values: "1x60"}
  alert_rule_test:
  - alertname: LeaseholdNoHeirs
    eval_time: 10m
    exp_alerts:
    - exp_labels: {severity: warning, name: g}
      exp_annotations:
        summary: An outage of the API server would stop the work of g
        description: "No other candidate promises the leader to wait: do NetworkPolicies allow UDP between them? With a key file, do at least two more run with --outlive and the same key?"

- name: a drain leaves leader and heirs on one machine until an heir is moved; the rollout of another group does so for four minutes
  interval: 15s
  input_series:
  - {series: 'leasehold_on_one_machine{namespace="a", name="g", pod="1"}', values: "1x11 0x48"}
  - {series: 'leasehold_on_one_machine{namespace="a", name="g", pod="2"}', values: "0x11 1x27 0x20"}
  - {series: 'leasehold_on_one_machine{namespace="b", name="g", pod="1"}', values: "0x7 1x16 0x35"}
  alert_rule_test:
  - alertname: LeaseholdOnOneMachine
    eval_time: 6m
    exp_alerts:
    - exp_labels: {severity: warning, namespace: a, name: g}
      exp_annotations:
        summary: The loss of one node would stop the work of a/g for the long lease
        description: "The leader and all its heirs run on one machine. Delete the Pod of an heir while another node has room. `leasehold doctor -n a g` names the heirs."
  - alertname: LeaseholdOnOneMachine
    eval_time: 11m

- name: a worker stops being ready, and that of the next leader needs four minutes; the worker of another namespace only starts slowly
  interval: 15s
  input_series:
  - {series: 'leasehold_worker_ready{namespace="a", name="g", pod="1"}', values: "1x3 0x11 stale"}
  - {series: 'leasehold_worker_ready{namespace="a", name="g", pod="2"}', values: "_x16 0x15 1x27"}
  - {series: 'leasehold_worker_ready{namespace="b", name="g", pod="1"}', values: "_x12 0x16 1x30"}
  alert_rule_test:
  - alertname: LeaseholdWorkerNotReady
    eval_time: 5m
  - alertname: LeaseholdWorkerNotReady
    eval_time: 7m
    exp_alerts:
    - exp_labels: {severity: critical, namespace: a, name: g}
      exp_annotations:
        summary: The worker of a/g is not ready
        description: "The leader holds the lock, but its worker has not passed its startup or readiness probe for 5 minutes. Read the leader's log. `leasehold resign -n a g` lets a standby try."
  - alertname: LeaseholdWorkerNotReady
    eval_time: 9m

- name: the only candidate crashes every 30 s and is started anew at once; that of another namespace is restarted by hand, twice
  interval: 15s
  input_series:
  - {series: 'leasehold_start_time_seconds{namespace="a", name="g", pod="1"}', values: "1000x1 1030x1 1060x1 1090x1 1120x1 1150x1 1180x1 1210x1 1240x1 1270x1 1300x1 1330x1 1360x1 1390x1 1420x1 1450x1 1480x1 1510x1 1540x1 1570x1"}
  - {series: 'leader_election_master_status{namespace="a", name="g", pod="1"}', values: "1x1 1x1 1x1 1x1 1x1 1x1 1x1 1x1 1x1 1x1 1x1 1x1 1x1 1x1 1x1 1x1 1x1 1x1 1x1 1x1"}
  - {series: 'leasehold_leader_known{namespace="a", name="g", pod="1"}', values: "1x1 1x1 1x1 1x1 1x1 1x1 1x1 1x1 1x1 1x1 1x1 1x1 1x1 1x1 1x1 1x1 1x1 1x1 1x1 1x1"}
  - {series: 'leasehold_start_time_seconds{namespace="b", name="g", pod="1"}', values: "1000x13 1210x13 1420x13"}
  - {series: 'leader_election_master_status{namespace="b", name="g", pod="1"}', values: "1x13 1x13 1x13"}
  - {series: 'leasehold_leader_known{namespace="b", name="g", pod="1"}', values: "1x13 1x13 1x13"}
  alert_rule_test:
  - {alertname: LeaseholdNobodyLeads, eval_time: 9m30s}
  - {alertname: LeaseholdLeadersChangeOften, eval_time: 9m30s}
  - alertname: LeaseholdRestartsAgainAndAgain
    eval_time: 9m30s
    exp_alerts:
    - exp_labels: {severity: warning, namespace: a, name: g}
      exp_annotations:
        summary: Candidates of a/g start again and again
        description: "19 restarts were seen within an hour: does the worker crash? `leasehold run` ends with its worker, and logs how that ended."

- name: the only candidate crashes after 30 s, and the kubelet waits 5 minutes before it starts it anew
  interval: 15s
  input_series:
  - {series: 'leasehold_start_time_seconds{namespace="a", name="g", pod="1"}', values: "1000x1 stale _x18 1330x1 stale _x18 1660x1 stale _x18 1990x1 stale _x18 2320x1 stale _x18 2650x1 stale _x18 2980x1 stale _x18 3310x1 stale _x18 3640x1 stale _x18 3970x1 stale _x18 4300x1 stale _x18"}
  - {series: 'leader_election_master_status{namespace="a", name="g", pod="1"}', values: "1x1 stale _x18 1x1 stale _x18 1x1 stale _x18 1x1 stale _x18 1x1 stale _x18 1x1 stale _x18 1x1 stale _x18 1x1 stale _x18 1x1 stale _x18 1x1 stale _x18 1x1 stale _x18"}
  - {series: 'leasehold_leader_known{namespace="a", name="g", pod="1"}', values: "1x1 stale _x18 1x1 stale _x18 1x1 stale _x18 1x1 stale _x18 1x1 stale _x18 1x1 stale _x18 1x1 stale _x18 1x1 stale _x18 1x1 stale _x18 1x1 stale _x18 1x1 stale _x18"}
  alert_rule_test:
  - alertname: LeaseholdRestartsAgainAndAgain
    eval_time: 58m
    exp_alerts:
    - exp_labels: {severity: warning, namespace: a, name: g}
      exp_annotations:
        summary: Candidates of a/g start again and again
        description: "10 restarts were seen within an hour: does the worker crash? `leasehold run` ends with its worker, and logs how that ended."

- name: candidates of g wait for the long lease; so does one of h, whose leader works without the API server
  interval: 15s
  input_series:
  - {series: 'leasehold_long_wait_end_time_seconds{name="g", pod="1", command="leasehold release g"}', values: "3700x20"}
  - {series: 'leasehold_long_wait_end_time_seconds{name="g", pod="2", command="leasehold release g"}', values: "3600x20"}
  - {series: 'leasehold_long_wait_end_time_seconds{name="g", pod="3"}', values: "0x20"}
  - {series: 'leasehold_long_wait_end_time_seconds{name="h", pod="1", command="leasehold release h"}', values: "3600x20"}
  - {series: 'leader_election_master_status{name="h", pod="2"}', values: "1x20"}
  - {series: 'leasehold_leader_known{name="h", pod="2"}', values: "1x20"}
  alert_rule_test:
  - alertname: LeaseholdWaitsForLongLease
    eval_time: 2m
    exp_alerts:
    - exp_labels: {severity: critical, name: g, command: leasehold release g}
      exp_annotations:
        summary: Candidates of g wait for the long lease until 1970-01-01 01:00:00 +0000 UTC
        description: "The last leader may work without the API server. If you are sure that it is dead, run `leasehold release g`."

- name: without a key file, the wait for the long lease has no command
  interval: 15s
  input_series:
  - {series: 'leasehold_long_wait_end_time_seconds{namespace="a", name="g", pod="1"}', values: "168x10 0x10"}
  - {series: 'leasehold_long_wait_end_time_seconds{namespace="a", name="g", pod="2"}', values: "169x10 0x10"}
  alert_rule_test:
  - alertname: LeaseholdWaitsForLongLease
    eval_time: 1m
    exp_alerts:
    - exp_labels: {severity: critical, namespace: a, name: g}
      exp_annotations:
        summary: Candidates of a/g wait for the long lease until 1970-01-01 00:02:48 +0000 UTC
        description: "The last leader may work without the API server. Let the lease expire: deleting or releasing it could start a second worker."
  - {alertname: LeaseholdWaitsForLongLease, eval_time: 3m}
