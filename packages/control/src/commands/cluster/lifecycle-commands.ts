/** The commands that start, stop and reset a node, change its membership, and recover it without its cluster. */

import { isDeepStrictEqual } from 'node:util'
import { assertNever, type NodeName, parseNodeName, withoutPort } from '@warren/kernel'
import {
  EVENT_EXCHANGE_PARAMETER,
  IMPORTED_DEFINITIONS,
  isReservedName,
  LAST_BACKUP,
  LOG_EXCHANGE_PARAMETER,
  type MemberRole,
  type Metadata,
  NODE_RECORDS,
  nodeGroupOf,
} from '@warren/model'
import {
  type ChangeRoleRefusal,
  deletedQueueText,
  deletionCause,
  type ForceRefusal,
  incompleteText,
  isClusterTags,
  type JoinRefusal,
  logDeletedQueues,
  type NodeControl,
  offlineRemoval,
  type ResetRefusal,
  removalLosses,
  type StartRefusal,
  standbyWarnings,
} from '@warren/operations'
import type { ControlReply } from '@warren/rpc'
import {
  type CommandContext,
  CommandRefusal,
  type ControlCommandTable,
  DONE,
  done,
  exactArguments,
  flagOption,
} from '../../adapter/command.ts'
import {
  badArgument,
  clusterWithItself,
  type Failure,
  notClusterNode,
  onlyDiscNode,
  refused,
  refusedTerm,
  unsupportedName,
  wrongState,
} from '../../adapter/failures.ts'
import { FORMATION_STATE, formationState } from './formation-state.ts'

export const LIFECYCLE_COMMANDS: ControlCommandTable = {
  [FORMATION_STATE]: { needs: 'anything', arguments: 0, run: formationState },
  stop: { needs: 'anything', run: stop },
  shutdown: { needs: 'anything', run: shutdown },
  stop_app: { needs: 'anything', arguments: 0, run: stopApp },
  start_app: { needs: 'anything', arguments: 0, run: startApp },
  reset: { needs: 'stopped', arguments: 0, run: namingDeletedQueues(reset) },
  force_reset: { needs: 'stopped', arguments: 0, run: namingDeletedQueues(forceReset) },
  join_cluster: { needs: 'anything', arguments: 1, run: joinCluster },
  change_cluster_node_type: { needs: 'stopped', run: namingDeletedQueues(changeType) },
  update_cluster_nodes: { needs: 'stopped', run: updateClusterNodes },
  // This includes a node whose start is waiting for the other members.
  force_boot: { needs: 'notRunning', arguments: 0, run: forceBoot },
  // If the node's process is down, ctl writes the request to its data directory instead.
  rename_cluster_node: { needs: 'noProcess' },
}

/** A start that reaches the other members takes a few seconds, so a longer wait deserves a warning. */
const WAIT_WARNING_MS = 10_000
const WAIT_ADVICE =
  "'stop_app' cancels the wait; if the missing nodes are permanently lost, 'force_boot' starts without them."

const RESET_ADVICE = "run 'stop_app', 'reset', 'join_cluster' and 'start_app'."

/** The parameters that the broker writes for itself. Bindings to the event exchange do count as data. */
const NOT_DATA: ReadonlySet<string> = new Set([
  EVENT_EXCHANGE_PARAMETER,
  LOG_EXCHANGE_PARAMETER,
  IMPORTED_DEFINITIONS,
  LAST_BACKUP,
  ...NODE_RECORDS,
])

const ROLES: ReadonlyMap<string, MemberRole> = new Map([
  ['disc', 'disc'],
  ['disk', 'disc'],
  ['ram', 'ram'],
])

async function stop({ node, log, request }: CommandContext): Promise<ControlReply> {
  exactArguments(request, 0)
  log.info('stop requested by ctl')
  await node.stopApp()
  node.stop()
  return DONE
}

/** The value is the process id that ctl waits for; there is none with `--no-wait`. */
async function shutdown(context: CommandContext): Promise<ControlReply> {
  const { node, request, emitRow } = context
  if (request.options['wait'] === false) return stop(context)
  const pid = node.snapshot().osProcessId
  emitRow({ message: `Shutting down RabbitMQ node ${node.name} running at PID ${pid}` })
  emitRow({ message: `Waiting for PID ${pid} to terminate` })
  await stop(context)
  return done({ pid })
}

