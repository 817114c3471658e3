#!/usr/bin/env bash
# The check that try-install and try-package share: two running nodes federate, and then publish,
# replicate and query a file and a series of files.
#
# The caller defines say, fail and these functions:
#   publisher ARGUMENTS...   runs dela for the first node, whose agency invites the other
#   holder ARGUMENTS...      runs dela for the second node, whose agency is Tallmarks kommun
#   fetch_from_holder PATH   prints the second node's response to a GET request
#   stop_publisher           stops the first node

# eventually COMMAND...: polls for at most two minutes.
eventually() {
  local deadline=$((SECONDS + 120)) output
  until output=$("$@" 2>&1); do
    [ "$SECONDS" -lt "$deadline" ] || fail "timed out: $*"$'\n'"$output"
    sleep 0.5
  done
}

# prints TEXT COMMAND...: the command succeeds, and its output contains the text.
prints() {
  local output status=0
  output=$("${@:2}" 2>&1) || status=$?
  if [ "$status" = 0 ] && grep -qF -- "$1" <<<"$output"; then return; fi
  printf '%s\n' "$output" >&2
  return 1
}

# first_id COMMAND...: prints the id of the first dataset in the command's JSON output.
first_id() {
  "$@" | grep -o '"id":"[0-9a-f]\{32\}"' | sed -n '1s/.*:"\(.*\)"/\1/p'
}

federate() {
  holder federation join --quiet --yes "$(publisher federation invite --quiet)" >/dev/null
  eventually prints 'Tallmarks kommun' publisher federation
  publisher federation admit 'Tallmarks kommun' --yes >/dev/null
  eventually prints 'is a member' holder federation
  eventually holder status --check
}

# copy_series FOLDER TARGET: copies the CSV files in FOLDER, or the manual's invoices if it is empty.
copy_series() {
  if [ -n "$1" ]; then
    install -m 644 -D -t "$2" "$1"/*.csv
  else
    install -m 644 -D -t "$2" "$(dirname "${BASH_SOURCE[0]}")"/../../docs/examples/invoices-*.csv
  fi
}

# share_series FOLDER PUBLISHERS_PATH COLUMN: shares the files in FOLDER as one table, and waits until
# the holder has them. The publisher reads the same folder under the second path. Before the last
# file, it sets `citation` to the path and query that cite the column's sum.
share_series() {
  local files=("$1"/*.csv) file
  local target=(--new --title 'Monthly series@en' --description 'One file a month.@en')
  [ ${#files[@]} -ge 3 ] || fail "a series needs at least three CSV files"
  for file in "${files[@]::${#files[@]}-1}"; do
    publisher put --quiet "$2/${file##*/}" "${target[@]}" >/dev/null
    target=(--dataset 'Monthly series')
  done
  publisher table 'Monthly series' --add '*.csv' >/dev/null

  citation=$(publisher --json rows 'Monthly series' --sum "$3" | grep -o '"citation_url":"[^"]*' |
    grep -o '/api/v1/.*') || fail "the publisher's sum has no citation"

  publisher put --quiet "$2/${files[-1]##*/}" "${target[@]}" >/dev/null
  for file in "${files[@]}"; do eventually prints "${file##*/}" holder replicas copies; done
  eventually prints '*.csv' holder table 'Monthly series'
}

# last_line: prints the last line of CSV.
last_line() { tail -n 1 | tr -d '\r'; }

# is_sum_of SUM COLUMN FILES...: the column adds up to SUM in these files.
is_sum_of() {
  python3 - "$@" <<'PYTHON'
import csv, sys
from decimal import Decimal
rows = (row for path in sys.argv[3:] for row in csv.DictReader(open(path, encoding="utf-8-sig", errors="replace")))
expected = sum(Decimal(row[sys.argv[2]] or 0) for row in rows)
sys.exit(None if Decimal(sys.argv[1]) == expected else f"the files add up to {expected}")
PYTHON
}

# sum_series FOLDER COLUMN: the holder's sum of the column is that of the files in FOLDER, and the
# citation gives the sum without the last file.
sum_series() {
  local files=("$1"/*.csv) sum
  # A busy node first answers with the files that it has read so far, and a warning.
  eventually holder rows 'Monthly series' --sum "$2" --complete
  sum=$(holder rows 'Monthly series' --sum "$2" --csv | last_line)
  is_sum_of "$sum" "$2" "${files[@]}" || fail "the holder's sum of the series is $sum"
  say "with the publisher stopped, the holder sums ${#files[@]} files to $sum"

  unset 'files[-1]'
  sum=$(fetch_from_holder "$citation&_format=csv" | last_line)
  is_sum_of "$sum" "$2" "${files[@]}" || fail "the citation $citation gives $sum"
  say "a citation from before the last file gives $sum there"
}

# share_and_query FILE SHA256: the publisher must be able to read FILE.
share_and_query() {
  local dataset rows count
  publisher put --quiet "$1" --new --title 'Replication trial@en' --description 'A file to replicate.@en' \
    >/dev/null
  eventually holder search --match-all replication trial
  dataset=$(first_id holder --json search --match-all replication trial)
  rows=$(publisher rows "$dataset" --jsonl --limit 100000)
  [ -n "$rows" ] || fail "the publisher finds no rows in $1"

  # The holder gets its copy without a request, so it can answer while the publisher is down.
  eventually prints "$(basename "$1")" holder replicas copies
  stop_publisher
  [ "$(holder get "$dataset" --output - | sha256sum)" = "$2  -" ] ||
    fail "the holder returns other bytes than were shared"
  [ "$(holder rows "$dataset" --jsonl --limit 100000)" = "$rows" ] ||
    fail "the two nodes return different rows"
  count=$(holder rows "$dataset" --count --csv | last_line)
  [ "$((count < 100000 ? count : 100000))" = "$(wc -l <<<"$rows")" ] ||
    fail "the holder counts $count rows, but lists $(wc -l <<<"$rows")"
  say "with the publisher stopped, the holder serves $(basename "$1") and its $count rows"
}
