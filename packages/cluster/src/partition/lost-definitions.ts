/**
 * Carries a node's recent definition changes from the losing side of a partition into the winning lineage. They are
 * proposed before the node announces itself, so that merged queues wait for their nodes and deleted objects are not
 * used in between.
 *
 * The saved form is a list of proposals, each after its length. The first has the `MergeOrigin` as JSON in place of a
 * proposer, or an empty text if the origin is unknown.
 */
import { type Lineage, type Log, ok, type Result, type Timers } from '@warren/kernel'
import {
  type Command,
  decodeProposal,
  encodeProposal,
  type MergeDefinition,
  type MergeOrigin,
  type Metadata,
  parseJson,
} from '@warren/model'
import type { MetadataAccess, ProposeOutcome } from '../interfaces/metadata-access.ts'
import { areLineages } from '../protocol/partition-messages.ts'

/** The maximum number of concurrent proposals. */
const PENDING_MAX = 256
const LENGTH_BYTES = 4
/** The most skipped changes that one log line names. */
const LOGGED_MAX = 100
/** Each further attempt to revoke a user's access needs another change to that user within one round trip. */
const RECHECKS_MAX = 10

/** Returns no bytes if there are no recent changes. `divergedAt` is as in `Superseded`. */
export function encodeLostDefinitions(metadata: Metadata, divergedAt?: number): Uint8Array {
  const parts: Uint8Array[] = []
  for (const command of metadata.recentDefinitions()) {
    const proposer = parts.length === 0 ? JSON.stringify(originOf(metadata, divergedAt)) : ''
    const bytes = encodeProposal({ proposer, sequence: 0, floor: 0, command })
    const length = Buffer.alloc(LENGTH_BYTES)
    length.writeUInt32BE(bytes.length)
    parts.push(length, bytes)
  }
  return Buffer.concat(parts)
}

/** For the merge, a diverged history is a lineage that no node has drawn. */
function originOf(metadata: Metadata, since: number | undefined): MergeOrigin {
  const origin = metadata.mergeOrigin()
  return since === undefined ? origin : { ...origin, lineages: [...origin.lineages, { lineage: -1 as Lineage, since }] }
}

interface LostDefinitions {
  readonly definitions: readonly MergeDefinition[]
  readonly origin: MergeOrigin | undefined
}

function decodeLostDefinitions(bytes: Uint8Array): Result<LostDefinitions, string> {
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
  const definitions: MergeDefinition[] = []
  let origin: MergeOrigin | undefined
  for (let at = 0; at < buffer.length;) {
    const end = at + LENGTH_BYTES + (at + LENGTH_BYTES <= buffer.length ? buffer.readUInt32BE(at) : buffer.length)
    const proposal = end > buffer.length ? undefined : decodeProposal(buffer.subarray(at + LENGTH_BYTES, end))
    if (proposal?.ok !== true || proposal.value.command.kind !== 'mergeDefinition') {
      return { ok: false, error: `invalid definition at offset ${at}` }
    }
    if (at === 0 && proposal.value.proposer !== '') {
      const json = parseJson(proposal.value.proposer)
      if (!isMergeOrigin(json)) return { ok: false, error: 'invalid description of the losing side' }
      origin = json
    }
    definitions.push(proposal.value.command)
    at = end
  }
  return ok({ definitions, origin })
}

function isMergeOrigin(json: unknown): json is MergeOrigin {
  const { lineages, appliedIndex, formerPasswords, vhostDeletions = [] } = (json ?? {}) as Partial<MergeOrigin>
  const arePasswords = Array.isArray(formerPasswords) && formerPasswords.every((user) => Array.isArray(user?.[1]))
  const areDeletions = Array.isArray(vhostDeletions) && vhostDeletions.every((each) => typeof each?.id === 'string')
  return areLineages(lineages) && Number.isInteger(appliedIndex) && arePasswords && areDeletions
}

interface MergeOptions {
  readonly access: Pick<MetadataAccess, 'current' | 'propose'>
  readonly bytes: Uint8Array
  readonly timers: Timers
  readonly log: Log
  /** Whether the start has been aborted. */
  readonly isOver: () => boolean
}

/** `merged`: every change has an outcome, and `changed` of them had an effect. `unavailable`: some have no outcome. */
type MergeResult = { readonly kind: 'merged'; readonly changed: number } | { readonly kind: 'unavailable' }