async function stopApp({ node, log }: CommandContext): Promise<ControlReply> {
  log.info('stop_app requested by ctl')
  await node.stopApp()
  return DONE
}

/** A start waits for the other members without a deadline. The operator is warned once, with advice. */
async function startApp({ node, log, emitRow }: CommandContext): Promise<ControlReply> {
  log.info('start_app requested by ctl')
  const waiting = setInterval(() => {
    const { awaited } = node
    if (awaited === undefined) return
    clearInterval(waiting)
    emitRow({ warning: `${awaited}. ${WAIT_ADVICE}` })
  }, WAIT_WARNING_MS)
  try {
    const outcome = await node.startApp()
    return outcome.ok ? DONE : startRefused(outcome.error, node.name)
  } finally {
    clearInterval(waiting)
  }
}

/** For the commands that may wipe the node's data, which gives the node a new id. */
function namingDeletedQueues(run: (context: CommandContext) => Promise<ControlReply>): typeof run {
  return async (context) => {
    const { node, log, emitRow } = context
    const { id } = node
    const metadata = await node.lastMetadata()
    const saved = await node.savedOnDisk()
    const losses = metadata && (await removalLosses(metadata, id))
    const reply = await run(context)
    if (node.id === id) return reply

    const deleted = losses?.deleted.filter(({ durable }) => durable) ?? []
    logDeletedQueues(log, 'the data of this node was wiped', deleted)
    for (const queue of deleted) emitRow({ warning: `${deletedQueueText(queue)}: ${deletionCause(queue, node.name)}` })
    const others =
      metadata && losses ? [...losses.incomplete.map(incompleteText), ...standbyWarnings(metadata, losses)] : []
    for (const warning of others) emitRow({ warning })

    for (const { vhost, queue, messages, waitsFor } of saved) {
      if (waitsFor !== undefined) {
        const name = metadata?.queueByUid(waitsFor)?.name ?? queue
        log.warn('waiting publishes deleted: the data of this node was wiped', { vhost, queue: name, messages })
        emitRow({
          warning: `deleted ${messages} publishes without confirms that waited for '${name}' in vhost '${vhost}'`,
        })
        continue
      }
      log.warn('salvage: saved messages deleted: the data of this node was wiped', { vhost, queue, messages })
      emitRow({
        warning: `deleted ${messages} saved messages of '${queue}' in vhost '${vhost}' that were not republished`,
      })
    }
    return reply
  }
}

async function reset({ node }: CommandContext): Promise<ControlReply> {
  const outcome = await node.reset()
  return outcome.ok ? DONE : resetRefused(outcome.error)
}

async function forceReset({ node }: CommandContext): Promise<ControlReply> {
  await node.forceReset()
  return DONE
}

/** The value says whether the type has changed. */
async function changeType({ node, request }: CommandContext): Promise<ControlReply> {
  const [type = ''] = exactArguments(request, 1)
  const role = ROLES.get(type)
  if (role === undefined) throw new CommandRefusal(badArgument('The node type must be either disc or ram.'))
  const outcome = await node.changeRole(role)
  return outcome.ok ? done({ outcome: outcome.value, type: role }) : changeTypeRefused(outcome.error)
}

async function joinCluster(context: CommandContext, text: string): Promise<ControlReply> {
  const { node, request, log } = context
  const role = roleOption(request)
  const seed = parseNodeName(text)
  if (!seed.ok) throw new CommandRefusal(unsupportedName(seed.error.kind))
  if (withoutPort(seed.value) === node.name) return clusterWithItself(node.name)
  const app = node.app()
  if (app === undefined && node.appState !== 'stopped')
    return node.otherMembers.includes(withoutPort(seed.value))
      ? done({ outcome: 'alreadyMember' })
      : wrongState('stopped')
  log.info('join_cluster requested by ctl', { seed: seed.value, role })
  if (app !== undefined) return joinWhileRunning(node, app.metadata, seed.value, role)
  return namingDeletedQueues(() => join(node, seed.value, role))(context)
}

