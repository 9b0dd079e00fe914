/**
 * Empties every queue at its leader at the end of a run, and compares the contents with the ledger. Messages that wait
 * to be dead-lettered follow once their target has capacity, until all queues are empty.
 */
import type { LocalQueue } from '@warren/broker'
import { handleOf } from '@warren/broker'
import type { LogIndex, NodeId } from '@warren/kernel'
import type { SimNode } from '../../../cluster/sim-node.ts'
import type { World } from '../../../world/world.ts'
import { goesFirst, levelOf } from '../hand-outs.ts'
import type { Ledger } from '../ledger.ts'
import { copyOf, isDeadLetter } from '../message-copy.ts'
import type { QueueLedger } from '../queue-ledger.ts'
import type { Losses } from './losses.ts'

/** A TTL may be exceeded by a mirror's delay in learning the leader's time, and by clock steps during the message's life. */
const LATE_MS = 5_000
/** Mirrors learn of removed messages within this time. */
const TOLD_MS = 100

export interface DrainOptions {
  readonly world: World
  readonly ledger: Ledger
  readonly losses: Losses
  readonly nodes: ReadonlyMap<NodeId, SimNode>
  /** A leader may hand over to a mirror that has an intact copy of a corrupt message. */
  readonly isRotting: boolean
}

export class Drain {
  readonly #options: DrainOptions

  constructor(options: DrainOptions) {
    this.#options = options
  }

  /** Checks that every in-sync mirror has exactly the leader's messages, and that no message has outlived its TTL. */
  checkRest(): void {
    for (const [queue, leader] of this.#queues()) {
      this.#checkMirrors(queue, leader)
      this.#checkDeadlines(queue, leader)
    }
  }

  /** Takes some ready messages. Returns how many are left, including those that wait to be dead-lettered. */
  take(share: number): number {
    let left = 0
    for (const [queue, leader] of this.#queues()) {
      if (this.#options.isRotting && leader.application?.directory.localQueue(queue.uid) === undefined) {
        left += 1 // Leadership is being transferred.
        continue
      }
      const local = this.#local(queue, leader)
      this.#takeFrom(queue, local, share)
      left += local.storedRuns().total
    }
    return left
  }

  /** Fails the run for messages that cannot be drained. */
  failForLeft(): never {
    const left: string[] = []
    for (const [queue, leader] of this.#queues()) {
      const local = this.#local(queue, leader)
      const { endings } = local.machine
      local.forEachStored(0, (index) => {
        left.push(`${queue.name} ${queue.byIndex.get(index)}${endings.table.has(index) ? ' (leaving)' : ''}`)
      })
    }
    return this.#options.world.fail(`queues are never empty: ${left.slice(0, 20).join(', ')}`)
  }

  /** Call this after all queues are empty. */
  checkOwed(): void {
    const { world, ledger, losses } = this.#options
    for (const [queue, leader] of this.#queues()) losses.checkDamageReported(queue, this.#local(queue, leader))
    for (const { name, owed } of ledger.queues.values()) {
      for (const { copy, indexes } of owed.values()) {
        world.fail(`queue ${name} has lost ${copy} (${indexes.join(' ')}), which was confirmed`)
      }
    }
  }

  *#queues(): Iterable<readonly [QueueLedger, SimNode]> {
    const { world, ledger, nodes } = this.#options
    for (const queue of ledger.queues.values()) {
      if (queue.isDeleted) continue
      yield [queue, nodes.get(queue.record.leader) ?? world.fail(`queue ${queue.name} has no leader`)]
    }
  }

