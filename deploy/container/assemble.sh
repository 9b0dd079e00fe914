#!/bin/sh
# assemble.sh FOLDER [DIST]: copies the files that Warren needs on Node 26, with the locked production dependencies.
# DIST is the bundle. The default is dist/, which `npm ci` builds in the clone.
set -eu
cd "$(dirname "$0")/../.."
to=$1
mkdir -p "$to/scripts" "$to/bin"
cp -r "${2:-dist}" "$to/dist"
cp package.json package-lock.json LICENSE "$to"
cp scripts/with-node.js scripts/end-with-starter.js "$to/scripts"
# npm checks the lock file against the workspace manifests. The packages' code is bundled in dist/.
for manifest in packages/*/package.json; do
  mkdir -p "$to/$(dirname "$manifest")"
  cp "$manifest" "$to/$manifest"
done
(cd "$to" && npm ci --omit=dev --omit=optional --ignore-scripts --no-audit --no-fund)
rm -r "$to/packages" "$to/node_modules/@warren" "$to/package-lock.json"
ln -s ../dist/bin/warren.js "$to/bin/warren"
ln -s ../dist/bin/warren.js "$to/bin/rabbitmq-server"
ln -s ../dist/bin/warren-perf.js "$to/bin/warren-perf"
for name in ctl rabbitmqctl rabbitmq-diagnostics rabbitmq-plugins rabbitmq-queues rabbitmq-streams rabbitmq-upgrade; do
  ln -s ../dist/bin/ctl.js "$to/bin/$name"
done
