/** Lists and changes the replicas of queues. */

import type { Unavailable } from '@warren/cluster'
import { fail, type NodeId, ok, type Result } from '@warren/kernel'
import {
  baseIndexOf,
  type CommandOk,
  type DomainError,
  groupNodes,
  type MemberRecord,
  namedNodes,
  needsMajority,
  type QueueRecord,
} from '@warren/model'
import { z } from 'zod'
import { shownNode } from '../node/group-view.ts'
import type { AppControl, Place } from '../node/node-control.ts'
import type { ReplicationFacts } from '../node/node-reports.ts'
import { beforeLeaderChange } from '../queues/hand-over.ts'
import { queueStatistics, quorumMembers } from '../queues/queue-view.ts'
import { defineAction, defineQueueAction, type Outcome, refusal } from '../registry/action.ts'
import { parseNode } from '../registry/entry-points.ts'
import { memberNamed, membersOf, runningNodeNamed, runOnNode } from '../registry/run-action.ts'
import { PATTERN_OPTIONS, QUEUE_PATTERNS, queueMatcher } from './rebalance.ts'

const REPLICA_NODE = { name: 'node', text: 'node of the replica', isNode: true, parse: parseNode } as const

interface ReplicaStatus {
  readonly node: string
  readonly state: 'leader' | 'follower' | 'noproc'
  /** Counted from the start of the epoch; undefined if the leader did not report it. */
  readonly logIndex: number | undefined
  readonly commitIndex: number | undefined
  readonly epoch: number
}

const NODE = z.object({ node: z.string() })
const NOT_QUORUM = refusal('rejected', 'not a quorum queue')
const NO_NODE = refusal('missing', 'node_not_running')

export const listReplicas = defineQueueAction({
  name: 'listReplicas',
  summary: 'List the replicas of a quorum queue',
  destroys: false,
  permission: { tag: 'management' },
  async run(place, _input, queue) {
    if (queue.settings.type !== 'quorum') return NOT_QUORUM
    const statistics = await runOnNode(place, queueStatistics, queue.leader, { uids: [queue.uid], contents: false })
    const facts = statistics.ok ? statistics.value[0]?.replication : undefined
    // A leader reports nothing about a queue that it has not opened yet.
    return ok({ replicas: replicaStatus(queue, membersOf(place), facts), isIdle: statistics.ok && facts === undefined })
  },
  commands: [
    {
      name: 'quorum_status',
      section: 'Queues',
      summary: 'Displays quorum status of a quorum queue',
      subject: { name: 'queue', text: 'quorum queue name' },
      banner: 'Status of quorum queue <queue> on node {node} ...',
      output: { kind: 'json' },
    },
  ],
})

/** `facts` is undefined if the leader reported none. */
function replicaStatus(
  queue: QueueRecord,
  members: ReadonlyMap<NodeId, MemberRecord>,
  facts: ReplicationFacts | undefined,
): readonly ReplicaStatus[] {
  const inEpoch = (index: number): number => Math.max(0, index - baseIndexOf(queue))
  return (quorumMembers(queue) ?? []).map((node) => {
    const member = members.get(node)
    const reached = facts === undefined ? undefined : node === queue.leader ? facts.last : facts.reached[node]
    return {
      node: shownNode(members, node),
      state: member?.running !== true ? 'noproc' : node === queue.leader ? 'leader' : 'follower',
      logIndex: reached === undefined ? undefined : inEpoch(reached),
      commitIndex: reached === undefined || facts === undefined ? undefined : inEpoch(Math.min(reached, facts.safe)),
      epoch: queue.epoch,
    }
  })
}

/** The outcome for one queue; `size` is its number of replicas afterwards. */
export interface ReplicaChange {
  readonly vhost: string
  readonly name: string
  readonly size: number
  readonly error: DomainError | Unavailable | undefined
}

export const addReplica = defineQueueAction({
  name: 'addReplica',
  summary: 'Add a replica to a quorum queue or a stream',
  input: NODE,
  destroys: false,
  permission: { tag: 'administrator' },
  run: (place, { node }, queue) => changeReplica(place, 'addReplica', queue, node),
  commands: [
    {
      name: 'add_member',
      section: 'Queues',
      summary: 'Adds a quorum queue member (replica) on the given node',
      usage: '[--vhost <vhost>] <queue> <node> [--timeout <timeout>]',
      subject: { name: 'queue', text: 'quorum queue name' },
      arguments: [REPLICA_NODE],
      banner: 'Adding a replica for queue <queue> on node <node>...',
    },
    {
      name: 'add_replica',
      section: 'Streams',
      summary: 'Adds a stream replica on the given node',
      subject: { name: 'stream', text: 'stream name' },
      arguments: [REPLICA_NODE],
      banner: 'Adding a replica for queue <stream> on node <node>...',
    },
  ],
})

export const removeReplica = defineQueueAction({
  name: 'removeReplica',
  summary: 'Remove a replica from a quorum queue or a stream',
  input: NODE,
  destroys: false,
  permission: { tag: 'administrator' },
  run: (place, { node }, queue) => changeReplica(place, 'removeReplica', queue, node),
  commands: [
    {
      name: 'delete_member',
      section: 'Queues',
      summary: 'Removes a quorum queue member (replica) on the given node',
      subject: { name: 'queue', text: 'quorum queue name' },
      arguments: [REPLICA_NODE],
      banner: 'Removing a replica of queue <queue> on node <node>...',
    },
    {
      name: 'delete_replica',
      section: 'Streams',
      summary: 'Removes a stream replica on the given node',
      subject: { name: 'stream', text: 'stream name' },
      arguments: [REPLICA_NODE],
      banner: 'Removing a replica of queue <stream> on node <node>...',
    },
  ],
})

