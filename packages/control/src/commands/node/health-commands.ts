/** The health checks of rabbitmq-diagnostics, including those that RabbitMQ added after 3.10. */

import { compilePattern, type QueueRecord } from '@warren/model'
import {
  type Alarm,
  type ListenerSnapshot,
  listAlarms,
  listLeaderlessQueues,
  localHealth,
  protocolName,
} from '@warren/operations'
import type { ControlReply, Json } from '@warren/rpc'
import { resultOf } from '../../adapter/action-command.ts'
import {
  type AppContext,
  type CommandContext,
  type ControlCommandTable,
  DONE,
  done,
  flagOption,
  positiveArgument,
  vhostOption,
} from '../../adapter/command.ts'
import { badArgument, EXIT_UNAVAILABLE, failure, refused } from '../../adapter/failures.ts'
import { listenerFact } from './node-commands.ts'

export const HEALTH_COMMANDS: ControlCommandTable = {
  check_running: { needs: 'anything', arguments: 0, run: checkRunning },
  is_running: { needs: 'anything', arguments: 0, run: isRunning },
  is_booting: { needs: 'anything', arguments: 0, run: isBooting },
  check_local_alarms: { needs: 'running', arguments: 0, run: checkLocalAlarms },
  check_alarms: { needs: 'running', arguments: 0, run: checkAlarms },
  alarms: { needs: 'running', arguments: 0, run: async (context) => done(alarmValue(await askAlarms(context))) },
  listeners: { needs: 'running', arguments: 0, run: listeners },
  check_port_listener: { needs: 'running', arguments: 1, run: checkPortListener },
  check_protocol_listener: { needs: 'running', arguments: 1, run: checkProtocolListener },
  check_port_connectivity: { needs: 'running', arguments: 0, run: checkPortConnectivity },
  check_virtual_hosts: { needs: 'running', arguments: 0, run: checkVirtualHosts },
  erlang_cookie_hash: { needs: 'anything', run: async ({ node }) => done({ result: 'ok', value: node.cookie.hash }) },
  // This command is deprecated in RabbitMQ, and only checks that the application is running.
  node_health_check: { needs: 'running', run: async () => DONE },
  report: { needs: 'running', arguments: 0, run: report },
  check_if_metadata_store_is_initialized: { needs: 'anything', arguments: 0, run: checkMetadataStore },
  check_if_metadata_store_is_initialized_with_data: {
    needs: 'anything',
    arguments: 0,
    run: checkMetadataStore,
  },
  check_if_new_quorum_queue_replicas_have_finished_initial_sync: {
    needs: 'running',
    arguments: 0,
    run: checkInitialSync,
  },
  check_for_quorum_queues_without_an_elected_leader: { needs: 'running', arguments: 1, run: checkLeaders },
  // Warren keeps everything that RabbitMQ has deprecated, and its virtual hosts have no process that could be missing.
  check_if_any_deprecated_features_are_used: {
    needs: 'running',
    run: async () => done({ message: 'Cluster reported no deprecated features in use' }),
  },
  list_deprecated_features: { needs: 'running', run: async () => DONE },
  reconcile_vhosts: { needs: 'running', run: async () => DONE },
}

const ALARM_NAMES: Readonly<Record<string, string>> = {
  memory: 'Memory alarm',
  disk: 'Free disk space alarm',
  file_descriptor_limit: 'File descriptor limit alarm',
}

async function checkRunning({ node, request }: CommandContext): Promise<ControlReply> {
  if (node.groupProblem !== undefined) return refused(node.groupProblem)
  const message = runningText(node)
  if (node.appState === 'running') return done({ message })
  const passes = flagOption(request, 'or-waiting') && mayNeedOthers(node)
  return passes
    ? done({ message: `Node ${node.name} is ${node.appState}, and may be waiting for other nodes` })
    : refused(message)
}

/** Only the start of a standalone node is certain to end without another node or a join script. */
function mayNeedOthers(node: CommandContext['node']): boolean {
  const hasDiscovery = node.environment()['cluster_formation.peer_discovery_backend'] !== undefined
  return node.appState !== 'booting' || node.otherMembers.length > 0 || hasDiscovery
}

