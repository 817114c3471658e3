#!/usr/bin/env bash
# The last part of try-package: a region hosts its municipalities, from one file and one spreadsheet.
#
# The caller defines say, fail, on, in_network and expect, and has sourced package_hosting.sh. The
# default node is the federation's only seat and hub, and is not hosted.

region=data.region.example
proxy_address=203.0.113.1
ledger_iri=https://spec.example/ledger/1.0

# Prints the short name of a municipality by its number: provby-bc for 12.
municipality() { printf 'provby-%02d\n' "$1" | tr 0-9 a-j; }

# region_files FOLDER COUNT: writes the spreadsheet, a specification, and each municipality's ledger.
# The amounts in ledger N add up to 1000 N + 5.
region_files() {
  local number name
  echo '{"fields": [{"name": "datum", "type": "date"}, {"name": "leverantor", "type": "string"},
    {"name": "konto", "type": "string"}, {"name": "belopp", "type": "number"}]}' >"$1/ledger.json"
  printf '\xef\xbb\xbfNamn;E-post\r\n' >"$1/municipalities.csv"
  for number in $(seq "$2"); do
    name=$(municipality "$number")
    printf '%s kommun;data@%s.example\r\n' "${name^}" "$name" >>"$1/municipalities.csv"
    printf 'Datum;Leverantör;Konto;Belopp\n2026-01-12;Skolmat AB;Mat;%s,50\n2026-01-20;Taxi AB;Resor;4,50\n' \
      "${number}000" >"$1/$name.csv"
  done
}

# set_up_host COUNT
set_up_host() {
  say "one file sets up the host"
  local number invitation
  on ip address replace "$proxy_address/32" dev lo
  on openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=region \
    -addext "subjectAltName=DNS:*.$region,DNS:data.moved.example" \
    -addext basicConstraints=critical,CA:FALSE \
    -keyout /etc/ssl/private/region.key -out /etc/ssl/region.pem 2>/dev/null
  on sh -c 'cat /etc/ssl/region.pem >>/etc/ssl/certs/ca-certificates.crt'
  # This stands in for the wildcard in DNS.
  for number in $(seq "$1"); do echo "$proxy_address $(municipality "$number").$region"; done |
    on sh -c "cat >>/etc/hosts; echo $proxy_address data.moved.example >>/etc/hosts"

  on systemctl start dela
  on dela spec add /try/ledger.json --title Reskontra --iri "$ledger_iri" >/dev/null
  invitation=$(on dela federation invite --quiet)
  on sh -c 'umask 077; openssl rand -base64 32 >/etc/dela/backup-secret; install -d -m 1777 /srv/restic'
  on sed -e "s|^#invitation.*|invitation = \"${invitation//&/\\&}\"|" \
    -e 's|^#\[backups\]|[backups]|; s|^#password_file|password_file|' \
    -e 's|^#repository.*|repository = "/srv/restic/{name}"|' \
    -e "s|^#staff_networks.*|staff_networks = [\"$proxy_address\", \"127.0.0.1\"]|" \
    -e 'w /etc/dela/host.toml' /usr/share/dela/host.toml >/dev/null
  on dela-agency --apply
}

# has_applicants COUNT
has_applicants() { [ "$(on dela federation | grep -c Provby-)" = "$1" ]; }

# add_municipalities FOLDER COUNT
add_municipalities() {
  say "one command adds $2 municipalities, and the council admits them at once"
  local started=$SECONDS
  on dela-add-agency --from /try/municipalities.csv >"$1/links.csv" 2>"$1/added" ||
    fail "$(cat "$1/added")"
  say "adding took $((SECONDS - started)) s"
  [ "$(on dela-add-agency --from /try/municipalities.csv 2>&1 | grep -c 'already here')" = "$2" ] ||
    fail "a second run does not skip the agencies"
  on sh -c "sed 's/;data@/;kansli@/' /try/municipalities.csv | head -n 2 >/tmp/corrected.csv"
  expect "dela agency --email 'kansli@" dela-add-agency --from /tmp/corrected.csv
  eventually has_applicants "$2"
  on dela federation admit --all --yes >/dev/null
  eventually prints "data@$(municipality "$2").example" on dela agencies --contacts
}

