/**
 * The roles in a cluster with one or two disc nodes, which are stored as parameters.
 *
 * When two disc nodes lose contact, their *arbiter* decides which one continues. It is a running ram node on a third
 * machine, the *witness*. Without one it is a disc node, the *tie-breaker*, which decides for itself. The Raft leader
 * records the arbiter, so that each change of it is one entry that both disc nodes have stored.
 */
import type { NodeId, NodeName } from '@warren/kernel'
import type { Command, SetParameter } from '../schema/command.ts'
import { parseJson } from '../schema/json-value.ts'
import { PAIR_ROLE } from '../schema/parameters.ts'
import type { MemberRecord, ParameterRecord } from '../schema/record.ts'
import { isSameMachine } from './spread.ts'

type Place = Pick<ParameterRecord, 'component' | 'vhost' | 'name'>

interface PairMetadata {
  members(): readonly MemberRecord[]
  parameter(place: Place): ParameterRecord | undefined
}

const ARBITER: Place = { component: PAIR_ROLE, vhost: '', name: 'arbiter' }
const TIE_BREAKER: Place = { component: PAIR_ROLE, vhost: '', name: 'tie-breaker' }
const UNREACHED: Place = { component: PAIR_ROLE, vhost: '', name: 'unreached' }

/** The disc nodes of the primary site, oldest first. */
export function discMembers(metadata: Pick<PairMetadata, 'members'>): readonly MemberRecord[] {
  return metadata.members().filter(({ role }) => role === 'disc')
}

/** The recorded arbiter. It need not be a member any more. */
export function arbiterOf(metadata: PairMetadata): NodeId | undefined {
  return idIn(metadata.parameter(ARBITER)?.value ?? 'null') ?? undefined
}

/** The tie-breaker or the witness. Undefined unless there are two disc nodes, of which only one continues in a partition. */
export function pairArbiter(metadata: PairMetadata): MemberRecord | undefined {
  const arbiter = discMembers(metadata).length === 2 ? arbiterOf(metadata) : undefined
  return metadata.members().find(({ id }) => id === arbiter)
}

/** The arbiter that the command records: null for none, and undefined if it is about something else. */
export function arbiterSetBy(command: Command): NodeId | null | undefined {
  const isOfArbiter =
    command.kind === 'setParameter' && command.component === PAIR_ROLE && command.name === ARBITER.name
  return isOfArbiter ? idIn(command.value) : undefined
}

/** The arbiter that the present members call for. Undefined unless there are two disc nodes. */
export function dueArbiter(metadata: PairMetadata): NodeId | undefined {
  const [first, second, third] = discMembers(metadata)
  if (first === undefined || second === undefined || third !== undefined) return undefined

  // A ram node that fails together with one of the disc nodes would only make that one the tie-breaker.
  const witnesses = metadata
    .members()
    .filter(
      (member) =>
        member.role === 'ram' &&
        member.running &&
        member.firstNode === undefined &&
        isSameMachine(member, first) === isSameMachine(member, second),
    )
  const recorded = arbiterOf(metadata)
  const witness = witnesses.find(({ id }) => id === recorded) ?? witnesses[0]
  if (witness !== undefined) return witness.id

  const chosen = parseJson(metadata.parameter(TIE_BREAKER)?.value ?? 'null')
  return chosen === second.name ? second.id : first.id
}

export function arbiterRecord(arbiter: NodeId | undefined): SetParameter {
  return { kind: 'setParameter', ...ARBITER, value: JSON.stringify(arbiter ?? null) }
}

/** The operator's choice. It is a name, so that it outlasts the replacement of the node's disk. */
export function tieBreakerRecord(name: NodeName): SetParameter {
  return { kind: 'setParameter', ...TIE_BREAKER, value: JSON.stringify(name) }
}

/** The ram nodes that were running when the disc nodes stopped, and have not been reached since. */
export function unreachedRamNodes(metadata: Pick<PairMetadata, 'parameter'>): readonly NodeId[] {
  const ids = parseJson(metadata.parameter(UNREACHED)?.value ?? '[]')
  return Array.isArray(ids) ? ids : []
}

export function unreachedRecord(nodes: readonly NodeId[]): SetParameter {
  return { kind: 'setParameter', ...UNREACHED, value: JSON.stringify(nodes) }
}

/** Whether the parameter describes one side of a partition only, so that a merge must omit it. */
export function isLeaderRecord({ component, name }: Place): boolean {
  return component === PAIR_ROLE && name !== TIE_BREAKER.name
}

function idIn(value: string): NodeId | null {
  const id = parseJson(value)
  return typeof id === 'string' ? (id as NodeId) : null
}
