/** The state of the standby site, and the health check of its lag. Neither waits for another node. */

import { ok } from '@warren/kernel'
import { cancelReasonText, obstacleText, type StandbyStatus } from '@warren/standby'
import { z } from 'zod'
import type { AppControl } from '../node/node-control.ts'
import { defineAction, refusal } from '../registry/action.ts'
import { MONITORING } from '../registry/entry-points.ts'

/** The section of the API reference. */
export const STANDBY_SECTION = 'Standby site'
/** Well above the lag of a healthy link, so that a restart or a failover does not fail the check. */
export const LAG_SECONDS_MAX = 60

export type SiteNode = {
  readonly name: string
  readonly site: string
  readonly role: 'primary' | 'standby'
  readonly type: 'disc' | 'ram'
  /** From the node that reports. */
  readonly reachable: boolean
}

export type StandbyFacts = {
  readonly primary_site: string
  /** Null if the cluster has no standby site. */
  readonly standby_site: string | null
  /** Whether the node that reports belongs to the standby site. */
  readonly is_standby: boolean
  readonly nodes: readonly SiteNode[]
  /** The vhosts whose queues and streams are copied. Null means all. */
  readonly covered_vhosts: readonly string[] | null
  /** The standby site has every message that was confirmed more than this long ago. Null until the first copy is complete. */
  readonly lag_seconds: number | null
  /** The same moment as Unix time in milliseconds. */
  readonly confirmed_before: number | null
  /** An estimate of the bytes that the standby site lacks, as last reported. */
  readonly lag_bytes: number
  /** The queues and streams that are being copied, or are catching up. */
  readonly queues_behind: number
  /** Why the standby site makes no progress. Null while it does. */
  readonly obstacle: string | null
  /** The resource alarms of the reachable standby nodes. They block no publisher, and `lag_bytes` is then too low. */
  readonly alarms: readonly { readonly node: string; readonly resource: string }[]
  /** The phase of the switchover in progress. In `moving_votes` the new primary site already serves clients. */
  readonly switchover: 'copying' | 'paused' | 'moving_votes' | null
  /** Why the latest switchover was cancelled, if it was. */
  readonly switchover_cancelled: string | null
  /** The number of forced promotions. */
  readonly promotions: number
}

/** O(members). */
export function standbyFacts(app: AppControl): StandbyFacts {
  const status = app.standby.status()
  const { lag, cancelled } = status
  const obstacle = lag?.obstacle
  const isCopying =
    obstacle?.kind === 'firstCopy' || obstacle?.kind === 'catchingUp' || obstacle?.kind === 'standbyAlarm'

  return {
    primary_site: status.primarySite,
    standby_site: status.standbySite ?? null,
    is_standby: status.isStandby,
    nodes: nodesOf(status),
    covered_vhosts: status.vhosts ?? null,
    lag_seconds: lag?.ageMs === undefined ? null : Math.round(lag.ageMs / 100) / 10,
    confirmed_before: lag?.confirmedBeforeMs === undefined ? null : Math.floor(lag.confirmedBeforeMs),
    lag_bytes: lag?.pendingBytes ?? 0,
    queues_behind: isCopying ? obstacle.queues : 0,
    obstacle: obstacle === undefined ? null : obstacleText(obstacle),
    alarms: status.alarms,
    switchover: status.switchover?.phase ?? (app.hasStandbyVoters ? 'moving_votes' : null),
    switchover_cancelled: cancelled === undefined ? null : cancelReasonText(cancelled.reason),
    promotions: app.metadata.sites.promotions,
  }
}

function nodesOf({ members }: StandbyStatus): readonly SiteNode[] {
  const nodes = members.map(({ name, site, isStandby, role, isReachable }): SiteNode => {
    return { name, site, role: isStandby ? 'standby' : 'primary', type: role, reachable: isReachable }
  })
  return nodes.sort((one, other) => (one.name < other.name ? -1 : 1))
}

/** The primary site may then have confirmed any number of messages since its last report. */
export function isPrimarySiteUnreachable({ is_standby: isStandby, nodes }: StandbyFacts): boolean {
  return isStandby && !nodes.some(({ role, reachable }) => role === 'primary' && reachable)
}

