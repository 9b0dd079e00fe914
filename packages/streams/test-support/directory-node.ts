/** The streams of node a, with real logs. The test plays the metadata and the other nodes. */
import { Turn } from '@warren/broker'
import { MemoryDisk } from '@warren/testkit/fakes'
import { readEnvelope, writeEnvelope } from '../src/protocol/stream-messages.ts'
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
    offset: 0,
    begin: (_kind, bytes) => Object.assign(writer, { buffer: Buffer.alloc(bytes) }),
    end: () => written(writer.buffer),
  }
  return writer
}

export async function directoryNode(placement: object | undefined, options = {}) {
  const node = fakeNode()
  const { time } = node
  const disk = new MemoryDisk()
  const storage = await openStreamStorage({ ...node, disk, onFailure: (error) => Promise.reject(error) })
  const metadata = Object.assign(node.metadata.metadata, {
    record: undefined,
    appliedIndex: 10,
    sites: {},
    featureFlags: new Set(),
    queueByUid: (uid) => (uid === metadata.record?.uid ? metadata.record : undefined),
    queue: () => metadata.record,
    streams: () => (metadata.record === undefined ? [] : [metadata.record]),
    queuesNotAlone: () => (metadata.record === undefined ? [] : [metadata.record]),
    mayBeDeclaredLater: (uid) => uid > metadata.appliedIndex,
  })
  const sent = []
  const writer = recordWriter((record) => {
    const { envelope, bytesStart } = readEnvelope(record, 0, record.length).value
    sent.push({ ...envelope.body, bytes: record.subarray(bytesStart) })
  })
  const closedLanes = new Set<string>()
  const leadership = { isAnnounced: true, covers: ({ leader }) => leader === 'a' }
  const host = {
    ...node,
    leadership,
    turn: new Turn(time),
    random: { below: () => 1 },
    dispatcher: {},
    lengthLimits: {},
    openLane: (peer) => (closedLanes.has(peer) ? undefined : { writer, mark() {} }),
  }
  const directory = new StreamDirectory(host, { ...storage, ...options })
  const settle = async (): Promise<void> => {
    for (let idle = 0; idle < 2; idle = time.step() ? 0 : idle + 1) await promisesSettled()
  }
  const place = (more: object | undefined, event = {}): void => {
    const queue = streamRecord(more)
    metadata.record = more && queue
    directory.onEvents([{ kind: more ? 'queueChanged' : 'queueDeleted', queue, ...event }])
  }
  const receive = (body: object, { from = 'b', uid = 7, epoch = 2, bytes = Buffer.alloc(0) } = {}): string => {
    let record: Buffer
    writeEnvelope(
      recordWriter((written) => (record = written)),
      { uid, epoch, body },
      bytes,
    )
    const outcome = directory.record(from, record, 0, record.length, false)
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
      const stream = directory.get(metadata.record)
      stream.append('', simpleEntry(text), 0, 4 + text.length, 0, -1, -1)
      stream.confirm({ partDone: () => answers.push('ack'), partFailed: () => answers.push('nack') }, 0)
      await settle()
    },
    async ask(question: object, epoch = 0, meanwhile = () => {}) {
      receive({ kind: 'askNode', id: 1, question }, { epoch })
      meanwhile()
      await settle()
      return sent.findLast(({ kind }) => kind === 'reply')?.result
    },
  }
}
