import { EPOCH_INDEXES, MessageRef } from '@warren/kernel'
import { expect, test } from 'vitest'
import { scriptedPublisher, scriptedQueue } from '../../../../../test-support/scripted-leader.ts'
import { messageOf } from '../../../../../test-support/wire-records.ts'
import {
  PRODUCE_CONFIRMED,
  PRODUCE_HAD,
  PRODUCE_LATE,
  PRODUCE_REDELIVERED,
} from '../../../records/wire/resend-codec.ts'
import { ProducerIntake } from './producer-intake.ts'

/** The leader of epoch 3. It has the messages of epoch 2 up to index 50, and the producer's sequences 1 and 3. */
function open() {
  const events: string[] = []
  const queue = scriptedQueue(7, 3)
  queue.notes.producers.inherited = [{ epoch: 2, lastIndex: 50 }]
  const producer = queue.notes.producers.admit('b', 1)
  for (const sequence of [1, 3]) producer.take(sequence, false)
  const publisher = scriptedPublisher(events)
  const causes: string[] = []
  const answer = (sequence: number, failure?: { cause: string }) => {
    events.push(`${failure === undefined ? 'ack' : 'nack'} ${sequence}`)
    if (failure !== undefined) causes.push(failure.cause)
  }
  const intake = new ProducerIntake({ queue, producer, publisher, answer })
  function take({
    sequence = 4,
    firstEpoch = 3,
    flags = PRODUCE_CONFIRMED,
    origin = 0,
    isPersistent = true,
  } = {}): void {
    intake.take(sequence, firstEpoch, flags, origin, messageOf('m', isPersistent))
  }
  return { events, causes, queue, producer, publisher, intake, take }
}

const FORWARDED = { firstEpoch: 2, flags: PRODUCE_CONFIRMED | PRODUCE_HAD, origin: 51 }
const LATE = { ...FORWARDED, flags: PRODUCE_CONFIRMED | PRODUCE_HAD | PRODUCE_LATE }

test.each([
  ['is new', {}, ['m', 'ack 4']],
  ['an earlier leader may have delivered', { firstEpoch: 2 }, ['m*', 'ack 4']],
  ['the queue already has', { sequence: 3 }, ['ack 3']],
  ['the queue has skipped', { sequence: 2 }, ['nack 2']],
  ['was first sent before the queue knew its producers', { firstEpoch: 1 }, ['nack 4']],
  ['the previous leader forwards', FORWARDED, ['m', 'ack 4']],
  [
    'the previous leader has delivered',
    { ...FORWARDED, flags: PRODUCE_CONFIRMED | PRODUCE_HAD | PRODUCE_REDELIVERED },
    ['m*', 'ack 4'],
  ],
  ['the previous leader has replicated (FORWARD-1)', { ...FORWARDED, origin: 50 }, ['ack 4']],
  ['a leader from before a gap forwards (FORWARD-1)', { ...FORWARDED, firstEpoch: 1 }, ['nack 4']],
  ['is forwarded too late (FORWARD-3)', LATE, ['nack 4']],
  ['is forwarded too late, but was replicated (FORWARD-3)', { ...LATE, origin: 50 }, ['ack 4']],
])('a publish that %s is enqueued at most once, and answered once', (_, publish, expected) => {
  const { events, publisher, take } = open()
  take(publish)
  publisher.report()
  expect(events).toEqual(expected)
})

test.each([
  ['refused', ['nack 4']],
  ['duplicate', ['ack 4']],
  ['discarded', ['ack 4']],
  [{ isNacked: true }, ['m', 'nack 4']],
])('a publish that the queue admits as %j gives %j', (verdict, expected) => {
  const { events, queue, publisher, take } = open()
  queue.verdict = verdict
  take({ flags: PRODUCE_CONFIRMED })
  publisher.report()
  expect([events, queue.confirmWishes]).toEqual([expected, [true]])
})

test.each([
  [true, true, [4]],
  [true, false, undefined],
  [false, true, undefined],
])(
  'the sequence of a replicated forward is taken, and logged only if durable (%s) and persistent (%s)',
  (isDurable, isPersistent, logged) => {
    const { queue, producer, take } = open()
    queue.isDurable = isDurable
    take({ ...FORWARDED, origin: 50, isPersistent })
    expect([producer.fateOf(4), producer.takeChangedNote()?.lasts]).toEqual(['taken', logged])
  },
)

test('a publish is confirmed only when all its parts are safe', () => {
  const { events, publisher, take } = open()
  take()
  publisher.report('partDone', 1)
  expect(events).toEqual(['m'])
})