  #local({ uid, name }: QueueLedger, { id, application }: SimNode): LocalQueue {
    return application?.directory.localQueue(uid) ?? this.#options.world.fail(`${id} does not lead queue ${name}`)
  }

  #checkMirrors(queue: QueueLedger, leader: SimNode): void {
    const { world, nodes } = this.#options
    const stored: LogIndex[] = []
    this.#local(queue, leader).forEachStored(0, (index) => stored.push(index))
    for (const { id, application } of nodes.values()) {
      if (queue.record.mirrors.includes(id) || application?.directory.replica(queue.uid) === undefined) continue
      world.fail(`${id} keeps a replica of queue ${queue.name}, and is no mirror of it`)
    }
    const justGone = [...queue.ends.values()].filter(({ atMs }) => atMs > world.nowMs - TOLD_MS).length
    for (const id of queue.record.syncSet) {
      const directory = nodes.get(id)?.application?.directory
      if (id === queue.record.leader || directory === undefined) continue
      const replica = directory.replica(queue.uid) ?? world.fail(`${id} holds nothing of queue ${queue.name}`)
      const surplus = replica.size - stored.length
      if (surplus < 0 || surplus > justGone) {
        world.fail(`${id} holds ${replica.size} messages of queue ${queue.name}, its leader ${stored.length}`)
      }
      for (const index of stored) if (!replica.holds(index)) world.fail(`${id} lacks ${index} of ${queue.name}`)
    }
  }

  #checkDeadlines(queue: QueueLedger, leader: SimNode): void {
    const { world, ledger } = this.#options
    const local = this.#local(queue, leader)
    const { endings } = local.machine
    local.forEachStored(0, (index) => {
      const { copy, bornMs, expiresByMs } = ledger.entry(queue.uid, queue.byIndex.get(index) ?? '')
      if (endings.table.has(index) || expiresByMs + LATE_MS + world.clockSteps.since(bornMs) > world.nowMs) return
      world.fail(`${copy} is in queue ${queue.name} still, and its time was over at ${expiresByMs} ms`)
    })
  }

  #takeFrom(queue: QueueLedger, local: LocalQueue, share: number): void {
    const { world, ledger } = this.#options
    const found = new Set<string>()
    const order = new PublishOrder(world, queue)
    let lastLevel = Number.POSITIVE_INFINITY
    let last = 0
    const newest = local.lastIndex
    const hasPriorities = [...queue.entries.values()].some(({ priority }) => priority !== undefined)
    local.pump.notes.deleteWatermark()
    for (let left = Math.ceil(local.readyCount * share); left > 0 && local.readyCount > 0; left -= 1) {
      local.get(true, (result) => {
        if (!result.ok) {
          // The queue has been unused for long enough to expire. The next round sees whether it did.
          const isMoving = this.#options.isRotting && result.error.kind === 'leaderDown'
          if (result.error.kind !== 'unavailable' && !isMoving) world.fail(`queue ${queue.name}: ${result.error.kind}`)
          return
        }
        if (result.value === undefined) return // The remaining messages have expired.
        const { index, source, contentStart, contentEnd } = result.value
        const copy = copyOf(source, contentStart, contentEnd)
        const entry = ledger.observed(queue.uid, index, copy)
        const isRepetition = queue.restoredRepetitions.has(index)
        const originals = entry.indexes.filter((each) => !queue.restoredRepetitions.has(each))
        const ends = (isDeadLetter(copy) || isRepetition ? [index] : originals).map((each) => queue.ends.get(each))
        const end = ends.find((each) => each !== undefined)
        if (end !== undefined) world.fail(`${copy} is in queue ${queue.name} again, ${end.ending} at ${end.atMs} ms`)
        const level = levelOf(handleOf(local), entry)
        // A client had waited for the message behind a corrupt one, and has requeued it.
        const isBack = this.#options.isRotting && result.value.redelivered && index <= last
        // The message arrived while others were being read from disk, and may precede them.
        const isAhead = hasPriorities && goesFirst(handleOf(local), result.value.redelivered)
        const isLate = isBack || isAhead || index > newest
        if (!isLate && (level > lastLevel || (level === lastLevel && index <= last))) {
          world.fail(`queue ${queue.name} gives ${index} of priority ${level} after ${last} of ${lastLevel}`)
        }
        if (!isLate) {
          lastLevel = level
          last = index
        }
        entry.isAcknowledged = true
        if (isRepetition) return
        if (found.has(copy) && !isDeadLetter(copy)) world.fail(`queue ${queue.name} has ${copy} twice`)
        found.add(copy)
        if (!isDeadLetter(copy) && !isBack && !isAhead) order.check(copy, level)
      })
    }
  }
}

/** Checks that each publisher's messages keep their order within each priority. */
class PublishOrder {
  readonly #world: World
  readonly #queue: QueueLedger
  readonly #last = new Map<string, number>()

  constructor(world: World, queue: QueueLedger) {
    this.#world = world
    this.#queue = queue
  }

  check(id: string, level: number): void {
    const at = id.lastIndexOf(':')
    const publisher = id.slice(0, at)
    const sequence = Number(id.slice(at + 1))
    const before = this.#last.get(`${publisher} ${level}`) ?? 0
    if (sequence <= before) this.#world.fail(`queue ${this.#queue.name} has ${id} behind ${publisher}:${before}`)
    this.#last.set(`${publisher} ${level}`, sequence)
  }
}
