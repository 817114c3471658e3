# Prometheus alert rules for Dela nodes. Validate them with
# `promtool check rules packaging/monitoring/alerts.yml`, and test them with
# `promtool test rules packaging/monitoring/alerts_test.yml`.
#
# A running node alerts only through its problems. Its advice, which `dela_health` also counts, needs
# nobody.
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
      - alert: DelaUrgentProblem
        # These kinds concern the node itself. A failing job or source can wait for office hours.
        expr: dela_problems{state="bad", kind=~"backup|council|health|key|restore|state"} > 0
        for: 10m
        labels:
          severity: page
        annotations:
          summary: "Urgent problems of the kind {{ $labels.kind }} on the Dela node {{ $labels.instance }}: {{ $value }}"
          description: "Run `dela doctor` on the node, or sign in to the web UI, to see each cause and remedy."
      - alert: DelaProblem
        # The rule above covers the rest.
        expr: dela_problems > 0 unless dela_problems{state="bad", kind=~"backup|council|health|key|restore|state"}
        for: 1h
        labels:
          severity: ticket
        annotations:
          summary: "Problems of the kind {{ $labels.kind }} on the Dela node {{ $labels.instance }}: {{ $value }}"
          description: "Run `dela doctor` on the node, or sign in to the web UI, to see each cause and remedy."
