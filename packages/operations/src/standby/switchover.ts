/** The planned switchover: its dry run, its start, its cancellation, and ctl's wait for its outcome. */

import { ok } from '@warren/kernel'
import {
  cancelReasonText,
  obstacleText,
  type SwitchoverAttempt,
  type SwitchoverError,
  type SwitchoverPlan,
  switchoverErrorText,
} from '@warren/standby'
import { z } from 'zod'
import { currentActor } from '../node/current-actor.ts'
import type { NodeControl, Place } from '../node/node-control.ts'
import { type ActionContext, defineAction, type Outcome, refusal, unavailable } from '../registry/action.ts'
import { runOnNode } from '../registry/run-action.ts'
import {
  CHANGE_COMMAND,
  consequenceLines,
  counted,
  DRY_RUN,
  DRY_RUN_OPTION,
  pollUntilDone,
  type WaitStep,
} from './standby-parts.ts'
import { STANDBY_SECTION, SWITCHOVER_PHASES } from './standby-status.ts'

export type SwitchoverReport = {
  /** After `started`, `GET /api/standby` shows the progress. */
  readonly outcome: 'dry_run' | 'started' | 'finished' | 'cancelled'
  /** The site that is, or becomes, the primary site. */
  readonly primary_site: string
  /** Only for a dry run. */
  readonly plan?: {
    readonly connections_closed: number
    readonly exclusive_queues_deleted: number
    readonly non_durable_queues_deleted: number
    readonly non_durable_messages_lost: number
    readonly durable_queues_deleted: number
    readonly exchanges_deleted: number
    readonly queues_with_fewer_replicas: number
    readonly queues_below_min_in_sync: number
    /** The protocols for which only the present primary site has a listener. */
    readonly missing_protocols: readonly string[]
  }
  readonly message: string
}

export const switchOver = defineAction({
  name: 'switchOver',
  summary: 'Swap the roles of the primary and the standby site without losing a message of a durable queue',
  input: z.object({
    dry_run: DRY_RUN,
    force: z
      .boolean()
      .default(false)
      .describe('Accept the lost messages and the rejected publishes that the dry run names'),
    cancel: z.boolean().default(false).describe('Cancel the switchover that is in progress'),
  }),
  destroys: 'withOwnDryRun',
  permission: { tag: 'administrator' },
  async run(context, { dry_run: isDryRun, force: isForced, cancel }): Promise<Outcome<SwitchoverReport>> {
    if (cancel && (isDryRun || isForced)) return refusal('invalid', 'cancel cannot be combined with a dry run or force')
    if (cancel) return cancelSwitchover(context)

    const { standby } = context.app
    if (isDryRun) return dryRun(await standby.planSwitchover({ isForced }))

    const attempt = await standby.switchOver({ isForced }, currentActor())
    if (!attempt.ok) return refused('The switchover was not started', attempt.error)
    context.log?.warn('switchover requested by an operator', { to: attempt.value.to, isForced })
    return awaitOutcome(context, attempt.value)
  },
  route: { at: 'POST /standby/switchover', section: STANDBY_SECTION, responds: 'json' },
  commands: [
    {
      ...CHANGE_COMMAND,
      name: 'switchover',
      summary:
        'Swaps the roles of the primary and the standby site, and waits until the new primary site serves clients',
      usage: '[--dry-run] [--force] [--cancel] [--timeout <timeout>]',
      options: [
        DRY_RUN_OPTION,
        { flags: '--force', text: 'accepts the lost messages and the rejected publishes that the dry run names' },
        { flags: '--cancel', text: 'cancels the switchover that is in progress' },
      ],
    },
  ],
})

/** Only clusters with a standby site send this query, and all their nodes know it. */
export const servesClients = defineAction({
  name: 'servesClients',
  summary: 'Report whether a node has opened its client listeners',
  destroys: false,
  permission: { tag: 'monitoring' },
  runsOn: 'namedNode',
  run: ({ app }) => ok(app.servingBroker !== undefined),
})

function refused(consequence: string, error: SwitchoverError): Outcome<never> {
  if (error.kind === 'unavailable') return unavailable(`${error.text}. Check the standby status before retrying.`)
  return refusal('conflict', `${consequence}: ${switchoverErrorText(error)}`)
}

async function cancelSwitchover({ app }: Place): Promise<Outcome<SwitchoverReport>> {
  // The status shows a switchover in progress until the votes have moved, but the roles have already changed.
  const isMovingVotes = app.metadata.sites.switchover === undefined && app.hasStandbyVoters
  if (isMovingVotes) return refused('Nothing was cancelled', { kind: 'alreadyFinished' })

  const cancelled = await app.standby.cancelSwitchover(currentActor())
  if (!cancelled.ok) return refused('Nothing was cancelled', cancelled.error)

  const { primary } = app.metadata.sites
  const message = `The switchover was cancelled. Site ${primary} is still the primary site.`
  return ok({ outcome: 'cancelled', primary_site: primary, message })
}

