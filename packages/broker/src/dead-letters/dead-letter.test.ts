import {
  type BasicProperties,
  ByteWriter,
  contentBodyOffset,
  contentExchange,
  contentHeaderOffset,
  contentRoutingKey,
  copyBody,
  encodeContent,
  type FieldTable,
  type PlainTable,
  plainToTable,
  readContentProperties,
  tableToPlain,
} from '@warren/codec'
import type { ExchangeName, QueueName, RoutingKey } from '@warren/kernel'
import { expect, test } from 'vitest'
import { type DeadLetterFacts, writeDeadLetter, writeDueMessage, writeWithDeliveryCount } from './dead-letter.ts'
import { type DeathHistory, isCycle } from './death-record.ts'

/** As measured on RabbitMQ 3.10.8, where nothing else is said. */
function die(facts: Partial<DeadLetterFacts> = {}, properties: BasicProperties = {}, routingKey = 'key') {
  const content = new ByteWriter()
  encodeContent({ exchange: 'x', routingKey, properties, body: Buffer.from('body') }, content)
  const writer = new ByteWriter()
  const deadLetter = writeDeadLetter(
    content.buffer,
    0,
    content.length,
    {
      queue: 'q' as QueueName,
      ending: 'rejected',
      timeSeconds: 1000,
      exchange: 'dlx' as ExchangeName,
      routingKey: undefined,
      hiddenKeys: [],
      recentDeaths: 0,
      ...facts,
    },
    writer,
  )
  const read = readContentProperties(writer.buffer, 0)
  if (!read.ok) throw new Error('the letter cannot be read')
  return {
    ...deadLetter,
    address: [contentExchange(writer.buffer, 0), contentRoutingKey(writer.buffer, 0)],
    properties: read.value,
    shown: tableToPlain(read.value.headers ?? []),
    body: copyBody(writer.buffer, 0, writer.length).toString(),
  }
}

/** Deaths in the order in which they happen: `q expired`, or `published` where a client publishes the message again. */
function after(...deaths: readonly string[]): DeathHistory {
  let history: DeathHistory = { headers: [], recentDeaths: 0 }
  for (const death of deaths) {
    const [queue, ending] = death.split(' ') as [QueueName, DeadLetterFacts['ending']]
    const { headers, recentDeaths } = history
    history = death === 'published' ? { headers, recentDeaths: 0 } : die({ queue, ending, recentDeaths }, { headers })
  }
  return history
}

function counts(headers: FieldTable): readonly string[] {
  const deaths = tableToPlain(headers)['x-death'] as readonly PlainTable[]
  return deaths.map(({ queue, reason, count }) => `${queue} ${reason} ${count}`)
}

test('a dead letter is the message, with another exchange and its first death', () => {
  const deadLetter = die({}, { deliveryMode: 2, messageId: 'id', headers: plainToTable({ own: 1 }) })
  expect([deadLetter.address, deadLetter.body, deadLetter.routingKey]).toEqual([['dlx', 'key'], 'body', 'key'])
  expect(deadLetter.properties).toMatchObject({ deliveryMode: 2, messageId: 'id' })
  expect(deadLetter.shown).toEqual({
    'x-death': [{ count: 1, reason: 'rejected', queue: 'q', time: 1000, exchange: 'x', 'routing-keys': ['key'] }],
    'x-first-death-reason': 'rejected',
    'x-first-death-queue': 'q',
    'x-first-death-exchange': 'x',
    'x-last-death-reason': 'rejected',
    'x-last-death-queue': 'q',
    'x-last-death-exchange': 'x',
    own: 1,
  })
})

test('the expiration goes, and is remembered', () => {
  const deadLetter = die({ ending: 'expired' }, { expiration: '500' })
  expect(deadLetter.properties.expiration).toBeUndefined()
  expect(deadLetter.shown['x-death']).toMatchObject([{ reason: 'expired', 'original-expiration': '500' }])
})

