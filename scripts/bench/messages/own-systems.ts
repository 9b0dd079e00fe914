// Warren compared with itself: other versions, or a queue with arguments beside a plain queue.
import { execFileSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { basename, join, resolve } from 'node:path'
import { buildBundle, type LocalNodeOptions, startCluster } from '@warren/testkit/nodes'
import { hasReleasedCommit, RELEASES, releaseBundle } from '@warren/testkit/stored-data'
import { stop } from '../../command-line.ts'
import { HEAP_MIB, type System, startWarren, warrenOf } from './systems.ts'

/** The choices of `--arguments`. No message expires or is dropped, so only the cost of checking is measured. */
export const ARGUMENTS = {
  ttl: { 'x-message-ttl': 3_600_000 },
  limit: { 'x-max-length': 10_000_000 },
  priorities: { 'x-max-priority': 10 },
  traces: { 'x-trace-sampling-rate': 0.001 },
} as const

/** The lines of a benchmark's usage text that explain `versionsOf`. */
export const AGAINST_USAGE = `  --against LIST    other versions of Warren: releases (${RELEASES.map(({ version }) => version).join(', ')}),
                    folders of checkouts or bundles, or self, which shows the error of the measurement`

export interface Version extends Pick<LocalNodeOptions, 'programs'> {
  readonly name: string
}

export const THIS_VERSION: Version = { name: 'Warren' }

/** Parses the value of `--against`, and builds the bundles, because users run those. */
export function versionsOf(list: string): Version[] {
  return list.split(',').map((name) => {
    if (name === 'self') return { name }
    const dist = bundleOf(name)
    const programs = { server: join(dist, 'warren.js'), ctl: join(dist, 'ctl.js') }
    // This run fills the compile cache, as `useBundle` does for this checkout.
    execFileSync(process.execPath, [programs.server, '--version'])
    return { name: basename(name), programs }
  })
}

function bundleOf(name: string): string {
  const release = RELEASES.find(({ version }) => version === name)
  if (release !== undefined) {
    if (!hasReleasedCommit(release.commit)) stop(`This clone lacks release ${name}. Run git fetch --unshallow.`)
    return releaseBundle(release.commit)
  }
  const root = resolve(name)
  if (existsSync(join(root, 'warren.js'))) return root
  if (!existsSync(join(root, 'scripts/package/build.js')))
    stop(`'${name}' is not a release, a checkout or a bundle of Warren.\n${AGAINST_USAGE}`)
  const { dist, remove } = buildBundle({ isAsShipped: true, root })
  process.once('exit', remove)
  return dist
}

/** `launcher` is a prefix for the nodes' command lines. */
export async function startVersion(
  { name, programs }: Version,
  nodes: 1 | 3,
  launcher: readonly string[] = [],
): Promise<System> {
  return warrenOf(name, await startCluster(nodes, { joined: true, programs, launcher, heapMib: HEAP_MIB }), nodes)
}

/** Returns one node twice: with the arguments, and without. */
export async function startWithArguments(name: keyof typeof ARGUMENTS): Promise<System[]> {
  const plain = await startWarren(1)
  const keepRunning = async (): Promise<void> => {} // The plain one stops the node.
  return [
    { ...plain, name: `with ${name}`, queueArguments: ARGUMENTS[name], stop: keepRunning },
    { ...plain, name: 'plain queue' },
  ]
}
