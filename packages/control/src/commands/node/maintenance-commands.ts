/** The commands for maintenance mode, and the checks before a node is stopped. */

import { groupNodes, nodeGroupCount } from '@warren/model'
import {
  actionErrorText,
  beforeDrain,
  type CriticalQueues,
  checkZones,
  criticalQueues,
  criticalReasons,
  hasCriticalQueue,
  listCriticalQueues,
  moveSessionsAway,
  unusableNodes,
} from '@warren/operations'
import type { ControlReply } from '@warren/rpc'
import { resultOf } from '../../adapter/action-command.ts'
import { type AppContext, type ControlCommandTable, DONE, done } from '../../adapter/command.ts'
import { changeRefused, EXIT_UNAVAILABLE, type Failure, failure, refused } from '../../adapter/failures.ts'
import { awaitSafeStop } from './stop-wait.ts'

export const MAINTENANCE_COMMANDS: ControlCommandTable = {
  drain: { needs: 'running', arguments: 0, run: drain },
  revive: { needs: 'running', arguments: 0, run: revive },
  check_if_node_is_mirror_sync_critical: { needs: 'running', arguments: 0, run: checkCritical },
  await_online_synchronized_mirror: { needs: 'running', arguments: 0, run: awaitMirrors },
  check_if_node_is_quorum_critical: { needs: 'running', arguments: 0, run: checkQuorum },
  await_online_quorum_plus_one: { needs: 'running', arguments: 0, run: awaitQuorum },
  check_if_any_zone_is_critical: { needs: 'running', arguments: 0, run: zonesReply },
}

/** The command succeeds, so that one upgrade script or stop hook works in both sites. */
const NO_MAINTENANCE = done({ warnings: ['nothing was changed: a standby node has no clients and leads no queues'] })
const NO_QUORUM = refused('time is up, no quorum + 1 online replicas came online for at least some quorum queues')

/**
 * The node is recorded as draining in the metadata first, so queue leaders move to in-sync mirrors before the clients
 * are disconnected. If that change cannot be committed, the node keeps serving. Idempotent.
 */
async function drain(context: AppContext): Promise<ControlReply> {
  const { app, log } = context
  if (app.isStandby) return NO_MAINTENANCE

  await beforeDrain(context)
  const refusal = await setDraining(context, true)
  if (refusal !== undefined) return refusal
  const connections = app.closeToClients()
  const { queues, omittedCount } = await criticalQueues(context, 'mirrored')
  const left = queues.length + omittedCount
  log.warn('node is under maintenance: its listeners are closed', { connections, queuesWithoutMirror: left })
  const moved = await moveSessionsAway(context)
  const warnings = moved.ok ? [] : [actionErrorText(moved.error)]
  if (left > 0) {
    warnings.push(
      `${left} of the mirrored queues have no synchronised mirror yet; their leaders stay on this node until they do (see await_online_synchronized_mirror)`,
    )
  }
  return warnings.length === 0 ? DONE : done({ warnings })
}

/** Has no effect on a node that is not in maintenance. */
async function revive(context: AppContext): Promise<ControlReply> {
  if (context.app.isStandby) return NO_MAINTENANCE

  const refusal = await setDraining(context, false)
  if (refusal !== undefined) return refusal
  const opened = await context.app.openToClients()
  if (!opened.ok) return refused(opened.error.text)
  context.log.info('node left maintenance mode')
  return DONE
}

async function setDraining({ app, node }: AppContext, isDraining: boolean): Promise<Failure | undefined> {
  const { incarnation } = app
  const outcome = await app.propose({ kind: 'setDraining', node: node.id, incarnation, isDraining })
  return outcome.ok ? undefined : changeRefused(outcome.error)
}

async function checkCritical(context: AppContext): Promise<ControlReply> {
  const { app, node } = context
  await app.barrier() // Best effort.
  const critical = await resultOf(context, listCriticalQueues, { type: 'mirrored' })
  if (critical === null) return done({ message: alone(node.name) })
  if (critical.queues.length === 0) {
    return done({
      message: `Node ${node.name} reported no classic mirrored queues without online synchronised mirrors`,
    })
  }
  return criticalFailure(critical, `would lose its only synchronised replica (master) if node ${node.name} is stopped`)
}

function criticalFailure({ queues, omittedCount }: CriticalQueues, consequence: string): Failure {
  const lines = queues.map(({ name, vhost }) => `queue '${name}' in vhost '${vhost}' ${consequence}`)
  if (omittedCount > 0) lines.push(`${omittedCount} more queues are not listed`)
  return failure(EXIT_UNAVAILABLE, lines.join('\n'))
}

async function awaitMirrors(context: AppContext): Promise<ControlReply> {
  await context.app.barrier() // Best effort.
  // No wait can give a single node's queues a mirror.
  if (nodeGroupCount(context.app.metadata.members()) === 1) return DONE
  return awaitSafeStop(
    context,
    async () => !(await hasCriticalQueue(context, 'mirrored')),
    refused('time is up, no synchronised mirror came online for at least some classic mirrored queues'),
  )
}

async function checkQuorum(context: AppContext): Promise<ControlReply> {
  const { app, node } = context
  await app.barrier() // Best effort.
  const critical = await resultOf(context, listCriticalQueues, { type: 'quorum' })
  if (critical === null) return done({ message: alone(node.name) })
  if (critical.queues.length === 0) {
    return done({ message: `Node ${node.name} reported no quorum queues with minimum quorum` })
  }
  return criticalFailure(critical, `would lose quorum if node ${node.name} is stopped`)
}

async function awaitQuorum(context: AppContext): Promise<ControlReply> {
  const { app, node } = context
  await app.barrier() // Best effort.
  // No wait can give a single node's queues another replica.
  if (nodeGroupCount(app.metadata.members()) === 1) return DONE
  const hasQueueQuorum = async (): Promise<boolean> => !(await hasCriticalQueue(context, 'quorum'))
  const isSafe = async (): Promise<boolean> => (await hasQueueQuorum()) && !isMetadataCritical(context)
  const reply = await awaitSafeStop(context, isSafe, NO_QUORUM)
  if (reply !== NO_QUORUM || !(await hasQueueQuorum())) return reply
  return refused(`time is up, the cluster would lose its metadata quorum if node ${node.name} is stopped`)
}

/** Fewer than three disc nodes never keep a majority without one of them, so a wait would not end. */
function isMetadataCritical({ app, node }: AppContext): boolean {
  const disc = [...app.metadata.members()].filter(({ role }) => role === 'disc')
  const group = groupNodes(app.metadata, node.id)
  if (disc.length < 3 || !disc.some(({ id }) => group.includes(id))) return false
  const missing = [...group, ...unusableNodes(app)]
  return disc.filter(({ id, running }) => running && !missing.includes(id)).length <= disc.length / 2
}

async function zonesReply(context: AppContext): Promise<ControlReply> {
  const { hasDomains, critical } = await resultOf(context, checkZones, {})
  const reasons = critical.flatMap(criticalReasons)
  if (reasons.length > 0) return failure(EXIT_UNAVAILABLE, reasons.join('\n'))
  if (!hasDomains) return done({ message: 'No node has a zone or a machine, so the check does not apply' })
  return done({ message: 'The metadata quorum and all replicated queues would survive the loss of any one zone' })
}

function alone(name: string): string {
  return `Node ${name} seems to be the only one in a single node cluster, the check does not apply`
}