/** Stops the application, joins, and starts it again, as RabbitMQ does since 4.1. Unlike RabbitMQ, it never discards data. */
async function joinWhileRunning(
  node: NodeControl,
  metadata: Metadata,
  seed: NodeName,
  role: MemberRole,
): Promise<ControlReply> {
  const others = [...new Set([...metadata.allMembers()].map(nodeGroupOf))].filter((name) => name !== node.name)
  if (others.some((name) => name === withoutPort(seed))) return done({ outcome: 'alreadyMember' })
  if (others.length > 0) {
    return refused(
      `Node ${node.name} is already clustered with ${others.join(', ')}. To leave that cluster, ${RESET_ADVICE}`,
    )
  }
  const dataLoss = async (): Promise<Failure | undefined> => {
    const data = describeLocalData(metadata, node)
    const reason = data.length === 0 ? undefined : await node.whyDataIsKept()
    if (reason === undefined) return undefined
    const text = `Joining a cluster would delete the data of node ${node.name}: ${data.join(', ')}. To discard it, ${RESET_ADVICE}`
    return refused(`${text}\nThe data is kept because ${reason}.`)
  }
  const refusal = await dataLoss()
  if (refusal !== undefined) return refusal
  await node.stopApp()
  // A client may have declared a queue and published to it while the application was stopping.
  const reply = (await dataLoss()) ?? (await join(node, seed, role))
  const started = await node.startApp()
  return started.ok ? reply : startRefused(started.error, node.name)
}

/** An unreachable seed is reported in the value, from which ctl builds its diagnostics. */
async function join(node: NodeControl, seed: NodeName, role: MemberRole): Promise<ControlReply> {
  const outcome = await node.joinCluster(seed, role)
  if (outcome.ok && outcome.value === 'joinedAsStandby') return done({ outcome: 'joined', standby: true })
  if (outcome.ok) return done({ outcome: outcome.value })
  if (outcome.error.kind !== 'unreachable') return joinRefused(outcome.error, withoutPort(seed))
  const { host, port, reason } = outcome.error
  return done({ outcome: 'unreachable', node: withoutPort(seed), host, port, reason })
}

function roleOption(request: CommandContext['request']): MemberRole {
  const isRam = flagOption(request, 'ram')
  const isDisc = flagOption(request, 'disc') || flagOption(request, 'disk')
  if (isRam && isDisc) throw new CommandRefusal(badArgument('The node type must be either disc or ram.'))
  return isRam ? 'ram' : 'disc'
}

function startRefused(refusal: StartRefusal, self: string): Failure {
  switch (refusal.kind) {
    case 'inconsistentCluster':
      return inconsistent(self, refusal.remote)
    case 'noDiscNodeReachable':
      return refused(
        `{:rabbit, {:failed_to_cluster_with, [${refusal.tried.map((name) => `:"${name}"`).join(', ')}], 'Could not connect to any disc node.'}}`,
      )
    case 'bootFailed':
    case 'diverged':
      return refused(`BOOT FAILED\n${refusal.text}`)
    case 'stopped':
      return refused('BOOT FAILED\nthe start was cancelled')
    case 'nameTaken':
      return nameTaken(refusal.thinks, refusal.clusteredWith, refusal.advice)
    default:
      return assertNever(refusal)
  }
}

function resetRefused(refusal: ResetRefusal): Failure {
  switch (refusal.kind) {
    case 'onlyDiscNode':
      return onlyDiscNode()
    case 'noRunningClusterNodes':
      return refusedTerm('no_running_cluster_nodes', 'You cannot leave a cluster if no online nodes are present.')
    case 'unavailable':
      return refused(refusal.text)
    default:
      return assertNever(refusal)
  }
}

