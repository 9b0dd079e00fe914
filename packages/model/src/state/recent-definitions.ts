/**
 * What was defined, changed or deleted since all members last had the same history. If they part, and this side loses, it tells by this what
 * the other one is to make again; if it wins, by this what it has changed itself meanwhile.
 *
 * Each change has a name, that of its proposal, which it has in every history that it is part of. A side whose last change to a definition the
 * other one has seen is behind; where neither has seen the other's, both have changed it, and what the winner did stands.
 *
 * Of each definition the last command is kept. Where a member is away for long, and names come and go that nobody uses twice, the oldest of
 * those that have gone again are forgotten.
 */
import type { NodeId, QueueName, VhostName } from '@warren/kernel'
import type { Command } from '../schema/command.ts'
import { definitionKey, endsOf, keyOf } from './partition-rules.ts'

export interface RecentDefinition {
  readonly command: Command
  /** The Raft index. */
  readonly changedAt: number
  /** The last changes to it, the newest last. */
  readonly seen: readonly string[]
  /** It was not there before. */
  readonly isNew: boolean
  /** It has been deleted and made again since: what belonged to it went then. */
  readonly isAnew: boolean
}

/** Made and deleted since then. */
const FLEETING_MAX = 10_000
const SEEN_MAX = 256

export class RecentDefinitions {
  /** By `definitionKey`, in the order of their last changes. */
  readonly #definitions = new Map<string, RecentDefinition>()
  /** The keys of those made and deleted since then. */
  readonly #fleeting = new Set<string>()
  /** The keys of bindings, by the keys of what they join. */
  readonly #bindings = new Map<string, Set<string>>()

  get size(): number {
    return this.#definitions.size
  }

  /** The Raft index of the oldest change; infinite without any. */
  get since(): number {
    for (const { changedAt } of this.#definitions.values()) return changedAt
    return Number.POSITIVE_INFINITY
  }

  values(): Iterable<RecentDefinition> {
    return this.#definitions.values()
  }

  get(key: string): RecentDefinition | undefined {
    return this.#definitions.get(key)
  }

  /** The last change to it, and to each binding of it, by name. */
  *lastChanges(key: string): Iterable<string> {
    for (const each of [key, ...(this.#bindings.get(key) ?? [])]) {
      const last = this.#definitions.get(each)?.seen.at(-1)
      if (last !== undefined) yield last
    }
  }

  /**
   * The command has changed something. `seen`: its name, after those of the changes that came with it from another side. `isFleeting`: it was
   * made and deleted there, and never was here.
   */
  note(command: Command, changedAt: number, seen: readonly string[], isFleeting = false): void {
    const key = definitionKey(command)
    if (key === undefined) return
    const known = this.#definitions.get(key)
    this.#forget(key) // The last to change is the last.
    // Its bindings are gone with it.
    const bindings = deletes(command) ? [...(this.#bindings.get(key) ?? [])] : []
    const gone = bindings.flatMap((binding) => this.#definitions.get(binding)?.seen ?? [])
    for (const binding of bindings) this.#forget(binding)
    const isNew = known?.isNew ?? (makes(command) || isFleeting)
    const wasDeleted = known !== undefined && (known.isAnew || deletes(known.command))
    const before = [...gone, ...(known?.seen ?? [])].filter((name) => !seen.includes(name))
    const names = [...before, ...seen].slice(-SEEN_MAX)
    this.#enter(key, { command, changedAt, seen: names, isNew, isAnew: wasDeleted && !deletes(command) })
    const [oldest] = this.#fleeting.size > FLEETING_MAX ? this.#fleeting : []
    if (oldest !== undefined) this.#forget(oldest)
  }

  /** Makes the remembered bindings of a renamed queue name it by its new name, which is valid after a merge too. */
  renameDestination(vhost: VhostName, from: QueueName, to: QueueName, changedAt: number): void {
    for (const key of [...(this.#bindings.get(keyOf('queue', vhost, from)) ?? [])]) {
      const known = this.#definitions.get(key)
      if (known?.command.kind !== 'bind' && known?.command.kind !== 'unbind') continue
      const command = { ...known.command, destination: { kind: 'queue', name: to } as const }
      this.#forget(key)
      this.#forget(definitionKey(command) ?? key)
      this.restore({ ...known, command, changedAt })
    }
  }

  restore(definition: RecentDefinition): void {
    const key = definitionKey(definition.command)
    if (key !== undefined) this.#enter(key, definition)
  }

  /** All members have what was decided up to there. O(what goes). */
  settle(upTo: number): void {
    for (const [key, { changedAt }] of this.#definitions) {
      if (changedAt > upTo) return
      this.#forget(key)
    }
  }

  #enter(key: string, definition: RecentDefinition): void {
    this.#definitions.set(key, definition)
    if (definition.isNew && deletes(definition.command)) this.#fleeting.add(key)
    for (const end of endsOf(definition.command)) {
      const known = this.#bindings.get(end)
      if (known === undefined) this.#bindings.set(end, new Set([key]))
      else known.add(key)
    }
  }

  #forget(key: string): void {
    const known = this.#definitions.get(key)
    if (known === undefined) return
    this.#definitions.delete(key)
    this.#fleeting.delete(key)
    for (const end of endsOf(known.command)) {
      const bindings = this.#bindings.get(end)
      bindings?.delete(key)
      if (bindings?.size === 0) this.#bindings.delete(end)
    }
  }
}

export function memberKey(id: NodeId): string {
  return keyOf('member', id)
}

function makes({ kind }: Command): boolean {
  return kind === 'declareQueue' || kind === 'declareExchange' || kind === 'bind' || kind.startsWith('add')
}

function deletes({ kind }: Command): boolean {
  return kind === 'unbind' || kind.startsWith('delete')
}

/** Permissions, policies and parameters are cleared. */
export function takesAway(command: Command): boolean {
  return deletes(command) || command.kind.startsWith('clear')
}
