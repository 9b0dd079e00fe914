// Writes a new version into every file that states Warren's own.
import { globSync, readFileSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { stop } from '../command-line.ts'

const ROOT = resolve(import.meta.dirname, '../..')
const MANIFESTS = ['package.json', 'package-lock.json', 'packages/*/package.json']
const OTHER_FILES = [
  'deploy/helm/warren/Chart.yaml',
  'deploy/kubernetes/warren.yaml',
  'packages/amqp/src/connection/handshake.test.ts',
  'packages/config/src/values/version.ts',
  'packages/docs/kubernetes.md',
  'packages/session/src/node/broker-config.ts',
]

const [version = '', ...extra] = process.argv.slice(2)
if (!/^\d+\.\d+\.\d+(-dev)?$/.test(version) || extra.length > 0)
  stop('Usage: node scripts/bootstrap.js scripts/release/set-version.ts VERSION, such as 1.2.0 or 1.2.0-dev')
const { version: current } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')) as { version: string }
const escaped = current.replaceAll('.', '\\.')

// A dependency can have the same version, so only the entries of Warren's own packages match.
const ownEntry = String.raw`"@warren/[\w-]+": "|"name": "(?:warren|@warren/[\w-]+)",\s+"version": "`
replaceIn(globSync(MANIFESTS, { cwd: ROOT }), new RegExp(`(?<=${ownEntry})${escaped}(?=")`, 'g'))
// The name of a feature flag can end with the version, after an underscore.
replaceIn(OTHER_FILES, new RegExp(`(?<![\\w.])${escaped}\\b`, 'g'))

function replaceIn(files: readonly string[], pattern: RegExp): void {
  for (const file of files) {
    const text = readFileSync(join(ROOT, file), 'utf8')
    if (text.search(pattern) < 0) stop(`${file} does not state the current version, ${current}.`)
    writeFileSync(join(ROOT, file), text.replaceAll(pattern, version))
  }
}
