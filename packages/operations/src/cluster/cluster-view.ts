/** The members of the cluster, which of them reach each other, and which may be stopped safely. */

import { type NodeId, ok, type VhostName } from '@warren/kernel'
import { groupNodes, isBelowMinimum, type Json, type MemberRecord, type QueueRecord, replicasMin } from '@warren/model'
import { eachQueue } from '../node/each-queue.ts'
import type { Place } from '../node/node-control.ts'
import type { NodeSnapshot, NodeView } from '../node/node-reports.ts'
import { type DegradedNodes, isUnreplicatedSession, usableReplicas } from '../queues/queue-view.ts'
import { defineAction, seesVhost } from '../registry/action.ts'
import { runOnAllNodes } from '../registry/run-action.ts'
import { type StandbyFacts, standbyFacts } from '../standby/standby-status.ts'
import { snapshotsOf } from './cluster-nodes.ts'
import { type Degradation, degradationOf, slowNodes, unusableNodes } from './degraded-nodes.ts'
import { type FailureDomains, failureDomains } from './failure-domains.ts'
import { lateReplicas } from './late-replicas.ts'

/** More names would not fit beside a node. */
const EXAMPLES_MAX = 5

type QueueExample = { readonly vhost: string; readonly name: string }

export type ClusterMember = {
  readonly name: string
  readonly type: 'disc' | 'ram'
  readonly running: boolean
  readonly maintenance: boolean
  /** Null unless the node's disk, CPU or link is slow or hung. */
  readonly degraded: Degradation | null
  readonly queues_led: number
  readonly mirrors: number
  readonly mirrors_in_sync: number
  /** The former name of `mirrors_in_sync`. */
  readonly mirrors_in_step: number
  /** The queues that would become unavailable, or stop confirming, if this node stopped. */
  readonly queues_stopping: number
  /** The first five of them in the vhosts that the user may see. */
  readonly stopping_examples: readonly QueueExample[]
  /** Those of `queues_stopping` that are MQTT sessions without replicas, which `drain` moves to other nodes. */
  readonly sessions_to_move: number
  /** True if no queue depends on this node and a majority of the disc nodes would remain. */
  readonly may_be_stopped: boolean
  /** Null if the node does not respond. */
  readonly view: MemberView | null
  readonly state: Json
}

/** Nodes exchange `NodeView`, so its fields `reaches`, `misses_since` and `way_out` stay beside their standard names. */
type MemberView = NodeView & {
  readonly reachable_nodes: readonly string[]
  /** When each node became unreachable, in milliseconds since 1970. */
  readonly unreachable_since: Readonly<Record<string, number>>
  /** Advice for the operator while there is no metadata quorum. */
  readonly advice: string | null
}

function memberView(view: NodeView): MemberView {
  return { ...view, reachable_nodes: view.reaches, unreachable_since: view.misses_since, advice: view.way_out }
}

export type ClusterFacts = {
  readonly name: string
  readonly metadata_leader: string | null
  readonly disc_nodes: { readonly total: number; readonly running: number; readonly majority: number }
  readonly members: readonly ClusterMember[]
  /** Absent if no node has a zone or a machine. */
  readonly failure_domains?: FailureDomains
  /** Absent without a standby site, whose nodes are not among `members`. */
  readonly standby?: StandbyFacts
  readonly warnings: readonly string[]
}

interface QueueCounts {
  led: number
  mirrors: number
  inSync: number
  stopping: number
  sessions: number
  readonly examples: QueueExample[]
}

/** `sees`: whether the caller may see the names of a vhost's queues. By default, it may. */
export async function clusterFacts(place: Place, sees?: (vhost: VhostName) => boolean): Promise<ClusterFacts> {
  const { metadata } = place.app
  const members = [...metadata.members()]
  const unusable = unusableNodes(place.app)
  const warnings: string[] = []
  const [snapshots, { answers }, counts, report] = await Promise.all([
    snapshotsOf(place, warnings),
    runOnAllNodes(place, nodeView, {}),
    countQueues(place, members, unusable, sees),
    failureDomains(metadata, sees),
  ])
  const views = new Map(answers.map(({ member, value }) => [member.id, memberView(value)]))
  const byName = new Map(snapshots.map((snapshot) => [snapshot.name, snapshot]))
  const disc = members.filter(({ role }) => role === 'disc')
  const discRunning = disc.filter((member) => member.running).length
  const majority = Math.floor(disc.length / 2) + 1
  return {
    name: metadata.clusterName,
    metadata_leader: views.get(place.node.id)?.leader ?? null,
    disc_nodes: { total: disc.length, running: discRunning, majority },
    members: members.map((member) => {
      const { led = 0, mirrors = 0, inSync = 0 } = counts.get(member.id) ?? {}
      const group = groupNodes(metadata, member.id) // These nodes stop together.
      const total = (key: 'stopping' | 'sessions'): number =>
        group.reduce((sum, id) => sum + (counts.get(id)?.[key] ?? 0), 0)
      const [stopping, sessions] = [total('stopping'), total('sessions')]
      // Without a majority no node is declared down, so only those that respond count as running.
      const remaining = disc.filter(({ id }) => !group.includes(id) && views.has(id) && !unusable.includes(id)).length
      const isNeeded = disc.some(({ id, running }) => running && group.includes(id)) && remaining < majority
      return {
        name: member.name,
        type: member.role,
        running: member.running,
        maintenance: member.isDraining,
        degraded: degradationOf(place.app, member.id) ?? null,
        queues_led: led,
        mirrors,
        mirrors_in_sync: inSync,
        mirrors_in_step: inSync,
        queues_stopping: stopping,
        stopping_examples: group.flatMap((id) => counts.get(id)?.examples ?? []).slice(0, EXAMPLES_MAX),
        sessions_to_move: sessions,
        may_be_stopped: !isNeeded && stopping === 0,
        view: views.get(member.id) ?? null,
        state: stateOf(byName.get(member.name)),
      }
    }),
    ...(report.domains.length === 0 ? {} : { failure_domains: report }),
    ...(metadata.standbySite === undefined ? {} : { standby: standbyFacts(place.app) }),
    warnings,
  }
}

