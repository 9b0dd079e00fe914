/** Serves `/metrics`, `/metrics/per-object` and `/metrics/detailed`. A scrape asks no other machine. */

import type { IncomingMessage, ServerResponse } from 'node:http'
import { fail, ITEM_US, itemsPerSlice, type Log, ok, type Result } from '@warren/kernel'
import type { QueueRecord, QueueType } from '@warren/model'
import {
  type AppControl,
  CHANNEL_COLUMNS,
  CONNECTION_COLUMNS,
  healthReport,
  isStorageQueue,
  localRows,
  type NodeControl,
  nextSlice,
  queueNumbers,
  type Row,
  type StatisticsJson,
} from '@warren/operations'
import { authenticate, requireTag } from '../access/caller.ts'
import { HttpError } from '../http/http-error.ts'
import { type Reply, send } from '../http/reply.ts'
import { loggedTarget } from '../http/request-log.ts'
import {
  familyLines,
  histogramLines,
  labelText,
  type Metric,
  type Sample,
  type Subjects,
  tableLines,
} from './exposition.ts'
import { mergeMetrics, packMetrics } from './group-metrics.ts'
import {
  backlogLines,
  findingInfoLines,
  healthLines,
  linkLines,
  queueStateLines,
  refusalLines,
} from './health-metrics.ts'
import { limitLines } from './limit-metrics.ts'
import {
  CHURN,
  channelSum,
  clusterLines,
  connectionSum,
  deadLetterLines,
  GLOBAL_CLIENTS,
  GLOBAL_DELIVERED,
  GLOBAL_RECEIVED,
  identityLines,
  loginLines,
  MEMORY_USES,
  MESSAGE_SIZES,
  NODE_METRICS,
  type NodeSubject,
  OBJECT_COUNTS,
  QUEUE_AGGREGATES,
  queueInfoLines,
  queueTypeLabel,
  RESOURCE_LIMITS,
  RESOURCES,
  THREADS,
  WAITS,
} from './node-metrics.ts'
import {
  CHANNEL_FAMILIES,
  CONNECTION_FAMILIES,
  EXCHANGE_FAMILIES,
  type ExchangeCounters,
  HEAD_TIMESTAMP,
  QUEUE_DISK,
  QUEUE_FAMILIES,
  QUEUE_LENGTHS,
  QUEUE_SIZES,
  queueDeathLines,
} from './object-metrics.ts'
import { standbyMetricLines } from './standby-metrics.ts'
import { streamErrorLines, streamLines } from './stream-metrics.ts'
import { vhostLines } from './vhost-metrics.ts'
import { workLines } from './work-metrics.ts'

export interface MetricsOptions {
  readonly node: NodeControl
  readonly log: Log
  /** A second path for `/metrics`, without a slash at its end. */
  readonly path: string
  /** Whether `/metrics` returns the same as `/metrics/per-object`. */
  readonly isPerObject: boolean
  /** Whether a scrape needs the credentials of a user with the `monitoring` tag. */
  readonly requiresLogin: boolean
  /** Resolves to the `packedMetrics` of each additional node. */
  readonly scrapeGroup?: ((target: string) => Promise<Result<readonly string[], string>>) | undefined
}

const TYPE = 'text/plain; version=0.0.4; charset=utf-8'
const SUFFIXES = ['', '/per-object', '/detailed']
const PREFIX = 'rabbitmq_'
const DETAILED = 'rabbitmq_detailed_'
const CLUSTER = 'rabbitmq_cluster_'
const ALL_OF_EXCHANGES = Object.values(EXCHANGE_FAMILIES).flat()
const ALL_OF_CHANNELS = Object.values(CHANNEL_FAMILIES).flat()
const ALL_OF_CONNECTIONS = Object.values(CONNECTION_FAMILIES).flat()

export class Metrics {
  readonly #options: MetricsOptions

  constructor(options: MetricsOptions) {
    this.#options = options
  }

