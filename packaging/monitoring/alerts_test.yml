rule_files:
  - alerts.yml
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - series: 'up{job="dela", instance="node"}'
        values: "1x10 0x20"
      - series: 'dela_health{instance="node", part="disk"}'
        values: "3x30"
      - series: 'dela_health{instance="node", part="clock"}'
        values: "0x30"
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
      - eval_time: 15m
        alertname: DelaHealthBad
        exp_alerts:
          - exp_labels: { severity: page, instance: node, part: disk }
            exp_annotations:
              summary: "The disk check is failing on the Dela node node"
              description: "Run `dela doctor` on the node to see the cause and how to fix it."
  - interval: 1m
    input_series:
      - series: 'dela_files_below_target{instance="short", reason="no-room"}'
        values: "4x1500"
      - series: 'dela_files_below_target{instance="short", reason="in-progress"}'
        values: "2x1500"
      - series: 'dela_files_below_target{instance="short", reason="declined"}'
        values: "0x1500"
      - series: 'dela_replica_offers{instance="short"}'
        values: "5x1500"
      - series: 'dela_files_below_target{instance="alone", reason="too-few-offers"}'
        values: "9x1500"
      - series: 'dela_replica_offers{instance="alone"}'
        values: "0x1500"
      - series: 'dela_files_below_target{instance="small", reason="unreachable"}'
        values: "9x1500"
      - series: 'dela_replica_offers{instance="small"}'
        values: "2x1500"
    alert_rule_test:
      - eval_time: 23h
        alertname: DelaFilesBelowTarget
        exp_alerts: []
      - eval_time: 24h30m
        alertname: DelaFilesBelowTarget
        exp_alerts:
          - exp_labels: { severity: ticket, instance: short, reason: no-room }
            exp_annotations:
              summary: "Files with too few replicas on the Dela node short: 4 (no-room)"
              description: "Run `dela doctor` on the node to see the remedy, and `dela replicas shortfalls` to list the files."
  - interval: 1m
    input_series:
      - series: 'dela_problems{instance="node", kind="link", state="bad"}'
        values: "2x90"
      - series: 'dela_problems{instance="node", kind="source", state="warning"}'
        values: "1x20 0x69"
      - series: 'dela_problems{instance="node", kind="health", state="bad"}'
        values: "1x90"
    alert_rule_test:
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
