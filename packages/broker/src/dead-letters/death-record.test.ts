import { type FieldTable, type PlainTable, plainToTable, tableLookup, tableToPlain } from '@warren/codec'
import { type QueueName, RECENT_DEATHS_MAX } from '@warren/kernel'
import { expect, test } from 'vitest'
import { type Death, isCycle, withDeath } from './death-record.ts'

const QUEUE = 'q' as QueueName
const DEATH: Death = {
  queue: QUEUE,
  reason: 'expired',
  timeSeconds: 1,
  exchange: 'x',
  routingKeys: [],
  expiration: '5',
}
const SAME = { queue: 'q', reason: 'expired' }

function die(headers: PlainTable, recentDeaths = 0) {
  const history = withDeath({ headers: plainToTable(headers), recentDeaths }, DEATH)
  return { ...history, deaths: tableToPlain(history.headers)['x-death'] as unknown[] }
}

const namesOf = (table: FieldTable) => table.map(({ name }) => name)

test('the headers are sorted by name, and those with the same name keep their order', () => {
  const headers = [{ z: 1 }, { a: 1 }, { m: 1 }, { a: 2 }, { z: 2 }, { a: 3 }].flatMap((header) => plainToTable(header))
  const sorted = withDeath({ headers, recentDeaths: 0 }, DEATH).headers
  expect(namesOf(sorted)).toEqual(namesOf(sorted).sort())
  expect(sorted.filter(({ name }) => name.length === 1)).toEqual([1, 3, 5, 2, 0, 4].map((at) => headers[at]))
})

test.each([
  [{}, ['count', 'reason', 'queue', 'time', 'exchange', 'routing-keys', 'original-expiration']],
  [{ 'x-death': [] }, ['count', 'exchange', 'original-expiration', 'queue', 'reason', 'routing-keys', 'time']],
])('the fields of a new entry after the headers %j are in the order that RabbitMQ gives them', (before, names) => {
  const deaths = tableLookup(die(before).headers, 'x-death') as { value: { value: FieldTable }[] }
  expect(namesOf(deaths.value[0].value)).toEqual(names)
})

test('a death for another reason in the same queue gets an entry of its own', () => {
  const rejected = { queue: 'q', reason: 'rejected', count: 4 }
  expect(die({ 'x-death': [rejected] }).deaths).toMatchObject([{ ...SAME, count: 1 }, rejected])
})

test('entries that are not death records are kept unchanged', () => {
  const malformed = [
    'text',
    7,
    {},
    { queue: 'q' },
    { reason: 'expired' },
    { queue: 1, reason: 'expired' },
    { queue: 'q', reason: 1 },
  ]
  expect(die({ 'x-death': [...malformed, ...malformed] }).deaths.slice(1)).toEqual([...malformed, ...malformed])
})

test.each([
  [Number.MAX_SAFE_INTEGER - 1, Number.MAX_SAFE_INTEGER],
  [Number.MAX_SAFE_INTEGER, 2],
])('the count %i becomes %i', (count, next) => {
  expect(die({ 'x-death': [{ ...SAME, count }] }).deaths).toEqual([{ ...SAME, count: next }])
})

test.each([
  [[SAME], 1, 1],
  [[SAME], 0, 1],
  [[{ ...SAME, queue: 'r' }, SAME], 1, 2],
  [[{ ...SAME, queue: 'r' }], 1, 2],
])('with the entries %j, of which %i are recent, a death leaves %i recent ones', (deaths, before, after) => {
  expect(die({ 'x-death': deaths }, before).recentDeaths).toBe(after)
})

test.each([{}, { 'x-death': 'q' }, { 'x-death': ['q', SAME] }])('the headers %j show no cycle', (headers) => {
  expect(isCycle({ headers: plainToTable(headers), recentDeaths: 2 }, QUEUE)).toBe(false)
})

test.each([
  [RECENT_DEATHS_MAX - 1, false],
  [RECENT_DEATHS_MAX, true],
])('with %i recent deaths, all entries count towards a cycle: %s', (recentDeaths, isFound) => {
  const others = Array.from({ length: RECENT_DEATHS_MAX }, (_, at) => ({ ...SAME, queue: `r${at}` }))
  expect(isCycle({ headers: plainToTable({ 'x-death': [...others, SAME] }), recentDeaths }, QUEUE)).toBe(isFound)
})
