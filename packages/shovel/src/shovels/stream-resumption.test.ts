import { Code, described } from '@warren/amqp10'
import { symbolValue } from '@warren/amqp10-codec'
import { describe, expect, test } from 'vitest'
import { type BasicScript, queueDeclared, refusal } from '../../test-support/peers/basic-peer.ts'
import {
  AMQP10_MESSAGE,
  FROM_ADDRESS,
  FROM_EXCHANGE,
  type RunSetup,
  shovelSettings,
  startedRun,
  startsOf,
} from '../../test-support/peers/shovel-setup.ts'
import { hashBytes } from '../carrying/tally.ts'
import { KEEP_PROTOCOL, ON_DEMAND } from '../parameters/shovel-parameter.ts'
import { CLOCK_BEHIND_MS, firstPosition, needsPosition } from './stream-start.ts'

const POSITION = { offset: 10, timeMs: 60_000 }
const LAST = { 'src-consumer-args': { 'x-stream-offset': 'last' } }
const BACKLOG: BasicScript = { 'queue.declare': () => queueDeclared(3) }
/** A queue, unlike a stream, refuses a consumer with an offset. */
const QUEUE: BasicScript = {
  'basic.consume': (consume) =>
    consume.arguments.length > 0 ? refusal(406, "invalid arg 'x-stream-offset'") : undefined,
}
const OFFERS_EXPRESSIONS = { attach: { offered: symbolValue('AMQP_FILTEX_PROP_V1_0') } }
const NOT_STORED = { reason: 'source: the start position in the stream could not be stored' }
const failToStore = async () => false

describe('the first start (SHOVEL-9, SHOVEL-12)', () => {
  test.each([
    ['next', { timeMs: 95_000 }],
    ['30s', { timeMs: 65_000 }],
    ['1h', { timeMs: 0 }],
    ['first', undefined],
    [7, undefined],
  ])('the offset %s has the first position %j', (offset, position) => {
    expect(firstPosition(shovelSettings({ 'src-consumer-args': { 'x-stream-offset': offset } }), 100_000)).toEqual(
      position,
    )
  })

  test.each([
    FROM_EXCHANGE,
    { [KEEP_PROTOCOL]: {} },
    { [ON_DEMAND]: {} },
    { 'src-consumer-args': { 'x-stream-group': 'g' } },
  ])('a shovel with %j needs no position', (changes) => {
    expect(needsPosition(shovelSettings(changes))).toBe(false)
  })

  test('the run subscribes at once, but runs and reports offsets only once its start is stored', async () => {
    const write = Promise.withResolvers<boolean>()
    const { network, source, owner, run } = await startedRun({ ensureStored: () => write.promise, script: BACKLOG })
    source.deliver({ offset: 4 })
    expect(startsOf(source)).toEqual([undefined])
    expect(run.progress.stream).toEqual({ timeMs: network.time.wallMs() - CLOCK_BEHIND_MS })
    expect(owner.running).not.toHaveBeenCalled()

    write.resolve(true)
    await network.pass()
    expect(run.progress.stream).toMatchObject({ offset: 4 })
    expect(owner.running).toHaveBeenCalled()
  })

  test.each([undefined, POSITION])('a stream fails if its position %j cannot be stored', async (stream) => {
    const { owner } = await startedRun({ ensureStored: failToStore, past: { stream } })
    expect(owner.ended.mock.calls).toMatchObject([[NOT_STORED]])
  })

  test.each<[string, RunSetup]>([
    ['a queue that refuses the probe', { script: QUEUE }],
    [
      'a queue with an old position',
      { script: QUEUE, past: { stream: { ...POSITION, sample: { offset: 1, hash: 1 } } } },
    ],
    ['a local queue', { isLocalQueue: true }],
    [
      'a stream that is read from its first message',
      { definition: { 'src-consumer-args': { 'x-stream-offset': 'first' } }, script: BACKLOG },
    ],
  ])('%s runs without a stored position', async (_, setup) => {
    const { owner, network } = await startedRun({ ...setup, ensureStored: failToStore })
    expect(owner.running).toHaveBeenCalled()
    expect(network.openCount).toBe(2)
  })

  test('a local queue neither waits for the metadata nor is probed', async () => {
    for (const stream of [undefined, { ...POSITION, sample: { offset: 1, hash: 1 } }]) {
      const { owner, probes } = await startedRun({ isLocalQueue: true, past: { stream } })
      expect(owner.ensureStored).not.toHaveBeenCalled()
      expect(probes).toEqual([])
    }
  })

  test('a delivery without an offset shows that a failed write does not matter', async () => {
    const write = Promise.withResolvers<boolean>()
    const { network, source, owner, run } = await startedRun({ ensureStored: () => write.promise })
    source.deliver()
    write.resolve(false)
    await network.pass()

    expect(owner.running).toHaveBeenCalled()
    expect(run.progress.isQueue).toBe(true)
  })

  test('a position that a merge has stored meanwhile is passed to the next run', async () => {
    let progress = {}
    const ensureStored = async () => {
      progress = { stream: POSITION }
      return true
    }
    const { owner } = await startedRun({ ensureStored, stored: () => progress })
    expect(owner.ended.mock.calls).toMatchObject([[{ ...NOT_STORED, stream: POSITION }]])
  })
})

