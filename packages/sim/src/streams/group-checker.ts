/**
 * The rules of a consumer group, checked on the deliveries and acknowledgements of its members.
 *
 * SIM-GROUP-1 The group skips nothing: a member gets a message only when each earlier one of the partition has been
 * acknowledged, has gone to this member, or may have been removed.
 * SIM-GROUP-2 A partition is never at two members at once. A member on a node that was declared down does not count,
 * but gets nothing beyond the deliveries that were already on their way, or behind a firewall once its lease has ended.
 * SIM-GROUP-3 The messages that one connection published with one key arrive in order, also when partitions are added.
 */
import type { SimBroker } from '../cluster/sim-broker.ts'
import type { World } from '../world/world.ts'
import type { StreamHistory } from './stream-history.ts'
import type { StreamLedger } from './stream-ledger.ts'

/** More than a turn of the event loop takes. */
const TURN_MS = 1

export interface Member {
  readonly name: string
  /** Whether the cluster counts the member's node as running. */
  isOnRunningNode(): boolean
  readonly host: Pick<SimBroker, 'falselyDownUntilMs'>
}

class Partition {
  readonly acknowledged = new Set<number>()
  /** All offsets below this one are acknowledged or may have been removed. */
  settledOffset = 0
  /** The offsets that each connected member has received, and those of them that it has not settled. */
  readonly members = new Map<Member, { readonly received: Set<number>; readonly unsettled: Set<number> }>()
}

export class GroupChecker {
  readonly counts = { delivered: 0, handovers: 0 }
  readonly #world: World
  readonly #ledger: StreamLedger
  /** When each member on a node that was declared down got the deliveries that were on their way. */
  readonly #lateAtMs = new Map<Member, number>()
  readonly #partitions = new Map<StreamHistory, Partition>()

  constructor(world: World, ledger: StreamLedger) {
    this.#world = world
    this.#ledger = ledger
  }

  delivered(member: Member, history: StreamHistory, offset: number, id: string): void {
    const position = `${history.name}:${offset}`
    const partition = this.#partition(history)
    this.counts.delivered += 1
    if (history.messages[offset]?.id !== id) this.#world.fail(`SIM-STREAM-1: ${member.name} got ${id} at ${position}`)
    this.#checkAlone(member, partition, position)
    if (!partition.members.has(member)) this.counts.handovers += 1
    const deliveries = partition.members.get(member) ?? { received: new Set(), unsettled: new Set() }
    partition.members.set(member, deliveries)
    for (let earlier = this.#settledOffset(history); earlier < offset; earlier += 1) {
      if (!this.#hasPassed(member, history, earlier))
        this.#world.fail(`SIM-GROUP-1: ${member.name} got ${position} before ${earlier}`)
    }
    const { previous } = this.#ledger.find(id)
    const stored = previous === undefined ? undefined : this.#ledger.find(previous).stored
    if (stored !== undefined && !this.#hasPassed(member, stored.history, stored.offset)) {
      this.#world.fail(`SIM-GROUP-3: ${member.name} got ${id} at ${position} before ${previous}`)
    }
    deliveries.received.add(offset)
    deliveries.unsettled.add(offset)
  }

  settled(member: Member, history: StreamHistory, offset: number, outcome: 'ack' | 'requeue'): void {
    const partition = this.#partition(history)
    partition.members.get(member)?.unsettled.delete(offset)
    if (outcome === 'ack') partition.acknowledged.add(offset)
  }

  left(member: Member): void {
    for (const partition of this.#partitions.values()) partition.members.delete(member)
  }

  /** The first message that the group still has to acknowledge in each partition. */
  outstanding(): readonly string[] {
    return this.#ledger.histories
      .filter((history) => this.#settledOffset(history) < history.messages.length)
      .map((history) => `${history.name}:${this.#settledOffset(history)}`)
  }

  #checkAlone(member: Member, partition: Partition, position: string): void {
    const world = this.#world
    if (!member.isOnRunningNode()) {
      if (world.nowMs < member.host.falselyDownUntilMs) return
      const lateAtMs = this.#lateAtMs.get(member) ?? world.nowMs
      this.#lateAtMs.set(member, lateAtMs)
      if (world.nowMs > lateAtMs + TURN_MS)
        world.fail(`SIM-GROUP-2: ${member.name} got ${position} after its node was declared down`)
      return
    }
    for (const [other, { unsettled }] of partition.members) {
      if (other === member || unsettled.size === 0 || !other.isOnRunningNode()) continue
      world.fail(`SIM-GROUP-2: ${member.name} got ${position} while ${other.name} holds ${[...unsettled].join(', ')}`)
    }
  }

  #partition(history: StreamHistory): Partition {
    const partition = this.#partitions.get(history) ?? new Partition()
    this.#partitions.set(history, partition)
    return partition
  }

  #settledOffset(history: StreamHistory): number {
    const partition = this.#partition(history)
    while (partition.settledOffset < history.messages.length && this.#isSettled(history, partition.settledOffset)) {
      partition.settledOffset += 1
    }
    return partition.settledOffset
  }

  #isSettled(history: StreamHistory, offset: number): boolean {
    return this.#partition(history).acknowledged.has(offset) || this.#ledger.mayBeRemoved(history, offset)
  }

  #hasPassed(member: Member, history: StreamHistory, offset: number): boolean {
    return (
      this.#partition(history).members.get(member)?.received.has(offset) === true || this.#isSettled(history, offset)
    )
  }
}
