/** Holds this node's identity in memory and in its file. A change is written before anything relies on it. */

import type { MetadataService, Peer, Superseded } from '@warren/cluster'
import { type Disk, DiskFullError, type Incarnation, type NodeId, type QueueUid, retryWhileFull } from '@warren/kernel'
import { FOUNDING_LINEAGE, type Metadata } from '@warren/model'
import { type PartedMirror, rememberHistory } from '@warren/salvage'
import type { HeartbeatRecord } from './failover-timeout.ts'
import { rememberChanges } from './history/lost-changes.ts'
import { rememberDefinitions } from './history/lost-definitions.ts'
import type { StartRecord } from './history/restored-node.ts'
import { type Identity, writeIdentity } from './identity-file.ts'

/** Bounds the file of a cluster whose nodes keep getting new names. */
const FORMER_MEMBERS_MAX = 1_000

export interface IdentityFiles {
  readonly disk: Disk
  /** Removes the folders and files that data-entries.ts lists. */
  readonly wipe: () => Promise<void>
  /** Removes the Raft log and snapshot. */
  readonly forgetRaft: () => Promise<void>
}

/** The final state of a lineage that the node leaves. */
export interface LeftHistory {
  readonly metadata: Metadata
  readonly partedOf: (uid: QueueUid) => readonly PartedMirror[]
  readonly divergedAt?: number | undefined
  readonly wasReplaced?: boolean
}

export class IdentityStore {
  readonly #files: IdentityFiles
  #now: Identity
  #write: Promise<void> = Promise.resolve()

  constructor(files: IdentityFiles, identity: Identity) {
    this.#files = files
    this.#now = identity
  }

  get now(): Identity {
    return this.#now
  }