# publish_ledgers FOLDER COUNT
publish_ledgers() {
  say "each clerk publishes a ledger through nginx, and cannot sign in at a neighbour's site"
  local number name link
  on cat /etc/ssl/region.pem >"$1/region.pem"
  for number in $(seq "$2"); do
    name=$(municipality "$number")
    link=$(grep -o "https://$name\\.$region/share/[^,]*" "$1/links.csv")
    eventually prints Reskontra on dela-agency "$name" dela spec list
    in_network python3 testnet/interop/clerk.py "$1/region.pem" "$proxy_address" "$link" \
      "$1/$name.csv" "https://$(municipality $((number % $2 + 1))).$region" || fail "the clerk of $name"
  done
}

# has_sum COUNT
has_sum() {
  local expected=$((1000 * $1 * ($1 + 1) / 2 + 5 * $1)) sum
  sum=$(on dela rows "$ledger_iri" --sum belopp --complete --csv | tail -n 1 | tr -d '\r')
  echo "the sum is $sum, and should be $expected"
  [ "${sum%.*}" = "$expected" ]
}

try_running_as_one() {
  say "one table, metrics, backups and staff networks"
  local name=$1 site=https://$1.$region table
  on systemctl start "dela-backup@$name" || fail "$(on journalctl --unit="dela-backup@$name")"
  # The command exits with 1, because earlier steps have left two other agencies stopped.
  table=$(on dela-agency --status) || true
  grep -E "^$name +good +[0-9.]+[^ ]* +20[0-9-]+ " <<<"$table" || fail "$table"
  on chmod 0 "/srv/restic/$name"
  if on systemctl start "dela-backup@$name" 2>/dev/null; then fail "the backup did not fail"; fi
  expect FAULTY dela-agency --status
  on chmod 700 "/srv/restic/$name"
  expect dela_datasets curl --silent "http://127.0.0.1:480/$name/metrics"
  [ "$(status_of "$site/metrics")" = 404 ] || fail "$site/metrics is public"

  on ip address replace 198.51.100.1/32 dev lo
  [ "$(status_of --interface 198.51.100.1 "$site/share")" = 403 ] || fail "staff pages are open to all"
  [ "$(status_of --interface 198.51.100.1 "$site/")" = 200 ] || fail "the site is not public"
  if on runuser -u "dela-$2" -- test -x "/var/lib/dela-sockets/$name"; then
    fail "a neighbour can reach the socket"
  fi
}

identity_of() { on dela-agency "$1" delad keys | sed -n 1p; }

# try_moving_out NAME COUNT: the agency's own server is an agency with its own ports.
try_moving_out() {
  say "an agency moves out, with its identity and its links"
  local name=$1 identity dataset file
  identity=$(identity_of "$name")
  dataset=$(first_id on dela-agency "$name" dela --json search --agency "${name^} kommun")
  on dela-agency --move-out "$name" https://data.moved.example >/dev/null
  if on systemctl start "dela@$name" && on systemctl --quiet is-active "dela@$name"; then
    fail "$name can run in two places"
  fi

  on dela-add-agency moved --host data.moved.example \
    --restore "/var/backups/dela-$name/moved-out.tar" --resume >/dev/null
  on sh -c 'cp /etc/ssl/region.pem /etc/ssl/data.moved.example.pem
    cp /etc/ssl/private/region.key /etc/ssl/private/data.moved.example.key
    cp /etc/dela/agencies/moved/nginx.conf /etc/nginx/conf.d/dela-moved.conf
    systemctl restart nginx'
  [ "$(identity_of moved)" = "$identity" ] || fail "it has another identity"
  file=https://$name.$region/dataset/$dataset/file/$name.csv
  eventually prints Skolmat on curl --silent --fail --location "$file"
  eventually prints "${name^} kommun at" on dela-agency moved dela status
  eventually on dela-agency moved dela resume --accept-loss
  eventually on dela-agency moved dela edit "$dataset" --title 'Flyttad reskontra@sv'
  eventually prints 'Flyttad reskontra' on dela search flyttad
  eventually has_sum "$2"
  if prints 'gone back' on dela-agency moved dela doctor 2>/dev/null; then fail "it is paused"; fi
}

