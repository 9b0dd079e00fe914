// The `stream-scale` benchmark: what a large stream and many idle partitions cost one node.
import { setTimeout as sleep } from 'node:timers/promises'
import { type LocalNode, residentMib, startCluster } from '@warren/testkit/nodes'
import { dataMessage, StreamClient, sized, u8 } from '@warren/testkit/streams'
import { readFlags, stop, wholeNumber } from '../../command-line.ts'
import { BATCHED, STREAM } from './load.ts'
import { loadsOn } from './stream-brokers.ts'

const MESSAGE_BYTES = 1024
const ENTRY = sized(dataMessage(Buffer.alloc(MESSAGE_BYTES, 'x')))
const SEEKS = 50
/** Long enough for the collection of garbage in an idle node. */
const REST_MS = 45_000
const START_MS_MAX = 120_000

const PARTS: Readonly<Record<string, (node: LocalNode) => Promise<void>>> = { large, idle }
const USAGE = `Usage: npm run bench -- stream-scale [OPTIONS]
  --megabytes N     the size of the large stream (default 20,000)
  --idle N          the number of idle partitions (default 1,000)
  --only NAME,...   some of ${Object.keys(PARTS).join(', ')}; each part starts its own node`

const flags = readFlags(USAGE, {
  megabytes: { type: 'string', default: '20000' },
  idle: { type: 'string', default: '1000' },
  only: { type: 'string', default: Object.keys(PARTS).join(',') },
})
const upTo = (text: string, max: number): number => wholeNumber(text, { min: 1, max, usage: USAGE })
const megabytes = upTo(flags.megabytes, 10_000_000)
const idleCount = upTo(flags.idle, 100_000)

for (const part of flags.only.split(',').map((name) => PARTS[name] ?? stop(USAGE))) {
  const cluster = await startCluster(1, { joined: false, protocols: ['stream'] })
  try {
    await part(cluster.node(1))
  } finally {
    await cluster.close()
  }
}

async function large(node: LocalNode): Promise<void> {
  const loads = loadsOn(node.port('stream'), node.uri)
  console.log(`A stream of ${megabytes} MB`)
  await loads.reset()
  const [firstMs, messagesMax] = [Date.now(), Math.ceil((megabytes * 1e6) / MESSAGE_BYTES)]
  const load = { ...BATCHED, messageBytes: MESSAGE_BYTES, messagesMax, endMs: Number.POSITIVE_INFINITY }
  const [messages, writingMb] = await withPeakMemory(node, loads.publish(load))
  const lastMs = Date.now()
  print(
    'written',
    `${Math.round((megabytes * 1000) / (lastMs - firstMs))} MB/s, with at most ${writingMb} MB of memory`,
  )
  print('kill -9 to the first delivery', `${Math.round(await restart(node, STREAM))} ms`)
  const seeksMs: number[] = []
  for (let n = 0; n < SEEKS; n += 1) {
    seeksMs.push(await firstDelivery(node, STREAM, new Date(firstMs + Math.random() * 0.9 * (lastMs - firstMs))))
  }
  seeksMs.sort((a, b) => a - b)
  print('seek by time, median and slowest', `${seeksMs[SEEKS / 2]?.toFixed(1)} ms, ${seeksMs.at(-1)?.toFixed(1)} ms`)
  const startMs = performance.now()
  const [, replayMb] = await withPeakMemory(node, loads.replay(messages))
  const replayRate = Math.round((megabytes * 1000) / (performance.now() - startMs))
  print('replayed', `${replayRate} MB/s, with at most ${replayMb} MB of memory`)
}

async function idle(node: LocalNode): Promise<void> {
  console.log(`${idleCount} idle partitions with one message each`)
  await sleep(REST_MS)
  const emptyMb = memoryMb(node)
  const client = StreamClient.connect(node.port('stream'))
  await client.logIn()
  const names = Array.from({ length: idleCount }, (_, n) => `idle-${n}`)
  await succeed(client.request('createSuperStream', 'idle', names, names, {}))
  for (const name of names) {
    await succeed(client.request('declarePublisher', u8(0), '', name))
    await client.publish(0, [[1, ENTRY]])
    await succeed(client.request('deletePublisher', u8(0)))
  }
  client.destroy()
  await sleep(REST_MS)
  print('memory without and with them', `${emptyMb} MB, ${memoryMb(node)} MB`)
  print('kill -9 to the first delivery', `${Math.round(await restart(node, `idle-${idleCount - 1}`))} ms`)
  await sleep(REST_MS)
  print('memory after the restart', `${memoryMb(node)} MB`)
}

/** The time from a subscription to its first chunk. */
async function firstDelivery(node: LocalNode, stream: string, from: 'first' | Date): Promise<number> {
  const client = StreamClient.connect(node.port('stream'))
  try {
    await client.logIn()
    const startMs = performance.now()
    await succeed(client.subscribe(0, stream, from, 1))
    await client.next('deliver')
    return performance.now() - startMs
  } finally {
    client.destroy()
  }
}

async function restart(node: LocalNode, stream: string): Promise<number> {
  await node.kill()
  const startMs = performance.now()
  node.start()
  for (;;) {
    try {
      await firstDelivery(node, stream, 'first')
      return performance.now() - startMs
    } catch (error) {
      if (performance.now() - startMs > START_MS_MAX) throw error
      await sleep(20)
    }
  }
}

async function withPeakMemory<Value>(node: LocalNode, work: Promise<Value>): Promise<[Value, peakMb: number]> {
  let peakMb = 0
  const timer = setInterval(() => {
    peakMb = Math.max(peakMb, memoryMb(node))
  }, 100)
  return [await work.finally(() => clearInterval(timer)), Math.max(peakMb, memoryMb(node))]
}

async function succeed(response: Promise<{ readonly code?: unknown }>): Promise<void> {
  const { code } = await response
  if (code !== 1) throw new Error(`the broker responded with code ${code}`)
}

function memoryMb(node: LocalNode): number {
  return Math.round(residentMib(node.processId ?? 0) * 1.048576)
}

function print(what: string, value: string): void {
  console.log(`  ${what.padEnd(38)} ${value}`)
}
