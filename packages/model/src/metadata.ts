/**
 * The replicated metadata as a state machine: the same proposals at the same indexes give the same state, outcomes and
 * events on every node. It uses no clock, randomness or I/O; the proposer puts every non-deterministic value into the
 * command.
 *
 * MODEL-1 Equal states have equal hashes, whether they were built by commands or restored from a snapshot.
 * MODEL-2 Iteration is in order of creation, which a snapshot preserves.
 * MODEL-3 A refused or repeated proposal changes nothing but the proposer sessions.
 * MODEL-4 Records are immutable.
 * MODEL-5 The routing tables are the state itself, so they cannot disagree with it.
 */

import {
  assert,
  type ExchangeName,
  fail,
  type Lineage,
  type NodeId,
  ok,
  type PolicyName,
  type QueueName,
  type QueueUid,
  type Result,
  type UserName,
  type VhostName,
} from '@warren/kernel'
import { connectionClosedCommand, newQueue } from './apply/queue.ts'
import { changedDefinitionsOf } from './changed-definitions.ts'
import { recordEvents } from './changes/record-changes.ts'
import { decide } from './decide.ts'
import { type DefinitionGrowth, definitionGrowth } from './definition-growth.ts'
import { copyDefinitions, type QueueSelection } from './dry-run/definitions-copy.ts'
import { type DryRunPart, type DryRunScript, dryRun, dryRunFor } from './dry-run/dry-run.ts'
import { beginSnapshot, type SnapshotParts } from './encoding/snapshot.ts'
import { beginRestore } from './encoding/snapshot-reading.ts'
import { StateHash } from './encoding/state-hash.ts'
import { followsOldRule } from './formats/old-rules.ts'
import { type HistoryPoint, historyPointAt, includes, mayBeDeclaredLater } from './history/lineage.ts'
import { termStartsAfter } from './history/term-starts.ts'
import type { DefinitionTotals } from './memory/definition-totals.ts'
import { type MergeOrigin, mergeOriginOf, type PreparedMerge, prepareMerge } from './merge/prepare-merge.ts'
import { noteDefinition } from './merge-definition.ts'
import type { PolicySubject } from './policies/policy-table.ts'
import { type PolicyPreview, previewPolicy } from './policy-preview.ts'
import { Router } from './routing/router.ts'
import type {
  Command,
  CommandOk,
  ConnectionClosed,
  MergeDefinition,
  Proposal,
  SetOperatorPolicy,
  SetPolicy,
  TermStart,
} from './schema/command.ts'
import type { DomainError } from './schema/domain-error.ts'
import type { MetadataEvent } from './schema/metadata-event.ts'
import { DEFAULT_QUEUE_TYPE } from './schema/parameters.ts'
import { QUEUE_TYPE_NAMES } from './schema/queue-types.ts'
import type {
  BindingRecord,
  ExchangeRecord,
  LineageRecord,
  MemberRecord,
  ParameterRecord,
  PermissionRecord,
  PolicyDefinition,
  PolicyRecord,
  QueueRecord,
  QueueType,
  TopicPermissionRecord,
  UserRecord,
  VhostRecord,
} from './schema/record.ts'
import type { SitesRecord } from './schema/sites/site.ts'
import { Change } from './state/change.ts'
import type { ChangeHistory } from './state/change-history.ts'
import { countLimitRefusal } from './state/count-limit.ts'
import { DONE } from './state/decision.ts'
import { areSiblings } from './state/groups/node-groups.ts'
import { partitionRefusal } from './state/partition-rules.ts'
import { hasProposerEnded, MARKER_PROPOSER, markerSessionOf } from './state/proposer-sessions.ts'
import { memberKey } from './state/recent-definitions.ts'
import { SlicedCommand } from './state/slices/sliced-command.ts'
import { MetadataState, parameterKey } from './state/state.ts'
import { AccessControl } from './users/access-control.ts'
import { CommandValidator } from './validation/validate-command.ts'

export interface Applied {
  readonly outcome: Result<CommandOk, DomainError>
  readonly events: readonly MetadataEvent[]
  /** True if the proposal was applied before. Nothing changed, and `outcome` is `outcomeUnknown`. */
  readonly duplicate: boolean
}

