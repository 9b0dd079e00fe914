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

export function degradedNodes(app: App): readonly (readonly [MemberRecord['name'], Degradation])[] {
  return [...app.metadata.allMembers()].flatMap(({ id, name }) => {
    const degradation = degradationOf(app, id)
    return degradation === undefined ? [] : [[name, degradation] as const]
  })
}

/**
 * Why new clients should use another node, or undefined. Only a demotion proves that healthy nodes can serve instead. A
 * node that has recovered is ready at once, although its demotion lasts longer.
 */
export function degradationRefusal(app: App, self: NodeId): string | undefined {
  const degradation = groupNodes(app.metadata, self)
    .map((id) => degradationOf(app, id))
    .find((each) => each?.demoted === true)
  return degradation && `this node has a ${degradation.state} ${degradation.part}, and other nodes serve instead`
}
