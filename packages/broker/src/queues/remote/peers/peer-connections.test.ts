import { ManualTime } from '@warren/fakes'
import { SILENT_LOG } from '@warren/kernel'
import { FlowGate } from '@warren/resources'
import { BufferPool } from '@warren/storage'
import { expect, test, vi } from 'vitest'
import { B, C, messageOf } from '../../../../test-support/queue-fakes.ts'
import { scriptedPublisher, scriptedQueue } from '../../../../test-support/scripted-leader.ts'
import {
  batchOf,
  headAndContent,
  ranges,
  record,
  recordsOf,
  u8,
  u16,
  u32,
  u64,
} from '../../../../test-support/wire-records.ts'
import { Turn } from '../../../turn.ts'
import { AdmittedTargets } from '../../leader/local-publisher.ts'
import { KIND_MIRROR_WAKE, writeMirrorNumbers } from '../../records/wire/mirror-codec.ts'
import {
  KIND_CANCEL,
  KIND_FLOW,
  KIND_HISTORY,
  KIND_PUBLISH,
  KIND_REPLY,
  KIND_SETTLED,
  KIND_STREAM,
} from '../../records/wire/peer-codec.ts'
import { KIND_PRODUCE, KIND_PRODUCED } from '../../records/wire/resend-codec.ts'
import { PeerConnections } from './peer-connections.ts'

const MESSAGE = headAndContent(messageOf())
const PRODUCE = record(KIND_PRODUCE, u64(7), u32(2), u32(1), u64(1), u32(2), u8(0), MESSAGE)
const PRODUCED = record(KIND_PRODUCED, u64(7), u32(2), u8(0), ranges([1, 1]))

/** Has an open session with `B`, which the test plays. */
function connected() {
  const time = new ManualTime({ soonIsTimer: true })
  const [events, records] = [[], []]
  const part = (name) =>
    Object.fromEntries(
      ['opened', 'closed', 'laneChanged', 'writable', 'produced', 'afterPublishes'].map((event) => [
        event,
        () => events.push(`${name} ${event}`),
      ]),
    )
  const state = { lineage: 5 }
  const options = {
    lanes: { isUp: (peer) => peer === B, send: (_, batch) => records.push(...recordsOf(batch)) > 0 },
    buffers: new BufferPool(),
    metadata: { current: {}, isStalled: () => false },
    lineage: () => state.lineage,
    served: { queueForPeer() {}, epochState: () => 'deleted', isSealed: () => false },
    publisher: { peerTargets: new AdmittedTargets(), forget() {}, publishTo: () => ({ count: 0 }) },
    turn: new Turn(time),
    clock: time,
    timers: time,
    random: { below: () => 0 },
    log: SILENT_LOG,
    changed: () => events.push('changed'),
    mirrors: part('mirrors'),
    standby: part('standby'),
    resendBuffers: part('resend'),
    streams: part('streams'),
  }
  const links = new PeerConnections({
    refusals: { record() {} },
    ...options,
    messageLog: { unsyncedBytes: 0, nodeNotes: () => new Map() },
    unsyncedBytesMax: 1,
  })
  const receive = (received) => links.onBatch(B, batchOf(77, 1, received))
  const sent = () => {
    time.advance(100)
    return records.splice(0)
  }

  links.open([B, C])
  receive(record(KIND_HISTORY, u64(5)))
  sent()
  return { ...options, links, state, receive, sent, take: () => events.splice(0).sort() }
}

test('every user of a lane learns that it has opened, is writable, and has closed', () => {
  const { links, take } = connected()
  expect(take()).toEqual(['changed', 'mirrors opened', 'resend laneChanged', 'standby opened', 'streams laneChanged'])

  links.get(B).writable()
  expect(take()).toEqual(['mirrors writable', 'resend writable', 'standby writable', 'streams writable'])

  links.onDown(B)
  expect(take()).toEqual(['changed', 'mirrors closed', 'resend laneChanged', 'standby closed', 'streams laneChanged'])
  expect(links.get(B).server).toBeUndefined()
})

test('a record that no client waits for is sent after a short delay', () => {
  const { links, sent } = connected()
  writeMirrorNumbers(links.get(B).writer, KIND_MIRROR_WAKE, { uid: 7, epoch: 2 })
  links.get(B).scheduleFlushLater()

  expect(sent()).toHaveLength(1)
})

test('a resent publish waits for the metadata of its epoch', () => {
  const { links, served, receive, sent } = connected()
  served.epochState = () => 'toCome'
  receive(PRODUCE)
  expect(sent()).toEqual([])

  served.epochState = () => 'deleted'
  links.metadataAdvanced()
  expect(sent()).toEqual([PRODUCED])
})