test('each reason has its name', () => {
  const names = (['rejected', 'expired', 'overflow', 'deliveryLimit'] as const).map(
    (ending) => die({ ending }).shown['x-first-death-reason'],
  )
  expect(names).toEqual(['rejected', 'expired', 'maxlen', 'delivery_limit'])
})

test('without a key of its own a letter goes where the message went, CC included', () => {
  const headers = plainToTable({ CC: ['a', 'b'] })
  const deadLetter = die({}, { headers })
  expect([deadLetter.routingKey, deadLetter.extraKeys, deadLetter.shown['CC']]).toEqual(['key', ['a', 'b'], ['a', 'b']])
  expect(deadLetter.shown['x-death']).toMatchObject([{ 'routing-keys': ['key', 'a', 'b'] }])
})

test.each(['other', ''])('the key %j takes the place of all of them', (key) => {
  const deadLetter = die({ routingKey: key as RoutingKey }, { headers: plainToTable({ CC: ['a'] }) })
  expect([deadLetter.address, deadLetter.routingKey, deadLetter.extraKeys]).toEqual([['dlx', key], key, []])
  expect(deadLetter.shown['CC']).toBeUndefined()
  expect(deadLetter.shown['x-death']).toMatchObject([{ 'routing-keys': ['key', 'a'] }])
})

test('deaths are counted by queue and reason, the last one first', () => {
  const { headers } = after('a rejected', 'b expired', 'a rejected', 'b expired')
  expect(counts(headers)).toEqual(['b expired 2', 'a rejected 2'])
  expect(tableToPlain(headers)).toMatchObject({ 'x-first-death-queue': 'a', 'x-first-death-reason': 'rejected' })
  expect(tableToPlain(headers)).toMatchObject({ 'x-last-death-queue': 'b', 'x-last-death-reason': 'expired' })
})

test('an entry that a client has sent is counted on, and keeps what it says', () => {
  const entry = { queue: 'q', reason: 'rejected', count: 4, time: 1, exchange: 'e', 'routing-keys': ['k'], note: 'n' }
  const { shown } = die({}, { headers: plainToTable({ 'x-death': [entry] }) })
  expect(shown['x-death']).toEqual([{ ...entry, count: 5 }])
  expect(shown['x-first-death-queue']).toBeUndefined()
})

test('entries without a count are merged by queue and reason, and counted', () => {
  const entries = ['a', 'q', 'a', 'b', 'q', 'a'].map((queue) => ({ queue, reason: 'rejected' }))
  const { headers } = die({}, { headers: plainToTable({ 'x-death': entries }) })
  expect(counts(headers)).toEqual(['q rejected 3', 'a rejected 3', 'b rejected 1'])
})

test('what is no list of deaths is replaced, and says that it was not the first', () => {
  const { shown } = die({}, { headers: plainToTable({ 'x-death': 'text' }) })
  expect(Object.keys(shown)).toEqual(['x-death', 'x-last-death-exchange', 'x-last-death-queue', 'x-last-death-reason'])
  expect(shown['x-death']).toMatchObject([{ queue: 'q', count: 1 }])
})

test('first deaths that a client has sent are replaced by the first one', () => {
  const { shown } = die({}, { headers: plainToTable({ 'x-first-death-queue': 'forged' }) })
  expect(shown['x-first-death-queue']).toBe('q')
})

test('a letter does not go round for ever, unless somebody rejects the message on its way', () => {
  const isBack = (queue: string, ...deaths: readonly string[]) => isCycle(after(...deaths), queue as QueueName)
  expect(isBack('a', 'a expired')).toBe(true)
  expect(isBack('b', 'a expired')).toBe(false)
  expect(isBack('a', 'a expired', 'b overflow')).toBe(true)
  expect(isBack('a', 'a rejected', 'b expired')).toBe(false)
  expect(isBack('a', 'a expired', 'b rejected')).toBe(false)
  expect(isBack('a', 'a rejected', 'b expired', 'a rejected', 'b expired')).toBe(false)
  const headers = plainToTable({ 'x-death': ['text', { queue: 'a', reason: 'expired' }] })
  expect(isCycle({ headers, recentDeaths: 2 }, 'a' as QueueName)).toBe(false)
})

