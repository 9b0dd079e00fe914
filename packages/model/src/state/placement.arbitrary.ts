/** A queue with a given placement, for tests. Each node is one letter, so a string is a list of nodes. */
import { type PlainTable, plainToTable } from '@warren/codec'
import type { NodeId } from '@warren/kernel'
import { currentCluster, nodeDown, type Replica, setDraining } from '../metadata.arbitrary.ts'
import { setPolicy } from '../policies/policy.arbitrary.ts'
import type { QueueRecord } from '../schema/record.ts'
import { Change } from './change.ts'

export const QUORUM = { arguments: { 'x-queue-type': 'quorum' } }
export const STREAM = { arguments: { 'x-queue-type': 'stream' } }
export const ALL = { policy: { 'ha-mode': 'all' } }
export const exactly = (count: number) => ({ policy: { 'ha-mode': 'exactly', 'ha-params': count } })

const NODE_LISTS = ['mirrors', 'syncSet', 'parted', 'quorum'] as const

type Placement = { readonly [List in (typeof NODE_LISTS)[number]]?: string } & {
  readonly members?: string
  readonly down?: string
  readonly drained?: string
  /** One letter for each member, or a space for a member without that label. */
  readonly zones?: string
  readonly machines?: string
  readonly featureFlags?: readonly string[]
  readonly name?: string
  readonly policy?: Readonly<Record<string, unknown>>
  readonly arguments?: PlainTable
} & Partial<Pick<QueueRecord, 'leader' | 'move' | 'state' | 'isForming' | 'isGrowing' | 'exclusiveOwner'>>

/** By default the members are a to e, and a leads the queue without mirrors. */
export function placedQueue(given: Placement): { readonly replica: Replica; readonly queue: QueueRecord } {
  const { members = 'abcde', down = '', drained = '', zones = '', machines = '', featureFlags, ...ofQueue } = given
  const { name = 'q', policy, arguments: declared = {}, exclusiveOwner, ...placement } = ofQueue
  const { mirrors = '', syncSet = 'a', parted = '', quorum = '', ...facts } = placement
  const replica = currentCluster(nodes(members), featureFlags)
  for (const [i, node] of nodes(members).entries()) {
    const [zone, machine] = [zones, machines].map((labels) => labels[i]?.trim() || undefined)
    replica.do({ kind: 'setFailureDomain', node, zone, machine })
  }
  if (policy !== undefined) replica.do(setPolicy('p', '', policy))
  const record = replica.declareQueue(name, {
    leader: 'a' as NodeId,
    arguments: plainToTable(declared),
    serverNamed: true,
    exclusive: exclusiveOwner !== undefined,
  })
  for (const node of nodes(down)) replica.do(nodeDown(node, 1))
  for (const node of nodes(drained)) replica.do(setDraining(node, 1))
  const lists = { mirrors: nodes(mirrors), syncSet: nodes(syncSet), parted: nodes(parted), quorum: nodes(quorum) }
  const queue = { ...record, ...lists, ...facts }
  new Change(replica.state, replica.index).putQueue(queue)
  return { replica, queue }
}

/** Returns the fields of the placement in which `after` differs from `before`. */
export function placementChanges(before: QueueRecord, after: QueueRecord): object {
  const changes: Record<string, unknown> = {}
  for (const list of NODE_LISTS) {
    if (before[list].join('') !== after[list].join('')) changes[list] = after[list].join('')
  }
  for (const field of ['leader', 'epoch', 'move', 'state', 'isForming'] as const) {
    if (JSON.stringify(before[field]) !== JSON.stringify(after[field])) changes[field] = after[field] ?? 'none'
  }
  return changes
}

function nodes(letters: string): NodeId[] {
  return [...letters] as NodeId[]
}
