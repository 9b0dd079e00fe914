// Runs a greedy vhost and a modest one on one node with a low watermark. The greedy vhost, the default one, uses every
// protocol and every kind of definition. The modest vhost must never be blocked or refused, the node must stay below
// 1.5 times the watermark, and the greedy vhost's block must end once its backlog is gone.
import { setMaxListeners } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import { errorMessage, SeededRandom } from '@warren/kernel'
import { freePort, type LocalNode, residentMib, until } from '@warren/testkit/nodes'
import { connectAmqp, GREEDY_CLIENTS, MIB } from './greedy-clients.ts'
import {
  type GreedyOptions,
  OVERTIME_MS_MAX,
  onSmallNode,
  peakResidentMib,
  RESIDENT_MIB_MAX,
  startConsumer,
  startGreedyClients,
  usesOf,
} from './greedy-memory.ts'
import { BACKLOG_QUEUES, BACKLOG_TOPIC, GREEDY_TENANT_CLIENTS } from './greedy-tenant.ts'
import { ERRANDS, INBOX, JOURNAL, MODEST } from './modest-tenant.ts'
import { callApi } from './tenant-api.ts'

/** The clients share a machine with the node, so this detects a block and is no measure of latency. */
const WAIT_MS_MAX = 15_000
const ERRAND_PAUSE_MS = 1_000
const REPORT_MS = 10_000

interface VhostRow {
  readonly vhost: string
  readonly memory: number
  readonly alarms: readonly string[]
}

/** Starts and closes its own node. */
export async function tenants(options: GreedyOptions): Promise<{ readonly violations: readonly string[] }> {
  const flags = ['--http-host', '127.0.0.1', '--http-port', String(await freePort())]
  return onSmallNode(flags, options.log, (node) => run(node, options))
}

async function run(node: LocalNode, { seconds, seed, log }: GreedyOptions) {
  const [end, greedyEnd] = [new AbortController(), new AbortController()]
  setMaxListeners(0, end.signal, greedyEnd.signal)
  const random = new SeededRandom(seed)
  await declareTopology(node, end.signal)

  const consumer = await startConsumer(node, end.signal, MODEST)
  const errands = startErrands(node, random, end.signal, log)
  await startGreedyClients(node, { ...GREEDY_CLIENTS, ...GREEDY_TENANT_CLIENTS }, random, greedyEnd.signal, log)

  // On a slow machine the greedy clients need longer to fill their share.
  const lengthMs = (): number => seconds * 1000 + (countBlocks(node) === 0 ? OVERTIME_MS_MAX : 0)
  try {
    for (let passedMs = 0; passedMs < lengthMs(); passedMs += REPORT_MS) {
      await sleep(REPORT_MS)
      const state = await describe(node).catch((error: unknown) => `no report: ${errorMessage(error)}`)
      log(`${(passedMs + REPORT_MS) / 1000} s: ${state}; ${errands.done} errands`)
    }
    greedyEnd.abort()
    for (let number = 0; number < BACKLOG_QUEUES; number += 1)
      await callApi({ node }, 'DELETE', `queues/%2F/${BACKLOG_TOPIC}-${number}`)
    const isUnblocked = async (): Promise<boolean> => (await vhostRows(node)).every(({ alarms }) => alarms.length === 0)
    await until("the greedy vhost's alarm has ended", isUnblocked, 60_000)
  } finally {
    greedyEnd.abort()
    end.abort()
  }

  const gapMsMax = Math.round(Math.max(consumer.gapMsMax, performance.now() - consumer.lastMs))
  const peakMib = peakResidentMib(node)
  const greedyBlocks = countBlocks(node)
  const violations = [
    ...(peakMib < RESIDENT_MIB_MAX ? [] : [`the node reached ${peakMib} MiB; the limit is ${RESIDENT_MIB_MAX}`]),
    ...(gapMsMax < WAIT_MS_MAX ? [] : [`the modest consumer received nothing for ${gapMsMax} ms`]),
    ...consumer.blocks.map((reason) => `the modest publisher was blocked: ${reason}`),
    ...errands.failures,
    ...(greedyBlocks > 0 ? [] : ['the greedy vhost never caused enough pressure to be blocked']),
  ]
  return { peakMib, greedyBlocks, errands: errands.done, received: consumer.received, gapMsMax, violations }
}

async function declareTopology(node: LocalNode, signal: AbortSignal): Promise<void> {
  await callApi({ node }, 'PUT', `vhosts/${MODEST}`, {})
  await callApi({ node }, 'PUT', `permissions/${MODEST}/guest`, { configure: '.*', write: '.*', read: '.*' })
  await callApi({ node }, 'PUT', `queues/${MODEST}/${INBOX}`, { durable: true, arguments: { 'x-max-length': 10 } })
  await callApi({ node }, 'PUT', `queues/${MODEST}/${JOURNAL}`, {
    durable: true,
    arguments: { 'x-queue-type': 'stream' },
  })

  const channel = await (await connectAmqp(node, signal)).createChannel()
  for (let number = 0; number < BACKLOG_QUEUES; number += 1) {
    const { queue } = await channel.assertQueue(`${BACKLOG_TOPIC}-${number}`)
    await channel.bindQueue(queue, 'amq.topic', BACKLOG_TOPIC)
  }
}

/** Repeats each errand until `end`. Each distinct failure is a violation. */
function startErrands(node: LocalNode, random: SeededRandom, end: AbortSignal, log: GreedyOptions['log']) {
  const state = { done: 0, failures: new Set<string>() }
  const repeat = async (kind: string, errand: (typeof ERRANDS)[string]): Promise<void> => {
    for (let round = 0; !end.aborted; round += 1) {
      const own = new AbortController()
      const late = sleep(WAIT_MS_MAX, undefined, { signal: own.signal }).then(() => {
        throw new Error(`no result within ${WAIT_MS_MAX} ms`)
      })

      try {
        await Promise.race([errand({ node, random, signal: own.signal, name: `${kind}-${round}` }), late])
        state.done += 1
      } catch (error) {
        const failure = `the modest ${kind} errand failed: ${errorMessage(error)}`
        if (!end.aborted && !state.failures.has(failure)) log(failure)
        if (!end.aborted) state.failures.add(failure)
      }
      own.abort()
      await sleep(ERRAND_PAUSE_MS)
    }
  }
  for (const [kind, errand] of Object.entries(ERRANDS)) void repeat(kind, errand)
  return state
}

function countBlocks(node: LocalNode): number {
  return node.logTail(Number.POSITIVE_INFINITY).split('vhost resource alarm set').length - 1
}

async function vhostRows(node: LocalNode): Promise<readonly VhostRow[]> {
  return (await callApi({ node }, 'GET', 'vhost-resources')) as readonly VhostRow[] // The route's schema.
}

async function describe(node: LocalNode): Promise<string> {
  const mib = (bytes: number): number => Math.round(bytes / MIB)
  const vhosts = (await vhostRows(node)).map(
    ({ vhost, memory, alarms }) => `'${vhost}' ${mib(memory)} MiB${alarms.length === 0 ? '' : ' (blocked)'}`,
  )
  const uses = Object.entries(await usesOf(node)).map(([use, { bytes }]) => `${use} ${mib(bytes)}`)
  return `${Math.round(residentMib(node.processId ?? 0))} MiB; ${vhosts.join(', ')}; ${uses.join(', ')}`
}