# try_lost_host LISTED UNLISTED: two agencies and the proxy file are lost, but /etc/dela is not.
try_lost_host() {
  say "agencies that are lost return from restic, even one that is not in the list"
  local name identities
  on systemctl start "dela-backup@$2"
  identities=$(identity_of "$1" && identity_of "$2")
  for name; do
    on systemctl --quiet disable --now "dela@$name" "dela-backup@$name.timer"
    on rm -r {/var/lib/dela-agencies/,/var/lib/dela-sockets/,/var/backups/dela-}"$name"
    on userdel "dela-$name"
  done
  on rm /etc/nginx/conf.d/dela-host.conf
  on sh -c "echo 'disk_budget = \"3 GB\"' >>/etc/dela/agencies/$1/agency.toml
    grep -v $2 /try/municipalities.csv >/tmp/shorter.csv"

  on dela-add-agency --restore latest --from /tmp/shorter.csv >/dev/null
  [ "$(identity_of "$1" && identity_of "$2")" = "$identities" ] || fail "an identity has changed"
  expect 'disk_budget = "3 GB"' cat "/etc/dela/agencies/$1/delad.toml"
  for name; do eventually prints Reskontra on dela-agency "$name" dela spec list; done
}

# status_field FIELD COMMAND...: prints one field of a node's status.
status_field() { "${@:2}" --json status | grep -o "\"$1\":[^,]*" | cut -d : -f 2; }

# has_caught_up NAME: a hosted node has the records of the node that is not hosted, and can search them.
has_caught_up() {
  [ "$(status_field root on dela-agency "$1" dela)" = "$(status_field root on dela)" ] &&
    [ "$(status_field search_behind on dela-agency "$1" dela)" = 0 ]
}

# Prints a hosted node's private memory and the size of its data folder.
print_usage() {
  local memory disk
  memory=$(on cat "/proc/$(process_of "$1")/smaps_rollup" |
    awk '/^Private_/ { kilobytes += $2 } END { printf "%d", kilobytes * 1024 / 1e6 }')
  disk=$(on du --summarize --block-size=MB "/var/lib/dela-agencies/$1" | cut -f 1)
  say "$1: $memory MB of private memory, ${disk%MB} MB on disk"
}

# measure_agencies FOLDER COUNT: the node that is not hosted imports the catalogues in FOLDER, if any.
measure_agencies() {
  local file number
  for file in "$1"/catalogues/*; do
    if [ -e "$file" ]; then on dela import --quiet --add-only "/try/catalogues/${file##*/}" >/dev/null; fi
  done

  for number in $(seq "$2"); do eventually has_caught_up "$(municipality "$number")"; done
  say "each hosted node has $(status_field datasets on dela-agency "$(municipality 1)" dela) datasets"
  for number in $(seq "$2"); do print_usage "$(municipality "$number")"; done

  say "after a restart"
  on systemctl restart "dela@$(municipality 1)"
  eventually has_caught_up "$(municipality 1)"
  print_usage "$(municipality 1)"
}

# try_region FOLDER COUNT: the machine has FOLDER as /try. COUNT is at least 3.
try_region() {
  region_files "$1" "$2"
  set_up_host "$2"
  add_municipalities "$1" "$2"
  publish_ledgers "$1" "$2"
  eventually has_sum "$2"
  say "the node that is not hosted sums all $2 ledgers"
  measure_agencies "$1" "$2"

  try_running_as_one "$(municipality 1)" "$(municipality 2)"
  try_moving_out "$(municipality 2)" "$2"
  try_lost_host "$(municipality 1)" "$(municipality 3)"
}