async function isRunning({ node }: CommandContext): Promise<ControlReply> {
  return done({ message: runningText(node), result: node.appState === 'running' })
}

function runningText({ name, appState }: CommandContext['node']): string {
  return appState === 'running'
    ? `RabbitMQ on node ${name} is fully booted and running`
    : `RabbitMQ on node ${name} is not running or has not fully booted yet (check with is_booting)`
}

async function isBooting({ node }: CommandContext): Promise<ControlReply> {
  const result = node.appState === 'booting'
  const state = result ? 'booting' : 'fully booted (check with is_running), stopped or has not started booting yet'
  return done({ message: `RabbitMQ on node ${node.name} is ${state}`, result })
}

interface Alarms {
  readonly local: readonly string[]
  /** The alarms of the other nodes. */
  readonly global: readonly string[]
  /** The alarms that block single vhosts. They fail no health check, because the nodes serve all other vhosts. */
  readonly vhosts: readonly string[]
  /** The alarms of other standby nodes. They fail no health check either, because they block no publisher. */
  readonly standby: readonly string[]
  readonly node: string
  readonly warnings: readonly string[]
}

async function askAlarms(context: AppContext): Promise<Alarms> {
  const { node } = context
  const { alarms, ofVhosts, ofStandby, warnings } = await resultOf(context, listAlarms, {})
  return {
    local: alarms.filter((alarm) => alarm.node === node.name).map(alarmLine),
    global: alarms.filter((alarm) => alarm.node !== node.name).map(alarmLine),
    vhosts: ofVhosts.map((alarm) => `${alarmLine(alarm)} for virtual host '${alarm.vhost}' only`),
    standby: ofStandby.map((alarm) => `${alarmLine(alarm)} of the standby site`),
    node: node.name,
    warnings,
  }
}

function alarmLine({ node, resource }: Alarm): string {
  return `${ALARM_NAMES[resource] ?? `Alarm ${resource}`} on node ${node}`
}

function alarmValue({ local, global, vhosts, standby, node, warnings }: Alarms): Json {
  const all = [...local, ...global]
  const facts =
    all.length === 0
      ? { alarms: [], node, result: 'ok' }
      : { global, local, message: `Node ${node} reported alarms`, result: 'ok' }
  return {
    ...facts,
    ...(vhosts.length === 0 ? {} : { vhosts }),
    ...(standby.length === 0 ? {} : { standby }),
    ...(warnings.length === 0 ? {} : { warnings }),
  }
}

async function checkAlarms(context: AppContext): Promise<ControlReply> {
  const { local, global, standby, node, warnings } = await askAlarms(context)
  const all = [...local, ...global]
  if (all.length > 0) return failure(EXIT_UNAVAILABLE, [...all, ...standby].join('\n'))
  // A node that does not respond may have an alarm, so the check fails.
  if (warnings.length > 0) return refused(warnings.join('\n'))
  if (standby.length > 0) return done({ message: [...standby, 'No alarm blocks publishers'].join('\n') })
  return done({ message: `Node ${node} reported no alarms, local or clusterwide` })
}

async function checkLocalAlarms(context: AppContext): Promise<ControlReply> {
  const { node } = context
  const lines = (await resultOf(context, localHealth, {})).alarms.map(alarmLine)
  return lines.length > 0 ? refused(lines.join('\n')) : done({ message: `Node ${node.name} reported no local alarms` })
}

async function listeners({ node }: AppContext): Promise<ControlReply> {
  const facts = node.snapshot().listeners.map((listener) => listenerFact(listener, node.name))
  return done({ listeners: facts, node: node.name, result: 'ok' })
}

async function checkPortListener(context: AppContext): Promise<ControlReply> {
  const { node, request } = context
  const port = positiveArgument(request, 0)
  const ports = (await resultOf(context, localHealth, {})).listeners.map((listener) => listener.port)
  if (ports.includes(port)) return done({ message: `A listener for port ${port} is running on node ${node.name}.` })
  return failure(
    EXIT_UNAVAILABLE,
    `No listener for port ${port} is active on node ${node.name}. Found listeners that use the following ports: ${inOrder(ports)}`,
  )
}

