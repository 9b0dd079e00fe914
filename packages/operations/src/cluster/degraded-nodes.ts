/** Names the members that are slow or hung. It uses only their heartbeats, so a broken node delays no report. */

import type { NodeId } from '@warren/kernel'
import { groupNodes, type MemberRecord } from '@warren/model'
import type { AppControl } from '../node/node-control.ts'

type App = Pick<AppControl, 'metadata' | 'health'>

export type Degradation = {
  readonly state: 'slow' | 'hung'
  readonly part: 'disk' | 'cpu' | 'link'
  /** Whether other nodes have taken over the leaders of its replicated queues. */
  readonly demoted: boolean
  readonly sync_ms: number
  readonly oldest_write_ms: number
}

/** Undefined for a member that is healthy or unreachable. */
export function degradationOf(app: App, id: NodeId): Degradation | undefined {
  const { state, part, isDemoted, syncMs, oldestWriteMs } = app.health(id)
  if (state === 'healthy' || part === undefined) return undefined
  return { state, part, demoted: isDemoted, sync_ms: Math.round(syncMs), oldest_write_ms: Math.round(oldestWriteMs) }
}

/** The running members that cannot store a message now. They stay in sync sets until a queue or the cluster notices. */
export function unusableNodes(app: App & Pick<AppControl, 'view'>): readonly NodeId[] {
  const { reaches } = app.view()
  return [...app.metadata.members()]
    .filter(({ id, name, running }) => running && (!reaches.includes(name) || app.health(id).state === 'hung'))
    .map(({ id }) => id)
}

/** The running members that are slow or still demoted, so that their replicas may be far behind (SAFESTOP-1). */
export function slowNodes(app: App): readonly NodeId[] {
  const isSlow = (id: NodeId): boolean => app.health(id).state === 'slow' || app.health(id).isDemoted
  return [...app.metadata.members()].filter(({ id, running }) => running && isSlow(id)).map(({ id }) => id)
}

export function degradedNodes(app: App): readonly (readonly [MemberRecord['name'], Degradation])[] {
  return [...app.metadata.allMembers()].flatMap(({ id, name }) => {
    const degradation = degradationOf(app, id)
    return degradation === undefined ? [] : [[name, degradation] as const]
  })
}

/**
 * Why new clients should use another node, or undefined. For a slow or hung node, only a demotion proves that healthy
 * nodes can serve instead. A node that has recovered is ready at once, although its demotion lasts longer.
 */
export function degradationRefusal(app: App & Pick<AppControl, 'ownFaults'>, self: NodeId): string | undefined {
  const { isDeclaredDown, diskFailure } = app.ownFaults()
  if (diskFailure !== undefined) return 'this node cannot write to its data directory: see its log'
  if (isDeclaredDown) return 'the other nodes cannot reach this node, and have declared it down'

  const degradation = groupNodes(app.metadata, self)
    .map((id) => degradationOf(app, id))
    .find((each) => each?.demoted === true)
  return degradation && `this node has a ${degradation.state} ${degradation.part}, and other nodes serve instead`
}
