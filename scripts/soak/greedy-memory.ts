// Runs greedy clients of all protocols against one node with a low watermark. The node must stay below 1.5 times the
// watermark, a well-behaved consumer must keep receiving, and the node must start again with what it has stored.
import { setMaxListeners } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { errorMessage, SeededRandom } from '@warren/kernel'
import { type LocalNode, residentMib, startCluster, until } from '@warren/testkit/nodes'
import type amqplib from 'amqplib'
import {
  connectAmqp,
  GREEDY_CLIENTS,
  type GreedyClients,
  MIB,
  QUEUE_PREFIX,
  QUEUES,
  STREAM,
  TOPIC,
} from './greedy-clients.ts'

const WATERMARK_MIB = 512
export const RESIDENT_MIB_MAX = 1.5 * WATERMARK_MIB
/** A short alarm is allowed, and blocks the consumer's publisher too. */
const GAP_MS_MAX = 15_000
const REPORT_MS = 10_000
/** A transaction can be refused and released within seconds, so the uses are read more often than they are reported. */
const SAMPLE_MS = 1_000
/** A run continues for at most this long after its time, until its clients have caused the pressure that it tests. */
export const OVERTIME_MS_MAX = 180_000
/** The uses that belong to connections, and are free when the last one has closed. */
const CONNECTION_USES = ['input', 'transaction', 'output']
const REFUSALS = new Set<string>()

export interface GreedyOptions {
  readonly seconds: number
  readonly seed: number
  readonly log: (text: string) => void
}

type Uses = Readonly<Record<string, { readonly bytes: number }>>

/** Starts and closes its own node. */
export function greedyMemory(options: GreedyOptions): Promise<{ readonly violations: readonly string[] }> {
  return onSmallNode([], options.log, (node) => run(node, options))
}

/** Runs `work` against a new node with the low watermark, which has listeners for all protocols. */
export async function onSmallNode<Value>(
  flags: readonly string[],
  log: GreedyOptions['log'],
  work: (node: LocalNode) => Promise<Value>,
): Promise<Value> {
  const folder = mkdtempSync(join(tmpdir(), 'warren-memory-'))
  const config = join(folder, 'warren.conf')
  writeFileSync(config, `vm_memory_high_watermark.absolute = ${WATERMARK_MIB}MiB\n`)
  const cluster = await startCluster(1, {
    joined: false,
    flags: ['--config', config, ...flags],
    protocols: ['mqtt', 'stomp', 'stream'],
  })
  try {
    return await work(cluster.node(1))
  } catch (error) {
    log(cluster.node(1).logTail())
    throw error
  } finally {
    await cluster.close()
    rmSync(folder, { recursive: true })
  }
}

async function run(node: LocalNode, { seconds, seed, log }: GreedyOptions) {
  const end = new AbortController()
  const { signal } = end
  setMaxListeners(0, signal)
  const random = new SeededRandom(seed)
  const consumer = await startConsumer(node, signal)
  await startGreedyClients(node, GREEDY_CLIENTS, random, signal, log)

  const peakUsesMib: Record<string, number> = {}
  const untouchedUses = (): readonly string[] => CONNECTION_USES.filter((use) => !peakUsesMib[use])
  const lengthMs = (): number => seconds * 1000 + (untouchedUses().length > 0 ? OVERTIME_MS_MAX : 0)
  try {
    for (let passedMs = 0; passedMs < lengthMs();) {
      await sleep(SAMPLE_MS)
      passedMs += SAMPLE_MS
      const uses = Object.entries(await usesOf(node)).map(([use, { bytes }]) => [use, Math.round(bytes / MIB)] as const)
      for (const [use, mib] of uses) peakUsesMib[use] = Math.max(mib, peakUsesMib[use] ?? 0)
      if (passedMs % REPORT_MS !== 0) continue

      const resident = Math.round(residentMib(node.processId ?? 0))
      log(
        `${passedMs / 1000} s: ${resident} MiB, ${consumer.received} received; ${uses.map((use) => use.join(' ')).join(', ')}`,
      )
    }
  } finally {
    end.abort()
  }
  const gapMsMax = Math.round(Math.max(consumer.gapMsMax, performance.now() - consumer.lastMs))
  const peakMib = peakResidentMib(node)
  const isFree = (uses: Uses): boolean => CONNECTION_USES.every((use) => uses[use]?.bytes === 0)
  await until('closed connections have released their memory', async () => isFree(await usesOf(node)), 60_000)
  await node.stop()
  node.start()
  await node.ready()
  const violations = [
    ...(peakMib < RESIDENT_MIB_MAX ? [] : [`the node reached ${peakMib} MiB; the limit is ${RESIDENT_MIB_MAX}`]),
    ...(gapMsMax < GAP_MS_MAX ? [] : [`the consumer received nothing for ${gapMsMax} ms`]),
    ...untouchedUses().map((use) => `the clients took no memory for ${use}`),
  ]
  return { peakMib, received: consumer.received, gapMsMax, peakUsesMib, violations }
}

