import { plainToTable } from '@warren/codec'
import { expect, test } from 'vitest'
import { domainErrorText } from '../domain-error-text.ts'
import { bootstrapped, declareQueue, hare, mirroredCluster } from '../metadata.arbitrary.ts'
import { setPolicy } from '../policies/policy.arbitrary.ts'

const table = (more = {}) => plainToTable({ 'x-queue-type': 'stream', ...more })
const stream = (more = {}) => ({ durable: true, arguments: table(more) })
const Q = "queue 's' in vhost '/'"

test('a stream needs its feature flag', () => {
  expect(bootstrapped().refuse(declareQueue('s', stream()))).toEqual({ kind: 'featureFlagDisabled', flag: 'streams' })
})

test('a stream has a replica on every node, unless it asks for fewer', () => {
  const cluster = mirroredCluster(hare, 'b', 'c', 'd', 'e')
  expect(cluster.declareQueue('all', stream()).syncSet).toHaveLength(5)
  expect(cluster.declareQueue('two', stream({ 'x-initial-cluster-size': 2 })).syncSet).toHaveLength(2)
  expect(cluster.declareQueue('nine', stream({ 'x-initial-cluster-size': 9 })).syncSet).toHaveLength(5)
})

test('a policy wins over the arguments even if it is larger, and keys for queues have no effect', () => {
  const cluster = mirroredCluster(hare)
  cluster.declareQueue('s', stream({ 'x-max-age': '1h', 'x-max-length-bytes': 10 }))
  const settings = () => cluster.queue('s').settings
  expect(settings().stream).toMatchObject({ ageMsMax: 3_600_000, bytesMax: 10, segmentBytes: 500_000_000 })
  const definition = { 'max-age': '2D', 'max-length-bytes': 99, 'retain-dropped': 5, 'message-group-key': 'k' }
  cluster.do(setPolicy('p', '', definition, { applyTo: 'queues' }))
  expect(settings().stream).toMatchObject({ ageMsMax: 172_800_000, bytesMax: 99 })
  expect(settings()).toMatchObject({ keepDropped: undefined, groupKey: undefined, messageBytesMax: undefined })
  cluster.do(setPolicy('ttl', '', { 'message-ttl': 5 }, { priority: 9 }))
  expect(cluster.queue('s').policy).toBe('p')
})

test.each([
  [{ 'x-expires': 5 }, `invalid arg 'x-expires' for ${Q} of queue type rabbit_stream_queue`],
  [{ 'x-message-group-key': 'k' }, `invalid arg 'x-message-group-key' for ${Q} of queue type rabbit_stream_queue`],
  [{ 'x-max-age': 'abc' }, `invalid arg 'x-max-age' for ${Q}: invalid_max_age`],
  [{ 'x-max-age': '7d' }, `invalid arg 'x-max-age' for ${Q}: invalid_max_age`],
  [{ 'x-max-length-bytes': -1 }, `invalid arg 'x-max-length-bytes' for ${Q}: {value_negative,-1}`],
  [{ 'x-initial-cluster-size': 0 }, `invalid arg 'x-initial-cluster-size' for ${Q}: {value_zero,0}`],
  [{ 'x-stream-max-segment-size-bytes': 3_000_000_001 }, 'Exceeded max value for x-stream-max-segment-size-bytes'],
  [{ 'x-stream-compaction-key': '' }, 'the header name must have 1 to 255 bytes'],
  [{ 'x-stream-filter-size-bytes': 256 }, 'Invalid value for  x-stream-filter-size-bytes'],
])('a stream with %o is refused', (more, text) => {
  expect(domainErrorText(mirroredCluster(hare).refuse(declareQueue('s', stream(more)))).text).toContain(text)
})

test('a redeclare compares the age as text, and does not compare the filter size', () => {
  const cluster = mirroredCluster(hare)
  cluster.declareQueue('s', stream({ 'x-max-age': '1h' }))
  expect(cluster.refuse(declareQueue('s', stream({ 'x-max-age': '60m' }))).kind).toBe('inequivalentArgument')
  expect(cluster.declareQueue('s', stream({ 'x-max-age': '1h', 'x-stream-filter-size-bytes': 32 })).name).toBe('s')
})

test('other queue types still accept any filter size', () => {
  const declared = { arguments: plainToTable({ 'x-stream-filter-size-bytes': 'any' }) }
  expect(mirroredCluster(hare).declareQueue('q', declared).name).toBe('q')
})

test('a stream can change its name and arguments in place, but not its type', () => {
  const cluster = mirroredCluster(hare)
  const change = ({ uid }, name, declared) => ({ kind: 'changeQueue', uid, name, arguments: declared, forgets: false })
  const [log, queue] = [cluster.declareQueue('s', stream()), cluster.declareQueue('q', { durable: true })]
  expect(cluster.refuse(change(log, 's', [])).detail).toEqual({ kind: 'streamConversion' })
  expect(cluster.refuse(change(queue, 'q', table())).detail).toEqual({ kind: 'streamConversion' })
  cluster.do(change(log, 't', table({ 'x-max-age': '1s' })))
  expect(cluster.queue('t').settings.stream.ageMsMax).toBe(1000)
})
