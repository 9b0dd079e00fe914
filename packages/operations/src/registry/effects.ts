/**
 * The one description of the effects of an action on messages and access. Every dry run returns it, the console's
 * dialog and `ctl --dry-run` show it, and a request that carries its `confirmation` does no more than its
 * `summary` says.
 */

export type ObjectKind =
  'vhost' | 'queue' | 'exchange' | 'user' | 'shovel' | 'upstream' | 'mqtt_session' | 'stream_group' | 'node'

/** `vhost` is null for an object that is in no vhost, such as a user. */
export type NamedObject = { readonly kind: ObjectKind; readonly vhost: string | null; readonly name: string }

/** `retained` messages stay in the queue's store of dropped messages, from which an operator can restore them. */
export type Fate = 'lost' | 'dead_lettered' | 'retained' | 'moved'

/** Every `reason` completes a sentence after "because": `the queue is deleted`. */
export type MessageEffect = {
  /** The object that has the messages now, usually a queue. */
  readonly object: NamedObject
  readonly fate: Fate
  /** Includes the unacknowledged messages. */
  readonly count: number
  readonly unacknowledged: number
  /** The count is an upper limit, because the fate depends on each message or on its consumer. */
  readonly at_most?: true
  readonly reason: string
}

/** A `harmed` object stays, but no longer works as before. Its `reason` is the consequence: `it has no upstream`. */
export type ObjectEffect = {
  readonly object: NamedObject
  readonly change: 'deleted' | 'harmed'
  readonly reason: string
}

export type AccessEffect = {
  readonly user: string
  readonly vhost: string | null
  /** Completes "loses": `the tag administrator`. */
  readonly loses: string
}

/** The connections of one user to one vhost that end. */
export type ConnectionEffect = {
  readonly user: string
  readonly vhost: string
  readonly names: readonly string[]
  readonly reason: string
}

/** A part of the effects that could not be determined. `text` is a clause that names the part and the cause. */
export type UnknownEffect = { readonly object: NamedObject; readonly text: string }

/** The end of the counted messages of a queue. Only the queue's leader can interpret `position`. */
export type QueuePosition = { readonly uid: number; readonly object: NamedObject; readonly position: string }

type EffectLists = {
  readonly messages: readonly MessageEffect[]
  readonly objects: readonly ObjectEffect[]
  readonly access: readonly AccessEffect[]
  readonly connections: readonly ConnectionEffect[]
  readonly unknown: readonly UnknownEffect[]
}

/** The effects as the `dryRun` of an action returns them: complete, and without the parts that are derived. */
export type FoundEffects = Partial<EffectLists> & {
  readonly positions?: readonly QueuePosition[]
  /** Sentences about consequences that destroy nothing. They need no confirmation. */
  readonly notes?: readonly string[]
}

export type Effects = EffectLists & {
  readonly notes: readonly string[]
  /** The messages by fate, including those of omitted entries. */
  readonly totals: { readonly [fate in Fate]: number }
  /** The number of entries that the lists omit because of their length. */
  readonly omitted: number
  /** False if any list has an entry. */
  readonly harmless: boolean
  /** The lists and notes as sentences, the worst first. Never empty. */
  readonly summary: readonly string[]
  /** Opaque. A request that carries it is refused if it would exceed these effects. */
  readonly confirmation: string
}

/** The part of a confirmation that an action on counted messages must enforce itself. */
export interface Confirmed {
  /** Undefined if the dry run reported no position for the queue. */
  positionOf(uid: number): string | undefined
  /** Whether the dry run reported any messages of the object, or that their number is unknown. */
  namesMessagesOf(object: NamedObject): boolean
}

export function queueObject({ vhost, name }: { readonly vhost: string; readonly name: string }): NamedObject {
  return { kind: 'queue', vhost, name }
}

export function combinedEffects(...parts: readonly FoundEffects[]): Required<FoundEffects> {
  return joinedEffects(parts)
}

/** For more parts than a call can have arguments. Omits the entries without messages. */
export function joinedEffects(parts: readonly FoundEffects[]): Required<FoundEffects> {
  return {
    messages: parts.flatMap(({ messages = [] }) => messages.filter(({ count }) => count > 0)),
    objects: parts.flatMap(({ objects = [] }) => objects),
    access: parts.flatMap(({ access = [] }) => access),
    connections: parts.flatMap(({ connections = [] }) => connections),
    unknown: parts.flatMap(({ unknown = [] }) => unknown),
    positions: parts.flatMap(({ positions = [] }) => positions),
    notes: parts.flatMap(({ notes = [] }) => notes),
  }
}
