import { ManualTime } from '@warren/fakes'
import { RefusalRecorder } from '@warren/kernel'
import { MQTT_NODE_PREFIX } from '@warren/model'
import { FlowGate, NodeMemory } from '@warren/resources'
import { BufferPool } from '@warren/storage'
import { describe, expect, test } from 'vitest'
import { ledQueue } from '../../../../test-support/led-queue.ts'
import { TestTracker } from '../../../../test-support/queue-cluster.ts'
import { A, B, C, recordWith } from '../../../../test-support/queue-fakes.ts'
import { scriptedPublisher } from '../../../../test-support/scripted-leader.ts'
import { messageOf, RecordedLane } from '../../../../test-support/wire-records.ts'
import { ResendBuffers } from './resend-buffers.ts'
import { WakeWindow } from './wake-windows.ts'

test('a full wake window opens when half of its queues have answered', () => {
  const window = new WakeWindow(4)
  for (let count = 0; count < 4; count += 1) window.enter()

  window.leave()
  expect(window.gate.isShut).toBe(true)

  window.leave()
  expect(window.gate.isShut).toBe(false)
})

describe('a publish to a remote mirrored queue', () => {
  test('waits at a full window only until the queue is known to be open (WINDOW-4)', async () => {
    const { cluster, uid, queue } = await ledQueue({ mirrors: [B] })
    const publish = (text) => cluster.publish(B, [cluster.handle(B, uid)], text)
    cluster.node(B).directory.wakeWindows.queuesMax = 1

    const gate = publish('m1')
    expect(gate.isShut).toBe(true)

    await cluster.quiet()
    expect(gate.isShut).toBe(false)
    expect(publish('m2')).toBeUndefined()

    await cluster.quiet()
    expect(await cluster.texts(queue, 2)).toEqual(['m1', 'm2'])
  })

  test('is nacked if its own node stops before the answer', async () => {
    const { cluster, uid } = await ledQueue({ mirrors: [B] })
    const tracker = new TestTracker()
    cluster.publish(B, [cluster.handle(B, uid)], 'm', { tracker })

    cluster.node(B).directory.close()

    expect(tracker.state).toBe('n')
  })
})

/** The buffers of node `A` for queues that `B` leads. One queue fills a wake window. */
function open({ isConnected = true, isCongested = false } = {}) {
  const timers = new ManualTime()
  const account = new NodeMemory(timers).open()
  const lane = Object.assign(new RecordedLane(), { peer: B, isCongested })
  const peer = { lane, client: { gate: new FlowGate(), sessionCount: 0 }, scheduleFlush: lane.scheduleFlush }
  const all = new ResendBuffers({
    refusals: new RefusalRecorder(),
    nodeId: A,
    incarnation: 1,
    publisher: scriptedPublisher([]),
    account,
    buffers: new BufferPool(),
    turn: { sliceMessages: 65_536 },
    timers,
    metadata: { servesAlone: false },
    localHandle: () => undefined,
    openLane: () => (isConnected ? peer : undefined),
  })
  all.windows.queuesMax = 1
  return {
    all,
    account,
    /** Returns the queue's buffer. */
    publishTo(uid, changes = {}) {
      const buffer = all.of(recordWith({ uid, leader: B, mirrors: [C], ...changes }))
      buffer.publish(messageOf('m'), undefined, 0)
      return buffer
    },
  }
}

describe('at a full wake window', () => {
  test.each([
    ['its own queue answers (WINDOW-5)', (buffer) => buffer.settle(1, 1, 1)],
    [
      'the window is replaced (WINDOW-3)',
      (_, all) => {
        for (let second = 0; second < 5; second += 1) all.tick()
      },
    ],
  ])('a publisher continues when %s', (_, release) => {
    const { all, publishTo } = open()
    publishTo(1)
    const buffer = publishTo(2)
    const gate = buffer.gateUntilAnswer()
    expect(gate.isShut).toBe(true)

    release(buffer, all)
    expect(gate.isShut).toBe(false)
    expect(buffer.shutGate).toBeUndefined()
  })

  test.each([
    ['has fallen asleep', (buffer) => buffer.fellAsleep()],
    ['has a new epoch', (_, all) => all.update(recordWith({ uid: 1, leader: B, mirrors: [C], epoch: 2 }))],
  ])('a queue that has answered counts again once it %s', (_, change) => {
    const { all, publishTo } = open()
    const buffer = publishTo(1)
    buffer.settle(1, 1, 1)

    change(buffer, all)

    expect(publishTo(1).shutGate).toBeDefined()
  })

  test('a publish to clean MQTT sessions does not wait', () => {
    expect(open().publishTo(1, { name: MQTT_NODE_PREFIX + B }).shutGate).toBeUndefined()
  })
})

test.each([
  [{ isConnected: false }, 'outage'],
  [{ isCongested: true }, 'overload'],
])('with a lane that has %j, publishers wait because of an %s', (lane, cause) => {
  expect(open(lane).publishTo(1).gate).toMatchObject({ isShut: true, cause })
})

test.each([
  ['q', true],
  [MQTT_NODE_PREFIX + B, false],
])('RESEND-6: the buffer of %s can be suspended once it is idle: %s', (name, canSuspend) => {
  const buffer = open().publishTo(1, { name })
  expect(buffer.canSuspend).toBe(false)

  buffer.settle(1, 1, 1)
  expect(buffer.canSuspend).toBe(canSuspend)
})

test.each([
  ['its queue is deleted', (all) => all.forget(1, false)],
  ['the node stops', (all) => all.close()],
])('a buffer is charged to its vhost until %s', (_, end) => {
  const { all, account, publishTo } = open()
  const buffer = publishTo(1)
  expect(account.ofVhost('/').bytesOf('remote')).toBeGreaterThan(0)

  end(all)
  all.laneChanged(B)
  expect(account.ofVhost('/').bytesOf('remote')).toBe(0)
  expect(all.find(1)).toBeUndefined()
  expect(buffer.takesPublishes, 'a new session does not revive it').toBe(false)
})
