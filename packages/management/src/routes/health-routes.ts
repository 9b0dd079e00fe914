/** Health checks for load balancers, orchestrators and monitors. A failed check responds with 503. */

import type { Json, QueueRecord } from '@warren/model'
import {
  type Alarm,
  actionErrorText,
  byVhostAndName,
  type CriticalQueues,
  checkZones,
  criticalReasons,
  degradationRefusal,
  expiringListeners,
  isPeriodUnit,
  listAlarms,
  listCriticalQueues,
  listLeaderlessQueues,
  localHealth,
  memberNamed,
  type NodeControl,
  PERIOD_UNITS,
  protocolName,
  runningMembers,
  siteRefusal,
  targetSizeShortfall,
} from '@warren/operations'
import { adapterEndpoint, type Declared, perform, performAtPath } from '../endpoint/action-endpoint.ts'
import { type Call, parameter } from '../endpoint/call.ts'
import { endpoint, type Resource, type Resources, type Run } from '../endpoint/endpoint.ts'
import { badRequest, existing, HttpError } from '../http/http-error.ts'
import { json, type Reply } from '../http/reply.ts'
import type { JsonObject } from '../http/request-body.ts'
import { nameMatcher } from '../views/name-matcher.ts'

const check = (action: Declared, summary: string, run: Run) => ({ GET: adapterEndpoint(action, run, { summary }) })
/** A check of the metadata that ctl does not have, or that passes whenever the application runs. */
const plainCheck = (summary: string, run: Run) => ({ GET: endpoint('management', summary, run) })
const OK: Reply = json({ status: 'ok' })
const SINGLE_NODE: Reply = json({ status: 'ok', reason: 'single node cluster' })
const LEADERLESS = '/health/checks/quorum-queues-without-elected-leaders'
const LEADERS = { GET: adapterEndpoint(listLeaderlessQueues, checkLeaders, { withoutVhost: 'runs' }) }
/** Returns the details of a failure, or undefined. */
type Check = (node: NodeControl) => JsonObject | undefined

export const HEALTH_ROUTES: Resources = {
  '/health/checks/alarms': check(listAlarms, 'Check for alarms in the cluster', checkAlarms),
  '/health/checks/local-alarms': check(localHealth, 'Check for alarms on this node', async (call) =>
    alarmReply((await perform(call, localHealth, {})).alarms, 'on this node'),
  ),
  '/health/checks/port-listener/:port': check(localHealth, 'Check for a listener on a port', checkPort),
  '/health/checks/protocol-listener/:protocol': check(localHealth, 'Check for listeners of protocols', checkProtocol),
  // A running node serves all virtual hosts.
  '/health/checks/virtual-hosts': plainCheck('Check that all virtual hosts are running', () => OK),
  '/health/checks/certificate-expiration/:within/:unit': check(
    localHealth,
    'Check for expiring certificates',
    checkCertificates,
  ),
  '/health/checks/node-is-mirror-sync-critical': check(
    listCriticalQueues,
    'Check if this node is mirror critical',
    checkMirrors,
  ),
  '/health/checks/node-is-quorum-critical': check(
    listCriticalQueues,
    'Check if this node is quorum critical',
    checkQuorum,
  ),
  '/health/checks/zone-is-critical': check(checkZones, checkZones.summary, zonesReply),
  // The application does not start without its metadata.
  '/health/checks/metadata-store/initialized': plainCheck('Check that the metadata store is initialised', () => OK),
  '/health/checks/metadata-store/initialized/with-data': plainCheck(
    'Check that the metadata store has data',
    checkMetadata,
  ),
  [`${LEADERLESS}/all-vhosts`]: LEADERS,
  [`${LEADERLESS}/all-vhosts/pattern/:pattern`]: LEADERS,
  [`${LEADERLESS}/vhost/:vhost`]: LEADERS,
  [`${LEADERLESS}/vhost/:vhost/pattern/:pattern`]: LEADERS,
  '/healthchecks/node': plainCheck('Check this node (deprecated)', () => OK),
  '/healthchecks/node/:node': plainCheck('Check that a node is running (deprecated)', checkNode),
  '/version': {
    GET: {
      needs: 'nobody',
      summary: 'Get the RabbitMQ version that Warren reports',
      run: ({ node }) => json(node.snapshot().rabbitmqVersion),
    },
  },
  '/health/checks/is-in-service': probe('Check that this node is in service', notInService),
  '/health/checks/below-node-connection-limit': probe(
    'Check that this node is below its connection limit',
    atConnectionLimit,
  ),
  '/health/checks/ready-to-serve-clients': probe(
    'Check that this node is ready to serve clients',
    (node) => notInService(node) ?? noListener(node) ?? atConnectionLimit(node),
  ),
  '/health/checks/reached-target-cluster-size': probe('Check that the cluster has its target size', belowTargetSize),
}

