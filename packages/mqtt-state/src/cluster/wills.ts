/**
 * The wills of this node's MQTT clients, from the CONNECT until they are published or discarded. One other node, the
 * backup, has a copy of each in memory, and publishes it when this node is declared down (`WillCopies`).
 *
 * WILL-1 A client that connects again anywhere discards the copy, so a late will does not follow its new messages.
 * WILL-2 The copy is discarded after the will has been published. A failure in between publishes the will twice.
 * WILL-3 A will is lost if its node and the backup fail together. A cluster of one node stores the copies in its
 * message log instead, and publishes them after its next start.
 * WILL-4 A will is checked when it is published. The backup cannot ask an authentication backend on the user's behalf,
 * and older versions check nothing, so the backup has a copy only while the user has the permission.
 * WILL-5 A will must not follow a later connection of its client, which may be on a node that could not reach this one.
 * So before each attempt, the node confirms that it has not been declared down, and that no node has the client
 * connected.
 * WILL-6 A will that is already under way cannot be recalled. It names its connection, so that `WillFences` can discard
 * it.
 * WILL-7 A node that was declared unreachable forgets its wills and copies, as a restart would. Its backup publishes the
 * wills even if the node has returned by then, and the nodes whose backup it was send their copies again.
 * WILL-8 A connection that is accepted before an earlier one has processed its input (MQTTCONN-7) displaces that one's
 * will, so a node failure publishes only one of them. Either connection restores its will if it ends without DISCONNECT.
 */

import { type Principal, UNRESTRICTED } from '@warren/auth'
import type { Lease } from '@warren/broker'
import { BatchedRequest } from '@warren/cluster'
import { withMqttOrigin } from '@warren/codec'
import { assert, type Timer, type UserName } from '@warren/kernel'
import { type MemberRecord, MQTT_WILL_FENCING } from '@warren/model'
import { type BrokerContext, Grants, interceptIncoming, whenAll } from '@warren/session'
import type { TopicSpace } from '../rules/names.ts'
import { MqttPermissions, type PublishDecision } from '../rules/permissions.ts'
import type { Fence, NodePublisher } from './node-publisher.ts'
import { hasRunEnded, ownRun } from './node-run.ts'
import { type CopiedWill, WillCopies } from './will-copies.ts'
import type { WillFences } from './will-fences.ts'

/** The longest delay of a timer: about 24 days. */
const DELAY_MS_MAX = 2 ** 31 - 1
/** The heap memory of a will or a copy, besides its content. */
const WILL_BYTES = 1_024
/** How often a will without permission is checked again. A backend is asked about an allowed one about as often. */
const RECHECK_MS = 30_000

export interface Will {
  readonly space: TopicSpace
  readonly content: Buffer
  /** Already limited to the session's expiry interval. */
  readonly delayMs: number
  readonly principal: Principal
  /** As in `MqttOrigin`. Undefined in a copy from an older version. */
  readonly connectedMs: number | undefined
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
}

