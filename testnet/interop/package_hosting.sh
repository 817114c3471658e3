#!/usr/bin/env bash
# The second half of try-package: a first installation, and three agencies on one host behind nginx.
#
# The caller defines say, fail, on and expect, and has sourced two_nodes.sh. Every command runs
# in the trial's own machine, which has no network but its loopback.

agencies=(havsvik tallmark is-och-farled)

publisher() {
  on env DELA_DATA=/var/lib/dela-agencies/havsvik dela --node https://data.havsvik.example "$@"
}
holder() { on dela-agency tallmark dela "$@"; }
fetch_from_holder() { on curl --silent --show-error --fail-with-body "https://data.tallmark.example$1"; }
stop_publisher() { on systemctl stop dela@havsvik; }

# status_of CURL-ARGUMENTS...
status_of() { on curl --silent --output /dev/null --write-out '%{http_code}' "$@"; }

# sign_in OUTPUT: presses the button behind the link in OUTPUT, as a browser would, and then again.
sign_in() {
  local link origin attempt page
  link=$(grep -oE 'https?://[^ ]*/share/sign-in/link\?code=[^ ]*' <<<"$1") || fail "no link in: $1"
  origin=${link%%/share/*}
  [ "$(status_of "$link")" = 200 ] || fail "the sign-in link does not open"
  for attempt in first second; do
    on rm -f /tmp/cookies
    status_of --cookie-jar /tmp/cookies --header "Origin: $origin" --data "${link#*\?}" \
      "${link%%\?*}" >/dev/null
    page=$(on curl --silent --location --cookie /tmp/cookies "$origin/share")
    case $attempt:$page in
    first:*/share/sign-out*) ;;
    first:*) fail "the link does not sign in at $origin" ;;
    second:*/share/sign-out*) fail "the link works twice at $origin" ;;
    esac
  done
}

try_first_installation() {
  say "a first installation prints a sign-in link"
  local said
  said=$(on env DEBIAN_FRONTEND=noninteractive dpkg --install /try/new.deb 2>&1) || fail "$said"
  [[ $said == *"-L 4800:127.0.0.1:4800"* && $said != *"dela import"* ]] || fail "it prints: $said"
  sign_in "$said"
  if on journalctl --unit=dela | grep 'link?code='; then fail "the log contains a sign-in link"; fi
}

try_daily_backup() {
  say "a first installation has private, dated backups"
  on systemctl --quiet is-active dela-backup.timer || fail "the timer is not running"
  for _ in 1 2; do
    on systemctl start dela-backup.service || fail "$(on journalctl --unit=dela-backup)"
  done
  expect -000002- ls /var/backups/dela
  expect '700 dela' stat -c '%a %U' /var/backups/dela
  expect 'backed up' dela status
}

try_manual() {
  say "the manual's links lead to installed files"
  local page link count=0
  on test -s /usr/share/dela/monitoring/alerts.yml || fail "the alert rules are missing"
  while IFS=: read -r page link; do
    on test -e "${page%/*}/$link" </dev/null || fail "$page links to $link"
    count=$((count + 1))
  done < <(on grep -roP --include='*.md' '\]\(\K[^):#]+(?=[)#])' /usr/share/doc/dela | sort -u)
  [ "$count" -gt 100 ] || fail "only $count links were found"
}

try_move() {
  say "an installation takes over the folders from a server with other user numbers"
  local token
  token=$(on dela token add nightly --role publish 2>/dev/null)
  on dpkg --purge dela >/dev/null
  on chown -R 4242:4242 /var/lib/dela /var/backups/dela
  expect "Dela is running" env DEBIAN_FRONTEND=noninteractive dpkg --install /try/new.deb
  on env DELA_TOKEN="$token" dela doctor >/dev/null || fail "$(on dela doctor)"
  on systemctl start dela-backup.service || fail "$(on journalctl --unit=dela-backup)"
}

# Prints everything that dela-add-agency can change.
host_state() {
  on sh -c 'cat /etc/passwd /etc/group /etc/dela/agencies/*/*
    ls /etc/dela /etc/dela/agencies /var/lib/dela-agencies /etc/systemd/system/multi-user.target.wants
    systemctl list-units --plain --no-legend "dela@*"' 2>&1
}

# refused CODE TEXT ARGUMENTS...: dela-add-agency fails in this way, and changes nothing.
refused() {
  local before said status=0
  before=$(host_state)
  said=$(on dela-add-agency "${@:3}" 2>&1) || status=$?
  [[ $status == "$1" && $said == *"$2"* && $said == *hint:* ]] ||
    fail "dela-add-agency ${*:3} exits with $status: $said"
  diff <(echo "$before") <(host_state) || fail "dela-add-agency ${*:3} leaves changes"
}

# shellcheck disable=SC2016 # The name must reach the node as it is written here.
odd_name='Is- & "farleds"verket \n $(id) `id` %i Åland'