test.each(['partDone', 'partFailed'] as const)('a replaced leader answers nothing (%s)', (outcome) => {
  const { events, publisher, intake, take } = open()
  take()
  intake.close()
  publisher.report(outcome)
  expect(events).toEqual(['m'])
})

test.each([
  ['partDone', false, ['m', 'ack 4']],
  ['partFailed', false, ['m', 'nack 4']],
  ['partFailed', true, ['m']],
])(
  'a publish keeps its queue open until %s, with a closed intake: %s (VISIT-1, MIRROR-7)',
  (outcome, isClosed, expected) => {
    const { events, queue, publisher, intake, take } = open()
    Object.assign(queue, { pins: 0, mirrors: { cannotForm: true } })
    take()
    expect(queue.pins).toBe(1)

    if (isClosed) intake.close()
    publisher.report(outcome)
    expect(queue.pins).toBe(0)
    expect(events).toEqual(expected)
  },
)

test('a last index beyond the ranges of the previous epoch confirms no forwarded message (FORWARD-5)', () => {
  const { events, queue, publisher, take } = open()
  queue.notes.producers.inherited = [{ epoch: 2, lastIndex: 3 * 2 ** 32 + 1 }]

  take(FORWARDED)
  publisher.report()

  expect(events).toEqual(['nack 4'])
})

test.each([
  [50, ['ack 4']],
  [51, ['m*', 'ack 4']],
])('the leader before the previous one forwards index %i (FORWARD-1)', (origin, expected) => {
  const { events, queue, publisher, take } = open()
  queue.notes.producers.inheritedText = `1 50 2 ${2 * EPOCH_INDEXES + 9}`

  take({ ...FORWARDED, firstEpoch: 1, origin })
  publisher.report()

  expect(events).toEqual(expected)
})

const UNKNOWN_FORWARD = { firstEpoch: 1, flags: PRODUCE_HAD, origin: EPOCH_INDEXES + 1 }

test.each([
  ['was first sent before a restart', { firstEpoch: 1 }, ['m*', 'ack 4']],
  ['the queue may lack', { sequence: 2 }, ['m*', 'ack 2']],
  ['a leader from before a gap forwards', UNKNOWN_FORWARD, ['m*', 'ack 4']],
  ['the queue holds under its former index', { ...UNKNOWN_FORWARD, origin: EPOCH_INDEXES + 2 }, ['ack 4']],
])('a publish without a confirm that %s is not dropped', (_, publish, expected) => {
  const { events, queue, publisher, take } = open()
  queue.holds = (index) => index === EPOCH_INDEXES + 2

  take({ flags: 0, ...publish })
  publisher.report()

  expect(events).toEqual(expected)
})

test.each([0, PRODUCE_CONFIRMED])('a publish that a full queue has refused stays refused (flags: %i)', (flags) => {
  const { events, causes, queue, take } = open()
  queue.record.settings.overflow = 'reject-publish'

  take({ sequence: 2, firstEpoch: 2, flags })

  expect(events).toEqual(['nack 2'])
  expect(causes).toEqual(['maxLength'])
})

test.each(['duplicate', 'discarded'])(
  'a %s publish leaves the mirrors no gap in the sequences (SEQUENCE-1)',
  (verdict) => {
    const { queue, take } = open()
    const notes: string[] = []
    Object.assign(queue, { mirrors: { noted: ([, text]) => notes.push(text) }, verdict })
    take({ sequence: 4 })
    queue.verdict = { isNacked: false }

    for (const sequence of [5, 6]) take({ sequence })

    expect(notes, 'the number, the highest sequence, and the runs').toEqual(['1 4 1 1 3 4'])
  },
)

test('a publish that is held while its queue loads keeps the time that it has waited', () => {
  const { queue, publisher, intake } = open()
  const waiting: (() => void)[] = []
  const transactions = { whenLoaded: (done: () => void) => waiting.push(done) }
  const admission = Object.assign(queue.admission, { isLoading: true, transactions })
  const sent = messageOf('m', true)
  const record = Buffer.alloc(sent.recordBytes)
  sent.write(record, 0)
  const message = new MessageRef()
  message.read(record, 0, record.length)
  message.waited(300)

  intake.take(4, 3, PRODUCE_CONFIRMED, 0, message)
  expect(publisher.lastMessage).toBeUndefined()
  admission.isLoading = false
  for (const done of waiting) done()

  expect(publisher.lastMessage?.arrivalAt(1_000)).toBe(700)
})