export class Wills {
  readonly #broker: BrokerContext
  readonly #publisher: NodePublisher
  readonly #fences: WillFences
  readonly #copies: WillCopies
  readonly #isConnected: BatchedRequest<string, boolean>
  /** By client. */
  readonly #own = new Map<string, OwnWill>()
  /** By client, in the order of `atMs`: the next check of each will that lacks its permission. */
  readonly #rechecks = new Map<string, { readonly atMs: number; check(): void }>()
  /** The number of wills that are under way, by client. A will that was discarded meanwhile still counts. */
  readonly #underWay = new Map<string, number>()
  readonly #isConnectedLocally: (key: string) => boolean
  /** WILL-8 */
  #displaced = new WeakSet<Will>()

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
      done(isConnected(key)),
    )
    this.#copies = new WillCopies(broker, {
      keys: () => this.#own.keys(),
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
    }

    // WILL-4. The backup's copy follows the permission, which is checked again after a revocation.
    const setPermitted = (isPermitted: boolean): void => {
      if (this.#own.get(key) !== own) return
      if (own.isPermitted !== isPermitted) this.#copies.copyLater(key)
      own.isPermitted = isPermitted
      if (!isPermitted) this.#rechecks.set(key, { atMs: this.#broker.clock.nowMs() + RECHECK_MS, check })
    }
    const check = (): void =>
      this.#check(will, (decision) => {
        if (decision.ok) grants?.hold(own, decision.value.grants, () => setPermitted(false))
        setPermitted(decision.ok)
      })

    const other = this.of(key)
    if (other !== undefined) this.#displaced.add(other)
    this.discard(key)
    this.#own.set(key, own)
    check()
  }

  /** WILL-8. Does nothing unless the will was displaced, or if a later connection is already served (WILL-5). */
  restore(key: string, will: Will, grants: Grants): void {
    if (this.#displaced.has(will) && !this.#isConnectedLocally(key)) this.connected(key, will, grants)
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

  /** WILL-7 */
  abandon(): void {
    for (const key of this.#own.keys()) this.discard(key)
    this.#displaced = new WeakSet()
    this.#copies.abandon()
  }

  /** Discards the user's wills, so that none is published for a later user of the same name. O(wills). */
  userDeleted(name: UserName): void {
    for (const [key, { will }] of this.#own) if (will.principal.name === name) this.discard(key)
    this.#copies.discardHeldOf(name)
  }

  /** The connection has ended. `done` is called once the will is published, or at once if it is delayed. */
  disconnected(key: string, delayMsMax: number, done: () => void): void {
    const own = this.#own.get(key)
    const delayMs = Math.min(own?.will.delayMs ?? 0, delayMsMax, DELAY_MS_MAX)
    if (own === undefined || delayMs === 0) {
      this.#publish(key, done)
      return
    }

    own.timer = this.#broker.timers.after(delayMs, () => this.#publish(key, () => {}))
    done()
  }

  /** The client has connected again. `done` is called once no earlier will of it can follow from this node. */
  reconnected(key: string, endsSession: boolean, done: () => void): void {
    this.#copies.discardHeld(key) // WILL-1

    // A delayed will is published only if its session ends (MQTT-3.1.3-9).
    const own = this.#own.get(key)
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
      const isReplaced = this.#fences.latestMs(key) > (will.connectedMs ?? Number.POSITIVE_INFINITY)
      if (isReplaced || !this.#mayAdopt(key, will)) return

      this.connected(key, adopted(will))
      this.disconnected(key, Number.POSITIVE_INFINITY, () => {})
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

  /** WILL-8. A copy displaces only the will of an earlier connection that still processes its input. */
  #mayAdopt(key: string, { connectedMs = 0 }: CopiedWill): boolean {
    const own = this.#own.get(key)
    if (own === undefined) return true
    const isFinishing = own.timer === undefined && own.whenPublished === undefined && !this.#isConnectedLocally(key)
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
      if (isCurrent()) this.discard(key)
      for (const caller of callers) caller()
    }

    // WILL-4 checks the permission now, and WILL-5 the connections before each attempt.
    const fence: Fence = (decided) => this.#fence(key, (verdict) => decided(isCurrent() ? verdict : 'obsolete'))
    this.#check({ ...own.will, content: this.#stampedContent(key, own.will) }, (decision) => {
      if (decision.ok) this.#publisher.publish(own.will.space, decision.value.content, ended, { fence })
      else ended()
    })
  }

  /** METER-3 */
  #meter({ isMetered, will: { space, principal, content } }: OwnWill): void {
    const { meters } = this.#broker
    if (isMetered && meters.isOn) meters.countForced(space.vhost, principal.name, content.length)
  }

  /** The will's content with the headers that the broker adds. */
  #stampedContent(key: string, { space, connectedMs, content }: Will): Buffer {
    const clientId = key.slice(key.indexOf(':') + 1 + space.vhost.length) // See `mqttClientKey`.

    // WILL-6
    const hasFencing = this.#broker.metadata.metadata.featureFlags.has(MQTT_WILL_FENCING.name)
    const named =
      connectedMs !== undefined && hasFencing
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
  #fence(key: string, decided: Parameters<Fence>[0]): void {
    const { metadata } = this.#broker
    const self = ownRun(this.#broker)
    const members = [...metadata.metadata.members()]
    if (members.length === 1) {
      decided('current')
      return
    }

    let isConnected = false
    const ask = (member: MemberRecord, answered: () => void): void =>
      this.#isConnected.ask(member.id, key, (answer) => {
        isConnected ||= answer === true
        answered()
      })

    // After the barrier, this node's metadata shows whether it has been declared down.
    const confirmed = (error: unknown): void => {
      if (error !== undefined) decided(metadata.servesAlone ? 'current' : 'unknown')
      else decided(hasRunEnded(this.#broker, self) ? 'obsolete' : 'current')
    }

    const reachable = members.filter((member) => member.running && metadata.reachable(member.id))
    whenAll(reachable, ask, () => {
      if (isConnected) decided('obsolete')
      else if (metadata.servesAlone) decided('current')
      else metadata.barrier(confirmed)
    })
  }

  /** The node of the will's connection has admitted the will at CONNECT. */
  #leaseFor({ space, content }: Will | CopiedWill): Lease {
    const lease = this.#broker.account.ofVhost(space.vhost).lease('subscription')
    lease.resizeAdmitted(willBytes(content))
    return lease
  }

  #check({ space, content, principal }: Will, done: (decision: PublishDecision) => void): void {
    const grants = new Grants(this.#broker.metadata, { principal, vhost: space.vhost })
    new MqttPermissions(this.#broker, space, { principal, grants }).checkPublish(content, done)
  }

  #permittedCopy(key: string): CopiedWill | undefined {
    const own = this.#own.get(key)
    return own?.isPermitted === true ? copyOf(own.will) : undefined
  }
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
