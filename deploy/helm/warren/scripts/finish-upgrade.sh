# Enables all feature flags once the primary site runs this image's version and the standby site supports its flags.
# The job starts together with the rollout, when `enable_feature_flag all` would succeed with only the old flags.
set -eu
trap 'exit 143' TERM
version=$(warren --version)

is_upgraded() {
  status=$(ctl -n "$1" --timeout 30 cluster_status --formatter json) || return 1
  printf '%s' "$status" | node -e '
    const version = process.argv[1]
    const { disk_nodes, ram_nodes, versions, feature_flags } = JSON.parse(fs.readFileSync(0, "utf8"))
    const others = [...disk_nodes, ...ram_nodes].filter((node) => versions[node]?.warren_version !== version)
    const flags = feature_flags.filter(({ state }) => state === "unavailable").map(({ name }) => name)
    if (others.length > 0) console.log("Waiting until these nodes run " + version + ": " + others.join(", "))
    else if (flags.length > 0) console.log("Waiting until both sites support: " + flags.join(", "))
    process.exitCode = others.length + flags.length > 0 ? 1 : 0
  ' "${version##* }"
}

is_finished() {
  if ctl -n "$1" --timeout 30 standby_status --formatter json 2>/dev/null | grep -q '"is_standby":true'; then
    echo 'This is the standby site. Set finishUpgrade.enabled in the release of the primary site.'
    exit
  fi
  is_upgraded "$1" && ctl -n "$1" --timeout 120 enable_feature_flag all
}

set -- $NODES
until is_finished "$1"; do sleep "${RETRY_SECONDS:-20}"; done
echo 'All feature flags are enabled.'