/** Fails if the switchover itself would be refused, so that a script can rely on the exit code. */
function dryRun(plan: SwitchoverPlan): Outcome<SwitchoverReport> {
  const { to, refusals } = plan
  if (to === undefined) return refused('A switchover is not possible', { kind: 'noStandby' })

  const lines = planLines(plan)
  if (refusals.length > 0) {
    const reasons = refusals.map((error) => `The switchover would be refused: ${switchoverErrorText(error)}`)
    return refusal('conflict', [...reasons, ...lines].join('\n'))
  }

  const figures = {
    connections_closed: plan.connections,
    exclusive_queues_deleted: plan.exclusiveQueues.count,
    non_durable_queues_deleted: plan.nonDurableQueues.count,
    non_durable_messages_lost: plan.nonDurableMessages,
    queues_with_fewer_replicas: plan.queuesWithFewerReplicas.count,
    durable_queues_deleted: plan.durableQueues.count,
    exchanges_deleted: plan.exchanges.count,
    queues_below_min_in_sync: plan.queuesBelowMinimum.count,
    missing_protocols: plan.missingProtocols,
  }
  const message = [...lines, 'This was a dry run: nothing was changed.'].join('\n')
  return ok({ outcome: 'dry_run', primary_site: to, plan: figures, message })
}

function planLines(plan: SwitchoverPlan): readonly string[] {
  const { from, to, exclusiveQueues, nonDurableQueues, queuesWithFewerReplicas } = plan
  return [
    `Site ${to} would become the primary site, and site ${from} the standby site.`,
    ...(plan.durableQueues.count === 0 ? ['No message of a durable queue or stream would be lost.'] : []),
    ...consequenceLines(plan.durableQueues, 'durable queue', 'would be deleted, with all messages'),
    `${counted(plan.connections, 'client connection')} would be closed. Clients must reconnect to site ${to}.`,
    ...consequenceLines(exclusiveQueues, 'exclusive queue', 'would be deleted, with all messages'),
    ...consequenceLines(
      nonDurableQueues,
      'non-durable queue',
      `would be deleted, losing ${counted(plan.nonDurableMessages, 'message')}`,
    ),
    ...consequenceLines(plan.exchanges, 'exchange', 'would be deleted, with all bindings'),
    ...consequenceLines(queuesWithFewerReplicas, 'queue', `would have fewer replicas in site ${to}`),
    ...consequenceLines(
      plan.queuesBelowMinimum,
      'queue',
      'would reject every publish, with fewer replicas than min-in-sync',
    ),
    ...plan.missingProtocols.map((protocol) => `No node of site ${to} has a listener for ${protocol}.`),
  ]
}

/** An HTTP request does not wait, because the first phase can take longer than any proxy allows. */
async function awaitOutcome(context: ActionContext, attempt: SwitchoverAttempt): Promise<Outcome<SwitchoverReport>> {
  const { node, waiter } = context
  const { to } = attempt
  if (waiter === undefined) {
    return ok({ outcome: 'started', primary_site: to, message: `The switchover to site ${to} has started.` })
  }

  const outcome = await pollUntilDone(context, waiter, () => observe(node, attempt))
  return outcome ?? unavailable('The switchover has not finished yet, and continues. Follow it with standby_status.')
}

/** Reads `node.app()` each time, because the application restarts in its new role. */
async function observe(node: NodeControl, attempt: SwitchoverAttempt): Promise<WaitStep<Outcome<SwitchoverReport>>> {
  const { to } = attempt
  const app = node.app()
  if (app === undefined) return { progress: `Waiting for the application on node ${node.name} to start ...` }

  const outcome = app.standby.outcome(attempt)
  if (outcome.kind === 'cancelled') {
    const reason = outcome.reason === undefined ? '' : `: ${cancelReasonText(outcome.reason)}`
    const text = `The switchover was cancelled${reason}. Site ${app.metadata.sites.primary} is still the primary site.`
    return { value: refusal('conflict', text) }
  }

  if (outcome.kind === 'inProgress') {
    const obstacle = app.standby.status().lag?.obstacle
    const isTransient = obstacle === undefined || obstacle.kind === 'changing'
    return {
      progress: `Switchover: ${SWITCHOVER_PHASES[outcome.phase]}${isTransient ? '' : ` (${obstacleText(obstacle)})`} ...`,
    }
  }

  if (!(await isSiteServing({ node, app }))) return { progress: `Waiting for the nodes of site ${to} to start ...` }
  if (app.hasStandbyVoters) return { progress: `Switchover: ${SWITCHOVER_PHASES.moving_votes} ...` }
  const message = `Site ${to} is now the primary site and serves clients. Site ${app.metadata.standbySite} is the standby site.`
  return { value: ok({ outcome: 'finished', primary_site: to, message }) }
}

/** True once every node of the primary site serves clients. */
async function isSiteServing(place: Place): Promise<boolean> {
  const members = [...place.app.metadata.members()]
  if (!members.every(({ running }) => running)) return false

  const answers = await Promise.all(members.map(({ id }) => runOnNode(place, servesClients, id, {})))
  return answers.every((answer) => answer.ok && answer.value)
}