describe("a restart before the first message does not depend on the source's clock (SHOVEL-9)", () => {
  test.each([
    ['the number of messages', 2, 3],
    ['the last chunk, if retention has removed messages', 40, 40],
  ])('the position in a stream with messages follows from %s', async (_, lastChunk, offset) => {
    const { source, probes, run } = await startedRun({ script: BACKLOG })
    probes[0].deliver({ offset: lastChunk })

    expect(startsOf(probes[0])).toEqual(['last'])
    expect(startsOf(source), 'the first run starts as configured').toEqual([undefined])
    expect(run.progress.stream).toMatchObject({ offset })
  })

  test('an outdated count of zero does not make the next run move the whole stream', async () => {
    const { network, probes, run } = await startedRun()
    probes[0].deliver({ offset: 40 })
    await network.pass(60_000)

    expect(run.progress.stream).toEqual({ offset: 40, timeMs: expect.any(Number) })
  })

  test('a start at an age keeps its time, at which the next run looks for earlier chunks', async () => {
    const definition = { 'src-consumer-args': { 'x-stream-offset': '30s' } }
    const { probes, run } = await startedRun({ definition, script: BACKLOG })
    const { timeMs } = run.progress.stream
    probes[0].deliver({ offset: 2 })

    expect(run.progress.stream).toEqual({ offset: 2, timeMs })
  })

  test('over AMQP 1.0, a stream that delivers no last chunk is later read from its beginning', async () => {
    const { network, run } = await startedRun({ definition: FROM_ADDRESS, amqp10Script: OFFERS_EXPRESSIONS })
    await network.pass(2_000)

    expect(run.progress.stream).toEqual({ timeMs: 0 })
  })

  test.each([undefined, { timeMs: 60_000 }])(
    'a source that only confirms the filter, as a queue of RabbitMQ does, gives the probe no message: %j',
    async (stream) => {
      const { network, run } = await startedRun({ definition: FROM_ADDRESS, past: { stream } })
      const before = run.progress.stream
      await network.pass(2_000)

      const [, probe] = network.amqp10
      expect(probe.received('flow')).toEqual([])
      expect(probe.socket.isDestroyed).toBe(true)
      expect(run.progress.stream, 'it may still be a stream').toEqual({ timeMs: before.timeMs })
    },
  )

  test('a stream that reports messages is not taken for empty, however late its last chunk is', async () => {
    const { network, run } = await startedRun({ script: BACKLOG })
    const { stream } = run.progress
    await network.pass(10_000)

    expect(run.progress.stream).toEqual(stream)
  })

  test('a late answer of the probe does not replace the position of a delivery', async () => {
    const { source, probes, run } = await startedRun({ script: BACKLOG })
    source.deliver({ offset: 7 })
    probes[0].deliver({ offset: 2 })

    expect(run.progress.stream).toMatchObject({ offset: 7 })
  })

  test.each([
    ['has messages now is read from its beginning', BACKLOG, 0],
    ['still reports none is read by time', {}, 60],
  ])('a stream that was empty and %s', async (_, script, start) => {
    const first = await startedRun()
    const stream = { ...first.run.progress.stream, timeMs: 60_000 }
    const { source } = await startedRun({ script, past: { stream } })

    expect(startsOf(source)).toEqual([start])
  })
})

describe('the offset last', () => {
  test('a probe finds the offset of the last chunk', async () => {
    const { network, source, probes } = await startedRun({ definition: LAST, script: BACKLOG })
    probes[0].deliver({ offset: 8 })
    await network.pass()

    expect(startsOf(probes[0])).toEqual(['last'])
    expect(startsOf(source)).toEqual([8])
    expect(probes[0].socket.isDestroyed).toBe(true)
    expect(network.time.pendingTimers).toBe(0)
  })

  test.each<[string, RunSetup, number]>([
    ['an empty stream', {}, 0],
    ['a local queue', { isLocalQueue: true, script: BACKLOG }, 0],
    ['a source that refuses the probe', { script: { ...BACKLOG, ...QUEUE } }, 0],
    ['a stream that delivers nothing', { script: BACKLOG }, 30_000],
  ])('%s is consumed as configured', async (_, setup, waitMs) => {
    const { network, source } = await startedRun({ ...setup, definition: LAST })
    await network.pass(waitMs)
    expect(startsOf(source)).toEqual(['last'])
  })

  test('a lost probe ends the run', async () => {
    const { network, owner, probes } = await startedRun({ definition: LAST, script: BACKLOG })
    probes[0].socket.cut()
    await network.pass()

    expect(owner.ended.mock.calls).toMatchObject([[{ reason: 'source: connection reset' }]])
    expect(network.time.pendingTimers).toBe(0)
  })
})

