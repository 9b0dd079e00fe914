/** The encoding of origins and history entries. The codes are stored as text, so a newer release can add some. */
import { warren } from '../generated/metadata.js'
import type {
  Actor,
  ChangeAction,
  ChangeCause,
  ChangeEntry,
  Initiator,
  ObjectKind,
  Origin,
} from '../schema/change-entry.ts'
import { embedded, type Read, type Written, wireInteger, wireReader } from './wire.ts'

export function writeOrigin({ atMs, actor, cause, messages }: Origin): Written<'Origin'> {
  return { atMs, actor: actor ?? null, cause: cause ?? null, messages: messages ?? null }
}

export function readOrigin({ atMs, actor, cause, messages }: Read<'Origin'>): Origin {
  return {
    atMs,
    actor: actor == null ? undefined : readActor(embedded<'Actor'>(actor)),
    cause: (cause ?? undefined) as ChangeCause | undefined, // Only displayed.
    messages: messages == null ? undefined : wireInteger(messages),
  }
}

/** A node has made it with `actorOf`. */
function readActor({ user, protocol, address, connection, client }: Read<'Actor'>): Actor {
  return { user, protocol, address, connection, client } as Actor
}

/** For a request to the leader of a queue. */
export function encodeInitiator(initiator: Initiator): Uint8Array {
  return warren.metadata.Origin.encode(writeOrigin({ ...initiator, atMs: 0 })).finish()
}

/** Undefined for malformed bytes: the request is valid without its initiator. */
export function decodeInitiator(bytes: Uint8Array): Initiator | undefined {
  try {
    const { actor, cause } = readOrigin(warren.metadata.Origin.decode(wireReader(bytes)))
    return { actor, cause }
  } catch {
    return undefined
  }
}

export function writeChange(entry: ChangeEntry, index = 0): Written<'ChangeEntry'> {
  const { node, serial, action, kind, vhost, name, related = null, detail = null, error = null } = entry
  const { isTemporary = false, isDurable = false, isOfDeletedVhost = false, isOfLosingSide = false } = entry
  const origin = writeOrigin(entry)
  return {
    origin,
    node,
    serial,
    action,
    kind,
    vhost,
    name,
    related,
    detail,
    error,
    isTemporary,
    isDurable,
    isOfDeletedVhost,
    isOfLosingSide,
    index,
  }
}

export function readChange(message: Read<'ChangeEntry'>): ChangeEntry {
  const { atMs, actor, cause, messages } = readOrigin(embedded<'Origin'>(message.origin))
  return {
    atMs,
    node: message.node,
    serial: wireInteger(message.serial),
    // The two codes are only compared and displayed.
    action: message.action as ChangeAction,
    kind: message.kind as ObjectKind,
    vhost: message.vhost,
    name: message.name,
    related: message.related ?? undefined,
    detail: message.detail ?? undefined,
    isTemporary: message.isTemporary,
    isDurable: message.isDurable,
    actor,
    cause,
    messages,
    error: message.error ?? undefined,
    isOfDeletedVhost: message.isOfDeletedVhost,
    isOfLosingSide: message.isOfLosingSide,
  }
}
