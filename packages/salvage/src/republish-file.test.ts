import { crc32 } from 'node:zlib'
import type { ConfirmParts } from '@warren/broker'
import { MQTT_RETAINED_QUEUE, type QueueRecord } from '@warren/model'
import { expect, test, vi } from 'vitest'
import { SalvageNode } from '../test-support/salvage-node.ts'
import { SalvageStore } from './files/salvage-store.ts'
import { type PublishOutcome, republishFile } from './republish-file.ts'
import type { SalvagePort } from './salvage-port.ts'
import { SalvageWindow } from './salvage-window.ts'

const WINDOW_MAX = 16_384
const waiting = (reason: string) => ({ kind: 'waiting', reason })
const bodies = (count: number, bytes = 1): string[] => new Array(count).fill('m'.repeat(bytes))

/** One attempt. The queue confirms each message at once if `isConfirming`, and otherwise when the test answers. */
class Attempt extends SalvageNode {
  isConfirming = false
  isStopped = false
  target: QueueRecord | string = { settings: {} } as QueueRecord
  outcome: PublishOutcome | undefined = undefined
  leaderClock: object | undefined = undefined
  sent = 0
  /** The number of messages that each report of progress has added. */
  readonly progress: number[] = []
  readonly unanswered: ((isSafe: boolean) => void)[] = []
  readonly port = {
    isBlocked: () => false,
    gate: undefined as object | undefined,
    publish: (_queue: unknown, _message: unknown, tracker: ConfirmParts, seqNo: number) => {
      this.sent += 1
      tracker.expect(seqNo, 1)
      if (this.isConfirming) tracker.partDone(seqNo)
      else
        this.unanswered.push((isSafe) =>
          isSafe ? tracker.partDone(seqNo) : tracker.partFailed(seqNo, { cause: 'leaderUnreachable' }),
        )
      return this.port.gate
    },
  }

  async begin(messages: readonly string[], facts = {}, window = new SalvageWindow(0)): Promise<this> {
    await this.keep('1', messages, facts)
    const store = await SalvageStore.open(this.disk)
    const options = {
      entry: (await store.entries()).entries[0],
      port: this.port as unknown as SalvagePort,
      leaderClock: this.leaderClock,
      target: () => this.target,
      isStopped: () => this.isStopped,
      advanced: (_: unknown, published: number) => this.progress.push(published),
    }
    void republishFile({ ...options, window, store, crc32, clock: this.time, timers: this.time }).then((outcome) => {
      this.outcome = outcome
    })
    await this.pass(0)
    return this
  }

  async answer(isSafe: boolean, count = this.unanswered.length): Promise<void> {
    for (const answer of this.unanswered.splice(0, count)) answer(isSafe)
    await this.pass(0)
  }

  /** The number of messages that the facts file has left. */
  async left(): Promise<number | undefined> {
    return (await (await SalvageStore.open(this.disk)).entries()).entries[0]?.facts.messages
  }
}

const confirming = () => Object.assign(new Attempt(), { isConfirming: true })

test('the last confirm ends the attempt, which removes its file and leaves no timer or open file', async () => {
  const attempt = await new Attempt().begin(bodies(2))
  await attempt.answer(true)
  const { openFiles } = await attempt.disk.subdirectory('kept-aside')
  expect(attempt.outcome).toEqual({ kind: 'done' })
  expect(await attempt.files()).toEqual([])
  expect(openFiles).toBe(0)
  expect(attempt.time.pendingTimers).toBe(0)
})

test.each([
  ['64 messages', bodies(200), {}, [64, 128, 192]],
  ['256 KiB', bodies(20, 60_000), {}, [5, 10, 15]],
  ['64 messages, where 64 skipped ones count as one', bodies(400, 3_000), { held: [[1, 128]] }, [62, 126, 190]],
])('a pause for the clients follows every %s', async (_, messages, facts, expected) => {
  const attempt = await confirming().begin(messages, facts)
  const sent: number[] = []
  while (sent.length < 3) {
    sent.push(attempt.sent)
    await attempt.pass(5)
  }
  expect(sent).toEqual(expected)
})

test('progress is saved once a second, and at the end (SALVAGE-2)', async () => {
  const attempt = await confirming().begin(bodies(400))
  const left: unknown[] = []
  for (const ms of [994, 6, 994, 6]) {
    attempt.time.skip(ms)
    await attempt.time.nextTimer().then(() => left.push(attempt.progress.length))
    if (left.length === 2) expect(await attempt.left()).toBeLessThan(400)
  }
  await attempt.pass(100)
  expect(left).toEqual([0, 1, 1, 2])
  expect(attempt.progress).toEqual([192, 128, 80])
})

test.each([
  ['256 messages', bodies(300), 256],
  ['1 MiB', bodies(20, 100_000), 10],
])(
  'at most %s are unconfirmed, and the attempt gives up on a queue that does not answer',
  async (_, messages, count) => {
    const attempt = await new Attempt().begin(messages)
    await attempt.pass(100)
    expect(attempt.sent).toBe(count)
    await attempt.answer(true, 1)
    await attempt.pass(60_100)
    await attempt.answer(true)
    expect(attempt.outcome).toEqual(waiting('the queue does not answer'))
    expect(attempt.sent).toEqual(count + 1)
    expect(await attempt.left()).toEqual(messages.length - count - 1)
  },
)

