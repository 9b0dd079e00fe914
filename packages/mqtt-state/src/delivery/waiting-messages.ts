/**
 * The messages that wait for the MQTT clients of one node. A waiting message is a reference to the message log, so its
 * body is held once and can be paged out. Clients that receive it on the same terms also share the object.
 */

import { type Clock, NO_TTL, type VhostName } from '@warren/kernel'
import type { Account, Lease, MemoryRefusal } from '@warren/resources'
import type { MessageLog } from '@warren/storage'
import { storeContent } from '../leader/store-content.ts'
import type { Qos } from '../rules/contract.ts'
import type { Origin } from './flights.ts'
import type { OfferedMessage, Waiting } from './offered-message.ts'

/** The heap memory of a `Waiting` with its count in the log, and of its slot in one client's backlog. */
const MESSAGE_BYTES = 224
const SLOT_BYTES = 24

/** The waiting messages of all vhosts. */
export class NodeWaitingMessages {
  /** Summed over the clients, although they share the bodies. */
  bytes = 0
  readonly messageLog: MessageLog
  readonly clock: Clock
  readonly #account: Account
  readonly #byAccount = new WeakMap<Account, WaitingMessages>()

  constructor(messageLog: MessageLog, clock: Clock, account: Account) {
    this.messageLog = messageLog
    this.clock = clock
    this.#account = account
  }

  of(vhost: VhostName): WaitingMessages {
    const account = this.#account.ofVhost(vhost)
    const waiting = this.#byAccount.get(account) ?? new WaitingMessages(this, account)
    this.#byAccount.set(account, waiting)
    return waiting
  }
}

/** The waiting messages of one vhost. */
export class WaitingMessages {
  readonly messageLog: MessageLog
  readonly clock: Clock
  readonly #node: NodeWaitingMessages
  readonly #account: Account
  readonly #lease: Lease

  constructor(node: NodeWaitingMessages, account: Account) {
    this.messageLog = node.messageLog
    this.clock = node.clock
    this.#node = node
    this.#account = account
    this.#lease = account.lease('backlog')
  }

  /** Defined while the vhost's part of the share for backlogs is used up. */
  get refusal(): MemoryRefusal | undefined {
    return this.#account.check('backlog', MESSAGE_BYTES + SLOT_BYTES)
  }

  /** Hot path for a slow client. */
  holdOffered(
    message: OfferedMessage,
    qos: Qos,
    retain: boolean,
    subscriptionIds: readonly number[],
    origin: Origin | undefined,
    isDuplicate: boolean,
  ): Waiting {
    const shared = message.waiting[qos]
    const isHeld = shared !== undefined && shared.holders > 0 && origin === undefined
    if (isHeld && shared.retain === retain && shared.subscriptionIds === subscriptionIds) return this.hold(shared)
    const { source, start, end, ttlLeftMs } = message
    const position = message.position ?? storeContent(this.messageLog, source, start, end)
    const expiresAtMs = ttlLeftMs === NO_TTL ? Number.POSITIVE_INFINITY : this.clock.nowMs() + ttlLeftMs
    const bytes = end - start
    const waiting = this.hold({
      position,
      bytes,
      qos,
      retain,
      subscriptionIds,
      expiresAtMs,
      origin,
      isDuplicate,
      holders: 0,
    })
    if (message.position === undefined) this.messageLog.release(position)
    // A message with an origin is never shared, and would keep its queue in memory until the next one is offered.
    if (origin === undefined) message.waiting[qos] = waiting
    return waiting
  }

  /** Adds a holder, which has admitted the message (see `refusal`) and must call `release`. */
  hold(message: Waiting): Waiting {
    if (message.holders === 0) this.messageLog.retain(message.position, 1)
    const bytes = message.holders === 0 ? MESSAGE_BYTES + SLOT_BYTES : SLOT_BYTES
    this.#lease.resizeAdmitted(this.#lease.bytes + bytes)
    message.holders += 1
    this.#node.bytes += message.bytes
    return message
  }

  release(message: Waiting): void {
    message.holders -= 1
    this.#node.bytes -= message.bytes
    this.#lease.shrink(message.holders === 0 ? MESSAGE_BYTES + SLOT_BYTES : SLOT_BYTES)
    if (message.holders === 0) this.messageLog.release(message.position)
  }
}
