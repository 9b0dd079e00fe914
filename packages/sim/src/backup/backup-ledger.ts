/**
 * The rules of the backup workload. A message is due if it, or the commit of its transaction, was confirmed before the
 * backup began.
 *
 * SIM-BACKUP-1 Every due message is restored to the queues in which it belongs, even if it moved during the backup.
 * SIM-BACKUP-2 No queue or stream has a restored message twice. Only a dead-lettered message may be duplicated.
 * SIM-BACKUP-3 A queue that is published to directly has its restored messages in their original order, and a stream at
 * their original offsets.
 * SIM-BACKUP-4 The backup removes nothing: the original queues end up with every confirmed message.
 * SIM-BACKUP-5 A selective restore adds nothing to the other queues. Each queue that it renames arrives whole, once and
 * in order, even if several are restored into the same target.
 */
import type { World } from '../world/world.ts'

export const DIRECT_QUEUES = ['classic', 'mirrored', 'quorum', 'stream'] as const
/** Its messages expire, and are dead-lettered to `DEAD_QUEUE`. */
export const WAITING_QUEUE = 'waiting'
export const DEAD_QUEUE = 'dead'
export const EXCHANGE = 'transactional'
export const COMMIT_QUEUES = ['committed', 'committed stream'] as const

/** The selective restores append these queues to `COPY_QUEUE` in this order, and copy the stream to `COPY_STREAM`. */
export const COPIED_QUEUES = ['quorum', 'mirrored'] as const
export const COPY_QUEUE = 'copy'
export const COPY_STREAM = 'copy stream'

/** By queue: the names of its messages in order. In a stream, each is followed by its offset. */
export type Contents = ReadonlyMap<string, readonly string[]>

export class BackupLedger {
  readonly counts = { published: 0, due: 0, restored: 0, backups: 0, restores: 0, skipped: 0, copied: 0 }
  readonly #world: World
  /** Each with the queues in which it belongs. */
  readonly #confirmed = new Map<string, readonly string[]>()
  #due: ReadonlyMap<string, readonly string[]> = new Map()

  constructor(world: World) {
    this.#world = world
  }

  nextName(): string {
    this.counts.published += 1
    return `m${this.counts.published}`
  }

  confirmed(name: string, queues: readonly string[]): void {
    this.#confirmed.set(name, queues)
  }

  backupBegins(): void {
    this.#due = new Map(this.#confirmed)
    this.counts.due = this.#due.size
    this.counts.backups += 1
  }

  check(original: Contents, restored: Contents): void {
    this.#checkPresent('SIM-BACKUP-4', this.#confirmed, original)
    this.#checkPresent('SIM-BACKUP-1', this.#due, restored)
    for (const [queue, found] of restored) {
      this.counts.restored += found.length
      const names = found.map(nameOf)
      const twice = names.find((name, at) => names.indexOf(name) !== at)
      if (twice !== undefined && queue !== DEAD_QUEUE) this.#world.fail(`SIM-BACKUP-2: ${queue} has ${twice} twice`)
    }
    for (const queue of DIRECT_QUEUES) {
      const [before = [], after = []] = [original.get(queue), restored.get(queue)]
      // A message that was not confirmed may be in the backup, and then be lost in a failover.
      const common = (one: readonly string[], other: readonly string[]): string => {
        const names = new Set(other.map(nameOf))
        return one.filter((each) => names.has(nameOf(each)) && this.#confirmed.has(nameOf(each))).join()
      }
      if (common(before, after) !== common(after, before))
        this.#world.fail(`SIM-BACKUP-3: ${queue} had ${before}, and has ${after}`)
    }
  }

  /** `restored` is the result of the whole restore, and `copied` the contents after the selective ones. */
  checkCopies(restored: Contents, copied: Contents): void {
    const expected = new Map(restored)
    expected.set(
      COPY_QUEUE,
      COPIED_QUEUES.flatMap((queue) => restored.get(queue) ?? []),
    )
    expected.set(COPY_STREAM, restored.get('stream') ?? [])
    for (const [queue, found] of copied) {
      const wanted = expected.get(queue) ?? []
      if (found.join() !== wanted.join())
        this.#world.fail(`SIM-BACKUP-5: ${queue} has ${found}, and should have ${wanted}`)
    }
    this.counts.copied = copied.get(COPY_QUEUE)?.length ?? 0
  }

  #checkPresent(rule: string, messages: ReadonlyMap<string, readonly string[]>, contents: Contents): void {
    for (const [queue, found] of contents) {
      const names = new Set(found.map(nameOf))
      for (const [name, queues] of messages) {
        if (queues.includes(queue) && !names.has(name)) this.#world.fail(`${rule}: ${queue} lacks ${name}`)
      }
    }
  }
}

function nameOf(found: string): string {
  return found.split('@')[0] ?? found
}
