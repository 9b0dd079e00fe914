import { describe, expect, test, vi } from 'vitest'
import { openScripted, STREAM } from '../../test-support/scripted-node.ts'
import { contentOf } from '../../test-support/scripted-queue.ts'

/** A meter that lets `left` messages pass. */
class ScriptedMeter {
  readonly owner = { kind: 'vhost', name: '/' }
  readonly reachedLimit = ['rate', 5]
  readonly waiters = new Set()
  left = 0
  bytes = 0
  isOpen = () => this.left > 0
  wait = (waiter) => this.waiters.add(waiter)
  forget = (waiter) => this.waiters.delete(waiter)

  count(messages: number, bytes: number): void {
    this.left -= messages
    this.bytes += bytes
  }

  admitWaiters(): void {
    for (const waiter of [...this.waiters]) {
      this.waiters.delete(waiter)
      this.count(waiter.messages, waiter.bytes)
      waiter.passed()
    }
  }
}

function start(lefts: readonly number[], table = {}) {
  const opened = openScripted(table, { messageBytesMax: 10 })
  const meters = lefts.map((left) => Object.assign(new ScriptedMeter(), { left }))
  opened.node.context.meters = { isOn: true, generation: 1, of: () => meters }
  return { ...opened, meters, throttle: opened.client.session.throttle }
}

test.each([
  [[1, 9], 0],
  [[9, 1], 1],
])('with the allowances %j a second publish waits only for meter %i, and counts once in each', (lefts, exhausted) => {
  const { node, client, channel, meters, throttle } = start(lefts)

  client.publish()
  client.publish()
  expect(node.run()).toEqual(['published to q'])
  expect(channel.isBusy).toBe(true)
  expect(throttle.reason).toBe("the limit rate (5) of vhost '/' is reached")

  meters[exhausted].admitWaiters()
  expect(node.run()).toEqual(['published to q'])
  expect(throttle.reason).toBeUndefined()
  for (const { bytes } of meters) expect(bytes).toBe(2 * contentOf().length)
})

test('a wait does not end during its call, even if the meter has been refilled', () => {
  const { meters, throttle } = start([0])
  const passed = vi.fn()
  throttle.tryPass(1, 1)
  meters[0].left = 1

  throttle.wait(1, 1, passed)

  expect(passed).not.toHaveBeenCalled()
})

test('the publish of a closed connection leaves its meter and never passes', () => {
  const { client, meters, throttle } = start([0])
  const passed = vi.fn()
  throttle.tryPass(1, 1)
  throttle.wait(1, 1, passed)
  const [waiter] = meters[0].waiters

  client.connection.close()
  waiter.passed()

  expect(meters[0].waiters.size).toBe(0)
  expect(passed).not.toHaveBeenCalled()
})

describe('stream entries', () => {
  const entryOf = (bytes: number) => ({
    source: Buffer.from([0, 0, 0, bytes, ...Array(bytes).fill(1)]),
    start: 0,
    end: 4 + bytes,
  })

  function startPublisher() {
    const started = start([1], STREAM)
    const opened = vi.fn()
    started.channel.streams.openPublisher({ id: 1, name: '', stream: 'q' }, {}, opened)
    return { ...started, publisher: opened.mock.calls[0][0] }
  }

  test('a batch ends at the limit, and only the first entry of the next one waits', () => {
    const { publisher, channel, meters } = startPublisher()
    const checkTwo = () => {
      publisher.admit(true)
      return [1, 2].map(() => publisher.check(entryOf(1)))
    }

    expect(checkTwo()).toEqual([undefined, 'batchFull'])
    expect(channel.isBusy).toBe(false)

    publisher.admit(true)
    publisher.check(entryOf(1))
    expect(channel.isBusy).toBe(true)

    meters[0].admitWaiters()
    expect(checkTwo()).toEqual([undefined, 'batchFull'])
  })

  test('an entry within the rate is still checked for its size', () => {
    expect(startPublisher().publisher.check(entryOf(11))).toMatchObject({ isTooLarge: true })
  })
})
