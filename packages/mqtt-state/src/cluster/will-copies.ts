/**
 * Keeps a copy of each of this node's wills on its backup, or in its message log if the cluster has one node. It also
 * holds the copies of the nodes whose backup this one is. The rules are in wills.ts.
 */

import { BatchedRequest } from '@warren/cluster'
import type { NodeId, UserName } from '@warren/kernel'
import { groupNodes, nodeGroupCount } from '@warren/model'
import type { Lease } from '@warren/resources'
import type { BrokerContext } from '@warren/session'
import type { TopicSpace } from '../rules/names.ts'
import { hasRunEnded, type NodeRun, ownRun } from './node-run.ts'
import { StoredWills } from './stored-wills.ts'

/** Keeps the requests that a new backup receives from crowding out others. */
const COPIED_AT_ONCE = 1_024
/** A group may list a node that never starts again. Any other node has recovered its queues within this time. */
const GROUP_START_MS_MAX = 600_000

/** A `Will` as JSON, with its content in base64. */
export interface CopiedWill {
  readonly space: TopicSpace
  readonly content: string
  readonly delayMs: number
  readonly connectedMs: number | undefined
  /** Absent in a copy that an old release has stored. `isInternal`: the internal database has the user's permissions. */
  readonly user?: { readonly name: UserName; readonly clientId: string | undefined; readonly isInternal: boolean }
  /** WILL-8. The `connectedMs` of a waiting connection, whose takeover does not make this copy obsolete. */
  readonly successorMs?: number
  /** WILL-8. The wills of the client's unfinished connections, oldest first. */
  readonly earlier?: readonly CopiedWill[]
}

/** `key` identifies the client. Without `will`, the copy is discarded. */
interface Copy {
  readonly from: NodeRun
  /** The backup. Absent in a stored copy. */
  readonly to?: NodeRun
  /** Increases with each change of any will, so that a delayed request has no effect. */
  readonly version: number
  readonly key: string
  readonly will: CopiedWill | undefined
}

/** The wills of this node's clients. */
export interface OwnWills {
  keys(): Iterable<string>
  /** Undefined if the client has no will, or its user lacks the permission (WILL-4). */
  permittedCopy(key: string): CopiedWill | undefined
  leaseFor(will: CopiedWill): Lease
}

export class WillCopies {
  readonly #broker: BrokerContext
  readonly #own: OwnWills
  readonly #request: BatchedRequest<Copy, true>
  /** By client: the copies from other nodes, and from this node's previous run. */
  readonly #held = new Map<string, Copy & { readonly lease: Lease }>()
  readonly #stored: StoredWills<Copy>
  /** The clients whose will the backup may not know correctly. */
  readonly #changed = new Set<string>()
  #backup: NodeRun | undefined = undefined
  #version = 0
  #unansweredCount = 0
  /** Whether some wills were not stored, because the cluster had other nodes or the log had no capacity. */
  #hasUnstored = false
  /** Undefined once the other nodes of this node's group have started. */
  #groupDeadlineMs: number | undefined
  #isStopped = false

