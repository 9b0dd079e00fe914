import { plainToTable } from '@warren/codec'
import { describe, expect, test } from 'vitest'
import { type BasicPeer, queueDeclared, refusal, tune } from '../../test-support/peers/basic-peer.ts'
import { FROM_EXCHANGE, startedRun } from '../../test-support/peers/shovel-setup.ts'
import { Rotation } from '../amqp10/rotation.ts'
import { SKIPPED_TEXT } from '../carrying/carrier.ts'
import { ON_DEMAND } from '../parameters/shovel-parameter.ts'

const DEMAND = { [ON_DEMAND]: { 'poll-ms': 1000, 'needs-consumers': true } }

test('a run moves a message to its queue, and acknowledges it after the confirm', async () => {
  const { source, destination, owner, run } = await startedRun({
    definition: { 'dest-publish-properties': { app_id: 'mover' } },
  })
  expect(owner.running).toHaveBeenCalledWith('amqp:///from', 'amqp:///to')
  expect(source.received('basic.consume')).toMatchObject([{ queue: 'in', consumerTag: '' }])

  source.deliver()
  expect(destination.published).toMatchObject([
    { exchange: '', routingKey: 'out', mandatory: true, body: 'm1', properties: { appId: 'mover' } },
  ])
  expect(source.acked).toEqual([])

  destination.ack(1)
  expect(source.acked).toEqual([1])
  expect(run.progress.left).toBeUndefined()
})

describe('delete-after', () => {
  test.each([
    [3, undefined, 3],
    [9, 2, 2],
    ['queue-length', undefined, 5],
    ['queue-length', 2, 2],
    ['queue-length', 9, 5],
    ['never', undefined, undefined],
  ])('the limit %s with %s left from earlier runs and five ready messages leaves %s', async (limit, left, expected) => {
    const { run } = await startedRun({
      definition: { 'src-delete-after': limit },
      past: { left },
      script: { 'queue.declare': () => queueDeclared(5) },
    })
    expect(run.progress.left).toBe(expected)
  })

  test('a run ends when its last message is confirmed', async () => {
    const { source, destination, owner, run } = await startedRun({ definition: { 'src-delete-after': 2 } })
    source.deliver({}, {}, {})
    destination.ack(1)
    expect(run.progress.left).toBe(1)
    expect(owner.ended).not.toHaveBeenCalled()

    destination.ack(2)
    expect(destination.bodies).toEqual(['m1', 'm2'])
    expect(owner.ended.mock.calls).toMatchObject([[{ reason: undefined, left: 0 }]])
  })

  test('a run with nothing to move ends without a consumer', async () => {
    const { source, owner } = await startedRun({ definition: { 'src-delete-after': 'queue-length' } })
    expect(source.received('basic.consume')).toEqual([])
    expect(owner.ended.mock.calls).toMatchObject([[{ reason: undefined }]])
  })
})

describe('stopping', () => {
  test('the progress at a stop includes the confirms that were outstanding', async () => {
    const { network, source, destination, owner, run } = await startedRun({ definition: { 'src-delete-after': 5 } })
    source.deliver()
    run.stop()
    destination.ack(1)
    await network.pass()

    expect(source.acked).toEqual([1])
    expect(owner.stopped.mock.calls).toMatchObject([[{ left: 4 }]])
    expect(network.openCount).toBe(0)
  })

  test.each(['connection.open', 'queue.declare', 'basic.consume'])(
    'a run that is stopped during %s reports only its stop',
    async (kind) => {
      const script = { [kind]: (_: unknown, peer: BasicPeer) => (peer.address.vhost === 'from' ? 'hold' : undefined) }
      const { network, source, owner, run } = await startedRun({ script })
      source.release()
      run.stop()
      await network.pass()

      expect(owner.stopped).toHaveBeenCalledOnce()
      expect(owner.running).not.toHaveBeenCalled()
      expect(owner.ended).not.toHaveBeenCalled()
      expect(owner.ensureStored).not.toHaveBeenCalled()
      expect(network.openCount).toBe(0)
      expect(network.leases.size).toBe(0)
    },
  )

  test('a refused consumer ends the run once, and releases its connections and memory', async () => {
    const { network, owner } = await startedRun({ script: { 'basic.consume': () => refusal(403) } })
    expect(owner.ended.mock.calls).toMatchObject([[{ reason: 'source: refused' }]])
    expect(network.openCount).toBe(0)
    expect(network.leases.size).toBe(0)
  })

  test('nothing is consumed if the destination was lost while the source was opened', async () => {
    const { network, source, destination, owner } = await startedRun({
      definition: FROM_EXCHANGE,
      script: { 'queue.bind': () => 'hold' },
    })
    destination.socket.cut()
    source.release()
    await network.pass()

    expect(owner.ended.mock.calls).toMatchObject([[{ reason: 'destination: connection reset' }]])
    expect(source.methods.at(-1)?.kind).toBe('connection.close')
  })

  test.each([
    [1, expect.any(Rotation)],
    [0, undefined],
  ])(
    'a source that breaks with %i ready messages is inspected only if one may be the cause',
    async (ready, rotation) => {
      const { source, owner } = await startedRun({ script: { 'queue.declare': () => queueDeclared(ready) } })
      source.socket.cut()
      expect(owner.ended.mock.calls).toMatchObject([[{ rotation }]])
    },
  )
})

