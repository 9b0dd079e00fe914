/** A group is never at two consumers at once: of those on the leader's own node, whose deliveries and settlements it knows as they happen. */
import type { QueueHandle } from '@warren/broker'
import { fieldToPlain, readContentHeaders, tableLookup } from '@warren/codec'
import type { LogIndex } from '@warren/kernel'
import type { World } from '../../world/world.ts'

/** The header that some queues go by. */
export const GROUP_HEADER = 'group'

interface Held {
  readonly group: string
  readonly holder: string
}

export class Groups {
  readonly #world: World
  /** Of each leadership; by index. */
  readonly #held = new WeakMap<QueueHandle, Map<LogIndex, Held>>()

  constructor(world: World) {
    this.#world = world
  }

  /** `holder` is given the message, and has it until `settling`. */
  given(queue: QueueHandle, index: LogIndex, group: string, holder: string): void {
    if (queue.kind !== 'local' || group === '') return
    const held = this.#held.get(queue) ?? new Map<LogIndex, Held>()
    this.#held.set(queue, held)
    for (const [other, { group: known, holder: before }] of queue.record.settings.groupKey === undefined ? [] : held) {
      if (known !== group || before === holder) continue
      this.#world.fail(
        `queue ${queue.record.name} gives ${holder} ${index} of group ${group}, and ${before} has ${other}`,
      )
    }
    held.set(index, { group, holder })
  }

  settling(queue: QueueHandle, index: LogIndex): void {
    this.#held.get(queue)?.delete(index)
  }
}

/** Empty for a message of none. */
export function groupIn(source: Buffer, start: number): string {
  const headers = readContentHeaders(source, start)
  const value = headers.ok ? tableLookup(headers.value, GROUP_HEADER) : undefined
  return value === undefined ? '' : String(fieldToPlain(value))
}