test("a resent publish stops the peer's publishers while the log is behind", () => {
  const { publisher, receive, sent } = connected()
  publisher.shutGate = new FlowGate()
  publisher.shutGate.shut()
  receive(PRODUCE)

  expect(sent()).toContainEqual(record(KIND_FLOW, u8(1)))
})

test('the answer to a resent publish reaches the resend buffers', () => {
  const { receive, take } = connected()
  receive(PRODUCED)

  expect(take()).toContain('resend produced')
})

test('a nack names its cause and limit', () => {
  const text = '\0["storageLimit","limit",null,null]'
  const { served, receive, sent } = connected()
  served.localHandle = () => ({
    admitTo: (targets) => targets.addRefusal({ cause: 'storageLimit', limit: 'limit' }),
  })
  receive(record(KIND_PUBLISH, u64(1), u16(1), u64(7), MESSAGE))

  expect(sent()).toEqual([record(KIND_SETTLED, u8(1), ranges([1, 1]), Buffer.from(text))])
})

test('the publisher gets the cause and the limit of a nack', () => {
  const { links, receive } = connected()
  const partFailed = vi.fn()
  links.get(B).client.publish(messageOf(), { partFailed }, 9)
  receive(record(KIND_SETTLED, u8(1), ranges([1, 1]), Buffer.from('\0["storageLimit","limit"]')))

  expect(partFailed).toHaveBeenCalledWith(9, { cause: 'storageLimit', limit: 'limit' })
})

test.each([
  [true, 1],
  [false, 0],
])('an abandoned consumer is cancelled again later only at a replaced leader: %s', (isReplaced, count) => {
  const { links, timers, receive, sent } = connected()
  const { client } = links.get(B)
  const names = { consumerTag: 'tag', connectionId: 'connection', channelName: 'channel', user: 'user' }
  client.consume(7, { ...names, priority: 0, prefetch: 0, arguments: [], sink: { cancelled() {} } }, () => {})
  receive(record(KIND_REPLY, sent()[0].body.subarray(0, 4), u8(0)))
  client.abandonQueue(7, isReplaced)
  sent()
  timers.advance(60_000)

  expect(sent().filter(({ kind }) => kind === KIND_CANCEL)).toHaveLength(count)
})

test('a malformed record about a stream ends the session', () => {
  const { links, streams, receive } = connected()
  streams.record = () => 'malformed'
  receive(record(KIND_STREAM))

  expect(links.openLane(B)).toBeUndefined()
})

test('a change of the lineage resets the session once (PEERLANE-5)', () => {
  const { links, state, sent } = connected()
  state.lineage = 6
  links.metadataAdvanced()
  links.metadataAdvanced()

  expect(sent()).toEqual([record(KIND_HISTORY, u64(6))])
})

test.each(['close', 'forget'])('%s ends the session and drops its connection', (method) => {
  const { links, take } = connected()
  if (method === 'close') links.close()
  else links.forget(B)

  expect(take()).toContain('mirrors closed')
  expect([...links.all()]).toEqual([])
})

test.each([undefined, {}])('closing removes only its own listener from the lanes (case %#)', (successor) => {
  const { links, lanes } = connected()
  lanes.listener = successor ?? links
  links.close()

  expect(lanes.listener).toBe(successor)
})

/** `B` has published to the open queue 7, and waits for the confirm. */
function producing() {
  const node = connected()
  const queue = scriptedQueue(7, 2)
  Object.assign(node.served, { queueForPeer: () => queue, isOver: () => false })
  Object.assign(node.publisher, scriptedPublisher([]))
  node.receive(PRODUCE)
  return node
}

test('dormancy is reported once (WINDOW-4)', () => {
  const { links, publisher, sent } = producing()
  publisher.report()
  sent()
  links.queueFellAsleep(7)
  links.queueFellAsleep(7)

  expect(sent()).toEqual([record(KIND_PRODUCED, u64(7), u32(2), u8(0), ranges())])
})

test('a resent publish is not answered once its queue has closed', () => {
  const { links, publisher, sent } = producing()
  links.queueClosed(7)
  publisher.report()

  expect(sent()).toEqual([])
})

test('at low load, a batch is answered without waiting for the end of the turn', () => {
  const { lanes, receive } = connected()
  lanes.send = vi.fn(() => true)
  receive(PRODUCE)

  expect(lanes.send).toHaveBeenCalled()
})

test('a sent batch returns to the pool', () => {
  const { links, buffers } = connected()
  const unpin = vi.spyOn(buffers, 'unpin')
  links.onSent(MESSAGE)

  expect(unpin).toHaveBeenCalledWith(MESSAGE)
})
