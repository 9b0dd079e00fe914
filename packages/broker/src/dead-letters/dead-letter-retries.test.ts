/** `DeadLetterWriter` alone: its retries, its record of waiting messages, and the targets that it skips. */
import { contentExchange, contentFrontEnd, contentRoutingKey } from '@warren/codec'
import { type MessageRef, NO_TTL } from '@warren/kernel'
import { SCHEDULE_QUEUE } from '@warren/model'
import { type DeadMessage, Endings } from '@warren/queue'
import { expect, test } from 'vitest'
import { PublishingNode } from '../../test-support/fake-nodes/publishing-node.ts'
import { messageOf } from '../../test-support/fake-nodes/test-message.ts'
import { headAndContent } from '../../test-support/wire-records.ts'
import type { Content } from './dead-letter.ts'
import { DeadLetterWriter } from './dead-letter-writer.ts'

/** The queue `source` dead-letters to the queues in each message's routing key. The queues `q` and `r` exist. */
class Source extends PublishingNode {
  /** The indexes of the messages that have left the queue. */
  readonly gone: number[] = []
  readonly endings = new Endings(
    { gone: ({ indexes }) => this.gone.push(indexes[0]) },
    { forget: () => {} } as never,
    undefined,
  )
  /** The turns of the messages that are recorded for the next leader. */
  readonly recorded = new Set<number>()
  readonly notes = {
    lastTurn: 0,
    capacity: 100_000,
    add: (messages: readonly DeadMessage[]) => {
      for (const { turn } of messages) this.recorded.add(turn)
      this.notes.lastTurn = messages.at(-1)?.turn ?? this.notes.lastTurn
    },
    forget: (turn: number) => this.recorded.delete(turn),
  }
  /** The buffers of body copies that are in use. */
  readonly pinned = new Set<Buffer>()
  readonly settings: object
  readonly writer: DeadLetterWriter
  annotated = (stored: Content): Content => stored
  readonly #stored: object[] = []
  #isFlushScheduled = false