/** Proposes the changes in dependency order, concurrently within each wave. Calls `done` once. */
export function mergeLostDefinitions(options: MergeOptions, done: (result: MergeResult) => void): void {
  const { access, bytes, log, timers } = options
  const decoded = decodeLostDefinitions(bytes)
  if (!decoded.ok)
    log.error('changes from the losing side of a partition not merged: their file cannot be read', {
      reason: decoded.error,
    })
  const { definitions = [], origin } = decoded.ok ? decoded.value : {}
  const { proposed, revocations: overriding, skipped } = access.current.prepareMerge(definitions, origin)
  if (overriding.length > 0) {
    log.warn('both sides of a partition changed a user: only the access that both allow remains', {
      count: overriding.length,
      changes: overriding.slice(0, LOGGED_MAX).map(({ command }) => describe(command)),
      help: 'check the tags and permissions of these users; deleting a virtual host also revokes its permissions',
    })
  }
  if (skipped.length > 0) {
    log.error('changes from the losing side of a partition not merged: the cluster may have newer definitions', {
      count: skipped.length,
      changes: skipped.slice(0, LOGGED_MAX).map(({ command }) => describe(command)),
      help: 'check these definitions, and repeat the changes that are missing',
    })
  }
  const waves = WAVES.map((wave) => proposed.filter(({ command }) => isInWave(command, wave)))
  let changed = 0
  let rechecks = 0
  const finish = (result: MergeResult): void => {
    timers.soon(() => done(result))
  }
  const next = (): void => {
    if (waves.length === 0 && rechecks < RECHECKS_MAX) {
      // A change to a user on the winning side can overtake a proposal, which then has no effect (MERGE-2).
      rechecks += 1
      const { revocations, records } = access.current.prepareMerge(definitions, origin)
      if (revocations.length + records.length > 0) waves.push([...revocations, ...records])
    }
    const wave = waves.shift()
    if (wave === undefined) {
      finish({ kind: 'merged', changed })
      return
    }
    proposeAll(options, wave, (result) => {
      if (result === undefined) {
        finish({ kind: 'unavailable' })
        return
      }
      changed += result
      next()
    })
  }
  next()
}

/** Calls `done` with the number of proposals that had an effect, or with undefined if any has no outcome. */
function proposeAll(
  { access, log, isOver }: MergeOptions,
  definitions: readonly MergeDefinition[],
  done: (changed: number | undefined) => void,
): void {
  let [sent, open, changed] = [0, 0, 0]
  let isUnavailable = false
  const told = (definition: MergeDefinition, outcome: ProposeOutcome): void => {
    open -= 1
    if (outcome.ok) changed += outcome.value.changed ? 1 : 0
    else if (outcome.error.kind === 'unavailable') isUnavailable = true
    else {
      const object = describe(definition.command)
      log.warn('change from the losing side of a partition not merged', { ...object, reason: outcome.error })
    }
    more()
  }
  const more = (): void => {
    while (open < PENDING_MAX && sent < definitions.length && !isUnavailable && !isOver()) {
      const definition = definitions[sent] as MergeDefinition // Within bounds.
      sent += 1
      open += 1
      access.propose(definition, (outcome) => told(definition, outcome))
    }
    if (open > 0) return
    done(isUnavailable || isOver() ? undefined : changed)
  }
  more()
}

/** The command itself is not logged: it may contain a password hash or the credentials of a shovel. */
function describe(command: Command): { readonly kind: string; readonly name: string; readonly vhost?: string } {
  if (command.kind === 'clearPermissions') return { kind: command.kind, name: command.user, vhost: command.vhost }
  const user = 'user' in command ? command.user : undefined
  return { kind: command.kind, name: ('name' in command ? command.name : user) ?? '' }
}

/** The waves of a merge. Renames come twice, because one may need the name that a later one frees. */
const WAVES = [
  'removals',
  'vhosts',
  'policies and queue changes',
  'queue changes',
  'unbinds',
  'rules',
  'queues',
  'bindings',
  'pauses',
] as const

function isInWave(command: Command, wave: (typeof WAVES)[number]): boolean {
  const own = waveOf(command)
  return own === wave || (own === 'queue changes' && wave === 'policies and queue changes')
}

function waveOf(command: Command): (typeof WAVES)[number] {
  const { kind } = command
  if (kind === 'changeQueue') return command.result === undefined ? 'removals' : 'queue changes'
  // In any order but the original one, a queue could briefly get the limits of a policy that never applied to it.
  if (kind.endsWith('Policy')) return 'policies and queue changes'
  if (kind.startsWith('delete') || kind.startsWith('clear')) return 'removals'
  if (kind === 'addVhost') return 'vhosts'
  if (kind === 'setQueuePaused') return 'pauses'
  if (kind === 'unbind') return 'unbinds' // Unbinds refer to queues by their new names.
  if (kind === 'declareQueue' || kind === 'setPermissions' || kind === 'setTopicPermissions') return 'queues'
  return kind === 'bind' ? 'bindings' : 'rules'
}
