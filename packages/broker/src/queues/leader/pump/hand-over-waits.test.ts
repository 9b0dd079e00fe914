import { describe, expect, test, vi } from 'vitest'
import { ledQueue } from '../../../../test-support/led-queue.ts'
import { B } from '../../../../test-support/queue-fakes.ts'
import { prepareHandOver } from './hand-over.ts'

async function open(declaration) {
  const led = await ledQueue(declaration)
  return { ...led, ready: vi.fn() }
}

describe('a queue is ready for a new leader', () => {
  test('at once if all consumers acknowledge', async () => {
    const { queue, subscribe, ready } = await open()
    subscribe(1)

    queue.prepareHandOver(ready)

    expect(ready).toHaveBeenCalledTimes(1)
  })

  test('as soon as its mirror has answered, and reports that once (HANDOVER-1)', async () => {
    const { queue, subscribe, ready, pass } = await open({ mirrors: [B] })
    subscribe(1, { noAck: true })

    queue.prepareHandOver(ready)
    await pass(1)
    expect(ready).toHaveBeenCalledTimes(1)

    await pass(1_000)
    expect(ready).toHaveBeenCalledTimes(1)
  })

  test.each([
    ['after a short wait for a client that does not settle', () => {}, 300],
    ['when it closes during that wait', (queue) => queue.close('leaderDown'), 20],
    ['when the node stops during that wait', (queue) => queue.stop(), 20],
  ])('%s', async (_, interrupt, waitMs) => {
    const { queue, subscribe, publish, ready, pass } = await open()
    subscribe(1)
    await publish('unacknowledged')
    subscribe(1, { noAck: true })
    queue.prepareHandOver(ready)
    await pass(20)
    expect(ready).not.toHaveBeenCalled()

    interrupt(queue)
    await pass(waitMs)
    expect(ready).toHaveBeenCalledTimes(1)
  })

  test('after a second if its mirrors never answer (HANDOVER-2)', async () => {
    const { queue, subscribe, ready, pass, cluster } = await open()
    subscribe(1, { noAck: true })

    prepareHandOver(queue, { timers: cluster.time, whenSafe() {} }, ready)
    await pass(999)
    expect(ready).not.toHaveBeenCalled()

    await pass(1)
    expect(ready).toHaveBeenCalledTimes(1)
  })
})

test('resuming twice does not end the hold of another hand-over', async () => {
  const { queue, subscribe, publish, ready, pass } = await open()
  const sink = subscribe(1, { noAck: true })
  queue.prepareHandOver(ready)
  queue.prepareHandOver(() => {})
  await pass(1)
  const [resume] = ready.mock.calls[0]

  resume()
  resume()
  await publish('m')

  expect(sink.seen).toEqual([])
})
