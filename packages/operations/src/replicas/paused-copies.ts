/** The automatic copies that wait because their node is near an alarm (AUTOCOPY-2). */
import type { NodeId } from '@warren/kernel'
import { isCopyPaused, type QueueRecord } from '@warren/model'
import type { AppControl } from '../node/node-control.ts'

type App = Pick<AppControl, 'metadata' | 'health'>

/** The running nodes that are near an alarm. */
export function nodesNearAlarm(app: App): readonly NodeId[] {
  const running = [...app.metadata.members()].filter(({ running }) => running)
  return running.map(({ id }) => id).filter((id) => app.health(id).nearAlarms !== undefined)
}

/** Those of the nodes `nearAlarm` for whose capacity a copy of the queue waits. */
export function pausingNodes(app: App, queue: QueueRecord, nearAlarm = nodesNearAlarm(app)): readonly NodeId[] {
  if (queue.state === 'down') return []
  const isNear = (node: NodeId): boolean => nearAlarm.includes(node)
  return queue.mirrors.filter((node) => isNear(node) && isCopyPaused(queue, node, isNear))
}
