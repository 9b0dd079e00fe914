/**
 * The shape of a wait that holds something on behalf of a client (decision 0089).
 *
 * WAIT-1 A wait names what it holds, and each way in which it can end. It ends once, and each ending
 * releases or passes on what it holds.
 * WAIT-2 A wait for a node lasts for as long as that node may return. It times out only while the node counts as running
 * and has no lane. That time is a sum of check intervals, which unlike the clock does not include a stall of this node.
 */
import { assertNever } from '@warren/kernel'
import {
  awaitsReturn,
  isMemberLive,
  type MemberRecord,
  type Metadata,
  mayMemberReturn,
  type QueueRecord,
} from '@warren/model'

/** How long a node waits for a running peer that it cannot reach. It is RabbitMQ's default `net_ticktime`. */
export const DISCONNECTED_MS_MAX = 60_000

/** Only `fulfilled` is the awaited event. A new wait should consider each of the others. */
export type WaitEnd =
  'fulfilled' | 'clientLeft' | 'superseded' | 'queueDeleted' | 'purged' | 'nodeGone' | 'timedOut' | 'stopped'
export type NodeWaitEnd = Extract<WaitEnd, 'fulfilled' | 'nodeGone' | 'timedOut' | 'stopped'>
export type WaitEndings<Held, End extends WaitEnd> = Readonly<Record<End, (held: Held) => void>>

/** Why an awaited node does not respond. `absent`: it may return. */
export type Outage = 'disconnected' | 'absent' | 'gone'

export class Wait<Held, End extends WaitEnd> {
  readonly held: Held
  /** Undefined after the end. */
  #endings: WaitEndings<Held, End> | undefined
  #disconnectedMs = 0

  constructor(held: Held, endings: WaitEndings<Held, End>) {
    this.held = held
    this.#endings = endings
  }

  get hasEnded(): boolean {
    return this.#endings === undefined
  }

  /** WAIT-1. Only the first call has an effect. */
  end(how: End): void {
    const release = this.#endings?.[how]
    this.#endings = undefined
    release?.(this.held)
  }

  /** WAIT-2. Counts one check interval of a wait for a node, which may end the wait. */
  count(this: Wait<Held, NodeWaitEnd>, outage: Outage, intervalMs: number, msMax = DISCONNECTED_MS_MAX): void {
    switch (outage) {
      case 'absent':
        this.#disconnectedMs = 0
        break
      case 'disconnected':
        this.#disconnectedMs += intervalMs
        if (this.#disconnectedMs > msMax) this.end('timedOut')
        break
      case 'gone':
        this.end('nodeGone')
        break
      default:
        assertNever(outage)
    }
  }
}

export function outageOfMember(member: MemberRecord | undefined): Outage {
  if (mayMemberReturn(member)) return 'absent'
  return isMemberLive(member) ? 'disconnected' : 'gone'
}

/** A durable queue outlasts its node, so it may return for as long as it exists. */
export function outageOfQueue(metadata: Metadata, queue: QueueRecord, outlastsNode = queue.durable): Outage {
  if (outlastsNode) return 'absent'
  if (queue.state !== 'down') return 'disconnected'
  return awaitsReturn(metadata, queue) ? 'absent' : 'gone'
}
