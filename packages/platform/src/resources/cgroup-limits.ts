/**
 * The lowest memory limit of this process's cgroup and its ancestors. `process.constrainedMemory()` reads only the
 * process's own cgroup, but a limit on a systemd slice or a Kubernetes pod gets the process killed as well. It also
 * takes the soft limit of cgroup v1 for a limit, although that is a reservation which a process may exceed.
 */
import { readFileSync } from 'node:fs'
import { posix } from 'node:path'

type ReadFile = (path: string) => string | undefined

const HIERARCHIES = [
  { controller: '', mount: '/sys/fs/cgroup', files: ['memory.max', 'memory.high'] }, // cgroup v2
  { controller: 'memory', mount: '/sys/fs/cgroup/memory', files: ['memory.limit_in_bytes'] }, // cgroup v1
] as const

/** Infinity if there is no limit, or no cgroup. */
export function cgroupMemoryLimitBytes(read: ReadFile = readIfPresent): number {
  const limits = (read('/proc/self/cgroup') ?? '').split('\n').flatMap((line) => {
    const [, controllers, path = ''] = /^\d+:([^:]*):(\/.*)$/.exec(line) ?? []
    const hierarchy = HIERARCHIES.find(({ controller }) => controllers?.split(',').includes(controller))
    if (hierarchy === undefined) return []
    return withAncestors(path).flatMap((group) =>
      hierarchy.files.map((file) => Number(read(posix.join(hierarchy.mount, group, file)))),
    )
  })
  // "max" and a missing file are NaN.
  return Math.min(...limits.filter((bytes) => bytes > 0))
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
