/**
 * The wills of this node's MQTT clients, from the CONNECT until they are published or discarded. One other node, the
 * backup, has a copy of each in memory, and publishes it when this node is declared down (`WillCopies`).
 *
 * WILL-1 A client that connects again anywhere discards the copy, so a late will does not follow its new messages.
 * WILL-2 The copy is discarded after the will has been published. A failure in between publishes the will twice.
 * WILL-3 A will is lost if its node and the backup fail together. A cluster of one node stores the copies in its
 * message log instead, and publishes them after its next start.
 * WILL-4 A will is checked when it is published. The backup cannot ask an authentication backend on the user's behalf,
 * so the backup has a copy only while the user has the permission.
 * WILL-5 A will must not follow a later connection of its client, which may be on a node that could not reach this one.
 * So before each attempt, the node confirms that it has not been declared down, and that no node has the client
 * connected or has a fence against the will. Any node's fence counts, because a queue's leader loses its own in a restart.
 * WILL-6 A will that is already under way cannot be recalled. It names its connection, so that `WillFences` can discard
 * it.
 * WILL-7 A node that was declared unreachable forgets its wills and copies, as a restart would. Its backup publishes the
 * wills even if the node has returned by then, and the nodes whose backup it was send their copies again.
 * WILL-8 A connection that is accepted before an earlier one has processed its input (MQTTCONN-7) displaces that one's
 * will. Either connection restores its will if it ends without DISCONNECT. Until then the copy has both wills, and a
 * node failure publishes them in order. Before it is served, the later connection raises a fence against that copy.
 * WILL-9 The nodes of a node group fail together, so their backups are in other groups. If there is none, the first node is
 * the backup, and stores all copies as in WILL-3. It publishes them once its group has started, and so all queues run.
 */

import { type Principal, UNRESTRICTED } from '@warren/auth'
import { BatchedRequest } from '@warren/cluster'
import { withMqttOrigin } from '@warren/codec'
import { assert, type Timer, type UserName } from '@warren/kernel'
import type { MemberRecord } from '@warren/model'
import type { Lease } from '@warren/resources'
import { type BrokerContext, Grants, interceptIncoming, whenAll } from '@warren/session'
import type { TopicSpace } from '../rules/names.ts'
import { MqttPermissions, type PublishDecision } from '../rules/permissions.ts'
import type { Fence, NodePublisher } from './node-publisher.ts'
import { hasRunEnded, ownRun } from './node-run.ts'
import { type CopiedWill, WillCopies } from './will-copies.ts'
import type { WillFences } from './will-fences.ts'

/** The heap memory of a will or a copy, besides its content. */
const WILL_BYTES = 1_024
/** How often a will without permission is checked again. A backend is asked about an allowed one about as often. */
const RECHECK_MS = 30_000
/** Limits the size of a copy. A client that has more displaced wills waits for its CONNACK. */
const DISPLACED_BYTES_MAX = 65_536

export interface Will {
  readonly space: TopicSpace
  readonly content: Buffer
  /** Already limited to the session's expiry interval. */
  readonly delayMs: number
  readonly principal: Principal
  /** As in `MqttOrigin`. Undefined in a copy that an old release has stored. */
  readonly connectedMs: number | undefined
}

/** A connection that was accepted early (WILL-8). */
interface Successor {
  readonly connectedMs: number
  readonly endsSession: boolean
}

interface OwnWill {
  readonly will: Will
  readonly lease: Lease
  /** METER-3. False for the will of a failed node, because its client must be able to reconnect at once. */
  readonly isMetered: boolean
  /** Set once the connection has ended. */
  timer: Timer | undefined
  /** Whether the backup should have a copy (WILL-4). */
  isPermitted: boolean
  /** Defined while the will is being published: the callers that wait for that. */
  whenPublished: (() => void)[] | undefined
  successor: Successor | undefined
  /** The wills of the same copy that are published after this adopted one. */
  following: readonly CopiedWill[] | undefined
}