function changeTypeRefused(refusal: ChangeRoleRefusal): Failure {
  switch (refusal.kind) {
    case 'notClustered':
      return refusedTerm('not_clustered', 'Non-clustered nodes can only be disc nodes.')
    case 'onlyDiscNode':
      return onlyDiscNode()
    case 'noRunningClusterNodes':
      return refusedTerm(
        'no_online_cluster_nodes',
        "Could not find any online cluster nodes. If the cluster has changed, you can use the 'update_cluster_nodes' command.",
      )
    case 'notTakenBack':
      return refused(
        `the node has left its cluster, but could not rejoin it (${refusal.reason}): it is now an empty standalone node. Use join_cluster.`,
      )
    case 'unavailable':
      return refused(refusal.text)
    default:
      return assertNever(refusal)
  }
}

function joinRefused(refusal: Exclude<JoinRefusal, { kind: 'unreachable' }>, seed: string): Failure {
  switch (refusal.kind) {
    case 'onlyDiscNode':
      return refusedTerm(
        'clustering_only_disc_node',
        "You cannot cluster a node if it is the only disc node in its existing  cluster. If new nodes joined while this node was offline, use 'update_cluster_nodes' to add them manually.",
      )
    case 'remoteNotRunning':
      return refusedTerm(
        'cannot_discover_cluster',
        `The application on node ${seed} is not running. Start it with 'start_app' first.`,
      )
    case 'inconsistentCluster':
      return nameTaken(refusal.thinks, refusal.clusteredWith, refusal.advice)
    case 'incompatible':
      return refusedTerm('inconsistent_cluster', refusal.text)
    case 'featureFlagsMissing':
      return refusedTerm(
        'incompatible_feature_flags',
        `The cluster has feature flags enabled that this node does not support: ${refusal.missing.join(', ')}`,
      )
    case 'siteRefused':
    case 'unavailable':
      return refused(refusal.text)
    default:
      return assertNever(refusal)
  }
}

function inconsistent(thinks: string, clusteredWith: string): Failure {
  return refusedTerm(
    'inconsistent_cluster',
    `Node ${thinks} thinks it's clustered with node ${clusteredWith}, but ${clusteredWith} disagrees`,
  )
}

function nameTaken(member: string, self: string, leaderAdvice: string | undefined): Failure {
  const failure = inconsistent(member, self)
  const advice = `The cluster still has a member of this name. Run 'forget_cluster_node ${self}' on ${member}, which deletes the queues that were only on ${self}, and try again.`
  return { ...failure, text: `${failure.text}\n${leaderAdvice ?? advice}` }
}

async function updateClusterNodes({ node, request }: CommandContext): Promise<ControlReply> {
  const seed = parseNodeName(exactArguments(request, 1)[0] ?? '')
  if (!seed.ok) throw new CommandRefusal(unsupportedName(seed.error.kind))
  if (withoutPort(seed.value) === node.name) return clusterWithItself(node.name)
  const outcome = await node.updateContacts(seed.value)
  if (outcome.ok) return DONE
  switch (outcome.error.kind) {
    case 'notMember':
      return refusedTerm('inconsistent_cluster', 'The nodes provided do not have this node as part of the cluster.')
    case 'seedNotRunning':
      return refusedTerm('cannot_discover_cluster', 'The nodes provided are either offline or not running')
    case 'unreachable': {
      // ctl builds its diagnostics from these fields.
      const { host, port, reason } = outcome.error
      return done({ outcome: 'unreachable', node: withoutPort(seed.value), host, port, reason })
    }
    default:
      return assertNever(outcome.error)
  }
}

async function forceBoot({ node, log }: CommandContext): Promise<ControlReply> {
  log.warn('force_boot requested by ctl')
  const outcome = await node.forceBoot()
  return outcome.ok ? DONE : forceRefused(outcome.error)
}

