/** The node's identity in `node.json` in the data directory. It is written before anything relies on it. */
import type { Peer } from '@warren/cluster'
import type { Disk, Incarnation, Lineage, NodeId, NodeName } from '@warren/kernel'
import type { MemberRole } from '@warren/model'
import type { StoredMembership } from '@warren/operations'

export const IDENTITY_FILE = 'node.json'
const FORMAT_VERSION = 1

export interface Identity {
  readonly id: NodeId
  readonly name: NodeName
  readonly role: MemberRole
  /** The incarnation of the last start. Each start increments it. */
  readonly incarnation: Incarnation
  /** The latest starts, which have not been announced (RESTORED-1). Void unless `last` is the last start. */
  readonly unannounced?: { readonly first: Incarnation; readonly last: Incarnation } | undefined
  /** The logs may lack messages for which the cluster counts on them, and the node has yet to report that (RESTORED-2). */
  readonly isOutdated?: true | undefined
  /** The message log has lost entries, and its queues may not have the note `partial` yet (POSITION-2). */
  readonly hasHoles?: true | undefined
  /** The other members as last known. They are dialled before the metadata is available. */
  readonly contacts: readonly Peer[]
  /** The longest configured heartbeat interval under which the node may have confirmed a current lease (MIXED-3). */
  readonly heartbeatMs?: number
  /** No other member is a disc node. */
  readonly isOnlyDisc: boolean
  /**
   * The last known lineage of the cluster; an empty Raft log accepts only this one. Absent for the founding lineage.
   */
  readonly lineage?: Lineage
  /** The forced promotions of that lineage. Absent if there are none. */
  readonly promotions?: number | undefined
  /** The most promotions that the node has known of. While its lineage has fewer, the node must not serve. */
  readonly knownPromotions?: number | undefined
  /** The node was a standby member when it last ran. */
  readonly isStandby?: boolean | undefined
  /** The wall time at which peer discovery made the node form a cluster. Absent once another node has joined it. */
  readonly formedAtMs?: number | undefined
  /** No configured peer responded at that time (FORMATION-7). It has no meaning without `formedAtMs`. */
  readonly awaitsPeer?: true | undefined
  /** SEPARATE-7. A node that joins by peer discovery copies this from a member. */
  readonly founding?: StoredMembership['founding']
  /** The hash of the definitions after a start at which all of them came from the configuration (SEPARATE-4). */
  readonly configuredHash?: string | undefined
  /** The node that the last `join_cluster` named (SEPARATE-6). */
  readonly seed?: NodeName
  /** The name before the node last followed its host name. */
  readonly formerName?: NodeName
  /** The name before any rename, until the next start is counted. The directory may be a copy of that node's. */
  readonly renamedFrom?: NodeName | undefined
  /** Set by `detach_copy`. `names`: the old and new names of the members, until the metadata has only the new ones. */
  readonly detached?: {
    readonly copyId: string
    readonly names: readonly (readonly [from: string, to: string])[]
    /** The members that `--alone` has removed. Their addresses are those of the original cluster. */
    readonly removed?: readonly NodeId[]
  }
  /** The id in the headers of the message log, if the node was detached. All checksums of the log depend on it. */
  readonly messageLogId?: NodeId
  /** The release whose feature flags were all enabled when the node last started (VERSIONS-2). */
  readonly upgradedTo?: string
  /** The node has joined or rejoined a cluster, but has not received its metadata yet. */
  readonly lacksMetadata?: boolean
  /** The Raft state belongs to a lineage that the node has left, and must be removed before the next start. */
  readonly mustForgetRaft?: boolean
  /** The other files in the data directory belong to a previous identity, and must be removed before the next start. */
  readonly mustWipe?: boolean
}

class IdentityError extends Error {
  override readonly name = 'IdentityError'
}

/** Whether the node has never been in a cluster. Forming a cluster of one increments the incarnation. */
export function isBlank({ incarnation, contacts }: Identity): boolean {
  return incarnation === 0 && contacts.length === 0
}

/** Undefined if the directory has no identity. Throws IdentityError if it is another node's or cannot be read. */
export async function readIdentity(disk: Disk, name: NodeName): Promise<Identity | undefined> {
  const stored = await readAnyIdentity(disk)
  if (stored !== undefined && stored.name !== name) {
    throw new IdentityError(
      `the data directory belongs to node ${stored.name}, not to ${name}; give --name ${stored.name} (RABBITMQ_NODENAME) or another --data-dir (WARREN_DATA_DIR), or rename the node with "ctl rename_cluster_node ${stored.name} ${name}"`,
    )
  }
  return stored
}

/** Like `readIdentity`, but accepts any node name. */
export async function readAnyIdentity(disk: Pick<Disk, 'readFile'>): Promise<Identity | undefined> {
  const bytes = await disk.readFile(IDENTITY_FILE)
  if (bytes === undefined) return undefined
  const stored = parse(bytes)
  if (stored.formatVersion !== FORMAT_VERSION) {
    throw new IdentityError(
      `${IDENTITY_FILE} has format ${stored.formatVersion}; this version reads ${FORMAT_VERSION}. Start the version that wrote it.`,
    )
  }
  return stored
}

export async function writeIdentity(disk: Disk, identity: Identity): Promise<void> {
  const text = `${JSON.stringify({ formatVersion: FORMAT_VERSION, ...identity }, undefined, 2)}\n`
  await disk.replaceFile(IDENTITY_FILE, Buffer.from(text))
}

function parse(bytes: Uint8Array): Identity & { readonly formatVersion: number } {
  try {
    const stored = JSON.parse(Buffer.from(bytes).toString()) as Identity & { formatVersion: number }
    if (typeof stored.id !== 'string' || typeof stored.incarnation !== 'number' || !Array.isArray(stored.contacts)) {
      throw new Error('fields are missing')
    }
    return stored
  } catch (error) {
    throw new IdentityError(
      `${IDENTITY_FILE} cannot be read: ${String(error)}. Restore it from a backup, or remove the data directory.`,
      { cause: error },
    )
  }
}
