/**
 * Acts on the health of the members. The Raft leader proposes their demotions, and every node keeps their history, so that
 * a new leader continues the waits. A demotion changes no lease, and is safe whenever it happens (DEMOTION-1).
 *
 * HEALTH-3 A Raft leader that must be demoted first transfers its leadership to a witness. One behind a slow link only
 * transfers it, because all leases and declarations cross that link.
 * HEALTH-4 A demotion ends only after a time without the fault, which doubles with each relapse.
 * HEALTH-5 The demotion of a member that has recovered ends at once when the majority needs that member.
 * HEALTH-6 If a member becomes slow while another has just recovered through its demotion, the delay has followed the load.
 * That member is not demoted as slow until it has long been healthy, or the leaders of an overloaded cluster would move in
 * a circle. This covers the limits that a node cannot read, such as those of a hypervisor or a cloud disk (see HEALTH-8
 * for CPU quotas).
 */
import type { NodeId } from '@warren/kernel'
import type { Demotion, MemberRecord } from '@warren/model'
import type { ClusterHost } from '../host/cluster-host.ts'
import { faultOf, isHanging, NO_FAULT } from './health-rules.ts'
import type { HealthWatch } from './health-watch.ts'

/** HEALTH-4. `hung` gives way to `slow` soon, because a mirrored queue may have only one other copy meanwhile. */
const HOLD_MS: Readonly<Record<Demotion, number>> = { hung: 5_000, slow: 30_000 }
const DOUBLINGS_MAX = 4
/** Longer than the longest wait. A member that has had no fault for this long starts with the shortest wait again. */
const HISTORY_MS = 1_800_000
/** A transfer blocks proposals for up to a second, so a failed one is not repeated at once. */
const TRANSFER_MS = 3_000
/** HEALTH-5 can end a demotion just before a follower learns that the next member is slow (HEALTH-6). */
const JUST_DEMOTED_MS = 2_000

interface History {
  readonly incarnation: number
  demotion: Demotion | undefined
  /** How often the demotion has begun, or has become `hung`. */
  count: number
  /** The last tick at which the member was demoted. */
  demotedAtMs: number
  /** When the member last deserved each demotion. */
  readonly deservedAtMs: Record<Demotion, number>
}

/** A demotion lasts for a time without the fault, which doubles with each relapse. */
function isHeld({ count, deservedAtMs }: History, demotion: Demotion, nowMs: number): boolean {
  return nowMs - deservedAtMs[demotion] < HOLD_MS[demotion] * 2 ** Math.min(count - 1, DOUBLINGS_MAX)
}

export class Demotions {
  readonly #host: ClusterHost
  readonly #health: HealthWatch
  readonly #histories = new Map<NodeId, History>()
  /** HEALTH-6: when each member was last slow from the load that it had taken over. */
  readonly #overloadedAtMs = new Map<NodeId, number>()
  readonly #proposed = new Set<NodeId>()
  #transferredAtMs = Number.NEGATIVE_INFINITY

  constructor(host: ClusterHost, health: HealthWatch) {
    this.#host = host
    this.#health = health
  }

