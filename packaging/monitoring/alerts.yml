# Prometheus alert rules for Dela nodes. Validate them with
# `promtool check rules packaging/monitoring/alerts.yml`, and test them with
# `promtool test rules packaging/monitoring/alerts_test.yml`.
groups:
  - name: dela
    rules:
      - alert: DelaDown
        expr: up{job="dela"} == 0
        for: 5m
        labels:
          severity: page
        annotations:
          summary: "The Dela node {{ $labels.instance }} is not responding"
          description: "See `systemctl status dela` and `journalctl -u dela`."
      - alert: DelaHealthBad
        # A failing source can wait for office hours, and DelaProblem covers it.
        expr: dela_health{part!="sources"} == 3
        for: 10m
        labels:
          severity: page
        annotations:
          summary: "The {{ $labels.part }} check is failing on the Dela node {{ $labels.instance }}"
          description: "Run `dela doctor` on the node to see the cause and how to fix it."
      - alert: DelaHealthWarning
        expr: dela_health == 2
        for: 1d
        labels:
          severity: ticket
        annotations:
          summary: "The {{ $labels.part }} check has a warning on the Dela node {{ $labels.instance }}"
          description: "Run `dela doctor` on the node to see the cause and how to fix it."
      - alert: DelaProblem
        # The two rules above cover the kind "health".
        expr: dela_problems{kind!="health"} > 0
        for: 1h
        labels:
          severity: ticket
        annotations:
          summary: "Problems of the kind {{ $labels.kind }} on the Dela node {{ $labels.instance }}: {{ $value }}"
          description: "Run `dela doctor` on the node, or sign in to the web UI, to see each cause and remedy."
      - alert: DelaSourceStale
        expr: dela_source_age_seconds > 3 * 24 * 60 * 60
        labels:
          severity: ticket
        annotations:
          summary: "The source {{ $labels.source }} has not been harvested for three days"
          description: "Run `dela sources` on the node to see the cause."
      - alert: DelaFilesBelowTarget
        # Files that are being copied, and a target that too few offers put out of reach, need no
        # action.
        expr: >-
          dela_files_below_target{reason!~"in-progress|too-few-offers"} > 0
          and ignoring (reason) dela_replica_offers >= 3
        for: 1d
        labels:
          severity: ticket
        annotations:
          summary: "Files with too few replicas on the Dela node {{ $labels.instance }}: {{ $value }} ({{ $labels.reason }})"
          description: "Run `dela doctor` on the node to see the remedy, and `dela replicas shortfalls` to list the files."