  /**
   * Resolves when pending changes are in the file. On a full disk the file keeps its previous contents, as after a
   * crash.
   */
  written(): Promise<void> {
    return this.#write.catch((error: unknown) => {
      if (!(error instanceof DiskFullError)) throw error
    })
  }

  keep(identity: Identity): Promise<void> {
    this.#now = identity
    // The whole file is written each time, so the next write makes up for a failed one.
    this.#write = this.#write.catch(() => undefined).then(() => writeIdentity(this.#files.disk, identity))
    return this.#write
  }

  /**
   * Takes a new identity and wipes the data. After a crash in between, `mustWipe` makes the next start finish the job.
   */
  async become(identity: Identity): Promise<void> {
    await this.keep({ ...identity, mustWipe: true })
    await this.#wipe()
  }

  /** Counts a new incarnation, after finishing any removal that a crash interrupted. */
  async boot(): Promise<Identity> {
    await this.#wipe()
    await this.#forgetRaft()
    const { incarnation: previous, unannounced } = this.#now
    const incarnation = (previous + 1) as Incarnation
    const first = unannounced?.last === previous ? unannounced.first : incarnation
    await this.keep({ ...this.#now, incarnation, unannounced: { first, last: incarnation }, renamedFrom: undefined })
    return this.#now
  }

  /** RESTORED-1, for the start that `boot` has just counted. */
  startRecord(): StartRecord & HeartbeatRecord {
    const { incarnation, unannounced } = this.#now
    return {
      firstUnannounced: unannounced?.first ?? incarnation,
      storedHeartbeatMs: this.#now.heartbeatMs,
      storeHeartbeat: (heartbeatMs) => this.keep({ ...this.#now, heartbeatMs }),
      storeAnnouncement: () => this.keep({ ...this.#now, unannounced: undefined }),
      isOutdated: this.#now.isOutdated === true,
      hasHoles: this.#now.hasHoles === true,
      storeHoles: (hasHoles) => this.keep({ ...this.#now, hasHoles: hasHoles || undefined }),
      storeLossReport: () => this.keep({ ...this.#now, isOutdated: undefined }),
    }
  }

  /** Leaves the current lineage, with its Raft state, for the one that won. */
  async follow({ lineage, promotions, members, divergedAt }: Superseded, left: LeftHistory): Promise<void> {
    await this.rememberHistory({ ...left, divergedAt })
    await rememberDefinitions(this.#files.disk, left.metadata, divergedAt)
    await rememberChanges(this.#files.disk, left.metadata, divergedAt) // The merge continues even if this fails.
    const contacts = members.filter(({ id }) => id !== this.#now.id)
    const blank = { isOnlyDisc: false, lacksMetadata: true, mustForgetRaft: true }
    const isOutdated = divergedAt === undefined ? this.#now.isOutdated : true
    await this.keep({ ...this.#now, contacts, lineage, promotions, isOutdated, ...blank })
    await this.#forgetRaft()
  }

  /** Makes the next start save the messages that the cluster may lack. */
  async rememberHistory(left: LeftHistory): Promise<void> {
    const { id: self, lineage: lost, incarnation } = this.#now
    const sites = { promotions: this.#now.promotions, wasStandby: this.#now.isStandby }
    await rememberHistory(this.#files.disk, { ...left, self, incarnation, sites, lineage: lost ?? FOUNDING_LINEAGE })
  }

  /** Stores what the next start, or a reset while the other nodes are down, must know without the metadata. */
  watch(service: MetadataService, onFailure: (error: unknown) => void): void {
    const store = (): void => void retryWhileFull(this.#files.disk, () => this.keep(this.#now)).catch(onFailure)
    service.onMembers((members) => {
      // An additional node never leads the cluster, and a node with only its own group is not clustered.
      const isContact = ({ id }: Peer): boolean =>
        id !== this.#now.id && service.current.member(id)?.firstNode === undefined
      const contacts = members.filter(isContact)
      const isOnlyDisc = isOnlyDiscNode(service.current, this.#now.id)
      const { lineage, promotions: count } = service.status()
      // A cluster without a standby site stores neither field.
      const promotions = count > 0 ? count : undefined
      const isStandby = service.current.member(this.#now.id)?.isStandby || undefined
      const isSameSite = promotions === this.#now.promotions && isStandby === this.#now.isStandby
      const { contacts: known, isOnlyDisc: wasOnlyDisc, lineage: followed, lacksMetadata } = this.#now
      const isSame = isOnlyDisc === wasOnlyDisc && lineage === followed && sameContacts(contacts, known)
      if (isSame && isSameSite && lacksMetadata !== true) return
      const formedAtMs = contacts.length === 0 ? this.#now.formedAtMs : undefined
      this.#now = {
        ...this.#now,
        contacts,
        isOnlyDisc,
        lineage,
        promotions,
        isStandby,
        formedAtMs,
        founding: withMembers(this.#now.founding, members),
        lacksMetadata: false,
      }
      store()
    })
    service.onPartition((event) => {
      if (event.kind !== 'outranked') return
      this.#now = { ...this.#now, knownPromotions: event.knownPromotions }
      store()
    })
  }

  async #wipe(): Promise<void> {
    const { mustWipe, ...identity } = this.#now
    if (mustWipe !== true) return
    await this.#files.wipe()
    await this.keep(identity)
  }

  async #forgetRaft(): Promise<void> {
    if (this.#now.mustForgetRaft !== true) return
    await this.#files.forgetRaft()
    await this.keep({ ...this.#now, mustForgetRaft: false })
  }
}

function withMembers(founding: Identity['founding'], members: readonly Peer[]): Identity['founding'] {
  if (founding === undefined) return undefined
  const names = members.map(({ name }) => name)
  const former = founding.members.filter((name) => !names.includes(name))
  return { ...founding, members: [...former.slice(-FORMER_MEMBERS_MAX), ...names] }
}

function sameContacts(a: readonly Peer[], b: readonly Peer[]): boolean {
  return JSON.stringify(a) === JSON.stringify(b)
}

/** The last disc node of a cluster may not leave it. */
function isOnlyDiscNode(metadata: Metadata, self: NodeId): boolean {
  let isDisc = false
  for (const { id, role } of metadata.members()) {
    if (role !== 'disc') continue
    if (id !== self) return false
    isDisc = true
  }
  return isDisc
}
