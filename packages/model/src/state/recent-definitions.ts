/**
 * The definitions that were created, changed or deleted since all members last had the same history. After a partition,
 * the losing side uses them to propose its changes, and the winning side to detect conflicts.
 *
 * A change is identified by its proposal, which is the same in every history. A side is behind if the other side knows
 * its last change to a definition. If neither knows the other's last change, they conflict, and the winning side's
 * change stays.
 *
 * Only the last command of each definition is stored. Definitions that were created and deleted again are limited in
 * number, because unique names would accumulate while a member is down.
 */
import type { NodeId, QueueName, VhostName } from '@warren/kernel'
import type { Command, MergeDefinition } from '../schema/command.ts'
import { definitionKey, endsOf, keyOf } from './partition-rules.ts'

export interface RecentDefinition {
  readonly command: Command
  /** The Raft index. */
  readonly changedAt: number
  /** The identifiers of the most recent changes, oldest first. */
  readonly seen: readonly string[]
  /** True if the definition did not exist before the recorded changes. */
  readonly isNew: boolean
  /** True if the definition was deleted and recreated, which also deleted its dependents. */
  readonly isRecreated: boolean
  /**
   * The identifier and the Raft index of the last deletion of a recreated user or vhost, if known. Like `sharedUpTo`, it
   * only affects what a node proposes.
   */
  readonly deletion?: { readonly id: string; readonly changedAt: number } | undefined
  /** The password hashes that a user's recorded changes have replaced. They too only affect what a node proposes. */
  readonly formerPasswords?: readonly string[] | undefined
  /** No recorded change has set the user's tags. Undefined if a change comes from a release that did not record that. */
  readonly hasSameTags?: boolean | undefined
  /** The recorded change that set the user's current password. It tells a hash that was set again from a replaced one. */
  readonly passwordChange?: { readonly id: string; readonly changedAt: number } | undefined
}

/** The access that a change has revoked, beyond what its command shows. */
export interface Revoked {
  /** The hashes that the change replaces or deletes, including those of the changes that were merged with it. */
  readonly passwords?: readonly string[]
  /** As in `MergeDefinition`. */
  readonly deletionId?: string | undefined
  /** A merge deletes the user or vhost and adds it again, so an earlier deletion is no longer the last. */
  readonly isRecreated?: boolean
  /** As in `RecentDefinition`, for this change and those that were merged with it. */
  readonly hasSameTags?: boolean | undefined
  /** The change that set the password which the user has afterwards. */
  readonly passwordChangeId?: string | undefined
}

/** The most definitions to remember that were created and deleted again. */
const FLEETING_MAX = 10_000
export const SEEN_MAX = 256
/** Joins the winning and the losing change in the identifier of a resolved conflict. No proposer's name contains it. */
const JOINED = '+'

export class RecentDefinitions {
  /**
   * Every member has the changes up to this Raft index. Members learn that before any of them discards the changes, so
   * a merge is correct even if only one side has discarded them (decision 0018). An old snapshot lacks the index, so
   * it only affects what a node proposes: never the outcome of a command, or the state hash.
   *
   * The index also covers the changes that a cluster with one disc node does not record. A history that has forked at or
   * before the index may therefore lack changes that are no longer known (MERGE-1 in prepare-merge.ts).
   */
  sharedUpTo = 0
  /** By `definitionKey`, in the order of their last changes. */
  readonly #definitions = new Map<string, RecentDefinition>()
  /** The keys of the definitions that were created and deleted again. */
  readonly #fleeting = new Set<string>()
  /** The keys of bindings, by the keys of their sources and destinations. */
  readonly #bindings = new Map<string, Set<string>>()

  get size(): number {
    return this.#definitions.size
  }

  /** The Raft index of the oldest change, or Infinity. */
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