function failed(facts: { readonly [name: string]: Json }): HttpError {
  return new HttpError(503, { status: 'failed', ...facts })
}

async function checkAlarms(call: Call): Promise<Reply> {
  const { alarms, warnings } = await perform(call, listAlarms, {})
  if (alarms.length > 0 || warnings.length === 0) return alarmReply(alarms, 'in the cluster')
  // A node that does not respond may have an alarm.
  throw failed({ reason: warnings.join('; '), alarms: [] })
}

function alarmReply(alarms: readonly Alarm[], where: string): Reply {
  if (alarms.length === 0) return OK
  const shown = alarms.map(({ resource, node }) => ({ resource, node }))
  throw failed({ reason: `There are alarms in effect ${where}`, alarms: shown })
}

async function checkPort(call: Call): Promise<Reply> {
  const port = Number(parameter(call, 'port'))
  if (!Number.isSafeInteger(port)) throw badRequest('Invalid port')
  const ports = (await perform(call, localHealth, {})).listeners.map((listener) => listener.port)
  if (ports.includes(port)) return json({ status: 'ok', port })
  throw failed({ reason: 'No active listener', missing: port, ports })
}

/** Accepts several protocols, separated by commas. `missing` is then a list, as in RabbitMQ 4.1. */
async function checkProtocol(call: Call): Promise<Reply> {
  const given = parameter(call, 'protocol')
  const wanted = given.split(',').map(protocolName)
  const protocols = [
    ...new Set((await perform(call, localHealth, {})).listeners.map((listener) => listener.protocol)),
  ].sort()
  const absent = wanted.filter((protocol) => !protocols.includes(protocol))
  const isSingle = wanted.length === 1
  if (absent.length === 0)
    return json({ status: 'ok', ...(isSingle ? { protocol: protocolName(given) } : {}), protocols })
  throw failed({ reason: 'No active listener', missing: isSingle ? given : absent, protocols })
}

/** Checks the certificates of this node's listeners. */
async function checkCertificates(call: Call): Promise<Reply> {
  const unit = parameter(call, 'unit')
  const count = Number(parameter(call, 'within'))
  if (!isPeriodUnit(unit)) {
    throw badRequest(`Time unit not recognised. Supported units: ${PERIOD_UNITS.join(', ')}.`)
  }
  if (!Number.isSafeInteger(count)) throw badRequest('Invalid expiration value.')
  const expired = expiringListeners(await perform(call, localHealth, {}), { count, unit }, Date.now())
  if (expired.length === 0) return OK
  const shown = expired.map(({ interface: address, port, protocol }) => ({
    interface: address,
    node: call.node.name,
    port,
    protocol,
  }))
  throw failed({ reason: 'Certificates expiring', expired: shown })
}

/** Fails if stopping this node would leave a queue without a synchronised mirror. */
async function checkMirrors(call: Call): Promise<Reply> {
  const critical = await perform(call, listCriticalQueues, { type: 'mirrored' })
  if (critical === null) return SINGLE_NODE
  if (critical.queues.length === 0) return OK
  throw failed({
    reason: `There are classic mirrored queues without online synchronised mirrors${omittedText(critical)}`,
    queues: critical.queues.map(({ name, vhost }) => ({ name, virtual_host: vhost, type: 'classic' })),
  })
}

/** Fails if stopping this node would leave a quorum queue without a majority. */
async function checkQuorum(call: Call): Promise<Reply> {
  const critical = await perform(call, listCriticalQueues, { type: 'quorum' })
  if (critical === null) return SINGLE_NODE
  if (critical.queues.length === 0) return OK
  throw failed({
    reason: `There are quorum queues that would lose their quorum if the target node is shut down${omittedText(critical)}`,
    queues: critical.queues.map(quorumQueueJson),
  })
}

