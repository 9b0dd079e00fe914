/** The facts about one change of an object, which the history, the audit log and the event exchange share. */
import { type Brand, redact } from '@warren/kernel'

export const OBJECT_KINDS = [
  'queue',
  'exchange',
  'binding',
  'vhost',
  'user',
  'permission',
  'topic_permission',
  'policy',
  'operator_policy',
  'parameter',
  'node',
  'cluster',
] as const
export type ObjectKind = (typeof OBJECT_KINDS)[number]

/** `set` creates or replaces an object, and `purge` removes messages from a queue. */
export const CHANGE_ACTIONS = ['create', 'set', 'change', 'delete', 'purge'] as const
export type ChangeAction = (typeof CHANGE_ACTIONS)[number]

/** Why a change was made although no request named it. The keys are stored, so they must not change. */
export const CHANGE_CAUSES = {
  auto_delete: 'it was auto-delete, and its last consumer or binding was removed',
  expired: 'it was unused for longer than its expiry',
  connection_closed: 'it was exclusive, and its connection closed',
  node_down: 'it was not durable, and its node stopped',
  node_removed: 'its node was removed from the cluster',
  cluster_restarted: 'it was not durable, and the whole cluster restarted',
  owner_deleted: 'the queue or exchange that it served was deleted',
  exchange_deleted: 'its exchange was deleted',
  vhost_deleted: 'its virtual host was deleted',
  user_deleted: 'its user was deleted',
  session_ended: 'its MQTT session ended',
  clean_start: 'its MQTT client connected with a clean session',
  no_subscribers: 'its shared MQTT subscription had no subscribers',
  partition_merge: 'the change was made on the losing side of a partition, and was merged',
} as const
export type ChangeCause = keyof typeof CHANGE_CAUSES

interface ActorFields {
  readonly user: string
  /** As in the `protocol` label of metrics, or `ctl`, or `config` for the definitions of a start. */
  readonly protocol: string
  readonly address: string
  readonly connection: string
  /** The name that a client has given itself, a ctl command, or an HTTP method and route. */
  readonly client: string
}

/** The client or operator behind a change. A field that does not apply is empty. Only `actorOf` makes one. */
export type Actor = Brand<ActorFields, 'Actor'>

/** RabbitMQ's names for the users of its command line tools and of its own changes. */
export const CTL_USER = 'rmq-cli'
export const INTERNAL_USER = 'rmq-internal'

/** What the caller of `propose` knows about a change beyond its command. */
export interface Initiator {
  readonly actor?: Actor | undefined
  readonly cause?: ChangeCause | undefined
  /** The messages in the queue that the command deletes. */
  readonly messages?: number | undefined
}

/** The part of a proposal that only the history reads. `atMs` is the proposer's wall time. */
export interface Origin extends Initiator {
  readonly atMs: number
}

/** A change, without its origin. `vhost` is empty for an object of the whole cluster. */
export interface ChangeSubject {
  readonly action: ChangeAction
  readonly kind: ObjectKind
  readonly vhost: string
  /** The name of a binding is that of its destination, and the name of a permission that of its user. */
  readonly name: string
  /** The source of a binding, the exchange of a topic permission, or the former name of a queue or node. */
  readonly related?: string | undefined
  readonly detail?: string | undefined
  readonly isTemporary?: boolean | undefined
  /** True for a queue whose messages outlive a connection and a restart, even if the queue is temporary. */
  readonly isDurable?: boolean | undefined
}

export interface ChangeEntry extends ChangeSubject, Origin {
  /** The name of the node that proposed or reported the change. */
  readonly node: string
  /** Distinguishes the changes that one node makes in one millisecond. */
  readonly serial: number
  /** The kind of the error, if the change was refused. Its text is never stored, because it may quote a secret. */
  readonly error?: string | undefined
  /** Only administrators see such an entry, because a later vhost of the same name may have other users. */
  readonly isOfDeletedVhost?: boolean | undefined
  /** The change was made on the losing side of a partition, so the merge may have discarded it. */
  readonly isOfLosingSide?: boolean | undefined
}

/** Adds the changes that are not commands to the history: purges, refused requests, and those of a lost lineage. */
export interface RecordChanges {
  readonly kind: 'recordChanges'
  readonly entries: readonly ChangeEntry[]
}

