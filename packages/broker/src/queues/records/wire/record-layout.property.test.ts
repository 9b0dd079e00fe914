/** Two nodes exchange every kind of record, and one record or batch is damaged in transit. `RUNS=5000` runs more cases. */
import type { NodeId, PolicyName } from '@warren/kernel'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { consume, get, QueueCluster, TestSink, TestTracker, VHOST } from '../../../../test-support/queue-cluster.ts'
import { KIND_MIRROR_SETTLE } from './mirror-codec.ts'
import { BATCH_HEADER_BYTES, KIND_SETTLED, RECORD_BODY_BYTES_MAX, RECORD_HEADER_BYTES } from './peer-codec.ts'

const RUNS = Number(process.env['RUNS'] ?? 150)
const TIMEOUT_MS = 30_000 + RUNS * 500
/**
 * The undamaged traffic takes about 50 batches. A record that is well-formed but untrue can make the nodes disagree about
 * what a mirror holds, and pass a delivery back and forth until the session ends. They stay responsive, so the test ends it.
 */
const BATCHES_MAX = 150
const [A, B] = ['a', 'b'] as [NodeId, NodeId]

type Damage = (bytes: Buffer) => Buffer
type Tamper = (batch: Buffer) => Buffer

const offset = fc.nat({ max: 90 })
const extreme = fc.constantFrom(0, 1, 0xff, 0xffff, 0x1fffff, 0x200000, 0x7fffffff, 0xffffffff)
const damage: fc.Arbitrary<Damage> = fc.oneof(
  offset.map((at) => (bytes: Buffer) => bytes.subarray(0, at % (bytes.length + 1))),
  fc.tuple(offset, fc.uint8Array({ minLength: 1, maxLength: 8 })).map(([at, noise]) => overwrite(at, noise)),
  fc.tuple(offset, extreme).map(([at, value]) => overwrite(at, u32(value))),
  fc.uint8Array({ maxLength: 64 }).map((noise) => () => Buffer.from(noise)),
)

function u32(value: number): Buffer {
  const bytes = Buffer.alloc(4)
  bytes.writeUInt32BE(value)
  return bytes
}

function overwrite(at: number, noise: Uint8Array): Damage {
  return (bytes) => {
    const copy = Buffer.from(bytes)
    Buffer.from(noise).copy(copy, at % Math.max(bytes.length, 1))
    return copy
  }
}

/** Rewrites each record of a batch and frames the results correctly, so that the damage reaches the record's handler. */
function mapRecords(batch: Buffer, change: (kind: number, body: Buffer) => Buffer): Buffer {
  const parts = [batch.subarray(0, BATCH_HEADER_BYTES)]
  for (let at = BATCH_HEADER_BYTES; at < batch.length;) {
    const end = at + RECORD_HEADER_BYTES + batch.readUInt32BE(at + 1)
    const body = change(batch.readUInt8(at), batch.subarray(at + RECORD_HEADER_BYTES, end))
    parts.push(batch.subarray(at, at + 1), u32(body.length), body)
    at = end
  }
  return Buffer.concat(parts)
}

function damageRecord(kind: number, skipped: number, change: Damage): Tamper {
  let left = skipped + 1
  return (batch) => mapRecords(batch, (each, body) => (each === kind && --left === 0 ? change(body) : body))
}

