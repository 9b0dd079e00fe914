/** Converts Raft messages to and from their protobuf form. Decoded `bytes` fields are views of the received message. */
import type { RaftConfiguration, RaftEntry, RaftMessage } from '@warren/cluster'
import { assertNever } from '@warren/kernel'
import { warren } from '../generated/peer.js'

type RaftShape = warren.peer.Raft.$Shape
const EntryKind = warren.peer.Entry.Kind
const NO_BYTES = new Uint8Array(0)

export function raftToWire(message: RaftMessage): warren.peer.Raft.$Properties {
  const { from, to, term } = message
  switch (message.kind) {
    case 'requestVote':
      return { from, to, term, requestVote: message }
    case 'requestVoteReply':
      return { from, to, term, requestVoteReply: message }
    case 'appendEntries': {
      const entries = message.entries.map(entryToWire)
      return { from, to, term, appendEntries: { ...message, entries } }
    }
    case 'appendEntriesReply':
      return { from, to, term, appendEntriesReply: message }
    case 'heartbeat':
      return { from, to, term, heartbeat: message }
    case 'heartbeatReply':
      return { from, to, term, heartbeatReply: { readRound: message.readRound, lastIndex: message.lastIndex ?? null } }
    case 'installSnapshot':
      return {
        from,
        to,
        term,
        installSnapshot: { ...message, configuration: configurationToWire(message.configuration) },
      }
    case 'installSnapshotReply':
      return { from, to, term, installSnapshotReply: message }
    case 'timeoutNow':
      return { from, to, term, timeoutNow: {} }
    case 'readIndex':
      return { from, to, term, readIndex: message }
    case 'readIndexReply':
      return { from, to, term, readIndexReply: message }
    default:
      return assertNever(message)
  }
}

/** Returns undefined for an unknown kind, which is then dropped like a lost message. */
export function raftFromWire(raft: RaftShape): RaftMessage | undefined {
  const header = withDefaults(raft, { from: '', to: '', term: 0 })
  switch (raft.kind) {
    case 'requestVote': {
      const body = withDefaults(raft.requestVote, { preVote: false, lastIndex: 0, lastTerm: 0, transfer: false })
      return { kind: raft.kind, ...header, ...body }
    }
    case 'requestVoteReply':
      return { kind: raft.kind, ...header, ...withDefaults(raft.requestVoteReply, { preVote: false, granted: false }) }
    case 'timeoutNow':
      return { kind: raft.kind, ...header }
    case 'appendEntries': {
      const defaults = { previousIndex: 0, previousTerm: 0, commitIndex: 0, stableIndex: 0, isNews: false }
      const entries = (raft.appendEntries.entries ?? []).map(entryFromWire)
      return { kind: raft.kind, ...header, ...withDefaults(raft.appendEntries, defaults), entries }
    }
    case 'appendEntriesReply': {
      const defaults = { accepted: false, matchIndex: 0, rejectedIndex: 0, hintIndex: 0, hintTerm: 0 }
      return { kind: raft.kind, ...header, ...withDefaults(raft.appendEntriesReply, defaults) }
    }
    case 'installSnapshot': {
      const defaults = { snapshotIndex: 0, snapshotTerm: 0, offset: 0, totalBytes: 0, piece: NO_BYTES, done: false }
      const configuration = configurationFromWire(raft.installSnapshot.configuration ?? {})
      return { kind: raft.kind, ...header, ...withDefaults(raft.installSnapshot, defaults), configuration }
    }
    case 'installSnapshotReply': {
      const body = withDefaults(raft.installSnapshotReply, { snapshotIndex: 0, receivedBytes: 0, installed: false })
      return { kind: raft.kind, ...header, ...body }
    }
    case 'heartbeat': {
      const body = withDefaults(raft.heartbeat, { commitIndex: 0, commitTerm: 0, readRound: 0 })
      return { kind: raft.kind, ...header, ...body }
    }
    case 'heartbeatReply': {
      const { readRound, lastIndex } = raft.heartbeatReply
      return { kind: raft.kind, ...header, readRound: readRound ?? 0, lastIndex: lastIndex ?? undefined }
    }
    case 'readIndex':
      return { kind: raft.kind, ...header, context: raft.readIndex.context ?? 0 }
    case 'readIndexReply': {
      const body = withDefaults(raft.readIndexReply, { context: 0, index: 0, granted: false })
      return { kind: raft.kind, ...header, ...body }
    }
    default:
      return undefined
  }
}

type Present<Wire, Field extends keyof Wire> = { [Name in Field]-?: NonNullable<Wire[Name]> }

/** Picks the fields that `defaults` names from a decoded message. Protobuf omits a field that has its default value. */
export function withDefaults<Wire, Field extends keyof Wire>(
  wire: Wire,
  defaults: Record<Field, unknown> & NoInfer<Present<Wire, Field>>,
): Present<Wire, Field> {
  const fields: Record<Field, unknown> = { ...defaults }
  for (const name in fields) fields[name] = wire[name] ?? fields[name]
  return fields as Present<Wire, Field> // Each value is the message's or the default, which has the same type.
}

function entryToWire({ index, term, kind, data, configuration }: RaftEntry): warren.peer.Entry.$Properties {
  const wire = {
    index,
    term,
    data,
    kind: kind === 'command' ? EntryKind.COMMAND : kind === 'configuration' ? EntryKind.CONFIGURATION : EntryKind.EMPTY,
  }
  return configuration === undefined ? wire : { ...wire, configuration: configurationToWire(configuration) }
}

function entryFromWire(wire: warren.peer.Entry.$Shape): RaftEntry {
  const entry = { index: wire.index ?? 0, term: wire.term ?? 0, data: wire.data ?? NO_BYTES }
  switch (wire.kind) {
    case EntryKind.CONFIGURATION:
      return { ...entry, kind: 'configuration', configuration: configurationFromWire(wire.configuration ?? {}) }
    case EntryKind.EMPTY:
      return { ...entry, kind: 'empty' }
    default:
      return { ...entry, kind: 'command' }
  }
}

function configurationToWire({ voters, learners }: RaftConfiguration): warren.peer.Configuration.$Properties {
  return { voters: [...voters], learners: [...learners] }
}

function configurationFromWire({ voters, learners }: warren.peer.Configuration.$Shape): RaftConfiguration {
  return { voters: voters ?? [], learners: learners ?? [] }
}