test('the attempt waits a minute for the last confirm, and saves nothing without progress', async () => {
  const attempt = await new Attempt().begin(bodies(1))
  await attempt.pass(59_999)
  expect(attempt.outcome).toBeUndefined()
  await attempt.pass(1)
  expect(attempt.outcome).toEqual(waiting('the queue does not answer'))
  expect(attempt.progress).toEqual([])
})

test('nothing more is sent after a refusal, and a shut gate does not delay the end (SALVAGE-1)', async () => {
  const attempt = new Attempt()
  const waiters = new Set()
  attempt.port.gate = { isShut: true, wait: waiters.add.bind(waiters), forget: waiters.delete.bind(waiters) }
  await attempt.begin(bodies(3))
  await attempt.answer(false)
  expect(attempt.outcome).toEqual(waiting('the queue refuses them'))
  expect(attempt.sent).toBe(1)
  expect(await attempt.left()).toBe(3)
  expect(waiters.size).toBe(0)
})

test('the attempt ends with the reason why its queue has stopped being a target, and saves its progress', async () => {
  const attempt = await confirming().begin(bodies(70))
  attempt.target = 'the queue is down'
  await attempt.pass(5)
  expect(attempt.outcome).toEqual(waiting('the queue is down'))
  expect(await attempt.left()).toBe(6)
})

test.each([
  [false, { kind: 'done' }, 1],
  [true, waiting('the node is stopping'), 0],
])('nothing is sent during an alarm, which is awaited unless the node stops: %s', async (isStopped, outcome, sent) => {
  const attempt = confirming()
  attempt.port.isBlocked = () => true
  await attempt.begin(bodies(1))
  await attempt.pass(2_000)
  expect(attempt.sent).toBe(0)
  attempt.isStopped = isStopped
  attempt.port.isBlocked = () => isStopped
  await attempt.pass(500)
  expect(attempt.outcome).toEqual(outcome)
  expect(attempt.sent).toEqual(sent)
})

test.each([false, true])(
  'a stopping node keeps the file, and waits for no confirm (answered: %s)',
  async (isAnswered) => {
    const attempt = await new Attempt().begin(bodies(1))
    attempt.isStopped = true
    await (isAnswered ? attempt.answer(true) : attempt.pass(500))
    expect(attempt.outcome !== undefined).toBe(true)
    expect(await attempt.left()).toEqual(isAnswered ? 0 : 1)
  },
)

test('skipped messages count as progress, until the node stops', async () => {
  const attempt = await confirming().begin(bodies(70), { held: [[65, 6]] })
  attempt.isStopped = true
  const skipping = await confirming().begin(bodies(3), { held: [[1, 3]] })
  await attempt.pass(5)
  expect(skipping.progress).toEqual([3])
  expect(attempt.progress).toEqual([64])
  expect(attempt.outcome).toEqual(waiting('the node is stopping'))
})

test.each([
  ['sent', undefined],
  ['skipped', [[2, 1]]],
])('no message is %s once 16,384 have followed an unanswered one', async (_, held) => {
  const window = new SalvageWindow(0)
  for (let later = 1; later < WINDOW_MAX; later += 1) window.skip(1e6 + later, 1e6 + later + 1) // As in an earlier attempt.
  const attempt = await new Attempt().begin(bodies(2), { held }, window)
  await attempt.pass(60_100)
  expect(attempt.sent).toBe(1)
  expect(window.size).toEqual(WINDOW_MAX)
  await attempt.answer(true)
  expect(attempt.outcome).toEqual(waiting('the queue does not answer'))
  expect(await attempt.left()).toBe(1)
})

test.each([
  [MQTT_RETAINED_QUEUE, 'oldSite', true],
  [MQTT_RETAINED_QUEUE, undefined, true],
  ['q', 'oldSite', false],
])('only retained messages are marked (RETAINED-4): %s, %s', async (name, promotion, isMarked) => {
  const attempt = Object.assign(confirming(), { target: { name, settings: {} } })
  const publish = vi.spyOn(attempt.port, 'publish')

  await attempt.begin(bodies(1), { promotion })

  expect(publish.mock.calls[0][1].isDeadLetter).toBe(isMarked)
})

test("a retained message has a time of the leader's clock, however long its transit takes (RETAINED-4)", async () => {
  async function arrivalOf(aheadMs: number, receivedMs: number): Promise<number> {
    const target = { name: MQTT_RETAINED_QUEUE, leader: 'a', settings: {} }
    const attempt = Object.assign(confirming(), { target, leaderClock: { node: 'a', aheadMs } })
    const publish = vi.spyOn(attempt.port, 'publish')
    await attempt.begin(bodies(1), { promotion: 'oldSite' })
    return publish.mock.calls[0][1].arrivalAt(attempt.time.wallMs() + receivedMs)
  }

  expect((await arrivalOf(70, 9_000)) - (await arrivalOf(0, 1))).toBe(70)
})
