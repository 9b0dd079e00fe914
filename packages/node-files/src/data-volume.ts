/**
 * Chooses the data directory in a container, where a volume may be mounted on any of RabbitMQ's directories:
 * /var/lib/rabbitmq, its `mnesia`, or the directory of one node in there. The data goes into a folder `warren` in the
 * innermost of them, which every such volume contains, and which keeps Warren's files apart from RabbitMQ's.
 *
 * Several nodes may share a volume. The first one has the usual folder. A node that finds it locked by a running node
 * moves to `mnesia/NODE/warren`. From then on, each node finds its folder by the name in the identity file.
 */
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { basename, dirname, join, resolve, sep } from 'node:path'
import { fail, ok, type Result } from '@warren/kernel'
import { findOtherNodes } from './shared-volume.ts'
import { IDENTITY_FILE } from './stopped-node.ts'

type Environment = Readonly<Record<string, string | undefined>>

export interface DataVolume {
  /** Fails with a message for the operator if the node must not choose by itself. */
  readonly dataDirectory: Result<string, string>
  /** The directory to create if a running node holds `dataDirectory`. Undefined if that may be this node's data. */
  readonly sharedVolumeDirectory: string | undefined
  /** Where RabbitMQ writes its process id. */
  readonly pidFile: string
  /** The directories in which RabbitMQ's data would be, directly or one level down. */
  readonly rabbitmqDirectories: readonly string[]
}

const OWN_FOLDER = 'warren'
/** Bitnami's image of RabbitMQ keeps its data here. */
const BITNAMI_BASE = '/bitnami/rabbitmq/mnesia'

/** Returns undefined unless `WARREN_VOLUME` names the directory that stands for /var/lib/rabbitmq. */
export function findDataVolume(
  environment: Environment,
  nodeName: string,
  mountPoints: () => readonly string[] = readMountPoints,
): DataVolume | undefined {
  const pathIn = (name: string): string | undefined => (environment[name] ? resolve(environment[name]) : undefined)
  const volume = pathIn('WARREN_VOLUME')
  if (volume === undefined) return undefined

  const mounts = mountPoints()
  const standardBase = join(volume, 'mnesia')
  const isBitnami = mountOf(BITNAMI_BASE, mounts) !== sep
  const base = pathIn('RABBITMQ_MNESIA_BASE') ?? (isBitnami ? BITNAMI_BASE : standardBase)
  const named = pathIn('RABBITMQ_MNESIA_DIR')
  const nodeDirectory = named ?? join(base, nodeName)
  // A directory with the node's name is not created, because the name changes with the container's host name.
  const existing = [
    nodeDirectory,
    ...mounts.filter((mount) => dirname(mount) === base && basename(mount).includes('@')),
  ]
  const wanted = join(named ?? existing.find((folder) => existsSync(folder)) ?? base, OWN_FOLDER)
  // A volume also has directories of no node that only root can read, such as lost+found.
  const mayHaveData = (folder: string): boolean =>
    basename(folder).includes('@') || existsSync(join(folder, OWN_FOLDER))
  const nodeDirectories = named === undefined ? subdirectories(base).filter(mayHaveData) : []
  const others = nodeDirectories.map((folder) => join(folder, OWN_FOLDER))
  const earlier = [join(base, OWN_FOLDER), join(standardBase, OWN_FOLDER), ...others]
  const former = join(volume, OWN_FOLDER)
  const candidates = [...new Set([wanted, former, ...earlier])]
  const own = named === undefined ? join(nodeDirectory, OWN_FOLDER) : undefined
  const { foreign, mayShare } = findOtherNodes(candidates, nodeName, own)
  const remaining = candidates.filter((folder) => !foreign.includes(folder))
  return {
    dataDirectory: choose(foreign.length > 0 ? (own ?? wanted) : wanted, former, remaining, mounts),
    sharedVolumeDirectory: mayShare ? own : undefined,
    pidFile: `${nodeDirectory}.pid`,
    rabbitmqDirectories: [...new Set([nodeDirectory, base, standardBase, volume])],
  }
}

/** `former` is the directory in which older images kept the data. `candidates` are all folders that may have the node's data. */
function choose(
  wanted: string,
  former: string,
  candidates: readonly string[],
  mounts: readonly string[],
): Result<string, string> {
  const hidden = candidates.find(isUnreadable)
  if (hidden !== undefined)
    return fail(
      `${hidden} may contain the node's data, but this user cannot read it. Change the owner of the volume with chown -R`,
    )

  const used = candidates.filter((folder) => existsSync(join(folder, IDENTITY_FILE)))
  if (used.length > 1)
    return fail(`the data of more than one node was found: ${used.join(', ')}. Set WARREN_DATA_DIR to the right one`)

  const [found] = used
  if (candidates.includes(former) && mounts.includes(former) && (found ?? former) === former) return ok(former)
  if (found === undefined) return ok(wanted)

  const volume = mountOf(wanted, mounts)
  if (volume === sep || isWithin(found, volume)) return ok(found)
  return fail(
    `the node's data is in ${found}, outside the volume on ${volume}, and can be lost with the container. ` +
      `Move it with "docker run --rm --volumes-from CONTAINER IMAGE mv ${found} ${wanted}", ` +
      `or set WARREN_DATA_DIR=${found} to leave it there`,
  )
}

/** The folder, or a directory above it, is closed to this user. */
function isUnreadable(folder: string): boolean {
  try {
    statSync(join(folder, IDENTITY_FILE))
    return false
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EACCES'
  }
}

/** A directory that cannot be listed has none. The node reports that when it creates its data directory. */
export function subdirectories(directory: string): readonly string[] {
  try {
    const entries = readdirSync(directory, { withFileTypes: true })
    return entries.filter((entry) => !entry.isFile()).map(({ name }) => join(directory, name))
  } catch {
    return []
  }
}

/** The innermost mount point that contains `path`. */
function mountOf(path: string, mounts: readonly string[]): string {
  const containing = mounts.filter((mount) => isWithin(path, mount))
  return containing.toSorted((one, other) => other.length - one.length)[0] ?? sep
}

function isWithin(path: string, directory: string): boolean {
  return `${path}${sep}`.startsWith(join(directory, sep))
}

function readMountPoints(): readonly string[] {
  try {
    const lines = readFileSync('/proc/self/mountinfo', 'utf8').trimEnd().split('\n')
    // The kernel writes white space and backslashes as octal escapes.
    const character = (_: string, octal: string): string => String.fromCharCode(Number.parseInt(octal, 8))
    return lines.map((line) => (line.split(' ')[4] ?? sep).replace(/\\([0-7]{3})/g, character))
  } catch {
    return [] // Not Linux.
  }
}
