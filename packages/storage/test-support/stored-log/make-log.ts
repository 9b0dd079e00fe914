// Writes a message log fixture for stored-log.test.ts, using the version that is checked out:
//
//   node scripts/bootstrap.js packages/storage/test-support/stored-log/make-log.ts FILE
//
// Segments are small, so that many are retired. The log has messages in one to three queues, some large, that are
// settled at random and compacted, as well as queues that have long been empty and several epochs.
import { writeFileSync } from 'node:fs'
import { crc32 } from 'node:zlib'
import { ByteWriter, encodeContent } from '@warren/codec'
import { MemoryDisk } from '@warren/fakes'
import {
  EPOCH_INDEXES,
  type Epoch,
  type LogIndex,
  MessageRef,
  NO_TTL,
  type Position,
  type QueueUid,
  SeededRandom,
  SILENT_LOG,
} from '@warren/kernel'
import { MessageLog } from '../../src/index.ts'
import { packLog, queuesOf } from './stored-log.ts'

const STEPS = 6_000
const QUEUES = 8
const SEGMENT_BYTES = 96 * 1024
const NODE_ID = 'stored'

interface Held {
  readonly index: number
  readonly position: Position
}

const random = new SeededRandom(1)
const disk = new MemoryDisk()
const options = {
  disk,
  crc32,
  log: SILENT_LOG,
  nodeId: NODE_ID,
  salt: 0x5eed,
  segmentBytes: SEGMENT_BYTES,
  pageBytes: 16 * 1024,
  diskSlackBytes: 2 * SEGMENT_BYTES,
  memorySlackBytes: 64 * 1024,
  onFailure: (error: Error): never => {
    throw error
  },
}
const queues = Array.from({ length: QUEUES }, (_, i) => {
  return { uid: (100 + i) as QueueUid, epoch: 1, next: EPOCH_INDEXES + 1, held: [] as Held[] }
})
type Queue = (typeof queues)[number]

function publish(log: MessageLog, number: number): void {
  const targets = queues.filter(() => random.below(QUEUES) < 1).slice(0, 3)
  if (targets.length === 0) return
  const body = Buffer.from(`m${number}`.padEnd(random.below(200) === 0 ? 70_000 : 20 + random.below(300)))
  const writer = new ByteWriter()
  const properties = { deliveryMode: 2, priority: number % 10 }
  encodeContent({ exchange: 'x', routingKey: `k${number}`, properties, body }, writer)
  const message = new MessageRef()
  message.begin(writer.buffer, 0, writer.length, true, body.length, properties.priority, NO_TTL)
  const position = log.beginMessage(true, targets.length, message.recordBytes, false)
  message.writeArrived(log.recordBuffer, log.recordOffset, number)
  for (const [i, queue] of targets.entries()) {
    log.setTarget(i, queue.uid, queue.epoch as Epoch, queue.next as LogIndex)
    queue.held.push({ index: queue.next, position })
    queue.next += 1
  }
  log.endMessage()
  log.retain(position, targets.length - 1)
}

/** The last queue keeps its messages, so that some of them are compacted. */
function settle(log: MessageLog, queue: Queue): void {
  if (queue === queues.at(-1) && random.below(10) > 0) return
  const from = random.below(queue.held.length)
  const gone = queue.held.splice(from, 1 + random.below(12))
  if (gone.length === 0) return
  const firsts = Float64Array.from(gone, ({ index }) => index)
  const counts = new Float64Array(gone.length).fill(1)
  log.appendSettle(queue.uid, queue.epoch as Epoch, (queue.next - 1) as LogIndex, firsts, counts, gone.length)
  for (const { position } of gone) log.release(position)
}

async function run(): Promise<void> {
  const { log } = await MessageLog.open(options)
  log.isSettled = (uid, index) =>
    !queues.some((queue) => queue.uid === uid && queue.held.some((held) => held.index === index))
  for (let step = 0; step < STEPS; step += 1) {
    publish(log, step)
    const queue = queues[random.below(QUEUES)] as Queue // Below the length.
    // Two queues stay empty for the last third of the run.
    const isLeft = step > (2 * STEPS) / 3 && queue.uid < 102
    settle(log, queue)
    if (isLeft) while (queue.held.length > 0) settle(log, queue)
    if (random.below(500) === 0) {
      queue.epoch += 1
      queue.next = queue.epoch * EPOCH_INDEXES + 1
    }
    if (random.below(4) > 0) continue
    log.maintain()
    for (let turn = 0; turn < 6; turn += 1) await new Promise((resolve) => setImmediate(resolve))
  }
  await log.close()
}

await run()
const { log, recovered } = await MessageLog.open({ ...options, disk: copyOf(disk) })
const found = queuesOf(log, recovered)
for (const { uid, held, next } of queues) {
  const queue = found.find((each) => each.uid === uid)
  const isRight = queue?.lastIndex === next - 1 && queue.messages.length === held.length
  console.log(uid, queue?.messages.length, queue?.lastIndex, queue?.lastEpoch, isRight ? '' : 'WRONG')
}
const packed = packLog(disk.files, found)
writeFileSync(process.argv[2] ?? 'stored-log.data', packed)
console.log(`${disk.files.size} files, ${packed.length} bytes`)

function copyOf(original: MemoryDisk): MemoryDisk {
  const copy = new MemoryDisk()
  for (const [name, content] of original.files) copy.files.set(name, Buffer.from(content))
  return copy
}