export const nodeView = defineAction({
  name: 'view',
  summary: "Get a node's view of the cluster",
  destroys: false,
  permission: { tag: 'monitoring' },
  runsOn: 'allNodes',
  run: ({ app }) => ok(app.view()),
})

async function countQueues(
  place: Place,
  members: readonly MemberRecord[],
  unusable: readonly NodeId[],
  sees: (vhost: VhostName) => boolean = () => true,
): Promise<ReadonlyMap<NodeId, QueueCounts>> {
  const counts = new Map<NodeId, QueueCounts>(
    members.map(({ id }) => [id, { led: 0, mirrors: 0, inSync: 0, stopping: 0, sessions: 0, examples: [] }]),
  )
  const countStopping = ({ vhost, name }: QueueRecord, nodes: readonly NodeId[]): void => {
    for (const node of nodes) {
      const ofNode = counts.get(node)
      if (ofNode === undefined) continue
      ofNode.stopping += 1
      if (ofNode.examples.length < EXAMPLES_MAX && sees(vhost)) ofNode.examples.push({ vhost, name })
    }
  }
  const slow = slowNodes(place.app)
  const degraded = { slow, unusable }
  const withoutSlow = { slow, unusable: [...unusable, ...slow] }
  const doubtful: QueueRecord[] = []

  await eachQueue(place.app.metadata, (queue) => {
    const { leader, mirrors, syncSet, state } = queue
    const ofLeader = counts.get(leader)
    if (ofLeader !== undefined) ofLeader.led += 1
    for (const mirror of mirrors) {
      const ofMirror = counts.get(mirror)
      if (ofMirror === undefined) continue
      ofMirror.mirrors += 1
      if (syncSet.includes(mirror)) ofMirror.inSync += 1
    }
    // An exclusive queue ends with its connection, and the client declares it again on another node. The queue of a
    // node's clean MQTT sessions is one of them.
    if (state !== 'running' || isBelowMinimum(queue) || queue.exclusiveOwner !== undefined) return
    if (ofLeader !== undefined && isUnreplicatedSession(queue) && syncSet.length <= 1) ofLeader.sessions += 1
    const needed = neededNodes(queue, degraded)
    if (slow.length > 0 && neededNodes(queue, withoutSlow).length > needed.length) doubtful.push(queue)
    else countStopping(queue, needed)
  })
  if (doubtful.length === 0) return counts

  const late = await lateReplicas(place, doubtful, slow) // SAFESTOP-1, as in the checks before a stop.
  for (const queue of doubtful)
    countStopping(queue, neededNodes(queue, { slow, unusable: [...unusable, ...(late.get(queue.uid) ?? [])] }))
  return counts
}

/** A queue depends on a node that is its only usable replica, or without which too few replicas remain to confirm. */
function neededNodes(queue: QueueRecord, degraded: DegradedNodes): readonly NodeId[] {
  const { leader, syncSet } = queue
  const usable = usableReplicas(queue, degraded)
  return (syncSet.length === 0 ? [leader] : syncSet).filter((node) => {
    const left = usable.length - (usable.includes(node) ? 1 : 0)
    return (node === leader && left < 1) || left < replicasMin(queue)
  })
}

function stateOf(snapshot: NodeSnapshot | undefined): Json {
  if (snapshot === undefined) return null
  const { alarms, keptAside, memory } = snapshot
  return {
    version: snapshot.version,
    runtime: snapshot.runtimeVersion,
    uptime_seconds: snapshot.uptimeSeconds,
    memory_bytes: memory.totalBytes,
    memory_limit_bytes: snapshot.memoryLimitBytes,
    disk_free_bytes: snapshot.diskFreeBytes,
    disk_free_limit_bytes: snapshot.diskFreeLimitBytes,
    connections: snapshot.connectionCount,
    alarms,
    kept_aside: keptAside,
  }
}

export const showCluster = defineAction({
  name: 'showCluster',
  summary: 'Get the state of the cluster as each node sees it',
  destroys: false,
  permission: { tag: 'monitoring' },
  run: async (context) => ok(await clusterFacts(context, (vhost) => seesVhost(context, vhost))),
  route: { at: 'GET /cluster', section: 'Cluster and nodes', responds: 'json' },
  commands: [
    {
      name: 'cluster',
      section: 'Cluster',
      summary: 'Shows the cluster members, their connectivity, and whether each can be stopped safely',
      banner: 'Cluster of node {node} ...',
      output: { kind: 'json' },
      catchesUp: true,
    },
  ],
})