describe('a message that closes the channel (SHOVEL-5)', () => {
  async function stalledRun(isSingleMessage = true) {
    const parts = await startedRun({ isSingleMessage })
    parts.source.deliver()
    parts.destination.send(refusal(406))
    return parts
  }

  test('the first refusal ends the run', async () => {
    const { owner } = await stalledRun(false)
    expect(owner.ended.mock.calls).toMatchObject([[{ reason: 'destination: refused' }]])
  })

  test('the message is republished after the reconnect delay, and then the prefetch count is restored', async () => {
    const { network, source, owner } = await stalledRun()
    expect(owner.waiting).toHaveBeenCalledWith('destination: refused')

    await network.pass(5000)
    const [next] = network.openTo('to')
    next.ack(1)
    await network.pass()

    expect(next.bodies).toEqual(['m1'])
    expect(source.acked).toEqual([1])
    expect(source.received('basic.qos')).toMatchObject([{ prefetchCount: 1 }, { prefetchCount: 1000 }])
    expect(source.received('basic.cancel')).toHaveLength(1)
    expect(owner.running).toHaveBeenCalledTimes(2)
  })

  test('a stop cancels the retry', async () => {
    const { network, run } = await stalledRun()
    run.stop()
    await network.pass()
    expect(network.time.pendingTimers).toBe(0)
  })

  test('a stop during the retry is final', async () => {
    const { network, run, owner } = await stalledRun()
    network.script['queue.declare'] = () => 'hold'
    await network.pass(5000)

    network.openTo('to')[0].release()
    run.stop()
    await network.pass()
    expect(owner.running).toHaveBeenCalledOnce()
  })

  test('the run ends if the destination cannot be opened again', async () => {
    const { network, owner } = await stalledRun()
    network.script['connection.open'] = () => 'cut'
    await network.pass(5000)

    expect(owner.ended.mock.calls).toMatchObject([[{ reason: 'destination: connection reset' }]])
    expect(network.leases.size).toBe(0)
  })
})

describe('on demand', () => {
  test('the run consumes once the destination queue has a consumer', async () => {
    const { network, source, owner } = await startedRun({ definition: DEMAND })
    expect(source.received('basic.consume')).toEqual([])

    network.script['queue.declare'] = () => queueDeclared(0, 1)
    await network.pass(1000)
    expect(source.received('basic.consume')).toMatchObject([{ consumerTag: 'on-demand' }])
    expect(owner.ensureStored).not.toHaveBeenCalled()
  })

  test('a message that is too large to move has not vanished', async () => {
    const { network, source, destination, tally } = await startedRun({
      definition: DEMAND,
      script: { 'queue.declare': () => queueDeclared(1, 1), 'connection.start-ok': () => tune(4096) },
    })
    source.deliver({ properties: { headers: plainToTable({ large: 'x'.repeat(5000) }) } })
    destination.ack(1)
    network.script['queue.declare'] = () => queueDeclared(0, 1)
    await network.pass(2000)

    expect(network.warnings).toMatchObject([{ text: SKIPPED_TEXT }])
    expect(tally.source).toMatchObject({ vanished: 0, consumed: 0 })
  })

  test.each(['stop', 'failure'])('polling ends at a %s', async (cause) => {
    const { network, source, run } = await startedRun({ definition: DEMAND })
    if (cause === 'stop') run.stop()
    else source.socket.cut()
    await network.pass()
    expect(network.time.pendingTimers).toBe(0)
  })
})

test('demand is polled on the new destination after a message has closed the old one', async () => {
  const { network, source, destination, owner } = await startedRun({
    definition: DEMAND,
    isSingleMessage: true,
    script: { 'queue.declare': () => queueDeclared(1, 1) },
  })
  source.deliver()
  destination.send(refusal(406))
  await network.pass(5000)

  const [next] = network.openTo('to')
  const earlierQueries = next.received('queue.declare').length
  next.ack(1)
  await network.pass(1000)

  expect(next.received('queue.declare').length).toBeGreaterThan(earlierQueries)
  expect(owner.ended).not.toHaveBeenCalled()
})

test('a run that is stopped while its position is stored does not consume', async () => {
  const write = Promise.withResolvers<boolean>()
  const { network, run } = await startedRun({
    past: { stream: { timeMs: 0 } },
    ensureStored: () => write.promise,
    script: { 'connection.close': () => 'hold' },
  })
  run.stop()
  write.resolve(true)
  await network.pass()

  expect(network.basic[1].received('basic.consume')).toEqual([])
  expect(network.leases.size).toBe(0)
})
