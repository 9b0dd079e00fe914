/**
 * Restores the state from a snapshot, in steps of a few milliseconds. It first locates the records, then decodes them
 * in batches, in dependency order.
 */

import { fail, ok, type PolicyName, type Result, type VhostName } from '@warren/kernel'
import { warren } from '../generated/metadata.js'
import {
  bindingBytes,
  exchangeBytes,
  parameterBytes,
  permissionBytes,
  policyBytes,
  queueBytes,
  topicPermissionBytes,
  userBytes,
  vhostBytes,
} from '../memory/definition-bytes.ts'
import { CLUSTER_WIDE } from '../memory/definition-totals.ts'
import { PolicyTable } from '../policies/policy-table.ts'
import { VhostTopology } from '../routing/topology.ts'
import type { PolicyDefinition } from '../schema/record.ts'
import { MetadataState, parameterKey, permissionKey, topicPermissionKey } from '../state/state.ts'
import { readChange } from './change-encoding.ts'
import { readCommand } from './command-decoding.ts'
import { type EncodingError, readTermStart } from './proposal-encoding.ts'
import * as records from './record-encoding.ts'
import { readSites } from './site-encoding.ts'
import { SNAPSHOT_FORMAT } from './snapshot.ts'
import { embedded, MalformedError, type Read, type WireReader, wireInteger, wireReader } from './wire.ts'

export interface RestoreSteps {
  /**
   * Returns the state after the last step, and undefined before. Must not be called again after the state or an error.
   */
  step(): Result<MetadataState | undefined, EncodingError>
}

/** Takes less than a millisecond, or three times as long in a process that has just started. */
const STEP_RECORDS = 250
/** Takes about as long as `STEP_RECORDS`. */
const STEP_OFFSETS = 2_000
const LENGTH_DELIMITED = 2
const { Snapshot, Exchange, Queue, Binding, AddUser, Permission, TopicPermission, RecentDefinition } = warren.metadata

/**
 * The record kinds that can be numerous, by their field number in Snapshot, in dependency order. The reader is at the
 * length that precedes the record.
 */
const BULK_FIELDS = new Map<number, (state: MetadataState, reader: WireReader) => void>([
  [7, enterExchange],
  [8, enterQueue],
  [9, enterBinding],
  [10, enterUser],
  [11, enterPermission],
  [12, enterTopicPermission],
  [17, enterRecent],
  [22, enterChange],
])

export function beginRestore(bytes: Uint8Array): RestoreSteps {
  let work: Iterator<undefined, MetadataState> | undefined
  return {
    step() {
      try {
        work ??= restoring(bytes)
        const { done, value } = work.next()
        return ok(done === true ? value : undefined)
      } catch (error) {
        // protobufjs throws for malformed bytes, and the readers for malformed values. Both are input errors.
        return fail({ kind: 'malformed', text: Error.isError(error) ? error.message : String(error) })
      }
    },
  }
}

function* restoring(bytes: Uint8Array): Generator<undefined, MetadataState> {
  const { head, bulk } = yield* offsetsIn(bytes)
  const state = readHead(Snapshot.decode(wireReader(head)))
  const reader = wireReader(bytes)
  for (const [field, enter] of BULK_FIELDS) {
    const found = bulk.get(field) ?? []
    for (let i = 0; i < found.length; i += 1) {
      if (i % STEP_RECORDS === 0) yield
      reader.pos = found[i] as number // Within bounds.
      enter(state, reader)
    }
  }
  return state
}

interface RecordOffsets {
  /** All other fields, as one message. */
  readonly head: Uint8Array
  /** The offsets of the records of each of the `BULK_FIELDS`. */
  readonly bulk: ReadonlyMap<number, readonly number[]>
}

/** O(records), about 50 ns each. */
function* offsetsIn(bytes: Uint8Array): Generator<undefined, RecordOffsets> {
  const bulk = new Map<number, number[]>([...BULK_FIELDS.keys()].map((field) => [field, []]))
  const head: Uint8Array[] = []
  const reader = wireReader(bytes)
  for (let i = 1; reader.pos < reader.len; i += 1) {
    if (i % STEP_OFFSETS === 0) yield
    const start = reader.pos
    const tag = reader.uint32()
    const found = bulk.get(tag >>> 3)
    if (found === undefined || (tag & 7) !== LENGTH_DELIMITED) {
      reader.skipType(tag & 7)
      head.push(bytes.subarray(start, reader.pos))
    } else {
      found.push(reader.pos)
      reader.skipType(LENGTH_DELIMITED)
    }
  }
  return { head: Buffer.concat(head), bulk }
}

function readHead(snapshot: Read<'Snapshot'>): MetadataState {
  if (snapshot.format !== SNAPSHOT_FORMAT) throw new MalformedError(`unsupported snapshot format ${snapshot.format}`)
  const state = new MetadataState()
  state.appliedIndex = wireInteger(snapshot.appliedIndex)
  // The snapshot does not store the generations, so its index serves as an upper bound.
  state.routingGeneration = state.appliedIndex
  state.permissionGeneration = state.appliedIndex
  state.clusterName = snapshot.clusterName
  state.recent.sharedUpTo = wireInteger(snapshot.sharedUpTo ?? 0)
  if (snapshot.sites != null) state.sites = readSites(embedded<'Sites'>(snapshot.sites))
  for (const item of snapshot.lineages) state.lineages.push(records.readLineage(embedded<'Lineage'>(item)))
  state.termStarts = snapshot.termStarts.map((item) => readTermStart(embedded<'TermStart'>(item)))
  for (const flag of snapshot.featureFlags) state.featureFlags.add(flag)
  for (const item of snapshot.proposers) restoreSession(state, embedded<'ProposerSession'>(item))
  for (const item of snapshot.members) {
    const member = records.readMember(embedded<'Member'>(item))
    state.members.set(member.id, member)
  }
  for (const item of snapshot.vhosts) {
    const vhost = records.readVhost(embedded<'AddVhost'>(item))
    state.vhosts.set(vhost.name, new VhostTopology(vhost, state.routingCounter))
    state.totals.add(CLUSTER_WIDE, vhostBytes(vhost))
  }
  for (const item of snapshot.parameters) {
    const parameter = records.readParameter(embedded<'Parameter'>(item))
    state.parameters.set(parameterKey(parameter), parameter)
    state.totals.add(parameter.vhost, parameterBytes(parameter))
  }
  for (const item of snapshot.policies) enterPolicy(state, state.policies, item)
  for (const item of snapshot.operatorPolicies) enterPolicy(state, state.operatorPolicies, item)
  return state
}