  /** Never rejects. */
  async handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
    try {
      await send(await this.#reply(request), request, response)
    } catch (error) {
      this.#options.log.warn('metrics scrape failed', { url: loggedTarget(request.url), error })
      response.destroy()
    }
  }

  async #reply(request: IncomingMessage): Promise<Reply> {
    const { node, isPerObject } = this.#options
    const url = URL.parse(request.url ?? '/', 'http://node')
    if (url === null) return { kind: 'empty', status: 400 }
    const { pathname, search } = url
    const app = node.app()
    if (app === undefined) return { kind: 'empty', status: 503 }
    const refusal = this.#options.requiresLogin ? await loginRefusal(app, request) : undefined
    if (refusal !== undefined) return refusal
    const asked = pathname.replace(/\/$/, '')
    const suffix = SUFFIXES.find((each) => asked === this.#options.path + each)
    const path = suffix === undefined ? asked : `/metrics${suffix}`
    const target = (path === '/metrics' && isPerObject ? '/metrics/per-object' : path) + search
    const own = await linesAt(node, app, target)
    if (own === undefined)
      return { kind: 'json', status: 404, value: { error: 'Object Not Found', reason: 'Not Found' } }

    const others = (await this.#options.scrapeGroup?.(target)) ?? ok([])
    // A sum without one node would look like a reset of all counters.
    if (!others.ok) return { kind: 'json', status: 503, value: { error: 'Service Unavailable', reason: others.error } }
    if (others.value.length === 0) return { kind: 'text', type: TYPE, parts: own }
    const merged = await mergeMetrics([await packMetrics(own), ...others.value])
    return { kind: 'gzipped', type: TYPE, ...merged, headers: { 'cache-control': 'no-cache' } }
  }
}

/** `target` is a standard path with its query. Undefined for any other path. */
function linesAt(node: NodeControl, app: AppControl, target: string): Promise<Iterable<string>> | undefined {
  const [path = ''] = target.split('?', 1)
  if (path === '/metrics') return aggregated(node, app)
  if (path === '/metrics/per-object') return perObject(node, app)
  return path === '/metrics/detailed' ? detailed(node, app, new URLSearchParams(target.slice(path.length))) : undefined
}

export async function packedMetrics(node: NodeControl, target: string): Promise<Result<string, string>> {
  const app = node.app()
  if (app === undefined) return fail('its application is not running')
  return ok(await packMetrics((await linesAt(node, app, target)) ?? []))
}

/** Returns undefined if the client may read the metrics. */
async function loginRefusal(app: AppControl, request: IncomingMessage): Promise<Reply | undefined> {
  try {
    requireTag(await authenticate(app, request), 'monitoring')
    return undefined
  } catch (error) {
    if (!(error instanceof HttpError)) throw error
    const { status, body: value } = error
    const headers = { 'www-authenticate': 'Basic realm="RabbitMQ Prometheus"' }
    return value === undefined ? { kind: 'empty', status, headers } : { kind: 'json', status, value, headers }
  }
}

/** Yields to the event loop between steps, because each takes milliseconds with many queues and clients. */
async function subjectOf(node: NodeControl, app: AppControl): Promise<NodeSubject> {
  const queues = app.metadata.leaderCount(node.id)
  const totals = app.totals()
  await nextSlice()
  const scraped = await app.scraped()
  await nextSlice()
  return { snapshot: node.snapshot(), totals, scraped, queues }
}

async function aggregated(node: NodeControl, app: AppControl): Promise<Iterable<string>> {
  const subject = await subjectOf(node, app)
  const streams = await streamLines({ node, app }, { prefix: PREFIX, isPerObject: false })
  const health = await healthReport({ node, app })
  return (function* () {
    yield* identityLines(PREFIX, node, { app, endpoint: 'aggregated' })
    yield* nodeLines(subject)
    yield* limitLines(PREFIX, { node, app })
    yield* workLines(PREFIX, { node, app })
    yield* refusalLines(PREFIX, app)
    yield* vhostLines(PREFIX, { node, app })
    yield* standbyMetricLines(PREFIX, app)
    yield* healthLines(PREFIX, { app, snapshot: subject.snapshot }, health)
    yield* backlogLines(PREFIX, health)
    yield* streams
    yield* streamErrorLines(PREFIX, app.streams.counters.streamErrors)
    yield* tableLines(PREFIX, [...OBJECT_COUNTS, ...QUEUE_AGGREGATES], unlabelled(subject))
    yield* tableLines(PREFIX, [...QUEUE_LENGTHS, ...QUEUE_SIZES, ...QUEUE_DISK], unlabelled(subject.totals))
    yield* tableLines(PREFIX, ALL_OF_CHANNELS, unlabelled(channelSum(subject)))
    yield* tableLines(PREFIX, ALL_OF_CONNECTIONS, unlabelled(connectionSum(subject)))
    yield* tableLines(PREFIX, ALL_OF_EXCHANGES, unlabelled(subject.totals))
    // Timestamps cannot be summed. RabbitMQ also declares this family here without a sample.
    yield* familyLines(PREFIX, HEAD_TIMESTAMP, [])
    yield* histogramLines(PREFIX, WAITS, [[{}, subject.scraped.waitsMs]])
  })()
}

function unlabelled<Subject>(subject: Subject): Subjects<Subject> {
  return [{ labels: '', subject }]
}

function* nodeLines(subject: NodeSubject): Iterable<string> {
  yield* tableLines(PREFIX, NODE_METRICS, unlabelled(subject))
  const uses = subject.snapshot.memoryUses.map((one) => ({ labels: labelText({ use: one.use }), subject: one }))
  yield* tableLines(PREFIX, MEMORY_USES, uses)
  const { threads = [] } = subject.snapshot
  yield* tableLines(
    PREFIX,
    THREADS,
    threads.map((one) => ({ labels: labelText({ thread: one.name }), subject: one })),
  )
  const { protocols } = subject.scraped
  const clients = protocols.map(({ protocol, sums }) => ({ labels: labelText({ protocol }), subject: sums }))
  yield* tableLines(PREFIX, [...GLOBAL_RECEIVED, ...GLOBAL_CLIENTS], clients)
  for (const metric of GLOBAL_DELIVERED) {
    const samples = protocols.flatMap(({ protocol, sums, ofQuorum }) => {
      const sample = (type: QueueType, value: number) => ({
        labels: labelText({ protocol, queue_type: queueTypeLabel(type) }),
        value,
      })
      if (protocol === 'stream') return [sample('stream', metric.value(sums))]
      // Only quorum queues are counted separately. The rest of the totals is reported for classic queues.
      const quorum = metric.value(ofQuorum)
      return [sample('classic', metric.value(sums) - quorum), sample('quorum', quorum)]
    })
    yield* familyLines(PREFIX, metric, samples)
  }
  yield* loginLines(PREFIX, subject.totals)
  yield* deadLetterLines(PREFIX, subject.scraped)
  yield* clusterLines(PREFIX, subject.scraped)
  const sizes = protocols.map(({ protocol, messageBytes }) => [{ protocol }, messageBytes] as const)
  yield* histogramLines(PREFIX, MESSAGE_SIZES, sizes)
}

async function perObject(node: NodeControl, app: AppControl): Promise<Iterable<string>> {
  const subject = await subjectOf(node, app)
  const queues = await queueSubjects(node, app, { contents: true })
  const [channels, connections] = [await rowsOf(node, app, 'channels'), await rowsOf(node, app, 'connections')]
  const streams = await streamLines({ node, app }, { prefix: PREFIX, isPerObject: true })
  const health = await healthReport({ node, app })
  return (function* () {
    yield* identityLines(PREFIX, node, { app, endpoint: 'per-object' })
    yield* nodeLines(subject)
    yield* limitLines(PREFIX, { node, app })
    yield* workLines(PREFIX, { node, app })
    yield* refusalLines(PREFIX, app)
    yield* vhostLines(PREFIX, { node, app })
    yield* standbyMetricLines(PREFIX, app)
    yield* healthLines(PREFIX, { app, snapshot: subject.snapshot }, health)
    yield* findingInfoLines(PREFIX, health)
    yield* queueStateLines(PREFIX, { node, app })
    yield* linkLines(PREFIX, app)
    yield* streams
    yield* streamErrorLines(PREFIX, app.streams.counters.streamErrors)
    yield* tableLines(PREFIX, OBJECT_COUNTS, unlabelled(subject))
    yield* tableLines(PREFIX, Object.values(QUEUE_FAMILIES).flat(), queues)
    yield* queueDeathLines(PREFIX, queues)
    yield* queueInfoLines(PREFIX, node, { queues: app.metadata.queues() })
    yield* tableLines(PREFIX, ALL_OF_EXCHANGES, exchangeSubjects(app))
    yield* tableLines(PREFIX, ALL_OF_CHANNELS, channels)
    yield* tableLines(PREFIX, ALL_OF_CONNECTIONS, connections)
  })()
}

/** `family=` selects the metric families, and `vhost=` filters queues and exchanges. */
async function detailed(node: NodeControl, app: AppControl, query: URLSearchParams): Promise<Iterable<string>> {
  const families = [...new Set(query.getAll('family'))] // Prometheus refuses duplicate metrics.
  const asked = <Subject>(known: Readonly<Record<string, readonly Metric<Subject>[]>>): readonly Metric<Subject>[] =>
    families.flatMap((family) => (Object.hasOwn(known, family) ? (known[family] ?? []) : []))
  const [ofQueues, ofChannels, ofConnections] = [
    asked(QUEUE_FAMILIES),
    asked(CHANNEL_FAMILIES),
    asked(CONNECTION_FAMILIES),
  ]
  const queues =
    ofQueues.length === 0
      ? []
      : await queueSubjects(node, app, { vhosts: query.getAll('vhost'), contents: families.includes('queue_metrics') })
  const channels = ofChannels.length === 0 ? [] : await rowsOf(node, app, 'channels')
  const connections = ofConnections.length === 0 ? [] : await rowsOf(node, app, 'connections')
  const own = asked({ connection_churn_metrics: CHURN, node_metrics: RESOURCE_LIMITS, node_coarse_metrics: RESOURCES })
  const subjects = own.length === 0 ? [] : unlabelled(await subjectOf(node, app))
  const vhosts = query.getAll('vhost')
  const streams = await streamLines({ node, app }, { prefix: DETAILED, isPerObject: true, families, vhosts })
  const health = families.includes('finding_metrics') ? await healthReport({ node, app }) : undefined
  return (function* () {
    yield* identityLines(PREFIX, node, { app, endpoint: 'detailed' })
    yield* streams
    if (health !== undefined) yield* findingInfoLines(DETAILED, health, vhosts)
    if (families.includes('queue_state_metrics')) yield* queueStateLines(DETAILED, { node, app }, vhosts)
    if (families.includes('link_metrics')) yield* linkLines(DETAILED, app, vhosts)
    yield* tableLines(DETAILED, ofQueues, queues)
    if (families.includes('queue_metrics')) yield* queueDeathLines(DETAILED, queues)
    if (ofQueues.length > 0)
      yield* queueInfoLines(DETAILED, node, { queues: app.metadata.queues(), vhosts: query.getAll('vhost') })
    yield* tableLines(DETAILED, asked(EXCHANGE_FAMILIES), exchangeSubjects(app, query.getAll('vhost')))
    yield* tableLines(DETAILED, ofChannels, channels)
    yield* tableLines(DETAILED, ofConnections, connections)
    if (families.includes('auth_attempt_metrics')) yield* loginLines(DETAILED, app.totals())
    yield* tableLines(DETAILED, own, subjects)
    yield* definitionLines(app, families)
  })()
}

function* definitionLines({ metadata }: AppControl, families: readonly string[]): Iterable<string> {
  const vhosts = [...metadata.vhosts()].map(({ name }) => name)
  if (families.includes('vhost_status')) {
    const samples = vhosts.map((vhost) => ({ labels: labelText({ vhost }), value: 1 }))
    yield* clusterGauge('vhost_status', 'Whether a given vhost is running', samples)
  }
  const exchanges = vhosts.flatMap((vhost) => [...metadata.exchanges(vhost)])
  const labelsOf = ({ vhost, name, type }: (typeof exchanges)[number]) => labelText({ vhost, exchange: name, type })
  if (families.includes('exchange_names')) {
    const samples = exchanges.map((exchange) => ({ labels: labelsOf(exchange), value: 1 }))
    yield* clusterGauge('exchange_name', 'Enumerates exchanges without any additional info', samples)
  }
  if (!families.includes('exchange_bindings')) return
  const counts = new Map<string, number>()
  for (const vhost of vhosts) {
    for (const { source } of metadata.bindings(vhost)) {
      const key = `${vhost}\0${source}`
      counts.set(key, (counts.get(key) ?? 0) + 1)
    }
  }
  const samples = exchanges.map((exchange) => ({
    labels: labelsOf(exchange),
    value: counts.get(`${exchange.vhost}\0${exchange.name}`) ?? 0,
  }))
  yield* clusterGauge('exchange_bindings', 'Number of bindings for an exchange', samples)
}

function clusterGauge(name: string, help: string, samples: readonly Sample[]): Iterable<string> {
  return familyLines(CLUSTER, { name, type: 'gauge', help }, samples)
}

/** Exchanges that clients of this node have published to. */
function exchangeSubjects(app: AppControl, vhosts: readonly string[] = []): Subjects<ExchangeCounters> {
  return app.clients
    .listExchangeCounts()
    .filter(({ vhost }) => vhosts.length === 0 || vhosts.includes(vhost))
    .map((subject) => ({ labels: labelText({ vhost: subject.vhost, exchange: subject.exchange }), subject }))
}

/** The queues that this node leads. */
async function queueSubjects(
  node: NodeControl,
  app: AppControl,
  { vhosts = [], contents }: { readonly vhosts?: readonly string[]; readonly contents: boolean },
): Promise<Subjects<StatisticsJson>> {
  const hasColumn = ({ leader, state, vhost }: QueueRecord): boolean =>
    leader === node.id && state === 'running' && (vhosts.length === 0 || vhosts.includes(vhost))
  const records = [...app.metadata.queues()].filter(hasColumn)
  const subjects: { labels: string; subject: StatisticsJson }[] = []
  const sliceCount = itemsPerSlice(ITEM_US.queueRecord)
  for (let at = 0; at < records.length; at += sliceCount) {
    if (at > 0) await nextSlice()
    const batch = records.slice(at, at + sliceCount)
    const numbers = await queueNumbers({ node, app }, batch, { contents, warnings: [] })
    batch.forEach(({ vhost, name, uid }) => {
      const found = numbers.get(uid)
      if (found === undefined) return
      const subject = isStorageQueue({ name }) ? { ...found, oldestWaitMs: 0 } : found
      subjects.push({ labels: labelText({ vhost, queue: name }), subject })
    })
  }
  return subjects
}

const COLUMNS = { channels: Object.keys(CHANNEL_COLUMNS), connections: Object.keys(CONNECTION_COLUMNS) }

async function rowsOf(node: NodeControl, app: AppControl, what: 'channels' | 'connections'): Promise<Subjects<Row>> {
  const rows = await localRows({ node, app }, { what, columns: COLUMNS[what] })
  const label = what === 'channels' ? 'channel' : 'connection'
  return rows.map((row) => ({ labels: labelText({ [label]: String(row['pid']) }), subject: row }))
}
