// Fails if package-lock.json lacks a Node release with security fixes. It runs in CI and not in `npm run check`,
// because it needs the npm registry. It prints a notice if the registry is unreachable.
import { type ExecFileSyncOptionsWithStringEncoding, execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { missingFix, type Release } from './missing-fix.ts'

const LOCK = resolve(import.meta.dirname, '../../package-lock.json')
const NPM_MS = 60_000

const locked = lockedNodes()
const facts = ask()
if (facts !== undefined) {
  let isRaised = true
  for (const [name, version] of locked) {
    const missing = missingFix(version, facts.releases, facts.published.get(name) ?? [])
    if (missing === undefined) console.log(`${name} ${version}: no newer release with security fixes`)
    else if (missing.kind === 'notPublished') {
      console.log(`${name} ${version}: Node ${missing.release} has security fixes, and there is no ${name} of it yet`)
    } else {
      isRaised = false
      console.error(
        `${name} ${version}: ${missing.version} is out and has ${missing.why}. Raise it in package.json, then run npm install.`,
      )
    }
  }
  if (!isRaised) process.exitCode = 1
}

/** The locked packages that contain a Node binary, with their versions. */
function lockedNodes(): readonly (readonly [name: string, version: string])[] {
  const lock = JSON.parse(readFileSync(LOCK, 'utf8')) as { packages: Record<string, { version?: string }> }
  return Object.entries(lock.packages).flatMap(([path, { version }]) => {
    const name = /^node_modules\/(node-(?:bin-)?(?:linux|darwin|win)-\w+)$/.exec(path)?.[1]
    return name === undefined || version === undefined ? [] : [[name, version] as const]
  })
}

function ask(): { releases: readonly Release[]; published: ReadonlyMap<string, readonly string[]> } | undefined {
  const folder = mkdtempSync(join(tmpdir(), 'node-releases-'))
  try {
    npm('install', '--prefix', folder, '--no-save', '--ignore-scripts', 'node-releases@latest')
    const file = join(folder, 'node_modules/node-releases/data/processed/envs.json')
    const releases = JSON.parse(readFileSync(file, 'utf8')) as readonly Release[]
    const published = locked.map(([name]) => {
      return [name, JSON.parse(npm('view', name, 'versions', '--json')) as readonly string[]] as const
    })
    return { releases, published: new Map(published) }
  } catch (error) {
    const why = error instanceof Error && 'stderr' in error ? String(error.stderr).trim().split('\n')[0] : ''
    console.log(`NOT CHECKED whether Node has a security release: npm's registry did not answer. ${why || error}`)
    return undefined
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}

function npm(...args: readonly string[]): string {
  const options: ExecFileSyncOptionsWithStringEncoding = {
    encoding: 'utf8',
    timeout: NPM_MS,
    stdio: ['ignore', 'pipe', 'pipe'],
  }
  const flags = ['--no-audit', '--no-fund', '--loglevel=error', '--fetch-retries=1', '--fetch-retry-mintimeout=1000']
  return execFileSync('npm', [...args, ...flags], options)
}