/** The lines of `standby_status`, and of the section in `cluster_status`. */
export function standbyLines(facts: StandbyFacts): readonly string[] {
  const { standby_site: standbySite, covered_vhosts: vhosts, obstacle, switchover, switchover_cancelled } = facts
  if (standbySite === null) return [`Primary site: ${facts.primary_site}`, 'The cluster has no standby site.']

  const nodeLine = ({ name, site, role, reachable }: SiteNode): string =>
    `Node: ${name}, site: ${site}, role: ${role}, ${reachable ? 'reachable' : 'unreachable'}`
  const unknown =
    facts.confirmed_before === null
      ? 'unknown until the first copy is complete'
      : "unknown because this node's clock was set back"
  const lag = facts.lag_seconds === null ? unknown : `${facts.lag_seconds} seconds`
  const bytes =
    isPrimarySiteUnreachable(facts) || facts.alarms.length > 0 ? 'bytes unknown' : `${facts.lag_bytes} bytes`
  const cause = switchover === null ? 'Cause of the lag' : 'Cause of the delay'
  return [
    `Primary site: ${facts.primary_site}`,
    `Standby site: ${standbySite}`,
    `This node: ${facts.is_standby ? 'standby, serves no clients' : 'primary'}`,
    `Covered virtual hosts: ${vhosts === null ? 'all' : vhosts.join(', ') || '(none)'}`,
    `Lag: ${lag}, ${bytes}`,
    ...(obstacle === null ? [] : [`${cause}: ${obstacle}`]),
    ...(switchover === null ? [] : [`Switchover in progress: ${SWITCHOVER_PHASES[switchover]}`]),
    ...(switchover_cancelled === null ? [] : [`Last switchover was cancelled: ${switchover_cancelled}`]),
    ...facts.alarms.map(({ node, resource }) => `Alarm: ${resource}, on standby node ${node}`),
    ...facts.nodes.map(nodeLine),
  ]
}

export const SWITCHOVER_PHASES = {
  copying: 'copying the remaining messages to the standby site, and verifying its copies',
  paused: 'clients are disconnected, and the standby site is receiving the last changes',
  moving_votes: 'the new primary site is taking over the metadata votes',
} as const

export const showStandby = defineAction({
  name: 'showStandby',
  summary: 'Get the sites, their nodes and the lag of the standby site',
  destroys: false,
  permission: { tag: 'monitoring' },
  run({ app }) {
    const facts = standbyFacts(app)
    return ok({ ...facts, message: standbyLines(facts).join('\n') })
  },
  route: { at: 'GET /standby', section: STANDBY_SECTION, responds: 'json' },
  commands: [
    {
      name: 'standby_status',
      section: 'Standby site',
      summary: 'Shows the sites, their nodes and the lag of the standby site',
      banner: 'Standby status of node {node} ...',
      output: { kind: 'json', text: '{value.message}' },
    },
  ],
})

/** Undefined if the standby site is at most `secondsMax` behind. */
function lagProblem(facts: StandbyFacts, secondsMax: number): string | undefined {
  const { standby_site: site, lag_seconds: seconds } = facts
  const cause = facts.obstacle === null ? '' : `: ${facts.obstacle}`
  if (site === null) return 'The cluster has no standby site'
  if (seconds === null) return `Standby site ${site} has no complete copy yet${cause}`
  if (seconds <= secondsMax) return undefined
  return `Standby site ${site} is ${seconds} seconds behind, which is more than ${secondsMax}${cause}`
}

/** It fails without a standby site, because whoever runs it relies on one. */
export const checkStandbyLag = defineAction({
  name: 'checkStandbyLag',
  summary: 'Check that the standby site has a complete copy and a small lag',
  input: z.object({
    max_seconds: z
      .number()
      .min(0)
      .default(LAG_SECONDS_MAX)
      .describe(`The largest acceptable lag. Default: ${LAG_SECONDS_MAX}`),
  }),
  destroys: false,
  permission: { tag: 'management' },
  run({ app }, { max_seconds: secondsMax }) {
    const facts = standbyFacts(app)
    const problem = lagProblem(facts, secondsMax)
    if (problem !== undefined) return refusal('conflict', problem)

    const { standby_site: site, lag_seconds, lag_bytes } = facts
    return ok({
      status: 'ok',
      lag_seconds,
      lag_bytes,
      message: `Standby site ${site} is ${lag_seconds} seconds behind`,
    })
  },
  route: { at: 'GET /health/checks/standby-lag', section: 'Health checks', responds: 'json', isHealthCheck: true },
  commands: [
    {
      name: 'check_standby_lag',
      section: MONITORING,
      summary: 'Exits with a non-zero code unless the standby site has a complete copy and a small lag',
      options: [
        {
          flags: '--max-seconds <seconds>',
          text: `the largest acceptable lag (default ${LAG_SECONDS_MAX})`,
          field: 'max_seconds',
          isNumber: true,
        },
      ],
      banner: 'Checking the lag of the standby site on node {node} ...',
      output: { kind: 'json', text: '{value.message}' },
      hasJsonErrors: true,
    },
  ],
})