add_agencies() {
  say "add three agencies"
  on ip address add 203.0.113.1/32 dev lo
  on openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=trial \
    -addext "subjectAltName=$(printf 'DNS:data.%s.example,' "${agencies[@]}")DNS:trial.example" \
    -addext basicConstraints=critical,CA:FALSE -keyout /tmp/key -out /tmp/certificate 2>/dev/null
  on sh -c 'cat /tmp/certificate >>/etc/ssl/certs/ca-certificates.crt'
  # Another program has the first port, and a stopped node the next pair.
  on sh -c 'echo "server { listen 127.0.0.1:4810; }" >/etc/nginx/conf.d/other.conf
    systemctl restart nginx'

  local name title port=4812
  declare -gA greetings=()
  for name in "${agencies[@]}"; do
    title="${name^}s kommun"
    [ "$name" != is-och-farled ] || title=$odd_name
    on sh -c "echo '203.0.113.1 data.$name.example' >>/etc/hosts"
    greetings[$name]=$(on dela-add-agency "$name" --agency "$title" --host "data.$name.example")
    [[ ${greetings[$name]} == *"running at http://127.0.0.1:$port"* &&
      ${greetings[$name]} == *"proxy_pass http://127.0.0.1:$port;"* ]] ||
      fail "it prints: ${greetings[$name]}"
    eventually prints "$title at" on dela-agency "$name" dela status
    on systemctl stop "dela@$name"
    on cp /tmp/certificate "/etc/ssl/data.$name.example.pem"
    on cp /tmp/key "/etc/ssl/private/data.$name.example.key"
    on cp "/etc/dela/agencies/$name/nginx.conf" "/etc/nginx/conf.d/dela-$name.conf"
    port=$((port + 2))
  done
  on systemctl start "${agencies[@]/#/dela@}"
  on systemctl restart nginx
  [ "$(on dela-agency --list | xargs)" = "havsvik is-och-farled tallmark" ] || fail "--list is wrong"
  [ -z "$(on systemd-analyze --man=no verify dela@havsvik.service 2>&1)" ] || fail "the unit has faults"
  on systemd-analyze --threshold=20 security dela@havsvik >/dev/null || fail "the unit may do too much"
}

try_refusals() {
  say "a refused or failed addition changes nothing"
  local name
  refused 1 "already exists" havsvik
  refused 1 "already uses" ekby --host HTTPS://Data.Havsvik.example/
  refused 1 "in use or reserved" ekby --port 4811
  for name in Ekby ek_by ../ekby ekby- malmö 'ek by' abcdefghijklmnopqrstuvwxyza; do
    refused 2 "not a valid short name" "$name"
  done
  refused 2 "in quotes" ekby --agency Ekby kommun
  refused 2 "needs a value" ekby --agency --host data.ekby.example
  refused 2 "control character" ekby --agency $'Ekby\ndata = "/tmp"'
  refused 2 "longer than 200" ekby --agency "$(printf 'ö%.0s' {1..201})"
  refused 2 "not a valid host name" ekby --host 'data.ekby.example; root /'
  refused 2 "not a valid port" ekby --port 80
  on sh -c 'mkdir /run/systemd/system/dela@ekby.service.d
    printf "[Service]\nExecStartPre=/bin/false\n" >/run/systemd/system/dela@ekby.service.d/fail.conf'
  refused 1 "did not start" ekby
  on rm -r /run/systemd/system/dela@ekby.service.d
}

process_of() { on systemctl show --value --property=MainPID "dela@$1"; }

# in_service NAME COMMAND...: runs a command as an agency's user, with its service's file system.
in_service() {
  on nsenter --mount --target "$(process_of "$1")" \
    setpriv --reuid "dela-$1" --regid "dela-$1" --clear-groups "${@:2}"
}

try_isolation() {
  say "no agency can read another's keys"
  local data=/var/lib/dela-agencies path
  in_service havsvik test -r "$data/havsvik/agency.key" || fail "an agency cannot read its own key"
  for path in "$data"/tallmark/{agency.key,token} /etc/dela/agencies/tallmark/delad.toml \
    /var/lib/dela/agency.key; do
    on test -s "$path" || fail "$path is missing"
    if on runuser -u dela-havsvik -- test -r "$path"; then fail "dela-havsvik can read $path"; fi
  done
  if on runuser -u dela -- test -r "$data/havsvik/agency.key"; then fail "dela can read a key"; fi
  on chmod 755 "$data/tallmark" /var/lib/dela
  for path in "$data/tallmark/agency.key" /var/lib/dela/agency.key /etc/dela/agencies/tallmark; do
    if in_service havsvik test -e "$path"; then fail "the service of havsvik can see $path"; fi
  done
  on chmod 700 "$data/tallmark"
  on chmod 750 /var/lib/dela
  expect "the token is unknown" \
    dela --node https://data.tallmark.example token list --data "$data/havsvik"
}

