/**
 * Where the nodes of this machine and user listen, for ctl: `<tmpdir>/warren-<uid>/<node name>.json`. A hint, not a
 * truth: files of processes that are gone are ignored, and whoever connects still proves the cookie.
 */
import { chmod, lstat, mkdir, readdir, readFile, rm } from 'node:fs/promises'
import { homedir, tmpdir } from 'node:os'
import { join } from 'node:path'
import { isAlive, startOf } from './process-life.ts'

type RegisteredTls = Readonly<Record<'caCertFile' | 'certFile' | 'keyFile', string>> & { readonly checksHost: boolean }

export interface RegisteredNode {
  readonly name: string
  readonly pid: number
  readonly host: string
  readonly clusterPort: number
  /** See `startOf`. This and the next two are absent in what an older node has written. */
  readonly started?: string | undefined
  readonly dataDirectory?: string | undefined
  readonly cookieFile?: string | undefined
  /** When it speaks TLS: its own files, for whoever may read them. Never the key's password. */
  readonly tls?: RegisteredTls | undefined
}

const FILE_SUFFIX = '.json'
/** Not `userInfo().uid`: that fails for a user without a name, as containers have them. */
const USER_ID = process.getuid?.() ?? -1

/** `<tmpdir>/warren-<uid>`. */
export function registryDirectory(): string {
  return join(tmpdir(), `warren-${USER_ID}`)
}

/** For entries; rejects when it is not to be had. */
export async function makeDirectory(directory: string): Promise<void> {
  await mkdir(directory, { recursive: true, mode: 0o700 })
  // The parent is writable by all, so a directory of that name may be somebody else's, or a link to elsewhere.
  if (!(await isOurs(directory))) throw new Error(`${directory} does not belong to this user`)
  await chmod(directory, 0o700)
}

/** Leaves the entry of a newer process alone. */
export async function removeEntry(
  node: { readonly name: string; readonly pid: number },
  directory: string,
): Promise<void> {
  const file = entryFile(node.name, directory)
  if ((await readEntry(file))?.pid === node.pid) await rm(file, { force: true })
}

/** The running node of that name, if this user has one on this machine. */
export async function findRegisteredNode(
  name: string,
  directory = registryDirectory(),
): Promise<RegisteredNode | undefined> {
  if (!(await isOurs(directory))) return undefined
  const entry = await readEntry(entryFile(name, directory))
  return entry !== undefined && entry.name === name && (await isCurrent(entry)) ? entry : undefined
}

/** All running nodes of this user on this machine, by name. */
export async function listRegisteredNodes(directory = registryDirectory()): Promise<readonly RegisteredNode[]> {
  if (!(await isOurs(directory))) return []
  const nodes: RegisteredNode[] = []
  for (const file of (await readdir(directory)).sort()) {
    if (!file.endsWith(FILE_SUFFIX)) continue
    const entry = await readEntry(join(directory, file))
    if (entry !== undefined && (await isCurrent(entry))) nodes.push(entry)
  }
  return nodes
}

/** Whether the process that has written an entry still runs, as far as the system tells it from another one of that number. */
export async function isCurrent({ pid, started }: RegisteredNode): Promise<boolean> {
  if (!isAlive(pid)) return false
  const start = started === undefined ? undefined : await startOf(pid)
  return start === undefined || start === started
}

/** Node names have no characters that a file name could not have; anything else stays inside the directory. */
export function entryFile(name: string, directory: string): string {
  return join(directory, `${encodeURIComponent(name)}${FILE_SUFFIX}`)
}

async function isOurs(directory: string): Promise<boolean> {
  try {
    const facts = await lstat(directory)
    return facts.isDirectory() && facts.uid === USER_ID
  } catch {
    return false // Not there.
  }
}

async function readEntry(file: string): Promise<RegisteredNode | undefined> {
  try {
    return parseEntry(await readFile(file, 'utf8'))
  } catch {
    return undefined // Nobody is registered there.
  }
}

/** Undefined for what is no entry: cut short by a crash, say. */
export function parseEntry(text: string): RegisteredNode | undefined {
  try {
    const entry: unknown = JSON.parse(text)
    if (typeof entry !== 'object' || entry === null) return undefined
    const { name, pid, host, clusterPort, started, dataDirectory, cookieFile, tls } = entry as Partial<RegisteredNode>
    if (typeof name !== 'string' || typeof pid !== 'number') return undefined
    if (typeof host !== 'string' || typeof clusterPort !== 'number') return undefined
    // Connecting to an invalid port would throw in a timer.
    if (!Number.isInteger(clusterPort) || clusterPort < 0 || clusterPort > 65_535) return undefined
    if ([started, dataDirectory, cookieFile].some((field) => field !== undefined && typeof field !== 'string')) {
      return undefined
    }
    const node = { name, pid, host, clusterPort, started, dataDirectory, cookieFile }
    if (tls === undefined) return node
    const { caCertFile, certFile, keyFile, checksHost } = tls
    if (typeof caCertFile !== 'string' || typeof certFile !== 'string') return undefined
    if (typeof keyFile !== 'string' || typeof checksHost !== 'boolean') return undefined
    return { ...node, tls: { caCertFile, certFile, keyFile, checksHost } }
  } catch {
    return undefined
  }
}

/** Of this user; undefined where HOME is not set and the system does not know the user: a bare number in a container, say. */
export function homeDirectory(): string | undefined {
  try {
    return homedir() || undefined
  } catch {
    return undefined // It fails for such a user.
  }
}
