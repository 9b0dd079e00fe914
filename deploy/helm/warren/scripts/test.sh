# Checks that $NODES are one cluster without alarms. With $ADDRESS, it also sends messages through that Service.
set -eu
set -- $NODES
if ctl -n "$1" standby_status --formatter json | grep -q '"is_standby":true'; then
  for node; do ctl -n "$node" check_standby_lag; done
  echo 'No messages were sent, because this is the standby site.'
  exit
fi

for node; do ctl -n "$node" --timeout 120 await_online_nodes $#; done
ctl -n "$1" check_alarms
if [ -z "${ADDRESS:-}" ]; then
  echo 'No messages were sent, because test.sendMessages is false or clients need a certificate.'
  exit
fi

# The administrator's password may have changed, so the test has a user and a virtual host of its own.
name=helm-test-$(node -p 'crypto.randomUUID()')
password=Aa1-$(node -p 'crypto.randomUUID()')
trap 'ctl -n "$1" delete_user "$name"; ctl -n "$1" delete_vhost "$name"' EXIT
trap 'exit 143' TERM
ctl -n "$1" add_vhost "$name"
ctl -n "$1" add_user "$name" "$password"
ctl -n "$1" set_permissions -p "$name" "$name" '.*' '.*' '.*'

summary=$(warren-perf --uri "$SCHEME://$name:$password@$ADDRESS/$name" --durable --persistent --confirm 10 \
  --queue-args x-queue-type=quorum --messages 100 --time 120 --json | tail -n 1)
node -e '
  const { confirmed = 0, delivered = 0 } = JSON.parse(process.argv[1] || "{}").totals ?? {}
  console.log("Of 100 messages, " + confirmed + " were confirmed and " + delivered + " delivered.")
  process.exitCode = confirmed === 100 && delivered >= 100 ? 0 : 1
' "$summary"
