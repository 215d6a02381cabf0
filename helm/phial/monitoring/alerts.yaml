# Prometheus alert rules for Phial. See docs/guides/alerting.md.
# Every selector starts with the same job matcher, which the chart replaces with that of its release.
# Replace http://localhost:8080 with your http.public-url, as the chart does.
groups:
  - name: phial
    rules:
      - alert: PhialDown
        expr: max by (job, namespace) (up{job="phial"}) == 0 or absent(up{job="phial"})
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: No Phial node answers Prometheus.
          description: If all nodes are down, nobody monitors the clients and no webhook can tell you. Start them all, in any order. The runbook is also in docs/guides/runbook.md.
          runbook_url: http://localhost:8080/runbook#phial-is-silent

      - alert: PhialNodeDown
        expr: up{job="phial"} == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: Node {{ $labels.instance }} does not answer Prometheus.
          description: Run `phial members` to see what the other nodes know about it.
          runbook_url: http://localhost:8080/runbook#a-node-is-lost

      - alert: PhialNodeUnreachable
        expr: phial_gossip_members{job="phial", state="unreachable"} > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: Node {{ $labels.instance }} cannot reach all other nodes.
          description: The network may be partitioned. Run `phial members` on each side.
          runbook_url: http://localhost:8080/runbook#a-node-is-lost

      - alert: PhialNodeImpaired
        expr: phial_gossip_impaired{job="phial"} == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Node {{ $labels.instance }} cannot judge other nodes.
          description: It keeps pausing or gets no heartbeats from its peers. Check its CPU limit and its gossip port.
          runbook_url: http://localhost:8080/runbook#a-node-has-no-majority

      - alert: PhialCannotTell
        expr: max by (job, namespace) (phial_alerts_open{job="phial", kind="BLIND"}) > 0
        labels: {severity: critical}
        annotations:
          summary: Phial cannot tell whether some clients are alive, or could not until a moment ago.
          description: Run `phial alerts` to see the cause.
          runbook_url: http://localhost:8080/runbook

      - alert: PhialGroupBelowMinimum
        expr: max by (job, namespace, group) (phial_group_spare_members{job="phial"}) < 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: Group {{ $labels.group }} has fewer live members than its minimum.
          description: Run `phial expect` to see the counts.

      - alert: PhialNodeMisconfigured
        expr: phial_cluster_problems_active{job="phial"} > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: Node {{ $labels.instance }} found a configuration conflict.
          description: Run `phial members` to see which node differs, and how.
          runbook_url: http://localhost:8080/runbook#nodes-cannot-reach-each-other

      - alert: PhialNodeOverloaded
        expr: phial_load_steps{job="phial"} > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Node {{ $labels.instance }} is overloaded.
          description: It assigns longer intervals, so it finds failures later. Add CPU or nodes.
          runbook_url: http://localhost:8080/runbook#a-node-is-overloaded

      - alert: PhialStoreUnavailable
        expr: phial_cluster_usable{job="phial"} == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: Node {{ $labels.instance }} cannot reach the shared store.
          description: It still judges its clients, but cannot save them. Check the Hazelcast port.
          runbook_url: http://localhost:8080/runbook#nodes-cannot-reach-each-other

      - alert: PhialStoreSplit
        expr: |
          max by (job, namespace, instance) (phial_cluster_members{job="phial"} > 0)
          < max by (job, namespace, instance) (phial_gossip_members{job="phial", state="alive"})
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: Node {{ $labels.instance }} does not share its store with all live nodes.
          description: Events do not reach every node. Check the Hazelcast port between all nodes.
          runbook_url: http://localhost:8080/runbook#nodes-cannot-reach-each-other

      - alert: PhialBeatsDropped
        expr: |
          rate(phial_ingress_unread_total{job="phial"}[5m]) > 0
          or rate(phial_shard_inbox_overflow_total{job="phial"}[5m]) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Node {{ $labels.instance }} keeps dropping heartbeats.
          description: Raise net.core.rmem_max, or add CPU or nodes.
          runbook_url: http://localhost:8080/runbook#a-node-is-overloaded

      - alert: PhialEventsLost
        expr: |
          increase(phial_events_dropped_total{job="phial"}[10m]) > 0
          or increase(phial_webhooks_events_missed_total{job="phial"}[10m]) > 0
        labels: {severity: critical}
        annotations:
          summary: Node {{ $labels.instance }} lost verdict events.
          description: You may have missed a death. List the DEAD clients, check the node's disk, and raise events.capacity.
          runbook_url: http://localhost:8080/runbook#messages-do-not-arrive

      - alert: PhialWebhooksFailing
        expr: increase(phial_webhooks_requests_failed_total{job="phial"}[3m]) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: Node {{ $labels.instance }} cannot deliver webhooks.
          description: The node keeps retrying. Check its log and your receiver.
          runbook_url: http://localhost:8080/runbook#messages-do-not-arrive

      # Only one node sends, and a failover moves that to another. It retries every 15 s.
      - alert: PhialReceiverFailing
        expr: |
          sum by (job, namespace) (
            increase(phial_alerts_requests_total{job="phial", result="failed"}[3m])
          ) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: Phial cannot deliver its alerts, or cannot call its watchdog.
          description: You may have missed an alert. Run `phial alerts` to see it, and `phial alerts test` to find the receiver.
          runbook_url: http://localhost:8080/runbook#messages-do-not-arrive

      - alert: PhialProblem
        expr: max by (job, namespace) (phial_alerts_open{job="phial", kind="PHIAL"}) > 0
        labels: {severity: warning}
        annotations:
          summary: Phial has a problem of its own, or had one until a moment ago.
          description: Run `phial alerts` to see it.
          runbook_url: http://localhost:8080/runbook

      # The factor and the margin keep chance from raising this alert.
      - alert: PhialFalseDeaths
        expr: |
          sum by (job, namespace) (
            increase(phial_mistakes_observed_total{job="phial", verdict="DEAD"}[1h])
            - 2 * increase(phial_mistakes_promised_total{job="phial", verdict="DEAD"}[1h])
          ) > 5
        labels: {severity: warning}
        annotations:
          summary: Clients return from DEAD more often than the phi threshold allows.
          description: Look for network outages and long pauses, or raise clients.grace-min.
          runbook_url: http://localhost:8080/runbook#clients-return-from-dead

      - alert: PhialClientsDied
        expr: |
          sum by (job, namespace) (
            increase(phial_client_verdicts_total{job="phial", to="DEAD"}[5m])
          ) > 0
        labels: {severity: info}
        annotations:
          summary: Clients died in the last five minutes.
          description: The timeline on the dashboard of any node names them and gives the reasons.
