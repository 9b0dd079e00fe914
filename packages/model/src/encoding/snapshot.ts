/**
 * Encodes the whole state in parts, so that a large state does not stall the event loop. The records are first collected,
 * which is enough because they are immutable, and then encoded one part at a time. The concatenated parts form one
 * `Snapshot` message, because protobuf appends the repeated fields of consecutive messages.
 */

import { assert } from '@warren/kernel'
import { warren } from '../generated/metadata.js'
import type { BindingNode } from '../routing/graph/node.ts'
import type { ExchangeRecord, QueueRecord } from '../schema/record.ts'
import { INITIAL_SITES } from '../schema/sites/site.ts'
import type { ProposerSession } from '../state/proposer-sessions.ts'
import type { RecentDefinition } from '../state/recent-definitions.ts'
import type { MetadataState } from '../state/state.ts'
import { writeChange } from './change-encoding.ts'
import { writeCommand } from './command-encoding.ts'
import { writeTermStart } from './proposal-encoding.ts'
import * as records from './record-encoding.ts'
import { writeSites } from './site-encoding.ts'
import type { Written } from './wire.ts'

export interface SnapshotParts {
  /** While true, the state must not change, and `next` returns empty parts. A small state is collected at once. */
  readonly isCollecting: boolean
  /** Returns the next part, or undefined after the last. All parts show the state at the start of the snapshot. */
  next(): Uint8Array | undefined
}

/** Increase this when an older release could no longer read the snapshot. */
export const SNAPSHOT_FORMAT = 1
/** About 2 ms of encoding. */
const PART_RECORDS = 1000
/** The queues and bindings that are collected in one step, which takes a few milliseconds. */
const STEP_RECORDS = 20_000
const NO_BYTES = new Uint8Array(0)

type Part = Written<'Snapshot'>

export function beginSnapshot(state: MetadataState): SnapshotParts {
  const { appliedIndex } = state
  const collecting = collectParts(state)
  let parts = collecting.next().value
  let at = 0
  return {
    get isCollecting() {
      return parts === undefined
    },
    next() {
      if (parts === undefined) {
        assert(state.appliedIndex === appliedIndex, 'the state does not change while a snapshot collects its records')
        parts = collecting.next().value
        return NO_BYTES
      }

      const part = parts[at]
      if (part === undefined) return undefined
      parts[at] = undefined
      at += 1
      return warren.metadata.Snapshot.encode(part()).finish()
    },
  }
}

function* collectParts(state: MetadataState): Generator<undefined, ((() => Part) | undefined)[]> {
  const vhosts = [...state.vhosts.values()]
  const exchanges: ExchangeRecord[] = []
  const queues: QueueRecord[] = []
  const bindings: BindingNode[] = []
  let stepEnd = STEP_RECORDS
  for (const topology of vhosts) {
    for (const exchange of topology.exchanges.values()) {
      exchanges.push(exchange.record)
      exchange.inbound.appendTo(bindings)
    }
    for (const queue of topology.queues.values()) {
      queues.push(queue.record)
      if (queue.isBound) queue.inbound.appendTo(bindings)
      if (queues.length + bindings.length < stepEnd) continue
      stepEnd = queues.length + bindings.length + STEP_RECORDS
      yield
    }
  }

  const head: Part = {
    format: SNAPSHOT_FORMAT,
    appliedIndex: state.appliedIndex,
    clusterName: state.clusterName,
    proposers: [...state.proposers.entries()].map(([proposer, session]) => writeSession(proposer, session)),
    members: [...state.members.values()].map(records.writeMember),
    vhosts: vhosts.map((topology) => records.writeVhost(topology.record)),
    lineages: state.lineages.map(({ apart = [], ...lineage }) => ({ ...lineage, apart: [...apart] })),
    termStarts: state.termStarts.map(writeTermStart),
    featureFlags: [...state.featureFlags],
    policies: [...state.policies.values()].flatMap((table) => table.records()).map(records.writePolicy),
    operatorPolicies: [...state.operatorPolicies.values()].flatMap((table) => table.records()).map(records.writePolicy),
    ...(state.recent.sharedUpTo === 0 ? {} : { sharedUpTo: state.recent.sharedUpTo }),
    ...(state.sites === INITIAL_SITES ? {} : { sites: writeSites(state.sites) }),
  }
  return [
    () => head,
    ...inParts([...state.parameters.values()], (part) => ({ parameters: [...part] })),
    ...inParts(exchanges, (part) => ({ exchanges: part.map(records.writeExchange) })),
    ...inParts(queues, (part) => ({ queues: part.map(records.writeQueue) })),
    ...inParts(bindings, (part) => ({ bindings: part.map(({ record }) => records.writeBinding(record)) })),
    ...inParts([...state.users.values()], (part) => ({ users: part.map(records.writeUser) })),
    ...inParts([...state.permissions.values()], (part) => ({ permissions: [...part] })),
    ...inParts([...state.topicPermissions.values()], (part) => ({ topicPermissions: [...part] })),
    ...inParts([...state.recent.values()], (part) => ({ recent: part.map(writeRecentWithDeletion) })),
    ...inParts(state.changes.all(), (part) => ({ changes: part.map(({ entry, index }) => writeChange(entry, index)) })),
  ]
}

function inParts<Item>(items: readonly Item[], write: (part: readonly Item[]) => Part): (() => Part)[] {
  const parts: (() => Part)[] = []
  for (let start = 0; start < items.length; start += PART_RECORDS) {
    parts.push(() => write(items.slice(start, start + PART_RECORDS)))
  }
  return parts
}

/** The state hash uses this too. */
export function writeRecent({
  command,
  changedAt,
  seen,
  isNew,
  isRecreated,
}: RecentDefinition): Written<'RecentDefinition'> {
  return { command: writeCommand(command), changedAt, seen: [...seen], isNew, isRecreated }
}

/** The state hash omits what only affects a node's proposals, because a snapshot of an earlier release lacks it. */
function writeRecentWithDeletion(definition: RecentDefinition): Written<'RecentDefinition'> {
  const { deletion, formerPasswords = [], hasSameTags, passwordChange } = definition
  const written = {
    ...writeRecent(definition),
    formerPasswords: [...formerPasswords],
    ...(hasSameTags !== undefined && { hasSameTags }),
    ...(passwordChange && { passwordChangeId: passwordChange.id, passwordChangedAt: passwordChange.changedAt }),
  }
  return deletion === undefined ? written : { ...written, deletionId: deletion.id, deletedAt: deletion.changedAt }
}

function writeSession(proposer: string, session: ProposerSession): Written<'ProposerSession'> {
  return { proposer, floor: session.floor, applied: [...session.applied] }
}