  constructor(settings = {}, name = 'source') {
    super()
    const record = this.declare(name, 1, { deadLetterExchange: 'dead', ...settings })
    this.declare('q', 2)
    this.declare('r', 3)
    this.settings = record.settings
    this.endings.isDeadLettering = true
    const messageLog = {
      located: {},
      isInMemory: () => true,
      locate: (position: number) => Object.assign(messageLog, { located: this.#stored[position] }),
      buffers: {
        takeAdoptable: (bytes: number) => [...this.pinned.add(Buffer.alloc(bytes))].at(-1),
        hold: (source: Buffer, start: number, end: number) => Buffer.from(source.subarray(start, end)),
        unpin: (buffer: Buffer) => this.pinned.delete(buffer),
      },
    }
    const source = {
      record,
      scheduleFlush: () => this.scheduleFlush(),
      countUnroutable: () => {},
      annotated: (_: number, stored: Content) => this.annotated(stored),
    }
    this.writer = new DeadLetterWriter(source, this.endings, this.notes, { ...this.dependencies, messageLog } as never)
  }

  /** As the queue's pump, which runs at the end of the turn. */
  scheduleFlush(): void {
    if (this.#isFlushScheduled) return
    this.#isFlushScheduled = true
    this.time.soon(() => {
      this.#isFlushScheduled = false
      if (this.endings.waitingCount > 0 || this.endings.table.size > 0) this.writer.write()
    })
  }

  /** Lets messages expire, with indexes from 1. A text is a routing key, a colon and a body. */
  expire(...messages: (string | MessageRef)[]): this {
    for (const each of messages) {
      const [routingKey, body] = String(each).split(':')
      const message = typeof each === 'string' ? messageOf(body, { exchange: 'x', routingKey }) : each
      const buffer = headAndContent(message)
      this.#stored.push({
        buffer,
        recordStart: 0,
        contentStart: buffer.length - message.contentEnd,
        contentEnd: buffer.length,
      })
      this.endings.end(this.#stored.length, this.#stored.length - 1, 0, 'expired')
    }
    this.scheduleFlush()
    return this
  }

  /** The message leaves the queue, as after damage on the disk. */
  lose(index: number): void {
    this.endings.table.take(index)
  }

  /** Lets time pass. Each barrier shows that the metadata is current. */
  pass(ms = 0): this {
    for (const stepMs of [0, ms]) {
      this.time.advance(stepMs)
      this.run()
      while (this.barriers.length > 0) this.endBarrier()
    }
    return this
  }

  get waiting() {
    return { blocked: this.writer.blockedCount, recorded: [...this.recorded] }
  }
}

const FLOWING = { blocked: 0, recorded: [] }
const RETAINING = { keepDropped: { ms: 700 } }
const RETENTION_QUEUE = 'amq.dropped.source'
const many = (count: number, text: string): string[] => new Array(count).fill(text)

test('after a refusal, the target gets nothing for a second, and only the targets that lack a message get it (DEADLETTER-2)', () => {
  const source = new Source().expire('q,r:a', 'q:b', 'q:c').pass()
  expect([source.waiting, source.confirm('q:a', 'q:b')]).toEqual([FLOWING, ['q:a', 'r:a', 'q:b', 'q:c']])
  source.expire('q:d').pass(999)
  expect([source.sent, source.gone, source.waiting]).toEqual([[], [3], { blocked: 3, recorded: [1, 2, 4] }])
  expect(source.pass(1).confirm(), 'the oldest message alone').toEqual(['q:a'])
  expect(source.confirm()).toEqual(['q:b', 'q:d'])
  expect([source.gone, source.expire('q:e').pass().waiting]).toEqual([[3, 1, 2, 4], FLOWING])
})

test('a refused message is recorded at once, and a further refusal does not shorten the next pause', () => {
  const source = new Source().expire('q:a', 'q:b').pass()
  source.sent.shift()?.answer(false)
  expect(source.pass(500).waiting).toEqual({ blocked: 2, recorded: [1, 2] })
  source.confirm('q:b')
  expect(source.pass(500).confirm('q:a')).toEqual(['q:a'])
  expect(source.pass(999).sent).toEqual([])
})

test('nothing overtakes a message that one target has refused while another has yet to answer (DEADLETTER-2)', () => {
  const source = new Source().expire('q,r:a').pass()
  source.sent.shift()?.answer(false)
  expect(source.expire('q:b').pass().confirm()).toEqual(['r:a'])
  expect([...source.pass(1_000).confirm(), ...source.confirm()]).toEqual(['q:a', 'q:b'])
})

/** Confirms publishes until none is left, and returns their texts. */
function confirmAll(source: Source): string[] {
  const texts: string[] = []
  while (source.sent.length > 0) texts.push(...source.confirm())
  return texts
}

const numbered = (count: number, key: string): string[] => Array.from({ length: count }, (_, i) => `${key}:${i}`)

test('a full target holds up only its own messages, and each retry is one publish (DEADLETTER-5)', () => {
  const source = new Source()
  source.refusing.add('q')
  source.expire(...numbered(300, 'q,r'), 'r:last').pass()
  expect(confirmAll(source)).toEqual(['q:0', ...numbered(300, 'r'), 'r:last'])
  expect(source.gone).toEqual([301])
  expect(source.writer.blockingQueues).toEqual([2])
  expect(source.writer.blockedMessages()).toHaveLength(300)
  expect(source.recorded.size).toBe(300)
  for (let retry = 0; retry < 3; retry += 1) expect(source.pass(1_000).confirm()).toEqual(['q:0'])

  source.refusing.clear()
  source.pass(1_000).expire('q:new').pass()
  expect(confirmAll(source)).toEqual([...numbered(300, 'q'), 'q:new'])
  expect(source.waiting).toEqual(FLOWING)
  expect(source.writer.blockingQueues).toEqual([])
})

test('a message that the selectors of all its targets exclude has no target (DEADLETTER-3)', () => {
  const source = new Source(RETAINING)
  source.declare('picky', 4, { selector: "colour = 'red'" })
  source.declare(RETENTION_QUEUE, 5)
  source.expire('picky:a', 'picky,q:b').pass()
  expect(confirmAll(source.pass()).sort()).toEqual([`${RETENTION_QUEUE}:a`, 'picky:b', 'q:b'])
})

test('a target that fills up again during its retries gets the rest in order (DEADLETTER-2)', () => {
  const source = new Source().expire('q:first').pass()
  source.confirm('q:first')
  source.expire(...numbered(40, 'q')).pass(1_000)
  source.confirm()
  expect(source.confirm(...numbered(16, 'q').slice(5))).toEqual(numbered(16, 'q'))
  expect(confirmAll(source.pass(1_000))).toEqual(numbered(40, 'q').slice(5))
})

test('of two blocked targets, the one that recovers gets its messages (DEADLETTER-5)', () => {
  const source = new Source().expire('q,r:a').pass()
  source.confirm('q:a', 'r:a')
  source.expire('q,r:b').pass(1_000)
  expect(source.confirm('q:a')).toEqual(['q:a', 'r:a'])
  expect(confirmAll(source)).toEqual(['r:b'])
  expect(source.gone).toEqual([])
  expect(confirmAll(source.pass(1_000))).toEqual(['q:a', 'q:b'])
  expect(source.gone).toEqual([1, 2])
})

test('a target that does not respond fills the window for only a second (DEADLETTER-5)', () => {
  const source = new Source().expire(...numbered(4_100, 'q'), 'r:last').pass()
  const unanswered = source.sent.splice(0)
  expect(source.pass(1_000).confirm()).toEqual(['r:last'])
  expect(source.writer.blockingQueues).toEqual([2])
  expect(source.pass(5_000).sent).toEqual([])

  for (const { answer } of unanswered) answer(true)
  expect(confirmAll(source.pass(1_000))).toEqual(numbered(4_100, 'q').slice(4_096))
  expect(source.gone).toHaveLength(4_101)
})

test('the messages of a blocked target go to the queue that replaces it, and to no other again (DEADLETTER-5)', () => {
  const source = new Source().expire('q,r:a').pass()
  source.confirm('q:a')
  source.expire('q,r:b').pass().confirm()
  source.declare('q', 4)
  expect(confirmAll(source.pass(1_000))).toEqual(['q:a', 'q:b'])
  expect(source.gone).toEqual([1, 2])
})

test('a blocked message keeps waiting while the metadata cannot show that its target is gone', () => {
  const source = new Source().expire('q:a').pass()
  source.confirm('q:a')
  source.queues.delete('q')
  source.time.advance(1_000)
  source.run()
  source.endBarrier({ kind: 'unavailable' })
  expect(source.gone).toEqual([])
  source.declare('q', 2)
  expect(source.pass(1_000).confirm()).toEqual(['q:a'])
})

test('messages count as blocked, and are recorded, after more than a second without a confirm (DEADLETTER-4)', () => {
  const source = new Source().expire('q:a', 'q:b').pass(600)
  source.sent.shift()?.answer(true)
  expect(source.pass(1_000).waiting).toEqual(FLOWING)
  expect(source.pass(1).waiting.blocked).toBe(1)
  expect(source.pass(1_000).waiting).toEqual({ blocked: 1, recorded: [2] })
  source.confirm()
  expect(source.pass(5_000).expire('q:c').pass().waiting).toEqual(FLOWING)
})

test('the wait for a stall counts from the last confirm, also before the queue writes again', () => {
  const source = new Source().expire('q:a', 'q:b').pass(600)
  source.sent.shift()?.answer(true)
  source.time.skip(1_001)
  expect(source.waiting.blocked).toBe(1)
})

test('no timer is left once all messages have left', () => {
  const source = new Source().expire('q:a').pass()
  source.confirm()
  expect(source.pass(1_000).time.pendingTimers).toBe(0)
})

test('a turn dead-letters 256 messages, and no more are published while 4,096 are unconfirmed', () => {
  const source = new Source().expire(...many(4_097, 'q:m'))
  source.time.step()
  expect(source.sent).toHaveLength(256)
  expect([source.pass().confirm().length, source.confirm().length]).toEqual([4_096, 1])
})

test.each([
  [100_000, 8_192, 8_200],
  [5, 5, 5],
])('with space for %i messages in the notes, a turn records %i, and %i are recorded in all', (capacity, first, all) => {
  const source = new Source().expire('q:m')
  source.refusing.add('q')
  source.notes.capacity = capacity
  source.expire(...many(8_199, 'q:m')).time.step()
  expect(source.recorded.size).toBe(first)
  source.notes.capacity -= first
  expect(source.pass().recorded.size).toBe(all)
})

test('a long record of waiting messages continues without a further event', () => {
  const source = new Source().expire('q:m').pass()
  source.confirm('q:m')
  expect(source.expire(...many(8_200, 'q:m')).pass().recorded.size).toBe(8_201)
})

test('a closed writer ignores confirms, publishes and records nothing, and leaves no timer', () => {
  const source = new Source().expire('q:a').pass(1_000)
  source.writer.close()
  source.expire('q:b').pass(1).scheduleFlush()
  expect(source.pass().recorded.size).toBe(0)
  expect([source.time.pendingTimers, source.confirm(), source.gone]).toEqual([0, ['q:a'], []])
})

test.each(['q:a', 'nowhere:a'])('a writer that closes while %s waits does not retry', (text) => {
  const source = new Source({ keepsUnroutable: true }).expire(text).pass()
  source.confirm('q:a')
  source.writer.close()
  source.declare('nowhere', 4)
  const { waitingCount } = source.endings
  expect([source.pass(1_000).sent, source.endings.waitingCount]).toEqual([[], waitingCount])
})

test('a message without a target waits, counts towards the limits, and may be overtaken (DEADLETTER-3)', () => {
  const source = new Source({ keepsUnroutable: true }).expire('late:a').pass()
  expect(source.waiting).toEqual({ blocked: 1, recorded: [1] })
  source.pass(500).expire('late:b', 'q:c').pass()
  expect([source.confirm(), source.endings.lacksTarget]).toEqual([['q:c'], true])
  source.pass(500).routed.length = 0
  expect(source.pass(999).routed).toEqual([])
  source.declare('late', 4)
  expect([source.pass(1).confirm(), source.endings.lacksTarget, source.waiting]).toEqual([
    ['late:a', 'late:b'],
    false,
    FLOWING,
  ])
})

test.each([
  [256, ['q:m']],
  [257, []],
])('with %i messages without a target, later ones are published: %j', (count, published) => {
  const source = new Source({ keepsUnroutable: true }).expire(...many(count, 'late:m')).pass()
  expect(source.expire('q:m').pass().confirm()).toEqual(published)
  source.declare('late', 4)
  expect(source.pass(1_000).confirm()).toHaveLength(count + 1 - published.length)
})

test('a message without a target and a refused one are retried independently', () => {
  const source = new Source({ keepsUnroutable: true }).expire('late:a', 'q:b')
  source.run()
  source.confirm('q:b')
  source.time.advance(500)
  source.endBarrier()
  source.declare('late', 4)
  expect(source.pass(500).confirm()).toEqual(['q:b'])
  expect(source.pass(500).confirm()).toEqual(['late:a'])
})

test.each([
  [700, 700],
  [undefined, NO_TTL],
])(
  'an unroutable message goes to the retention queue under its own address, with the TTL %s (DEADLETTER-3)',
  (ms, ttlMs) => {
    const source = new Source({ keepDropped: { ms }, deadLetterRoutingKey: 'nowhere' })
    source.declare(RETENTION_QUEUE, 4)
    const [{ message }] = source.expire('key:a').pass().sent
    const address = [contentExchange, contentRoutingKey].map((read) => read(message.source, message.contentStart))
    expect([address, message.ttlMs, source.confirm(), source.gone]).toEqual([
      ['x', 'key'],
      ttlMs,
      [`${RETENTION_QUEUE}:a`],
      [1],
    ])
  },
)

test('only an unroutable message waits for the retention queue, and leaves if that can never take it', () => {
  const source = new Source(RETAINING).expire('q:a', 'nowhere:b').pass()
  expect([source.confirm(), source.gone]).toEqual([['q:a'], [1]])
  source.declare(RETENTION_QUEUE, 4, { overflow: 'reject-publish', messagesMax: 0 })
  source.scheduleFlush()
  expect([source.pass().sent, source.gone]).toEqual([[], [1, 2]])
})

test('a waiting message is dropped once its queue neither dead-letters nor retains', () => {
  const source = new Source().expire('q:a')
  Object.assign(source.settings, { deadLetterExchange: undefined })
  source.declare(RETENTION_QUEUE, 4)
  expect([source.pass().sent, source.gone]).toEqual([[], [1]])
})

test.each([
  ['its retry', {}, 'q:a'],
  ['a target', { keepsUnroutable: true }, 'nowhere:a'],
])('a message that is lost while it waits for %s blocks nothing', (_, settings, text) => {
  const source = new Source(settings).expire(text).pass()
  source.confirm('q:a')
  source.lose(1)
  expect([...source.expire('q:b').pass().confirm(), ...source.pass(1_000).confirm()]).toEqual(['q:b'])
  expect([source.expire('q:c').pass().waiting, source.endings.lacksTarget, source.gone]).toEqual([FLOWING, false, [2]])
})

test.each([
  ['is refused again', {}],
  ['turns out to be unroutable', RETAINING],
])('a message that is lost during a retry, and %s, blocks nothing', (_, settings) => {
  const source = new Source(settings).expire('q:a').pass()
  source.confirm('q:a')
  if (settings === RETAINING) source.queues.delete('q')
  source.time.advance(1_000)
  source.run()
  source.lose(1)
  source.confirm('q:a')
  expect(source.pass(1_000).expire('r:b').pass().waiting).toEqual(FLOWING)
})

test.each([
  [{ overflow: 'drop-head', messagesMax: 0 }, true],
  [{ overflow: 'reject-publish-dlx', messagesMax: 0, deadLetterExchange: 'next' }, true],
  [{ overflow: 'reject-publish', messageBytesMax: 3 }, true],
  [{ overflow: 'reject-publish', messageBytesMax: 2 }, false],
  [{ overflow: 'reject-publish-dlx', messagesMax: 0 }, false],
  [{ overflow: 'reject-publish', messagesMax: 0, deadLetterExchange: 'next' }, false],
])('a target with %j gets a message of 3 bytes: %s', (settings, isSent) => {
  const source = new Source()
  source.declare('q', 2, settings)
  expect(source.expire('q:abc').pass().confirm()).toEqual(isSent ? ['q:abc'] : [])
})

test('each reason for skipping a target is logged once', () => {
  const source = new Source()
  source.declare('tiny', 4, { overflow: 'reject-publish', messagesMax: 0 })
  source.declare('amq.transactions.x', 5)
  source.expire(...many(2, 'source,tiny,amq.transactions.x,q:m')).pass()
  expect(source.confirm()).toEqual(['q:m', 'q:m'])
  expect(source.warnings).toEqual([
    [expect.stringContaining('cycle'), { vhost: '/', queue: 'source', to: 'source' }],
    [expect.stringContaining('length limit'), { vhost: '/', queue: 'source', to: 'tiny' }],
    [expect.stringContaining('transaction headers'), { vhost: '/', queue: 'source', to: 'amq.transactions.x' }],
  ])
})

test.each([
  [SCHEDULE_QUEUE, ['amq.transactions.x:']],
  ['amq.delayed.x', ['amq.delayed.x:']],
])('a due decision in %s that is routed to that queue and to its exchange reaches %j', (name, reached) => {
  const source = new Source({ deadLetterExchange: 'x' }, name)
  source.declare('amq.transactions.x', 5)
  const headers = { 'x-transaction-id': 't', 'x-transaction-outcome': 'commit' }
  source.expire(messageOf('', { exchange: 'x', routingKey: `${name},amq.transactions.x`, headers }))
  expect(source.pass().confirm()).toEqual(reached)
})

test.each([false, true])(
  'a large message is sent with its current body (annotated: %s), and its copy is released',
  (isAnnotated) => {
    const source = new Source()
    const [stored, changed] = ['s', 'c'].map((text) => messageOf(text.repeat(70_000), { routingKey: 'q' }))
    if (isAnnotated)
      source.annotated = () => ({ buffer: changed.source, contentStart: 0, contentEnd: changed.contentEnd })
    const [{ message }] = source.expire(stored).pass().sent
    const framesOf = (each: MessageRef) => each.source.subarray(contentFrontEnd(each.source, each.contentStart))
    expect([framesOf(message).equals(framesOf(isAnnotated ? changed : stored)), source.pinned.size]).toEqual([true, 0])
  },
)

test('a message that leaves makes its queue run again, which may then have space or be deleted', () => {
  const source = new Source().expire('q:a').pass()
  source.sent.shift()?.answer(true)
  expect(source.time.step()).toBe(true)
})

test('a blocked message stays recorded on its way to the retention queue (DEADLETTER-4)', () => {
  const source = new Source(RETAINING).expire('q:a').pass()
  source.confirm('q:a')
  source.queues.delete('q')
  expect(source.pass(1_000).waiting).toEqual({ blocked: 1, recorded: [1] })
})

test('an unresponsive target is reported as blocking only after a second, also after an idle time (DEADLETTER-4)', () => {
  const source = new Source().expire('q:a').pass()
  source.confirm()

  source.pass(5_000).expire('q:b').pass()
  expect(source.writer.blockingQueues).toEqual([])

  source.pass(2_000)
  expect(source.writer.blockingQueues).toEqual([2])
  expect(source.waiting).toEqual({ blocked: 1, recorded: [2] })
})

test('a target that fills the window blocks others until it has not answered for a second (DEADLETTER-5)', () => {
  const large = messageOf(Buffer.alloc(60_000), { routingKey: 'q' })
  const source = new Source().expire(...new Array(150).fill(large), 'r:a').pass()
  source.sent.splice(0)[0].answer(true)

  source.pass(1_000)
  expect(source.sent.splice(0).map(({ text }) => text)).not.toContain('r:a')

  expect(source.pass(1_000).confirm()).toEqual(['r:a'])
})

test('after a failed barrier, all messages wait a second and keep their order', () => {
  const source = new Source().expire('new:a')
  source.run()

  source.endBarrier({ kind: 'unavailable' })
  expect(source.waiting).toEqual({ blocked: 1, recorded: [1] })

  source.declare('new', 4)
  expect(source.expire('q:b').pass(999).confirm()).toEqual([])
  expect(source.pass(1).confirm()).toEqual(['new:a', 'q:b'])
})

test('a retry whose barrier fails is repeated, and still skips the targets that have the message', () => {
  const source = new Source().expire('q,r:a').pass()
  source.confirm('q:a')
  source.queues.clear()
  source.time.advance(1_000)
  source.run()

  source.declare('q', 2)
  source.declare('r', 3)
  source.endBarrier({ kind: 'unavailable' })

  expect(source.confirm()).toEqual([])
  expect(source.pass(1_000).confirm()).toEqual(['q:a'])
  expect(source.gone).toEqual([1])
})

test('a target that appears between retries gets the message once (DEADLETTER-5)', () => {
  const source = new Source().expire('q,new:a').pass()
  source.confirm('q:a')

  source.declare('new', 4)

  expect(source.pass(1_000).confirm('q:a')).toEqual(['q:a', 'new:a'])
  expect(source.pass(1_000).confirm()).toEqual(['q:a'])
})

test('no more waiting messages are recorded than the notes can take', () => {
  const source = new Source().expire('q:a', 'q:b', 'q:c').pass()
  source.notes.capacity = 2

  source.confirm('q:a', 'q:b', 'q:c')

  expect(source.waiting).toEqual({ blocked: 3, recorded: [1, 2] })
})

test('many messages are dead-lettered over several turns', () => {
  const source = new Source().expire(...many(300, 'q:a'))

  source.time.step()

  expect(source.sent.length).toBeLessThan(300)
  expect(source.pass().confirm()).toHaveLength(300)
})

test('a refusal after earlier confirms blocks dead-lettering, and only the refusing target is reported', () => {
  const source = new Source().expire('q:a', 'q:b', 'r:c').pass()

  source.sent.shift().answer(true)
  source.sent.shift().answer(false)

  expect(source.writer.blockedCount).toBe(2)
  expect(source.pass(2_000).writer.blockingQueues).toEqual([2])
})

test('a message that is lost during a failed barrier does not block later ones', () => {
  const source = new Source().expire('new:a')
  source.run()

  source.lose(1)
  source.endBarrier({ kind: 'unavailable' })

  expect(source.pass(2_000).expire('q:b').pass().waiting).toEqual(FLOWING)
})

test('a message is routed through the dead-letter exchange, not its original one', () => {
  const source = new Source().expire('q:a').pass()

  expect(source.routed[0]).toContain('dead')
})

test('an expired message is not dead-lettered to its own queue', () => {
  expect(new Source().expire('source,q:a').pass().confirm()).toEqual(['q:a'])
})
