/** Identifies the holder of a data directory from its lock file, and checks whether that process is still running. */
import { readlink, statfs } from 'node:fs/promises'
import { hostname } from 'node:os'
import { isAlive, isAnswered, startOf } from './process-life.ts'

export const LOCK_FILE = 'node.pid'

export interface LockHolder {
  readonly pid: number
  readonly host: string
  readonly name: string
  /** The boot id and the start time of the process (see `startOf`), if the system reports them. */
  readonly started: string | undefined
  /** Distinguishes two locks whose other fields are equal. */
  readonly token: string
  /** The PID namespace of `pid`. Absent if the holder has no life socket or runs an older version. */
  readonly processes?: string | undefined
}

/** The statfs(2) types of local file systems: ext, XFS, Btrfs, F2FS, ZFS, Bcachefs, tmpfs and overlayfs. */
const LOCAL_FILE_SYSTEMS: ReadonlySet<number> = new Set([
  ...[0xef53, 0x58465342, 0x9123683e, 0xf2f52010, 0x2fc12fc1, 0xca451a4e, 0x01021994, 0x794c7630],
])

/** Returns undefined if the text is not a lock file of Warren. */
export function parseHolder(text: string): LockHolder | undefined {
  try {
    const value = JSON.parse(text) as Record<string, unknown> | null
    if (typeof value !== 'object' || typeof value?.['pid'] !== 'number') return undefined
    const field = (key: string) => (typeof value[key] === 'string' ? value[key] : undefined)
    return {
      pid: value['pid'],
      host: field('host') ?? '',
      name: field('name') ?? 'unknown',
      started: field('started'),
      token: field('token') ?? '',
      processes: field('processes'),
    }
  } catch {
    return undefined
  }
}

/** The name of the holder's life socket in the data directory. */
export function lifeSocketOf({ token }: Pick<LockHolder, 'token'>): string {
  return `${LOCK_FILE}.${token}.socket`
}

/** The PID namespace of this process, or undefined if the system does not report it. */
export async function pidNamespace(): Promise<string | undefined> {
  try {
    return await readlink('/proc/self/ns/pid')
  } catch {
    return undefined
  }
}

/** `unknown` may be a process on another machine that shares the file system. It must be treated as alive. */
export type HolderLife = 'alive' | 'dead' | 'unknown'

/** Whether the holder is still running. The host name is weak evidence, because each container gets a new one. */
export async function lifeOf(holder: LockHolder, directory: string): Promise<HolderLife> {
  const isSameHost = holder.host === hostname()
  const [boot, ownBoot] = [holder.started, await startOf(process.pid)].map((started) => started?.split('/')[0])
  // A different boot id means an earlier boot or another machine. Only a shared file system allows the holder to be
  // alive.
  if (boot && ownBoot && boot !== ownBoot)
    return isSameHost || (await isOnLocalFileSystem(directory)) ? 'dead' : 'unknown'
  const { processes } = holder
  const isVisible = processes === undefined ? isSameHost : processes === (await pidNamespace())
  if (!isVisible && processes === undefined) return 'unknown'
  if (!isVisible) return (await isAnswered(directory, lifeSocketOf(holder))) ? 'alive' : 'dead'
  if (!isAlive(holder.pid)) return 'dead'
  const started = await startOf(holder.pid)
  const isSame = started === undefined || holder.started === undefined || started === holder.started
  return isSame ? 'alive' : 'dead' // A different start time means that the pid was reused.
}

async function isOnLocalFileSystem(directory: string): Promise<boolean> {
  const { type } = await statfs(directory)
  return LOCAL_FILE_SYSTEMS.has(type)
}
