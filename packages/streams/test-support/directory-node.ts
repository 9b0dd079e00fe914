/** The streams of node a, with real logs. The test plays the metadata and the other nodes. */
import { Turn } from '@warren/broker'
import { fake, MemoryDisk } from '@warren/fakes'
import { type NodeId, present, RefusalRecorder } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import { type Envelope, readEnvelope, writeEnvelope } from '../src/protocol/stream-messages.ts'
import { StreamDirectory } from '../src/stream-directory.ts'
import { openStreamStorage } from '../src/stream-storage.ts'
import { fakeNode, promisesSettled, simpleEntry, streamRecord } from './stream-fakes.ts'

export const ALONE = { mirrors: [], syncSet: ['a'] }
export const FOLLOWING = { leader: 'b', mirrors: ['a', 'c'] }
export const ELSEWHERE = { leader: 'b', mirrors: [], syncSet: ['b'] }
export const SHAPE = { epochs: [], firstIndex: 0, commitIndex: 0, endIndex: 0 }
export const OPEN = { kind: 'open', session: 1, mirrorsChangedAt: 1, confirmableIndex: 0, ...SHAPE }

/** Passes each record to `written`. */
export function recordWriter(written: (record: Buffer) => void) {
  const writer = {
    buffer: Buffer.alloc(0),
    offset: 0,
    begin: (_kind: number, bytes: number): void => void Object.assign(writer, { buffer: Buffer.alloc(bytes) }),
    end: (): void => written(writer.buffer),
  }
  return writer
}

export async function directoryNode(placement: object | undefined, options = {}) {
  const node = fakeNode()
  const { time } = node
  const disk = new MemoryDisk()
  const storage = await openStreamStorage({ ...node, disk, onFailure: (error) => Promise.reject(error) })
  const metadata = Object.assign(node.metadata.current, {
    record: undefined as QueueRecord | undefined,
    appliedIndex: 10,
    sites: {},
    queueByUid: (uid: number) => (uid === metadata.record?.uid ? metadata.record : undefined),
    queue: () => metadata.record,
    streams: () => (metadata.record === undefined ? [] : [metadata.record]),
    queuesNotAlone: () => (metadata.record === undefined ? [] : [metadata.record]),
    mayBeDeclaredLater: (uid: number) => uid > metadata.appliedIndex,
  })
  const sent: (Envelope['body'] & { bytes: Buffer })[] = []
  const writer = recordWriter((record) => {
    const read = readEnvelope(record, 0, record.length)
    if (!read.ok) throw new Error('the node has sent a malformed record')
    const { envelope, bytesStart } = read.value
    sent.push({ ...envelope.body, bytes: record.subarray(bytesStart) })
  })
  const closedLanes = new Set<string>()
  const leadership = { isAnnounced: true, covers: ({ leader }: QueueRecord) => leader === 'a' }
  const host = {
    ...node,
    leadership,
    turn: new Turn(time),
    random: { below: () => 1 },
    dispatcher: {},
    refusals: new RefusalRecorder(),
    lengthLimits: {},
    openLane: (peer: string) => (closedLanes.has(peer) ? undefined : { writer, scheduleFlush() {} }),
  }
  const directory = new StreamDirectory(fake(host), { ...storage, ...options })
  const settle = async (): Promise<void> => {
    for (let idle = 0; idle < 2; idle = time.step() ? 0 : idle + 1) await promisesSettled()
  }
  const place = (more: object | undefined, event = {}): void => {
    const queue = streamRecord(more)
    metadata.record = more && queue
    directory.onEvents(fake([{ kind: more ? 'queueChanged' : 'queueDeleted', queue, ...event }]))
  }
  const receive = (body: object, { from = 'b', uid = 7, epoch = 2, bytes = Buffer.alloc(0) } = {}): string => {
    let record: Buffer = Buffer.alloc(0)
    writeEnvelope(fake(recordWriter((written) => (record = written))), fake({ uid, epoch, body }), bytes)
    const outcome = directory.record(from as NodeId, record, 0, record.length, false)
    record.fill(0) // A lane reuses its buffer.
    return outcome
  }
  const answers: string[] = []
  if (placement !== undefined) place(placement)
  await settle()
  return {
    ...node,
    ...storage,
    metadata,
    leadership,
    dispatcher: host.dispatcher,
    closedLanes,
    directory,
    sent,
    answers,
    settle,
    place,
    receive,
    stream: () => directory.get(metadata.record ?? streamRecord()),
    hasLog: () => [...storage.store.names].includes('7'),
    async tick(ms = 0): Promise<void> {
      time.advance(ms)
      directory.tick()
      await settle()
    },
    async publish(text: string): Promise<void> {
      const stream = directory.get(present(metadata.record))
      stream.append('', simpleEntry(text), 0, 4 + text.length, 0, -1, -1)
      stream.confirm({ expect() {}, partDone: () => answers.push('ack'), partFailed: () => answers.push('nack') }, 0)
      await settle()
    },
    async ask(question: object, epoch = 0, meanwhile = () => {}) {
      receive({ kind: 'askNode', id: 1, question }, { epoch })
      meanwhile()
      await settle()
      return sent.findLast((message) => message.kind === 'reply')?.result
    },
  }
}