function enterPolicy(
  state: MetadataState,
  tables: MetadataState['policies'],
  item: Read<'Snapshot'>['policies'][number],
): void {
  const policy = records.readPolicy(embedded<'Policy'>(item))
  const table = tables.get(policy.vhost) ?? new PolicyTable(policy.vhost, state.featureFlags)
  tables.set(policy.vhost, table)
  table.put(policy)
  state.totals.add(policy.vhost, policyBytes(policy))
}

function restoreSession(state: MetadataState, message: Read<'ProposerSession'>): void {
  const applied = new Set(message.applied.map(wireInteger))
  state.proposers.restore(message.proposer, { floor: wireInteger(message.floor), applied })
}

function enterExchange(state: MetadataState, reader: WireReader): void {
  const message = Exchange.decode(reader, reader.uint32())
  const exchange = records.readExchange(message, checkPolicy(state.policies, message.vhost, message.policy))
  topologyOf(state, exchange).addExchange(exchange)
  state.totals.add(exchange.vhost, exchangeBytes(exchange))
}

function enterQueue(state: MetadataState, reader: WireReader): void {
  const message = Queue.decode(reader, reader.uint32())
  checkPolicy(state.policies, message.vhost, message.policy)
  checkPolicy(state.operatorPolicies, message.vhost, message.operatorPolicy)
  const queue = state.shared.record(records.readQueue(message, state))
  state.indexQueue(topologyOf(state, queue).addQueue(queue))
  state.totals.add(queue.vhost, queueBytes(queue))
}

function enterBinding(state: MetadataState, reader: WireReader): void {
  const binding = records.readBinding(Binding.decode(reader, reader.uint32()))
  const topology = topologyOf(state, binding)
  const source = topology.exchanges.get(binding.source)
  const target = topology.target(binding.destination)
  if (source === undefined || target === undefined) throw new MalformedError('a binding has no source or destination')
  topology.addBinding(binding, source, target)
  state.totals.add(binding.vhost, bindingBytes(binding))
}

function enterUser(state: MetadataState, reader: WireReader): void {
  const user = records.readUser(AddUser.decode(reader, reader.uint32()))
  state.users.set(user.name, user)
  state.totals.add(CLUSTER_WIDE, userBytes(user))
}

function enterPermission(state: MetadataState, reader: WireReader): void {
  const permission = records.readPermission(Permission.decode(reader, reader.uint32()))
  state.permissions.set(permissionKey(permission.user, permission.vhost), permission)
  state.totals.add(CLUSTER_WIDE, permissionBytes(permission))
}

function enterTopicPermission(state: MetadataState, reader: WireReader): void {
  const permission = records.readTopicPermission(TopicPermission.decode(reader, reader.uint32()))
  const { user, vhost, exchange } = permission
  state.topicPermissions.set(topicPermissionKey(user, vhost, exchange), permission)
  state.totals.add(CLUSTER_WIDE, topicPermissionBytes(permission))
}

function enterRecent(state: MetadataState, reader: WireReader): void {
  const {
    command,
    changedAt,
    seen,
    isNew,
    isRecreated,
    deletionId,
    deletedAt,
    formerPasswords: hashes,
    hasSameTags,
    passwordChangeId,
    passwordChangedAt,
  } = RecentDefinition.decode(reader, reader.uint32())
  const known = { command: readCommand(embedded<'Command'>(command)), changedAt: wireInteger(changedAt) }
  const deletion = deletionId ? { id: deletionId, changedAt: wireInteger(deletedAt ?? 0) } : undefined
  const formerPasswords = hashes.length === 0 ? undefined : hashes
  const passwordChange = passwordChangeId
    ? { id: passwordChangeId, changedAt: wireInteger(passwordChangedAt ?? 0) }
    : undefined
  const ofUser = { formerPasswords, hasSameTags: hasSameTags ?? undefined, passwordChange }
  state.recent.restore({ ...known, seen, isNew, isRecreated, deletion, ...ofUser })
}

/** Returns the definition of the policy that a record names, if any. Throws if that policy does not exist. */
function checkPolicy(
  tables: MetadataState['policies'],
  vhost: string,
  policy: string | null | undefined,
): PolicyDefinition | undefined {
  if (policy == null) return undefined
  const found = tables.get(vhost as VhostName)?.get(policy as PolicyName)
  if (found === undefined) throw new MalformedError('a record names an unknown policy')
  return found.record.definition
}

function topologyOf(state: MetadataState, record: { readonly vhost: VhostName }): VhostTopology {
  const topology = state.vhosts.get(record.vhost)
  if (topology === undefined) throw new MalformedError('a record names an unknown vhost')
  return topology
}

function enterChange(state: MetadataState, reader: WireReader): void {
  const message = warren.metadata.ChangeEntry.decode(reader, reader.uint32())
  state.changes.add(readChange(message), wireInteger(message.index))
}