export async function startGreedyClients(
  node: LocalNode,
  clients: GreedyClients,
  random: SeededRandom,
  signal: AbortSignal,
  log: GreedyOptions['log'],
): Promise<void> {
  await startLargeMessages(node, new SeededRandom(seedFrom(random)), signal)
  for (const [kind, [count, start]] of Object.entries(clients)) {
    for (let number = 0; number < count; number += 1)
      void repeat(node, { kind, number, start }, new SeededRandom(seedFrom(random)), signal, log)
  }
}

export function peakResidentMib(node: LocalNode): number {
  const status = readFileSync(`/proc/${node.processId}/status`, 'latin1')
  return Math.round(Number(/VmHWM:\s+(\d+)/.exec(status)?.[1]) / 1024)
}

function seedFrom(random: SeededRandom): number {
  return Math.floor(random.next() * 2 ** 31)
}

export async function usesOf(node: LocalNode): Promise<Uses> {
  let status: { memory_by_use: Uses } | undefined
  const responds = async (): Promise<boolean> => {
    status = (await node.control('status', []))?.value as typeof status
    return status !== undefined
  }
  await until('the node reports its status', responds, 60_000)
  return status?.memory_by_use ?? {}
}

async function openChannel(node: LocalNode, signal: AbortSignal, vhost?: string): Promise<amqplib.ConfirmChannel> {
  const ignore = (): void => {}
  const model = await connectAmqp(node, signal, vhost)
  return (await model.createConfirmChannel()).on('error', ignore)
}

/** A publisher of 50 small messages a second, and their consumer. Neither reconnects. */
export async function startConsumer(node: LocalNode, signal: AbortSignal, vhost?: string) {
  const model = await connectAmqp(node, signal, vhost)
  const publisher = (await model.createConfirmChannel()).on('error', () => {})
  const channel = await openChannel(node, signal, vhost)
  const state = { received: 0, lastMs: performance.now(), gapMsMax: 0, blocks: [] as string[] }
  model.on('blocked', (reason) => state.blocks.push(reason))
  await channel.assertQueue('well-behaved')
  await channel.prefetch(100)
  await channel.consume('well-behaved', (message) => {
    if (message === null || signal.aborted) return
    state.received += 1
    state.gapMsMax = Math.max(state.gapMsMax, performance.now() - state.lastMs)
    state.lastMs = performance.now()
    channel.ack(message)
  })
  const timer = setInterval(() => publisher.sendToQueue('well-behaved', Buffer.alloc(1024), { persistent: true }), 20)
  signal.addEventListener('abort', () => clearInterval(timer))
  publisher.on('close', () => clearInterval(timer))
  return state
}

/** Feeds the slow subscribers with about 6 MiB a second. Length limits bound the disk. */
async function startLargeMessages(node: LocalNode, random: SeededRandom, signal: AbortSignal): Promise<void> {
  let channel = await openChannel(node, signal)
  const limit = { 'x-max-length-bytes': 64 * MIB }
  for (let number = 0; number < QUEUES; number += 1)
    await channel.assertQueue(QUEUE_PREFIX + number, { arguments: limit })
  await channel.assertQueue(STREAM, {
    arguments: { 'x-queue-type': 'stream', 'x-stream-max-segment-size-bytes': 16 * MIB, ...limit },
  })
  await channel.bindQueue(`${QUEUE_PREFIX}0`, 'amq.topic', TOPIC)
  const body = (mibMax: number): Buffer => Buffer.alloc(Math.ceil(random.next() * mibMax * MIB), String(random.next()))
  const publish = async (): Promise<void> => {
    channel.publish('amq.topic', TOPIC, body(4))
    channel.sendToQueue(QUEUE_PREFIX + Math.floor(random.next() * QUEUES), body(8), { persistent: true })
    channel.sendToQueue(STREAM, body(0.9))
    await channel.waitForConfirms()
  }
  const reconnect = async (): Promise<void> => {
    channel = await openChannel(node, signal).catch(() => channel)
  }
  await publish()
  void (async () => {
    while (!signal.aborted) await Promise.all([publish().catch(reconnect), sleep(1_000)])
  })()
}

/** Each client keeps its connection for 10 to 50 s, also after the node has refused it, and is then replaced. */
async function repeat(
  node: LocalNode,
  { kind, number, start }: { readonly kind: string; readonly number: number; readonly start: GreedyClients[string][1] },
  random: SeededRandom,
  end: AbortSignal,
  log: GreedyOptions['log'],
): Promise<void> {
  const pause = (ms: number): Promise<unknown> => sleep(ms, undefined, { signal: end }).catch(() => undefined)
  await pause(random.next() * 5_000)
  for (let round = 0; !end.aborted; round += 1) {
    const own = new AbortController()
    const lifeMs = 10_000 + random.next() * 40_000
    const context = {
      node,
      random: new SeededRandom(seedFrom(random)),
      signal: own.signal,
      name: `${kind}-${number}-${round}`,
    }
    start(context).catch((error: unknown) => {
      // The node is expected to refuse or disconnect the client. Each kind of refusal is shown once.
      const text = `${kind}: ${errorMessage(error).replace(/\d+/g, 'N')}`
      if (!own.signal.aborted && !REFUSALS.has(text)) log(text)
      REFUSALS.add(text)
    })
    await pause(lifeMs)
    own.abort()
  }
}
