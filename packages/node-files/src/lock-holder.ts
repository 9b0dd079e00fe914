/** Who has a data directory, as its lock file says, and whether that process still is there. */
import { readlink, statfs } from 'node:fs/promises'
import { hostname } from 'node:os'
import { isAlive, isAnswered, startOf } from './process-life.ts'

export const LOCK_FILE = 'node.pid'

export interface LockHolder {
  readonly pid: number
  readonly host: string
  readonly name: string
  /** Boot of the machine and start of the process, see `startOf`; undefined where it cannot be told. */
  readonly started: string | undefined
  /** Tells two locks of equal holders apart. */
  readonly token: string
  /** Among which processes `pid` counts: each container has its own. Only with a life socket; absent in what an older node has written. */
  readonly processes?: string | undefined
}

/** Magic numbers of file systems that one machine has at a time (statfs(2)): ext, XFS, Btrfs, F2FS, ZFS, Bcachefs, tmpfs, overlayfs. */
const OF_ONE_MACHINE: ReadonlySet<number> = new Set([
  ...[0xef53, 0x58465342, 0x9123683e, 0xf2f52010, 0x2fc12fc1, 0xca451a4e, 0x01021994, 0x794c7630],
])

/** Undefined when the file is not one of ours. */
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
    return undefined // Not JSON: the caller says that the file names no process.
  }
}

/** The file of the holder's life socket, in the same directory. */
export function lifeSocketOf({ token }: Pick<LockHolder, 'token'>): string {
  return `${LOCK_FILE}.${token}.socket`
}

/** Which processes this one sees; undefined where the system does not say it. */
export async function processesHere(): Promise<string | undefined> {
  try {
    return await readlink('/proc/self/ns/pid')
  } catch {
    return undefined
  }
}

/** `unknown`: a process on another machine, perhaps, that shares the file system. It has to be taken for alive. */
export type HolderLife = 'alive' | 'dead' | 'unknown'

/** Whether the holder still runs. The name of its machine says little: containers get a new one each time. */
export async function lifeOf(holder: LockHolder, directory: string): Promise<HolderLife> {
  const isSameHost = holder.host === hostname()
  const [boot, ownBoot] = [holder.started, await startOf(process.pid)].map((started) => started?.split('/')[0])
  // Another kernel: of this machine before it started anew, or of another machine, which can have had the directory only before.
  if (boot && ownBoot && boot !== ownBoot) return isSameHost || (await isOfOneMachine(directory)) ? 'dead' : 'unknown'
  const { processes } = holder
  const isVisible = processes === undefined ? isSameHost : processes === (await processesHere())
  if (!isVisible && processes === undefined) return 'unknown'
  if (!isVisible) return (await isAnswered(directory, lifeSocketOf(holder))) ? 'alive' : 'dead'
  if (!isAlive(holder.pid)) return 'dead'
  const started = await startOf(holder.pid)
  const isSame = started === undefined || holder.started === undefined || started === holder.started
  return isSame ? 'alive' : 'dead' // Its number was given to another process.
}

async function isOfOneMachine(directory: string): Promise<boolean> {
  const { type } = await statfs(directory)
  return OF_ONE_MACHINE.has(type)
}
