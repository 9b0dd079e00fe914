/** What a leader hands out, whoever gets it: of what is ready a higher priority goes first. */
import type { QueueHandle } from '@warren/broker'
import type { World } from '../../world/world.ts'
import type { Entry } from './queue-ledger.ts'

/** Of the message that was handed out last. */
interface Last {
  readonly copy: string
  readonly level: number
  readonly levelMax: number | undefined
  /** In which event. */
  readonly at: number
}

export class HandOuts {
  readonly #world: World
  readonly #last = new WeakMap<QueueHandle, Last>()

  constructor(world: World) {
    this.#world = world
  }

  /** One that has been out before, and has come back since, may have been out when the last one went. */
  check(queue: QueueHandle, entry: Entry, redelivered: boolean): void {
    if (queue.kind !== 'local') return // Others hear of it in their own time.
    const level = levelOf(queue, entry)
    const last = this.#last.get(queue)
    // Of what two leaders have taken it is not known which has it since when.
    const wasThere = entry.indexes.length === 1 && entry.takenAt < (last?.at ?? 0)
    const levelMax = queue.record.settings.priorityMax
    if (last !== undefined && !redelivered && levelMax === last.levelMax && level > last.level && wasThere) {
      const [name, before] = [queue.record.name, `${last.copy} of ${last.level}`]
      this.#world.fail(`queue ${name} hands out ${entry.copy} of priority ${level} after ${before}, and had both`)
    }
    this.#last.set(queue, { copy: entry.copy, level, levelMax, at: this.#world.ran })
  }
}

/** The priority that counts in that queue. */
export function levelOf({ record }: QueueHandle, { priority }: Entry): number {
  return Math.min(priority, record.settings.priorityMax ?? 0)
}