/** An entry has up to ten texts of `TEXT_LENGTH_MAX`, so a command of this many stays below the limit of 1 MiB. */
export const RECORDED_AT_ONCE_MAX = 100
/** Every name that AMQP can carry fits. */
const TEXT_LENGTH_MAX = 255
/** These errors leave it open whether the change was made. */
const TIMEOUTS: readonly string[] = ['unavailable', 'outcomeUnknown', 'timedOut', 'timeout']

/** Removes credentials and limits the length. The result is well-formed, because a peer could not decode it otherwise. */
export function recordedText(text: string): string {
  const redacted = redact(text)
  if (redacted.length <= TEXT_LENGTH_MAX) return redacted.toWellFormed()
  // The copy is needed because a slice of a string keeps the whole string in memory.
  return Buffer.from(`${redacted.slice(0, TEXT_LENGTH_MAX - 1)}…`).toString()
}

export function actorOf({ user, protocol, address = '', connection = '', client = '' }: ActorInput): Actor {
  return {
    user: recordedText(user),
    protocol: recordedText(protocol),
    address: recordedText(address),
    connection: recordedText(connection),
    client: recordedText(client),
  } as Actor
}

/** For an actor in another node's JSON request. Undefined if it is malformed, because the request is valid without it. */
export function parseActor(json: unknown): Actor | undefined {
  const { user, protocol, address, connection, client } = (json ?? {}) as ActorFields // Checked below.
  const isValid = [user, protocol, address, connection, client].every((text) => typeof text === 'string')
  return isValid ? actorOf({ user, protocol, address, connection, client }) : undefined
}

type ActorInput = Pick<ActorFields, 'user' | 'protocol'> & Partial<ActorFields>

/** Every entry is made here, so that all its texts are bounded and redacted. */
export function changeEntry(
  { action, kind, vhost, name, related, detail, isTemporary, isDurable }: ChangeSubject,
  { atMs, actor, cause, messages }: Origin,
  { node, serial, error }: Pick<ChangeEntry, 'node' | 'serial' | 'error'>,
): ChangeEntry {
  return {
    atMs,
    node,
    serial,
    action,
    kind,
    vhost: recordedText(vhost),
    name: recordedText(name),
    related: related ? recordedText(related) : undefined,
    detail: detail ? recordedText(detail) : undefined,
    isTemporary: isTemporary === true,
    isDurable: isDurable === true,
    actor,
    cause,
    messages,
    error,
    isOfDeletedVhost: false,
    isOfLosingSide: false,
  }
}

/** An entry as operators and programs see it. A field that is unknown, or does not apply, is null. */
export type ChangeFacts = {
  readonly action: ChangeAction
  readonly kind: ObjectKind
  readonly vhost: string | null
  /** For a binding, its destination. For a permission, its user. */
  readonly name: string
  /** The source of a binding, the exchange of a topic permission, or a former name. */
  readonly related: string | null
  readonly detail: string | null
  readonly temporary: boolean
  /** `unknown` after a timeout. If the change was made, it also has an entry with `ok`. */
  readonly outcome: 'ok' | 'refused' | 'unknown'
  readonly error: string | null
  /** The outcome is that on the losing side of a partition. The merge may have discarded the change. */
  readonly losing_side: boolean
  /** Set for an automatic change. The user is then the one whose request or connection led to it. */
  readonly cause: string | null
  /** The number of messages that were removed. */
  readonly messages: number | null
  readonly user: string | null
  readonly protocol: string | null
  readonly address: string | null
  readonly connection: string | null
  /** The name that a client has given itself, a ctl command, or an HTTP method and route. */
  readonly client: string | null
}

export function changeFacts(entry: ChangeEntry): ChangeFacts {
  const { action, kind, name, actor, error } = entry
  const failure = error !== undefined && TIMEOUTS.includes(error) ? 'unknown' : 'refused'
  return {
    action,
    kind,
    vhost: entry.vhost || null,
    name,
    related: entry.related ?? null,
    detail: entry.detail ?? null,
    temporary: entry.isTemporary === true,
    outcome: error === undefined ? 'ok' : failure,
    error: error ?? null,
    losing_side: entry.isOfLosingSide === true,
    cause: entry.cause ?? null,
    messages: entry.messages ?? null,
    user: actor?.user || null,
    protocol: actor?.protocol || null,
    address: actor?.address || null,
    connection: actor?.connection || null,
    client: actor?.client || null,
  }
}