export const growQueues = defineAction({
  name: 'growQueues',
  summary: 'Add replicas of matching quorum queues and streams to a node',
  input: NODE.extend({ strategy: z.string(), ...QUEUE_PATTERNS }),
  destroys: false,
  permission: { tag: 'administrator' },
  async run(place, input) {
    const { strategy } = input
    if (strategy !== 'all' && strategy !== 'even')
      return refusal('invalid', `strategy '${strategy}' is not recognised.`)
    const matches = queueMatcher(input)
    if (!matches.ok) return matches
    const node = runningNodeNamed(place, input.node)
    if (node === undefined) return NO_NODE
    const group = groupNodes(place.app.metadata, node)
    return changeReplicas(place.app, 'addReplica', node, (queue, replicas) => {
      const matchesFilter = (strategy === 'all' || replicas.length % 2 === 0) && matches.value(queue)
      return matchesFilter && queue.state === 'running' && !replicas.some((id) => group.includes(id))
    })
  },
  commands: [
    {
      name: 'grow',
      section: 'Queues',
      summary: 'Grows quorum queue clusters by adding a member (replica) on the specified node for all matching queues',
      usage: '<node> <all | even> [--vhost-pattern <pattern>] [--queue-pattern <pattern>]',
      arguments: [
        REPLICA_NODE,
        {
          name: 'all | even',
          text: 'all matching queues, or just those whose membership count is an even number',
          field: 'strategy',
        },
      ],
      options: [...PATTERN_OPTIONS, { flags: '--errors-only', text: 'only list queues which reported an error' }],
      banner: 'Growing <all | even> quorum queues on <node>...',
      output: { kind: 'json' },
    },
  ],
})

export const shrinkQueues = defineAction({
  name: 'shrinkQueues',
  summary: 'Remove all replicas of quorum queues and streams from a node',
  input: NODE,
  destroys: false,
  permission: { tag: 'administrator' },
  run(place, input) {
    const node = memberNamed(place, input.node)?.id
    if (node === undefined) return NO_NODE
    const nodes = namedNodes(place.app.metadata, node)
    return changeReplicas(place.app, 'removeReplica', node, (_, replicas) => replicas.some((id) => nodes.includes(id)))
  },
  commands: [
    {
      name: 'shrink',
      section: 'Queues',
      summary: 'Shrinks quorum queue clusters by removing any members (replicas) on the given node',
      arguments: [REPLICA_NODE],
      options: [{ flags: '--errors-only', text: 'only list queues which reported an error' }],
      banner: 'Shrinking quorum queues on <node>...',
      output: { kind: 'json' },
    },
  ],
})

export const transferLeader = defineQueueAction({
  name: 'transferLeader',
  summary: "Move a queue's leader to a node with an in-sync replica",
  input: NODE,
  destroys: false,
  permission: { tag: 'administrator' },
  async run(place, { node }, queue) {
    const named = memberNamed(place, node)?.id
    if (named === undefined) return NO_NODE
    const to = namedNodes(place.app.metadata, named).find((id) => queue.syncSet.includes(id)) ?? named
    await beforeLeaderChange(place, queue, to)
    return place.app.propose({ kind: 'transferLeader', uid: queue.uid, to })
  },
  commands: [
    {
      name: 'transfer_leader',
      section: 'Queues',
      summary: 'Moves the leader of a replicated queue to a node with a synchronised replica',
      usage: '[--vhost <vhost>] <queue> <node> [--timeout <timeout>]',
      arguments: [{ name: 'node', text: 'Name of the new leader node', parse: parseNode }],
      banner: "Transferring leadership of queue '<queue>' in vhost '{vhost}' to node <node> ...",
    },
  ],
})

async function changeReplica(
  place: Place,
  kind: 'addReplica' | 'removeReplica',
  queue: QueueRecord,
  name: string,
): Promise<Outcome<CommandOk>> {
  if (!needsMajority(queue)) return NOT_QUORUM
  const node = memberNamed(place, name)?.id
  if (node === undefined) return NO_NODE
  const outcome = await place.app.propose({ kind, uid: queue.uid, node })
  // As in RabbitMQ, a node that is down is an error even if it has a replica already.
  const member = place.app.metadata.member(node)
  const isKeptOnDownNode = kind === 'addReplica' && outcome.ok && !outcome.value.changed && member?.running === false
  return isKeptOnDownNode ? fail({ kind: 'nodeNotRunning', node: member.name }) : outcome
}

async function changeReplicas(
  app: AppControl,
  kind: 'addReplica' | 'removeReplica',
  node: NodeId,
  isSelected: (queue: QueueRecord, replicas: readonly NodeId[]) => boolean,
): Promise<Outcome<readonly ReplicaChange[]>> {
  await app.barrier() // Best effort.
  const changes: ReplicaChange[] = []
  for (const queue of [...app.metadata.queues()]) {
    const replicas = quorumMembers(queue)
    if (replicas === undefined || !isSelected(queue, replicas)) continue
    const outcome: Result<unknown, DomainError | Unavailable> = await app.propose({ kind, uid: queue.uid, node })
    const now = app.metadata.queueByUid(queue.uid)
    const size = now === undefined ? 0 : 1 + now.mirrors.length
    changes.push({ vhost: queue.vhost, name: queue.name, size, error: outcome.ok ? undefined : outcome.error })
  }
  return ok(changes)
}
