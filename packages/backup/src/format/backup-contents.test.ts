import { ByteWriter } from '@warren/codec'
import { expect, test } from 'vitest'
import { chunkOf, messageOf } from '../../test-support/backup-fakes.ts'
import { writeEntry } from '../queues/message-entry.ts'
import { listBackup } from './backup-contents.ts'
import { encodeRecord } from './records.ts'

const HEADER = encodeRecord({ kind: 'header', id: 'id', createdMs: 5 })
const END = encodeRecord({ kind: 'end', messages: 7 })
const FACTS = { durable: true, autoDelete: false, messages: 0, ready: 0, readyBytes: 0 }

const list = (...records: Buffer[]) => listBackup(async () => records.shift())
const queue = (name: string, isStream = false) => encodeRecord({ kind: 'queue', vhost: '/', name, isStream, ...FACTS })
const definitions = (document: object) => encodeRecord({ kind: 'definitions' }, Buffer.from(JSON.stringify(document)))
const messages = (number: number, data?: Buffer) => encodeRecord({ kind: 'messages', queue: number }, data)

test('the objects of all definitions records are added up, and empty sections are omitted', async () => {
  const first = definitions({
    rabbit_version: '4.2.0',
    users: [{ name: 'ann' }],
    vhosts: [{ name: '/' }],
    policies: [],
  })
  const second = definitions({ users: [{ name: 'bob' }], bindings: [{}, {}, {}] })

  const { value } = await list(HEADER, first, second, END)

  expect(value.definitions).toEqual({ users: 2, vhosts: 1, bindings: 3 })
  expect(value.users).toEqual(['ann', 'bob'])
  expect(value.vhosts).toEqual(['/'])
})

test('queues are sorted by vhost and name, and one without a definition is internal', async () => {
  const queues = [
    { vhost: 'v', name: 'a', arguments: {} },
    { vhost: '/', name: 'q', arguments: { 'x-queue-type': 'quorum' } },
  ]

  const { value } = await list(HEADER, queue('q'), queue('amq.delayed.x'), definitions({ queues }), END)

  expect(value.queues.map(({ name, type }) => `${name} ${type}`)).toEqual([
    'amq.delayed.x internal',
    'q quorum',
    'a classic',
  ])
})

test('an entry with only deduplication ids counts towards the size, but not as a message', async () => {
  const writer = new ByteWriter()
  for (const message of [messageOf('a'), undefined, messageOf('b')]) writeEntry(writer, message, false, 0, { ids: [] })
  const page = messages(0, writer.view())

  const { value } = await list(HEADER, queue('q'), page, page, END)

  expect(value.queues).toMatchObject([{ messages: 4, bytes: 2 * writer.length }])
})

test("a stream's messages are counted across its chunks, and the list continues after its end", async () => {
  const chunks = messages(0, Buffer.concat([chunkOf(0, 3), chunkOf(3, 4)]))
  const state = { firstOffset: 0, endOffset: 7, sequences: [], offsets: [], states: [] }

  const { value } = await list(
    HEADER,
    queue('s', true),
    chunks,
    encodeRecord({ kind: 'streamEnd', queue: 0, state }),
    END,
  )

  expect(value).toMatchObject({ id: 'id', createdMs: 5, messages: 7, queues: [{ messages: 7 }] })
})

test.each([
  ['the header is missing', [END]],
  ['its definitions are malformed', [HEADER, definitions({ users: [{}] })]],
  ['it is out of order', [HEADER, messages(0)]],
])('a listing fails at an invalid record: %s', async (reason, records) => {
  expect((await list(...records)).error).toBe(`record ${records.length} of the backup is invalid: ${reason}`)
})

test('the rest of a truncated chunk is not counted', async () => {
  const chunks = messages(0, Buffer.concat([chunkOf(0, 3), chunkOf(3, 4).subarray(0, 10)]))

  expect((await list(HEADER, queue('s', true), chunks, END)).value.queues).toMatchObject([{ messages: 3 }])
})

test('long details do not hide the entries that follow them', async () => {
  const writer = new ByteWriter()
  for (const key of 'abc') writeEntry(writer, messageOf(key), false, 0, { targets: ['q'.repeat(255)] })

  expect((await list(HEADER, queue('q'), messages(0, writer.view()), END)).value.queues).toMatchObject([
    { messages: 3 },
  ])
})
