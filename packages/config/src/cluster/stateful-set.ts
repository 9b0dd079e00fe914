/**
 * Peer discovery in a Kubernetes StatefulSet without the Kubernetes API, as in RabbitMQ 4.1: the pod with the first
 * ordinal forms the cluster.
 */
import type { NodeName } from '@warren/kernel'

const NUMBERED = /^([^@]+@[^.]*-)(\d+)(.*)$/

/**
 * The peers that a new pod contacts. The first pod contacts the second, so that it rejoins the cluster after losing its
 * disk. Returns undefined if the node name has no ordinal.
 */
export function statefulSetPeers(self: NodeName, first: number): readonly NodeName[] | undefined {
  const [, head = '', number, tail = ''] = NUMBERED.exec(self) ?? []
  if (number === undefined) return undefined
  const [founder, second] = [first, first + 1].map((ordinal) => `${head}${ordinal}${tail}` as NodeName) // As valid as `self`.
  // The name that sorts first forms the cluster, and `mq-10` sorts before `mq-9`.
  const asksSecond = founder === self && second !== undefined && founder < second
  return [...(founder === undefined ? [] : [founder]), ...(asksSecond ? [second] : [])]
}