export class Wills {
  readonly #broker: BrokerContext
  readonly #publisher: NodePublisher
  readonly #fences: WillFences
  readonly #copies: WillCopies
  /** The answer is true if the client is connected, and otherwise the node's `fenceMs`. */
  readonly #isConnected: BatchedRequest<string, true | number>
  /** By client. */
  readonly #own = new Map<string, OwnWill>()
  /** By client, in the order of `atMs`: the next check of each will that lacks its permission. */
  readonly #rechecks = new Map<string, { readonly atMs: number; check(): void }>()
  /** The number of wills that are under way, by client. A will that was discarded meanwhile still counts. */
  readonly #underWay = new Map<string, number>()
  readonly #isConnectedLocally: (key: string) => boolean
  /** By client (WILL-8). */
  readonly #displaced = new Map<string, readonly OwnWill[]>()

  constructor(
    broker: BrokerContext,
    publisher: NodePublisher,
    fences: WillFences,
    isConnected: (key: string) => boolean,
  ) {
    this.#broker = broker
    this.#publisher = publisher
    this.#fences = fences
    this.#isConnectedLocally = isConnected
    this.#isConnected = new BatchedRequest(broker, { name: 'mqtt.connected', batchMax: 256 }, (key, done) =>
      done(isConnected(key) || fences.fenceMs(key)),
    )
    this.#copies = new WillCopies(broker, {
      keys: () => [...this.#own.keys(), ...this.#displaced.keys()],
      permittedCopy: (key) => this.#permittedCopy(key),
      leaseFor: (will) => this.#leaseFor(will),
    })
  }

  /** `grants` are those of the connection, and absent for the will of a failed node. */
  connected(key: string, will: Will, grants?: Grants): void {
    const own: OwnWill = {
      will,
      lease: this.#leaseFor(will),
      isMetered: grants !== undefined,
      timer: undefined,
      isPermitted: false,
      whenPublished: undefined,
      successor: undefined,
      following: undefined,
    }

    // WILL-4. The backup's copy follows the permission, which is checked again after a revocation.
    const setPermitted = (isPermitted: boolean): void => {
      if (!this.#allOf(key).includes(own)) return
      if (own.isPermitted !== isPermitted) this.#copies.copyLater(key)
      own.isPermitted = isPermitted
      if (!isPermitted) this.#rechecks.set(key, { atMs: this.#broker.clock.nowMs() + RECHECK_MS, check })
    }
    const check = (): void =>
      this.#check(will, (decision) => {
        if (decision.ok) grants?.hold(own, decision.value.grants, () => setPermitted(false))
        setPermitted(decision.ok)
      })

    this.#setCurrent(key, own)
    check()
  }

  /** False if another will would cancel one that is being published, or make the copy too large. */
  mayDisplace(key: string): boolean {
    const bytes = this.#displaced.get(key)?.reduce((sum, { lease }) => sum + lease.bytes, 0) ?? 0
    return !this.isUnderWay(key) && bytes < DISPLACED_BYTES_MAX
  }

  /** WILL-8. The takeover has discarded the copy of the earlier wills. Returns whether there are any to copy again. */
  copyEarlier(key: string, successor: Successor): boolean {
    const earlier = this.#allOf(key).filter((own) => !hasEnded(own))
    if (earlier.length === 0) return false

    for (const own of earlier) own.successor = successor
    this.#copies.copyLater(key)
    return true
  }

  /** WILL-8. Makes a displaced will the current one, unless a later connection is already served (WILL-5). */
  restore(key: string, will: Will, done: () => void): void {
    const isDisplaced = this.#displaced.get(key)?.some((own) => own.will === will) === true
    const waiters = this.#own.get(key)?.whenPublished
    if (isDisplaced && waiters !== undefined) {
      waiters.push(() => this.restore(key, will, done))
      return
    }

    const own = this.#takeDisplaced(key, will)
    if (this.#isConnectedLocally(key)) own?.lease.release()
    else if (own !== undefined) this.#setCurrent(key, own)
    done()
  }

  /** Discards the will of one connection, whether it is current or displaced. */
  withdraw(key: string, will: Will): void {
    if (this.of(key) === will) this.discard(key)
    else this.#takeDisplaced(key, will)?.lease.release()
  }

  /** A later connection of the client replaces the will. */
  of(key: string): Will | undefined {
    return this.#own.get(key)?.will
  }

  isUnderWay(key: string): boolean {
    return this.#underWay.has(key)
  }

  discard(key: string): void {
    const own = this.#own.get(key)
    if (own === undefined) return

    own.timer?.cancel()
    this.#own.delete(key)
    this.#rechecks.delete(key)
    own.lease.release()
    this.#copies.copyLater(key)
  }

  /** Forgets the wills and copies, as a restart would. The backup publishes the wills of an unreachable node. */
  abandon(): void {
    for (const key of this.#own.keys()) this.discard(key)
    for (const [key, all] of this.#displaced) for (const { will } of all) this.withdraw(key, will)
    this.#copies.abandon()
  }

  /** Discards the user's wills, so that none is published for a later user of the same name. O(wills). */
  userDeleted(name: UserName): void {
    for (const [key, { will }] of this.#own) if (will.principal.name === name) this.discard(key)
    for (const own of this.#own.values()) own.following = own.following?.filter(({ user }) => user?.name !== name)
    for (const [key, all] of this.#displaced)
      for (const { will } of all) if (will.principal.name === name) this.withdraw(key, will)
    this.#copies.discardHeldOf(name)
  }

  /** The connection has ended. `done` is called once the will is published, or at once if it is delayed. */
  disconnected(key: string, delayMsMax: number, done: () => void): void {
    const own = this.#own.get(key)
    const delayMs = Math.min(own?.will.delayMs ?? 0, delayMsMax)
    if (own === undefined || delayMs === 0) {
      this.#publish(key, done)
      return
    }

    own.timer = this.#broker.timers.after(delayMs, () => this.#publish(key, () => {}))
    done()
  }

  /** The client has connected again. `done` is called once no earlier will of it can follow from this node. */
  reconnected(key: string, endsSession: boolean, done: () => void): void {
    this.#copies.discardHeld(key) // A late will must not follow the client's new messages.

    const own = this.#own.get(key)
    if (own !== undefined) own.following = undefined

    // A delayed will is published only if its session ends (MQTT-3.1.3-9).
    const isDelayed = own?.timer !== undefined
    const isBeingPublished = own?.whenPublished !== undefined
    if (isBeingPublished || (isDelayed && endsSession)) {
      this.#publish(key, done)
      return
    }

    if (isDelayed) this.discard(key)
    done()
  }

  /**
   * Called every second: publishes the wills of failed nodes, checks refused wills again, and replaces a failed backup.
   * O(copies).
   */
  tick(): void {
    this.#copies.takeOrphans((key, will) => {
      // WILL-1, for a copy that has arrived after the takeover.
      const isReplaced = this.#fences.latestMs(key) > (will.successorMs ?? will.connectedMs ?? Number.POSITIVE_INFINITY)
      if (isReplaced || !this.#mayAdopt(key, will)) return

      const { earlier = [], ...last } = will
      this.#adopt(key, [...earlier, last])
    })

    for (const [key, { atMs, check }] of this.#rechecks) {
      if (atMs > this.#broker.clock.nowMs()) break
      this.#rechecks.delete(key)
      check()
    }

    this.#copies.copyChanged()
  }

  /** Waits for the stored wills that are being published. The next start would otherwise publish them again. */
  afterPublishing(done: () => void): void {
    const underWay = [...this.#underWay.keys()].filter((key) => this.#copies.isStored(key))
    const waiters = underWay.map((key) => this.#own.get(key)?.whenPublished).filter((each) => each !== undefined)
    whenAll(waiters, (callers, published) => void callers.push(published), done)
  }

  stop(): void {
    for (const { timer } of this.#own.values()) timer?.cancel()
    this.#copies.stop()
  }

  #allOf(key: string): readonly OwnWill[] {
    return [...(this.#displaced.get(key) ?? []), this.#own.get(key)].filter((own) => own !== undefined)
  }

  #setCurrent(key: string, own: OwnWill): void {
    const other = this.#own.get(key)
    if (other === undefined || hasEnded(other)) this.discard(key)
    else this.#displaced.set(key, this.#allOf(key))
    this.#own.set(key, own)
    if (other !== undefined) this.#copies.copyLater(key)
  }

  #takeDisplaced(key: string, will: Will): OwnWill | undefined {
    const all = this.#displaced.get(key) ?? []
    const own = all.find((each) => each.will === will)
    if (own === undefined) return undefined

    const others = all.filter((each) => each !== own)
    if (others.length === 0) this.#displaced.delete(key)
    else this.#displaced.set(key, others)
    this.#copies.copyLater(key)
    return own
  }

  /** Publishes the wills of a failed node one after the other. Only the last one can have a delay. */
  #adopt(key: string, [first, ...following]: readonly CopiedWill[]): void {
    if (first === undefined) return
    this.connected(key, adopted(first))
    const own = this.#own.get(key)
    assert(own !== undefined, 'a new will is the current one')
    own.following = following
    this.disconnected(key, Number.POSITIVE_INFINITY, () => {})
  }

  /** WILL-8. A copy displaces only the will of an earlier connection that still processes its input. */
  #mayAdopt(key: string, { connectedMs = 0 }: CopiedWill): boolean {
    const own = this.#own.get(key)
    if (own === undefined) return true
    const isFinishing = !hasEnded(own) && !this.#isConnectedLocally(key)
    return isFinishing && (own.will.connectedMs ?? connectedMs) < connectedMs
  }

  #publish(key: string, done: () => void): void {
    const own = this.#own.get(key)
    if (own === undefined) {
      done()
      return
    }
    if (own.whenPublished !== undefined) {
      own.whenPublished.push(done) // The will is already being published.
      return
    }

    const callers = [done]
    own.whenPublished = callers
    own.timer?.cancel()
    own.timer = undefined
    this.#countUnderWay(key, 1)
    this.#meter(own)

    // WILL-2. The will, and with it the backup's copy, is discarded only after the publish.
    const isCurrent = (): boolean => this.#own.get(key) === own
    const ended = (): void => {
      this.#countUnderWay(key, -1)
      if (isCurrent()) {
        this.discard(key)
        this.#adopt(key, own.following ?? [])
      }
      for (const caller of callers) caller()
    }

    // WILL-4 checks the permission now, and WILL-5 the connections before each attempt.
    const fence: Fence = (decided) =>
      this.#fence(key, own.will, (verdict) => decided(isCurrent() ? verdict : 'obsolete'))
    this.#check({ ...own.will, content: this.#stampedContent(key, own.will) }, (decision) => {
      if (decision.ok) this.#publisher.publish(own.will.space, decision.value.content, ended, { fence })
      else ended()
    })
  }

  /** A will counts towards the rate limits, but never waits for them. */
  #meter({ isMetered, will: { space, principal, content } }: OwnWill): void {
    const { meters } = this.#broker
    if (isMetered && meters.isOn) meters.countForced(space.vhost, principal.name, content.length)
  }

  /** The will's content with the headers that the broker adds. */
  #stampedContent(key: string, { space, connectedMs, content }: Will): Buffer {
    const clientId = key.slice(key.indexOf(':') + 1 + space.vhost.length) // See `mqttClientKey`.

    // The will names its connection, so that a fence can discard it while it is under way.
    const named =
      connectedMs !== undefined
        ? withMqttOrigin(content, 0, content.length, { clientId, connectedMs, isWill: true })
        : content
    return interceptIncoming(this.#broker, { clientId }, named, 0, named.length) ?? named
  }

  #countUnderWay(key: string, change: 1 | -1): void {
    const count = (this.#underWay.get(key) ?? 0) + change
    assert(count >= 0, 'WILL-2: each publish of a will ends once')
    if (count === 0) this.#underWay.delete(key)
    else this.#underWay.set(key, count)
  }

  /** WILL-5. The barrier comes last, so that a node that is cut off while it waits for answers does not pass. */
  #fence(key: string, { connectedMs = Number.POSITIVE_INFINITY }: Will, decided: Parameters<Fence>[0]): void {
    const { metadata } = this.#broker
    const self = ownRun(this.#broker)
    const members = [...metadata.current.members()]
    if (members.length === 1) {
      decided('current')
      return
    }

    let hasReconnected = false
    const ask = (member: MemberRecord, answered: () => void): void =>
      this.#isConnected.ask(member.id, key, (answer) => {
        hasReconnected ||= answer === true || (typeof answer === 'number' && connectedMs < answer)
        answered()
      })

    // After the barrier, this node's metadata shows whether it has been declared down.
    const confirmed = (error: unknown): void => {
      if (error !== undefined) decided(metadata.servesAlone ? 'current' : 'unknown')
      else decided(hasRunEnded(this.#broker, self) ? 'obsolete' : 'current')
    }

    const reachable = members.filter((member) => member.running && metadata.reachable(member.id))
    whenAll(reachable, ask, () => {
      if (hasReconnected) decided('obsolete')
      else if (metadata.servesAlone) decided('current')
      else metadata.barrier(confirmed)
    })
  }

  /** The node of the will's connection has admitted the will at CONNECT. */
  #leaseFor({ space, content, earlier = [] }: (Will | CopiedWill) & Pick<CopiedWill, 'earlier'>): Lease {
    const lease = this.#broker.account.ofVhost(space.vhost).lease('subscription')
    lease.resizeAdmitted(earlier.reduce((sum, each) => sum + willBytes(each.content), willBytes(content)))
    return lease
  }

  #check({ space, content, principal }: Will, done: (decision: PublishDecision) => void): void {
    const grants = new Grants(this.#broker.metadata, { principal, vhost: space.vhost })
    new MqttPermissions(this.#broker, space, { principal, grants }).checkPublish(content, done)
  }

  #permittedCopy(key: string): CopiedWill | undefined {
    const all = this.#allOf(key).toSorted((one, other) => (one.will.connectedMs ?? 0) - (other.will.connectedMs ?? 0))
    const earlier = all.flatMap((own) => copiesOf(own, own === all.at(-1)))
    const last = earlier.pop()
    return last === undefined || earlier.length === 0 ? last : { ...last, earlier }
  }
}