  /** Yields the identifier of the last change to the definition, and to each of its bindings, unless it is after `upTo`. */
  *lastChanges(key: string, upTo = Number.POSITIVE_INFINITY): Iterable<string> {
    for (const each of [key, ...(this.#bindings.get(key) ?? [])]) {
      const { seen = [], changedAt = 0 } = this.#definitions.get(each) ?? {}
      const last = seen.at(-1)
      if (last !== undefined && changedAt <= upTo) yield last
    }
  }

  /** True if this side has recorded the losing side's last change to the definition. */
  hasLastChangeOf({ command, seen }: MergeDefinition): boolean {
    return this.get(definitionKey(command) ?? '')?.seen.includes(seen.at(-1) ?? '') === true
  }

  /**
   * The `seen` of a definition that resolves a conflict. It ends with an identifier that every node derives alike, because
   * the result is neither side's version: a third side that has only one of the two must not count it as known.
   */
  seenAfterConflict({ command, seen }: MergeDefinition): readonly string[] {
    const own = this.get(definitionKey(command) ?? '')?.seen.findLast((change) => !seen.includes(change))
    return own === undefined ? seen : [own, ...seen.slice(2 - SEEN_MAX), own + JOINED + seen.at(-1)]
  }

  /** Adds the shared changes that the losing side has already discarded. They would otherwise count as conflicts. */
  withSharedChanges(merged: MergeDefinition): MergeDefinition {
    const shared = this.lastChanges(definitionKey(merged.command) ?? '', this.sharedUpTo)
    const discarded = [...shared].filter((change) => !merged.seen.includes(change))
    return discarded.length === 0 ? merged : { ...merged, seen: [...discarded, ...merged.seen].slice(-SEEN_MAX) }
  }

  /**
   * Records a change. `seen` ends with its identifier, after those of the changes that were merged with it.
   * `isFleeting` marks a definition that another side created and deleted, and that never existed on this one.
   */
  note(command: Command, changedAt: number, seen: readonly string[], isFleeting = false, revoked: Revoked = {}): void {
    const key = definitionKey(command)
    if (key === undefined) return
    const known = this.#definitions.get(key)
    this.#forget(key) // Reinserting moves the key to the end of the map.
    // Deleting a definition also deletes its bindings.
    const bindings = deletes(command) ? [...(this.#bindings.get(key) ?? [])] : []
    const gone = bindings.flatMap((binding) => this.#definitions.get(binding)?.seen ?? [])
    for (const binding of bindings) this.#forget(binding)
    const isNew = known?.isNew ?? (makes(command) || isFleeting)
    const wasDeleted = known !== undefined && (known.isRecreated || deletes(known.command))
    const before = [...gone, ...(known?.seen ?? [])].filter((name) => !seen.includes(name))
    const names = [...before, ...seen].slice(-SEEN_MAX)
    const { deletionId, passwords = [] } = revoked
    const deletion = deletionId === undefined ? lastDeletion(known, command, revoked) : { id: deletionId, changedAt }
    // A vhost is deleted again only by the side that has deleted it, because its queues may have messages.
    const isRecreated =
      deletionId === undefined || deletes(command)
        ? wasDeleted && !deletes(command)
        : command.kind === 'addUser' || (wasDeleted && revoked.isRecreated === true)
    const earlier = known?.formerPasswords
    const formerPasswords = passwords.length === 0 ? earlier : [...(earlier ?? []), ...passwords].slice(-SEEN_MAX)
    const ofUser = {
      formerPasswords,
      hasSameTags: hasSameTagsAfter(known, revoked),
      passwordChange: passwordChangeAfter(known, revoked, changedAt),
    }
    this.#enter(key, { command, changedAt, seen: names, isNew, isRecreated, deletion, ...ofUser })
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

  /** Removes the changes up to `upTo`, which all members have. O(removed). */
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

/** The last change, or if that has resolved a conflict, the changes of both sides. */
export function joinedChangesOf({ seen }: RecentDefinition): readonly string[] {
  return seen.at(-1)?.split(JOINED) ?? []
}

export function memberKey(id: NodeId): string {
  return keyOf('member', id)
}

/** The `deletion` of the record in which `command` follows `known`. */
function lastDeletion(
  known: RecentDefinition | undefined,
  command: Command,
  { isRecreated }: Revoked,
): RecentDefinition['deletion'] {
  if (known === undefined || deletes(command)) return undefined
  if (!deletes(known.command)) return isRecreated === true ? undefined : known.deletion
  const id = command.kind === 'addUser' || command.kind === 'addVhost' ? known.seen.at(-1) : undefined
  return id === undefined ? undefined : { id, changedAt: known.changedAt }
}

function hasSameTagsAfter(known: RecentDefinition | undefined, { hasSameTags }: Revoked): boolean | undefined {
  if (known === undefined || known.hasSameTags === true) return hasSameTags
  return hasSameTags === false ? false : known.hasSameTags
}

function passwordChangeAfter(
  known: RecentDefinition | undefined,
  { passwordChangeId: id }: Revoked,
  changedAt: number,
): RecentDefinition['passwordChange'] {
  if (id === undefined) return undefined
  return id === known?.passwordChange?.id ? known.passwordChange : { id, changedAt }
}

function makes({ kind }: Command): boolean {
  return kind === 'declareQueue' || kind === 'declareExchange' || kind === 'bind' || kind.startsWith('add')
}

function deletes({ kind }: Command): boolean {
  return kind === 'unbind' || kind.startsWith('delete')
}

/** True for commands that delete a definition or clear a permission, policy or parameter. */
export function isRemoval(command: Command): boolean {
  return deletes(command) || command.kind.startsWith('clear')
}