/** A client of b uses a plain and a mirrored queue of a. Returns the confirms of the publishes. */
async function runTraffic(cluster: QueueCluster, tamper: Tamper): Promise<string> {
  for (const { lanes, directory } of cluster.nodes) {
    const { links } = directory
    lanes.listener = {
      onUp: (peer) => links.onUp(peer),
      onDown: (peer) => links.onDown(peer),
      onWritable: (peer) => links.onWritable(peer),
      onBatch: (peer, batch) => links.onBatch(peer, tamper(batch)),
    }
  }
  const tracker = new TestTracker()
  const uids = [await cluster.declare('plain', A), await cluster.declare('mirrored', A)]
  const step = async (act: (queue: ReturnType<QueueCluster['handle']>) => unknown): Promise<void> => {
    for (const uid of uids) act(cluster.handle(B, uid))
    await cluster.quiet()
  }
  const mirror = (definition: string): void => {
    const policy = { vhost: VHOST, name: 'ha' as PolicyName, pattern: 'mirrored', priority: 0, definition }
    cluster.shared.commit({ kind: 'setPolicy', applyTo: 'queues', ...policy })
  }
  await step((queue) => cluster.publish(B, [queue], 'before', { tracker }))
  mirror('{"ha-mode":"all","ha-sync-mode":"automatic"}')
  await cluster.quiet()
  await step((queue) => {
    for (const bytes of [32, RECORD_BODY_BYTES_MAX + 1, 32]) cluster.publish(B, [queue], 'm', { tracker, bytes })
  })
  await step((queue) => get(queue, true))
  await step((queue) => {
    const sink = new TestSink(2)
    sink.onDeliver = () => queue.settle(sink.indexes.at(-1) as never, 'ack')
    consume(queue, sink, { prefetch: 2 })
  })
  await step((queue) => [queue.statistics(() => {}), queue.consumers(() => {})])
  cluster.time.advance(1_000)
  await step((queue) => queue.purge(() => {}))
  mirror('{"ha-mode":"exactly","ha-params":1}')
  await cluster.quiet()
  await step((queue) => queue.delete({ ifUnused: false, ifEmpty: false }, () => {}))
  return tracker.state
}

/** Throws if a node crashes. Afterwards a new session between the nodes must work. */
async function expectSurvival(tamper: Tamper): Promise<void> {
  const cluster = await QueueCluster.open(A, B)
  let isTampering = true
  let batchesLeft = BATCHES_MAX
  await runTraffic(cluster, (batch) => {
    batchesLeft -= 1
    if (batchesLeft === 0) cluster.time.soon(() => cluster.network.break(A, B))
    return isTampering ? tamper(batch) : batch
  })
  isTampering = false
  cluster.network.break(A, B)
  cluster.network.connect(A, B)
  const uid = await cluster.declare('after', A)
  const tracker = new TestTracker()
  cluster.publish(B, [cluster.handle(B, uid)], 'after', { tracker })
  expect(await cluster.texts(cluster.handle(B, uid), 1)).toEqual(['after'])
  expect(tracker.state).toBe('a')
}

/** How many records of each kind the undamaged traffic has. */
async function countRecords(): Promise<ReadonlyMap<number, number>> {
  const counts = new Map<number, number>()
  const count = (kind: number, body: Buffer): Buffer => {
    counts.set(kind, (counts.get(kind) ?? 0) + 1)
    return body
  }
  const confirms = await runTraffic(await QueueCluster.open(A, B), (batch) => mapRecords(batch, count))
  expect(confirms).toBe('aaaaaaaa')
  return counts
}

test('a damaged record of any kind neither crashes nor hangs a node', { timeout: TIMEOUT_MS }, async () => {
  const counts = await countRecords()
  expect(counts.size).toBeGreaterThanOrEqual(24)
  await fc.assert(
    fc.property(fc.constantFrom(...counts), fc.nat(), damage, ([kind, count], nth, change) =>
      expectSurvival(damageRecord(kind, nth % count, change)),
    ),
    { numRuns: RUNS, endOnFailure: true },
  )
})

test('a damaged batch neither crashes nor hangs a node', { timeout: TIMEOUT_MS }, async () => {
  await fc.assert(
    fc.property(fc.nat({ max: 30 }), damage, (nth, change) => {
      let left = nth + 1
      return expectSurvival((batch) => (--left === 0 ? change(batch) : batch))
    }),
    { numRuns: Math.ceil(RUNS / 3), endOnFailure: true },
  )
})

test('a count of ranges that exceeds its record ends the session, and the publishes are nacked', async () => {
  const tamper = damageRecord(KIND_SETTLED, 0, overwrite(1, u32(0xffffffff)))
  expect(await runTraffic(await QueueCluster.open(A, B), tamper)).toMatch(/^nna+$/)
})

test('a mirror applies a settlement of four billion indexes at once', async () => {
  await expectSurvival(damageRecord(KIND_MIRROR_SETTLE, 0, overwrite(24, u32(0xffffffff))))
})
