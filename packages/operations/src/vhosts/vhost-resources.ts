/** Shows the memory and disk space that each vhost uses on each node, and the alarms that block single vhosts. */

import { ok } from '@warren/kernel'
import { z } from 'zod'
import type { Place } from '../node/node-control.ts'
import { defineAction, type Outcome } from '../registry/action.ts'
import { MONITORING } from '../registry/entry-points.ts'
import { VHOSTS } from '../registry/fields.ts'
import { runOnAllNodes } from '../registry/run-action.ts'

export type VhostResourceRow = {
  readonly vhost: string
  readonly node: string
  /** An estimate in bytes: the memory of the vhost's clients, definitions and backlogs. */
  readonly memory: number
  /** The part of `memory` that the indexes of its queues and the message bodies that are not paged out take. */
  readonly backlog_memory: number
  /** An estimate in bytes: the vhost's queues, streams and replicas on the node's disk. */
  readonly disk: number
  /** The resources of the node whose shortage the vhost causes. Its publishers are then blocked on all nodes. */
  readonly alarms: readonly ('memory' | 'disk')[]
}

type VhostResources = { readonly rows: readonly VhostResourceRow[]; readonly warnings: readonly string[] }

/** One row for each vhost of the cluster. O(vhosts). */
export function localVhostResources({ node, app }: Place): readonly VhostResourceRow[] {
  const alarms = app.vhostAlarms()
  return app.clients.listVhostUse().map(({ vhost, memoryBytes, backlogBytes, diskBytes }) => ({
    vhost,
    node: node.name,
    memory: memoryBytes,
    backlog_memory: backlogBytes,
    disk: diskBytes,
    alarms: alarms.filter((alarm) => alarm.vhost === vhost).map(({ resource }) => resource),
  }))
}

export const vhostResourcesOnNode = defineAction({
  name: 'vhostResources',
  summary: 'List the memory and disk space that each virtual host uses on a node',
  destroys: false,
  permission: { tag: 'monitoring' },
  runsOn: 'allNodes',
  run: (place) => ok(localVhostResources(place)),
})

export const listVhostResources = defineAction({
  name: 'listVhostResources',
  summary: 'List the memory and disk space that each virtual host uses on each node',
  input: z.object({ vhosts: VHOSTS.optional() }),
  destroys: false,
  permission: { tag: 'management' },
  async run(context, { vhosts }): Promise<Outcome<VhostResources>> {
    const { answers, warnings } = await runOnAllNodes(context, vhostResourcesOnNode, {})
    const shown = vhosts && new Set<string>(vhosts)
    const rows = answers.flatMap(({ value }) => value).filter(({ vhost }) => shown?.has(vhost) ?? true)
    return ok({ rows: rows.sort((one, other) => other.memory - one.memory), warnings })
  },
  route: {
    at: 'GET /vhost-resources /vhost-resources/:vhost',
    section: 'Troubleshooting',
    responds: 'list',
    field: 'rows',
    warns: true,
  },
  commands: [
    {
      name: 'list_vhost_resources',
      section: MONITORING,
      summary: 'Lists the memory and disk space of each virtual host on each node, the most memory first',
      banner: 'Listing the memory and disk space of virtual hosts ...',
      output: {
        kind: 'list',
        preset: 'vhost node memory disk alarms',
        columns: 'vhost node memory backlog_memory disk alarms',
        rows: (resources) => resources,
      },
      fixed: { vhosts: undefined },
    },
  ],
})