test('only deaths since the last publish count towards a cycle', () => {
  const isBack = (queue: string, ...deaths: readonly string[]) => isCycle(after(...deaths), queue as QueueName)
  expect(isBack('b', 'a expired', 'b expired', 'published', 'a expired')).toBe(false)
  expect(isBack('a', 'a expired', 'b expired', 'published', 'a expired', 'b expired')).toBe(true)
  expect(isBack('c', 'c expired', 'published', 'a expired', 'b expired', 'a expired')).toBe(false)
})

test.each<BasicProperties>([{ correlationId: '~'.repeat(200) }, { headers: plainToTable({ ['~'.repeat(200)]: 1 }) }])(
  'a message with a long property or header name that is not UTF-8 is dead-lettered (%#)',
  (properties) => {
    const content = new ByteWriter()
    encodeContent({ exchange: 'x', routingKey: 'key', properties, body: Buffer.from('body') }, content)
    const start = content.buffer.indexOf('~')
    content.buffer.fill(0xff, start, start + 200)
    const death = {
      queue: 'q' as QueueName,
      ending: 'expired',
      timeSeconds: 1,
      hiddenKeys: [],
      recentDeaths: 0,
    } as const
    const writer = new ByteWriter()
    const facts = { ...death, exchange: 'dlx' as ExchangeName, routingKey: undefined }
    expect(counts(writeDeadLetter(content.buffer, 0, content.length, facts, writer).headers)).toEqual(['q expired 1'])
    expect(copyBody(writer.buffer, 0, writer.length).toString()).toBe('body')
    expect(writer.view().includes(Buffer.alloc(200, 0xff))).toBe(properties.correlationId !== undefined)
  },
)

test('a delayed message whose x-delay has hundreds of digits can be released', () => {
  const content = new ByteWriter()
  const properties = { headers: plainToTable({ 'x-delay': '9'.repeat(400) }) }
  encodeContent({ exchange: 'x', routingKey: 'key', properties, body: Buffer.from('body') }, content)
  const due = writeDueMessage(content.buffer, 0, content.length, { hiddenKeys: [], recentDeaths: 0 }, new ByteWriter())
  expect(tableToPlain(due.headers)).toEqual({ 'x-delay': -Number.MAX_SAFE_INTEGER })
})

test('a stored message whose flags announce a missing flag word is dead-lettered and redelivered with its body', () => {
  const content = new ByteWriter()
  encodeContent({ exchange: 'x', routingKey: 'key', properties: {}, body: Buffer.from('body') }, content)
  const source = Buffer.from(content.buffer.subarray(0, content.length))
  source[contentBodyOffset(source, contentHeaderOffset(source, 0)) - 2] = 1 // The low byte of the property flags.
  expect(readContentProperties(source, 0).ok).toBe(false)

  const facts = { queue: 'q', ending: 'rejected', timeSeconds: 1, exchange: 'dlx', hiddenKeys: [], recentDeaths: 0 }
  const writers = {
    'x-death': (writer: ByteWriter) => writeDeadLetter(source, 0, source.length, facts as never, writer),
    'x-delivery-count': (writer: ByteWriter) => writeWithDeliveryCount(source, 0, source.length, 2, writer),
  }
  for (const [header, write] of Object.entries(writers)) {
    const writer = new ByteWriter()
    write(writer)
    const read = readContentProperties(writer.buffer, 0)
    expect(read.ok && tableToPlain(read.value.headers ?? [])).toHaveProperty(header)
    expect(copyBody(writer.buffer, 0, writer.length).toString()).toBe('body')
  }
})