  tick(nowMs: number): void {
    const { metadata, node, self } = this.#host
    for (const [id, { incarnation, demotion, deservedAtMs }] of this.#histories) {
      const isOver = demotion === undefined && nowMs - deservedAtMs.slow > HISTORY_MS
      if (isOver || metadata.member(id)?.incarnation !== incarnation) this.#histories.delete(id)
    }
    for (const [id, atMs] of this.#overloadedAtMs) if (nowMs - atMs > HISTORY_MS) this.#overloadedAtMs.delete(id)

    for (const member of metadata.members()) {
      if (!member.running) continue
      if (this.#isOverloaded(member, nowMs)) this.#overloadedAtMs.set(member.id, nowMs)
      const deserved = this.#deservedBy(member)
      const history = this.#record(member, deserved, nowMs)
      if (node.role !== 'leader') continue

      const next = history === undefined ? deserved : this.#next(member, deserved, history, nowMs)
      const successor = member.id === self.id ? this.#successor(deserved) : undefined
      if (successor !== undefined)
        this.#transfer(successor, nowMs) // A Raft leader hands over before it is demoted.
      else if (next !== member.demotion) this.#propose(member, next)
    }
  }

  /**
   * Whether the delay has only followed the load from a demoted member. Another demotion would move leaders in a
   * circle.
   */
  #isOverloaded({ id, demotion }: MemberRecord, nowMs: number): boolean {
    const wasOverloaded = this.#overloadedAtMs.has(id)
    if ((this.#histories.size === 0 && !wasOverloaded) || demotion !== undefined) return false
    const stateOf = (node: NodeId): string => faultOf(this.#health.reportOf(node)).state
    const hasJustRecovered = ([other, history]: [NodeId, History]): boolean =>
      stateOf(other) === 'healthy' && nowMs - history.demotedAtMs < JUST_DEMOTED_MS
    return stateOf(id) === 'slow' && (wasOverloaded || [...this.#histories].some(hasJustRecovered))
  }

  #deservedBy({ id, demotion }: MemberRecord): Demotion | undefined {
    if (this.#health.witnessesAgainst(id).length === 0) return undefined
    const report = this.#health.reportOf(id)
    if (faultOf(report).state === 'slow') return this.#overloadedAtMs.has(id) ? undefined : 'slow'
    // A hang that is over prolongs a demotion, but begins none.
    return isHanging(report) ? 'hung' : demotion
  }

  /** Returns undefined for a member that has not been demoted lately. */
  #record(member: MemberRecord, deserved: Demotion | undefined, nowMs: number): History | undefined {
    const { id, incarnation, demotion } = member
    if (demotion !== undefined && !this.#histories.has(id))
      this.#histories.set(id, {
        incarnation,
        demotion: undefined,
        count: 0,
        demotedAtMs: nowMs,
        deservedAtMs: { slow: 0, hung: 0 },
      })
    const history = this.#histories.get(id)
    if (history === undefined) return undefined

    const hasChanged = demotion !== history.demotion
    const hasWorsened = hasChanged && (history.demotion === undefined || demotion === 'hung')
    if (hasChanged) this.#log(member, hasWorsened)
    if (hasWorsened) history.count += 1
    if (hasWorsened || deserved !== undefined) history.deservedAtMs.slow = nowMs
    if (hasWorsened || deserved === 'hung') history.deservedAtMs.hung = nowMs
    if (demotion !== undefined) history.demotedAtMs = nowMs
    history.demotion = demotion
    return history
  }

  #next({ id }: MemberRecord, deserved: Demotion | undefined, history: History, nowMs: number): Demotion | undefined {
    const { demotion } = history
    if (demotion === undefined || deserved === 'hung') return deserved

    const report = this.#health.reportOf(id)
    if (report === undefined || isHanging(report)) return demotion
    if (faultOf(report) === NO_FAULT && this.#health.isNeeded(id)) return undefined

    if (isHeld(history, demotion, nowMs)) return demotion
    return demotion === 'hung' ? 'slow' : undefined
  }

  /** A witness that reaches fewer members would return the leadership (`LeaderDuties`). */
  #successor(deserved: Demotion | undefined): NodeId | undefined {
    const { self, node, metadata, canReach, reachableFrom, isStoreBehind } = this.#host
    const candidates =
      deserved === undefined ? this.#health.votersWithBetterLinks() : this.#health.witnessesAgainst(self.id)
    if (candidates.length === 0) return undefined

    const reachable = metadata.members().filter(({ id }) => canReach(id))
    const reachesAll = (voter: NodeId): boolean =>
      reachable.every(({ id }) => id === voter || reachableFrom(voter).includes(id))
    const matchOf = (voter: NodeId): number => node.progress(voter)?.matchIndex ?? 0
    return candidates
      .filter((voter) => !isStoreBehind(voter) && reachesAll(voter))
      .sort((a, b) => matchOf(b) - matchOf(a))[0]
  }

  #transfer(successor: NodeId, nowMs: number): void {
    if (nowMs - this.#transferredAtMs < TRANSFER_MS) return
    const { node, metadata, log, wake } = this.#host
    this.#transferredAtMs = nowMs
    log.warn('this node is slow or its disk hangs: transferring raft leadership', {
      to: metadata.member(successor)?.name,
    })
    node.transferLeadership(successor)
    wake()
  }

  #propose({ id, incarnation }: MemberRecord, demotion: Demotion | undefined): void {
    if (this.#proposed.has(id)) return
    this.#proposed.add(id)
    this.#host.propose({ kind: 'setDemotion', node: id, incarnation, demotion }, () => void this.#proposed.delete(id))
  }

  #log({ id, name: node, demotion }: MemberRecord, hasWorsened: boolean): void {
    const { log } = this.#host
    const { part } = faultOf(this.#health.reportOf(id))
    if (hasWorsened)
      log.warn('node demoted: other nodes take over its replicated queues', { node, part, state: demotion })
    else if (demotion === undefined) log.info('node is no longer demoted: it may lead queues again', { node })
    else log.info('disk no longer hangs: the node rejoins its mirrored queues', { node })
  }
}
