import { longstr, plainToTable } from '@warren/codec'
import { expect, test } from 'vitest'
import { clusterAfter, DELAYED, exchangeWith, queueWith, TRANSACTIONAL } from '../builders.arbitrary.ts'
import { domainErrorText } from '../domain-error-text.ts'
import { oldFlag } from '../formats/old-flags.arbitrary.ts'
import { allFlagsExcept, bind, toExchange, toQueue } from '../metadata.arbitrary.ts'
import {
  readTransactionHeaders,
  TRANSACTION_ID,
  TRANSACTION_OUTCOME,
  transactionalProblem,
} from './transaction-arguments.ts'

const CACHE = { 'x-cache-size': 5 }

test.each([
  ['x-recent-history', { 'x-recent-history-length': 0 }, 'must be a positive integer'],
  ['x-recent-history', { 'x-recent-history-length': 1.25 }, 'Invalid argument 1.25,'],
  ['x-consistent-hash', { 'hash-header': 'h', 'hash-property': 'message_id' }, 'mutually exclusive'],
  ['x-consistent-hash', { 'hash-header': true }, "for arg 'hash-header' in exchange 'x'"],
  ['x-consistent-hash', { 'hash-property': true }, "for arg 'hash-property' in exchange 'x'"],
  ['x-consistent-hash', { 'hash-property': 'type' }, 'Unsupported property: type'],
  ['x-message-deduplication', {}, "Missing or invalid argument, 'x-cache-size'"],
  ['x-message-deduplication', { ...CACHE, 'x-cache-ttl': 0 }, "Invalid argument, 'x-cache-ttl'"],
  ['x-message-deduplication', { ...CACHE, 'x-cache-persistence': 'tape' }, "either 'disk' or 'memory'"],
  ['x-transactional', {}, "'x-transactional-type' must be"],
  ['x-transactional', { ...TRANSACTIONAL, 'x-check-limit': 1_000_001 }, 'from 1 to 1000000'],
  ['x-transactional', { ...TRANSACTIONAL, 'x-dead-letter-exchange': 1 }, 'must be a string'],
])('an exchange of type %s refuses %j', (type, fields, text) => {
  expect(domainErrorText(clusterAfter().refuse(exchangeWith('x', type, fields))).text).toContain(text)
})

test.each([
  ['direct', { 'hash-header': true }],
  ['x-message-deduplication', { ...CACHE, 'x-cache-ttl': 1, 'x-cache-persistence': 'disk' }],
  ['x-message-deduplication', { ...CACHE, 'x-cache-persistence': 'memory' }],
  ['x-transactional', { ...TRANSACTIONAL, 'x-check-limit': 1_000_000, 'x-check-queue': 'q'.repeat(255) }],
])('an exchange of type %s accepts valid arguments (%#)', (type, fields) => {
  expect(clusterAfter().do(exchangeWith('x', type, fields)).changed).toBe(true)
})

test.each([
  ['x-delayed-message', DELAYED, oldFlag('delayed_exchange')],
  ['x-recent-history', {}, oldFlag('quorum_queue')],
  ['x-message-deduplication', CACHE, oldFlag('deduplication_exchange')],
  ['x-transactional', TRANSACTIONAL, oldFlag('transactional_exchange')],
])('an exchange of type %s needs a feature flag', (type, fields, flag) => {
  const replica = clusterAfter([], allFlagsExcept(flag))

  expect(replica.refuse(exchangeWith('x', type, fields))).toEqual({ kind: 'featureFlagDisabled', flag: flag.name })
})

test('a transactional exchange must be durable', () => {
  expect(transactionalProblem({ ...exchangeWith('x', 'x-transactional', TRANSACTIONAL), durable: false })).toContain(
    'must be durable',
  )
})

test.each([
  ['an id that is not UTF-8', { [TRANSACTION_ID]: { ...longstr('\uFFFD'), bytes: Uint8Array.of(255) } }],
  ['an unknown outcome', { [TRANSACTION_ID]: longstr('t'), [TRANSACTION_OUTCOME]: longstr('maybe') }],
])('a stored transactional message with %s is invalid', (_, headers) => {
  expect(readTransactionHeaders((name) => headers[name], 0, 'stored').ok).toBe(false)
})

test.each([
  ['x-consistent-hash', 'a', 'The binding key must be an integer'],
  ['x-consistent-hash', '0', 'The binding key must be greater than 0'],
  ['x-local-random', '', 'Queue type rabbit_stream_queue not valid'],
])('an exchange of type %s refuses to bind a stream with the key %j', (type, key, text) => {
  const replica = clusterAfter([exchangeWith('x', type), queueWith('s', { 'x-queue-type': 'stream' })])

  expect(domainErrorText(replica.refuse(bind('x', toQueue('s'), key))).text).toContain(text)
})

test('only a headers exchange validates x-match', () => {
  const command = bind('amq.topic', toExchange('amq.direct'), '', plainToTable({ 'x-match': 'some' }))

  expect(clusterAfter().do(command).changed).toBe(true)
})
