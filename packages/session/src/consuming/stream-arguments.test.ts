import { plainToTable } from '@warren/codec'
import { expect, test } from 'vitest'
import { openScripted, STREAM } from '../../test-support/scripted-node.ts'
import { streamSelectorBytes } from './stream-arguments.ts'

const GROUP = { 'x-stream-group': 'g' }
const values = (count: number) => ({ 'x-stream-filter': Array(count).fill('v') })

function start() {
  const opened = openScripted(STREAM)
  const subscribe = (table: object, name = 'q') => {
    opened.client.subscribe(name, { usesCredit: true, arguments: table })
    return opened.node.run().at(-1)
  }
  return { ...opened, subscribe }
}

/** The super stream `s` has the partition `q`. */
function startSuperStream(name = 's') {
  const started = start()
  started.node.service.addExchange(name, 'direct', { 'x-super-stream': true })
  started.node.service.bind(name, 'q', '0', { 'x-stream-partition-order': 0 })
  return started
}

test.each([
  ['a negative offset', { 'x-stream-offset': -1 }, { start: { kind: 'first' } }],
  ['the offset 0', { 'x-stream-offset': 0 }, { start: { kind: 'offset', offset: 0 } }],
  ['the longest group name', { 'x-stream-group': 'g'.repeat(255) }, { group: { name: 'g'.repeat(255) } }],
  ['10,000 filter values', values(10_000), { filterValues: { length: 10_000 } }],
])('%s is accepted', (_, table, options) => {
  const { queue, subscribe } = start()
  expect(subscribe(table)).toBe('done')
  expect(queue.subscriptions.get('t')).toMatchObject(options)
})

test.each([
  [{ 'x-priority': 1 }, { kind: 'argumentOfOtherQueueType', argument: 'x-priority', queueType: 'stream' }],
  [{ 'x-stream-offset': 'soon' }, { problem: '{invalid_stream_offset_arg,{longstr,<<"soon">>}}' }],
  [{ 'x-stream-group': true }, { argument: 'x-stream-group', detail: { kind: 'unacceptableType', type: 'bool' } }],
  [{ 'x-stream-group': 'g'.repeat(256) }, { argument: 'x-stream-group', problem: 'longer than 255 bytes' }],
  [{ 'x-stream-match-unfiltered': 'yes' }, { kind: 'invalidArgument', argument: 'x-stream-match-unfiltered' }],
  [values(10_001), { argument: 'x-stream-filter', problem: 'needs 1 to 10000 values' }],
  [{ ...GROUP, 'x-dead-letter-routing-key': 'k' }, { problem: 'needs x-dead-letter-exchange' }],
  [
    { ...GROUP, 'x-dead-letter-exchange': 'missing' },
    { kind: 'notFound', entity: 'exchange', name: 'missing' },
  ],
])('invalid arguments are refused (%#)', (table, error) => {
  expect(start().subscribe(table)).toMatchObject(error)
})

test("a queue refuses a protocol's message filters", () => {
  const { node, client } = openScripted()
  client.subscribe('q', { messageFilters: [{}] })
  expect(node.run()).toMatchObject([{ kind: 'argumentOfOtherQueueType', argument: 'x-stream-filter-sql' }])
})

test('only a group can consume a super stream', () => {
  expect(startSuperStream().subscribe({}, 's')).toMatchObject({ kind: 'notFound', entity: 'queue', name: 's' })
})

test('a stream takes precedence over a super stream of the same name', () => {
  const { queue, subscribe } = startSuperStream('q')
  subscribe(GROUP)
  expect(queue.subscriptions.get('t').group).toMatchObject({ name: 'g', superStream: undefined })
})

test('a new partition is permitted once the user may read it', () => {
  const { node, queue, subscribe, done } = startSuperStream()
  node.service.permit('guest', { read: '^(s|q|new)$' })
  subscribe(GROUP, 's')
  const { group } = queue.subscriptions.get('t')
  for (const name of ['new', 'secret']) group.checkRead(['q', name], done)
  expect([node.run(), [...group.permitted]]).toEqual([
    [{ done: [true] }, { done: [false] }],
    ['q', 'new'],
  ])
})

test('an invalid selector takes no memory', () => {
  const { record } = start().queue
  expect(streamSelectorBytes({ arguments: plainToTable({ 'x-jms-selector': '=' }), record })).toBe(0)
})
