/**
 * Repairs the damaged chunks of one replica with the copies of the others. Readers wait at the damage while a replica
 * that may have the chunks is unreachable. They skip it once every replica has answered that it has no intact copy.
 * The standby site is asked last, and is awaited only for a limited time (REPAIR-7).
 */
import { errorMessage, type NodeId } from '@warren/kernel'
import { type QueueRecord, standbySourcesOf } from '@warren/model'
import type { StreamDamage, StreamLog } from '@warren/storage'
import type { StreamNode } from './stream-node.ts'

/** How often the other replicas are asked again. */
const RETRY_MS = { waiting: 2_000, lost: 60_000 }
/** As for the damaged messages of a queue. */
const STANDBY_PATIENCE_MS = 30_000

/** A replica's chunks in a damaged range. Its retention has removed those before `fromIndex`. */
export interface IntactChunks {
  readonly fromIndex: number
  readonly bytes: Buffer
}

interface RepairedReplica {
  readonly record: QueueRecord | undefined
  /** Whether the log is a prefix of the current leader's. */
  readonly isCurrent: boolean
  wakeReaders(): void
}

interface Attempt {
  outcome: 'waiting' | 'lost' | undefined
  retryAtMs: number
  readonly foundAtMs: number
}

export class DamageRepair {
  readonly #node: StreamNode
  readonly #replica: RepairedReplica
  readonly #log: StreamLog
  /** Damage that is found again after a repair of an overlapping range is a new object, and gets a new attempt. */
  readonly #attempts = new Map<StreamDamage, Attempt>()

  constructor(node: StreamNode, replica: RepairedReplica, log: StreamLog) {
    this.#node = node
    this.#replica = replica
    this.#log = log
    log.onDamage = () => node.network.later(() => this.tick())
  }

  isLost(damage: StreamDamage): boolean {
    return this.#attempts.get(damage)?.outcome === 'lost'
  }

  /** The damage that an attempt has failed to repair. */
  get unrepaired(): readonly StreamDamage[] {
    return this.#log.damaged.filter((damage) => this.#attempts.get(damage)?.outcome !== undefined)
  }

  tick(): void {
    const { record, isCurrent } = this.#replica
    const { damaged } = this.#log
    for (const damage of this.#attempts.keys()) if (!damaged.includes(damage)) this.#attempts.delete(damage)
    if (record === undefined || !isCurrent) return
    for (const damage of damaged) {
      const attempt = this.#attempts.get(damage) ?? {
        outcome: undefined,
        retryAtMs: 0,
        foundAtMs: this.#node.clock.nowMs(),
      }
      if (attempt.retryAtMs > this.#node.clock.nowMs()) continue
      this.#attempts.set(damage, attempt)
      attempt.retryAtMs = Number.POSITIVE_INFINITY
      void this.#attempt(record, damage, attempt)
    }
  }

  async #attempt(record: QueueRecord, damage: StreamDamage, attempt: Attempt): Promise<void> {
    const { log, clock } = this.#node
    const { firstOffset, endOffset } = damage
    const fields = { vhost: record.vhost, stream: record.name, firstOffset, lastOffset: endOffset - 1 }
    const outcome = await this.#repair(record, damage, attempt).catch((error: unknown) => {
      log.warn('stream repair failed: retrying', { ...fields, reason: errorMessage(error) })
      return 'waiting' as const
    })
    if (outcome === 'repaired') log.warn('damaged stream chunks repaired from a replica', fields)
    else if (this.#log.damaged.includes(damage)) {
      if (outcome !== attempt.outcome) log.error(FAILURES[outcome], fields)
      attempt.outcome = outcome
      attempt.retryAtMs = clock.nowMs() + RETRY_MS[outcome]
    }
    this.#replica.wakeReaders()
  }

  async #repair(
    record: QueueRecord,
    damage: StreamDamage,
    { foundAtMs }: Attempt,
  ): Promise<'repaired' | 'waiting' | 'lost'> {
    const standbys = standbySourcesOf(this.#node.metadata.current, record)
    const awaitsStandbys = this.#node.clock.nowMs() - foundAtMs < STANDBY_PATIENCE_MS
    let outcome: 'waiting' | 'lost' = 'lost'
    const partialCopies: IntactChunks[] = []
    for (const node of [record.leader, ...record.mirrors, ...standbys]) {
      if (node === this.#node.nodeId) continue
      const chunks = await this.#fetch(node, record, damage)
      if (chunks === undefined && standbys.includes(node) && !awaitsStandbys) continue
      if (chunks === undefined || !this.#replica.isCurrent) outcome = 'waiting'
      else if (chunks === 'missing') continue
      else if (chunks.fromIndex > damage.firstIndex) partialCopies.push(chunks)
      else if (await this.#log.repair(damage, chunks.bytes)) return 'repaired'
    }
    if (outcome === 'waiting') return outcome // The replica that did not answer may have the whole range.
    for (const { bytes, fromIndex } of partialCopies.sort((a, b) => a.fromIndex - b.fromIndex)) {
      if (await this.#log.repair(damage, bytes, fromIndex)) return 'repaired'
    }
    return outcome
  }

  /** Undefined if the node cannot tell now. The chunks are empty if compaction has removed them all. */
  #fetch(
    node: NodeId,
    { uid }: QueueRecord,
    { firstIndex, endIndex }: StreamDamage,
  ): Promise<IntactChunks | 'missing' | undefined> {
    return new Promise((resolve) => {
      this.#node.network.askNode(node, uid, { kind: 'intactChunks', firstIndex, endIndex }, (result, bytes) => {
        if (!result.ok) resolve(undefined)
        else resolve(typeof result.value === 'number' && bytes ? { fromIndex: result.value, bytes } : 'missing')
      })
    })
  }
}

const FAILURES = {
  waiting: 'stream chunks damaged on disk: readers wait until another replica is reachable',
  lost: 'stream chunks damaged on disk and no replica has a copy: readers skip these offsets',
}
