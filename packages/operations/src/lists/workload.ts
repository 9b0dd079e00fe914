/** Shows which vhosts, connections and other sources keep each node's thread busy, from the scheduler's accounts. */

import type { ConnectionFacts } from '@warren/broker'
import { type NodeId, ok, UNITS_PER_MS, type WorkSource } from '@warren/kernel'
import { z } from 'zod'
import type { Place } from '../node/node-control.ts'
import { type ActionContext, actionErrorText, defineAction, type Outcome, refusal } from '../registry/action.ts'
import { MONITORING } from '../registry/entry-points.ts'
import { STRINGS } from '../registry/fields.ts'
import { memberNamed, runOnAllNodes, runOnNode } from '../registry/run-action.ts'
import { showProcessId } from './process-id.ts'

/** Per node, for the vhosts and for the other rows. */
const ROWS_MAX = 20
/** The recent work of a steady load is that of nine to ten seconds, depending on when it was last aged. */
const RECENT_SECONDS = 9.5

export type WorkloadRow = {
  readonly node: string
  /**
   * A `vhost` row is the sum of the other rows with that vhost. `peer` is the traffic from another node, and `internal`
   * an activity of the node itself, such as the HTTP API.
   */
  readonly kind: 'vhost' | 'connection' | 'peer' | 'internal'
  readonly name: string
  readonly vhost: string | null
  /** These three are null except for a connection that is still open. */
  readonly user: string | null
  readonly client_name: string | null
  readonly pid: string | null
  /** The percentage of the node's work in about the last ten seconds. */
  readonly share: number
  /** The estimated time on the node's thread. 1,000 is all of it. */
  readonly ms_per_second: number
}

type Workload = { readonly rows: readonly WorkloadRow[]; readonly warnings: readonly string[] }

/** Restricts the rows to these vhosts and to the open connections of this user. */
const OWNER = z.object({ user: z.string(), vhosts: STRINGS })
type Owner = z.output<typeof OWNER>

const NO_CLIENT = { user: null, client_name: null, pid: null }

/** The heaviest vhosts of this node, and then its heaviest sources. O(connections). */
export function localWorkload(place: Place, owner?: Owner): readonly WorkloadRow[] {
  const { node, app } = place
  const { usage } = node.scheduler
  usage.collect()
  const allUnits = [...usage.recentByVhost.values()].reduce((sum, units) => sum + units, 0)
  const figures = (units: number) => ({
    share: rounded(Math.min(100, (100 * units) / allUnits)),
    ms_per_second: rounded(units / UNITS_PER_MS / RECENT_SECONDS),
  })

  const ownVhosts = new Set(owner?.vhosts)
  const vhosts = heaviest(usage.recentByVhost, (vhost) => vhost !== '' && (owner === undefined || ownVhosts.has(vhost)))
  const ofVhosts = vhosts.map(
    ([vhost, units]): WorkloadRow => ({
      node: node.name,
      kind: 'vhost',
      name: vhost,
      vhost,
      ...NO_CLIENT,
      ...figures(units),
    }),
  )

  const open = app.clients.connectionsByWork(usage.recentBySource)
  const sources = heaviest(usage.recentBySource, (one) => owner === undefined || open.get(one)?.().user === owner.user)
  const ofSources = sources.map(([source, units]): WorkloadRow => {
    const facts = open.get(source)?.()
    const client = facts === undefined ? NO_CLIENT : clientOf(place, facts)
    return { node: node.name, ...identityOf(place, source), ...client, ...figures(units) }
  })
  return [...ofVhosts, ...ofSources]
}

function heaviest<Key>(work: ReadonlyMap<Key, number>, isShown: (key: Key) => boolean): readonly [Key, number][] {
  const found: [Key, number][] = []
  for (const entry of [...work].sort(([, one], [, other]) => other - one)) {
    if (found.length === ROWS_MAX) break
    if (isShown(entry[0])) found.push(entry)
  }
  return found
}

function identityOf({ app }: Place, { kind, name, vhost }: WorkSource): Pick<WorkloadRow, 'kind' | 'name' | 'vhost'> {
  // The source of a peer is named by its node id.
  if (kind === 'peer') return { kind, name: app.metadata.member(name as NodeId)?.name ?? name, vhost: null }
  return { kind: kind === 'broker' ? 'internal' : kind, name, vhost: vhost === '' ? null : vhost }
}

function clientOf({ node, app }: Place, facts: ConnectionFacts): Pick<WorkloadRow, keyof typeof NO_CLIENT> {
  const name = facts.clientProperties.find((property) => property.name === 'connection_name')?.value
  return {
    user: facts.user,
    client_name: name?.type === 'longstr' ? name.value : null,
    pid: showProcessId({ node: node.name, incarnation: app.incarnation, serial: facts.serial }),
  }
}

function rounded(value: number): number {
  return Math.round(10 * value) / 10
}

export const workloadOnNode = defineAction({
  name: 'workload',
  summary: 'List the vhosts and connections that keep a node busy',
  input: z.object({ owner: OWNER.optional() }),
  destroys: false,
  permission: { tag: 'monitoring' },
  runsOn: 'allNodes',
  run: (place, { owner }) => ok(localWorkload(place, owner)),
})

export const listWorkload = defineAction({
  name: 'listWorkload',
  summary: 'List the vhosts and connections that keep each node busy',
  input: z.object({ nodeName: z.string().optional().describe('Only the workload of this node') }),
  destroys: false,
  permission: { tag: 'management' },
  async run(context, { nodeName }): Promise<Outcome<Workload>> {
    const input = ownerOf(context)
    if (nodeName === undefined) {
      const { answers, warnings } = await runOnAllNodes(context, workloadOnNode, input)
      return ok({ rows: answers.flatMap(({ value }) => value), warnings })
    }

    const member = memberNamed(context, nodeName)
    if (member === undefined) return refusal('missing', `no node '${nodeName}'`)
    const answer = await runOnNode(context, workloadOnNode, member.id, input)
    return ok(
      answer.ok ? { rows: answer.value, warnings: [] } : { rows: [], warnings: [actionErrorText(answer.error)] },
    )
  },
  route: {
    at: 'GET /workload',
    section: 'Troubleshooting',
    query: { node: 'nodeName' },
    responds: 'list',
    field: 'rows',
    warns: true,
  },
  commands: [
    {
      name: 'list_workload',
      section: MONITORING,
      summary: 'Lists the virtual hosts and connections that keep each node busy, the heaviest first',
      banner: 'Listing workload ...',
      output: {
        kind: 'list',
        preset: 'node kind name vhost user client_name share ms_per_second',
        columns: 'node kind name vhost user client_name pid share ms_per_second',
        rows: (workload) => workload,
      },
    },
  ],
})

function ownerOf({ app, user }: ActionContext): { readonly owner?: Owner } {
  if (user === undefined || user.isMonitor) return {}
  const vhosts = [...app.metadata.vhosts()].map(({ name }) => name).filter((name) => user.seesVhost(name))
  return { owner: { user: user.principal.name, vhosts } }
}