async function checkProtocolListener(context: AppContext, given: string): Promise<ControlReply> {
  const { node } = context
  const protocol = protocolName(given)
  const protocols = (await resultOf(context, localHealth, {})).listeners.map((listener) => listener.protocol)
  if (protocols.includes(protocol)) {
    return done({ message: `A listener for protocol ${given} is running on node ${node.name}.` })
  }
  const found = [...new Set(protocols)].sort().join(', ')
  return refused(
    `No listener for protocol ${given} is active on node ${node.name}. Found listeners for the following protocols: ${found}`,
  )
}

async function checkPortConnectivity({ node }: AppContext): Promise<ControlReply> {
  if (node.awaited !== undefined) return refused(`Node ${node.name} accepts no clients yet: it is ${node.awaited}.`)
  if (node.groupProblem !== undefined) return refused(node.groupProblem)
  const { listeners: all } = node.snapshot()
  const accepted = await Promise.all(all.map((listener) => node.connects(listener)))
  const failed = all.filter((_, i) => accepted[i] !== true)
  if (failed.length === 0) {
    const ports = inOrder(all.map((listener) => listener.port))
    return done({ message: `Successfully connected to ports ${ports} on node ${node.name}.` })
  }
  return refused(
    [`Connection to ports of the following listeners on node ${node.name} failed: `, ...failed.map(listenerLine)].join(
      '\n',
    ),
  )
}

function listenerLine({ interface: address, port, protocol, purpose }: ListenerSnapshot): string {
  return `Interface: ${address}, port: ${port}, protocol: ${protocol}, purpose: ${purpose}`
}

function inOrder(ports: readonly number[]): string {
  return [...ports].sort((a, b) => a - b).join(', ')
}

/** A running application always serves all vhosts. */
async function checkVirtualHosts({ node }: AppContext): Promise<ControlReply> {
  return done({ message: `Node ${node.name} reported all vhosts as running` })
}

/** Returns the vhosts. ctl then runs the commands that make up the report. */
async function report({ app }: AppContext): Promise<ControlReply> {
  return done({ vhosts: [...app.metadata.vhosts()].map((vhost) => vhost.name) })
}

/** The application starts only after the metadata has been loaded and has caught up with the cluster. */
async function checkMetadataStore({ node }: CommandContext): Promise<ControlReply> {
  return node.app() === undefined
    ? refused(`Metadata store on node ${node.name} has not yet completed its initialization`)
    : done({ message: `Metadata store on node ${node.name} has completed its initialization` })
}

async function checkInitialSync({ node, app }: AppContext): Promise<ControlReply> {
  const syncing = quorumQueues(app).filter(
    ({ mirrors, syncSet }) => mirrors.includes(node.id) && !syncSet.includes(node.id),
  )
  if (syncing.length === 0) return done({ message: `Node ${node.name} reported no queues with promotable replicas` })
  return refused(
    syncing.map((queue) => `${nameOf(queue)} has a replica on node ${node.name} that is not in sync`).join('\n'),
  )
}

async function checkLeaders(context: AppContext, text: string): Promise<ControlReply> {
  const { node, request } = context
  const pattern = compilePattern(text)
  if (!pattern.ok) return badArgument(`invalid pattern '${text}': ${pattern.error.reason}`)
  const vhosts = flagOption(request, 'across-all-vhosts') ? undefined : [vhostOption(request)]
  const all = await resultOf(context, listLeaderlessQueues, { vhosts })
  const leaderless = all.filter(({ name }) => pattern.value.matches(name))
  if (leaderless.length > 0) return refused(leaderless.map((queue) => `${nameOf(queue)} has no leader`).join('\n'))
  return done({ message: `Node ${node.name} reported all quorum queue as having responsive leader replicas` }) // Sic.
}

function quorumQueues(app: AppContext['app']): readonly QueueRecord[] {
  return [...app.metadata.queues()].filter(({ settings }) => settings.type === 'quorum')
}

function nameOf({ name, vhost }: QueueRecord): string {
  return `queue '${name}' in vhost '${vhost}'`
}