function omittedText({ omittedCount }: CriticalQueues): string {
  return omittedCount === 0 ? '' : ` (${omittedCount} more are not listed)`
}

/** Names no queues, because the user may not have access to their vhosts. */
async function zonesReply(call: Call): Promise<Reply> {
  const { critical } = await perform(call, checkZones, {}, (error) =>
    failed({ reason: actionErrorText(error), domains: [] }),
  )
  if (critical.length === 0) return OK
  const domains = critical.map(({ examples: _, ...domain }) => domain)
  throw failed({ reason: critical.flatMap(criticalReasons).join('; '), domains })
}

/** Covers only the vhosts that the user has access to. */
async function checkLeaders(call: Call): Promise<Reply> {
  const matches = nameMatcher(call.parameters['pattern'] ?? '.*', (reason) => badRequest(`invalid pattern: ${reason}`))
  const leaderless = await performAtPath(call, listLeaderlessQueues, { includesMinority: true })
  const queues = leaderless.filter(({ name }) => matches(name)).sort(byVhostAndName)
  if (queues.length === 0) return OK
  throw failed({ reason: 'Detected quorum queues without an elected leader', queues: queues.map(quorumQueueJson) })
}

function quorumQueueJson({ name, vhost, settings }: QueueRecord): Json {
  return { name, readable_name: `queue '${name}' in vhost '${vhost}'`, type: settings.type, virtual_host: vhost }
}

function checkMetadata({ app }: Call): Reply {
  if ([...app.metadata.vhosts()].length > 0) return OK
  throw failed({ reason: 'Metadata store has not yet been initialized: it reports to have no virtual hosts' })
}

function checkNode(call: Call): Reply {
  const name = parameter(call, 'node')
  const member = existing(memberNamed(call, name))
  if (member.id === call.node.id || runningMembers(call).some(({ id }) => id === member.id)) return OK
  throw failed({ reason: `node ${name} is not running` })
}

/** A probe needs no authentication, as in RabbitMQ, and contacts no other node. */
function probe(summary: string, failureOf: Check): Resource {
  return {
    GET: {
      needs: 'nobody',
      summary,
      run({ node }) {
        const failure = failureOf(node)
        if (failure === undefined) return json({ status: 'ok' })
        return { kind: 'json', status: 503, value: { status: 'failed', ...failure } }
      },
    },
  }
}

/**
 * Stopped, starting, waiting for its definitions, paused by a partition or a switchover, in maintenance mode, degraded,
 * unable to write, declared down, or a standby.
 */
function notInService(node: NodeControl): JsonObject | undefined {
  if (node.appState === 'running' && node.awaited !== undefined) return { reason: `this node is ${node.awaited}` }
  if (node.groupProblem !== undefined) return { reason: node.groupProblem }

  const app = node.app()
  const refusal = app === undefined ? undefined : (siteRefusal(app) ?? degradationRefusal(app, node.id))
  if (refusal !== undefined) return { reason: refusal }

  const isServing = node.appState === 'running' && app?.metadata.member(node.id)?.isDraining !== true
  return isServing ? undefined : { reason: 'this rabbit node is not currently available to serve' }
}

function noListener(node: NodeControl): JsonObject | undefined {
  const isListening = node.snapshot().listeners.some(({ protocol }) => protocol.startsWith('amqp'))
  return isListening ? undefined : { reason: 'no active listeners for AMQP/AMQPS' }
}

/** The limit is `connection_max`, or what the file descriptors allow. */
function atConnectionLimit(node: NodeControl): JsonObject | undefined {
  const { connectionCount: connections, fileDescriptors } = node.snapshot()
  const configured = Number(node.environment()['connection_max'] ?? Number.POSITIVE_INFINITY)
  const limit = Math.min(configured, fileDescriptors.socketsLimit || Number.POSITIVE_INFINITY)
  return connections < limit ? undefined : { reason: 'node connection limit is reached', connections }
}

/** Counts members whether they run or not, as RabbitMQ does: a restarted node must not wait for the others. */
function belowTargetSize(node: NodeControl): JsonObject | undefined {
  const shortfall = targetSizeShortfall(node)
  if (shortfall === undefined) return undefined
  const { online, target } = shortfall
  return { reason: `target cluster size not reached: ${online} of ${target} nodes are online`, online, target }
}