/** `forget_cluster_node` on a node whose application is not running, which requires `--offline`. */
export async function forgetFromOffline(context: CommandContext, name: NodeName): Promise<ControlReply> {
  const { node, log, request, emitRow } = context
  if (!node.otherMembers.includes(name)) return notClusterNode()
  if (!flagOption(request, 'offline')) {
    return refusedTerm(
      'offline_node_no_offline_flag',
      'You are trying to remove a node from an offline node. That is dangerous, but can be done with the --offline flag. Please consult the manual for rabbitmqctl for more information.',
    )
  }
  log.warn('forget_cluster_node --offline requested by ctl', { forget: name })
  const metadata = await node.lastMetadata()
  const member = [...(metadata?.allMembers() ?? [])].find((one) => one.name === name)
  const { refusal, warnings = [] } = (metadata && member && (await offlineRemoval(metadata, member))) ?? {}
  if (refusal !== undefined && !flagOption(request, 'force')) return refused(refusal)

  const outcome = await node.forceBoot(name)
  if (!outcome.ok) return forceRefused(outcome.error)
  for (const warning of warnings) emitRow({ warning })
  return DONE
}

export function onlineWithOfflineFlag(): Failure {
  return refusedTerm(
    'online_node_offline_flag',
    'You set the --offline flag, which is used to remove nodes remotely from offline nodes, but this node is online.',
  )
}

function forceRefused(refusal: ForceRefusal): Failure {
  switch (refusal.kind) {
    case 'noMetadata':
      return refused(
        'this node has no cluster metadata to start from; run force_boot on a disc node that has run in the cluster',
      )
    case 'notMember':
      return notClusterNode()
    case 'needsPromotion':
      return refused(
        'this node is not in the primary site, so its start cannot be forced; if the primary site is lost, start the node and run promote_standby --force',
      )
    case 'ramNodeOrOthersRun':
      return refusedTerm(
        'removing_node_from_offline_node',
        'To remove a node remotely from an offline node, the node you are removing from must be a disc node and all the other nodes must be offline.',
      )
    default:
      return assertNever(refusal)
  }
}

/**
 * The data that a standalone node would lose by joining a cluster, as counts such as "2 queues". Empty for a node that
 * has only what its first start created.
 */
export function describeLocalData(metadata: Metadata, node: NodeControl): readonly string[] {
  const settings = node.environment()
  const { default_user: defaultUser = 'guest', default_vhost: defaultVhost = '/' } = settings
  const vhosts = [...metadata.vhosts()].map(({ name }) => name)
  const inAllVhosts = <Item>(list: (vhost: (typeof vhosts)[number]) => Iterable<Item>): Item[] =>
    vhosts.flatMap((vhost) => [...list(vhost)])
  const exchanges = inAllVhosts((vhost) => metadata.exchanges(vhost))
  const parameters = [...metadata.parameters()].filter((one) => !NOT_DATA.has(one.component) && !isClusterTags(one))
  const counts: readonly (readonly [count: number, one: string, many: string])[] = [
    [metadata.queueCount, 'queue', 'queues'],
    [exchanges.filter(({ name }) => name !== '' && !isReservedName(name)).length, 'exchange', 'exchanges'],
    [
      inAllVhosts((vhost) => metadata.bindings(vhost)).filter(({ source }) => source !== '').length,
      'binding',
      'bindings',
    ],
    [vhosts.filter((name) => name !== defaultVhost).length, 'virtual host', 'virtual hosts'],
    [[...metadata.users()].filter(({ name }) => name !== defaultUser).length, 'user', 'users'],
    [
      [...metadata.policies(), ...inAllVhosts((vhost) => metadata.operatorPolicies(vhost))].length,
      'policy',
      'policies',
    ],
    [parameters.length, 'runtime parameter', 'runtime parameters'],
  ]
  const found = counts
    .filter(([count]) => count > 0)
    .map(([count, one, many]) => `${count} ${count === 1 ? one : many}`)
  const user = [...metadata.users()].find(({ name }) => name === defaultUser)
  if (user === undefined) return found
  if (!node.isDefaultPassword(user.passwordHash)) found.push(`the changed password of user ${user.name}`)
  const { default_permissions: defaultPermissions = ['.*', '.*', '.*'] } = settings
  const granted = [...metadata.permissions()].find((one) => one.user === user.name && one.vhost === defaultVhost)
  const isAsConfigured = isDeepStrictEqual([granted?.configure, granted?.write, granted?.read], defaultPermissions)
  if (!isAsConfigured || [...metadata.topicPermissions()].some((one) => one.user === user.name))
    found.push(`the changed permissions of user ${user.name}`)
  return found
}
