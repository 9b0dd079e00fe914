/**
 * Applies commands about members and sites to a copy of the metadata, so that a dry run reports what their own code does.
 *
 * DRYRUN-1 The metadata is copied and changed in parts, so a dry run neither doubles its memory nor stalls the node. Each
 * part has all members, and some queues of one vhost. A last part has the vhost's exchanges with their internal queues,
 * and for each auto-delete exchange one bound queue that is deleted and one that stays. The parts together delete the same
 * objects as the whole would. Only a free choice between nodes can differ, because it depends on the other queues.
 */
import { present } from '@warren/kernel'
import { exchangeBytes } from '../memory/definition-bytes.ts'
import type { BindingNode, ExchangeNode, QueueNode } from '../routing/graph/node.ts'
import { VhostTopology } from '../routing/topology.ts'
import type { Command } from '../schema/command.ts'
import type { DomainError } from '../schema/domain-error.ts'
import { roleOf } from '../schema/names.ts'
import type { ExchangeRecord, QueueRecord } from '../schema/record.ts'
import { Change } from '../state/change.ts'
import type { Decision } from '../state/decision.ts'
import { MetadataState } from '../state/state.ts'

/** A change of the primary site and the starts of three nodes take a few milliseconds for this many queues. */
const PART_QUEUES = 256

/** Yields the commands for one part. Each is applied to `copy` before the next is taken. */
export type DryRunScript = (copy: MetadataState) => Iterable<Command>

type Decide = (state: MetadataState, command: Command) => Decision

export interface DryRunPart {
  /** Every queue of the part. `after` is undefined if the queue would be deleted. */
  readonly queues: readonly { readonly before: QueueRecord; readonly after: QueueRecord | undefined }[]
  readonly deletedExchanges: readonly ExchangeRecord[]
  /** The first refusal, after which no command was applied. */
  readonly refusal: DomainError | undefined
}

/** `state` may change between two parts. Queues that are declared meanwhile may be skipped. */
export function* dryRun(state: MetadataState, script: DryRunScript, decide: Decide): Generator<DryRunPart, void> {
  const apply = (copy: MetadataState): DryRunPart => run(copy, script, decide)
  yield apply(copyOfMembers(state))
  for (const topology of [...state.vhosts.values()]) yield* partsOf(state, topology, apply)
}

/** As `dryRun`, for only these queues and without exchanges. */
export function* dryRunFor(
  state: MetadataState,
  queues: readonly QueueRecord[],
  script: DryRunScript,
  decide: Decide,
): Generator<DryRunPart, void> {
  for (const [vhost, records] of Map.groupBy(queues, (queue) => queue.vhost)) {
    const topology = state.vhosts.get(vhost)
    const nodes = records.flatMap(({ uid }) => state.queuesByUid.get(uid) ?? [])
    if (topology !== undefined) yield run(copyWithQueues(state, topology, nodes), script, decide)
  }
}

/** Copies the metadata in parts, so that a dry run neither doubles its memory nor stalls the node. */
function* partsOf(
  state: MetadataState,
  topology: VhostTopology,
  apply: (copy: MetadataState) => DryRunPart,
): Iterable<DryRunPart> {
  const queues = [...topology.queues.values()]
  const internal: QueueNode[] = []
  const witnesses = { deleted: new Map<ExchangeNode, QueueNode>(), kept: new Map<ExchangeNode, QueueNode>() }
  for (let start = 0; start < queues.length; start += PART_QUEUES) {
    const slice = queues.slice(start, start + PART_QUEUES)
    const independent = slice.filter(({ known }) => !servesExchange(known))
    internal.push(...slice.filter(({ known }) => servesExchange(known)))

    const copy = copyWithQueues(state, topology, independent)
    const part = apply(copy)
    for (const queue of independent) {
      const byExchange = copy.queuesByUid.has(queue.known.uid) ? witnesses.kept : witnesses.deleted
      for (const { source } of bindingsFromAutoDelete(queue)) byExchange.set(source, queue)
    }
    yield part
  }

  const linked = new Set([...internal, ...witnesses.deleted.values(), ...witnesses.kept.values()])
  const last = apply(copyWithExchanges(state, topology, [...linked]))
  yield { ...last, queues: last.queues.filter(({ before }) => servesExchange(before)) }
}

function servesExchange({ name }: QueueRecord): boolean {
  return roleOf(name).serves === 'exchange'
}

function bindingsFromAutoDelete(queue: QueueNode): readonly BindingNode[] {
  return queue.isBound ? [...queue.inbound.values()].filter(({ source }) => source.record.autoDelete) : []
}

function run(copy: MetadataState, script: DryRunScript, decide: Decide): DryRunPart {
  const records = copy.queuesWhere(() => true)
  const deletedExchanges: ExchangeRecord[] = []
  let refusal: DomainError | undefined
  for (const command of script(copy)) {
    copy.appliedIndex += 1
    const decision = decide(copy, command)
    if (!decision.ok) {
      refusal = decision.error
      break
    }
    if (decision.kind === 'keep') continue

    const change = new Change(copy, copy.appliedIndex)
    decision.perform(change)
    for (const event of change.events) if (event.kind === 'exchangeDeleted') deletedExchanges.push(event.exchange)
  }
  return {
    queues: records.map((before) => ({ before, after: copy.queueByUid(before.uid) })),
    deletedExchanges,
    refusal,
  }
}

/** Records are immutable (MODEL-4), so a copy shares them. */
export function copyOfMembers(state: MetadataState): MetadataState {
  const copy = new MetadataState()
  copy.appliedIndex = state.appliedIndex
  copy.sites = state.sites
  copy.lineages.push(...state.lineages)
  for (const flag of state.featureFlags) copy.featureFlags.add(flag)
  for (const member of state.members.values()) copy.putMember(member)
  return copy
}

function copyWithQueues(state: MetadataState, { record }: VhostTopology, queues: readonly QueueNode[]): MetadataState {
  const copy = copyOfMembers(state)
  copy.vhosts.set(record.name, new VhostTopology(record, copy.routingCounter))
  const filling = new Change(copy, copy.appliedIndex)
  for (const queue of queues) if (state.queuesByUid.has(queue.known.uid)) filling.addQueue(queue.record)
  return copy
}

function copyWithExchanges(state: MetadataState, original: VhostTopology, queues: readonly QueueNode[]): MetadataState {
  const copy = copyWithQueues(state, original, queues)
  const topology = present(copy.vhosts.get(original.record.name))
  const bindings = queues.filter(({ known }) => copy.queuesByUid.has(known.uid)).flatMap(bindingsFromAutoDelete)
  for (const exchange of original.exchanges.values()) {
    topology.addExchange(exchange.record)
    copy.totals.add(exchange.record.vhost, exchangeBytes(exchange.record))
    exchange.inbound.appendTo(bindings)
  }

  const filling = new Change(copy, copy.appliedIndex)
  for (const { record } of bindings) filling.addBinding(record)
  return copy
}