/** Whether the will's connection has ended. */
function hasEnded({ timer, whenPublished }: OwnWill): boolean {
  return timer !== undefined || whenPublished !== undefined
}

/** The wills that a failure of this node has to publish for one connection. */
function copiesOf({ will, isPermitted, successor, following = [] }: OwnWill, isLatest: boolean): readonly CopiedWill[] {
  if (!isPermitted) return []
  if (successor === undefined) return isLatest ? [copyOf(will), ...following] : []
  if (will.delayMs > 0 && !successor.endsSession) return [] // MQTT-3.1.3-9
  return [{ ...copyOf(will), delayMs: 0, successorMs: successor.connectedMs }]
}

export function willBytes(content: Buffer | string): number {
  return WILL_BYTES + content.length
}

function copyOf({ space, content, delayMs, connectedMs, principal }: Will): CopiedWill {
  const { name, clientId, permissions } = principal
  const user = { name, clientId, isInternal: permissions === undefined }
  return { space, content: content.toString('base64'), delayMs, connectedMs, user }
}

/** Only the permissions of an internal user can be checked again on the backup (WILL-4). */
function adopted({ space, content, delayMs, connectedMs, user }: CopiedWill): Will {
  const principal: Principal = {
    name: user?.name ?? ('' as UserName), // No real user has this name.
    tags: [],
    ...(user?.clientId !== undefined && { clientId: user.clientId }),
    ...(user?.isInternal !== true && { permissions: UNRESTRICTED }),
  }
  return { space, content: Buffer.from(content, 'base64'), delayMs, connectedMs, principal }
}