  constructor(broker: BrokerContext, own: OwnWills) {
    this.#broker = broker
    this.#own = own
    this.#groupDeadlineMs = broker.clock.nowMs() + GROUP_START_MS_MAX

    // WILL-3. The previous run has ended, so the next tick publishes these.
    this.#stored = new StoredWills(broker)
    for (const copy of this.#stored.recover()) this.#setHeld(copy.key, copy)

    this.#request = new BatchedRequest(broker, { name: 'mqtt.will', batchMax: 256 }, (copy, done) => {
      this.#receive(copy)
      done(true)
    })
  }

  /** One of this node's wills has changed or ended. */
  copyLater(key: string): void {
    this.#changed.add(key)
    if (this.#changed.size === 1) this.#broker.timers.soon(() => this.copyChanged())
  }

  isStored(key: string): boolean {
    return this.#stored.has(key)
  }

  discardHeld(key: string): void {
    this.#setHeld(key, undefined)
  }

  discardHeldOf(user: UserName): void {
    for (const [key, copy] of this.#held) {
      const { will } = copy
      if (will?.user?.name === user) this.discardHeld(key)
      else if (will?.earlier !== undefined) {
        const earlier = will.earlier.filter((each) => each.user?.name !== user)
        this.#held.set(key, { ...copy, will: { ...will, earlier } })
      }
    }
  }

  /** Removes the copies whose node has ended, and passes each to `take`. O(copies). */
  takeOrphans(take: (key: string, will: CopiedWill) => void): void {
    if (this.#held.size === 0) return
    const group = groupNodes(this.#broker.metadata.current, this.#broker.nodeId)
    const isAlone = this.#isAlone()
    if (isAlone && this.#awaitsGroup(group)) return

    for (const [key, { from, will }] of this.#held) {
      const hasEnded = hasRunEnded(this.#broker, from)
      // The cluster has grown, so the other nodes of this group now have their backups elsewhere.
      if (!hasEnded && !isAlone && group.includes(from.id)) this.discardHeld(key)
      if (will === undefined || !hasEnded) continue
      this.discardHeld(key)
      take(key, will)
    }
  }

  /** WILL-9. A node opens its lanes after it has announced itself, so the wait ends one call later. */
  #awaitsGroup([, ...others]: readonly NodeId[]): boolean {
    const { metadata, clock } = this.#broker
    if (others.length === 0 || this.#groupDeadlineMs === undefined) return false
    const hasStarted = (id: NodeId): boolean => {
      const member = metadata.current.member(id)
      return member?.running === true && metadata.reachable(id, member.incarnation)
    }
    if (others.every(hasStarted) || clock.nowMs() >= this.#groupDeadlineMs) this.#groupDeadlineMs = undefined
    return true
  }

  #isAlone(): boolean {
    return nodeGroupCount(this.#broker.metadata.current.members()) === 1
  }

  /** WILL-7. The backup learns of no change, because it must keep its copies. */
  abandon(): void {
    for (const key of this.#held.keys()) this.discardHeld(key)
    this.#changed.clear()
  }

  stop(): void {
    this.#store()
    this.#isStopped = true
  }

  /** Sends the changed wills to the backup, or stores them. It also replaces a failed backup. */
  copyChanged(): void {
    // A node that was declared down publishes no will (WILL-5), so the backup must keep its copies.
    const from = ownRun(this.#broker)
    if (this.#unansweredCount > 0 || hasRunEnded(this.#broker, from)) return

    const backup = this.#currentBackup()
    if (backup === undefined) {
      this.#store()
      this.#changed.clear()
      return
    }

    this.#hasUnstored = true
    for (const key of this.#changed) {
      if (this.#unansweredCount === COPIED_AT_ONCE) break
      this.#send(from, backup, key)
    }
  }

  #send(from: NodeRun, to: NodeRun, key: string): void {
    const will = this.#own.permittedCopy(key)
    if (!this.#isStopped) this.#stored.set(key, undefined) // The cluster has grown.
    this.#changed.delete(key)

    this.#unansweredCount += 1
    this.#version += 1
    this.#request.ask(to.id, { from, to, version: this.#version, key, will }, (answer) => {
      this.#unansweredCount -= 1
      const repeatsAtNextTick = answer === undefined && !hasRunEnded(this.#broker, from)
      if (repeatsAtNextTick) this.#changed.add(key)
      else this.copyChanged()
    })
  }

  #receive(copy: Copy): void {
    // WILL-7. The sender has sent this will again, to its present backup.
    const isForFormerBackup = copy.to !== undefined && hasRunEnded(this.#broker, copy.to)
    if (isForFormerBackup) return

    const known = this.#held.get(copy.key)
    const isSameSource = known?.from.id === copy.from.id && known.from.incarnation === copy.from.incarnation
    const isDelayed = isSameSource && known.version >= copy.version
    if (isDelayed) return

    // A node discards only its own copy. The client may have connected to another node since.
    if (copy.will !== undefined) this.#setHeld(copy.key, copy)
    else if (isSameSource) this.discardHeld(copy.key)
    if (this.#isAlone()) this.copyLater(copy.key)
  }

  #setHeld(key: string, copy: Copy | undefined): void {
    const before = this.#held.get(key)
    before?.lease.release()
    if (before !== undefined && this.#stored.has(key)) this.copyLater(key)

    if (copy?.will === undefined) this.#held.delete(key)
    else this.#held.set(key, { ...copy, lease: this.#own.leaseFor(copy.will) })
  }

  /** WILL-3. In a larger cluster the client may connect elsewhere before this node returns, so nothing is stored. */
  #store(): void {
    if (this.#isStopped) return
    const { metadata, nodeId: id, incarnation } = this.#broker
    const isAlone = this.#isAlone() && metadata.current.member(id)?.firstNode === undefined

    // A change of the cluster's size, or of the log's capacity, concerns unchanged wills too.
    if (!isAlone) for (const key of this.#stored.keys()) this.#changed.add(key)
    else if (this.#hasUnstored && this.#stored.hasCapacity) {
      this.#hasUnstored = false
      for (const key of [...this.#own.keys(), ...this.#held.keys()]) if (!this.#stored.has(key)) this.#changed.add(key)
    }

    for (const key of this.#changed) {
      const mayStore = isAlone && this.#stored.hasCapacity
      if (!mayStore) this.#hasUnstored = true
      const will = mayStore ? this.#own.permittedCopy(key) : undefined
      const held = mayStore ? this.#held.get(key) : undefined
      const copy = will === undefined ? held : { from: { id, incarnation }, will }
      this.#stored.set(key, copy && { from: copy.from, version: 0, key, will: copy.will })
    }
  }

  /** The backup stays the same for as long as it runs. A new one is the next running node in the order of their ids. */
  #currentBackup(): NodeRun | undefined {
    const { metadata, nodeId } = this.#broker
    const group = groupNodes(metadata.current, nodeId)
    const isAlone = this.#isAlone()
    // The nodes of a group fail together, so the backup is in another group if there is one.
    const isSuitable = ({ id }: { readonly id: NodeId }): boolean =>
      isAlone ? id !== nodeId && metadata.current.member(id)?.firstNode === undefined : !group.includes(id)
    const backup = this.#backup
    if (backup !== undefined && !hasRunEnded(this.#broker, backup) && isSuitable(backup)) return backup

    const others = [...metadata.current.members()].filter((member) => member.running && isSuitable(member))
    others.sort((one, other) => (one.id < other.id ? -1 : 1))
    const next = others.find(({ id }) => id > nodeId) ?? others[0]
    this.#backup = next && { id: next.id, incarnation: next.incarnation, returns: next.returns }

    // WILL-7. A new backup has none of the copies.
    if (next !== undefined) for (const key of this.#own.keys()) this.#changed.add(key)
    return this.#backup
  }
}
