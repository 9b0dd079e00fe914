/** Whether the cluster has the size that `cluster_formation.target_cluster_size_hint` announces. */

import { ok } from '@warren/kernel'
import { nodeGroupCount, onlineGroupCount } from '@warren/model'
import { z } from 'zod'
import type { NodeControl } from '../node/node-control.ts'
import { defineAction, refusal } from '../registry/action.ts'
import { MONITORING } from '../registry/entry-points.ts'

type TargetSizeShortfall = { readonly online: number; readonly target: number }

/** Undefined once the cluster has as many members as its target size. As in RabbitMQ, they need not be running. */
export function targetSizeShortfall(node: NodeControl): TargetSizeShortfall | undefined {
  const members = [...(node.app()?.metadata.members() ?? [])]
  const target = node.snapshot().targetClusterSize
  if (nodeGroupCount(members) >= target) return undefined
  const running = members.filter((member) => member.running)
  return { online: onlineGroupCount(members, running), target }
}

export const checkTargetSize = defineAction({
  name: 'checkTargetSize',
  summary: 'Exits with a non-zero code if the cluster has fewer members than its target size',
  input: z.object({}),
  destroys: false,
  permission: { tag: 'management' },
  run({ node }) {
    const shortfall = targetSizeShortfall(node)
    if (shortfall === undefined) return ok(undefined)
    const progress = `${shortfall.online} of ${shortfall.target} nodes are online`
    return refusal('conflict', `Target cluster size on node ${node.name} has not been reached: ${progress}`)
  },
  commands: [
    {
      name: 'has_reached_target_cluster_size',
      section: MONITORING,
      banner: 'Checking if target cluster size has been reached on node {node} ...',
      output: { kind: 'text', text: 'Target cluster size has been reached on node {node}' },
      catchesUp: true,
      hasJsonErrors: true,
    },
  ],
})
