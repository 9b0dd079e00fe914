/**
 * The lowest limits of this process's cgroup and its ancestors. `process.constrainedMemory()` reads only the
 * process's own cgroup, but a limit on a systemd slice or a Kubernetes pod gets the process killed as well. It also
 * takes the soft limit of cgroup v1 for a limit, although that is a reservation which a process may exceed.
 */
import { readFileSync } from 'node:fs'
import { posix } from 'node:path'

type ReadFile = (path: string) => string | undefined

const MOUNT = '/sys/fs/cgroup'

/** Infinity if there is no limit, or no cgroup. */
export function cgroupMemoryLimitBytes(read: ReadFile = readIfPresent): number {
  const directoriesV1 = directoriesOf('memory', read)
  const files = [
    ...directoriesOf('', read).flatMap((directory) => [`${directory}/memory.max`, `${directory}/memory.high`]),
    ...directoriesV1.map((directory) => `${directory}/memory.limit_in_bytes`),
  ]
  return lowest([...files.map((file) => read(file)), inheritedLimit(directoriesV1, read)].map(Number))
}

/**
 * With cgroup v1, only `hierarchical_memory_limit` shows the limit of an ancestor that a container cannot see. The
 * innermost cgroup that has the field covers the others, whose statistics take the kernel long to add up.
 */
function inheritedLimit(directories: readonly string[], read: ReadFile): string | undefined {
  for (const directory of directories) {
    const limit = /^hierarchical_memory_limit (\d+)$/m.exec(read(`${directory}/memory.stat`) ?? '')?.[1]
    if (limit !== undefined) return limit
  }
  return undefined
}

/** The CPU time per second. Infinity if there is no quota, or no cgroup. */
export function cgroupCpuQuotaMs(read: ReadFile = readIfPresent): number {
  const quotas = [
    ...directoriesOf('', read).map((directory) => read(`${directory}/cpu.max`)?.split(' ') ?? []),
    ...directoriesOf('cpu', read).map((directory) => [
      read(`${directory}/cpu.cfs_quota_us`),
      read(`${directory}/cpu.cfs_period_us`),
    ]),
  ]
  return lowest(quotas.map(([quotaUs, periodUs]) => (1000 * Number(quotaUs)) / Number(periodUs)))
}

/** "max" and a missing file are NaN, and cgroup v1 has -1 for no quota. */
function lowest(limits: readonly number[]): number {
  return Math.min(...limits.filter((limit) => limit > 0))
}

/** The process's cgroup and its ancestors, for a controller of cgroup v1. The empty name stands for cgroup v2. */
function directoriesOf(controller: string, read: ReadFile): readonly string[] {
  return (read('/proc/self/cgroup') ?? '').split('\n').flatMap((line) => {
    const [, controllers, path = ''] = /^\d+:([^:]*):(\/.*)$/.exec(line) ?? []
    if (!controllers?.split(',').includes(controller)) return []
    return withAncestors(path).map((group) => posix.resolve(MOUNT, controller, `.${group}`))
  })
}

/** A container may see only its own cgroup, mounted at the root: the walk then finds the limit there. */
function withAncestors(path: string): readonly string[] {
  return path === '/' ? [path] : [path, ...withAncestors(posix.dirname(posix.normalize(path)))]
}

function readIfPresent(path: string): string | undefined {
  try {
    return readFileSync(path, 'utf8')
  } catch {
    return undefined // Not Linux, or the controller is not enabled at this level.
  }
}
