# Unit tests for promtool, run by MonitoringFilesTest.
rule_files: [../../../../../helm/phial/monitoring/alerts.yaml]
tests:
  - name: a healthy node raises no alert, and each lasting fault raises its own
    interval: 1m
    input_series:
      - series: up{job="phial"}
        values: 1 1 0x30
      - series: phial_gossip_members{job="phial", state="unreachable"}
        values: 0 0 2x30
      - series: phial_gossip_impaired{job="phial"}
        values: 0 0 1x30
      - series: phial_cluster_problems_active{job="phial"}
        values: 0 0 1x30
      - series: phial_load_steps{job="phial"}
        values: 0 0 1x30
      - series: phial_cluster_usable{job="phial"}
        values: 1 1 0x30
      - series: phial_cluster_members{job="phial"}
        values: 3 3 2x30
      - series: phial_gossip_members{job="phial", state="alive"}
        values: 3x32
      - series: phial_shard_inbox_overflow_total{job="phial"}
        values: 0 0 1+1x30
      - series: phial_webhooks_events_missed_total{job="phial"}
        values: 0 0 1+1x30
      - series: phial_webhooks_requests_failed_total{job="phial"}
        values: 0 0 1+1x30
      - series: phial_mistakes_observed_total{job="phial", verdict="DEAD"}
        values: 0 0 1+1x30
      - series: phial_mistakes_promised_total{job="phial", verdict="DEAD"}
        values: 0+0.01x32
      - series: phial_alerts_open{job="phial", kind="BLIND"}
        values: 0 0 1x30
      - series: phial_alerts_open{job="phial", kind="PHIAL"}
        values: 0 0 1x30
      - series: phial_group_spare_members{job="phial", group="shop/web"}
        values: 0 0 -1x30
      - series: phial_client_verdicts_total{job="phial", to="DEAD"}
        values: 0 0 1+1x30
    promql_expr_test:
      - expr: count by (alertname) (ALERTS)
        eval_time: 1m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="PhialDown"}', value: 1}
          - {labels: '{alertname="PhialNodeDown"}', value: 1}
          - {labels: '{alertname="PhialNodeUnreachable"}', value: 1}
          - {labels: '{alertname="PhialNodeImpaired"}', value: 1}
          - {labels: '{alertname="PhialCannotTell"}', value: 1}
          - {labels: '{alertname="PhialGroupBelowMinimum"}', value: 1}
          - {labels: '{alertname="PhialNodeMisconfigured"}', value: 1}
          - {labels: '{alertname="PhialNodeOverloaded"}', value: 1}
          - {labels: '{alertname="PhialStoreUnavailable"}', value: 1}
          - {labels: '{alertname="PhialStoreSplit"}', value: 1}
          - {labels: '{alertname="PhialBeatsDropped"}', value: 1}
          - {labels: '{alertname="PhialEventsLost"}', value: 1}
          - {labels: '{alertname="PhialWebhooksFailing"}', value: 1}
          - {labels: '{alertname="PhialProblem"}', value: 1}
          - {labels: '{alertname="PhialFalseDeaths"}', value: 1}
          - {labels: '{alertname="PhialClientsDied"}', value: 1}

  - name: a restart, one failed request and promised mistakes raise no alert
    interval: 1m
    input_series:
      - series: up{job="phial", instance="a"}
        values: 1x20
      - series: up{job="phial", instance="b"}
        values: 1 0 0 1x17
      - series: phial_cluster_usable{job="phial"}
        values: 1 0 0 1x17
      - series: phial_gossip_impaired{job="phial"}
        values: 0 1 1 0x17
      - series: phial_client_verdicts_total{job="phial", to="DEAD"}
        values: 7 7 0x18
      - series: phial_webhooks_requests_failed_total{job="phial"}
        values: 0 1x19
      - series: phial_alerts_requests_total{job="phial", result="failed"}
        values: 0 1x19
      - series: phial_ingress_unread_total{job="phial"}
        values: 0 500x19
      - series: phial_mistakes_observed_total{job="phial", verdict="DEAD"}
        values: 0+1x20
      - series: phial_mistakes_promised_total{job="phial", verdict="DEAD"}
        values: 0+1x20
    promql_expr_test:
      - expr: count by (alertname) (count_over_time(ALERTS{alertstate="firing"}[20m]))
        eval_time: 20m
        exp_samples: []

  - name: one receiver fails for good while another works, and the sending node changes
    interval: 1m
    input_series:
      - series: up{job="phial"}
        values: 1x60
      - series: phial_alerts_requests_total{job="phial", instance="a", result="failed"}
        values: 0 4 8 8x57
      - series: phial_alerts_requests_total{job="phial", instance="b", result="failed"}
        values: 0 0 0+4x58
      - series: phial_alerts_requests_total{job="phial", instance="b", result="accepted"}
        values: 0+1x60
      - series: phial_alerts_requests_total{job="phial", instance="c", result="failed"}
        values: 0x60
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples: &receiver
          - {labels: '{alertname="PhialReceiverFailing"}', value: 1}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 60m
        exp_samples: *receiver

  - name: one node is not the whole cluster
    interval: 1m
    input_series:
      - series: up{job="phial", instance="a"}
        values: 1x5
      - series: up{job="phial", instance="b"}
        values: 0x5
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="PhialNodeDown"}', value: 1}

  - name: another job does not hide that all targets are gone
    interval: 1m
    input_series:
      - series: up{job="other"}
        values: 1x5
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="PhialDown"}', value: 1}
