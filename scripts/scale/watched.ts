// Measures the cost of monitoring a large broker: the response times of the HTTP API and metrics, and the stalls they
// cause.

import { freePort, processorMs, startCluster } from '@warren/testkit/nodes'
import { connect } from 'amqplib'
import { quietResidentBytes } from '../cluster/resident-memory.ts'
import { Definer } from './definer.ts'
import { type PhaseReport, StallWatch } from './stall-watch.ts'

const CLIENTS_AT_ONCE = 50
const QUIET_MS = 60_000
export const LOGIN = { authorization: `Basic ${Buffer.from('guest:guest').toString('base64')}` }

/** Typical monitoring requests, and the number of samples of each. */
const QUESTIONS = [
  { path: '/api/queues?page=1', times: 300 },
  { path: '/api/queues?page=1&sort=messages&sort_reverse=true', times: 20 },
  { path: '/api/queues', times: 5 },
  { path: '/api/connections?page=1', times: 20 },
  { path: '/api/overview', times: 100 },
  { path: '/metrics', times: 100 },
  { path: '/metrics/per-object', times: 5 },
] as const

export interface WatchedSizes {
  readonly queues: number
  readonly connections: number
  /** Uses realistic names and lengths, so that responses do not compress unrealistically well. */
  readonly isVaried?: boolean
}

export interface Answered {
  readonly path: string
  readonly p50Ms: number
  readonly p99Ms: number
  readonly bytes: number
  /** The node's CPU time for one response. On a shared machine it is more reliable than wall-clock time. */
  readonly processorMs: number
  readonly phase: PhaseReport
}

export interface WatchedNode {
  readonly uri: string
  readonly httpPort: number
  readonly metricsPort: number
  readonly processId: number | undefined
  readonly watch: StallWatch
  close(): Promise<void>
}

/** Starts one node with this many queues, each with a message, and this many clients, each with a channel. */
export async function startWatched({ queues, connections, isVaried = false }: WatchedSizes): Promise<WatchedNode> {
  const [httpPort, metricsPort] = [await freePort(), await freePort()]
  const cluster = await startCluster(1, { joined: false, flags: httpFlags(httpPort, metricsPort) })
  const watch = new StallWatch(cluster.nodes)
  const clients: Definer[] = []
  const close = async (): Promise<void> => {
    for (const client of clients) client.close()
    await watch.stop()
    await cluster.close()
  }
  try {
    const { options, uri, processId } = cluster.node(1)
    const { amqpPort } = options
    await watch.phase(`${queues} queues with a message each`, () => fill({ uri, httpPort, queues, isVaried }))
    await watch.phase(`${connections} connections`, async () => {
      while (clients.length < connections) {
        const more = Array.from({ length: Math.min(CLIENTS_AT_ONCE, connections - clients.length) }, () =>
          Definer.open(amqpPort),
        )
        clients.push(...(await Promise.all(more)))
      }
    })
    return { uri, httpPort, metricsPort, processId, watch, close }
  } catch (error) {
    await close()
    throw error
  }
}

export async function watched(sizes: WatchedSizes): Promise<readonly Answered[]> {
  const { httpPort, metricsPort, processId, watch, close } = await startWatched(sizes)
  try {
    const answers: Answered[] = []
    for (const { path, times } of QUESTIONS) {
      const url = `http://127.0.0.1:${path.startsWith('/metrics') ? metricsPort : httpPort}${path}`
      await ask(url) // The first request loads the handler's code.
      const took: number[] = []
      let bytes = 0
      const beforeMs = processorMs([processId])
      await watch.phase(path, async () => {
        for (let i = 0; i < times; i += 1) {
          const startMs = performance.now()
          bytes = await ask(url)
          took.push(performance.now() - startMs)
        }
      })
      const usedMs = (processorMs([processId]) - beforeMs) / times
      took.sort((left, right) => left - right)
      const at = (part: number): number => took[Math.min(took.length - 1, Math.floor(took.length * part))] ?? 0
      const phase = watch.reports.at(-1)
      if (phase !== undefined)
        answers.push({ path, p50Ms: at(0.5), p99Ms: at(0.99), bytes, processorMs: usedMs, phase })
    }
    return answers
  } finally {
    await close()
  }
}

/** The additional resident bytes of an idle node whose API and metrics were requested once. */
export async function idleCost(): Promise<number> {
  const [httpPort, metricsPort] = [await freePort(), await freePort()]
  const plain = await startCluster(1, { joined: false })
  const asked = await startCluster(1, { joined: false, flags: httpFlags(httpPort, metricsPort) })
  try {
    await ask(`http://127.0.0.1:${httpPort}/api/overview`)
    await ask(`http://127.0.0.1:${metricsPort}/metrics`)
    const processIds = [asked, plain].map((cluster) => cluster.node(1).processId ?? 0)
    const [withApi = 0, without = 0] = await quietResidentBytes(processIds, QUIET_MS)
    return withApi - without
  } finally {
    await plain.close()
    await asked.close()
  }
}

function httpFlags(httpPort: number, metricsPort: number): readonly string[] {
  const api = ['--http-host', '127.0.0.1', '--http-port', String(httpPort)]
  return [...api, '--metrics-host', '127.0.0.1', '--metrics-port', String(metricsPort)]
}

interface Filling {
  readonly uri: string
  readonly httpPort: number
  readonly queues: number
  readonly isVaried: boolean
}

async function fill({ uri, httpPort, queues: count, isVaried }: Filling): Promise<void> {
  const names = Array.from({ length: count }, (_, index) => (isVaried ? variedName(index) : nameOf(index + 1)))
  const queues = names.map((name) => ({ name, vhost: '/', durable: true }))
  const body = JSON.stringify({ queues })
  const made = await fetch(`http://127.0.0.1:${httpPort}/api/definitions`, { method: 'POST', headers: LOGIN, body })
  if (made.status !== 204) throw new Error(`the queues were not made: ${made.status} ${await made.text()}`)
  const client = await connect(uri)
  const channel = await client.createConfirmChannel()
  for (const [index, name] of names.entries())
    for (let sent = 0; sent <= (isVaried ? (index * 7) % 13 : 0); sent += 1) channel.sendToQueue(name, Buffer.from('x'))
  await channel.waitForConfirms()
  await client.close()
}

function nameOf(queue: number): string {
  return `queue-${String(queue).padStart(6, '0')}`
}

const WORDS = ['orders', 'invoices', 'emails', 'stock', 'returns', 'payments', 'audit', 'search']

/** `stock.emails.9e3779b1` */
function variedName(index: number): string {
  const [first = '', second = ''] = [WORDS[index % WORDS.length], WORDS[(index >> 3) % WORDS.length]]
  return `${first}.${second}.${((index + 1) * 2_654_435_761).toString(16).slice(-8)}`
}

/** Resolves to the length of the response, as transferred if the node sends a Content-Length. */
export async function ask(url: string): Promise<number> {
  const response = await fetch(url, { headers: LOGIN })
  if (response.status !== 200) throw new Error(`${url}: ${response.status}`)
  const { byteLength } = await response.arrayBuffer()
  return Number(response.headers.get('content-length') ?? byteLength)
}