describe('a later start (SHOVEL-10)', () => {
  test.each<[string, RunSetup]>([
    ['the previous run', { past: { stream: POSITION } }],
    ['the metadata', { stored: () => ({ stream: POSITION }) }],
    [
      'a remote stream with the name of a local queue',
      { past: { stream: POSITION }, isLocalQueue: true, definition: { 'src-uri': 'amqp://broker/from' } },
    ],
  ])('the run continues at the position of %s', async (_, setup) => {
    const { source, destination, probes, run, owner } = await startedRun(setup)
    expect(startsOf(source)).toEqual([10])
    expect(probes.map(startsOf), 'the next whole second').toEqual([[61]])
    expect(owner.ensureStored.mock.calls).toMatchObject([[{ stream: POSITION }]])

    source.deliver({ offset: 10 }, { offset: 11 })
    destination.ack(1)
    expect(run.progress.stream).toMatchObject({ offset: 11 })
  })

  test.each([
    [10, []],
    [undefined, []],
    [9, [{ timeMs: 55_000 }]],
  ])('a newer message at the offset %s restarts the run at %j', async (offset, restarts) => {
    const { probes, owner } = await startedRun({ past: { stream: POSITION } })
    probes[0].deliver({ offset })
    expect(owner.ended.mock.calls.map(([{ stream }]) => stream)).toEqual(restarts)
  })

  test('a run that is stopped during its probe stores and consumes nothing', async () => {
    const { network, probes, owner, run } = await startedRun({
      past: { stream: POSITION },
      script: { 'basic.consume': () => 'hold' },
    })
    probes[0].release()
    run.stop()
    await network.pass()

    expect(owner.ensureStored).not.toHaveBeenCalled()
    expect(network.leases.size).toBe(0)
  })

  test('over AMQP 1.0, the probe of a stream takes one message and closes', async () => {
    const { network } = await startedRun({ definition: FROM_ADDRESS, past: { stream: POSITION } })
    const [, probe] = network.amqp10
    expect(probe.received('flow')).toMatchObject([{ linkCredit: 1 }])

    probe.send('transfer', { handle: 0, deliveryId: 0 }, AMQP10_MESSAGE)
    await network.pass()
    expect(probe.socket.isDestroyed).toBe(true)
  })

  test('over AMQP 1.0, the probe of a queue takes no message', async () => {
    const amqp10Script = { attach: { source: described(Code.source, []) } }
    const { network, owner } = await startedRun({ definition: FROM_ADDRESS, past: { stream: POSITION }, amqp10Script })
    const [, probe] = network.amqp10

    expect(probe.received('flow')).toEqual([])
    expect(probe.socket.isDestroyed).toBe(true)
    expect(owner.running).toHaveBeenCalled()
  })
})

describe('the sample (SHOVEL-13)', () => {
  const sample = { offset: 5, hash: hashBytes(Buffer.from('known'), 0, 5) }
  const past = { stream: { ...POSITION, sample }, start: { timeMs: 123 } }

  test.each([
    [5, 'known', []],
    [6, 'other', []],
    [undefined, 'other', []],
    [5, 'other', [past.start]],
    [4, 'known', [past.start]],
  ])('the offset %s with the body %s restarts the run at %j', async (offset, body, restarts) => {
    const { probes, owner } = await startedRun({ past })
    probes[1].deliver({ offset, body }, { offset: 0, body: 'only the first delivery counts' })

    expect(startsOf(probes[1])).toEqual([5])
    expect(owner.ended.mock.calls.map(([{ stream }]) => stream)).toEqual(restarts)
  })

  test('the stored start takes precedence over that of the previous run', async () => {
    const { run } = await startedRun({ past, stored: () => ({ start: { timeMs: 7 } }) })
    expect(run.progress.start).toEqual({ timeMs: 7 })
  })

  test('the sample is replaced only after it has been recognised', async () => {
    const { source, probes, run } = await startedRun({ past })
    source.deliver({ offset: 10 })
    expect(run.progress.stream?.sample).toEqual(sample)

    probes[1].deliver({ offset: 5, body: 'known' })
    source.deliver({ offset: 11 })
    expect(run.progress.stream?.sample).toMatchObject({ offset: 11 })
  })
})