try_proxy() {
  say "nginx serves each agency under its host name"
  local name url events reader
  for name in "${agencies[@]}"; do
    url=https://data.$name.example
    expect "$(on dela-agency "$name" dela --json status | grep -o '"agency":"[0-9a-f]*"')" \
      curl --silent "$url/api/v1/status"
    [ "$(status_of "$url/metrics")" = 404 ] || fail "$url/metrics is public"
    [ "$(status_of --request POST "$url/api/v1/imports")" = 401 ] || fail "$url needs no token"
    sign_in "${greetings[$name]}"
  done

  say "a large upload and its event pass nginx"
  events=$(mktemp)
  on curl --silent --no-buffer --include --max-time 120 "$url/api/v1/events" >"$events" &
  reader=$!
  eventually grep -qi event-stream "$events"
  on sh -c '{ echo Plats,Djup; seq -f "Farled %.0f,7" 200000; } >/tmp/djup.csv'
  # A catalogue is sent in one request, which nginx limits to 1 MB by default.
  on sh -c '{ cat /try/havsviks-kommun.ttl; seq -f "# Comment %.0f" 200000; } >/tmp/large.ttl'
  on dela --node "$url" import --quiet --dry-run /tmp/large.ttl \
    --data "/var/lib/dela-agencies/$name" >/dev/null
  on dela --node "$url" put --quiet /tmp/djup.csv --new --description Djup.@sv \
    --data "/var/lib/dela-agencies/$name" >/dev/null
  eventually grep -q published "$events"
  kill -0 "$reader" || fail "the event arrived only when the stream ended"
  rm "$events"
}

# agency_ids: prints the id of each agency.
agency_ids() {
  local name
  for name in "${agencies[@]}"; do on dela-agency "$name" delad keys | sed -n 1p; done
}

try_backup() {
  say "back up and restore one agency, as several-agencies.md describes"
  local name=is-och-farled data=/var/lib/dela-agencies/is-och-farled
  on sh -ec "systemctl is-active dela-backup@$name.timer
    systemctl start dela-backup@$name.service
    systemctl stop dela@$name
    cat /var/backups/dela-$name/*.tar | dela-agency $name delad restore --replace -
    rm -r $data/before-restore-*
    systemctl start dela@$name" >/dev/null
  eventually on dela-agency "$name" dela search djup
  eventually prints 200000 on dela-agency "$name" dela rows --count --csv \
    "$(first_id on dela-agency "$name" dela --json search djup)"
}

try_upgrade_and_removal() {
  say "an upgrade restarts the agencies, but not a disabled one"
  local before said name
  on systemctl --quiet disable --now dela dela@is-och-farled
  before=" $(process_of havsvik) $(process_of tallmark) 0 "
  said=$(on dpkg --install /try/new.deb 2>&1) || fail "$said"
  [[ $said != *sign-in* && $said != *"is not running"* ]] || fail "the upgrade prints: $said"
  for name in havsvik tallmark; do
    [[ $before != *" $(process_of "$name") "* ]] || fail "the upgrade did not restart $name"
  done
  [ "$(process_of is-och-farled)" = 0 ] || fail "the upgrade started a disabled agency"

  say "removing and purging the package keeps every agency"
  expect "stay in /var/lib/dela-agencies/tallmark" dpkg --remove dela
  [ "$(process_of havsvik)$(process_of tallmark)" = 00 ] || fail "agencies run without the package"
  on dpkg --install /try/new.deb >/dev/null
  eventually holder search replication
  expect "stay in /var/lib/dela-agencies/havsvik" dpkg --purge dela
  on env DEBIAN_FRONTEND=noninteractive dpkg --install /try/new.deb >/dev/null 2>&1
  on systemctl --quiet enable --now dela@tallmark
  eventually holder search replication
}

# try_several_agencies FILE SHA256 SERIES COLUMN: the machine has the folder SERIES as /try/series.
try_several_agencies() {
  local ids
  add_agencies
  ids=$(agency_ids)
  [ "$(sort -u <<<"$ids" | wc -l)" = 3 ] || fail "the agencies share keys: $ids"
  try_refusals
  try_isolation
  try_proxy

  say "two agencies federate over WebSocket, and publish, replicate and query a file"
  federate
  prints /ws on dela-agency havsvik dela --json peers || fail "no peer came through nginx"
  share_series "$3" /try/series "$4"
  share_and_query "$1" "$2"
  sum_series "$3" "$4"
  [ "$(status_of 'https://data.havsvik.example/share/sign-in/link?code=unused')" = 502 ] ||
    fail "nginx does not report the stopped node"
  if on grep -r code= /var/log/nginx; then fail "nginx logs sign-in links"; fi
  on systemctl start dela@havsvik

  try_backup
  try_upgrade_and_removal
  [ "$(agency_ids)" = "$ids" ] || fail "an agency has changed its identity"
}
