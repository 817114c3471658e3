rule_files:
  - alerts.yml
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - series: 'up{job="dela", instance="node"}'
        values: "1x10 0x20"
    alert_rule_test:
      - eval_time: 12m
        alertname: DelaDown
        exp_alerts: []
      - eval_time: 18m
        alertname: DelaDown
        exp_alerts:
          - exp_labels: { severity: page, job: dela, instance: node }
            exp_annotations:
              summary: "The Dela node node is not responding"
              description: "See `systemctl status dela` and `journalctl -u dela`."
  # A node that has advice, but no problem
  - interval: 1m
    input_series:
      - series: 'up{job="dela", instance="node"}'
        values: "1x1500"
      - series: 'dela_health{instance="node", part="keys"}'
        values: "2x1500"
      - series: 'dela_files_below_target{instance="node", reason="no-room"}'
        values: "4x1500"
      - series: 'dela_replica_offers{instance="node"}'
        values: "5x1500"
      - series: 'dela_source_age_seconds{instance="node", source="weekly"}'
        values: "400000+60x1500"
      - series: 'dela_problems{instance="node", kind="health", state="bad"}'
        values: "0x1500"
    promql_expr_test:
      - expr: ALERTS
        eval_time: 25h
        exp_samples: []
  - interval: 1m
    input_series:
      - series: 'dela_problems{instance="node", kind="link", state="bad"}'
        values: "2x90"
      - series: 'dela_problems{instance="node", kind="source", state="warning"}'
        values: "1x20 0x69"
      - series: 'dela_problems{instance="node", kind="health", state="bad"}'
        values: "1x90"
      - series: 'dela_problems{instance="node", kind="health", state="warning"}'
        values: "1x90"
    alert_rule_test:
      - eval_time: 15m
        alertname: DelaUrgentProblem
        exp_alerts:
          - exp_labels: { severity: page, instance: node, kind: health, state: bad }
            exp_annotations:
              summary: "Urgent problems of the kind health on the Dela node node: 1"
              description: "Run `dela doctor` on the node, or sign in to the web UI, to see each cause and remedy."
      - eval_time: 15m
        alertname: DelaProblem
        exp_alerts: []
      - eval_time: 70m
        alertname: DelaProblem
        exp_alerts:
          - exp_labels: { severity: ticket, instance: node, kind: link, state: bad }
            exp_annotations:
              summary: "Problems of the kind link on the Dela node node: 2"
              description: "Run `dela doctor` on the node, or sign in to the web UI, to see each cause and remedy."
          - exp_labels: { severity: ticket, instance: node, kind: health, state: warning }
            exp_annotations:
              summary: "Problems of the kind health on the Dela node node: 1"
              description: "Run `dela doctor` on the node, or sign in to the web UI, to see each cause and remedy."