/** `next` returns undefined until the restore is complete. */
interface MetadataRestoring {
  next(): Metadata | undefined
}

const NO_EVENTS: readonly MetadataEvent[] = []
const DUPLICATE: Applied = { outcome: fail({ kind: 'outcomeUnknown' }), events: NO_EVENTS, duplicate: true }

export class Metadata {
  readonly router: Router
  readonly access: AccessControl
  readonly validator = new CommandValidator()
  readonly #state: MetadataState
  readonly #hash = new StateHash()
  #unfinished: SlicedCommand | undefined = undefined
  #sliceCount = 0

  constructor(state: MetadataState = new MetadataState()) {
    this.#state = state
    this.router = new Router(this.#state.vhosts, (one, other) => areSiblings(this.#state, one, other))
    this.access = new AccessControl(this.#state)
  }

  /**
   * `index` is the Raft index and must increase with each call. A proposal that was applied before changes nothing. A
   * command about all queues stops after `sliceQueues` queues, and is then `unfinished`.
   */
  apply(index: number, proposal: Proposal, sliceQueues = Number.POSITIVE_INFINITY): Applied {
    const state = this.#state
    assert(this.#unfinished === undefined, 'SLICED-1: a command is finished before the next begins')
    assert(index > state.appliedIndex, 'indexes are applied in order')
    state.appliedIndex = index
    state.termStarts = termStartsAfter(state.termStarts, proposal)
    if (proposal.markedNodes !== undefined) this.#recordMarker(proposal.markedNodes, proposal.floor)
    if (hasProposerEnded(proposal.proposer, state.members)) return DUPLICATE
    if (!state.proposers.accept(proposal.proposer, proposal.sequence, proposal.floor)) return DUPLICATE
    const decision = decide(state, proposal.command)
    if (!decision.ok) return { outcome: decision, events: NO_EVENTS, duplicate: false }
    if (decision.kind === 'keep') return { outcome: ok(decision.value), events: NO_EVENTS, duplicate: false }
    const countMax = followsOldRule(state.featureFlags, 'limitsAreInexact') ? undefined : proposal.countMax
    const refusal = countMax === undefined ? undefined : countLimitRefusal(state, proposal.command, countMax)
    if (refusal !== undefined) return { outcome: fail(refusal), events: NO_EVENTS, duplicate: false }
    const change = new Change(state, index)
    noteDefinition(state, proposal, index)
    if (decision.steps !== undefined) {
      this.#unfinished = new SlicedCommand(proposal, change, decision.steps(change))
      return { outcome: ok(DONE), events: this.applySlice(sliceQueues), duplicate: false }
    }
    const value = decision.perform(change)
    return { outcome: ok(value), events: recordEvents(state, this, proposal, change.events), duplicate: false }
  }

  /** The highest Raft index that a marker has reported as stored by the running members (MARKER-1, MARKER-4). */
  get markedIndex(): number {
    return this.#state.proposers.floorOf(MARKER_PROPOSER)
  }

  /** The highest Raft index that a marker has reported as stored by this member (MARKER-1). */
  markedIndexOf(node: NodeId): number {
    return this.#state.proposers.floorOf(markerSessionOf(node))
  }

  #recordMarker(nodes: readonly NodeId[], storedIndex: number): void {
    const { members, proposers } = this.#state
    for (const node of nodes) if (members.has(node)) proposers.accept(markerSessionOf(node), 0, storedIndex)
  }

  /** The command of which only some slices have been applied. */
  get unfinished(): Omit<SlicedCommand, 'applySlice' | 'isFinished'> | undefined {
    return this.#unfinished
  }

  /** Continues the `unfinished` command, if there is one, and returns the new events. */
  applySlice(sliceQueues: number): readonly MetadataEvent[] {
    const events = this.#unfinished?.applySlice(sliceQueues) ?? NO_EVENTS
    recordEvents(this.#state, this, this.#unfinished?.proposal, events)
    this.#sliceCount += 1
    if (this.#unfinished?.isFinished === true) this.#unfinished = undefined
    return events
  }

  /** Returns the outcome of `command`, or undefined if it would change the state and must be proposed. */
  evaluate(command: Command): Result<CommandOk, DomainError> | undefined {
    const valid = this.validator.validate(command)
    if (!valid.ok) return valid
    const decision = decide(this.#state, valid.value)
    if (!decision.ok) return decision
    const mayRepeatUnfinished = this.#unfinished?.command.kind === command.kind
    return decision.kind === 'keep' && !mayRepeatUnfinished ? ok(decision.value) : undefined
  }

  /** Returns an error if the command creates an object, and `max` objects of its kind exist. */
  countLimitRefusal(command: Command, max: number): DomainError | undefined {
    return countLimitRefusal(this.#state, command, max)
  }

  /** The estimated memory of the definitions, which every node holds. */
  get definitionTotals(): Omit<DefinitionTotals, 'add'> {
    return this.#state.totals
  }

  /** The memory that the command would add to `definitionTotals`. Undefined if it must not be refused for memory. */
  growthOf(command: Command): DefinitionGrowth | undefined {
    return definitionGrowth(this.#state, command)
  }

  /** Returns the effect that the policy would have. O(queues and exchanges of its vhost). */
  previewPolicy(command: SetPolicy | SetOperatorPolicy): Result<PolicyPreview, DomainError> {
    const valid = this.validator.validate(command)
    return valid.ok ? previewPolicy(this.#state, command) : valid
  }

  /** A copy to which a dry run applies commands about definitions. It is made in slices of about a millisecond. */
  *copyDefinitions(vhosts: ReadonlySet<VhostName>, selects?: QueueSelection): Generator<void, Metadata> {
    return new Metadata(yield* copyDefinitions(this.#state, vhosts, selects))
  }

  /** The effects that commands about members and sites would have, in parts of a few milliseconds. Nothing changes. */
  dryRun(script: DryRunScript, only?: readonly QueueRecord[]): Iterable<DryRunPart> {
    return only === undefined ? dryRun(this.#state, script, decide) : dryRunFor(this.#state, only, script, decide)
  }

  snapshot(): Uint8Array {
    const parts: Uint8Array[] = []
    const snapshot = this.beginSnapshot()
    for (let part = snapshot.next(); part !== undefined; part = snapshot.next()) parts.push(part)
    return Buffer.concat(parts)
  }

  /** Starts a snapshot of the current state that is encoded in parts, so that it does not stall the event loop. */
  beginSnapshot(): SnapshotParts {
    assert(this.#unfinished === undefined, 'SLICED-1: a snapshot has only whole commands')
    return beginSnapshot(this.#state)
  }

  /** Restores in one call. See `beginRestore`. */
  static restore(bytes: Uint8Array): Metadata {
    const restoring = Metadata.beginRestore(bytes)
    for (;;) {
      const restored = restoring.next()
      if (restored !== undefined) return restored
    }
  }

  /**
   * Restores a snapshot in steps of a few milliseconds. Invalid bytes mean a bug or disk corruption that no checksum
   * caught.
   */
  static beginRestore(bytes: Uint8Array): MetadataRestoring {
    const steps = beginRestore(bytes)
    return {
      next() {
        const state = steps.step()
        assert(state.ok, 'a snapshot of the metadata cannot be read')
        return state.value === undefined ? undefined : new Metadata(state.value)
      },
    }
  }

  /** Returns 16 hexadecimal digits that are equal for equal states. O(records), about 20 ns per unchanged record. */
  hash(): string {
    return this.#hash.of(this.#state)
  }

  /**
   * The Raft index of the last change to routing or permissions, or a negative number while a command is unfinished. A
   * cache with another generation is stale.
   */
  get generation(): number {
    if (this.#unfinished !== undefined) return this.routingGeneration
    return Math.max(this.#state.routingGeneration, this.#state.permissionGeneration)
  }

  /**
   * As `generation`, for changes to vhosts, exchanges, queues (including their leaders and states) or bindings.
   */
  get routingGeneration(): number {
    // Every slice invalidates the cached routes.
    return this.#unfinished === undefined ? this.#state.routingGeneration : -1 - this.#sliceCount
  }

  /** The Raft index of the last change to vhosts, users or permissions. */
  get permissionGeneration(): number {
    return this.#state.permissionGeneration
  }

  get appliedIndex(): number {
    // A command counts as applied only after its last slice.
    return this.#state.appliedIndex - (this.#unfinished === undefined ? 0 : 1)
  }

  /** Empty before the bootstrap. */
  get clusterName(): string {
    return this.#state.clusterName
  }

  get lineage(): Lineage {
    return this.#state.lineage
  }

  /**
   * The disc members that may have continued in another lineage since this one began, and so may have definitions that
   * this side lacks. A member leaves the list when it returns with a new incarnation.
   */
  get apart(): readonly NodeId[] {
    return this.#state.apart()
  }

  /** Why the command must not be proposed now: another side of a partition may exist, and it could not be merged. */
  partitionRefusal(command: Command): DomainError | undefined {
    return partitionRefusal(this.#state, command)
  }

  /** The lineages after the founding one, oldest first. */
  get lineages(): readonly LineageRecord[] {
    return this.#state.lineages
  }

  /** The latest Raft terms, oldest first. */
  get termStarts(): readonly TermStart[] {
    return this.#state.termStarts
  }

  /** The enabled feature flags. A flag is never disabled again. */
  get featureFlags(): ReadonlySet<string> {
    return this.#state.featureFlags
  }

  *vhosts(): Iterable<VhostRecord> {
    for (const topology of this.#state.vhosts.values()) yield topology.record
  }

  vhost(name: VhostName): VhostRecord | undefined {
    return this.#state.vhosts.get(name)?.record
  }

  /** Includes the predeclared exchanges. */
  *exchanges(vhost: VhostName): Iterable<ExchangeRecord> {
    for (const exchange of this.#state.vhosts.get(vhost)?.exchanges.values() ?? []) yield exchange.record
  }

  exchange(vhost: VhostName, name: ExchangeName): ExchangeRecord | undefined {
    return this.#state.exchange(vhost, name)
  }

  /** Iterates over the queues of one vhost, or of all. */
  *queues(vhost?: VhostName): Iterable<QueueRecord> {
    const { queuesByUid, vhosts } = this.#state
    const queues = vhost === undefined ? queuesByUid : vhosts.get(vhost)?.queues
    for (const queue of queues?.values() ?? []) yield queue.record
  }

  get queueCount(): number {
    return this.#state.queuesByUid.size
  }

  /** The streams of all vhosts. O(streams). */
  *streams(): Iterable<QueueRecord> {
    for (const stream of this.#state.streams) yield stream.record
  }

  /** The number of queues and streams whose record names the node as the leader, including those that are down. */
  leaderCount(node: NodeId): number {
    return this.#state.leaderCount(node)
  }

  /** The queues that count towards the vhost's `max-queues`. */
  clientQueueCountIn(vhost: VhostName): number {
    return this.#state.vhosts.get(vhost)?.clientQueueCount ?? 0
  }

  queueCountIn(vhost: VhostName): number {
    return this.#state.vhosts.get(vhost)?.queues.size ?? 0
  }

  /** Returns the queues for which `livesAlone` is false. O(queues), unless there is none. */
  queuesNotAlone(): readonly QueueRecord[] {
    return this.#state.queuesNotAlone()
  }

  /** The number of queues for which `livesAlone` is true. */
  get aloneCount(): number {
    return this.#state.aloneCount
  }

  /** The opposite of `queuesNotAlone`, with a filter. `isWanted` gets records whose state and epoch may be outdated. */
  queuesAlone(isWanted: (known: QueueRecord) => boolean): readonly QueueRecord[] {
    return this.#state.queuesAlone(isWanted)
  }

  queue(vhost: VhostName, name: QueueName): QueueRecord | undefined {
    return this.#state.queue(vhost, name)
  }

  queueByUid(uid: QueueUid): QueueRecord | undefined {
    return this.#state.queueByUid(uid)
  }

  /** The next command that deletes exclusive queues of a closed connection. It lists them unless it is the last one. */
  connectionClosedCommand(connection: string): ConnectionClosed {
    return connectionClosedCommand(this.#state, connection)
  }

  /** Iterates over the explicit bindings. As in RabbitMQ, those to a queue that is down are hidden by default. */
  *bindings(vhost: VhostName, { includesDown = false } = {}): Iterable<BindingRecord> {
    for (const { record, target } of this.#state.vhosts.get(vhost)?.bindings() ?? []) {
      if (includesDown || target.kind === 'exchange' || target.record.state === 'running') yield record
    }
  }

  /** The record that the command would create, for a queue that only its own node knows. Nothing changes. */
  unlistedQueue(command: Parameters<typeof newQueue>[1], uid: QueueUid): QueueRecord {
    return { ...newQueue(this.#state, command, 0), uid }
  }

  hasBinding(binding: BindingRecord): boolean {
    return this.findBinding(binding) !== undefined
  }

  /** The metadata's own record of an equal binding. */
  findBinding(binding: BindingRecord): BindingRecord | undefined {
    const target = this.#state.vhosts.get(binding.vhost)?.target(binding.destination)
    return target?.inbound.find(binding)?.record
  }

  /** Whether a persistent MQTT session has the subscription `$share/GROUP/FILTER`. */
  hasMqttGroupMember(vhost: VhostName, filter: string): boolean {
    return this.#state.vhosts.get(vhost)?.subscriptions.members.has(filter) === true
  }

  /** The dead letter exchanges of the vhost's queues, and the queues that they name for the default exchange. */
  deadLetterTargets(
    vhost: VhostName,
  ): Readonly<Record<'exchanges' | 'queues', ReadonlyMap<string, number>>> | undefined {
    return this.#state.vhosts.get(vhost)?.deadLetterTargets
  }

  /** The explicit bindings to one queue, oldest first, even if the queue is down. */
  bindingsTo({ uid }: QueueRecord): readonly BindingRecord[] {
    const node = this.#state.queuesByUid.get(uid)
    return node?.isBound === true ? [...node.inbound.values()].map(({ record }) => record) : []
  }

  /** Iterates over the policies of one vhost, or of all, in order of creation. */
  *policies(vhost?: VhostName): Iterable<PolicyRecord> {
    for (const table of this.#state.policies.values()) {
      if (vhost === undefined || table.vhost === vhost) yield* table.records()
    }
  }

  policy(vhost: VhostName, name: PolicyName): PolicyRecord | undefined {
    return this.#state.policies.get(vhost)?.get(name)?.record
  }

  operatorPolicy(vhost: VhostName, name: PolicyName): PolicyRecord | undefined {
    return this.#state.operatorPolicies.get(vhost)?.get(name)?.record
  }

  *operatorPolicies(vhost: VhostName): Iterable<PolicyRecord> {
    yield* this.#state.operatorPolicies.get(vhost)?.records() ?? []
  }

  parameters(): Iterable<ParameterRecord> {
    return this.#state.parameters.values()
  }

  parameter(place: Pick<ParameterRecord, 'component' | 'vhost' | 'name'>): ParameterRecord | undefined {
    return this.#state.parameters.get(parameterKey(place))
  }

  /** Returns the vhost's type for queues that are declared without one, if it has set one. */
  defaultQueueType(vhost: VhostName): QueueType | undefined {
    const place = { component: DEFAULT_QUEUE_TYPE, vhost, name: DEFAULT_QUEUE_TYPE }
    const value = this.#state.parameters.get(parameterKey(place))?.value
    if (value === undefined) return undefined
    return QUEUE_TYPE_NAMES.find((type) => value === JSON.stringify(type)) ?? 'classic'
  }

  /** Returns the queue's effective policy, merged with its operator policy. Undefined if it has neither. */
  policyDefinitionOf(queue: QueueRecord): PolicyDefinition | undefined {
    return this.#state.definitionFor(queue)
  }

  /** Returns the policy that a new queue or exchange of this name would follow. */
  matchPolicy(vhost: VhostName, subject: PolicySubject, name: QueueName | ExchangeName): PolicyRecord | undefined {
    return this.#state.policies.get(vhost)?.match(subject, name)?.record
  }

  users(): Iterable<UserRecord> {
    return this.#state.users.values()
  }

  user(name: UserName): UserRecord | undefined {
    return this.#state.users.get(name)
  }

  permissions(): Iterable<PermissionRecord> {
    return this.#state.permissions.values()
  }

  permission(user: UserName, vhost: VhostName): PermissionRecord | undefined {
    return this.#state.permission(user, vhost)
  }

  topicPermission(user: UserName, vhost: VhostName, exchange: ExchangeName): TopicPermissionRecord | undefined {
    return this.#state.topicPermission(user, vhost, exchange)
  }

  topicPermissions(): Iterable<TopicPermissionRecord> {
    return this.#state.topicPermissions.values()
  }

  /** True if an unknown queue may be missing only because this replica lags. */
  mayBeDeclaredLater(uid: QueueUid): boolean {
    return mayBeDeclaredLater(this.#state, uid)
  }

  /** The members of the primary site, which are all members of a cluster without a standby site. */
  *members(): Iterable<MemberRecord> {
    for (const member of this.#state.members.values()) if (!member.isStandby) yield member
  }

  *standbyMembers(): Iterable<MemberRecord> {
    for (const member of this.#state.members.values()) if (member.isStandby) yield member
  }

  /** The members of both sites. */
  allMembers(): Iterable<MemberRecord> {
    return this.#state.members.values()
  }

  get sites(): SitesRecord {
    return this.#state.sites
  }

  /** Undefined without standby members. */
  get standbySite(): string | undefined {
    return this.#state.standbySite
  }

  /** The number of queues and streams that have a standby replica and are down. O(1). */
  get coveredDownCount(): number {
    return this.#state.coveredDownCount
  }

  /** The number of durable queues and streams that have several replicas in sync, but not all. O(1). */
  get outOfSyncCount(): number {
    return this.#state.outOfSyncCount
  }

  /** Finds a member of either site. */
  member(id: NodeId): MemberRecord | undefined {
    return this.#state.members.get(id)
  }

  /** The number of definitions that are recorded for a merge, and the Raft index of the oldest. */
  get recentChanges(): { readonly count: number; readonly since: number } {
    const { recent } = this.#state
    return { count: recent.size, since: recent.since }
  }

  /** Returns the point in the history at which the member joined, if that change is still recorded for a merge. */
  recentJoinOf(id: NodeId): HistoryPoint | undefined {
    const { lineages, recent } = this.#state
    const joined = recent.get(memberKey(id))
    return joined?.command.kind === 'addMember' ? historyPointAt(lineages, joined.changedAt) : undefined
  }

  /** Like `recentJoinOf`, but permanent for a member that joined a cluster with a standby site. */
  joinOf(id: NodeId): HistoryPoint | undefined {
    const joinedAt = this.member(id)?.joinedAt
    return joinedAt === undefined ? this.recentJoinOf(id) : historyPointAt(this.#state.lineages, joinedAt)
  }

  /** True if the entry at this point is part of this history. */
  includes(point: HistoryPoint): boolean {
    return includes(this.#state.lineages, point)
  }

  /** Returns the commands that merge this side's recent changes into the winning side, in their original order. */
  recentDefinitions(): readonly MergeDefinition[] {
    return changedDefinitionsOf(this.#state)
  }

  /** Accompanies `recentDefinitions` to the winning side. */
  mergeOrigin(): MergeOrigin {
    return mergeOriginOf(this.#state, this.appliedIndex)
  }

  /** On the winning side: returns the losing side's `recentDefinitions` as they must be proposed. */
  prepareMerge(definitions: readonly MergeDefinition[], origin?: MergeOrigin): PreparedMerge {
    return prepareMerge(this.#state, definitions, origin)
  }

  /** `recentDefinitions` lacks the changes up to this Raft index. */
  get forgottenUpTo(): number {
    return this.#state.recent.sharedUpTo
  }

  get changes(): Pick<ChangeHistory, 'all'> {
    return this.#state.changes
  }
}
